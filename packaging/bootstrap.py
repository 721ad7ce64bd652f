"""Set up hvgui on this machine and start it, or run its checks. Requires only Python 3.15.

python3 packaging/bootstrap.py run [hvgui ARGUMENTS]          open the window
python3 packaging/bootstrap.py test [pytest ARGUMENTS]        run the quick tests, ruff and the import contracts
python3 packaging/bootstrap.py test --all                     also run mypy and the slow tests
python3 packaging/bootstrap.py coverage [pytest ARGUMENTS]    run all tests and measure their coverage
python3 packaging/bootstrap.py prepare [run|test]             only install what run or test needs

Packages are installed in .venv in the project folder, or in $HVGUI_VENV. On Debian and Ubuntu missing system
libraries are installed by apt. The exit code is 0 unless something failed.
"""

# This file uses only syntax that old Python versions can parse, so that they can report what is missing.
import sys

PYTHON = (3, 15)
"""PySide6 has no wheels for a newer one."""


def _dotted(version):  # type: (tuple[int, ...]) -> str
    return ".".join(map(str, version))


def exit_unless_supported():  # type: () -> None
    """Name the Python that is needed, and exit with 2, unless this is it."""
    if sys.version_info[:2] == PYTHON:
        return
    needed = _dotted(PYTHON)
    command = ("py -" if sys.platform == "win32" else "python") + needed
    sys.stderr.write(
        "hvgui needs Python " + needed + "; this is Python " + _dotted(sys.version_info[:2]) + ". Install Python "
        + needed + ", and run this with '" + command + "'.\n"
    )  # fmt: skip
    sys.exit(2)


def main():  # type: () -> int
    """Check the Python version, then hand over to the code that needs it."""
    exit_unless_supported()
    from dev_setup.commands import main as run_command  # noqa: PLC0415  an old Python can't parse it

    return run_command(sys.argv[1:], __doc__)


if __name__ == "__main__":
    sys.exit(main())
