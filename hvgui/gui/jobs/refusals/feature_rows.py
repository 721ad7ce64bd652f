"""Compares the processor features of two nodes with those that a guest sees, with and without compatibility."""

import enum
from collections.abc import Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.processors import COMPATIBLE
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.versions import compatible_features
from hvgui.gui.style.translate import tr

_PURPOSES = {
    "Fast encryption": ("aes", "vaes", "gfni"),
    "Fast checksums": ("pclmulqdq", "sha"),
    "Media and text": ("sse", "ssse"),
    "Vector arithmetic": ("avx", "fma", "f16c", "xop", "amx"),
    "Random numbers": ("rdrand", "rdseed"),
}
"""What features are for, by the beginnings of their names."""


class Support(enum.Enum):
    """What a cell says of a feature."""

    PRESENT = enum.auto()
    MISSING = enum.auto()
    HIDDEN = enum.auto()
    OFF = enum.auto()
    """The guest isn't running."""


class FeatureRow(NamedTuple):
    """Features that are alike in every column."""

    names: tuple[str, ...]
    purpose: str
    cells: tuple[Support | str, ...]
    is_obstacle: bool


class FeatureComparison(NamedTuple):
    """The contents of the table. Each column has a title and a caption."""

    columns: tuple[tuple[str, str], ...] = ()
    rows: tuple[FeatureRow, ...] = ()


def compare_features(cluster: Cluster, vm: VirtualMachine, target: Node) -> FeatureComparison:
    """Return the table for a VM's way to a node. It has no rows for the features of a processor that isn't known."""
    source = cluster.nodes[vm.owner]
    source_model = _known_model(cluster, source)
    target_model = _known_model(cluster, target)
    columns = (
        (source.name, source_model),
        (tr("{vm} may use", vm=vm.name), tr("since its start")),
        (target.name, target_model),
        (tr("With compatibility"), tr("after a restart")),
    )
    vendor = vm.booted_vendor or source.processor.vendor
    if vendor != target.processor.vendor:
        cells = (source.processor.vendor, vendor, target.processor.vendor, tr("still {vendor}", vendor=vendor))
        row = FeatureRow((tr("Manufacturer"),), tr("Can't be hidden"), cells, is_obstacle=True)
        return FeatureComparison(columns, (row,))
    if not source_model or not target_model:
        return FeatureComparison()
    return FeatureComparison(columns, _rows(cluster, vm, source, target))


def _known_model(cluster: Cluster, node: Node) -> str:
    if source_of(cluster, Topic.PROCESSOR_MODELS, node).is_stand_in:
        return ""
    return node.processor.model.removeprefix(f"{node.processor.vendor} ")


def _rows(cluster: Cluster, vm: VirtualMachine, source: Node, target: Node) -> tuple[FeatureRow, ...]:
    """What the target lacks comes first, with a row for each purpose."""
    compatible = compatible_features(cluster, vm, source.id)
    groups: dict[tuple[str, tuple[Support, ...]], list[str]] = {}
    for feature in source.processor.features:
        in_guest = Support.PRESENT if feature in vm.seen_features else Support.HIDDEN
        if not vm.seen_features:
            in_guest = Support.OFF
        on_target = Support.PRESENT if feature in target.processor.features else Support.MISSING
        afterward = Support.PRESENT if feature in compatible else Support.HIDDEN
        purpose = _purpose_of(feature) if on_target is Support.MISSING else tr("Both nodes have these")
        groups.setdefault((purpose, (Support.PRESENT, in_guest, on_target, afterward)), []).append(feature)
    rows = [_row(features, purpose, cells) for (purpose, cells), features in groups.items()]
    rows.sort(key=lambda row: (Support.MISSING not in row.cells, Support.HIDDEN not in row.cells))
    return tuple(rows)


def _row(features: Sequence[str], purpose: str, cells: tuple[Support, ...]) -> FeatureRow:
    _, in_guest, on_target, _ = cells
    names = tuple(feature.upper() for feature in features)
    if COMPATIBLE.issubset(features):
        names = (tr("The basic set") if COMPATIBLE.issuperset(features) else tr("The common set"),)
        purpose = tr("Every node has it")
    return FeatureRow(names, purpose, cells, in_guest is Support.PRESENT and on_target is Support.MISSING)


def _purpose_of(feature: str) -> str:
    for purpose, beginnings in _PURPOSES.items():
        if feature.startswith(beginnings):
            return tr(purpose)
    return tr("Other instructions")
