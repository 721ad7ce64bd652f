"""Keeps the night of a followed cluster: takes each poll to its rules, and records what has changed."""

import dataclasses
from collections.abc import Callable, Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.watched_night import (
    Alarm,
    Decision,
    LastNode,
    NightEnd,
    NightPlan,
    NightRecord,
    Turn,
    TurnPhase,
    Unwatched,
    WatchedNight,
)
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.exchange.recording.source import ReadingSource, ScriptedSource
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.drained_vms import MAX_GAP_MS, StoredDrain
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.night.alarms import new_alarms
from hvgui.real_cluster.following.night.downtimes import changed_downtimes
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.repair_watch import RepairWatch
from hvgui.real_cluster.following.night.turns import TurnWatch
from hvgui.real_cluster.following.status_board import StatusBoard

_READ_EVERY_MS = 120_000
"""While the night waits for something that only a reading of settings shows. The source may read less often."""
_FORGOTTEN_MS = 12 * HOUR_MS
"""So long after its window, a night that nobody has ended doesn't wait for the remaining nodes anymore."""
_NO_NIGHT = "No patch night is in progress."


class NightWatch:
    """Belongs to the session's thread. Any thread may read `look` and `alarms`, and the night in the status."""

    def __init__(
        self,
        night: WatchedNight | None,
        follower: Follower,
        source: ReadingSource,
        board: StatusBoard,
        record: Callable[[Sequence[NightRecord]], None],
    ) -> None:
        """`night` is the last one in the recording."""
        self.look: NightLook | None = None
        """The night in progress at the last poll."""
        self.alarms: tuple[Alarm, ...] = ()
        """Those that were raised since connecting."""
        self._night = night
        self._follower = follower
        self._source = source
        self._board = board
        self._record = record
        self._turns = TurnWatch(follower.drained_vms)
        self._repair = RepairWatch()
        self._last_poll: LightReading | None = None
        """The last one in which the cluster has answered."""
        self._asked_ms = 0
        self._publish()

    # What the user does

    def begin(self, plan: NightPlan) -> None:
        """Begin a night. Raises LabError."""
        status = self._board.status
        if self.look is not None:
            raise LabError("Can't begin a patch night because one is in progress. End it first.")
        if status.recording is None or status.why_not_recording:
            raise LabError(f"Can't begin a patch night while it can't be recorded. {status.why_not_recording}".rstrip())
        if not status.is_connected:
            raise LabError(f"Can't begin a patch night while {status.cluster} doesn't answer. Wait until it's back.")
        self._night = WatchedNight.of(plan)
        self._record([plan])
        self._add([Decision(plan.time_ms, plan.user, "Begin the night")])
        look = self._required_look()
        self._add(
            replace(turn, updates_before=look.updates_of(turn.node), links_down_before=look.links_down(turn.node))
            for turn in look.night.turns
        )

    def waive_restart(self, node: str, user: str) -> None:
        """Note that a drained node needs no restart. Raises LabError."""
        look = self._required_look()
        turn = look.night.turn_of(node)
        if turn is None or turn.phase is not TurnPhase.UPDATING:
            raise LabError(f"{node} doesn't wait for its restart.")
        waived = replace(turn, time_ms=look.now_ms, waived_ms=look.now_ms + 1)
        self._add([waived, Decision(look.now_ms, user, f"{turn.node} needs no restart")])

    def end_after(self, node: str, user: str) -> None:
        """Begin no other node after this one. An empty name takes that back. Raises LabError."""
        now_ms = self._required_look().now_ms
        self._add([LastNode(now_ms, node), Decision(now_ms, user, f"End after {node}" if node else "Go on")])

    def end_now(self, user: str) -> None:
        """Stop watching, and leave the nodes as they are. Raises LabError."""
        now_ms = self._required_look().now_ms
        self._add([Decision(now_ms, user, "End the night"), NightEnd(now_ms, f"{user} ended it.")])

    def note_step(self, decision: Decision, drained_node: str = "") -> None:
        """Record a confirmed step before it's sent. Of a drain, note the VMs: hvgui may end before the next poll."""
        look = self._required_look()
        records: list[NightRecord] = [decision]
        turn = look.night.turn_of(drained_node)
        node = look.node(drained_node)
        if turn is not None and node is not None and turn.began_ms is None:
            vms = sorted(vm.guid.lower() for vm in look.record.vms if vm.owner == node.id and vm.highly_available)
            records.append(replace(turn, time_ms=decision.time_ms, vms=tuple(vms)))
        self._add(records)

    def _required_look(self) -> NightLook:
        if self.look is None:
            raise LabError(_NO_NIGHT)
        return self.look

    # Polls

    def on_update(self, update: Update) -> None:
        """Advance the night to a poll, which the follower has taken already."""
        reading = update.reading
        if not reading.cluster_answers:
            self._publish()
            return
        before = self._last_poll or self._follower.recorded_states
        is_first = self._last_poll is None
        self._last_poll = reading
        follows_gap = before is None or not before.cluster_answers or reading.time_ms - before.time_ms > MAX_GAP_MS
        self._repair.on_poll(update.record, reading.time_ms, self._follower.read_fully_ms, follows_gap=follows_gap)
        self._publish()
        if is_first and before is not None:
            self._turns.note_nodes(before)
        if is_first and self.look is not None and self._source.origin.is_practice:
            self._add([NightEnd(before.time_ms if before else reading.time_ms, "The practice cluster started over.")])
        if self.look is not None:
            self._advance(update, before, follows_gap=follows_gap)
        self._turns.note_nodes(reading)

    def _advance(self, update: Update, before: LightReading | None, *, follows_gap: bool) -> None:
        look = self._required_look()
        now_ms = look.now_ms
        records: list[NightRecord] = list(changed_downtimes(look, before, update.happenings))
        if follows_gap:
            records.append(Unwatched(now_ms, max(look.night.plan.time_ms, _last_answer_ms(before))))
        advanced = (self._turns.advanced(turn, look, follows_gap=follows_gap) for turn in look.night.turns)
        records += (replace(turn, time_ms=now_ms) for turn in advanced if turn not in look.night.turns)
        self._add(records)
        look = self._required_look()
        if (end := _end_of(look)) is not None:
            self._add([end])
            self._source.read_fully()  # Its import brings the night's times to the next plan.
            return
        alarms = new_alarms(look)
        self._add(alarms)
        self.alarms += tuple(alarms)
        self._ask_for_reading(look)

    def _ask_for_reading(self, look: NightLook) -> None:
        """Ask at once for a reading that a condition waits for, and now and then while one may change unseen."""
        turns = [turn for turn in look.night.turns if turn.is_in_progress]
        moments_ms = [look.night.plan.time_ms, self._repair.wanted_ms, *(turn.checked_from_ms for turn in turns)]
        if look.record.pool.exists:
            moments_ms += [turn.drained_ms for turn in turns]
        wanted_ms = max((time_ms for time_ms in moments_ms if time_ms and time_ms <= look.now_ms), default=0)
        asked_ms = max(self._asked_ms, look.read_fully_ms)
        is_overdue = look.now_ms - asked_ms >= _READ_EVERY_MS and not any(map(_needs_only_polls, turns))
        if wanted_ms > asked_ms or is_overdue:
            self._asked_ms = look.now_ms
            # An urgent reading would sign in again where access was denied, which can lock the account.
            self._source.read_fully(is_urgent=wanted_ms > asked_ms and not self._board.status.refusal)

    # The record

    def _add(self, records: Iterable[NightRecord]) -> None:
        added = list(records)
        if not added or self._night is None:
            return
        for record in added:
            self._night = self._night.after(record)
        self._record(added)
        self._publish()

    def _publish(self) -> None:
        night = self._night
        last = self._follower.last
        if night is not self._board.status.night:
            self._board.change(night=night)
            if isinstance(self._source, ScriptedSource):
                self._source.are_colleagues_quiet = night is not None and night.end is None
        turns = night.turns if night is not None and night.end is None else ()
        self._follower.drained_vms.stored = {
            turn.node: StoredDrain(turn.began_ms or turn.time_ms, frozenset(turn.vms))
            for turn in turns
            if turn.vms is not None and turn.resumed_ms is None
        }
        if night is None or night.end is not None or last is None:
            self.look = None
        elif self.look is not None and self.look.reading is last.reading:
            self.look = dataclasses.replace(self.look, night=night)
        else:
            read_fully_ms = self._follower.read_fully_ms
            moment = self._follower.clock.moment
            self.look = NightLook(night, last.record, last.reading, read_fully_ms, self._repair.repaired_ms, moment)


def _last_answer_ms(before: LightReading | None) -> int:
    """An earlier run of hvgui may have ended while the connection was lost."""
    if before is None or before.cluster_answers:
        return before.time_ms if before else 0
    return max((node.answered_ms or 0 for node in before.nodes), default=0)


def _needs_only_polls(turn: Turn) -> bool:
    """While updates are installed, another node may lose a path or a drive, which no poll shows."""
    return turn.phase in (TurnPhase.DRAINING, TurnPhase.RESTARTING, TurnPhase.RETURNING)


def _end_of(look: NightLook) -> NightEnd | None:
    night = look.night
    is_forgotten = look.now_ms > night.plan.window_end_ms + _FORGOTTEN_MS
    if is_forgotten and all(look.polled(turn.node).state is NodeState.UP for turn in night.turns):
        last_ms = max(turn.time_ms for turn in night.turns)
        return NightEnd(last_ms, "Nobody went on with it, and its window is long over.")
    if night.present is not None or night.coming or look.awaits_repair:
        return None
    is_complete = len(night.done) == len(night.turns)
    return NightEnd(look.now_ms, "" if is_complete else f"It was to end after {night.last_node}.")
