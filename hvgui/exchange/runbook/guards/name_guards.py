"""The guards that the roles, switches and sets that a step names are there, or that their names are still free.

These steps have several commands, and would otherwise fail after the first.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import switch_name, switch_named
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.runbook.core.guard import AsRead, Checked, Guard
from hvgui.exchange.runbook.core.guard_tables import NEEDS, VM_NEEDS
from hvgui.exchange.runbook.guards.common_guards import count_is, value_is
from hvgui.requests.core.powershell import (
    is_2012,
    on_host,
    quoted,
    where_name_is,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover.failover_policy import SetGroupSet
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import AddAdapter, SetAdapter
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.vms.create_and_delete import NewVm, new_machine
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.settings import RenameVm


def new_name_is_free(request: Request, cluster: Cluster) -> Iterator[Guard]:
    """Yield the guard that no VM has the name yet that a request gives to one. Later steps find a new VM by it."""
    if not is_2012(cluster):
        return
    vm = request.vm_in(cluster)
    if isinstance(request, ImportVm):
        yield _name_is_free(cluster, request.machine.name, request.machine.owner)
    elif isinstance(request, NewVm):
        yield _name_is_free(cluster, request.name, request.node)
    elif isinstance(request, CloneVm) and vm is not None:
        yield _name_is_free(cluster, request.name, vm.owner if request.to is None else request.to)
    elif isinstance(request, RenameVm) and vm is not None and request.name.casefold() != vm.name.casefold():
        yield _name_is_free(cluster, request.name, vm.owner)


def _name_is_free(cluster: Cluster, name: str, node: NodeId) -> Guard:
    count = f"(Get-VMCount {quoted(name)} -On {quoted(node_name(cluster, node))})"
    return Guard(value_is(f"The number of VMs named {name}", count, 0), is_early=True)


@VM_NEEDS.register(AddAdapter, SetAdapter)
def _switch_exists(request: AddAdapter | SetAdapter, cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    switch = switch_named(cluster, request.switch or "")
    if switch is not None and switch.is_on(vm.owner):
        switches = f"Get-VMSwitch -ComputerName $vm.ComputerName | {where_name_is(switch.name)}"
        yield AsRead(count_is(f"switches named {switch.name} on the node of {vm.name}", switches, 1))


@VM_NEEDS.register(RenameVm)
def _role_can_be_renamed(request: RenameVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    name = request.role_after(vm)
    if vm.highly_available and name.casefold() != vm.role_name.casefold():
        yield Checked(_role_name_is_free(name))


@VM_NEEDS.register(MakeHighlyAvailable)
def _role_can_be_added(_request: MakeHighlyAvailable, cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    if is_2012(cluster):
        yield Checked(value_is(f"The clustering of {vm.name}", "$vm.IsClustered", False))
        yield Checked(_role_name_is_free(vm.name))


@NEEDS.register(NewVm)
def _vm_can_be_created(request: NewVm, cluster: Cluster) -> Iterator[Checked]:
    if request.located(cluster).is_clustered:
        yield Checked(_role_name_is_free(request.name))
    if switch := switch_name(cluster, new_machine(cluster, request).adapters[0]):
        yield Checked(_switch_count_is(cluster, request.node, switch, 1))


@NEEDS.register(AddSwitch)
def _switch_name_is_free(request: AddSwitch, cluster: Cluster) -> Iterator[AsRead]:
    """Check that no switch has the name yet, because Hyper-V would create a second one."""
    new_switch = request.made(cluster)
    existing = switch_named(cluster, request.name)
    for node in cluster.nodes:
        has_it = existing is not None and existing.is_on(node)
        if new_switch.is_on(node) and not has_it:
            yield AsRead(_switch_count_is(cluster, node, request.name, 0))


@NEEDS.register(SetSwitch, RemoveSwitch)
def _each_node_has_the_switch(request: SetSwitch | RemoveSwitch, cluster: Cluster) -> Iterator[Checked]:
    switch = switch_named(cluster, request.switch)
    if switch is None:
        return
    nodes = [node for node in cluster.nodes if switch.is_on(node)]
    if isinstance(request, RemoveSwitch) and request.nodes:
        nodes = list(request.nodes)
    for node in nodes:
        yield Checked(_switch_count_is(cluster, node, switch.name, 1))
        if isinstance(request, SetSwitch) and request.name and request.name.casefold() != switch.name.casefold():
            yield Checked(_switch_count_is(cluster, node, request.name, 0))


@NEEDS.register(SetGroupSet)
def _providers_exist(request: SetGroupSet, _cluster: Cluster) -> Iterator[Checked]:
    for name in request.after:
        yield Checked(count_is(f"sets named {name}", f"Get-ClusterGroupSet | {where_name_is(name)}", 1))


def _role_name_is_free(name: str) -> str:
    # The usual lookup would be rewritten to find the VM's own role by its ID.
    return count_is(f"roles named {name}", f"Get-VMRole {quoted(name)} | Where-Object {{ $_ }}", 0)


def _switch_count_is(cluster: Cluster, node: NodeId, name: str, count: int) -> str:
    switches = f"Get-VMSwitch {on_host(cluster, node)} | {where_name_is(name)}"
    return count_is(f"switches named {name} on {node_name(cluster, node)}", switches, count)
