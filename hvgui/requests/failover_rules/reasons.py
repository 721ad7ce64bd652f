"""Why a node refuses a failed VM, and why a VM stays offline: codes with their objects and numbers.

Decisions rest on the codes. `str` gives the words, which are only made here.
"""

import enum
from functools import cached_property

import msgspec

from hvgui.cluster.records.nodes import STATE_WORDS, NodeState
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.core.problems import Problem


class RefusalCode(enum.Enum):
    """What keeps a node from hosting a VM."""

    NO_HEARTBEATS = "no-heartbeats"
    NOT_A_MEMBER = "not-a-member"
    DRAINING = "draining"
    NODE_STATE = "node-state"
    SAVES_POWER = "saves-power"
    SERVICE_HANGS = "service-hangs"
    NOT_POSSIBLE_OWNER = "not-possible-owner"
    NO_VIRTUALIZATION = "no-virtualization"
    NO_SLAT = "no-slat"
    MEMORY = "memory"
    TOO_MANY_VMS = "too-many-vms"
    TOO_MANY_VCPUS = "too-many-vcpus"
    RESERVES = "reserves"
    TOO_FEW_PROCESSORS = "too-few-processors"
    OTHER_PROCESSOR = "other-processor"
    VM_VERSION = "vm-version"
    ANTI_AFFINITY = "anti-affinity"
    AFFINITY_RULE = "affinity-rule"
    SHARED_LUN = "shared-lun"
    NO_SWITCH = "no-switch"
    NO_DISKS = "no-disks"
    NO_GPU = "no-gpu"
    LOCAL_FILE = "local-file"
    NO_TPM_CERTIFICATES = "no-tpm-certificates"
    NO_VIRTUAL_SAN = "no-virtual-san"
    BOUND_DEVICE = "bound-device"

    __hash__ = object.__hash__  # Looked up for each VM and node, and that of enums is written in Python.


LASTING_CODES = frozenset(
    {
        *(RefusalCode.NOT_A_MEMBER, RefusalCode.DRAINING, RefusalCode.NODE_STATE, RefusalCode.SAVES_POWER),
        *(RefusalCode.NOT_POSSIBLE_OWNER, RefusalCode.NO_SWITCH, RefusalCode.LOCAL_FILE, RefusalCode.BOUND_DEVICE),
    }
)
"""The refusals that only depend on the VM and on the records of the nodes, and not on where other VMs are."""

_REFUSAL_WORDS = {
    RefusalCode.NO_HEARTBEATS: "no heartbeats",
    RefusalCode.NOT_A_MEMBER: "not in the cluster",
    RefusalCode.DRAINING: "being drained",
    RefusalCode.NODE_STATE: "{state}",
    RefusalCode.SAVES_POWER: "turned off by power optimization",
    RefusalCode.SERVICE_HANGS: "Cluster service not responding",
    RefusalCode.NOT_POSSIBLE_OWNER: "not a possible owner",
    RefusalCode.NO_VIRTUALIZATION: "no hardware virtualization",
    RefusalCode.NO_SLAT: "no second level address translation",
    RefusalCode.MEMORY: "less than {wanted} of memory available",
    RefusalCode.TOO_MANY_VMS: "maximum number of VMs reached",
    RefusalCode.TOO_MANY_VCPUS: "no virtual processors available",
    RefusalCode.RESERVES: "processors reserved by other VMs",
    RefusalCode.TOO_FEW_PROCESSORS: "fewer logical processors than it has virtual ones",
    RefusalCode.OTHER_PROCESSOR: "processor can't restore the saved state",
    RefusalCode.VM_VERSION: "its release can't run the configuration version",
    RefusalCode.ANTI_AFFINITY: "Anti-Affinity Conflict",
    RefusalCode.AFFINITY_RULE: "affinity rule {name}",
    RefusalCode.SHARED_LUN: "{name} uses the LUN on another node",
    RefusalCode.NO_SWITCH: "no virtual switch named {name}",
    RefusalCode.NO_DISKS: "no access to its disks",
    RefusalCode.NO_GPU: "no GPU available",
    RefusalCode.LOCAL_FILE: "no access to its {name}",
    RefusalCode.NO_TPM_CERTIFICATES: "no certificates for its virtual TPM",
    RefusalCode.NO_VIRTUAL_SAN: "a virtual SAN is missing",
    RefusalCode.BOUND_DEVICE: "its assigned device doesn't fail over",
}


class NodeRefusal(msgspec.Struct, frozen=True, gc=False, cache_hash=True):
    """Why a node can't host a VM. As text, it's a few words to put in parentheses after the node's name."""

    code: RefusalCode
    name: str = ""
    """The affinity rule, the virtual switch, the kind of file, or the VM that shares the LUN."""
    state: NodeState = NodeState.UP
    wanted_bytes: int = 0
    has_reclaimed: bool = False
    """Whether the memory is lacking even with what the node's other VMs would release."""

    def __str__(self) -> str:
        wanted = format_bytes(self.wanted_bytes) if self.wanted_bytes else ""
        text = _REFUSAL_WORDS[self.code].format(name=self.name, state=STATE_WORDS[self.state], wanted=wanted)
        if self.has_reclaimed:
            return f"{text}, even with memory from other VMs"
        return text


class Refusals(msgspec.Struct, frozen=True, dict=True):
    """Why none of some nodes can host a VM. Thousands of VMs may share one, so what follows from it is kept."""

    nodes_by_refusal: tuple[tuple[NodeRefusal, tuple[str, ...]], ...] = ()
    """Each refusal, with the names of the nodes that give it."""

    @cached_property
    def codes(self) -> frozenset[RefusalCode]:
        """Return the codes of all refusals."""
        return frozenset(refusal.code for refusal, _ in self.nodes_by_refusal)

    @cached_property
    def text(self) -> str:
        """Return all reasons as a clause."""
        if not self.nodes_by_refusal:
            return "there is no node that could host it"
        parts = (f"{list_names(names, commas_only=True)} ({refusal})" for refusal, names in self.nodes_by_refusal)
        return f"no node can host it: {'; '.join(parts)}"


class OfflineCode(enum.Enum):
    """What keeps a failed or saved VM from running again."""

    NO_NODE = "no-node"
    NO_DISKS = "no-disks"
    VOLUME_FULL = "volume-full"
    STORAGE_OFFLINE = "storage-offline"
    NO_QUORUM = "no-quorum"
    OWN_NODE_IS_OFF = "own-node-is-off"
    OWN_NODE_REFUSES = "own-node-refuses"
    NOT_STARTED_AUTOMATICALLY = "not-started-automatically"
    NO_FAILOVER_ALLOWED = "no-failover-allowed"
    FAILOVERS_USED_UP = "failovers-used-up"
    WAITS_FOR_SAVES = "waits-for-saves"

    __hash__ = object.__hash__  # As for `RefusalCode`.


_OFFLINE_WORDS = {
    OfflineCode.NO_DISKS: "{vm} can't start because no node can access its disks.",
    OfflineCode.STORAGE_OFFLINE: "{vm} can't run because its storage is offline.",
    OfflineCode.NO_QUORUM: "{vm} can't start because the cluster has no quorum.",
    OfflineCode.OWN_NODE_IS_OFF: "{vm} is waiting for {node}, because it isn't clustered.",
    OfflineCode.NOT_STARTED_AUTOMATICALLY: "{vm} stays off because it isn't started automatically.",
    OfflineCode.NO_FAILOVER_ALLOWED: "{vm} is left failed because its maximum number of failures is 0.",
    OfflineCode.FAILOVERS_USED_UP: "{vm} is left failed because it has used up its failovers for {hours:g} hours.",
    OfflineCode.WAITS_FOR_SAVES: "{vm} waits until VMs of lower priority are saved.",
}


class WhyOffline(msgspec.Struct, frozen=True):
    """Why a VM doesn't run again. As text, it's a sentence."""

    code: OfflineCode
    vm: str
    """The name of the VM, or of the one in its group that holds it up."""
    refusals: Refusals = Refusals()
    node: str = ""
    """The name of the VM's node, if it isn't clustered."""
    period_hours: float = 0.0
    problem: Problem | None = None
    """What a start would say about a full volume."""

    @property
    def lacks_memory(self) -> bool:
        """Return whether a node refuses the VM for lack of memory."""
        return RefusalCode.MEMORY in self.refusals.codes

    def __str__(self) -> str:
        if self.code is OfflineCode.NO_NODE:
            return f"{self.vm} can't start because {self.refusals.text}."
        if self.code is OfflineCode.OWN_NODE_REFUSES:
            refusal, _ = self.refusals.nodes_by_refusal[0]
            return f"{self.vm} can't start on {self.node} ({refusal})."
        if self.problem is not None:
            return self.problem.message
        return _OFFLINE_WORDS[self.code].format(vm=self.vm, node=self.node, hours=self.period_hours)
