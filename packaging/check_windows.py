"""Check the Windows build under Wine, on Debian 12 for x86_64. Run it with the project's Python.

    packaging/check_windows.py              the tests (GUI stories only for the four main dialogs), then freeze,
                                            try the zip, install, migrate, export, import and uninstall
    packaging/check_windows.py --short      the smoke test, lab files, export, import and the quick tests
    packaging/check_windows.py --tests ...  only pytest, with these arguments
    packaging/check_windows.py --installer  only freeze, try the portable zip, install for one user and for all,
                                            use, upgrade and uninstall

A part that fails doesn't stop the others. The summary at the end counts the tests and says why some were skipped.
The exit code is 0 if everything passed, 1 if something failed, and 2 if Wine can't be set up here.
"""

import argparse
import re
import shutil
import subprocess
import sys
import time
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import trial_delivery
from dev_setup.console import ROOT, SetupError, print_heading, print_status
from installers import portable_zip, windows_installer
from windows_installation import ALL_USERS, ONE_USER, Installation, check_old_windows, expect
from wine import ExitCodeError, Wine, unavailable_reason

Parts = dict[str, Callable[[], str | None]]
"""Checks by name. Each returns details for the summary, if it has any, or raises SetupError."""

QUICK_TESTS = ("-m", "not slow")
ALL_TESTS = ("--all",)
DIALOG_STORIES = (
    "tests/stories/test_four_dialogs.py",
    "tests/stories/migration/test_live_migration.py",
    "tests/stories/storage/test_add_disk.py",
    "tests/stories/vms/test_dynamic_memory_dialog.py",
    "tests/stories/vms/test_import.py",
)
"""The other stories would double the time."""
_LONG_SECONDS = 4 * 3_600
"""For the tests and for freezing. The limits only stop hangs, so they allow for a busy machine."""
_TESTS_FAILED = 1
"""Exit code of pytest."""
_TIMEOUT = re.compile(r"Timeout|timed out|not ended within|\b[Ww]aited\b|\bin time\b")
_SOURCE = ("python", "-m", "hvgui")
_SCENARIO = """
title = "Daily loads, a migration and random failures"
sample = "small-business"
end = "1h"
request = [
    { at = "1 min", do = "live-migrate", vm = "SQL01", to = "HV03" },
    { at = "5 min", do = "start-chaos", faults_per_hour = 20 },
]
"""


def main() -> int:
    """Run the checks in turn and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--folder", type=Path, default=ROOT / "build" / "wine", help="where Wine's files are kept")
    part = parser.add_mutually_exclusive_group()
    part.add_argument("--short", action="store_true")
    part.add_argument("--installer", action="store_true")
    part.add_argument("--tests", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    wine = Wine(options.folder.absolute())
    reason = unavailable_reason()
    try:
        if reason:
            raise SetupError(reason)
        wine.prepare()
    except SetupError as problem:
        print(f"The Windows build can't be checked here: {problem}", file=sys.stderr)
        return 2
    return 0 if run_parts(_parts(wine, options), wine.stop) else 1


def _parts(wine: Wine, options: argparse.Namespace) -> Parts:
    if options.tests is not None:
        return {"Tests": lambda: run_tests(wine, *options.tests)}
    selection = QUICK_TESTS if options.short else (*ALL_TESTS, *other_stories_ignored())
    from_source: Parts = {
        "Migrate, export and import from the source": lambda: use(wine, _SOURCE),
        "Labs between Windows and Linux": lambda: exchange_labs(wine),
        "Tests": lambda: run_tests(wine, *selection),
    }
    installed: Parts = {"Freeze, try the zip, install, use, upgrade and uninstall": lambda: check_installer(wine)}
    parts: Parts = {}
    if not options.installer:
        parts |= from_source
    if not options.short:
        parts |= installed
    return parts


def run_parts(parts: Parts, clean_up: Callable[[], None]) -> bool:
    """Run all parts, even after a failure, and print one summary. Returns whether all passed."""
    lines, has_passed = [], True
    for name, part in parts.items():
        began = time.monotonic()
        try:
            result, details = "passed", part() or ""
        except (SetupError, OSError) as problem:
            result = "FAILED"
            details = str(problem)
            has_passed = False
        finally:
            clean_up()
        lines.append(f"{name}: {result} in {(time.monotonic() - began) / 60:.1f} min")
        lines += [f"    {line}" for line in details.splitlines()]
    print_heading("Summary")
    print_status("\n".join((*lines, f"The Windows build {'passed' if has_passed else 'FAILED'} under Wine.")))
    return has_passed


def run_tests(wine: Wine, *arguments: str) -> str:
    """Run pytest and return its counts with the reasons for skipping. Raises SetupError with them if it fails.

    A process takes several times longer to start under Wine, so on a busy machine a test may give up waiting for one.
    If that is all that went wrong, those tests get a second try, one at a time, and the summary names them.
    """
    print_heading("Tests under Wine")
    code, report = _pytest(wine, "tests.xml", "-n", "2", "--dist", "loadfile", "--durations=15", *arguments)
    summary = report.summary()
    if code == _TESTS_FAILED and report.has_only_timeouts:
        print_heading("Retrying the tests that timed out")
        code, again = _pytest(wine, "again.xml", *report.failed)
        summary += f"\nRetry of the tests that timed out: {again.summary()}"
    if code != 0:
        raise SetupError(f"{summary}\npytest ended with {code}.")
    return summary


def _pytest(wine: Wine, report_name: str, *arguments: str) -> tuple[int, Report]:
    path = wine.drive / report_name
    path.unlink(missing_ok=True)
    command = ("python", "-m", "pytest", "-q", "--color=no", "-rfE", rf"--junitxml=C:\{report_name}", *arguments)
    try:
        wine.run(*command, folder=wine.project, seconds=_LONG_SECONDS, shown=True)
    except ExitCodeError as problem:
        if not path.exists():
            raise
        return problem.code, Report(path)
    return 0, Report(path)


class Report:
    """The results in a JUnit report of pytest."""

    def __init__(self, path: Path) -> None:
        self.passed = 0
        self.skipped = Counter[str]()
        self.failed: dict[str, str] = {}
        """The messages of each failed test, by its ID."""
        for case in ET.parse(path).iter("testcase"):  # noqa: S314  our own pytest has just written it
            if problems := [child.get("message", "") for child in case if child.tag in ("failure", "error")]:
                name = _test_id(case.get("classname", ""), case.get("name", ""))
                self.failed[name] = self.failed.get(name, "") + "\n".join(problems)
            elif (skip := case.find("skipped")) is not None:
                self.skipped[skip.get("message", "")] += 1
            else:
                self.passed += 1

    @property
    def has_only_timeouts(self) -> bool:
        """Whether tests failed, and each of them because it gave up waiting."""
        return bool(self.failed) and all(_TIMEOUT.search(message) for message in self.failed.values())

    def summary(self) -> str:
        """Return the counts, the failed tests, and how many were skipped for each reason."""
        lines = [f"{self.passed:,} passed, {len(self.failed):,} failed, {self.skipped.total():,} skipped"]
        lines += [f"failed: {name}" for name in self.failed]
        lines += [f"{count:,} skipped: {reason}" for reason, count in self.skipped.most_common()]
        return "\n".join(lines)


def _test_id(dotted: str, name: str) -> str:
    """Return the ID by which pytest selects a test. The report has dots between folders, file and class."""
    module, *classes = re.split(r"\.(?=[A-Z])", dotted)
    return "::".join((f"{module.replace('.', '/')}.py", *classes, name))


def other_stories_ignored() -> list[str]:
    """Return the options of pytest that leave out all stories but those of the four main dialogs."""
    stories = sorted(path.relative_to(ROOT).as_posix() for path in (ROOT / "tests" / "stories").rglob("test_*.py"))
    return [f"--ignore={story}" for story in stories if story not in DIALOG_STORIES]


def use(wine: Wine, program: tuple[str, ...]) -> None:
    """Migrate a VM in the window, then export one, import it with a new ID, and send a report."""
    print_heading(f"Migrate, export and import with {' '.join(program)}")
    folder = _empty(wine.drive / "my labs")
    wine.run(*program, "--smoke", folder=folder, shown=True)
    _on_linux("-c", "import sys, hvgui; hvgui.Lab.sample('article-lab').save(sys.argv[1])", str(folder / "lab.hvlab"))
    wine.run(*program, "ask", "lab.hvlab", "shut-down", "vm=FS01", folder=folder, shown=True)
    wine.run(*program, "export", "lab.hvlab", "FS01", "--into", ".", folder=folder, shown=True)
    files = [path.stat() for path in (folder / "FS01").rglob("*")]
    shown_bytes = sum(file.st_size for file in files)
    taken_bytes = sum(file.st_blocks * 512 for file in files)
    print_status(f"The export takes {taken_bytes / 2**20:.0f} MB on the drive.")
    expect(taken_bytes < shown_bytes / 100, "the exported disks aren't sparse.")
    wine.run(*program, "import", "FS01", "lab.hvlab", "--name", "FS02", folder=folder, shown=True)
    _on_linux("-m", "hvgui", "verify", str(folder / "lab.hvlab"))
    with trial_delivery.servers(folder) as servers:
        wine.run(*program, *trial_delivery.REPORT, folder=folder)
    expect(servers.received() == (1, 1), "the report didn't reach both the mail server and the webhook.")
    shutil.rmtree(folder)


def exchange_labs(wine: Wine) -> None:
    """Check that a lab from either system replays on the other one, bit for bit."""
    print_heading("Labs between Windows and Linux")
    folder = _empty(wine.drive / "exchanged")
    (folder / "hour.toml").write_text(_SCENARIO, encoding="utf-8")
    wine.run(*_SOURCE, "rehearse", "hour.toml", "--lab", "windows.hvlab", folder=folder)
    _on_linux("-m", "hvgui", "rehearse", str(folder / "hour.toml"), "--lab", str(folder / "linux.hvlab"))
    _on_linux("-m", "hvgui", "verify", str(folder / "windows.hvlab"))
    wine.run(*_SOURCE, "verify", "linux.hvlab", folder=folder, shown=True)


def check_installer(wine: Wine) -> None:
    """Freeze the program, try its zip, and follow it from installation to removal, for one user and for all."""
    print_heading("Freezing")
    packages = _empty(wine.project / "dist")
    # build.py itself would refuse the Python before the required one, which Wine may have.
    build = "import sys; from installers.commands import main; sys.exit(main(['zip'], ''))"
    wine.run("python", "-c", build, folder=wine.project / "packaging", seconds=_LONG_SECONDS, shown=True)
    (archive,) = packages.glob("*.zip")
    check_portable_zip(wine, archive)
    build = wine.project / "build"
    # This Wine can't run the usual 32-bit installer.
    setup = windows_installer.compile_installer(
        build / "frozen" / "hvgui", build / "icons", wine.drive / "hvgui-setup.exe", "-XTarget amd64-unicode"
    )
    print_status(f"The installer has {setup.stat().st_size / 1e6:.0f} MB.")
    check_old_windows(wine)
    for installation in (Installation(wine, ONE_USER), Installation(wine, ALL_USERS)):
        print_heading(f"Installing for {installation.scope.title}")
        installation.install()
        installation.check_command()
        if installation.scope is ONE_USER:
            use(wine, (installation.console,))
            installation.check_while_running()
        print_heading("Upgrading and uninstalling")
        installation.upgrade()
        installation.uninstall()


def check_portable_zip(wine: Wine, archive: Path) -> None:
    """Check that the windowed program runs where the zip is extracted, and writes nothing there."""
    print_heading("Trying the portable zip")
    folder = _empty(wine.drive / "my tools")
    shutil.unpack_archive(archive, folder)
    extracted = set(folder.rglob("*"))
    wine.run(rf"C:\{folder.name}\{portable_zip.TOP_FOLDER}\hvgui.exe", "--smoke", folder=wine.drive, shown=True)
    # The folder may be on a read-only share.
    expect(set(folder.rglob("*")) == extracted, "the portable program wrote into its own folder.")
    shutil.rmtree(folder)


def _on_linux(*arguments: str) -> None:
    ended = subprocess.run([sys.executable, *arguments], cwd=ROOT, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise SetupError(f"'python {' '.join(arguments)}' failed on Linux: {(ended.stdout + ended.stderr)[-600:]}")


def _empty(folder: Path) -> Path:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    return folder


if __name__ == "__main__":
    sys.exit(main())
