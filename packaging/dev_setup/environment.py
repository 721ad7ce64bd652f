"""The virtual environment. Packages are installed again whenever pyproject.toml or the pinned versions change."""

import hashlib
import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from dev_setup.console import ROOT, SetupError, print_status, run_with_progress

CONSTRAINTS = ROOT / "packaging" / "constraints.txt"
_PIP_STAGES = {"Collecting": "Downloading the packages", "Installing collected": "Unpacking them"}


@dataclass(frozen=True)
class Environment:
    """One virtual environment with hvgui in it."""

    folder: Path

    @property
    def programs(self) -> Path:
        """The folder with its executables."""
        return self.folder / ("Scripts" if sys.platform == "win32" else "bin")

    @property
    def python(self) -> Path:
        """The environment's Python interpreter."""
        return self.programs / ("python.exe" if sys.platform == "win32" else "python")

    @property
    def log_folder(self) -> Path:
        """Where the full output of the installers is kept."""
        return self.folder / "set-up-logs"

    @property
    def _stamp(self) -> Path:
        return self.folder / "hvgui-set-up.json"

    def has(self, extra: str) -> bool:
        """Return whether the current hvgui, with the extras in `extra` (comma-separated), is installed here."""
        try:
            stamp = json.loads(self._stamp.read_text(encoding="utf-8"))
        except OSError, ValueError:
            return False
        complete = isinstance(stamp, dict) and stamp.get("state") == _fingerprint()
        return complete and self._is_usable() and (not extra or set(extra.split(",")) <= set(stamp.get("extras", [])))

    def install(self, extra: str) -> None:
        """Create the environment if necessary, and install hvgui with `extra` into it. Raises SetupError."""
        if not self._is_usable():
            self._create()
        target = f".[{extra}]" if extra else "."
        print_status(f"Installing hvgui{' and its test tools' if extra else ''} into {self.folder} (about 200 MB)")
        command = [str(self.python), "-m", "pip", "install", "--disable-pip-version-check", "--progress-bar", "off"]
        if extra:
            # pip would compile thousands of files on one core, and the tests import few of them.
            command.append("--no-compile")
        command += ["-c", str(CONSTRAINTS), "-e", target]
        log = self.log_folder / "pip-install.log"
        problem = run_with_progress(command, _PIP_STAGES, log, os.environ | {"PYTHONUTF8": "1"})
        if problem is not None:
            raise SetupError(
                f"pip couldn't install the dependencies ({problem}). Check that this machine can reach a package index "
                f"('{self.python} -m pip config list' shows which one), then run this again. The full output is "
                f"in {log}."
            )
        stamp = {"state": _fingerprint(), "extras": extra.split(",") if extra else []}
        self._stamp.write_text(json.dumps(stamp), encoding="utf-8")

    def _is_usable(self) -> bool:
        """Return whether the environment's Python exists and still has the version that it was created with."""
        try:
            lines = (self.folder / "pyvenv.cfg").read_text(encoding="utf-8").splitlines()
        except OSError:
            return False
        settings = {name.strip(): value.strip() for name, _, value in (line.partition("=") for line in lines)}
        same_home = Path(settings.get("home", "")) == Path(getattr(sys, "_base_executable", sys.executable)).parent
        created_with = tuple(settings.get("version", "").split(".")[:2])
        now = (str(sys.version_info.major), str(sys.version_info.minor))
        return self.python.exists() and (not same_home or created_with == now)

    def _create(self) -> None:
        print_status(f"Creating a virtual environment in {self.folder}")
        command = [sys.executable, "-m", "venv", "--clear", str(self.folder)]
        result = subprocess.run(command, check=False, capture_output=True, text=True)
        if result.returncode != 0:
            reason = (result.stderr or result.stdout).strip().splitlines()[-1:] or ["no error message"]
            raise SetupError(
                f"Python couldn't create a virtual environment in {self.folder} ({reason[0]}). Make the folder "
                "writable or specify another one in HVGUI_VENV, then run this again."
            )


def current() -> Environment:
    """Return the environment of this checkout: $HVGUI_VENV, or .venv in the project folder."""
    named = os.environ.get("HVGUI_VENV")
    return Environment(Path(named).expanduser().absolute() if named else ROOT / ".venv")


def _fingerprint() -> str:
    """Return a fingerprint that changes when the requirements change or the checkout is moved."""
    digest = hashlib.sha256(str(ROOT).encode())
    for file in (ROOT / "pyproject.toml", CONSTRAINTS):
        digest.update(file.read_bytes())
    return digest.hexdigest()
