"""Finds out which branches belong to the history of a branch, and up to which moment two branches are the same."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from hvgui.lab.messages.frames import BranchMark, Timeline


def branch_of(timeline: Timeline, branch: int | None) -> BranchMark | None:
    """Return the branch with this ID, or None if it doesn't exist."""
    return next((one for one in timeline.branches if one.id == branch), None)


def shown_branch(timeline: Timeline) -> int:
    """Return the branch of the moment that is shown: the current branch unless another one is being viewed."""
    looked_at = timeline.looking_at_branch if timeline.looking_at_ns is not None else None
    return timeline.branch if looked_at is None else looked_at


def line_of(timeline: Timeline, branch: int) -> dict[int, int | None]:
    """Return the branch and its ancestors, each with the moment in ns at which the next branch was created from it
    (None for the branch itself)."""
    line: dict[int, int | None] = {}
    leaves: int | None = None
    mark = branch_of(timeline, branch)
    while mark is not None and mark.id not in line:
        line[mark.id] = leaves
        # A branch can't begin before its parent did.
        leaves = mark.parted_ns if leaves is None else min(leaves, mark.parted_ns)
        mark = branch_of(timeline, mark.parent)
    return line


def shared_until(timeline: Timeline, first: int, second: int) -> int | None:
    """Return the moment in ns up to which two branches have the same past, or None if they are the same branch. 0 if
    unknown."""
    if first == second:
        return None
    one, other = line_of(timeline, first), line_of(timeline, second)
    common = next((branch for branch in one if branch in other), None)
    if common is None:
        return 0
    moments = [moment for moment in (one[common], other[common]) if moment is not None]
    return min(moments) if moments else None


def holds_until(before: Timeline | None, after: Timeline | None, time_ns: int) -> tuple[int, bool]:
    """Return the time in ns up to which known data stays valid when another moment is shown, and whether later data is
    still ahead (it returns with the present) or was undone.
    """
    if after is None:
        return time_ns, False
    # Before the first timeline arrives, only the current branch has been shown.
    parted = shared_until(after, after.branch if before is None else shown_branch(before), shown_branch(after))
    until = time_ns if parted is None else min(time_ns, parted)
    return until, after.looking_at_ns is not None and (before is None or after.branch == before.branch)
