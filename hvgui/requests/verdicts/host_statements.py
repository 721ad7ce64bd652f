"""The three verdicts on a standalone host, which stand where a cluster has those on failures.

They say whether there is memory for the VMs that are off, whether a drive can fill up, and which VMs come back after a
restart. As in a cluster's verdict, what is known to be bad comes before what isn't known.
"""

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, FactGap, OptionalSetting, Question, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vm_settings import StartAction, StopAction
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement, stated
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.knowledge.facts import gap_of, source_of
from hvgui.cluster.rules.knowledge.gap_topics import DECIDE_FREE_MEMORY
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, gap_remedy
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.storage.volume_space import (
    StoragePlace,
    advised_free_bytes,
    growth_ahead,
    known_room,
    places_of,
)
from hvgui.cluster.rules.vms.dynamic_memory import reclaimable_bytes
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes
from hvgui.requests.core.problems import capitalized
from hvgui.requests.findings.faults import findings_on
from hvgui.requests.findings.parts import some_vms
from hvgui.requests.findings.request_warnings import endangering
from hvgui.requests.findings.volumes import full_drive, full_volume
from hvgui.requests.health.report import HealthFinding

# The codes of verdicts that are the kinds of Health's findings too. The others have their cause in another finding.
NO_MEMORY_TO_START = "no-memory-to-start"
NOT_ALL_CAN_START = "not-all-can-start"
DRIVE_CAN_FILL = "drive-can-fill"
NO_MEMORY_AFTER_RESTART = "no-memory-after-restart"
STAYS_OFF = "stays-off"

_FREE_MEMORY = "Shut down another VM first, or lower the startup memory."
_UNKNOWN_TITLES = {
    Aspect.HOST_MEMORY: "Free memory is unknown",
    Aspect.HOST_DRIVES: "Free space is unknown",
    Aspect.HOST_RESTART: "Unknown which VMs come back",
}


def host_of(cluster: Cluster) -> Node:
    """Return the only node of a standalone host."""
    return next(iter(cluster.nodes.values()))


def host_verdicts(cluster: Cluster) -> tuple[Statement, ...]:
    """Return one statement on each of `HOST_ASPECTS`."""
    return _memory_verdict(cluster), drive_verdict(cluster), _restart_verdict(cluster)


def _unknown(cluster: Cluster, aspect: Aspect, gap: FactGap) -> Statement:
    reason = f"{capitalized(gap_clause(cluster, gap))}."
    return _unknown_because(aspect, reason, gap_remedy(cluster, gap))


def _unknown_because(aspect: Aspect, reason: str, remedy: str) -> Statement:
    return stated(aspect, Rating.UNKNOWN, _UNKNOWN_TITLES[aspect], reason, remedy, "not-read", subject=WHOLE_CLUSTER)


def _good(aspect: Aspect, title: str, detail: str = "") -> Statement:
    return stated(aspect, Rating.GOOD, title, detail, "", "", subject=WHOLE_CLUSTER)


def _warning(
    aspect: Aspect, code: str, title: str, detail: str, remedy: str, vms: Iterable[VirtualMachine]
) -> Statement:
    statement = stated(aspect, Rating.WARNING, title, detail, remedy, code, subject=WHOLE_CLUSTER)
    return replace(statement, vms=tuple(vm.id for vm in vms))


def _names(cluster: Cluster, vms: Iterable[VirtualMachine]) -> str:
    return some_vms(cluster, [vm.id for vm in vms])


def memory_doubts(cluster: Cluster) -> list[FactGap]:
    """Return the gaps that leave open how much memory a host has for further VMs."""
    return [gap for gap in doubts(cluster, Question.START) if gap.topic in DECIDE_FREE_MEMORY]


# Memory


def _memory_verdict(cluster: Cluster) -> Statement:
    aspect = Aspect.HOST_MEMORY
    if gaps := memory_doubts(cluster):
        return _unknown(cluster, aspect, gaps[0])
    host = host_of(cluster)
    if not host.is_up:
        return _unknown_because(aspect, f"{host.name} isn't running.", "")
    free_bytes = max(0, cluster.free_bytes_on(host.id))
    # A VM that is starting has reserved its memory already.
    off = [vm for vm in cluster.vms.values() if vm.can_run and not vm.assigned_bytes and not _is_starting(cluster, vm)]
    if not off:
        return _good(aspect, "No VM is off", f"{format_bytes(free_bytes)} of memory is available.")
    needed_bytes = sum(vm.memory_bytes for vm in off)
    if needed_bytes <= free_bytes:
        title = f"There is memory for {_names(cluster, off)}"
        return _good(aspect, title, _need_sentence(len(off), needed_bytes, free_bytes))
    releasable_bytes = reclaimable_bytes(cluster, host.id) if cluster.profile.features.makes_room else 0
    if too_large := [vm for vm in off if vm.memory_bytes > free_bytes + releasable_bytes]:
        smallest = min(too_large, key=lambda vm: vm.memory_bytes)
        needed, free = format_compared_bytes(smallest.memory_bytes, free_bytes)
        title = f"There is no memory for {_names(cluster, too_large)}"
        detail = f"{smallest.name} needs {needed}, and {free} is available."
        return _warning(aspect, NO_MEMORY_TO_START, title, detail, _FREE_MEMORY, too_large)
    title = f"There isn't memory for {_names(cluster, off)} at once"
    if needed_bytes <= free_bytes + releasable_bytes:
        title = "Running VMs must release memory first"
    detail = _need_sentence(len(off), needed_bytes, free_bytes)
    return _warning(aspect, NOT_ALL_CAN_START, title, detail, _FREE_MEMORY, off)


def _is_starting(cluster: Cluster, vm: VirtualMachine) -> bool:
    return vm.task in cluster.tasks and bool(cluster.tasks[vm.task].reserved_bytes)


def _need_sentence(vm_count: int, needed_bytes: int, available_bytes: int) -> str:
    needed, available = format_compared_bytes(needed_bytes, available_bytes)
    return f"{plural(vm_count, 'It needs', 'They need')} {needed}, and {available} is available."


# Drives


def places_with_disks(cluster: Cluster) -> list[StoragePlace]:
    """Return the drives and shares that hold disk files of VMs. A pass-through disk has no file."""
    disks = (disk for vm in cluster.vms.values() for disk in vm.disks if disk.path or disk.volume is not None)
    return [place for place in places_of(cluster, disks) if place.lun is None]


def drive_verdict(cluster: Cluster) -> Statement:
    """Return whether a drive is full, or would be if all disks on it grew to their size."""
    aspect = Aspect.HOST_DRIVES
    places = places_with_disks(cluster)
    if full := [finding for place in places if (finding := _full_place(cluster, place))]:
        worst = max(full, key=lambda finding: finding.severity.rating.rank)
        return stated(
            aspect,
            worst.severity.rating,
            worst.title,
            worst.consequence,
            worst.fix.advice,
            worst.kind,
            subject=WHOLE_CLUSTER,
        )
    return _growth_verdict(cluster, places)


def filling_beside_full_drive(cluster: Cluster) -> list[Statement]:
    """Return the verdict that further drives can fill up, if `drive_verdict` is taken by one that is full already."""
    places = places_with_disks(cluster)
    others = [place for place in places if not _full_place(cluster, place)]
    if others == places:
        return []
    verdict = _growth_verdict(cluster, others)
    return [verdict] if verdict.code == DRIVE_CAN_FILL else []


def _growth_verdict(cluster: Cluster, places: Sequence[StoragePlace]) -> Statement:
    aspect = Aspect.HOST_DRIVES
    room = {place: room_bytes for place in places if (room_bytes := usable_room(cluster, place)) is not None}
    growth = {place: growth_ahead(cluster, place) for place in room}
    tightest_first = sorted(room, key=lambda place: room[place] - growth[place])
    gaps = doubts(cluster, Question.SPACE)
    are_sizes_known = all(gap.topic not in (Topic.NODE, Topic.DISK_SIZES, Topic.DISK_TYPES) for gap in gaps)
    filling = [place for place in tightest_first if growth[place] > room[place]]
    if filling and are_sizes_known:
        return _filling_places(cluster, filling, growth[filling[0]], room[filling[0]])
    if unknown := unknown_space(cluster):
        return unknown
    if not places:
        return _good(aspect, "No VM has a disk file")
    tightest = tightest_first[0]
    left = format_bytes(room[tightest] - growth[tightest])
    detail = f"With all disks at their full size, {short_name(cluster, tightest)} has {left} left."
    return _good(aspect, "The disks can't fill a drive", detail)


def unknown_space(cluster: Cluster) -> Statement | None:
    """Return the verdict that a host's free space, or the growth of its disks, isn't known. None: both are."""
    aspect = Aspect.HOST_DRIVES
    if gaps := doubts(cluster, Question.SPACE):
        return _unknown(cluster, aspect, gaps[0])
    if unread := [place for place in places_with_disks(cluster) if known_room(cluster, place) is None]:
        reason = f"The space of {list_names([place.name_in_sentence(cluster) for place in unread])} wasn't read."
        return _unknown_because(aspect, reason, "Read the host again, or enter the free space.")
    for topic in (Topic.VM_DISKS, Topic.DISK_SIZES, Topic.DISK_TYPES):
        if unasked := gap_of(cluster, topic):
            return _unknown(cluster, aspect, unasked)
    return None


def usable_room(cluster: Cluster, place: StoragePlace) -> int | None:
    """Return what VMs can still write to a place, without what Windows needs there. None: that isn't known."""
    room_bytes = known_room(cluster, place)
    if room_bytes is None:
        return None
    return max(0, room_bytes - advised_free_bytes(cluster, place))


def _full_place(cluster: Cluster, place: StoragePlace) -> HealthFinding | None:
    if drive := place.drive_in(cluster):
        return full_drive(cluster, drive)
    if place.volume is not None:
        return full_volume(cluster, cluster.volumes[place.volume])
    return None


def short_name(cluster: Cluster, place: StoragePlace) -> str:
    """Return the name of a place without that of the host, such as `D:`."""
    drive = place.drive_in(cluster)
    return drive.name if drive else place.name_in(cluster)


def _filling_places(cluster: Cluster, places: Sequence[StoragePlace], growth_bytes: int, room_bytes: int) -> Statement:
    """Return the verdict that disks can outgrow some places. The figures are those of the first."""
    names = [short_name(cluster, place) for place in places]
    growth, room = format_compared_bytes(growth_bytes, room_bytes)
    return _warning(
        Aspect.HOST_DRIVES,
        DRIVE_CAN_FILL,
        f"{list_names(names)} can fill up",
        f"The disks on {names[0]} can grow by {growth}, and have room for {room}.",
        "Watch the free space, or move the storage of a VM to another drive.",
        (cluster.vms[vm] for place in places for vm in place.vms_in(cluster)),
    )


# A restart


def _restart_verdict(cluster: Cluster) -> Statement:
    aspect = Aspect.HOST_RESTART
    vms = [vm for vm in cluster.vms.values() if vm.can_run]
    returning = [vm for vm in vms if _starts_with_host(vm)]
    if finding := _danger_to_restart(cluster, returning):
        return stated(
            aspect,
            Rating.WARNING,
            "VMs may not come back",
            f"{finding.title}.",
            finding.fix.advice,
            "fault",
            subject=WHOLE_CLUSTER,
        )
    verdict = _no_memory_to_return(cluster, returning) or _staying_off(cluster, vms)
    return verdict or _unknown_return(cluster, vms, returning) or _all_return(returning)


def _no_memory_to_return(cluster: Cluster, returning: Sequence[VirtualMachine]) -> Statement | None:
    needed_bytes = sum(map(_bytes_to_return, returning))
    available_bytes = host_of(cluster).memory_for_vms_bytes
    if needed_bytes <= available_bytes or memory_doubts(cluster) or _with_unread_actions(cluster, returning):
        return None
    title = "Not all VMs have memory after a restart"
    detail = _need_sentence(len(returning), needed_bytes, available_bytes)
    remedy = "Let fewer VMs start automatically, or lower their startup memory."
    return _warning(Aspect.HOST_RESTART, NO_MEMORY_AFTER_RESTART, title, detail, remedy, returning)


def _staying_off(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Statement | None:
    staying_off = [vm for vm in vms if _is_meant_to_run(vm) and not _starts_with_host(vm)]
    if not staying_off:
        return None
    count = len(staying_off)
    title = f"{_names(cluster, staying_off)} {plural(count, 'stays', 'stay')} off after a restart"
    detail = f"{plural(count, 'Its', 'Their')} automatic start action is Nothing."
    remedy = f"Let {plural(count, 'it start if it was', 'them start if they were')} running."
    return _warning(Aspect.HOST_RESTART, STAYS_OFF, title, detail, remedy, staying_off)


def _unknown_return(
    cluster: Cluster, vms: Sequence[VirtualMachine], returning: Sequence[VirtualMachine]
) -> Statement | None:
    returning_ids = {vm.id for vm in returning}
    for gap in doubts(cluster, Question.START):
        is_of_other_vms = gap.vms and returning_ids.isdisjoint(gap.vms)
        # A VM whose state wasn't read only seems to be off.
        if not is_of_other_vms or gap.topic in (Topic.NODE, Topic.VM_STATES, Topic.VM_CONDITIONS):
            return _unknown(cluster, Aspect.HOST_RESTART, gap)
    if unread := _with_unread_actions(cluster, vms):
        reason = f"The automatic start action of {_names(cluster, unread)} wasn't read."
        return _unknown_because(Aspect.HOST_RESTART, reason, "Read the host with the current collector.")
    return None


def _with_unread_actions(cluster: Cluster, vms: Iterable[VirtualMachine]) -> list[VirtualMachine]:
    return [vm for vm in vms if not source_of(cluster, OptionalSetting.START_ACTION, vm).is_known]


def _all_return(returning: Sequence[VirtualMachine]) -> Statement:
    aspect = Aspect.HOST_RESTART
    if not returning:
        return _good(aspect, "No VM starts with the host", "None is running.")
    names = list_names([vm.name for vm in returning])
    title = f"{count_of(len(returning), 'VM')} {plural(len(returning), 'comes', 'come')} back after a restart"
    verdict = _good(aspect, title, f"{names} {plural(len(returning), 'starts', 'start')} automatically.")
    return replace(verdict, vms=tuple(vm.id for vm in returning))


def _is_meant_to_run(vm: VirtualMachine) -> bool:
    return vm.state.holds_memory or vm.is_awaited


def _starts_with_host(vm: VirtualMachine) -> bool:
    if vm.automatic.start is StartAction.IF_RUNNING:
        return _is_meant_to_run(vm)
    return vm.automatic.start is StartAction.ALWAYS


def _bytes_to_return(vm: VirtualMachine) -> int:
    """Return the memory with which a VM comes back. One that is saved needs all that it had."""
    if vm.state.holds_memory and vm.automatic.stop is not StopAction.SAVE:
        return vm.memory.settings.startup_bytes
    return vm.memory_bytes


def _danger_to_restart(cluster: Cluster, vms: Sequence[VirtualMachine]) -> HealthFinding | None:
    """Return a finding that can keep these VMs from starting with their host."""
    if not vms:
        return None
    manual_services = findings_on(cluster, list(faults_of(cluster, BadState.SERVICE_NOT_AUTOMATIC)))
    start = Effect(RequestAction.START, vms, (host_of(cluster).id,))
    return next(iter((*manual_services, *endangering(cluster, (start,)))), None)
