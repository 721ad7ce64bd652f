"""The dialog that plans a cluster for the VMs of an RVTools export or another table.

Its three pages are the columns (`import_table_columns.py`), the VMs, and the new cluster with `sizing_panel.py`.
"""

from collections.abc import Callable

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.capacity import FARTHEST_YEARS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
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
from hvgui.gui.features.new_lab.create_lab.storage import drive_size_field
from hvgui.gui.features.new_lab.import_table_columns import ColumnsPage, largest_text, totals_text
from hvgui.gui.features.new_lab.sizing_answer import sizing_rating, sizing_sentence
from hvgui.gui.features.new_lab.sizing_panel import SizingPanel
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, WrappedLabel, enable_unless, vbox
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
_ROW_SIZE = QSize(0, 20)
"""All rows are as tall as the first one. Without icons, their check boxes would touch."""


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
        self.setWindowTitle(tr("Size a cluster for the VMs in {file}", file=opened.title))
        for page in self._pages[1:]:
            for part in (page, page.answer):
                part.setParent(self)
                part.hide()
        self.back = self.buttons.add(tr("&Back"), "back", self._go_back, left=True)
        self.accepted.connect(self._emit_plan)
        self.target.panel.question_wanted.connect(self._show_questions)
        self._show_step(self.columns if self.columns.needs_review else self.machines)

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
        enable_unless(self.back, "" if current else tr("This is the first step."))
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
        self._groups: dict[str, QTreeWidgetItem] = {}
        """By the name of a cluster."""
        self._rows: list[QTreeWidgetItem] = []
        """In the order of the table's VMs."""
        self.with_off = check_box(
            "with off", tr("Include VMs that are &off"), False, tip=tr("They get the room to be started.")
        )
        self.with_templates = check_box("with templates", tr("Include &templates"), False)
        titles = (tr("Name"), tr("Processors"), tr("Memory"), tr("Disks"), tr("Operating system"))
        self.tree = listing("listed vms", tr("VMs in the table"), titles, widths=(230, 100, 80, 80, 180))
        self.tree.setRootIsDecorated(True)
        self.largest = WrappedLabel(tone=Ink.MUTED, name="largest vms")
        about = Explanation(tr("Select the VMs to run on the new cluster."), role="")
        rows = (about, self.with_off, self.with_templates, self.largest)
        super().__init__(tr("Virtual machines"), "listed machines", rows, self.tree)
        self.next_text = tr("&Next")
        self.cancel_text = tr("Cancel")
        self.changed.connect(self._show_answer)
        self._recheck_soon = DeferredCall("listed vms", self, self.recheck)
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
        self.tree.clear()
        self._groups = {name: QTreeWidgetItem([name or tr("Not in a cluster")]) for name in listed.clusters}
        self._rows = [QTreeWidgetItem(_cell_texts(vm)) for vm in listed.vms]
        for vm, row in zip(listed.vms, self._rows, strict=True):
            row.setCheckState(0, _CHECKED)
            self._groups[vm.cluster].addChild(row)
        for group in self._groups.values():
            group.setSizeHint(0, _ROW_SIZE)
            group.setFlags(group.flags() | Qt.ItemFlag.ItemIsAutoTristate | Qt.ItemFlag.ItemIsUserCheckable)
            self.tree.addTopLevelItem(group)
            group.setExpanded(len(self._groups) == 1 or len(listed.vms) <= 40)
        self._hide_others()

    def _hide_others(self) -> None:
        """Hide the VMs that can't be selected."""
        if self._shown is None:
            return
        for vm, row in zip(self._shown.vms, self._rows, strict=True):
            is_offered = vm.is_on or self.with_off.value
            if vm.is_template:
                is_offered = self.with_templates.value
            if row.isHidden() == is_offered:
                row.setHidden(not is_offered)

    @property
    def left_out(self) -> frozenset[int]:
        """The positions of the VMs that were cleared in the list."""
        return frozenset(index for index, row in enumerate(self._rows) if row.checkState(0) is _UNCHECKED)

    @property
    def clusters(self) -> tuple[str, ...] | None:
        """The existing clusters from which at least one VM moves, or None for all."""
        wanted = tuple(name for name, group in self._groups.items() if group.checkState(0) is not _UNCHECKED)
        return None if len(wanted) == len(self._groups) else wanted

    def why_not(self) -> str:
        if self._shown is None or any(row.checkState(0) is _CHECKED and not row.isHidden() for row in self._rows):
            return ""
        return tr("Select at least one VM.")

    def first_field(self) -> QWidget:
        return self.tree


def _cell_texts(vm: ListedVm) -> list[str]:
    name = vm.name
    if vm.is_template:
        name = tr("{name} (template)", name=vm.name)
    elif not vm.is_on:
        name = tr("{name} (off)", name=vm.name)
    disks = format_bytes(vm.disk_bytes) if vm.disks else tr("None")
    return [name, f"{vm.vcpus:,}", format_bytes(vm.memory_bytes), disks, vm.system]


class TargetPage(AnswerPage):
    """The last page, with the nodes and storage of the new cluster. Its button creates the lab."""

    def __init__(self, listed: Callable[[], ListedInventory | None], machines: VmSelectionPage) -> None:
        self._listed = listed
        self._machines = machines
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
        self._calculate_soon = DeferredCall("sizing", self, self._calculate)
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
        self.drive_size = drive_size_field("drive size", tr("Drive si&ze"), pool.drive_bytes, shown=self._is_direct)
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
        self._calculate()

    @property
    def plan(self) -> SizingPlan:
        """Return the plan from all pages. Raises ValueError if a field can't be parsed."""
        new = NewNodes(self.count.value, self.processor.value, self.sockets.value, int(self.memory.value))
        pool = NewPool(self.drives.value, round(self.drive_size.value), self.resiliency.value, self.reserve.value)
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

    def _calculate(self) -> None:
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
            self.answer.show_sentence(sizing_sentence(sizing), sizing_rating(sizing))

    def _unnamed_plan(self) -> SizingPlan:
        """Return the plan without its name, so that a half-typed name doesn't affect the answer."""
        return replace(self.plan, cluster=SizingPlan().cluster)

    def _apply_proposal(self) -> None:
        if self._proposal is not None and self._proposal.count is not None:
            self.count.value = self._proposed_count = self._proposal.count


def _sources(hosts: int) -> tuple[Choice[str], ...]:
    """Return the choices of nodes. If the table has no hosts, only new nodes can be planned."""
    reason = "" if hosts else tr("The file has no sheet of hosts with their processors and memory.")
    title = tr("The &host in the table" if hosts == 1 else "The &hosts in the table")
    return Choice("hosts", title, reason=reason), Choice("new", tr("N&ew nodes"))
