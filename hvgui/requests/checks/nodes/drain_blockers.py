"""Codes and texts for why a running VM can't leave its node. `drain_checks.py` decides which one applies."""

import enum
from collections.abc import Mapping, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import lacking_switches
from hvgui.cluster.rules.versions import version_of
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.checks.migration.host_rules import affinity_conflict
from hvgui.requests.checks.read_faults import FIND_CAUSE
from hvgui.requests.core.request import node_name, node_names

MAX_NAMED = 3
"""Maximum VMs whose reasons are listed individually."""


class StayCode(enum.Enum):
    """What keeps a VM on its node, or from moving without an interruption."""

    REFUSED = "refused"
    NOT_CLUSTERED = "not-clustered"
    ONLY_NODE = "only-node"
    ONLY_OWNER = "only-owner"
    DISKS_FULL = "disks-full"
    NO_STORAGE = "no-storage"
    UNKNOWN_FAULT = "unknown-fault"
    NOT_RUNNING = "not-running"
    MOVES_FAILED = "moves-failed"
    USES_GPU = "uses-gpu"
    QUICK_MOVE_TYPE = "quick-move-type"
    STOPPING_MOVE_TYPE = "stopping-move-type"
    LOW_PRIORITY = "low-priority"


Obstacles = Mapping[str, Sequence[NodeId]]
"""The nodes that refuse a VM, by the code of the problem that a migration there would have."""


class Stay(msgspec.Struct, frozen=True):
    """Why a VM can't leave its node, and what to do about it. Decisions rest on `code` and `obstacles`."""

    reason: str
    """A clause to follow "because", without a period."""
    remedy: str = ""
    code: StayCode = StayCode.REFUSED
    obstacles: tuple[tuple[str, tuple[NodeId, ...]], ...] = ()
    """If the other nodes refuse it: the items of its `Obstacles`."""
    remedy_without_shutdown: str = ""
    """If the remedy offers to shut the VM down instead: the rest of it."""

    @property
    def problem_codes(self) -> frozenset[str]:
        """Return the codes of the problems for which the other nodes refuse the VM."""
        return frozenset(code for code, _ in self.obstacles)


_REASON_AND_REMEDY = {
    StayCode.NOT_CLUSTERED: ("it isn't clustered", "Make it highly available."),
    StayCode.ONLY_NODE: ("{owner} is the only node of the cluster", "Add another node."),
    StayCode.ONLY_OWNER: ("{owner} is its only possible owner", "Select other possible owners for it."),
    StayCode.DISKS_FULL: ("it was paused for lack of space", "Resume it as soon as its disks have room to grow."),
    StayCode.NO_STORAGE: ("it can't access its storage", "Restore its storage."),
    StayCode.UNKNOWN_FAULT: ("it was read in a critical state whose cause isn't known", FIND_CAUSE),
    StayCode.NOT_RUNNING: ("it is {state}, and only running virtual machines can be moved", ""),
    StayCode.MOVES_FAILED: ("all attempts to move it have failed", "See its events."),
    StayCode.USES_GPU: ("it uses a GPU of the node, and only moves by being shut down", "Allow it to be interrupted."),
    StayCode.QUICK_MOVE_TYPE: ("its move type is quick migration, which saves it", "Change its move type."),
    StayCode.STOPPING_MOVE_TYPE: ("its move type stops it", "Change its move type."),
    StayCode.LOW_PRIORITY: (
        "its priority is so low that a drain quick-migrates it",
        "Raise its priority, or change which VMs a drain quick-migrates.",
    ),
}
"""The reason and the remedy of each code that doesn't depend on the other nodes."""

_INNER_SWITCH = "it has a protected adapter on an internal or private switch"
_CLAUSES = {
    "paused": ("{nodes} is paused", "{nodes} are paused"),
    "node-down": ("{nodes} isn't available", "{nodes} aren't available"),
    "service-hangs": ("{nodes} isn't available", "{nodes} aren't available"),
    "memory": (
        "{nodes} has {free} of memory available and it needs {needed}",
        "{nodes} have up to {free} of memory available and it needs {needed}",
    ),
    "processor-features": (
        "the processor of {nodes} lacks features that it uses",
        "the processors of {nodes} lack features that it uses",
    ),
    "processor-vendor": (
        "{nodes} has a processor from another manufacturer",
        "{nodes} have processors from another manufacturer",
    ),
    "no-path": ("{nodes} can't access its disks", "{nodes} can't access its disks"),
    "local-disk": ("{nodes} can't access its disks", "{nodes} can't access its disks"),
    "local-dvd": (
        "{nodes} can't access the disc in its DVD drive",
        "{nodes} can't access the disc in its DVD drive",
    ),
    "local-file": ("{nodes} can't access all its files", "{nodes} can't access all its files"),
    "no-tpm-certificates": (
        "{nodes} lacks the certificates of its virtual TPM",
        "{nodes} lack the certificates of its virtual TPM",
    ),
    "no-virtual-san": ("{nodes} doesn't have its virtual SAN", "{nodes} don't have its virtual SAN"),
    "bound-device": ("{nodes} can't replace its assigned device", "{nodes} can't replace its assigned device"),
    "protected-inner-switch": (_INNER_SWITCH, _INNER_SWITCH),
    "affinity": ("the affinity rule {rule} keeps it from {nodes}", "the affinity rule {rule} keeps it from {nodes}"),
    "anti-affinity-conflict": (
        "{nodes} hosts a VM of the same anti-affinity class",
        "{nodes} host VMs of the same anti-affinity class",
    ),
    "vm-version": ("{nodes} can't run its configuration version", "{nodes} can't run its configuration version"),
    "too-few-processors": (
        "{nodes} has fewer logical processors than it has virtual ones",
        "{nodes} have fewer logical processors than it has virtual ones",
    ),
    "reserves": (
        "other VMs have reserved the processors of {nodes}",
        "other VMs have reserved the processors of {nodes}",
    ),
    "numa": ("it exceeds a NUMA node of {nodes}", "it exceeds the NUMA nodes of {nodes}"),
    "networks-excluded": ("no network is allowed for live migration", "no network is allowed for live migration"),
    "no-gpu": ("{nodes} doesn't have a free GPU", "{nodes} don't have a free GPU"),
    "no-switch": ("{nodes} doesn't have its virtual switch", "{nodes} don't have its virtual switch"),
    "too-many-vms": ("{nodes} can't run more virtual machines", "{nodes} can't run more virtual machines"),
    "too-many-vcpus": ("{nodes} can't run more virtual machines", "{nodes} can't run more virtual machines"),
}
"""Clauses by problem code, for one node and for several."""
_DEFAULT_CLAUSES = ("{nodes} can't host it", "{nodes} can't host it")
_VM_REMEDIES = {
    "local-disk": "Move the storage of {vm} to a shared volume.",
    "local-dvd": "Eject the disc of {vm}.",
    "bound-device": "Shut {vm} down.",
    "protected-inner-switch": "Turn off Protected network for that adapter of {vm}.",
}
_NODE_REMEDIES = {
    "no-tpm-certificates": "Import the certificates on {node}",
    "no-virtual-san": "Create the virtual SAN on {node}",
    "networks-excluded": "Allow a network for live migration",
    "numa": "Allow NUMA spanning on {node}",
    "paused": "Resume {node}",
    "memory": "Free memory on {node}",
}
"""Remedies by problem code, the quickest first."""


def stay_for(cluster: Cluster, vm: VirtualMachine, code: StayCode) -> Stay:
    """Return the `Stay` for a code that doesn't depend on the other nodes."""
    reason, remedy = _REASON_AND_REMEDY[code]
    if code is StayCode.NOT_RUNNING and vm.state is VmState.PAUSED:
        remedy = "Resume it."
    return Stay(reason.format(owner=node_name(cluster, vm.owner), state=vm_state_words(cluster, vm)), remedy, code)


def refused_stay(cluster: Cluster, vm: VirtualMachine, obstacles: Obstacles) -> Stay:
    """Return the `Stay` of a VM that every other node refuses."""
    reason = ", and ".join(_clause(cluster, vm, code, nodes) for code, nodes in obstacles.items())
    items = tuple((code, tuple(nodes)) for code, nodes in obstacles.items())
    if remedy := _vm_remedy(cluster, vm, obstacles):
        return Stay(reason, remedy, StayCode.REFUSED, items)
    if obstacles.keys() == {"affinity"}:
        action = f"Migrate {vm.name} and ignore affinity rules"
        instead = "shut it down"
    else:
        action = _node_remedy(cluster, vm, obstacles)
        instead = f"shut {vm.name} down"
    return Stay(reason, f"{action}, or {instead}.", StayCode.REFUSED, items, f"{action}.")


def _clause(cluster: Cluster, vm: VirtualMachine, code: str, nodes: Sequence[NodeId]) -> str:
    names = node_names(cluster, nodes, MAX_NAMED)
    if len(nodes) == 2:
        names = " and ".join(node_name(cluster, node) for node in nodes)
    free = max(0, *(cluster.free_bytes_on(node) for node in nodes))
    singular, plural_form = _CLAUSES.get(code, _DEFAULT_CLAUSES)
    text = plural_form if len(nodes) > 1 else singular
    conflict = affinity_conflict(cluster, vm, nodes[0]) if code == "affinity" else None
    rule = "" if conflict is None else conflict.rule.name
    if not free:
        text = text.replace("up to ", "").replace("{free} of", "no")
    return text.format(nodes=names, free=format_bytes(free), needed=format_bytes(vm.memory_bytes), rule=rule)


def _vm_remedy(cluster: Cluster, vm: VirtualMachine, obstacles: Obstacles) -> str:
    """Return what to do to the VM itself, if that resolves the problem fastest."""
    if "processor-features" in obstacles or "processor-vendor" in obstacles:
        return _processor_remedy(cluster, vm, obstacles)
    if "local-file" in obstacles:
        return f"Move the {binding_files(vm)[0].use.value} of {vm.name} to shared storage."
    for code, change in _VM_REMEDIES.items():
        if code in obstacles:
            return change.format(vm=vm.name)
    if "vm-version" in obstacles and version_of(cluster, vm) < cluster.profile.vm_version:
        return f"Shut {vm.name} down, and update its configuration version."
    if obstacles.keys() == {"too-few-processors"}:
        return f"Shut {vm.name} down, and give it fewer virtual processors."
    return ""


def _node_remedy(cluster: Cluster, vm: VirtualMachine, obstacles: Obstacles) -> str:
    """Return what to do on another node so that it can host the VM."""
    if "no-switch" in obstacles:
        node = obstacles["no-switch"][0]
        switch = lacking_switches(cluster, vm, node)[0]
        return f"Add the virtual switch {switch} to {node_name(cluster, node)}"
    for code, remedy in _NODE_REMEDIES.items():
        if code in obstacles:
            return remedy.format(node=node_name(cluster, obstacles[code][0]))
    if "reserves" in obstacles:
        return (
            f"Lower the processor reserves of {vm.name} or of the VMs on {node_name(cluster, obstacles['reserves'][0])}"
        )
    return "Make another node available"


def _processor_remedy(cluster: Cluster, vm: VirtualMachine, obstacles: Obstacles) -> str:
    node = next(obstacles[code][0] for code in ("processor-features", "processor-vendor") if code in obstacles)
    text = f"Move it to {node_name(cluster, node)}, which restarts it"
    if "processor-features" in obstacles and not vm.processor_compatibility:
        return f"{text}, or shut it down and turn on processor compatibility."
    return f"{text}."
