"""What Create lab proposes: its first plan, mixes of VMs, and processors."""

from msgspec.structs import replace

from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.lab_plan import ARTICLE, LARGER, VmGroup, typical_vm_mix

FIRST_PLAN = replace(LARGER, nodes=3, sockets=1, memory_bytes=128 * GIB, volumes=3, machines=typical_vm_mix(54))
"""The nodes are half full: any one can fail, and the target of a migration still matters."""
TEST_LAB_PLAN = replace(ARTICLE, volume_bytes=0)
"""The volume of `ARTICLE` has no room for a snapshot of its file server."""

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
