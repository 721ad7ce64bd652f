"""The package for Debian and Ubuntu."""

import datetime
import gzip
import platform
import re
import shutil
import subprocess
import textwrap
from pathlib import Path

from dev_setup.console import SetupError

from installers import freezing, licences, linux_tree, project

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}

DEPENDS = (
    "libstdc++6",
    "libgcc-s1",
    "libgl1",
    "libegl1",
    "libx11-6",
    "libx11-xcb1",
    "libxcb1",
    "libxcb-cursor0",
    "libxcb-icccm4",
    "libxcb-image0",
    "libxcb-keysyms1",
    "libxcb-randr0",
    "libxcb-render0",
    "libxcb-render-util0",
    "libxcb-shape0",
    "libxcb-shm0",
    "libxcb-sync1",
    "libxcb-xfixes0",
    "libxcb-xkb1",
    "libxkbcommon0",
    "libxkbcommon-x11-0",
    "libfontconfig1",
    "libfreetype6",
    "libdbus-1-3",
    "libglib2.0-0 | libglib2.0-0t64",
    "libwayland-client0",
    "libwayland-cursor0",
    "libwayland-egl1",
    "zlib1g",
    "ca-certificates",
    "fonts-dejavu-core | fonts-noto-core | fonts-liberation",
)
"""The system's libraries that Qt and Python need besides libc6, on Debian 12 and later and Ubuntu 22.04 and later."""

_OVERRIDES = """\
# The program bundles Python and the upstream wheels of Qt and numpy in a private folder. Debian's rules for the
# libraries that it builds itself don't apply to them.
hvgui: custom-library-search-path
hvgui: embedded-library
hvgui: hardening-no-pie
hvgui: library-not-linked-against-libc
hvgui: package-installs-python-bytecode
hvgui: package-installs-python-pycache-dir
hvgui: shared-library-lacks-prerequisites
hvgui: unstripped-binary-or-object
"""


def build(folder: Path) -> Path:
    """Build the Debian package into a folder and return its path. Raises SetupError."""
    tree = freezing.BUILD / "deb"
    shutil.rmtree(tree, ignore_errors=True)
    usr = linux_tree.lay_out(tree / "usr")
    _write_docs(usr / "share")
    _write_control(tree)
    folder.mkdir(parents=True, exist_ok=True)
    output = folder / f"hvgui_{project.version()}_{architecture()}.deb"
    _set_permissions(tree)
    result = subprocess.run(
        ["dpkg-deb", "--root-owner-group", "-Zxz", "--build", str(tree), str(output)],
        check=False,
        capture_output=True,
        text=True,
    )
    if result.returncode != 0:
        raise SetupError(f"dpkg-deb failed: {result.stderr.strip()}")
    return output


def architecture() -> str:
    """Return Debian's name for this machine's architecture."""
    return ARCHITECTURES.get(platform.machine(), platform.machine())


def needed_glibc(tree: Path) -> str:
    """Return the oldest version of the C library that runs all binaries in a folder. Raises SetupError."""
    files = [str(path) for path in tree.rglob("*") if path.is_file()]
    # objdump complains about each file that isn't a binary, and goes on.
    command = ["objdump", "--private-headers", *files]
    headers = subprocess.run(command, check=False, capture_output=True, text=True, errors="replace").stdout
    minor_versions = [int(minor) for minor in re.findall(r"\bGLIBC_2\.(\d+)", headers)]
    if not minor_versions:
        raise SetupError(f"objdump found no binary that uses glibc in {tree}.")
    return f"2.{max(minor_versions)}"


def control(installed_kib: int, glibc: str) -> str:
    """The control file. A description's lines begin with a space."""
    return (
        f"Package: hvgui\nVersion: {project.version()}\nArchitecture: {architecture()}\n"
        f"Maintainer: {project.MAINTAINER}\nInstalled-Size: {installed_kib}\n"
        f"Depends: libc6 (>= {glibc}), {', '.join(DEPENDS)}\n"
        "Recommends: shared-mime-info, desktop-file-utils, hicolor-icon-theme\n"
        f"Section: admin\nPriority: optional\nHomepage: {project.HOMEPAGE}\n"
        f"Description: {project.SUMMARY[:1].lower()}{project.SUMMARY[1:]}\n{_wrapped(project.DESCRIPTION)}"
    )


def _wrapped(text: str) -> str:
    return "".join(f" {line}\n" for line in textwrap.wrap(text, 76))


def _write_docs(share: Path) -> None:
    doc = share / "doc" / "hvgui"
    doc.mkdir(parents=True)
    (doc / "copyright").write_text(licences.debian_copyright(), encoding="utf-8")
    day = datetime.datetime.fromisoformat(f"{linux_tree.released()}T12:00:00+00:00")
    changes = [
        f"hvgui ({project.version()}) unstable; urgency=medium",
        f"  * Release {project.version()}.",
        f" -- {project.MAINTAINER}  {day:%a, %d %b %Y %H:%M:%S %z}\n",
    ]
    (doc / "changelog.gz").write_bytes(gzip.compress("\n\n".join(changes).encode("utf-8"), 9, mtime=0))
    overrides = share / "lintian" / "overrides" / "hvgui"
    overrides.parent.mkdir(parents=True)
    overrides.write_text(_OVERRIDES, encoding="utf-8")


def _write_control(tree: Path) -> None:
    size = sum(path.stat().st_size for path in tree.rglob("*") if path.is_file() and not path.is_symlink())
    (tree / "DEBIAN").mkdir()
    text = control(-(-size // 1024), needed_glibc(tree))
    (tree / "DEBIAN" / "control").write_text(text, encoding="utf-8")


def _set_permissions(tree: Path) -> None:
    """Make everything world-readable, and programs and folders world-executable."""
    for path in tree.rglob("*"):
        if not path.is_symlink():
            is_executable = path.is_dir() or (path.name == "hvgui" and path.parent.name == "hvgui")
            path.chmod(0o755 if is_executable else 0o644)
    tree.chmod(0o755)
