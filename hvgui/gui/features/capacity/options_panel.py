"""The panel with the table of options, a note on the selected one, and the links that add and save them."""

from PySide6.QtCore import QSignalBlocker, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import Panel, ShareBar
from hvgui.gui.features.capacity.answers import CapacityAnswers
from hvgui.gui.features.capacity.options_table import OptionsTable
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, hbox, link_button, vbox
from hvgui.lab.capacity.report import months_text
from hvgui.requests.capacity_options import CapacityOption, OptionWish

_PROGRESS_MS = 150
_PROGRESS_WIDTH = 70
_MIN_ROWS = 2
_USUAL_ROWS = 4
_MAX_ROWS = 8
_EDGE = 3
_NOTABLE_DAYS = 7


class OptionsPanel(Panel):
    """The options. It remembers the selection by a row's wish, so that it outlasts a new calculation."""

    selected = Signal()
    cancel_wanted = Signal()
    add_wanted = Signal()
    save_wanted = Signal()
    try_wanted = Signal()
    """Emitted for the selected option."""

    def __init__(self, answers: CapacityAnswers, parent: QWidget) -> None:
        super().__init__(parent)
        self._answers = answers
        self._has_options = True
        self.wish: OptionWish | None = None
        """The wish of the selected row."""
        self._order: list[OptionWish | None] = []
        """Of the rows. It stays while they are being finished, so that none moves under the pointer."""
        self._row_count = _USUAL_ROWS
        """The number of rows. It stays while new options are tried, so that the page doesn't jump."""
        self.table = OptionsTable(self)
        self.table.itemSelectionChanged.connect(self._on_selection_changed)
        self.table.try_wanted.connect(self._try)
        self.note = WrappedLabel("", self, role="small", name="option note")
        self.progress = ShareBar(self)
        self.progress.setFixedWidth(_PROGRESS_WIDTH)
        self.cancel = link_button(tr("Cancel"), "cancel capacity", self.cancel_wanted.emit)
        self.again = link_button(tr("Calculate again"), "calculate capacity", answers.ask_again)
        self.remove = link_button(tr("Remove this option"), "remove option", self._remove)
        self.add = link_button(tr("Add an option..."), "add option", self.add_wanted.emit)
        self.save = link_button(tr("Save report..."), "save capacity report", self.save_wanted.emit)
        self.links = (self.cancel, self.again, self.remove, self.add, self.save)
        keep_space(*self.links)
        foot = hbox((self.note, 1), self.progress, *self.links, margins=(10, 2, 10, 0), spacing=16)
        self.setLayout(vbox(self.table, foot, margins=_EDGE, spacing=0))
        self._progress_timer = timer("show progress of options", self, self._show_progress, _PROGRESS_MS)

    @property
    def option(self) -> CapacityOption | None:
        """The selected row."""
        options = self._answers.options
        first = options[0] if options else None
        return next((option for option in options if option.wish == self.wish), first)

    def refresh(self, why_unchangeable: str, applying: str) -> None:
        """Show the options. `applying`: the title of one that is being applied to the lab."""
        answers = self._answers
        option = self.option
        self._fill(why_unchangeable)
        waiting = self._waiting_text(applying)
        note = "" if option is None else self._note_of(option)
        self.note.setText(f"{waiting} {note}".strip())
        self.cancel.setVisible(answers.is_busy or bool(applying))
        self.again.setVisible(bool(answers.stopped) and not applying)
        self.remove.setVisible(option is not None and option.wish in answers.wishes)
        enable_unless(self.add, waiting if answers.report is None else "")
        why_not_saved = waiting
        if answers.has_pending_nights and not waiting:
            why_not_saved = tr("The report needs the patch nights, which are still being calculated.")
        enable_unless(self.save, why_not_saved, tr("Saves the answer and the options as a page for a budget request."))
        self.save.setAccessibleDescription(self.save.toolTip())
        self._show_progress()

    def leave_out_options(self) -> None:
        """Keep only the link to the report. The options change a cluster's nodes, so a standalone host has none."""
        self._has_options = False
        self.table.hide()
        self.add.hide()

    def fit_into(self, height: int) -> None:
        """Show as many whole rows as fit into this height."""
        table = self.table
        around_rows = table.header().sizeHint().height()
        if table.horizontalScrollBar().maximum():
            around_rows += table.horizontalScrollBar().sizeHint().height()
        foot_height = 2 + max(self.note.minimumHeight(), self.add.sizeHint().height())
        for_rows = height - 2 * _EDGE - foot_height - around_rows
        fitting = for_rows // table.row_height
        rows = max(_MIN_ROWS, min(fitting, self._row_count, _MAX_ROWS))
        table.setFixedHeight(around_rows + rows * table.row_height)

    def _waiting_text(self, applying: str) -> str:
        """Return why there are no options to use now, or an empty string."""
        if applying:
            return tr("Applying '{title}' to the lab...", title=applying)
        if self._answers.stopped or self.option is not None:
            return self._answers.stopped
        if self._answers.is_outdated:
            return tr("Calculating...")
        return tr("Trying the options on copies of the lab...") if self._has_options else ""

    def _fill(self, why_unchangeable: str) -> None:
        answers = self._answers
        options = self._in_order()
        table = self.table
        months = answers.question.months
        title = tr("Options")
        if any(option.nearest.lasts(months) for option in options):
            title = tr("Options to last {time}", time=months_text(months))
        pending_text = tr("not calculated") if answers.stopped else tr("calculating...")
        with QSignalBlocker(table):
            table.show_options(options, title, pending_text)
            table.offer_trials(options, why_unchangeable)
            if (option := self.option) is not None:
                item = table.topLevelItem(options.index(option))
                if item is not None and not item.isSelected():
                    table.setCurrentItem(item)
        self._row_count = len(options) or self._row_count

    def _in_order(self) -> list[CapacityOption]:
        """Return the cluster as it is, the proposals that gain time, the other proposals, and the user's own."""
        options = {option.wish: option for option in self._answers.options}
        if options.keys() != set(self._order):
            self._order = sorted(options, key=lambda wish: self._rank(options[wish]))
        return [options[wish] for wish in self._order]

    def _rank(self, option: CapacityOption) -> tuple[bool, bool, bool]:
        as_it_is = self._answers.options[0]
        gains_time = option.nearest.is_known and option.nearest.days > as_it_is.nearest.days + _NOTABLE_DAYS
        return option.wish is not None, option.wish in self._answers.wishes, not gains_time

    def _note_of(self, option: CapacityOption) -> str:
        report = self._answers.report
        parts = []
        is_title_cut = self.fontMetrics().horizontalAdvance(option.title) + 20 > self.table.columnWidth(0)
        if is_title_cut:
            parts.append(f"{option.title}.")
        parts.append(option.refused)
        if span := option.nearest.explained_range:
            parts.append(tr("Range: {span}.", span=span))
        in_answer = [] if report is None else [remark.text for remark in report.answer.remarks]
        parts += [note for note in option.notes if note not in in_answer]
        if option.wish is None and not option.notes:
            parts.append(tr("Select an option to see it in the chart."))
        return " ".join(filter(None, parts))

    def _show_progress(self) -> None:
        """The bar is for the rows, which take long in a large cluster. The nights show their progress in the table."""
        is_waiting = self._answers.is_busy and not self._answers.options
        share = self._answers.fraction
        self.progress.setVisible(is_waiting)
        self.progress.show_share(share, Ink.ACCENT)
        self.progress.setAccessibleName(tr("{percent} % tried", percent=round(100 * share)))
        if is_waiting:
            self._progress_timer.start()

    def _on_selection_changed(self) -> None:
        for item in self.table.selectedItems():
            self.wish = self._order[self.table.indexOfTopLevelItem(item)]
            self.selected.emit()

    def _try(self, row: int) -> None:
        self.wish = self._order[row]
        self.try_wanted.emit()

    def _remove(self) -> None:
        self.table.setFocus()
        self._answers.set_wishes(tuple(wish for wish in self._answers.wishes if wish != self.wish))
