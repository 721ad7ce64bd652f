"""The test in a console, for packaging/check_hyper_v.py: it looks, asks, runs the test, and writes the report."""

import argparse
import contextlib
import signal
import sys
from collections.abc import Callable, Iterator
from datetime import datetime
from pathlib import Path

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.real_cluster.steps.self_test.own_vms import OwnVms, SelfTestError
from hvgui.real_cluster.steps.self_test.precautions import inspect_computer, resolved_folder, usual_folder
from hvgui.real_cluster.steps.self_test.report import StepResult
from hvgui.real_cluster.steps.self_test.run import SelfTest, SelfTestProgress

_NOT_TRIED = 2


def run_command(arguments: list[str], usage: str) -> int:
    """Run the test, and return the exit code."""
    options = _parser(usage).parse_args(arguments)
    own = OwnVms(options.folder)
    try:
        computer = inspect_computer(own)
        if not options.yes and not _is_confirmed(own):
            raise SelfTestError("not-confirmed", "The test wasn't confirmed.")
        # Opened now, so that it can't fail at the end. An existing file stays as it is.
        report_file = options.report.open("x", encoding="utf-8")
    except (SelfTestError, InventoryError, OSError) as error:
        print(f"Nothing was changed. {error}", file=sys.stderr)
        return _NOT_TRIED
    with report_file, _deferred_signals() as is_canceled:
        report = SelfTest(own, computer, _print_news, is_canceled).run()
        report_file.write(report.as_json())
    left_behind = (f"Left behind: {sentence}" for sentence in report.left_behind)
    for sentence in filter(None, (report.stop_message, report.why_not_kept, *left_behind)):
        print(sentence, file=sys.stderr)
    print(f"The test has {'passed' if report.is_ok else 'failed'}. Its report is {options.report}.")
    return 0 if report.is_ok else 1


def _parser(usage: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=usage, formatter_class=argparse.RawDescriptionHelpFormatter)
    report = Path(f"hyper-v-check-{datetime.now().astimezone():%Y-%m-%d-%H%M%S}.json")
    parser.add_argument(
        "--folder", type=resolved_folder, default=usual_folder(), help="where the new folder is created"
    )
    parser.add_argument("--report", type=Path, default=report, metavar="FILE", help="a file that doesn't exist yet")
    parser.add_argument("--yes", action="store_true", help="don't ask")
    return parser


def _is_confirmed(own: OwnVms) -> bool:
    print(f"This creates the folder {own.folder} with four tiny VMs, runs one of them, and removes all of it again.")
    try:
        return input("Type yes to begin: ").strip().lower() == "yes"
    except EOFError, KeyboardInterrupt:
        return False


def _print_news(news: SelfTestProgress | StepResult) -> None:
    if isinstance(news, SelfTestProgress):
        print(f"    Waiting for {news.awaited}..." if news.awaited else f"{news.activity}...", flush=True)
        return
    parts = (f"{news.step.title}: {news.outcome.value}", news.expected, news.did, news.message)
    print(" | ".join(filter(None, parts)), flush=True)


@contextlib.contextmanager
def _deferred_signals() -> Iterator[Callable[[], bool]]:
    """Let signals only end the waits, so that not even a second Ctrl+C can interrupt the cleanup."""
    received: list[int] = []
    numbers = [getattr(signal, name) for name in ("SIGINT", "SIGTERM", "SIGBREAK") if hasattr(signal, name)]
    before = {number: signal.signal(number, lambda number, _: received.append(number)) for number in numbers}
    try:
        yield lambda: bool(received)
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)
