"""What Import lists of its new VMs, each with its record."""

from collections.abc import Iterator

from hvgui.cluster.records.vms import VirtualMachine, sid_of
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
    tree = dialog.graphs.vm_list.tree
    if not tree.isVisible():
        return
    copies = job.draft.plan.copies
    yield Pair("the number of new VMs", tree.topLevelItemCount(), len(copies))
    for item, copy in zip(map(tree.topLevelItem, range(tree.topLevelItemCount())), copies, strict=False):
        yield Pair("the name of a new VM", item.text(0), copy.vm.name)
        vm = vms.get(copy.vm.name)
        if vm is None:
            continue
        yield Pair("the node of a new VM", item.text(1), job.cluster.nodes[vm.owner].name)
        if not vm.snapshots and not vm.is_running:  # A guest's disks grow.
            yield Pair("the size of a new VM", item.text(2), format_bytes(sum(disk.file_bytes for disk in vm.disks)))
        if job.phase is JobPhase.DONE and job.draft.plan.choices.then_start == vm.is_running:
            yield Pair("the status of a new VM", item.text(3), "Started" if vm.is_running else "Added")


def _of_identities(dialog: JobDialog, vms: dict[str, VirtualMachine]) -> Iterator[Pair]:
    pair = dialog.graphs.cards.pair
    sides = [(pair.original, [row.old for row in pair.rows]), (pair.copy, [row.new for row in pair.rows])]
    for side, (card, values) in zip(("original", "copy"), sides, strict=True):
        vm = vms.get(card.name)
        if vm is None or not card.exists or card.is_export or card.vm_count > 1:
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
