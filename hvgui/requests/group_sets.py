"""Requests on group sets, which determine the order in which the cluster starts VMs."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.group_sets import GroupSet, GroupSets, StartupSetting
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import Priority, VirtualMachine, VmState
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.tasks import TaskKind
from hvgui.requests.powershell import comment, quoted, quoted_list, role_name, steps, truth, where_name_is
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, vm_name

_SETTINGS = {StartupSetting.DELAY: "Delay", StartupSetting.ONLINE: "Online"}
ALL_GROUPS = 4_294_967_295
"""The StartupCount that means all groups of a set; it is the default."""
LONGEST_SECONDS = 86_400.0


class SetGroupSet(Request, frozen=True, tag="set-group-set"):
    """Create a set of VMs that starts after other sets. An existing set with the same name is replaced."""

    name: str
    vms: tuple[VmId, ...]
    after: tuple[str, ...] = ()
    startup: StartupSetting = StartupSetting.DELAY
    startup_count: int = 0
    startup_delay_seconds: float = 20.0
    is_global: bool = False
    """Start it before all sets that aren't global."""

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

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        if not capabilities(cluster.profile).features.group_sets:
            text = f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines."
            yield Problem("no-sets", text, "Use priorities and start delays instead.")
            return
        if not self.name.strip() or len(self.name) > 100 or not self.name.isprintable():
            yield Problem("name", "The name of a set has 1 to 100 characters on one line.", "Enter another name.")
        unknown = next((vm for vm in self.vms if vm not in cluster.vms), None)
        if unknown is not None:
            yield Problem("no-such-vm", f"{vm_name(cluster, unknown)} wasn't found in this cluster.")
        if not self.vms:
            yield Problem("too-few", f"No virtual machine is selected for set {self.name}.", "Select at least one.")
        missing = next((one for one in self.after if cluster.group_sets.named(one) is None), None)
        if missing is not None:
            yield Problem("no-such-set", f"There is no set named {missing[:100]}.", "Add it first.")
        elif _goes_round(with_set(cluster.group_sets, self.group_set()), self.name):
            text = f"Set {self.name} can't start after a set that itself starts after {self.name}."
            yield Problem("circle", text, "Select another set.")
        if not 0.0 <= self.startup_delay_seconds <= LONGEST_SECONDS:
            yield Problem("delay", "A set can delay the next ones by up to one day.", "Enter less.")
        if not 0 <= self.startup_count <= len(self.vms):
            text = f"Set {self.name} can't wait for {self.startup_count:,} virtual machines because it has fewer."
            yield Problem("count", text, "Enter a lower number, or 0 for all.")

    def powershell(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.group_sets:
            return comment(f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines.")
        sets, found = cluster.group_sets, f"Get-ClusterGroupSet | {where_name_is(self.name)}"
        before = sets.named(self.name) or GroupSet(self.name, ())
        is_new = sets.named(self.name) is None
        added = [vm for vm in dict.fromkeys(self.vms) if vm not in before.vms]
        wanted = {one.casefold() for one in self.after}
        known = {one.casefold() for one in before.after}
        groups = quoted_list(role_name(cluster, vm) for vm in added)
        return steps(
            *(_leave(cluster, one, vm) for vm in added for one in sets.sets if vm in one.vms),
            f"New-ClusterGroupSet -Name {quoted(self.name)} -Group {groups}" if is_new else "",
            *("" if is_new else f"{found} | Add-ClusterGroupToSet -Group {_role(cluster, vm)}" for vm in added),
            *(_leave(cluster, before, vm) for vm in before.vms if vm not in self.vms),
            f"{found} | Set-ClusterGroupSet -StartupSetting {_SETTINGS[self.startup]}"
            f" -StartupCount {self.startup_count or ALL_GROUPS} -StartupDelay {round(self.startup_delay_seconds)}"
            f" -IsGlobal {truth(self.is_global)}",
            *(
                f"{found} | Add-ClusterGroupSetDependency -Provider {quoted(one)}"
                for one in self.after
                if one.casefold() not in known
            ),
            *(
                f"{found} | Remove-ClusterGroupSetDependency -Provider {quoted(one)}"
                for one in before.after
                if one.casefold() not in wanted
            ),
        )


def _role(cluster: Cluster, vm: VmId) -> str:
    return quoted(role_name(cluster, vm))


def _leave(cluster: Cluster, one: GroupSet, vm: VmId) -> str:
    """A role is in one set only."""
    return f"Get-ClusterGroupSet | {where_name_is(one.name)} | Remove-ClusterGroupFromSet -Group {_role(cluster, vm)}"


class RemoveGroupSet(Request, frozen=True, tag="remove-group-set"):
    """Remove a group set. Only their priority then determines when its VMs start."""

    name: str

    def title(self, cluster: Cluster) -> str:
        del cluster
        return f"Remove set {self.name[:100]}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.group_sets.named(self.name) is None:
            return (Problem("no-such-set", f"There is no set named {self.name[:100]}."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.group_sets:
            return comment(f"Windows Server {cluster.profile.title} doesn't support sets of virtual machines.")
        return f"Get-ClusterGroupSet | {where_name_is(self.name)} | Remove-ClusterGroupSet"


def with_set(sets: GroupSets, one: GroupSet) -> GroupSets:
    """Return all sets with this one added or replaced. Its VMs leave the other sets, because a VM is in one set
    only."""
    others = {
        other.name.casefold(): replace(other, vms=tuple(vm for vm in other.vms if vm not in one.vms))
        for other in sets.sets
    }
    return GroupSets(tuple((others | {one.name.casefold(): one}).values()))


def _goes_round(sets: GroupSets, name: str) -> bool:
    """Return whether a set would have to start after itself."""
    seen: set[str] = set()
    waiting = [name.casefold()]
    while waiting:
        one = sets.named(waiting.pop())
        for before in sets.before_set(one) if one is not None else ():
            other = before.name.casefold()
            if other == name.casefold():
                return True
            if other not in seen:
                seen.add(other)
                waiting.append(other)
    return False


def starts_first(cluster: Cluster, vm: VirtualMachine) -> tuple[VmId, ...]:
    """Return the VMs that are off or saved and that the cluster starts before this one, because they are in sets before
    its own."""
    if not cluster.group_sets.sets or not vm.highly_available:
        return ()
    sets = list(cluster.group_sets.before(vm.id))
    for one in sets:  # The list grows during the loop.
        sets.extend(before for before in cluster.group_sets.before_set(one) if before not in sets)
    found = dict.fromkeys(each for one in sets for each in one.vms if each in cluster.vms)
    return tuple(each for each in found if _can_start(cluster.vms[each]))


def _can_start(vm: VirtualMachine) -> bool:
    rests = vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None
    return rests and vm.can_run and vm.priority is not Priority.NO_AUTO_START


def is_started_for_others(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM of a set is being started."""
    task = cluster.tasks.get(vm.task) if vm.task is not None else None
    is_starting = task is not None and task.kind is TaskKind.START
    return is_starting and any(vm.id in one.vms for one in cluster.group_sets.sets)
