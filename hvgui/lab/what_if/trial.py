"""Tries one what-if case on a copy of the simulation, and finds out how many more VMs the cluster can host."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import Tips
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.storage import San
from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.what_if import RoomLeft, VmFate, WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.blackout import is_long_blackout
from hvgui.cluster.rules.gaps import gap_clause
from hvgui.cluster.rules.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.pool_health import present_outage, repair_progress
from hvgui.cluster.rules.quorum import quorum_status, sans_of
from hvgui.cluster.rules.storage_access import luns_lost_with
from hvgui.cluster.rules.switches import NetworkOutages
from hvgui.cluster.rules.volume_facts import unread_volumes
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.balancing.score import present_loads
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.lab.forecasts.released_memory import ReleasedMemory
from hvgui.lab.what_if.trial_verdicts import with_verdict
from hvgui.requests.checks.pool_checks import volume_names
from hvgui.requests.checks.storage_checks import vms_above
from hvgui.requests.core.problems import blockers, capitalized
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import FailWitnessShare
from hvgui.requests.failover_rules.n_minus_1 import offline_then
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.random_failures import StopChaos
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.storage.sans import FailSan
from hvgui.requests.verdicts.assessment import assess, only_worse
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.verdicts.vm_room import MAX_COUNTED, RoomCounter, most_common_vm
from hvgui.requests.vms.memory_and_processors import SetLoad

MAX_SECONDS = 4 * 3600.0
"""Simulated time after which a trial is abandoned."""
MIN_SECONDS = 12.0
"""Minimum time to follow a crash. The cluster has noticed it by then."""
LOAD_SECONDS = 60.0
"""How long a higher load is simulated."""
Pause = Callable[[], None]
"""Called between the steps of a trial. It may sleep, or raise an exception to cancel the trial."""
MOST = MAX_COUNTED
"""Only kept for programs that were written for 0.3."""

STARVED = 0.98
"""A guest is starved if it gets less than this share of its processor demand."""


def run_trials(data: bytes, cases: tuple[WhatIfCase, ...]) -> tuple[WhatIfOutcome, ...]:
    """Return the results of several cases for a saved state. This runs in a separate process."""
    world, verdicts = _restored(data)
    return tuple(with_verdict(verdicts, run_trial(world, case)) for case in cases)


def run_trial_from_state(data: bytes, on_progress: Callable[[float], None], *, case: WhatIfCase) -> WhatIfOutcome:
    """Return the result of one case for a saved state. `on_progress` raises if it is no longer wanted."""
    world = saved_world.restore(data)
    return with_verdict(FailureVerdicts(world.cluster), run_trial(world, case, lambda: on_progress(0.0)))


@lru_cache(maxsize=1)
def _restored(data: bytes) -> tuple[World, FailureVerdicts]:
    world = saved_world.restore(data)
    return world, FailureVerdicts(world.cluster)


def _on() -> None:
    """Continue without a pause."""


def run_trial(world: World, case: WhatIfCase, pause: Pause = _on) -> WhatIfOutcome:
    """Return the result of one case, without changing the simulation."""
    fork = world.fork()
    # Turn off balancing and other failures, to see only how the cluster reacts to this one failure.
    fork.cluster.put(world.cluster.load_watch.only_limits)
    fork.cluster.put(Tips())
    run.apply(fork, StopChaos(), Silent())
    trial = {WhatIfKind.DRAIN: _drain, WhatIfKind.LOAD: _load, WhatIfKind.DRIVE: _drive}.get(case.kind, _crash)
    outcome = trial(fork, case, pause)
    return outcome if outcome.refused else _assessed(outcome, world.cluster, fork)


def _begun(world: World, request: Request, sink: Silent) -> str:
    """Make a request, and return the reason if it is refused."""
    outcome = run.apply(world, request, sink)
    return "" if outcome.accepted else str(blockers(outcome.problems)[0])


def _follow(world: World, seconds: float, sink: Silent, pause: Pause, is_over: Callable[[], bool]) -> None:
    """Let time pass until `is_over`, or for at most `seconds`."""

    def asked() -> bool:
        pause()
        return is_over()

    run.advance_to(world, world.now_ns + nanoseconds(seconds), sink, asked)


def requests_of(case: WhatIfCase, cluster: Cluster) -> tuple[Request, ...]:
    """Return the requests that make a case happen."""
    if case.kind is WhatIfKind.LOAD:
        return tuple(SetLoad(vm.id, _scaled(vm.load, case.load_factor)) for vm in cluster.vms.values())
    if case.kind is WhatIfKind.DRAIN:
        return (DrainNode(case.nodes[0]),)
    witness = (FailWitnessShare(),) if case.witness else ()
    drive = (FailDrive(*case.drive),) if case.drive else ()
    crashes = map(CrashNode, case.nodes if case.kind.is_loss else ())
    return (*drive, *crashes, *map(FailSan, case.sans), *witness)


def _assessed(outcome: WhatIfOutcome, before: Cluster, after: World) -> WhatIfOutcome:
    """Return an outcome with the state that it leaves. Its fates already cover VMs, clients and quorum."""
    now = assess(after.cluster, node_cpu_shares(after), failures=False)
    worse = only_worse(now, before, after.cluster, failures=False)
    overloads = now.about(Aspect.MEMORY, Aspect.PROCESSORS)
    outages = NetworkOutages(before)
    return replace(
        outcome,
        fates=tuple(_with_network(fate, before, outages) for fate in outcome.fates),
        overloaded=tuple(sorted({one.node for one in overloads if one.node is not None})),
        troubles=worse.about(Aspect.MEMORY, Aspect.PROCESSORS, Aspect.RULES, Aspect.NETWORK, Aspect.SPACE),
    )


def _with_network(fate: VmFate, before: Cluster, outages: NetworkOutages) -> VmFate:
    """Return the fate of a VM, which has lost its clients if it has no network on its new node."""
    was = before.vms.get(fate.vm)
    if was is None or fate.node is None or fate.node == was.owner or not was.state.holds_memory:
        return fate
    if not outages.network(was, fate.node):
        return fate
    streams = int(was.clients.video is not None)
    return replace(fate, is_cut_off=True, connections_lost=was.clients.connections, streams_stalled=streams)


# Crashes


class _Losses(Silent):
    """Tracks which VMs fail and which recover."""

    ignores_progress = True

    def __init__(self, world: World, case: WhatIfCase) -> None:
        self.since: dict[VmId, int] = {}
        self.back: dict[VmId, int] = {}
        self.is_over = False
        self._awaits_memory = False
        self._preempted: set[VmId] = set()
        self._released = ReleasedMemory(world)
        self._world, self._began_ns, self._sans = world, world.now_ns, frozenset(case.sans)
        for node in case.nodes if case.kind.is_loss else ():
            for vm in world.cluster.vms_on(node):
                if world.cluster.vms[vm].state.holds_memory:
                    self.since[vm] = world.now_ns

    @property
    def every_seconds(self) -> int:
        """Let the engine skip the seconds in which the cluster waits for an isolated node, or VMs boot. See `Sink`."""
        cluster = self._world.cluster
        # Before 2012, `ReleasedMemory` has to see the memory of every second.
        goes_on = _has_isolated_node(cluster) or (bool(cluster.tasks) and cluster.profile.features.makes_room)
        return 0 if goes_on and not self._has_new_losses(self._world) else 1

    def task_ended(self, task: Task) -> None:
        if task.kind is TaskKind.FAILOVER and task.state is TaskState.SUCCEEDED and task.ended_ns is not None:
            self.back[task.vm] = task.ended_ns
        elif task.kind is TaskKind.SAVE and task.state is TaskState.SUCCEEDED and task.vm in self._preempted:
            # It may find a node in the same second, and so never be seen waiting.
            self.since.setdefault(task.vm, task.asked_ns)

    def tick(self, world: World) -> None:
        if self._has_new_losses(world):
            self._preempted.update(world.preempted)
            for vm in world.failed_vms:
                self.since.setdefault(vm, world.now_ns)
                self.back.pop(vm, None)
        self._released.look()
        if world.now_ns - self._began_ns < MIN_SECONDS * NANOSECONDS or world.silent_nodes:
            return
        self.is_over = not _is_failing_over(world) and not self._released.is_worth_waiting_for()
        # A VM may be waiting for the memory of a VM that is paused without its disks and will fail.
        if self.is_over and world.waiting_for_disk and (self._sans or _offline(world.cluster)):
            # Checked only once, because thousands of VMs may wait for half an hour.
            self._awaits_memory = self._awaits_memory or self._may_start(world.cluster)
            self.is_over = not self._awaits_memory

    def _has_new_losses(self, world: World) -> bool:
        """Return whether a VM has failed or has to make room, and `tick` hasn't noted that yet."""
        failed = world.failed_vms.keys()
        are_noted = failed <= self.since.keys() and failed.isdisjoint(self.back.keys())
        return not (are_noted and self._preempted.issuperset(world.preempted))

    def _may_start(self, cluster: Cluster) -> bool:
        """Return whether a VM waits for memory although its storage is there."""
        waiting = (vm for vm in self.since if cluster.vms[vm].pending)
        on_offline = _on_offline(cluster)
        return any(self.lost_san(cluster, vm) is None and vm not in on_offline for vm in waiting)

    def lost_san(self, cluster: Cluster, vm: VmId) -> San | None:
        """Return the SAN with disks of the VM that has failed in this trial, if any."""
        return next((san for san in sans_of(cluster, cluster.vms[vm]) if san.id in self._sans), None)


def _has_isolated_node(cluster: Cluster) -> bool:
    return any(node.isolated_since_ns is not None for node in cluster.nodes.values())


def _is_failing_over(world: World) -> bool:
    """Return whether the cluster is restarting VMs, or has yet to try."""
    cluster = world.cluster
    # VMs of lower priority are saved to make room for others.
    if any(task.kind in (TaskKind.FAILOVER, TaskKind.SAVE) for task in cluster.tasks.values()):
        return True
    # A VM may be waiting for a node that has just been turned on for it.
    if _has_isolated_node(cluster) or run.starts_in_order(world) or (world.booting_nodes and world.failed_vms):
        return True
    return not all(cluster.vms[vm].pending for vm in world.failed_vms if vm in cluster.vms)


def _offline(cluster: Cluster) -> list[LunId]:
    return [one.lun for one in cluster.pool.volumes if not cluster.luns[one.lun].up]


def _on_offline(cluster: Cluster) -> dict[VmId, LunId]:
    """Return the VMs with disks on offline volumes of the pool, each with one of these."""
    return {vm: lun for lun in _offline(cluster) for vm in vms_above(cluster, lun)}


def _crash(world: World, case: WhatIfCase, pause: Pause) -> WhatIfOutcome:
    before, began_ns = world.cluster.fork(), world.now_ns
    sink = _Losses(world, case)
    for request in requests_of(case, before):
        why = _begun(world, request, sink)
        if why:
            return WhatIfOutcome(case, refused=why)
    _follow(world, MAX_SECONDS, sink, pause, lambda: sink.is_over)
    if case.sans or _offline(world.cluster) or luns_lost_with(before, case.nodes):
        sink.since.update({vm: since_ns for vm, since_ns in world.waiting_for_disk.items() if vm not in sink.since})
    fates = [_fate(before, world.cluster, vm, sink) for vm in sorted(sink.since) if vm in world.cluster.vms]
    has_quorum = bool(quorum_status(world.cluster).active)
    on_offline = _on_offline(world.cluster) if has_quorum else {}
    fates = [_without_volume(world.cluster, fate, on_offline.get(fate.vm)) for fate in fates]
    # A volume also counts if it is back by now, with a node that was just joining.
    at_first = offline_then(before, case.nodes if case.kind.is_loss else (), (case.drive,) if case.drive else ())
    ended_ns = max([*sink.back.values(), began_ns])
    return WhatIfOutcome(
        case,
        tuple(fates),
        (ended_ns - began_ns) / NANOSECONDS,
        has_quorum=has_quorum,
        offline_volumes=tuple(sorted({*at_first, *_offline(world.cluster)})),
        has_room_for_repair=case.drive is None or has_room_for_repair(world.cluster.pool),
    )


def _without_volume(cluster: Cluster, fate: VmFate, lun: LunId | None) -> VmFate:
    """Return the fate of a VM, with the volume of the pool as the reason if that is offline."""
    if lun is None or fate.down_seconds is not None:
        return fate
    return replace(
        fate, why=f"{cluster.vms[fate.vm].name} can't run because {volume_names(cluster, [lun])} is offline."
    )


def _drive(world: World, case: WhatIfCase, pause: Pause) -> WhatIfOutcome:
    """Fail a drive and follow it until its repair has begun. The rest is calculated from the repair's speed."""
    began_ns, outcome = world.now_ns, _crash(world, case, pause)
    if not outcome.is_survived or not outcome.has_room_for_repair:
        return outcome
    sink = Silent()
    _follow(world, RETIRED_AFTER_SECONDS, sink, pause, lambda: not present_outage(world.cluster).drives)
    _follow(world, MIN_SECONDS, sink, pause, lambda: False)
    left_seconds = repair_progress(world.cluster.pool, world.now_ns).seconds_left
    if left_seconds == inf:
        return outcome
    seconds = (world.now_ns - began_ns) / NANOSECONDS + left_seconds
    return replace(outcome, seconds=seconds, repair_seconds=seconds)


def _fate(before: Cluster, after: Cluster, vm: VmId, sink: _Losses) -> VmFate:
    was, now = before.vms[vm], after.vms[vm]
    # A guest that has lost its memory has also lost all its connections.
    connections = was.clients.connections
    streams = int(was.clients.video is not None)
    if now.state is VmState.RUNNING and vm in sink.back:
        return VmFate(vm, (sink.back[vm] - sink.since[vm]) / NANOSECONDS, now.owner, "", connections, streams)
    san = sink.lost_san(after, vm)
    if san is not None:
        where = f" in {san.site or san.rack}" if san.site or san.rack else ""
        why = f"{now.name} stays offline because it is stored on {san.name}{where}."
        clustered = was.highly_available
        return VmFate(vm, None, None, why, connections, streams, is_clustered=clustered, is_storage_lost=True)
    why = now.pending or f"{now.name} is {label(now.state)}."
    return VmFate(vm, None, None, why, connections, streams, is_clustered=was.highly_available)


# Drains


class _Moves(Silent):
    """Follows migrations away from a node."""

    def __init__(self, node: NodeId) -> None:
        self.node = node
        self.tasks: list[Task] = []
        self.is_over = False

    def task_ended(self, task: Task) -> None:
        if task.source == self.node and task.kind.is_migration:
            self.tasks.append(task)

    def tick(self, world: World) -> None:
        self.is_over = world.cluster.nodes[self.node].drain is not DrainState.IN_PROGRESS and run.is_quiet(world)


def _drain(world: World, case: WhatIfCase, pause: Pause) -> WhatIfOutcome:
    (node,) = case.nodes
    began_ns, sink = world.now_ns, _Moves(node)
    why = _begun(world, DrainNode(node), sink)
    if why:
        return WhatIfOutcome(case, refused=why)
    _follow(world, MAX_SECONDS, sink, pause, lambda: sink.is_over)
    moved = {task.vm: task for task in sink.tasks if task.state is TaskState.SUCCEEDED}
    fates = [_moved(task) for task in moved.values()]
    for vm in world.cluster.vms_on(node):
        record = world.cluster.vms[vm]
        if record.state.holds_memory:
            fates.append(VmFate(vm, 0.0, node, f"{record.name} stays on {world.cluster.nodes[node].name}."))
    ended_ns = max([*(task.ended_ns or began_ns for task in moved.values()), began_ns])
    return WhatIfOutcome(
        case,
        tuple(sorted(fates, key=lambda fate: fate.vm)),
        (ended_ns - began_ns) / NANOSECONDS,
    )


def _moved(task: Task) -> VmFate:
    result = task.result
    if result is None:
        return VmFate(task.vm, 0.0, task.target)
    lost, stalled = result.connections_lost, result.streams_stalled
    is_long = is_long_blackout(result.blackout_seconds)
    return VmFate(task.vm, result.blackout_seconds, task.target, "", lost, stalled, has_long_blackout=is_long)


# More load


def _load(world: World, case: WhatIfCase, pause: Pause) -> WhatIfOutcome:
    sink = Silent()
    for request in requests_of(case, world.cluster):
        run.apply(world, request, sink)
    _follow(world, LOAD_SECONDS, sink, pause, lambda: False)
    wanted = present_loads(world).processors
    got = world.guests.delivered
    fates = [
        VmFate(
            vm.id,
            0.0,
            vm.owner,
            f"{vm.name} gets {got[vm.id] / wanted[vm.id]:.0%} of the processor time that it needs.",
        )
        for vm in world.cluster.vms.values()
        if _is_starved(vm, float(wanted[vm.id]), float(got[vm.id]))
    ]
    return WhatIfOutcome(case, tuple(fates), LOAD_SECONDS)


def _is_starved(vm: VirtualMachine, wanted: float, got: float) -> bool:
    return vm.state is VmState.RUNNING and wanted > 0.0 and got < STARVED * wanted


def _scaled(load: Load, factor: float) -> Load:
    return replace(
        load,
        cpu=_times(load.cpu, factor),
        memory=_times(load.memory, factor),
        disk_iops=_times(load.disk_iops, factor),
        network_bytes_per_second=_times(load.network_bytes_per_second, factor),
    )


def _times(curve: LoadCurve, factor: float) -> LoadCurve:
    recorded = tuple(value * factor for value in curve.recorded)
    return replace(curve, level=curve.level * factor, swing=curve.swing * factor, recorded=recorded)


def remaining_capacity(cluster: Cluster, like: VmId | None = None) -> RoomLeft | None:
    """Return how many more VMs like this one fit, by default of the most common size. None: there is no such VM, or no
    node is up."""
    like = most_common_vm(cluster) if like is None else like
    if like is None or like not in cluster.vms or not any(node.is_up for node in cluster.nodes.values()):
        return None
    counter = RoomCounter(cluster)
    room = counter.room_for(like)
    if gaps := (*(() if room.is_known else counter.gaps), *unread_volumes(cluster)):
        why = f"{capitalized(gap_clause(cluster, gaps[0]))}."
        return RoomLeft(like, room.size.memory_bytes, 0, 0, why, is_known=False)
    why = next(iter(room.obstacles), room.why)
    fewer = "".join(f" It may be fewer, because {doubt}." for doubt in room.doubts[:1] if room.vms)
    why_covered = ("" if why == room.why_in_all else why) + fewer
    return RoomLeft(like, room.size.memory_bytes, room.in_all, room.vms, room.why_in_all, why_covered.strip())


def remaining_capacity_from_state(
    data: bytes, on_progress: Callable[[float], None], like: VmId | None
) -> RoomLeft | None:
    """Return the same for a saved state. This runs in a separate process."""
    world = saved_world.restore(data)
    on_progress(0.0)
    return remaining_capacity(world.cluster, like)
