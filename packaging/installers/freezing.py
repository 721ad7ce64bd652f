"""The frozen program: hvgui with Python and all libraries in one folder, built in a separate environment."""

import hashlib
import os
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

from dev_setup.console import ROOT, SetupError, print_status, run_with_progress

from installers import icons, licences, windows_version
from installers.project import dependencies, version

BUILD = ROOT / "build"
FROZEN = BUILD / "frozen" / "hvgui"
"""The folder of the frozen program. On macOS, its bundle is next to it."""
SMOKE_SECONDS = 300
_ENVIRONMENT = BUILD / "freeze-environment"
_PINS = (ROOT / "packaging" / "constraints.txt", ROOT / "packaging" / "freeze-requirements.txt")
_IS_WINDOWS = sys.platform == "win32"
_IS_LINUX = sys.platform == "linux"


class MissingToolError(SetupError):
    """Raised if this machine lacks something that freezing needs. The message says how to install it."""


@cache
def frozen() -> Path:
    """Build and smoke-test the program, once for all packages. Returns its folder.

    Raises SetupError.
    """
    python = environment()
    icon_folder = icons.draw(python, BUILD / "icons")
    print_status("Freezing; this takes a minute or two")
    variables = os.environ | {"HVGUI_ICONS": str(icon_folder), "HVGUI_VERSION": version(), "PYTHONHASHSEED": "1"}
    # cx_Freeze runs patchelf, which is in the environment.
    variables["PATH"] = os.pathsep.join((str(python.parent), *os.get_exec_path()))
    log = BUILD / "freeze.log"
    reason = run_with_progress([str(python), *_freezer_arguments()], {}, log, variables)
    if reason is not None:
        raise SetupError(f"freezing failed ({reason}). The full output is in {log}.")
    if _IS_LINUX:
        licences.check_complete(FROZEN)
    if _IS_WINDOWS:
        windows_version.check_programs(FROZEN)
    run_smoke_test(program())
    return FROZEN


def _freezer_arguments() -> list[str]:
    if _IS_LINUX:
        return [str(ROOT / "packaging" / "freeze_linux.py"), str(FROZEN)]
    folders = ("--distpath", str(FROZEN.parent), "--workpath", str(BUILD / "pyinstaller"))
    return ["-m", "PyInstaller", "--noconfirm", "--log-level", "WARN", *folders, str(ROOT / "packaging" / "hvgui.spec")]


def program() -> Path:
    """Return the frozen executable. On Windows, this is the console version."""
    if sys.platform == "darwin":
        return FROZEN.parent / "hvgui.app" / "Contents" / "MacOS" / "hvgui"
    return FROZEN / ("hvgui-console.exe" if _IS_WINDOWS else "hvgui")


def environment() -> Path:
    """Return the Python of an environment with only the pinned packages. It is recreated when they change."""
    python = _ENVIRONMENT / ("Scripts/python.exe" if _IS_WINDOWS else "bin/python")
    stamp = _ENVIRONMENT / "hvgui-pins"
    fingerprint = hashlib.sha256(
        b"".join(path.read_bytes() for path in _PINS) + repr(dependencies()).encode()
    ).hexdigest()
    if python.exists() and stamp.exists() and stamp.read_text(encoding="utf-8") == fingerprint:
        return python
    print_status(f"Creating a clean environment in {_ENVIRONMENT.relative_to(ROOT)}")
    result = subprocess.run([sys.executable, "-m", "venv", "--clear", str(_ENVIRONMENT)], check=False)
    if result.returncode != 0:
        raise MissingToolError(
            "Python couldn't create a virtual environment. On Debian, run: apt install python3-venv."
        )
    command = [str(python), "-m", "pip", "install", "--disable-pip-version-check", "--progress-bar", "off"]
    command += ["-c", str(_PINS[0]), "-r", str(_PINS[1]), *dependencies()]
    log = BUILD / "freeze-environment.log"
    reason = run_with_progress(command, {"Installing collected": "Unpacking the packages"}, log, dict(os.environ))
    if reason is not None:
        raise MissingToolError(f"pip couldn't install the build tools ({reason}). The full output is in {log}.")
    stamp.write_text(fingerprint, encoding="utf-8")
    return python


def run_smoke_test(executable: Path) -> None:
    """Run a program's self-test from another folder, isolated from this environment. Raises SetupError."""
    print_status("Running the smoke test of the frozen program")
    home = BUILD / "smoke home"
    shutil.rmtree(home, ignore_errors=True)
    home.mkdir(parents=True)
    inherited = ("SYSTEMROOT", "TEMP", "TMP", "PATHEXT", "COMSPEC")
    variables = {name: os.environ[name] for name in inherited if name in os.environ}
    variables |= {"HOME": str(home), "USERPROFILE": str(home), "LANG": "C.UTF-8"}
    try:
        result = subprocess.run(
            [str(executable), "--smoke"],
            cwd=home,
            env=variables,
            capture_output=True,
            text=True,
            timeout=SMOKE_SECONDS,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise SetupError(f"the smoke test didn't finish within {SMOKE_SECONDS} s.") from None
    for line in result.stdout.splitlines():
        print_status(f"  {line}")
    if result.returncode != 0:
        raise SetupError(
            f"the smoke test exited with {result.returncode}: {result.stderr.strip() or 'no error message'}"
        )
