"""Try it as a cluster: the VMs of a standalone host on two servers like it, built like a cluster sized for a table."""

from collections.abc import Iterator, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.snapshots import merged_bytes
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import UnreadMemory, VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, Profile
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.rules.knowledge.facts import fact_name, gap_of
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, format_bytes, format_link_speed
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing
from hvgui.exchange.tables.sizing_plan import SizingPlan
from hvgui.exchange.tables.sizing_result import Sizing
from hvgui.exchange.tables.table import ListedDisk, ListedHost, ListedInventory, ListedVm

_NODE_NAMES = ("NODE1", "NODE2")
"""Not the host's name, so that PowerShell that is copied from the lab can't reach the host."""
_SPARE_BYTES = 500 * GIB
"""What each volume has left for new disks and VMs."""
_FACTS_OF_HOST = (Topic.NODE_MEMORY, Topic.NODE_PROCESSORS)
_FACTS_OF_MEMORY = (Topic.VM_STATES, Topic.VM_MEMORY, Topic.DYNAMIC_MEMORY)
_FACTS_OF_VMS = (*_FACTS_OF_MEMORY, Topic.VM_PROCESSORS, Topic.DISK_SIZES, Topic.LOADS)
"""What the lab copies. If it wasn't read of the host, it isn't known in the lab either."""


class HostAsCluster(msgspec.Struct, frozen=True):
    """The cluster that is made of a host."""

    host: str
    record: ClusterRecord
    vms: dict[VmId, VmId]
    """The ID in the cluster for each VM of the host."""
    remarks: tuple[Remark, ...]
    """What is assumed, left out, unknown or too large."""


def host_as_cluster(host: Cluster) -> HostAsCluster:
    """Return a cluster of two nodes with the VMs of a standalone host. Raises ValueError if there can't be one."""
    node = next(iter(host.nodes.values()))
    if not host.vms:
        raise ValueError(f"{node.name} has no virtual machines to try.")
    vms = tuple(host.vms.values())
    servers = tuple(_listed_host(name, node) for name in _NODE_NAMES)
    listed = ListedInventory(node.name, tuple(_listed_vm(vm) for vm in vms), servers)
    # One volume can hold all disks when they're full, and the memory files of both nodes.
    volume_bytes = sum(vm.disk_bytes for vm in listed.vms) + len(servers) * node.memory_bytes + _SPARE_BYTES
    plan = SizingPlan(
        profile=_server_release(host.profile).name,
        with_off=True,
        with_templates=True,
        storage_bytes=len(servers) * volume_bytes,
        vcpus_per_core=0,
        host_reserve_bytes=_reserve_bytes(host, node),
    )
    record = build_sized_lab(listed, plan, _running_vms_first(listed, plan)).record
    ids = {vm.id: copy.id for vm, copy in zip(vms, record.vms, strict=True)}
    unread = tuple(_unread_facts(host, node, ids))
    record = _with_gaps(record, unread)
    remarks = (*_warnings(vms, record, unread), *_assumptions(host, node, record))
    return HostAsCluster(node.name, record, ids, remarks)


def _listed_host(name: str, node: Node) -> ListedHost:
    cpu = node.processor
    host = ListedHost(name, "", cpu.model, cpu.sockets, cpu.cores_per_socket, cpu.threads_per_core, node.memory_bytes)
    return replace(host, single_thread_cores=cpu.single_thread_cores)


def _listed_disk(vm: VirtualMachine, disk: VirtualDisk) -> ListedDisk:
    """Return a disk with its checkpoints merged into it."""
    frozen = (file for checkpoint in vm.snapshots for file in checkpoint.disks if file.slot == disk.slot)
    is_fixed = any(file.kind is DiskKind.FIXED for file in (disk, *frozen))
    return ListedDisk(disk.size_bytes, merged_bytes(vm.snapshots, disk), not is_fixed)


def _listed_vm(vm: VirtualMachine) -> ListedVm:
    """Return a VM without its ID, by which a command could find the real one."""
    disks = (_listed_disk(vm, disk) for disk in vm.disks)
    return ListedVm(
        vm.name,
        vm.vcpus,
        vm.assigned_bytes or vm.memory.settings.startup_bytes,
        tuple(disks),
        system="" if vm.guest.is_system_assumed else vm.guest.system,
        networks=tuple(adapter.name for adapter in vm.adapters),
        generation=vm.generation,
        is_on=vm.state.holds_memory,
        is_template=vm.is_template,
        guest_memory=vm.memory,
        load=with_usual_demand(vm).load,
    )


def _server_release(profile: Profile) -> Profile:
    """Return a server's own release, or the first that runs a desktop's VMs, or else the newest."""
    if not profile.is_desktop:
        return profile
    servers = list(PROFILES.values())
    return next((server for server in servers if server.vm_version >= profile.vm_version), servers[-1])


def _reserve_bytes(host: Cluster, node: Node) -> int:
    """Return what each node keeps for itself. A desktop's figure includes programs that a server doesn't run."""
    if host.profile.is_desktop:
        return min(node.root_reserve_bytes, default_host_reserve_bytes(node.memory_bytes))
    return node.root_reserve_bytes


def _running_vms_first(listed: ListedInventory, plan: SizingPlan) -> Sizing:
    """Return a sizing in which VMs that are off take no room. On a host too, they need not all fit."""
    sizing = calculate_sizing(listed, plan)
    owners: list[int | None] = [place % len(_NODE_NAMES) for place in range(len(listed.vms))]
    running = [place for place, vm in enumerate(listed.vms) if vm.runs]
    if running:
        placed = calculate_sizing(listed, replace(plan, with_off=False, with_templates=False))
        for place, owner in zip(running, placed.owners, strict=True):
            owners[place] = owner
    return replace(sizing, owners=tuple(owners))


def _unread_facts(host: Cluster, node: Node, ids: dict[VmId, VmId]) -> Iterator[FactGap]:
    """Yield the host's gaps in what the lab copies, for the lab's objects."""
    if gap := gap_of(host, Topic.VMS, node):
        yield FactGap(Topic.VMS, _lasting_cause(gap))
    for topic in _FACTS_OF_HOST:
        if gap := gap_of(host, topic, node):
            yield FactGap(topic, _lasting_cause(gap), nodes=(NodeId(0), NodeId(1)))
    for topic in _FACTS_OF_VMS:
        gaps = {ids[vm.id]: gap for vm in host.vms.values() if (gap := gap_of(host, topic, vm))}
        causes = {vm: _lasting_cause(gap) for vm, gap in gaps.items()}
        for cause in dict.fromkeys(causes.values()):
            yield FactGap(topic, cause, vms=tuple(vm for vm in causes if causes[vm] is cause))


def _lasting_cause(gap: FactGap) -> GapCause:
    """Return a gap's cause in a lab, where no later poll will answer."""
    return GapCause.FAILED if gap.cause in (GapCause.UNANSWERED, GapCause.PENDING) else gap.cause


def _with_gaps(record: ClusterRecord, unread: Sequence[FactGap]) -> ClusterRecord:
    """Record the gaps. A VM carries the one in its memory itself, so that its clones have it too."""
    guessed = {vm for gap in unread if gap.topic is Topic.VM_MEMORY for vm in gap.vms}
    vms = (replace(vm, unread_memory=UnreadMemory.INVENTORY) if vm.id in guessed else vm for vm in record.vms)
    others = (gap for gap in unread if gap.topic is not Topic.VM_MEMORY)
    return replace(record, vms=tuple(vms), gaps=replace(record.gaps, gaps=(*record.gaps.gaps, *others)))


def _warnings(vms: Sequence[VirtualMachine], record: ClusterRecord, unread: Sequence[FactGap]) -> Iterator[Remark]:
    room_bytes = record.nodes[0].memory_for_vms_bytes
    room = format_bytes(room_bytes)
    pairs = zip(vms, record.vms, strict=True)
    stopped = [vm.name for vm, copy in pairs if vm.state.holds_memory and not copy.is_running]
    if stopped:
        yield Remark(
            Rating.WARNING,
            f"No node can host {list_names(stopped)}, which will be off.",
            "no-node",
            list_names(stopped),
        )
    too_large = [vm.name for vm in record.vms if vm.memory_bytes > room_bytes and vm.name not in stopped]
    if too_large:
        yield Remark(
            Rating.WARNING,
            f"{list_names(too_large)} can't start, because a node has only {room} for VMs.",
            "node-too-small",
            list_names(too_large),
        )
    needed_bytes = sum(vm.memory_bytes for vm in record.vms if vm.can_run and vm.memory_bytes <= room_bytes)
    if needed_bytes > room_bytes:
        text = f"If the VMs all run, they need {format_bytes(needed_bytes)}. After a failure, one node has {room}."
        yield Remark(Rating.WARNING, text, "no-reserve", THE_CLUSTER)
    for gap in unread:
        names = list_names([record.vms[vm].name for vm in gap.vms]) or "the host"
        yield Remark(
            Rating.UNKNOWN,
            f"The lab has to guess what wasn't read: {fact_name(gap.topic)} of {names}.",
            "not-read",
            NO_SUBJECT,
        )


def _assumptions(host: Cluster, node: Node, record: ClusterRecord) -> Iterator[Remark]:
    server = record.nodes[0]
    memory = format_bytes(server.memory_bytes)
    reserve = format_bytes(server.root_reserve_bytes)
    speed = format_link_speed(record.links[-1].bytes_per_second)
    in_place = f" in place of {host.profile.product}" if host.profile.is_desktop else ""
    sentences = (
        f"Both nodes have the processor and the {memory} of {node.name}, and keep {reserve} for themselves. "
        f"They run {record.profile.product}{in_place}, in a domain.",
        f"A SAN with room to spare holds all disks and a witness. Three networks have {speed} each.",
        "The VMs keep their processors, memory settings, disk sizes and load. Each is highly available, "
        "with a few clients on one network.",
        "Checkpoints are merged. Saved states, DVD images, devices, virtual TPMs, replication and faults are left out. "
        "On a real cluster, some of them keep a VM from moving.",
    )
    return (Remark.note(sentence) for sentence in sentences)
