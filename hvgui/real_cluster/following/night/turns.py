"""Advances the turn of each node by what a poll shows. It doesn't matter who drains, restarts or resumes the node.

`TRANSITIONS` has every way in which a poll changes the state of a turn. Only one other exists: the user says that a
node in UPDATING needs no restart, which takes it to CHECKING.
"""

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.watched_night import OUT_OF_SERVICE, Turn, TurnPhase
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.following.drained_vms import DrainedVms
from hvgui.real_cluster.following.night.checklist import first_obstacle, unmet_sentences
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.restart_checklist import restart_conditions
from hvgui.real_cluster.following.night.return_checklist import return_conditions

_SAME_BOOT_MS = 60_000
"""A boot is known from an uptime, which a slow answer shifts. No server restarts twice in this time."""
_FAILBACK_PAUSE_MS = 30_000
"""If no VM has moved to a resumed node for so long, the others stay where they are."""
_READING_PATIENCE_MS = 15 * 60_000
"""A resumed node that can't be read doesn't hold up the night for longer. Its record says so."""
_UNSENT_MS = 5 * 60_000
"""A confirmed drain that hasn't begun by then never will."""
_IN_CLUSTER = (NodeState.UP, NodeState.PAUSED)


class TurnWatch:
    """What the turns need of earlier polls, and no later run of hvgui does."""

    def __init__(self, drained_vms: DrainedVms) -> None:
        self.drained_vms = drained_vms
        self.in_service_ms: dict[str, int] = {}
        self.returning_ms: dict[str, int] = {}
        """When a VM was last seen on its way to each resumed node."""

    def note_nodes(self, reading: LightReading) -> None:
        """Note which nodes are in service. Call it after `advanced`."""
        in_service = (node for node in reading.nodes if node.state is NodeState.UP)
        self.in_service_ms.update((node.name.casefold(), reading.time_ms) for node in in_service)

    def advanced(self, turn: Turn, look: NightLook, *, follows_gap: bool) -> Turn:
        """Return a turn after a poll. It's an equal one if nothing has happened."""
        if look.polled(turn.node).state is None or turn.phase is TurnPhase.DONE:
            return turn
        if turn.phase is not TurnPhase.RETURNING:
            self.returning_ms.pop(turn.node, None)
        after = _with_notes(turn, look)
        for transition in TRANSITIONS:
            if after.phase in transition.sources and (changed := transition.event(after, look, self)) is not None:
                after = _with_notes(changed, look)
        has_hidden_moments = follows_gap and _timed_moments(after) != _timed_moments(turn)
        if has_hidden_moments and after.phase is not TurnPhase.WAITING:
            return replace(after, is_rough=True)
        return after


def _timed_moments(turn: Turn) -> tuple[int | None, ...]:
    return turn.began_ms, turn.drained_ms, turn.left_ms, turn.back_ms, turn.resumed_ms, turn.returned_ms


# The events. Each returns the turn after it, or None if the poll doesn't show it.


def _is_paused(turn: Turn, look: NightLook, watch: TurnWatch) -> Turn | None:
    node = look.node(turn.node)
    if look.polled(turn.node).state is not NodeState.PAUSED or node is None:
        return None
    in_service_ms = watch.in_service_ms.get(turn.node.casefold(), turn.time_ms)
    seen = watch.drained_vms.by_node.get(node.id)
    vms = None if seen is None else tuple(sorted(vm.guid.lower() for vm in look.record.vms if vm.id in seen))
    return replace(turn, vms=vms, in_service_ms=in_service_ms, began_ms=look.now_ms)


def _was_updated_unseen(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    """A crash is a boot too, so only new updates show a turn that no poll has seen."""
    polled = look.polled(turn.node)
    booted_ms = polled.booted_ms or 0
    is_read_since_boot = look.night.plan.time_ms < booted_ms < look.read_fully_ms
    if polled.state is not NodeState.UP or not is_read_since_boot or not _new_updates(turn, look):
        return None
    return replace(turn, in_service_ms=booted_ms - 1, began_ms=booted_ms, drained_ms=booted_ms, is_rough=True)


def _is_paused_again(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    if look.polled(turn.node).state is not NodeState.PAUSED:
        return None
    return replace(turn, resumed_ms=None, returned_ms=None)


def _has_new_boot(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    """Only a new boot is a restart. A node can be down without one, and can restart between two polls."""
    polled = look.polled(turn.node)
    earlier_ms = turn.in_service_ms if turn.booted_ms is None else turn.booted_ms + _SAME_BOOT_MS
    if polled.booted_ms is None or polled.booted_ms <= earlier_ms:
        return None
    booted = replace(turn, booted_ms=polled.booted_ms, restarts=turn.restarts + 1, new_updates=None)
    # For a node that hasn't joined yet, `_has_left` and `_is_back` follow.
    return replace(booted, back_ms=look.now_ms) if polled.state in _IN_CLUSTER else booted


def _is_back(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    """Until its boot is read, it isn't known whether a node has restarted."""
    polled = look.polled(turn.node)
    if polled.booted_ms is None or polled.state not in _IN_CLUSTER or turn.back_ms is not None:
        return None
    if turn.booted_ms is not None:
        return replace(turn, back_ms=look.now_ms)
    return None if turn.left_ms is None else replace(turn, left_ms=None)


def _has_left(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    if look.polled(turn.node).state in _IN_CLUSTER:
        return None
    left = replace(turn, drained_ms=turn.drained_ms or look.now_ms, back_ms=None)
    if turn.left_ms is None:
        return replace(left, left_ms=look.now_ms)
    return replace(left, left_again_ms=look.now_ms)


def _is_empty(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    """After a failed drain, the administrator may move or stop the VMs that are left."""
    node = look.node(turn.node)
    if node is None or look.polled(turn.node).state is not NodeState.PAUSED or node.drain is DrainState.IN_PROGRESS:
        return None
    if any(vm.owner == node.id and vm.highly_available and vm.state.holds_memory for vm in look.record.vms):
        return None
    return replace(turn, drained_ms=look.now_ms)


def _is_resumed(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    if look.polled(turn.node).state is not NodeState.UP:
        return None
    return replace(turn, resumed_ms=look.now_ms)


def _has_its_vms(turn: Turn, look: NightLook, watch: TurnWatch) -> Turn | None:
    node = look.node(turn.node)
    if node is None or look.polled(turn.node).state is not NodeState.UP:
        return None
    own_vms = frozenset(turn.vms or ())
    is_moving = any(task.kind.is_migration and task.target == node.id for task in look.record.tasks)
    is_queued = any(vm.is_queued and (turn.vms is None or vm.id in own_vms) for vm in look.reading.vms)
    if is_moving or is_queued:
        watch.returning_ms[turn.node] = look.now_ms
        return None
    elsewhere = (vm for vm in look.record.vms if vm.owner != node.id and vm.state.holds_memory)
    away = tuple(vm.name for vm in elsewhere if vm.guid.lower() in own_vms and look.night.plan.moves_back)
    if turn.vms is not None and not away:
        return replace(turn, returned_ms=look.now_ms, stayed_behind=())
    last_move_ms = watch.returning_ms.setdefault(turn.node, look.now_ms)
    if look.now_ms - last_move_ms < _FAILBACK_PAUSE_MS:
        return None
    return replace(turn, returned_ms=max(last_move_ms, turn.resumed_ms or 0), stayed_behind=away)


def _was_drained_in_vain(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    is_maintained = turn.booted_ms is not None or turn.waived_ms is not None or _needed_no_restart(turn, look)
    if is_maintained or not _can_be_judged(turn, look):
        return None
    idle_drains_ms = (*turn.idle_drains_ms, turn.began_ms or 0)
    again = Turn(turn.time_ms, turn.node, turn.updates_before, links_down_before=turn.links_down_before)
    return replace(again, idle_drains_ms=idle_drains_ms)


def _is_repaired(turn: Turn, look: NightLook, _watch: TurnWatch) -> Turn | None:
    # If somebody has taken the next node out already, no reading will show the end of this repair.
    is_overtaken = any((other.began_ms or 0) > (turn.resumed_ms or 0) for other in look.night.turns)
    if not _can_be_judged(turn, look) or (look.awaits_repair and not is_overtaken):
        return None
    conditions = return_conditions(look, turn)
    if turn.booted_ms is None and turn.waived_ms is None:
        conditions = conditions[1:]  # Its updates have needed no restart.
    return replace(turn, repaired_ms=look.repaired_ms, done_ms=look.now_ms, doubts=unmet_sentences(conditions))


class Transition(NamedTuple):
    """One row of the table: in these states, an event leads to one of those."""

    sources: tuple[TurnPhase, ...]
    event: Callable[[Turn, NightLook, TurnWatch], Turn | None]
    targets: tuple[TurnPhase, ...]


_RESUMED = (TurnPhase.RETURNING, TurnPhase.REPAIRING)
_DRAINED = (TurnPhase.UPDATING, TurnPhase.CHECKING)
"""Which of the two depends on whether the node has had its restart."""

TRANSITIONS = (
    Transition((TurnPhase.WAITING,), _is_paused, (TurnPhase.DRAINING,)),
    Transition((TurnPhase.WAITING,), _was_updated_unseen, (TurnPhase.UPDATING,)),
    Transition(_RESUMED, _is_paused_again, OUT_OF_SERVICE),
    Transition((TurnPhase.DRAINING,), _is_empty, _DRAINED),
    Transition(OUT_OF_SERVICE, _has_new_boot, (TurnPhase.DRAINING, TurnPhase.RESTARTING, TurnPhase.CHECKING)),
    Transition(_RESUMED, _has_new_boot, _RESUMED),
    Transition((TurnPhase.DRAINING, *_DRAINED), _has_left, (TurnPhase.RESTARTING,)),
    Transition((TurnPhase.RESTARTING,), _is_back, _DRAINED),
    Transition(_RESUMED, _is_back, _RESUMED),
    Transition(OUT_OF_SERVICE, _is_resumed, (TurnPhase.RETURNING,)),
    Transition((TurnPhase.RETURNING,), _has_its_vms, (TurnPhase.REPAIRING,)),
    Transition((TurnPhase.REPAIRING,), _was_drained_in_vain, (TurnPhase.WAITING,)),
    Transition((TurnPhase.REPAIRING,), _is_repaired, (TurnPhase.DONE,)),
)
"""Each poll goes through the rows from the top, so after a gap it can take a turn through several states."""


# What a poll adds to a turn without changing its state


def _with_notes(turn: Turn, look: NightLook) -> Turn:
    if turn.phase is TurnPhase.WAITING:
        return _with_state_before(turn, look)
    if turn.phase is TurnPhase.UPDATING and turn.ready_ms is None and _is_ready_to_restart(turn, look):
        return replace(turn, ready_ms=look.now_ms)
    if _is_checked(turn, look) and (updates := _new_updates(turn, look)) is not None:
        return replace(turn, new_updates=updates)
    return turn


def _with_state_before(turn: Turn, look: NightLook) -> Turn:
    polled = look.polled(turn.node)
    if polled.state is not NodeState.UP:
        return turn
    if turn.vms is not None and look.now_ms - turn.time_ms > _UNSENT_MS:
        turn = replace(turn, vms=None)
    if (polled.booted_ms or look.now_ms) >= look.night.plan.time_ms:
        return turn  # It may have had its updates unseen.
    if turn.updates_before is None:
        turn = replace(turn, updates_before=look.updates_of(turn.node))
    return replace(turn, links_down_before=look.links_down(turn.node))


def _is_ready_to_restart(turn: Turn, look: NightLook) -> bool:
    """A poll that shows a new boot comes too late to say that."""
    polled = look.polled(turn.node)
    if polled.state is not NodeState.PAUSED or (polled.booted_ms or 0) > turn.in_service_ms:
        return False
    return first_obstacle(restart_conditions(look, turn)) is None


def _new_updates(turn: Turn, look: NightLook) -> tuple[str, ...] | None:
    updates = look.updates_of(turn.node)
    if updates is None or turn.updates_before is None:
        return None
    return tuple(sorted(set(updates).difference(turn.updates_before)))


def _is_checked(turn: Turn, look: NightLook) -> bool:
    return turn.checked_from_ms is not None and look.read_fully_ms >= turn.checked_from_ms


def _can_be_judged(turn: Turn, look: NightLook) -> bool:
    """Return whether a resumed node has been read, or has been waited for long enough."""
    if look.polled(turn.node).state is not NodeState.UP:
        return False
    is_read = _is_checked(turn, look) and look.answers(turn.node)
    return is_read or look.now_ms - (turn.resumed_ms or 0) >= _READING_PATIENCE_MS


def _needed_no_restart(turn: Turn, look: NightLook) -> bool:
    node = look.node(turn.node)
    if node is None or not turn.new_updates or not look.has_read(Topic.RESTARTS, node):
        return False
    return not look.has_fault(turn.node, BadState.RESTART_PENDING)
