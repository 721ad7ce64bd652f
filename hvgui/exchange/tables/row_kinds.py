"""Signs that the rows of a table aren't single VMs: that they are hosts, sizes on offer, or groups of VMs."""

import re
import statistics
from collections.abc import Sequence

from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.files.csv_files import heading_key
from hvgui.exchange.tables.headings import ColumnMeaning, guess_columns, words_of
from hvgui.exchange.tables.remarks import count_in
from hvgui.exchange.tables.rvtools import is_host_sheet
from hvgui.exchange.tables.table import ListedVm, SourceTable, TableError, cell_text, text_in, unit_of

_OF_VMS = re.compile(
    r"vm|vmname|vmid|vmuuid|vmstate|virtualmachine(?:name|state)?|guest(?:os|name)?|memory(?:startup|assigned)|vmhost"
)
"""Headings that only a list of VMs has."""
_OF_HOSTS = re.compile(
    r"logicalprocessor(?:s|count)?|physical(?:cpu|core|memory|processor)\w*|virtualmachinepath|"
    r"cputotalmhz|(?:#|num|numberof)?hosts|"
    r"(?:cpu|processor)(?:model|type|description)|servicetag|(?:ilo|idrac|ipmi|bmc)\w*|hyperthreading\w*|htactive|"
    r"(?:esxi?|hypervisor)(?:version|build)|(?:#|number|no|num)(?:of)?vms|(?:running|hosted|total)?vms|vmcount|"
    r"(?:in)?maintenancemode|drainstatus|warranty\w*|flavou?r\w*|maxdatadiskcount|ispublic|snapshottype|checkpointtype"
)
_VIRTUAL = re.compile(r"\bv ?(?:cpu|core|ram|mem)|virtual (?:cpu|proc)")
_HOST_WORD = (
    r"(?:(?:esxi?|hyper ?v|vm|physical|cluster) ?)?(?:hosts?|nodes?|hypervisors?|knoten)|esxi?|hyper ?v|physical|blade"
)
_HOST_TITLE = re.compile(
    r"(?:.* )?(?:hosts|nodes|hypervisors|vm ?host|hardware|flavou?rs|snapshots|checkpoints)(?: .*)?"
)
_HOST_NAME = re.compile(
    r"(?:.*[-_])?(?:esxi?|hv|hyper-?v|pve|xen|kvm|ahv|blade|host|node)(?:[-_]?(?:host|node|n))?[-_]?\d+[a-z]?(?:\..*)?"
)
_HARDWARE = re.compile(r"dell|\bhpe?\b|lenovo|cisco|fujitsu|supermicro|power ?edge|pro ?liant|primergy|\bucs")
_HOST_KIND = re.compile(f"^(?:{_HOST_WORD})")
_MODEL_HEADINGS = ("Model", "Hardware", "Modell", "Manufacturer", "Vendor", "Hersteller")
_KIND_HEADINGS = ("Type", "Kind", "Server type", "Class", "Typ")
_HOST_MEMORY_BYTES = 128 * GIB
_HOST_PROCESSORS = 16
"""Estimates: a typical host has at least this much, and a typical VM has less."""

_TIMES = re.compile(
    r"^(\d{1,4}) ?[x\u00d7] |[ (][x\u00d7] ?(?!64\b|86\b)(\d{1,4})\)?$|"
    r"[ (](\d{1,4}) ?(?:[x\u00d7]|vms|servers|pcs)\)?$",
    re.IGNORECASE,
)
_RANGE = re.compile(
    r"(.*?)\[?(\d{1,4})(?: ?(?:-|\u2013) ?\1| (?:-|to|bis) (?:\1)?| ?(?:\.\.\.?|\u2013|\u2026) ?(?:\1)?|"
    r"-(?=\d\d+\]?$))(\d{1,4})\]?"
)


def exported_type(table: SourceTable) -> str:
    """Return the type of the objects that Export-Csv has written, or an empty text."""
    first = text_in(table.titles[0], 0) if table.titles else ""
    if not first.startswith("#TYPE "):
        return ""
    return first.removeprefix("#TYPE ").rpartition(".")[2]


def is_export_of_hosts(table: SourceTable) -> bool:
    """Return whether the file itself says that it lists hosts."""
    return re.fullmatch(r"(?:VM)?Host(?:Impl)?|ClusterNode", exported_type(table)) is not None


def hosts_instead_of_vms(title: str) -> TableError:
    """Return the error for a list of hosts."""
    return TableError(f"{title} is a list of hosts, not of VMs. Export the VMs instead, for example with Get-VM.")


def host_heading(table: SourceTable) -> str:
    """Return a heading that a list of VMs hardly has, unless another one shows that it is such a list."""
    keys = {heading_key(unit_of(heading)[0]): heading for heading in table.headings}
    if any(map(_OF_VMS.fullmatch, keys)):
        return ""
    for key, heading in keys.items():
        # As one word, it's a property of Get-VMHost. Lists of VMs write it with a space.
        if _OF_HOSTS.fullmatch(key) or heading.casefold() == "memorycapacity":
            return heading
    return ""


def is_sheet_of_hosts(table: SourceTable) -> bool:
    """Return whether a sheet lists hosts, by its name. `Nodes` with virtual processors are VMs."""
    processors = words_of(guess_columns(table.headings).get(ColumnMeaning.VCPUS, ""))
    is_physical = any(re.search("socket|core", words_of(heading)) for heading in table.headings)
    return is_host_sheet(table.name) and (is_physical or not _VIRTUAL.search(processors))


def why_not_vms(table: SourceTable, name_heading: str, vms: Sequence[ListedVm]) -> str:
    """Return why the rows may be something other than VMs, as a clause. Empty: nothing suggests it."""
    kind = exported_type(table)
    if kind and not re.search("VirtualMachine|^VM(?:Memory|Processor)?$|PSCustomObject|Hashtable|DataRow", kind):
        return f"they were exported as {kind}"
    if heading := host_heading(table):
        return f"it has the column '{heading}'"
    if part := _name_of_a_part(table):
        return f"they are parts of VMs, such as '{part}'"
    keys = (heading_key(unit_of(heading)[0]) for heading in table.headings)
    if any(map(_OF_VMS.fullmatch, keys)) or "VirtualMachine" in kind:
        return ""
    for headings, pattern in ((_KIND_HEADINGS, _HOST_KIND), (_MODEL_HEADINGS, _HARDWARE)):
        place = table.place(*headings)
        if place is not None and all(pattern.search(words_of(text_in(row, place))) for row in table.rows):
            return f"of its column '{table.headings[place]}'"
    is_virtual = any(_VIRTUAL.search(words_of(heading)) for heading in table.headings)
    return "" if is_virtual else _sign_of_hosts(table, name_heading, vms)


def _name_of_a_part(table: SourceTable) -> str:
    """Return a name that shows the rows to be parts of VMs, or an empty text.

    Hyper-V gives adapters, drives and checkpoints a `VMName` beside their `Name`. A VM has the same in both.
    """
    headings = [heading.casefold() for heading in table.headings]
    if not {"name", "vmname"} <= set(headings):
        return ""
    name_column = headings.index("name")
    vm_column = headings.index("vmname")
    pairs = ((text_in(row, name_column), text_in(row, vm_column)) for row in table.rows)
    return next((name for name, vm in pairs if name and vm and name.casefold() != vm.casefold()), "")


def _sign_of_hosts(table: SourceTable, name_heading: str, vms: Sequence[ListedVm]) -> str:
    if re.fullmatch(_HOST_WORD, words_of(name_heading)):
        return f"their names are under '{name_heading}'"
    for title in (table.name, *(cell_text(cell) for row in table.titles for cell in row)):
        title_words = words_of(title)
        if _HOST_TITLE.fullmatch(title_words) and not re.search(r"\bvms\b|virtual|guest", title_words):
            return f"it is called '{title}'"
    if 2 * sum(_HOST_NAME.fullmatch(vm.name.casefold()) is not None for vm in vms) > len(vms):
        return f"of names such as {vms[0].name}"
    memory = round(statistics.median(vm.memory_bytes for vm in vms))
    vcpus = [vm.vcpus if vm.are_vcpus_known else _HOST_PROCESSORS for vm in vms]
    has_many_cores = statistics.median(vcpus) >= _HOST_PROCESSORS
    if memory >= 2 * _HOST_MEMORY_BYTES or (memory >= _HOST_MEMORY_BYTES and has_many_cores):
        return f"a typical row has {format_bytes(memory)} of memory"
    return ""


def vms_in_name(name: str, *, is_typed: bool) -> int:
    """Return how many VMs a name such as `RDS01-RDS12`, `12 x RDS`, `RDS (12)` or `DC1, DC2` seems to stand for.

    `RDS01-12` is also a usual name of one VM, so it counts only in a list that seems to be typed by hand.
    """
    if not is_typed and re.fullmatch(r"[\w.-]*\d-\d+|[\w.]*", name):
        return 1
    if times := _TIMES.search(name):
        return max(1, int(next(filter(None, times.groups()))))
    if names := names_in(name):
        return len(names)
    if re.fullmatch(r"[\w.-]*", name, re.ASCII):
        return 1
    return count_in(name)


def names_in(name: str) -> list[str]:
    """Return the names in a range such as `RDS01-RDS12` or a list such as `web01/web02`. Empty: it is neither."""
    span = _RANGE.fullmatch(name) if name[-1:].isdigit() or name.endswith("]") else None
    if span is not None:
        first = int(span[2])
        last = int(span[3])
        if first < min(last, 1_000) and last - first < 1_000:
            digits = len(span[2])
            return [f"{span[1]}{number:0{digits}}" for number in range(first, last + 1)]
    names = re.split(r" ?[,;&+/] ?| and | und ", name)
    if len(names) == 1 or not all(re.fullmatch(r"[\w.-]*\d[a-z]?", part) for part in names):
        return []
    # In `web01/02`, the later names are only numbers.
    stem = names[0].rstrip("0123456789")
    return [stem + part if part.isdecimal() else part for part in names]
