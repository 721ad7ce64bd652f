"""The facts that each validation test needs of an imported cluster.

An import may lack facts, for which the lab then assumes values. A *basis* is a function that returns what a cluster
lacks of one fact (see `unknowns.py`). `BASES` lists them for each test. A test that lacks a fact never succeeds: it's
reported as not checked, unless it finds a problem anyway.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gap_index import is_missed_on_its_own
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.lab.validation.unknowns import (
    Basis,
    never_read,
    node_failures,
    of_cluster,
    of_nodes,
    of_volumes,
    read,
    read_if_asked,
)

Bases = tuple[Basis, ...]


def _has_no_domain(_: Cluster, node: Node) -> bool:
    """Windows reports the name of a workgroup as the domain, so only the lab makes it empty."""
    return not node.domain and Misconfiguration.DOMAIN.value not in node.set_up_wrongly


def _has_no_updates(cluster: Cluster, node: Node) -> bool:
    # A lab without a record of its gaps can't tell an empty list from one that wasn't read.
    return not node.installation.updates and not cluster.gaps.is_recorded


def _has_assumed_speed(cluster: Cluster, node: Node) -> bool:
    return any(
        link.node == node.id and source_of(cluster, Input.LINK_SPEED, link).is_guess for link in cluster.links.values()
    )


def _lacks_address(cluster: Cluster, node: Node) -> bool:
    return any(link.node == node.id and not link.address for link in cluster.links.values())


def _input_of_nodes(phrase: str, fact: Input) -> Basis:
    return of_nodes(phrase, lambda cluster, node: source_of(cluster, fact, node).is_guess)


# A gap of the import says why a fact is missing. The lab's values show the rest, also in labs that have no gaps yet.
NODES = (read(Topic.NODES),)
MEMORY = (read(Topic.NODE, Topic.NODE_MEMORY), _input_of_nodes("the memory", Input.NODE_MEMORY))
PROCESSORS = (
    read(Topic.NODE, Topic.NODE_PROCESSORS, Topic.PROCESSOR_MODELS),
    _input_of_nodes("the processors", Input.NODE_PROCESSORS),
)
DOMAIN = (read(Topic.NODE, Topic.DOMAINS), of_nodes("the domain", _has_no_domain))
_WINDOWS = read(Topic.NODE, Topic.NODE_WINDOWS)
RELEASES = (
    _WINDOWS,
    read(Topic.SYSTEM_NAMES),
    of_nodes("the Windows edition", lambda _, node: not node.installation.system),
)
SYSTEM_DRIVES = (_WINDOWS, read(Topic.SYSTEM_DRIVES))
ARCHITECTURES = (_WINDOWS, read(Topic.ARCHITECTURES))
OPTIONS = (_WINDOWS, read(Topic.INSTALLATION_OPTIONS))
UPDATES = (read(Topic.NODE, Topic.UPDATES), of_nodes("the updates", _has_no_updates))
RELEASE = (
    of_cluster("the release of Windows", lambda cluster: source_of(cluster, Input.RELEASE, cluster.profile).is_guess),
)
NETWORKS = (read(Topic.NETWORKS),)
LINK_SPEEDS = (read(Topic.NODE, Topic.LINK_SPEEDS), of_nodes("the link speeds", _has_assumed_speed))
ADDRESSES = (of_nodes("the IP addresses", _lacks_address),)
QUORUM = (read(Topic.QUORUM),)
WITNESS = (*QUORUM, read(Topic.WITNESS_STATE))
VOLUMES = (read(Topic.VOLUMES), read_if_asked(Topic.NODE, Topic.VMS, Topic.VM_DISKS))
"""File shares and pass-through disks are only known from the VMs that use them."""
DISKS = (*VOLUMES, read(Topic.CLUSTER_DISKS))
VOLUME_SIZES = (
    read(Topic.VOLUME_SPACE),
    of_volumes(
        "the size",
        lambda cluster, volume: source_of(cluster, Input.VOLUME_SIZE, volume).is_guess,
    ),
)
USED_SPACE = (
    of_volumes(
        "the used space", lambda cluster, volume: source_of(cluster, RecordFact.USED_SPACE, volume) is Source.ESTIMATED
    ),
)
POOL = (read(Topic.POOL),)
VMS = (read(Topic.NODE, Topic.VMS, Topic.ROLES),)
VM_DISKS = (read(Topic.VM_DISKS),)
ANYTHING = (read(Topic.UNKNOWN_QUERY),)
"""A failed query that hvgui doesn't know could concern any test."""

_SETUP = (read(Topic.SETUP),)
_STATES = (*NODES, read(Topic.NODE_STATES))
_OF_NODES = (*_SETUP, *_STATES)
_OF_NETWORKS = (*_OF_NODES, *NETWORKS, read(Topic.NETWORK_STATES))
_OF_VOLUMES = (*_SETUP, *VOLUMES, read(Topic.VOLUME_STATES))
_OF_POOL = (*_SETUP, *POOL)
_DRIVERS = (never_read("drivers"),)
_SERVICES = (
    of_cluster("the services of at least one node", lambda cluster: is_missed_on_its_own(cluster, Topic.SERVICES)),
)
_PATHS = (
    of_cluster("the MPIO paths of at least one node", lambda cluster: is_missed_on_its_own(cluster, Topic.SAN_PATHS)),
    of_cluster("the paths to the drives of the pool", lambda cluster: cluster.has_pool),
)
_DISK_BEHAVIOR = (never_read("how the disks behave"),)

BASES: dict[str, Bases] = {
    "inventory.system": (*_OF_NODES, *DOMAIN, *SYSTEM_DRIVES),
    "inventory.processors": (*_STATES, *PROCESSORS),
    "inventory.memory": (*_STATES, *MEMORY, *VMS, read(Topic.VM_MEMORY)),
    "inventory.operating-system": (*_OF_NODES, *RELEASES, *OPTIONS, *ARCHITECTURES),
    "inventory.updates": (*_OF_NODES, *UPDATES),
    "inventory.drivers": _DRIVERS,
    "inventory.services": (never_read("services other than those that the cluster requires"),),
    "inventory.adapters": (*_OF_NETWORKS, *LINK_SPEEDS),
    "inventory.storage-adapters": (never_read("storage adapters"),),
    "network.binding-order": _OF_NETWORKS,
    "network.configuration": (*_OF_NETWORKS, read(Topic.NODE, Topic.MIGRATION_SETTINGS)),
    "network.ip": (*_OF_NETWORKS, *ADDRESSES),
    "network.subnets": (*NETWORKS, never_read("subnet masks")),
    "network.communication": _OF_NETWORKS,
    "network.latency": (never_read("round-trip times"),),
    "network.speed": (*_OF_NETWORKS, *LINK_SPEEDS),
    "network.firewall": (never_read("firewalls"),),
    "storage.disks": (*_SETUP, *DISKS, *_STATES, *POOL),
    "storage.potential": (never_read("disks that the cluster doesn't have yet"),),
    "storage.paths": (*_PATHS, *_STATES, *DISKS, read(Topic.NODE)),
    "storage.latency": _DISK_BEHAVIOR,
    "storage.arbitration": _DISK_BEHAVIOR,
    "storage.failover": _DISK_BEHAVIOR,
    "storage.simultaneous": _DISK_BEHAVIOR,
    "storage.reservation": _DISK_BEHAVIOR,
    "storage.sizes": (*_SETUP, *DISKS, *VOLUME_SIZES),
    "storage.witness": (*_OF_NETWORKS, *WITNESS, read(Topic.CLUSTER_DISKS)),
    "storage.csv-settings": (*_OF_VOLUMES, *_STATES, *SYSTEM_DRIVES, *VM_DISKS),
    "storage.csv-networks": (*_OF_NETWORKS, *VOLUMES),
    "storage.csv-space": (*VOLUMES, *VOLUME_SIZES, *USED_SPACE),
    "storage.pool-drives": _OF_POOL,
    "storage.pool-volumes": (*_OF_POOL, *_STATES),
    "storage.pool-reserve": _OF_POOL,
    "storage.pool-networks": (*_OF_NETWORKS, *LINK_SPEEDS),
    "storage.pool-witness": (*_OF_NODES, *QUORUM),
    "system.active-directory": (*_OF_NODES, *DOMAIN),
    "system.drivers": _DRIVERS,
    "system.cluster-service": _DRIVERS,
    "system.memory-dump": (never_read("memory dump settings"),),
    "system.installation-option": (*_OF_NODES, *OPTIONS),
    "system.required-services": (*_SERVICES, *_STATES, read(Topic.NODE)),
    "system.architecture": (*_OF_NODES, *ARCHITECTURES),
    "system.versions": (*_OF_NODES, *RELEASES),
    "system.service-packs": (*_OF_NODES, *RELEASES),
    "system.updates": (*_OF_NODES, *UPDATES),
    "system.system-drive": (*_OF_NODES, *SYSTEM_DRIVES, read_if_asked(Topic.SYSTEM_SPACE)),
    "system.manufacturers": (*NODES, *PROCESSORS),
    "system.features": (
        *PROCESSORS,
        never_read("processor features, so they were inferred from the processors' names"),
    ),
    "system.hardware": (*NODES, *MEMORY, *PROCESSORS),
    "system.virtualisation": (never_read("the firmware settings of the nodes"),),
    "system.limits": (
        *NODES,
        *RELEASE,
        *MEMORY,
        *PROCESSORS,
        *VMS,
        *VM_DISKS,
        read(Topic.VM_MEMORY, Topic.VM_PROCESSORS, Topic.VM_ADAPTERS, Topic.DISK_SIZES),
    ),
    "cluster.groups": (*_STATES, *VMS),
    "cluster.networks": _OF_NETWORKS,
    "cluster.resources": (*DISKS, read(Topic.VOLUME_STATES), *POOL, *VMS),
    "cluster.nodes": _OF_NODES,
    "cluster.quorum": (*_OF_NETWORKS, *WITNESS, *RELEASE, read(Topic.VOTES, Topic.CLUSTER_DISKS)),
    "cluster.resource-status": VMS,
    "cluster.volumes": (*_OF_VOLUMES, *_STATES, *POOL),
    "cluster.names": VMS,
    "cluster.owners": (*_OF_NODES, *VMS, read(Topic.POSSIBLE_OWNERS, Topic.PREFERRED_OWNERS)),
    "cluster.vm-storage": (*_SETUP, *VMS, *VM_DISKS, read(Topic.DVD_DRIVES, Topic.UNSHARED_DISKS, Topic.CLUSTER_DISKS)),
    "cluster.vm-networks": (*_OF_NETWORKS, *VMS, read(Topic.SWITCHES, Topic.VM_ADAPTERS)),
    "cluster.integration": (never_read("the integration services of guests, except for their heartbeats"),),
    "cluster.spare-memory": (node_failures,),
}
"""By the ID of the test."""

_CABLING = (*NODES, *NETWORKS)
_VOTERS = (
    *NODES,
    *QUORUM,
    read_if_asked(Topic.WITNESS_STATE, Topic.CLUSTER_DISKS, Topic.NETWORKS, Topic.NETWORK_STATES),
)
FROM_ASSUMPTION: dict[str, Bases] = {
    **dict.fromkeys(("single-network", "single-storage-network", "single-path", "no-common-network"), _CABLING),
    **dict.fromkeys(("missing-adapter", "unused-network", "missing-cable"), _CABLING),
    **dict.fromkeys(("no-witness", "no-spare-vote", "witness-missing", "votes"), _VOTERS),
    **dict.fromkeys(("pool-disk-witness", "witness-inaccessible"), QUORUM),
    **dict.fromkeys(("uneven-drives", "pool-reserve", "pool-not-read"), POOL),
    **dict.fromkeys(("single-node", "one-owner", "on-impossible-owner", "volume-impaired"), NODES),
    **dict.fromkeys(("beyond-limits", "no-slat"), RELEASE),
    "needless-witness": (*_VOTERS, *RELEASE),
    "migration-network": NETWORKS,
    "no-disks": DISKS,
    "volume-full": VOLUME_SIZES,
    "local-disk": (*VM_DISKS, read(Topic.CLUSTER_DISKS, Topic.ROLES)),
    "vm-network-missing": (*NETWORKS, read(Topic.ROLES)),
}
"""Codes of findings that an assumed value can cause. They are left out while that value is unknown."""
