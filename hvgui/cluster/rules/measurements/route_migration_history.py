"""What the last live migrations of several VMs say about a route between two nodes, or about one node.

One VM that moves badly is its own matter (`vm_migration_history.py`). If several do, the cause is probably in the nodes
or in the network between them. A node is only blamed if it went badly with more than one other node. With a single one,
either can be at fault: their route is bad, and both are only suspected.

Begin with `find_bad_record`. All records are judged at once and cached, so that checking a move only looks them up.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import date, datetime
from functools import lru_cache
from operator import attrgetter
from statistics import median
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.past_migrations import PastMigration, PastMigrations
from hvgui.cluster.results.time_range import is_long_blackout
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds

RECENT_DAYS = 92
"""Some clusters are only patched once a quarter."""
NOISE_SECONDS = 10.0
"""A short migration is often late by this much. An estimate."""
_LAST_MOVES = 6
"""How many moves make a record. It's bad if at least half of them were."""
_SEVERAL_VMS = 2
_GOOD_MOVES_TO_RECOVER = 3
"""So many good moves in a row end a bad record. An estimate."""
_SLOW_FACTOR = 2.0
"""A slow move took more than this many times its forecast. The model is within 1.5 of all published ones."""
_DOMINANT_SHARE = 0.25
"""Nodes with more than this share of all moves have bent the calibration toward their own speed. An estimate."""
_FEW_MOVES = 3


class Route(NamedTuple):
    """The moves from one node to another. None stands for any node."""

    source: NodeId | None
    target: NodeId | None

    @property
    def reverse(self) -> Route:
        """Return the opposite direction."""
        return Route(self.target, self.source)

    @property
    def lone_node(self) -> NodeId | None:
        """Return the node, if these are all moves to it or all moves from it."""
        if self.source is None:
            return self.target
        return self.source if self.target is None else None


class _Move(NamedTuple):
    """One past attempt, and how it went."""

    began: datetime
    vm: VmId
    route: Route
    has_failed: bool = False
    slow_seconds: float = 0.0
    """0: it wasn't slow."""
    times_forecast: float = 1.0
    long_blackout_seconds: float = 0.0

    @property
    def is_bad(self) -> bool:
        """Return whether the migration failed, was slow or had a long blackout."""
        return self.has_failed or self.slow_seconds > 0 or self.long_blackout_seconds > 0


class BadRouteHistory(NamedTuple):
    """The last moves on a route, of which those of several VMs went badly."""

    route: Route
    move_count: int
    bad_moves: tuple[_Move, ...]

    @property
    def has_only_failures(self) -> bool:
        """Return whether none of the bad moves has arrived."""
        return all(move.has_failed for move in self.bad_moves)

    @property
    def vms(self) -> set[VmId]:
        """Return the VMs whose moves went badly."""
        return {move.vm for move in self.bad_moves}

    @property
    def times_forecast(self) -> float:
        """Return how many times its forecast the slowest move took. At least 1."""
        return max(1.0, *(move.times_forecast for move in self.bad_moves))

    @property
    def blackout_seconds(self) -> float:
        """Return the longest blackout. 0: none was long."""
        return max(move.long_blackout_seconds for move in self.bad_moves)

    def describe(self, cluster: Cluster) -> str:
        """Return a sentence without its period: `The last 5 live migrations from A to B failed`."""
        subject = f"{len(self.bad_moves)} of the last {self.move_count} live migrations"
        if len(self.bad_moves) == self.move_count:
            subject = f"The last {self.move_count} live migrations"
        ends = (("from", self.route.source), ("to", self.route.target))
        where = " ".join(f"{word} {cluster.nodes[node].name}" for word, node in ends if node is not None)
        return f"{subject} {where} {self._outcome_text()}"

    def _outcome_text(self) -> str:
        outcomes = []
        if any(move.has_failed for move in self.bad_moves):
            outcomes.append("failed")
        slow_seconds = max(move.slow_seconds for move in self.bad_moves)
        blackouts = f"blackouts of up to {format_seconds(self.blackout_seconds)}"
        if slow_seconds and self.blackout_seconds:
            outcomes.append(f"took up to {format_seconds(slow_seconds)}, with {blackouts}")
        elif slow_seconds:
            outcomes.append(f"were slow, and took up to {format_seconds(slow_seconds)}")
        elif self.blackout_seconds:
            outcomes.append(f"had {blackouts}")
        return " or ".join(outcomes)


class _Records(NamedTuple):
    """The verdicts on all routes and nodes."""

    bad: dict[Route, BadRouteHistory]
    suspected: dict[NodeId, BadRouteHistory]
    good_since: dict[Route, datetime]
    """When the good moves began that have ended whatever came before them on a route."""


def is_recent(began: datetime, today: date | None) -> bool:
    """Return whether a past migration still says something about today."""
    return today is None or (today - began.date()).days <= RECENT_DAYS


def has_bad_records(cluster: Cluster) -> bool:
    """Return whether `find_bad_record` can find anything."""
    return bool(_judge_records(cluster).bad)


def find_bad_record(cluster: Cluster, source: NodeId, target: NodeId) -> BadRouteHistory | None:
    """Return the bad record that says most about the next live migration between two nodes, if there is one."""
    records = _judge_records(cluster)
    if not records.bad or source == target:
        return None
    own_route = Route(source, target)
    for route in (own_route, Route(None, target), Route(source, None)):
        for record in (records.bad.get(route), _reverse_record(records, route)):
            if record is None or not _has_its_nodes(cluster, record):
                continue
            if not _has_recovered(records, record, own_route) and not _has_recovered(records, record, route):
                return record
    return None


def find_suspicion(cluster: Cluster, node: NodeId) -> BadRouteHistory | None:
    """Return a bad record between a node and one other, for which neither could be blamed."""
    record = _judge_records(cluster).suspected.get(node)
    if record is not None and _has_its_nodes(cluster, record):
        return record
    return None


def group_bad_records(cluster: Cluster) -> dict[tuple[NodeId, ...], list[BadRouteHistory]]:
    """Return the bad records of each node that is blamed, and of each pair of nodes of which neither is."""
    records = [record for record in _judge_records(cluster).bad.values() if _has_its_nodes(cluster, record)]
    blamed = {record.route.lone_node for record in records}
    records_by_nodes = defaultdict(list)
    for record in records:
        nodes = tuple(sorted(node for node in record.route if node is not None))
        if len(nodes) == 1 or blamed.isdisjoint(nodes):
            records_by_nodes[nodes].append(record)
    return records_by_nodes


def _reverse_record(records: _Records, route: Route) -> BadRouteHistory | None:
    record = records.bad.get(route.reverse)
    # Failures without a target only tell that VMs couldn't leave.
    if record is None or any(None in move.route for move in record.bad_moves):
        return None
    return record


def _has_its_nodes(cluster: Cluster, record: BadRouteHistory) -> bool:
    return all(node is None or node in cluster.nodes for node in record.route)


def _has_recovered(records: _Records, record: BadRouteHistory, route: Route) -> bool:
    """Return whether a route has worked well although the trouble of a record had begun."""
    good_since = records.good_since.get(route)
    return good_since is not None and good_since > record.bad_moves[0].began


@remembered_until("past_migrations")
def _judge_records(cluster: Cluster) -> _Records:
    return _judge_past(cluster.past_migrations, cluster.calendar.first_day)


@lru_cache(maxsize=2)
def _judge_past(past: PastMigrations, today: date | None) -> _Records:
    """Return the verdicts on a cluster's past. All copies of the cluster that a forecast makes share them."""
    moves_by_route: dict[Route, list[_Move]] = defaultdict(list)
    for move in sorted(_recent_moves(past, today), key=attrgetter("began")):
        for route in _routes_of(move.route):
            moves_by_route[route].append(move)
    records = _Records({}, {}, {})
    for route, moves in moves_by_route.items():
        newest = moves[-_GOOD_MOVES_TO_RECOVER:]
        if len(newest) == _GOOD_MOVES_TO_RECOVER and not any(move.is_bad for move in newest):
            records.good_since[route] = newest[0].began
        elif record := _judge_route(route, moves[-_LAST_MOVES:]):
            records.bad[route] = record
    _add_suspicions(records)
    return records


def _routes_of(exact: Route) -> Iterator[Route]:
    """Yield the routes in whose records a move counts."""
    if exact.source is not None:
        yield Route(exact.source, None)
    if exact.target is not None:
        yield Route(None, exact.target)
    if None not in exact:
        yield exact


def _judge_route(route: Route, moves: Sequence[_Move]) -> BadRouteHistory | None:
    record = BadRouteHistory(route, len(moves), tuple(move for move in moves if move.is_bad))
    if len(record.vms) < _SEVERAL_VMS or 2 * len(record.bad_moves) < len(moves):
        return None
    bad_routes = {move.route for move in record.bad_moves}
    has_one_peer = len(bad_routes) == 1 and route not in bad_routes
    # The record of that one route has the same moves.
    return None if has_one_peer else record


def _add_suspicions(records: _Records) -> None:
    blamed = {route.lone_node for route in records.bad}
    for route, record in records.bad.items():
        if route.source is None or route.target is None:
            continue
        if route.source not in blamed and route.target not in blamed:
            records.suspected.setdefault(route.source, record)
            records.suspected.setdefault(route.target, record)


def _recent_moves(known: PastMigrations, today: date | None) -> Iterator[_Move]:
    for failed in known.failed:
        began = datetime.fromisoformat(failed.began)
        if is_recent(began, today):
            yield _Move(began, failed.vm, Route(failed.source, failed.target), has_failed=True)
    usual_shares = _usual_shares_without(known.migrations)
    for past in known.migrations:
        began = datetime.fromisoformat(past.began)
        if is_recent(began, today):
            usual_share = min(usual_shares.get(past.source, 1.0), usual_shares.get(past.target, 1.0))
            yield _judge_move(past, began, usual_share)


def _judge_move(past: PastMigration, began: datetime, usual_share: float) -> _Move:
    move = _Move(began, past.vm, Route(past.source, past.target))
    if past.blackout_seconds is not None and is_long_blackout(past.blackout_seconds):
        move = move._replace(long_blackout_seconds=past.blackout_seconds)
    if past.expected_seconds:
        usual_seconds = usual_share * past.expected_seconds
        if past.seconds > max(_SLOW_FACTOR * usual_seconds, usual_seconds + NOISE_SECONDS):
            move = move._replace(slow_seconds=past.seconds, times_forecast=past.seconds / past.expected_seconds)
    return move


def _usual_shares_without(migrations: Sequence[PastMigration]) -> dict[NodeId | None, float]:
    """Return what share of their forecasts the moves without a node took, for each node that had many of all moves.

    If most moves were those of a slow node, the calibration takes them for normal, and only the others show it.
    """
    shares = [(past, past.seconds / past.expected_seconds) for past in migrations if past.expected_seconds]
    counts: dict[NodeId | None, int] = defaultdict(int)
    for past, _ in shares:
        counts[past.source] += 1
        counts[past.target] += 1
    usual_shares: dict[NodeId | None, float] = {}
    for node, count in counts.items():
        if node is None or count <= _DOMINANT_SHARE * len(shares):
            continue
        others = [share for past, share in shares if node not in (past.source, past.target)]
        if len(others) >= _FEW_MOVES:
            usual_shares[node] = min(1.0, median(others))
    return usual_shares
