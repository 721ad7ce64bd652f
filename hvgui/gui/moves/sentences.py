"""What an answer says about many migrations that are under way or over."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.values.names import list_names
from hvgui.gui.moves.move import VmMove
from hvgui.gui.style.translate import tr

_MAX_FAILURES = 20


def progress_text(moves: Sequence[VmMove]) -> str:
    """Return `4 of 16 VMs have moved.`"""
    moved = sum(move.has_arrived for move in moves)
    due = sum(move.status is None for move in moves)
    return tr("{moved} of {count} VMs have moved.", moved=moved, count=due)


def troubles_of(moves: Sequence[VmMove], *, is_real: bool, knows_clients: bool = True) -> list[Remark]:
    """Return which migrations have failed, whose clients have noticed, and whose will."""
    troubles: list[Remark] = []
    for move in moves:
        if move.task is not None and move.task.state is TaskState.FAILED and len(troubles) < _MAX_FAILURES:
            troubles.append(Remark(Rating.BAD, f"{move.task.message.removesuffix('.')}."))
    past = "Clients of {vms} noticed: the longest blackout was {blackout}."
    future = "Clients of {vms} will notice: the longest blackout is {blackout}."
    if not knows_clients:
        past = "{vms} had a long blackout, of up to {blackout}."
        future = "{vms} will have a long blackout, of up to {blackout}."
    troubles += _noticed([move for move in moves if move.has_arrived], past, is_rough=False)
    troubles += _noticed([move for move in moves if move.is_ahead], future, is_rough=is_real)
    return troubles


def _noticed(moves: Sequence[VmMove], words: str, *, is_rough: bool) -> list[Remark]:
    blackouts: dict[str, float] = {}
    for move in moves:
        course = move.course
        if course is not None and course.is_noticed:
            blackouts[move.name] = course.blackout_seconds or 0.0
    if not blackouts:
        return []
    worst_first = sorted(blackouts, key=blackouts.__getitem__, reverse=True)
    longest = blackout_text(blackouts[worst_first[0]], is_real=is_rough)
    return [Remark(Rating.WARNING, tr(words, vms=list_names(worst_first), blackout=longest))]
