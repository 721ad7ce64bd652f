"""Requests that add, change and remove virtual switches on some nodes or on all."""

from collections.abc import Iterator, Sequence
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.rules.network.switches import every_switch, switch_named, vms_on_switch
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import one_line
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.needs import Facts, Needs
from hvgui.requests.core.powershell import (
    NOTHING,
    asked,
    comment,
    indented,
    is_2012,
    is_2016,
    quoted,
    quoted_list,
    steps,
    truth,
    where_name_is,
)
from hvgui.requests.core.problems import Problem, blockers, vm_names, warning
from hvgui.requests.core.request import node_names
from hvgui.requests.network.adapters import vlan_in_powershell, vlan_problems

LONGEST_SWITCH_NAME = 100
LARGEST_TEAM = 8
"""Physical adapters in Switch Embedded Teaming."""
_VIRTUAL_ADAPTERS = ("vEthernet", "Hyper-V Virtual")
"""The prefixes of the names and descriptions of a host's adapters on a virtual switch."""


class AddSwitch(JoinedRequest, frozen=True, tag="add-switch"):
    """Add a virtual switch to nodes."""

    facts: ClassVar[Facts] = {Topic.SWITCHES: ()}

    name: str
    kind: SwitchKind = SwitchKind.EXTERNAL
    network: NetworkId | None = None
    """The cluster network that an external switch is bound to."""
    nodes: tuple[NodeId, ...] = ()
    """Empty: all nodes."""
    team: tuple[str, ...] = ()
    """Physical adapters that an external switch uses together; empty: the one that each node has on the network."""
    host_shares: bool = True
    """Whether the host uses the physical adapter as well."""
    host_vlan: int = 0
    """0: untagged."""

    def title(self, cluster: Cluster) -> str:
        return f"Add the virtual switch {self.name[:LONGEST_SWITCH_NAME]}{_to_nodes_text(cluster, self.nodes)}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        problems = (*_node_problems(cluster, self.nodes), *_name_problems(self.name))
        if problems:
            return problems
        switch = self.made(cluster)
        problems = tuple(_setting_problems(cluster, switch))
        return problems or (
            *self._name_conflicts(cluster),
            *_adapter_problems(cluster, switch, self._chosen_nodes(cluster)),
            *self._address_warnings(cluster),
        )

    def _address_warnings(self, cluster: Cluster) -> Iterator[Problem]:
        if self.kind is SwitchKind.EXTERNAL and (self.host_vlan or not self.host_shares):
            linked = [node for node in self._chosen_nodes(cluster) if (node, self.network) in cluster.links]
            yield from _cut_off_warnings(cluster, linked, f"Adding {self.name} with these settings for the host")

    def _chosen_nodes(self, cluster: Cluster) -> tuple[NodeId, ...]:
        return self.nodes or tuple(cluster.nodes)

    def made(self, cluster: Cluster) -> VirtualSwitch:
        """Return the switch as it will be, with the nodes that have one of that name already."""
        before = switch_named(cluster, self.name)
        nodes: tuple[NodeId, ...] | None  # None: all of them.
        if before is None:
            nodes = self._chosen_nodes(cluster)
        elif before.nodes is None:
            nodes = None
        else:
            nodes = tuple(sorted({*self._chosen_nodes(cluster), *before.nodes}))
        if nodes is not None and set(nodes) >= set(cluster.nodes):
            nodes = None
        return VirtualSwitch(self.name, self.kind, self.network, nodes, self.team, self.host_shares, self.host_vlan)

    def _name_conflicts(self, cluster: Cluster) -> Iterator[Problem]:
        before = switch_named(cluster, self.name)
        if before is None:
            return
        having_nodes = [node for node in self._chosen_nodes(cluster) if before.is_on(node)]
        if having_nodes:
            text = f"A virtual switch named {self.name} already exists on {node_names(cluster, having_nodes)}."
            yield Problem("name-taken", text, "Enter another name.")
        elif replace(before, nodes=None) != replace(self.made(cluster), nodes=None):
            text = f"On other nodes, the virtual switch {self.name} is {_kind_text(cluster, before)}."
            yield Problem("name-taken", text, "Enter another name, or use the same settings.")

    def statements(self, cluster: Cluster) -> str:
        make = f"New-VMSwitch -Name {quoted(self.name)}"
        nodes = self._chosen_nodes(cluster)
        if not is_2012(cluster):
            step = f"add the virtual network {self.name} ({_kind_text(cluster, self.made(cluster))})"
            return _in_network_manager(cluster, nodes, step)
        if self.kind is not SwitchKind.EXTERNAL:
            vlan = self.host_vlan and self.kind is SwitchKind.INTERNAL
            return steps(
                f"{make} -SwitchType {self.kind.value.capitalize()} {_hosts(cluster, nodes)}",
                _host_vlan(cluster, self.name, self.host_vlan, nodes) if vlan else "",
            )
        switch = self.made(cluster)
        use = f"-NetAdapterName $adapters -AllowManagementOS {truth(self.host_shares)}"
        if len(switch.team) > 1 and is_2016(cluster):
            use += " -EnableEmbeddedTeaming $true"
        return steps(
            _with_adapters(cluster, switch, nodes, f"{make} {use} -ComputerName $node"),
            _host_vlan(cluster, self.name, self.host_vlan, nodes) if self.host_vlan else "",
        )


class SetSwitch(JoinedRequest, frozen=True, tag="set-switch"):
    """Change a virtual switch on all nodes that have it. Settings that aren't given stay as they are."""

    facts: ClassVar[Facts] = {Topic.SWITCHES: ("no-switch",)}

    switch: str
    name: str | None = None
    """The switch's new name."""
    kind: SwitchKind | None = None
    network: NetworkId | None = None
    team: tuple[str, ...] | None = None
    host_shares: bool | None = None
    host_vlan: int | None = None

    def title(self, cluster: Cluster) -> str:
        return f"Change the virtual switch {self.switch[:LONGEST_SWITCH_NAME]}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        before = switch_named(cluster, self.switch)
        if before is None:
            return (_no_switch(cluster, self.switch),)
        after = self.made(before)
        problems = [*_name_problems(after.name)]
        if after.name != before.name and switch_named(cluster, after.name) is not None:
            text = f"A virtual switch named {after.name} already exists in this cluster."
            problems.append(Problem("name-taken", text, "Enter another name."))
        problems.extend(_setting_problems(cluster, after))
        if problems:
            return tuple(problems)
        nodes = [node for node in cluster.nodes if before.is_on(node)]
        return (
            *_adapter_problems(cluster, after, nodes, besides=before.name),
            *self._isolation_warnings(cluster, before, after),
            *_cut_off_warnings(cluster, nodes, _change_for_host(before, after, sets_vlan=self.confirms_vlan(cluster))),
        )

    def made(self, before: VirtualSwitch) -> VirtualSwitch:
        """Return the switch as it will be."""
        wanted = {field: getattr(self, field) for field in ("name", "kind", "team", "host_shares", "host_vlan")}
        changed = replace(before, **{field: value for field, value in wanted.items() if value is not None})
        if changed.kind is not SwitchKind.EXTERNAL:
            host_vlan = changed.host_vlan if changed.kind is before.kind else self.host_vlan or 0
            return replace(changed, network=None, team=self.team or (), host_vlan=host_vlan)
        if self.network is None:
            return changed
        return replace(changed, network=self.network)

    def confirms_vlan(self, cluster: Cluster) -> bool:
        """Return whether the host's VLAN is written even if the lab has the same. The collector doesn't read it."""
        return self.host_vlan is not None and is_imported(cluster)

    def _isolation_warnings(self, cluster: Cluster, before: VirtualSwitch, after: VirtualSwitch) -> Iterator[Problem]:
        """Warn of VMs that would be disconnected from their clients."""
        vms = vms_on_switch(cluster, before.name)
        if before.kind is SwitchKind.EXTERNAL and after.kind is not SwitchKind.EXTERNAL and vms:
            text = f"Clients will lose access to {vm_names(cluster, vms)}."
            yield warning(
                "switch-stays-inside", text, "Connect them to an external switch.", subject=vm_names(cluster, vms)
            )

    def statements(self, cluster: Cluster) -> str:
        before = switch_named(cluster, self.switch)
        if before is None:
            return comment(f"There is no virtual switch {self.switch}.")
        after = self.made(before)
        nodes = [node for node in cluster.nodes if before.is_on(node)]
        if not is_2012(cluster):
            step = f"change the virtual network {self.switch} to {after.name} ({_kind_text(cluster, after)})"
            return _in_network_manager(cluster, nodes, step)
        commands = list[str]()
        switch = get_switch(self.switch, "$node")
        if after.kind is not before.kind and after.kind is not SwitchKind.EXTERNAL:
            commands.append(
                _on_each(cluster, nodes, f"{switch} | Set-VMSwitch -SwitchType {after.kind.value.capitalize()}")
            )
        elif (after.network, after.team) != (before.network, before.team):
            commands.append(_rebind_commands(cluster, before, after, nodes))
        if after.kind is SwitchKind.EXTERNAL and (after.host_shares, after.kind) != (before.host_shares, before.kind):
            sharing = f"Set-VMSwitch -AllowManagementOS {truth(after.host_shares)}"
            commands.append(_on_each(cluster, nodes, f"{switch} | {sharing}"))
        # An adapter that the host gets only now has no VLAN yet.
        present_vlan = before.host_vlan if has_host_adapter(before) else 0
        sets_vlan = after.host_vlan != present_vlan or self.confirms_vlan(cluster)
        if sets_vlan and has_host_adapter(after):
            commands.append(_host_vlan(cluster, self.switch, after.host_vlan, nodes))
        if after.name != before.name:
            commands.append(_on_each(cluster, nodes, f"{switch} | Rename-VMSwitch -NewName {quoted(after.name)}"))
        return steps(*commands) or NOTHING


class RemoveSwitch(JoinedRequest, frozen=True, tag="remove-switch"):
    """Remove a virtual switch from nodes."""

    facts: ClassVar[Facts] = {Topic.SWITCHES: ("no-switch",)}

    switch: str
    nodes: tuple[NodeId, ...] = ()
    """Empty: all nodes that have it."""

    def title(self, cluster: Cluster) -> str:
        name = self.switch[:LONGEST_SWITCH_NAME]
        where = f" from {node_names(cluster, self.nodes)}" if self.nodes else ""
        return f"Delete the virtual switch {name}{where}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        problems = _node_problems(cluster, self.nodes)
        if problems:
            return problems
        before = switch_named(cluster, self.switch)
        if before is None:
            return (_no_switch(cluster, self.switch),)
        lacking = [node for node in self.nodes if not before.is_on(node)]
        if lacking:
            text = f"{node_names(cluster, lacking)} has no virtual switch named {self.switch}."
            return (Problem("no-switch", text, "Select nodes that have this switch."),)
        problems = tuple(self._user_problems(cluster))
        if blockers(problems) or not _connects_host(before):
            return problems
        nodes = self.nodes or [node for node in cluster.nodes if before.is_on(node)]
        return (*_cut_off_warnings(cluster, nodes, f"Deleting {self.switch}"), *problems)

    def needs(self, cluster: Cluster) -> Iterator[Needs]:
        # Any VM there may use the switch, if its adapters weren't read.
        nodes = self.nodes or tuple(cluster.nodes)
        vms = [cluster.vms[vm] for node in nodes for vm in sorted(cluster.vms_on(node))]
        yield Needs({Topic.VM_ADAPTERS: ("switch-in-use",)}, vms, nodes)

    def _user_problems(self, cluster: Cluster) -> Iterator[Problem]:
        """Return the problem that running VMs use the switch, because Hyper-V keeps it then."""
        nodes = set(self.nodes or cluster.nodes)
        coming = {task.vm for node in nodes for task in cluster.tasks_on(node)}
        users = [vm for vm in vms_on_switch(cluster, self.switch) if cluster.vms[vm].owner in nodes or vm in coming]
        running = [vm for vm in users if cluster.vms[vm].state.holds_memory or vm in coming]
        if running:
            verb = "uses" if len(running) == 1 else "use"
            text = f"Can't delete {self.switch} because {vm_names(cluster, running)} {verb} it."
            yield Problem("switch-in-use", text, "Connect them to another switch, or shut them down.")
        elif users:
            text = f"{vm_names(cluster, users)} can't start until connected to another switch."
            yield warning("switch-in-use", text, subject=vm_names(cluster, users))

    def statements(self, cluster: Cluster) -> str:
        before = switch_named(cluster, self.switch)
        nodes = self.nodes or tuple(node for node in cluster.nodes if before is None or before.is_on(node))
        if not is_2012(cluster):
            return _in_network_manager(cluster, nodes, f"remove the virtual network {self.switch}")
        return _on_each(cluster, nodes, f"{get_switch(self.switch, '$node')} | Remove-VMSwitch -Force")


# Problems


def _no_switch(cluster: Cluster, name: str) -> Problem:
    place = cluster.wording("in this cluster", on_host="on this host")
    text = f"The virtual switch {one_line(name)[:LONGEST_SWITCH_NAME]} wasn't found {place}."
    return Problem("no-switch", text, "Select another switch.")


def _node_problems(cluster: Cluster, nodes: Sequence[NodeId]) -> tuple[Problem, ...]:
    unknown = [node for node in nodes if node not in cluster.nodes]
    if unknown:
        return (Problem("no-such-node", f"Node {unknown[0]} wasn't found in this cluster."),)
    return ()


def _name_problems(name: str) -> Iterator[Problem]:
    if not name.strip() or name != one_line(name) or len(name) > LONGEST_SWITCH_NAME:
        text = f"Can't use '{one_line(name)[:60]}' as the name of a virtual switch."
        yield Problem("name", text, f"Enter 1 to {LONGEST_SWITCH_NAME} characters on one line.")


def _setting_problems(cluster: Cluster, switch: VirtualSwitch) -> Iterator[Problem]:
    """Check that the settings of a switch are valid."""
    yield from vlan_problems(switch.host_vlan)
    if switch.kind is not SwitchKind.EXTERNAL:
        if switch.network is not None or switch.team:
            text = f"{switch.name} is {label(switch.kind)}, so it can't use a physical adapter."
            yield Problem("network", text, "Change it to an external switch, or select no network and no adapters.")
        return
    network = None if switch.network is None else cluster.networks.get(switch.network)
    if network is None:
        yield Problem(
            "no-network",
            f"An external switch must be connected to a network of the {cluster.noun}.",
            "Select a network.",
        )
        return
    if not switch.host_shares and network.role is not NetworkRole.NONE:
        text = f"The nodes communicate over the network {network.name}, so the host must share its adapter."
        yield Problem("host-needs-it", text, "Select another network, or let the host share the adapter.")
    if len(switch.team) > LARGEST_TEAM or len(set(switch.team)) < len(switch.team) or not all(switch.team):
        text = f"A team can have up to {LARGEST_TEAM} different physical adapters."
        yield Problem("team", text, "Enter other adapters.")
    elif len(switch.team) > 1 and not cluster.profile.features.balancing:
        # Both came with 2016.
        text = f"On {cluster.profile.product}, a virtual switch can only use one adapter."
        yield Problem("team", text, "Enter one adapter. It can be an existing team's adapter.")


def _connects_host(switch: VirtualSwitch) -> bool:
    return switch.kind is SwitchKind.EXTERNAL and switch.host_shares


def _change_for_host(before: VirtualSwitch, after: VirtualSwitch, *, sets_vlan: bool) -> str:
    """Return the change that endangers the hosts' own addresses, as the subject of a sentence. Empty: there is none."""
    has_other_team = _connects_host(before) and after.team != before.team
    if after.kind is SwitchKind.EXTERNAL and (after.network != before.network or has_other_team):
        return f"Connecting {before.name} to other physical adapters"
    if not _connects_host(before):
        return ""
    if after.kind is not SwitchKind.EXTERNAL:
        return f"Making {before.name} {label(after.kind)}"
    if not after.host_shares:
        return f"Removing the host's adapter from {before.name}"
    if sets_vlan or after.host_vlan != before.host_vlan:
        return f"Changing the host's VLAN on {before.name}"
    return ""


def _cut_off_warnings(cluster: Cluster, nodes: Sequence[NodeId], change: str) -> Iterator[Problem]:
    """Warn of a change to the nodes' own adapters. The lab keeps their links, and only a script sees all addresses."""
    if change and nodes:
        names = list_names([cluster.nodes[node].name for node in nodes], 6)
        text = f"{change} can cut {names} off the network."
        remedy = "If a node has its own address there, make this change at its console, after a drain."
        if cluster.is_standalone:
            remedy = "If the host has its own address there, make this change at its console."
        yield warning("cuts-off-nodes", text, remedy, subject=names)


def _adapter_problems(
    cluster: Cluster, switch: VirtualSwitch, nodes: Sequence[NodeId], besides: str = ""
) -> Iterator[Problem]:
    """Check that no other switch uses the same physical adapter."""
    if switch.network is None:
        return
    others = (other for other in every_switch(cluster) if other.network == switch.network)
    for other in others:
        taken = [node for node in nodes if other.is_on(node)]
        if taken and other.name not in (switch.name, besides):
            network = cluster.networks[switch.network].name
            text = (
                f"The virtual switch {other.name} already uses the adapter to {network} on "
                f"{node_names(cluster, taken)}."
            )
            yield Problem("adapter-taken", text, f"Change or delete {other.name}, or select another network.")


# PowerShell


def _rebind_commands(cluster: Cluster, before: VirtualSwitch, after: VirtualSwitch, nodes: Sequence[NodeId]) -> str:
    """Return the commands that change the physical adapters of a switch."""
    is_team = len(after.team) > 1
    if is_team != (len(before.team) > 1) or (is_team and not is_2016(cluster)):
        adapters = ", ".join(after.team) or "one adapter"
        return comment(f"A switch can't gain or lose a team. Create {before.name} again with {adapters}.")
    command = "Set-VMSwitchTeam" if is_team else "Set-VMSwitch"
    use = f"{get_switch(before.name, '$node')} | {command} -NetAdapterName $adapters"
    return _with_adapters(cluster, after, nodes, use)


def _with_adapters(cluster: Cluster, switch: VirtualSwitch, nodes: Sequence[NodeId], command: str) -> str:
    """Return a command for each node, with the names of the switch's physical adapters there in `$adapters`.

    An inventory may know an adapter by its description, so the node is asked for the name.
    """
    groups: dict[str, list[NodeId]] = {}
    for node in nodes:
        groups.setdefault(quoted_list(switch.team or _real_adapter(cluster, switch, node)), []).append(node)
    commands = []
    if "" in groups:  # The adapter of some node isn't known.
        commands.append(asked("NetAdapter", f"The name of the physical network adapter for {switch.name}"))
    for names, group in groups.items():
        wanted = f"@({names or '$NetAdapter'})"
        physical = "Where-Object { $wanted -contains $_.Name -or $wanted -contains $_.InterfaceDescription }"
        lookup = (
            f"$adapters = @(Get-NetAdapter -CimSession $node -Physical | {physical} | ForEach-Object {{ $_.Name }})"
        )
        lacking = 'if ($adapters.Count -ne $wanted.Count) { throw "$node lacks a physical adapter of: $wanted" }'
        single = "" if len(switch.team) > 1 else "$adapters = $adapters[0]"
        commands += [f"$wanted = {wanted}", _on_each(cluster, group, lookup, lacking, single, command)]
    return steps(*commands)


def _real_adapter(cluster: Cluster, switch: VirtualSwitch, node: NodeId) -> tuple[str, ...]:
    """Return a node's physical adapter on the switch's network, if an inventory has named one."""
    link = None if switch.network is None else cluster.links.get((node, switch.network))
    if link is None or not cluster.collected or not link.adapter or link.adapter.startswith(_VIRTUAL_ADAPTERS):
        return ()
    return (link.adapter,)


def _on_each(cluster: Cluster, nodes: Sequence[NodeId], *commands: str) -> str:
    """Return a loop that runs commands with each node's name in `$node`."""
    names = [cluster.nodes[node].name for node in nodes if node in cluster.nodes]
    return steps(f"foreach ($node in {quoted_list(names or ['NODE'])}) {{", *indented(*commands), "}")


def _hosts(cluster: Cluster, nodes: Sequence[NodeId]) -> str:
    names = [cluster.nodes[node].name for node in nodes if node in cluster.nodes]
    return f"-ComputerName {quoted_list(names or ['NODE'])}"


def get_switch(name: str, host: str) -> str:
    """Return the command that gets the switch of exactly this name on a host."""
    return f"Get-VMSwitch -ComputerName {host} | {where_name_is(name)}"


def get_host_adapter(switch: str, host: str) -> str:
    """Return the command that gets a host's own adapter on a switch. It keeps its name when the switch is renamed."""
    on_switch = f"Where-Object {{ $_.SwitchName -eq {quoted(switch)} }}"
    return f"Get-VMNetworkAdapter -ManagementOS -ComputerName {host} | {on_switch}"


def has_host_adapter(switch: VirtualSwitch) -> bool:
    """Return whether hosts have an adapter of their own on a switch."""
    return switch.kind is SwitchKind.INTERNAL or (switch.kind is SwitchKind.EXTERNAL and switch.host_shares)


def _host_vlan(cluster: Cluster, name: str, vlan: int, nodes: Sequence[NodeId]) -> str:
    return _on_each(cluster, nodes, f"{get_host_adapter(name, '$node')} | {vlan_in_powershell(vlan)}")


def _in_network_manager(cluster: Cluster, nodes: Sequence[NodeId], step: str) -> str:
    """Return the comment that describes a step in Virtual Network Manager of 2008 R2."""
    return comment(f"In Virtual Network Manager on {node_names(cluster, nodes)}, {step}.")


def _to_nodes_text(cluster: Cluster, nodes: Sequence[NodeId]) -> str:
    return f" to {node_names(cluster, nodes)}" if nodes else ""


def _kind_text(cluster: Cluster, switch: VirtualSwitch) -> str:
    network = None if switch.network is None else cluster.networks.get(switch.network)
    if network is None:
        return label(switch.kind)
    return f"{label(switch.kind)}, on {network.name}"
