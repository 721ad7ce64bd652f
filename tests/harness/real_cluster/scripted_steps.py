"""Sends steps to scripts that change a simulation, so that readings show what the scripts did, and not what was meant.

    sender = ScriptedSender(source, RealStepScript(mock_cluster))
    gate = ChangeGate(session, sender)

`RealStepScript` runs the step's own script in PowerShell 7, on mocks that are in the state of the simulation. What
has changed there is then asked of the simulation. `ImitatedStepScript` needs no process, for tests with many steps.
A script begins with the next reading, and ends when the simulation has done its work, as the real commands do.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.real_cluster.following.stable_ids import with_ids_of
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.step_process import OnResult, ScriptEnd, ScriptResult, script_result
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode, drained_vms
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import State, state_of, vm_state
from tests.harness.real_cluster.stepped_source import SteppedSource

SENDING = "hvgui-step sending\n"
NO_CONNECTION = "The RPC server is unavailable."
_EXPORTED_NAME, _EXPORTED_ID = "Model", "99999999-8888-7777-6666-555555555555"


class Break(NamedTuple):
    """Where a script is stopped."""

    changes: int
    """How many of its changing commands take effect."""
    is_killed: bool
    """False: the connection is cut, so the last of them and all later commands fail."""


class Ran(NamedTuple):
    """What a script has written, and what it has changed."""

    output: str
    requests: list[Request]


class StepScript(Protocol):
    """Runs a step at once."""

    def run(self, proposal: StepProposal, meant: Request, cluster: Cluster, stop: Break | None) -> Ran:
        """`meant` is the proposal's request with the IDs of the simulation's `cluster`."""


class ImitatedStepScript:
    """Finds its VM as PowerShell would: by the ID in the commands, or else the first one with the name."""

    def run(self, proposal: StepProposal, meant: Request, cluster: Cluster, stop: Break | None) -> Ran:
        """See StepScript."""
        if stop == Break(0, is_killed=False):
            return Ran(f"hvgui-step refused {NO_CONNECTION}\n", [])
        stages = self._stages(proposal.commands, meant, cluster)
        if problems := blockers(stages[-1].check(cluster)):
            return Ran(f"{SENDING}hvgui-step error {problems[0].code}\n", [])
        if stop is None or stop.changes > len(stages):
            return Ran(f"{SENDING}hvgui-step finished \n", stages[-1:])
        reached = [None, *stages][stop.changes]
        end = "" if stop.is_killed else f"hvgui-step error {NO_CONNECTION}\n"
        return Ran(SENDING + end, [] if reached is None else [reached])

    def _stages(self, commands: str, meant: Request, cluster: Cluster) -> list[Any]:
        """Return what has been done after each changing command."""
        if isinstance(meant, ImportVm):
            alone = replace(meant.machine, highly_available=False)
            return [None, ImportVm(alone), ImportVm(meant.machine), meant]
        if isinstance(meant, DrainNode | ResumeNode):
            return [meant]
        by_id = [vm for vm in cluster.vms.values() if vm.guid.lower() in commands.lower()]
        vm = (by_id or [vm for vm in cluster.vms.values() if vm.name.replace("'", "''") in commands])[0]
        if isinstance(meant, CancelMigration):
            return [CancelMigration(-1 if vm.task is None else vm.task)]
        return [*[None] * isinstance(meant, AddDisks), replace(meant, vm=vm.id)]


class RealStepScript:
    """The step's own script in PowerShell. `quirks` are those of mock_cluster.ps1."""

    def __init__(self, mocks: MockCluster) -> None:
        self._mocks = mocks
        self.quirks: dict[str, Any] = {}
        self.send_by_ms = 2**60
        self.commands: list[str] = []
        """The changing commands that the mocks have got."""

    def run(self, proposal: StepProposal, meant: Request, cluster: Cluster, stop: Break | None) -> Ran:
        """See StepScript."""
        if stop == Break(0, is_killed=True):
            return Ran(SENDING, [])
        before = state_of(cluster)
        for vm, state in zip(cluster.vms.values(), before["vms"], strict=True):
            state["isMoving"] = vm.task is not None and cluster.tasks[vm.task].kind is TaskKind.LIVE_MIGRATION
        if isinstance(meant, ImportVm):
            add_export(before, proposal.script, cluster, meant)
        quirks = {"freeMegabytes": min(cluster.free_bytes().values()) >> 20} | self.quirks
        quirks |= {} if stop is None else {"interruptAt" if stop.is_killed else "cutAt": stop.changes}
        self._mocks.begin(before, proposal.script, cluster.profile.name, **quirks)
        away = [cluster.vms[vm].guid for node in cluster.nodes for vm in drained_vms(cluster, node)]
        self._mocks.do("$global:Drained = $Real.vms.Where({ $question.given -contains $_.Id })", away)
        ran = self._mocks.run(as_file=True, SendBy=self.send_by_ms)
        self.commands += ran.commands
        after = self._mocks.state()
        assert not after["harm"], after["harm"]
        return Ran(ran.said + "\n", list(_requests_between(before, after, cluster, meant)))


def add_export(state: State, script: str, cluster: Cluster, request: ImportVm) -> None:
    """Put an export into the folder that the script names."""
    literal = re.search(r"(?m)^ *\$ExportFolder = '(.*)'$", script)
    assert literal is not None
    folder = re.sub("(['\u2018-\u201b])\\1", r"\1", literal[1])
    guid = request.export.guid or _EXPORTED_ID
    exported = vm_state(cluster, replace(request.machine, name=_EXPORTED_NAME, guid=guid))
    state["files"]["shared"][f"{folder}\\Virtual Machines\\{guid}.vmcx"] = exported
    for name in (*request.incoming(cluster).unseen_disks, *(file_name_of(disk.path) for disk in request.machine.disks)):
        state["files"]["shared"][f"{folder}\\Virtual Hard Disks\\{name}"] = "disk"


def _requests_between(before: State, after: State, cluster: Cluster, meant: Request) -> Iterator[Request]:
    nodes = {node.name: node.id for node in cluster.nodes.values()}
    vms = {vm.guid: vm for vm in cluster.vms.values()}
    old = {vm["Id"]: vm for vm in before["vms"]}
    assert old.keys() <= {vm["Id"] for vm in after["vms"]}, "A VM was removed."
    moves = [(old[vm["Id"]]["ComputerName"], vm["ComputerName"]) for vm in after["vms"] if vm["Id"] in old]
    changed = {name for name, node in after["nodes"].items() if node["State"] != before["nodes"][name]["State"]}
    for name in changed:
        if after["nodes"][name]["State"] == "Paused":
            assert all(now != name for _, now in moves), "The node was only paused."
            yield DrainNode(nodes[name])
        else:
            yield ResumeNode(nodes[name], failback=any(was != now == name for was, now in moves))
    for new in after["vms"]:
        if new["Id"] not in old:
            assert isinstance(meant, ImportVm)
            yield _import_of(new, meant.machine, nodes[new["ComputerName"]])
            continue
        vm, was = vms[new["Id"]], old[new["Id"]]
        if was["ComputerName"] != new["ComputerName"] and not changed & {was["ComputerName"], new["ComputerName"]}:
            yield LiveMigrate(vm.id, nodes[new["ComputerName"]], queue=True)
        yield from _requests_on(vm, was, new, after["sizes"], cluster)


def _requests_on(vm: VirtualMachine, old: State, new: State, sizes: State, cluster: Cluster) -> Iterator[Request]:
    assert new["Name"] == old["Name"]
    if old["isMoving"] and not new["isMoving"]:
        yield CancelMigration(vm.task)
    if old["State"] != new["State"]:
        yield {"Running": StartVm, "Off": ShutDownVm}[new["State"]](vm.id)
    if old["memory"] != (memory := new["memory"]):
        limits = (memory.get("Minimum", 0), memory.get("Maximum", 0), memory["DynamicMemoryEnabled"])
        settings = MemorySettings(memory["Startup"], *limits, memory.get("Buffer", 20), 100 * memory["Priority"])
        yield SetMemory(vm.id, settings)
    for checkpoint in new["checkpoints"][len(old["checkpoints"]) :]:
        yield TakeSnapshot(vm.id, checkpoint["Name"])
    if paths := [drive["file"] for drive in new["drives"][len(old["drives"]) :]]:
        yield AddDisks(vm.id, tuple(_new_disk(path, sizes[path], cluster) for path in paths))


def _new_disk(path: str, size_bytes: int, cluster: Cluster) -> NewDisk:
    volume = next(volume.id for volume in cluster.volumes.values() if path.startswith(f"{volume.path}\\"))
    return NewDisk(DiskKind.DYNAMIC, path.rpartition("\\")[2].removesuffix(".vhdx"), size_bytes, volume)


def _import_of(new: State, exported: VirtualMachine, owner: int) -> ImportVm:
    disks = tuple(replace(disk, path=drive["file"]) for disk, drive in zip(exported.disks, new["drives"], strict=True))
    priority = Priority(new["role"]["Priority"]) if new["role"] else exported.priority
    machine = replace(exported, name=new["Name"], guid=new["Id"], owner=owner, disks=disks, priority=priority)
    machine = replace(machine, highly_available=bool(new["role"]))
    is_connected = any(adapter["SwitchName"] for adapter in new["adapters"])
    return ImportVm(machine, then_start=new["State"] == "Running", connect_anyway=is_connected)


@dataclass(eq=False)
class ScriptedStep:
    """The script of one step."""

    proposal: StepProposal
    record: ClusterRecord
    on_result: OnResult | None
    """None: no hvgui is waiting for it."""
    begins_ms: int
    stop: Break | None
    output: str | None = None
    """None: it hasn't got to its checks."""
    requests: list[Request] = field(default_factory=list)
    has_ended: bool = False


class ScriptedSender:
    """See StepSender. It outlives a session, as processes outlive hvgui: give it the source of the next one."""

    def __init__(self, source: SteppedSource, script: StepScript) -> None:
        self._simulated, self._script = source.simulated, script
        self.scripts: list[ScriptedStep] = []
        self.delay_seconds = 0
        """How long PowerShell takes to start."""
        self.stop: Break | None = None
        """Where the next scripts are stopped."""
        self.finds_output = True
        self.work_with(source)

    def work_with(self, source: SteppedSource) -> None:
        """Let the scripts go on before each reading of a source."""
        source.before_reading = self.work

    @property
    def applied(self) -> list[Request]:
        """Return the requests that have reached the simulation."""
        return [request for script in self.scripts for request in script.requests]

    def send(self, proposal: StepProposal, record: ClusterRecord, on_result: OnResult) -> None:
        """See StepSender."""
        begins_ms = self._simulated.now_ms + 1000 * self.delay_seconds
        self.scripts.append(ScriptedStep(proposal, record, on_result, begins_ms, self.stop))

    def find(self, step_id: str, on_result: OnResult) -> None:
        """See StepSender."""
        script = next((script for script in self.scripts if script.proposal.id == step_id), None)
        if script is None or not self.finds_output:
            on_result(ScriptResult(ScriptEnd.LOST))
        else:
            script.on_result = on_result

    def close(self) -> None:
        """See StepSender."""
        for script in self.scripts:
            script.on_result = None

    def kill(self) -> None:
        """End the scripts that are running. The simulation finishes what it has begun."""
        for script in self.scripts:
            if not script.has_ended:
                script.output, script.has_ended = "" if script.output is None else SENDING, True

    def work(self) -> None:
        """Run the scripts that are due, and report those that have ended."""
        for script in self.scripts:
            if script.output is None and self._simulated.now_ms >= script.begins_ms:
                self._run(script)
        for script in self.scripts:
            if script.output is not None and not script.has_ended:
                self._wait(script)
            if script.has_ended and script.on_result is not None:
                on_result, script.on_result = script.on_result, None
                on_result(script_result(script.output or "", 1))

    def _run(self, script: ScriptedStep) -> None:
        simulated, cluster = self._simulated, self._simulated.world.cluster
        meant = with_ids_of(cluster.record(), script.proposal.request, script.record)
        stop = script.stop if simulated.is_connected else Break(0, is_killed=False)
        script.output, script.requests = self._script.run(script.proposal, meant, cluster, stop)
        script.has_ended = "hvgui-step finished" not in script.output
        for request in script.requests:
            problems = blockers(simulated.apply(request).problems)
            assert not problems, problems

    def _wait(self, script: ScriptedStep) -> None:
        cluster = self._simulated.world.cluster
        if not self._simulated.is_connected:
            script.output, script.has_ended = f"{SENDING}hvgui-step error {NO_CONNECTION}\n", True
        elif not any(_is_under_way(request, cluster) for request in script.requests):
            script.has_ended = True
            if any(isinstance(move, LiveMigrate) and cluster.vms[move.vm].owner != move.to for move in script.requests):
                script.output = f"{SENDING}hvgui-step error The live migration has failed. See the event log.\n"


def _is_under_way(request: Request, cluster: Cluster) -> bool:
    if isinstance(request, DrainNode):
        return cluster.nodes[request.node].drain is DrainState.IN_PROGRESS
    if isinstance(request, ResumeNode):
        return any(task.target == request.node for task in cluster.tasks.values())
    if isinstance(request, ImportVm):
        vm = next(vm for vm in cluster.vms.values() if vm.guid == request.machine.guid)
    else:
        vm = cluster.vms.get(getattr(request, "vm", -1))
    return vm is not None and (vm.task is not None or vm.state in (VmState.STARTING, VmState.STOPPING))
