"""The self-extracting installer for other Linux distributions. It installs into ~/.local, without root."""

import os
import platform
import shutil
import subprocess
from pathlib import Path

from dev_setup.console import ROOT, SetupError

from installers import freezing, linux_tree, project

_SCRIPTS = ROOT / "packaging" / "linux"


def build(folder: Path) -> Path:
    """Build the installer into a folder and return its path. Raises SetupError."""
    tree = freezing.BUILD / "run"
    shutil.rmtree(tree, ignore_errors=True)
    linux_tree.lay_out(tree / "hvgui")
    for name in ("install.sh", "uninstall.sh"):
        shutil.copyfile(_SCRIPTS / name, tree / name)
        (tree / name).chmod(0o755)
    folder.mkdir(parents=True, exist_ok=True)
    output = folder / f"hvgui-{project.version()}-linux-{platform.machine()}.run"
    command = ["makeself", "--xz", "--sha256", "--nox11", "--tar-quietly", str(tree), str(output)]
    variables = os.environ | {"XZ_OPT": "-T1"}
    result = subprocess.run(
        [*command, f"hvgui {project.version()}", "./install.sh"],
        check=False,
        capture_output=True,
        text=True,
        env=variables,
    )
    if result.returncode != 0:
        raise SetupError(f"makeself failed: {(result.stderr or result.stdout).strip()}")
    return output
