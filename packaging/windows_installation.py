"""Follows one installation of hvgui under Wine, from its setup to its removal. The installer is C:\\hvgui-setup.exe."""

import re
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from dev_setup.console import SetupError
from installers import project
from wine import Wine

_SETUP = (r"C:\hvgui-setup.exe", "/S")
_UNINSTALL_KEY = r"Software\Microsoft\Windows\CurrentVersion\Uninstall\hvgui"
_IN_USE, _TOO_OLD = 3, 5
"""Exit codes of the installer."""
_WAIT_SECONDS = 900
_LONG_PATH = ";".join((r"%SystemRoot%\system32", *(rf"C:\Tools\Werkzeug für Nummer {row:03}" for row in range(90))))
"""Over 3,000 characters, and so longer than a string of NSIS."""


class InstallationScope(NamedTuple):
    """For whom hvgui is installed, and where that shows."""

    title: str
    arguments: tuple[str, ...]
    folder: str
    root: str
    other_root: str
    environment_key: str
    start_menu: str


ONE_USER = InstallationScope(
    title="one user",
    # NSIS takes the rest of the command line as the folder, without quotes.
    arguments=("/AddToPath", r"/D=C:\Program", r"folder\hvgui"),
    folder=r"C:\Program folder\hvgui",
    root="HKCU",
    other_root="HKLM",
    environment_key=r"HKCU\Environment",
    start_menu="users/*/**/Programs/hvgui",
)
ALL_USERS = InstallationScope(
    title="all users",
    arguments=("/AddToPath", "/AllUsers"),
    folder=r"C:\Program Files\hvgui",
    root="HKLM",
    other_root="HKCU",
    environment_key=r"HKLM\SYSTEM\CurrentControlSet\Control\Session Manager\Environment",
    start_menu="ProgramData/**/Programs/hvgui",
)


def check_old_windows(wine: Wine) -> None:
    """Check that the installer refuses a Windows on which Qt wouldn't start."""
    wine.run("winecfg", "-v", "win81")
    try:
        wine.run(*_SETUP, codes=(_TOO_OLD,))
    finally:
        wine.run("winecfg", "-v", "win10")


class Installation:
    """Call `install` first, and `uninstall` last. Each method raises SetupError."""

    def __init__(self, wine: Wine, scope: InstallationScope) -> None:
        self.scope = scope
        self.console = rf"{scope.folder}\hvgui-console.exe"
        self._wine = wine
        self._place = wine.drive.joinpath(*scope.folder.split("\\")[1:])
        self._uninstall = (rf"{scope.folder}\uninstall.exe", "/S")
        self._command_folder = rf"{scope.folder}\bin"
        self._usual_path = self._path()

    def install(self) -> None:
        """Install hvgui beside a long PATH, and check what Windows knows of it."""
        wine = self._wine
        root = self.scope.root
        shutil.rmtree(self._place, ignore_errors=True)
        self._set_path(_LONG_PATH)
        wine.run(*_SETUP, *self.scope.arguments)
        version = wine.registry(rf"{root}\{_UNINSTALL_KEY}", "DisplayVersion")
        expect(version == project.version(), "it isn't listed as installed.")
        kind = wine.registry(rf"{root}\Software\Classes\.hvlab")
        opener = wine.registry(rf"{root}\Software\Classes\{kind}\shell\open\command")
        expect(opener == rf'"{self.scope.folder}\hvgui.exe" "%1"', f"labs are opened with '{opener}'.")
        expect(any(wine.drive.glob(f"{self.scope.start_menu}/hvgui.lnk")), "it isn't in the Start menu.")
        self._check_place_and_path()

    def check_command(self) -> None:
        """Check that `hvgui` in a console starts the console program, and passes on its exit code."""
        script = self._wine.drive / "command.cmd"
        script.write_text(f"@set PATH={self._command_folder};%PATH%\n@hvgui %*\n", encoding="ascii")
        output = self._wine.run("cmd", "/c", r"C:\command.cmd", "--version")
        expect(project.version() in output, f"'hvgui --version' printed '{output.strip()}'.")
        self._wine.run("cmd", "/c", r"C:\command.cmd", "collect", codes=(2,))
        # That is where cmd goes if it's started in a network folder.
        script.write_text(
            f'@cd /d %SystemRoot%\n@call "{self._command_folder}\\hvgui" --version 2>&1\n', encoding="ascii"
        )
        output = self._wine.run("cmd", "/c", r"C:\command.cmd")
        expect("Relative paths" in output, "'hvgui' doesn't warn when it runs in the Windows folder.")

    def check_while_running(self) -> None:
        """Check that neither an upgrade nor a removal touches a running program."""
        files = set(self._place.rglob("*"))
        for name in ("hvgui.exe", "hvgui-console.exe"):
            with self._running(name):
                self._wine.run(*_SETUP, codes=(_IN_USE,))
                self._wine.run(*self._uninstall, *f"_?={self.scope.folder}".split(), codes=(_IN_USE,))
        expect(files <= set(self._place.rglob("*")), "files of the running program were removed.")

    def upgrade(self) -> None:
        """Check that the installer finds this installation by itself, and adds nothing twice."""
        older_file = self._place / "_internal" / "older.txt"
        for arguments in ((), ("/AddToPath",)):
            older_file.touch()
            self._wine.run(*_SETUP, *arguments)
            expect(not older_file.exists(), "files of the older version were kept.")
            self._check_place_and_path()

    def uninstall(self) -> None:
        """Check that nothing is left but the user's own file, and that the PATH keeps what was added after hvgui."""
        wine = self._wine
        root = self.scope.root
        (self._place / "mine.txt").touch()
        self._set_path(rf"{self._path()};C:\Later")
        wine.run(*self._uninstall)
        # The uninstaller continues as a copy of itself.
        _wait(lambda: not self._folder_in(root), "the uninstaller didn't finish.")
        expect([path.name for path in self._place.iterdir()] == ["mine.txt"], f"files were left in {self._place}.")
        expect(not wine.registry(rf"{root}\{_UNINSTALL_KEY}", "DisplayName"), "it's still listed as installed.")
        expect(not wine.registry(rf"{root}\Software\Classes\.hvlab"), "it still opens labs.")
        expect(not any(wine.drive.glob(self.scope.start_menu)), "it's still in the Start menu.")
        expect(self._path() == rf"{_LONG_PATH};C:\Later", "the PATH isn't as it was.")
        self._set_path(self._usual_path)

    def _check_place_and_path(self) -> None:
        folder = self._folder_in(self.scope.root)
        expect(folder == self.scope.folder, f"it was installed into '{folder}'.")
        expect(not self._folder_in(self.scope.other_root), "there is a second installation.")
        expect(self._path() == f"{_LONG_PATH};{self._command_folder}", "the PATH isn't as expected.")

    def _folder_in(self, root: str) -> str:
        return self._wine.registry(rf"{root}\Software\hvgui", "InstallFolder")

    def _path(self) -> str:
        """Return the PATH as it's stored. It counts as empty if its variables would no longer be expanded."""
        exported = self._wine.drive / "environment.reg"
        self._wine.run("reg", "export", self.scope.environment_key, r"C:\environment.reg", "/y")
        match = re.search(r'(?im)^"Path"=hex\(2\):([0-9a-f,\\\s]*)', exported.read_text(encoding="utf-16"))
        if match is None:
            return ""
        return bytes.fromhex(re.sub(r"[,\\]", "", match[1])).decode("utf-16-le").rstrip("\0")

    def _set_path(self, value: str) -> None:
        self._wine.run("reg", "add", self.scope.environment_key, "/v", "Path", "/t", "REG_EXPAND_SZ", "/d", value, "/f")

    @contextmanager
    def _running(self, name: str) -> Iterator[None]:
        """Keep the window of a program open."""
        wine = self._wine

        def has_started() -> bool:
            return name in wine.run("wmic", "process", "get", "Name").replace("\0", "")

        with wine.start("cmd", "/c", "set", "QT_QPA_PLATFORM=offscreen&&", rf"{self.scope.folder}\{name}"):
            try:
                _wait(has_started, f"{name} didn't start.")
                yield
            finally:
                wine.stop()


def _wait(has_happened: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + _WAIT_SECONDS
    while not has_happened():
        expect(time.monotonic() < deadline, failure)
        time.sleep(0.5)


def expect(holds: bool, failure: str) -> None:
    """Raise SetupError unless something holds."""
    if not holds:
        raise SetupError(failure)
