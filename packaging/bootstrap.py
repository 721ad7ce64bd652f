"""Set up hvgui on this machine and start it, or run its checks. Requires only Python 3.11.

python3 packaging/bootstrap.py run [hvgui ARGUMENTS]          open the window
python3 packaging/bootstrap.py test [pytest ARGUMENTS]        run the tests, mypy, ruff and the import contracts
python3 packaging/bootstrap.py test --all                     also run the tests that this leaves to CI and to a release
python3 packaging/bootstrap.py coverage [pytest ARGUMENTS]    run all tests and measure their coverage
python3 packaging/bootstrap.py prepare [run|test]             only install what run or test needs

Packages are installed in .venv in the project folder, or in $HVGUI_VENV. On Debian and Ubuntu missing system
libraries are installed by apt. The exit code is 0 unless something failed.
"""

# This file uses only syntax that old Python versions can parse, so that they can report what is missing.
import sys

OLDEST_PYTHON = (3, 11)
NEWEST_PYTHON = (3, 15)
"""PySide6 has no wheels for a newer one."""


def _dotted(version):  # type: (tuple[int, ...]) -> str
    return ".".join(map(str, version))


def main():  # type: () -> int
    """Check the Python version, then hand over to the code that needs a recent one."""
    have = _dotted(sys.version_info[:2])
    oldest = _dotted(OLDEST_PYTHON)
    newest = _dotted(NEWEST_PYTHON)
    if sys.version_info < OLDEST_PYTHON:
        sys.stderr.write("hvgui needs Python " + oldest + " or newer; this is Python " + have + ".\n")
        return 2
    if sys.version_info[:2] > NEWEST_PYTHON:
        command = ("py -" if sys.platform == "win32" else "python") + newest
        sys.stderr.write(
            "hvgui needs Python " + oldest + " to " + newest + ", because PySide6 isn't available for Python " + have
            + ". Install Python " + newest + ", and run this with '" + command + "'.\n"
        )  # fmt: skip
        return 2
    from dev_setup.commands import main as run_command  # noqa: PLC0415  an old Python can't parse it

    return run_command(sys.argv[1:], __doc__)


if __name__ == "__main__":
    sys.exit(main())
