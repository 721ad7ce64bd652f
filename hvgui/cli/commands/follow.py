"""`hvgui follow`: follows a real cluster or the practice cluster, prints what happens, and records it."""

import argparse
import math
import queue
import signal
import textwrap
import threading
import time
from collections.abc import Iterator
from concurrent.futures import wait
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from hvgui.cli.sending import add_sending_arguments, read_risks
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    INTERRUPTED,
    SUCCESS,
    BadInputError,
    flush,
    print_error,
    print_json_line,
    print_lines,
    progress,
)
lazy from hvgui.cli.alerting import Alerting
lazy from hvgui.cli.commands.follow_check import run_check
lazy from hvgui.cli.files import check_output
lazy from hvgui.exchange.files.sqlite_files import RECORDING_SUFFIX
lazy from hvgui.exchange.inventory.collector import checked_name
lazy from hvgui.exchange.inventory.format.powershell_json import InventoryError
lazy from hvgui.real_cluster.following.console_output import event_lines, first_lines, reading_for_programs
lazy from hvgui.real_cluster.following.session import FollowedSession
lazy from hvgui.real_cluster.powershell.source import PowerShellSource
lazy from hvgui.real_cluster.practice.practice import PracticeSource

if TYPE_CHECKING:
    from hvgui.exchange.recording.source import ReadingSource
    from hvgui.real_cluster.following.follower import Update

_POLL_SECONDS = 0.25
_MAX_WAITING_READINGS = 200
"""How many readings are queued while the output is blocked. Further ones aren't printed, so recording continues."""


def add_follow_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui follow`."""
    parser.description = (
        "Follows a running cluster or one host, and prints what happens (Preview). Nothing is changed there."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui follow --practice --seconds 90
              hvgui follow OFFICE --record office.hvrec --notify addresses.txt
              hvgui follow OFFICE --check
            It reconnects by itself, and reports trouble on standard error. Ctrl+C and SIGTERM keep the recording.

            JSON keys of the line for each poll:
              time, cluster, simulated
              nodes[]: name, state, answers (whether Hyper-V on the node has answered)
              vms[]: id, name, node, state (unknown if no node has reported it)
              tasks[] (in progress, or just ended): kind, vm, vm_name, node, target, state, started, seconds,
                blackout_seconds, forecast_seconds, forecast_blackout_seconds
              events[] (since the poll before): time, level, code, message

            JSON keys with --check:
              version, cluster, simulated, ok (no check failed), can_follow (at most details are missing)
              checks[]: node, name, ok, message, seconds, query, error, missing, remedy

            """
        )
        + EXIT_CODES
    )
    add = parser.add_argument
    add("cluster", nargs="?", metavar="CLUSTER", help="the cluster, a node or a host; localhost is this computer")
    add("--practice", action="store_true", help="follow the simulated practice cluster instead")
    add("--record", type=Path, metavar="FILE.hvrec", help="record to this file; an existing recording is continued")
    add_sending_arguments(parser, "alerts")
    add("--seconds", type=float, metavar="N", help="stop so long after the first poll (default: at Ctrl+C)")
    add("--json", action="store_true", help="print each poll as a line of JSON, instead of events as text")
    add("--check", action="store_true", help="only check the connection: send each query once, and list the results")
    add("--anonymize", action="store_true", help="with --check, leave out all names, so that the result can be shared")
    add(
        "--fail",
        choices=("detail", "access"),
        help="with --practice --check: simulate that one query fails (detail), or that access is denied (access)",
    )
    parser.set_defaults(run=run_follow, send_mistake=_send_mistake)


def run_follow(options: argparse.Namespace) -> int:
    """Follow until the time is over or a signal comes. Raises BadInputError if the cluster can't be read at all."""
    if options.notify is None or options.check:
        return _follow(options, None)
    with Alerting(options) as alerting:
        code = _follow(options, alerting)
    if code == INTERRUPTED:
        return code
    return alerting.exit_code() or code


def _send_mistake(options: argparse.Namespace, mistake: BadInputError) -> None:
    """Raises BadInputError."""
    if not options.check:
        with Alerting(options):
            raise mistake


def _follow(options: argparse.Namespace, alerting: Alerting | None) -> int:
    if (options.cluster is not None) == options.practice:
        raise BadInputError("enter either the name of a cluster or --practice.")
    if options.fail and not (options.practice and options.check):
        raise BadInputError("--fail only applies to the check of the practice cluster. Add --practice and --check.")
    if options.check:
        return _check_connection(options)
    if options.anonymize:
        raise BadInputError("--anonymize only applies to the result of --check. Add --check, or leave it out.")
    if options.seconds is not None and not 0 <= options.seconds < math.inf:
        raise BadInputError(f"--seconds {options.seconds:g} isn't a length of time. Enter 0 or more.")
    if options.record is not None:
        check_recording(options.record)
    if options.risks is not None and options.notify is None:
        raise BadInputError("--risks only applies to alerts. Add --notify, or leave it out.")
    seconds = math.inf if options.seconds is None else options.seconds
    with _deferred_signals() as signals:
        with closing(_Following(source_of(options.cluster), options.record, as_json=options.json)) as following:
            if alerting is not None:
                following.send_alerts(alerting, options.risks)
            following.run(seconds, signals)
        if alerting is not None:
            alerting.deliver_the_rest()
        return INTERRUPTED if signal.SIGINT in signals else following.exit_code()


def _check_connection(options: argparse.Namespace) -> int:
    if options.notify is not None or options.risks is not None:
        raise BadInputError("--check sends no alerts. Leave out --notify and --risks.")
    if options.record is not None or options.seconds is not None:
        raise BadInputError("--check sends each query once and records nothing. Leave out --record and --seconds.")
    return run_check(options.cluster, as_json=options.json, is_anonymized=options.anonymize, failure=options.fail)


def check_recording(path: Path) -> None:
    """Find the most common mistakes before the first reading, which can take minutes. Raises BadInputError."""
    if path.suffix.lower() != RECORDING_SUFFIX:
        raise BadInputError(f"Can't record to {path}. Enter a file name that ends with {RECORDING_SUFFIX}.")
    check_output(path, overwrite=True)


def source_of(cluster: str | None) -> ReadingSource:
    """Return the source of a real cluster, or without a name the practice cluster. Raises BadInputError."""
    if cluster is None:
        return PracticeSource()
    try:
        return PowerShellSource(checked_name(cluster))
    except InventoryError as error:
        raise BadInputError(str(error)) from None


@contextmanager
def _deferred_signals() -> Iterator[list[int]]:
    """Collect the signals that end the command in a list, so that they interrupt neither a line nor the recording.

    A second signal ends the process at once.
    """
    noted: list[int] = []
    names = ("SIGINT", "SIGTERM", "SIGBREAK") if threading.current_thread() is threading.main_thread() else ()
    numbers = [getattr(signal, name) for name in names if hasattr(signal, name)]

    def note(number: int, _frame: object) -> None:
        if noted:  # Output that nobody takes would otherwise keep the command from ending.
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
        noted.append(number)

    before = {number: signal.signal(number, note) for number in numbers}
    try:
        yield noted
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


class _Following:
    """Follows a cluster and prints what happens.

    The session's thread formats each reading and queues it. The main thread prints it, so that blocked output can't
    hold up the recording.
    """

    def __init__(self, source: ReadingSource, recording: Path | None, *, as_json: bool) -> None:
        self._as_json = as_json
        self._waiting: queue.Queue[list[str] | dict[str, object]] = queue.Queue(_MAX_WAITING_READINGS)
        self._left_out = 0
        self._reported_left_out = 0
        self._has_begun = False
        self._is_partial = False
        self._printed_progress = ""
        self._troubles: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._session = FollowedSession(source, recording, listener=self._on_update, lends=True)
        self._session.board.on_trouble = self._troubles.put
        self._alerting: Alerting | None = None

    def send_alerts(self, alerting: Alerting, risks_lab: Path | None) -> None:
        """Have alerts sent from `run` on. Raises BadInputError."""
        alerting.watch(self._session, read_risks(risks_lab))
        self._alerting = alerting

    def run(self, seconds: float, signals: list[int]) -> None:
        """Connect, and print until `seconds` after the first reading, or until `signals` has an entry."""
        self._connect(signals)
        if self._alerting is not None:
            self._alerting.announce(self._session.following)
        end = time.monotonic() + seconds
        while not signals and (left_seconds := end - time.monotonic()) > 0:
            self._print_next(min(_POLL_SECONDS, left_seconds))
        while not signals and self._awaits_first_settings():
            self._print_next(_POLL_SECONDS)
        self.close()
        while self._print_next(0.0):
            pass

    def _awaits_first_settings(self) -> bool:
        # A recording without the settings would be of little use, so it's never cut short of them.
        status = self._session.following
        return status.recording is not None and status.is_connected and bool(status.progress_text)

    def _connect(self, signals: list[int]) -> None:
        connected = self._session.connected
        self._session.start()
        with progress("Connecting") as bar:
            while not signals and not wait([connected], _POLL_SECONDS).done:
                status = self._session.following
                text = status.trouble or status.progress_text or status.cluster
                bar.reached(status.progress_fraction or 0.0, 1.0, text)
        if connected.done() and (error := connected.exception()) is not None:
            raise BadInputError(str(error))

    def close(self) -> None:
        """Stop following, and close the recording."""
        self._session.close()

    def exit_code(self) -> int:
        """Return SUCCESS if the cluster was answering at the end and the recording, if any, is usable. Else FAILURE."""
        status = self._session.following
        if status.recording is not None and self._is_partial and status.why_settings_unread:
            return FAILURE
        if status.is_connected and not status.why_not_recording:
            return SUCCESS
        return FAILURE

    def _on_update(self, update: Update) -> None:
        """Format a reading and queue it for printing. Called in the session's thread."""
        follower = self._session.follower
        status = self._session.following
        first = () if self._has_begun else tuple(first_lines(update, follower, status))
        self._has_begun = True
        self._is_partial = update.record.gaps.is_partial
        if status.progress_text != self._printed_progress:
            self._printed_progress = status.progress_text
            first = (*first, f"{status.progress_text or 'Reading the settings has ended'}.")
        try:
            if self._as_json:
                self._waiting.put_nowait(reading_for_programs(update, follower, status))
            elif lines := [*first, *event_lines(update, follower, status)]:
                self._waiting.put_nowait(lines)
        except queue.Full:
            self._left_out += 1

    def _print_next(self, wait_seconds: float) -> bool:
        """Print any trouble and the next queued reading. Return False if none arrived within `wait_seconds`."""
        while not self._troubles.empty():
            print_error(self._troubles.get())
        if self._alerting is not None:
            self._alerting.tell_troubles()
        try:
            output = self._waiting.get(timeout=wait_seconds)
        except queue.Empty:
            if count := self._left_out - self._reported_left_out:
                self._reported_left_out += count
                print_error(f"the output wasn't taken for a while. Polls that weren't printed: {count:,}.")
            return False
        if isinstance(output, list):
            print_lines(output)
        else:
            print_json_line(output)
        flush()
        return True
