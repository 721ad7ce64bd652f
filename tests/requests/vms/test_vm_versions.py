"""What a VM may have by its configuration version, and by what runs in it.

Facts: "Upgrade virtual machine version in Hyper-V", "Choose between standard or production checkpoints" and "What's new
in Hyper-V on Windows Server 2016" in Microsoft's documentation.
"""

from uuid import UUID

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.vm_settings import CheckpointType, Guest, IntegrationService, MemorySettings, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.core.problems import Problem, Severity
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.settings import SetCheckpointType, UpdateVmVersion
from hvgui.requests.vms.snapshots import TakeSnapshot, memory_to_keep
from tests.harness.clusters.small_cluster import small_record, small_vm

VM = VmId(0)


def cluster(profile: str, vm: VirtualMachine) -> Cluster:
    return Cluster(small_record((vm,), 2, PROFILES[profile]))


def vm_of(version: float = 0.0, state: VmState = VmState.OFF, system: str = "Windows Server 2019") -> VirtualMachine:
    return replace(small_vm(0, state=state), version=version, generation=2, guest=Guest(system))


def problems(profile: str, vm: VirtualMachine, request: Request) -> tuple[Problem, ...]:
    return request.check(cluster(profile, vm))


def codes(profile: str, vm: VirtualMachine, request: Request) -> list[str]:
    return [one.code for one in problems(profile, vm, request) if one.severity is Severity.BLOCKER]


@pytest.mark.parametrize(
    ("request_", "oldest"),
    [
        (SetProcessors(VM, 65), 8.0),
        (SetMemory(VM, MemorySettings(2 * TIB)), 8.0),
        (SetCheckpointType(VM, CheckpointType.PRODUCTION_ONLY), 6.2),
    ],
)
def test_older_configuration_versions_lack_newer_features(request_: Request, oldest: float) -> None:
    assert codes("2019", vm_of(oldest), request_) == []
    (problem,) = problems("2019", vm_of(5.0), request_)
    assert problem.code == "vm-version"
    assert f"needs configuration version {oldest:.1f}" in problem.message


@pytest.mark.parametrize(("version", "code"), [(8.0, ["vm-version"]), (8.3, []), (9.0, [])])
def test_the_ninth_network_adapter_needs_configuration_version_8_3(version: float, code: list[str]) -> None:
    adapters = tuple(NetworkAdapter("Network Adapter", f"00-15-5D-00-01-{number:02}", None) for number in range(8))
    assert codes("2019", replace(vm_of(version), adapters=adapters), AddAdapter(VM)) == code


@pytest.mark.parametrize(
    ("profile", "version", "system", "reason"),
    [
        ("2012 R2", 0.0, "Windows Server 2019", "because it is running"),
        ("2016", 0.0, "Windows Server 2016", ""),
        ("2016", 0.0, "Windows 10", ""),
        ("2016", 6.2, "Windows Server 2016", ""),
        ("2016", 5.0, "Windows Server 2016", "needs configuration version 6.2 or later, and it has 5.0"),
        ("2016", 0.0, "Windows Server 2012 R2", "because Windows Server 2012 R2 doesn't support that"),
    ],
)
def test_memory_of_a_running_vm_changes_or_says_why_not(profile: str, version: float, system: str, reason: str) -> None:
    vm = replace(vm_of(version, VmState.RUNNING, system), generation=1)
    found = problems(profile, vm, SetMemory(VM, MemorySettings(3 * GIB)))
    assert bool(found) is bool(reason)
    assert reason in "".join(map(str, found))


@pytest.mark.parametrize(
    ("profile", "generation", "reason"),
    [
        ("2012 R2", 2, "because it is running"),
        ("2016", 2, ""),
        ("2025", 2, ""),
        ("2016", 1, "because it's a generation 1 virtual machine"),
    ],
)
def test_adapters_are_hot_added_and_removed_in_generation_2(profile: str, generation: int, reason: str) -> None:
    vm = replace(vm_of(state=VmState.RUNNING), generation=generation)
    vm = replace(vm, adapters=(NetworkAdapter("Network Adapter", "00-15-5D-00-01-00", None),))
    for request in (AddAdapter(VM), RemoveAdapter(VM)):
        found = problems(profile, vm, request)
        assert bool(found) is bool(reason)
        assert reason in "".join(map(str, found))


@pytest.mark.parametrize(
    ("system", "generation", "code"),
    [
        ("Windows Server 2008 R2", 1, []),
        ("Windows Server 2008 R2", 2, ["generation"]),
        ("Windows 7", 2, ["generation"]),
        ("Windows Server 2012", 2, []),
        ("Linux", 2, []),
        ("", 2, []),
    ],
)
def test_generation_2_is_for_guests_that_start_with_uefi(system: str, generation: int, code: list[str]) -> None:
    wish = NewVm("NEW01", str(UUID(int=1)), NodeId(0), system=system, generation=generation, size_bytes=0)
    assert codes("2019", vm_of(), wish) == code


def test_legacy_adapters_are_for_generation_1() -> None:
    legacy = AddAdapter(VM, legacy=True)
    assert codes("2025", vm_of(), legacy) == ["generation"]
    assert codes("2025", replace(vm_of(), generation=1), legacy) == []


@pytest.mark.parametrize(
    ("profile", "version", "usual"),
    [
        ("2012 R2", 0.0, CheckpointType.STANDARD),
        ("2016", 0.0, CheckpointType.PRODUCTION),
        ("2016", 5.0, CheckpointType.STANDARD),
        ("2025", 0.0, CheckpointType.PRODUCTION),
    ],
)
def test_production_checkpoints_are_the_default_from_2016_on(
    profile: str, version: float, usual: CheckpointType
) -> None:
    vm = vm_of(version)
    assert checkpoint_type(cluster(profile, vm), vm) is usual


@pytest.mark.parametrize(
    ("kind", "can_prepare", "code", "holds_memory"),
    [
        (CheckpointType.DISABLED, True, ["checkpoints-disabled"], False),
        (CheckpointType.PRODUCTION, True, [], False),
        (CheckpointType.PRODUCTION, False, [], True),
        (CheckpointType.PRODUCTION_ONLY, True, [], False),
        (CheckpointType.PRODUCTION_ONLY, False, ["no-production"], True),
        (CheckpointType.STANDARD, True, [], True),
    ],
)
def test_each_checkpoint_type_behaves_as_documented(
    kind: CheckpointType, can_prepare: bool, code: list[str], holds_memory: bool
) -> None:
    """A production checkpoint that fails becomes a standard one, or none if only production ones are allowed."""
    off = () if can_prepare else (IntegrationService.BACKUP,)
    vm = replace(vm_of(state=VmState.RUNNING), checkpoints=kind, services_off=off)
    assert codes("2022", vm, TakeSnapshot(VM)) == code
    if kind is not CheckpointType.DISABLED:
        assert bool(memory_to_keep(vm, cluster("2022", vm))) is holds_memory


def test_domain_controllers_are_supported_with_production_checkpoints_only() -> None:
    vm = replace(vm_of(state=VmState.RUNNING), checkpoints=CheckpointType.STANDARD)
    vm = replace(vm, guest=replace(vm.guest, is_domain_controller=True))
    (problem,) = problems("2022", vm, TakeSnapshot(VM))
    assert (problem.code, problem.severity) == ("domain-controller", Severity.WARNING)
    assert problems("2012 R2", vm, TakeSnapshot(VM)) == ()
    production = replace(vm, checkpoints=CheckpointType.PRODUCTION)
    assert problems("2022", production, TakeSnapshot(VM)) == ()


def test_a_configuration_is_updated_while_the_vm_is_off() -> None:
    update = UpdateVmVersion(VM)
    assert codes("2022", vm_of(9.0), update) == []
    assert codes("2022", vm_of(), update) == ["newest-version"]
    assert codes("2008 R2", vm_of(), update) == ["no-versions"]
    assert codes("2022", vm_of(9.0, VmState.RUNNING), update) == ["vm-not-off"]


def test_a_configuration_is_updated_only_without_checkpoints_with_memory() -> None:
    """`Update-VMVersion` refuses virtual machines with a saved state, also that of a checkpoint."""
    vm = vm_of(9.0)
    for memory_bytes, found in ((0, []), (GIB, ["saved-memory"])):
        taken = Snapshot(1, "Before", 0, vm.disks, vm.vcpus, vm.memory, memory_bytes=memory_bytes)
        assert codes("2022", replace(vm, snapshots=(taken,)), UpdateVmVersion(VM)) == found


@pytest.mark.parametrize(
    ("name", "is_no_controller", "is_warned"), [("DC01", False, True), ("DC01", True, False), ("WEB01", False, False)]
)
def test_copy_of_what_may_be_a_domain_controller_has_a_warning(
    name: str, is_no_controller: bool, is_warned: bool
) -> None:
    vm = replace(vm_of(), name=name, guest=Guest(is_no_controller=is_no_controller))
    request = CloneVm(VM, "COPY", str(UUID(int=7)), generalised=True)
    assert ("copied-controller" in {problem.code for problem in problems("2022", vm, request)}) == is_warned
