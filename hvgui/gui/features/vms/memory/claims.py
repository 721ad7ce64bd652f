"""What the VMs of Dynamic Memory take of their nodes."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.units import MIB
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.features.vms.memory.selection import find_coming_bytes
from hvgui.gui.space.room import Claim, ClaimState
from hvgui.lab.drafts.memory import MemoryDraft
from hvgui.requests.core.lack_of_room import LackOfMemory


def list_claims(outlook: MemoryOutlook, vms: Iterable[VirtualMachine], draft: MemoryDraft) -> Iterator[Claim]:
    """Yield a block for each VM, which follows its demand. What it's about to gain is dashed."""
    cluster = outlook.cluster
    judged = {vm.id for vm in outlook.judged_vms}
    for vm in vms:
        is_known = not rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
        present = Claim.present(vm.id, vm_label(cluster, vm), vm.owner, vm.assigned_bytes, vm.id)
        present = present._replace(is_size_known=is_known, usual_bytes=vm.memory.settings.startup_bytes)
        problems = draft.problems_by_vm.get(vm.id, ())
        if any(isinstance(problem, LackOfMemory) for problem in problems):
            yield present
            more_bytes = max(0, draft.edits.growth_bytes(vm))
            yield present._replace(size_bytes=more_bytes, state=ClaimState.LEFT_OUT, booked_bytes=0)
            continue
        can_tell = vm.id in judged or not outlook.drafted_settings(vm).dynamic
        coming_bytes = find_coming_bytes(outlook, vm) if can_tell else None
        if coming_bytes is None or abs(coming_bytes - vm.assigned_bytes) < MIB:
            yield present
        elif coming_bytes > vm.assigned_bytes:
            share = vm.assigned_bytes / coming_bytes
            yield present._replace(size_bytes=round(coming_bytes), state=ClaimState.COMING, done_share=share)
        else:
            kept_bytes = round(coming_bytes)
            freed_bytes = vm.assigned_bytes - kept_bytes
            yield present._replace(size_bytes=kept_bytes, booked_bytes=kept_bytes)
            yield present._replace(size_bytes=freed_bytes, state=ClaimState.LEAVING, booked_bytes=freed_bytes)
