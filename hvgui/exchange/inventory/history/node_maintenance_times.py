"""Finds each node's turn in a patch night in the event logs: its drain, its restart, and the return of its VMs.

=========  ==================================================  ===================================================
Step       With Cluster-Aware Updating                         Without
=========  ==================================================  ===================================================
drain      the largest run of migrations away from the node    the same
install    from then, or from 1008, to 1010                    from then, or from the first update, to the shutdown
restart    1010 to 1011, or to 1009                            from the shutdown to the first sign that it is back
repair     from the performance history, or 1009 to the next   from the performance history
move back  the migrations that bring its own VMs back          the same
=========  ==================================================  ===================================================

Moments are seconds since 1970 in UTC.
"""

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from math import inf

from hvgui.cluster.records.past_nights import NightStep, PastResync
from hvgui.exchange.inventory.history.maintenance_events import (
    MIGRATION_LOG,
    SETUP_LOG,
    LoggedMove,
    MaintenanceEventKind,
    MaintenanceEvents,
)
from hvgui.exchange.inventory.history.measurements import Series
from hvgui.exchange.inventory.history.past_resyncs import RESYNC_SERIES, resync_of

_MINUTE = 60.0
_HOUR = 3600.0
LONGEST_STEP_SECONDS = 4 * _HOUR
"""Events that are further apart don't belong to one turn."""
_SECOND_RESTART_SECONDS = 2 * _HOUR
_LONGEST_CAU_TURN_SECONDS = 12 * _HOUR
_GAP_IN_DRAIN_SECONDS = 10 * _MINUTE
_SIGN_OF_LIFE_SECONDS = 20 * _MINUTE
"""Activity this soon after a start shows when the node was ready. Later activity may have waited for a person."""
_STAGED_SECONDS = 24 * _HOUR
"""Updates that were installed this long before a restart were waiting for it."""
_CLOCKS_DIFFER_SECONDS = 2 * _MINUTE

Span = tuple[float, float]


@dataclass
class LoggedNodeMaintenance:
    """What is known of one node's turn so far."""

    node: str
    restarts: list[Span]
    paused: float | None = None
    """When Cluster-Aware Updating took the node out, and when it brought it back."""
    resumed: float | None = None
    drained: list[LoggedMove] = field(default_factory=list)
    returned: list[LoggedMove] = field(default_factory=list)
    steps: list[tuple[NightStep, float, float]] = field(default_factory=list)
    unknown: list[NightStep] = field(default_factory=list)
    resync: PastResync | None = None
    has_updates: bool = False
    """Whether an update needed its restart."""
    may_have_updates: bool = False
    """Whether one had ended before the restart, and no Setup log says if it needed that."""
    was_staged: bool = False
    """Whether the node's updates were installed before its drain."""
    repaired_first: bool = True

    @property
    def down(self) -> float:
        """Return when the node went down for its first restart. Without a restart, that is when it was back."""
        return self.restarts[0][0] if self.restarts else self.up

    @property
    def up(self) -> float:
        """Return when the node was back."""
        return max((*(end for _, end in self.restarts), self.resumed or -inf, self.paused or -inf))

    @property
    def start(self) -> float:
        """Return when the node's first step began."""
        return min(start for _, start, _ in self.steps)

    @property
    def end(self) -> float:
        """Return when the node's last step ended."""
        return max(end for _, _, end in self.steps)

    def add(self, step: NightStep, start: float, end: float) -> None:
        """Add a step, unless it took no time. Clocks of nodes differ, so it begins after the one before."""
        start = max(start, self.end) if self.steps else start
        if end > start:
            self.steps.append((step, start, end))


def crashes_of(logs: MaintenanceEvents) -> list[tuple[float, str]]:
    """Return when which node started without having been shut down."""
    crashes = []
    for node in logs.nodes:
        before = -inf
        for start in logs.times(node, MaintenanceEventKind.STARTED):
            # The log may begin between a shutdown and its start.
            is_known = logs.has_restarts_since(node, max(before, start - LONGEST_STEP_SECONDS))
            if is_known and not logs.times(node, MaintenanceEventKind.SHUT_DOWN, start=before, end=start):
                crashes.append((start, node))
            before = start
    return sorted(crashes)


def turns_of(logs: MaintenanceEvents, history: Sequence[Series], *, has_pool: bool) -> list[LoggedNodeMaintenance]:
    """Return the turns with their steps, in the order of their restarts."""
    bare_turns = (turn for node in logs.nodes for turn in _bare_turns(logs, node))
    turns = _joined(sorted(bare_turns, key=lambda turn: turn.down))

    # Find the moves of each drain and return. Hyper-V's log is preferred, because it has their durations.
    for number, turn in enumerate(turns):
        earlier = [other for other in turns[max(0, number - len(logs.nodes)) : number] if other.up <= turn.down]
        since = max(((turn.paused or turn.down) - LONGEST_STEP_SECONDS, *(other.up for other in earlier)))
        earlier_returns = {
            move for other in earlier if other.up >= since - LONGEST_STEP_SECONDS for move in other.returned
        }
        for moves in (logs.migrations, logs.role_moves):
            away = [move for move in _between(moves, since, turn.down) if move.source == turn.node]
            if drained := _largest_run(
                [move for move in away if move not in earlier_returns and not _is_duplicate(move, earlier_returns)]
            ):
                following = next((other for other in turns[number + 1 :] if other.down > turn.up), None)
                turn.drained = drained
                turn.returned = _returned(turn, drained, moves, following)
                break

    # The return of a node is bounded by the first step of the next one, so all of those have to be known first.
    for turn in turns:
        _add_steps(turn, logs, has_pool=has_pool)
    history = [series for series in history if series.name in RESYNC_SERIES]
    for turn, following in zip(turns, (*turns[1:], None), strict=False):
        if turn.steps:
            _add_return(turn, following, history, has_pool=has_pool)
    return [turn for turn in turns if turn.steps]


def _bare_turns(logs: MaintenanceEvents, node: str) -> Iterator[LoggedNodeMaintenance]:
    """Yield a node's turns without their steps: one for each pause by Cluster-Aware Updating or other restart."""
    restarts = _spans_between(logs, node, MaintenanceEventKind.SHUT_DOWN, MaintenanceEventKind.STARTED)
    cau_restarts = _spans_between(logs, node, MaintenanceEventKind.RESTARTING, MaintenanceEventKind.RESTARTED)
    for paused, following in pairwise((*logs.times(node, MaintenanceEventKind.PAUSED), inf)):
        limit = min(following, paused + _LONGEST_CAU_TURN_SECONDS)
        resumed = next(iter(logs.times(node, MaintenanceEventKind.RESUMED, start=paused, end=limit)), None)
        until = min(limit, paused + LONGEST_STEP_SECONDS) if resumed is None else resumed
        seen = [span for span in restarts if paused <= span[0] <= until]
        restarts = [span for span in restarts if span not in seen]
        yield LoggedNodeMaintenance(
            node, [span for span in cau_restarts if paused <= span[0] <= until] or seen, paused, resumed
        )
    yield from (LoggedNodeMaintenance(node, [span]) for span in restarts)


def _spans_between(
    logs: MaintenanceEvents, node: str, begins: MaintenanceEventKind, ends: MaintenanceEventKind
) -> list[Span]:
    """Return the span from each event `begins` to the first event `ends` after it."""
    spans = []
    for start, following in pairwise((*logs.times(node, begins), inf)):
        if later := logs.times(node, ends, start=start, end=min(following, start + LONGEST_STEP_SECONDS)):
            spans.append((start, later[0]))
    return spans


def _joined(turns: list[LoggedNodeMaintenance]) -> list[LoggedNodeMaintenance]:
    """Make one turn of a node that restarts again before the next node's turn."""
    joined: list[LoggedNodeMaintenance] = []
    for turn in turns:
        last = joined[-1] if joined else None
        is_manual = last is not None and last.paused is None and turn.paused is None
        if last and is_manual and last.node == turn.node and turn.down - last.up <= _SECOND_RESTART_SECONDS:
            last.restarts += turn.restarts
        else:
            joined.append(turn)
    return joined


def _between(moves: Sequence[LoggedMove], start: float, end: float) -> Sequence[LoggedMove]:
    """Return the moves that began between two moments. `moves` must be sorted."""
    first, last = (bisect_left(moves, moment, key=lambda move: move.start) for moment in (start, end))
    return moves[first:last]


def _is_duplicate(move: LoggedMove, taken: set[LoggedMove]) -> bool:
    """Return whether a move in the cluster's log duplicates one of these, which Hyper-V's log has."""
    if move.start != move.end:
        return False  # Only the cluster's moves have no duration.
    return any(
        move.target == other.target and other.start - _CLOCKS_DIFFER_SECONDS <= move.start <= other.end
        for other in taken
    )


def _largest_run(moves: Sequence[LoggedMove]) -> list[LoggedMove]:
    """Return the moves that follow each other closely. Load balancing moves single VMs at other times."""
    runs: list[list[LoggedMove]] = []
    until = -inf
    for move in moves:
        if move.start > until + _GAP_IN_DRAIN_SECONDS:
            runs.append([])
        runs[-1].append(move)
        until = max(until, move.end)
    return max(reversed(runs), key=len, default=[])


def _returned(
    turn: LoggedNodeMaintenance,
    drained: Sequence[LoggedMove],
    moves: Sequence[LoggedMove],
    following: LoggedNodeMaintenance | None,
) -> list[LoggedMove]:
    """Return the moves that bring a node's VMs back. The next drain may send some of them there too, among others."""
    drained_vms = {move.what for move in drained}
    back = turn.restarts[-1][1] if turn.restarts else turn.up
    until = min(turn.up + LONGEST_STEP_SECONDS, inf if following is None else following.down)
    first_returns: dict[str, LoggedMove] = {}
    for move in _between(moves, back - _CLOCKS_DIFFER_SECONDS, until):
        if move.what in drained_vms and move.target in (turn.node, "") and move.source != turn.node:
            first_returns.setdefault(move.what, move)
        elif following is not None and move.source == following.node and move.what not in drained_vms:
            break
    run = _largest_run(list(first_returns.values()))
    return run if 2 * len(run) > len(drained_vms) else []


def _add_steps(turn: LoggedNodeMaintenance, logs: MaintenanceEvents, *, has_pool: bool) -> None:
    """Add the drain, the installation and the restarts."""
    node = turn.node
    down = turn.down
    # Updates that an earlier restart has completed don't make this one part of a patch night.
    earlier_updates_end = (
        max(logs.times(node, MaintenanceEventKind.STARTED, end=down), default=-inf) + _SIGN_OF_LIFE_SECONDS
    )
    _note_updates(turn, logs, max(min(earlier_updates_end, down), down - _STAGED_SECONDS))
    update_starts = logs.times(
        node, MaintenanceEventKind.UPDATE_BEGAN, start=max(earlier_updates_end, down - _STAGED_SECONDS), end=down
    )
    install_start = turn.paused
    if turn.drained:
        first = turn.drained[0].start
        last = min(down, max(move.end for move in turn.drained))
        install_start = max(last, turn.paused or last)
        turn.was_staged = bool(update_starts) and update_starts[-1] < first and turn.paused is None
        oldest = logs.begins(node, MIGRATION_LOG)
        is_cut = oldest is not None and first - _GAP_IN_DRAIN_SECONDS < oldest <= first
        if is_cut:
            turn.unknown.append(NightStep.DRAIN)
        else:
            turn.add(NightStep.DRAIN, min(first, turn.paused or first), install_start)
    else:
        oldest = logs.begins(node, MIGRATION_LOG)
        if oldest is None or oldest > down - LONGEST_STEP_SECONDS:
            turn.unknown += (NightStep.DRAIN, NightStep.MOVE_BACK)
        install_start = install_start or next(
            (time for time in update_starts if time >= down - LONGEST_STEP_SECONDS), None
        )
    is_over = bool(turn.restarts) or turn.resumed is not None
    if install_start is None or not is_over:
        turn.unknown.append(NightStep.INSTALL)
    else:
        turn.add(NightStep.INSTALL, install_start, down)
    if not turn.restarts:
        turn.unknown.append(NightStep.RESTART)
    for (start, end), later in zip(turn.restarts, (*turn.restarts[1:], None), strict=False):
        if later:
            turn.add(NightStep.RESTART, start, end)
            turn.add(NightStep.INSTALL, end, later[0])
        else:
            turn.add(NightStep.RESTART, start, _ready_time(turn, logs, has_pool=has_pool))


def _note_updates(turn: LoggedNodeMaintenance, logs: MaintenanceEvents, since: float) -> None:
    """Note whether an update needed the restart: Windows has said so, or the update only ended after it."""
    node = turn.node
    down = turn.down
    begun = logs.times(node, MaintenanceEventKind.UPDATE_BEGAN, start=since, end=down)
    ended = logs.times(
        node, MaintenanceEventKind.UPDATE_INSTALLED, MaintenanceEventKind.UPDATE_FAILED, start=since, end=down
    )
    later = logs.times(node, MaintenanceEventKind.UPDATE_INSTALLED, start=down, end=turn.up + _SIGN_OF_LIFE_SECONDS)
    ends_later = bool(later) and not logs.times(node, MaintenanceEventKind.UPDATE_BEGAN, start=down, end=later[0])
    started = max(logs.times(node, MaintenanceEventKind.STARTED, end=down), default=-inf)
    restart_requests = logs.times(
        node, MaintenanceEventKind.UPDATE_NEEDS_RESTART, start=max(started, down - _STAGED_SECONDS), end=down
    )
    is_still_installing = max(begun, default=-inf) > max(ended, default=-inf)
    turn.has_updates = turn.paused is not None or bool(restart_requests) or is_still_installing or ends_later
    setup_begins = logs.begins(node, SETUP_LOG)
    turn.may_have_updates = bool(ended) and (setup_begins is None or setup_begins > since)


def _ready_time(turn: LoggedNodeMaintenance, logs: MaintenanceEvents, *, has_pool: bool) -> float:
    """Return when a node was back in the cluster. After Windows has started, it still finishes its updates."""
    if turn.resumed is not None:
        return turn.up
    limit = turn.up + _SIGN_OF_LIFE_SECONDS
    first_back = turn.returned[0].start if turn.returned else inf
    # With a pool, VMs may have waited for its repair.
    if first_back <= limit and not has_pool:
        return max(turn.up, first_back)
    finished = logs.times(turn.node, MaintenanceEventKind.UPDATE_INSTALLED, start=turn.up, end=min(limit, first_back))
    return max((turn.up, *finished))


def _add_return(
    turn: LoggedNodeMaintenance, following: LoggedNodeMaintenance | None, history: Sequence[Series], *, has_pool: bool
) -> None:
    """Add the repair and the move back. A repair that goes on while VMs move back counts from when they are done."""
    back_time = turn.end
    repair_end = None
    if has_pool and (turn.restarts or turn.resumed):
        # Depending on the release, its drives leave the pool with the drain or with the shutdown.
        possible_leave_times = {start for _, start, _ in turn.steps if start <= turn.down}
        turn.resync = resync_of(history, turn.node, sorted(possible_leave_times or {turn.start}), back_time)
    if turn.resync is not None:
        repair_end = back_time + turn.resync.seconds
    # Cluster-Aware Updating goes on as soon as the pool is healthy.
    is_followed = (
        following is not None and bool(following.steps) and 0 <= following.start - back_time < LONGEST_STEP_SECONDS
    )
    if following is not None and is_followed and NightStep.DRAIN not in following.unknown:
        if repair_end is not None:
            repair_end = min(repair_end, following.start)
        elif has_pool and turn.resumed is not None and following.paused is not None:
            repair_end = following.start
    if has_pool and repair_end is None:
        turn.unknown.append(NightStep.REPAIR)
    if turn.returned:
        first = turn.returned[0].start
        last = max(move.end for move in turn.returned)
        turn.repaired_first = repair_end is not None and first - back_time > (repair_end - back_time) / 2
        if repair_end is not None and turn.repaired_first:
            turn.add(NightStep.REPAIR, back_time, min(repair_end, first))
        turn.add(NightStep.MOVE_BACK, first, last)
    if repair_end is not None and not (turn.returned and turn.repaired_first):
        turn.add(NightStep.REPAIR, back_time, repair_end)
