"""Sites, racks and chassis of an inventory: Get-ClusterFaultDomain, a tree with the nodes as leaves; and storage
systems, which no cmdlet knows and people add."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.ids import SanId
from hvgui.cluster.nodes import Node
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.storage import Lun, San
from hvgui.exchange.enumerations import FAULT_DOMAINS
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.powershell_json import PsObject

_MOST_SYSTEMS = 1_000
_DEEPEST = 8
"""Four levels: site, rack, chassis and node."""


def with_places(nodes: Sequence[Node], root: PsObject) -> tuple[Node, ...]:
    """Return the nodes with their site, rack and chassis."""
    domains = {one.text("Name").lower(): one for one in root.objects("faultDomains")}
    return tuple(_placed(node, domains) for node in nodes) if domains else tuple(nodes)


def _placed(node: Node, domains: dict[str, PsObject]) -> Node:
    found, name = dict[str, str](), node.name.lower()
    for _ in range(_DEEPEST):
        domain = domains.get(name)
        if domain is None:
            break
        found[domain.one_of(FAULT_DOMAINS, "Type") or ""] = domain.text("Name")
        name = domain.text("ParentName").lower()
    site, rack, chassis = (found.get(kind, "") for kind in ("site", "rack", "chassis"))
    return replace(node, site=site, rack=rack, chassis=chassis)


def fault_domains(nodes: Sequence[Node]) -> list[Value]:
    """Return the tree for an exported inventory, empty if no node has a site, a rack or a chassis."""
    found: dict[tuple[str, str], Value] = {}
    for node in nodes:
        parent = ""
        if not (node.site or node.rack or node.chassis):
            continue
        for kind, name in (("Site", node.site), ("Rack", node.rack), ("Chassis", node.chassis), ("Node", node.name)):
            if name:
                found[kind, name] = {"Name": name, "Type": kind, "ParentName": parent}
                parent = name
    return list(found.values())


def with_storage_systems(
    san: San, luns: Sequence[Lun], root: PsObject, findings: Findings
) -> tuple[tuple[San, ...], tuple[Lun, ...]]:
    """Return the storage systems that the inventory names, and the LUNs on them. `san` has all others."""
    places = {name.lower(): name for domain in root.objects("faultDomains") if (name := domain.text("Name"))}
    listed = {lun.name.lower() for lun in luns}
    by_name: dict[str, int] = {}
    sans = [san]
    for one in list(root.objects("storageSystems"))[:_MOST_SYSTEMS]:
        site, rack = (places.get(place.lower(), place) for place in (one.text("Site"), one.text("Rack")))
        name, disks = one.text("Name") or f"SAN {site or len(sans)}", one.names("ClusterDisks")
        for kind, place in (("site", site), ("rack", rack)):
            if place and place.lower() not in places:
                text = f"No node is in the {kind} '{place}' of the storage system {name}. Check its spelling."
                findings.doubt(one.where, text)
        for disk in disks:
            if disk.lower() not in listed:
                findings.doubt(one.where, f"The cluster disk '{disk}' isn't listed in this inventory. It was ignored.")
        by_name.update(dict.fromkeys((disk.lower() for disk in disks), len(sans)))
        sans.append(replace(san, name=name, site=site, rack=rack))
    placed = [by_name.get(lun.name.lower(), 0) for lun in luns]
    rows = {number: SanId(row) for row, number in enumerate(sorted(set(placed)))}
    for number, unused in enumerate(sans):
        if number and number not in rows:
            text = f"The storage system {unused.name} has no cluster disk of this inventory. It was left out."
            findings.loss("storageSystems", text)
    return (
        tuple(replace(sans[number], id=row) for number, row in rows.items()),
        tuple(replace(lun, san=rows[number]) for lun, number in zip(luns, placed, strict=True)),
    )


def storage_systems(record: ClusterRecord) -> list[Value]:
    """Return the storage systems with their sites and racks, for an exported inventory. Empty: none has any."""
    if not any(san.site or san.rack for san in record.sans):
        return []
    return [
        {
            "Name": san.name,
            "Site": san.site,
            "Rack": san.rack,
            "ClusterDisks": [lun.name for lun in record.luns if lun.san == san.id],
        }
        for san in record.sans
    ]
