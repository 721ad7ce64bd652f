"""The dialog with the readings of a lab's real cluster: their totals, the changes between them, and adding more."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QProgressBar, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.names import list_names
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.comparing.changes import ChangeKind, InventoryChange, changes_since
from hvgui.exchange.inventory.comparing.closed_gaps import ClosedGap
from hvgui.exchange.inventory.comparing.summary import TOTALS_COLUMNS, findings_of
from hvgui.gui.model.bridge import why_refused
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Explanation,
    WrappedLabel,
    enable_unless,
    push_button,
    selectable,
    vbox,
    with_name,
)
from hvgui.gui.widgets.file_dialogs import ask_files
from hvgui.gui.widgets.form_dialog import WIDE_SIZE, AnswerPage
from hvgui.gui.widgets.forms.lists import listing, set_up_listing
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, calculate_for, error_sentence
from hvgui.lab.importing.further_readings import FoundReadings, read_more
from hvgui.lab.incidents.imported_logs import prepare_logged_account
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running import worker_calls
from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from concurrent.futures import Future

    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Receipt

_KINDS: dict[ChangeKind, tuple[str, str, Tone]] = {
    ChangeKind.ADDED: ("Added", "circle-plus", Rating.GOOD),
    ChangeKind.REMOVED: ("Removed", "trash", Rating.BAD),
    ChangeKind.MOVED: ("Moved", "arrow-move-right", Ink.ACCENT),
    ChangeKind.CHANGED: ("Changed", "adjustments", Ink.ACCENT),
}
_WIDTHS = (110, 190, 200, 200)
_BEFORE_COLUMN = 2
_NOW_COLUMN = 3
_CELL_PADDING = 14
_MAX_NOTES = 4
"""Further sentences about files are only counted."""


class ChangesList(QTreeWidget):
    """One row for each change."""

    def __init__(self, parent: QWidget | None) -> None:
        super().__init__(parent)
        titles = (tr("Change"), tr("Object"), tr("Before"), tr("Now"))
        set_up_listing(self, "changes list", tr("Changes"), titles, widths=_WIDTHS)

    def show_changes(self, changes: Sequence[InventoryChange]) -> None:
        """Replace the rows."""
        self.clear()
        self.addTopLevelItems([_change_row(change) for change in changes])
        self._fit_columns()

    def show_closed_gaps(self, gaps: Sequence[ClosedGap]) -> None:
        """Add a row for each fact that is now known."""
        for gap in gaps:
            row = QTreeWidgetItem([tr("Now known"), list_names(gap.names), tr("Not read"), capitalized(gap.fact)])
            row.setIcon(0, icon("circle-plus", Ink.ACCENT))
            self.addTopLevelItem(row)
        self._fit_columns()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Share the new width among the columns."""
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._fit_columns()

    def _fit_columns(self) -> None:
        """Give the old values the width that the new ones don't need, and at least half if both are too long."""
        for column in range(_BEFORE_COLUMN):
            needed = max(self.header().sectionSizeHint(column), self.sizeHintForColumn(column) + _CELL_PADDING)
            self.setColumnWidth(column, min(needed, _WIDTHS[column]))
        room = self.viewport().width() - self.columnWidth(0) - self.columnWidth(1)
        before, now = (self.sizeHintForColumn(column) + _CELL_PADDING for column in (_BEFORE_COLUMN, _NOW_COLUMN))
        self.setColumnWidth(_BEFORE_COLUMN, max(_WIDTHS[_BEFORE_COLUMN], min(before, max(room - now, room // 2))))


def _change_row(change: InventoryChange) -> QTreeWidgetItem:
    title, drawing, tone = _KINDS[change.kind]
    row = QTreeWidgetItem([tr(title), change.subject, change.before, change.now])
    row.setIcon(0, icon(drawing, tone))
    for column in range(row.columnCount()):
        row.setToolTip(column, str(change))
    return row


def changes_text(count: int, since: Reading) -> str:
    """Return how much has changed since a reading, without a period."""
    when = since.name if since.collected else tr("the lab was created")
    if not count:
        return tr("Nothing has changed since {when}", when=when)
    return counted(count, "{count} change since {when}", "{count} changes since {when}", when=when)


class ReadingsPage(AnswerPage):
    """The readings with their totals, the newest first, and below them the changes that the selected one brought."""

    form_width = 240
    opening_size = WIDE_SIZE
    fits_contents = True

    def __init__(self, context: CommandContext, bridge: Bridge) -> None:
        picture = QWidget()
        about = tr("The real cluster each time it was read. What you do in the lab doesn't change its readings.")
        title = tr("Readings of {cluster}", cluster=bridge.cluster.name)
        super().__init__(title, "readings", (Explanation(about),), picture)
        self._context = context
        self._bridge = bridge
        self._readings = Readings()
        self._adding: FoundReadings | None = None
        self.list = listing("readings list", tr("Readings"), [*map(tr, TOTALS_COLUMNS)], self, widths=None)
        self.list.currentItemChanged.connect(self._show_changes)
        self.changes = ChangesList(self)
        self.result = selectable(WrappedLabel(parent=self, name="added files"))
        self.bar = with_name(QProgressBar(self), "progress", tr("Progress"))
        self.add = push_button(tr("&Add files..."), "add files", self._ask_files)
        self.findings = push_button(tr("&Findings..."), "show findings", self._show_findings)
        self.add_rows((self.add, self.findings, self.bar, self.result))
        picture.setLayout(vbox((self.list, 2), (self.changes, 5), margins=0, spacing=10))
        self.answer.show_sentence(tr("Loading the readings..."))
        self.work = BackgroundWork(self, "readings", max_news=1)
        self.work.progressed.connect(self._show_progress)
        self.work.succeeded.connect(self._on_loaded)
        self.work.raised.connect(self._on_error)
        stored = bridge.cluster.readings
        if stored.own is None:
            read = calculate_for(bridge, partial(worker_calls.readings, stored=stored), bridge.session.path)
            self._begin(lambda channel: read(lambda _: channel.raise_if_stopped()), files=0)
        else:
            self._on_loaded(stored)

    def add_files(self, paths: Sequence[str]) -> None:
        """Read inventories in the background, and add them to the lab as one step."""
        lab = self._readings
        files = [Path(path) for path in paths]
        record = self._bridge.cluster.record()

        def read(channel: Channel) -> FoundReadings:
            more = read_more(lab, files, lambda file: channel.report((files.index(file), file.name)))
            if more.request is not None:
                prepare_logged_account(replace(record, readings=record.readings.plus(more.request.readings)))
            return more

        self._begin(read, files=len(files))

    def _ask_files(self) -> None:
        ask_files(self, tr("Add readings"), (tr("Inventories (*.json)"),), self.add_files)

    def _begin(self, work: Callable[[Channel], object], *, files: int) -> None:
        self._show_note("")
        self.bar.setRange(0, files if files > 1 else 0)
        self.bar.setValue(0)
        self.work.begin_work(work)
        self._refresh()

    def _show_progress(self, news: tuple[int, str]) -> None:
        self.bar.setValue(news[0])
        self._show_note(tr("Reading {file}...", file=news[1]))

    def _on_loaded(self, result: Readings | FoundReadings) -> None:
        if isinstance(result, Readings):
            self._show(result)
            return
        notes = [*result.refused, *result.repeated]
        if len(notes) > _MAX_NOTES + 1:
            notes[_MAX_NOTES:] = [tr("{count} more files weren't added.", count=len(notes) - _MAX_NOTES)]
        self._show_note("\n".join(notes), Rating.BAD if result.refused else None)
        self._refresh()
        if result.request is not None:
            self._adding = result
            self._bridge.follow(self._bridge.ask(result.request), self._show_added)

    def _show_added(self, answer: Future[Receipt]) -> None:
        if why := why_refused(answer):
            self._show_note(" ".join(why), Rating.BAD)
        elif self._adding is not None and self._adding.request is not None:
            added = counted(self._adding.added, "{count} reading was added.", "{count} readings were added.")
            self.result.setText(f"{added}\n{self.result.text()}".strip())
            # The logs aren't listed here, and joining them would hold the window.
            listed = replace(self._readings, packed_logs=b"")
            self._show(listed.plus(replace(self._adding.request.readings, packed_logs=b"")))

    def _on_error(self, error: BaseException) -> None:
        self._show_note(str(error) if isinstance(error, LabError) else error_sentence(error), Rating.BAD)
        self._refresh()

    def _show_note(self, text: str, tone: Tone | None = None) -> None:
        self.result.setText(text)
        set_tone(self.result, tone)

    def _show(self, readings: Readings) -> None:
        """List the readings, and select the newest of those that weren't listed before."""
        known = self._readings
        self._readings = readings
        self.list.clear()
        newest_first = readings.by_date[::-1]
        for reading in newest_first:
            row = QTreeWidgetItem([text_of(reading) for text_of in TOTALS_COLUMNS.values()])
            if reading.collected == readings.origin:
                title = tr("{date} (this lab)", date=reading.name) if reading.collected else tr("This lab")
                row.setIcon(0, icon(Kind.CLUSTER.icon, Ink.ACCENT))
                row.setText(0, title)
                row.setToolTip(0, tr("The lab was created from this reading."))
            else:
                row.setIcon(0, icon("calendar-event", Ink.MUTED))
            self.list.addTopLevelItem(row)
        for column, text_of in enumerate(TOTALS_COLUMNS.values()):
            self.list.setColumnHidden(column, not any(map(text_of, newest_first)))
            widest = max(
                self.list.header().sectionSizeHint(column), self.list.sizeHintForColumn(column) + _CELL_PADDING
            )
            self.list.setColumnWidth(column, widest)
        new = next((row for row, reading in enumerate(newest_first) if not known.has(reading)), 0)
        if item := self.list.topLevelItem(new):
            self.list.setCurrentItem(item)

    @property
    def _selected(self) -> int | None:
        """The position of the selected reading by date."""
        row = self.list.currentIndex().row()
        if 0 <= row < len(self._readings.by_date):
            return len(self._readings.by_date) - 1 - row
        return None

    def _show_changes(self) -> None:
        by_date = self._readings.by_date
        selected = self._selected
        changes: tuple[InventoryChange, ...] = ()
        heading = tr("This is the first reading. Read again or add files to see what has changed.")
        if len(by_date) > 1:
            heading = tr("This is the first reading. Select a later one to see what has changed.")
        rating = Rating.IN_PROGRESS
        try:
            if selected:
                changes = changes_since(by_date[selected - 1], by_date[selected])
                heading = f"{changes_text(len(changes), by_date[selected - 1])}."
        except ValueError as error:
            heading = error_sentence(error)
            rating = Rating.BAD
        self.answer.show_sentence(heading, rating)
        self.changes.show_changes(changes)
        self._refresh()

    def _selected_findings(self) -> tuple[Finding, ...]:
        try:
            if self._selected is None:
                return ()
            return findings_of(self._readings.by_date[self._selected])
        except ValueError:  # the heading says that it's damaged
            return ()

    def _show_findings(self) -> None:
        if self._selected is not None:
            reading = self._readings.by_date[self._selected]
            name = tr("The reading of {date}", date=reading.name) if reading.collected else tr("The inventory")
            self._context.window.show_findings(name, self._selected_findings(), self.window())

    def _refresh(self) -> None:
        is_busy = self.work.is_busy
        why_not = tr("Files are being read.") if is_busy else self._context.past_reason
        if not why_not and not self._readings.by_date:
            why_not = tr("The lab's own reading can't be read.")
        enable_unless(self.add, why_not, tr("Adds other inventories of this cluster, such as older ones."))
        why_none = "" if self._selected_findings() else tr("No findings were kept for this reading.")
        enable_unless(
            self.findings, why_none, tr("Shows what the import of this reading couldn't read or had to assume.")
        )
        self.bar.setVisible(is_busy)
        self.cancel_text = tr("Cancel") if is_busy else tr("Close")
        self.changed.emit()

    # Page overrides

    def first_field(self) -> QWidget:
        return self.list

    def left(self) -> bool:
        """Cancel adding files before closing."""
        is_adding = self.work.is_busy and bool(self._readings.by_date)
        self.work.stop()
        return not is_adding

    def stop_work(self) -> None:
        self.work.close()


def readings_page(context: CommandContext) -> ReadingsPage:
    """Return the page for the open lab."""
    return ReadingsPage(context, context.required_bridge)
