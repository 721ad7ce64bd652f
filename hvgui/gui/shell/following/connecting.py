"""Starts to follow a real or the practice cluster, or opens a recording, on a worker thread."""

import contextlib
import re
from collections.abc import Callable
from concurrent.futures import wait
from pathlib import Path

import platformdirs

from hvgui.exchange.files.sqlite_files import RECORDING_SUFFIX
from hvgui.exchange.recording.source import Connecting, ReadingOrigin, ReadingSource
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.self_test.past_results import withhold_failed_steps
from hvgui.real_cluster.steps.senders import PowerShellSender, PracticeSender, StepSender
lazy from hvgui.real_cluster.powershell.source import PowerShellSource
lazy from hvgui.real_cluster.practice.practice import PracticeSource

_POLL_SECONDS = 0.05

Connection = tuple[FollowedSession, ChangeGate]


def follow_cluster(cluster: str, report: Callable[[object], None]) -> Connection:
    """Return a real cluster after its first polls. Raises LabError with the cause and the remedy."""
    return _follow(PowerShellSource(cluster), PowerShellSender(cluster), report)


def follow_practice_cluster(report: Callable[[object], None], *, is_imperfect: bool = False) -> Connection:
    """Return the practice cluster after its first polls."""
    source = PracticeSource(is_imperfect=is_imperfect)
    session, gate = _follow(source, PracticeSender(source.apply), report)
    with contextlib.suppress(LabError):  # The gate then refuses steps, and says why.
        if session.past.steps():
            notice = tr("The practice cluster starts over each time, so it lacks the results of your earlier steps.")
            session.notice = f"{session.notice} {notice}".lstrip()
    return session, gate


def open_recording(path: Path, report: Callable[[object], None]) -> FollowedSession:
    """Return a session that shows the last moment of a recording. Raises LabError."""
    return _connected(FollowedSession(None, path), report)


def recording_path(origin: ReadingOrigin) -> Path:
    """Return the file in which the window records a cluster. A real one never shares it with the practice cluster."""
    folder = platformdirs.user_data_path("hvgui") / "recordings"
    with contextlib.suppress(OSError):  # The band then says why nothing is recorded.
        folder.mkdir(parents=True, exist_ok=True)
    name = re.sub(r"[^\w.-]", "_", origin.cluster.upper()).strip(".")[:80]
    if origin.is_practice:
        name = f"Practice cluster {name}".removesuffix(" PRACTICE")
    return folder / f"{name}{RECORDING_SUFFIX}"


def _follow(source: ReadingSource, sender: StepSender, report: Callable[[object], None]) -> Connection:
    session = FollowedSession(source, recording_path)
    gate = ChangeGate(session, sender)
    _connected(session, report)
    withhold_failed_steps(gate, session.following)
    return session, gate


def _connected(session: FollowedSession, report: Callable[[object], None]) -> FollowedSession:
    """Start a session, and wait until it has connected. `report` gets the progress, and raises an error to cancel."""
    try:
        session.start()
        while not wait((session.connected,), _POLL_SECONDS).done:
            status = session.following
            report(Connecting(status.trouble or status.progress_text, status.progress_fraction))
        session.connected.result()
    except BaseException:
        session.close()
        raise
    return session
