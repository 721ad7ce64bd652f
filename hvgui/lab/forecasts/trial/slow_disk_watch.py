"""Finds out during the trial of a job how long other VMs wait behind the disk files that it writes."""

from collections.abc import Collection, Iterator

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.slow_disks import (
    ADVISED_LATENCY_SECONDS,
    MAX_NAMES,
    MIN_SLOW_SECONDS,
    SLOWER_FACTOR,
    DiskEffect,
    SlowDisks,
    round_milliseconds,
)
from hvgui.cluster.results.storage_load import GuestWaits, read_guest_waits, read_storage_load
from hvgui.cluster.rules.measurements.copy_speeds import san_of
from hvgui.cluster.rules.storage.neighbors import find_neighbors, is_load_known
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.engine.metrics import storage_sample
from hvgui.engine.procedures.vms.snapshots import MergeProcedure
from hvgui.engine.state.procedure import Procedure
from hvgui.engine.state.world import World
from hvgui.engine.storage.transfers import FileWriting

_MIN_STEP_SECONDS = 5.0
_STEP_SHARE = 0.1
"""A sample costs more than a simulated second, so later ones are this share of the passed time apart."""


class SlowDiskWatch:
    """Call `look` whenever the trial's simulation has moved on, and `find_effect` at its end."""

    def __init__(self, world: World, tasks: Collection[TaskId], merging_vms: Collection[VmId]) -> None:
        """`tasks`: those of the job, which may still grow. The merges of `merging_vms` belong to it too."""
        self._world = world
        self._tasks = tasks
        self._merging_vms = merging_vms
        self._began_ns = self._looked_ns = world.now_ns
        self._next_sample_ns = world.now_ns + 1  # A flow has no speed in the moment in which it begins.
        self._own_vms: set[VmId] = set()
        self._files: dict[StoragePlace, VirtualDisk] = {}
        """A file in each place whose data the job moves. ReFS, and ODX for zeros, move none."""
        self._is_slow = np.zeros(0, dtype=np.bool_)
        """By VM, since the last sample."""
        self._slow_seconds = np.zeros(0)
        self._worst: GuestWaits | None = None
        self._high_seconds = 0.0

    def look(self) -> None:
        """Count the time since the last call, and take a sample if one is due."""
        world = self._world
        if self._is_slow.any():
            self._slow_seconds += self._is_slow * in_seconds(world.now_ns - self._looked_ns)
        self._looked_ns = world.now_ns
        # Within a second, the speeds may be half settled. Whole ones are the same for every recorder.
        is_due = world.now_ns >= self._next_sample_ns and world.now_ns % NANOSECONDS == 0
        if not is_due and not self._is_slow.any():
            return
        writing = list(self._list_writing())
        if not writing:
            self._is_slow[:] = False
        elif is_due:
            self._take_sample(writing)

    @property
    def has_slow_vms(self) -> bool:
        """Whether some VM has been slow for long enough, so that the rest of the trial can't clear the job."""
        return bool((self._slow_seconds >= MIN_SLOW_SECONDS).any())

    def find_effect(self) -> SlowDisks | None:
        """Return how the other VMs have fared. None: the job has moved no data for a whole second."""
        if not self._files:
            return None
        cluster = self._world.cluster
        files = tuple(self._files.values())
        with_neighbors = [place for place in self._files if find_neighbors(cluster, place, self._own_vms)]
        if not with_neighbors:
            return SlowDisks(DiskEffect.NONE, files)
        if wait := self._describe_known_wait(files):
            return wait
        # No inventory has the usual latency, and the lab doesn't count the guests of a node's own drive.
        is_watched = all(is_load_known(cluster, place) and not place.is_local for place in with_neighbors)
        if is_imported(cluster) or not is_watched:
            return SlowDisks(DiskEffect.UNKNOWN, files)
        is_fast = self._high_seconds < ADVISED_LATENCY_SECONDS
        return SlowDisks(DiskEffect.UNNOTICED if is_fast else DiskEffect.NONE, files)

    def _describe_known_wait(self, files: tuple[VirtualDisk, ...]) -> SlowDisks | None:
        """Return the wait on the storage whose speed is known, if any VM may notice it."""
        worst = self._worst
        if worst is None:
            return None
        effect = DiskEffect.SLOW
        vms = np.flatnonzero(self._slow_seconds >= MIN_SLOW_SECONDS)
        told = np.isin(worst.vms, vms)
        if not told.any():
            effect = DiskEffect.LONGER_WAIT
            told = worst.high_seconds >= ADVISED_LATENCY_SECONDS
            vms = np.unique(worst.vms[told])
        if not told.any():
            return None
        cluster = self._world.cluster
        worst_name, *next_names = (cluster.vms[vm].name for vm in self._worst_first(vms, worst)[:MAX_NAMES])
        return SlowDisks(
            effect,
            files,
            vm_count=len(vms),
            vm_name=worst_name,
            seconds=float(self._slow_seconds.max()),
            range_seconds=(float(worst.low_seconds[told].min()), float(worst.high_seconds[told].max())),
            usual_seconds=float(worst.usual_seconds[told].mean()),
            is_assumed=is_imported(cluster),
            next_names=tuple(next_names),
        )

    def _worst_first(self, vms: NDArray[np.int64], waits: GuestWaits) -> list[VmId]:
        """Return VMs by their longest wait. Of those that wait alike, the one with the most I/O loses most."""
        longest_seconds = np.zeros(len(self._slow_seconds))
        np.maximum.at(longest_seconds, waits.vms, waits.high_seconds)
        records = self._world.cluster.vms

        def badness(vm: VmId) -> tuple[float, float]:
            # Waits that differ by less than their estimate shows are alike.
            return round_milliseconds(longest_seconds[vm]), records[vm].load.disk_iops.usual

        return sorted((VmId(int(vm)) for vm in vms), key=badness, reverse=True)

    def _list_writing(self) -> Iterator[tuple[VmId, tuple[VirtualDisk, ...]]]:
        """Yield the VM of each of the job's tasks that moves data now, with the files at the ends of its route."""
        world = self._world
        merges = (world.cluster.vms[vm].task for vm in self._merging_vms if vm in world.cluster.vms)
        for task in {*self._tasks, *merges}:
            procedure = None if task is None else world.procedures.get(task)
            if procedure is not None and (files := _moved_files(world, procedure)):
                yield procedure.vm, files

    def _take_sample(self, writing: list[tuple[VmId, tuple[VirtualDisk, ...]]]) -> None:
        world = self._world
        cluster = world.cluster
        step_seconds = max(_MIN_STEP_SECONDS, _STEP_SHARE * in_seconds(world.now_ns - self._began_ns))
        self._next_sample_ns = world.now_ns + nanoseconds(step_seconds)
        # A VM that waits for its turn is no neighbor either.
        self._own_vms.update(cluster.tasks[task].vm for task in self._tasks if task in cluster.tasks)
        sans = set()
        for vm, files in writing:
            self._own_vms.add(vm)
            for file in files:
                place = StoragePlace.of(cluster, file)
                self._files.setdefault(place, file)
                if (san := san_of(cluster, file)) is not None and is_load_known(cluster, place):
                    sans.add(san.id)
        if len(self._slow_seconds) < cluster.vm_rows:
            self._slow_seconds = np.pad(self._slow_seconds, (0, cluster.vm_rows - len(self._slow_seconds)))
        self._is_slow = np.zeros(len(self._slow_seconds), dtype=np.bool_)
        if not sans or (disks := storage_sample(world).disks) is None:
            return
        waits, high_seconds = read_guest_waits(disks, sans, self._own_vms)
        self._high_seconds = max(self._high_seconds, high_seconds)
        # A mean would hide the few VMs behind a full path among the many on a busy SAN.
        is_slow = _is_slow(waits.low_seconds, waits.usual_seconds)
        self._is_slow[waits.vms[is_slow]] = True
        for san_id in sans:
            # The graph of the latency draws this mean.
            load = read_storage_load(disks, san_id, self._own_vms, is_running=True)
            if load.slowed_vm_bits and _is_slow(load.usual_seconds + load.added_seconds, load.usual_seconds):
                self._is_slow[load.slowed_vms] = True
        if len(waits.vms) and (self._worst is None or _weight_of(waits) > _weight_of(self._worst)):
            self._worst = waits


def _is_slow(seconds: Column | float, usual_seconds: Column | float) -> NDArray[np.bool_]:
    slow_seconds = np.maximum(ADVISED_LATENCY_SECONDS, SLOWER_FACTOR * usual_seconds)
    return np.asarray(seconds >= slow_seconds)


def _weight_of(waits: GuestWaits) -> tuple[int, float]:
    """Return the key by which the worst moment is found."""
    return int((waits.low_seconds >= ADVISED_LATENCY_SECONDS).sum()), float(waits.high_seconds.sum())


def _moved_files(world: World, procedure: Procedure) -> tuple[VirtualDisk, ...]:
    """Return the files whose data a task moves now. Saved states and formatting don't count."""
    if isinstance(procedure, MergeProcedure):
        return () if procedure.offload.is_metadata_only else procedure.parts[:1]
    if not isinstance(procedure, FileWriting) or procedure.work_kind is None:
        return ()
    file = procedure.now
    if file is None or procedure.flow is None or procedure.offload(world, file).is_metadata_only:
        return ()
    return procedure.touched(world, file)
