"""Makes a minimal inventory, the outline, from the first light reading, so that the window can open at once."""

import re
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime

import msgspec

from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.exchange.inventory.gaps_and_faults.pending_gaps import IS_PARTIAL
from hvgui.exchange.inventory.reading import FORMAT_NAME, FORMAT_VERSION
from hvgui.exchange.inventory.sections.standalone import STANDALONE, WINDOWS_CAPTION, WINDOWS_VERSION
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.real_cluster.powershell.protocol import Rows

_ADDRESS = re.compile(r"[\d.]+|.*:.*")
_OLDEST_FUNCTIONAL_LEVEL = 9
"""The cluster functional level of Windows Server 2016. An older cluster isn't followed."""


def name_of_cluster(entered: str, identity: Rows, nodes: Iterable[str]) -> str:
    """Return the cluster's own name, or an empty text if only the collector can find it."""
    if identity.clusters:
        return clean_text(identity.clusters[0].name)
    name = entered.partition(".")[0].upper()
    if _ADDRESS.fullmatch(entered) or name in ("LOCALHOST", *map(str.upper, nodes)):
        return ""
    return name


def outline_of_host(reading: LightReading, origin: ReadingOrigin, identity: Rows, domain: str) -> FullReading:
    """Return a host without a cluster as an inventory that is marked as partial."""
    sections: dict[str, object] = {STANDALONE: True, "cluster": {"Domain": domain if "." in domain else ""}}
    # An entry in `hosts` would claim that the host's settings were read.
    for system in identity.systems or ():
        sections |= {WINDOWS_VERSION: system.version, WINDOWS_CAPTION: system.caption}
    return _outline(reading, origin, sections)


def outline_of(reading: LightReading, origin: ReadingOrigin, identity: Rows, roles: Mapping[str, str]) -> FullReading:
    """Return the nodes and roles as an inventory that is marked as partial. `roles` has their names by VM."""
    clustered = [(roles[vm.id], vm) for vm in reading.vms if vm.id in roles]
    # Nodes without a domain name their workgroup here, which has no period.
    domain = next((row.domain for row in identity.domains or () if "." in row.domain), "")
    sections = {
        "cluster": {"Name": origin.cluster, "Domain": domain, "ClusterFunctionalLevel": _OLDEST_FUNCTIONAL_LEVEL},
        "groups": [
            {"Name": role, "GroupType": "VirtualMachine", "State": "Online", "OwnerNode": vm.node}
            for role, vm in clustered
        ],
        "resources": [
            {"Name": role, "ResourceType": "Virtual Machine", "OwnerGroup": role, "VmId": vm.id}
            for role, vm in clustered
        ],
    }
    return _outline(reading, origin, sections)


def _outline(reading: LightReading, origin: ReadingOrigin, sections: Mapping[str, object]) -> FullReading:
    # Every light reading replaces the states of nodes and roles.
    inventory = {
        "format": FORMAT_NAME,
        "version": FORMAT_VERSION,
        IS_PARTIAL: True,
        "collected": datetime.fromtimestamp(reading.time_ms // 1000, UTC),
        "utcOffsetMinutes": origin.utc_offset_minutes,
        "nodes": [{"Name": node.name, "State": "Up"} for node in reading.nodes],
        **sections,
    }
    return FullReading(reading.time_ms, msgspec.json.encode(inventory), ReadingExtent())
