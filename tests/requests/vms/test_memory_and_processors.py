"""Which memory and processor settings can be changed when, and the messages if they can't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import Guest, MemorySettings, Scheduling
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, seen_with_compatibility
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record

VM = VmId(0)


def cluster_of(profile: str, state: VmState = VmState.RUNNING) -> Cluster:
    """One VM with dynamic memory on a platform."""
    minimum = 512 if PROFILES[profile].features.minimum_memory else 1024
    vm = dynamic_guest(minimum_mib=minimum, state=state)
    return Cluster(replace(memory_record([vm]), profile=PROFILES[profile]))


def said(cluster: Cluster, **changes: object) -> str:
    """Return the blockers of this change."""
    before = cluster.vms[VM].memory.settings
    found = blockers(SetMemory(VM, replace(before, **changes)).check(cluster))
    return " ".join(map(str, found))


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        (
            {"startup_bytes": 16 * MIB, "minimum_bytes": 16 * MIB},
            "can't be 16 MB. Windows Server 2019 supports 32 MB to",
        ),
        ({"minimum_bytes": 2 * GIB}, "can't be 2 GB because its startup memory is"),
        ({"maximum_bytes": 512 * MIB}, "can't be 512 MB because its startup memory is"),
        ({"buffer_percent": 4}, "buffer of VM00 must be between 5 and 2,000"),
        ({"weight": 10_001}, "weight of VM00 must be between 0 and 10,000"),
    ],
)
def test_values_out_of_range(changes: dict[str, object], sentence: str) -> None:
    assert sentence in said(cluster_of("2019", VmState.OFF), **changes)


def test_features_that_a_platform_lacks() -> None:
    assert "because Windows Server 2008 R2 doesn't support it" in said(cluster_of("2008 R2", VmState.OFF))
    sp1 = cluster_of("2008 R2 SP1", VmState.OFF)
    vm = next(iter(sp1.vms.values()))
    lower = SetMemory(vm.id, replace(vm.memory.settings, minimum_bytes=512 * MIB))
    (note,) = lower.check(sp1)
    assert (note.severity, "only through WMI" in note.message) == (Severity.WARNING, True)
    assert "Reservation of its memory to 512 MB" in lower.statements(sp1)
    assert not said(sp1, minimum_bytes=0, maximum_bytes=16 * GIB)


def test_changes_allowed_while_the_vm_runs() -> None:
    today, sp1 = cluster_of("2019"), cluster_of("2008 R2 SP1")
    for cluster in (today, sp1):
        assert not said(cluster, buffer_percent=50, weight=9000)
        assert "Can't change the memory type" in said(cluster, dynamic=False)
        assert "Can't change the startup memory" in said(today, startup_bytes=1026 * MIB)
    assert not said(today, maximum_bytes=16 * GIB, minimum_bytes=256 * MIB)
    assert "can only be decreased" in said(today, minimum_bytes=600 * MIB)
    assert "only increased" in said(today, maximum_bytes=4 * GIB)
    assert "Can't change the memory limits" in said(sp1, maximum_bytes=16 * GIB)


def test_guest_without_integration_components_gets_a_warning() -> None:
    cluster = cluster_of("2019", VmState.OFF)
    cluster.put(replace(cluster.vms[VM], guest=Guest(integration_components=False)))
    problems = SetMemory(VM, cluster.vms[VM].memory.settings).check(cluster)
    assert [problem.code for problem in problems] == ["no-integration-components"]
    assert not blockers(problems)


def test_powershell_commands() -> None:
    cluster = cluster_of("2019")
    settings = MemorySettings(GIB, 512 * MIB, 4 * GIB, dynamic=True, buffer_percent=30, weight=8000)
    get = f"Get-VM -Id '{cluster.vms[VM].guid}' -ComputerName 'NODE1'"
    memory = "Set-VMMemory -MaximumBytes 4096MB -Buffer 30 -Priority 80"
    assert SetMemory(VM, settings).statements(cluster) == f"{get} | {memory}", "only what differs"
    assert SetProcessors(VM, 3, Scheduling(200, 10, 50), compatibility=True).statements(cluster) == (
        f"{get} | Set-VMProcessor -Count 3 -RelativeWeight 200 -Reserve 10 -Maximum 50"
        " -CompatibilityForMigrationEnabled $true"
    )


# Processors


@pytest.mark.parametrize(
    ("request_", "sentence"),
    [
        (SetProcessors(VM, 5), "supports 1 to 4"),
        (SetProcessors(VM, 2, Scheduling(weight=0)), "between 1 and 10,000"),
        (SetProcessors(VM, 2, Scheduling(reserve_percent=60, limit_percent=50)), "the reserve can't exceed it"),
        (SetProcessors(VM, 3), "Can't change the number of virtual processors"),
        (SetProcessors(VM, 2, compatibility=True), "Can't change processor compatibility"),
        (SetProcessors(VmId(9), 2), "VM 9 wasn't found"),
        (ReplaceProcessors(NodeId(1), "z80", 1), "The processor 'z80' isn't in the list"),
        (ReplaceProcessors(NodeId(1), "xeon-e5540", 9), "1 to 8 sockets"),
        (ReplaceProcessors(NodeId(1), "opteron-270", 2), "no hardware virtualization"),
        (
            ReplaceProcessors(NodeId(1), "xeon-platinum-8592", 1),
            "128 logical processors, and Windows Server 2008 R2 SP1 supports up to 64",
        ),
        (ReplaceProcessors(NodeId(0), "xeon-e5540", 2), "because VM00 is running there"),
    ],
)
def test_processor_requests_that_are_refused(request_: SetProcessors | ReplaceProcessors, sentence: str) -> None:
    problems = blockers(request_.check(Cluster(small_record())))
    assert sentence in " ".join(map(str, problems))


def test_reserves_must_fit_the_node() -> None:
    half = Scheduling(reserve_percent=100)
    vms = [replace(small_vm(number, gigabytes=1), vcpus=4, scheduling=half) for number in range(4)]
    vms[3] = replace(vms[3], state=VmState.OFF, assigned_bytes=0)
    record = small_record(tuple(vms))
    nodes = tuple(
        replace(node, processor=replace(node.processor, sockets=1, cores_per_socket=7)) for node in record.nodes
    )
    problems = blockers(StartVm(VmId(3)).check(Cluster(replace(record, nodes=nodes))))
    assert "VM03 reserves 4 processors, but others have already reserved 12 of 14 on NODE1" in problems[0].message


def test_eight_to_one_and_with_windows_7_alone_twelve_to_one() -> None:
    desktop = Guest("Windows 7")
    vms = [replace(small_vm(number, gigabytes=1), vcpus=4, guest=desktop) for number in range(9)]
    vms[8] = replace(vms[8], state=VmState.OFF, assigned_bytes=0)
    record = small_record(tuple(vms))
    nodes = tuple(
        replace(node, processor=replace(node.processor, sockets=1, cores_per_socket=4, threads_per_core=1))
        for node in record.nodes
    )
    record = replace(record, nodes=nodes)
    assert not blockers(StartVm(VmId(8)).check(Cluster(record)))
    with_a_server = replace(record, vms=(replace(vms[0], guest=Guest()), *vms[1:]))
    problem = blockers(StartVm(VmId(8)).check(Cluster(with_a_server)))[0]
    assert (
        "would have 36 virtual processors on 4 logical processors. On Windows Server 2008 R2 SP1, the maximum is 32"
        in problem.message
    )
    elsewhere = replace(with_a_server, vms=(*with_a_server.vms[:8], replace(small_vm(8, 1, gigabytes=1), vcpus=4)))
    codes = [one.code for one in LiveMigrate(VmId(8), NodeId(0)).check(Cluster(elsewhere))]
    assert "too-many-vcpus" in codes


def test_the_catalogue_of_processors() -> None:
    models = list(PROCESSOR_MODELS.values())
    assert {model.vendor for model in models} == {"Intel", "AMD"}
    assert (min(model.year for model in models), max(model.year for model in models)) == (2005, 2025)
    for vendor in ("Intel", "AMD"):
        line = [model for model in models if model.vendor == vendor]
        assert [model.year for model in line] == sorted(model.year for model in line)
        slat = [model.slat for model in line]
        assert slat == sorted(slat), "once it was there it stayed"
    assert len({model.key for model in models}) == len(models)
    assert all(
        set(seen_with_compatibility(model.features)) == set(seen_with_compatibility(models[0].features))
        for model in models
    )
