"""What an answer says about many migrations that are under way or over."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.moves.move import VmMove
from hvgui.gui.style.translate import tr

_MAX_FAILURES = 20


def progress_text(moves: Sequence[VmMove]) -> str:
    """Return `4 of 16 VMs have moved.`"""
    moved = sum(move.has_arrived for move in moves)
    # A VM that stays should have moved too.
    due = sum(move.status is None or move.status.rating.is_trouble for move in moves)
    return tr("{moved} of {count} VMs have moved.", moved=moved, count=due)


def troubles_of(moves: Sequence[VmMove], cluster: Cluster, *, knows_clients: bool = True) -> list[Remark]:
    """Return which migrations have failed, whose clients have noticed, and whose will."""
    troubles: list[Remark] = []
    for move in moves:
        if move.task is not None and move.task.state is TaskState.FAILED and len(troubles) < _MAX_FAILURES:
            troubles.append(Remark(Rating.BAD, f"{move.task.message.removesuffix('.')}."))
    arrived = _noticed([move for move in moves if move.has_arrived])
    if arrived:
        words = "Clients of {vms} noticed: the longest blackout was {blackout}."
        if not knows_clients:
            words = "{vms} had a long blackout, of up to {blackout}."
        blackout = format_seconds(_blackout_seconds(arrived[0]))
        troubles.append(Remark(Rating.WARNING, tr(words, vms=_names(arrived), blackout=blackout)))
    return troubles + _coming_blackouts([move for move in moves if move.is_ahead], cluster, knows_clients)


def _coming_blackouts(moves: Sequence[VmMove], cluster: Cluster, knows_clients: bool) -> list[Remark]:
    noticed = [move for move in moves if move.expected is not None and move.expected.notice_verb(cluster)]
    noticed.sort(key=_blackout_seconds, reverse=True)
    if not noticed or noticed[0].expected is None:
        return []
    worst = noticed[0].expected
    verb = worst.notice_verb(cluster)
    words = "Clients of {vms} {verb} notice: the longest blackout is {blackout}."
    if verb == "will" and not knows_clients:
        words = "{vms} will have a long blackout. The longest is {blackout}."
    blackout = blackout_text(worst.blackout_seconds or 0.0, worst.time_range(cluster), is_real=is_imported(cluster))
    return [Remark(Rating.WARNING, tr(words, vms=_names(noticed), verb=verb, blackout=blackout))]


def _noticed(moves: Sequence[VmMove]) -> list[VmMove]:
    """Return the moves that clients notice, the worst first."""
    noticed = (move for move in moves if move.course is not None and move.course.is_noticed)
    return sorted(noticed, key=_blackout_seconds, reverse=True)


def _blackout_seconds(move: VmMove) -> float:
    if move.course is None:
        return 0.0
    return move.course.blackout_seconds or 0.0


def _names(moves: Sequence[VmMove]) -> str:
    return list_names(list(dict.fromkeys(move.name for move in moves)))
