"""Requests on a VM's owners, failover and failback policy, and the group sets that order the starts of VMs."""

import math
from collections.abc import Iterable, Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.failover import GroupSet, GroupSets, StartupSetting
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VirtualMachine
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.live_migration import move_type_threshold
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.entered_values import (
    confirmed_keys,
    values_to_write,
)
from hvgui.requests.core.needs import Facts
from hvgui.requests.core.powershell import (
    NOTHING,
    assignments,
    changes,
    comment,
    get_role,
    get_vm_resource,
    indented,
    is_2012,
    names_except,
    quoted,
    quoted_list,
    role_name,
    setting,
    steps,
    where_name_is,
)
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import no_such_vm, node_name, vm_name
lazy from hvgui.requests.checks.setting_warnings import saved_by_drains_warnings, with_record

_DAY_HOURS = 24
_NOT_SET = 4_294_967_295
"""The value of a role's property that isn't set. As a failover threshold, it means "number of nodes minus one"."""
MOVE_TYPES = {
    MoveType.TURN_OFF: 0,
    MoveType.QUICK: 1,
    MoveType.SHUT_DOWN: 2,
    MoveType.FORCED_SHUTDOWN: 3,
    MoveType.LIVE: 4_294_967_295,
}
"""The values of `DefaultMoveType`. The last one stands for the cluster's default."""
MOVE_TYPE_BY_NUMBER: dict[int | str, MoveType] = {
    **{number: move_type for move_type, number in MOVE_TYPES.items()},
    4: MoveType.LIVE,
    -1: MoveType.LIVE,  # The default, read with a sign.
}
_LONGEST_HOURS = 10_000.0
_LONGEST_DELAY_SECONDS = 86_400.0

_SETTINGS = {StartupSetting.DELAY: "Delay", StartupSetting.ONLINE: "Online"}
ALL_GROUPS = 4_294_967_295
"""The StartupCount that means all groups of a set; it is the default."""
LONGEST_SECONDS = 86_400.0


class _PolicyRequest(JoinedRequest, frozen=True):
    """The base of requests on the policy of one clustered VM."""

    needs_cluster = True
    needs_only_role = True

    vm: VmId

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (no_such_vm(cluster, self.vm),)
        if not vm.highly_available:
            text = f"{vm.name} has no failover policy because it isn't clustered."
            return (Problem("not-clustered", text, "Make it highly available first."),)
        return tuple(self.problems_of(cluster, vm))

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterable[Problem]:
        """Return the problems that only this request has."""
        raise NotImplementedError


class SetOwners(_PolicyRequest, frozen=True, tag="set-owners"):
    """Set the possible owners of a VM, and its preferred owners in their order; an empty list sets no limit."""

    title_text = "Set the owners of {vm}"
    needs_one_of = ("preferred", "possible")

    preferred: tuple[NodeId, ...] = ()
    possible: tuple[NodeId, ...] | None = None
    """None: every node."""
    entered: tuple[str, ...] = ()
    """The keys of the values that were given: see `core/entered_values.py`."""

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        named = [*self.preferred, *(self.possible or ())]
        kept = (*vm.preferred_owners, *(vm.possible_owners or ()))
        unknown = [node for node in named if node not in cluster.nodes and node not in kept]
        if unknown:
            yield Problem("no-such-node", f"{node_name(cluster, unknown[0])} wasn't found in this cluster.")
            return
        if len(set(self.preferred)) < len(self.preferred) or len(set(self.possible or ())) < len(self.possible or ()):
            yield Problem("twice", "A node is listed twice.", "List each node once.")
        if self.possible is None:
            return
        if self.possible != vm.possible_owners:
            if not self.possible:
                yield Problem("no-owner", f"{vm.name} needs at least one possible owner.", "Select a node.")
            yield from self._bound_vm_problems(cluster, vm)
        not_possible = [node for node in self.preferred if node not in self.possible]
        if not_possible:
            text = f"{node_name(cluster, not_possible[0])} is a preferred owner of {vm.name}, but not a possible owner."
            yield warning("preferred-not-possible", text, subject=vm.name)

    def _bound_vm_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        """Check that the node that hosts the VM, or will host it, remains a possible owner."""
        task = cluster.task_of(vm)
        places = [vm.owner] if vm.state.holds_memory else []
        if task is not None:
            places += [task.source, task.target]
        outside = [node for node in places if node not in (self.possible or ())]
        if outside:
            text = f"{vm.name} is running on {node_name(cluster, outside[0])}, or is being moved to or from this node."
            yield Problem("runs-there", text, "Move it to another node first, or keep this node as a possible owner.")

    def statements(self, cluster: Cluster) -> str:
        """Return the commands that change the owners. No cmdlet takes an empty list, so that is a step by hand."""
        vm = cluster.vms.get(self.vm)
        role = get_role(cluster, self.vm)
        old = SetOwners(self.vm) if vm is None else SetOwners(vm.id, vm.preferred_owners, vm.possible_owners)
        commands: list[str] = []
        sets_preferred = self.preferred != old.preferred or "preferred_owners" in confirmed_keys(cluster, self)
        if sets_preferred and self.preferred:
            known = (node_name(cluster, node) for node in dict.fromkeys((*self.preferred, *old.preferred)))
            first = quoted_list(node_name(cluster, node) for node in self.preferred)
            others = names_except(f"({role} | Get-ClusterOwnerNode).OwnerNodes", known)
            commands += (f"$owners = @({first}) + {others}", f"{role} | Set-ClusterOwnerNode -Owners $owners")
        elif sets_preferred:
            name = role_name(cluster, self.vm)
            step = f"In Failover Cluster Manager, open the properties of {name} and clear its preferred owners."
            commands.append(comment(step))
        return steps(*commands, *self._possible_owner_commands(cluster, old, role)) or NOTHING

    def _possible_owner_commands(self, cluster: Cluster, old: SetOwners, role: str) -> tuple[str, ...]:
        old_names = old._possible_names(cluster)
        new_names = self._possible_names(cluster)
        added = [name for name in new_names if name not in old_names]
        removed = [name for name in old_names if name not in new_names]
        if "possible_owners" in confirmed_keys(cluster, self):
            added = new_names
        if not added and not removed:
            return ()
        # Both resources are changed, because a node only counts if that of the configuration allows it as well.
        resources = f"{role} | Get-ClusterResource | Where-Object {{ $_.ResourceType.Name -like 'Virtual Machine*' }}"
        others = names_except("($resource | Get-ClusterOwnerNode).OwnerNodes", (*added, *removed))
        change = (f"$owners = {others} + @({quoted_list(added)})", "$resource | Set-ClusterOwnerNode -Owners $owners")
        return (f"foreach ($resource in @({resources})) {{", *indented(*change), "}")

    def _possible_names(self, cluster: Cluster) -> list[str]:
        members = (node.id for node in cluster.member_nodes)
        return [node_name(cluster, node) for node in self.possible or members]


class SetFailoverPolicy(_PolicyRequest, frozen=True, tag="set-failover-policy"):
    """Set what the cluster does after the failure of a VM or of its node."""

    title_text = "Set the failover policy of {vm}"

    policy: FailoverPolicy = FailoverPolicy()
    anti_affinity: tuple[str, ...] = ()
    start_delay_seconds: float = 0.0
    priority: Priority = Priority.MEDIUM
    entered: tuple[str, ...] = ()
    """The keys of the values that were given: see `core/entered_values.py`."""

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        policy = self.policy
        if policy.most_failures is not None and not 0 <= policy.most_failures <= 1_000_000:
            yield Problem("failures", "The maximum number of failures must be between 0 and 1,000,000.")
        if not 0.0 < policy.period_hours <= _LONGEST_HOURS:
            yield Problem("period", f"The period must be more than 0 and up to {_LONGEST_HOURS:,.0f} hours.")
        if not 0.0 <= self.start_delay_seconds <= _LONGEST_DELAY_SECONDS:
            yield Problem("delay", "The start delay can't be longer than one day.")
        if not all(0 <= hour < _DAY_HOURS for hour in (policy.from_hour, policy.to_hour)):
            yield Problem("hours", "The hours for failback must be between 0 and 23.")
        if not all(name.strip() for name in self.anti_affinity):
            yield Problem("class", "An anti-affinity class has no name.", "Enter a name, or remove the class.")
        if policy.failback is not Failback.PREVENT and not vm.preferred_owners:
            text = f"{vm.name} can't fail back because it has no preferred owner."
            yield warning("no-preferred-owner", text, "Select at least one preferred owner.", subject=vm.name)
        if self.priority < vm.priority:
            after = with_record(cluster, replace(vm, priority=self.priority))
            remedy = "Select a higher priority, or change the cluster's migration settings."
            yield from saved_by_drains_warnings(cluster, after, (vm,), remedy)

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        old = SetFailoverPolicy(self.vm)
        if vm is not None:
            old = SetFailoverPolicy(vm.id, vm.failover, vm.anti_affinity, vm.start_delay_seconds, vm.priority)
        values = values_to_write(cluster, self, old._properties(cluster), self._properties(cluster))
        commands = [*assignments("$role", values)]
        added = [name for name in dict.fromkeys(self.anti_affinity) if name not in old.anti_affinity]
        removed = [name for name in old.anti_affinity if name not in self.anti_affinity]
        confirms_none = not self.anti_affinity and "anti_affinity" in confirmed_keys(cluster, self)
        if added or removed or confirms_none:
            others = "@()"
            if added or removed:
                others = names_except("$role.AntiAffinityClassNames", (*added, *removed))
            commands += (
                "$classes = New-Object -TypeName System.Collections.Specialized.StringCollection",
                f"foreach ($class in {others} + @({quoted_list(added)})) {{ [void]$classes.Add($class) }}",
                "$role.AntiAffinityClassNames = $classes",
            )
        if commands:
            commands.insert(0, f"$role = {get_role(cluster, self.vm)}")
        seconds = self.start_delay_seconds
        if seconds not in (0.0, old.start_delay_seconds):
            name = role_name(cluster, self.vm)
            text = f"No cmdlet delays the start of one role. Start {name} {seconds:.0f} s later by hand."
            commands.append(comment(text))
        return steps(*commands) or NOTHING

    def _properties(self, cluster: Cluster) -> dict[str, object]:
        """Return the properties of the role. The period is in whole hours, and the largest number means "not set"."""
        policy = self.policy
        between = policy.failback is Failback.BETWEEN_HOURS
        properties: dict[str, object] = {
            "FailoverThreshold": _NOT_SET if policy.most_failures is None else policy.most_failures,
            "FailoverPeriod": math.ceil(policy.period_hours),
            "AutoFailbackType": int(policy.failback is not Failback.PREVENT),
            "FailbackWindowStart": policy.from_hour if between else _NOT_SET,
            "FailbackWindowEnd": policy.to_hour if between else _NOT_SET,
        }
        if is_2012(cluster):
            properties["Priority"] = int(self.priority)
        return properties


class SetMoveType(_PolicyRequest, frozen=True, tag="set-move-type"):
    """Set how the cluster moves a VM automatically, as in a drain."""

    move_type: MoveType

    def title(self, cluster: Cluster) -> str:
        return f"Set the move type of {vm_name(cluster, self.vm)} to {label(self.move_type)}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not is_2012(cluster):
            text = f"Virtual machines have no move type on Windows Server {cluster.profile.title}."
            yield Problem("no-move-type", text, "Use a cluster of Windows Server 2012 R2 or later.")
        elif self.move_type is MoveType.LIVE and vm.priority < move_type_threshold(cluster):
            text = f"Drains still quick-migrate {vm.name} because of its priority."
            yield warning(
                "saved-by-drain",
                text,
                "Raise its priority, or change the cluster's migration settings.",
                subject=vm.name,
            )
        elif self.move_type.stops_vm:
            yield warning(
                "stopped-by-drain", f"Every drain will stop {vm.name}, and start it on another node.", subject=vm.name
            )
        elif self.move_type is not vm.move_type:
            after = with_record(cluster, replace(vm, move_type=self.move_type))
            yield from saved_by_drains_warnings(cluster, after, (vm,), "Select live migration to keep them connected.")

    def statements(self, cluster: Cluster) -> str:
        if not is_2012(cluster):
            return comment(f"Virtual machines have no move type on Windows Server {cluster.profile.title}.")
        value = MOVE_TYPES[self.move_type]
        return f"{get_vm_resource(cluster, self.vm)} | Set-ClusterParameter -Multiple @{{ DefaultMoveType = {value} }}"


class SetGroupSet(JoinedRequest, frozen=True, tag="set-group-set"):
    """Create or change a set of VMs that starts after other sets."""

    needs_cluster = True
    facts: ClassVar[Facts] = {Topic.GROUP_SETS: ("no-such-set",)}

    name: str
    vms: tuple[VmId, ...]
    after: tuple[str, ...] = ()
    startup: StartupSetting = StartupSetting.DELAY
    startup_count: int = 0
    startup_delay_seconds: float = 20.0
    is_global: bool = False
    """Start the set before all sets that aren't global."""

    def title(self, cluster: Cluster) -> str:
        del cluster
        return f"Start the VMs of set {self.name[:100]} in order"

    def group_set(self) -> GroupSet:
        """Return the set that this request creates."""
        return GroupSet(
            self.name,
            tuple(dict.fromkeys(self.vms)),
            self.after,
            self.startup,
            self.startup_count,
            self.startup_delay_seconds,
            self.is_global,
        )

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        if not capabilities(cluster.profile).features.group_sets:
            text = f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines."
            yield Problem("no-sets", text, "Use priorities and start delays instead.")
            return
        if not self.name.strip() or len(self.name) > 100 or not self.name.isprintable():
            yield Problem("name", "The name of a set must have 1 to 100 characters on one line.", "Enter another name.")
        unknown = next((vm for vm in self.vms if vm not in cluster.vms), None)
        if unknown is not None:
            yield no_such_vm(cluster, unknown)
        if not self.vms:
            yield Problem("too-few", f"No virtual machine is selected for set {self.name}.", "Select at least one.")
        missing = next((earlier for earlier in self.after if cluster.group_sets.named(earlier) is None), None)
        if missing is not None:
            yield Problem("no-such-set", f"There is no set named {missing[:100]}.", "Add it first.")
        elif _has_cycle(with_set(cluster.group_sets, self.group_set()), self.name):
            text = f"Set {self.name} can't start after a set that itself starts after {self.name}."
            yield Problem("circle", text, "Select another set.")
        if not 0.0 <= self.startup_delay_seconds <= LONGEST_SECONDS:
            yield Problem("delay", "A set can delay the next ones by up to one day.", "Enter less.")
        if not 0 <= self.startup_count <= len(self.vms):
            text = f"Set {self.name} can't wait for {self.startup_count:,} virtual machines because it has fewer."
            yield Problem("count", text, "Enter a lower number, or 0 for all.")

    def statements(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.group_sets:
            return comment(f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines.")
        lookup = f"Get-ClusterGroupSet | {where_name_is(self.name)}"
        before = cluster.group_sets.named(self.name)
        old_startup = {} if before is None else _startup(before)
        commands = steps(
            *self._member_commands(cluster, before, lookup),
            setting(f"{lookup} | Set-ClusterGroupSet", changes(old_startup, _startup(self.group_set()))),
            *self._dependency_commands(before, lookup),
        )
        return commands or NOTHING

    def _member_commands(self, cluster: Cluster, before: GroupSet | None, lookup: str) -> Iterator[str]:
        """Yield the commands that create the set or change its VMs. `before` is None for a new set."""
        old_vms = () if before is None else before.vms
        added = [vm for vm in dict.fromkeys(self.vms) if vm not in old_vms]
        for vm in added:
            for group_set in cluster.group_sets.sets:
                if vm in group_set.vms:
                    yield _leave_set_command(cluster, group_set, vm)
        if before is None:
            groups = quoted_list(role_name(cluster, vm) for vm in added)
            yield f"New-ClusterGroupSet -Name {quoted(self.name)} -Group {groups}"
            return
        for vm in added:
            yield f"{lookup} | Add-ClusterGroupToSet -Group {_role(cluster, vm)}"
        for vm in old_vms:
            if vm not in self.vms:
                yield _leave_set_command(cluster, before, vm)

    def _dependency_commands(self, before: GroupSet | None, lookup: str) -> Iterator[str]:
        """Yield the commands that change which sets start before this one."""
        old_providers = () if before is None else before.after
        old_keys = {provider.casefold() for provider in old_providers}
        new_keys = {provider.casefold() for provider in self.after}
        for provider in self.after:
            if provider.casefold() not in old_keys:
                yield f"{lookup} | Add-ClusterGroupSetDependency -Provider {quoted(provider)}"
        for provider in old_providers:
            if provider.casefold() not in new_keys:
                yield f"{lookup} | Remove-ClusterGroupSetDependency -Provider {quoted(provider)}"


def _startup(group_set: GroupSet) -> dict[str, object]:
    return {
        "StartupSetting": _SETTINGS[group_set.startup],
        "StartupCount": group_set.startup_count or ALL_GROUPS,
        "StartupDelay": round(group_set.startup_delay_seconds),
        "IsGlobal": group_set.is_global,
    }


def _role(cluster: Cluster, vm: VmId) -> str:
    return quoted(role_name(cluster, vm))


def _leave_set_command(cluster: Cluster, group_set: GroupSet, vm: VmId) -> str:
    """Return the command that removes a VM from a set. A role can only be in one."""
    lookup = f"Get-ClusterGroupSet | {where_name_is(group_set.name)}"
    return f"{lookup} | Remove-ClusterGroupFromSet -Group {_role(cluster, vm)}"


class RemoveGroupSet(JoinedRequest, frozen=True, tag="remove-group-set"):
    """Remove a group set. Only their priority then determines when its VMs start."""

    needs_cluster = True
    facts: ClassVar[Facts] = {Topic.GROUP_SETS: ("no-such-set",)}

    name: str

    def title(self, cluster: Cluster) -> str:
        del cluster
        return f"Remove set {self.name[:100]}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.group_sets.named(self.name) is None:
            return (Problem("no-such-set", f"There is no set named {self.name[:100]}."),)
        return ()

    def statements(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.group_sets:
            return comment(f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines.")
        return f"Get-ClusterGroupSet | {where_name_is(self.name)} | Remove-ClusterGroupSet"


def with_set(sets: GroupSets, one: GroupSet) -> GroupSets:
    """Return all sets with one added or replaced. Its VMs leave the other sets, because a VM is in one set only."""
    others = {
        other.name.casefold(): replace(other, vms=tuple(vm for vm in other.vms if vm not in one.vms))
        for other in sets.sets
    }
    return GroupSets(tuple((others | {one.name.casefold(): one}).values()))


def _has_cycle(sets: GroupSets, name: str) -> bool:
    """Return whether a set would have to start after itself."""
    seen: set[str] = set()
    waiting = [name.casefold()]
    while waiting:
        group_set = sets.named(waiting.pop())
        if group_set is not None:
            for before in sets.before_set(group_set):
                other = before.name.casefold()
                if other == name.casefold():
                    return True
                if other not in seen:
                    seen.add(other)
                    waiting.append(other)
    return False
