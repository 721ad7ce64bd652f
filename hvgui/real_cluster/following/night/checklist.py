"""The conditions for a node's restart and for its return. What wasn't read is never met."""

import enum
from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.watched_night import Turn
from hvgui.cluster.results.watched_night_text import clock_time
from hvgui.cluster.rules.storage.storage_access import reaches_lun
from hvgui.cluster.values.calendar import format_day
from hvgui.cluster.values.names import list_names, plural
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.requests.core.request import Request
from hvgui.requests.storage.pool import DisableStorageMaintenance, EnableStorageMaintenance

_LOST_PATHS = (
    BadState.SAN_PATHS_LOST,
    BadState.SAN_LUN_MISSING,
    BadState.ISCSI_CONNECTIONS_LOST,
    BadState.VOLUME_NOT_CONNECTED,
    BadState.VOLUME_PAUSED,
)
_BEING_READ = "Being read"
_NOT_READ = "Not read"
_RUN_COMMAND = "Click Copy PowerShell, and run that command."
_NO_PENDING_RESTART = "No restart is pending"
_REACHES_VOLUMES = "It reaches all volumes"


class ItemState(enum.Enum):
    """Whether a condition holds."""

    MET = enum.auto()
    AWAITED = enum.auto()
    """An obstacle."""
    WARNING = enum.auto()
    UNREAD = enum.auto()
    LATER = enum.auto()
    """The condition can't be judged before an earlier one is met."""


class ChecklistItem(NamedTuple):
    """One thing that should hold before a step of the night."""

    title: str
    state: ItemState
    detail: str = ""
    """A word or two: a time, or what it waits for."""
    why_not: str = ""
    """Sentences, unless it's met."""
    command: Request | None = None
    """What the administrator has to run for it."""
    asks_for_restart: bool = False

    @property
    def is_met(self) -> bool:
        """Return whether the condition is known to hold."""
        return self.state is ItemState.MET


def others_are_up(look: NightLook, name: str) -> ChecklistItem:
    """Return the condition that no other node is out, whoever has taken it out."""
    title = "All other nodes are up"
    if not look.reading.cluster_answers:
        return ChecklistItem(title, ItemState.AWAITED, "No answer", "The cluster doesn't answer.")
    others = [node.name for node in look.reading.nodes if node.name.casefold() != name.casefold()]
    out = [other for other in others if look.polled(other).state is not NodeState.UP or not look.answers(other)]
    if not out:
        return ChecklistItem(title, ItemState.MET)
    clause = plural(len(out), "is paused, down or doesn't answer", "are paused, down or don't answer")
    return ChecklistItem(title, ItemState.AWAITED, list_names(out, 2), f"{list_names(out)} {clause}.")


def restart_conditions(look: NightLook, turn: Turn) -> list[ChecklistItem]:
    """Return what has to hold before hvgui asks for the restart of a node."""
    node = look.node(turn.node)
    if node is None:
        return [_is_member(turn)]
    conditions = [_runs_no_vm(look, node)]
    if node.id in look.record.pool.nodes:
        conditions.append(_drives_are_in_maintenance(look, turn, node))
    return [*conditions, others_are_up(look, turn.node)]


def _is_member(turn: Turn) -> ChecklistItem:
    why_not = f"{turn.node} is no longer a node of the cluster."
    return ChecklistItem("It's a node of the cluster", ItemState.WARNING, why_not=why_not)


def _runs_no_vm(look: NightLook, node: Node) -> ChecklistItem:
    title = "No VM runs on it"
    if names := [vm.name for vm in look.record.vms if vm.owner == node.id and vm.state.holds_memory]:
        why_not = f"{list_names(names)} still {plural(len(names), 'runs', 'run')} on {node.name}."
        return ChecklistItem(title, ItemState.AWAITED, names[0] if len(names) == 1 else f"{len(names):,} VMs", why_not)
    if not look.answers(node.name):
        why_not = f"Hyper-V on {node.name} doesn't answer, so it isn't known whether a VM runs there."
        return ChecklistItem(title, ItemState.UNREAD, "No answer", why_not)
    return ChecklistItem(title, ItemState.MET)


def _drives_are_in_maintenance(look: NightLook, turn: Turn, node: Node) -> ChecklistItem:
    title = "Its drives are in maintenance mode"
    if turn.drained_ms is None:
        return ChecklistItem(title, ItemState.LATER, why_not=f"{node.name} isn't drained yet.")
    if look.read_fully_ms < turn.drained_ms:
        return ChecklistItem(title, ItemState.AWAITED, _BEING_READ, f"The drives of {node.name} are being read.")
    if not look.has_read(Topic.POOL, node):
        return ChecklistItem(title, ItemState.UNREAD, _NOT_READ, f"The drives of {node.name} couldn't be read.")
    if node.id in look.record.pool.in_maintenance:
        return ChecklistItem(title, ItemState.MET)
    why_not = f"The drives of {node.name} aren't in maintenance mode. {_RUN_COMMAND}"
    return ChecklistItem(title, ItemState.AWAITED, why_not=why_not, command=EnableStorageMaintenance(node.id))


def return_conditions(look: NightLook, turn: Turn) -> list[ChecklistItem]:
    """Return what should hold before a node is resumed."""
    node = look.node(turn.node)
    if node is None:
        return [_is_member(turn)]
    conditions = [_has_restarted(look, turn), _hyper_v_answers(look, turn), *_read_after_boot(look, turn, node)]
    pool = look.record.pool
    if node.id in pool.in_maintenance and node.id not in pool.drained:
        # A resume only ends the mode if the drain has begun it.
        why_not = f"The drives of {node.name} are still in maintenance mode. {_RUN_COMMAND}"
        state = ItemState.LATER if turn.checked_from_ms is None else ItemState.AWAITED
        command = None if state is ItemState.LATER else DisableStorageMaintenance(node.id)
        conditions.append(ChecklistItem("Its drives have left maintenance mode", state, "", why_not, command))
    return conditions


def _has_restarted(look: NightLook, turn: Turn) -> ChecklistItem:
    title = "It has restarted"
    if turn.booted_ms is not None:
        return ChecklistItem(title, ItemState.MET, clock_time(look.moment, turn.booted_ms))
    if turn.waived_ms is not None:
        return ChecklistItem("It needs no restart", ItemState.MET, "You said so")
    booted_ms = look.polled(turn.node).booted_ms
    if booted_ms is not None:
        since = f"Up since {format_day(look.moment(booted_ms).date())}"
        return ChecklistItem(title, ItemState.AWAITED, since, f"{turn.node} hasn't restarted.")
    why_not = f"It isn't known whether {turn.node} has restarted."
    if look.answers(turn.node):
        return ChecklistItem(title, ItemState.UNREAD, _NOT_READ, why_not)
    return ChecklistItem(title, ItemState.AWAITED, "No answer", why_not)


def _hyper_v_answers(look: NightLook, turn: Turn) -> ChecklistItem:
    title = "Hyper-V answers"
    if turn.booted_ms is None and turn.checked_from_ms is None:
        return ChecklistItem(title, ItemState.LATER)
    if look.answers(turn.node):
        return ChecklistItem(title, ItemState.MET)
    return ChecklistItem(title, ItemState.AWAITED, why_not=f"Hyper-V on {turn.node} doesn't answer.")


def _read_after_boot(look: NightLook, turn: Turn, node: Node) -> Iterator[ChecklistItem]:
    # The access to a share isn't read for each node.
    has_volumes = any(not volume.share for volume in look.record.volumes)
    titles = (_NO_PENDING_RESTART, _REACHES_VOLUMES) if has_volumes else (_NO_PENDING_RESTART,)
    from_ms = turn.checked_from_ms
    if from_ms is None or not look.answers(node.name):
        yield from (ChecklistItem(title, ItemState.LATER) for title in titles)
    elif look.read_fully_ms < from_ms:
        why_not = f"{node.name} hasn't been read since its updates, so its volumes and a pending restart aren't known."
        yield from (ChecklistItem(title, ItemState.AWAITED, _BEING_READ, why_not) for title in titles)
    else:
        yield _no_restart_is_pending(look, node)
        if has_volumes:
            yield _reaches_volumes(look, node)


def _no_restart_is_pending(look: NightLook, node: Node) -> ChecklistItem:
    if not look.has_read(Topic.RESTARTS, node):
        why_not = f"It couldn't be read whether a restart is pending on {node.name}."
        return ChecklistItem(_NO_PENDING_RESTART, ItemState.UNREAD, _NOT_READ, why_not)
    if look.has_fault(node.name, BadState.RESTART_PENDING):
        why_not = f"A restart is pending on {node.name}."
        return ChecklistItem(_NO_PENDING_RESTART, ItemState.AWAITED, "Pending", why_not, asks_for_restart=True)
    return ChecklistItem(_NO_PENDING_RESTART, ItemState.MET)


def _reaches_volumes(look: NightLook, node: Node) -> ChecklistItem:
    cluster = look.cluster
    lost = []
    for volume in cluster.volumes.values():
        if volume.share or cluster.pool.is_san(cluster.luns[volume.lun].san):
            is_reached = volume.state is not VolumeState.OFFLINE
        else:
            is_reached = volume.state is VolumeState.DIRECT and reaches_lun(cluster, node.id, cluster.luns[volume.lun])
        if not is_reached:
            lost.append(volume.name)
    if lost:
        why_not = f"{node.name} has no direct access to {list_names(lost)}."
        return ChecklistItem(_REACHES_VOLUMES, ItemState.WARNING, list_names(lost, 1), why_not)
    if look.has_fault(node.name, *_LOST_PATHS):
        why_not = f"{node.name} lacks some of its paths to the storage. See Health."
        return ChecklistItem(_REACHES_VOLUMES, ItemState.WARNING, "Paths are lost", why_not)
    if not look.has_read(Topic.VOLUME_ACCESS, node):
        why_not = f"It couldn't be read whether {node.name} reaches its volumes."
        return ChecklistItem(_REACHES_VOLUMES, ItemState.UNREAD, _NOT_READ, why_not)
    return ChecklistItem(_REACHES_VOLUMES, ItemState.MET)


def unmet_sentences(conditions: list[ChecklistItem]) -> tuple[str, ...]:
    """Return why conditions aren't met, each reason once. Those that only follow from another one are left out."""
    judged = (condition for condition in conditions if condition.state is not ItemState.LATER)
    return tuple(dict.fromkeys(condition.why_not for condition in judged if condition.why_not))
