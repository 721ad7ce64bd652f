"""Dialogs that list, create, switch, rename, compare and delete the branches of a lab."""

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QSignalBlocker, QSize, Qt, Signal
from PySide6.QtGui import QFont, QGuiApplication
from PySide6.QtWidgets import (
    QAbstractItemView,
    QSplitter,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import format_clock, format_seconds, in_seconds
from hvgui.exchange.files.csv_files import escape_lines
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.undo import branch_of
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Explanation,
    WrappedLabel,
    enable_unless,
    hbox,
    push_button,
    vbox,
)
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.fields import text
from hvgui.gui.widgets.forms.lists import listing, tree_listing
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.remark_list import RemarkList, lines_of

if TYPE_CHECKING:
    from hvgui.gui.model.undo import UndoController
    from hvgui.lab.messages.frames import BranchComparison, BranchMark, CommandMark, Timeline

_ID_ROLE = int(Qt.ItemDataRole.UserRole)
_TITLES = ("Branch", "Created from", "Saved until", "Commands", "")

_MAX_ROWS = 2_000
_ICONS = {
    "vm": Kind.VM.icon,
    "node": Kind.NODE.icon,
    "volume": Kind.VOLUME.icon,
    "network": Kind.NETWORK.icon,
    "link": Kind.LINK.icon,
    "storage path": Kind.LINK.icon,
    "virtual switch": Kind.SWITCH.icon,
    "cluster": Kind.CLUSTER.icon,
    "storage system": Kind.SAN.icon,
    "lun": Kind.LUN.icon,
    "cluster disk": Kind.LUN.icon,
    "pool": Kind.POOL.icon,
    "drive": Kind.DRIVE.icon,
    "local drive": Kind.DRIVE.icon,
    "detached disk": Kind.FILE.icon,
}

_MAX_NAME_LENGTH = 80


class BranchesDialog(FormDialog):
    """Lists the branches of a lab, with buttons to switch to, rename, compare and delete them."""

    def __init__(self, past: UndoController, context: CommandContext) -> None:
        about = "A branch is a separate history of the lab. To create one, go to a moment on the timeline and select "
        about += "Create branch from here."
        picture = QSplitter(Qt.Orientation.Vertical)
        page = AnswerPage(tr("Branches"), "branches", (Explanation(tr(about)),), picture)
        page.form_width = 260
        page.opening_size = QSize(1080, 600)
        page.fits_contents = True
        super().__init__(page, context.parent)
        self._past = past
        self._shown: Timeline | None = None
        self._query = LiveQuery("compare branches", past.bridge, self)
        self.tree = self._new_tree()
        self.comparison = ComparisonView(self)
        self._query.answered.connect(self.comparison.show_comparison)
        self._query.failed.connect(self.comparison.show_message)
        self.comparison.hide()
        self.switch_button = push_button(tr("Switch to branch"), "branch live", self.switch)
        self.rename_button = push_button(tr("Rename..."), "branch rename", self.rename)
        self.compare_button = push_button(tr("Compare"), "branch compare", self.compare)
        self.delete_button = push_button(tr("Delete..."), "branch delete", self.delete)
        self._lay_out(picture)
        self.tree.itemSelectionChanged.connect(self._update_buttons)
        self.tree.itemActivated.connect(self.switch_button.click)
        past.changed.connect(self.refresh)
        past.destroyed.connect(self.reject)
        self.refresh()

    def chosen(self) -> tuple[BranchMark, ...]:
        """The selected branches in the order of the tree."""
        timeline = self._past.timeline
        if timeline is None:
            return ()
        ids = {item.data(0, _ID_ROLE) for item in self.tree.selectedItems()}
        return tuple(branch for branch in timeline.branches if branch.id in ids)

    # Commands

    def switch(self) -> None:
        """Switch to the selected branch, which continues where it was left."""
        for mark in self.chosen()[:1]:
            self._past.switch_to(mark.id)

    def rename(self) -> None:
        """Ask for a new name."""
        timeline = self._past.timeline
        if timeline is None:
            return
        for mark in self.chosen()[:1]:
            taken = tuple(branch.name for branch in timeline.branches if branch.id != mark.id)
            sentence = tr("Rename the branch {name}?", name=mark.name)
            dialog = BranchNameDialog(self, sentence, tr("Rename"), mark.name, taken)
            dialog.named.connect(partial(self._past.rename, mark.id))
            dialog.open()

    def compare(self) -> None:
        """Compare two selected branches, or one with the current branch."""
        pair = self._pair()
        if pair is None:
            return
        self._query.ask_once(partial(self._past.bridge.session.compare, pair[0].id, pair[1].id), at_once=True)
        self.comparison.begin(pair[0].name, pair[1].name)
        self.comparison.show()

    def done(self, result: int) -> None:
        """Cancel a comparison."""
        self._query.cancel()
        super().done(result)

    def delete(self) -> None:
        """Ask before deleting a branch, and show what will be lost."""
        for mark in self.chosen()[:1]:
            sentence = tr("Do you want to permanently delete the branch {name}?", name=mark.name)
            question = QuestionDialog(
                self, sentence, name="delete branch dialog", verb=tr("Delete"), title=tr("Delete branch")
            )
            question.answer.show_sentence(tr("This will delete {what}", what=lost_text(mark)), Rating.WARNING)
            question.accepted.connect(partial(self._past.delete, mark.id))
            question.prefer_cancel()
            question.open()

    def _pair(self) -> tuple[BranchMark, BranchMark] | None:
        marks = self.chosen()
        timeline = self._past.timeline
        if len(marks) == 2:
            return marks[0], marks[1]
        current = branch_of(timeline, timeline.branch) if timeline is not None else None
        if len(marks) == 1 and current is not None and marks[0].id != current.id:
            return current, marks[0]
        return None

    # Contents

    def refresh(self) -> None:
        """Update the list and keep the selection."""
        timeline = self._past.timeline
        if timeline is not None and self._has_other_branches(timeline):
            self._shown = timeline
            self._fill(timeline)
        self._update_buttons()

    def _has_other_branches(self, timeline: Timeline) -> bool:
        if self._shown is None:
            return True
        return timeline.branches != self._shown.branches or timeline.branch != self._shown.branch

    def _fill(self, timeline: Timeline) -> None:
        chosen = {mark.id for mark in self.chosen()} or {timeline.branch}
        items = {mark.id: self._item(timeline, mark) for mark in timeline.branches}
        with QSignalBlocker(self.tree):
            self.tree.clear()
            for mark in timeline.branches:
                if mark.parent in items:
                    items[mark.parent].addChild(items[mark.id])
                else:
                    self.tree.addTopLevelItem(items[mark.id])
            self.tree.expandAll()
            for branch_id, item in items.items():
                item.setSelected(branch_id in chosen)

    def _item(self, timeline: Timeline, mark: BranchMark) -> QTreeWidgetItem:
        is_current = mark.id == timeline.branch
        columns = (mark.name, parted_text(timeline, mark), format_clock(mark.last_ns), f"{mark.commands:,}")
        item = QTreeWidgetItem([*columns, tr("current") if is_current else ""])
        item.setData(0, _ID_ROLE, mark.id)
        item.setToolTip(0, mark.name)
        item.setIcon(0, icon("branches", Rating.GOOD if is_current else Ink.MUTED))
        item.setTextAlignment(3, Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        if is_current:
            font = QFont(self.tree.font())
            font.setBold(True)
            item.setFont(0, font)
        return item

    def _update_buttons(self) -> None:
        marks = self.chosen()
        if len(marks) == 1:
            sentence = self._update_for_branch(marks[0])
        else:
            for button in (self.switch_button, self.rename_button, self.delete_button):
                enable_unless(button, tr("Select one branch."))
            sentence = counted(len(marks), "{count} branch is selected.", "{count} branches are selected.")
        pair = self._pair()
        why_no_pair = "" if pair else tr("Select two branches, or one that isn't the current branch.")
        enable_unless(self.compare_button, why_no_pair)
        compare_text = tr("Compare")
        if pair and len(marks) == 1:
            compare_text = tr("Compare with {name}", name=escape_mnemonic(pair[0].name))
        self.compare_button.setText(compare_text)
        self.answer.show_sentence(self._past.busy or sentence, Rating.IN_PROGRESS)

    def _update_for_branch(self, branch: BranchMark) -> str:
        """Enable the buttons that act on one branch, and return the sentence that describes it."""
        timeline = self._past.timeline
        read_only = tr("The lab is read-only.") if self._past.bridge.session.is_read_only else ""
        is_current = timeline is not None and branch.id == timeline.branch and not self._past.is_looking
        why_no_switch = tr("This is the current branch.") if is_current else ""
        why_no_delete = "" if timeline is None else why_not_deleted(timeline, branch)
        enable_unless(self.switch_button, read_only or why_no_switch)
        enable_unless(self.rename_button, read_only)
        enable_unless(self.delete_button, read_only or why_no_delete)
        template = "{name} is the current branch, and has {commands}." if is_current else "{name} has {commands}."
        return tr(template, name=branch.name, commands=commands_text(branch.commands))

    # Layout

    def _new_tree(self) -> QTreeWidget:
        titles = list(map(tr, _TITLES))
        tree = tree_listing("branches", tr("Branches"), titles, self, widths=(230, 230, 110, 90))
        tree.setAlternatingRowColors(True)
        tree.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        return tree

    def _lay_out(self, split: QSplitter) -> None:
        self.page.add_rows((self.switch_button, self.rename_button, self.compare_button, self.delete_button))
        split.addWidget(self.tree)
        split.addWidget(self.comparison)
        split.setStretchFactor(0, 2)
        split.setStretchFactor(1, 3)
        split.setChildrenCollapsible(False)
        self.tree.setFocus()


class ComparisonView(QWidget):
    """A heading, whether a node can fail in each branch, and a table of the differences."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("branch comparison")
        self._sentences: tuple[str, ...] = ()
        self.heading = WrappedLabel(parent=self, name="comparison words")
        self.table = listing("comparison table", tr("Differences"), (), self, widths=None)
        self.table.setAlternatingRowColors(True)
        self.verdicts = RemarkList("", "branch verdicts")
        self._copy = push_button(tr("Copy"), "copy comparison", self.copy, self)
        top = hbox((self.heading, 1), self._copy)
        self.setLayout(vbox(top, self.verdicts, (self.table, 1), margins=(0, 6, 0, 0)))

    def begin(self, first: str, second: str) -> None:
        """Show that two branches are being compared."""
        self.table.clear()
        self.table.setHeaderLabels([tr("Object"), tr("Property"), first, second])
        self.show_message(tr("Comparing {first} with {second}...", first=first, second=second))

    def show_message(self, sentence: str) -> None:
        """Show a sentence in place of the heading."""
        self._sentences = ()
        self.verdicts.hide()
        self._copy.setEnabled(False)
        self.heading.setText(sentence)

    def show_comparison(self, comparison: BranchComparison) -> None:
        """Fill the table."""
        first = comparison.first.name
        second = comparison.second.name
        self.begin(first, second)
        verdicts = [
            Remark(verdict.rating, f"{name}: {verdict.sentence}", "verdict", name)
            for name, verdict in zip((first, second), comparison.node_failures, strict=False)
        ]
        self.verdicts.show_lines(lines_of(verdicts), is_new=True)
        self.verdicts.show()
        self._sentences = (*comparison.sentences, *(verdict.text for verdict in verdicts))
        self._copy.setEnabled(bool(self._sentences))
        self.heading.setText(" ".join((_heading(comparison), *comparison.calculated_anew)))
        rows = []
        for change in comparison.differences[:_MAX_ROWS]:
            row = QTreeWidgetItem([change.name, change.what, change.first or "–", change.second or "–"])
            row.setToolTip(0, change.sentence)
            row.setIcon(0, icon(_ICONS.get(change.kind, "circle"), Ink.MUTED))
            rows.append(row)
        rows += [_command_row(mark, in_first=True) for mark in comparison.only_in_first[:_MAX_ROWS]]
        rows += [_command_row(mark, in_first=False) for mark in comparison.only_in_second[:_MAX_ROWS]]
        self.table.addTopLevelItems(rows)
        for column in range(self.table.columnCount()):
            self.table.resizeColumnToContents(column)

    def copy(self) -> None:
        """Copy the comparison as text."""
        QGuiApplication.clipboard().setText(escape_lines("\n".join(self._sentences)))


def _heading(comparison: BranchComparison) -> str:
    parts = (comparison.differences, comparison.only_in_first, comparison.only_in_second)
    differences = sum(map(len, parts))
    unlisted = sum(max(0, len(part) - _MAX_ROWS) for part in parts)
    heading = tr(
        "The branches are identical up to {parted}. {first} at {first_moment} and {second} at {second_moment}: "
        "{differences}.",
        parted=format_clock(comparison.parted_ns),
        first=comparison.first.name,
        first_moment=format_clock(comparison.first_ns),
        second=comparison.second.name,
        second_moment=format_clock(comparison.second_ns),
        differences=counted(differences, "{count} difference", "{count} differences"),
    )
    if not unlisted:
        return heading
    return f"{heading} " + counted(unlisted, "{count} more isn't listed.", "{count} more aren't listed.")


def _command_row(mark: CommandMark, *, in_first: bool) -> QTreeWidgetItem:
    when = tr("run at {moment}", moment=format_clock(mark.time_ns))
    sides = [when, "–"] if in_first else ["–", when]
    row = QTreeWidgetItem([mark.title, tr("command"), *sides])
    row.setIcon(0, icon("command", Ink.MUTED))
    row.setToolTip(0, mark.title)
    return row


class BranchNameDialog(QuestionDialog):
    """Asks for the name of a branch."""

    named = Signal(str)
    """Emitted with a name that isn't empty or used by another branch."""

    def __init__(
        self, parent: QWidget, sentence: str, verb: str, default: str, taken: tuple[str, ...], note: str = ""
    ) -> None:
        self.name = text("branch name", tr("&Name"), default, most=_MAX_NAME_LENGTH)
        super().__init__(parent, sentence, name="branch name dialog", verb=verb, note=note, field=self.name)
        self._verb = verb
        self._taken = {name.casefold() for name in taken}
        self.name.changed.connect(self._check)
        self.accepted.connect(self._emit_name)
        self._check()

    def _check(self) -> None:
        reason = ""
        if not self.name.value:
            reason = tr("Enter a name.")
        elif self.name.value.casefold() in self._taken:
            reason = tr("A branch with this name already exists.")
        self.answer.show_sentence(reason, Rating.BAD)
        self.buttons.offer(self._verb, is_enabled=not reason, why_not=reason)

    def _emit_name(self) -> None:
        self.named.emit(self.name.value)


def open_create_branch(context: CommandContext) -> None:
    """Ask for the name of a branch that continues from the moment that is shown."""
    past = context.past
    timeline = past.timeline if past is not None else None
    if past is None or timeline is None or timeline.looking_at_ns is None:
        return
    moment = format_clock(timeline.looking_at_ns)
    about = tr(
        "The new branch begins at {moment}. {branch} stays as it is, and you can switch back to it.",
        moment=moment,
        branch=timeline.branch_name,
    )
    default = free_name(timeline, tr("From {moment}", moment=moment))
    taken = tuple(branch.name for branch in timeline.branches)
    dialog = BranchNameDialog(
        context.parent, tr("Create a branch from here?"), tr("Create branch"), default, taken, about
    )
    dialog.named.connect(past.go_on)
    dialog.open()


def parted_text(timeline: Timeline, mark: BranchMark) -> str:
    """Return where a branch began: `main at 00:03:12.0`, or the beginning of the lab."""
    parent = branch_of(timeline, mark.parent)
    if parent is None:
        return tr("the beginning of the lab")
    return tr("{branch} at {moment}", branch=parent.name, moment=format_clock(mark.parted_ns))


def commands_text(count: int) -> str:
    """Describe how many commands belong only to a branch."""
    return counted(count, "{count} command", "{count} commands")


def lost_text(mark: BranchMark) -> str:
    """Describe what is deleted with a branch."""
    return tr(
        "{commands} and {span} of history, from {begin} to {end}, including all events. This can't be undone.",
        commands=commands_text(mark.commands),
        span=format_seconds(max(0.0, in_seconds(mark.last_ns - mark.parted_ns))),
        begin=format_clock(mark.parted_ns),
        end=format_clock(mark.last_ns),
    )


def why_not_deleted(timeline: Timeline, mark: BranchMark) -> str:
    """Return why a branch can't be deleted, or an empty string if it can."""
    if mark.id == timeline.branch:
        return tr("{name} is the current branch. Switch to another branch first.", name=mark.name)
    if timeline.looking_at_ns is not None and mark.id == timeline.looking_at_branch:
        return tr("You are viewing {name}. Return to the present first.", name=mark.name)
    children = [branch.name for branch in timeline.branches if branch.parent == mark.id]
    if children:
        return tr("{others} branched from {name}. Delete them first.", others=", ".join(children), name=mark.name)
    return ""


def free_name(timeline: Timeline, wanted: str) -> str:
    """Return the name, with a number if another branch has it."""
    taken = {branch.name.casefold() for branch in timeline.branches}
    return unique_name(lambda number: f"{wanted} ({number})", lambda name: name.casefold() in taken, first=wanted)
