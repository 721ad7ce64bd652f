"""The dialog that plans a cluster for the VMs of an RVTools export or another table."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.capacity import FARTHEST_YEARS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.building.lab_plan import MAX_DRIVES, MAX_NODES
from hvgui.exchange.tables.opening import OpenedTable
from hvgui.exchange.tables.sizing import calculate_sizing, propose_node_count
from hvgui.exchange.tables.sizing_plan import (
    MAX_GROWTH_PERCENT,
    POOL_RESILIENCIES,
    NewNodes,
    NewPool,
    SizingPlan,
    plan_problem,
    with_fewest_nodes,
)
from hvgui.exchange.tables.sizing_result import Proposal, Sizing
from hvgui.exchange.tables.table import ListedInventory, ListedVm
from hvgui.gui.features.new_lab.import_table_columns import ColumnsPage, largest_text, totals_text
from hvgui.gui.model.scheduling import soon
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, WrappedLabel, push_button, vbox
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, choice, decimal, number, options, quantity, text
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.forms.quantity_field import MEMORY, SIZE
from hvgui.gui.widgets.server_hardware import processor_titles
from hvgui.gui.widgets.step_list import ListedStep, StepList, StepState
from hvgui.requests.nodes.servers import MAX_SOCKETS

_CHECKED = Qt.CheckState.Checked
_UNCHECKED = Qt.CheckState.Unchecked
_INDEX_ROLE = Qt.ItemDataRole.UserRole
_ROW_SIZE = QSize(0, 20)
"""All rows are as tall as the first one. Without icons, their check boxes would touch."""
_SOLD_TB = 10**12


class TableDialog(FormDialog):
    """Goes from the columns over the VMs to the new cluster. The window creates the lab from its plan."""

    planned = Signal(object, object)
    """Emitted with the MachineList and SizingPlan of the lab to create and open."""

    def __init__(self, opened: OpenedTable, parent: QWidget | None) -> None:
        self.columns = ColumnsPage(opened)
        self.machines = VmSelectionPage(self._listed)
        self.target = TargetPage(self._listed, self.machines)
        self._pages = (self.columns, self.machines, self.target)
        self.steps = StepList(is_compact=True)
        header = QWidget()
        header.setLayout(vbox(self.steps, margins=(14, 12, 14, 0)))
        super().__init__(self.columns, parent, header)
        self.setWindowTitle(tr("Plan a cluster for the VMs in {file}", file=opened.title))
        for page in self._pages[1:]:
            for part in (page, page.answer):
                part.setParent(self)
                part.hide()
        self.back = self.buttons.add(tr("&Back"), "back", self._go_back, left=True)
        self.accepted.connect(self._emit_plan)
        self.target.panel.question_wanted.connect(self._show_questions)
        self._show_step(self.columns if self.columns.needs_a_look else self.machines)

    def accept(self) -> None:
        """Go to the next step, or create the lab after the last one."""
        if self.page.why_not():
            return
        if self.page is self.target:
            super().accept()
        else:
            self._show_step(self._pages[self._pages.index(self.page) + 1])

    def _go_back(self) -> None:
        self._show_step(self._pages[self._pages.index(self.page) - 1])

    def _show_step(self, page: AnswerPage) -> None:
        self.show_page(page)
        current = self._pages.index(page)
        states = [StepState.DONE] * current + [StepState.CURRENT] + [StepState.PENDING] * len(self._pages)
        steps = (ListedStep(step.title, "", None, state) for step, state in zip(self._pages, states, strict=False))
        self.steps.show_steps(tuple(steps))
        self.back.setEnabled(current > 0)
        self.back.setToolTip("" if current else tr("This is the first step."))
        self.focus_first_field()

    def _listed(self) -> ListedInventory | None:
        return self.columns.listed

    def _show_questions(self) -> None:
        self._show_step(self.columns)
        self.columns.reading.focus_open_question()

    def _emit_plan(self) -> None:
        self.columns.keep()
        listed = self._listed()
        if listed is not None:
            self.planned.emit(listed, self.target.plan)


class VmSelectionPage(AnswerPage):
    """A tree of clusters with their VMs."""

    def __init__(self, listed: Callable[[], ListedInventory | None]) -> None:
        self._listed = listed
        self._shown: ListedInventory | None = None
        self.with_off = check_box(
            "with off", tr("Include VMs that are &off"), False, tip=tr("They get the room to be started.")
        )
        self.with_templates = check_box("with templates", tr("Include &templates"), False)
        titles = (tr("Name"), tr("Processors"), tr("Memory"), tr("Disks"), tr("Operating system"))
        self.tree = listing("listed vms", tr("VMs in the table"), titles, widths=(230, 100, 80, 80, 180))
        self.tree.setRootIsDecorated(True)
        self.largest = WrappedLabel(role="muted", name="largest vms")
        about = Explanation(tr("Select the VMs to run on the new cluster."), role="")
        rows = (about, self.with_off, self.with_templates, self.largest)
        super().__init__(tr("Virtual machines"), "listed machines", rows, self.tree)
        self.next_text = tr("&Next")
        self.cancel_text = tr("Cancel")
        self.changed.connect(self._show_answer)
        self._recheck_soon = soon("listed vms", self, self.recheck)
        self.tree.itemChanged.connect(lambda *_: self._recheck_soon.start())
        for field in (self.with_off, self.with_templates):
            field.changed.connect(self._hide_others)

    def entered(self) -> None:
        """Update the list, because different columns produce different VMs."""
        listed = self._listed()
        if listed is not None and listed is not self._shown:
            self._shown = listed
            self.largest.setText(largest_text(listed))
            self._fill(listed)
        self._show_answer()

    def _show_answer(self) -> None:
        if reason := self.why_not():
            self.answer.show_sentence(reason, Rating.BAD)
        elif self._shown is not None:
            self.answer.show_sentence(totals_text(self._shown), Rating.IN_PROGRESS)

    def _fill(self, listed: ListedInventory) -> None:
        self.tree.blockSignals(True)
        self.tree.clear()
        groups: dict[str, QTreeWidgetItem] = {}
        for name in listed.clusters:
            group = groups[name] = QTreeWidgetItem([name or tr("Not in a cluster")])
            group.setSizeHint(0, _ROW_SIZE)
            group.setFlags(group.flags() | Qt.ItemFlag.ItemIsAutoTristate | Qt.ItemFlag.ItemIsUserCheckable)
        rows: dict[str, list[QTreeWidgetItem]] = {name: [] for name in groups}
        for index, vm in enumerate(listed.vms):
            row = QTreeWidgetItem(_texts(vm))
            row.setData(0, _INDEX_ROLE, index)
            row.setCheckState(0, _CHECKED)
            rows[vm.cluster].append(row)
        for name, group in groups.items():
            group.addChildren(rows[name])
            group.setText(1, "")
            self.tree.addTopLevelItem(group)
            group.setExpanded(len(groups) == 1 or len(listed.vms) <= 40)
        self.tree.blockSignals(False)
        self._hide_others()

    def _hide_others(self) -> None:
        """Hide the VMs that can't be selected."""
        if self._shown is None:
            return
        for row in self._rows():
            vm = self._shown.vms[row.data(0, _INDEX_ROLE)]
            is_offered = vm.is_on or self.with_off.value
            if vm.is_template:
                is_offered = self.with_templates.value
            if row.isHidden() == is_offered:
                row.setHidden(not is_offered)

    def _rows(self) -> list[QTreeWidgetItem]:
        groups = (self.tree.topLevelItem(number) for number in range(self.tree.topLevelItemCount()))
        rows = (group.child(row) for group in groups if group is not None for row in range(group.childCount()))
        return [row for row in rows if row is not None]

    @property
    def left_out(self) -> frozenset[int]:
        """Return the positions of VMs that were cleared in the list."""
        return frozenset(row.data(0, _INDEX_ROLE) for row in self._rows() if row.checkState(0) is _UNCHECKED)

    @property
    def clusters(self) -> tuple[str, ...] | None:
        """The existing clusters from which at least one VM moves, or None for all."""
        if self._shown is None:
            return None
        groups = zip(self._shown.clusters, range(self.tree.topLevelItemCount()), strict=False)
        wanted = [name for name, row in groups if self._is_wanted(self.tree.topLevelItem(row))]
        return None if len(wanted) == len(self._shown.clusters) else tuple(wanted)

    @staticmethod
    def _is_wanted(group: QTreeWidgetItem | None) -> bool:
        return group is not None and group.checkState(0) is not _UNCHECKED

    def why_not(self) -> str:
        if self._shown is None or any(row.checkState(0) is _CHECKED and not row.isHidden() for row in self._rows()):
            return ""
        return tr("Select at least one VM.")

    def first_field(self) -> QWidget:
        return self.tree


def _texts(vm: ListedVm) -> list[str]:
    name = vm.name
    if vm.is_template:
        name = tr("{name} (template)", name=vm.name)
    elif not vm.is_on:
        name = tr("{name} (off)", name=vm.name)
    disks = format_bytes(vm.disk_bytes) if vm.disks else tr("None")
    return [name, f"{vm.vcpus:,}", format_bytes(vm.memory_bytes), disks, vm.system]


class TargetPage(AnswerPage):
    """The last page: its button creates the lab."""

    def __init__(self, listed: Callable[[], ListedInventory | None], machines: VmSelectionPage) -> None:
        self._listed, self._machines = listed, machines
        self.panel = SizingPanel()
        usual = SizingPlan()
        new = NewNodes()
        self._make_node_fields(new)
        self._make_storage_fields()
        self.release = choice("platform", tr("&Release"), usual.profile, {name: name for name in PROFILES})
        self.ratio = decimal(
            "vcpus per core",
            tr("&Overcommitment"),
            usual.vcpus_per_core,
            (0.0, 1_000.0),
            unit=tr("virtual processors per core"),
            tip=tr("0 means no limit."),
        )
        self.growth = number("growth", tr("&Growth"), 0, (0, int(MAX_GROWTH_PERCENT)), step=5, unit=tr("% a year"))
        self.years = number(
            "growth years",
            tr("&Years of growth"),
            usual.growth_years,
            (1, FARTHEST_YEARS),
            shown=lambda: self.growth.value > 0,
        )
        self.name = text("cluster name", tr("&Cluster name"), usual.cluster)
        super().__init__(
            tr("New cluster"),
            "table target",
            (
                *(self.source, self.count, self.processor, self.sockets, self.memory, self.host_reserve),
                *(self.kind, self.storage, self.drives, self.drive_size, self.resiliency, self.reserve),
                *(self.release, self.ratio, self.growth, self.years, self.name),
            ),
            self.panel,
        )
        self.cancel_text = tr("Cancel")
        self.next_text = tr("&Create")
        self._calculate_soon = soon("sizing", self, self._answer)
        self.changed.connect(self._calculate_soon.start)
        self._proposal: Proposal | None = None
        self._proposed_count = new.count
        """The number of nodes follows the proposal until the user enters another one."""
        self.panel.proposal_taken.connect(self._apply_proposal)

    def _make_node_fields(self, new: NewNodes) -> None:
        listed_now = self._listed()
        hosts = len(listed_now.hosts) if listed_now is not None else 0
        self.source = options("target", "", "hosts" if hosts else "new", _sources(hosts))
        self.count = number("node count", tr("&Nodes"), new.count, (1, MAX_NODES), shown=self._is_new)
        titles = {key: title for key, title in processor_titles().items() if PROCESSOR_MODELS[key].virtualises}
        self.processor = choice("processor", tr("&Processor"), new.processor, titles, shown=self._is_new)
        self.sockets = number("sockets", tr("&Sockets"), new.sockets, (1, MAX_SOCKETS), shown=self._is_new)
        self.memory = quantity("node memory", tr("&Memory per node"), new.memory_bytes, MEMORY, shown=self._is_new)
        self.host_reserve = quantity(
            "host reserve",
            tr("Memory &for the host"),
            0,
            MEMORY,
            empty=tr("by Microsoft's formula"),
            tip=tr(
                "What each node keeps for itself. Without a value, {formula} is assumed.", formula=HOST_RESERVE_FORMULA
            ),
        )

    def _make_storage_fields(self) -> None:
        kinds = {"san": tr("Shared storage (SAN)"), "direct": tr("Storage Spaces Direct")}
        self.kind = choice("storage kind", tr("S&torage"), "san", kinds)
        as_listed = tr("as in the table, or as needed")
        pool = NewPool()
        self.storage = quantity("storage", tr("Sh&ared storage"), 0, SIZE, empty=as_listed, shown=self._is_san)
        self.drives = number("drives", tr("&Drives per node"), pool.drives, (2, MAX_DRIVES), shown=self._is_direct)
        self.drive_size = decimal(
            "drive size",
            tr("Drive si&ze"),
            pool.drive_bytes / _SOLD_TB,
            (0.1, 200.0),
            decimals=2,
            unit=tr("TB"),
            tip=tr("As the drive is sold. Windows shows about 9% less."),
            shown=self._is_direct,
        )
        resiliencies: dict[Resiliency | None, str] = {None: tr("Three-way mirror, two-way on 2 nodes")}
        resiliencies.update((resiliency, tr(resiliency.title)) for resiliency in POOL_RESILIENCIES)
        self.resiliency = choice("resiliency", tr("Resilienc&y"), None, resiliencies, shown=self._is_direct)
        self.reserve = check_box(
            "keep reserve",
            tr("&Keep a reserve for repairs"),
            pool.keeps_reserve,
            tip=tr("One drive per node, up to four, stays free, so that a failed drive is rebuilt at once."),
            shown=self._is_direct,
        )

    def _is_new(self) -> bool:
        return self.source.value == "new"

    def _is_direct(self) -> bool:
        return self.kind.value == "direct"

    def _is_san(self) -> bool:
        return not self._is_direct()

    def entered(self) -> None:
        self._answer()

    @property
    def plan(self) -> SizingPlan:
        """Return the plan from all pages. Raises ValueError if a field can't be parsed."""
        new = NewNodes(self.count.value, self.processor.value, self.sockets.value, int(self.memory.value))
        drive_bytes = round(self.drive_size.value * _SOLD_TB)
        pool = NewPool(self.drives.value, drive_bytes, self.resiliency.value, self.reserve.value)
        return SizingPlan(
            cluster=self.name.value,
            profile=self.release.value,
            clusters=self._machines.clusters,
            left_out=self._machines.left_out,
            with_off=self._machines.with_off.value,
            with_templates=self._machines.with_templates.value,
            new_nodes=new if self._is_new() else None,
            storage_bytes=int(self.storage.value) if self._is_san() else 0,
            pool=pool if self._is_direct() else None,
            vcpus_per_core=self.ratio.value,
            growth_percent=float(self.growth.value),
            growth_years=self.years.value,
            host_reserve_bytes=int(self.host_reserve.value) or None,
        )

    def why_not(self) -> str:
        unread = next((why for field in self.fields if (why := field.why_unread())), "")
        listed = self._listed()
        return unread or (plan_problem(listed, self.plan) if listed is not None else "")

    def _answer(self) -> None:
        listed = self._listed()
        sizing: Sizing | None = None
        self._proposal = None
        is_read = not any(field.why_unread() for field in self.fields)
        if listed is not None and is_read and not plan_problem(listed, with_fewest_nodes(self._unnamed_plan())):
            self._proposal = propose_node_count(listed, self._unnamed_plan())
            follows_proposal = self._is_new() and self.count.value == self._proposed_count
            # Only for another number, because `recheck` leads here again.
            if follows_proposal and self._proposal.count not in (None, self.count.value):
                with self.filling():
                    self._apply_proposal()
                self.recheck()
            if not plan_problem(listed, self._unnamed_plan()):
                sizing = calculate_sizing(listed, self._unnamed_plan())
        self.panel.show_sizing(sizing)
        self.panel.show_proposal(self._proposal, is_new=self._is_new())
        if reason := self.why_not():
            self.answer.show_sentence(reason, Rating.BAD)
        elif sizing is not None:
            self.answer.show_sentence(_verdict(sizing), _rating(sizing))

    def _unnamed_plan(self) -> SizingPlan:
        """Return the plan without its name, so that a half-typed name doesn't affect the answer."""
        return replace(self.plan, cluster=SizingPlan().cluster)

    def _apply_proposal(self) -> None:
        if self._proposal is not None and self._proposal.count is not None:
            self.count.value = self._proposed_count = self._proposal.count


def _sources(hosts: int) -> tuple[Choice[str], ...]:
    """Return the choices of nodes. If the table has no hosts, only new nodes can be planned."""
    reason = "" if hosts else tr("The table lists no hosts.")
    title = tr("The &host in the table" if hosts == 1 else "The &hosts in the table")
    return Choice("hosts", title, reason=reason), Choice("new", tr("N&ew nodes"))


class SizingPanel(QWidget):
    """Appears beside the form and updates with it."""

    proposal_taken = Signal()
    question_wanted = Signal()

    def __init__(self) -> None:
        super().__init__()
        self._sizing: Sizing | None = None
        self.figures = WrappedLabel(name="sizing figures")
        self.n_minus_1 = push_button("", "sizing n-1", self.show_losses)
        self.ask = push_button(tr("Answer the &question"), "sizing question", self.question_wanted.emit)
        self.ask.hide()
        self.losses = listing("sizing losses", tr("VMs that don't fit"), (tr("Failed node"), tr("VMs that don't fit")))
        self.losses.setRootIsDecorated(True)
        self.losses.setMinimumWidth(0)
        self.losses.hide()
        self.proposal = WrappedLabel(name="sizing proposal")
        self.take = push_button("", "take proposal", self.proposal_taken.emit)
        self.take.hide()
        self.assumed = WrappedLabel(role="muted", name="sizing assumptions")
        parts = (self.figures, self.n_minus_1, (self.losses, 1), self.proposal, self.take, self.assumed)
        self.setLayout(vbox(self.ask, *parts, margins=0, spacing=10))
        self.layout().addStretch(0)  # type: ignore[union-attr]

    def show_sizing(self, sizing: Sizing | None) -> None:
        """Show whether the VMs fit. None means that this can't be calculated, and the page says why."""
        self._sizing = sizing
        self.n_minus_1.setVisible(sizing is not None)
        self.ask.setVisible(sizing is not None and bool(sizing.questions))
        if sizing is None:
            self.figures.setText("")
            self.losses.hide()
            return
        self.figures.setText("\n".join(_figures(sizing)))
        self.n_minus_1.setText(_answer(sizing))
        if sizing.survives_one:
            self.n_minus_1.setIcon(icon("circle-check", "good"))
        else:
            self.n_minus_1.setIcon(icon("alert-triangle", "warning"))
        if not self.losses.isHidden():
            self._fill()

    def show_proposal(self, proposal: Proposal | None, *, is_new: bool) -> None:
        """Show how many nodes give N-1 capacity, and what the answer assumes. Call it after `show_sizing`."""
        sizing = self._sizing
        count = None if proposal is None else proposal.count
        self.take.setVisible(is_new and count is not None and (sizing is None or count != len(sizing.nodes)))
        self.take.setText(tr("&Use {count} nodes", count=count))
        self.proposal.setText("" if proposal is None else _proposal(proposal))
        self.assumed.setText("" if sizing is None else " ".join(_assumptions(sizing, is_new=is_new)))

    def show_losses(self) -> None:
        """Show or hide what doesn't fit, grouped by the node that fails."""
        self.losses.setVisible(self.losses.isHidden())
        self._fill()

    def _fill(self) -> None:
        self.losses.clear()
        if self._sizing is None:
            return
        sizing = self._sizing
        rows = []
        if sizing.homeless:
            rows.append(_row(tr("None (VMs never fit)"), sizing, sizing.homeless))
        rows += [_row(sizing.nodes[loss.node].name, sizing, loss.vms) for loss in sizing.losses]
        if sizing.unknown:
            rows.append(_row(tr("Memory isn't known"), sizing, sizing.unknown))
        if not rows:
            text = "None, with the assumed answers" if sizing.n_minus_1 == "unknown" else "None. All VMs restart"
            rows.append(QTreeWidgetItem([tr("Any node"), tr(text)]))
        self.losses.addTopLevelItems(rows)


def _row(name: str, sizing: Sizing, vms: Sequence[int]) -> QTreeWidgetItem:
    row = QTreeWidgetItem([name, counted(len(vms), "{count} VM", "{count} VMs")])
    for index in vms:
        vm = sizing.vms[index]
        about = tr("{count} processors, {size}", count=vm.vcpus, size=format_bytes(vm.memory_bytes))
        row.addChild(QTreeWidgetItem([vm.name, about]))
    return row


def _storage_doubt(sizing: Sizing) -> str:
    sentence = tr("The storage wasn't checked, because {why}.", why=sizing.storage_doubt)
    if sizing.is_storage_assumed and sizing.without_disks < len(sizing.vms):
        return f"{sentence} {tr('Enter it under Shared storage.')}"
    return sentence


def _rating(sizing: Sizing) -> Rating:
    if not sizing.fits:
        return Rating.BAD
    if not sizing.survives_one or sizing.overloads or sizing.storage_doubt or sizing.may_be_too_busy:
        return Rating.WARNING
    return Rating.GOOD


def _verdict(sizing: Sizing) -> str:
    if sizing.homeless:
        sentence = counted(len(sizing.homeless), "{count} VM doesn't fit.", "{count} VMs don't fit.")
        return f"{sentence} {_reason(sizing)}"
    if not sizing.fits_storage:
        return tr("All VMs fit on the nodes, but the storage is too small.")
    if sizing.is_too_busy and not sizing.losses:
        return tr("All VMs fit, but if a node fails, the processors of the others can't carry the measured load.")
    if not sizing.unknown and (question := sizing.question_on("n_minus_1")):
        return tr("It isn't known whether the VMs fit. {question}", question=question.sentence)
    return _verdict_on_failures(sizing)


def _verdict_on_failures(sizing: Sizing) -> str:
    if sizing.unknown:
        return counted(
            len(sizing.unknown),
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VM.",
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VMs.",
        )
    if sizing.survives_one:
        fit = tr("All VMs fit, even if any one node fails.")
        if sizing.storage_doubt:
            fit = f"{tr('The nodes can host all VMs, even if any one fails.')} {_storage_doubt(sizing)}"
        if sizing.may_be_too_busy:
            fit += " " + tr("If their peaks coincide then, the processors are overloaded.")
        return " ".join((fit, *(statement.forecast for statement in sizing.overloads[:1])))
    if sizing.storage_doubt:
        return f"{tr('The nodes can host all VMs, but not if one fails.')} {_storage_doubt(sizing)}"
    return tr("All VMs fit, but not if a node fails.")


def _reason(sizing: Sizing) -> str:
    if sizing.lacks_memory:
        return tr("The nodes don't have enough memory.")
    if sizing.lacks_processors:
        most = f"{sizing.most_vcpus:,.0f}"
        return tr("The maximum is {count} virtual processors on these nodes with this overcommitment.", count=most)
    return tr("No single node has enough available capacity.")


def _answer(sizing: Sizing) -> str:
    if len(sizing.nodes) < 2:
        return tr("N-1 capacity: No. The cluster has only one node")
    if sizing.n_minus_1 == "unknown":
        return tr("N-1 capacity: Unknown. See which VMs lack values" if sizing.unknown else "N-1 capacity: Unknown")
    if sizing.is_too_busy and not sizing.losses and not sizing.homeless:
        return tr("N-1 capacity: No. The processors are overloaded")
    if sizing.survives_one:
        return tr("N-1 capacity: Yes")
    return tr("N-1 capacity: No. See which VMs don't fit")


def _proposal(proposal: Proposal) -> str:
    node = proposal.node
    kind = tr("{cores} cores and {memory}", cores=node.cores, memory=format_bytes(node.memory_bytes))
    if proposal.too_large:
        return tr("{vm} is too large for a node with {kind}. Select larger nodes.", vm=proposal.too_large[0], kind=kind)
    if proposal.lacks_storage:
        return tr("No pool with these drives holds the disks. Select more or larger drives, or another resiliency.")
    if proposal.pool is not None:
        template = "Proposal: {count} nodes with {kind} each are the fewest with N-1 capacity and room for the disks."
        return tr(template, count=proposal.count, kind=kind)
    if proposal.count is None:
        return tr("No number of nodes with {kind} is enough. Select larger nodes, or fewer VMs.", kind=kind)
    return tr(
        "Proposal: {count} nodes with {kind} each are the fewest with N-1 capacity.", count=proposal.count, kind=kind
    )


def _assumptions(sizing: Sizing, *, is_new: bool) -> Iterator[str]:
    if sizing.question_on("n_minus_1"):
        yield tr("All figures are based on the assumed answers.")
    if is_new:
        yield tr("The nodes are those that you describe here, not hosts from the table.")
    if any(not vm.is_on and not vm.is_template for vm in sizing.vms):
        yield tr("VMs that are off count as if they were running.")
    if sizing.storage_doubt and _storage_doubt(sizing) not in _verdict(sizing):
        yield _storage_doubt(sizing)
    if sizing.pool is not None:
        yield tr("The pool has flash drives without a cache, and the cluster has a file share witness.")
    if sizing.is_use_estimated:
        yield tr("Disks whose used space isn't specified are assumed to be half full.")
    if sizing.reserve_assumption:
        yield sizing.reserve_assumption
    if sizing.processor_load is None:
        yield tr("The load of processors, disks and networks isn't checked.")
    else:
        yield tr("The load of disks and networks isn't checked.")


def _figures(sizing: Sizing) -> list[str]:
    lines = [
        tr(
            "{vms} on {nodes}",
            vms=counted(len(sizing.vms), "{count} VM", "{count} VMs"),
            nodes=counted(len(sizing.nodes), "{count} node", "{count} nodes"),
        ),
        tr(
            "Memory: {needed} of {all}",
            needed=format_bytes(sizing.needed_memory_bytes),
            all=format_bytes(sizing.memory_bytes),
        ),
        tr(
            "Virtual processors: {vcpus} on {cores} cores ({ratio} per core)",
            vcpus=f"{sizing.vcpus:,}",
            cores=f"{sizing.cores:,}",
            ratio=f"{sizing.vcpus / max(1, sizing.cores):.1f}",
        ),
    ]
    if sizing.processor_load is not None:
        lines.append(sizing.processor_load.sentence)
    lines.append(_storage_figures(sizing))
    if sizing.pool is not None:
        lines.append(tr("Pool: {figures}", figures=sizing.pool.description))
    return lines


def _storage_figures(sizing: Sizing) -> str:
    if sizing.without_disks == len(sizing.vms):
        return tr("Storage: disk sizes aren't known")
    used = format_bytes(sizing.used_storage_bytes)
    if sizing.is_use_estimated:
        used = tr("an estimated {size}", size=used)
    needed = format_bytes(sizing.needed_storage_bytes)
    if sizing.is_storage_assumed:
        return tr("Storage: disks of up to {needed}, {used} used", needed=needed, used=used)
    total = format_bytes(sizing.storage_bytes)
    return tr("Storage: disks of up to {needed} on {all}, {used} used", needed=needed, all=total, used=used)
