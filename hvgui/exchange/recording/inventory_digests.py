"""Takes the backup times and the file sizes out of a full reading. Importing weeks of them would take minutes."""

from datetime import datetime, timedelta
from typing import NamedTuple

from hvgui.cluster.records.snapshots import CheckpointPurpose
from hvgui.exchange.inventory.format.enumerations import BACKING_UP, CHECKPOINT_PURPOSES
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.sections.replica_and_backup import is_among
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import volume_folder
from hvgui.exchange.recording.inventories import parts_of
from hvgui.exchange.recording.live_readings import FullReading

_LONGEST_PATH = 1_000
_LONGEST_BACKUP = timedelta(days=1)
"""A backup that hasn't deleted its checkpoint by then has left it, and it grows like any other."""
_PLAUSIBLE_YEARS = range(2000, 3000)
"""Hyper-V has a date in 1601 for a VM without a backup."""


class DiskFile(NamedTuple):
    """The file that a VM writes to, for one of its disks."""

    vm: str
    place: str
    file_bytes: int
    disk_bytes: int
    """The size of the disk, which its file never exceeds by much."""
    is_of_checkpoint: bool = False


class VmBackup(NamedTuple):
    """What a reading says of a VM's backups."""

    name: str
    time_ms: int | None
    """When the last one ended. None: Hyper-V knows of none, or wasn't asked."""
    is_running: bool = False


class InventoryDigest(NamedTuple):
    """The little of a full reading that its followers compare. Names, IDs and paths are in lower case."""

    time_ms: int
    backups: dict[str, VmBackup]
    used_bytes: dict[str, int]
    """By each volume's name, or each root of a single host's drives. The checkpoints of backups are left out."""
    files: dict[str, DiskFile]
    """By their paths, again without those of backups."""

    @property
    def backed_up_vms(self) -> set[str]:
        """Return the VMs that a backup is working on, so that their files are missing."""
        return {vm for vm, backup in self.backups.items() if backup.is_running}


def digest_of(full: FullReading) -> InventoryDigest:
    """Return what can be read of a full reading. Whatever is missing or malformed is left out."""
    root = parts_of(full, "collected", "vms", "sharedVolumes", "hosts").quietly()
    collected = root.moment("collected")
    places, used_bytes = _places_of(root)
    folders = sorted(places, key=len, reverse=True)
    backups = {}
    files = {}
    for entry in root.objects("vms"):
        vm = entry.text("Id").strip("{}").lower()
        name = entry.text("Name", "VMName").casefold()
        backups[vm] = VmBackup(name, _backup_ms(entry), _runs_on_backup_checkpoint(entry, collected))
        for drive in entry.objects("HardDrives"):
            path = drive.text("Path", longest=_LONGEST_PATH).lower()
            place = next((places[folder] for folder in folders if path.startswith(folder)), None)
            file_bytes = drive.size("FileSize")
            if place is None or file_bytes is None:
                continue
            is_of_checkpoint = path.endswith((".avhdx", ".avhd"))
            if is_of_checkpoint and backups[vm].is_running:
                used_bytes[place] -= file_bytes
            else:
                files[path] = DiskFile(vm, place, file_bytes, drive.size("Size") or file_bytes, is_of_checkpoint)
    return InventoryDigest(full.time_ms, backups, used_bytes, files)


def _backup_ms(entry: PsObject) -> int | None:
    backup = entry.moment("LastSuccessfulBackupTime")
    if backup is None or backup.year not in _PLAUSIBLE_YEARS:
        return None
    return round(1000 * backup.timestamp())


def _places_of(root: PsObject) -> tuple[dict[str, str], dict[str, int]]:
    """Return the places whose space was read by their folders, and the used space of each."""
    infos = (info for volume in root.objects("sharedVolumes") for info in volume.objects("SharedVolumeInfo"))
    spaces = [(info.text("FriendlyVolumeName"), volume_folder(info), info.child("Partition")) for info in infos]
    hosts = list(root.objects("hosts"))
    if len(hosts) == 1:
        spaces += ((drive.text("Path"), _as_folder(drive.text("Path")), drive) for drive in hosts[0].objects("Drives"))
    places = {}
    used_bytes = {}
    for folder, name, space in spaces:
        size_bytes = space.size("Size")
        free_bytes = space.size("FreeSpace")
        if name and size_bytes and free_bytes is not None and free_bytes <= size_bytes:
            places[_as_folder(folder)] = name.lower()
            used_bytes[name.lower()] = size_bytes - free_bytes
    return places, used_bytes


def _as_folder(path: str) -> str:
    return path.lower().rstrip("\\") + "\\"


def _runs_on_backup_checkpoint(entry: PsObject, collected: datetime | None) -> bool:
    checkpoints = {checkpoint.text("Id"): checkpoint for checkpoint in entry.objects("Checkpoints")}
    current = checkpoints.get(entry.text("ParentSnapshotId"))
    if current is None:
        return is_among(entry, "OperationalStatus", BACKING_UP)
    if current.one_of(CHECKPOINT_PURPOSES, "SnapshotType") is not CheckpointPurpose.BACKUP:
        return False
    created = current.moment("CreationTime")
    return created is None or collected is None or collected - created < _LONGEST_BACKUP
