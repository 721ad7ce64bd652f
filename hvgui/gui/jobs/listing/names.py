"""What a job is called. Every place in the window gets that from here."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.gui.jobs.listing.open_jobs import job_kinds_of
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

OTHER_OPERATIONS = {
    "start-cluster": "Start Cluster",
    "power-on-node": "Power on",
    "start-cluster-service": "Start Cluster Service",
    "force-quorum": "Force Cluster Start",
    "turn-on-maintenance": "Turn on maintenance mode",
    "take-volume-offline": "Take offline",
    "move-coordinator": "Move coordinator",
    "move-lun": "Move LUN",
    "add-disks": "Add disk",
    "record-export": "Export",
}
"""The names of the operations that no job is made from, by their request. The others are named in their `JobKind`."""


def job_name(bridge: Bridge, work: Task | Operation) -> str:
    """Return the name of the job that a task belongs to. An import keeps its name while its VM starts."""
    if isinstance(work, Task):
        return tr(TASK_KINDS[bridge.task_log.first_of_job(work).kind])
    declared = job_kinds_of(bridge).operations.get(work.request)
    if declared is not None:
        return tr(declared.title)
    return tr(OTHER_OPERATIONS.get(work.request, work.request))
