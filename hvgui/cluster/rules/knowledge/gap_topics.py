"""For each kind of fact that an import can lack: which questions depend on it, its name, and how to enter it."""

import enum
from typing import NamedTuple

from hvgui.cluster.records.gaps import QUESTIONS_OF_CLUSTER, Question, Topic
from hvgui.cluster.records.sources import Input


class GapScope(enum.Enum):
    """The objects that a gap can name."""

    CLUSTER = enum.auto()
    NODES = enum.auto()
    VMS = enum.auto()
    VOLUMES = enum.auto()


class TopicRules(NamedTuple):
    """What follows from the topic of a gap."""

    about: GapScope
    questions: tuple[Question, ...]
    """The questions whose simulation uses the fact. `gaps.QUESTIONS` adds those of the health checks that need it."""
    fact: str
    """A phrase that `of NODE1` can follow."""
    entry: str = ""
    """How to enter it in the lab, verb first. Empty: it can only be read."""
    entered_as: Input | None = None
    """The input whose correction closes the gap."""


_MOVES = (Question.FAILOVER, Question.DRAIN)
_DRAIN = (Question.DRAIN,)
_QUORUM = (Question.QUORUM,)
_SPACE = (Question.SPACE,)
_STORED = (*_MOVES, Question.STORAGE)
_CLUSTER, _NODES, _VMS, _VOLUMES = GapScope
_CORRECT = "correct it in a lab"
_SET_SITE = "enter it in the settings of the storage system"
_SET_QUORUM = "enter the witness under Configure Cluster Quorum Settings"

TOPICS: dict[Topic, TopicRules] = {
    Topic.NODE: TopicRules(_NODES, (*_MOVES, Question.SPACE), "the hardware and VMs"),
    Topic.NODES: TopicRules(_CLUSTER, (*_MOVES, Question.QUORUM), "the list of nodes"),
    Topic.NODE_STATES: TopicRules(_NODES, (*_MOVES, Question.QUORUM), "the state"),
    Topic.NODE_MEMORY: TopicRules(_NODES, _MOVES, "the memory", _CORRECT, Input.NODE_MEMORY),
    Topic.HOST_RESERVE: TopicRules(_NODES, _MOVES, "the host reserve", _CORRECT, Input.HOST_RESERVE),
    Topic.NODE_PROCESSORS: TopicRules(_NODES, _MOVES, "the number of processors", _CORRECT, Input.NODE_PROCESSORS),
    Topic.PROCESSOR_MODELS: TopicRules(_NODES, _DRAIN, "the processor model", _CORRECT, Input.PROCESSOR_FEATURES),
    Topic.NODE_WINDOWS: TopicRules(_NODES, _MOVES, "the Windows version"),
    Topic.NODE_DEVICES: TopicRules(_NODES, _MOVES, "the GPUs"),
    Topic.UPDATES: TopicRules(_NODES, (), "the updates"),
    Topic.DOMAINS: TopicRules(_NODES, (), "the domain"),
    Topic.SYSTEM_NAMES: TopicRules(_NODES, (), "the Windows edition"),
    Topic.SYSTEM_DRIVES: TopicRules(_NODES, (), "the system drive"),
    Topic.ARCHITECTURES: TopicRules(_NODES, (), "the architecture"),
    Topic.INSTALLATION_OPTIONS: TopicRules(_NODES, (), "the installation option"),
    Topic.NODE_FAULT: TopicRules(_NODES, _MOVES, "the effect of the fault"),
    Topic.CLUSTER_CONDITION: TopicRules(_CLUSTER, (), "the state of the cluster's names"),
    Topic.SETUP: TopicRules(_CLUSTER, (), "how the real cluster is set up"),
    Topic.VMS: TopicRules(_NODES, (*_MOVES, Question.SPACE), "the list of VMs"),
    Topic.VM_STATES: TopicRules(_VMS, _MOVES, "the state", "use a lab to start each VM that really runs"),
    Topic.VM_MEMORY: TopicRules(_VMS, _MOVES, "the memory", "enter it in the VM's settings", Input.VM_MEMORY),
    Topic.VM_DISKS: TopicRules(_VMS, (*_MOVES, Question.SPACE), "the disks"),
    Topic.UNSHARED_DISKS: TopicRules(_VMS, _MOVES, "other nodes' access to the pass-through disk"),
    Topic.DISK_SIZES: TopicRules(_VMS, _SPACE, "the disk sizes"),
    Topic.MEMORY_BUFFERS: TopicRules(_VMS, _DRAIN, "the memory buffer"),
    Topic.VM_PROCESSORS: TopicRules(_VMS, _MOVES, "the processor settings", "", Input.VM_PROCESSORS),
    Topic.VM_ADAPTERS: TopicRules(_VMS, _MOVES, "the network adapters"),
    Topic.VM_DEVICES: TopicRules(_VMS, _MOVES, "the assigned devices"),
    Topic.DVD_DRIVES: TopicRules(_VMS, _MOVES, "the DVD drives"),
    Topic.ISO_FILES: TopicRules(_VMS, (), "the ISO files"),
    Topic.VM_FOLDERS: TopicRules(_VMS, _MOVES, "the configuration folders"),
    Topic.VIRTUAL_TPMS: TopicRules(_VMS, _MOVES, "the virtual TPMs"),
    Topic.UNMATCHED_TPMS: TopicRules(_VMS, _MOVES, "the keys for the virtual TPM"),
    Topic.TPM_CERTIFICATES: TopicRules(_NODES, _MOVES, "the certificates for virtual TPMs"),
    Topic.FIBRE_CHANNEL: TopicRules(_VMS, _MOVES, "the Fibre Channel adapters"),
    Topic.VIRTUAL_SANS: TopicRules(_NODES, _MOVES, "the virtual SANs"),
    Topic.CHECKPOINTS: TopicRules(_VMS, _SPACE, "the checkpoints"),
    Topic.CHECKPOINT_EVENTS: TopicRules(_NODES, (), "the checkpoint events"),
    Topic.DISK_CHAINS: TopicRules(_VMS, _MOVES, "the parent disks"),
    Topic.MISSING_PARENTS: TopicRules(_VMS, _MOVES, "the unopened disk file"),
    Topic.BACKUPS: TopicRules(_VMS, (), "the last backup"),
    Topic.REPLICATION: TopicRules(_VMS, (), "the replication"),
    Topic.REPLICA_CERTIFICATES: TopicRules(_NODES, (), "the replica certificates"),
    Topic.INTEGRATION_SERVICES: TopicRules(_VMS, (), "the integration services"),
    Topic.LOADS: TopicRules(_VMS, _MOVES, "the load", "enter the load in a lab", Input.CPU_LOAD),
    Topic.TABLE_QUESTION: TopicRules(_CLUSTER, _MOVES, "the open question about the table"),
    Topic.ROLES: TopicRules(_VMS, _MOVES, "the roles"),
    Topic.POSSIBLE_OWNERS: TopicRules(_VMS, _MOVES, "the possible owners", "set them in a lab"),
    Topic.CONFIGURATION_OWNERS: TopicRules(_VMS, _MOVES, "the owners of the configuration resource"),
    Topic.PREFERRED_OWNERS: TopicRules(_VMS, _MOVES, "the preferred owners", "set them in a lab"),
    Topic.MOVE_TYPES: TopicRules(_VMS, _DRAIN, "the move types"),
    Topic.AFFINITY_RULES: TopicRules(_CLUSTER, _MOVES, "the affinity rules"),
    Topic.GROUP_SETS: TopicRules(_CLUSTER, (Question.FAILOVER,), "the start order"),
    Topic.MIGRATION_SETTINGS: TopicRules(_NODES, _DRAIN, "the live migration settings"),
    Topic.LIVE_MIGRATION: TopicRules(_NODES, _DRAIN, "the live migrations"),
    Topic.QUORUM: TopicRules(_CLUSTER, _QUORUM, "the quorum settings", _SET_QUORUM),
    Topic.WITNESS_STATE: TopicRules(_CLUSTER, _QUORUM, "the state of the witness", _SET_QUORUM),
    Topic.VOTES: TopicRules(_NODES, _QUORUM, "the votes"),
    Topic.VOTING_NODE: TopicRules(_CLUSTER, (), "which of the two nodes has the only vote"),
    Topic.NETWORKS: TopicRules(_CLUSTER, _MOVES, "the cluster networks"),
    Topic.LINK_SPEEDS: TopicRules(_NODES, _DRAIN, "the link speeds", "set them in a lab"),
    Topic.SWITCHES: TopicRules(_NODES, _MOVES, "the virtual switches"),
    Topic.VOLUMES: TopicRules(_VOLUMES, (*_STORED, Question.SPACE), "the state and size", "", Input.VOLUME_SIZE),
    Topic.VOLUME_STATES: TopicRules(_VOLUMES, _STORED, "the state"),
    Topic.VOLUME_SPACE: TopicRules(_VOLUMES, _SPACE, "the size and use"),
    Topic.GROWTH: TopicRules(_CLUSTER, _SPACE, "the history of growth"),
    Topic.CLUSTER_DISKS: TopicRules(_CLUSTER, _STORED, "the cluster disks"),
    Topic.POOL: TopicRules(_CLUSTER, (Question.STORAGE,), "the storage pool"),
    Topic.FAULT_DOMAINS: TopicRules(_CLUSTER, (Question.SITE,), "the sites and racks"),
    Topic.STORAGE_SITES: TopicRules(_CLUSTER, (Question.SITE,), "the site of the storage", _SET_SITE),
    Topic.WITNESS_SITE: TopicRules(_CLUSTER, (Question.SITE,), "the site of the witness share", _SET_QUORUM),
    Topic.UNKNOWN_QUERY: TopicRules(_CLUSTER, QUESTIONS_OF_CLUSTER, "a part of the cluster"),
    Topic.DETAILS: TopicRules(_CLUSTER, (), "past events or other details"),
    Topic.OTHER: TopicRules(_CLUSTER, (), "other values of the inventory", "correct the values in a lab"),
    Topic.NUMA: TopicRules(_NODES, _MOVES, "the fit of large VMs in the NUMA nodes"),
    Topic.NUMA_NODES: TopicRules(_NODES, (), "the NUMA settings"),
    Topic.SERVICES: TopicRules(_NODES, (), "the services"),
    Topic.ADAPTER_STATES: TopicRules(_NODES, (), "the links of the virtual switches"),
    Topic.RECENT_ERRORS: TopicRules(_NODES, (), "the recent errors"),
    Topic.SAN_PATHS: TopicRules(_NODES, (), "the SAN paths"),
    Topic.VOLUME_ACCESS: TopicRules(_CLUSTER, (), "each node's access to volumes"),
    Topic.HEALTH_FAULTS: TopicRules(_CLUSTER, (), "the faults of the Health Service"),
    Topic.HEARTBEATS: TopicRules(_CLUSTER, (), "the heartbeat settings"),
    Topic.PARTITION: TopicRules(_CLUSTER, _MOVES, "which nodes a partitioned network separates"),
    Topic.WITNESS_FAULT: TopicRules(_CLUSTER, _QUORUM, "which node serves the witness share"),
    Topic.VM_FAULT: TopicRules(_VMS, _MOVES, "the effect of the fault"),
    Topic.NODE_DRIVES: TopicRules(_NODES, (), "the local drives"),
    Topic.DEFAULT_FOLDERS: TopicRules(_NODES, (), "the default folders"),
    Topic.SHARES: TopicRules(_CLUSTER, (), "the space of file shares"),
    Topic.RESTARTS: TopicRules(_NODES, (), "the pending restarts"),
    Topic.CLOCKS: TopicRules(_NODES, (), "the clock"),
    Topic.SYSTEM_SPACE: TopicRules(_NODES, (), "the free space on the system drive"),
    Topic.FIRMWARE: TopicRules(_NODES, (), "the firmware"),
    Topic.MIGRATION_PORTS: TopicRules(_NODES, (), "the migration port"),
    Topic.MIGRATION_ENABLED: TopicRules(_NODES, (), "the setting that allows live migration"),
    Topic.ISCSI_SESSIONS: TopicRules(_NODES, (), "the iSCSI sessions"),
    Topic.WORKGROUPS: TopicRules(_NODES, (), "the domain membership"),
    Topic.MAC_RANGES: TopicRules(_NODES, (), "the MAC address range"),
    Topic.VM_CONDITIONS: TopicRules(_VMS, _MOVES, "the exact state"),
    Topic.VM_OPERATIONS: TopicRules(_VMS, (), "the operations in progress"),
    Topic.GUEST_HEARTBEATS: TopicRules(_VMS, (), "the heartbeat"),
    Topic.DYNAMIC_MEMORY: TopicRules(_VMS, _DRAIN, "the Dynamic Memory setting"),
    Topic.DISK_TYPES: TopicRules(_VMS, _SPACE, "the disk types"),
    Topic.CHECKPOINT_TYPES: TopicRules(_VMS, (), "the checkpoint type"),
    Topic.ROLE_STATES: TopicRules(_VMS, _MOVES, "the state of the role"),
    Topic.PRIORITIES: TopicRules(_VMS, _MOVES, "the priority"),
    Topic.NETWORK_STATES: TopicRules(_CLUSTER, _MOVES, "the state of the cluster networks"),
    Topic.ADAPTER_CONNECTIONS: TopicRules(_VMS, (), "the network connections"),
}
"""The failure of a node asks several questions: failover, quorum and storage."""

NEED_A_CLUSTER = frozenset(
    (
        *(Topic.NODES, Topic.NODE_STATES, Topic.CLUSTER_CONDITION, Topic.HEARTBEATS, Topic.FAULT_DOMAINS),
        *(Topic.QUORUM, Topic.WITNESS_STATE, Topic.WITNESS_FAULT, Topic.VOTES, Topic.VOTING_NODE),
        *(Topic.ROLES, Topic.ROLE_STATES, Topic.PRIORITIES, Topic.MOVE_TYPES, Topic.AFFINITY_RULES, Topic.GROUP_SETS),
        *(Topic.POSSIBLE_OWNERS, Topic.CONFIGURATION_OWNERS, Topic.PREFERRED_OWNERS),
        *(Topic.MIGRATION_SETTINGS, Topic.LIVE_MIGRATION, Topic.MIGRATION_PORTS, Topic.MIGRATION_ENABLED),
        *(Topic.NETWORKS, Topic.NETWORK_STATES, Topic.PARTITION, Topic.LINK_SPEEDS),
        *(Topic.VOLUMES, Topic.VOLUME_STATES, Topic.VOLUME_ACCESS, Topic.CLUSTER_DISKS),
        *(Topic.POOL, Topic.HEALTH_FAULTS, Topic.UNSHARED_DISKS, Topic.STORAGE_SITES, Topic.WITNESS_SITE),
        # These are only compared between nodes.
        *(Topic.CLOCKS, Topic.FIRMWARE, Topic.MAC_RANGES),
    )
)
"""The facts that a standalone host doesn't have, so that it can't lack them."""
DECIDE_FREE_MEMORY = frozenset(
    (
        *(Topic.NODE, Topic.NODE_MEMORY, Topic.HOST_RESERVE, Topic.UNKNOWN_QUERY),
        *(Topic.VMS, Topic.VM_STATES, Topic.VM_MEMORY),
    )
)
"""The facts that decide whether a host has the memory for its VMs."""
DECIDE_STARTS = DECIDE_FREE_MEMORY | {
    *(Topic.NODE_PROCESSORS, Topic.NODE_DEVICES, Topic.NODE_FAULT, Topic.NUMA, Topic.SERVICES, Topic.SWITCHES),
    *(Topic.VM_CONDITIONS, Topic.VM_PROCESSORS, Topic.VM_ADAPTERS, Topic.VM_DEVICES, Topic.VM_FAULT),
    *(Topic.VM_DISKS, Topic.DISK_CHAINS, Topic.MISSING_PARENTS, Topic.DVD_DRIVES, Topic.ISO_FILES),
    *(Topic.VIRTUAL_TPMS, Topic.UNMATCHED_TPMS, Topic.TPM_CERTIFICATES, Topic.FIBRE_CHANNEL, Topic.VIRTUAL_SANS),
}
"""The facts that decide whether a host's VMs can start."""
DOUBTS_ABOUT_FAULTS = frozenset(
    (
        *(Topic.NODE_FAULT, Topic.VM_FAULT, Topic.WITNESS_FAULT, Topic.PARTITION, Topic.NUMA, Topic.LIVE_MIGRATION),
        *(Topic.UNSHARED_DISKS, Topic.MISSING_PARENTS, Topic.UNMATCHED_TPMS),
    )
)
"""The topics that are no facts to read. Their gaps say that a fault was read, and that its effect isn't known."""
NODE_CONDITIONS = (
    *(Topic.RESTARTS, Topic.CLOCKS, Topic.SYSTEM_SPACE, Topic.FIRMWARE),
    *(Topic.MIGRATION_PORTS, Topic.ISCSI_SESSIONS),
)
"""The facts about a node's health that share one finding if they weren't read."""
CONDITIONS = frozenset(
    (
        *NODE_CONDITIONS,
        *(Topic.SERVICES, Topic.ADAPTER_STATES, Topic.MAC_RANGES, Topic.RECENT_ERRORS, Topic.MIGRATION_ENABLED),
        *(Topic.CLUSTER_CONDITION, Topic.SAN_PATHS, Topic.VOLUME_ACCESS, Topic.HEALTH_FAULTS),
    )
)
"""The facts about the health of nodes and storage, which a cluster that is only planned can't have."""
TOLD_BY_CLUSTER = frozenset(
    (
        *(Topic.NODE_STATES, Topic.VOTES, Topic.VM_STATES, Topic.ROLES, Topic.ROLE_STATES, Topic.PRIORITIES),
        *(Topic.POSSIBLE_OWNERS, Topic.CONFIGURATION_OWNERS, Topic.PREFERRED_OWNERS, Topic.MOVE_TYPES),
    )
)
"""The facts about nodes and VMs that can be read even if their node doesn't answer."""
TOLD_BY_TABLES = frozenset(
    (
        *(Topic.VM_STATES, Topic.VM_CONDITIONS, Topic.VM_MEMORY, Topic.MEMORY_BUFFERS, Topic.DYNAMIC_MEMORY),
        *(Topic.VM_PROCESSORS, Topic.VM_DISKS, Topic.DISK_SIZES, Topic.DISK_TYPES, Topic.VM_ADAPTERS, Topic.LOADS),
        *(Topic.VM_FOLDERS, Topic.ROLES, Topic.POSSIBLE_OWNERS, Topic.PREFERRED_OWNERS),
    )
)
"""The facts about VMs that an imported table gives, or that its plan decides."""
