"""What a step of the tour needs of the lab, and how to get there from whatever the user has done.

A need looks at the cluster and returns the next obstacle, or None once it is met. It is asked again after each remedy.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count
from uuid import NAMESPACE_OID, uuid5

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.storage import Controller, DiskKind, Lun, LunUse, VirtualDisk
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.values.units import GIB, MIB, format_link_speed
from hvgui.gui.shell.tour.remedies import Action, Remedy
from hvgui.gui.style.translate import tr
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.checks.disks.disk_plan import ExistingDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.failover_rules.limits import has_no_failover_left
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.network.cluster_networks import RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.nodes.membership import StartClusterService
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.storage.correct_speed_and_space import CorrectSanSpeed
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.shared_volumes import AddSharedVolume, CreateLun, EnableSharedVolumes
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.lifecycle import ResumeVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.settings import InstallIntegrationServices

_NEW_LUN_BYTES = 300 * GIB
_BUSY_SHARE = 0.9
_BUSY_IOPS = 4_500.0
_FAST_SAN_IOPS = 8_000.0
"""Enough for a busy LINUX01 beside all other VMs. The sample's SAN is hardly faster than emulated devices."""
_SMALL_MEMORY_BYTES = 512 * MIB
_SMALL_DISK_BYTES = 40 * GIB
_INSTALLED_BYTES = 30 * GIB
"""Enough for the name of the VM to fit into its part of the volume's bar."""
_MEAN_DEMAND_BYTES = 2.7 * GIB
_DEMAND_SWING_BYTES = 2.0 * GIB
_WAVE_STEPS = 80
_WAVE_STEP_SECONDS = 3.0
"""A node follows a demand at once if that stays the same for a moment. A smooth one would be averaged, and lag."""
_SAMPLE_VMS = frozenset({"FS01", "WEB01", "TEST01", "LINUX01", "APP01", "APP02", "BUILD01"})


@dataclass(frozen=True)
class Obstacle:
    """Why a step can't be shown yet, and what helps."""

    sentence: str
    remedy: Remedy | None = None
    """What the button offers. None: only starting over helps."""
    requests: tuple[Request, ...] = ()
    """What the button asks for. Without any, it lets time pass."""


Need = Callable[[Cluster], Obstacle | None]


class MissingObjectError(LookupError):
    """An object of the sample was deleted or renamed. Its text is a sentence."""

    def __init__(self, name: str) -> None:
        super().__init__(tr("This chapter needs {name}, which was removed or renamed.", name=name))


def vm_named(cluster: Cluster, name: str) -> VirtualMachine:
    """Return a VM of the sample. Raises MissingObjectError."""
    vm = next((vm for vm in cluster.vms.values() if vm.name == name), None)
    if vm is None:
        raise MissingObjectError(name)
    return vm


def node_named(cluster: Cluster, name: str) -> Node:
    """Return a node of the sample. Raises MissingObjectError."""
    node = next((node for node in cluster.nodes.values() if node.name == name), None)
    if node is None:
        raise MissingObjectError(name)
    return node


def to_other_node(cluster: Cluster, name: str) -> LiveMigrate:
    """Return the live migration of a VM to the node that doesn't have it."""
    vm = vm_named(cluster, name)
    first = node_named(cluster, "NODE1")
    target = node_named(cluster, "NODE2") if vm.owner == first.id else first
    return LiveMigrate(vm.id, target.id, queue=True)


def wait(sentence: str) -> Obstacle:
    """Return an obstacle that only time removes."""
    return Obstacle(sentence, Remedy(Action.WAIT))


def together(*parts: Need) -> Need:
    """Need several things whose remedies can run at the same time."""

    def need(cluster: Cluster) -> Obstacle | None:
        obstacles = [obstacle for part in parts if (obstacle := part(cluster))]
        if not obstacles:
            return None
        requests = tuple(request for obstacle in obstacles for request in obstacle.requests)
        return Obstacle(obstacles[0].sentence, obstacles[0].remedy, requests)

    return need


def _busy(vm: VirtualMachine) -> Obstacle | None:
    is_changing = vm.state in (VmState.STARTING, VmState.STOPPING, VmState.SAVING, VmState.RESTORING)
    if is_changing or vm.task is not None:
        return wait(tr("{vm} is busy with a task.", vm=vm.name))
    return None


def _start(vm: VirtualMachine) -> Obstacle | None:
    if vm.state is VmState.RUNNING:
        return _busy(vm)
    request = ResumeVm(vm.id) if vm.state is VmState.PAUSED else StartVm(vm.id)
    sentence = tr("{vm} is {state}.", vm=vm.name, state=label(vm.state))
    return _busy(vm) or Obstacle(sentence, Remedy(Action.START_VM, vm.name), (request,))


def _shut_down(vm: VirtualMachine, sentence: str) -> Obstacle | None:
    if vm.state is VmState.OFF:
        return _busy(vm)
    if not vm.guest.integration_components:  # Hyper-V can't ask such a guest to shut down.
        return _start(vm) or Obstacle(sentence, Remedy(Action.TURN_OFF_VM, vm.name), (TurnOffVm(vm.id),))
    return _start(vm) or Obstacle(sentence, Remedy(Action.SHUT_DOWN_VM, vm.name), (ShutDownVm(vm.id),))


def _as_part_of(sentence: str, remedy: Remedy, step: Obstacle) -> Obstacle:
    """Return one step of a longer remedy under the name of the whole."""
    return Obstacle(sentence, remedy, step.requests)


# The cluster


def nodes_up(cluster: Cluster) -> Obstacle | None:
    """Need both nodes up and connected."""
    for link in cluster.links.values():
        if not link.up:
            sentence = tr("A network link of {node} is down.", node=cluster.nodes[link.node].name)
            return Obstacle(sentence, Remedy(Action.RESTORE_LINK), (RestoreLink(link.node, link.network),))
    nodes = [node_named(cluster, name) for name in ("NODE1", "NODE2")]
    for node in nodes:
        sentence = tr("{node} is {state}.", node=node.name, state=label(node.state))
        if node.state is NodeState.PAUSED:
            return Obstacle(sentence, Remedy(Action.RESUME_NODE, node.name), (ResumeNode(node.id),))
        if node.state is NodeState.DOWN and node.has_power:
            return Obstacle(sentence, Remedy(Action.START_SERVICE), (StartClusterService(node.id),))
        if node.state is NodeState.DOWN:
            return Obstacle(sentence, Remedy(Action.POWER_ON, node.name), (PowerOnNode(node.id),))
    late = next((node for node in nodes if not node.is_up), None)
    if late is None:
        return None
    return wait(tr("{node} is {state}.", node=late.name, state=label(late.state)))


def link_speed(bytes_per_second: float) -> Need:
    """Need the network that carries live migrations at this speed."""

    def need(cluster: Cluster) -> Obstacle | None:
        links = [link for link in cluster.links.values() if cluster.networks[link.network].name == "Cluster"]
        other = [link for link in links if link.bytes_per_second != bytes_per_second]
        if not other:
            return None
        return Obstacle(
            tr("The network Cluster runs at {speed}.", speed=format_link_speed(other[0].bytes_per_second)),
            Remedy(Action.SET_LINK_SPEED, format_link_speed(bytes_per_second)),
            tuple(SetLinkSpeed(link.node, link.network, bytes_per_second) for link in other),
        )

    return need


def empty(name: str) -> Need:
    """Need a node without running VMs. They are shut down, because the other node can't hold them all."""

    def need(cluster: Cluster) -> Obstacle | None:
        node = node_named(cluster, name)
        sentence = tr("Virtual machines are running on {node}.", node=name)
        vms = list(cluster.vms_owned_by(node.id))
        steps = [step for vm in vms if vm.state.holds_memory and (step := _shut_down(vm, sentence))]
        if not steps and not cluster.tasks_on(node.id):
            return None
        requests = tuple(request for step in steps for request in step.requests)
        return Obstacle(sentence, Remedy(Action.EMPTY_NODE), requests)

    return need


def processor_in(name: str, model: str, sockets: int | None = None) -> Need:
    """Need this model in a node, whose VMs are shut down to replace another. Without `sockets`, any number will do."""

    def need(cluster: Cluster) -> Obstacle | None:
        node = node_named(cluster, name)
        wanted = PROCESSOR_MODELS[model]
        if node.processor.model == wanted.name and sockets in (None, node.processor.sockets):
            return None
        sentence = tr(
            "{node} has an {model} now. Changing it shuts down its VMs.", node=name, model=node.processor.model
        )
        change = Obstacle(sentence, requests=(ReplaceProcessors(node.id, model, sockets or node.processor.sockets),))
        return _as_part_of(sentence, Remedy(Action.INSTALL_PROCESSOR, wanted.name), empty(name)(cluster) or change)

    return need


def load_watch(wanted: LoadWatch) -> Need:
    """Need these settings of load balancing."""
    sentence = tr("Load balancing has other settings.")
    obstacle = Obstacle(sentence, Remedy(Action.CHANGE_BALANCING), (SetLoadWatch(wanted),))
    return lambda cluster: None if cluster.load_watch == wanted else obstacle


def balancing_on(cluster: Cluster) -> Obstacle | None:
    """Need recommendations that are implemented automatically."""
    return load_watch(replace(cluster.load_watch, mode=WatchMode.AUTOMATIC))(cluster)


def has_shared_volume(cluster: Cluster) -> Obstacle | None:
    """Need Cluster Shared Volumes with a volume."""
    if cluster.volumes:
        return None
    if not cluster.has_shared_volumes:
        sentence = tr("Cluster Shared Volumes aren't enabled yet.")
        return Obstacle(sentence, Remedy(Action.ENABLE_VOLUMES), (EnableSharedVolumes(),))
    lun = _unused_lun(cluster)
    if lun is None:
        return free_lun(cluster)
    sentence = tr("Cluster Shared Volumes have no storage yet.")
    return Obstacle(sentence, Remedy(Action.ADD_LUN), (AddSharedVolume(lun.id),))


def _unused_lun(cluster: Cluster) -> Lun | None:
    passed_through = {disk.lun for vm in cluster.vms.values() for disk in vm.disks}
    available = (lun for lun in cluster.luns.values() if lun.use is LunUse.AVAILABLE)
    return next((lun for lun in available if lun.id not in passed_through), None)


def free_lun(cluster: Cluster) -> Obstacle | None:
    """Need a LUN that nothing uses."""
    if _unused_lun(cluster) is not None:
        return None
    taken = {lun.name for lun in cluster.luns.values()}
    name = next(name for number in count(2) if (name := f"LUN Shared {number}") not in taken)
    request = CreateLun(next(iter(cluster.sans)), name, _NEW_LUN_BYTES)
    return Obstacle(tr("Every LUN is in use."), Remedy(Action.CREATE_LUN), (request,))


def fast_san(cluster: Cluster) -> Obstacle | None:
    """Need a SAN that doesn't limit the disk operations of a busy guest."""
    san = next(iter(cluster.sans.values()))
    if san.iops >= _FAST_SAN_IOPS:
        return None
    request = CorrectSanSpeed(san.id, san.bytes_per_second, _FAST_SAN_IOPS)
    return Obstacle(tr("{san} is too slow for this.", san=san.name), Remedy(Action.SPEED_UP_SAN), (request,))


# Virtual machines


def running(name: str) -> Need:
    """Need a VM running, without a task."""
    return lambda cluster: _start(vm_named(cluster, name))


def off(name: str) -> Need:
    """Need a VM turned off."""
    return lambda cluster: _shut_down(vm_named(cluster, name), tr("{vm} must be off for this.", vm=name))


def load(name: str, wanted: Load) -> Need:
    """Need a VM with this load."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        if vm.load in (wanted, wanted.in_place_of(vm.load)):
            return None
        return Obstacle(tr("{vm} has another load.", vm=name), Remedy(Action.CHANGE_VM), (SetLoad(vm.id, wanted),))

    return need


def hard_at_work(name: str) -> Need:
    """Need a VM whose processors are nearly all busy."""

    def need(cluster: Cluster) -> Obstacle | None:
        return load(name, replace(vm_named(cluster, name).load, cpu=LoadCurve(level=_BUSY_SHARE)))(cluster)

    return need


def at_minimum_memory(name: str, *, is_there: bool) -> Need:
    """Need the moment at which a VM with Dynamic Memory has its minimum, or more than that."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        if is_there == (vm.assigned_bytes <= vm.memory.settings.least_bytes):
            return None
        return wait(tr("The memory of {vm} doesn't rise and fall.", vm=name))

    return need


def maximum_memory(name: str, size_bytes: int) -> Need:
    """Need a VM with Dynamic Memory up to this size. In this release, changing that takes a restart."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        wanted = replace(vm.memory.settings, dynamic=True, maximum_bytes=size_bytes)
        if vm.memory.settings == wanted:
            return _start(vm)
        sentence = tr("{vm} has another maximum.", vm=name)
        return _start(vm) or Obstacle(sentence, Remedy(Action.CHANGE_VM), (RestartWithMemory(vm.id, wanted),))

    return need


def demand_in_waves(name: str, peak_share: float) -> Need:
    """Need a VM whose memory demand rises and falls. `peak_share` is the part of a wave at which it's highest."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        startup_bytes = vm.memory.settings.startup_bytes
        angles = (math.tau * (step / _WAVE_STEPS - peak_share) for step in range(_WAVE_STEPS))
        demands_bytes = (_MEAN_DEMAND_BYTES + _DEMAND_SWING_BYTES * math.cos(angle) for angle in angles)
        shares = tuple(round(demand_bytes / startup_bytes, 3) for demand_bytes in demands_bytes)
        level = _MEAN_DEMAND_BYTES / startup_bytes
        waves = LoadCurve(CurveKind.RECORDED, level, period_seconds=_WAVE_STEP_SECONDS, recorded=shares)
        return load(name, replace(vm.load, memory=waves))(cluster)

    return need


def on_shared_volume(name: str, node: str, workload: str) -> Need:
    """Need a small VM running on a node, with its disk on the newest shared volume. It's created if it's missing."""

    def need(cluster: Cluster) -> Obstacle | None:
        if any(vm.name == name for vm in cluster.vms.values()):
            return running_on(name, node)(cluster)
        if not cluster.volumes:
            return has_shared_volume(cluster)
        request = NewVm(
            name,
            str(uuid5(NAMESPACE_OID, f"{name} {len(cluster.vms)}")).upper(),
            node_named(cluster, node).id,
            memory_bytes=_SMALL_MEMORY_BYTES,
            network=next((network.id for network in cluster.networks.values() if network.name == "Client"), None),
            size_bytes=_SMALL_DISK_BYTES,
            volume=max(cluster.volumes),
            then_start=True,
            workload=workload,
            installed_bytes=_INSTALLED_BYTES,
        )
        return Obstacle(tr("{vm} doesn't exist yet.", vm=name), Remedy(Action.CREATE_VM, name), (request,))

    return need


def room_for(name: str) -> Need:
    """Need memory for a VM on the other node. VMs that the user has added are the first to make room."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        target = cluster.nodes[to_other_node(cluster, name).to]
        if cluster.free_bytes_on(target.id) >= vm.memory_bytes:
            return None
        residents = [cluster.vms[other] for other in cluster.vms_on(target.id) if cluster.vms[other].state.holds_memory]
        sentence = tr("{node} doesn't have enough free memory for {vm}.", node=target.name, vm=name)
        if not residents:
            return Obstacle(sentence)
        spare = max(
            residents, key=lambda other: (other.name not in _SAMPLE_VMS, other.name != "FS01", other.memory_bytes)
        )
        return _shut_down(spare, sentence)

    return need


def can_migrate(name: str) -> Need:
    """Need nothing else to prevent a live migration. This comes after the needs that have a remedy."""

    def need(cluster: Cluster) -> Obstacle | None:
        problems = blockers(to_other_node(cluster, name).check(cluster))
        return Obstacle(str(problems[0])) if problems else None

    return need


def running_on(name: str, node: str) -> Need:
    """Need a VM running on this node."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        target = node_named(cluster, node)
        if vm.owner == target.id:
            return _start(vm)
        sentence = tr("{vm} isn't on {node}.", vm=name, node=node)
        live = LiveMigrate(vm.id, target.id, queue=True)
        move = MoveVm(vm.id, target.id) if blockers(live.check(cluster)) else live
        return _busy(vm) or room_for(name)(cluster) or Obstacle(sentence, Remedy(Action.MOVE_VM), (move,))

    return need


def may_fail_over(name: str) -> Need:
    """Need a VM to have a failover left."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        if not has_no_failover_left(cluster, vm):
            return None
        policy = replace(vm.failover, most_failures=len(vm.failed_over_ns) + 1)
        request = SetFailoverPolicy(vm.id, policy, vm.anti_affinity, vm.start_delay_seconds, vm.priority)
        sentence = tr("{vm} has used up its failovers, so the cluster would leave it failed.", vm=name)
        return Obstacle(sentence, Remedy(Action.ALLOW_FAILOVER), (request,))

    return need


def has_video(cluster: Cluster) -> Obstacle | None:
    """Need the client that plays a video from FS01."""
    is_playing = vm_named(cluster, "FS01").clients.video is not None
    if is_playing:
        return None
    return Obstacle(tr("No client plays a video from FS01 anymore."))


def compatibility(name: str, *, is_on: bool) -> Need:
    """Need processor compatibility on or off. The VM is shut down to change it."""

    def need(cluster: Cluster) -> Obstacle | None:
        vm = vm_named(cluster, name)
        if vm.processor_compatibility == is_on:
            return None
        template = "Processor compatibility is off for {vm}." if is_on else "Processor compatibility is on for {vm}."
        sentence = tr(template, vm=name)
        change = Obstacle(sentence, requests=(SetProcessors(vm.id, vm.vcpus, vm.scheduling, compatibility=is_on),))
        remedy = Remedy(Action.TURN_ON_COMPATIBILITY if is_on else Action.TURN_OFF_COMPATIBILITY)
        return _as_part_of(sentence, remedy, _shut_down(vm, sentence) or change)

    return need


def uses_newer_instructions(cluster: Cluster) -> Obstacle | None:
    """Need WEB01 as the sample has it: started on NODE2 without processor compatibility."""
    vm = vm_named(cluster, "WEB01")
    node = node_named(cluster, "NODE2")
    step = compatibility(vm.name, is_on=False)(cluster)
    if step is None and vm.is_running and vm.seen_features == node.processor.features:
        return _busy(vm)
    if step is None and vm.owner != node.id:
        step = _shut_down(vm, "") or Obstacle("", requests=(MoveVm(vm.id, node.id),))
    sentence = tr("WEB01 must have been started on NODE2, without processor compatibility.")
    step = step or _start(vm) or Obstacle("", requests=(ShutDownVm(vm.id),))
    return _as_part_of(sentence, Remedy(Action.RESTART_ON_NEWER_NODE), step)


def more_disk_load(cluster: Cluster) -> SetLoad:
    """Return the request that lets LINUX01 ask for three times what emulated disks can do."""
    vm = vm_named(cluster, "LINUX01")
    return SetLoad(vm.id, replace(vm.load, disk_iops=LoadCurve(level=_BUSY_IOPS, noise=0.05)))


def linux_drivers(cluster: Cluster) -> Obstacle | None:
    """Need the integration services installed in LINUX01. They are only used after a restart."""
    vm = vm_named(cluster, "LINUX01")
    if vm.guest.integration_components or vm.guest.components_at_restart or not vm.is_running or _busy(vm):
        return _start(vm)
    request = InstallIntegrationServices(vm.id)
    return Obstacle(tr("LINUX01 uses emulated devices."), Remedy(Action.INSTALL_DRIVERS), (request,))


def linux_start(cluster: Cluster) -> StartVm:
    """Return the start of LINUX01, which boots with the drivers that were installed."""
    return StartVm(vm_named(cluster, "LINUX01").id)


# The disks of FS01


def data_disk(cluster: Cluster) -> VirtualDisk | None:
    """Return the data disk that FS01 has in the sample, if it is attached."""
    disks = vm_named(cluster, "FS01").disks
    return next((disk for disk in disks if disk.controller is Controller.SCSI and _is_data_disk(disk)), None)


def _is_data_disk(disk: VirtualDisk) -> bool:
    return disk.name.startswith("FS01-data.")


def data_disk_removed(cluster: Cluster) -> Obstacle | None:
    """Need the data disk of FS01 detached. Its file is kept."""
    vm = vm_named(cluster, "FS01")
    disk = data_disk(cluster)
    if disk is None:
        return None
    request = RemoveDisk(vm.id, disk.slot)
    return _busy(vm) or Obstacle(tr("The data disk is attached."), Remedy(Action.REMOVE_DATA_DISK), (request,))


def data_disk_attached(cluster: Cluster) -> Obstacle | None:
    """Need the data disk of FS01 attached."""
    vm = vm_named(cluster, "FS01")
    if data_disk(cluster) is not None:
        return None
    key = next((key for key, file in cluster.detached_disks.items() if _is_data_disk(file.disk)), None)
    if key is None:
        raise MissingObjectError(tr("the data disk of FS01"))
    request = AddDisks(vm.id, (ExistingDisk(key),))
    return _busy(vm) or Obstacle(tr("The data disk is detached."), Remedy(Action.ADD_DATA_DISK), (request,))


def no_physical_disk(cluster: Cluster) -> Obstacle | None:
    """Need FS01 without a pass-through disk, whose LUN changes its owner even with Cluster Shared Volumes."""
    vm = vm_named(cluster, "FS01")
    requests = tuple(RemoveDisk(vm.id, disk.slot) for disk in vm.disks if disk.kind is DiskKind.PHYSICAL)
    if not requests:
        return None
    sentence = tr("FS01 has a pass-through disk, whose LUN would have to move in either case.")
    return _busy(vm) or Obstacle(sentence, Remedy(Action.REMOVE_PHYSICAL_DISK), requests)
