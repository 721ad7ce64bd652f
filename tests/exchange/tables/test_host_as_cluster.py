"""A standalone host's VMs on two such servers: they migrate and fail over, and what wasn't read stays unknown."""

from collections.abc import Callable
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables.host_as_cluster import HostAsCluster, host_as_cluster
from hvgui.requests.verdicts.assessment import assess
from hvgui.simulation import Lab
from tests.harness.inventories.one_host import desktop, half_read, host_record, server

Json = dict[str, Any]


def _with_vms(inventory: Json, count: int) -> Json:
    return inventory | {"vms": inventory["vms"][:count]}


def _with_large_stopped_vms() -> Json:
    """TEST1 fits no node, and each of its two copies would take the room of those that run."""
    inventory = desktop()
    stopped = inventory["vms"].pop()
    for row, size_gib in enumerate((48, 30, 30)):
        memory = {"MemoryStartup": size_gib * GIB, "MemoryMaximum": size_gib * GIB}
        names = {"Name": f"TEST{row + 1}", "Id": f"00000000-0000-0000-0000-00000000000{row + 1}"}
        inventory["vms"].append(stopped | memory | names | {"HardDrives": []})
    return inventory


def _with_fixed_disks() -> Json:
    inventory = server()
    for vm in inventory["vms"]:
        for drive in vm["HardDrives"]:
            drive |= {"VhdType": "Fixed", "FileSize": drive["Size"]}
    return _with_vms(inventory, 2)


HOSTS: dict[str, Callable[[], Json]] = {
    "desktop": desktop,
    "server": server,
    "one VM": lambda: _with_vms(server(), 1),
    "too large": _with_large_stopped_vms,
    "fixed disks": _with_fixed_disks,
    "half read": lambda: half_read(desktop()),
}


def _tried(inventory: Json) -> HostAsCluster:
    return host_as_cluster(Cluster(host_record(inventory)))


def _ratings(tried: HostAsCluster) -> list[Rating]:
    return [remark.rating for remark in tried.remarks if remark.rating is not Rating.IN_PROGRESS]


@pytest.mark.slow(but=["desktop"])
@pytest.mark.parametrize("name", HOSTS)
def test_vms_keep_their_memory_and_migrate_and_fail_over(name: str) -> None:
    host = host_record(HOSTS[name]())
    tried = host_as_cluster(Cluster(host))
    cluster = Cluster(tried.record)
    assert not cluster.is_standalone
    assert [node.memory_bytes for node in cluster.nodes.values()] == [host.nodes[0].memory_bytes] * 2
    for vm in host.vms:
        copy = cluster.vms[tried.vms[vm.id]]
        assert (copy.name, copy.state, copy.vcpus) == (vm.name, vm.state, vm.vcpus)
        assert (copy.memory, copy.assigned_bytes, copy.load) == (vm.memory, vm.assigned_bytes, vm.load)
        assert copy.guid != vm.guid

    running = [vm.name for vm in host.vms if vm.is_running]
    lab = Lab(tried.record)
    for vm in cluster.vms.values():
        if vm.is_running and vm.owner == 1:
            lab.live_migrate(vm.name, "NODE1")
    lab.run_until_idle()
    assert {vm.name: vm.owner for vm in lab.world.cluster.vms.values() if vm.is_running} == dict.fromkeys(running, 0)
    lab.crash("NODE1")
    lab.run(minutes=15)
    assert {vm.name: vm.owner for vm in lab.world.cluster.vms.values() if vm.is_running} == dict.fromkeys(running, 1)


@pytest.mark.parametrize(
    ("build", "version", "release"), [(19045, "9.2", "2022"), (22631, "11.0", "2025"), (26100, "12.0", "2025")]
)
def test_desktop_becomes_a_server_that_runs_its_vms(build: int, version: str, release: str) -> None:
    record = _tried(desktop(build, version)).record
    assert (record.profile.name, record.profile.is_desktop) == (release, False)
    assert record.nodes[0].root_reserve_bytes < 2 * GIB, "the desktop's other programs stay behind"


def test_server_keeps_its_measured_reserve_and_has_no_warning() -> None:
    tried = _tried(server())
    assert tried.record.nodes[0].root_reserve_bytes == host_record().nodes[0].root_reserve_bytes
    assert _ratings(tried) == []
    assert assess(Cluster(tried.record)).n_minus_1 == "yes"


def test_stopped_vms_that_dont_fit_get_warnings() -> None:
    alone, together = (remark.text for remark in _tried(_with_large_stopped_vms()).remarks[:2])
    assert alone == "TEST1 can't start, because a node has only 30.7 GB for VMs."
    assert together.endswith("After a failure, one node has 30.7 GB.")


def test_host_without_vms_is_refused() -> None:
    with pytest.raises(ValueError, match="MILL-HV1 has no virtual machines"):
        _tried(_with_vms(server(), 0))


def _without_vm_memory(inventory: Json) -> None:
    for key in [key for key in inventory["vms"][0] if key.startswith("Memory")]:
        del inventory["vms"][0][key]


def _without_host_memory(inventory: Json) -> None:
    host = inventory["hosts"][0]
    host["VMHost"].pop("MemoryCapacity", None)
    host["ComputerSystem"].pop("TotalPhysicalMemory", None)
    host["OperatingSystem"].pop("TotalVisibleMemorySize", None)
    del host["NumaNodes"]


def _without_some_vms(inventory: Json) -> None:
    inventory["problems"].append({"where": "MILL-HV1: Get-VM", "message": "The query timed out."})


@pytest.mark.parametrize(
    ("withhold", "topic"),
    [(_without_vm_memory, Topic.VM_MEMORY), (_without_host_memory, Topic.NODE_MEMORY), (_without_some_vms, Topic.VMS)],
)
def test_unread_fact_of_the_host_keeps_the_lab_from_a_yes(withhold: Callable[[Json], None], topic: Topic) -> None:
    inventory = server()
    withhold(inventory)
    tried = _tried(inventory)
    cluster = Cluster(tried.record)
    assert [gap.topic for gap in open_gaps(cluster)].count(topic) == 1
    assert Rating.UNKNOWN in _ratings(tried)
    assert assess(cluster).n_minus_1 != "yes"


@pytest.mark.parametrize(("kind", "base_gib", "merged_gib"), [("Dynamic", 60, 72), ("Fixed", 127, 127)])
def test_checkpoint_is_merged_into_its_base_disk(kind: str, base_gib: int, merged_gib: int) -> None:
    inventory = _with_vms(desktop(), 1)
    (vm,) = inventory["vms"]
    base = vm["HardDrives"][0] | {"VhdType": kind, "FileSize": base_gib * GIB}
    child = {"Path": base["Path"].replace(".vhdx", "_1.avhdx"), "ParentPath": base["Path"]}
    vm["HardDrives"] = [base | child | {"VhdType": "Differencing", "FileSize": 12 * GIB}]
    vm["ParentSnapshotId"] = "2fb4bc51-2517-40da-8147-db37d8042a19"
    vm["Checkpoints"] = [{"Name": "Before", "Id": vm["ParentSnapshotId"], "State": "Off", "HardDrives": [base]}]
    (disk,) = _tried(inventory).record.vms[0].disks
    assert (disk.kind.name, disk.file_bytes // GIB) == (kind.upper(), merged_gib)


@pytest.mark.parametrize(("cores", "logical"), [(12, 20), (10, 12), (24, 32), (8, 16), (8, 8)])
def test_cores_and_logical_processors_stay_as_they_were_read(cores: int, logical: int) -> None:
    inventory = desktop()
    inventory["hosts"][0]["Processors"][0] |= {"NumberOfCores": cores, "NumberOfLogicalProcessors": logical}
    inventory["hosts"][0]["VMHost"]["LogicalProcessorCount"] = logical
    nodes = (*host_record(inventory).nodes, *_tried(inventory).record.nodes)
    assert {(node.processor.cores_per_socket, node.processor.logical) for node in nodes} == {(cores, logical)}
