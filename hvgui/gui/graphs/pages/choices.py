"""What the graphs of the next page open with."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class GraphChoices(QObject):
    """The choices that all graph panels of one lab share. They end with the lab, unlike the user's settings."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.long_span_seconds: float | None = None
        """The time span that the user has selected, if only a recording has it."""
        self.proposed_span_seconds: float | None = None
        """The time span that a step of the tour wants its page to open with."""
        self.large_chart_title = ""
        """The graph that was last shown large."""


def graph_choices_of(bridge: Bridge) -> GraphChoices:
    """Return the choices of a bridge. The first call creates them."""
    return bridge.findChild(GraphChoices) or GraphChoices(bridge)
