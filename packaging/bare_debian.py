"""Builds a minimal Debian in a chroot, and mounts folders of this machine in it.

For checks that need a machine with nothing installed yet. Needs root and debootstrap.
"""

import argparse
import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def options(about: str | None) -> argparse.ArgumentParser:
    """Return a parser with the options for the chroot's location and access. `about` is the command's docstring."""
    parser = argparse.ArgumentParser(description=about, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--suite", default="bookworm")
    parser.add_argument("--mirror")
    parser.add_argument("--folder", help="the folder of the chroot")
    parser.add_argument("--keep", action="store_true", help="keep the chroot for the next run")
    parser.add_argument("--bind", action="append", default=[], metavar="PATH")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE")
    return parser


def build(root: Path, suite: str, mirror: str | None, include: str) -> None:
    """Build a minimal Debian. `include`: further packages, with commas between them."""
    command = ["debootstrap", "--variant=minbase"]
    if include:
        command.append(f"--include={include}")
    command += [suite, str(root)]
    if mirror:
        command.append(mirror)
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    # A temporary folder is only open to its owner, so an ordinary user couldn't run anything in it.
    root.chmod(0o755)


@contextlib.contextmanager
def mounted(root: Path, paths: list[Path]) -> Iterator[None]:
    """Mount the kernel's file systems and the given paths in the chroot while it is in use."""
    mount_points: list[Path] = []
    try:
        for path in [Path("/proc"), Path("/dev"), *paths, Path("/etc/resolv.conf"), Path("/etc/hosts")]:
            if not path.exists():
                continue
            mount_point = root / str(path).lstrip("/")
            _create_mount_point(mount_point, like=path)
            subprocess.run(["mount", "--rbind", str(path), str(mount_point)], check=True)
            mount_points.append(mount_point)
            # Unmounting inside the chroot must not propagate to the host.
            subprocess.run(["mount", "--make-rslave", str(mount_point)], check=True)
        yield
    finally:
        for mount_point in reversed(mount_points):
            subprocess.run(["umount", "--lazy", str(mount_point)], check=True)


def _create_mount_point(mount_point: Path, like: Path) -> None:
    if like.is_dir():
        mount_point.mkdir(parents=True, exist_ok=True)
    else:
        mount_point.parent.mkdir(parents=True, exist_ok=True)
        mount_point.touch()
