"""Reads and writes what people look up about a VM: IP addresses, heartbeat, uptime and the kinds of its VLANs."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.records.guest_report import GuestHeartbeat, GuestReport, guest_addresses
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_list, as_number
from hvgui.exchange.inventory.sections.networks_and_switches import HIGHEST_VLAN
from hvgui.exchange.inventory.sections.virtual_machines import silent_integration_services

BOOT_SECONDS = 300
"""A guest that has just started may not have loaded its drivers and services yet. An estimate."""
_LONGEST_UPTIME_SECONDS = 50 * 366 * 86_400
_HEARTBEATS: dict[int | str, GuestHeartbeat] = {
    **dict.fromkeys((1, "disabled"), GuestHeartbeat.DISABLED),
    **dict.fromkeys((2, 12, "nocontact"), GuestHeartbeat.NO_CONTACT),
    **dict.fromkeys((3, "error"), GuestHeartbeat.ERROR),
    **dict.fromkeys((4, 13, "lostcommunication"), GuestHeartbeat.LOST),
    **dict.fromkeys((5, 6, "ok", "okapplicationsunknown", "okapplicationshealthy"), GuestHeartbeat.OK),
    **dict.fromkeys((7, "okapplicationscritical"), GuestHeartbeat.APPLICATION_CRITICAL),
}


def guest_report_of(vm: VirtualMachine, listed: PsObject) -> GuestReport:
    """Return the guest's facts in a VM's entry. Invalid values cause no finding, because no verdict depends on them."""
    entry = listed.quietly()
    adapters = list(entry.quiet_objects("NetworkAdapters"))
    has_every_vlan = all(adapter.count("VlanId", most=HIGHEST_VLAN) is not None for adapter in adapters)
    report = GuestReport(
        are_checkpoints_read=entry.has("Checkpoints"),
        are_vlans_read=entry.has("NetworkAdapters") and has_every_vlan,
        trunk_vlans=_vlan_ranges(adapters, "TrunkVlanIds"),
        private_vlans=_vlan_ranges(adapters, "PrivateVlanIds"),
        has_tpm=bool(entry.flag("TpmEnabled")),
    )
    if not vm.is_running:
        return report
    if reporting := [part for part in (entry, *adapters) if part.raw("IPAddresses") is not None]:
        texts = (text for part in reporting for text in part.names("IPAddresses"))
        report = replace(report, addresses=guest_addresses(texts))
    uptime_seconds = entry.span_seconds("Uptime")
    if uptime_seconds is not None and 0 < uptime_seconds < _LONGEST_UPTIME_SECONDS:
        report = replace(report, uptime_seconds=round(uptime_seconds))
    if report.uptime_seconds is None or report.uptime_seconds > BOOT_SECONDS:
        report = replace(report, silent_services=silent_integration_services(entry))
    return replace(report, heartbeat=entry.one_of(_HEARTBEATS, "Heartbeat"))


def _vlan_ranges(adapters: Sequence[PsObject], name: str) -> tuple[tuple[int, int], ...]:
    """Return the VLAN IDs in a property of these adapters, as ranges from first to last."""
    numbers = (as_number(value) for adapter in adapters for value in as_list(adapter.raw(name)))
    ranges: list[tuple[int, int]] = []
    for vlan in sorted({int(number) for number in numbers if number is not None and 1 <= number <= HIGHEST_VLAN}):
        if ranges and ranges[-1][1] == vlan - 1:
            ranges[-1] = (ranges[-1][0], vlan)
        else:
            ranges.append((vlan, vlan))
    return tuple(ranges)


def guest_report_table(report: GuestReport) -> dict[str, Value]:
    """Return the addresses and the uptime in inventory format."""
    table: dict[str, Value] = {}
    if report.addresses is not None:
        table["IPAddresses"] = [*report.addresses]
    if report.uptime_seconds is not None:
        table["Uptime"] = report.uptime_seconds
    return table


def special_vlans_table(report: GuestReport) -> dict[str, Value]:
    """Return the trunks and private VLANs for an adapter without a VLAN of its own."""
    table: dict[str, Value] = {}
    for name, ranges in (("TrunkVlanIds", report.trunk_vlans), ("PrivateVlanIds", report.private_vlans)):
        if ranges:
            table[name] = [vlan for first, last in ranges for vlan in range(max(first, 1), min(last, HIGHEST_VLAN) + 1)]
    return table
