"""Asks for confirmation and shows the effect, and the objects that the command can't be applied to."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QWidget

from hvgui.gui.commands.command import Command, CommandPlan
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.bottom_row import BottomRow
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.icons import pixmap
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.quorum_consequences import consequences
from hvgui.requests.faults import CrashNode
from hvgui.requests.network_faults import CrashClusterService, HangClusterService
from hvgui.requests.node_service import StopClusterService
from hvgui.requests.place_faults import FailPlace
from hvgui.requests.request import Request
from hvgui.requests.shutdowns import ShutDownNode

if TYPE_CHECKING:
    from hvgui.gui.kit.forecast_panel import ForecastPanel

_FORETOLD = (CrashNode, FailPlace, CrashClusterService, HangClusterService, StopClusterService, ShutDownNode)
"""Maximum number of requests for which the effect on VMs is forecast."""
_BESIDE_MAIN_BUTTON = 160
"""Pixels for Cancel and the margins."""
MOST_NAMED = 8
"""Further sentences are summarized."""


class ConfirmDialog(OwnWindow):
    """Modal but not blocking. It sends the requests itself when confirmed."""

    def __init__(self, command: Command, plan: CommandPlan, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent, "confirm")
        self.setProperty("command", command.id)
        self.setWindowTitle(_words(command))
        self._requests = tuple(request for request, _ in plan.going)
        self._context = context
        self.forecast: ForecastPanel | None = None
        self._lay_out(command, plan)
        self.accepted.connect(self._send)
        # See OwnWindow.setVisible: with a label before the buttons, Qt would focus Cancel later.
        self.setFocus()

    def _lay_out(self, command: Command, plan: CommandPlan) -> None:
        sign = QLabel(self)
        sign.setPixmap(pixmap("alert-triangle", "warning", 32))
        sign.setAlignment(Qt.AlignmentFlag.AlignTop)
        heading = WrappedLabel(self._question(command, plan), self, role="section")
        heading.setStyleSheet("font-size: 12pt;")
        words = vbox(heading, spacing=10)
        staying = tr("This isn't possible for the following objects:")
        lost = consequences(self._context.cluster, self._requests)
        for heading_words, sentences in (
            ("", "\n".join(lost)),
            ("", _summed_up([str(problem) for problem in plan.warnings])),
            (staying, _summed_up([str(problem) for _, problem in plan.staying])),
        ):
            if sentences:
                label = WrappedLabel(f"{heading_words}\n{sentences}".strip(), self)
                if sentences == "\n".join(lost):
                    label.setObjectName("consequences")
                    label.setProperty("tone", "bad")
                label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
                words.addWidget(label)
        if len(self._requests) == 1 and isinstance(self._requests[0], _FORETOLD):
            words.addWidget(self._foretell(self._requests[0]))
        top = hbox(sign, (words, 1), margins=(20, 18, 20, 14), spacing=14)
        buttons = self._buttons(command, plan)
        self.setLayout(vbox((top, 1), buttons, margins=0, spacing=0))
        self.setMinimumWidth(max(440, buttons.main.sizeHint().width() + _BESIDE_MAIN_BUTTON))

    def _foretell(self, request: Request) -> ForecastPanel:
        from hvgui.gui.kit.forecast_panel import ForecastPanel  # noqa: PLC0415  brings numpy along

        self.forecast = ForecastPanel(self._context, self)
        self.forecast.ask(("", request))
        return self.forecast

    def done(self, result: int) -> None:
        """Stop waiting for forecasts."""
        if self.forecast is not None:
            self.forecast.drop()
        super().done(result)

    def _question(self, command: Command, plan: CommandPlan) -> str:
        if len(plan.going) == 1 and not plan.staying:
            return tr("{title}?", title=plan.going[0][0].title(self._context.cluster))
        objects = counted(len(plan.going), "{count} of the selected objects", "{count} of the selected objects")
        if not plan.staying:
            objects = counted(len(plan.going), "{count} object", "{count} objects")
        return tr("{title}: {objects}?", title=_words(command), objects=objects)

    def _buttons(self, command: Command, plan: CommandPlan) -> BottomRow:
        row = BottomRow(self)
        row.main.setObjectName("confirm go")
        row.main.setText(_words(command))
        row.main.setEnabled(bool(plan.going))
        row.main.clicked.connect(self.accept)
        return row

    def _send(self) -> None:
        self._context.submit(self._requests, starts_clock=True)


def _summed_up(sentences: list[str]) -> str:
    lines = [f"• {sentence}" for sentence in dict.fromkeys(sentences)]
    more = len(lines) - MOST_NAMED
    if more > 0:
        lines = [*lines[:MOST_NAMED], tr("• and {count} more", count=f"{more:,}")]
    return "\n".join(lines)


def _words(command: Command) -> str:
    """Return the main button's text: the command's label without its trailing ellipsis."""
    return tr(command.title).removesuffix("...")
