"""Windows Python with the pinned Windows wheels under Wine 8, in a separate folder."""

import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import threading
import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import IO

from dev_setup.console import ROOT, SetupError, print_heading, print_status
from without_lazy import without_lazy

PACKAGES = "wine wine64 fonts-wine binutils-mingw-w64-x86-64 nsis"
"""Debian's packages with the tools below."""
_TOOLS = ("wine", "wineserver", "x86_64-w64-mingw32-ld", "makensis")
_FONTS = Path("/usr/share/wine/fonts")
_CONSTRAINTS = ROOT / "packaging" / "constraints.txt"
_FREEZING = ROOT / "packaging" / "freeze-requirements.txt"
_MICROSOFT_LIBRARIES = ("ucrtbase", "msvcp140", "msvcp140_1", "msvcp140_2", "vcruntime140", "vcruntime140_1")
_COLOR_FUNCTIONS = ("OpenColorProfileW", "CloseColorProfile", "GetColorProfileFromHandle", "WcsCreateIccProfile")
_COPIED_FOLDERS = ("hvgui", "resources", "tests", "packaging", ".ci", ".github")
_PYTHON = "python>=3.14,<3.16"
"""Not every mirror of conda-forge has 3.15 for Windows. The one before it also shows what differs there."""
_CHECKERS = ("mypy", "ruff", "import-linter", "types-")
"""The static checkers, which give the same answer on every system."""


class ExitCodeError(SetupError):
    """A program ended with an exit code that wasn't expected."""

    def __init__(self, sentence: str, code: int) -> None:
        super().__init__(sentence)
        self.code = code


def unavailable_reason() -> str:
    """Return why Wine can't be set up on this machine, or an empty text."""
    if (sys.platform, platform.machine()) != ("linux", "x86_64"):
        return "it needs Linux on x86_64."
    if any(shutil.which(tool) is None for tool in _TOOLS) or not _FONTS.is_dir():
        return f"Wine or one of its tools is missing (apt install --no-install-recommends {PACKAGES})."
    if shutil.which("micromamba") is None:
        return "micromamba is missing, which installs Python for Windows from conda-forge."
    return ""


class Wine:
    """Runs Windows programs. The project is copied to C:\\hvgui."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self.drive = folder / "prefix" / "drive_c"
        self.project = self.drive / "hvgui"
        self._system = self.drive / "windows" / "system32"
        self._variables = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "PIP"))}
        self._variables |= {
            "WINEPREFIX": str(folder / "prefix"),
            "WINEDEBUG": "-all",
            "WINEDLLOVERRIDES": "mscoree=;mshtml=",
            "WINEPATH": r"C:\Python;C:\Python\Library\bin",
            "LANG": "C.UTF-8",
            "PIP_IGNORE_REQUIRES_PYTHON": "1",
            "PYTHONPATH": r"C:\hvgui",
            "PIP_NO_INDEX": "1",
            "PIP_FIND_LINKS": r"C:\wheels",
        }

    def start(self, *command: str, folder: Path | None = None) -> subprocess.Popen[str]:
        """Start a program. Its output goes into a pipe, because Python under Wine 8 can't write to a Unix file."""
        return subprocess.Popen(
            ["wine", *command],
            cwd=folder,
            env=self._variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            encoding="utf-8",
            errors="replace",
        )

    def run(
        self,
        *command: str,
        folder: Path | None = None,
        codes: Sequence[int] = (0,),
        seconds: float = 1_800,
        shown: bool = False,
    ) -> str:
        """Run a program and return its output. Raises SetupError if it ends with another exit code, or not in time."""
        process = self.start(*command, folder=folder)
        lines = []
        assert process.stdin is not None  # noqa: S101  a pipe was asked for
        process.stdin.close()
        # Wine's own services inherit the pipe, so its end doesn't mark the end of the program.
        reader = threading.Thread(target=_read, args=(process.stdout, lines, shown), daemon=True)
        reader.start()
        try:
            code = process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.stop()
            raise SetupError(f"'{' '.join(command)}' didn't end within {seconds:.0f} s.") from None
        reader.join(1.0)
        output = "".join(lines)
        if code not in codes:
            raise ExitCodeError(f"'{' '.join(command)}' ended with {code}. {'' if shown else output[-600:]}", code)
        return output

    def registry(self, key: str, name: str = "") -> str:
        """Return a text value of the registry, or an empty text."""
        value_option = ("/v", name) if name else ("/ve",)
        output = self.run("reg", "query", key, *value_option, codes=(0, 1))
        match = re.search(r"REG_SZ\s+(.*)", output)
        return match[1].strip() if match else ""

    def stop(self) -> None:
        """End all programs of this folder."""
        for flag in ("-k", "-w"):
            subprocess.run(["wineserver", flag], env=self._variables, check=False)

    def prepare(self) -> None:
        """Set up whatever is missing or out of date, and copy the project. Raises SetupError."""
        stamp = self._folder / "ready"
        state = _state()
        if not stamp.exists() or stamp.read_text(encoding="utf-8") != state:
            self.stop()
            for name in ("prefix", "icu"):
                shutil.rmtree(self._folder / name, ignore_errors=True)
            self._folder.mkdir(parents=True, exist_ok=True)
            self._create_prefix()
            self._install_python()
            self._add_missing_libraries()
            stamp.write_text(state, encoding="utf-8")
        self._copy_project()

    def _create_prefix(self) -> None:
        print_heading("Setting up Wine")
        self.run("wineboot", "--init")
        self.run("winecfg", "-v", "win10")
        # A crash would open a dialog and wait.
        self.run(
            "reg", "add", r"HKCU\Software\Wine\WineDbg", "/v", "ShowCrashDialog", "/t", "REG_DWORD", "/d", "0", "/f"
        )
        for library in _MICROSOFT_LIBRARIES:
            self.run("reg", "add", r"HKCU\Software\Wine\DllOverrides", "/v", library, "/d", "native,builtin", "/f")
        for font in ("tahoma", "tahomabd"):
            fonts = r"HKLM\Software\Microsoft\Windows NT\CurrentVersion\Fonts"
            self.run("reg", "add", fonts, "/v", font, "/d", f"{font}.ttf", "/f")
        self.stop()
        # Off screen, Qt looks for fonts only there.
        for path in _FONTS.glob("*.ttf"):
            shutil.copy(path, self.drive / "windows" / "Fonts")

    def _install_python(self) -> None:
        print_heading("Installing Python and the wheels for Windows")
        python = self.drive / "Python"
        for folder, package in ((python, _PYTHON), (self._folder / "icu", "icu")):
            _tool(
                "micromamba", "create", "-y", "-q", "--platform", "win-64", "-p", folder, "-c", "conda-forge", package
            )
        for unix_folder in ("lib", "bin"):  # 'lib' would hide 'Lib'.
            shutil.rmtree(python / unix_folder, ignore_errors=True)
        pip = (sys.executable, "-m", "pip", "--disable-pip-version-check", "-q")
        (library,) = python.glob("python3[0-9][0-9].dll")
        version = library.stem.removeprefix("python")
        print_status(f"It has Python 3.{version[1:]}.")
        windows = ("--platform", "win_amd64", "--python-version", version, "--only-binary=:all:", "-c", _CONSTRAINTS)
        wheels = self.drive / "wheels"
        needed = _requirements()
        _tool(*pip, "download", *windows, "-d", wheels, *needed, *_freezing_requirements())
        target = ("--no-compile", "--upgrade", "--target", python / "Lib" / "site-packages")
        _tool(*pip, "install", *windows, "--no-index", "-f", wheels, *target, *needed)

    def _add_missing_libraries(self) -> None:
        """Add what Windows 10 has and Wine 8 lacks. None of it goes into the installer."""
        (self._system / "ucrtbase.dll").unlink()
        shutil.copy(self.drive / "Python" / "ucrtbase.dll", self._system)  # numpy calls crealf.
        # Without this function, which Wine 8 aborts in, shutil copies files by itself.
        startup = self.drive / "Python" / "Lib" / "sitecustomize.py"
        startup.write_text("import _winapi\n\ndel _winapi.CopyFile2\n", encoding="utf-8")
        (self.drive / "Python" / "DLLs" / "_wmi.pyd").unlink()  # It aborts too, and `platform` can do without it.
        icu = self._folder / "icu" / "Library" / "bin"
        (common,) = icu.glob("icuuc[0-9]*.dll")
        (data,) = icu.glob("icudt[0-9]*.dll")
        for library in (common, data):
            shutil.copy(library, self._system)
        # Qt calls ICU by names without a version.
        exported = re.findall(r"\] ((?:ucnv|UCNV)_\w+)_(\d+)$", _tool("x86_64-w64-mingw32-objdump", "-p", common), re.M)
        self._forward("icuuc.dll", {name: f"{common.stem}.{name}_{version}" for name, version in exported})
        self._forward("bcryptprimitives.dll", {"ProcessPrng": "advapi32.SystemFunction036"})  # for wheels in Rust
        # On a screen, Qt asks for its color profile, and Wine 8 aborts. This function answers that there is none.
        (self._system / "mscms.dll").unlink()
        self._forward("mscms.dll", dict.fromkeys(_COLOR_FUNCTIONS, "kernel32.IsDebuggerPresent"))
        self.run("reg", "add", r"HKCU\Software\Wine\DllOverrides", "/v", "mscms", "/d", "native", "/f")

    def _forward(self, name: str, functions: dict[str, str]) -> None:
        """Link a DLL without code that passes calls on to others."""
        definition = self._folder / "forward.def"
        empty = self._folder / "empty.o"
        lines = (f"LIBRARY {name}", "EXPORTS", *(f"{own} = {other}" for own, other in functions.items()), "")
        definition.write_text("\n".join(lines), encoding="utf-8")
        _tool("x86_64-w64-mingw32-as", "-o", empty, os.devnull)
        _tool("x86_64-w64-mingw32-ld", "--shared", "-e", "0", "-o", self._system / name, empty, definition)

    def _copy_project(self) -> None:
        self.project.mkdir(exist_ok=True)
        for name in _COPIED_FOLDERS:
            shutil.rmtree(self.project / name, ignore_errors=True)
            shutil.copytree(ROOT / name, self.project / name, ignore=shutil.ignore_patterns("__pycache__"))
        for path in ROOT.iterdir():
            # In a worktree, .git is a file that points out of the copy.
            if path.is_file() and path.name != ".git":
                shutil.copy(path, self.project)
        if (self.drive / "Python" / "python314.dll").exists():
            print_status("Python 3.14 has no lazy imports, so this copy drops the keyword. Don't release its packages.")
            for name in _COPIED_FOLDERS:
                for path in (self.project / name).rglob("*.py"):
                    path.write_text(without_lazy(path.read_text(encoding="utf-8")), encoding="utf-8")


def _read(pipe: IO[str], lines: list[str], shown: bool) -> None:
    with pipe:
        for line in pipe:
            lines.append(line)
            if shown:
                print(line, end="", flush=True)


def _tool(*command: object) -> str:
    """Run a Linux program and return its output. Raises SetupError."""
    words = [str(word) for word in command]
    variables = os.environ | {"CONDA_OVERRIDE_WIN": "10"}
    ended = subprocess.run(words, env=variables, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
    if ended.returncode != 0:
        raise SetupError(f"{Path(words[0]).name} failed: {(ended.stderr or ended.stdout).strip()[-600:]}")
    return ended.stdout


def _requirements() -> list[str]:
    """Return what hvgui and its tests need. pip evaluates markers for Linux, so it misses Windows-only dependencies."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    for_tests = project["optional-dependencies"]["test"]
    for_tests = [package for package in for_tests if not package.startswith(_CHECKERS)]
    return [*project["dependencies"], *for_tests, "colorama", "editables"]


def _freezing_requirements() -> list[str]:
    lines = _FREEZING.read_text(encoding="utf-8").splitlines()
    pins = (line for line in lines if line and not line.startswith("#"))
    return [pin.partition(";")[0] for pin in pins if not pin.endswith(('== "darwin"', '== "linux"'))]


def _state() -> str:
    pins = (*_requirements(), *_freezing_requirements(), _CONSTRAINTS.read_text(encoding="utf-8"))
    return hashlib.sha256("\n".join(pins).encode()).hexdigest()
