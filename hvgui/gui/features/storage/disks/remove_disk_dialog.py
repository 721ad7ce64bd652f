"""The dialog that removes disks: shows what the guest loses, and asks what to do with the files."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, Partition
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.guests import GuestDisk, disk_at
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.storage import disk_size_text
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import options
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.storage.disks import RemoveDisk

_MAX_SHOWN = 6


def remove_disks(refs: tuple[Ref, ...], context: CommandContext) -> RequestQuestion:
    """Return the question that removes disks. Their files are kept unless the user selects otherwise."""
    cluster = context.cluster
    seen = [disk for ref in refs if (disk := disk_at(cluster.vms[ref.disk[0]], ref.disk[1])) is not None]
    why_not_delete = ""
    if any(guest_disk.disk.kind is DiskKind.PHYSICAL for guest_disk in seen):
        why_not_delete = tr("Pass-through disks have no file to delete.")
    keep = Choice(False, tr("&Keep the file, so that the disk can be attached again"))
    delete = Choice(True, tr("&Delete the file with all its data"), reason=why_not_delete)
    deletes = options("delete file", "", False, (keep, delete))
    names = first_names([ref_name(cluster, ref) for ref in refs])
    vm = cluster.vms[refs[0].disk[0]]
    return RequestQuestion(
        context,
        tr("Remove {disks} from {vm}?", disks=names, vm=vm.name),
        lambda: tuple(RemoveDisk(*ref.disk, delete_file=deletes.value) for ref in refs),
        name="remove disk",
        verb=tr("Remove"),
        note="\n".join(_inside(cluster, vm, disk) for disk in seen[:_MAX_SHOWN]),
        field=deletes,
        vms=tuple(dict.fromkeys(ref.disk[0] for ref in refs)),
    )


def _name_of(partition: Partition) -> str:
    if partition.letter:
        return f"{partition.letter}:"
    return partition.mount_path or partition.label


def _inside(cluster: Cluster, vm: VirtualMachine, seen: GuestDisk) -> str:
    """Describe what the guest has stored on the disk."""
    if is_imported(cluster):
        size = disk_size_text(cluster, seen.disk)
        return tr("{disk}: {size}. Its contents weren't read.", disk=seen.disk.name, size=size)
    parts = seen.contents.partitions
    volumes = ", ".join(filter(None, map(_name_of, parts))) or tr("no volumes")
    used = format_bytes(sum(part.used_bytes for part in parts))
    return tr("{disk}: {volumes} in the guest, {used} used", disk=seen.disk.name, volumes=volumes, used=used)
