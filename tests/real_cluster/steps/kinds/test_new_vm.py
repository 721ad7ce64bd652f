"""New VM as a real step: its script on the mocks, stopped at each command, and what hvgui then says and offers."""

import contextlib
import json

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.kinds.creating import list_missing_parts
from hvgui.real_cluster.steps.kinds.importing import find_new_vm
from hvgui.real_cluster.steps.outcome.step_list import steps_of_recording
from hvgui.real_cluster.steps.step_process import ScriptResult, script_result
from hvgui.real_cluster.steps.unfinished_vms import UnfinishedVm, find_unfinished_vm
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import RenameVm, SetDvdDrive
from tests.harness.inventories.one_host import host_record, server
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.carried_cluster import CarriedCluster, twin_record
from tests.harness.real_cluster.stepped_source import SteppedSource

NAME = "O'Ne\u2019il [1] $(x); \u6771\u4eac"
GUID = "11111111-2222-3333-4444-555555555555"
ISO = "\\\\files\\iso\\Stra\u00dfe 'x' [2].iso"
COMMANDS = (
    *("New-VHD", "New-VM", "Set-VMNetworkAdapterVlan", "Add-VMDvdDrive", "Set-VMProcessor", "Set-VMMemory"),
    *("Set-VM", "Set-VMFirmware", *["Enable-VMIntegrationService"] * 5, "Add-ClusterVirtualMachineRole"),
)
ALL_PARTS = ["its VLAN", "its ISO file", "its processor settings", "its memory settings", "its role in the cluster"]
needs_powershell = pytest.mark.skipif(not PWSH, reason=WHY_NOT)


def wish(cluster: Cluster, **changes) -> NewVm:
    request = NewVm(NAME, GUID, next(iter(cluster.nodes)), 2 * GIB, vcpus=2, generation=2, size_bytes=10 * GIB)
    place = {"folder": "D:\\VMs"} if cluster.is_standalone else {"volume": next(iter(cluster.volumes))}
    request = replace(request, switch=every_switch(cluster)[0].name, vlan=12, iso=ISO, **place)
    return replace(request, **{"dynamic_memory": True, "processor_compatibility": True, **changes})


class MockedWindows:
    """A sender that runs a step's script on the mocks, and gives the simulation the VM that this has left."""

    def __init__(self, simulated: SimulatedCluster, mocks: MockCluster, quirks: dict) -> None:
        self.simulated, self.mocks, self.quirks = simulated, mocks, quirks
        self.vms, self.files, self.commands = [], [], []

    def send(self, proposal, _record, on_result) -> None:
        request = proposal.request
        if not isinstance(request, NewVm):
            assert self.simulated.apply(replace(request, vm=self.simulated_vm.id)).accepted
            on_result(script_result("hvgui-step sending\nhvgui-step finished \n", 0))
            return
        cluster = self.simulated.world.cluster
        before = state_of(cluster) | {"runsOn": self.quirks.get("ownHost", "PC")}
        before["files"]["shared"][ISO] = "disc"
        self.mocks.begin(before, proposal.script, cluster.profile.name, **self.quirks)
        self.run_script(on_result)
        for vm in self.vms:
            self._copy_to_simulation(request, vm)

    def run_script(self, on_result) -> None:
        ran = self.mocks.run(as_file=True, SendBy=2**60)
        self.commands += ran.commands
        after = self.mocks.state()
        assert not after["harm"], after["harm"]
        self.vms = [vm for vm in after["vms"] if vm["Name"] == NAME]
        self.files = [path for store in after["files"].values() for path in store if NAME in path]
        on_result(script_result(ran.said + "\n", 1))

    @property
    def simulated_vm(self):
        return next(vm for vm in self.simulated.world.cluster.vms.values() if vm.name == NAME)

    def _copy_to_simulation(self, request: NewVm, vm: dict) -> None:
        processor = vm["processor"]
        made = replace(
            wish(self.simulated.world.cluster),
            vlan=vm["adapters"][0]["vlan"],
            iso=ISO if ISO in str(vm["dvds"]).replace("\\\\", "\\") else "",
            vcpus=processor["Count"],
            processor_compatibility=processor["CompatibilityForMigrationEnabled"],
            dynamic_memory=vm["memory"]["DynamicMemoryEnabled"],
            size_bytes=request.size_bytes,
        )
        assert self.simulated.apply(made).accepted
        self.simulated.advance(1)
        self.simulated.world.cluster.put(replace(self.simulated_vm, highly_available=bool(vm["role"])))

    def find(self, step_id, _on_result) -> None:
        raise AssertionError(f"No earlier run has sent {step_id}.")

    def close(self) -> None:
        """Nothing is running."""


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("new vm"))) as cluster:
        yield cluster


@pytest.fixture
def connect(tmp_path):
    opened = []

    def connect(record, mocks=None, **quirks):
        simulated = SimulatedCluster(record)
        windows = mocks and MockedWindows(simulated, mocks, quirks)
        carried = CarriedCluster(tmp_path / f"{len(opened)}.hvrec", SteppedSource(simulated), windows)
        opened.append(carried)
        carried.windows = windows
        carried.gate.allow(carried.session.name)
        carried.read(2)
        return carried

    yield connect
    for carried in opened:
        carried.session.close()


def create(carried: CarriedCluster, **changes):
    carried.send(carried.prepare(wish(carried.cluster, **changes), {}))
    step = carried.settle()
    carried.read(3)
    return step


@pytest.mark.slow
def test_vm_on_the_image_of_the_practice_cluster_is_created_off(connect):
    carried = connect(practice_record())
    (image,) = carried.cluster.detached_disks.values()

    step = create(carried, image=image.disk.path, generation=1, iso="")

    vm = next(vm for vm in carried.cluster.vms.values() if vm.name == NAME)
    assert step.state is RealStepState.DONE
    assert (vm.state, vm.disks[0].parent, vm.adapters[0].vlan) == (VmState.OFF, image.disk.path, 12)
    assert (vm.processor_compatibility, vm.highly_available) == (True, True)
    with pytest.raises(LabError, match="already"):
        carried.prepare(wish(carried.cluster, guid=GUID.replace("1", "7")), {})


@pytest.mark.slow
def test_no_command_after_new_vm_finds_the_vm_by_its_name(connect):
    carried = connect(twin_record())
    proposal = carried.prepare(wish(carried.cluster), {})
    lines = [code_of(line) for line in (*proposal.step.run, *proposal.step.after)]
    lookups = [line for line in lines if "Get-VM " in line or "Add-ClusterVirtualMachineRole" in line]
    assert len(lookups) == 5
    assert all("Id $created.Id" in line or "-Id $script:createdId" in line for line in lookups)
    assert "-BootOrder (@($vm | Get-VMDvdDrive) + " in "\n".join(proposal.step.run)


def test_vm_of_the_same_name_is_not_the_new_one_when_its_disk_is_elsewhere(connect):
    carried = connect(twin_record())
    request = wish(carried.cluster)
    goal = carried.prepare(request, {}).goal
    new = new_machine(carried.cluster, request)
    namesake = replace(new, disks=(replace(new.disks[0], path="E:\\Other\\disk.vhdx"),))
    assert find_new_vm(goal, [namesake, new]) is new


@pytest.mark.slow
def test_processor_settings_are_missing_when_only_compatibility_is(connect):
    carried = connect(twin_record())
    request = wish(carried.cluster, vcpus=1)
    goal = carried.prepare(request, {}).goal
    vm = new_machine(carried.cluster, replace(request, processor_compatibility=False))
    assert [part.name for part in list_missing_parts(goal, vm)] == ["its processor settings"]


@pytest.mark.parametrize("generation", [1, 2])
def test_advice_names_secure_boot_only_when_the_generation_has_it(generation):
    cluster = Cluster(twin_record())
    vm = new_machine(cluster, wish(cluster, generation=generation))
    advice = UnfinishedVm(vm, (), may_lack_more=True).advice
    assert "boot order" in advice
    assert ("Secure Boot" in advice) == (generation == 2)


@pytest.mark.parametrize("changes", [{"then_start": True}, {"size_bytes": 0}])
def test_vm_that_starts_or_has_no_disk_stays_a_runbook(changes):
    cluster = Cluster(twin_record())
    assert [problem.code for problem in objections(wish(cluster, **changes), cluster)] == ["runbook-only"]


@needs_powershell
@pytest.mark.slow
def test_script_makes_the_vm_and_never_a_second_one(connect, mocks):
    carried = connect(twin_record(), mocks)
    assert create(carried).state is RealStepState.DONE
    assert tuple(carried.windows.commands) == COMMANDS
    results = []
    carried.windows.run_script(results.append)
    assert (results[0].end.value, len(carried.windows.vms), tuple(carried.windows.commands)) == ("refused", 1, COMMANDS)


@needs_powershell
@pytest.mark.slow
def test_second_try_sends_nothing_when_the_first_has_left_its_disk(connect, mocks):
    carried = connect(twin_record(), mocks, fails="New-VM")
    assert create(carried).state is RealStepState.FAILED
    results = []
    carried.windows.run_script(results.append)
    assert (results[0].end.value, carried.windows.commands) == ("refused", ["New-VHD", "New-VM"])


STOPS = {
    **{f"{command} fails": {"fails": command} for command in dict.fromkeys(COMMANDS)},
    # A cut in one command is also one after the command before it.
    **{f"cut in command {number}": {"cutAt": number} for number in range(len(COMMANDS) + 1)},
    **{f"killed after command {number}": {"interruptAt": number} for number in range(1, len(COMMANDS) + 1)},
}


@needs_powershell
@pytest.mark.slow
@pytest.mark.parametrize("stop", STOPS)
def test_report_of_a_stopped_script_agrees_with_the_mock_and_its_offer_finishes_the_vm(connect, mocks, stop):
    carried = connect(twin_record(), mocks, **STOPS[stop])
    windows = carried.windows
    step = create(carried)
    has_all = bool(windows.vms) and bool(windows.vms[0]["role"])
    unfinished = find_unfinished_vm(step, carried.cluster)

    assert not [command for command in windows.commands if command.startswith("Remove")]
    assert (step.state is RealStepState.DONE) == has_all, step.result
    if has_all:
        return
    assert step.state is RealStepState.FAILED
    assert (step.end.cause is StepCause.NOT_SENT) == (not windows.commands)
    if "fails" in STOPS[stop]:
        assert ("Left behind: The VM" in step.result) == bool(windows.vms)
        assert ("Left behind: The file" in step.result) == bool(windows.files)
    assert all(path in step.result for path in windows.files if path.endswith(".vhdx"))
    assert (unfinished is not None) == bool(windows.vms)
    if unfinished is None:
        return
    done_count = len(windows.commands) - ("fails" in STOPS[stop])
    missing = ALL_PARTS[min(done_count - 2, len(ALL_PARTS) - 1) :]
    assert [part.name for part in unfinished.missing] == missing
    # Only an error of the last command proves that the boot order was set.
    assert ("boot order" in unfinished.advice) == (stop != f"{COMMANDS[-1]} fails")

    carried.send(carried.prepare(unfinished.requests, {}))
    assert carried.finish().state is RealStepState.DONE
    carried.read(2)
    vm = windows.simulated_vm
    assert (vm.adapters[0].vlan, vm.dvd.path, vm.vcpus, vm.highly_available) == (12, ISO, 2, True)
    assert vm.memory.settings == MemorySettings(2 * GIB, GIB // 2, 4 * GIB, dynamic=True)
    assert not carried.gate.steps[0].has_open_failure


@needs_powershell
@pytest.mark.slow
@pytest.mark.parametrize(
    ("quirks", "state"),
    [
        ({}, RealStepState.DONE),
        ({"fails": "Set-VMFirmware"}, RealStepState.FAILED),
        ({"interruptAt": COMMANDS.index("Set-VMFirmware")}, RealStepState.UNKNOWN),
    ],
)
def test_on_a_host_no_poll_stands_in_for_the_script_because_none_shows_the_boot_order(connect, mocks, quirks, state):
    host = host_record(json.loads(json.dumps(server()).replace("millbrook.example", "site.invalid")))
    carried = connect(host, mocks, ownHost=host.nodes[0].name, **quirks)
    step = create(carried)
    assert len(carried.windows.vms) == 1, step.result
    assert step.state is state, step.result


# Finish only finishes


@pytest.fixture
def half_made(connect, monkeypatch):
    """Return a cluster in which New VM has failed after the VLAN, so that its VM lacks its ISO file and its role."""
    carried = connect(twin_record())

    def fail_halfway(proposal, _record, on_result):
        monkeypatch.undo()
        create_without_role(carried, replace(proposal.request, iso=""))
        on_result(ScriptResult(ScriptEnd.ERROR, "Access is denied."))

    monkeypatch.setattr(carried.gate._sender, "send", fail_halfway)
    create(carried)
    assert list_offered(carried) == [SetDvdDrive, MakeHighlyAvailable]
    return carried


def create_without_role(carried, request):
    assert carried.simulated.apply(request).accepted
    carried.simulated.advance(1)
    carried.simulated.world.cluster.put(replace(newest_vm(carried), highly_available=False))


def newest_vm(carried):
    cluster = carried.simulated.world.cluster
    return cluster.vms[cluster.last_vm_id]


def work_on(carried, *requests):
    for request in requests:
        assert carried.simulated.apply(request).accepted
        carried.source.read_fully()
        carried.read(2)


def list_offered(carried):
    unfinished = find_unfinished_vm(carried.gate.steps[0], carried.cluster)
    return None if unfinished is None else [type(request) for request in unfinished.requests]


@pytest.mark.slow
def test_finish_leaves_alone_what_was_changed_since_and_then_closes_the_failure(half_made):
    vm = newest_vm(half_made).id
    work_on(half_made, SetAdapter(vm, vlan=0), SetMemory(vm, MemorySettings(3 * GIB)), RenameVm(vm, "Other"))
    assert list_offered(half_made) == [SetDvdDrive, MakeHighlyAvailable]
    work_on(half_made, SetDvdDrive(vm, ISO), SetDvdDrive(vm, ""))
    assert list_offered(half_made) == [MakeHighlyAvailable]
    assert steps_of_recording(half_made.session.past.steps())[0].end == half_made.gate.steps[0].end
    work_on(half_made, MakeHighlyAvailable(vm))
    assert not half_made.gate.steps[0].has_open_failure


@pytest.mark.slow
def test_finish_is_not_offered_for_a_later_vm_of_the_same_name(half_made):
    work_on(half_made, DeleteVm(newest_vm(half_made).id, delete_files=True))
    create_without_role(half_made, replace(wish(half_made.cluster), guid=f"abcdef00{GUID[8:]}"))
    half_made.source.read_fully()
    half_made.read(2)
    assert list_offered(half_made) is None
