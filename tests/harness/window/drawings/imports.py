"""What Import lists of its new VMs, each with its record."""

from collections.abc import Iterator

from hvgui.cluster.records.vms import VirtualMachine, first_memory_file_bytes, sid_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from tests.harness.window.drawings.pairs import Pair, is_settled


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    job = dialog.job
    if not dialog.graphs.isVisible() or not is_settled(dialog) or is_imported(job.cluster):
        return
    vms = {vm.name: vm for vm in job.cluster.vms.values()}
    if job.phase is JobPhase.DRAFTING:
        yield from _of_list(dialog, {vm.name: vm for vm in job.forecast.preview.vms})
    elif job.phase is JobPhase.DONE:
        yield from _of_list(dialog, vms)
    yield from _of_identities(dialog, vms)


def _of_list(dialog: JobDialog, vms: dict[str, VirtualMachine]) -> Iterator[Pair]:
    job = dialog.job
    if dialog.graphs.rows is None or not dialog.graphs.rows.table.isVisible():
        return
    rows = dialog.graphs.rows.table.rows()
    yield Pair("the number of new VMs", len(rows), len(job.draft.plan.rows))
    for row in rows:
        if job.phase is JobPhase.DONE:
            yield Pair("the status of a new VM", not row.reason, row.name in vms)
        vm = vms.get(row.name)
        if vm is None or row.reason:
            continue
        if not job.cluster.is_standalone:
            yield Pair("the node of a new VM", row.target.split(", ")[0], job.cluster.nodes[vm.owner].name)
        if not vm.snapshots and not vm.is_running:  # A guest's disks grow.
            # The row has the room that the job takes, also if the VM was stopped again since.
            will_start = job.draft.plan.choices.then_start
            memory_bytes = first_memory_file_bytes(job.cluster.profile, vm, will_start=will_start)
            size = format_bytes(sum(disk.file_bytes for disk in vm.disks) + memory_bytes)
            yield Pair("the size of a new VM", row.cells[0].text, size)


def _of_identities(dialog: JobDialog, vms: dict[str, VirtualMachine]) -> Iterator[Pair]:
    pair = dialog.graphs.cards.pair
    sides = [(pair.original, [row.old for row in pair.rows]), (pair.copy, [row.new for row in pair.rows])]
    for side, (card, values) in zip(("original", "copy"), sides, strict=True):
        vm = vms.get(card.name)
        if vm is None or not card.exists or card.is_export:
            continue
        if card.node:
            yield Pair(f"the node of the {side}", card.node, dialog.job.cluster.nodes[vm.owner].name)
        recorded = {
            "Unique ID": vm.guid,
            "MAC address": ", ".join(adapter.mac for adapter in vm.adapters),
            "Windows SID": sid_of(vm),
        }
        for row, value in zip(pair.rows, values, strict=True):
            if value and row.caption in recorded:
                yield Pair(f"the {row.caption} of the {side}", value.lower(), recorded[row.caption].lower())
