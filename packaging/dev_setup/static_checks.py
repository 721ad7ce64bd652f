"""The checks that read the code without running it: ruff, the import contracts and mypy."""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from dev_setup.console import ROOT, print_heading, print_status
from dev_setup.environment import Environment

SYSTEM_MODULES = (
    "_winapi",
    *("builtins", "ctypes", "errno", "faulthandler", "fcntl", "locale", "mmap", "msvcrt", "multiprocessing"),
    *(
        "ntpath",
        "os",
        "pathlib",
        "shutil",
        "signal",
        "socket",
        "ssl",
        "stat",
        "subprocess",
        "sys",
        "tempfile",
        "time",
        "urllib",
    ),
    *("winreg", "zipfile"),
)
"""The standard modules that hvgui uses and whose types differ between systems. A test keeps the list complete."""
_IMPORT = re.compile(r"^ *(?:from \S+ import \([^)]*|from \S+ import .*|import .*)", re.MULTILINE)


def failed_checks(virtual_env: Environment, at_once: int, meanwhile: list[str], *, with_mypy: bool) -> list[str]:
    """Run the checks beside each other, print the result of each, and return the titles of those that failed.

    `meanwhile`: a command for the core that would wait for them. Its result doesn't count.
    """
    python = str(virtual_env.python)
    # mypy takes as long as all the rest, so it starts first.
    checks = _mypy_checks(python) if with_mypy else {}
    checks |= {
        "ruff check": [python, "-m", "ruff", "check"],
        "ruff format --check": [python, "-m", "ruff", "format", "--check"],
        "lint-imports": [str(virtual_env.programs / "lint-imports"), "--no-logo"],
    }
    print_status("Checking the code. The first time, mypy takes a few minutes." if with_mypy else "Checking the code")
    failed = []
    with ThreadPoolExecutor(at_once) as threads:
        titles = {threads.submit(_run, command): title for title, command in checks.items()}
        if at_once > 1:
            threads.submit(_run, meanwhile)
        for check in as_completed(titles):
            finished = check.result()
            _print_result(titles[check], finished)
            if finished.returncode != 0:
                failed.append(titles[check])
    return [title for title in checks if title in failed]


def _mypy_checks(python: str) -> dict[str, list[str]]:
    """Each system has code of its own, and a release needs all of them. The other files mean the same everywhere."""

    def mypy(system: str) -> list[str]:
        return [python, "-m", "mypy", "--platform", system, "--cache-dir", f".mypy_cache/{system}"]

    only_dependent = ["--follow-imports", "silent", *system_dependent_files(ROOT)]
    others = (system for system in ("linux", "win32", "darwin") if system != sys.platform)
    of_others = {f"mypy for {system}": [*mypy(system), *only_dependent] for system in others}
    return {f"mypy for {sys.platform}": mypy(sys.platform), **of_others}


def _print_result(title: str, finished: subprocess.CompletedProcess[str]) -> None:
    """A check that passes gets one line, unless it warns of something that somebody should mend."""
    if finished.returncode == 0 and "warning" not in finished.stdout.lower():
        print_status(f"  {title}: passed")
    else:
        print_heading(title)
        print_status(finished.stdout.rstrip())


def system_dependent_files(root: Path) -> list[str]:
    """Return the files of hvgui in which mypy can find something on one system that it doesn't find on another."""
    texts = {path.relative_to(root): path.read_text(encoding="utf-8") for path in sorted(root.glob("hvgui/**/*.py"))}
    # A module of our own that defines names for each system may give them different types.
    own = [path.stem for path, text in texts.items() if re.search(r"^if sys\.platform", text, re.MULTILINE)]
    names = {*SYSTEM_MODULES, *own}
    return [
        path.as_posix()
        for path, text in texts.items()
        # The fields of `stat()` differ too, and need no import.
        if ".st_" in text or not names.isdisjoint(re.findall(r"\w+", " ".join(_IMPORT.findall(text))))
    ]


def _run(command: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        cwd=ROOT,
        check=False,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        # On Windows, a pipe would get the legacy code page, which lacks characters that the checks print.
        env=os.environ | {"PYTHONIOENCODING": "utf-8"},
        encoding="utf-8",
        errors="replace",
    )
