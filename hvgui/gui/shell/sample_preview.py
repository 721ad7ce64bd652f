"""What the start page shows of a sample before it is opened."""

from typing import Any, NamedTuple

import msgspec

from hvgui.exchange.building.sample_catalog import INHERITED, inherited_inventories, sample_infos
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.exchange.building.samples import sample
from hvgui.gui.cards.card_style import RAMP_SHADES
from hvgui.gui.cards.packing import miniature_of
from hvgui.gui.cards.picture import NodeCard, VmTile


class SamplePreview(NamedTuple):
    """A sample's picture and facts."""

    nodes: tuple[NodeCard, ...]
    vm_count: int
    release: str
    description: str


class _Inventory(msgspec.Struct):
    """The two sections that a picture needs."""

    hosts: list[dict[str, Any]]
    vms: list[dict[str, Any]]


def preview_of(name: str) -> SamplePreview:
    """Return the preview of the edition that the window opens."""
    if name == INHERITED.name:
        return _preview_of_inherited()
    record = sample(newest_edition(name))
    release = record.profile.title.partition(" (")[0].removesuffix(" SP1")
    description = next(info.description for info in sample_infos() if info.name == name)
    return SamplePreview(miniature_of(record), len(record.vms), release, description)


def _preview_of_inherited() -> SamplePreview:
    """Look into its newest inventory, because importing that would hold the window."""
    text = inherited_inventories()[-1].read_text(encoding="utf-8-sig")
    inventory = msgspec.json.decode(text, type=_Inventory)
    running = [vm for vm in inventory.vms if vm["State"] == "Running"]
    cards = []
    for node_id, host in enumerate(inventory.hosts):
        vms = [vm for vm in running if vm["ComputerName"] == host["ComputerName"]]
        tiles = tuple(VmTile(vm_id, vm["Name"], vm["MemoryAssigned"]) for vm_id, vm in enumerate(vms))
        shades = bytes(min(RAMP_SHADES - 1, vm["CPUUsage"] * RAMP_SHADES // 100) for vm in vms)
        cards.append(NodeCard(node_id, host["ComputerName"], host["VMHost"]["MemoryCapacity"], tiles, shades))
    return SamplePreview(tuple(cards), len(inventory.vms), "2022", INHERITED.description)
