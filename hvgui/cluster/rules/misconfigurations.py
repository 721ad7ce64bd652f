"""Typical misconfigurations of a node, which cluster validation finds, and how they change its record.

Each is stored in the node's own record. The effects: a node outside its domain can't join a cluster. Without hardware
virtualization (effective after a restart), it can't start VMs. A firewall that blocks cluster traffic cuts it off. A
Cluster service that doesn't start with Windows leaves it out after a restart. A host that accepts live migrations on
the wrong network gets them over the management network. The other misconfigurations only show up in validation.
"""

import enum
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.nodes import Installation, InstallationOption, Node
from hvgui.cluster.rules.versions import is_in_upgrade, system_of

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster


class Misconfiguration(enum.Enum):
    """The misconfigurations, by their names in scenarios."""

    DOMAIN = "domain"
    VIRTUALISATION = "virtualisation"
    FIREWALL = "firewall"
    CLUSTER_SERVICE = "cluster service"
    SERVICES = "services"
    DRIVER = "driver"
    MEMORY_DUMP = "memory dump"
    UPDATE = "update"
    RELEASE = "release"
    SERVICE_PACK = "service pack"
    OPTION = "installation option"
    SYSTEM_DRIVE = "system drive"
    MIGRATION_NETWORK = "migration network"


UNSIGNED_DRIVER = "oldnic.sys"
STOPPED_SERVICE = "Remote Registry"
UPDATE = "KB976902"
"""The update that the others do not have."""
OTHER_RELEASES = ("Windows Server 2008", "Windows Server 2003")
"""Replacements for the node's operating system. It gets the first one that it doesn't already run."""
OTHER_PACK = "Service Pack 1"
OTHER_DRIVE = "D:"


def pattern_of(cluster: Cluster, node: Node) -> Node | None:
    """Return another node whose configuration this one should match, or None if there is none."""
    return next((other for other in cluster.nodes.values() if other.id != node.id and other.is_member), None)


def domain_of(cluster: Cluster, node: Node) -> str:
    """Return the domain that a node should be in. Empty: the cluster has none."""
    others = (other.domain for other in cluster.nodes.values() if other.id != node.id and other.is_member)
    return cluster.domain or next((domain for domain in others if domain), "")


def lacks_domain(cluster: Cluster, node: Node) -> bool:
    """Return whether a node is outside the domain of the other nodes."""
    if Misconfiguration.DOMAIN.value in node.set_up_wrongly:
        return True
    members = (other for other in cluster.nodes.values() if other.id != node.id and other.is_member)
    domains = {member.domain.lower() for member in members if member.domain}
    return bool(domains) and node.domain.lower() not in domains


_CORRECT_VALUES: dict[Misconfiguration, dict[str, object]] = {
    Misconfiguration.FIREWALL: {"firewall_open": True},
    Misconfiguration.CLUSTER_SERVICE: {"cluster_service_automatic": True},
    Misconfiguration.SERVICES: {"stopped_services": ()},
    Misconfiguration.DRIVER: {"unsigned_drivers": ()},
    Misconfiguration.MEMORY_DUMP: {"memory_dump": True},
}
_WRONG_VALUES: dict[Misconfiguration, dict[str, object]] = {
    Misconfiguration.FIREWALL: {"firewall_open": False},
    Misconfiguration.CLUSTER_SERVICE: {"cluster_service_automatic": False},
    Misconfiguration.SERVICES: {"stopped_services": (STOPPED_SERVICE,)},
    Misconfiguration.DRIVER: {"unsigned_drivers": (UNSIGNED_DRIVER,)},
    Misconfiguration.MEMORY_DUMP: {"memory_dump": False},
}
"""Installation values that are wrong in themselves."""
_MATCHING_FIELDS = {
    Misconfiguration.UPDATE: "updates",
    Misconfiguration.RELEASE: "system",
    Misconfiguration.SERVICE_PACK: "service_pack",
    Misconfiguration.OPTION: "option",
}
"""Installation values that have to match the other nodes."""


def is_misconfigured(cluster: Cluster, node: Node, what: Misconfiguration) -> bool:
    """Return whether the node has this misconfiguration."""
    if what is Misconfiguration.DOMAIN:
        return lacks_domain(cluster, node)
    if what is Misconfiguration.VIRTUALISATION:
        coming = node.virtualisation_at_start
        return not (node.hardware_virtualisation if coming is None else coming)
    if what is Misconfiguration.SYSTEM_DRIVE:
        return node.system_drive != _drive_of(cluster, node)
    if what is Misconfiguration.RELEASE:
        return _has_other_release(cluster, node)
    if what is Misconfiguration.MIGRATION_NETWORK:
        return _accepts_only_gateway_networks(cluster, node)
    return replace(node.installation, **_correct_values(cluster, node, what)) != node.installation


def _accepts_only_gateway_networks(cluster: Cluster, node: Node) -> bool:
    if node.migration_networks is None:
        return False
    accepted = (cluster.networks[network] for network in node.migration_networks if network in cluster.networks)
    return all(network.has_gateway for network in accepted)


def _has_other_release(cluster: Cluster, node: Node) -> bool:
    """Return whether a node runs a different release from the others. During a rolling upgrade that is intended."""
    if Misconfiguration.RELEASE.value in node.set_up_wrongly:
        return True
    pattern = pattern_of(cluster, node)
    if pattern is None or is_in_upgrade(cluster):
        return False
    return system_of(cluster, node) != system_of(cluster, pattern)


def misconfigured(node: Node, what: Misconfiguration) -> Node:
    """Return the node with this misconfiguration. Firmware settings take effect at its next start."""
    node = replace(node, set_up_wrongly=tuple(dict.fromkeys((*node.set_up_wrongly, what.value))))
    if what is Misconfiguration.DOMAIN:
        return replace(node, domain="")
    if what is Misconfiguration.VIRTUALISATION:
        return _with_virtualisation(node, on=False)
    if what is Misconfiguration.SYSTEM_DRIVE:
        return replace(node, system_drive=OTHER_DRIVE if node.system_drive != OTHER_DRIVE else "E:")
    if what is Misconfiguration.MIGRATION_NETWORK:
        return replace(node, migration_networks=())
    blocks = node.blocks_cluster_traffic or what is Misconfiguration.FIREWALL
    wrong = {**_WRONG_VALUES, **_mismatched_values(node.installation)}[what]
    return replace(node, installation=replace(node.installation, **wrong), blocks_cluster_traffic=blocks)


def corrected(cluster: Cluster, node: Node, what: Misconfiguration) -> Node:
    """Return the node without this misconfiguration. Settings that must match are copied from another node."""
    faulty = node
    node = replace(node, set_up_wrongly=tuple(fault for fault in node.set_up_wrongly if fault != what.value))
    if what is Misconfiguration.DOMAIN:
        return replace(node, domain=domain_of(cluster, node))
    if what is Misconfiguration.VIRTUALISATION:
        return _with_virtualisation(node, on=True)
    if what is Misconfiguration.SYSTEM_DRIVE:
        return replace(node, system_drive=_drive_of(cluster, faulty))
    if what is Misconfiguration.MIGRATION_NETWORK:
        return replace(node, migration_networks=None)
    blocks = node.blocks_cluster_traffic and what is not Misconfiguration.FIREWALL
    right = _correct_values(cluster, faulty, what)
    return replace(node, installation=replace(node.installation, **right), blocks_cluster_traffic=blocks)


def _drive_of(cluster: Cluster, node: Node) -> str:
    pattern = pattern_of(cluster, node)
    if pattern is not None:
        return pattern.system_drive
    return "C:" if Misconfiguration.SYSTEM_DRIVE.value in node.set_up_wrongly else node.system_drive


def _correct_values(cluster: Cluster, node: Node, kind: Misconfiguration) -> dict[str, object]:
    """Return the corrected part of an installation."""
    if kind in _CORRECT_VALUES:
        return _CORRECT_VALUES[kind]
    pattern = pattern_of(cluster, node)
    if pattern is not None:
        like = pattern.installation
    elif kind.value in node.set_up_wrongly:
        like = Installation()
    else:
        like = node.installation  # A single node can't differ from others.
    return {_MATCHING_FIELDS[kind]: getattr(like, _MATCHING_FIELDS[kind])}


def _mismatched_values(installation: Installation) -> dict[Misconfiguration, dict[str, object]]:
    """Return, for each misconfiguration, values that differ from those of an installation."""
    updates = installation.updates[:-1] if installation.updates else (UPDATE,)
    system = next(release for release in OTHER_RELEASES if release != installation.system)
    service_pack = "" if installation.service_pack else OTHER_PACK
    option = InstallationOption.FULL
    if installation.option is InstallationOption.FULL:
        option = InstallationOption.CORE
    return {
        Misconfiguration.UPDATE: {"updates": updates},
        Misconfiguration.RELEASE: {"system": system},
        Misconfiguration.SERVICE_PACK: {"service_pack": service_pack},
        Misconfiguration.OPTION: {"option": option},
    }


def _with_virtualisation(node: Node, *, on: bool) -> Node:
    if node.has_power or node.is_starting:
        return replace(node, virtualisation_at_start=None if node.hardware_virtualisation == on else on)
    return replace(node, hardware_virtualisation=on, virtualisation_at_start=None)
