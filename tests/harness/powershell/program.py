"""The PowerShell in which tests run scripts: Windows PowerShell 5.1 where it exists, or else PowerShell 7."""

import atexit
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from hvgui.exchange.inventory.collector import find_powershell
from hvgui.requests.core.cmdlet_modules import _NOUNS

MODULES = tuple(_NOUNS)
_CHECKOUT = Path(__file__).resolve().parents[3]
_APOSTROPHES = re.compile("['\u2018-\u201b]")
"""PowerShell takes the curly ones for quotes too."""
_LAUNCHER = (
    "import json, os, subprocess, sys;sys.exit(subprocess.call(sys.argv[2:], env=os.environ | json.loads(sys.argv[1])))"
)


def program_for_tests(system: str = sys.platform) -> str:
    """Return the path of the program, or nothing if there is none."""
    if system != "win32":
        installed = Path.home() / ".cache" / "hvgui-powershell" / "bin"
        return shutil.which("pwsh") or shutil.which("pwsh", path=installed) or ""
    # Only tests may find it, because `isolated` hides its modules.
    program = find_powershell({"SYSTEMROOT": os.environ.get("SYSTEMROOT", "C:\\Windows")}, system)
    # Wine has a powershell.exe that does nothing, and no modules.
    if program and Path(program).with_name("Modules").is_dir():
        return program
    return ""


WHY_NOT = "PowerShell isn't installed, so scripts are judged by their text alone"
POWERSHELL = program_for_tests()
COMMAND = (POWERSHELL, "-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass")


def quotable(path: Path) -> Path:
    """Return a path to a file of the checkout that can stand between apostrophes, even if the checkout's has one."""
    path = path.resolve()
    if not _APOSTROPHES.search(str(path)):
        return path
    return _link_to_checkout() / path.relative_to(_CHECKOUT)


@functools.cache
def _link_to_checkout() -> Path:
    folder = Path(tempfile.mkdtemp(prefix="hvgui-link-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    link = folder / "checkout"
    try:
        link.symlink_to(_CHECKOUT, target_is_directory=True)
    except OSError:  # Windows lets only some accounts create links.
        for name in ("packaging", "resources", "tests"):
            shutil.copytree(_CHECKOUT / name, link / name, ignore=shutil.ignore_patterns("*.py", "*.pyc", "*.hvlab"))
    return link


def isolated(variables: dict[str, str]) -> dict[str, str]:
    """Return variables with which Windows' real modules can't be loaded, because they would contact other computers."""
    if sys.platform != "win32":
        return variables
    variables = {name.upper(): value for name, value in variables.items()}
    folders = filter(None, (variables.get("PSMODULEPATH"), _hiding_module_path()))
    return variables | {"PSMODULEPATH": os.pathsep.join(folders)}


def command_with(variables: dict[str, str]) -> list[str]:
    """Return a command that sets variables itself, for code that doesn't pass PSModulePath on."""
    if sys.platform == "win32":
        return [sys.executable, "-c", _LAUNCHER, json.dumps(isolated(variables)), *COMMAND]
    return ["env", *(f"{name}={value}" for name, value in variables.items()), *COMMAND]


@functools.cache
def _hiding_module_path() -> str:
    """Return a search path on which empty modules come before the real ones."""
    folder = Path(tempfile.mkdtemp(prefix="hvgui-modules-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    for name in MODULES:
        (folder / name).mkdir()
        (folder / name / f"{name}.psm1").write_text("Export-ModuleMember\n", encoding="ascii")
    path = f"{folder}{os.pathsep}{Path(POWERSHELL).with_name('Modules')}"
    modules = f"Import-Module {', '.join(MODULES)} -PassThru -ErrorAction Stop"
    count = f"exit @({modules} | Where-Object {{ $_.ExportedCommands.Count -eq 0 }}).Count"
    ended = subprocess.run(
        [*COMMAND, "-Command", count], env=os.environ | {"PSMODULEPATH": path}, timeout=300, check=False
    )
    assert ended.returncode == len(MODULES), "The real modules can't be hidden, so no script is run."
    return path
