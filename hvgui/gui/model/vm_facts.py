"""What administrators look up about a VM. Its table, its page, the filter and the palette all show these facts."""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.records import snapshots
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import disk_latency_seconds
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.labels.vms import guest_system, is_last_known
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

_HEARTBEATS: dict[GuestHeartbeat, tuple[str, Tone | None]] = {
    GuestHeartbeat.OK: ("OK", None),
    GuestHeartbeat.APPLICATION_CRITICAL: ("Application critical", Rating.WARNING),
    GuestHeartbeat.ERROR: ("Error", Rating.BAD),
    GuestHeartbeat.NO_CONTACT: ("No contact", Rating.WARNING),
    GuestHeartbeat.LOST: ("Lost communication", Rating.BAD),
    GuestHeartbeat.DISABLED: ("Disabled", Ink.MUTED),
}


class FactValue(NamedTuple):
    """A fact of one VM. Without a text, it doesn't apply, such as the uptime of a VM that is off."""

    text: str = ""
    amount: float | None = None
    """For sorting and comparing. Times are in seconds."""
    tint: Tone | None = None
    is_at_least: bool = False
    """Whether the true amount may be larger."""
    is_on_page: bool = True
    """Whether the VM's page has a row for the fact. It has none for what a lab doesn't simulate."""


def _unknown() -> FactValue:
    return FactValue(tr("Unknown"), tint=Rating.UNKNOWN)


def _addresses(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not vm.is_running:
        return FactValue(is_on_page=is_imported(view.cluster))
    if not is_imported(view.cluster):
        return FactValue(tr("Not simulated"), tint=Ink.MUTED, is_on_page=False)
    if vm.reported.addresses is None:
        return _unknown()
    if not vm.reported.addresses:
        return FactValue(tr("Not reported"), tint=Rating.UNKNOWN)
    addresses = ", ".join(vm.reported.addresses)
    if is_last_known(view.cluster, vm):
        return FactValue(tr("{addresses} (last known)", addresses=addresses), tint=Rating.UNKNOWN)
    return FactValue(addresses)


def is_in_vlan(vm: VirtualMachine, vlan: int) -> bool:
    """Return whether one of a VM's adapters is in a VLAN, also through a trunk."""
    ranges = (*vm.reported.trunk_vlans, *vm.reported.private_vlans)
    is_access = vlan > 0 and any(adapter.vlan == vlan for adapter in vm.adapters)
    return is_access or any(first <= vlan <= last for first, last in ranges)


def _ranges_text(ranges: Iterable[tuple[int, int]]) -> str:
    return ", ".join("–".join(map(str, dict.fromkeys(ends))) for ends in ranges)


def _vlans(view: ClusterView, vm: VirtualMachine) -> FactValue:
    tagged = sorted({adapter.vlan for adapter in vm.adapters if adapter.vlan})
    parts = list(map(str, tagged))
    if vm.reported.trunk_vlans:
        parts.append(tr("Trunk {ids}", ids=_ranges_text(vm.reported.trunk_vlans)))
    if vm.reported.private_vlans:
        parts.append(tr("Private {ids}", ids=_ranges_text(vm.reported.private_vlans)))
    if is_imported(view.cluster) and not vm.reported.are_vlans_read:
        if not parts:
            return _unknown()
    elif sum(not adapter.vlan for adapter in vm.adapters) > len(parts) - len(tagged):
        parts.append(tr("Untagged"))
    return FactValue("; ".join(parts), min(tagged, default=0))


def _system(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not source_of(view.cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        return FactValue(guest_system(view.cluster, vm), tint=Ink.MUTED)
    return FactValue(vm.guest.system)


def _heartbeat(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not vm.is_running:
        return FactValue()
    if is_last_known(view.cluster, vm):
        return _unknown()
    if IntegrationService.HEARTBEAT in vm.services_off:
        heartbeat = GuestHeartbeat.DISABLED
    elif vm.heartbeat is not None:
        heartbeat = vm.heartbeat
    elif is_imported(view.cluster):
        return _unknown()
    elif vm.guest.integration_components:
        heartbeat = GuestHeartbeat.OK
    else:
        heartbeat = GuestHeartbeat.NO_CONTACT
    text, tint = _HEARTBEATS[heartbeat]
    return FactValue(tr(text), tint=tint)


def _uptime(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not vm.state.holds_memory:
        return FactValue()
    if is_last_known(view.cluster, vm):
        return _unknown()
    is_followed = view.bridge.following is not None
    since_ns = vm.reported.started_ns if is_followed else vm.started_ns
    if since_ns is not None:
        seconds = max(0.0, in_seconds(view.time_ns - since_ns))
        return FactValue(format_seconds(seconds), seconds)
    if (read_seconds := vm.reported.uptime_seconds) is not None:
        return FactValue(tr("{span} when read", span=format_seconds(read_seconds)), read_seconds)
    if is_imported(view.cluster):
        return _unknown()
    return _time_in_lab(in_seconds(view.time_ns - view.bridge.vm_marks.latest_boot_ns(vm, view.time_ns)))


def _time_in_lab(seconds: float) -> FactValue:
    """Return the uptime of a made-up VM whose start the lab hasn't recorded."""
    if seconds <= 0:
        return FactValue("–")
    return FactValue(tr("more than {span}", span=format_seconds(seconds)), seconds, is_at_least=True)


def _checkpoints(view: ClusterView, vm: VirtualMachine) -> FactValue:
    count = len(snapshots.shown(vm.snapshots))
    if count == 0 and is_imported(view.cluster) and not vm.reported.are_checkpoints_read:
        return _unknown()
    return FactValue(str(count), count)


def _has_disk_load(view: ClusterView, vm: VirtualMachine) -> bool:
    # A lab simulates no disk load for an imported VM whose load wasn't measured.
    if view.bridge.following is not None:
        return True
    return source_of(view.cluster, Input.DISK_LOAD, vm).is_known


def _iops(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not vm.state.holds_memory:
        return FactValue()
    if view.sample is None or not _has_disk_load(view, vm):
        return _unknown()
    iops = metric_value(view.sample.vm_iops, vm.id)
    if iops < 0:
        return _unknown()
    text = f"{iops:,.0f}"
    if view.bridge.following is None and is_imported(view.cluster):
        text = tr("{figure} (simulated)", figure=text)  # It stands among facts that were read.
    return FactValue(text, iops)


def _latency(view: ClusterView, vm: VirtualMachine) -> FactValue:
    if not vm.state.holds_memory or _iops(view, vm).amount == 0:
        return FactValue()
    if view.sample is None or not _has_disk_load(view, vm):
        return _unknown()
    seconds = disk_latency_seconds(view.sample, vm.id)
    if seconds is None:
        return _unknown()
    text = tr("{milliseconds} ms", milliseconds=f"{1000 * seconds:,.1f}")
    return FactValue(marked(text, is_latency_assumed(view.cluster)), seconds)


class VmFact(NamedTuple):
    """One kind of fact."""

    title: str
    of: Callable[[ClusterView, VirtualMachine], FactValue]
    unit: float | None = None
    """The amount that a bare 1 stands for in the filter. None: the fact is a text."""
    is_live: bool = False
    """Whether the fact changes with every measurement."""


VM_FACTS = {
    "ip": VmFact("IP addresses", _addresses),
    "vlan": VmFact("VLAN", _vlans),
    "os": VmFact("Guest operating system", _system),
    "heartbeat": VmFact("Heartbeat", _heartbeat),
    "uptime": VmFact("Uptime", _uptime, 86_400, is_live=True),
    "checkpoints": VmFact("Snapshots", _checkpoints, 1),
    "iops": VmFact("IOPS", _iops, 1, is_live=True),
    "latency": VmFact("Disk latency", _latency, 0.001, is_live=True),
}
"""The facts of a VM, by their names in the filter."""
