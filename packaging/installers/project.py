"""Project metadata: the version, the description and the dependencies."""

import re
import tomllib

from dev_setup.console import ROOT

HOMEPAGE = "https://github.com/hvgui/hvgui"
SUMMARY = "Cluster manager and simulator for Hyper-V style failover clusters"
DESCRIPTION = (
    "A cluster manager with a simulated cluster inside. Load the inventory of your own cluster or a sample, live "
    "migrate virtual machines, and simulate link and node failures. See in advance how long each step takes and which "
    "clients will notice. A real cluster is only changed if you allow that and confirm each step."
)
MAINTAINER = "The hvgui authors <hvgui@users.noreply.github.com>"


def version() -> str:
    """Return the version that `hvgui --version` prints."""
    text = (ROOT / "hvgui" / "version.py").read_text(encoding="utf-8")
    match = re.search(r'^__version__ = "([^"]+)"', text, re.MULTILINE)
    if match is None:
        raise ValueError("hvgui/version.py has no __version__.")
    return match.group(1)


def dependencies() -> list[str]:
    """The packages that hvgui needs to run, as pyproject.toml names them."""
    with (ROOT / "pyproject.toml").open("rb") as file:
        return list(tomllib.load(file)["project"]["dependencies"])
