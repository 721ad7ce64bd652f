"""The table of a job that moves many VMs, above a picture or a graph. Two buttons switch between those."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QGridLayout, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import vms_with_stand_in
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.vm_table.rows import Column, VmRow
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.rows import row_of
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, switch_button, vbox

_MAX_TITLE_LINES = 16


class MovesStage(QWidget):
    """The stage's owner adds the picture and the graphs."""

    switched = Signal()
    """Emitted when the other one is wanted. Only the one in view is worked out."""
    selected = Signal(object)
    """Emitted with the VmMove that the user has selected, in the table or in the picture."""
    opened = Signal(object)
    """Emitted with the VmMove that was double-clicked, or opened with Enter."""

    def __init__(
        self, job: Job[Any], columns: Sequence[Column], steering: Steering[VmId, NodeId] | None = None
    ) -> None:
        super().__init__()
        self._job = job
        self.moves: Sequence[VmMove] = ()
        self.table: VmTable[Any] = VmTable(job, columns, steering, parent=self)
        self.switch = QWidget(self)
        self.picture_button = self._switch_button(tr("Nodes"), "show nodes")
        self.chart_button = self._switch_button("", "show graph")
        self.picture_button.setChecked(True)
        self.switch.setLayout(hbox(self.picture_button, self.chart_button, margins=(0, 0, 8, 4), spacing=6))
        self.switch.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        # A graph has the buttons in place of its title.
        self._cell = QGridLayout()
        self._cell.setSpacing(0)
        self._cell.addWidget(self.switch, 0, 0, Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignTop)
        self._cell.setRowStretch(1, 1)
        self._cell.setRowMinimumHeight(0, self.switch.sizeHint().height())
        self._lower_parts: list[QWidget] = []
        table_share = 2 if steering is None else 4  # The cards of the nodes need more height than bars.
        self.setLayout(vbox((self.table, table_share), (self._cell, 3), margins=0, spacing=4))
        self.chart_button.toggled.connect(self.switched)
        self.table.selected.connect(self._on_row_selected)
        self.table.opened.connect(self._on_row_opened)

    def _switch_button(self, text: str, name: str) -> QPushButton:
        button = switch_button(text, name, parent=self.switch)
        button.setAutoExclusive(True)
        return button

    def add_picture(self, picture: QWidget) -> None:
        """Take the widget of the button Nodes."""
        self._cell.addWidget(picture, 1, 0)
        self._lower_parts.append(picture)

    def add_graph(self, graph: QWidget) -> None:
        """Take a widget for `show_below`."""
        self._cell.addWidget(graph, 0, 0, 2, 1)
        graph.hide()
        self._lower_parts.append(graph)
        self.switch.raise_()

    # The selection

    @property
    def current_move(self) -> VmMove | None:
        """The move in the selected row."""
        key = self.table.current_key
        return next((move for move in self.moves if move.key == key), None)

    def _on_row_selected(self) -> None:
        if (move := self.current_move) is not None:
            self.selected.emit(move)

    def _on_row_opened(self, key: object) -> None:
        self.opened.emit(next(move for move in self.moves if move.key == key))

    # Drawing

    def show_moves(
        self,
        moves: Sequence[VmMove],
        forecast_ns: int,
        make_row: Callable[[VmMove, int], VmRow] | None = None,
        *,
        known_until_ns: int | None = None,
        troubled: Iterable[VmId] = (),
    ) -> None:
        """Fill the table. A draft's "now" is `forecast_ns`, from which its forecast counts.

        `known_until_ns`: since when a real node hasn't answered, so that no lane goes on by itself.
        """
        job = self._job
        now_ns = known_until_ns or self._now_ns(forecast_ns)

        def row_at(number: int) -> VmRow:
            return row_of(moves[number], job, now_ns) if make_row is None else make_row(moves[number], now_ns)

        self.moves = moves
        is_measured = not job.backend.is_simulated and job.phase.is_over
        is_assumed = job.drawn_range is not None or (not is_measured and self._has_assumed_memory)
        keys = [move.key for move in moves]
        self.table.show_rows(keys, row_at, now_ns=now_ns, is_assumed=is_assumed, troubled=troubled)
        running = [move.key for move in moves if move.is_running] if job.phase.is_active else []
        if running:
            self.table.follow(running[-1])

    def _now_ns(self, forecast_ns: int) -> int:
        return forecast_ns if self._job.times.began_ns is None else self._job.bridge.time_ns

    @property
    def _has_assumed_memory(self) -> bool:
        """VMs out of view count too, because the others wait for them."""
        assumed = vms_with_stand_in(self._job.cluster, Input.VM_MEMORY)
        return bool(assumed) and any(move.vm in assumed for move in self.moves)

    def name_graph(self, title: str) -> bool:
        """Give the graph's button its text. Return whether the user wants the graph, and not the nodes."""
        metrics = self.fontMetrics()
        text = metrics.elidedText(title, Qt.TextElideMode.ElideMiddle, _MAX_TITLE_LINES * metrics.height())
        self.chart_button.setText(escape_mnemonic(text))
        return self.chart_button.isChecked()

    def show_below(self, part: QWidget) -> None:
        """Show the picture or one of the graphs. The others go first, or the dialog would grow."""
        for other in self._lower_parts:
            if other is not part:
                other.hide()
        part.show()
