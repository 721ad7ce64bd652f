"""Which column of a table means what: guessed, and changed by hand."""

from __future__ import annotations

from PySide6.QtWidgets import QWidget

from hvgui.cluster.events import Level
from hvgui.exchange.tables.any_table import ColumnMeaning, OpenQuestionError
from hvgui.exchange.tables.machine_list import MachineList, TableQuestion
from hvgui.exchange.tables.opening import OpenedTable
from hvgui.exchange.tables.table import TableError
from hvgui.gui.kit.fields import Field, choice
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_tables.reading_panel import ReadingPanel
from hvgui.gui.vm_tables.remembered_columns import columns_for, remember_columns


class ColumnsPage(FormPage):
    """Has a field for each column meaning and for each open question, with the resulting interpretation beside them.

    An RVTools export has known column names, so it needs no fields.
    """

    def __init__(self, opened: OpenedTable) -> None:
        self._opened = opened
        self._headings = opened.table.headings if opened.table is not None else ()
        self._read_with: tuple[dict[ColumnMeaning, str], dict[str, str]] | None = None
        self._listed: MachineList | None = None
        self._problem = ""
        self._questions: tuple[TableQuestion, ...] = ()
        chosen = columns_for(self._headings, opened.columns)
        offered = {"": tr("(none)")} | {heading: heading for heading in self._headings if heading}
        self.meanings: dict[ColumnMeaning, Field[str]] = {
            one: choice(f"column {one.value}", title, chosen.get(one, ""), offered)
            for one, title in (_titles() if opened.machines is None else {}).items()
        }
        about = tr(
            "Select the column for each value. hvgui remembers your selection for tables with the same headings."
        )
        super().__init__(
            tr("Columns"),
            about if self.meanings else tr("This export names its columns itself. Check which of them are used."),
            "table columns",
            tuple(self.meanings.values()),
        )
        self.reading = ReadingPanel()
        if self.meanings:
            self.column.addStretch()
            self.column.setContentsMargins(0, 0, 18, 0)
            self.put_aside(self.reading, 58)
            self.least_width = 860
        else:
            self.column.addWidget(self.reading, 1)
        self.reading.answered.connect(self.recheck)
        self.changed.connect(self._show_reading)
        self._show_reading()

    @property
    def needs_a_look(self) -> bool:
        """Whether there is something to select, or a warning."""
        listed = self.listed
        return bool(self.meanings) or listed is None or any(one.severity >= Level.WARNING for one in listed.findings)

    @property
    def columns(self) -> dict[ColumnMeaning, str]:
        """Return the selected columns."""
        return {one: field.value for one, field in self.meanings.items() if field.value}

    @property
    def listed(self) -> MachineList | None:
        """Return the VMs for the selected columns and answers, or None if `why_not` has a reason."""
        chosen = self.columns, dict(self.reading.answers)
        if self._read_with != chosen:
            self._read_with, self._listed, self._problem, self._questions = chosen, None, "", ()
            try:
                self._listed = self._opened.read(*chosen)
                self._questions = self._listed.questions
            except OpenQuestionError as error:
                self._problem, self._questions = tr("Answer the question about the numbers."), (error.question,)
            except TableError as error:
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


def _titles() -> dict[ColumnMeaning, str]:
    return {
        ColumnMeaning.NAME: tr("&Name"),
        ColumnMeaning.VCPUS: tr("&Processors"),
        ColumnMeaning.MEMORY: tr("&Memory"),
        ColumnMeaning.ASSIGNED: tr("&Assigned memory"),
        ColumnMeaning.DISK: tr("&Disk size"),
        ColumnMeaning.USED: tr("Disk space &used"),
        ColumnMeaning.STATE: tr("&State"),
        ColumnMeaning.TEMPLATE: tr("&Template"),
        ColumnMeaning.GENERATION: tr("&Generation"),
        ColumnMeaning.HOST: tr("&Host"),
        ColumnMeaning.CLUSTER: tr("&Cluster"),
        ColumnMeaning.SYSTEM: tr("&Operating system"),
        ColumnMeaning.NETWORK: tr("Net&work"),
    }
