"""The request that changes the notes of a VM."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.requests.powershell import on_vm, quoted
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, vm_name

LONGEST_NOTES = 10_000


class SetNotes(Request, frozen=True, tag="set-notes"):
    """Change the notes of a VM. This is possible at any time."""

    title_text = "Change the notes of {vm}"

    vm: VmId
    notes: str = ""

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.vm not in cluster.vms:
            return (Problem("no-such-vm", f"{vm_name(cluster, self.vm)} wasn't found in this cluster."),)
        if len(self.notes) > LONGEST_NOTES:
            text = f"Can't save notes with {len(self.notes):,} characters because the maximum is {LONGEST_NOTES:,}."
            return (Problem("notes", text, "Shorten them."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        by_hand = f"In its settings under Name, write these notes: {self.notes}"
        return on_vm(cluster, self.vm, f"Set-VM -Notes {quoted(self.notes)}", by_hand)
