"""What is assumed about an imported VM: its guest operating system, its workload and where its disks attach."""

import re
from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.records.storage import Controller, Slot, VirtualDisk
from hvgui.cluster.records.vm_settings import Guest, GuestMemory, MemorySettings, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import one_line
from hvgui.exchange.building.workloads import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.imports.found_vms import ImportNotes

_CIM_SYSTEMS = {
    1: "Other",
    18: "Windows NT",
    21: "NetWare",
    29: "Solaris",
    30: "Solaris",
    36: "Linux",
    42: "FreeBSD",
    58: "Windows 2000",
    67: "Windows XP",
    69: "Windows Server 2003",
    70: "Windows Server 2003",
    71: "Windows XP",
    72: "Windows XP",
    73: "Windows Vista",
    74: "Windows Vista",
    76: "Windows Server 2008",
    77: "Windows Server 2008",
    78: "FreeBSD",
    79: "Red Hat Enterprise Linux",
    80: "Red Hat Enterprise Linux",
    81: "Solaris",
    82: "SUSE Linux",
    83: "SUSE Linux",
    84: "SUSE Linux Enterprise Server",
    85: "SUSE Linux Enterprise Server",
    86: "NetWare",
    89: "Mandriva Linux",
    90: "Mandriva Linux",
    91: "TurboLinux",
    92: "TurboLinux",
    93: "Ubuntu",
    94: "Ubuntu",
    95: "Debian",
    96: "Debian",
    **dict.fromkeys(range(97, 102), "Linux"),
    102: "Other",
    103: "Windows Server 2008 R2",
    104: "VMware ESXi",
    105: "Windows 7",
    106: "CentOS",
    107: "CentOS",
    108: "Oracle Linux",
    109: "Oracle Linux",
    111: "Windows Server 2008 R2",
    112: "Windows Server 2012",
    113: "Windows 8",
    114: "Windows 8",
    115: "Windows Server 2012 R2",
    116: "Windows 8.1",
    117: "Windows 8.1",
    118: "Windows Server 2016",
    119: "Windows 10",
    120: "Windows 10",
}
"""CIM_OperatingSystem.OSType, up to the version 2.52 of the schema; 111 is Small Business Server 2011."""
_CODE_NAMES = (
    ("2022srvnext", "Windows Server 2025"),
    ("2019srvnext", "Windows Server 2022"),
    ("windows9server", "Windows Server 2016"),
    ("windows8server", "Windows Server 2012"),
    ("windows7server", "Windows Server 2008 R2"),
    ("longhorn", "Windows Server 2008"),
    ("winnet", "Windows Server 2003"),
    ("windows9", "Windows 10"),
)
"""VMware's names for these systems, which differ from the names they were released under."""
_SERVER = re.compile(r"(?:win|microsoft|^w).*?(?:20|2k)(00|03|3|08|8|11|12|16|19|22|25)\.?(r2)?")
_CLIENT = re.compile(r"(?:win|microsoft)[a-z]*(vista|xp|nt|11|10|8\.?1|8|7)")
_OTHER_SYSTEMS = (
    ("solaris", "Solaris"),
    ("redhat", "Red Hat Enterprise Linux"),
    ("rhel", "Red Hat Enterprise Linux"),
    ("ubuntu", "Ubuntu"),
    ("debian", "Debian"),
    ("centos", "CentOS"),
    ("fedora", "Fedora"),
    ("sles", "SUSE Linux Enterprise Server"),
    ("suse", "SUSE Linux"),
    ("oracle", "Oracle Linux"),
    ("rocky", "Rocky Linux"),
    ("alma", "AlmaLinux"),
    ("photon", "Photon OS (Linux)"),
    ("coreos", "CoreOS (Linux)"),
    ("crx", "Photon OS (Linux)"),
    ("amazon", "Amazon Linux"),
    ("gentoo", "Gentoo Linux"),
    ("archlinux", "Arch Linux"),
    ("asianux", "Asianux Linux"),
    ("linux", "Linux"),
    ("freebsd", "FreeBSD"),
    ("netware", "NetWare"),
    ("vmkernel", "VMware ESXi"),
    ("esxi", "VMware ESXi"),
)
_PLACEHOLDER_TEXTS = ("installed guest type", "guest operating system", "operating system installed")


def assumed_vm(
    name: str,
    guid: str,
    *,
    vcpus: int,
    memory: MemorySettings,
    disks: tuple[VirtualDisk, ...] = (),
    adapters: tuple[NetworkAdapter, ...] = (),
    guest: Guest | None = None,
    generation: int = 1,
    notes: str = "",
) -> VirtualMachine:
    """Return a VM with the given hardware and an assumed workload."""
    known = KnownGuest(max(1, memory.startup_bytes), running=False)
    return VirtualMachine(
        id=VmId(0),
        name=name,
        guid=guid,
        owner=NodeId(0),
        state=VmState.OFF,
        vcpus=vcpus,
        memory=GuestMemory(memory, assumed_regions(known), assumed_cold_zero_share(known)),
        load=assumed_load(known),
        disks=disks,
        adapters=adapters,
        guest=guest or Guest(),
        clients=assumed_clients(known),
        generation=generation,
        notes=notes,
    )


def disk_slots_for(wanted: Sequence[Slot | None], generation: int, name: str, notes: ImportNotes) -> list[Slot]:
    """Assign disks to controller locations.

    Generation 1 boots from IDE 0:0 and generation 2 from SCSI, so the first disk goes there. Other disks keep their
    SCSI location or get a free one.
    """
    first: Slot = (Controller.IDE, 0, 0) if generation == 1 else (Controller.SCSI, 0, 0)
    if wanted and wanted[0] != first and generation == 1:
        notes.assume(f"{name}: Hyper-V boots from IDE, so the first disk was attached to IDE 0:0.")
    free = _secondary_slots(generation)
    slots = []
    taken: set[Slot] = set()
    for number, wanted_slot in enumerate(wanted):
        slot = first if number == 0 else wanted_slot
        if slot is None or slot in taken or not _slot_exists(slot, generation):
            slot = next((candidate for candidate in free if candidate not in taken), (Controller.SCSI, 0, 64))
        taken.add(slot)
        slots.append(slot)
    return slots


def _slot_exists(place: Slot, generation: int) -> bool:
    bus, number, location = place
    if bus is Controller.IDE:
        return generation == 1 and (number, location) in ((0, 0), (0, 1), (1, 1))  # 1:0 is reserved for the DVD drive
    return 0 <= number < 4 and 0 <= location < 64


def _secondary_slots(generation: int) -> Iterator[Slot]:
    """Yield the slots for the disks after the boot disk, in the order in which they are filled."""
    if generation == 1:
        yield (Controller.IDE, 0, 1)
        yield (Controller.IDE, 1, 1)
    for number in range(4):
        for location in range(64):
            yield (Controller.SCSI, number, location)


def guest_system_named(texts: Iterable[str], cim: str = "") -> str | None:
    """Return the operating system that the first suitable text names, or else the CIM number. None: unknown."""
    descriptions = [one_line(text).strip() for text in texts]
    descriptions = [
        text for text in descriptions if text and not any(part in text.lower() for part in _PLACEHOLDER_TEXTS)
    ]
    for text in descriptions:
        name = _recognized_system(text)
        if name is not None:
            return name
    cim_name = None
    if cim.isascii() and cim.isdecimal():
        cim_name = _CIM_SYSTEMS.get(int(cim[:6]))
    if cim_name not in (None, "Other"):
        return cim_name
    plain = next((text for text in descriptions if " " in text or text.istitle()), None)
    return plain.removeprefix("Microsoft ") if plain else cim_name


def default_guest(generation: int) -> Guest:
    """Return the guest to assume if its operating system is unknown: the first server that runs in each generation."""
    return Guest() if generation == 1 else Guest("Windows Server 2012 R2")


def guest_with_drivers(system: str | None, generation: int = 1) -> Guest:
    """Return a guest with this operating system.

    Windows includes the integration drivers from 2008 R2 on. Whether Linux does depends on the cluster: see `plan`.
    """
    guest = Guest(system) if system else default_guest(generation)
    return Guest(guest.system, integration_components=system_of(guest).components == "built in")


def _recognized_system(text: str) -> str | None:
    compact = re.sub(r"[^a-z0-9.]", "", text.lower())
    code = next((name for part, name in _CODE_NAMES if part in compact), None)
    if code is not None:
        return code
    server = _SERVER.search(compact)
    if server is not None:
        year = {"00": "2000", "11": "2008"}.get(server[1], f"20{server[1]:0>2}")
        release = " R2" if server[2] or server[1] == "11" else ""
        if year == "2000":
            return "Windows 2000"
        return f"Windows Server {year}{release}"
    client = _CLIENT.search(compact)
    if client is not None:
        irregular_names = {"vista": "Windows Vista", "xp": "Windows XP", "nt": "Windows NT", "81": "Windows 8.1"}
        return irregular_names.get(client[1], f"Windows {client[1]}")
    name = next((name for part, name in _OTHER_SYSTEMS if part in compact), None)
    # A user's description is more specific than the family: "CentOS 7 (64-bit)".
    if name is not None and " " in text and system_of(Guest(text)) == system_of(Guest(name)):
        return text
    return name
