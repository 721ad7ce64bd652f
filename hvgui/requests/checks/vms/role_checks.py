"""What follows for a request from the role of its VM: that role may be stopped, or hold further VMs."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.problems import Problem, warning

ROLE_STOPPED = "role-stopped"


def stopped_role_refusal(vm: VirtualMachine) -> Problem:
    """Return why nothing that needs Hyper-V is done to a VM that no node lists."""
    text = f"The role of {vm.name} is stopped, so Hyper-V lists this VM on no node."
    remedy = "Start it, or bring its resource Virtual Machine Configuration online in Failover Cluster Manager."
    return Problem(ROLE_STOPPED, text, remedy, vm.name)


def starts_through_role(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether only the cluster can start a VM. It knows the start order, and has stopped and failed roles."""
    if cluster.group_sets.before(vm.id):
        return True
    return vm.highly_available and (vm.is_failed or vm.is_unlisted or not is_2012(cluster))


def started_with(cluster: Cluster, vm: VirtualMachine) -> list[VirtualMachine]:
    """Return the other VMs that the start of a VM starts, because they are in its role."""
    mates = [mate for mate in role_mates(cluster, vm) if not mate.state.holds_memory]
    return mates if mates and starts_through_role(cluster, vm) else []


def role_start_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn of what the start of a VM's role does unseen, and name each VM of that role."""
    if vm.is_unlisted:
        unknown = "Whether the VM is saved or off can't be read, and its files are as last read."
        if not vm.disks and source_of(cluster, RecordFact.DISK_LIST, vm).is_guess:
            unknown = "Its memory isn't known, nor whether another VM builds on its disks."
        yield warning(ROLE_STOPPED, f"This starts the stopped role of {vm.name}.", unknown, subject=vm.name)
    mates = role_mates(cluster, vm)
    if mates and starts_through_role(cluster, vm):
        names = list_names([held.name for held in (vm, *mates)], len(mates) + 1)
        text = f"This starts the whole role {vm.role_name}, which holds {names}."
        yield warning("starts-role", text, subject=vm.name)


def role_move_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn that a move of a VM's role takes its other VMs along."""
    if mates := role_mates(cluster, vm):
        names = list_names([mate.name for mate in mates], len(mates))
        text = f"The cluster moves the whole role {vm.role_name}, which also holds {names}."
        yield warning("moves-role", text, f"The forecast only has {vm.name}.", subject=vm.name)
