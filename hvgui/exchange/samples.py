"""The sample clusters that ship with hvgui: small definitions in `resources/samples`, built anew from a seed."""

from __future__ import annotations

from functools import cache

import msgspec

from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.generated import generated
from hvgui.exchange.sample_building import build_sample
from hvgui.exchange.sample_definition import SampleDefinition
from hvgui.shipped import shipped_file

__all__ = ["SampleInfo", "generated", "sample", "sample_infos", "sample_names"]

DEFAULT_SAMPLE = "article-lab"
"""The sample for users who have no cluster of their own at hand."""


class SampleInfo(msgspec.Struct, frozen=True):
    """A sample as a welcome menu shows it."""

    name: str
    """Its name in scenarios and on the command line."""
    title: str
    description: str
    """One line."""


def sample_names() -> tuple[str, ...]:
    """The samples' names, in the order of the welcome menu."""
    return tuple(_definitions())


def sample_infos() -> tuple[SampleInfo, ...]:
    """Every sample with its title and description, in the order of the welcome menu."""
    return tuple(SampleInfo(name, one.title, one.description) for name, one in _definitions().items())


def sample_title(name: str) -> str:
    """The title of a sample, or its name if there is no such sample."""
    definition = _definitions().get(name)
    return name if definition is None else definition.title


def sample(name: str, seed: int = 1) -> ClusterRecord:
    """The sample of that name; the same seed gives the same cluster.

    Raises ValueError, which lists the available samples.
    """
    definition = _definitions().get(name)
    if definition is None:
        raise ValueError(f"There is no sample cluster '{name}'. Available: {', '.join(sample_names())}.")
    return build_sample(definition, seed)


@cache
def _definitions() -> dict[str, SampleDefinition]:
    found: dict[str, SampleDefinition] = {}
    for path in sorted(shipped_file("samples").glob("*.toml")):
        try:
            found[path.stem] = msgspec.toml.decode(path.read_bytes(), type=SampleDefinition)
        except msgspec.DecodeError as wrong:
            raise ValueError(f"The sample {path.name} is damaged ({wrong}). Reinstall hvgui to repair it.") from wrong
    return dict(sorted(found.items(), key=lambda item: (item[1].order, item[0])))
