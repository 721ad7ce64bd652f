"""Comparing a newer inventory with a lab: what was added, removed, moved or changed, and which lab
settings carry over.
"""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import Priority, UnreadMemory, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import LunId, NodeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Silent
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.comparing.changes import changes_between
from hvgui.lab.importing.reimport import with_lab_settings
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.site_labs import SOUTH, stored, two_sites
from tests.harness.request_cases.every_request import ONE_OF_EACH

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


@pytest.mark.slow
@pytest.mark.parametrize("release", ["2008 R2 SP1", "2025"])
def test_every_request_that_changes_a_lab_shows_as_a_difference(release: str) -> None:
    vms = tuple(small_vm(vm, vm % 2, state=VmState.OFF if release == "2025" else VmState.RUNNING) for vm in range(3))
    world = new_world(replace(small_record(vms), profile=PROFILES[release]))
    changed = 0
    # Each request meets a fresh lab, and one with all requests before it, which many of them need.
    used = world.fork()
    for request in ONE_OF_EACH:
        for lab in (world.fork(), used):
            before = lab.cluster.record()
            if apply(lab, request, Silent()).accepted:
                advance_to(lab, lab.now_ns + NANOSECONDS, Silent())
                after = lab.cluster.record()
                changes = changes_between(before, after, every_field=True)
                assert bool(changes) == (before != after), request
                assert all(change.before != change.now for change in changes if change.fact), request
                changed += bool(changes)
    assert changed > 120


def test_fields_of_labs_are_told_once_with_names_and_units() -> None:
    first, *others = BEFORE.vms
    settings = replace(first.memory.settings, startup_bytes=48 * GIB)
    adapters = (replace(first.adapters[0], static_mac=True),)
    vm = replace(first, memory=replace(first.memory, settings=settings), adapters=adapters, fails_back_to=NodeId(1))
    links = (replace(BEFORE.links[0], latency_seconds=0.02), *BEFORE.links[1:])
    changes = changes_between(BEFORE, replace(BEFORE, vms=(vm, *others), links=links), every_field=True)
    assert [(change.what, change.fact, change.now) for change in changes] == [
        ("link", "latency", "20 ms"),
        ("VM", "memory", "48 GB of memory"),
        ("VM", f"adapters ({adapters[0].name}) static MAC address", "yes"),
        ("VM", "fails back to", BEFORE.nodes[1].name),
    ]


def test_settings_that_were_not_read_follow_their_nodes_into_the_newer_cluster() -> None:
    wishes = replace(small_vm(0, 0), tags=("shop",), priority=Priority.HIGH, preferred_owners=(NodeId(1), NodeId(0)))
    lab = replace(small_record((wishes,)), load_watch=LoadWatch(mode=WatchMode.AUTOMATIC))
    # The first node is gone, and the second one has its ID.
    nodes = (replace(lab.nodes[0], name=lab.nodes[1].name), replace(lab.nodes[1], name="NEW"), *lab.nodes[2:])
    after = with_lab_settings(replace(small_record((small_vm(0, 0),)), nodes=nodes), lab)
    vm = after.vms[0]
    assert (vm.tags, vm.priority, vm.preferred_owners) == (("shop",), Priority.HIGH, (0,))
    assert after.load_watch.mode is WatchMode.AUTOMATIC
    assert inconsistencies(after) == ()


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

    unread = small_record((replace(small_vm(0, 0), unread_memory=UnreadMemory.INVENTORY),))
    assert with_lab_settings(unread, noted("Ask Anna")).vms[0].unread_memory is UnreadMemory.INVENTORY
    assert with_lab_settings(noted(""), unread).vms[0].unread_memory is None
