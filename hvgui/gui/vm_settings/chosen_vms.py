"""The VMs whose settings are shown: one VM, or several that get the same values."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.vm_watch import why_fixed


class ChosenVms:
    """The VMs of one window."""

    def __init__(self, vms: tuple[VmId, ...], context: CommandContext) -> None:
        self.vms, self.context = vms, context
        self.shut_down: set[VmId] = set()
        """VMs that were shut down from this window to change settings that are fixed while they run."""

    @property
    def cluster(self) -> Cluster:
        """The current state of the cluster."""
        return self.context.cluster

    @property
    def records(self) -> tuple[VirtualMachine, ...]:
        """The current records of the VMs. Empty after the lab is closed."""
        if not self.context.has_lab:
            return ()
        known = self.cluster.vms  # looked up once: there can be 8,000 VMs, and pages ask often
        return tuple(known[vm] for vm in self.vms if vm in known)

    @property
    def first(self) -> VirtualMachine:
        """The VM, or the first of several."""
        return self.cluster.vms[self.vms[0]]

    @property
    def is_one(self) -> bool:
        """Whether there is only one VM."""
        return len(self.vms) == 1

    def fixed(self) -> str:
        """Return why hardware settings can't be changed now, or an empty string if they can."""
        return next((reason for vm in self.records if (reason := why_fixed(self.context, vm.id))), "")

    def common(self, line: Callable[[VirtualMachine], str]) -> str:
        """Return a line about the VM, or the line that all VMs have in common."""
        return one_of(map(line, self.records))


def one_of(lines: Iterable[str]) -> str:
    """Return the line that all VMs have in common, or an empty string if they differ."""
    found = set(lines)
    return found.pop() if len(found) == 1 else ""
