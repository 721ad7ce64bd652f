"""Asks about the annotations in RVTools' vInfo and the columns that people have added to it, as for any other table."""

from msgspec.structs import replace

from hvgui.cluster.values.units import MIB
from hvgui.exchange.tables.generic_table import copies_of
from hvgui.exchange.tables.headings import ColumnMeaning
from hvgui.exchange.tables.questions import TableQuestions
from hvgui.exchange.tables.row_values import RowReader, VmRow
from hvgui.exchange.tables.table import MAX_VMS, ListedDisk, ListedInventory, ListedVm, SourceTable, too_many_rows

_STANDARD_COLUMNS = {
    ColumnMeaning.NAME: "VM in vInfo",
    ColumnMeaning.STATE: "Powerstate",
    ColumnMeaning.VCPUS: "CPUs",
    ColumnMeaning.MEMORY: "Memory",
    ColumnMeaning.DISK: "Provisioned",
}


def with_custom_columns(export: ListedInventory, questions: TableQuestions) -> ListedInventory:
    """Return an export whose VMs are as large and as many as the answers say. Raises TableError."""
    headings = list(dict.fromkeys(heading for cells in export.custom_cells for heading in cells))
    if not headings:
        return export
    cells = [
        [*_standard_cells(vm), *(custom.get(heading, "") for heading in headings)]
        for vm, custom in zip(export.vms, export.custom_cells, strict=True)
    ]
    table = SourceTable("vInfo", [*_STANDARD_COLUMNS.values(), *headings], cells)
    reader = RowReader(
        export.source, table, {meaning: place for place, meaning in enumerate(_STANDARD_COLUMNS)}, questions
    )
    rows = reader.read()
    if sum(row.count for row in rows) > MAX_VMS:
        raise too_many_rows(export.source)
    vms: list[ListedVm] = []
    for vm, row in zip(export.vms, rows, strict=True):
        vms += copies_of(_enlarged(vm, row), row.count)
    uses = {table.headings[place]: use for place, use in reader.uses.items() if place >= len(_STANDARD_COLUMNS)}
    columns = tuple(
        replace(column, used_as=column.used_as or uses.get(column.heading, "")) for column in export.columns
    )
    return replace(export, vms=tuple(vms), columns=columns, custom_cells=())


def _standard_cells(vm: ListedVm) -> list[object]:
    """Return cells that leave no doubt: the sizes have units, and a state shows that the row isn't a total."""
    sizes = (f"{size // MIB} MB" for size in (vm.memory_bytes, vm.disk_bytes))
    return [vm.name, "poweredOn" if vm.is_on else "poweredOff", vm.vcpus, *sizes]


def _enlarged(vm: ListedVm, row: VmRow) -> ListedVm:
    missing_bytes = row.disk_bytes - vm.disk_bytes
    disks = vm.disks
    if missing_bytes > 0:
        disks += (ListedDisk(missing_bytes, missing_bytes // 2, is_use_estimated=True),)
    return replace(
        vm,
        vcpus=max(vm.vcpus, row.vcpus),
        memory_bytes=max(vm.memory_bytes, row.memory_bytes),
        disks=disks,
        is_memory_known=vm.is_memory_known and row.is_memory_known,
        are_disks_complete=vm.are_disks_complete and row.are_disks_complete,
    )
