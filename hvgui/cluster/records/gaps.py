"""Gaps: the facts about a real cluster that its lab doesn't have, and the questions that depend on them.

The lab has an assumed value in place of each. A verdict never rests on that value: see `rules/gaps.py`.
"""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.values.ids import NodeId, VmId, VolumeId


class Question(enum.Enum):
    """What a verdict answers."""

    FAILOVER = "failover"
    """Do the VMs run again if nodes fail?"""
    DRAIN = "drain"
    """Can the VMs of a node move while they run?"""
    QUORUM = "quorum"
    """Does the cluster keep running if votes are lost?"""
    STORAGE = "storage"
    """Do the volumes stay online if a drive or a node fails?"""
    SITE = "site"
    """What fails together with a site, a rack or a chassis?"""
    SPACE = "space"
    """How full are the volumes?"""


class Topic(enum.Enum):
    """A kind of fact that an inventory can lack."""

    NODE = "node"
    """All that only the node itself can tell: it didn't answer."""
    NODES = "nodes"
    """Which nodes the cluster has, and their states."""
    NODE_MEMORY = "node memory"
    NODE_PROCESSORS = "node processors"
    VMS = "vms"
    """Which VMs there are."""
    VM_MEMORY = "vm memory"
    VM_DISKS = "vm disks"
    """Where a VM's disks are, and whether the other nodes have them."""
    ROLES = "roles"
    """Which VMs are clustered, and their priorities."""
    POSSIBLE_OWNERS = "possible owners"
    AFFINITY_RULES = "affinity rules"
    QUORUM = "quorum"
    """Whether there is a witness, and which."""
    WITNESS_STATE = "witness state"
    NETWORKS = "networks"
    SWITCHES = "switches"
    VOLUMES = "volumes"
    POOL = "pool"
    """The drives and virtual disks of Storage Spaces Direct."""
    FAULT_DOMAINS = "fault domains"


class GapCause(enum.Enum):
    """Why a fact isn't known."""

    FAILED = "failed"
    """The collector asked for it, and the query failed."""
    MISSING = "missing"
    """It is essential, and the file doesn't have it."""
    NOT_ASKED = "not asked"
    """The collector that wrote the file didn't ask for it. Answers stand, and name it under Not checked."""


class FactGap(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One fact that isn't known. Without objects, it's about the whole cluster."""

    topic: Topic
    cause: GapCause
    nodes: tuple[NodeId, ...] = ()
    vms: tuple[VmId, ...] = ()
    volumes: tuple[VolumeId, ...] = ()


class FactGaps(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The gaps of a cluster's import. Empty for a cluster that wasn't imported."""

    gaps: tuple[FactGap, ...] = ()
