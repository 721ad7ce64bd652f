"""Findings on full volumes and on old checkpoints, and the moves and merges that free space.

The two share a module because old checkpoints fill volumes, and merging them needs room on a volume. A *rise* is a
recent growth of a volume's use that is faster than its trend.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from datetime import date, timedelta
from functools import cache, partial
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot, deleted, grown_bytes, shown
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityResource
from hvgui.cluster.results.margin_limits import FULL, NEARLY_FULL
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.results.use_trend import UseRise
from hvgui.cluster.rules.measurements.usage_history import past_use_of, volume_trend
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.rules.storage.space_runway import is_only_short_by_writing
from hvgui.cluster.rules.storage.thin_volumes import room_bytes
from hvgui.cluster.rules.storage.volume_space import WARNING_DAYS, PlaceSize, StoragePlace, room_limit
from hvgui.cluster.rules.vms.checkpoint_age import checkpoint_age
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import span_text
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.names import count_of, plural
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.lab.findings.evidence import Evidence
from hvgui.lab.findings.extended_sizes import RISE_SHARE, extended_bytes, use_to_plan_for
from hvgui.lab.findings.pool_findings import more_drives_fix
from hvgui.requests.checks.disks.merging import max_merge_bytes, merging_of, why_pending
from hvgui.requests.checks.storage.storage_checks import without_room
from hvgui.requests.core.request import Request
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    key_of,
    of_node,
    of_vm,
    of_vms,
    of_volume,
    offered,
    on_vm,
    some_vms,
)
from hvgui.requests.findings.volumes import (
    deciding_rise,
    full_cluster_disk,
    full_drive,
    full_volume,
    gain_text,
    more_space_fix,
    vm_behind,
)
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject
from hvgui.requests.migration.move_outcomes import left_behind_text
from hvgui.requests.migration.moved_parts import part_names
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import ROOMY, MovableVms, spare_bytes_by_volume, stored_bytes
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.verdicts.storage_statements import fullness
from hvgui.requests.vms.lifecycle import ResumeVm
from hvgui.requests.vms.snapshots import DeleteSnapshot, MergeSnapshots

OLD_DAYS = 7
"""Our own limit: a checkpoint is a finding from this age on."""
LARGE_BYTES = 100 * GIB
"""Our own limit: old checkpoints are a warning once they take this much."""
_BACKUP_DAYS = 1
"""A backup that hasn't deleted its checkpoint by then didn't finish."""
_BACKUP_NAME = re.compile("backup|recovery", re.IGNORECASE)
RISE_WARNING_DAYS = 180
"""A rise that hasn't ended is a warning if it would use up what is left in so many days."""
RISE_DAYS = 730
"""A rise that hasn't ended gets a note if it would use up what is left in so many days."""
_FIND_CAUSE = "Find out what is growing there, such as a checkpoint, a log or a copy job."
_MAX_MOVES = 30
_MERGE_MARGIN = 1.1


class _OldCheckpoints(NamedTuple):
    """The old checkpoints of a VM."""

    vm: VirtualMachine
    checkpoints: tuple[Snapshot, ...]
    days: float | None
    """The age of the oldest, if it is known."""
    size_bytes: int
    freed_bytes: int
    """An estimate, because blocks that are new stay."""
    needed_bytes: int
    """The free space that merging needs."""
    place: StoragePlace
    """The location of the VM's largest changes."""

    @property
    def requests(self) -> list[Request]:
        """Return the requests that delete them."""
        return [DeleteSnapshot(self.vm.id, checkpoint.id) for checkpoint in self.checkpoints]


def space_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Return the findings on volumes, drives and checkpoints."""
    cluster = evidence.cluster
    with_checkpoints = [
        vm for vm in cluster.vms.values() if vm.snapshots and vm.can_run and not vm.protection.is_fragile
    ]
    old_sets = [old for vm in with_checkpoints if (old := _find_old_checkpoints(evidence, vm))]
    paused = [vm for vm in cluster.vms.values() if vm.lacks_room]
    for volume in cluster.volumes.values():
        evidence.pause()
        old_sets_here = [old for old in old_sets if old.place.volume == volume.id]
        if finding := _volume_space_finding(evidence, volume, old_sets_here):
            yield finding
        yield from _left_paused_findings(cluster, StoragePlace(volume.id), of_volume(volume), paused)
    for lun in cluster.luns.values():
        if finding := full_cluster_disk(cluster, lun):
            yield finding
    for drive in cluster.node_drives.values():
        if finding := full_drive(cluster, drive):
            yield finding
        node = of_node(cluster.nodes[drive.node])
        yield from _left_paused_findings(cluster, StoragePlace.on_drive(drive), node, paused)
    movable_on = cache(partial(MovableVms, cluster))
    yield from (_old_checkpoints_finding(cluster, old, movable_on) for old in old_sets)
    vms_with_old_checkpoints = {old.vm.id for old in old_sets}
    for vm in with_checkpoints:
        if vm.id not in vms_with_old_checkpoints and deleted(vm.snapshots) and vm.task is None:
            yield from _unmerged_findings(cluster, vm)


def roomiest_volume(cluster: Cluster, vm: VirtualMachine) -> Volume | None:
    """Return the volume with the most room for a VM's files, if they don't make it nearly full."""
    room = spare_bytes_by_volume(cluster)
    best = max(room, key=room.__getitem__, default=None)
    if best is not None and room[best] >= stored_bytes(cluster, vm):
        return cluster.volumes[best]
    return None


def _volume_space_finding(
    evidence: Evidence, volume: Volume, old_sets: Sequence[_OldCheckpoints]
) -> HealthFinding | None:
    """Return the finding on a volume's space, with a fix that makes room for its growth."""
    cluster = evidence.cluster
    growth = past_use_of(cluster, volume).trend
    rise = growth.rise if growth else None
    free_bytes = max(0, room_bytes(cluster, volume))
    finding = full_volume(cluster, volume)
    if finding is None:
        return _rising_volume_finding(cluster, volume, rise) if rise else None
    if evidence.plans_fixes and (cure := _cure_of_recent_rise(cluster, volume)):
        return replace(finding, fix=cure)
    if not evidence.plans_fixes or is_only_short_by_writing(cluster, StoragePlace(volume.id)):
        return finding  # The fixes below make room for the growth that a history shows.
    growth_bytes = growth.gain(WARNING_DAYS + 1) if growth else 0.0
    if rise and rise.is_pace:
        growth_bytes = min(growth_bytes, free_bytes + RISE_SHARE * volume.size_bytes)
    if growth_bytes:
        growth_bytes += (1 - FULL) * volume.size_bytes  # The space only lasts until there.
    fix = _free_space_fix(cluster, volume, old_sets, round(growth_bytes))
    if rise:
        fix = replace(fix, advice=f"{_FIND_CAUSE} This only buys time: {fix.advice}")
    details = list(finding.details)
    if old_sets:
        size = format_bytes(sum(old.size_bytes for old in old_sets))
        vm_names = some_vms(cluster, [old.vm.id for old in old_sets])
        details.append(f"{in_terms_of(cluster.profile, 'Old snapshots')} of {vm_names} take {size}.")
    return replace(finding, fix=fix, details=tuple(details))


def _cure_of_recent_rise(cluster: Cluster, volume: Volume) -> HealthFix | None:
    """More space would only buy days, so the fix for a rise goes to its cause."""
    rise = deciding_rise(cluster, StoragePlace(volume.id))
    if rise is None:
        return None
    vm = vm_behind(cluster, rise)
    if vm is None:
        return HealthFix(f"{_FIND_CAUSE} Until then, extend {volume.name}.")
    checkpoints = shown(vm.snapshots)
    if not rise.is_in_checkpoint or len(checkpoints) != 1 or vm.protection.is_fragile:
        what = "needs its checkpoints" if rise.is_in_checkpoint else "should write so much"
        return HealthFix(f"Find out whether {vm.name} {what}. Until then, extend {volume.name}.")
    (checkpoint,) = checkpoints
    advice = f"Delete the checkpoint '{checkpoint.name}' of {vm.name}"
    question = f"{advice}? On the real cluster, that can't be undone."
    if _is_of_backup(checkpoint):
        question += " Make sure that no backup is running."
    return offered(cluster, "Delete checkpoint", f"{advice}.", [DeleteSnapshot(vm.id, checkpoint.id)], question)


def _left_paused_findings(
    cluster: Cluster, place: StoragePlace, holder: HealthObject, paused: Sequence[VirtualMachine]
) -> Iterator[HealthFinding]:
    """Yield the finding on VMs that a full place has paused. They don't resume by themselves once it has room."""
    stored_here = (vm for vm in paused if place.holds_any(cluster, vm.disks))
    vms = [vm.id for vm in stored_here if not without_room(cluster, vm)]
    if not vms:
        return
    names = some_vms(cluster, vms)
    yield HealthFinding(
        key_of("left-paused", place.name_in(cluster)),
        CRITICAL,
        f"{names} {plural(len(vms), 'is', 'are')} still paused for lack of space",
        f"{place.name_in(cluster)} has room now, but a VM doesn't resume by itself.",
        (*of_vms(cluster, vms), holder),
        offered(cluster, "Resume", f"Resume {names}.", [ResumeVm(vm) for vm in vms]),
        Urgency.NOW,
        len(vms),
    )


def _rising_volume_finding(cluster: Cluster, volume: Volume, rise: UseRise) -> HealthFinding | None:
    """Return the finding on a rise that hasn't ended, but doesn't surely fill the volume soon."""
    free_bytes = max(0, room_bytes(cluster, volume))
    size = PlaceSize(volume.size_bytes, volume.used_bytes, free_bytes)
    days = rise.days_for(size.room_before_critical_bytes)
    if days > (RISE_DAYS if rise.is_pace else WARNING_DAYS):
        return None
    return HealthFinding(
        key_of("volume-rising", volume.name),
        WARNING if days <= RISE_WARNING_DAYS else INFO,
        f"{volume.name} {gain_text(rise)}",
        f"If that goes on, it's critically full in about {span_text(days)}.",
        (of_volume(volume),),
        HealthFix(_FIND_CAUSE),
        Urgency.SOON if days <= RISE_WARNING_DAYS else Urgency.SOMEDAY,
        days_left=days,
        details=(f"{format_bytes(free_bytes)} of {format_bytes(volume.size_bytes)} are free.",),
    )


# Fixes


def _free_space_fix(
    cluster: Cluster, volume: Volume, old_sets: Sequence[_OldCheckpoints], growth_bytes: int
) -> HealthFix:
    """Merge the old checkpoints, and move VMs until the merges have room and the volume is no longer nearly full."""
    busy = (task for task in cluster.tasks.values() if task.kind in (TaskKind.MERGE, TaskKind.STORAGE_MIGRATION))
    if not {task.vm for task in busy}.isdisjoint(StoragePlace(volume.id).vms_in(cluster)):
        return HealthFix(f"Wait until the files on {volume.name} have been moved or merged.")
    if not cluster.luns[volume.lun].up:
        return more_space_fix(volume)
    old_sets = [old for old in old_sets if _can_merge_now(cluster, old)]
    free_bytes = volume.size_bytes - volume.used_bytes
    wanted_bytes = max(round((1 - ROOMY) * volume.size_bytes), growth_bytes) - sum(old.freed_bytes for old in old_sets)
    lacking_bytes = max(wanted_bytes, _merge_room_bytes(old_sets)) - free_bytes
    moves = _moves_away(MovableVms(cluster, volume.id), lacking_bytes, {old.vm.id for old in old_sets})
    if moves is None or not (moves or old_sets):
        return _extension_fix(cluster, volume, growth_bytes)
    if not old_sets:
        fix = offered(cluster, "Move VMs", f"{_move_text(cluster, moves)}.", moves)
    else:
        fix = _merge_fix(cluster, old_sets, moves)
    return replace(fix, advice=f"{fix.advice} {left_behind_text(cluster, volume.id, moves, empties=False)}".rstrip())


def _extension_fix(cluster: Cluster, volume: Volume, free_bytes: int) -> HealthFix:
    """Extend a volume until it's no longer nearly full and has so much free. Its pool may need more drives."""
    in_pool = cluster.pool.volume(volume.lun)
    planned_bytes = NEARLY_FULL * (volume.used_bytes + free_bytes)
    if in_pool is None:
        # The same size as in Capacity's option. A pool's space is better left to all of its volumes.
        trend = volume_trend(cluster.readings, volume.name)
        use = CapacityResource(
            "volume", volume.name, "", volume.used_bytes, volume.size_bytes, "", date.min, trend=trend
        )
        planned_bytes = max(planned_bytes, use_to_plan_for(use, CapacityQuestion().months))
    more_bytes = extended_bytes(volume, planned_bytes) - volume.size_bytes
    if in_pool is not None and in_pool.is_thin and more_bytes < GIB:
        return more_drives_fix(cluster, lambda grown: room_bytes(grown, volume) >= free_bytes) or more_space_fix(volume)
    request = ExtendVolume(volume.id, volume.size_bytes + more_bytes)
    extension_text = f"{volume.name} to {format_bytes(request.size_bytes)}"
    if in_pool is not None and request.size_bytes > request.extension(cluster).largest_bytes():
        drives = more_drives_fix(cluster, lambda grown: request.size_bytes <= request.extension(grown).largest_bytes())
        if drives is None or present_outage(cluster):
            return HealthFix(f"Add drives to the pool and extend {volume.name}, or delete files on it.")
        advice = f"{drives.advice.removesuffix('.')}, and extend {extension_text}."
        return replace(drives, advice=advice, requests=(*drives.requests, request))
    san = cluster.sans[cluster.luns[volume.lun].san].name
    question = f"Extend {extension_text}? hvgui doesn't know whether {san} has another {format_bytes(more_bytes)} free."
    if in_pool is not None or not is_imported(cluster):
        question = ""
    return offered(cluster, "Extend", f"Extend {extension_text}.", [request], question)


def _merge_room_bytes(old_sets: Sequence[_OldCheckpoints]) -> int:
    """Return the free space for merging, with a margin for what guests write meanwhile."""
    return round(_MERGE_MARGIN * sum(old.needed_bytes for old in old_sets))


def _can_merge_now(cluster: Cluster, old: _OldCheckpoints) -> bool:
    is_free = not any(request.refusals(cluster) for request in old.requests)
    return is_free and (cluster.profile.features.live_merge or not old.vm.state.holds_memory)


def _merge_fix(cluster: Cluster, old_sets: Sequence[_OldCheckpoints], moves: Sequence[MoveStorage]) -> HealthFix:
    count = sum(len(old.checkpoints) for old in old_sets)
    vm_names = some_vms(cluster, [old.vm.id for old in old_sets])
    checkpoints_text = f"the old {in_terms_of(cluster.profile, plural(count, 'snapshot', 'snapshots'))} of {vm_names}"
    advice = f"{_move_text(cluster, moves)}, and merge {checkpoints_text}." if moves else f"Merge {checkpoints_text}."
    question = f"Delete {checkpoints_text}? On the real cluster, that can't be undone."
    if any(_is_of_backup(checkpoint) for old in old_sets for checkpoint in old.checkpoints):
        question += " Make sure that no backup is running."
    return offered(
        cluster, "Merge", advice, [*moves, *(request for old in old_sets for request in old.requests)], question
    )


def _move_text(cluster: Cluster, moves: Sequence[MoveStorage]) -> str:
    targets = {move.volume for move in moves if move.volume is not None}
    where = cluster.volumes[targets.pop()].name if len(targets) == 1 else "other volumes"
    what = "the storage"
    if len(moves) == 1 and moves[0].only:
        what = part_names(cluster.vms[moves[0].vm], moves[0].only)
    elif any(move.only for move in moves):
        what = "files"
    return f"Move {what} of {some_vms(cluster, [move.vm for move in moves])} to {where}"


def _moves_away(movable: MovableVms, lacking_bytes: int, staying: Collection[VmId]) -> list[MoveStorage] | None:
    """Return few and small moves that free so much on a volume. None: the other volumes can't take that."""
    proposal = movable.propose(lacking_bytes, _MAX_MOVES, staying)
    return None if proposal.lacking_bytes else proposal.moves


# Checkpoints


def _age_days(evidence: Evidence, checkpoint: Snapshot) -> float | None:
    age = checkpoint_age(evidence.cluster, checkpoint, evidence.time_ns)
    if age is None:
        return None
    if checkpoint.created:
        return age.days
    return age / timedelta(days=1)


def _is_of_backup(checkpoint: Snapshot) -> bool:
    # Only the name can tell if the type wasn't read.
    if checkpoint.purpose is None:
        return bool(checkpoint.created and _BACKUP_NAME.search(checkpoint.name))
    return checkpoint.purpose is CheckpointPurpose.BACKUP


def _is_recovery_point(vm: VirtualMachine, checkpoint: Snapshot) -> bool:
    if checkpoint.purpose is None:
        replication = vm.protection.replication
        return replication is not None and replication.is_copy and not checkpoint.taken_ns
    return checkpoint.purpose is CheckpointPurpose.RECOVERY_POINT


def _goes_at_next_shutdown(vm: VirtualMachine, checkpoint: Snapshot) -> bool:
    return checkpoint.is_automatic and vm.state.holds_memory and vm.current_snapshot == checkpoint.id


def _find_old_checkpoints(evidence: Evidence, vm: VirtualMachine) -> _OldCheckpoints | None:
    """Return the checkpoints of a VM that are old, or large if their age is unknown. None: it has none."""
    checkpoints = [checkpoint for checkpoint in shown(vm.snapshots) if not _is_recovery_point(vm, checkpoint)]
    # Of a checkpoint that Hyper-V is going to merge by itself, only the size counts.
    ages = {
        checkpoint.id: None if _goes_at_next_shutdown(vm, checkpoint) else _age_days(evidence, checkpoint)
        for checkpoint in checkpoints
    }
    sizes = {number: grown_bytes(vm.snapshots, number, vm.current_snapshot, vm.disks) for number in ages}

    def is_old(checkpoint: Snapshot) -> bool:
        limit_days = _BACKUP_DAYS if checkpoint.purpose is CheckpointPurpose.BACKUP else OLD_DAYS
        if (age := ages[checkpoint.id]) is None:
            return sizes[checkpoint.id] >= LARGE_BYTES
        return age >= limit_days

    # The younger checkpoints of a backup that keeps failing are leftovers too, except the one that it is using.
    backup_checkpoints = [checkpoint for checkpoint in checkpoints if _is_of_backup(checkpoint)]
    chain: set[int] = set()
    if any(map(is_old, backup_checkpoints)):
        chain = {checkpoint.id for checkpoint in backup_checkpoints}
    in_use = backup_checkpoints[-1].id if backup_checkpoints and vm.protection.is_backing_up else None
    old = tuple(
        checkpoint
        for checkpoint in checkpoints
        if is_old(checkpoint) or (checkpoint.id in chain and checkpoint.id != in_use)
    )
    if not old:
        return None
    largest_disk = max(vm.disks, key=lambda disk: disk.file_bytes, default=None)
    mergings = [merging_of(vm, checkpoint) for checkpoint in old]
    return _OldCheckpoints(
        vm,
        old,
        days=max((age for checkpoint in old if (age := ages[checkpoint.id]) is not None), default=None),
        size_bytes=sum(sizes[checkpoint.id] + checkpoint.memory_bytes for checkpoint in old),
        freed_bytes=sum(merging.freed_bytes for merging in mergings),
        needed_bytes=sum(sum(merging.growth().values()) for merging in mergings),
        place=StoragePlace.of(evidence.cluster, largest_disk) if largest_disk else StoragePlace(),
    )


def _old_checkpoints_finding(
    cluster: Cluster, old: _OldCheckpoints, movable_on: Callable[[VolumeId], MovableVms]
) -> HealthFinding:
    vm = old.vm
    count = len(old.checkpoints)
    place = old.place
    volume = None if place.volume is None else cluster.volumes[place.volume]
    backup_count = sum(checkpoint.purpose is CheckpointPurpose.BACKUP for checkpoint in old.checkpoints)
    consequence = _space_taken_clause(old, volume)
    moves: list[MoveStorage] | None = []  # None: moving VMs away can't make enough room.
    free_bytes = room_limit(cluster, place) if place.is_booked else None
    lacks_room_to_merge = free_bytes is not None and old.needed_bytes > free_bytes
    if free_bytes is not None and lacks_room_to_merge:
        lacking = format_bytes(old.needed_bytes - free_bytes)
        consequence += f", and merging needs an estimated {lacking} more than is free there."
        moves = None
        if volume is not None:
            moves = _moves_away(movable_on(volume.id), _merge_room_bytes([old]) - free_bytes, (vm.id,))
    elif vm.is_running:
        consequence += f", and {plural(count, 'grows', 'grow')} with what the guest writes."
    else:
        consequence += "."
    if moves is None:
        fix = _extend_and_merge_fix(cluster, old, volume)
    else:
        fix = _merge_fix(cluster, [old], moves)
        if vm.state.holds_memory and not cluster.profile.features.live_merge:
            fix = replace(fix, advice=f"{fix.advice} The files are merged when {vm.name} is next off.")
    if backup_count:
        fix = replace(fix, advice=f"{fix.advice} First check that no backup of {vm.name} is running.")
    objects = [HealthObject("checkpoint", checkpoint.name, vm.id, checkpoint.id) for checkpoint in old.checkpoints]
    objects.append(of_vm(vm))
    if volume:
        objects.append(of_volume(volume))
    details: tuple[str, ...] = ()
    if old.size_bytes:
        details = (f"Merging frees an estimated {format_bytes(max(0, old.freed_bytes))}.",)
    max_bytes = max_merge_bytes(cluster, vm, [checkpoint.id for checkpoint in old.checkpoints]).total()
    if max_bytes > old.needed_bytes:
        needs = f"Meanwhile, it needs an estimated {format_bytes(old.needed_bytes)}"
        details += (f"{needs}, or up to {format_bytes(max_bytes)} if no new data replaces old data.",)
    return HealthFinding(
        key_of("old-checkpoint", vm.name),
        WARNING if lacks_room_to_merge or backup_count or old.size_bytes >= LARGE_BYTES else INFO,
        _old_checkpoints_title(cluster, old, are_all_of_backups=backup_count == count),
        consequence,
        tuple(objects),
        fix,
        Urgency.SOON if volume and fullness(volume).is_trouble else Urgency.SOMEDAY,
        1,
        details=details,
    )


def _old_checkpoints_title(cluster: Cluster, old: _OldCheckpoints, *, are_all_of_backups: bool) -> str:
    name = old.vm.name
    count = len(old.checkpoints)
    word = in_terms_of(cluster.profile, "snapshot")
    if are_all_of_backups:
        return f"{plural(count, 'A backup has', 'Backups have')} left {count_of(count, word)} on {name}"
    if count > 1:
        return f"{name} has {count_of(count, f'old {word}')}"
    if old.days:
        return f"{name} has a {word} that is {span_text(old.days)} old"
    return f"{name} has a large {word}"


def _space_taken_clause(old: _OldCheckpoints, volume: Volume | None) -> str:
    subject = plural(len(old.checkpoints), "It takes", "They take")
    if old.size_bytes:
        place = f" of {volume.name}" if volume else ""
        return f"{subject} {format_bytes(old.size_bytes)}{place}"
    # Inventories often don't have the size.
    place = f" on {volume.name}" if volume else ""
    return f"{subject} an unknown amount of space{place}"


def _extend_and_merge_fix(cluster: Cluster, old: _OldCheckpoints, volume: Volume | None) -> HealthFix:
    """Return the fix for checkpoints that have no room to merge, even if other VMs move away."""
    if volume is not None and _can_merge_now(cluster, old):
        extension = _extension_fix(cluster, volume, _merge_room_bytes([old]))
        if extension.requests:
            merge = _merge_fix(cluster, [old], ())
            advice = f"{extension.advice} {merge.advice}"
            question = f"{extension.question} {merge.question}".strip()
            return HealthFix(advice, merge.label, (*extension.requests, *merge.requests), question)
    first = "Free some space on its drive" if volume is None else "Extend the volume"
    return HealthFix(f"{first}, and then delete the {in_terms_of(cluster.profile, 'snapshot')}.")


def _unmerged_findings(cluster: Cluster, vm: VirtualMachine) -> Iterator[HealthFinding]:
    """Return the finding that the files of a deleted checkpoint wait, unless they only hold other checkpoints."""
    why = why_pending(cluster, vm)
    if why is not None and why.code != "branches":
        merge = offered(cluster, "Merge", "Merge the files.", [MergeSnapshots(vm.id)])
        yield on_vm(
            "old-checkpoint",
            vm,
            WARNING if why.code == "no-room" else INFO,
            f"A deleted {in_terms_of(cluster.profile, 'snapshot')} of {vm.name} isn't merged",
            why.message,
            merge if merge.requests else why.remedy,
            Urgency.SOMEDAY,
        )
