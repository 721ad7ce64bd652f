"""Advances the turn of each node by what a poll shows. It doesn't matter who drains, restarts or resumes the node."""

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.watched_night import Turn, TurnPhase
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.following.drained_vms import DrainedVms
from hvgui.real_cluster.following.night.conditions import (
    checked_from_ms,
    restart_conditions,
    return_conditions,
    unmet_sentences,
)
from hvgui.real_cluster.following.night.look import NightLook

_SAME_BOOT_MS = 60_000
"""A boot is known from an uptime, which a slow answer shifts. No server restarts twice in this time."""
_FAILBACK_PAUSE_MS = 30_000
"""If no VM has moved to a resumed node for so long, the others stay where they are."""
_READING_PATIENCE_MS = 15 * 60_000
"""A resumed node that can't be read doesn't hold up the night for longer. Its record says so."""
_UNSENT_MS = 5 * 60_000
"""A confirmed drain that hasn't begun by then never will."""


class TurnWatch:
    """What the turns need of earlier polls, and no later run of hvgui does."""

    def __init__(self, drained_vms: DrainedVms) -> None:
        self._drained_vms = drained_vms
        self._in_service_ms: dict[str, int] = {}
        self._returning_ms: dict[str, int] = {}
        """When a VM was last seen on its way to each resumed node."""

    def note_nodes(self, reading: LightReading) -> None:
        """Note which nodes are in service. Call it after `advanced`."""
        in_service = (node for node in reading.nodes if node.state is NodeState.UP)
        self._in_service_ms.update((node.name.casefold(), reading.time_ms) for node in in_service)

    def advanced(self, turn: Turn, look: NightLook, *, follows_gap: bool) -> Turn:
        """Return a turn after a poll. It's an equal one if nothing has happened."""
        state = look.polled(turn.node).state
        if state is None or turn.done_ms is not None:
            return turn
        after = self._begun(turn, look) if turn.began_ms is None else turn
        if after.began_ms is None:
            return after
        after = _with_restarts(after, look)
        if state is NodeState.UP:
            after = self._returned(replace(after, resumed_ms=after.resumed_ms or look.now_ms), look)
        elif state is NodeState.PAUSED:
            after = _drained(replace(after, resumed_ms=None, returned_ms=None), look)
        if follows_gap and _timed_moments(after) != _timed_moments(turn):
            after = replace(after, is_rough=True)
        after = _with_new_updates(after, look)
        if state is NodeState.UP and after.phase is TurnPhase.REPAIRING:
            return _finished(after, look)
        return after

    def _begun(self, turn: Turn, look: NightLook) -> Turn:
        polled = look.polled(turn.node)
        node = look.node(turn.node)
        if polled.state is NodeState.PAUSED and node is not None:
            in_service_ms = self._in_service_ms.get(turn.node.casefold(), turn.time_ms)
            seen = self._drained_vms.by_node.get(node.id)
            vms = None if seen is None else tuple(sorted(vm.guid.lower() for vm in look.record.vms if vm.id in seen))
            return replace(turn, vms=vms, in_service_ms=in_service_ms, began_ms=look.now_ms)
        if polled.state is not NodeState.UP:
            return turn
        if turn.vms is not None and look.now_ms - turn.time_ms > _UNSENT_MS:
            turn = replace(turn, vms=None)
        if turn.updates_before is None and (polled.booted_ms or look.now_ms) < look.night.plan.time_ms:
            turn = replace(turn, updates_before=look.updates_of(turn.node))
        # A crash is a boot too, so only new updates show a turn that no poll has seen.
        booted_ms = polled.booted_ms or 0
        if look.night.plan.time_ms < booted_ms < look.read_fully_ms and _new_updates(turn, look):
            return replace(turn, in_service_ms=booted_ms - 1, began_ms=booted_ms, drained_ms=booted_ms, is_rough=True)
        return turn

    def _returned(self, turn: Turn, look: NightLook) -> Turn:
        node = look.node(turn.node)
        if turn.returned_ms is not None or node is None:
            self._returning_ms.pop(turn.node, None)
            return turn
        own_vms = frozenset(turn.vms or ())
        is_moving = any(task.kind.is_migration and task.target == node.id for task in look.record.tasks)
        is_queued = any(vm.is_queued and (turn.vms is None or vm.id in own_vms) for vm in look.reading.vms)
        if is_moving or is_queued:
            self._returning_ms[turn.node] = look.now_ms
            return turn
        elsewhere = (vm for vm in look.record.vms if vm.owner != node.id and vm.state.holds_memory)
        away = tuple(vm.name for vm in elsewhere if vm.guid.lower() in own_vms and look.night.plan.moves_back)
        if turn.vms is not None and not away:
            return replace(turn, returned_ms=look.now_ms, stayed_behind=())
        last_move_ms = self._returning_ms.setdefault(turn.node, look.now_ms)
        if look.now_ms - last_move_ms < _FAILBACK_PAUSE_MS:
            return turn
        return replace(turn, returned_ms=max(last_move_ms, turn.resumed_ms or 0), stayed_behind=away)


def _timed_moments(turn: Turn) -> tuple[int | None, ...]:
    return turn.began_ms, turn.drained_ms, turn.left_ms, turn.back_ms, turn.resumed_ms, turn.returned_ms


def _with_restarts(turn: Turn, look: NightLook) -> Turn:
    """Only a new boot is a restart. A node can be down without one, and can restart between two polls."""
    polled = look.polled(turn.node)
    is_in_cluster = polled.state in (NodeState.UP, NodeState.PAUSED)
    if polled.booted_ms is not None:
        earlier_ms = turn.in_service_ms if turn.booted_ms is None else turn.booted_ms + _SAME_BOOT_MS
        if polled.booted_ms > earlier_ms:
            turn = replace(turn, booted_ms=polled.booted_ms, restarts=turn.restarts + 1, back_ms=None, new_updates=None)
        if is_in_cluster and turn.booted_ms is None:
            turn = replace(turn, left_ms=None)
        elif is_in_cluster:
            turn = replace(turn, back_ms=turn.back_ms or look.now_ms)
    if not is_in_cluster and turn.is_out:
        now_ms = look.now_ms
        return replace(turn, drained_ms=turn.drained_ms or now_ms, left_ms=turn.left_ms or now_ms, back_ms=None)
    return turn


def _drained(turn: Turn, look: NightLook) -> Turn:
    """After a failed drain, the administrator may move or stop the VMs that are left."""
    node = look.node(turn.node)
    if turn.drained_ms is None and node is not None and node.drain is not DrainState.IN_PROGRESS:
        left = (vm for vm in look.record.vms if vm.owner == node.id and vm.highly_available and vm.state.holds_memory)
        if not any(left):
            turn = replace(turn, drained_ms=look.now_ms)
    is_due = turn.phase is TurnPhase.UPDATING and turn.ready_ms is None
    if is_due and all(condition.is_met for condition in restart_conditions(look, turn)):
        return replace(turn, ready_ms=look.now_ms)
    return turn


def _new_updates(turn: Turn, look: NightLook) -> tuple[str, ...] | None:
    updates = look.updates_of(turn.node)
    if updates is None or turn.updates_before is None:
        return None
    return tuple(sorted(set(updates).difference(turn.updates_before)))


def _is_checked(turn: Turn, look: NightLook) -> bool:
    from_ms = checked_from_ms(turn)
    return from_ms is not None and look.read_fully_ms >= from_ms


def _with_new_updates(turn: Turn, look: NightLook) -> Turn:
    if _is_checked(turn, look) and (updates := _new_updates(turn, look)) is not None:
        return replace(turn, new_updates=updates)
    return turn


def _finished(turn: Turn, look: NightLook) -> Turn:
    """Return a turn whose VMs are back: done, still waiting, or to be taken again because nothing was done."""
    is_read = _is_checked(turn, look) and look.answers(turn.node)
    if not is_read and look.now_ms - (turn.resumed_ms or 0) < _READING_PATIENCE_MS:
        return turn
    conditions = return_conditions(look, turn)
    if turn.booted_ms is None and turn.waived_ms is None:
        if not _needed_no_restart(turn, look):
            idle_drains_ms = (*turn.idle_drains_ms, turn.began_ms or 0)
            return Turn(turn.time_ms, turn.node, turn.updates_before, idle_drains_ms=idle_drains_ms)
        conditions = conditions[1:]
    # If somebody has taken the next node out already, no reading will show the end of this repair.
    is_overtaken = any((other.began_ms or 0) > (turn.resumed_ms or 0) for other in look.night.turns)
    if look.awaits_repair and not is_overtaken:
        return turn
    doubts = unmet_sentences(conditions)
    return replace(turn, repaired_ms=look.repaired_ms, done_ms=look.now_ms, doubts=doubts)


def _needed_no_restart(turn: Turn, look: NightLook) -> bool:
    node = look.node(turn.node)
    if node is None or not turn.new_updates or not look.has_read(Topic.RESTARTS, node):
        return False
    return not look.has_fault(turn.node, BadState.RESTART_PENDING)
