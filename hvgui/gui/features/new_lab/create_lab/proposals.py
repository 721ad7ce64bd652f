"""What Create lab proposes: its first plan, mixes of VMs, processors, and enough memory."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.lab_plan import LARGER, LabPlan, VmGroup, typical_vm_mix
from hvgui.exchange.building.new_lab import layout_of, plan_problems

FIRST_PLAN = replace(LARGER, nodes=3, sockets=1, memory_bytes=128 * GIB, volumes=3, machines=typical_vm_mix(54))
"""The nodes are half full: any one can fail, and the target of a migration still matters."""

USUAL_PROCESSORS = (
    ("xeon-e5-2650-v2", 1),
    ("xeon-gold-6326", 1),
    ("xeon-gold-6326", 2),
    ("xeon-gold-6430", 2),
    ("xeon-platinum-8592", 2),
    ("xeon-6972p", 2),
)
"""Model and sockets for 8 to 192 cores."""

Mix = tuple[VmGroup, ...]
"""Kinds of VMs, whose counts are only proportions."""

OFFICE: Mix = tuple(VmGroup(kind.name, kind.frequency) for kind in WORKLOADS.values())
MIXES: dict[Mix, str] = {
    OFFICE: "A mixed office",
    (VmGroup("web server", 4), VmGroup("application server", 2), VmGroup("database server", 1)): "Web applications",
    (VmGroup("database server", 1),): "Databases",
    (VmGroup("file server", 1),): "File servers",
    (VmGroup("desktop", 1),): "Virtual desktops",
    (VmGroup("build server", 1), VmGroup("test server", 3)): "Build and test",
}

_MEMORY_SIZES_GIB = (16, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024, 1536, 2048, 3072, 4096, 6144, 8192)
_FULLEST_SHARE = 0.85
"""Leaves room for the host's reserve, and for the gaps between large VMs."""


def vm_count(groups: tuple[VmGroup, ...]) -> int:
    """Return the number of VMs of all kinds."""
    return sum(group.count for group in groups)


def vms_of_mix(mix: Mix, total: int) -> tuple[VmGroup, ...]:
    """Divide a number of VMs in the proportions of a mix. The most frequent kinds get the remainder."""
    counts = {group.kind: total * group.count // vm_count(mix) for group in mix}
    remainder = total - sum(counts.values())
    most_frequent_first = sorted(mix, key=lambda group: -group.count)
    for group in most_frequent_first[:remainder]:
        counts[group.kind] += 1
    return tuple(VmGroup(kind, count) for kind, count in counts.items() if count)


def proposed_memory_bytes(plan: LabPlan) -> int | None:
    """Return a usual size of memory with which the VMs fit if a node fails. None: more memory isn't the cure."""
    if vm_count(plan.machines) > PROFILES[plan.profile].limits.vms:
        return None
    survivors = max(1, plan.nodes - 1)
    if not layout_of(replace(plan, nodes=survivors)).homeless:
        return None
    needed_gib = sum(WORKLOADS[group.kind].memory_gib[0] * group.count for group in plan.machines)
    for size_gib in _MEMORY_SIZES_GIB:
        larger = replace(plan, memory_bytes=size_gib * GIB)
        if larger.memory_bytes > plan.memory_bytes and needed_gib <= _FULLEST_SHARE * size_gib * survivors:
            if any(problem.field in ("memory_bytes", "machines") for problem in plan_problems(larger)):
                return None
            return larger.memory_bytes
    return None
