"""The effects of requests, such as starting a VM or draining a node, which findings of Health can endanger.

The catalogue in `health` names the actions that each check endangers, and `Request.effects` those of a request.
The table in `requests/findings/blind_spots.py` says for each action what can't be seen.
"""

import enum
from collections.abc import Collection, Iterable, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import (
    VirtualMachine,
    VmState,
    configuration_file,
    reserves_memory_file,
)
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, VmId, VolumeId


class RequestAction(enum.IntEnum):
    """Something that a request does, and that a finding or a blind spot can endanger.

    Each says which objects its `Effect` has.
    """

    START = enum.auto()
    """VMs start on a node. A stop counts too, because whoever stops a VM expects to get it back."""
    SAVE = enum.auto()
    """The memory of VMs is written to their storage."""
    MOVE_AWAY = enum.auto()
    """VMs leave these nodes, in any way."""
    MOVE_TO = enum.auto()
    """VMs arrive on one of these nodes, in any way."""
    LIVE_MIGRATE = enum.auto()
    """VMs live migrate between these nodes."""
    LIVE_MIGRATE_TO = enum.auto()
    """VMs live migrate to one of these nodes."""
    CHECKPOINT = enum.auto()
    REWRITE = enum.auto()
    """A node merges, moves, expands or discards the disk files of VMs."""
    COPY = enum.auto()
    WRITE = enum.auto()
    """A node creates or enlarges files on these volumes, or at these paths of its own."""
    DRAIN = enum.auto()
    TAKE_OUT = enum.auto()
    """The cluster has to do without the votes or the drives of these nodes."""
    RESTART_NODE = enum.auto()
    """These nodes shut down, and are expected to come back."""
    CONFIGURE = enum.auto()
    """Hyper-V on these nodes changes the settings of VMs, or pauses or resumes them."""
    CREATE = enum.auto()
    """Hyper-V on this node creates or imports a VM."""
    SHUT_DOWN = enum.auto()
    """The guests of VMs are asked to shut down, and aren't forced to."""
    ATTACH = enum.auto()
    """A VM gets disks."""
    ATTACH_FILES = enum.auto()
    """Some of those disks are files, and not pass-through disks."""
    EXPAND = enum.auto()
    """A disk of a VM gets larger."""
    CHANGE_MEMORY = enum.auto()
    """A VM gets the effect's `memory`."""
    EXTEND_LUN = enum.auto()
    """The effect's `lun` gets larger."""
    OPEN_ISO_ON_SHARE = enum.auto()
    """This node opens an ISO file on a file share."""


class VmSource(enum.Flag):
    """What a VM that is created is made from."""

    NOTHING = 0
    FILES = enum.auto()
    """The files of a VM, which Hyper-V imports."""
    OUTSIDE = enum.auto()
    """The files of an export that no VM of this cluster has made."""
    FOREIGN = enum.auto()
    """Another hypervisor has made them."""
    DUPLICATE = enum.auto()
    """The new VM gets another ID, so that its original can exist beside it."""


class Effect(msgspec.Struct, frozen=True, gc=False):
    """One action of a request, with its objects."""

    action: RequestAction
    vms: Sequence[VirtualMachine] = ()
    nodes: Collection[NodeId] = ()
    volumes: Collection[VolumeId] = ()
    local_paths: Collection[str] = ()
    network: NetworkId | None = None
    """The network that was selected for a live migration. None: the cluster chooses."""
    memory: MemorySettings | None = None
    luns: Collection[LunId] = ()
    """The LUNs that the request extends, or the dedicated ones that it writes to."""
    source: VmSource = VmSource.NOTHING
    is_merge: bool = False
    """Whether the files that are rewritten are those of deleted checkpoints."""

    def uses_volume(self, volume: VolumeId, cluster: Cluster) -> bool:
        """Return whether the effect names a volume, or has a VM that needs a file there."""
        files = (file for vm in self.vms for file in needed_files(cluster, vm))
        return volume in self.volumes or any(file.volume == volume for file in files)


def starting(vm: VirtualMachine, node: NodeId) -> Effect:
    """Return the effect of starting or stopping a VM on a node."""
    return Effect(RequestAction.START, (vm,), (node,))


def configuring(vm: VirtualMachine) -> Effect:
    """Return the effect of changing the settings of a VM."""
    return Effect(RequestAction.CONFIGURE, (vm,), (vm.owner,))


def copying(vm: VirtualMachine) -> Effect:
    """Return the effect of exporting or copying the files of a VM."""
    return Effect(RequestAction.COPY, (vm,), (vm.owner,))


def creating(vm: VirtualMachine, source: VmSource = VmSource.NOTHING) -> Effect:
    """Return the effect of creating or importing a planned VM. Its record may have the ID of another VM."""
    return Effect(RequestAction.CREATE, (replace(vm, id=VmId(-1)),), (vm.owner,), source=source)


def changing_memory(vm: VirtualMachine, settings: MemorySettings) -> Effect:
    """Return the effect of giving a VM other memory settings, in the state that it has meanwhile."""
    return Effect(RequestAction.CHANGE_MEMORY, (vm,), (vm.owner,), memory=settings)


def shutting_down(vms: Sequence[VirtualMachine]) -> list[Effect]:
    """Return the effects of asking the guests of those VMs that run to shut down."""
    running = [vm for vm in vms if vm.is_running]
    if not running:
        return []
    return [Effect(RequestAction.SHUT_DOWN, running, {vm.owner for vm in running})]


def restarting_with_memory(vm: VirtualMachine, settings: MemorySettings) -> list[Effect]:
    """Return the effects of shutting a VM down, changing its memory, and starting it again."""
    # It isn't running for the change, and still counts with its memory.
    stopped = replace(vm, state=VmState.OFF)
    return [*shutting_down((vm,)), changing_memory(stopped, settings), starting(vm, vm.owner)]


def stopping(vms: Sequence[VirtualMachine]) -> list[Effect]:
    """Return the effects of stopping VMs, which later start where they were."""
    if not vms:
        return []
    return [Effect(RequestAction.START, vms, {vm.owner for vm in vms})]


def saving(cluster: Cluster, vm: VirtualMachine) -> list[Effect]:
    """Return the effects of saving a VM. That takes no new space if it has reserved a file for its memory."""
    effects = [Effect(RequestAction.SAVE, (vm,), (vm.owner,))]
    if not reserves_memory_file(cluster.profile, vm):
        file = configuration_file(vm)
        effects.append(writing(vm.owner, () if file is None else (file,)))
    return effects


def starting_new(vm: VirtualMachine) -> Effect:
    """Return the effect of the first start of a planned VM. Its record may have the ID of another VM."""
    return starting(replace(vm, id=VmId(-1)), vm.owner)


def writing(node: NodeId, files: Sequence[VirtualDisk]) -> Effect:
    """Return the effect of writing these files, or others beside them."""
    volumes = dict.fromkeys(file.volume for file in files if file.volume is not None)
    local_paths = tuple(file.path for file in files if file.local_node == node)
    luns = dict.fromkeys(file.lun for file in files if file.lun is not None)
    return Effect(RequestAction.WRITE, (), (node,), tuple(volumes), local_paths, luns=tuple(luns))


def writing_disks(vm: VirtualMachine) -> Effect:
    """Return the effect of writing where a VM has its disks."""
    return writing(vm.owner, vm.disks)


def moving(
    vms: Sequence[VirtualMachine],
    sources: Collection[NodeId],
    targets: Collection[NodeId],
    *,
    is_live: bool,
    network: NetworkId | None = None,
) -> list[Effect]:
    """Return the effects of moving VMs from some nodes to any of some others."""
    if not vms:
        return []
    effects = [Effect(RequestAction.MOVE_AWAY, vms, sources), Effect(RequestAction.MOVE_TO, vms, targets)]
    if is_live:
        effects.append(Effect(RequestAction.LIVE_MIGRATE, vms, (*sources, *targets), network=network))
        effects.append(Effect(RequestAction.LIVE_MIGRATE_TO, vms, targets))
    return effects


def draining(cluster: Cluster, nodes: Collection[NodeId], *, is_live: bool = True) -> list[Effect]:
    """Return the effects of emptying nodes, one after the other."""
    moves = moving(leaving_vms(cluster, nodes), nodes, drain_targets(cluster, nodes), is_live=is_live)
    if stuck := _not_stopped_yet(cluster, nodes):
        moves = [*moves, Effect(RequestAction.MOVE_AWAY, stuck, nodes)]
    return [Effect(RequestAction.DRAIN, (), nodes), *moves]


def _not_stopped_yet(cluster: Cluster, nodes: Collection[NodeId]) -> list[VirtualMachine]:
    """Return the clustered VMs that are saved or off in the lab, although they were read on their way there."""
    in_transition = (cluster.vms.get(vm) for vm in sorted(vms_with(cluster, BadState.VM_IN_TRANSITION)))
    on_nodes = (vm for vm in in_transition if vm is not None and vm.owner in nodes)
    return [vm for vm in on_nodes if vm.highly_available and not vm.state.holds_memory]


def drain_targets(cluster: Cluster, nodes: Collection[NodeId]) -> list[NodeId]:
    """Return where the real cluster may put the VMs of nodes. Of several nodes, each can take those of another."""
    if len(nodes) == 1:
        return [node.id for node in cluster.open_nodes if node.id not in nodes]
    return [node.id for node in cluster.nodes.values() if node.takes_vms or node.id in nodes]


def restarting_nodes(cluster: Cluster, nodes: Collection[NodeId]) -> list[Effect]:
    """Return the effects of shutting down nodes once they're drained. The VMs that aren't clustered stop."""
    effects = [Effect(RequestAction.RESTART_NODE, (), nodes)]
    for node in nodes:
        staying = [vm for vm in _running_on(cluster, (node,)) if not vm.highly_available]
        if staying:
            effects.append(Effect(RequestAction.START, staying, (node,)))
    return effects


def failing_over(cluster: Cluster, nodes: Collection[NodeId]) -> list[Effect]:
    """Return the effects of losing nodes at once. Their clustered VMs may start on any of the others."""
    vms = leaving_vms(cluster, nodes)
    if not vms:
        return []
    targets = [node.id for node in cluster.open_nodes if node.id not in nodes]
    return [Effect(RequestAction.START, vms, targets)]


def restarting_on(vms: Sequence[VirtualMachine], targets: Collection[NodeId]) -> list[Effect]:
    """Return the effects of a failover that starts VMs on any of some nodes."""
    effects = [Effect(RequestAction.START, vms, targets)]
    if arriving := [vm for vm in vms if vm.owner not in targets]:
        effects.append(Effect(RequestAction.MOVE_TO, arriving, targets))
    return effects


def maintaining(cluster: Cluster, nodes: Collection[NodeId], *, restarts: bool = True) -> list[Effect]:
    """Return the effects of a patch night."""
    effects = draining(cluster, nodes)
    if restarts:
        effects.append(Effect(RequestAction.TAKE_OUT, (), nodes))
        effects += restarting_nodes(cluster, nodes)
    return effects


def leaving_vms(cluster: Cluster, nodes: Iterable[NodeId]) -> list[VirtualMachine]:
    """Return the running VMs that drains of these nodes have to move."""
    return [vm for vm in _running_on(cluster, nodes) if vm.highly_available]


def _running_on(cluster: Cluster, nodes: Iterable[NodeId]) -> list[VirtualMachine]:
    vms = (cluster.vms[vm] for node in nodes for vm in cluster.vms_on(node))
    return [vm for vm in vms if vm.state.holds_memory]
