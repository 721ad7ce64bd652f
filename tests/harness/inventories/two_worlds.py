"""Two worlds: the same partial inventory, imported with two different tables of stand-ins.

All that was read is the same in both. So whatever they show differently rests on a stand-in, and must have the mark or
say that it isn't known. Colors and ratings can't be marked, so they must not differ at all.

A value can also be made up without being in that table: as the default of a record. So the second world changes those
too. And a figure that is only simulated once a load is known needs an inventory that has one: `measured_loads`.
"""

import contextlib
import json
import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

from msgspec import Struct
from msgspec.structs import fields, replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.knowledge.assumed_figures import NOTE_BEGINNING
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.ids import SanId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.post_import import finished
from hvgui.requests.core.request import Request
from hvgui.requests.storage.correct_speed_and_space import CorrectSanSpeed
from tests.harness.inventories.broken_chains import give_checkpoints
from tests.harness.inventories.collected_inventories import collected_by
from tests.harness.inventories.read_in_full import disk_entry, full_inventory, vm_in
from tests.harness.kept_results import calculate_anew
from tests.harness.long_form import short_or_long

Json = dict[str, Any]

OTHER_STAND_INS: dict[str, float] = {
    "vm_memory_bytes": 23 * GIB,
    "vm_processors": 7,
    "disk_bytes": 870 * GIB,
    "cpu_share": 0.93,
    "demand_share": 0.97,
    "client_connections": 37,
    "node_memory_factor": 3,
    "node_cores_factor": 3,
    "link_speed_factor": 4,
    "link_bytes_per_second": 25e9 / 8,
    "volume_bytes": 730 * GIB,
    "volume_used_bytes": 715 * GIB,
    "cluster_disk_bytes": 310 * GIB,
    "pool_drives_per_node": 9,
    "pool_drive_bytes": 7_680_000_000_000,
    "san_bytes_per_second_per_node": 70e6,
    "san_iops": 7_000.0,
}
"""The second world. Its values are far enough from the first to cross limits, so that ratings would change too."""
STORAGE_SPEED = ("san_bytes_per_second_per_node", "san_iops")
"""No inventory has it. So an answer says once that it's assumed, and doesn't mark each time that follows from it."""
HARDWARE_DEFAULTS = "hardware defaults"
"""Stands for all figures of hardware that an import leaves at the default of their record, such as latencies."""
_HARDWARE = ("nodes", "networks", "links", "sans", "luns", "volumes", "paths", "node_drives")
_INPUTS = ("bytes_per_second", "iops")
IN_EVERY_IMPORT = (*STORAGE_SPEED, "demand_share", HARDWARE_DEFAULTS)
"""The same, with the demand of guests: Hyper-V needn't know it if their memory is static."""

ENTERED_SPEED = CorrectSanSpeed(SanId(0), 900e6, 30_000.0)
"""It takes away the marks of `STORAGE_SPEED`, which would hide what else is made up."""

_SAYS_SO = re.compile(
    r"assum|unknown|(not|n't) (been |be )?(read|known|measured)|([\dB%s]|min| h)\?(?!\w)", re.IGNORECASE
)
_SENTENCE_END = re.compile(r"(?<=[a-z%)B\d][.])\s+(?=[A-Z\d])|\n")


class Shown(NamedTuple):
    """One thing that a user sees."""

    place: str
    """Where it is, in words that are the same in both worlds."""
    text: str
    beside: str = ""
    """What is read together with it, and so can mark it: its tag, or the title of its graph."""
    is_color: bool = False
    needs_room: bool = False
    """Whether a painter may leave it out. It doesn't differ then, if the other world has it in a tooltip."""


def sentences(place: str, text: str, beside: str = "") -> Iterator[Shown]:
    """Split a text, so that a mark in one sentence doesn't excuse the others."""
    for sentence in _SENTENCE_END.split(text.replace("\xa0", " ")):
        if sentence.strip():
            yield Shown(place, " ".join(sentence.split()), beside)


def under_note(page: Iterable[Shown]) -> list[Shown]:
    """Let the note at the top of a simulation of the whole cluster mark all its figures, if the page has it."""
    things = list(page)
    if any(shown.text.startswith(NOTE_BEGINNING) for shown in things):
        return [shown._replace(beside=NOTE_BEGINNING) for shown in things]
    return things


def unmarked_differences(first: Iterable[Shown], second: Iterable[Shown]) -> list[str]:
    """Return what only one of the worlds shows, and doesn't call assumed or unknown."""
    worlds = list(first), list(second)
    faults: dict[str, tuple[list[str], list[str]]] = {}
    for number, (own, other) in enumerate((worlds, worlds[::-1])):
        for shown in _only_in(own, other):
            if shown.is_color or not _SAYS_SO.search(f"{shown.text} | {shown.beside}"):
                faults.setdefault(shown.place, ([], []))[number].append(shown.text)
    return [f"{place}: {one} or {other}" for place, (one, other) in faults.items()]


def _place_of(shown: Shown) -> str:
    """A sentence for which a card's line has no room stands in a row below the card."""
    return shown.place.replace("_AnswerLabel verdict outcome", "WrappedLabel")


def _only_in(own: list[Shown], other: list[Shown]) -> Iterator[Shown]:
    texts: dict[str, set[str]] = {}
    for shown in other:
        texts.setdefault(_place_of(shown), set()).add(shown.text)
    for shown in dict.fromkeys(own):
        there = texts.get(_place_of(shown), set())
        is_in_tooltip = shown.needs_room and any(shown.text in text for text in there)
        if shown.text not in there and not is_in_tooltip:
            yield shown


@contextlib.contextmanager
def other_stand_ins(keeping: Iterable[str] = ()) -> Iterator[None]:
    """Replace the table of stand-ins in this process, except for some."""
    replaced = {name: value for name, value in OTHER_STAND_INS.items() if name not in keeping}
    with calculate_anew(), contextlib.ExitStack() as patches:
        patches.enter_context(mock.patch.multiple(StandIns, **replaced))
        if HARDWARE_DEFAULTS not in keeping:
            patches.enter_context(mock.patch("hvgui.lab.importing.inventory.finished", _with_other_defaults))
        yield


def _with_other_defaults(imported: ImportedInventory) -> ImportedInventory:
    imported = finished(imported)
    hardware = {kind: tuple(map(_with_larger_defaults, getattr(imported.record, kind))) for kind in _HARDWARE}
    return replace(imported, record=replace(imported.record, **hardware))


def _with_larger_defaults(record: Struct) -> Struct:
    figures = (field for field in fields(record) if type(field.default) is float)
    # Speeds are in the table. Another value would count as entered.
    unread = (field for field in figures if getattr(record, field.name) == field.default and field.name not in _INPUTS)
    return replace(record, **{field.name: 3 * field.default for field in unread})


def record_of(inventory: Path, entered: Request | None = None) -> ClusterRecord:
    """Return the cluster of an inventory, after a correction if there is one."""
    record = import_inventory(inventory).record
    if entered is None:
        return record
    world = new_world(record)
    assert run.apply(world, entered, Silent()).accepted
    return world.cluster.record()


def in_both_worlds[T](
    inventory: Json, folder: Path, look: Callable[[Path], T], *, keeping: Iterable[str] = ()
) -> tuple[T, T]:
    """Write an inventory to a file, and return what `look` makes of that with each table of stand-ins."""
    path = folder / "inventory.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    first = look(path)
    with other_stand_ins(keeping):
        return first, look(path)


# The inventories. Each lacks few kinds of things, so that the mark of another can't hide a fault.


def _measured() -> Json:
    inventory = full_inventory()
    for vm in inventory["vms"]:
        vm.update(CpuPercent=20, MemoryDemand=vm["MemoryDemand"] or GIB)
    return inventory


def measured_loads() -> Json:
    """All that a collector reads and measures is there, so each mark is for something that no inventory has."""
    inventory = _measured()
    traffic = {"ReadIops": 400, "WriteIops": 200, "ReadBytesPerSecond": 9e6, "WriteBytesPerSecond": 4e6}
    inventory["samples"] = []
    for host in inventory["hosts"]:
        running = (vm for vm in inventory["vms"] if vm["State"] == "Running")
        own = (vm for vm in running if vm["ComputerName"] == host["ComputerName"])
        vms = [{"Id": vm["Id"], "NetworkBytesPerSecond": 2e6, **traffic} for vm in own]
        inventory["samples"].append({"ComputerName": host["ComputerName"], "Seconds": 30, "VMs": vms})
    return inventory


def unread_storage() -> Json:
    """WEB has a dynamic and a fixed disk without sizes, and DYN is on a share. Volume2 and a disk have no size."""
    inventory = _measured()
    second = r"C:\ClusterStorage\Volume2"
    volume = {"FriendlyVolumeName": second, "Partition": {"FileSystem": "CSVFS"}}
    inventory["sharedVolumes"].append(
        {"Name": "Cluster Disk 2", "State": "Online", "OwnerNode": "ELM", "SharedVolumeInfo": [volume]}
    )
    inventory["disks"] = [{"Name": "Spare", "State": "Online", "OwnerGroup": "Available Storage", "OwnerNode": "OAK"}]
    disks = vm_in(inventory, "WEB")["HardDrives"]
    disks.append(disk_entry(r"C:\ClusterStorage\Volume1\WEB\logs.vhdx", 1, VhdType="Fixed"))
    del disks[0]["Size"], disks[1]["Size"], disks[1]["FileSize"]
    disks.append(disk_entry(rf"{second}\WEB\data.vhdx", 2))
    vm_in(inventory, "DYN")["HardDrives"] = [disk_entry(r"\\files\vms\DYN\DYN.vhdx")]
    return inventory


def unread_node() -> Json:
    """ELM didn't answer, so only the cluster knows of its VMs BIG, WEB and IDLE."""
    inventory = _measured()
    inventory["hosts"] = [host for host in inventory["hosts"] if host["ComputerName"] != "ELM"]
    inventory["vms"] = [vm for vm in inventory["vms"] if vm["ComputerName"] != "ELM"]
    return inventory


def unread_vm_sizes() -> Json:
    """The memory and processors of WEB and IDLE are missing."""
    inventory = _measured()
    for name in ("WEB", "IDLE"):
        vm = vm_in(inventory, name)
        for key in ("MemoryStartup", "MemoryAssigned", "MemoryDemand", "ProcessorCount", "Processor"):
            del vm[key]
    return inventory


def unread_pool() -> Json:
    """Storage Spaces Direct is on, and nothing else is known of its pool."""
    inventory = _measured()
    inventory["cluster"]["S2DEnabled"] = 1
    return inventory


def unread_storage_and_loads() -> Json:
    """Besides the sizes of `unread_storage`, no link has a speed, and no VM a processor load or a memory demand."""
    inventory = unread_storage()
    for host in inventory["hosts"]:
        del host["Adapters"][0]["Speed"]
    for vm in inventory["vms"]:
        del vm["CpuPercent"], vm["MemoryDemand"]
    return inventory


def unread_node_sizes() -> Json:
    """ELM has answered, but without its memory and its processors. WEB has a checkpoint of a disk without a size."""
    inventory = _measured()
    host = next(host for host in inventory["hosts"] if host["ComputerName"] == "ELM")
    del host["VMHost"]["MemoryCapacity"], host["Processors"]
    web = vm_in(inventory, "WEB")
    disk = web["HardDrives"][0]
    disk["VhdType"] = "Fixed"
    del disk["Size"], disk["FileSize"]
    give_checkpoints(web, 1)
    return inventory


def unread_figures() -> Json:
    """All figures of WEB and IDLE are missing, those of the nodes ELM and YEW, and the size of Volume2.

    It's for the sweeps that cost too much to repeat for each inventory.
    """
    inventory = unread_storage()
    for section, key in (("vms", "Name"), ("groups", "Name"), ("resources", "OwnerGroup")):
        inventory[section] = [entry for entry in inventory[section] if entry[key] != "BIG"]
    for name in ("WEB", "IDLE"):
        vm = vm_in(inventory, name)
        for key in ("MemoryStartup", "MemoryAssigned", "MemoryDemand", "ProcessorCount", "Processor", "CpuPercent"):
            del vm[key]
    for host in inventory["hosts"][1:]:
        del host["VMHost"]["MemoryCapacity"], host["Processors"], host["Adapters"][0]["Speed"]
    return inventory


PARTIAL_INVENTORIES: dict[str, Callable[[], Json]] = {
    "storage and loads": unread_storage_and_loads,
    "node": unread_node,
    "vm sizes": unread_vm_sizes,
    "pool": unread_pool,
    "node sizes": unread_node_sizes,
    "old collector": lambda: collected_by("0.2"),
    "measured loads": measured_loads,
}
SWEPT_INVENTORIES = short_or_long(["storage and loads", "node", "vm sizes"], list(PARTIAL_INVENTORIES))
"""Those for which the slow tests open everything. To simulate a pool takes twice as long as any other."""
