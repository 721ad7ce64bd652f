"""What the headings of a list of VMs mean.

Get-VM, Virtual Machine Manager, PowerCLI and handwritten tables use different names for the same thing. Known headings
come first; the others are recognized by their form. No verdict depends on these lists being complete: `unused_columns`
asks about what they leave out.
"""

import enum
import re
import unicodedata
from collections.abc import Mapping, Sequence

from hvgui.exchange.files.csv_files import heading_key
from hvgui.exchange.tables.table import unit_of

_ASSIGNED = "MemoryAssigned; Assigned Memory; Current Memory"

_FILLER = r"(?:vm|guest|total|virtual|allocated|provisioned|configured|sizes?|capacity|amount|space)"
_DISK = r"(?:(?:v|hard)?(?:disk|drive)s?|hdds?|vhdx?s?|vmdks?|storage|festplatten?|volume)"
_ONE_DISK = re.compile(
    rf"{_FILLER}*(?:{_DISK}{_FILLER}*#?(?:\d+|[c-z]){_FILLER}*|(?:os|system|boot|data|logs?|additional|second|[c-z]){_DISK}\d*{_FILLER}*)"
)
"""`Disk 2 size`, `OS disk`, `D: drive`."""
MEMORY_WORDS = re.compile(
    r"mem(?!ber|o\b)|\bv?ram|ram\b(?<!gram)|arbeitssp|hauptsp|geheugen|minne|pami[e]c|памят|озу|内存|メモリ"
)
PROCESSOR_WORDS = re.compile(
    r"cpu|\bv?proc(?:s?\b|ess[oe]|es[ao])|prozessor|\bv?cores?\b|kerne?\b|c(?:oe|œ)ur|nucleo|socket|sockel|процес|ядр"
)
DISK_WORDS = re.compile(
    r"dis[ckq]|drive|hdd|ssd|vhd|vmdk|stor(?:age|e)|stockage|platte|volume|data|daten|lun|space|provisioned|partition|"
    r"backup|archiv|\blogs?\b|file|capacity|shared|committed|диск"
)
_COMMENT_SIGNS = "#;! \uff03"
_DRIVE_LETTER = re.compile(r"([c-z])(?::\\?)?(?:\s*(?:size|capacity|total))?", re.IGNORECASE)


class ColumnMeaning(enum.Enum):
    """What a column can mean; the values are those of `hvgui inventory --column`."""

    NAME = "name"
    VCPUS = "processors"
    MEMORY = "memory"
    ASSIGNED = "assigned"
    """The memory that a VM with Dynamic Memory has at present."""
    DISK = "disk"
    USED = "used"
    STATE = "state"
    TEMPLATE = "template"
    GENERATION = "generation"
    HOST = "host"
    CLUSTER = "cluster"
    SYSTEM = "system"
    NETWORK = "network"


Mapped = Mapping[ColumnMeaning, str]
"""The heading that each field is taken from."""

_HEADINGS: dict[ColumnMeaning, tuple[str, ...]] = {
    meaning: tuple(headings.split("; "))
    for meaning, headings in {
        ColumnMeaning.NAME: "VM; VMName; Virtual Machine; Virtual Machine Name; Name; Server; Server Name; Machine; "
        "Machine Name; Computer Name; Hostname; Guest; Guest Name; Display Name; Name Label; Instance Name; "
        "Nom; Nom de la VM; Serveur; Nombre; Servidor; Nome; Naam",
        ColumnMeaning.VCPUS: "CPUs; maxcpu; ProcessorCount; vCPU; vCPUs; CPUCount; NumCPU; # CPU; # CPUs; Virtual CPU; "
        "Virtual CPUs; vCPU Count; CPU(s); CPU Cores; VM CPUs; Allocated CPU; CPU; Processors; Cores; "
        "Virtual Processors; vProc; Number of CPUs; vCores; Prozessoren; "
        "Processeurs; Procesadores",
        ColumnMeaning.MEMORY: "MemoryStartup; Memory; RAM; Memory Size; vRAM; Startup Memory; maxmem; Mem; "
        "Provisioned Memory; Memory Provisioned; Memory Capacity; Allocated Memory; Total Memory; VM Memory; "
        f"Configured Memory; Arbeitsspeicher; Mémoire; Memoria; Memória; Geheugen; {_ASSIGNED}; Max Memory",
        ColumnMeaning.ASSIGNED: _ASSIGNED,
        ColumnMeaning.DISK: "Provisioned; maxdisk; Disk; Disk Size; Storage; Total disk capacity; HDD; "
        "Virtual Disk Size; Total Disk Size; Guest VM Disk Capacity; Total Disk; Allocated Disk; Disk Capacity; "
        "Provisioned Space; "
        "TotalSize; Capacity; Disks Size; Disk Space; Disque; Stockage; Disco",
        ColumnMeaning.USED: "In Use; Used; Used Space; FileSize; Disk Used; Used Storage; Virtual Disk Used; Consumed; "
        "Storage in use; Size On Disk; Size On Physical Disk",
        ColumnMeaning.STATE: "Powerstate; State; VirtualMachineState; StatusString; Power Status; VM State; "
        "Status; VM Status; Power; Zustand; État; Estado; Stato",
        ColumnMeaning.TEMPLATE: "Template; Is Template",
        ColumnMeaning.GENERATION: "Generation; VM Generation; Firmware; Boot type",
        ColumnMeaning.HOST: "ComputerName; ESXi Host; ESX Host; VMHost; Host; HostName; Hypervisor; Owner Node; Node",
        ColumnMeaning.CLUSTER: "Cluster; Cluster Name; HostCluster",
        ColumnMeaning.SYSTEM: "OS; VM OS; OS Name; Operating System; Guest OS; Guest OS Name; Guest System; "
        "Betriebssystem; System",
        ColumnMeaning.NETWORK: "Network; SwitchName; Switch; Network #1; Port Group; Virtual Switch; "
        "Virtual Network; VMNetwork",
    }.items()
}
"""The headings of each field, most reliable first. A trailing unit is ignored."""

_FORMS = {
    ColumnMeaning.VCPUS: re.compile(
        r"(?:vm|total|num(?:ber)?(?:of)?|noof|#(?:of)?|virtual|logical)*v?(?:cpus?|processors?|cores?)+(?:count|num|qty)?"
    ),
    ColumnMeaning.MEMORY: re.compile(rf"(?:{_FILLER}|startup|static)*(?:v?memory|v?ram|v?mem)(?:{_FILLER}|startup)*"),
    ColumnMeaning.DISK: re.compile(rf"(?:{_FILLER}|max(?:imum)?)*{_DISK}(?:{_FILLER}|max(?:imum)?)*"),
}
_IDS = (
    *("vmuuid", "uuid", "instanceuuid", "vmguid", "guid", "biosuuid", "vmid", "virtualmachineid", "mobid", "moid"),
    *("moref", "objectid", "instanceid", "id"),
)
_LAST_RESORT = {ColumnMeaning.DISK: "size"}


def known_headings() -> list[str]:
    """Return the headings that identify the heading row."""
    sized = (*_HEADINGS[ColumnMeaning.MEMORY], *_HEADINGS[ColumnMeaning.DISK])
    return [
        *(name for names in _HEADINGS.values() for name in names),
        *(f"{name} {unit}" for name in sized for unit in ("GB", "MB")),
    ]


def guess_columns(headings: Sequence[str]) -> dict[ColumnMeaning, str]:
    """Return the fields that can be recognized from the headings. No heading is used twice."""
    by_key: dict[str, str] = {}
    # Prefer headings with a unit: `MemoryGB` is more reliable than `Memory`, and `Disk GB` than `Disk`.
    for heading in sorted(headings, key=lambda heading: unit_of(heading)[1] is None):
        for form in (heading, unit_of(heading)[0]):
            if form.strip():
                by_key.setdefault(heading_key(form), heading)
    # The line of headings may be written as a comment. Before a plural, the sign means `number of`.
    if headings and not _key(headings[0]).endswith("s"):
        by_key.setdefault(_key(headings[0].lstrip(_COMMENT_SIGNS)), headings[0])
    columns: dict[ColumnMeaning, str] = {}
    for field, names in _HEADINGS.items():
        known = [by_key[key] for key in map(heading_key, names) if key in by_key]
        unused = [heading for heading in _candidates(field, known, headings) if heading not in columns.values()]
        if unused and unused[0]:
            columns[field] = unused[0]
    return columns


def _candidates(field: ColumnMeaning, known: list[str], headings: Sequence[str]) -> list[str]:
    """Return the headings that may have a field, the best first: the `known` ones, and then those of its form."""
    candidates = list(known)
    if field is ColumnMeaning.DISK:
        if any(unit_of(heading)[1] for heading in known):
            # Next to `Capacity GB`, a plain `Disk` is more likely its name.
            candidates = [heading for heading in known if heading_key(heading) not in ("disk", "storage")]
        candidates += filter(is_one_disk, headings)
    if field in _FORMS:
        matching_headings = [heading for heading in headings if _FORMS[field].fullmatch(_key(heading))]
        # `Disks` and `Hard drives` count them, or list their names.
        candidates += [heading for heading in matching_headings if not _is_count(heading, field)]
    candidates += [heading for heading in headings if _key(heading) == _LAST_RESORT.get(field)]
    if field is ColumnMeaning.VCPUS and any(_key(heading).endswith("persocket") for heading in headings):
        # `unused_columns` then offers to multiply them.
        candidates += [heading for heading in headings if re.fullmatch("(?:num|numberof|v?cpu)?sockets", _key(heading))]
    return candidates


def is_one_disk(heading: str) -> bool:
    """Return whether a column has the size of one of several disks."""
    key = _key(heading)
    is_named = _ONE_DISK.fullmatch(key) is not None and not _FORMS[ColumnMeaning.DISK].fullmatch(key)
    return is_named or bool(drive_letter(heading))


def drive_letter(heading: str) -> str:
    """Return the letter of `C: (GB)`, `D:` or `E (GB)` in lowercase, and an empty text for other headings."""
    name, unit = unit_of(heading)
    match = _DRIVE_LETTER.fullmatch(name.strip())
    if match is not None and (unit is not None or ":" in name):
        return match[1].lower()
    return ""


def may_be_disk(heading: str) -> bool:
    """Return whether a column that isn't recognized could have the size of a disk."""
    key = heading_key(heading)
    is_size = unit_of(heading)[1] is not None or re.search("size|capacity", key) is not None
    is_other = re.search("use|free|consumed|read|write|sector|block|file|mem|ram|total|provisioned", key) is not None
    return is_size and not is_other and re.search(rf"{_DISK}|data|lun", key) is not None


def _is_count(heading: str, field: ColumnMeaning) -> bool:
    is_plural = _key(heading).endswith("s") or _key(heading) == "volume"
    return field is ColumnMeaning.DISK and is_plural and unit_of(heading)[1] is None


def _key(heading: str) -> str:
    return heading_key(unit_of(heading)[0])


def words_of(heading: str) -> str:
    """Return a heading as lowercase words without accents: `memory demand gb` for `MemoryDemand_GB`."""
    spaced = re.sub(r"(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})|(?<=[A-Za-z])(?=\d)|[_/.()\[\]*:-]", " ", heading)
    letters = unicodedata.normalize("NFKD", spaced.casefold())
    return " ".join(re.sub("[\u0300-\u036f]", "", letters).split())


def id_place(headings: Sequence[str]) -> int | None:
    """Return the column that tells VMs with the same name apart."""
    keys = [heading_key(heading) for heading in headings]
    return next((keys.index(key) for key in _IDS if key in keys), None)


def is_list_of_vms(columns: Mapped) -> bool:
    """Return whether these columns name VMs and say something about their size."""
    return ColumnMeaning.NAME in columns and (ColumnMeaning.MEMORY in columns or ColumnMeaning.VCPUS in columns)
