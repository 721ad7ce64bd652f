"""Runs the minutes of a job's trial again without the job, to tell what it causes from what would happen anyway.

That is only done once the trial has found trouble, so a harmless job costs nothing more.
"""

from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, ServiceState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of, vms_sharing_room
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.trial.consequences import consequences
from hvgui.lab.forecasts.trial.harm_watch import HarmWatch, UnwatchedRecorder
from hvgui.requests.core.request import Request
from hvgui.requests.storage.pool import PoolRequest

_SAME_SECONDS = 1.0
"""Harm that begins so much earlier, or lasts so much longer, is still the same."""
_SAME_AMOUNT = 0.001
_CLEARLY_LONGER = 1.5
"""A job changes where and when a running drain moves its VMs. Their harm is only the job's if it's so much longer."""
_OF_FAILURES = (Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL_FAILURES)


class CourseWithoutJob:
    """The simulation as it would go on without a job. It only moves forward, so ask about the job's end first."""

    def __init__(self, start: World, requests: Sequence[Request]) -> None:
        self._start = start
        self._requests = requests
        self._world: World | None = None
        self._recorder = UnwatchedRecorder()

    def keep_caused_statements(self, worse: Assessment, with_job: World, is_late: Callable[[], bool]) -> Assessment:
        """Return what is `worse` in the trial, except what is as bad at that moment without the job."""
        # A pool that isn't simulated is a doubt about the forecast itself.
        suspects = worse.without(Aspect.POOL).troubles
        if not suspects or with_job.now_ns == self._start.now_ns:
            return worse
        world = self._advance_to(with_job.now_ns, is_late)
        if world is None:
            return worse
        needs_failures = any(trouble.aspect in _OF_FAILURES for trouble in suspects)
        anyway = consequences(self._start.cluster, world, failures=needs_failures).troubles
        own_places = self._find_own_places(with_job.cluster)

        def happens_anyway(trouble: Statement) -> bool:
            if trouble.volume is not None and StoragePlace(trouble.volume) in own_places:
                return False
            return trouble in suspects and any(_is_as_bad(other, trouble) for other in anyway)

        return replace(worse, statements=tuple(one for one in worse.statements if not happens_anyway(one)))

    def keep_caused_harm(self, harm: Harm, watch: HarmWatch, with_job: World, is_late: Callable[[], bool]) -> Harm:
        """Return the harm that `watch` has found in the trial, with what the job doesn't answer for in `anyway`."""
        suspects = [entry for entry in harm.vms if not entry.is_part_of_job]
        if suspects:
            own_vms = self._find_own_vms(with_job.cluster)
            suspects = [entry for entry in suspects if not self._is_own(entry, own_vms)]
        world = self._advance_to(with_job.now_ns, is_late) if suspects else None
        if world is None:
            return harm
        without_job = {entry.vm: entry for entry in watch.harm_so_far(world, self._recorder).vms}
        anyway = []
        for entry in suspects:
            other = without_job.get(entry.vm)
            if other is not None and self._is_same_harm(entry, other, world.cluster, with_job.cluster):
                anyway.append(entry)
        excused = {entry.vm for entry in anyway}
        return replace(harm.filter_vms(lambda entry: entry.vm not in excused), anyway=tuple(anyway))

    def cluster_at(self, time_ns: int, is_late: Callable[[], bool]) -> Cluster | None:
        """Return the cluster at any moment. None: there isn't time to get there."""
        world = self.world_at(time_ns, is_late)
        return None if world is None else world.cluster

    def world_at(self, time_ns: int, is_late: Callable[[], bool]) -> World | None:
        """Return the simulation at any moment. The caller mustn't change it, and the next call does."""
        if time_ns == self._start.now_ns:
            return self._start
        if self._world is not None and self._world.now_ns > time_ns:
            return CourseWithoutJob(self._start, self._requests).world_at(time_ns, is_late)
        return self._advance_to(time_ns, is_late)

    def _is_own(self, entry: VmHarm, own_vms: set[VmId]) -> bool:
        """Return whether a job answers for some harm even if it would happen anyway."""
        if entry.vm not in self._start.cluster.vms:
            return True
        if self._has_lost_its_node(entry.vm) and entry.vm not in self._find_named("vm"):
            return self._should_cure(entry)  # That it shares the job's storage has nothing to do with it.
        return entry.vm in own_vms or self._should_cure(entry)

    def _has_lost_its_node(self, vm: VmId) -> bool:
        cluster = self._start.cluster
        node = cluster.nodes[cluster.vms[vm].owner]
        return not (node.is_up and node.has_power and node.service is ServiceState.RUNNING)

    def _is_same_harm(self, entry: VmHarm, other: VmHarm, without_job: Cluster, with_job: Cluster) -> bool:
        """Return whether a VM's harm with the job is no worse than the `other`, which it has without."""
        if self._has_lost_its_node(entry.vm):
            return entry.badness <= other.badness  # Where and when it restarts is the cluster's choice.
        start = self._start.cluster
        if start.nodes[start.vms[entry.vm].owner].drain is DrainState.IN_PROGRESS:
            max_seconds = _CLEARLY_LONGER * (other.seconds or 0.0) + _SAME_SECONDS
            is_no_worse = (entry.badness, entry.loses_connections) <= (other.badness, other.loses_connections)
            return is_no_worse and (entry.seconds or 0.0) <= max_seconds
        # A VM that the job moves is one of its own.
        is_moved = without_job.vms[entry.vm].owner != with_job.vms[entry.vm].owner
        return not is_moved and not _is_earlier_or_worse(entry, other)

    def _advance_to(self, until_ns: int, is_late: Callable[[], bool]) -> World | None:
        """Return the simulation at that moment. None: there wasn't time, so the job answers for everything."""
        if self._world is None:
            self._world = self._start.fork()
        has_arrived = run.advance_to(self._world, until_ns, self._recorder, is_late)
        return self._world if has_arrived else None

    def _find_named(self, field: str) -> set[int]:
        """Return the objects that the requests have in a field."""
        values = (getattr(request, field, None) for request in self._requests)
        return {value for value in values if isinstance(value, int)}

    def _find_subjects(self, after: Cluster) -> list[VirtualMachine]:
        """Return the VMs that the job is about or has created, as they are afterward."""
        named = self._find_named("vm")
        return [vm for vm in after.vms.values() if vm.id in named or vm.id not in self._start.cluster.vms]

    def _find_own_vms(self, after: Cluster) -> set[VmId]:
        """Return the job's VMs, and those that have files in its storage."""
        subjects = {vm.id for vm in self._find_subjects(after)}
        return subjects | vms_sharing_room(after, self._find_own_places(after))

    def _find_own_places(self, after: Cluster) -> set[StoragePlace]:
        """Return the storage that the requests name, and that in which the job adds, changes or removes files."""
        before = self._start.cluster
        places = set(self._list_named_places(after))
        for vm in self._find_subjects(after):
            places.update(places_of(after, _list_changed_disks(before.vms.get(vm.id), vm)))
        for vm in before.vms.values():
            if vm.id not in after.vms:
                places.update(places_of(before, vm.disks))
        return places

    def _list_named_places(self, cluster: Cluster) -> Iterator[StoragePlace]:
        sans = self._find_named("san")
        luns = self._find_named("lun")
        luns.update(lun.id for lun in cluster.luns.values() if lun.san in sans)
        yield from (StoragePlace(lun=lun.id) for lun in cluster.luns.values() if lun.id in luns)
        volumes = self._find_named("volume")
        is_about_pool = any(isinstance(request, PoolRequest) for request in self._requests)
        for volume in cluster.volumes.values():
            if is_about_pool or volume.id in volumes or volume.lun in luns:
                yield StoragePlace(volume.id)

    def _should_cure(self, entry: VmHarm) -> bool:
        """Return whether the job works on the node or the network whose fault strikes a VM."""
        vm = self._start.cluster.vms[entry.vm]
        if entry.kind is HarmKind.NO_NETWORK and self._find_named("network"):
            return True
        # A lack of space has nothing to do with the VM's node.
        lacks_space = entry.kind is HarmKind.PAUSE and entry.is_lasting
        return not lacks_space and vm.owner in self._find_named("node")


def _list_changed_disks(before: VirtualMachine | None, after: VirtualMachine) -> list[VirtualDisk]:
    """Return the disks that a job has added, changed or removed. That a guest makes its files grow is no change."""
    if before is None:
        return list(after.disks)
    disks = [*before.disks, *after.disks]
    if [snapshot.id for snapshot in before.snapshots] != [snapshot.id for snapshot in after.snapshots]:
        return disks
    unchanged = set(map(_describe_file, before.disks)) & set(map(_describe_file, after.disks))
    return [disk for disk in disks if _describe_file(disk) not in unchanged]


def _describe_file(disk: VirtualDisk) -> tuple[object, ...]:
    return disk.name, disk.size_bytes, disk.kind, StoragePlace.chosen_for(disk)


def _is_earlier_or_worse(entry: VmHarm, without_job: VmHarm) -> bool:
    if entry.badness != without_job.badness or entry.loses_connections != without_job.loses_connections:
        return True
    is_earlier = in_seconds(without_job.began_ns - entry.began_ns) > _SAME_SECONDS
    is_longer = (entry.seconds or 0.0) > (without_job.seconds or 0.0) + _SAME_SECONDS
    return is_earlier or is_longer


def _is_as_bad(without_job: Statement, trouble: Statement) -> bool:
    if (without_job.aspect, without_job.subject) != (trouble.aspect, trouble.subject):
        return False
    return without_job.rating.rank >= trouble.rating.rank and without_job.amount + _SAME_AMOUNT >= trouble.amount
