"""`hvgui report`: reads a cluster once, says how it is and what is new, and sends that to the user's addresses."""

import argparse
import os
import textwrap
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from hvgui.cli.commands.follow import check_recording, source_of
from hvgui.cli.files import check_outputs, write_outputs
from hvgui.cli.sending import (
    add_sending_arguments,
    cause_of_stop,
    entered_name,
    kept_path,
    mistakes_among,
    read_recipients,
    read_risks,
)
from hvgui.cli.terminal import (
    BAD_INPUT,
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    flush,
    is_attended,
    print_error,
    print_json,
    print_lines,
    progress,
)
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.building.sample_catalog import sample_named
from hvgui.exchange.delivery.backlog import Addressee
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.queues import deliver_to_all
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.file_status import why_not_a_file
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import FileKind, kind_of, unsupported_file_message
from hvgui.exchange.recording.locks import HeldByReportError, report_lock
from hvgui.exchange.reports.daily_report import body_lines, daily_html, for_programs
from hvgui.lab.daily.mailing import Mailing
from hvgui.lab.daily.morning import Morning, UnreadMorning, morning_of
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.daily.told import note_failed_report, reported_path
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.inventory_source import record_inventory
from hvgui.real_cluster.following.one_reading import todays_reading

_FILE_SUFFIXES = (".json", ".hvrec", ".hvlab", ".toml")
_LOCK_SECONDS = 0.5
RETRY_SECONDS: Sequence[float] = (20, 60, 120, 240, 420, 660, 900)
"""When a passing failure is tried again, counted from the first try."""


def add_report_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui report`."""
    parser.description = "Reads a cluster or one host, and says how it is and what is new. Nothing is changed there."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui report OFFICE --record office.hvrec --notify addresses.txt
              hvgui report office.json --record office.hvrec --only-news
              hvgui report --practice --html today.html

            JSON keys:
              cluster, answer, rating (good, unknown, warning or bad), has_news, read, since, why_unread, undelivered
              new[], gone[], remaining[] (these three are findings), incidents[], changes[], backups[], volumes[],
                patch_night (null unless one is in progress, or has ended since the last report), node_failure (null for
                a standalone host, or if the cluster couldn't be read): text, detail, rating, is_new, key, days_left

            """
        )
        + EXIT_CODES
    )
    add = parser.add_argument
    add("cluster", nargs="?", metavar="CLUSTER", help="a cluster, a node, a host, an inventory or a sample")
    add("--practice", action="store_true", help="read the simulated practice cluster instead")
    add(
        "--record",
        type=Path,
        metavar="FILE.hvrec",
        help="add the reading or the inventory to this recording, and report what is new since its last one",
    )
    add_sending_arguments(parser, "the report")
    add("--only-news", action="store_true", help="send and print nothing if nothing is new")
    add("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    add("--json", action="store_true", help="print JSON instead of text")
    add("--force", action="store_true", help="replace OUT.html if it exists")
    add("--strict", action="store_true", help="exit with 1 on a critical finding, as hvgui health does")
    parser.set_defaults(run=run_report, send_mistake=_send_mistake)


def run_report(options: argparse.Namespace) -> int:
    """Report on a cluster. Returns 1 if it couldn't be read, or a delivery has failed. Raises BadInputError."""
    recipients = read_recipients(options.notify)
    try:
        code = _report(options, recipients)
        flush()
    except Exception as error:
        if cause := cause_of_stop(error):
            _send_stop(options, cause, recipients)
        raise
    return BAD_INPUT if mistakes_among(recipients) else code


def _send_mistake(options: argparse.Namespace, mistake: BadInputError) -> None:
    _send_stop(options, cause_of_stop(mistake), read_recipients(options.notify))


def _send_stop(options: argparse.Namespace, cause: str, recipients: Sequence[Addressee]) -> None:
    """Nobody reads a scheduled task's errors, and with --only-news, silence means that all is well."""
    lines = (cause, "Until that is mended, a morning without a report doesn't mean that all is well.")
    message = Message(f"{entered_name(options)}: The report has failed", lines, Rating.BAD)
    for failure in deliver_to_all(recipients, lambda recipient: recipient.deliver(message), _retry_seconds()):
        print_error(failure)
    if recipients and options.record is not None:
        note_failed_report(kept_path(options, "reported"), {recipient.key for recipient in recipients})


def _retry_seconds() -> Sequence[float]:
    """Whoever sits at a terminal rather hears of a failure at once."""
    return () if is_attended() else RETRY_SECONDS


def _report(options: argparse.Namespace, recipients: Sequence[Addressee]) -> int:
    _check_options(options)
    risks = read_risks(options.risks)
    is_recorded = options.record is not None
    with ExitStack() as locks:
        # Another report has to wait until this one has sent, but the window only while it reads.
        if is_recorded:
            _wait_for_lock(reported_path(options.record), locks)
        with ExitStack() as while_reading:
            if is_recorded:
                _wait_for_lock(options.record, while_reading)
            morning, now_ms = _read(options, risks)
        path = kept_path(options, "reported") if is_recorded or recipients else None
        report, undelivered, why_unsaved = Mailing(recipients, path, now_ms, is_recorded=is_recorded).tell(
            morning, only_news=options.only_news, retry_seconds=_retry_seconds() if recipients else ()
        )
    troubles = list(filter(None, dict.fromkeys((*undelivered, *mistakes_among(recipients), why_unsaved))))
    privacy = privacy_of_cluster(morning.cluster) if isinstance(morning, Morning) else Privacy.PRIVATE
    for trouble in troubles:
        print_error(trouble)
    page = options.html or (kept_path(options, "undelivered.html") if undelivered else None)
    if page is not None:
        write_outputs({page: daily_html(report).encode()}, privacy, overwrite=options.force or not options.html)
    if undelivered:
        print_error(f"The report was kept as {page}.")
    if options.json:
        print_json(for_programs(report) | {"undelivered": undelivered})
    elif report.has_news or not options.only_news:
        print_lines((report.answer, *body_lines(report)))
    return FAILURE if report.why_unread or troubles or (options.strict and report.may_be_critical) else SUCCESS


def _check_options(options: argparse.Namespace) -> None:
    if (options.cluster is not None) == options.practice:
        raise BadInputError("enter either --practice or the name of a cluster, an inventory or a sample.")
    named_file = None
    if _names_file_or_sample(options.cluster):
        named_file = Path(options.cluster)
        if sample_named(options.cluster) is None:
            _check_readable(named_file)
        if message := unsupported_file_message(named_file, FileKind.INVENTORY, FileKind.RECORDING):
            raise BadInputError(message)
        if options.record is not None and not (named_file.is_file() and kind_of(named_file) is not FileKind.RECORDING):
            raise BadInputError(
                f"Can't record {options.cluster} because it's neither a running cluster nor an inventory. "
                "Leave out --record."
            )
    if options.record is not None:
        check_recording(options.record)
    elif options.only_news:
        raise BadInputError("--only-news needs the last report, which is kept beside a recording. Add --record.")
    if options.html is not None:
        inputs = (named_file, options.record, options.notify, options.risks)
        check_outputs([options.html], inputs, overwrite=options.force)
        if options.record is not None and options.html.resolve() == options.record.resolve():
            raise BadInputError(f"Can't write two different files as {options.html}. Enter another name for the page.")


def _check_readable(path: Path) -> None:
    """Later checks would take a file that is missing or locked for one of the wrong kind."""
    try:
        if why := why_not_a_file(path):
            raise BadInputError(f"{path} {why}. Check its name, and whatever copies the inventory there.")
        path.open("rb").close()
    except OSError as error:
        raise BadInputError(f"Can't read {path}: {(error.strerror or str(error)).lower()}.") from None


def _names_file_or_sample(name: str | None) -> bool:
    """A missing file mustn't be taken for the name of a computer."""
    if not name:
        return False
    is_path = name.lower().endswith(_FILE_SUFFIXES) or Path(name).name != name
    return is_path or os.path.isfile(name) or sample_named(name) is not None  # noqa: PTH113  it never raises


def _wait_for_lock(recording: Path, locks: ExitStack) -> None:
    with progress("Waiting") as bar:
        while True:
            try:
                locks.enter_context(report_lock(recording))
            except HeldByReportError as error:
                bar.reached(0.0, 1.0, str(error))
                time.sleep(_LOCK_SECONDS)
            else:
                return


def _read(options: argparse.Namespace, risks: LabRisks | None) -> tuple[Morning | UnreadMorning, int]:
    """Return the morning, and the present in Unix time."""
    with progress("Reporting") as bar:

        def check(named: str) -> Morning | UnreadMorning:
            return morning_of(named, lambda share: bar.reached(share, 1.0, "Simulating failures"), risks)

        try:
            if _names_file_or_sample(options.cluster):
                named = options.cluster
                if options.record is not None:
                    named = str(record_inventory(Path(named), options.record))
                return check(named), time.time_ns() // 1_000_000
            source = source_of(options.cluster)
            with todays_reading(source, options.record, lambda text, share: bar.reached(share, 1.0, text)) as reading:
                return (check(str(reading)) if isinstance(reading, Path) else reading), source.now_ms()
        except (LabError, InventoryError) as error:
            raise BadInputError(str(error)) from None
