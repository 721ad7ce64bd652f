"""The table that a dialog shows: the rows above their time axis, with their menus."""

import math
from collections.abc import Callable, Collection, Hashable, Iterable, Sequence
from functools import partial
from typing import Any, cast

from PySide6.QtCore import QEvent, QObject, QPoint, QRect, QSize, Qt, Signal
from PySide6.QtGui import QContextMenuEvent, QKeyEvent, QKeySequence, QPainter, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QApplication, QMenu, QSizePolicy, QWidget

from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.files.csv_files import tab_separated
from hvgui.gui.graphs.exporting.graph_menu import graph_menu
from hvgui.gui.graphs.graph import Graph, GraphTable
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.painting import LanePainter, LaneScale
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.model import Content, VmTableModel, arrange_columns, link_text
from hvgui.gui.jobs.vm_table.painting import row_height, share_width, wanted_width
from hvgui.gui.jobs.vm_table.rows import Column, TargetOption, VmRow
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.jobs.vm_table.view import VmTableView
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, popup_menu, vbox, with_name

_ABOUT_KEYS = "Space selects or clears a VM, and F4 changes its target. The Menu key has all commands of a row."


class VmTable[K: Hashable](Graph, QWidget):
    """A row for each VM of a job. While the job is a draft, a `Steering` gives the rows check boxes and targets."""

    selected = Signal(object)
    """Emitted with the key of the row that the user has selected."""
    opened = Signal(object)
    """Emitted with the key of the row that was double-clicked, or opened with Enter."""
    cancel_wanted = Signal(object)

    min_rows = 5
    """So many rows are always in view."""

    def __init__(
        self,
        job: Job[Any],
        columns: Sequence[Column],
        steering: Steering[K, Any] | None = None,
        *,
        target_title: str = "To",
        lane_title: str = "",
        parent: QWidget | None = None,
    ) -> None:
        """Without a `target_title`, the rows have no target."""
        super().__init__(parent)
        with_name(self, "vm table", tr("Each VM"))
        self._job = job
        self._steering = steering
        self.list_targets: Callable[[K], Iterable[TargetOption[Any]]] | None = None
        """Set by a job whose targets can be changed."""
        self.add_commands: Callable[[QMenu, K], None] | None = None
        """Set by a job that has more for the menu of a row."""
        self.model = VmTableModel[K](arrange_columns(columns, tr(target_title), lane_title), self)
        self.view = with_name(VmTableView(self.model, self), "vm rows", tr("Each VM"))
        self._now_ns = 0
        self._span: tuple[float, float] | None = None
        self._is_assumed = False
        self._is_showing = False
        """Whether the job, and not the user, is changing the selection."""
        self._wanted_widths = [0] * len(self.model.columns)
        self._drawn: object = None
        self._followed_key: K | None = None
        self._troubled: dict[K, int] = {}
        """The rows that come first, with their places."""
        self._steered_from: QWidget | None = None
        """What had the focus when the user last changed a row."""
        self.setLayout(vbox(self.view, margins=0))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Preferred)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setFocusProxy(self.view)
        self.view.viewport().installEventFilter(self)
        self.view.verticalScrollBar().valueChanged.connect(self._draw)
        self.view.selectionModel().currentRowChanged.connect(self._on_current_changed)
        self.view.link_clicked.connect(self._follow_link)
        self.view.cancel_pressed.connect(self._cancel)
        self.view.opened.connect(self._open)
        self.view.targets_wanted.connect(self._open_targets)
        self.view.menu_wanted.connect(self._open_menu)
        if steering is not None:
            steering.changed.connect(self._on_steered)
            job.started_over.connect(self._untick_finished)

    # What the job says

    def show_rows(
        self,
        keys: Sequence[K],
        row_of: Callable[[int], VmRow],
        *,
        now_ns: int | None = None,
        span: tuple[float, float] | None = None,
        is_assumed: bool = False,
        troubled: Iterable[K] = (),
    ) -> None:
        """Show the rows as they are now, beginning with the `troubled` ones. The selected one stays selected.

        `now_ns`: the moment from which a draft's lanes count. Without a `span`, the axis fits the rows in view.
        """
        job = self._job
        current = self.current_key
        self._now_ns = job.bridge.time_ns if now_ns is None else now_ns
        self._span = span
        self._is_assumed = is_assumed
        steering = self._steering if job.phase is JobPhase.DRAFTING else None
        if steering is not self.model.steering or len(keys) != len(self.model.keys):
            self._wanted_widths = [0] * len(self.model.columns)
        self.model.steering = steering
        self.view.has_target_menus = self.list_targets is not None
        self.view.setAccessibleDescription("" if steering is None else tr(_ABOUT_KEYS))
        self._is_showing = True
        is_reordered = self._take_troubled(troubled)
        if self._troubled:
            numbers = sorted(range(len(keys)), key=lambda number: self._troubled.get(keys[number], math.inf))
            self.model.show_rows([keys[number] for number in numbers], lambda at: row_of(numbers[at]))
        else:
            self.model.show_rows(keys, row_of)
        self._is_showing = False
        if is_reordered:
            self.view.scrollToTop()
        if current is not None:
            self.select(current)
        self._fit_height()
        self._draw()

    @property
    def is_order_kept(self) -> bool:
        """Whether the job runs, or the user is steering: until the focus goes on to the form."""
        if self._job.phase is not JobPhase.DRAFTING:
            return True
        return self._focused in (self.view, self._steered_from)

    @property
    def _focused(self) -> QWidget:
        focused = cast("QWidget | None", self.window().focusWidget())
        return self if focused is None else focused

    def _take_troubled(self, troubled: Iterable[K]) -> bool:
        """Return whether the order changes. Trouble that only a forecast tells stays until the next one is there."""
        job = self._job
        if self.is_order_kept and self.model.keys:
            return False
        self._steered_from = None
        if job.draft.is_checking or job.forecast.is_coming:
            troubled = (*troubled, *self._troubled)
        places = {key: place for place, key in enumerate(dict.fromkeys(troubled))}
        is_other = places != self._troubled
        self._troubled = places
        return is_other

    def _on_steered(self) -> None:
        steering = self._steering
        is_steered = steering is not None and bool(steering.pinned or steering.unticked)
        self._steered_from = self._focused if is_steered else None
        self._update_all()

    def can_change_target(self, key: K) -> bool:
        """Return whether the user can give a row another target now."""
        return key in self.model.keys and self.view.has_target_menu(self.model.keys.index(key))

    def mark(self, keys: Collection[K]) -> None:
        """Mark the rows of the block that the user points at."""
        self.view.marked_keys = keys
        self.view.viewport().update()

    @property
    def current_key(self) -> K | None:
        """The key of the selected row."""
        number = self.view.currentIndex().row()
        return self.model.keys[number] if number >= 0 else None

    def select(self, key: K, *, scrolls: bool = False) -> None:
        """Select a row, if there is one with this key, without `selected`.

        Unless it `scrolls`, rows with trouble stay in view. It never scrolls under the pointer.
        """
        if key == self.current_key or key not in self.model.keys:
            return
        self._is_showing = True
        keeps_top = bool(self._troubled) and self._job.phase is JobPhase.DRAFTING and not scrolls
        self.view.setAutoScroll(not self.view.underMouse() and not keeps_top)
        self.view.setCurrentIndex(self.model.index(self.model.keys.index(key), 0))
        self.view.setAutoScroll(True)
        self._is_showing = False

    def follow(self, key: K) -> None:
        """Scroll to the row whose work has begun last. Under the pointer, Cancel could then hit another VM."""
        if key != self._followed_key and not self.view.underMouse() and not self.view.hasFocus():
            self._followed_key = key
            self.view.scrollTo(self.model.index(self.model.keys.index(key), 0))

    def rows(self) -> list[VmRow]:
        """Return all rows, including those out of view."""
        return [self.model.row(number) for number in range(len(self.model.keys))]

    def _untick_finished(self) -> None:
        """Another attempt would otherwise move these VMs back, or give them a second disk."""
        retry = self._job.retry
        if retry is not None and self._steering is not None and not self._job.creates_vms:
            finished = [key for key in self.model.keys if key in retry.finished_vms]
            self._steering.tick(finished, is_ticked=False)

    # Drawing

    @property
    def _ruler_height(self) -> int:
        return self.view.inks.line + 2

    def _height_for(self, count: int) -> int:
        return self.view.header().sizeHint().height() + count * row_height(self.view.inks) + self._ruler_height

    def _fit_height(self) -> None:
        count = len(self.model.keys)
        self.setMinimumHeight(self._height_for(min(count, self.min_rows)))
        self.setMaximumHeight(self._height_for(count))
        part_of_a_row = max(0, self.height() - self._height_for(0)) % row_height(self.view.inks)
        self.setContentsMargins(0, 0, 0, self._ruler_height + part_of_a_row)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show only whole rows."""
        super().resizeEvent(event)
        self._fit_height()

    def sizeHint(self) -> QSize:
        return self.minimumSize()

    def _draw(self) -> None:
        job = self._job
        view = self.view
        numbers = view.numbers_in_view()
        rows = [self.model.row(number) for number in numbers]
        bars = [stretch for row in rows if not row.reason for stretch in row.stretches]
        view.scale = LaneScale.of(bars)
        if self._span is not None:
            view.scale = view.scale._replace(span=self._span)
        view.now_seconds = in_seconds(self._now_ns) if bars and not job.phase.is_over else None
        view.forecast_name = tr("Forecast" if job.drawn_range is None else "At an assumed speed")
        self._fit_columns(rows)
        # A cure is a new function each time.
        looks = [(row._replace(cure=None), link_text(row)) for row in rows]
        drawn = (numbers, looks, view.scale, view.now_seconds, job.phase, self._is_assumed)
        if drawn != self._drawn:
            self._drawn = drawn
            self._update_all()

    def _fit_columns(self, rows: Sequence[VmRow]) -> None:
        """Columns only grow, so that they stay in place while the figures change."""
        columns = self.model.columns
        for number, entry in enumerate(columns):
            width = wanted_width(self.view.inks, entry, rows, is_steered=self.model.steering is not None)
            is_transient = entry.content is Content.LINK and not self._job.phase.is_active
            self._wanted_widths[number] = width if is_transient else max(width, self._wanted_widths[number])
        for number, width in enumerate(share_width(columns, self._wanted_widths, self.view.viewport().width())):
            self.view.setColumnWidth(number, width)

    def _update_all(self) -> None:
        self.update()
        self.view.viewport().update()
        self.view.header().viewport().update()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Fit the columns and the axis to the room for the rows."""
        if event.type() is QEvent.Type.Resize:
            self._draw()
        return super().eventFilter(watched, event)

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the time axis below the rows."""
        del event
        view = self.view
        if not view.scale.stages:
            return
        plot = view.places_in(QRect(0, view.geometry().bottom(), 0, 0)).cell(Content.LANE)
        began_seconds = self._job.times.began_seconds
        with QPainter(self) as painter:
            lanes = LanePainter(painter, view.inks, plot, view.scale)
            lanes.paint_ruler(began_seconds, in_seconds(self._now_ns), is_assumed=self._is_assumed)

    # What the user does

    def _on_current_changed(self) -> None:
        if not self._is_showing and self.current_key is not None:
            self.selected.emit(self.current_key)

    def _open(self, number: int) -> None:
        self.opened.emit(self.model.keys[number])

    def _follow_link(self, number: int) -> None:
        cure = self.model.row(number).cure
        if cure is None:
            self._cancel(number)
        else:
            cure.apply()

    def _cancel(self, number: int) -> None:
        if self.model.row(number).why_not_cancel == "":
            self.cancel_wanted.emit(self.model.keys[number])

    def _open_targets(self, number: int, place: QPoint) -> None:
        menu = popup_menu(self, "target menu")
        self._add_targets(menu, self.model.keys[number])
        menu.popup(place)

    def _add_targets(self, menu: QMenu, key: K) -> None:
        steering = self.model.steering
        if steering is None or self.list_targets is None:
            return
        for value, text, why_not, _ in (TargetOption(None, tr("Automatic")), *self.list_targets(key)):
            action = menu.addAction(escape_mnemonic(text), partial(steering.pin, key, value))
            action.setCheckable(True)
            action.setChecked(value == steering.pinned.get(key))
            enable_unless(action, why_not)

    def menu_of(self, number: int) -> QMenu:
        """Return the menu of a row, which has all that the mouse can do in it. -1: no row."""
        menu = popup_menu(self, "row menu")
        steering = self.model.steering
        if number >= 0:
            self._add_row_commands(menu, number)
        if steering is not None:
            menu.addSeparator()
            menu.addAction(tr("Select &all"), partial(steering.tick, self.model.keys, is_ticked=True))
            menu.addAction(tr("Select &none"), partial(steering.tick, self.model.keys, is_ticked=False))
        menu.addSeparator()
        menu.addAction(tr("&Copy rows"), self._copy_rows)
        return menu

    def _add_row_commands(self, menu: QMenu, number: int) -> None:
        key = self.model.keys[number]
        row = self.model.row(number)
        if row.cure is not None:
            menu.addAction(escape_mnemonic(row.cure.label), row.cure.apply)
        if self.view.has_target_menu(number):
            self._add_targets(menu.addMenu(tr("&Target")), key)
        if row.why_not_cancel is not None:
            text = tr("Cancel {vm}", vm=escape_mnemonic(row.name))
            enable_unless(menu.addAction(text, partial(self.cancel_wanted.emit, key)), row.why_not_cancel)
        if self.add_commands is not None:
            self.add_commands(menu, key)

    def _open_menu(self, number: int, place: QPoint) -> None:
        self.menu_of(number).popup(place)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """The heading and the axis have the menu of every graph."""
        graph_menu(self).popup(event.globalPos())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Copy all rows with Ctrl+C."""
        if event.matches(QKeySequence.StandardKey.Copy):
            self._copy_rows()
        else:
            super().keyPressEvent(event)

    # Copying

    def _copy_rows(self) -> None:
        columns = [entry for entry in self.model.columns if entry.content is not Content.LINK]
        lines = [[entry.column.title for entry in columns]]
        lines += ([entry.cell_of(row).text for entry in columns] for row in self.rows())
        QApplication.clipboard().setText(tab_separated(lines))

    def describe_rows(self) -> tuple[str, ...]:
        """Return a line for each row, for the text of Copy result."""
        return tuple(self.model.text_of(number).replace("\n", "; ") for number in range(len(self.model.keys)))

    def table(self) -> GraphTable:
        """Return the stages of all rows, including those out of view. Times count from the start of the job."""
        began_ns = self._job.times.began_ns
        if began_ns is None:
            began_ns = self._now_ns
        stages = []
        for row in self.rows():
            for stage, start_ns, end_ns, is_forecast, _ in row.stretches:
                times = (in_seconds(start_ns - began_ns), in_seconds(end_ns - start_ns))
                stages.append((row.name, row.target, tr(stage.value), *times, is_forecast, self._is_assumed))
        return GraphTable(("vm", "to", "stage", "start_seconds", "seconds", "forecast", "assumed"), stages)

    def paint_for_picture(self, *, is_for_picture: bool) -> None:
        self.view.is_for_picture = is_for_picture
