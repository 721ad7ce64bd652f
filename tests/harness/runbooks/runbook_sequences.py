"""A runbook does what the lab did, and nothing else.

The collector reads a mock cluster, and a lab of that reading takes a random sequence: fixes of Health, an option
of Capacity, and other requests. Somebody then changes unrelated settings on the mocks, and the runbook runs. Read
again by the collector, the cluster has to equal the lab, with those settings still changed.
"""

import copy
import json
import pkgutil
from collections.abc import Iterator, Sequence
from importlib import import_module
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import DriveState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.runbook.core.plan import Runbook
from hvgui.exchange.runbook.script import runbook_script
from hvgui.exchange.runbook.steps.request_steps import CHOSEN_BY_CLUSTER, DRAINED_BY_HAND
from hvgui.lab import health
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.capacity.options import apply_stages, capacity_options
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.health.check import check_health
from hvgui.requests.capacity_options import NewVmsOption, ReplacementOption
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.servers import NewServer, RemoveServer
from hvgui.requests.nodes.servicing import AddNodeMemory, InstallUpdates
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.storage.pool import AddDrives, ReplaceDrive
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.settings import RenameVm
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.inventories.collector_runs import COLLECTOR
from tests.harness.powershell.ailing_mocks import AilingCluster, ailing_cluster, drive_state, server_state
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import State, differences, state_of
from tests.harness.request_cases.random_requests import random_request

OPTIONS = ("shrink", "memory", "nodes", "drives", "storage", "replacement", "new-vms")
"""Every second seed applies one of these kinds, each in its turn."""
_Place = tuple[str | int, ...]
_Change = tuple[_Place, Any]
"""A new value for a place in the state of the mocks."""
_BY_HAND = """
$step = [regex]::Matches("$Said", 'Step (\\d+) begins')[-1].Groups[1].Value
foreach ($change in $Real.byHand[$step]) {
    $at = $Real
    foreach ($key in $change.place | Select-Object -SkipLast 1) { $at = $at[$key] }
    $at[$change.place[-1]] = $change.value
    if ($change.place[0] -eq 'pool') { $Real.repairing = $Real.quirks.repairs }
}"""
_OF_CLUSTER = {"CrossSubnetDelay": 1500, "SameSubnetThreshold": 33, "CrossSubnetThreshold": 44}
_OF_CLUSTER_SINCE_2016 = {"QuarantineDuration": 999, "ResiliencyDefaultPeriod": 111}
_OF_VMS: dict[_Place, Any] = {
    ("role", "Priority"): 3000,
    ("role", "FailoverPeriod"): 12,
    ("role", "FailoverThreshold"): 9,
    ("memory", "Priority"): 7,
    ("processor", "RelativeWeight"): 150,
    ("processor", "Maximum"): 95,
    ("Notes",): "Changed meanwhile",
    ("AutomaticStopAction",): "TurnOff",
    ("services", 2, "Enabled"): False,
}
"""What somebody changes between the reading and the run, unless a request changes it too."""


class SequenceResult(NamedTuple):
    """How one seed went."""

    faults: list[str]
    covered: set[str]
    """The steps that came from Health or Capacity, such as `Health: SetOwners` and `Capacity: shrink`."""
    runbook: Runbook
    changed_meanwhile: int


class _Rehearsal:
    """A lab of a reading, with its journal and the work that its steps leave to a person."""

    def __init__(self, record: ClusterRecord, real: State) -> None:
        self.world, self._real = new_world(record, 1), real
        self._start = self.world.fork()
        self.commands: list[LoggedRequest] = []
        self.states = [state_of(self.world.cluster)]
        self.by_hand: list[tuple[str, list[_Change]]] = []
        self.covered: set[str] = set()

    def ask(self, requests: Sequence[Request]) -> bool:
        """Make requests at one moment, unless one of them would be refused."""
        tried = self.world.fork()
        if self.is_fragile and any(
            isinstance(request, (DrainNode, PatchNodes, *DRAINED_BY_HAND)) for request in requests
        ):
            return False
        if not all(run.apply(tried, request, Silent()).accepted for request in requests):
            return False
        for request in requests:
            title = request.title(self.world.cluster)
            self.commands.append(LoggedRequest(len(self.commands), self.world.now_ns, request))
            run.apply(self.world, request, Silent())
            run.advance_to(self.world, self.world.now_ns, Silent())
            self.by_hand.append((title, list(self._work_of_a_person(request))))
            self.states.append(state_of(self.world.cluster))
        return True

    @property
    def is_fragile(self) -> bool:
        """Return whether the real cluster lacks its witness or a drive, so that no runbook takes a node out."""
        has_lost_drive = any(drive["status"] != "OK" for drive in self._real["pool"]["drives"])
        return has_lost_drive or not self.world.cluster.quorum.share_up

    def wait(self) -> None:
        """Let time pass until nothing is in progress."""
        apply_stages(self.world, [()])
        self.states.append(state_of(self.world.cluster))

    def runbook(self) -> Runbook:
        """Return the runbook of all requests."""
        return replay_as_runbook(self._start.fork(), self.commands, self.world.now_ns)

    def _work_of_a_person(self, request: Request) -> Iterator[_Change]:
        cluster = self.world.cluster
        node = cluster.nodes.get(
            cluster.last_node_id if isinstance(request, NewServer) else getattr(request, "node", -1)
        )
        if isinstance(request, NewServer) and node is not None:
            server = state_of(cluster)["nodes"][node.name] | {"hasPower": True}
            yield ("nodes", node.name), server | server_state(cluster, node, self._real["nodes"]["HV1"]["hardware"])
        if isinstance(request, PowerOnNode) and node is not None:
            yield ("nodes", node.name, "hasPower"), True
            joins_paused = node.resumes_paused or node.was_paused_for_stop
            yield ("nodes", node.name, "State"), "Paused" if joins_paused else "Up"
            yield ("nodes", node.name, "joinsPaused"), None
        if isinstance(request, AddNodeMemory) and node is not None:
            yield ("nodes", node.name, "memoryBytes"), request.memory_bytes
        if isinstance(request, InstallUpdates) and node is not None:
            yield ("nodes", node.name, "updates"), list(node.installation.updates)
        if isinstance(request, ExtendVolume):
            lun = cluster.luns[cluster.volumes[request.volume].lun]
            yield ("disks", lun.name, "lunBytes"), lun.size_bytes
        if isinstance(request, SetOwners) and not request.preferred:
            names = [vm.name for vm in cluster.vms.values()]
            yield ("vms", names.index(cluster.vms[request.vm].name), "role", "preferred"), []
        if isinstance(request, RestoreWitnessShare):
            yield ("witnessState",), "Online"
        if isinstance(request, RemoveServer):
            yield ("pool", "inMaintenance"), []
        if isinstance(request, AddDrives | ReplaceDrive | RemoveServer) and cluster.pool.exists:
            lost = {"status": "Lost Communication"}
            drives = (drive for drive in cluster.pool.drives if cluster.nodes.get(drive.node))
            yield (
                ("pool", "drives"),
                [drive_state(cluster, drive) | (lost if drive.state is not DriveState.OK else {}) for drive in drives],
            )


def _take_fixes(lab: _Rehearsal, dice: Random) -> None:
    fixes = [finding.fix for finding in check_health(lab.world).findings if finding.fix.requests]
    for fix in dice.sample(fixes, min(len(fixes), 5)):
        if lab.ask(fix.requests):
            lab.covered |= {f"Health: {type(request).__name__}" for request in fix.requests}
        if dice.random() < 0.7:
            lab.wait()


def _take_option(lab: _Rehearsal, kind: str) -> None:
    wishes = {"replacement": [ReplacementOption("xeon-gold-6430", 256 * GIB, count=3)], "new-vms": [NewVmsOption(2)]}
    lab.wait()
    if kind in ("replacement", "memory") and lab.is_fragile:
        return
    for option in capacity_options(lab.world, wishes=wishes.get(kind, [])):
        for stage in option.stages if option.kind == kind else ():
            assert lab.ask(stage), option.title
            lab.wait()
            lab.covered.add(f"Capacity: {kind}")


def _take_requests(lab: _Rehearsal, dice: Random, count: int) -> None:
    """Most are on the same VM, because requests get in each other's way there."""
    vm = VmId(-1)
    for _ in range(20 * count):
        cluster = lab.world.cluster
        if vm not in cluster.vms or dice.random() < 0.1:
            vm = dice.choice(list(cluster.vms))
        if lab.ask([random_request(dice, cluster, cluster.vms[vm])]):
            if dice.random() < 0.7:
                lab.wait()
            if not (count := count - 1):
                return


def _value(state: Any, place: _Place) -> Any:
    for key in place:
        state = state and state[key]
    return state


def _set(state: Any, place: _Place, value: Any) -> None:
    _value(state, place[:-1])[place[-1]] = value


def _change_meanwhile(lab: _Rehearsal, real: State, expected: State) -> int:
    """Change settings on the real cluster that no request has changed, and expect them at the end."""
    cluster, count = lab.world.cluster, 0
    values = _OF_CLUSTER | (_OF_CLUSTER_SINCE_2016 if cluster.profile.features.balancing else {})
    for name, value in values.items():
        if len({state["cluster"][name] for state in lab.states}) == 1:
            real["cluster"][name] = expected["cluster"][name] = value
            count += 1
    # These take a VM's settings along to a checkpoint or a copy, or bring older ones back.
    carrying = (TakeSnapshot, ApplySnapshot, CloneVm, RenameVm)
    left_alone = {
        cluster.vms[asked.vm].guid
        for command in lab.commands
        if isinstance(asked := command.request, carrying) and asked.vm in cluster.vms
    }
    for vm in real["vms"]:
        in_lab = [next((other for other in state["vms"] if other["Id"] == vm["Id"]), None) for state in lab.states]
        if vm["Id"] in left_alone or None in in_lab:
            continue
        at_end = next((other for other in expected["vms"] if other["Id"] == vm["Id"]), copy.deepcopy(vm))
        for place, value in _OF_VMS.items():
            if len({_value(state, place) for state in in_lab}) == 1 and (vm["role"] or place[0] != "role"):
                _set(vm, place, value)
                _set(at_end, place, value)
                count += 1
        for role in (vm["role"], at_end["role"]) if vm["role"] else ():
            role["AntiAffinityClassNames"] = [*role["AntiAffinityClassNames"], "Added meanwhile"]
    return count


def _comparable(cluster: Cluster) -> State:
    """Return a lab's state without what no reading has, and with sizes and updates."""
    state = state_of(cluster)
    state["domains"], state["files"] = [], {}
    state["vms"] = [vm for vm in state["vms"] if state["nodes"][vm["ComputerName"]]["isMember"]]
    state["nodes"] = {name: node for name, node in state["nodes"].items() if node["isMember"]}
    for node in (node for node in cluster.nodes.values() if node.is_member):
        drives = [drive.size_bytes for drive in cluster.pool.drives_of(node.id) if drive.state is DriveState.OK]
        state["nodes"][node.name] |= {"updates": sorted(node.installation.updates), "drives": sorted(drives)}
        for switch in state["nodes"][node.name]["switches"].values():
            del switch["adapters"]  # the lab has networks in their place
    local_files = {vm.guid: sorted(file.use.value for file in binding_files(vm)) for vm in cluster.vms.values()}
    for vm in state["vms"]:
        vm["localFiles"] = local_files[vm["Id"]]
        for drive in vm["drives"]:
            drive["size"] = state["sizes"].get(drive["file"])
        for checkpoint in vm["checkpoints"]:
            del checkpoint["held"]
    return state


def _reading(real: MockCluster, path: Path, history: Sequence[Any] = ()) -> ClusterRecord:
    content = real.collect(COLLECTOR, path)
    assert all("node is down" in problem["message"] for problem in content["problems"]), content["problems"]
    path.write_text(json.dumps(content | {"history": history}), encoding="utf-8")
    return read_inventory(path).record


def everything_to_cover() -> set[str]:
    """Return the options of Capacity, and the requests that Health's modules import and that can be steps."""
    modules = (import_module(module.name) for module in pkgutil.walk_packages(health.__path__, f"{health.__name__}."))
    classes = {value for module in modules for value in vars(module).values() if isinstance(value, type)}
    requests = {kind for kind in classes if issubclass(kind, Request) and kind is not Request}
    steps = {kind for kind in requests if kind.purpose.is_step} | {PowerOnNode, RestoreWitnessShare}
    return {f"Health: {kind.__name__}" for kind in steps} | {f"Capacity: {kind}" for kind in OPTIONS}


def run_sequence(real: MockCluster, seed: int, folder: Path) -> SequenceResult:
    """Take one seed from the first reading to the second."""
    dice = Random(seed)
    ailing = ailing_cluster(dice, folder)
    real.do("$global:Real = $question.given", ailing.state)
    lab = _Rehearsal(_reading(real, folder / "before.json", ailing.history), ailing.state)
    _take_fixes(lab, dice)
    if seed % 2:
        _take_option(lab, OPTIONS[seed // 2 % len(OPTIONS)])
    _take_requests(lab, dice, 3 if seed % 2 else 8)
    lab.wait()
    runbook, expected = lab.runbook(), _comparable(lab.world.cluster)
    state = copy.deepcopy(ailing.state)
    count = _change_meanwhile(lab, state, expected)
    faults = _run(real, ailing._replace(state=state), lab, runbook, previews=seed % 5 == 0)
    if not faults:
        again = _comparable(Cluster(_reading(real, folder / "after.json")))
        # The mocks drain to any node, and an import gives a node the memory that its VMs need.
        for host in json.loads((folder / "after.json").read_bytes())["hosts"]:
            again["nodes"][host["ComputerName"]]["memoryBytes"] = host["ComputerSystem"]["TotalPhysicalMemory"]
        wrong = differences(again | {"harm": real.do(", $Real.harm")}, expected)
        # Here, a person who drains a node also moves its VMs back.
        choosing = {*CHOSEN_BY_CLUSTER, EvictNode, ResumeNode} - {*DRAINED_BY_HAND}
        is_chosen = any(type(command.request) in choosing for command in lab.commands)
        free = ("/OwnerNode", *["/ComputerName"] * is_chosen)
        # A drain that fails in the lab is listed as left out, and leaves its node paused only there.
        free += tuple(
            f"nodes/{node.name}/State" for node in runbook.final_nodes if node.real_state and runbook.left_out
        )
        # The lab can only assume what a node has that was down in its reading.
        unread = tuple(f"nodes/{name}/" for name, node in ailing.state["nodes"].items() if not node["hasPower"])
        faults = [
            f"{place}: {values[0]!r}, but {values[1]!r} in the lab"
            for place, values in wrong.items()
            if not place.endswith(free) and (place.endswith("/State") or not place.startswith(unread))
        ]
    return SequenceResult(faults, lab.covered, runbook, count)


def _run(real: MockCluster, ailing: AilingCluster, lab: _Rehearsal, runbook: Runbook, *, previews: bool) -> list[str]:
    """Run the runbook, and return why it stopped. `previews`: with `-WhatIf` first."""
    by_hand, waiting = {}, list(lab.by_hand)
    for step in runbook.steps:
        if (row := next((row for row, (title, _) in enumerate(waiting) if title == step.title), None)) is not None:
            by_hand[str(step.number)] = [{"place": place, "value": value} for place, value in waiting.pop(row)[1]]
    script, cluster = runbook_script(runbook), lab.world.cluster
    spare = [
        drive_state(cluster, drive)
        for drive in cluster.pool.drives
        if cluster.nodes[drive.node].name not in ailing.state["nodes"]
    ]
    ailing.state["pool"]["unclaimed"] = spare
    real.begin(
        ailing.state | {"byHand": by_hand},
        script,
        ailing.profile,
        byHand=_BY_HAND,
        movesTakeTime=True,
        restartSeconds=480,
        freeMegabytes=2**18,
        evictsForGood=True,
        retiresDrives=True,
    )
    answers = {parameter.name: f"{parameter.name} given" for step in runbook.steps for parameter in step.parameters}
    # No script deletes a shared file while it can't ask a node, unless its user names that node.
    if down := [name for name, node in ailing.state["nodes"].items() if not node["hasPower"]]:
        answers["Ignore"] = down
    if previews and ((preview := real.run(as_file=True, WhatIf=True, **answers)).code or preview.commands):
        return [f"With -WhatIf: {line}" for line in (*preview.commands, *_failures(preview))]
    ended = real.run(as_file=True, **answers)
    return _failures(ended) if ended.code else []


def _failures(ended: Run) -> list[str]:
    lines = [line for line in ended.said.splitlines() if " failed" in line or "Nothing was run" in line]
    return lines or [f"The exit code is {ended.code}."]
