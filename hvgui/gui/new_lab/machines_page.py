"""The page on virtual machines: how many of each kind."""

from __future__ import annotations

from itertools import zip_longest

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.units import GIB, format_bytes
from hvgui.exchange.lab_layout import layout_of
from hvgui.exchange.lab_plan import MOST_VMS, LabPlan, Part, VmGroup, mixed
from hvgui.exchange.workloads import WORKLOADS
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.fields import Field, number, tick
from hvgui.gui.kit.form_rows import Together, in_columns
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.new_lab.plan_page import PlanPage

_SERVER = "file server"


class MachinesPage(PlanPage):
    """Has a count for each kind of VM, a total that fills in a typical mix, and the resulting memory use."""

    def __init__(self) -> None:
        self.counts = {kind: _count(kind) for kind in WORKLOADS}
        self.mixture = number("mixture", tr("&Total"), 0, (0, MOST_VMS), unit=tr("VMs"))
        self._total = 0
        self.none = push_button(tr("N&one"), "no vms", lambda: self._mix(0))
        self.video = tick(
            "video",
            tr("Stream &video from the first file server to a client"),
            True,
            gray=lambda: "" if self.counts[_SERVER].value else tr("Streaming video requires a file server."),
        )
        self._said, fields = "", tuple(self.counts.values())
        half = -(-len(fields) // 2)
        super().__init__(
            tr("Virtual machines"),
            tr("Enter a total for a typical mix, or a number for each type. Each has its own memory and workload."),
            "virtual machines",
            Part.MACHINES,
            (
                Together(self.mixture, self.none),
                in_columns(zip_longest(fields[:half], fields[half:], fillvalue=QWidget())),
                self.video,
                Words(lambda: self._said, name="vms in words"),
            ),
        )

    def recheck(self) -> None:
        """Keep the total and the counts in agreement, so that the lab gets the VMs that are shown."""
        if self.mixture.value != self._total:
            self._put(mixed(self.mixture.value))
        self._add_up()
        super().recheck()

    def _add_up(self) -> None:
        with self.filling():
            total = sum(field.value for field in self.counts.values())
            if total != self.mixture.value:
                self.mixture.value = total
        self._total = self.mixture.value

    def _mix(self, vms: int) -> None:
        """Split this number of VMs into the mix of a typical company."""
        self._put(mixed(vms))
        self.tell()

    def _put(self, groups: tuple[VmGroup, ...]) -> None:
        wanted = {group.kind: group.count for group in groups}
        with self.filling():
            for kind, field in self.counts.items():
                field.value = wanted.get(kind, 0)
        self._add_up()

    def show_record(self, record: LabPlan) -> None:
        self._put(record.machines)
        with self.filling():
            self.video.value = record.video
        self.refresh()

    def applied_to(self, record: LabPlan) -> LabPlan:
        groups = tuple(VmGroup(kind, field.value) for kind, field in self.counts.items() if field.value)
        return replace(record, machines=groups, video=self.counts[_SERVER].value > 0 and self.video.value)

    def follow(self, plan: LabPlan) -> None:
        """Show the resulting load on the nodes."""
        layout = layout_of(plan)
        least, most = format_bytes(min(layout.free_bytes)), format_bytes(max(layout.free_bytes))
        sentence = "{vms} on {nodes}. Each node has {least} to {most} of available memory."
        if least == most:
            sentence = "{vms} on {nodes}. Each node has {least} of available memory."
        words = tr(
            sentence,
            vms=counted(len(layout.placed), "{count} VM", "{count} VMs"),
            nodes=counted(plan.nodes, "{count} node", "{count} nodes"),
            least=least,
            most=most,
        )
        if plan.nodes > 1 and not layout.homeless and layout_of(replace(plan, nodes=plan.nodes - 1)).homeless:
            words += " " + tr("If a node fails, the remaining nodes can't host all of its VMs.")
        self._said = words
        self.refresh()


def _count(kind: str) -> Field[int]:
    """Create the count field for one kind of VM."""
    workload = WORKLOADS[kind]
    memory = format_bytes(workload.memory_gib[0] * GIB)
    tip = tr("{memory} of memory, {vcpus} virtual processors", memory=memory, vcpus=workload.vcpus[0])
    return number(f"count {kind}", tr(kind).capitalize(), 0, (0, MOST_VMS), tip=tip)
