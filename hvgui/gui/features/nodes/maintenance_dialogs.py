"""Updates the functional level after a rolling upgrade."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext


def update_level(context: CommandContext) -> RequestPage:
    """Return the page that updates the functional level. It warns that a real cluster can't undo this."""
    return RequestPage(
        context,
        tr("Update cluster functional level"),
        (),
        lambda: (UpdateFunctionalLevel(),),
        name="functional level",
        verb=tr("&Update"),
        about=tr("The cluster can then use all features of the new release."),
        shows_commands=True,
    )
