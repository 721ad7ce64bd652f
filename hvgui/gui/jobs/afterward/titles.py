"""What the pictures call a job, and the resources that it changes."""

from typing import NamedTuple

from hvgui.cluster.results.margin_pictures import MarginPicture, Resource
from hvgui.gui.style.translate import tr

_BUTTONS = {
    Resource.PROCESSORS: "Processors",
    Resource.MEMORY: "Memory",
    Resource.STORAGE_LOAD: "Storage",
    Resource.SPACE: "Space",
    Resource.FAILOVER: "Failover",
}
_TITLES = {
    Resource.PROCESSORS: "Processors of {subject}",
    Resource.MEMORY: "Memory of {subject}",
    Resource.STORAGE_LOAD: "Load of {subject}",
    Resource.SPACE: "Space on {subject}",
}


class JobSides(NamedTuple):
    """The names of what is compared: `With the migration` and `Without the migration`."""

    with_job: str
    without_job: str


def button_title(resource: Resource) -> str:
    """Return the text of the button that selects a picture."""
    return tr(_BUTTONS[resource])


def picture_title(picture: MarginPicture) -> str:
    """Return the title above a picture: `Space on Volume1`."""
    if picture.resource is Resource.FAILOVER:
        return tr("Which VMs restart after a failure")
    return tr(_TITLES[picture.resource], subject=getattr(picture, "subject", ""))
