"""Test the README's two commands on a minimal Debian with only Python. Needs root and debootstrap.

    python3 packaging/check_bare.py [--folder FOLDER] [--keep] [--bind PATH ...] [--set NAME=VALUE ...]

Builds a chroot, copies the files of this checkout that git tracks into it (as they are on disk), runs both commands
twice and reports how long each took. The second time shows that the setup is reused, so it runs only a few tests.
Debian's own Python is too old, so the chroot gets the one that runs this. That must have a folder of its own.
Access to a Debian mirror and a package index depends on the machine: use --bind for paths to mount in the chroot, --set
for variables and --mirror for a mirror.
"""

import shutil
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from bare_debian import PATH, build, mounted, options

ROOT = Path(__file__).resolve().parents[1]
CHECKOUT_IN_CHROOT = "/hvgui"
VERBS = ("run", "run", "test", "test tests/test_structure.py")


@dataclass(frozen=True)
class CommandResult:
    """The result of one command in the chroot."""

    command: str
    exit_code: int
    seconds: float
    last_line: str


def main() -> int:
    """Build the chroot, run the commands and report. Returns 0 if every command succeeded."""
    arguments = options(__doc__).parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))  # so that everything gets unmounted
    python = Path(sys.base_prefix).resolve()
    if python == Path("/usr"):
        sys.exit("This Python can't be mounted in the chroot, because it's a part of the system. Use one from pyenv.")
    root = Path(arguments.folder or tempfile.mkdtemp(prefix="hvgui-bare-", dir="/var/tmp"))
    if not (root / "usr/bin/env").exists():
        build(root, arguments.suite, arguments.mirror, "ca-certificates")
    copy_checkout(root)
    variables = [f"PATH={python / 'bin'}:{PATH}", "HOME=/root", "LANG=C.UTF-8", *arguments.set]
    with mounted(root, [python, *map(Path, arguments.bind)]):
        results = [run_in_chroot(root, verb, variables) for verb in VERBS]
    for result in results:
        print(f"{result.seconds:7.1f} s  exit {result.exit_code}  {result.command}: {result.last_line}")
    if not arguments.keep:
        shutil.rmtree(root)
    return 0 if all(result.exit_code == 0 for result in results) else 1


def copy_checkout(root: Path) -> None:
    """Copy the files that git tracks or would track, which excludes this machine's environments and caches."""
    listed = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(listed, cwd=ROOT, check=True, capture_output=True).stdout.decode().split("\0")
    target = root / CHECKOUT_IN_CHROOT.lstrip("/")
    shutil.rmtree(target, ignore_errors=True)
    for name in names:
        source = ROOT / name
        if name and source.is_file():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(source, target / name)


def run_in_chroot(root: Path, verb: str, variables: list[str]) -> CommandResult:
    """Run one of the two commands as root in the chroot, without input and without a display."""
    command = f"python3 packaging/bootstrap.py {verb}"
    print(f"\n##### {command}", flush=True)
    inside = ["chroot", str(root), "env", "-i", *variables, "sh", "-c", f"cd {CHECKOUT_IN_CHROOT} && {command} 2>&1"]
    started = time.monotonic()
    last_line = ""
    with subprocess.Popen(inside, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as process:
        for line in process.stdout or ():
            sys.stdout.write(line)
            last_line = line.strip() or last_line
    return CommandResult(command, process.returncode, time.monotonic() - started, last_line)


if __name__ == "__main__":
    sys.exit(main())
