"""Updates the functional level after a rolling upgrade."""

from typing import TYPE_CHECKING

from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext


def update_level(context: CommandContext) -> RequestQuestion:
    """Return the question before the update. It warns that a real cluster can't undo this."""
    return RequestQuestion(
        context,
        tr("Update the cluster functional level?"),
        lambda: (UpdateFunctionalLevel(),),
        name="functional level",
        verb=tr("&Update"),
        title=tr("Update cluster functional level"),
        note=tr("The cluster can then use all features of the new release."),
    )
