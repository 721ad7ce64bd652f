"""Maps the columns of an imported table, previews its VMs, and remembers the mapping."""

from collections.abc import Mapping, Sequence
from functools import partial

import msgspec
from PySide6.QtCore import QSignalBlocker, QSize, Qt, Signal
from PySide6.QtWidgets import QHeaderView, QTreeWidgetItem, QWidget

from hvgui.cluster.records.events import Level
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.exchange.files.csv_files import heading_key
from hvgui.exchange.tables.headings import ColumnMeaning
from hvgui.exchange.tables.opening import OpenedTable
from hvgui.exchange.tables.questions import InvalidAnswerError, OpenQuestionError
from hvgui.exchange.tables.sheets import READ, UNUSED, sheet_subject
from hvgui.exchange.tables.summary import describe_vm, summarize
from hvgui.exchange.tables.table import ColumnUse, ListedInventory, SheetUse, TableError, TableQuestion
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.translate import counted, tr, translated
from hvgui.gui.widgets.controls import (
    Explanation,
    ScrollArea,
    WrappedLabel,
    hbox,
    vbox,
)
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import Field, choice
from hvgui.gui.widgets.forms.lists import listing
from hvgui.requests.core.problems import capitalized

_MAX_DOUBTS = 6
_ANSWER_WIDTH = 190
_MAX_SHEET_ROWS = 4
_ROW_HEIGHT = 22
_CHECKED = Qt.CheckState.Checked
_UNCHECKED = Qt.CheckState.Unchecked

_SETTING = "tables/columns"
_MAX_REMEMBERED = 20
_RememberedColumns = dict[str, dict[str, str]]
_CAPTIONS = {
    ColumnMeaning.NAME: "&Name",
    ColumnMeaning.VCPUS: "&Processors",
    ColumnMeaning.MEMORY: "&Memory",
    ColumnMeaning.ASSIGNED: "&Assigned memory",
    ColumnMeaning.DISK: "&Disk size",
    ColumnMeaning.USED: "Disk space &used",
    ColumnMeaning.STATE: "&State",
    ColumnMeaning.TEMPLATE: "&Template",
    ColumnMeaning.GENERATION: "&Generation",
    ColumnMeaning.HOST: "&Host",
    ColumnMeaning.CLUSTER: "&Cluster",
    ColumnMeaning.SYSTEM: "&Operating system",
    ColumnMeaning.NETWORK: "Net&work",
}


class ColumnsPage(AnswerPage):
    """The page for mapping columns and resolving ambiguities, with a preview of the result.

    An RVTools export has known column names, so it needs no fields.
    """

    form_width = 500
    opening_size = QSize(1180, 680)

    def __init__(self, opened: OpenedTable) -> None:
        self._opened = opened
        self._headings = opened.table.headings if opened.table is not None else ()
        self._read_with: tuple[dict[ColumnMeaning, str], dict[str, str]] | None = None
        self._listed: ListedInventory | None = None
        self._problem = ""
        self._questions: tuple[TableQuestion, ...] = ()
        chosen = columns_for(self._headings, opened.columns)
        offered = {"": tr("(none)")} | {heading: heading for heading in self._headings if heading}
        self.meanings: dict[ColumnMeaning, Field[str]] = {}
        if opened.machines is None:
            for meaning, title in translated(_CAPTIONS).items():
                self.meanings[meaning] = choice(f"column {meaning.value}", title, chosen.get(meaning, ""), offered)
        about = tr(
            "Select the column for each value. hvgui remembers your selection for tables with the same headings."
        )
        if not self.meanings:
            about = tr("This export names its columns itself. Check which of them are used.")
        self.reading = ReadingPanel()
        super().__init__(tr("Columns"), "table columns", (Explanation(about), *self.meanings.values()), self.reading)
        self.next_text = tr("&Next")
        self.cancel_text = tr("Cancel")
        self.reading.answered.connect(self.recheck)
        self.changed.connect(self._show_reading)
        self._show_reading()

    @property
    def needs_review(self) -> bool:
        """Whether there is something to select, or a warning."""
        listed = self.listed
        if self.meanings or listed is None or len(listed.sheets) > 1:
            return True
        if any(question.is_in_the_way for question in listed.questions):
            return True
        return any(finding.severity >= Level.WARNING for finding in listed.findings)

    @property
    def columns(self) -> dict[ColumnMeaning, str]:
        """Return the selected columns."""
        return {meaning: field.value for meaning, field in self.meanings.items() if field.value}

    @property
    def listed(self) -> ListedInventory | None:
        """Return the VMs for the selected columns and answers, or None if `why_not` has a reason."""
        chosen = self.columns, dict(self.reading.answers)
        if self._read_with != chosen:
            self._read_with = chosen
            self._listed = None
            self._problem = ""
            try:
                self._listed = self._opened.read(*chosen)
                self._questions = self._listed.questions
            except InvalidAnswerError as error:
                # With other columns or sheets, the same subject has become another question.
                self.reading.forget(error.subject)
                return self.listed
            except OpenQuestionError as error:
                self._problem = tr("Answer the question about the numbers.")
                self._questions = (error.question,)
            except TableError as error:
                # The questions stay, so that the answer that led here can be taken back.
                self._problem = str(error)
        return self._listed

    def why_not(self) -> str:
        return self._problem if self.listed is None else ""

    def first_field(self) -> QWidget:
        return super().first_field() or self.reading.uses

    def keep(self) -> None:
        """Remember the columns for next time."""
        if self.meanings:
            remember_columns(self._headings, self.columns)

    def _show_reading(self) -> None:
        self.reading.show_list(self.listed, self._questions)
        if self.listed is None:
            self.answer.show_sentence(self._problem, Rating.BAD)
        else:
            self.answer.show_sentence(totals_text(self.listed), Rating.IN_PROGRESS)


class ReadingPanel(ScrollArea):
    """Shows how the table is read with the selected columns."""

    answered = Signal()

    def __init__(self) -> None:
        super().__init__()
        self.answers: dict[str, str] = {}
        self.questions: dict[str, Field[str]] = {}
        """The field of each question that is shown, by its subject."""
        self._rows: dict[str, QWidget] = {}
        self._row_contents: dict[str, tuple[str, tuple[str, ...]]] = {}
        """The sentence and the options that each row shows."""
        self._sheet_rows: dict[str, QTreeWidgetItem] = {}
        self._asking = vbox(margins=0, spacing=6)
        self.understood = WrappedLabel(tone=Ink.MUTED, name="understood")
        self.sheets = listing("table sheets", tr("Sheets that list VMs"), (tr("Sheet"), tr("VMs")), widths=(260, 60))
        self.sheets.setMinimumWidth(0)
        self.sheets.hide()
        self.sheets.itemChanged.connect(self._on_sheet_toggled)
        self.waiting = WrappedLabel(name="open questions", tone=Rating.WARNING)
        self.doubts = WrappedLabel(name="doubts", tone=Rating.WARNING)
        self.uses = listing("column uses", tr("Columns of the table"), (tr("Column"), tr("Used as")))
        self.uses.setRootIsDecorated(True)
        self.uses.header().setStretchLastSection(False)
        self.uses.header().setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        self.uses.setMinimumSize(0, 150)
        inner = QWidget()
        parts = (self.understood, self.sheets, self.waiting, self._asking, self.doubts, (self.uses, 1))
        inner.setLayout(vbox(*parts, margins=(0, 0, 6, 0)))
        self.set_content(inner)

    def show_list(self, listed: ListedInventory | None, questions: Sequence[TableQuestion]) -> None:
        """Show what was read, or None if nothing could be read."""
        if listed is not None:
            self._list_sheets(listed.sheets)
        # A sheet that clearly lists VMs has only its check box.
        boxes = set(map(sheet_subject, self._sheet_rows))
        questions = [question for question in questions if question.decides or question.subject not in boxes]
        self._show_questions(questions)
        count = 0 if listed is None else sum(question.is_in_the_way for question in questions)
        self.waiting.setVisible(bool(count))
        self.waiting.setText(
            counted(
                count,
                "Answer {count} question. Until then, hvgui can't confirm that the VMs fit.",
                "Answer {count} questions. Until then, hvgui can't confirm that the VMs fit.",
            )
        )
        self.uses.clear()
        self.understood.setText("" if listed is None else largest_text(listed))
        subjects = {question.subject for question in questions}
        findings = listed.findings if listed else ()
        warnings = (finding for finding in findings if finding.severity >= Level.WARNING)
        doubts = [str(finding) for finding in warnings if finding.where not in subjects]
        if len(doubts) > _MAX_DOUBTS:
            doubts[_MAX_DOUBTS:] = [tr("The new lab lists {count} more.", count=len(doubts) - _MAX_DOUBTS)]
        self.doubts.setText("\n".join(doubts))
        self.doubts.setVisible(bool(doubts))
        if listed is not None:
            self._list_columns(listed.columns)

    def _show_questions(self, questions: Sequence[TableQuestion]) -> None:
        """Show the questions. One that remains keeps its field, which may have the focus."""
        contents = {question.subject: (question.sentence, question.options) for question in questions}
        for subject in [subject for subject in self._rows if self._row_contents[subject] != contents.get(subject)]:
            del self.questions[subject]
            row = self._rows.pop(subject)
            row.hide()
            row.deleteLater()
        for question in questions:
            if question.subject not in self._rows:
                self._add_question(question)
        self._row_contents = contents
        for question in questions:
            field = self.questions[question.subject]
            if field.value != (given := self.answers.get(question.subject, "")):
                field.value = given  # its sheet was selected with the check box

    def _add_question(self, question: TableQuestion) -> None:
        # What is only assumed isn't preselected, so that selecting it confirms it.
        unanswered = tr("(select)")
        if question.answer:
            unanswered = tr("{answer} (assumed)", answer=_option_title(question.answer))
        options = {"": unanswered} | {word: _option_title(word) for word in question.options}
        given = question.answer if question.is_answered else ""
        field = self.questions[question.subject] = choice(f"answer {question.subject}", "", given, options)
        field.control.setAccessibleName(question.sentence)
        field.control.setFixedWidth(_ANSWER_WIDTH)
        field.setFixedWidth(_ANSWER_WIDTH)
        field.changed.connect(partial(self._on_answer_chosen, question.subject))
        row = self._rows[question.subject] = QWidget()
        row.setLayout(hbox((WrappedLabel(question.sentence), 1), field, margins=0, spacing=12))
        self._asking.addWidget(row)

    def focus_open_question(self) -> None:
        """Put the focus on the first question without an answer."""
        subject = next((subject for subject in self._row_contents if subject not in self.answers), None)
        if subject is not None:
            self.questions[subject].control.setFocus()
            self.ensureWidgetVisible(self._rows[subject])

    def forget(self, subject: str) -> None:
        """Drop the answer about a subject, however it is capitalized."""
        self.answers = {
            other: answer for other, answer in self.answers.items() if other.casefold() != subject.casefold()
        }

    def _list_sheets(self, sheets: Sequence[SheetUse]) -> None:
        """Show a check box for each sheet. Rows are kept, because this runs while one of them reports a click."""
        with QSignalBlocker(self.sheets):
            for row in self._sheet_rows.values():
                row.setHidden(True)
            for sheet in sheets:
                if sheet.name not in self._sheet_rows:
                    self._sheet_rows[sheet.name] = QTreeWidgetItem(self.sheets, [sheet.name])
                row = self._sheet_rows[sheet.name]
                row.setSizeHint(0, QSize(0, _ROW_HEIGHT))
                row.setCheckState(0, _CHECKED if sheet.is_read else _UNCHECKED)
                row.setText(1, f"{sheet.vms:,}" if sheet.is_read else "")
                row.setHidden(False)
        rows = min(len(sheets), _MAX_SHEET_ROWS) * _ROW_HEIGHT
        self.sheets.setFixedHeight(self.sheets.header().sizeHint().height() + rows + _ROW_HEIGHT // 2)
        self.sheets.setVisible(len(sheets) > 1)

    def _on_sheet_toggled(self, row: QTreeWidgetItem) -> None:
        self.answers[sheet_subject(row.text(0))] = READ if row.checkState(0) is _CHECKED else UNUSED
        self.answered.emit()

    def _on_answer_chosen(self, subject: str) -> None:
        self.answers[subject] = self.questions[subject].value
        if not self.answers[subject]:
            del self.answers[subject]
        self.answered.emit()

    def _list_columns(self, columns: Sequence[ColumnUse]) -> None:
        has_sheets = len({column.sheet for column in columns}) > 1
        for is_used, title in ((False, "Not used ({count})"), (True, "Used ({count})")):
            members = [column for column in columns if bool(column.used_as) == is_used]
            group = QTreeWidgetItem([tr(title, count=len(members))])
            for column in members:
                name = column.heading
                if has_sheets:
                    name = f"{column.sheet}: {column.heading or tr('all columns')}"
                use = "" if column.used_as == "used" else capitalized(tr(column.used_as))
                group.addChild(QTreeWidgetItem([name, use]))
            self.uses.addTopLevelItem(group)
            group.setExpanded(is_used or len(members) <= 12)
        self.uses.setColumnHidden(1, all(column.used_as in ("", "used") for column in columns))


def _option_title(word: str) -> str:
    return tr({"vms": "VMs", UNUSED: "leave it out"}.get(word, word))


def totals_text(listed: ListedInventory) -> str:
    """Return the totals of a table's VMs, and the number of its hosts."""
    totals = summarize(listed.vms).totals
    if not listed.hosts:
        return totals
    return tr("{totals}, on {hosts}", totals=totals, hosts=counted(len(listed.hosts), "{count} host", "{count} hosts"))


def largest_text(listed: ListedInventory) -> str:
    """Return a line for each of the largest VMs."""
    return "\n".join((tr("The largest:"), *map(describe_vm, summarize(listed.vms).largest)))


def columns_for(headings: Sequence[str], guessed: Mapping[ColumnMeaning, str]) -> dict[ColumnMeaning, str]:
    """Return the columns last selected for these headings, or else the guessed ones."""
    remembered = _remembered().get(_key_of(headings))
    if remembered is None:
        return dict(guessed)
    # Meanings that weren't offered last time are guessed.
    chosen = {meaning: remembered.get(meaning.value, guessed.get(meaning, "")) for meaning in ColumnMeaning}
    return {meaning: heading for meaning, heading in chosen.items() if heading and heading in headings}


def remember_columns(headings: Sequence[str], columns: Mapping[ColumnMeaning, str]) -> None:
    """Store the selected columns. The oldest choices are discarded."""
    remembered = _remembered()
    remembered.pop(_key_of(headings), None)
    remembered[_key_of(headings)] = {meaning.value: columns.get(meaning, "") for meaning in ColumnMeaning}
    newest = dict(list(remembered.items())[-_MAX_REMEMBERED:])
    remember(_SETTING, msgspec.json.encode(newest).decode())


def _key_of(headings: Sequence[str]) -> str:
    return "|".join(heading_key(heading) for heading in headings)


def _remembered() -> _RememberedColumns:
    try:
        return msgspec.json.decode(remembered_text(_SETTING) or "{}", type=_RememberedColumns)
    except msgspec.MsgspecError:
        return {}
