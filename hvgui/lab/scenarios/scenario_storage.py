"""Reads requests on storage from a scenario."""

from __future__ import annotations

import re

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId, VolumeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.storage import Controller, DiskKey, DiskKind, Lun, Slot
from hvgui.lab.scenarios.scenario_fields import read_field
from hvgui.lab.scenarios.scenario_names import the_one
from hvgui.lab.scenarios.scenario_resources import Reader
from hvgui.lab.scenarios.scenario_table import Table
from hvgui.requests.new_disks import DiskToAdd, ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.problems import blockers
from hvgui.requests.shared_volumes import CreateLun

_SLOT = re.compile(r"(IDE|SCSI) (\d{1,3}):(\d{1,3})", re.IGNORECASE)
_KINDS = {kind.value: kind for kind in (DiskKind.FIXED, DiskKind.DYNAMIC, DiskKind.DIFFERENCING)}
_VOLUME = re.compile(r"volume\d{1,6}", re.IGNORECASE)


def _volume(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> VolumeId | None:
    """Return an existing volume, or one that an `add-csv` of the scenario will have created by then."""
    name = table.text("volume")
    if name is None:
        return None
    names = [volume.name.casefold() for volume in record.volumes]
    if name.casefold() not in names and _VOLUME.fullmatch(name):
        return _volume_to_come(record, name)
    return the_one(table, "volume", name, "Cluster Shared Volume", record.volumes).id


def _volume_to_come(record: ClusterRecord, name: str) -> VolumeId:
    """Predict a future volume. IDs are assigned in order, and names use the lowest free number."""
    taken = {volume.name.casefold() for volume in record.volumes}
    number = int(name[len("volume") :])
    before = sum(f"volume{one}" not in taken for one in range(1, number))
    return VolumeId(max(record.last_volume_id, max((one.id for one in record.volumes), default=-1)) + 1 + before)


def with_lun_of(record: ClusterRecord, request: object) -> ClusterRecord:
    """Return the cluster with the LUN that a request creates, so that later requests can name it."""
    if not isinstance(request, CreateLun) or blockers(request.check(Cluster(record))):
        return record
    number = LunId(max((lun.id for lun in record.luns), default=-1) + 1)
    return replace(record, luns=(*record.luns, Lun(number, request.name.strip(), request.san, request.size_bytes)))


def _slot(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> Slot | None:
    text = table.text("slot")
    if text is None:
        return None
    match = _SLOT.fullmatch(text.strip())
    if match is None:
        raise table.error(f"'{text[:40]}' isn't a controller location such as 'SCSI 0:3'.", "slot")
    return (Controller(match[1].upper()), int(match[2]), int(match[3]))


def _key(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> DiskKey | None:
    path, owner = table.text("path"), read_field(table, "node", NodeId, record)
    return None if path is None else (owner, path.lower())


def _disks(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> tuple[DiskToAdd, ...] | None:
    if not table.has("disks"):
        return None
    return tuple(_disk(one, record, vm) for one in table.tables("disks"))


def _disk(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> DiskToAdd:
    slot = _slot(table, record, vm)
    if table.has("kind"):
        made = _new(table, record, vm, slot)
    elif table.has("path"):
        made = ExistingDisk(table.needed("path", _key(table, record, vm)), slot, bool(table.flag("shared")))
    else:
        made = PassThroughDisk(table.needed("lun", read_field(table, "lun", LunId, record)), slot)
    table.close()
    return made


def _new(table: Table, record: ClusterRecord, vm: VirtualMachine | None, slot: Slot | None) -> DiskToAdd:
    return NewDisk(
        kind=table.needed("kind", table.choice("kind", _KINDS)),
        name=table.needed("name", table.text("name")),
        size_bytes=table.size("size") or 0,
        volume=_volume(table, record, vm),
        lun=read_field(table, "lun", LunId, record),
        local_node=read_field(table, "node", NodeId, record),
        parent=table.text("parent") or "",
        slot=slot,
        shared=bool(table.flag("shared")),
    )


STORAGE_READERS: dict[str, Reader] = {"volume": _volume, "slot": _slot, "key": _key, "disks": _disks}
