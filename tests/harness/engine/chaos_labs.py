"""Small random clusters for chaos tests, with their invariants and a function that repairs everything."""

from random import Random

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import (
    AffinityKind,
    AffinityRule,
    AffinityRules,
    ResiliencyLevel,
    ResiliencySettings,
)
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import Controller, DiskKind, Lun, LunUse, VirtualDisk, VolumeState
from hvgui.cluster.records.storage_pool import Health, Resiliency
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import LoadCurve, MemorySettings
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VirtualMachine, VmState, memory_files
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.misconfigurations import Misconfiguration
from hvgui.cluster.rules.network import connectivity
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.rules.storage.pool_capacity import node_drives, why_not_on
from hvgui.cluster.rules.storage.pool_health import health, repair_progress
from hvgui.cluster.rules.storage.storage_access import is_unmonitored
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.building.cluster_builder import with_pool
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.failover.resiliency import ClearQuarantine
from hvgui.requests.failover_rules.placement import moving_group, place
from hvgui.requests.failover_rules.refusals import refusal_of
from hvgui.requests.network.cluster_networks import HealNetwork, RestoreLink, SetHeartbeatLoss, SetNetworkRole
from hvgui.requests.nodes.failures import PowerOnNode, SetNodeRight
from hvgui.requests.nodes.maintenance import CancelMaintenance
from hvgui.requests.nodes.membership import AddNode, StartClusterService
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.random_failures import StopChaos
from hvgui.requests.storage.pool import DisableStorageMaintenance, ReplaceDrive, RestoreDrive
from hvgui.requests.storage.sans import PresentLun, RestoreLun, RestorePath, RestoreSan, SetSanLatency
from hvgui.requests.vms.lifecycle import ResumeVm
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.engine.pool_labs import should_be_online

AFTERMATH_SECONDS = 3_600
"""The time that nodes need after a repair to boot, form the cluster and start all VMs."""
MAX_RETRIES = 8
"""Hours until every failed group has been retried with its failure count reset."""
SAN = SanId(0)


def chaos_record(seed: int) -> ClusterRecord:
    """Return a random cluster of two to five nodes and four to ten VMs.

    The VMs are stored on a shared volume, on LUNs for one or two VMs, or on a local disk. They have all kinds of
    policies, and Dynamic Memory if the platform supports it.
    """
    random = Random(seed)
    nodes = random.randint(2, 5)
    record = lab_record(nodes=nodes, profile=PROFILES[random.choice(["2008 R2 SP1", "2012 R2", "2022"])])
    luns = [Lun(LunId(1), "Witness", SAN, GIB, LunUse.WITNESS, NodeId(random.randrange(nodes)))]
    luns += [Lun(LunId(2 + n), f"OWN{n}", SAN, 200 * GIB, LunUse.VM, NodeId(0)) for n in range(2)]
    vms = tuple(_vm(random, number, nodes) for number in range(random.randint(4, 10)))
    vms = tuple(_random_memory(random, vm) for vm in vms)
    # VMs that share a LUN run on its owner node.
    owners = {lun.id: NodeId(0) for lun in luns if lun.use is LunUse.VM}
    vms = tuple(replace(vm, owner=owners.get(vm.disks[0].lun or LunId(0), vm.owner)) for vm in vms)
    luns = [replace(lun, owner=owners.get(lun.id, lun.owner)) for lun in luns]
    record = _with_2016_features(replace(record, vms=_turn_off_excess(vms, nodes), luns=(*record.luns, *luns)), seed)
    return _with_files(_uneven(record, Random(f"uneven {seed}")))


def pool_chaos_record(seed: int) -> ClusterRecord:
    """Return such a cluster on 2022 with Storage Spaces Direct: few small drives, and any resiliency for each LUN."""
    record, random = replace(chaos_record(seed), profile=PROFILES["2022"]), Random(f"pool {seed}")
    count, cache = random.randint(3, 4), random.choice([0, 0, 2])
    size = 2 * sum(lun.size_bytes for lun in record.luns) * 4 // count // len(record.nodes)
    drives = [
        one for node in record.nodes for one in node_drives(node.id, count, size, cache_count=cache, cache_bytes=size)
    ]
    possible = [one for one in Resiliency if not why_not_on(record.profile, [("", "")] * len(record.nodes), one)]
    record = replace(record, volumes=tuple(replace(volume, share="") for volume in record.volumes))
    return with_pool(record, drives, {lun.id: random.choice(possible) for lun in record.luns})


def _uneven(record: ClusterRecord, random: Random) -> ClusterRecord:
    """Give some clusters a second volume, and a node that is too small for some of the other nodes' VMs."""
    if random.random() < 0.3:
        lun = Lun(LunId(len(record.luns)), "LUN-Volume2", SAN, 200 * GIB, LunUse.SHARED_VOLUME, NodeId(0))
        volume = replace(record.volumes[0], id=VolumeId(1), name="Volume2", lun=lun.id, size_bytes=200 * GIB)
        record = replace(record, luns=(*record.luns, lun), volumes=(*record.volumes, replace(volume, share="")))
    if random.random() < 0.7:
        return record
    small = replace(record.nodes[-1], processor=replace(record.nodes[-1].processor, sockets=1, cores_per_socket=1))
    vms = (replace(vm, vcpus=4 if vm.owner != small.id and random.random() < 0.3 else 1) for vm in record.vms)
    return replace(record, nodes=(*record.nodes[:-1], small), vms=tuple(vms))


def _with_files(record: ClusterRecord) -> ClusterRecord:
    """Add the disks and memory files of the VMs to the used space of their volumes."""
    used = memory_files(record.profile, record.vms)
    for disk in {disk.key: disk for vm in record.vms for disk in vm.disks}.values():
        if disk.volume is not None:
            used[disk.volume] += disk.file_bytes
    return replace(record, volumes=tuple(replace(one, used_bytes=used[one.id]) for one in record.volumes))


def _with_2016_features(record: ClusterRecord, seed: int) -> ClusterRecord:
    """Add features of 2016: sites for all clusters, and a file share or short isolation periods for some."""
    if not record.profile.failures.isolates:
        return record
    random = Random(f"today {seed}")
    nodes = tuple(replace(node, site=random.choice(["", "North", "South"])) for node in record.nodes)
    voters = Random(f"votes {seed}")
    nodes = tuple(replace(node, may_vote=node.id == 0 or voters.random() < 0.85) for node in nodes)
    share = "\\\\SOFS1\\VMs" if random.random() < 0.3 else ""
    level = Random(f"level {seed}").choice(
        [ResiliencyLevel.ALWAYS, ResiliencyLevel.ALWAYS, ResiliencyLevel.SPECIAL_HEARTBEAT]
    )
    settings = ResiliencySettings(level, random.choice([240.0, 20.0]))
    volumes = tuple(replace(volume, share=share) for volume in record.volumes)
    rules = _rules(random, record) if random.random() < 0.5 else AffinityRules()
    site = Random(f"storage {seed}").choice(["", "", "North", "South"])
    sans = tuple(replace(san, site=site) for san in record.sans)
    vms = _sharing(record.vms) if Random(f"shared disk {seed}").random() < 0.3 else record.vms
    return replace(record, nodes=nodes, sans=sans, volumes=volumes, resiliency=settings, affinity=rules, vms=vms)


def _sharing(vms: tuple[VirtualMachine, ...]) -> tuple[VirtualMachine, ...]:
    """The first two clustered VMs share a disk on the volume, wherever their own disks are."""
    disk = replace(
        guest(0).disks[0],
        name="shared.vhdx",
        path="C:\\ClusterStorage\\Volume1\\shared.vhdx",
        controller=Controller.SCSI,
        volume=VolumeId(0),
        lun=None,
        shared=True,
    )
    members = [vm.id for vm in vms if vm.highly_available][:2]
    return tuple(replace(vm, disks=(*vm.disks, disk)) if vm.id in members else vm for vm in vms)


def _rules(random: Random, record: ClusterRecord) -> AffinityRules:
    """Add up to two rules, and sometimes enforced classes. VMs may violate them from the start."""
    clustered = [vm.id for vm in record.vms if vm.highly_available]
    kinds = random.sample(list(AffinityKind), random.randint(0, 2)) if len(clustered) > 2 else []
    rules = (AffinityRule(kind.value, kind, tuple(random.sample(clustered, 2))) for kind in kinds)
    return AffinityRules(tuple(rules), enforces_classes=random.random() < 0.5)


def _vm(random: Random, number: int, nodes: int) -> VirtualMachine:
    everybody = [NodeId(node) for node in range(nodes)]
    owner = random.choice(everybody)
    state = random.choice([VmState.RUNNING] * 5 + [VmState.OFF, VmState.SAVED])
    vm = guest(number, owner, random.choice([2, 4, 8, 14, 20]), state=state)
    possible = {NodeId(0), owner, *random.sample(everybody, random.randint(1, nodes))}
    return replace(
        vm,
        disks=(_disk(random, number, owner),),
        priority=random.choice([Priority.HIGH, Priority.MEDIUM, Priority.MEDIUM, Priority.LOW, Priority.NO_AUTO_START]),
        preferred_owners=tuple(random.sample(everybody, random.randint(0, nodes))),
        possible_owners=tuple(sorted(possible)) if random.random() < 0.3 else None,
        anti_affinity=random.choice([(), (), ("dc",)]),
        start_delay_seconds=random.choice([0.0, 0.0, 20.0]),
        failover=FailoverPolicy(
            random.choice([None, 1_000]), 1.0, random.choice([Failback.PREVENT, Failback.IMMEDIATELY])
        ),
        highly_available=random.random() < 0.85,
        saved_bytes=vm.memory.settings.startup_bytes if state is VmState.SAVED else 0,
    )


def _random_memory(random: Random, vm: VirtualMachine) -> VirtualMachine:
    """Give half of the VMs Dynamic Memory, with a demand that may be far from their startup memory."""
    startup = vm.memory.settings.startup_bytes
    settings = MemorySettings(startup, startup // random.choice([2, 4]), startup * 2, dynamic=random.random() < 0.5)
    load = replace(vm.load, memory=LoadCurve(level=random.choice([0.3, 0.8, 1.5])))
    return replace(vm, memory=replace(vm.memory, settings=settings), load=load) if settings.dynamic else vm


def _disk(random: Random, number: int, owner: NodeId) -> VirtualDisk:
    disk = guest(number).disks[0]
    place = random.random()
    if place < 0.6:
        return disk
    if place < 0.8:
        return replace(disk, volume=None, lun=LunId(2 + number % 2))
    return replace(disk, volume=None, local_node=owner, kind=DiskKind.FIXED)


def _turn_off_excess(vms: tuple[VirtualMachine, ...], nodes: int) -> tuple[VirtualMachine, ...]:
    """Turn off the VMs that don't fit on their node."""
    free = dict.fromkeys(range(nodes), 30 * GIB)
    found = []
    for vm in vms:
        fits = vm.assigned_bytes <= free[vm.owner]
        found.append(vm if fits else replace(vm, state=VmState.OFF, assigned_bytes=0))
        free[vm.owner] -= found[-1].assigned_bytes
    return tuple(found)


def violations(world: World) -> list[str]:
    """Return the invariants that are violated."""
    cluster = world.cluster
    found = list(inconsistencies(cluster.record()))
    given = [node for node in cluster.nodes.values() if cluster.free_bytes_on(node.id) < 0]
    found += [f"{node.name} has assigned too much memory" for node in given]
    for vm in cluster.vms.values():
        if vm.state.holds_memory:
            found += _placement_violations(cluster, vm)
    alive = [node for node in cluster.nodes if connectivity.is_alive(cluster, node) and node not in world.silent_nodes]
    if alive and len(connectivity.sides(cluster, alive)) > 1:
        found.append(f"two partitions have quorum: {connectivity.sides(cluster, alive)}")
    said = {node.id: node.silent_since_ns for node in cluster.nodes.values() if node.silent_since_ns is not None}
    wrong = (one.lun for one in cluster.pool.volumes if cluster.luns[one.lun].up != should_be_online(cluster, one))
    found += [
        f"{cluster.luns[lun].name} is {'online' if cluster.luns[lun].up else 'offline'} against the rules"
        for lun in wrong
    ]
    if said != world.silent_nodes:
        found.append(f"heartbeats are missed since {world.silent_nodes}, and the nodes' records say {said}")
    return found


def _placement_violations(cluster: Cluster, vm: VirtualMachine) -> list[str]:
    """Return what is wrong with the placement of a VM."""
    node, found = cluster.nodes[vm.owner], []
    task = cluster.tasks.get(vm.task) if vm.task is not None else None
    # An isolated node keeps its VMs: those on shares run, and those on volumes are paused.
    keeps = node.isolated_since_ns is not None and node.has_power
    keeps = keeps and (vm.state is VmState.PAUSED_CRITICAL or is_unmonitored(cluster, vm))
    works = node.is_up or keeps if vm.highly_available else node.has_power
    if not works and task is None:
        found.append(f"{vm.name} is {vm.state.value} on {node.name}, which is {node.state.value}")
    if vm.highly_available and vm.possible_owners is not None and vm.owner not in vm.possible_owners:
        found.append(f"{vm.name} runs on {node.name}, which may not own it")
    if vm.vcpus > cluster.logical_processors_of(vm.owner):
        found.append(f"{vm.name} runs on {node.name}, which has too few processors")
    if task is not None and task.kind is TaskKind.FAILOVER and vm.owner != task.target:
        found.append(f"{vm.name} runs on {node.name} and fails over to another node")
    return found


def repair_everything(world: World, sink: Recorder) -> None:
    """Repair everything and resume all nodes, as an administrator would."""
    cluster = world.cluster
    asked: list[Request] = [StopChaos(), SetLoadWatch(LoadWatch()), CancelMaintenance(), HealNetwork()]
    asked.append(RestoreWitnessShare())
    asked += [SetHeartbeatLoss(network, 0.0) for network in cluster.networks]
    asked += [SetNetworkRole(network, NetworkRole.CLUSTER_AND_CLIENT) for network in cluster.networks]
    asked += [PresentLun(lun) for lun in cluster.luns]
    asked += [SetNodeRight(node, wrong) for node in cluster.nodes for wrong in Misconfiguration]
    asked += [SetHeartbeatLoss(link.network, 0.0, link.node) for link in cluster.links.values() if link.heartbeat_loss]
    asked += [RestoreLink(*key) for key in cluster.links]
    asked += [RestoreSan(san) for san in cluster.sans]
    asked += [SetSanLatency(san, 0.0005) for san in cluster.sans]
    asked += [RestoreLun(lun) for lun in cluster.luns]
    asked += [RestorePath(*key) for key in cluster.paths]
    asked += [kind(*drive.key) for kind in (ReplaceDrive, RestoreDrive) for drive in cluster.pool.drives]
    asked += [DisableStorageMaintenance(node) for node in cluster.pool.in_maintenance]
    for node in cluster.nodes:
        asked += [ClearQuarantine(node), PowerOnNode(node), StartClusterService(node)]
    asked += [ResumeVm(vm.id) for vm in cluster.vms.values() if vm.lacks_room]
    _ask_all(world, sink, asked)
    mended_ns = world.now_ns
    while world.shutdowns and world.now_ns < mended_ns + 4 * AFTERMATH_SECONDS * NANOSECONDS:
        advance_to(world, world.now_ns + 60 * NANOSECONDS, sink)
    # A node that hangs crashes and restarts. A node that is draining finishes that first.
    advance_to(world, world.now_ns + 600 * NANOSECONDS, sink)
    again: list[Request] = [HealNetwork()]
    for node in cluster.nodes:
        again += [ClearQuarantine(node), PowerOnNode(node), StartClusterService(node), AddNode(node), ResumeNode(node)]
    _ask_all(world, sink, again)


def _ask_all(world: World, sink: Recorder, requests: list[Request]) -> None:
    for request in requests:
        if not blockers(request.check(world.cluster)):
            apply(world, request, sink)


def settle(world: World, sink: Recorder, seconds: int = AFTERMATH_SECONDS) -> list[str]:
    """Let time pass after a full repair, and return the remaining problems."""
    repair_everything(world, sink)
    advance_to(world, world.now_ns + seconds // 2 * NANOSECONDS, sink)
    # Nodes that were paused when they left are still paused when they return.
    _ask_all(world, sink, [ResumeNode(node) for node in world.cluster.nodes])
    advance_to(world, world.now_ns + seconds // 2 * NANOSECONDS, sink)
    if world.cluster.pool.is_repairing:
        # The estimate must hold, give or take a minute.
        advance_to(
            world, world.now_ns + round(repair_progress(world.cluster.pool).seconds_left + 60) * NANOSECONDS, sink
        )
    for _ in range(MAX_RETRIES):
        if any(vm.is_failed for vm in world.cluster.vms.values()):
            advance_to(world, world.now_ns + (AFTERMATH_SECONDS + 120) * NANOSECONDS, sink)
    if world.cluster.tasks:
        # Leave time for the last retries to finish.
        advance_to(world, world.now_ns + AFTERMATH_SECONDS * NANOSECONDS, sink)
    cluster = world.cluster
    found = [*violations(world), *_still_broken(cluster)]
    found += [f"{node.name} is {node.state.value}" for node in cluster.nodes.values() if node.state is not NodeState.UP]
    found += [f"LUN {lun} is {state.value}" for lun, state in health(cluster).items() if state is not Health.HEALTHY]
    if not quorum_status(cluster).active:
        found.append("there is no quorum")
    found += [f"{task.kind.value} of VM {task.vm} is still {task.phase.value}" for task in cluster.tasks.values()]
    found += [f"{one.request} of {one.subject} is still in progress" for one in cluster.operations.running]
    found += [f"heartbeats of node {node} are missed" for node in world.silent_nodes]
    found += [_not_running(cluster, vm) for vm in cluster.vms.values()]
    return [one for one in found if one]


def _still_broken(cluster: Cluster) -> list[str]:
    """Return what the repair didn't fix. If there is anything, it's unknown which VMs should be running."""
    broken = [f"link {link.node} to {link.network}" for link in cluster.links.values() if not link.up]
    broken += [one.name for one in (*cluster.sans.values(), *cluster.luns.values()) if not one.up]
    broken += [f"path {path.node} to {path.san}" for path in cluster.paths.values() if not path.up]
    broken += [network.name for network in cluster.networks.values() if network.partition or network.heartbeat_loss]
    broken += [
        volume.name
        for volume in cluster.volumes.values()
        if volume.state is not VolumeState.DIRECT
        or volume.going is not None
        or volume.size_bytes - volume.used_bytes < CRITICAL_FREE_BYTES
    ]
    return [f"{name} is still broken" for name in broken]


def _not_running(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a message if the VM should be running and a node could host it, or an empty text."""
    if vm.state is VmState.PAUSED_CRITICAL:
        return f"{vm.name} is paused although its disks are available"
    if any(disk.away for disk in vm.disks):
        return f"{vm.name} is still without its shared disk"
    if vm.is_failed:
        return f"{vm.name} is still failed"
    if not vm.is_awaited:
        return ""
    node = place(cluster, moving_group(cluster, vm)).node
    return "" if node is None else f"{vm.name} is down but could run on {cluster.nodes[node].name}: {vm.pending!r}"


def needs_power(world: World) -> list[str]:
    """Return the VMs that only a node turned off by power optimization could host."""
    cluster = world.cluster
    if not quorum_status(cluster).active:
        return []
    off = [node.id for node in cluster.nodes.values() if node.saves_power]
    fork = cluster.fork()
    for node in (*off, *world.booting_nodes):
        fork.put(replace(fork.nodes[node], state=NodeState.UP, saving_since_ns=None))
    left = {node: fork.free_bytes_on(node) for node in world.booting_nodes}
    found = []
    for vm_id in sorted(world.failed_vms, key=lambda one: -cluster.vms[one].memory_bytes):
        vm = cluster.vms[vm_id]
        if not vm.pending or vm.is_failed or vm.task is not None or not vm.highly_available:
            continue
        group = moving_group(cluster, vm)
        booting = [one for one in left if left[one] >= vm.memory_bytes and not refusal_of(fork, group, one)]
        if booting:
            left[booting[0]] -= vm.memory_bytes
            continue
        able = [cluster.nodes[node].name for node in off if not refusal_of(fork, group, node)]
        found += [f"{vm.name} waits, and {name} is off for power optimization: {vm.pending}" for name in able]
    return found
