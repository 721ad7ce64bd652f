"""A fault that only the real cluster has is named wherever it can spoil what the lab shows."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.gui.model.labels.vms import vm_status
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.health.check import check_health
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import Severity
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.verdicts.node_statements import quorum_statement
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.less_knowledge import OMISSIONS

_GUID = "00000000-0000-0000-0000-0000000000aa"


def _codes(cluster, source: int, to: int) -> set[str]:
    request = LiveMigrate(min(cluster.vms_on(NodeId(source))), NodeId(to))
    return {problem.code for problem in request.check(cluster)}


@pytest.mark.slow(but=["420-True"])
@pytest.mark.parametrize(("seconds", "is_fault"), [(90, False), (420, True)])
def test_wrong_clock_is_named_in_migrations_stars_and_the_night(seconds: int, is_fault: bool, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    for host, offset in zip(inventory["hosts"], (0, seconds, 0), strict=True):
        host["ClockOffsetSeconds"] = offset
    for group in inventory["groups"]:
        group["Priority"] = 3000  # A drain saves VMs of low priority.
    lab = lab_of(inventory, tmp_path)
    cluster = lab.world.cluster
    assert ["clock" in _codes(cluster, *ends) for ends in ((0, 1), (1, 2), (0, 2))] == [is_fault, is_fault, False]
    stars = {target.node: target.stars for target in rate_targets(cluster, min(cluster.vms_on(NodeId(0))))}
    assert (stars[1] < 1) is is_fault
    (card,) = (card for card in check_health(lab.world).cards if card.key == "patch-night")
    assert card.rating is (Rating.WARNING if is_fault else Rating.GOOD)
    assert card.answer == ("Fix the faults first" if is_fault else "No VM is interrupted")


def test_migration_of_a_vm_that_was_not_read_says_so(tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    inventory["vms"] = [vm for vm in inventory["vms"] if vm["ComputerName"] != "N2"]
    cluster = lab_of(inventory, tmp_path).world.cluster
    assert ["not-read" in _codes(cluster, source, 2) for source in (0, 1)] == [False, True]


def test_migration_and_new_disk_of_a_vm_whose_disks_were_not_read_say_so(tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    for vm in inventory["vms"]:
        if vm["ComputerName"] == "N2":
            del vm["HardDrives"]
    cluster = lab_of(inventory, tmp_path).world.cluster
    assert ["not-read" in _codes(cluster, source, 2) for source in (0, 1)] == [False, True]

    def is_doubted(vm) -> bool:
        disk = NewDisk(DiskKind.DYNAMIC, "new", 2**30, min(cluster.volumes))
        return "not-read" in {problem.code for problem in AddDisks(vm.id, (disk,)).check(cluster)}

    read, unread = (cluster.vms[min(cluster.vms_on(NodeId(node)))] for node in (0, 1))
    assert (is_doubted(read), is_doubted(unread)) == (False, True)
    cluster.put(replace(read, disks=()))
    assert not is_doubted(read), "Its disks were removed in the lab."


@pytest.mark.slow
def test_failed_witness_is_named_although_four_nodes_have_a_vote_to_spare(tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=4, flaws=())
    inventory["quorum"]["State"] = "Failed"
    lab = lab_of(inventory, tmp_path)
    assert quorum_statement(lab.world.cluster).rating is Rating.WARNING
    findings = lab.plan_maintenance(seeds=1).findings
    assert any("witness has failed" in finding.text for finding in findings)


@pytest.mark.parametrize("cut", ["without the state of one VM", "without the memory of one VM"])
def test_node_with_a_vm_of_unknown_size_is_no_safe_destination(cut: str, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    assert "not-read" not in _codes(lab_of(inventory, tmp_path).world.cluster, 1, 0)
    inventory["vms"][0]["MemoryStartup"] = 40 * 2**30
    OMISSIONS[cut](inventory)
    cluster = lab_of(inventory, tmp_path).world.cluster
    assert ["not-read" in _codes(cluster, 1, to) for to in (0, 2)] == [True, False]
    vm = min(cluster.vms_on(NodeId(1)))
    for kind in (QuickMigrate, MoveVm):
        assert kind(vm, NodeId(0)).check(cluster) == LiveMigrate(vm, NodeId(0)).check(cluster)
    best, last = rate_targets(cluster, vm)
    assert (best.node, last.stars < 1, len(last.problems)) == (2, True, 1)


def test_vm_without_a_state_is_only_assumed_to_be_off(tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    OMISSIONS["without the state of one VM"](inventory)
    cluster = lab_of(inventory, tmp_path).world.cluster
    disk = NewDisk(DiskKind.DYNAMIC, "new", 2**30, min(cluster.volumes))
    doubted = [vm_status(cluster, vm) for vm in cluster.vms.values() if AddDisks(vm.id, (disk,)).check(cluster)]
    assert doubted == ["Off (assumed)"]
    (vm,) = (vm for vm in cluster.vms.values() if not vm.assigned_bytes)
    assert [problem.code for problem in MoveVm(vm.id, NodeId((vm.owner + 1) % 3)).check(cluster)] == ["not-read"]


@pytest.mark.parametrize("is_read", [True, False])
def test_every_way_to_start_a_vm_doubts_a_node_whose_memory_was_not_read(is_read: bool, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    if not is_read:
        OMISSIONS["without the memory of one node"](inventory)
    cluster, last = lab_of(inventory, tmp_path).world.cluster, NodeId(2)
    there, elsewhere = (min(cluster.vms_on(NodeId(node))) for node in (last, 0))
    for vm in (there, elsewhere):
        cluster.put(replace(cluster.vms[vm], state=VmState.OFF, assigned_bytes=0))
    copy = CloneVm(elsewhere, "Copy", _GUID, to=last, generalised=True, then_start=True)
    created = NewVm("New", _GUID, last, volume=VolumeId(0), then_start=True)
    new = (copy, ImportVm(cloned(cluster, copy), then_start=True), created)
    with_choice = (*new, MoveVm(elsewhere, last, then_start=True))
    for request in (StartVm(there), *with_choice):
        assert [problem.code for problem in request.check(cluster)] == ["not-read"] * (not is_read), request
    for request in (StartVm(elsewhere), *(replace(request, then_start=False) for request in with_choice)):
        assert request.check(cluster) == (), request


@pytest.mark.parametrize(
    ("cut", "words"),
    [
        ("without the state of one VM", "specify the state of"),
        ("without the memory of one VM", "specify the memory of"),
    ],
)
def test_start_says_once_what_is_assumed_about_its_vm(cut: str, words: str, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    OMISSIONS[cut](inventory)
    cluster = lab_of(inventory, tmp_path).world.cluster
    vm = cluster.vms[min(cluster.vms_on(NodeId(0)))]
    cluster.put(replace(vm, state=VmState.OFF, assigned_bytes=0))
    (problem,) = StartVm(vm.id).check(cluster)
    assert (problem.severity, words in problem.message) == (Severity.WARNING, True)


@pytest.mark.parametrize(("node", "rating"), [(0, Rating.GOOD), (2, Rating.UNKNOWN)])
def test_forecast_of_a_start_is_only_good_on_a_node_that_was_read(node: int, rating: Rating, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    OMISSIONS["without the memory of one node"](inventory)
    lab = lab_of(inventory, tmp_path)
    vm = lab.world.cluster.vms[min(lab.world.cluster.vms_on(NodeId(node)))]
    lab.turn_off(vm.name)
    lab.run(seconds=10)
    assert forecast(lab.world, StartVm(vm.id)).brief.rating is rating
