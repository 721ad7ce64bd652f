"""What the return of a VM to a checkpoint does to other computers. The lab simulates none of that."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller
from hvgui.requests.checks.added_disk_warnings import is_replicated


def warn_of_earlier_state(vm: VirtualMachine) -> Iterator[str]:
    """Yield the warnings for a domain controller and a replicated VM, in a rehearsal as before the real step."""
    if may_be_controller(vm):
        what = "is a domain controller" if vm.guest.is_domain_controller else "is named like a domain controller"
        yield f"{vm.name} {what}. Returning one to an earlier state can lose changes to the domain, such as passwords."
    if is_replicated(vm):
        yield f"{vm.name} is replicated. Its replica may have to be resynchronized afterward."
