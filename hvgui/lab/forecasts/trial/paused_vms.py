"""Tries whether the VMs that a lack of space has paused keep running, once a job has made room for them."""

import math
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.harm import SECONDS_AFTER_JOB, Harm, HarmKind, VmHarm
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room, places_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_bytes, nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import Silent, World
from hvgui.engine.storage.growth import growing_disks
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder
from hvgui.requests.checks.storage.storage_checks import full_place
from hvgui.requests.vms.lifecycle import ResumeVm


class PausedVmsTrial:
    """Tries to resume paused VMs. Make it before the requests, and call `note_end` as soon as they have ended.

    It tries the paused VMs in `places`, for which the requests are meant, those that get more room, and those among
    `helped`, which got it earlier. Those that still have no room only count in `places`. Other paused VMs don't count
    at all, because the requests change nothing for them.
    """

    def __init__(self, start: Cluster, places: Iterable[StoragePlace], helped: Iterable[VmId] = ()) -> None:
        """`start`: the cluster before the requests, which is never changed."""
        self._start = start
        self._meant = {vm for place in places for vm in place.vms_in(start)}
        self._helped = self._meant.union(helped)
        self._paused: list[VmId] = []
        self._trial: World | None = None

    def note_end(self, world: World) -> None:
        """Keep a copy, because the job's own forecast must not see a resume that nobody has asked for."""
        paused = (vm for vm in self._start.vms.values() if _is_paused_for_space(self._start, vm))
        self._paused = sorted(vm.id for vm in paused if vm.id in self._helped or self._has_more_room(vm, world.cluster))
        self._trial = world.fork() if self._paused else None

    def _has_more_room(self, vm: VirtualMachine, cluster: Cluster) -> bool:
        later = cluster.vms.get(vm.id)
        return later is not None and _least_room_bytes(cluster, later) > _least_room_bytes(self._start, vm)

    def added_to(self, harm: Harm, is_late: Callable[[], bool]) -> Harm:
        """Return the job's harm with the paused VMs for which the room isn't enough, and those that can resume."""
        world = self._trial
        if world is None:
            return harm
        entries = list(harm.vms)
        freed: list[VmId] = []
        for vm in self._paused:
            if vm not in world.cluster.vms:
                continue
            still_full = full_place(world.cluster, world.cluster.vms[vm])
            if not still_full:
                freed.append(vm)
            elif vm in self._meant:
                # It names no volume to extend, because more space in the job's own wouldn't help.
                cause = f"There is still no room on {still_full}."
                entries.append(VmHarm(vm, world.cluster.vms[vm].name, HarmKind.STILL_PAUSED, world.now_ns, None, cause))
        if not freed:
            return harm.with_vms(entries)

        at_end = world.cluster.fork()
        resumed = [vm for vm in freed if world.cluster.vms[vm].lacks_room and _resumes(world, vm)]
        until_ns = world.now_ns + nanoseconds(SECONDS_AFTER_JOB)
        is_complete = run.advance_to(world, until_ns, UnwatchedRecorder(), is_late)
        again = [vm for vm in freed if _is_paused_for_space(world.cluster, world.cluster.vms[vm])]
        entries += _pausing_again(world, again, at_end)
        resumable = tuple(sorted(set(resumed).difference(again)))
        harm = replace(harm, resumable=resumable, is_complete=harm.is_complete and is_complete)
        return harm.with_vms(entries)


def _pausing_again(world: World, vms: Sequence[VmId], at_end: Cluster) -> Iterator[VmHarm]:
    """Yield an entry for each VM, with the room that its place had `at_end` of the job."""
    cluster = world.cluster
    by_place: defaultdict[StoragePlace, list[VmId]] = defaultdict(list)
    for vm in vms:
        by_place[_fullest_place(cluster, cluster.vms[vm])].append(vm)
    for place, there in by_place.items():
        cause = _too_little_text(len(there), known_room(at_end, place))
        for vm in there:
            name = cluster.vms[vm].name
            yield VmHarm(vm, name, HarmKind.PAUSE_AGAIN, world.now_ns, None, cause, full_volume=place.volume)


def _fullest_place(cluster: Cluster, vm: VirtualMachine) -> StoragePlace:
    return min(places_of(cluster, growing_disks(vm)), key=partial(_room_bytes, cluster), default=StoragePlace())


def _least_room_bytes(cluster: Cluster, vm: VirtualMachine) -> float:
    return _room_bytes(cluster, _fullest_place(cluster, vm))


def _room_bytes(cluster: Cluster, place: StoragePlace) -> float:
    known_bytes = known_room(cluster, place)
    return math.inf if known_bytes is None else known_bytes


def _is_paused_for_space(cluster: Cluster, vm: VirtualMachine) -> bool:
    return vm.state is VmState.PAUSED_CRITICAL and (vm.lacks_room or bool(full_place(cluster, vm)))


def _resumes(world: World, vm: VmId) -> bool:
    return run.apply(world, ResumeVm(vm), Silent()).accepted


def _too_little_text(vm_count: int, room_bytes: int | None) -> str:
    room = "the new space" if room_bytes is None else format_bytes(room_bytes)
    return f"{plural(vm_count, 'It was', 'They were')} paused for lack of space, and {room} is too little."
