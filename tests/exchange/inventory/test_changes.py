"""Comparing a newer inventory with a lab: what was added, removed, moved or changed, and which lab
settings carry over.
"""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.assessment import UNREPORTED_MEMORY_NOTE
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.comparing.changes import changes_between, with_lab_settings
from site_labs import SOUTH, stored, two_sites
from small_cluster import small_record, small_vm

BEFORE = sample("small-business")


def test_identical_cluster_has_no_changes() -> None:
    assert changes_between(BEFORE, BEFORE) == ()


def test_each_difference_is_described_once() -> None:
    moved, changed, gone, *others = BEFORE.vms
    settings = replace(changed.memory.settings, startup_bytes=48 * GIB)
    newer = replace(
        BEFORE,
        nodes=(replace(BEFORE.nodes[0], memory_bytes=2048 * GIB), *BEFORE.nodes[1:]),
        vms=(
            replace(moved, owner=NodeId((moved.owner + 1) % 3)),
            replace(changed, name="RENAMED", vcpus=64, memory=replace(changed.memory, settings=settings)),
            replace(gone, guid="a1b2c3d4-0001-4000-8000-000000000001", name="NEW01"),
            *others,
        ),
    )
    node = BEFORE.nodes[0]
    before, now = (BEFORE.nodes[owner].name for owner in (moved.owner, (moved.owner + 1) % 3))
    assert [str(change) for change in changes_between(BEFORE, newer)] == [
        f"Node {node.name} has 2 TB of memory instead of {node.memory_bytes // GIB} GB of memory.",
        f"VM {moved.name} was moved from {before} to {now}.",
        f"VM RENAMED was renamed from {changed.name}.",
        f"VM RENAMED has 64 processors instead of {changed.vcpus} processor.",
        f"VM RENAMED has 48 GB of memory instead of {changed.memory.settings.startup_bytes // GIB} GB of memory.",
        "VM NEW01 was added.",
        f"VM {gone.name} was removed.",
    ]


def test_lab_policies_and_notes_carry_over_to_the_newer_cluster() -> None:
    first, *others = BEFORE.vms
    wishes = replace(
        first, notes="Ask Anna", tags=("shop",), priority=Priority.HIGH, preferred_owners=(NodeId(2), NodeId(0))
    )
    lab = replace(BEFORE, vms=(wishes, *others), load_watch=LoadWatch(mode=WatchMode.AUTOMATIC))
    # The first node is gone, so all other nodes and every VM have new IDs.
    nodes = tuple(replace(node, id=NodeId(row)) for row, node in enumerate(BEFORE.nodes[1:]))
    newer = replace(
        BEFORE, nodes=nodes, vms=tuple(replace(vm, id=VmId(row), owner=NodeId(0)) for row, vm in enumerate(BEFORE.vms))
    )
    after = with_lab_settings(newer, lab)
    vm = after.vms[0]
    assert (vm.notes, vm.tags, vm.priority, vm.preferred_owners) == ("Ask Anna", ("shop",), Priority.HIGH, (1,))
    assert vm.owner == 0
    assert after.load_watch.mode is WatchMode.AUTOMATIC
    assert inconsistencies(with_lab_settings(BEFORE, lab)) == ()


def test_gpus_are_compared_if_the_cluster_has_some() -> None:
    lab = two_sites()
    nodes = (replace(lab.nodes[0], gpu_count=2, gpu_name="A2", gpu_partitions=4), *lab.nodes[1:])
    newer = replace(lab, nodes=nodes)
    name = nodes[0].name
    assert [str(one) for one in changes_between(lab, newer)] == [
        f"Node {name} has 2 GPUs with 4 partitions each instead of 0 GPUs."
    ]
    assert changes_between(newer, lab) == ()


def test_values_that_no_cmdlet_reports_are_kept_from_the_lab() -> None:
    record = two_sites(stored(0, 0, SOUTH), stored(1, 0))
    first = replace(record.nodes[0], gpu_count=2, gpu_name="A2")
    guest = replace(record.vms[0].guest, is_domain_controller=True)
    lab = replace(record, nodes=(first, *record.nodes[1:]), vms=(replace(record.vms[0], guest=guest), *record.vms[1:]))
    one = replace(record.sans[0], name="SAN", site="")
    new = replace(record.luns[0], id=LunId(len(record.luns)), name="New")
    newer = replace(record, sans=(one,), luns=tuple(replace(lun, san=one.id) for lun in (*record.luns, new)))
    after = with_lab_settings(newer, lab)
    sites = {lun.name: after.sans[lun.san].site for lun in after.luns}
    assert sites == {**{lun.name: lab.sans[lun.san].site for lun in lab.luns}, "New": ""}
    assert [(node.gpu_count, node.gpu_name) for node in after.nodes[:2]] == [(2, "A2"), (0, "")]
    assert [vm.guest.is_domain_controller for vm in after.vms[:2]] == [True, False]
    assert inconsistencies(after) == ()


def test_only_the_newer_inventory_says_whether_memory_is_known() -> None:
    def noted(notes: str) -> ClusterRecord:
        return small_record((replace(small_vm(0, 0), notes=notes),))

    doubtful = f"{UNREPORTED_MEMORY_NOTE} Ask Anna"
    assert with_lab_settings(noted(""), noted(doubtful)).vms[0].notes == "Ask Anna"
    assert with_lab_settings(noted(UNREPORTED_MEMORY_NOTE), noted("Ask Anna")).vms[0].notes == doubtful
