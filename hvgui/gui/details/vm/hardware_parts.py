"""What a VM's Summary says about each part of its hardware, and which command changes that part."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records import snapshots
from hvgui.cluster.records.gaps import OptionalSetting, RecordFact, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.rules.knowledge.assumed_figures import MEMORY_DEMAND, rests_on_stand_in
from hvgui.cluster.rules.knowledge.facts import Fact, source_of, unread_names
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.storage.base_images import images_of
from hvgui.cluster.rules.storage.storage_access import lost_folders
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.cluster.rules.vms.dynamic_memory import SHORTAGE_RATING, looks_short
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import names_of, priority_of
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.network import connections_of
from hvgui.gui.model.labels.states import part_of
from hvgui.gui.model.labels.storage import disk_size_text, place_text
from hvgui.gui.model.labels.vms import is_last_known
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import sampled
from hvgui.requests.core.problems import capitalized

_MAX_IMAGES = 3


class DiskLine(NamedTuple):
    """One disk, with how much of its size its file has reached."""

    name: str
    size: str
    filled_share: float | None = None
    """None: its file doesn't grow, or that isn't known."""


class HardwarePart(NamedTuple):
    """The texts of one part."""

    title: str
    detail: str = ""
    tone: Tone | None = None
    disks: tuple[DiskLine, ...] = ()


class PartKind(NamedTuple):
    """What stays the same for all VMs."""

    name: str
    icon: str
    link: str
    command: str
    """`command`, or `command#page`."""


PROCESSORS = PartKind("processors", "cpu", "Change...", "vm.settings#processor")
MEMORY = PartKind("memory", "gauge", "Dynamic Memory...", "vm.memory")
DISKS = PartKind("disks", Kind.DISK.icon, "Add disk...", "vm.add-disk")
NETWORK = PartKind("network", "network", "Change...", "vm.settings#adapters")
CHECKPOINTS = PartKind("checkpoints", "history", "Snapshot...", "vm.snapshot")
FAILOVER = PartKind("failover", "lifebuoy", "Change...", "vm.settings#failover")


def hardware_parts(view: ClusterView, vm: VirtualMachine) -> dict[PartKind, HardwarePart]:
    """Return the parts of a VM. That of a standalone host has no failover."""
    cluster = view.cluster
    parts = {
        PROCESSORS: _processors(cluster, vm),
        MEMORY: memory_part(view, vm),
        DISKS: _disks(cluster, vm),
        NETWORK: _network(view, vm),
        CHECKPOINTS: _checkpoints(view, vm),
    }
    if not cluster.is_standalone:
        parts[FAILOVER] = _failover(cluster, vm)
    return parts


def _if_known(text: str, unread_text: str, *, is_assumed: bool) -> str:
    """A lab works with a stand-in, and marks it. A followed cluster only shows what was read."""
    if is_assumed and not is_simulated():
        return unread_text
    return marked(text, is_assumed)


def _is_unread(cluster: Cluster, vm: VirtualMachine, fact: Fact) -> bool:
    return bool(unread_names(cluster, (fact,), vm))


def _processors(cluster: Cluster, vm: VirtualMachine) -> HardwarePart:
    is_assumed = rests_on_stand_in(cluster, vm, Input.VM_PROCESSORS)
    count = counted(vm.vcpus, "{count} virtual processor", "{count} virtual processors")
    details = [] if is_assumed else [tr("Generation {number}", number=vm.generation)]
    if vm.scheduling.limit_percent < 100:
        details.append(tr("limited to {percent} %", percent=vm.scheduling.limit_percent))
    if vm.processor_compatibility:
        details.append(tr("compatibility mode"))
    title = _if_known(count, tr("Processors weren't read"), is_assumed=is_assumed)
    return HardwarePart(title, capitalized(", ".join(details)))


def memory_part(view: ClusterView, vm: VirtualMachine) -> HardwarePart:
    """Return the part on memory, which changes with the measurements."""
    cluster = view.cluster
    settings = vm.memory.settings
    is_assumed = rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
    if vm.assigned_bytes and not is_last_known(cluster, vm):
        size = marked(format_bytes(vm.assigned_bytes), is_sample_assumed(cluster, vm, Input.VM_MEMORY))
        title = tr("{size} of memory", size=size)
    else:
        size = tr("{size} at startup", size=format_bytes(settings.startup_bytes))
        title = _if_known(size, tr("Memory wasn't read"), is_assumed=is_assumed)
    if is_assumed:
        return HardwarePart(title)
    detail = tr("Static")
    if settings.dynamic:
        least = format_bytes(settings.least_bytes)
        limits = tr("Dynamic, {least} to {most}", least=least, most=format_bytes(settings.most_bytes))
        detail = _if_known(limits, tr("Dynamic"), is_assumed=_is_unread(cluster, vm, OptionalSetting.MEMORY_LIMITS))
    demand_bytes = sampled(view, "vm_memory_demand_bytes", vm.id)
    is_short = bool(vm.assigned_bytes) and looks_short(vm, demand_bytes, vm.assigned_bytes)
    if is_short and not is_sample_assumed(cluster, vm, *MEMORY_DEMAND):
        return HardwarePart(title, tr("Short of memory. {settings}", settings=detail), SHORTAGE_RATING)
    return HardwarePart(title, detail)


def _disks(cluster: Cluster, vm: VirtualMachine) -> HardwarePart:
    if source_of(cluster, RecordFact.DISK_LIST, vm).is_stand_in:
        return HardwarePart(tr("Disks weren't read"))
    detail = capitalized(", ".join(_other_files(cluster, vm)))
    tone = Rating.BAD if cluster.nodes[vm.owner].is_up and lost_folders(cluster, vm) else None
    if not vm.disks:
        return HardwarePart(tr("No disks"), detail, tone)
    title = counted(len(vm.disks), "{count} disk", "{count} disks")
    return HardwarePart(title, detail, tone, tuple(_disk_line(cluster, vm, disk) for disk in vm.disks))


def _other_files(cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Yield what else the VM needs: its configuration, unless all disks are beside it, and its base images."""
    if configuration := folder_for(vm, FileUse.CONFIGURATION):
        place = StoragePlace.of(cluster, configuration.as_file)
        if places_of(cluster, vm.disks) != [place]:
            yield tr("configuration on {place}", place=place.name_in_sentence(cluster))
    for image in images_of(cluster, vm)[:_MAX_IMAGES]:
        yield tr("base image {image} on {place}", image=image.name, place=place_text(cluster, image))


def _disk_line(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> DiskLine:
    name = tr("{disk}, on {place}", disk=disk.name, place=place_text(cluster, disk))
    size = disk_size_text(cluster, disk)
    if source_of(cluster, Input.DISK_SIZES, disk).is_guess or _is_unread(cluster, vm, RecordFact.FILE_SIZES):
        return DiskLine(name, size)
    if disk.kind is not DiskKind.DYNAMIC or not disk.size_bytes:
        return DiskLine(name, tr("{size}, {kind}", size=size, kind=tr(label(disk.kind))))
    return DiskLine(name, part_of(disk.file_bytes, disk.size_bytes), disk.file_bytes / disk.size_bytes)


def _network(view: ClusterView, vm: VirtualMachine) -> HardwarePart:
    cluster = view.cluster
    if _is_unread(cluster, vm, Topic.VM_ADAPTERS):
        return HardwarePart(tr("Adapters weren't read"))
    if not vm.adapters:
        is_known = vm.without_adapters or vm.reported.are_vlans_read
        return HardwarePart(tr("No network adapter" if is_known else "Network"))
    if len(vm.adapters) > 1:
        return HardwarePart(tr("{count} network adapters", count=len(vm.adapters)), connections_of(cluster, vm))
    vlans = VM_FACTS["vlan"].of(view, vm).text
    switch = switch_name(cluster, vm.adapters[0])
    title = tr("Connected to {switch}", switch=switch) if switch else tr("Not connected")
    return HardwarePart(title, tr("VLAN: {ids}", ids=vlans))


def _checkpoints(view: ClusterView, vm: VirtualMachine) -> HardwarePart:
    if VM_FACTS["checkpoints"].of(view, vm).amount is None:
        return HardwarePart(tr("Snapshots weren't read"))
    shown = snapshots.shown(vm.snapshots)
    if not shown:
        return HardwarePart(tr("No snapshots"))
    detail = shown[-1].name if len(shown) == 1 else tr("Newest: {name}", name=shown[-1].name)
    return HardwarePart(counted(len(shown), "{count} snapshot", "{count} snapshots"), detail)


def _failover(cluster: Cluster, vm: VirtualMachine) -> HardwarePart:
    if source_of(cluster, Topic.ROLES, vm).is_stand_in and not is_simulated():
        return HardwarePart(tr("Its role wasn't read"))
    is_assumed = source_of(cluster, Topic.ROLES, vm).is_stand_in
    if not vm.highly_available:
        return HardwarePart(marked(tr("Not highly available"), is_assumed), tr("It stays on its node"))
    priority = tr("Priority: {priority}", priority=priority_of(vm))
    details = [_if_known(priority, "", is_assumed=_is_unread(cluster, vm, OptionalSetting.PRIORITY))]
    if vm.possible_owners is not None and not set(cluster.nodes) <= set(vm.possible_owners):
        details.append(tr("only on {nodes}", nodes=names_of(cluster, vm.possible_owners)))
    elif not source_of(cluster, Topic.POSSIBLE_OWNERS, vm).is_stand_in:
        details.append(tr("any node"))
    return HardwarePart(marked(tr("Highly available"), is_assumed), capitalized(", ".join(filter(None, details))))
