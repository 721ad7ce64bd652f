"""Finds the checks of Health for which an inventory has the facts."""

from __future__ import annotations

from hvgui.cluster.records.gaps import Check
from hvgui.exchange.inventory.accounting.parts import ImportedParts
from hvgui.exchange.inventory.format.properties import entries_at
from hvgui.exchange.inventory.sections.san_paths import paths_by_lun

_HOST_PROPERTIES = {
    Check.RESTARTS: "Restart.RebootPending",
    Check.SERVICES: "Services.Started",
    Check.CLOCKS: "ClockOffsetSeconds",
    Check.SYSTEM_DRIVES: "SystemVolume.FreeSpace",
    Check.FIRMWARE: "Bios.SMBIOSBIOSVersion",
    Check.ADAPTERS: "NetAdapters.MediaConnectState",
    Check.MIGRATION_PORTS: "MigrationPorts",
    Check.MIGRATION_ENABLED: "VMHost.VirtualMachineMigrationEnabled",
    Check.MAC_RANGES: "VMHost.MacAddressMinimum",
    Check.ISCSI: "IscsiSessions",
}
"""For each check, the property that every host needs."""


def possible_checks(parts: ImportedParts) -> tuple[Check, ...]:
    """Return the checks for which every node that answered has given the facts."""
    root = parts.root
    hosts = parts.quiet_hosts
    vms = list(parts.vms.listed.values())

    def all_hosts_have(path: str) -> bool:
        owner, _, name = path.rpartition(".")
        return bool(hosts) and all(any(entry.has(name) for entry in entries_at(host, owner)) for host in hosts.values())

    with_log = {parts.nodes.find(log.text("ComputerName")) for log in root.quiet_objects("errorLogs")}
    is_possible = {check: all_hosts_have(path) for check, path in _HOST_PROPERTIES.items()} | {
        Check.SAN_PATHS: bool(hosts) and all(map(paths_by_lun, hosts.values())),
        Check.ERRORS: bool(hosts) and with_log.issuperset(hosts),
        Check.NETWORK_NAMES: any(name.has("StatusKerberos") for name in root.quiet_objects("networkNames")),
        Check.VM_OPERATIONS: all(vm.raw("OperationalStatus") for vm in vms),
        Check.CHECKPOINTS: not vms or any(vm.has("Checkpoints") for vm in vms),
        Check.VOLUME_ACCESS: bool(root.raw("volumeStates")),
        Check.HEALTH_SERVICE: root.has("healthFaults"),
    }
    return tuple(check for check in Check if is_possible[check])
