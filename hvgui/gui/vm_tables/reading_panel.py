"""How a table is understood: its questions, its first VMs, what is doubtful, and which columns are used."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QFrame, QHeaderView, QScrollArea, QTreeWidgetItem, QWidget

from hvgui.cluster.events import Level
from hvgui.cluster.units import format_bytes
from hvgui.exchange.tables.machine_list import ColumnUse, MachineList, TableQuestion
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.fields import Field, choice
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import counted, tr

_SHOWN = 3
_MOST_DOUBTS = 6
_ANSWER_WIDTH = 112


class ReadingPanel(QScrollArea):
    """Shows how the table is read with the selected columns."""

    answered = Signal()

    def __init__(self) -> None:
        super().__init__()
        self.answers: dict[str, str] = {}
        self.questions: dict[str, Field[str]] = {}
        """The field of each question that is shown, by its subject."""
        self._rows: dict[str, QWidget] = {}
        self._asking = vbox(margins=0, spacing=6)
        self.found = WrappedLabel(role="section", name="found")
        self.understood = WrappedLabel(role="muted", name="understood")
        self.doubts = WrappedLabel(name="doubts")
        set_tone(self.doubts, "warning")
        self.uses = listing("column uses", tr("Columns of the table"), (tr("Column"), tr("Used as")))
        self.uses.setRootIsDecorated(True)
        self.uses.header().setStretchLastSection(False)
        self.uses.header().setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        self.uses.setMinimumSize(0, 150)
        inner = QWidget()
        inner.setLayout(vbox(self.found, self.understood, self._asking, self.doubts, (self.uses, 1), margins=0))
        self.setWidget(inner)
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        inner.setAutoFillBackground(False)
        self.viewport().setAutoFillBackground(False)

    def show_list(self, listed: MachineList | None, questions: Sequence[TableQuestion]) -> None:
        """Show what was read, or None if nothing could be read."""
        self._ask(questions)
        self.uses.clear()
        self.found.setText(tr("No VMs were read yet.") if listed is None else _found(listed))
        self.understood.setText("" if listed is None else _examples(listed))
        asked = {one.subject for one in questions}
        doubts = [
            str(one)
            for one in (listed.findings if listed else ())
            if one.severity >= Level.WARNING and one.where not in asked
        ]
        if len(doubts) > _MOST_DOUBTS:
            doubts[_MOST_DOUBTS:] = [tr("The new lab lists {count} more.", count=len(doubts) - _MOST_DOUBTS)]
        self.doubts.setText("\n".join(doubts))
        self.doubts.setVisible(bool(doubts))
        if listed is not None:
            self._list_columns(listed.columns)

    def _ask(self, questions: Sequence[TableQuestion]) -> None:
        """Show the questions. One that remains keeps its field, which may have the focus."""
        for subject in self._rows.keys() - {one.subject for one in questions}:
            del self.questions[subject]
            row = self._rows.pop(subject)
            row.hide()
            row.deleteLater()
        for one in (one for one in questions if one.subject not in self._rows):
            options = ({} if one.answer else {"": tr("(select)")}) | {word: tr(word) for word in one.options}
            field = self.questions[one.subject] = choice(f"answer {one.subject}", "", one.answer, options)
            field.control.setAccessibleName(one.sentence)
            field.control.setFixedWidth(_ANSWER_WIDTH)
            field.setFixedWidth(_ANSWER_WIDTH)
            field.changed.connect(partial(self._take, one.subject))
            row = self._rows[one.subject] = QWidget()
            row.setLayout(hbox((WrappedLabel(one.sentence), 1), field, margins=0, spacing=12))
            self._asking.addWidget(row)

    def _take(self, subject: str) -> None:
        self.answers[subject] = self.questions[subject].value
        if not self.answers[subject]:
            del self.answers[subject]
        self.answered.emit()

    def _list_columns(self, columns: Sequence[ColumnUse]) -> None:
        has_sheets = len({one.sheet for one in columns}) > 1
        for is_used in (False, True):
            own = [one for one in columns if bool(one.used_as) == is_used]
            group = QTreeWidgetItem(
                [tr("Used ({count})", count=len(own)) if is_used else tr("Not used ({count})", count=len(own))]
            )
            for one in own:
                name = f"{one.sheet}: {one.heading or tr('all columns')}" if has_sheets else one.heading
                group.addChild(QTreeWidgetItem([name, "" if one.used_as == "used" else tr(one.used_as).capitalize()]))
            self.uses.addTopLevelItem(group)
            group.setExpanded(is_used or len(own) <= 12)
        self.uses.setColumnHidden(1, all(one.used_as in ("", "used") for one in columns))


def _found(listed: MachineList) -> str:
    vms = counted(len(listed.vms), "{count} VM", "{count} VMs")
    if not listed.hosts:
        return tr("{vms} found", vms=vms)
    return tr("{vms} and {hosts} found", vms=vms, hosts=counted(len(listed.hosts), "{count} host", "{count} hosts"))


def _examples(listed: MachineList) -> str:
    return "\n".join(
        tr(
            "{name}: {processors}, {memory} of memory, {disks} of disks",
            name=vm.name,
            processors=counted(vm.vcpus, "{count} processor", "{count} processors"),
            memory=format_bytes(vm.memory_bytes),
            disks=format_bytes(vm.disk_bytes),
        )
        for vm in listed.vms[:_SHOWN]
    )
