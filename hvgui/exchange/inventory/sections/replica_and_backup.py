"""What protects the VMs of an inventory: Hyper-V Replica, the last backup, and the chains of their disk files."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta

from msgspec.structs import replace

from hvgui.cluster.records.protection import (
    CHECKPOINT_FILES,
    CertificateCopy,
    DiskChain,
    Replication,
    ReplicationHealth,
    ReplicationRole,
    ReplicationState,
    VmProtection,
)
from hvgui.cluster.records.snapshots import checkpoints_below, shown
from hvgui.cluster.records.storage import Controller, DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.file_users import disk_files, real_path
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.inventory.format.enumerations import (
    BACKING_UP,
    CHANGING_FILES,
    CONTROLLERS,
    NO_REPLICATION,
    REPLICATION_HEALTH,
    REPLICATION_ROLES,
    REPLICATION_STATES,
)
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_datetime, as_list, clean_text
from hvgui.exchange.inventory.format.properties import failed_queries
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes
from hvgui.exchange.inventory.sections.virtual_machines import LONGEST_PATH

_FIRST_YEAR = 2000
"""Windows writes a date in 1601 for `never`."""
_CHECKPOINT_TIME = timedelta(hours=1)
"""A checkpoint that was created this long after a failure shows that checkpoints work again."""
_CHECKPOINT_QUERIES = ("{node}: {vm}: Get-VMSnapshot", "{node}: {vm}: checkpoints")


def is_among(entry: PsObject, name: str, values: Mapping[int | str, bool]) -> bool:
    """Return whether a property, which may be a list, has one of these values."""
    words = (word.replace(" ", "").lower() for text in entry.names(name) for word in text.split(","))
    return any((int(word) if word.isdecimal() else word) in values for word in words)


def checkpoint_failures(root: PsObject) -> dict[str, datetime]:
    """Return when a checkpoint last failed, by the ID of the VM."""
    failures: dict[str, datetime] = {}
    for event in root.objects("checkpointEvents"):
        if moment := event.moment("TimeCreated"):
            for guid in map(str.lower, event.names("VmIds")):
                failures[guid] = max(moment, failures.get(guid, moment))
    return failures


class InventoryProtection:
    """Reads the protection of each VM."""

    def __init__(self, root: PsObject, nodes: InventoryNodes) -> None:
        self._collected = as_datetime(root.raw("collected"))
        self._has_events = root.has("checkpointEvents")
        self._failures = checkpoint_failures(root)
        self._certificates: dict[str, list[CertificateCopy]] = {}
        """The nodes' copies of each replication certificate, by its thumbprint."""
        self._read_certificates(root, nodes)
        self._without_checkpoints = _vms_with_unread_checkpoints(root)

    def _read_certificates(self, root: PsObject, nodes: InventoryNodes) -> None:
        for entry in root.objects("replicaCertificates"):
            node = nodes.find(entry.text("ComputerName"))
            is_present = entry.flag("IsPresent")
            if node is not None and is_present is not None:
                expires = entry.moment("NotAfter")
                valid_seconds = None
                if expires and self._collected:
                    valid_seconds = round((expires - self._collected).total_seconds())
                copies = self._certificates.setdefault(entry.text("Thumbprint").lower(), [])
                copies.append(CertificateCopy(nodes.records[node].name, is_present, valid_seconds))

    def added_to(self, vms: Sequence[VirtualMachine], listed: Mapping[VmId, PsObject]) -> list[VirtualMachine]:
        """Return the VMs, each with what its entry says of its protection."""
        return [replace(vm, protection=self._protection(vm, listed[vm.id])) if vm.id in listed else vm for vm in vms]

    def _age_seconds(self, moment: datetime | None) -> int | None:
        # The nodes are asked after the reading has begun, so a moment can be a little later.
        if moment is None or self._collected is None or moment.year < _FIRST_YEAR:
            return None
        return max(0, round((self._collected - moment).total_seconds()))

    def _protection(self, vm: VirtualMachine, entry: PsObject) -> VmProtection:
        replication = self._replication(vm, entry)
        protection = VmProtection(
            replication,
            is_unreplicated=replication is None and is_among(entry, "ReplicationMode", NO_REPLICATION),
            backup_age_seconds=self._age_seconds(entry.moment("LastSuccessfulBackupTime")),
            is_backing_up=is_among(entry, "OperationalStatus", BACKING_UP),
            borrowed_files=tuple(_borrowed_files(vm, entry)),
        )
        if not any(disk.kind is DiskKind.DIFFERENCING or _is_checkpoint_file(disk.path) for disk in vm.disks):
            return protection
        pairs = zip(vm.disks, entry.quiet_objects("HardDrives"), strict=False)
        drives = [(disk, drive) for disk, drive in pairs if disk.kind is not DiskKind.PHYSICAL and not disk.shared]
        has_list = entry.has("Checkpoints") and vm.name.casefold() not in self._without_checkpoints
        is_settled = has_list and not is_among(entry, "OperationalStatus", CHANGING_FILES)
        chains = tuple(_chains(vm, drives, is_settled=is_settled))
        is_on_checkpoint = any(_is_checkpoint_file(disk.path) for disk in vm.disks)
        return replace(
            protection,
            chains=chains,
            has_unread_chain=any(
                disk.kind is DiskKind.DIFFERENCING and not drive.has("ParentPaths", "HiddenLinks")
                for disk, drive in drives
            ),
            has_unread_checkpoints=is_on_checkpoint and not has_list,
            has_unread_events=is_on_checkpoint and not self._has_events,
            failed_checkpoint_age_seconds=self._failure_age_seconds(vm, chains) if is_on_checkpoint else None,
        )

    def _failure_age_seconds(self, vm: VirtualMachine, chains: Sequence[DiskChain]) -> int | None:
        # A failure is over if all files that the VM runs on were made after it.
        failed = self._failures.get(vm.guid)
        if failed is None:
            return None
        taken = [as_datetime(checkpoint.created) for checkpoint in shown(vm.snapshots)]
        are_later = bool(taken) and all(moment and moment - failed > _CHECKPOINT_TIME for moment in taken)
        if are_later and not any(chain.unlisted_files for chain in chains):
            return None
        return self._age_seconds(failed) or 0

    def _replication(self, vm: VirtualMachine, entry: PsObject) -> Replication | None:
        role = _unless_off(entry, "ReplicationMode", REPLICATION_ROLES)
        state = _unless_off(entry, "ReplicationState", REPLICATION_STATES)
        health = _unless_off(entry, "ReplicationHealth", REPLICATION_HEALTH)
        if role is None and state is None and health is None:
            return None
        table = entry.child("Replication")
        replication = Replication(
            role or ReplicationRole.PRIMARY,
            state,
            health,
            self._age_seconds(table.moment("LastReplicationTime")),
            table.count("ReplicationFrequencySec") or None,
        )
        replication = _without_contradiction(replication)
        if replication.role is not ReplicationRole.PRIMARY:
            return replace(replication, partner=table.text("PrimaryServerName"))
        replicated = set(map(_slot_of, table.objects("ReplicatedDisks")))
        unreplicated = tuple(disk.slot for disk in vm.disks if disk.slot not in replicated)
        thumbprint = table.text("CertificateThumbprint")
        return replace(
            replication,
            partner=table.text("ReplicaServerName"),
            # Every replication has a disk, so an empty list tells nothing.
            unreplicated=unreplicated if replicated else None,
            thumbprint=thumbprint,
            certificates=tuple(self._certificates.get(thumbprint.lower(), ())),
        )


def _vms_with_unread_checkpoints(root: PsObject) -> set[str]:
    """Return the names of the VMs whose checkpoints the collector failed to read, in lower case."""
    queries = (query for problem in root.quiet_objects("problems") for query in failed_queries(problem.text("where")))
    return {query.names["vm"].casefold() for query in queries if query.pattern in _CHECKPOINT_QUERIES}


def _without_contradiction(replication: Replication) -> Replication:
    """Correct a replication that Get-VM calls not started although it has replicated, as some hosts do."""
    if replication.state is not ReplicationState.NOT_STARTED or replication.age_seconds is None:
        return replication
    if replication.health is ReplicationHealth.NORMAL:
        return replace(replication, state=ReplicationState.REPLICATING)
    return replace(replication, state=None)


def _unless_off[Meaning](entry: PsObject, name: str, meanings: Mapping[int | str, Meaning]) -> Meaning | None:
    if is_among(entry, name, NO_REPLICATION):
        return None
    return entry.one_of(meanings, name)


def _slot_of(drive: PsObject) -> Slot:
    controller = drive.one_of(CONTROLLERS, "ControllerType") or Controller.SCSI
    return controller, drive.count("ControllerNumber") or 0, drive.count("ControllerLocation") or 0


def _is_checkpoint_file(path: str) -> bool:
    return path.lower().endswith(CHECKPOINT_FILES)


def _borrowed_files(vm: VirtualMachine, entry: PsObject) -> Iterator[tuple[Slot, str]]:
    """Yield the slots and paths of the files that another disk already uses, so that the import left them out."""
    if all(disk.path for disk in vm.disks):
        return
    for disk, drive in zip(vm.disks, entry.quiet_objects("HardDrives"), strict=False):
        path = drive.text("Path", longest=LONGEST_PATH)
        if path and not disk.path and disk.kind is not DiskKind.PHYSICAL:
            yield disk.slot, path


def _chains(
    vm: VirtualMachine, drives: Sequence[tuple[VirtualDisk, PsObject]], *, is_settled: bool
) -> Iterator[DiskChain]:
    """Yield the disks with files that no checkpoint explains, or with a missing parent.

    `is_settled` means that the list of checkpoints was read and no merge is running, so each file should be in it.
    """
    # Without the checkpoint that the VM is based on, any of them may be below it.
    below = checkpoints_below(vm.snapshots, vm.current_snapshot) or vm.snapshots[::-1]
    for disk, drive in drives:
        # A checkpoint from before the disk was added has no file of it.
        checkpoint_count = sum(
            not checkpoint.disks or any(other.slot == disk.slot for other in checkpoint.disks) for checkpoint in below
        )
        parents = [clean_text(path, LONGEST_PATH) for path in as_list(drive.raw("ParentPaths", "ParentPath"))]
        files = [disk.path, *filter(None, parents)]
        surplus_files = sum(map(_is_checkpoint_file, files)) - checkpoint_count
        # An inventory may only have the first parent. The oldest checkpoint's disk can still show an unlisted file.
        oldest_paths = [other.path for oldest in below[-1:] for other in oldest.disks if other.slot == disk.slot]
        unlisted = max(surplus_files, sum(map(_is_checkpoint_file, oldest_paths)))
        unlisted = drive.count("UnlistedFiles") or (unlisted if is_settled else 0)
        hidden = drive.count("HiddenLinks") or max(unlisted, len(files) - 1 - checkpoint_count)
        missing = drive.text("MissingParent", longest=LONGEST_PATH)
        if hidden or missing:
            own_files = {file.path.lower() for file in disk_files(vm)}
            others = tuple(path for path in files if path.lower() not in own_files)
            yield DiskChain(disk.slot, hidden, unlisted, missing, others)


def _iso_time_before(collected: datetime, seconds: int | None) -> str | None:
    if seconds is None:
        return None
    return (collected - timedelta(seconds=seconds)).isoformat(timespec="seconds")


def protection_table(vm: VirtualMachine, collected: datetime) -> dict[str, Value]:
    """Return a VM's replication and last backup in inventory format, as old as they were when they were read."""
    protection = vm.protection
    replication = protection.replication
    table: dict[str, Value] = {"ReplicationMode": "None"} if protection.is_unreplicated else {}
    if protection.backup_age_seconds is not None:
        table["LastSuccessfulBackupTime"] = _iso_time_before(collected, protection.backup_age_seconds)
    if protection.is_backing_up:
        table["OperationalStatus"] = ["BackingUpVirtualMachine"]
    if replication is None:
        return table
    left_out = replication.unreplicated
    replicated: list[Slot] = []
    if left_out is not None:
        replicated = [disk.slot for disk in vm.disks if disk.slot not in left_out]
    is_primary = replication.role is ReplicationRole.PRIMARY
    details: dict[str, Value] = {
        "LastReplicationTime": _iso_time_before(collected, replication.age_seconds),
        "ReplicationFrequencySec": replication.frequency_seconds,
        "ReplicaServerName" if is_primary else "PrimaryServerName": replication.partner,
        "CertificateThumbprint": replication.thumbprint,
        "ReplicatedDisks": [
            {"ControllerType": controller.name, "ControllerNumber": number, "ControllerLocation": location}
            for controller, number, location in replicated
        ],
    }
    return table | {
        "ReplicationMode": replication.role.value,
        "ReplicationState": None if replication.state is None else replication.state.value,
        "ReplicationHealth": None if replication.health is None else replication.health.value,
        "Replication": details,
    }


def chain_table(vm: VirtualMachine, disk: VirtualDisk) -> dict[str, Value]:
    """Return what is known of the files below a disk in inventory format."""
    chain = next((chain for chain in vm.protection.chains if chain.slot == disk.slot), DiskChain(disk.slot))
    is_read = disk.kind is DiskKind.DIFFERENCING and not vm.protection.has_unread_chain
    table: dict[str, Value] = {"HiddenLinks": chain.hidden_links} if is_read else {}
    if real_path(vm, disk) != disk.path:
        table["Path"] = real_path(vm, disk)
    if chain.parents and is_read:
        table["ParentPaths"] = list(chain.parents)
    elif chain.parents:
        table["ParentPath"] = chain.parents[0]
    if chain.unlisted_files:
        table["UnlistedFiles"] = chain.unlisted_files
    if chain.missing_path:
        table["MissingParent"] = chain.missing_path
    return table


def protection_sections(vms: Sequence[VirtualMachine], collected: datetime) -> dict[str, Value]:
    """Return the sections `replicaCertificates` and `checkpointEvents`, as far as the VMs have any entries."""
    replications = (vm.protection.replication for vm in vms if vm.protection.replication is not None)
    copies = dict.fromkeys(
        (replication.thumbprint, copy) for replication in replications for copy in replication.certificates
    )
    certificates: list[Value] = [
        {
            "ComputerName": copy.node_name,
            "Thumbprint": thumbprint,
            "IsPresent": copy.is_present,
            "NotAfter": None if copy.valid_seconds is None else _iso_time_before(collected, -copy.valid_seconds),
        }
        for thumbprint, copy in copies
    ]
    events: list[Value] = [
        {"TimeCreated": _iso_time_before(collected, age_seconds), "VmIds": [vm.guid]}
        for vm in vms
        if (age_seconds := vm.protection.failed_checkpoint_age_seconds) is not None
    ]
    sections = (("replicaCertificates", certificates), ("checkpointEvents", events))
    return {name: entries for name, entries in sections if entries}
