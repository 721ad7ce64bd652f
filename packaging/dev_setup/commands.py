"""The commands of bootstrap.py."""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from dev_setup import environment, system_packages
from dev_setup.console import ROOT, SetupError, format_command, is_interactive, print_heading, print_status
from dev_setup.environment import Environment
from dev_setup.libraries import Library, has_display, needed_for_tests, needed_for_window
from dev_setup.static_checks import failed_checks

MAX_PROCESSES = 4
"""Maximum parallel test processes. GUI tests wait for timers, which fire late on an overloaded machine."""
REHEARSAL = ("rehearse", "resources/scenarios/article-experiment.toml")


def main(arguments: list[str], usage: str) -> int:
    """Run one command and return the exit code: 0 for success, 1 if something failed, 2 if it couldn't be run."""
    if not arguments or arguments[0] in {"help", "-h", "--help"}:
        print(usage)
        return 0 if arguments else 2
    command, rest = arguments[0], arguments[1:]
    commands = {"run": run, "test": test, "coverage": coverage, "prepare": _prepare_only}
    if command not in commands:
        print(f"Unknown command {command!r}. Available: {', '.join(commands)}.", file=sys.stderr)
        return 2
    try:
        return commands[command](rest)
    except SetupError as problem:
        print(problem, file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("Stopped.", file=sys.stderr)
        return 130


def _prepare_only(arguments: list[str]) -> int:
    prepare("test" if arguments[:1] == ["test"] else "")
    return 0


def prepare(extra: str, *, with_libraries: bool = True) -> Environment:
    """Install any missing system libraries and set up the environment."""
    virtual_env = environment.current()
    ready = virtual_env.has(extra)
    libraries: tuple[Library, ...] = ()
    if with_libraries:
        libraries = needed_for_tests() if extra else needed_for_window()
    # apt's logs must outlive the environment, which the pip setup may recreate.
    system_packages.install_missing(libraries, ROOT / "build" / "set-up-logs", venv=not ready)
    if not ready:
        virtual_env.install(extra)
    return virtual_env


def run(arguments: list[str]) -> int:
    """Open the window. Without a display, say so and suggest a rehearsal. Arguments are passed to hvgui."""
    if has_display() or arguments:
        virtual_env = prepare("", with_libraries=has_display())
        return _exec([str(virtual_env.python), "-m", "hvgui", *arguments])
    command_line = format_command(["hvgui", *REHEARSAL])
    print_status("Can't open the window because there is no display (neither DISPLAY nor WAYLAND_DISPLAY is set).")
    if is_interactive():
        answer = input(f"Rehearse the article's experiment without a window instead ({command_line})? [Y/n] ")
        if answer.strip().lower().startswith("n"):
            return 0
    else:
        print_status(f"Rehearsing the article's experiment without a window instead: {command_line}")
    virtual_env = prepare("", with_libraries=False)
    return _exec([str(virtual_env.python), "-m", "hvgui", *REHEARSAL], folder=ROOT)


def test(arguments: list[str]) -> int:
    """Run the checks and the quick tests, or those that the arguments select. pytest's summary comes last."""
    virtual_env = prepare("test")
    python = str(virtual_env.python)
    is_ci = bool(os.environ.get("CI"))
    # The sources are compiled beside the checks. Otherwise each process of pytest would do that for itself.
    if arguments or is_ci:
        compile_sources = [python, "-m", "pytest", "--collect-only", "--quiet", *arguments]
        options = arguments
    else:
        compile_sources = [python, "-m", "tests.harness.compile_sources"]
        # pytest would take most of a minute to rewrite all assertions, so a failure shows its variables instead.
        options = ["--assert=plain", "--showlocals"]
    with_mypy = (is_ci or "--all" in arguments) and _is_last_part(arguments)
    failed = failed_checks(virtual_env, max(1, _processes()), compile_sources, with_mypy=with_mypy)
    if failed:
        print_status(f"\nFAILED: {', '.join(failed)} (see above). The tests are still run, but the run has failed.")
    return 0 if _pytest(python, options) and not failed else 1


def _is_last_part(arguments: list[str]) -> bool:
    """Return whether mypy belongs to this run. It can't be split, so only the last part of the suite has it."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--part", default="1/1")
    options, _for_pytest = parser.parse_known_args(arguments)
    number, _, count = options.part.partition("/")
    return number == count


def coverage(arguments: list[str]) -> int:
    """Run all tests with coverage measurement. Prints a table, and writes an HTML report to build/coverage."""
    python = str(prepare("test,coverage").python)
    if _pytest(python, ["--all", "--cov", "--cov-report=term", "--cov-report=html", *arguments]):
        return 0
    return 1


def _pytest(python: str, arguments: list[str]) -> bool:
    # Keep a file's tests together, so that shared fixtures are built once, and keep the order of conftest.py.
    parallel = ["-n", str(_processes()), "--dist", "loadfile", "--no-loadscope-reorder"]
    print_heading("pytest")
    command = [python, "-m", "pytest", *parallel, *arguments]
    variables = dict(os.environ)
    if sys.getfilesystemencoding() != "utf-8":
        # The tests set their own locale, but Python has chosen the encoding of file names by then.
        variables["LC_ALL"] = "C.UTF-8"
    return subprocess.run(command, cwd=ROOT, env=variables, check=False, stdin=subprocess.DEVNULL).returncode == 0


def _processes() -> int:
    """Return one process more than there are cores, because tests also wait. 0 means pytest's own process."""
    cores = os.cpu_count() or 1
    return min(MAX_PROCESSES, cores + 1) if cores > 1 else 0


def _exec(command: list[str], folder: Path | None = None) -> int:
    """Replace this process with the program if possible, so that signals and the exit code are its own."""
    if folder is not None:
        os.chdir(folder)
    if os.name == "posix":
        sys.stdout.flush()
        os.execv(command[0], command)  # noqa: S606  no shell is needed
    return subprocess.run(command, check=False).returncode
