"""The folded numbers of VMs of each type."""

from msgspec.structs import replace

from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.building.lab_plan import (
    LabPlan,
    VmGroup,
)
from hvgui.gui.features.new_lab.create_lab.basics import MAX_TYPED_VMS
from hvgui.gui.features.new_lab.create_lab.section import PlanSection
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.fields import Field, check_box, number


class VmTypesSection(PlanSection):
    """The numbers of VMs by type. Each type has its own memory and workload."""

    def __init__(self) -> None:
        self.counts = {kind: _count_field(kind) for kind in WORKLOADS}
        self.video = check_box(
            "video",
            tr("Stream video from the first file server"),
            True,
            sets="video",
            disabled_reason=self._why_no_video,
        )
        super().__init__(tr("Types of VMs"), "vm types", (*self.counts.values(), self.video))

    def _why_no_video(self) -> str:
        if self.counts["file server"].value:
            return ""
        return tr("Streaming video requires a file server.")

    def show_record(self, record: LabPlan) -> None:
        counts = {group.kind: group.count for group in record.machines}
        with self.filling():
            for kind, field in self.counts.items():
                field.value = counts.get(kind, 0)
        super().show_record(record)

    def applied_to(self, record: LabPlan) -> LabPlan:
        groups = tuple(VmGroup(kind, field.value) for kind, field in self.counts.items() if field.value)
        return replace(super().applied_to(record), machines=groups)


def _count_field(kind: str) -> Field[int]:
    workload = WORKLOADS[kind]
    memory = format_bytes(workload.memory_gib[0] * GIB)
    tip = counted(workload.vcpus[0], "Each has {count} virtual processor.", "Each has {count} virtual processors.")
    return number(f"count {kind}", tr(kind).capitalize(), 0, (0, MAX_TYPED_VMS), hint=f"× {memory}", tip=tip)
