"""Runs a lab without a window: makes requests, waits for their end, and saves the lab."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Collection, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import TaskId
from hvgui.cluster.tasks import Task
from hvgui.cluster.units import NANOSECONDS
from hvgui.lab.file.lab_drafts import lab_written_whole
from hvgui.lab.file.lab_migration import back_up
from hvgui.lab.file.lab_reading import opened
from hvgui.lab.file.lab_schema import VERSION, check_header
from hvgui.lab.file.write_failure import DISK_IS_FULL, why_not_written
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Receipt
from hvgui.lab.running.session import Session
from hvgui.requests.request import Request

MOST_SECONDS = 30 * 86_400
"""In lab time. Anything that hasn't finished by then is waiting for user action."""
Watcher = Callable[[Cluster], None]
"""Called with the cluster after each turn."""


class Unattended:
    """An open lab. `cluster` is always up to date."""

    def __init__(self, session: Session) -> None:
        self._session = session
        opening = session.opening()
        self.cluster = Cluster(opening.record)
        self.now_ns = opening.time_ns
        self.ended: dict[TaskId, Task] = {}
        """Tasks that have ended since it was opened."""

    def ask(self, request: Request) -> Receipt:
        """Make a request at the present moment. Raises LabError if the simulation fails."""
        answer = self._session.submit(request)
        while not answer.done():
            if not self._session.work() and not answer.done():
                raise LabError(self._stopped)
        self._take()
        return answer.result()

    def wait_for(self, tasks: Collection[TaskId], watch: Watcher) -> bool:
        """Let time pass until these requests have finished. Returns False if they never will. Raises LabError."""
        wanted = set(tasks)
        return self.wait_until(lambda: self.ended.keys() >= wanted, watch)

    def wait_until(self, is_done: Callable[[], bool], watch: Watcher) -> bool:
        """Let time pass until a condition is met. Returns False if it never will be. Raises LabError."""
        until_ns = self.now_ns + MOST_SECONDS * NANOSECONDS
        self._session.set_speed(AS_FAST_AS_POSSIBLE)
        self._session.play()
        while not is_done() and self.now_ns < until_ns:
            self._turn()
            watch(self.cluster)
        self._session.pause()
        self._session.work()
        self._take()
        return is_done()

    def _turn(self) -> None:
        if not self._session.work():
            raise LabError(self._stopped)
        self._take()

    @property
    def _stopped(self) -> str:
        return f"Can't continue {self._session.path} because the simulation has stopped after an error."

    def _take(self) -> None:
        if self._session.why_lost:
            raise LabError(f"Can't write {self._session.path} because {self._session.why_lost}.")
        for frame in self._session.drain():
            self.now_ns = frame.time_ns
            if frame.opening is not None:
                self.cluster = Cluster(frame.opening.record)
            self.cluster.apply(frame.changes)
            self.ended |= {task.id: task for task in frame.ended_tasks}


@contextmanager
def unattended(path: Path) -> Iterator[Unattended]:
    """Open a lab, and save it at the end.

    All changes are made to a copy, which replaces the lab once it is complete. After an error, the lab is unchanged.

    Raises LabError if the lab can't be read or written, or if another program has it open.
    """
    is_older = check_header(path) < VERSION
    with lab_written_whole(path) as draft:
        _copy(path, draft)
        session = Session.open(draft)
        session.must_be_kept()
        try:
            yield Unattended(session)
        finally:
            session.close()
        if session.why_lost:
            raise LabError(f"Can't write {path} because {session.why_lost}. The lab wasn't changed.")
        if is_older:
            back_up(path)


def _copy(path: Path, draft: Path) -> None:
    with opened(path) as lab, closing(sqlite3.connect(draft, isolation_level=None)) as copy:
        try:
            lab.backup(copy)
        except sqlite3.Error as error:
            if why_not_written(error, draft.parent) != DISK_IS_FULL:
                raise  # the file is damaged
            raise LabError(f"Can't write {path} because {DISK_IS_FULL}.") from error
