"""What should hold before a node is resumed. None of it forbids that: a paused node can always be resumed."""

from collections.abc import Iterator

from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.watched_night import Turn, TurnPhase
from hvgui.cluster.results.watched_night_text import clock_time
from hvgui.cluster.rules.storage.storage_access import reaches_lun
from hvgui.cluster.values.calendar import format_day
from hvgui.cluster.values.names import list_names, plural
from hvgui.real_cluster.following.night.checklist import RUN_COMMAND, ChecklistItem, ItemState, ItemTitles, is_no_member
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.requests.storage.pool import DisableStorageMaintenance

_LOST_PATHS = (
    BadState.SAN_PATHS_LOST,
    BadState.SAN_LUN_MISSING,
    BadState.ISCSI_CONNECTIONS_LOST,
    BadState.VOLUME_NOT_CONNECTED,
    BadState.VOLUME_PAUSED,
)
CHECK_HYPER_V = "Check that its service Hyper-V Virtual Machine Management runs."
_HAS_RESTARTED = ItemTitles("It has restarted", "It hasn't restarted", "Whether it has restarted")
_HYPER_V = ItemTitles("Hyper-V answers", "Hyper-V doesn't answer", "Whether Hyper-V answers")
_NO_PENDING_RESTART = ItemTitles("No restart is pending", "A restart is pending", "Whether a restart is pending")
_NETWORKS = ItemTitles("Its networks are up", "It has lost a network", "Whether its networks are up")
_VOLUMES = ItemTitles("It reaches all volumes", "It lacks a path to the storage", "Whether it reaches all volumes")
_DRIVES = ItemTitles(
    "Its drives have left maintenance mode",
    "Its drives are still in maintenance mode",
    "Whether its drives have left maintenance mode",
)


def return_conditions(look: NightLook, turn: Turn) -> list[ChecklistItem]:
    """Return the checklist of a node's resume. The first item is its restart."""
    node = look.node(turn.node)
    if node is None:
        return [is_no_member(turn.node, ItemState.WARNING)]
    items = [_has_restarted(look, turn), _hyper_v_answers(look, turn), *_read_after_boot(look, turn, node)]
    pool = look.record.pool
    # A resume only ends the mode if the drain has begun it.
    if node.id in pool.in_maintenance and node.id not in pool.drained:
        items.append(_drives_are_back(turn, node))
    return items


def _has_restarted(look: NightLook, turn: Turn) -> ChecklistItem:
    if turn.booted_ms is not None:
        return _HAS_RESTARTED.met(clock_time(look.moment, turn.booted_ms))
    if turn.waived_ms is not None:
        return ChecklistItem("It needs no restart", ItemState.MET, "You said so")
    booted_ms = look.polled(turn.node).booted_ms
    if booted_ms is not None:
        since = f"Up since {format_day(look.moment(booted_ms).date())}"
        return _HAS_RESTARTED.unmet(ItemState.AWAITED, f"{turn.node} hasn't restarted.", since)
    why_not = f"It isn't known whether {turn.node} has restarted."
    if look.answers(turn.node):
        return _HAS_RESTARTED.unread(why_not)
    return _HAS_RESTARTED.awaits_answer(why_not, "No answer")


def _hyper_v_answers(look: NightLook, turn: Turn) -> ChecklistItem:
    has_joined = turn.phase is TurnPhase.RESTARTING and look.polled(turn.node).state is NodeState.PAUSED
    if turn.booted_ms is None and turn.checked_from_ms is None and not has_joined:
        return _HYPER_V.later()
    why_not = f"Hyper-V on {turn.node} doesn't answer."
    if not look.answers(turn.node):
        return _HYPER_V.unmet(ItemState.AWAITED, why_not)
    # Polls that only repeat an inventory don't ask Hyper-V.
    if any(fault.part.casefold() == "vmms" for fault in look.faults_of(turn.node, BadState.SERVICE_STOPPED)):
        return _HYPER_V.unmet(ItemState.AWAITED, f"{why_not} {CHECK_HYPER_V}")
    return _HYPER_V.met()


def _read_after_boot(look: NightLook, turn: Turn, node: Node) -> Iterator[ChecklistItem]:
    # The access to a share isn't read for each node.
    has_volumes = any(not volume.share for volume in look.record.volumes)
    subjects = (_NO_PENDING_RESTART, _NETWORKS, _VOLUMES) if has_volumes else (_NO_PENDING_RESTART, _NETWORKS)
    from_ms = turn.checked_from_ms
    if from_ms is None or not look.answers(node.name):
        yield from (titles.later() for titles in subjects)
    elif look.read_fully_ms < from_ms:
        why_not = f"{node.name} hasn't been read since its updates."
        yield from (titles.awaits_answer(why_not) for titles in subjects)
    else:
        yield _no_restart_is_pending(look, node)
        yield _networks_are_up(look, turn, node)
        if has_volumes:
            yield _reaches_volumes(look, node)


def _no_restart_is_pending(look: NightLook, node: Node) -> ChecklistItem:
    if not look.has_read(Topic.RESTARTS, node):
        return _NO_PENDING_RESTART.unread(f"It couldn't be read whether a restart is pending on {node.name}.")
    if look.has_fault(node.name, BadState.RESTART_PENDING):
        pending = _NO_PENDING_RESTART.unmet(ItemState.AWAITED, f"A restart is pending on {node.name}.")
        return pending._replace(asks_for_restart=True)
    return _NO_PENDING_RESTART.met()


def _networks_are_up(look: NightLook, turn: Turn, node: Node) -> ChecklistItem:
    if lost := [name for name in look.links_down(node.name) if name not in turn.links_down_before]:
        links = plural(len(lost), "link", "links")
        why_not = f"{node.name} has lost its {links} to {list_names(lost)}. Check its network adapters and drivers."
        return _NETWORKS.unmet(ItemState.FAULT, why_not, list_names(lost, 1))
    if not all(look.has_read(topic, node) for topic in (Topic.NETWORKS, Topic.NETWORK_STATES)):
        return _NETWORKS.unread(f"It couldn't be read whether the networks of {node.name} are up.")
    return _NETWORKS.met("As before" if look.links_down(node.name) else "")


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
        return _VOLUMES.unmet(ItemState.WARNING, why_not, list_names(lost, 1))
    if look.has_fault(node.name, *_LOST_PATHS):
        return _VOLUMES.unmet(ItemState.WARNING, f"{node.name} lacks some of its paths to the storage. See Health.")
    if not look.has_read(Topic.VOLUME_ACCESS, node):
        return _VOLUMES.unread(f"It couldn't be read whether {node.name} reaches its volumes.")
    return _VOLUMES.met()


def _drives_are_back(turn: Turn, node: Node) -> ChecklistItem:
    if turn.checked_from_ms is None:
        return _DRIVES.later()
    why_not = f"The drives of {node.name} are still in maintenance mode. {RUN_COMMAND}"
    return _DRIVES.unmet(ItemState.AWAITED, why_not)._replace(command=DisableStorageMaintenance(node.id))
