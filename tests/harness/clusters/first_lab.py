"""A small lab for tests that need any cluster: two nodes, and four VMs on one volume.

Unlike the sample `article-lab`, it never changes, so tests can rely on the names of its VMs, its volume and its events.
Its platform is the one that the first labs of file version 3 have.
"""

from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES, Features, Profile
from hvgui.exchange.building import samples
from hvgui.exchange.building.samples import SampleDefinition, build_sample

_FILE = Path(__file__).parents[2] / "data" / "first_lab.toml"
_NAME = "article-lab"
FIRST_PROFILE = Profile(
    "R2 (article)",
    replace(PROFILES["2008 R2"].limits, disks_per_scsi_controller=16, logical_processors=32),
    Features(),
)
"""The platform as it's stored in labs of version 3."""


def _definition() -> SampleDefinition:
    return msgspec.toml.decode(_FILE.read_bytes(), type=SampleDefinition)


def first_lab(seed: int = 1) -> ClusterRecord:
    """The lab; the same seed gives the same records."""
    return replace(build_sample(_definition(), seed), profile=FIRST_PROFILE)


def replace_article_sample(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make scenarios and commands get this lab when they ask for the sample `article-lab`."""
    first, read = _definition(), samples._read
    monkeypatch.setattr(samples, "_read", lambda path: first if path.stem == _NAME else read(path))
    monkeypatch.setitem(PROFILES, FIRST_PROFILE.name, FIRST_PROFILE)
