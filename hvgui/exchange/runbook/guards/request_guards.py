"""The PowerShell guards before and after a runbook step: its preconditions, and proof that its change was made.

They are functions that are registered for a type of request in `guard_tables`. Those on VMs are in `vm_guards`.
"""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet, StartupSetting
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.storage_pool import DriveState, Resiliency, lun_name_of
from hvgui.cluster.rules.network.switches import switch_named
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.guard import AsRead, Checked, Declared, Guard, Lookup, Unseen
from hvgui.exchange.runbook.core.guard_tables import NEEDS, RESULTS
from hvgui.exchange.runbook.core.plan import constant_assignments
from hvgui.exchange.runbook.guards import import_guards  # noqa: F401  registers its guards
from hvgui.exchange.runbook.guards.common_guards import (
    SUBSYSTEM,
    VM_TYPE,
    count_is,
    each_of,
    file_is_gone,
    files_are_unused,
    is_listed,
    new_lines,
    parameter_of,
    value_is,
    vm_is,
)
from hvgui.exchange.runbook.guards.file_obstacles import stopped_role_obstacles
from hvgui.exchange.runbook.guards.vm_guards import vm_preconditions
from hvgui.requests.core.powershell import (
    get,
    get_role,
    is_2012,
    on_host,
    quoted,
    quoted_list,
    role_name,
    where_name_is,
    whole_megabytes,
)
from hvgui.requests.core.problems import lun_name
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover import affinity, failover_policy
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration import settings
from hvgui.requests.network import switches
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.storage import pool, shared_volumes
from hvgui.requests.storage.disks import DeleteDetachedDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.vms.gpus import SetGpus

_RULE_NUMBERS = {
    AffinityKind.SAME_FAULT_DOMAIN: "1",
    AffinityKind.SAME_NODE: "2",
    AffinityKind.DIFFERENT_FAULT_DOMAIN: "3",
    AffinityKind.DIFFERENT_NODE: "4",
}
_TRIGGERS = {StartupSetting.DELAY: ["Delay", "1"], StartupSetting.ONLINE: ["Online", "2"]}
_RESILIENCIES = {
    Resiliency.TWO_WAY: ["Mirror with 2 copies"],
    Resiliency.THREE_WAY: ["Mirror with 3 copies"],
    Resiliency.DUAL_PARITY: ["Parity for 2 failures"],
    Resiliency.MIRROR_PARITY: ["Mirror with 3 copies", "Parity for 2 failures"],
    Resiliency.NESTED_MIRROR: ["Mirror with 4 copies"],
    Resiliency.NESTED_PARITY: ["Mirror with 4 copies", "Nested parity"],
    Resiliency.FOUR_COPIES: ["Mirror with 4 copies"],
}
"""As the script's `Get-Resiliency` describes them."""


def _pool_disks(name: str, count: int) -> str:
    return count_is(f"virtual disks named {name}", f"Get-PoolDisk {quoted(name)}", count)


def preconditions(request: Request, cluster: Cluster) -> Iterator[Declared]:
    """Yield guards that the real cluster matches the lab wherever a difference could make the request harmful.

    They also record the values that are compared afterwards.
    """
    if not is_2012(cluster):
        return
    yield from NEEDS.of(request, cluster)
    yield from vm_preconditions(request, cluster)


@NEEDS.register(switches.SetSwitch)
def _save_adapters(request: switches.SetSwitch, cluster: Cluster) -> Iterator[Lookup]:
    if _is_rebound(request, cluster):
        yield Lookup(f"Save-Value {_bound_adapters(cluster, request.switch)}")


@NEEDS.register(affinity.AddAffinityRule, affinity.SetAffinityRule, failover_policy.SetGroupSet)
def _roles_have_their_names(
    request: affinity.AddAffinityRule | affinity.SetAffinityRule | failover_policy.SetGroupSet, cluster: Cluster
) -> Iterator[AsRead]:
    """Check the names of the roles, because the cmdlets of rules and sets can't find a role by its ID."""
    for vm_id in request.vms or ():
        vm = cluster.vms.get(vm_id)
        if vm is not None and vm.highly_available:
            yield AsRead(value_is(f"The role of {vm.name}", f"({get_role(cluster, vm.id)}).Name", vm.role_name))


@NEEDS.register(pool.CreateVolume)
def _volume_name_is_free(request: pool.CreateVolume, cluster: Cluster) -> Iterator[Checked]:
    if cluster.pool.exists:
        yield Checked(_pool_disks(request.name.strip(), 0))


@NEEDS.register(DeleteDetachedDisk)
def _is_still_detached(request: DeleteDetachedDisk, cluster: Cluster) -> Iterator[Guard]:
    if detached := cluster.detached_disks.get(request.key):
        obstacles = stopped_role_obstacles(cluster, detached.disk.path)
        yield from (Guard(line, obstacles) for line in files_are_unused(cluster, [detached.disk]))


@NEEDS.register(shared_volumes.MoveLun)
def _no_other_disk_moves(request: shared_volumes.MoveLun, cluster: Cluster) -> Iterator[Unseen]:
    lun = cluster.luns.get(request.lun)
    if lun is not None and lun.use is not LunUse.WITNESS:
        known = quoted_list(lun_name(cluster, other.id) for other in cluster.luns.values())
        unknown = f"$_.OwnerGroup.GroupType -eq 'AvailableStorage' -and @({known}) -notcontains $_.Name"
        disks = each_of(f"Get-ClusterResource | Where-Object {{ {unknown} }}", "$_.Name")
        yield Unseen(value_is("The list of disks that would move too but aren't in the lab", disks, ""))


def cluster_property_guards(commands: Iterable[str]) -> Iterator[str]:
    """Yield a guard for each property of the cluster that commands set."""
    for lookup, name, value in constant_assignments(commands):
        if name == "EnableSharedVolumes":
            yield value_is(name, f"{lookup}.{name}", ["Enabled", "Enabled/NoticeRead"], "-OneOf")
        elif name != "Name":  # the lookup has the old one
            yield f"Assert-Value {quoted(name)} {lookup}.{name} {value}"


def cluster_result_guards(request: Request, before: Cluster, after: Cluster) -> Iterator[str]:
    """Yield the guards of what a request has changed besides VMs and the states of nodes."""
    yield from RESULTS.of(request, before, after)


@RESULTS.register(shared_volumes.AddSharedVolume)
def _is_shared(request: shared_volumes.AddSharedVolume, _before: Cluster, after: Cluster) -> Iterator[str]:
    name = lun_name(after, request.lun)
    yield count_is(f"volumes named {name}", f"Get-ClusterSharedVolume | {where_name_is(name)}", 1)


@RESULTS.register(shared_volumes.MoveLun)
def _luns_have_moved(request: shared_volumes.MoveLun, before: Cluster, after: Cluster) -> Iterator[str]:
    for name in (lun_name(after, lun.id) for lun in request.moved(before)):
        owner = f"({get('Get-ClusterResource', name)}).OwnerNode"
        yield value_is(f"The owner of {name}", owner, node_name(after, request.to))


@RESULTS.register(DeleteDetachedDisk)
def _detached_file_is_gone(request: DeleteDetachedDisk, before: Cluster, _after: Cluster) -> Iterator[str]:
    if (detached := before.detached_disks.get(request.key)) and detached.disk.lun is None:
        yield from file_is_gone(before, request.key[0], detached.disk.path)


@RESULTS.register(pool.CreateVolume)
def _new_volume(request: pool.CreateVolume, before: Cluster, _after: Cluster) -> Iterator[str]:
    if not before.pool.exists:
        return
    name = request.name.strip()
    yield _pool_disks(name, 1)
    parts = _RESILIENCIES[request.chosen(before)]
    yield value_is(f"The resiliency of {name}", f"@(Get-Resiliency {quoted(name)})", parts, "-AnyOrder")
    # Windows rounds the size up.
    size_bytes = whole_megabytes(request.size_bytes)
    yield value_is(f"The full size of {name}", f"((Get-PoolDisk {quoted(name)}).Size -ge {size_bytes})", True)
    shared = f"Get-ClusterSharedVolume | {where_name_is(lun_name_of(name))}"
    yield count_is(f"Cluster Shared Volumes on {name}", shared, 1)


@RESULTS.register(ExtendVolume, ExtendLun)
def _volume_is_larger(request: ExtendVolume | ExtendLun, before: Cluster, _after: Cluster) -> Iterator[str]:
    extension = request.extension(before)
    if extension.volume is not None and not extension.volume.share:
        # The partition is a little smaller than its disk.
        least_bytes = whole_megabytes(extension.new_bytes) - GIB // 2
        size = f"@(({get('Get-ClusterSharedVolume', extension.lun.name)}).SharedVolumeInfo)[0].Partition.Size"
        yield value_is(f"The new size of {extension.name}", f"({size} -ge {least_bytes})", True)


@RESULTS.register(pool.AddDrives, AddNode)
def _has_new_drives(request: pool.AddDrives | AddNode, before: Cluster, after: Cluster) -> Iterator[str]:
    """Wait for the new drives, which the pool claims in the background."""
    nodes = (request.node,) if isinstance(request, AddNode) else request.chosen_nodes(before)
    for node in (node for node in nodes if node in after.pool.nodes):
        name = node_name(before, node)
        count = sum(drive.state is not DriveState.RETIRED for drive in after.pool.drives_of(node))
        yield value_is(f"The new drives of {name}", f"(@(Get-NodeDrive {quoted(name)}).Count -ge {count})", True)


@RESULTS.register(AddNodeMemory)
def _has_more_memory(request: AddNodeMemory, before: Cluster, _after: Cluster) -> Iterator[str]:
    node = before.nodes[request.node]
    if is_2012(before) and node.has_power:
        # Windows reports a little less than is installed.
        least_kib = (request.memory_bytes - min(2 * GIB, (request.memory_bytes - node.memory_bytes) // 2)) // 1024
        system = f"Get-CimInstance -ClassName Win32_OperatingSystem -ComputerName {quoted(node.name)}"
        yield value_is(f"The new memory of {node.name}", f"(({system}).TotalVisibleMemorySize -ge {least_kib})", True)


@RESULTS.register(pool.SetRepairSpeed)
def _repair_speed(request: pool.SetRepairSpeed, before: Cluster, _after: Cluster) -> Iterator[str]:
    if before.pool.exists:
        name = "VirtualDiskRepairQueueDepth"
        yield value_is(name, f"({SUBSYSTEM}).{name}", request.speed.queue_depth)


@RESULTS.register(SetFaultDomain)
def _fault_domains(request: SetFaultDomain, _before: Cluster, after: Cluster) -> Iterator[str]:
    chain = [place for place in (request.site, request.rack, request.chassis) if place]
    for name, parent in zip((*chain, node_name(after, request.node)), ("", *chain), strict=True):
        yield value_is(f"The parent of {name}", f"({get('Get-ClusterFaultDomain', name)}).ParentName", parent)


@RESULTS.register(SetGpus)
def _gpu_partitions(request: SetGpus, _before: Cluster, after: Cluster) -> Iterator[str]:
    if request.partitions:
        gpus = f"Get-VMHostPartitionableGpu -CimSession {quoted(node_name(after, request.node))}"
        yield value_is("PartitionCount", each_of(gpus, "$_.PartitionCount"), [str(request.partitions)] * request.count)


@RESULTS.register(UpdateFunctionalLevel)
def _functional_level(_request: Request, _before: Cluster, after: Cluster) -> Iterator[str]:
    yield value_is("The functional level", "(Get-Cluster).ClusterFunctionalLevel", after.profile.functional_level)


@RESULTS.register(affinity.AddAffinityRule, affinity.SetAffinityRule, affinity.RemoveAffinityRule)
def _affinity_rule_results(
    request: affinity.AddAffinityRule | affinity.SetAffinityRule | affinity.RemoveAffinityRule,
    before: Cluster,
    after: Cluster,
) -> Iterator[str]:
    name = request.name
    lookup = f"Get-ClusterAffinityRule | {where_name_is(name)}"
    old = before.affinity.named(name)
    new = after.affinity.named(name)
    yield count_is(f"rules named {name}", lookup, int(new is not None))
    vms = dict.fromkeys(vm for rule in (old, new) if rule is not None for vm in rule.vms)

    def lines(rule: AffinityRule | None) -> Iterator[str]:
        if rule is None:
            return
        kinds = [affinity.RULE_TYPES[rule.kind], _RULE_NUMBERS[rule.kind]]
        yield value_is("RuleType", f"({lookup}).RuleType", kinds, "-OneOf")
        yield value_is("Enabled", f"([int] ({lookup}).Enabled)", int(rule.enabled))
        for vm in vms:
            yield is_listed(
                f"The member {role_name(after, vm)}", f"({lookup}).Groups", role_name(after, vm), vm in rule.vms
            )

    yield from new_lines(lines(old), lines(new))
    if new is not None and new.volumes != (old.volumes if old else ()):
        # The group of a volume has a name that the lab doesn't know.
        yield count_is(f"members of {name}", f"({lookup}).Groups", len(new.vms) + len(new.volumes))


@RESULTS.register(failover_policy.SetGroupSet, failover_policy.RemoveGroupSet)
def _group_set_results(
    request: failover_policy.SetGroupSet | failover_policy.RemoveGroupSet, before: Cluster, after: Cluster
) -> Iterator[str]:
    name = request.name
    lookup = f"Get-ClusterGroupSet | {where_name_is(name)}"
    old = before.group_sets.named(name)
    new = after.group_sets.named(name)
    yield count_is(f"sets named {name}", lookup, int(new is not None))
    both = [group_set for group_set in (old, new) if group_set is not None]

    def lines(wanted: GroupSet | None) -> Iterator[str]:
        if wanted is None:
            return
        for vm in dict.fromkeys(vm for state in both for vm in state.vms):
            role = role_name(after, vm)
            yield is_listed(f"The role {role}", f"({lookup}).GroupNames", role, vm in wanted.vms)
        for provider in dict.fromkeys(provider for state in both for provider in state.after):
            is_wanted = provider.casefold() in map(str.casefold, wanted.after)
            yield is_listed(f"The provider {provider}", f"({lookup}).ProviderNames", provider, is_wanted)
        yield value_is("StartupDelayTrigger", f"({lookup}).StartupDelayTrigger", _TRIGGERS[wanted.startup], "-OneOf")
        yield value_is("StartupCount", f"({lookup}).StartupCount", wanted.startup_count or failover_policy.ALL_GROUPS)
        yield value_is("StartupDelay", f"({lookup}).StartupDelay", round(wanted.startup_delay_seconds))
        yield value_is("IsGlobal", f"([bool] ({lookup}).IsGlobal)", wanted.is_global)

    yield from new_lines(lines(old), lines(new))
    if new is None:
        return
    for other in after.group_sets.sets:
        if other is new:
            continue
        names = f"(Get-ClusterGroupSet | {where_name_is(other.name)}).GroupNames"
        shared = f"{names} | Where-Object {{ ({lookup}).GroupNames -contains $_ }}"
        yield count_is(f"its roles in {other.name}", shared, 0)


@RESULTS.register(switches.AddSwitch, switches.SetSwitch, switches.RemoveSwitch)
def _switch_results(
    request: switches.AddSwitch | switches.SetSwitch | switches.RemoveSwitch, before: Cluster, after: Cluster
) -> Iterator[str]:
    if not is_2012(after):
        return
    names = [name for name in (getattr(request, "switch", None), getattr(request, "name", None)) if name]
    # A real host's VLAN isn't read, so it's checked exactly if it's written.
    knows_old_vlan = knows_new_vlan = True
    if isinstance(request, switches.SetSwitch) and is_imported(before):
        knows_old_vlan = False
        knows_new_vlan = request.confirms_vlan(before)
    for node in (member.id for member in after.nodes.values() if member.has_power):
        for name in dict.fromkeys(names):
            old = _switch_guards(before, name, node, with_vlan=knows_old_vlan)
            new = _switch_guards(after, name, node, with_vlan=knows_new_vlan)
            yield from new_lines(old, new)


@RESULTS.register(switches.SetSwitch)
def _has_other_adapters(request: switches.SetSwitch, before: Cluster, after: Cluster) -> Iterator[str]:
    if is_2012(after) and _is_rebound(request, before):
        subject = quoted(f"the adapters of {request.switch}")
        yield f"Assert-Changed {subject} {_bound_adapters(after, request.name or request.switch)}"


def _switch_guards(cluster: Cluster, name: str, node: NodeId, *, with_vlan: bool) -> Iterator[str]:
    switch = switch_named(cluster, name)
    host = node_name(cluster, node)
    lookup = switches.get_switch(name, quoted(host))
    yield count_is(f"switches {name} on {host}", lookup, int(switch is not None and switch.is_on(node)))
    if switch is not None and switch.is_on(node):
        yield value_is(f"The type of {name} on {host}", f"({lookup}).SwitchType", switch.kind.value.capitalize())
        if switch.kind is SwitchKind.EXTERNAL:
            yield value_is(f"AllowManagementOS on {host}", f"({lookup}).AllowManagementOS", switch.host_shares)
        if with_vlan and switches.has_host_adapter(switch):
            vlan = f"([int] ({switches.get_host_adapter(name, quoted(host))}).VlanSetting.AccessVlanId)"
            yield value_is(f"The VLAN of {host}", vlan, switch.host_vlan)


def _is_rebound(request: switches.SetSwitch, cluster: Cluster) -> bool:
    """Return whether the request binds an external switch to other physical adapters."""
    old = switch_named(cluster, request.switch)
    if old is None:
        return False
    new = request.made(old)
    if new.kind is not SwitchKind.EXTERNAL:
        return False
    return (old.network, old.team) != (new.network, new.team)


def _bound_adapters(cluster: Cluster, name: str) -> str:
    """Return the PowerShell expression for the physical adapters of a switch on all its nodes."""
    switch = switch_named(cluster, name)
    hosts = ", ".join(quoted(member.name) for member in cluster.nodes.values() if switch and switch.is_on(member.id))
    return each_of(
        switches.get_switch(name, hosts), "$_.NetAdapterInterfaceDescription; $_.NetAdapterInterfaceDescriptions"
    )


@RESULTS.register(shared_volumes.VolumeRequest)
def _volume_results(request: shared_volumes.VolumeRequest, before: Cluster, after: Cluster) -> Iterator[str]:
    if before.volumes[request.volume].share:
        return
    name = request.names(before)["resource"]
    lookup = f"Get-ClusterSharedVolume | {where_name_is(name)}"

    def flag(key: str, *, is_on: bool) -> str:
        return value_is(f"{key} of {name}", f"@(({lookup}).SharedVolumeInfo)[0].{key}", is_on)

    match request:
        case shared_volumes.MoveCoordinator():
            yield value_is(f"The coordinator of {name}", f"({lookup}).OwnerNode", node_name(after, request.to))
        case shared_volumes.TurnOnRedirectedAccess() | shared_volumes.TurnOffRedirectedAccess():
            yield flag("RedirectedAccess", is_on=isinstance(request, shared_volumes.TurnOnRedirectedAccess))
        case shared_volumes.TurnOnMaintenance() | shared_volumes.TurnOffMaintenance():
            yield flag("MaintenanceMode", is_on=isinstance(request, shared_volumes.TurnOnMaintenance))
        case shared_volumes.TakeVolumeOffline() | shared_volumes.BringVolumeOnline():
            state = "Online" if isinstance(request, shared_volumes.BringVolumeOnline) else "Offline"
            yield value_is(f"The state of {name}", f"({lookup}).State", state)
        case shared_volumes.RemoveSharedVolume():
            yield count_is(f"volumes named {name}", lookup, 0)


@RESULTS.register(shared_volumes.LeaveRequest)
def _users_are_saved(request: shared_volumes.LeaveRequest, before: Cluster, _after: Cluster) -> Iterator[str]:
    if before.volumes[request.volume].share:
        return
    for vm in shared_volumes.users_of(before, request.volume):
        if before.vms[vm].highly_available:
            yield vm_is(before, vm, "Offline")


@RESULTS.register(SetQuorum)
def _quorum_results(request: SetQuorum, _before: Cluster, after: Cluster) -> Iterator[str]:
    model = request.quorum_model
    witness = "(Get-ClusterQuorum).QuorumResource"
    if model.needs_disk:
        if request.lun is None:
            disks = [lun.name for lun in after.luns.values() if lun.use is LunUse.WITNESS]
        else:
            disks = [lun_name(after, request.lun)]
        yield value_is("The witness", witness, disks, "-OneOf")
        is_alone = "(\"$((Get-ClusterQuorum).QuorumType)\" -eq 'DiskOnly')"
        yield value_is("Disk Only", is_alone, model is QuorumModel.DISK_ONLY)
    elif model is QuorumModel.NODE_AND_SHARE:
        yield value_is("The witness", parameter_of(witness, "SharePath"), request.witness_share)
    elif model is QuorumModel.NODE_AND_CLOUD:
        yield value_is("The witness", parameter_of(witness, "AccountName"), request.cloud_account)
    else:
        yield value_is("The witness", witness, "")
    yield "Assert-Witness"


@RESULTS.register(settings.SetMigrationSettings)
def _migration_settings(request: settings.SetMigrationSettings, _before: Cluster, cluster: Cluster) -> Iterator[str]:
    by_hosts = settings.host_settings(cluster, request)
    for node in cluster.member_nodes:
        for name, value in by_hosts.items():
            yield value_is(f"{name} of {node.name}", f"(Get-VMHost {on_host(cluster, node.id)}).{name}", value)
        limit = settings.smb_limit_of(cluster, node.id, request.smb_limit_share)
        if limit is not None:
            limits = f"Get-SmbBandwidthLimit -CimSession {quoted(node.name)}"
            migration_limit = each_of(
                f"{limits} | Where-Object {{ $_.Category -eq 'LiveMigration' }}", "$_.BytesPerSecond"
            )
            yield value_is(f"The SMB limit of {node.name}", migration_limit, limit or "")
    if request.move_type_threshold is not None:
        yield value_is("MoveTypeThreshold", parameter_of(VM_TYPE, "MoveTypeThreshold"), request.move_type_threshold)
    if request.networks is not None:
        network_of_id = "$id = $_; Get-ClusterNetwork | Where-Object { $_.Id -eq $id }"
        names = each_of(f"{parameter_of(VM_TYPE, 'MigrationNetworkOrder')} -split ';'", network_of_id)
        yield value_is("The list of networks", names, [cluster.networks[network].name for network in request.networks])
