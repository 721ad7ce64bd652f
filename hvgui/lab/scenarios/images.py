"""Reads the `[[image]]` tables of a scenario, and finds the image that a `[[vm]]` builds on."""

from collections.abc import Iterable

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.vms.guests import installed_bytes
from hvgui.cluster.values.names import as_file_name
from hvgui.cluster.values.units import GIB, format_bytes, format_compared_bytes
from hvgui.exchange.building.cluster_builder import Platform
from hvgui.lab.scenarios.toml_tables import Table, printable_name
from hvgui.requests.checks.disks.disk_plan import MIN_BYTES, first_file_bytes
from hvgui.requests.checks.disks.starting_disk import is_named

_USUAL_BYTES = 60 * GIB


def read_image(table: Table, profile: Profile) -> VirtualDisk:
    """Return the file that an `[[image]]` describes, still without a location."""
    name = _read_file_name(table, profile)
    size_bytes = table.size("size")
    if size_bytes is None:
        size_bytes = _USUAL_BYTES
    if not MIN_BYTES <= size_bytes <= profile.limits.vhd_bytes:
        limits = f"{format_bytes(MIN_BYTES)} and {format_bytes(profile.limits.vhd_bytes)}"
        raise table.error(f"the 'size' of an image must be between {limits}.", "size")
    used_bytes = table.size("installed")
    if used_bytes is None:
        used_bytes = installed_bytes(size_bytes)
    if used_bytes > size_bytes:
        used, size = format_compared_bytes(used_bytes, size_bytes)
        raise table.error(f"a guest of {used} doesn't fit on an image of {size}. Increase 'size'.", "installed")
    file_bytes = max(used_bytes, first_file_bytes(DiskKind.DYNAMIC, size_bytes))
    return VirtualDisk(name, size_bytes, DiskKind.DYNAMIC, file_bytes)


def _read_file_name(table: Table, profile: Profile) -> str:
    name = table.needed("name", table.text("name"))
    if not name.strip() or name != as_file_name(name):
        raise table.error(f"'{printable_name(name)}' isn't a valid file name for an image.", "name")
    usual_extension = Platform.of(profile).disk_extension
    if name.lower().endswith(".vhdx") and usual_extension != "vhdx":
        raise table.error(f"Windows Server {profile.title} doesn't support VHDX files. Use a .vhd file.", "name")
    if name.lower().endswith((".vhd", ".vhdx")):
        return name
    return f"{name}.{usual_extension}"


def find_image(
    table: Table, owner: Node, detached: Iterable[DetachedDisk], vms: Iterable[VirtualMachine]
) -> VirtualDisk | None:
    """Return the file that `image` names: a detached disk, or else the first disk of a VM. None: it's omitted."""
    name = table.text("image")
    if name is None:
        return None
    if table.has("disk"):
        raise table.error("a differencing disk has the size of its image. Remove 'disk'.", "disk")
    files = [entry.disk for entry in detached if is_named(entry.disk, name)] or _disks_of_master(table, name, vms)
    usable = [file for file in files if file.local_node in (None, owner.id) and file.lun is None]
    shown = printable_name(name)
    if not files:
        raise table.error(f"there is no image '{shown}'. Add an [[image]] with that name.", "image")
    if not usable:
        raise table.error(f"'{shown}' is neither on a shared volume nor on a local disk of {owner.name}.", "image")
    if len(usable) > 1:
        raise table.error(f"{len(usable)} images are named '{shown}'. Write the path of one.", "image")
    return usable[0]


def _disks_of_master(table: Table, name: str, vms: Iterable[VirtualMachine]) -> list[VirtualDisk]:
    """Return the first disk of the VM in which an image was prepared, and which still has it."""
    master = next((vm for vm in vms if vm.name.casefold() == name.casefold()), None)
    if master is None:
        return []
    if master.state is not VmState.OFF or master.snapshots:
        raise table.error(f"{master.name} must be off, and have no checkpoints, for its disk to be an image.", "image")
    return [disk for disk in master.disks[:1] if disk.path]
