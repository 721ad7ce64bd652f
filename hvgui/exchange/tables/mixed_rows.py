"""Finds the VMs in a list that also has rows for other things, such as disks, adapters and hosts."""

import re
from collections.abc import Sequence

from hvgui.cluster.records.events import Level
from hvgui.exchange.findings import Findings
from hvgui.exchange.tables.headings import ColumnMeaning, guess_columns, words_of
from hvgui.exchange.tables.table import SourceTable, TableError, cell_text, is_total, text_in

_Row = Sequence[object]
_KIND_HEADING = re.compile(
    r"@?(?:(?:object|resource|item|row|record|entity|entry|component|element|asset|ci|odata|ps) ?)?"
    r"(?:kind|type|typ|class|category)(?: name)?|object|resource|entity|component"
)
_VM_KIND = re.compile(r"\b(?:vm|guest|virtual ?machine|instance|qemu|lxc)s?$")
_DISK_KIND = re.compile(r"\b(?:(?:v|hard|vm)?disk|drive|vhdx?|vmdk|volume|festplatte)s?$")
_PART_KIND = re.compile(r"\b(?:adapter|v?nic|interface|controller|snapshot|checkpoint|dvd(?: drive)?|cd ?rom)s?$")
_OTHER_KIND = re.compile(r"\b(?:host|node|hypervisor|cluster|storage|data ?store|pool|sdn|network|switch)(?:e?s)?$")
"""These can also be the purpose of a VM, so they only count in a column that calls other rows VMs."""
_PART_NAME = re.compile(r"(?:hard (?:disk|drive)|network adapter|dvd drive)\b.*|.*\.(?:a?vhd[xs]?|vmdk|qcow2)")
_PART_HEADING = re.compile(r"\b(?:mac|switch|vlan|path|file|controller|size|capacity|parent|owner|vm)\b")


def only_vms(title: str, table: SourceTable, findings: Findings) -> SourceTable:
    """Return a list without its rows of other kinds. A disk that names its VM stays, as a further row of that VM.

    Raises TableError if the rows seem to be of different kinds, but nothing says which.
    """
    mixed = _MixedRows(table)
    if not mixed.sized:
        return table
    is_other = [mixed.is_other(row) for row in mixed.rows]
    mixed.refuse_unexplained(title, [row for row, other in zip(mixed.rows, is_other, strict=True) if not other])
    if mixed.headings == list(table.headings) and not any(is_other):
        return table
    kept: list[_Row] = []
    disks: list[_Row] = []
    for row, other in zip(mixed.rows, is_other, strict=True):
        if not other or mixed.continues_a_vm(row):
            kept.append(row)
        elif disk := mixed.as_disk_of_its_vm(row):
            disks.append(disk)
        else:
            label = mixed.name(row) or ", ".join(filter(None, map(cell_text, row)))
            findings.assumed("This row isn't a VM. It was left out.", label[:40], Level.WARNING)
    vms = table.part(table.name, mixed.headings, [*kept, *disks])
    vms.titles = table.titles
    return vms


class _MixedRows:
    """Tells the rows of a list apart by their stated kind, and by the cells that they fill."""

    def __init__(self, table: SourceTable) -> None:
        self.rows = list(table.rows)
        self.headings = list(table.headings)
        self._size_places = [self._place(ColumnMeaning.MEMORY), self._place(ColumnMeaning.VCPUS)]
        self.sized = [row for row in self.rows if self._has_sizes(row)]
        """The rows with memory or processors."""
        self._name_place = self._find_names()
        self._disk_place = self._place(ColumnMeaning.DISK)
        self._host_place = self._place(ColumnMeaning.HOST)
        self._kind_places = [
            place for place, heading in enumerate(self.headings) if _KIND_HEADING.fullmatch(words_of(heading))
        ]
        self._places_that_name_vms = {
            place
            for place in self._kind_places
            if any(_VM_KIND.search(words_of(text)) for text in {text_in(row, place) for row in self.rows})
        }
        self._vm_names = {self.name(row).casefold() for row in self.sized} - {""}
        self._host_names = {text_in(row, self._host_place).casefold() for row in self.sized if self._has_host(row)}

    def name(self, row: _Row) -> str:
        return text_in(row, self._name_place)

    def is_other(self, row: _Row) -> bool:
        """Return whether a row is clearly something other than a VM."""
        for place in self._kind_places:
            kind = words_of(text_in(row, place))
            is_part = _DISK_KIND.search(kind) or _PART_KIND.search(kind)
            if place not in self._places_that_name_vms:
                if is_part and not self._has_sizes(row):
                    return True
            elif kind:
                is_vm = _VM_KIND.search(kind) or (self._has_sizes(row) and not is_part and not _OTHER_KIND.search(kind))
                return not is_vm
        name = self.name(row).casefold()
        if name in self._host_names and not self._has_host(row):
            return True
        return not self._has_sizes(row) and _PART_NAME.fullmatch(name) is not None

    def refuse_unexplained(self, title: str, rows: Sequence[_Row]) -> None:
        """Raise TableError for a row with its own name and no sizes that has the columns of a part of a VM."""
        part_places = [
            place
            for place, heading in enumerate(self.headings)
            if _PART_HEADING.search(words_of(heading)) and not any(text_in(row, place) for row in self.sized)
        ]
        for row in rows:
            name = self.name(row)
            if not name or name.casefold() in self._vm_names or is_total(name) or self._is_called_vm(row):
                continue
            for place in part_places:
                if text_in(row, place):
                    raise TableError(
                        f"{title} has rows of different kinds: '{name[:40]}' has no memory or processors, and only "
                        f"such rows have a value under '{self.headings[place]}'. Export only the VMs."
                    )

    def continues_a_vm(self, row: _Row) -> bool:
        """Return whether a row is a disk under the name of its VM, or one that names neither itself nor a VM."""
        if not self._is_disk(row):
            return False
        name = self.name(row)
        return name.casefold() in self._vm_names if name else not self._vm_named_in(row)

    def as_disk_of_its_vm(self, row: _Row) -> _Row | None:
        """Return a row with only a disk's size and the name of its VM. None: it's no disk, or names no VM."""
        vm = self._vm_named_in(row)
        if not vm or not self._is_disk(row) or self._name_place is None or self._disk_place is None:
            return None
        cells: list[object] = [None] * len(self.headings)
        cells[self._name_place] = vm
        cells[self._disk_place] = row[self._disk_place]
        return cells

    def _place(self, meaning: ColumnMeaning) -> int | None:
        heading = guess_columns(self.headings).get(meaning)
        return None if heading is None else self.headings.index(heading)

    def _find_names(self) -> int | None:
        """Return the column with the VMs' names. One that only other rows fill loses its heading."""
        place = self._place(ColumnMeaning.NAME)
        if place is None or any(text_in(row, place) for row in self.sized):
            return place
        heading = self.headings[place]
        self.headings[place] = ""
        if (better := self._find_names()) is not None:
            return better
        self.headings[place] = heading
        return None

    def _has_sizes(self, row: _Row) -> bool:
        return any(text_in(row, place) not in ("", "0") for place in self._size_places)

    def _has_host(self, row: _Row) -> bool:
        return text_in(row, self._host_place).casefold() not in ("", self.name(row).casefold())

    def _kinds(self, row: _Row) -> list[str]:
        return [words_of(text_in(row, place)) for place in self._kind_places]

    def _is_called_vm(self, row: _Row) -> bool:
        return any(map(_VM_KIND.search, self._kinds(row)))

    def _is_disk(self, row: _Row) -> bool:
        is_called_disk = any(_DISK_KIND.search(kind) and not _PART_KIND.search(kind) for kind in self._kinds(row))
        return is_called_disk and bool(text_in(row, self._disk_place))

    def _vm_named_in(self, row: _Row) -> str:
        return next((text for text in map(cell_text, row) if text.casefold() in self._vm_names), "")
