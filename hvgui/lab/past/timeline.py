"""Reads the commands and branches of a lab from its file, and makes the `Timeline` that the window shows."""

import msgspec
from msgspec.structs import replace

from hvgui.lab.file.branches import (
    MAX_BRANCHES,
    NO_LIMIT,
    Line,
    PathMoment,
    branch_path,
    first_of_step,
    last_of_step,
    neighbor_commands,
)
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.reading import MAX_REQUEST_BYTES
from hvgui.lab.file.schema import last_older_state
from hvgui.lab.messages.frames import MAX_COMMANDS, BranchMark, CommandMark, Timeline

MAX_TITLE = 300
"""Maximum length of a command's title, because the file may be untrusted."""
_PLANS = ("patch-nodes", "upgrade-nodes")
"""The names of the requests that begin a rolling maintenance."""


class _UndoStep(msgspec.Struct, frozen=True):
    """What one undo takes back: the title of the first request, and how many follow it."""

    title: str
    more: int = 0
    plan: str = ""
    """The title of the maintenance that it ends with. The requests before that only prepare it."""

    def __str__(self) -> str:
        if self.more and self.plan:
            return f"{self.plan}, with the plan's settings"
        return f"{self.title} and {self.more:,} more" if self.more else self.title


class TimelineRecorder:
    """Keeps the history up to date while the lab is open."""

    def __init__(self) -> None:
        self._marks: list[CommandMark] = []
        self._left_out = 0
        self._branches: dict[int, BranchMark] = {}
        self._branch = 1
        self._undo: _UndoStep | None = None
        self._redo: _UndoStep | None = None
        self._older_until_ns = -1

    def read(self, lab: LabFile | None, looking: PathMoment | None = None) -> None:
        """Read the whole history again. `looking`: the moment in the past that is shown."""
        if lab is None:
            return
        self._branch = lab.branch
        self._branches = {mark.id: mark for mark in branch_marks(lab)}
        current_line = branch_path(lab.connection, lab.branch)
        shown_line = current_line if looking is None else branch_path(lab.connection, looking.branch)
        self._marks = _marks(lab, current_line, shown_line)
        self._older_until_ns = _older_until_ns(lab, shown_line)
        total = lab.connection.execute("SELECT count(*) FROM command").fetchone()[0]
        self._left_out = int(total) - len(self._marks)
        last_done, first_undone = neighbor_commands(lab.connection, current_line, lab.undone or NO_LIMIT)
        self._undo = self._redo = None
        if last_done is not None:
            first = first_of_step(lab.connection, last_done)
            self._undo = _UndoStep(title_of(lab, first), last_done - first, self._plan_title(last_done))
        if lab.undone and first_undone is not None:
            last = last_of_step(lab.connection, current_line, first_undone)
            self._redo = _UndoStep(title_of(lab, first_undone), last - first_undone, self._plan_title(last))

    def _plan_title(self, number: int) -> str:
        mark = next((candidate for candidate in reversed(self._marks) if candidate.number == number), None)
        return mark.title if mark is not None and mark.do in _PLANS else ""

    def add(self, number: int, time_ns: int, title: str, do: str, *, joins: bool = False) -> None:
        """Add a new request of the current branch. `do`: its name; `joins`: it's undone with the one before."""
        self._marks.append(CommandMark(number, self._branch, time_ns, title, do=do))
        if len(self._marks) > MAX_COMMANDS:
            del self._marks[0]
            self._left_out += 1
        mark = self._branches.get(self._branch)
        if mark is not None:
            self._branches[mark.id] = replace(mark, commands=mark.commands + 1)
        if joins and self._undo is not None:
            self._undo = _UndoStep(self._undo.title, self._undo.more + 1, self._plan_title(number))
        else:
            self._undo = _UndoStep(title)
        self._redo = None

    def timeline(self, present_ns: int, looking: PathMoment | None) -> Timeline:
        """Return the timeline at the present time."""
        branches = dict(self._branches)
        current = branches.get(self._branch)
        if current is not None:
            branches[current.id] = current = replace(current, last_ns=max(current.last_ns, present_ns))
        return Timeline(
            branch=self._branch,
            branch_name=current.name if current is not None else "",
            present_ns=present_ns,
            looking_at_ns=None if looking is None else looking.time_ns,
            looking_at_branch=None if looking is None else looking.branch,
            commands=tuple(self._marks),
            commands_left_out=self._left_out,
            branches=tuple(branches.values()),
            undo_title=str(self._undo) if self._undo and looking is None else None,
            redo_title=str(self._redo) if self._redo and looking is None else None,
            older_until_ns=self._older_until_ns,
        )


def _older_until_ns(lab: LabFile, line: Line) -> int:
    """Return the time of the last state on a line that another engine version saved, or -1 if there is none."""
    last = last_older_state(lab.connection)
    until_ns = -1
    if not last:
        return until_ns
    for segment in line:
        (state_ns,) = lab.connection.execute(
            "SELECT max(time_ns) FROM checkpoint WHERE branch = ? AND number <= ? AND command <= ? AND time_ns <= ?",
            (segment.branch, last, segment.last_command, segment.until_ns),
        ).fetchone()
        if state_ns is not None:
            until_ns = max(until_ns, int(state_ns))
    return until_ns


def branch_marks(lab: LabFile) -> list[BranchMark]:
    """Return all branches of a lab, by ID."""
    counted = {
        int(branch): (int(count), int(last_ns))
        for branch, count, last_ns in lab.connection.execute(
            "SELECT branch, count(*), max(time_ns) FROM command GROUP BY branch"
        )
    }
    rows = lab.connection.execute(
        "SELECT number, name, parent, start_ns, reached_ns FROM branch ORDER BY number LIMIT ?", (MAX_BRANCHES,)
    )
    marks = []
    for number, name, parent, start_ns, reached_ns in rows:
        count, last_ns = counted.get(number, (0, 0))
        title = str(name)[:MAX_TITLE]
        marks.append(BranchMark(int(number), title, parent, int(start_ns), max(int(reached_ns), last_ns), count))
    return marks


def title_of(lab: LabFile, number: int) -> str:
    """Return the title of a request."""
    row = lab.connection.execute("SELECT title FROM command WHERE number = ?", (number,)).fetchone()
    return "" if row is None else str(row[0])[:MAX_TITLE]


def marks_of(lab: LabFile, line: Line) -> list[CommandMark]:
    """Return the requests on a line of history."""
    marks = []
    for segment in reversed(line):
        rows = lab.connection.execute(
            "SELECT number, branch, time_ns, title, request FROM command"
            " WHERE branch = ? AND number <= ? AND time_ns <= ? ORDER BY number",
            (segment.branch, segment.last_command, segment.until_ns),
        )
        for number, branch, time_ns, title, request in rows:
            name = _request_name(request)
            marks.append(CommandMark(int(number), int(branch), int(time_ns), str(title)[:MAX_TITLE], do=name))
    return marks


def _marks(lab: LabFile, current_line: Line, shown_line: Line) -> list[CommandMark]:
    rows = lab.connection.execute(
        "SELECT number, branch, time_ns, title, request FROM command ORDER BY number DESC LIMIT ?", (MAX_COMMANDS,)
    ).fetchall()
    last_current = _last_commands(current_line)
    last_shown = _last_commands(shown_line)
    return [
        CommandMark(
            int(number),
            int(branch),
            int(time_ns),
            str(title)[:MAX_TITLE],
            undone=bool(lab.undone) and lab.undone <= number <= last_current.get(branch, -1),
            on_line=number <= last_shown.get(branch, -1),
            do=_request_name(request),
        )
        for number, branch, time_ns, title, request in reversed(rows)
    ]


class _RequestName(msgspec.Struct):
    """A request of which only the name is decoded."""

    do: str = ""


_NAMES = msgspec.msgpack.Decoder(_RequestName)


def _request_name(request: object) -> str:
    """Return the name of a request in the journal, or an empty text if it is invalid (replay reports why)."""
    if not isinstance(request, bytes) or len(request) > MAX_REQUEST_BYTES:
        return ""
    try:
        return _NAMES.decode(request).do[:MAX_TITLE]
    except msgspec.MsgspecError, UnicodeError:
        return ""


def _last_commands(line: Line) -> dict[int, int]:
    return {segment.branch: segment.last_command for segment in line}
