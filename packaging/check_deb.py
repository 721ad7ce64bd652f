"""Test the .deb on a minimal Debian. Needs root, debootstrap and a virtual screen. Run it with the project's Python.

    packaging/check_deb.py PACKAGE.deb [--folder FOLDER] [--keep] [--pictures FOLDER] [--bind PATH ...] ...

In a bare chroot, this installs the package with apt, runs its self-test as an ordinary user, sends a report over TLS,
opens its window on a virtual screen (Xvfb, openbox, xdotool, scrot), migrates a virtual machine from the menu, opens
the resulting lab with the menu entry's command, removes the package, and looks for leftovers. Access to a Debian mirror
is configured as for check_bare.py.
"""

import argparse
import contextlib
import importlib.util
import os
import shlex
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from pathlib import Path

import trial_delivery
from bare_debian import PATH, build, mounted, options
from virtual_screen import X_SOCKETS, Screen, ScreenError, virtual_screen

from hvgui.cli.terminal import PIPE_CLOSED

_LAB_TITLE = "Two-node test lab"
_USER = "tester"
_HOME = f"home/{_USER}"
_PLACES = ("bin", "etc", "lib", "opt", "root", "sbin", "srv", "usr", _HOME)
_MIGRATION_SECONDS = 120.0


class CheckError(Exception):
    """Raised if a check fails. The message says which."""


def main() -> int:
    """Run the checks in turn, and stop with a message at the first failure."""
    arguments = _arguments()
    root = Path(arguments.folder or tempfile.mkdtemp(prefix="hvgui-deb-", dir="/var/tmp"))
    if not (root / "usr/bin/apt-get").exists():
        build(root, arguments.suite, arguments.mirror, include="")
    chroot = Chroot(root, arguments.set)
    try:
        with mounted(root, [X_SOCKETS, *(Path(path) for path in arguments.bind)]):
            check(chroot, arguments.package, arguments.pictures)
    except (CheckError, ScreenError) as problem:
        print(f"FAILED: {problem}", file=sys.stderr)
        return 1
    finally:
        if not arguments.keep:
            shutil.rmtree(root)
    print("The .deb passed all checks.")
    return 0


class Chroot:
    """Runs commands in the chroot, as root or as an ordinary user."""

    def __init__(self, root: Path, variables: list[str]) -> None:
        self.root = root
        self._variables = [f"PATH={PATH}", "LANG=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", *variables]

    def command(self, command_line: str, *, user: str = "root", display: str = "") -> list[str]:
        """Return the host command that runs a shell command line in the chroot."""
        home = f"HOME=/{_HOME}" if user == _USER else "HOME=/root"
        variables = [*self._variables, home]
        if display:
            variables.append(f"DISPLAY={display}")
        chroot = ["chroot"]
        if user != "root":
            chroot.append(f"--userspec={user}:{user}")
        return [*chroot, str(self.root), "env", "-i", *variables, "sh", "-c", f"cd / && {command_line}"]

    def run(self, command_line: str, *, user: str = "root") -> str:
        """Run a command and return its output. Raises CheckError if it fails."""
        result = subprocess.run(
            self.command(command_line, user=user), capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL
        )
        if result.returncode != 0:
            raise CheckError(
                f"'{command_line}' exited with {result.returncode}: {(result.stderr or result.stdout)[-800:]}"
            )
        return result.stdout

    def files(self) -> set[str]:
        """Return all files in the chroot, except the package manager's own records."""
        listing = self.run(f"find {' '.join(_PLACES)} 2>/dev/null || true")
        return {line for line in listing.splitlines() if "__pycache__" not in line}


def check(chroot: Chroot, package: Path, pictures: Path) -> None:
    """Run the whole check. Raises CheckError or ScreenError."""
    pictures.mkdir(parents=True, exist_ok=True)
    chroot.run(f"id {_USER} >/dev/null 2>&1 || useradd --create-home {_USER}")
    chroot.run("apt-get update && apt-get purge -y hvgui 2>/dev/null; apt-get autoremove -y --purge")
    shutil.rmtree(chroot.root / _HOME, ignore_errors=True)
    chroot.run(f"install -d -o {_USER} -g {_USER} /{_HOME}")
    shutil.copyfile(package, chroot.root / "var/tmp" / package.name)
    _step("installing")
    chroot.run(f"apt-get install -y ./var/tmp/{package.name}")
    installed = chroot.run("dpkg -L hvgui").splitlines()
    _step("as an ordinary user")
    print(chroot.run("hvgui --version", user=_USER), end="")
    print(chroot.run("hvgui --smoke", user=_USER), end="")
    chroot.run("hvgui rehearse article-experiment --strict", user=_USER)
    _check_bytecode(chroot)
    _check_closed_pipe(chroot)
    _send_report(chroot)
    with virtual_screen((1280, 800)) as screen:
        _migrate_by_menu(chroot, screen, pictures)
        _open_by_menu_entry(chroot, screen, pictures)
    _step("removing")
    chroot.run("apt-get purge -y hvgui")
    _look_for_leftovers(chroot, installed)


def _check_bytecode(chroot: Chroot) -> None:
    """A user can't write to the program's folder, so a source without bytecode would be compiled at every start."""
    sources = (chroot.root / "usr/lib/hvgui").rglob("*.py")
    uncompiled = [path.name for path in sources if not Path(importlib.util.cache_from_source(path)).exists()]
    if uncompiled:
        raise CheckError(f"these modules have no bytecode: {', '.join(uncompiled)}")


def _check_closed_pipe(chroot: Chroot) -> None:
    """The signal of a closed pipe must not end the program: a mail server or a worker can close one at any time."""
    reading, writing = os.pipe()
    os.close(reading)
    command = chroot.command("exec hvgui health article-lab", user=_USER)
    code = subprocess.run(command, stdout=writing, check=False).returncode
    os.close(writing)
    if code != PIPE_CLOSED:
        raise CheckError(f"with a closed pipe, hvgui ended with {code} and not with {PIPE_CLOSED}.")


def _send_report(chroot: Chroot) -> None:
    _step("send a report over TLS, before and after the system trusts the servers")
    send = f"cd && hvgui {shlex.join(trial_delivery.REPORT)}"
    authorities = chroot.root / "usr/local/share/ca-certificates"
    with tempfile.TemporaryDirectory() as folder:
        certificate, tls = trial_delivery.new_certificate(Path(folder))
        with trial_delivery.servers(chroot.root / _HOME, tls) as servers:
            said = chroot.run(f"{send} 2>&1 || true", user=_USER)
            if servers.received() != (0, 0) or "certificate isn't trusted" not in said:
                raise CheckError(f"an unknown certificate wasn't refused: {said[-800:]}")
            shutil.copy(certificate, authorities)
            chroot.run("update-ca-certificates")
            chroot.run(send, user=_USER)
            if servers.received() != (1, 1):
                raise CheckError("the report didn't reach both the mail server and the webhook.")


def _migrate_by_menu(chroot: Chroot, screen: Screen, pictures: Path) -> None:
    _step("migrate from the context menu")
    command = chroot.command("exec hvgui article-lab", user=_USER, display=screen.display)
    with screen.program(command) as window:
        window.wait_for_title(_LAB_TITLE)
        window.fill()
        screen.settle()
        screen.picture(pictures / "1-window.png")
        # Use the keyboard, because positions change with the window's layout.
        screen.keys("ctrl+k")
        screen.type("FS01")
        screen.settle()
        screen.keys("Return")
        screen.settle()
        screen.keys("shift+F10")
        screen.settle()
        screen.picture(pictures / "2-menu.png")
        screen.keys("Down", "Return")  # the first entry is Live migrate...
        window.wait_for_other("Migrate FS01")
        screen.settle()
        screen.picture(pictures / "3-forecast.png")
        screen.keys("Return")  # the default button
        code = "live-migrate-succeeded"
        screen.wait(_MIGRATION_SECONDS, lambda: code in _event_codes(chroot), f"the lab has no event '{code}'")
        screen.settle()
        screen.picture(pictures / "4-migrated.png")


def _open_by_menu_entry(chroot: Chroot, screen: Screen, pictures: Path) -> None:
    _step("open a lab with the command of the menu entry")
    entry = (chroot.root / "usr/share/applications/hvgui.desktop").read_text(encoding="utf-8")
    line = next(line for line in entry.splitlines() if line.startswith("Exec="))
    lab = "/" + _lab(chroot).relative_to(chroot.root).as_posix()
    command_line = line.removeprefix("Exec=").replace("%f", shlex.quote(lab))
    with screen.program(chroot.command(f"exec {command_line}", user=_USER, display=screen.display)) as window:
        window.wait_for_title(_LAB_TITLE)
        screen.settle()
        screen.picture(pictures / "5-opened.png")
    kinds = chroot.root / "usr/share/applications/mimeinfo.cache"
    if kinds.exists() and "application/x-hvgui-lab=hvgui.desktop" not in kinds.read_text(encoding="utf-8"):
        raise CheckError(".hvlab files aren't associated with hvgui.")


def _look_for_leftovers(chroot: Chroot, installed: list[str]) -> None:
    ours = [path for path in installed if "hvgui" in path]
    left = [path for path in ours if (chroot.root / path.lstrip("/")).exists()]
    named = [path for path in chroot.files() if "hvgui" in path and not path.startswith(_HOME)]
    if left or named:
        raise CheckError(f"these files were left after uninstalling: {', '.join([*left, *named])}")


def _lab(chroot: Chroot) -> Path:
    labs = sorted((chroot.root / _HOME / ".local/share/hvgui/labs").glob("*.hvlab"))
    if not labs:
        raise CheckError("the window didn't save a lab in ~/.local/share/hvgui/labs.")
    return labs[-1]


def _event_codes(chroot: Chroot) -> list[str]:
    """Return the codes of the events that the lab has saved so far."""
    with contextlib.closing(sqlite3.connect(f"file:{_lab(chroot)}?mode=ro", uri=True)) as lab:
        return [str(row[0]) for row in lab.execute("SELECT code FROM event")]


def _step(title: str) -> None:
    print(f"== {title}", flush=True)


def _arguments() -> argparse.Namespace:
    parser = options(__doc__)
    parser.add_argument("package", type=Path, metavar="PACKAGE.deb")
    parser.add_argument("--pictures", type=Path, default=Path("build/check-deb"), help="where the screenshots go")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
