"""Reads comparisons and performance data from a lab's history."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import Future

from msgspec.structs import replace

from hvgui.lab.file import lines
from hvgui.lab.file.figures import Packed, Table, packed_between
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.lines import LineMoment
from hvgui.lab.messages.answers import failed, resolved
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import BranchComparison
from hvgui.lab.messages.refusals import no_such_branch
from hvgui.lab.past.branch_comparison import compared
from hvgui.lab.past.chronicle import branch_marks, marks_of


def is_there(lab: LabFile, branch: int) -> bool:
    """Return whether the lab has this branch."""
    return lab.connection.execute("SELECT 1 FROM branch WHERE number = ?", (branch,)).fetchone() is not None


def check_branch(lab: LabFile, branch: int) -> None:
    """Check that the lab has this branch. Raises LabError."""
    if not is_there(lab, branch):
        raise LabError(str(no_such_branch(branch)))


def side(lab: LabFile, branch: int, time_ns: int | None) -> LineMoment:
    """Return the moment of a branch for a comparison: the given time, or its present. Raises LabError."""
    check_branch(lab, branch)
    if time_ns is None:
        return lines.present_of(lab.connection, branch)
    line = lines.line_of(lab.connection, branch)
    time_ns = max(line[-1].start_ns, min(time_ns, lines.end_of(lab.connection, line)))
    return LineMoment(branch, lines.last_command_at(lab.connection, line, time_ns), time_ns)


def draft_of(lab: LabFile, first: LineMoment, second: LineMoment) -> BranchComparison:
    """Return a comparison with only the journal's information, without the clusters."""
    marks = {mark.id: mark for mark in branch_marks(lab)}
    commands = [
        marks_of(lab, lines.clipped(lines.line_of(lab.connection, one.branch), last_command=one.last_command))
        for one in (first, second)
    ]
    numbers = [{mark.number for mark in side} for side in commands]
    return BranchComparison(
        first=marks[first.branch],
        second=marks[second.branch],
        first_ns=first.time_ns,
        second_ns=second.time_ns,
        parted_ns=_parted_ns(lab, first, second),
        differences=(),
        only_in_first=tuple(mark for mark in commands[0] if mark.number not in numbers[1]),
        only_in_second=tuple(mark for mark in commands[1] if mark.number not in numbers[0]),
        sentences=(),
    )


def _parted_ns(lab: LabFile, first: LineMoment, second: LineMoment) -> int:
    """Return the time up to which two lines are identical."""
    one, other = (
        {stretch.branch: stretch.until_ns for stretch in lines.line_of(lab.connection, place.branch)}
        for place in (first, second)
    )
    shared = [min(until_ns, other[branch]) for branch, until_ns in one.items() if branch in other]
    return min(max(shared, default=0), first.time_ns, second.time_ns)


def bring_together(draft: BranchComparison, worlds: Sequence[Future[bytes]], answer: Future[BranchComparison]) -> None:
    """Complete a comparison when both saved states have been restored."""

    def compare_both(_: Future[bytes]) -> None:
        if not all(world.done() for world in worlds):
            return
        try:
            resolved(answer, compared(draft, *(world.result() for world in worlds)))
        except LabError as error:
            failed(answer, error)
        except Exception as error:  # noqa: BLE001 - a process that ended, or whatever it is, belongs to who asked
            failed(answer, LabError(f"Can't compare the branches: {error!r}."))

    for world in worlds:
        world.add_done_callback(compare_both)


def packed_up_to(
    lab: LabFile, place: LineMoment, from_ns: int, to_ns: int, *, present_ns: int, table: Table = "sample"
) -> list[Packed]:
    """Return the compressed performance data between two times. Raises LabError."""
    line = lines.clipped(lines.line_of(lab.connection, place.branch), until_ns=place.time_ns)
    if place.branch == lab.branch and line[0].branch == lab.branch:
        # The present time is only recorded once a second.
        reached_ns = max(line[0].until_ns, present_ns)
        line = (replace(line[0], until_ns=min(place.time_ns, reached_ns)), *line[1:])
    return packed_between(lab.connection, line, from_ns, to_ns, table)
