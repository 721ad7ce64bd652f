"""Finds the faults of nodes: pending restarts, services, clocks, firmware, adapters and the cluster's names."""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping
from statistics import median

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.rules.network.switches import switch_named, vms_on_switch
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.format.enumerations import SWITCH_KINDS, TRANSPORTS
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.gaps_and_faults.parts import ImportedParts

Hosts = list[tuple[Node, PsObject]]

_INSTALLS_ON_SCHEDULE = 4
_MAX_CLOCK_DIFFERENCE_SECONDS = 60
"""Kerberos allows five minutes by default."""
_LONGEST_SECONDS = 10**10
_MIGRATION_PORT = 6600
_WITHOUT_LINK = ("0", "unknown", "2", "disconnected")
"""The values of MediaConnectState. Windows has Unknown for an adapter that is disabled."""


def node_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    """Yield the bad states of the nodes that answered, and of the cluster's names."""
    hosts = [(cluster.nodes[NodeId(node_id)], host) for node_id, host in parts.quiet_hosts.items()]
    uses_iscsi = any(_may_use_iscsi(host) for _, host in hosts)
    used_switches: set[str] = set()
    if any(host.has("NetAdapters") for _, host in hosts):
        for vm in parts.vms.listed.values():
            used_switches.update(adapter.text("SwitchName").lower() for adapter in vm.quiet_objects("NetworkAdapters"))
    for node, host in hosts:
        yield from _restart_faults(node, host)
        yield from _service_faults(node, host, uses_iscsi=uses_iscsi)
        yield from _lost_adapters(cluster, node, host, used_switches)
        yield from _unbound_switches(cluster, node, host)
    yield from _clock_faults(hosts)
    yield from _firmware_faults(hosts)
    yield from _packet_size_faults(cluster, hosts)
    yield from _migration_listener_faults(hosts)
    yield from _migration_option_faults(hosts)
    yield from _mac_range_faults(hosts)
    yield from _network_name_faults(parts.root)


def _may_use_iscsi(host: PsObject) -> bool:
    # If its sessions weren't read, a running initiator is the only sign.
    if host.has("IscsiSessions"):
        return bool(host.raw("IscsiSessions"))
    services = host.quiet_objects("Services")
    return any(service.text("Name").lower() == "msiscsi" and service.flag("Started") for service in services)


def _restart_faults(node: Node, host: PsObject) -> Iterator[ReportedFault]:
    restart = host.child("Restart")
    if restart.flag("RebootPending") or restart.flag("RebootRequired"):
        yield ReportedFault(BadState.RESTART_PENDING, node.name)
    if restart.count("AUOptions") == _INSTALLS_ON_SCHEDULE and not restart.flag("NoAutoUpdate"):
        yield ReportedFault(BadState.RESTART_SCHEDULED, node.name)


def _service_faults(node: Node, host: PsObject, *, uses_iscsi: bool) -> Iterator[ReportedFault]:
    for service in host.quiet_objects("Services"):
        name = service.text("Name")
        mode = service.text("StartMode")
        if name.lower() == "msiscsi" and not uses_iscsi:
            continue
        # The state of the node already tells that its Cluster service has stopped.
        is_shown_by_node = name.lower() == "clussvc" and not node.is_up
        if service.flag("Started") is False and not is_shown_by_node:
            yield ReportedFault(BadState.SERVICE_STOPPED, node.name, part=name)
        elif mode.lower() in ("manual", "disabled"):
            yield ReportedFault(BadState.SERVICE_NOT_AUTOMATIC, node.name, state=mode, part=name)


def _unbound_switches(cluster: Cluster, node: Node, host: PsObject) -> Iterator[ReportedFault]:
    """Yield the switches with VMs that are external on another node, but not on this one."""
    for entry in host.quiet_objects("Switches"):
        kind = entry.one_of(SWITCH_KINDS, "SwitchType")
        if kind is None or kind is SwitchKind.EXTERNAL:
            continue
        switch = switch_named(cluster, entry.text("Name"))
        if switch is not None and switch.kind is SwitchKind.EXTERNAL and vms_on_switch(cluster, switch.name):
            yield ReportedFault(BadState.SWITCH_NOT_EXTERNAL, node.name, state=kind.value, part=switch.name)


def _lost_adapters(cluster: Cluster, node: Node, host: PsObject, used_switches: set[str]) -> Iterator[ReportedFault]:
    # A switch that has lost all its adapters only counts if VMs use it, and its own cluster network is up.
    states = {adapter.text("Name"): adapter.text("MediaConnectState") for adapter in host.quiet_objects("NetAdapters")}
    down = {name for name, state in states.items() if state.lower() in _WITHOUT_LINK}
    lost_links = {link.adapter.lower() for link in cluster.links.values() if link.node == node.id and not link.up}
    for switch in host.quiet_objects("Switches"):
        members = switch.names("NetAdapterNames")
        name = switch.text("Name")
        is_shown = f"vethernet ({name.lower()})" in lost_links
        if down.issuperset(members) and (is_shown or name.lower() not in used_switches):
            continue
        lost = [member for member in members if member in down]
        for member in lost:
            yield ReportedFault(BadState.ADAPTER_DOWN, node.name, part=member, amount=len(members) - len(lost))


def _clock_faults(hosts: Hosts) -> Iterator[ReportedFault]:
    # The collector's own clock may be wrong too. It only decides between two nodes that disagree.
    read_offsets = ((node.name, host.number("ClockOffsetSeconds")) for node, host in hosts)
    offsets = {
        name: seconds for name, seconds in read_offsets if seconds is not None and abs(seconds) < _LONGEST_SECONDS
    }
    if not offsets or max(offsets.values()) - min(offsets.values()) < _MAX_CLOCK_DIFFERENCE_SECONDS:
        return
    middle = median(offsets.values())
    usual = min(offsets.values(), key=lambda seconds: (abs(seconds - middle), abs(seconds)))
    for name, seconds in offsets.items():
        if abs(seconds - usual) >= _MAX_CLOCK_DIFFERENCE_SECONDS / 2:
            yield ReportedFault(BadState.CLOCK, name, amount=round(abs(seconds - usual)))


def _outliers[T: Hashable](values: Mapping[str, T]) -> list[str]:
    """Return the nodes whose value isn't the most common one."""
    usual = Counter(values.values()).most_common(1)[0][0]
    return [name for name, value in values.items() if value != usual]


def _firmware_faults(hosts: Hosts) -> Iterator[ReportedFault]:
    by_hardware: dict[tuple[str, str], dict[str, str]] = {}
    for node, host in hosts:
        if version := host.child("Bios").text("SMBIOSBIOSVersion"):
            by_hardware.setdefault((node.model, node.processor.model), {})[node.name] = version
    for versions in by_hardware.values():
        yield from (ReportedFault(BadState.FIRMWARE, name, state=versions[name]) for name in _outliers(versions))


def _packet_size_faults(cluster: Cluster, hosts: Hosts) -> Iterator[ReportedFault]:
    sizes = {
        (node.id, adapter.text("Name")): adapter.count("MtuSize")
        for node, host in hosts
        for adapter in host.quiet_objects("NetAdapters")
    }
    by_network: dict[str, dict[str, int]] = {}
    for link in cluster.links.values():
        if size := sizes.get((link.node, link.adapter)):
            by_network.setdefault(cluster.networks[link.network].name, {})[cluster.nodes[link.node].name] = size
    for network, by_node in by_network.items():
        for name in _outliers(by_node):
            yield ReportedFault(BadState.PACKET_SIZE, name, state=str(by_node[name]), part=network)


def _migration_listener_faults(hosts: Hosts) -> Iterator[ReportedFault]:
    listens = {
        node.name: any(port.count("LocalPort") == _MIGRATION_PORT for port in host.quiet_objects("MigrationPorts"))
        for node, host in hosts
        if _should_listen(node, host)
    }
    if any(listens.values()):
        yield from (ReportedFault(BadState.NO_MIGRATION_LISTENER, name) for name in listens if not listens[name])


def _should_listen(node: Node, host: PsObject) -> bool:
    # A stopped service or a setting that is off has its own finding.
    if not host.has("MigrationPorts") or not node.is_up:
        return False
    if any(port.count("LocalPort") is None for port in host.quiet_objects("MigrationPorts")):
        return False  # That is a gap.
    if host.child("VMHost").flag("VirtualMachineMigrationEnabled") is False:
        return False
    return not any(fault.kind is BadState.SERVICE_STOPPED for fault in _service_faults(node, host, uses_iscsi=False))


def _migration_option_faults(hosts: Hosts) -> Iterator[ReportedFault]:
    options = {}
    for node, host in hosts:
        if option := host.child("VMHost").one_of(TRANSPORTS, "VirtualMachineMigrationPerformanceOption"):
            options[node.name] = option
    if options:
        yield from (ReportedFault(BadState.MIGRATION_OPTIONS, name) for name in _outliers(options))


def _mac_range_faults(hosts: Hosts) -> Iterator[ReportedFault]:
    starts = {node.name: host.child("VMHost").text("MacAddressMinimum").upper() for node, host in hosts}
    counts = Counter(filter(None, starts.values()))
    yield from (ReportedFault(BadState.MAC_RANGE, name) for name, start in starts.items() if counts[start] > 1)


def _network_name_faults(root: PsObject) -> Iterator[ReportedFault]:
    has_accounts = root.child("cluster").text("AdministrativeAccessPoint").lower() in ("", "1", "activedirectoryanddns")
    if not has_accounts:
        return
    for name in root.quiet_objects("networkNames"):
        if name.number("StatusKerberos"):
            yield ReportedFault(BadState.NAME_SIGN_IN, part=name.text("Name"))
        elif name.number("StatusDNS"):
            yield ReportedFault(BadState.NAME_NOT_IN_DNS, part=name.text("Name"))
