"""Words what a job's requests ask for, for a reader who doesn't see the form.

It reads the requests and not their plans, because after the job a plan would find its names and slots taken.
"""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB
from hvgui.gui.model.labels.network import connections_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.quantity_field import MEMORY
from hvgui.requests.checks.disks.disk_plan import DiskToAdd, ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.core.entered_values import is_assumed
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.placing.migration_bookings import Migration
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory


def list_chosen_settings(cluster: Cluster, requests: Sequence[Request]) -> tuple[str, ...]:
    """Return a sentence for each request, with its VM and its settings."""
    return tuple(_describe_request(cluster, request) for request in requests)


def _describe_request(cluster: Cluster, request: Request) -> str:
    if isinstance(request, Migration):
        settings = _list_migration_settings(cluster, request)
    elif isinstance(request, SetMemory | RestartWithMemory):
        settings = _list_memory_settings(cluster, request)
    elif isinstance(request, AddDisks):
        settings = _list_disk_settings(cluster, request)
    elif isinstance(request, ImportVm | CloneVm):
        settings = _list_import_settings(cluster, request)
    else:
        return f"{request.title(cluster)}."
    if isinstance(request, ImportVm):
        name = request.machine.name
    elif isinstance(request, CloneVm):
        name = request.name
    else:
        name = vm_name(cluster, request.vm)
    return tr("Settings for {vm}: {settings}.", vm=name, settings="; ".join(settings))


def _format_size(size_bytes: int) -> str:
    """Format a size in full. Three figures would turn 1,500 GB into 1.46 TB."""
    if size_bytes % GIB == 0:
        return f"{size_bytes // GIB:,} GB"
    return MEMORY.write(size_bytes)


def _list_migration_settings(cluster: Cluster, request: Migration) -> Iterator[str]:
    target = node_name(cluster, request.to)
    if isinstance(request, LiveMigrate):
        yield tr("live migration to {node}", node=target)
        if request.network in cluster.networks:
            yield tr("over the network {name}", name=cluster.networks[request.network].name)
    elif isinstance(request, QuickMigrate):
        yield tr("quick migration to {node}", node=target)
    else:
        yield tr("offline move to {node}", node=target)
    if request.ignore_affinity_rules:
        yield tr("affinity rules ignored")


def _list_memory_settings(cluster: Cluster, request: SetMemory | RestartWithMemory) -> Iterator[str]:
    settings = request.settings
    texts_by_key = {
        "memory.dynamic": tr("Dynamic Memory on" if settings.dynamic else "Dynamic Memory off"),
        "memory.startup": tr("startup {size}", size=_format_size(settings.startup_bytes)),
    }
    if settings.dynamic:
        texts_by_key["memory.minimum"] = tr("minimum {size}", size=_format_size(settings.least_bytes))
        texts_by_key["memory.maximum"] = tr("maximum {size}", size=_format_size(settings.most_bytes))
        texts_by_key["memory.buffer_percent"] = tr("buffer {percent} %", percent=settings.buffer_percent)
    texts_by_key["memory.weight"] = tr("weight {weight}", weight=f"{settings.weight:,}")
    vm = cluster.vms.get(request.vm)
    for key, text in texts_by_key.items():
        is_unread = vm is not None and is_assumed(cluster, key, vm)
        yield marked(text, is_unread and key not in request.entered)
    if isinstance(request, RestartWithMemory):
        yield tr("with a restart")


def _list_disk_settings(cluster: Cluster, request: AddDisks) -> Iterator[str]:
    for disk in request.disks:
        yield ", ".join(_describe_disk(cluster, disk))
    if request.controllers:
        yield counted(request.controllers, "{count} new SCSI controller", "{count} new SCSI controllers")
    if request.format:
        yield tr("initialize and format in the guest")
    if request.replicate:
        yield tr("include in replication")


def _describe_disk(cluster: Cluster, disk: DiskToAdd) -> Iterator[str]:
    if isinstance(disk, NewDisk):
        yield tr("new disk {name}", name=disk.name)
        yield label(disk.kind)
        yield tr("parent {path}", path=disk.parent) if disk.parent else _format_size(disk.size_bytes)
        yield tr("stored on {place}", place=disk.place.name_in_sentence(cluster))
        if disk.folder:
            yield tr("in {folder}", folder=disk.folder)
    elif isinstance(disk, ExistingDisk):
        _, path = disk.key
        yield tr("existing disk {path}", path=path)
    else:
        yield tr("pass-through disk {lun}", lun=StoragePlace(lun=disk.lun).name_in(cluster))
    if disk.slot is not None:
        yield tr("at {slot}", slot=slot_text(disk.slot))
    if isinstance(disk, NewDisk) and disk.vhd_set:
        yield tr("shared as a VHD Set")
    elif not isinstance(disk, PassThroughDisk) and disk.shared:
        yield tr("shared")


def _list_import_settings(cluster: Cluster, request: ImportVm | CloneVm) -> Iterator[str]:
    if isinstance(request, CloneVm):
        yield tr("copy of {vm}", vm=vm_name(cluster, request.vm))
        if not request.has_its_objects(cluster):
            return
    incoming = request.incoming(cluster)
    vm = incoming.vm
    yield tr("new ID" if incoming.is_copy else "its existing ID")
    yield tr("on {node}", node=node_name(cluster, vm.owner))
    if places := [place.name_in_sentence(cluster) for place in places_of(cluster, vm.disks)]:
        yield tr("stored on {place}", place=list_names(places))
    folder = request.folder if isinstance(request, CloneVm) else request.to_folder
    if folder:
        yield tr("in {folder}", folder=folder)
    if request.processors is not None:
        yield counted(request.processors, "{count} processor", "{count} processors")
    if incoming.is_copy:
        yield tr("generalized" if incoming.is_generalized else "not generalized")
    if vm.adapters:
        yield tr("network: {connections}", connections=connections_of(cluster, vm))
    yield tr("started afterward" if request.then_start else "not started")
