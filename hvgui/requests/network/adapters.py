"""Requests that connect, add and remove the network adapters of a VM."""

from collections.abc import Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.network.switches import connected, cuts_off_clients, free_macs, switch_name, switch_named
from hvgui.cluster.rules.versions import MANY_ADAPTERS_VERSION, has_version, protects_networks
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import VmId
from hvgui.requests.bases import FreeVmRequest
from hvgui.requests.checks.migration.host_rules import older_version
from hvgui.requests.checks.migration.migration_checks import inner_switch_problems
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import VM_STATE, Facts
from hvgui.requests.core.powershell import (
    get_vm,
    has_id,
    in_hyper_v_manager,
    is_2012,
    on_vm,
    quoted,
    quoted_pattern,
    steps,
    truth,
    where_id_is,
)
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name, node_names, vm_name
from hvgui.requests.core.state_remedies import how_to_turn_off
lazy from hvgui.requests.checks.vms.new_vm_checks import no_mac

LEGACY_ADAPTERS = 4
"""The maximum of legacy adapters per VM."""
_MAX_IN_OLDER_VERSION = 8
"""The maximum of other adapters in a VM with an older configuration version."""
HIGHEST_VLAN = 4094
_KEEP_MAC = "ForEach-Object { $_ | Set-VMNetworkAdapter -StaticMacAddress $_.MacAddress }"
"""The real adapter's address may differ from the one in the lab."""
_DYNAMIC_MAC = "Set-VMNetworkAdapter -DynamicMacAddress"
_STOPPED_STATES = (VmState.OFF, VmState.CRITICAL)


class SetAdapter(FreeVmRequest, frozen=True, tag="set-adapter"):
    """Connect a VM's network adapter to another virtual switch, disconnect it, or change its settings."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_ADAPTERS: ("no-such-adapter",), Topic.SWITCHES: ("no-switch",)}

    adapter: int = 0
    """The index of the adapter in the VM, from 0."""
    switch: str | None = None
    """The name of the switch; empty: disconnect the adapter; None: leave it where it is."""
    vlan: int | None = None
    """0: untagged; None: leave it as it is."""
    protected: bool | None = None
    """Whether the cluster moves the VM away from a node on which its network is down; None: leave it as it is."""
    static_mac: bool | None = None
    """Whether the adapter keeps its MAC address on every node; None: leave it as it is."""

    leaves_files: ClassVar[bool] = True

    def title(self, cluster: Cluster) -> str:
        adapter = self._adapter(cluster)
        name = f"{'a network adapter' if adapter is None else adapter.name} of {vm_name(cluster, self.vm)}"
        if self.switch:
            return f"Connect {name} to {self.switch[:100]}"
        return f"Disconnect {name}" if self.switch == "" else f"Change {name}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not 0 <= self.adapter < len(vm.adapters):
            yield no_adapter(vm, self.adapter)
            return
        if self.switch:
            yield from connection_problems(cluster, vm, self.switch)
        yield from vlan_problems(self.vlan or 0)
        if self.protected is not None and not protects_networks(cluster.profile):
            text = f"{cluster.profile.product} doesn't have protected networks."
            yield Problem("no-protected-networks", text, "Use a cluster of Windows Server 2012 R2 or later.")
        if self.protected and self.switch is None and not vm.adapters[self.adapter].protected:
            with_protection = replace(vm, adapters=(replace(vm.adapters[self.adapter], protected=True),))
            for problem in inner_switch_problems(cluster, with_protection):
                yield warning(
                    problem.code,
                    f"Live migrations of {vm.name} will fail, because that switch isn't external.",
                    problem.remedy,
                    subject=vm.name,
                )
        if self.static_mac not in (None, vm.adapters[self.adapter].static_mac) and vm.state not in _STOPPED_STATES:
            text = f"Can't change the MAC address of {vm.name} because it is {vm_state_words(cluster, vm)}."
            yield Problem("vm-not-off", text, how_to_turn_off(cluster, vm))
        yield from self._warn_of_lost_clients(cluster, vm)

    def _warn_of_lost_clients(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        old = vm.adapters[self.adapter]
        if cuts_off_clients(cluster, vm, old, self.made(cluster, old)):
            network = switch_name(cluster, old)
            if old.vlan:
                network = f"VLAN {old.vlan} of {network}"
            yield warning(
                "clients-cut-off",
                f"{vm.name} is running, so its clients on {network} will be disconnected.",
                subject=vm.name,
            )

    def arc_limit(self, vm: VirtualMachine) -> ArcLimit | None:
        present_vlans = [adapter.vlan for adapter in vm.adapters[self.adapter :][:1]]
        return None if self.vlan in (None, *present_vlans) else ArcLimit.UNSUPPORTED

    def made(self, cluster: Cluster, before: NetworkAdapter) -> NetworkAdapter:
        """Return the adapter as it will be."""
        adapter = before if self.switch is None else connected(cluster, before, self.switch)
        if self.vlan is not None:
            adapter = replace(adapter, vlan=self.vlan)
        if self.protected is not None:
            adapter = replace(adapter, protected=self.protected)
        if self.static_mac is not None:
            adapter = replace(adapter, static_mac=self.static_mac)
        return adapter

    def statements(self, cluster: Cluster) -> str:
        by_hand = f"Open the settings of its network adapter no. {self.adapter + 1}."
        if self.switch is not None:
            by_hand += f" Connect it to {self.switch}." if self.switch else " Disconnect it."
        if self.vlan is not None:
            by_hand += f" Set its VLAN to {self.vlan}." if self.vlan else " Clear its VLAN."
        if self.static_mac is not None:
            by_hand += f" Make its MAC address {'static' if self.static_mac else 'dynamic'}."
        if not is_2012(cluster):
            return in_hyper_v_manager(cluster, self.vm, by_hand)
        get_adapter = adapter_in_powershell(cluster, self.vm, self.adapter)
        commands = [f"{get_adapter} | {command}" for command in self._connection_commands(cluster)]
        if self.protected is not None:
            commands.append(f"{get_adapter} | Set-VMNetworkAdapter -NotMonitoredInCluster {truth(not self.protected)}")
        if self.static_mac is not None:
            commands.append(f"{get_adapter} | {_KEEP_MAC if self.static_mac else _DYNAMIC_MAC}")
        return steps(*commands)

    def _connection_commands(self, cluster: Cluster) -> Iterator[str]:
        """Yield the commands for the switch and the VLAN. The adapter is never on one switch with the other's VLAN."""
        adapter = self._adapter(cluster)
        leaves_switch = adapter is None or switch_name(cluster, adapter) not in ("", self.switch)
        if self.switch == "" or (self.switch and self.vlan is not None and leaves_switch):
            yield "Disconnect-VMNetworkAdapter"
        if self.vlan is not None:
            yield vlan_in_powershell(self.vlan)
        if self.switch:
            yield f"Connect-VMNetworkAdapter -SwitchName {quoted_pattern(self.switch)}"

    def _adapter(self, cluster: Cluster) -> NetworkAdapter | None:
        vm = cluster.vms.get(self.vm)
        if vm is not None and 0 <= self.adapter < len(vm.adapters):
            return vm.adapters[self.adapter]
        return None


class AddAdapter(FreeVmRequest, frozen=True, tag="add-adapter"):
    """Add a network adapter to a VM."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_ADAPTERS: (), Topic.SWITCHES: ("no-switch",)}
    on_azure_local = ArcLimit.THROUGH_AZURE

    switch: str = ""
    """Empty: it isn't connected."""
    vlan: int = 0
    """0: untagged."""
    legacy: bool = False
    """Emulated: it works without integration services and can start the guest from the network."""
    name: str = "Network Adapter"

    leaves_files: ClassVar[bool] = True

    title_text = "Add a network adapter to {vm}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not self.name.strip() or len(self.name) > 100:
            yield Problem("name", "A network adapter's name must have 1 to 100 characters.", "Enter another name.")
        if self.legacy and vm.generation == 2:
            text = f"Can't add a legacy network adapter to {vm.name} because it's a generation 2 virtual machine."
            yield Problem("generation", text, "Add a network adapter that isn't legacy.")
            return
        yield from _running_vm_problems(cluster, vm, "add a network adapter to")
        yield from self._adapter_limit_problems(cluster, vm)
        if self.switch:
            yield from connection_problems(cluster, vm, self.switch)
        yield from vlan_problems(self.vlan)

    def _adapter_limit_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        limit = LEGACY_ADAPTERS if self.legacy else cluster.profile.limits.adapters_per_vm - LEGACY_ADAPTERS
        count = sum(adapter.legacy == self.legacy for adapter in vm.adapters)
        if _MAX_IN_OLDER_VERSION <= count < limit and not has_version(cluster, vm, MANY_ADAPTERS_VERSION):
            feature = f"more than {_MAX_IN_OLDER_VERSION} network adapters"
            yield older_version(cluster, vm, feature, MANY_ADAPTERS_VERSION)
        elif count >= limit:
            kind = "legacy network adapters" if self.legacy else "network adapters"
            text = f"{vm.name} already has {limit} {kind}, which is the maximum for a virtual machine."
            yield Problem("too-many-adapters", text, "Remove one first.")
        elif not free_macs(cluster, vm.owner, 1):
            yield no_mac(cluster, vm, 1)

    def statements(self, cluster: Cluster) -> str:
        add = f"Add-VMNetworkAdapter -Name {quoted(self.name)}"
        if self.switch and not self.vlan:
            add += f" -SwitchName {quoted_pattern(self.switch)}"
        if self.legacy:
            add += " -IsLegacy $true"
        if self.vlan and self.switch and is_2012(cluster):
            # Connected first, the guest would be in the untagged network for a moment.
            return steps(
                f"$adapter = {get_vm(cluster, self.vm)} | {add} -Passthru",
                f"$adapter | {vlan_in_powershell(self.vlan)}",
                f"$adapter | Connect-VMNetworkAdapter -SwitchName {quoted_pattern(self.switch)}",
            )
        if self.vlan:
            add += f" -Passthru | {vlan_in_powershell(self.vlan)}"
        kind = "a legacy network adapter" if self.legacy else "a network adapter"
        where = f" and connect it to {self.switch}" if self.switch else ""
        vlan = f" Set its VLAN to {self.vlan}." if self.vlan else ""
        return on_vm(cluster, self.vm, add, f"Open its settings, add {kind}{where}.{vlan}")


class RemoveAdapter(FreeVmRequest, frozen=True, tag="remove-adapter"):
    """Remove a network adapter from a VM."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_ADAPTERS: ("no-such-adapter",)}
    on_azure_local = ArcLimit.THROUGH_AZURE

    adapter: int = 0
    """The index of the adapter in the VM, from 0."""

    title_text = "Remove a network adapter from {vm}"

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not 0 <= self.adapter < len(vm.adapters):
            yield no_adapter(vm, self.adapter)
            return
        yield from _running_vm_problems(cluster, vm, "remove a network adapter from")

    def statements(self, cluster: Cluster) -> str:
        if not is_2012(cluster):
            step = f"Open the settings of its network adapter no. {self.adapter + 1} and remove it."
            return in_hyper_v_manager(cluster, self.vm, step)
        return f"{adapter_in_powershell(cluster, self.vm, self.adapter)} | Remove-VMNetworkAdapter"


def no_adapter(vm: VirtualMachine, adapter: int) -> Problem:
    """Return the problem that a VM has no adapter of that number."""
    return Problem("no-such-adapter", f"{vm.name} has no network adapter {adapter + 1}.", "Select another adapter.")


def changes_adapters_while_running(profile: Profile, vm: VirtualMachine) -> bool:
    """Return whether adapters can be added and removed while the VM runs: generation 2, from 2016 on."""
    # 2016 is also the first release that balances VMs between nodes.
    return vm.generation == 2 and profile.features.balancing


def _running_vm_problems(cluster: Cluster, vm: VirtualMachine, action: str) -> Iterator[Problem]:
    if vm.state in _STOPPED_STATES or (vm.is_running and changes_adapters_while_running(cluster.profile, vm)):
        return
    text = f"Can't {action} {vm.name} because it is {vm_state_words(cluster, vm)}."
    if vm.is_running and changes_adapters_while_running(cluster.profile, replace(vm, generation=2)):
        text = f"Can't {action} {vm.name} while it's running because it's a generation 1 virtual machine."
    yield Problem("vm-not-off", text, how_to_turn_off(cluster, vm))


def connection_problems(cluster: Cluster, vm: VirtualMachine, name: str) -> Iterator[Problem]:
    """Check whether a VM's adapter can be connected to the switch of that name, and warn of the consequences."""
    switch = switch_named(cluster, name)
    if switch is None or not switch.is_on(vm.owner):
        owner_name = node_name(cluster, vm.owner)
        yield Problem("no-switch", f"{owner_name} has no virtual switch named {name[:100]}.", "Select another switch.")
        return
    if not vm.highly_available:
        return
    lacking = [node for node in cluster.nodes if not switch.is_on(node)]
    if lacking:
        text = f"{node_names(cluster, lacking)} can't host {vm.name} because there is no virtual switch named {name}."
        yield warning("switch-not-everywhere", text, "Add the switch there, or select another one.", subject=vm.name)
    if switch.kind is not SwitchKind.EXTERNAL:
        text = f"{name} is {label(switch.kind)}, so it connects {vm.name} only to virtual machines on the same node."
        if protects_networks(cluster.profile):
            text = f"{text} Live migrations fail unless Protected network is turned off."
        yield warning("switch-stays-inside", text, "Select an external switch if clients need access.", subject=vm.name)


def vlan_problems(vlan: int) -> Iterator[Problem]:
    """Check that a VLAN ID is valid."""
    if not 0 <= vlan <= HIGHEST_VLAN:
        yield Problem("vlan", f"{vlan} isn't a valid VLAN ID.", f"Enter 1 to {HIGHEST_VLAN}, or 0 for untagged.")


def adapter_in_powershell(cluster: Cluster, vm: VmId, adapter: int) -> str:
    """Return the command that gets one adapter of a VM: by its ID if that was read, and otherwise by its position."""
    machine = cluster.vms.get(vm)
    adapters = f"{get_vm(cluster, vm)} | Get-VMNetworkAdapter"
    if machine is None:
        return adapters
    if has_id(cluster, machine) and 0 <= adapter < len(machine.adapters) and machine.adapters[adapter].real_id:
        return f"{adapters} | {where_id_is(machine.adapters[adapter].real_id)}"
    if len(machine.adapters) == 1:
        return adapters
    return f"{adapters} | Select-Object -Index {adapter}"


def vlan_in_powershell(vlan: int) -> str:
    """Return the command that puts the adapters in its pipeline into a VLAN."""
    if vlan:
        return f"Set-VMNetworkAdapterVlan -Access -VlanId {vlan}"
    return "Set-VMNetworkAdapterVlan -Untagged"
