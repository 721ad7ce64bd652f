"""Turns the forecasts with and without SLAT, or with and without drivers, into an answer and two access paths."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import WHY, Brief, Detail, Figure, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.results.what_if import SideBySide, SideFigures
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.record_fact_sources import may_lack_components
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.gui.features.vms.access_path_picture import AccessPath, AccessPathBar, AccessPathStage, BarSegment
from hvgui.gui.model.labels.processors import is_count_known, is_layout_known, slat_name
from hvgui.gui.style.translate import tr

_NOTABLE_FACTOR = 1.05
_WHOLE_FACTOR = 10.0
_NOTABLE_SHARE = 0.005
_ABOUT_SLAT = (
    "Second Level Address Translation (SLAT) lets the processor translate the guests' addresses itself. "
    "Intel calls it Extended Page Tables (EPT), and AMD calls it Nested Page Tables (NPT). "
    "Without it, the hypervisor does the work and keeps shadow page tables. "
    "What each way costs is Microsoft's estimate, which hvgui applies to this node's VMs and their load."
)
_ABOUT_DRIVERS = (
    "The drivers of an enlightened guest (integration services) use the VMBus. "
    "For other guests, the host emulates a disk controller and a network adapter, which takes processor time. "
    "The bars show what the guest gets. With drivers, only its node's links and the storage limit that. "
    "The limits of emulated devices, and the processor time that they take, are estimates."
)


class AccessPathAnswer(NamedTuple):
    """What a page shows."""

    brief: Brief
    slow: AccessPath
    fast: AccessPath


def slat_answer(cluster: Cluster, node: Node, sides: SideBySide) -> AccessPathAnswer:
    """Describe how a node translates addresses."""
    has_slat = node.processor.slat if is_layout_known(cluster, node) else None
    program = AccessPathStage(tr("Program"), tr("virtual address"))
    table = AccessPathStage(tr("Guest's table"), tr("guest's address"))
    hypervisor = AccessPathStage(tr("Hypervisor"), tr("keeps shadow tables"), is_detour=True)
    processor = AccessPathStage(tr("Processor"), tr("reads a second table"))
    memory = AccessPathStage(tr("Memory"), tr("real address"))
    title = tr("With SLAT")
    if has_slat and slat_name(node.processor):
        title = tr("With SLAT ({name})", name=slat_name(node.processor))
    slow_stations = (program, table, hypervisor, memory)
    fast_stations = (program, table, processor, memory)
    slow = AccessPath(tr("Without SLAT"), slow_stations, _time_bars(node, sides.lacks), is_present=has_slat is False)
    fast = AccessPath(title, fast_stations, _time_bars(node, sides.has), is_present=has_slat is True)
    saved_bytes = sides.lacks.shadow_bytes - sides.has.shadow_bytes
    brief = Brief(
        tr("With SLAT, the processor translates addresses"),
        Rating.IN_PROGRESS,
        outcome=_slat_gain(node, sides),
        figures=(_saved_time(sides), Figure(format_bytes(saved_bytes), tr("memory saved"))),
        details=(Detail(WHY, sentences_of(tr(_ABOUT_SLAT))),),
    )
    return AccessPathAnswer(brief, slow, fast)


def _slat_gain(node: Node, sides: SideBySide) -> str:
    if sides.has.guest_share - sides.lacks.guest_share > _NOTABLE_SHARE:
        # These are the bars' figures. The gain as a share of the guests' time would differ from the time saved.
        return tr(
            "The guests of {node} get {more} of its processor time instead of {less}.",
            node=node.name,
            more=_percent(_share_of_guests(sides.has)),
            less=_percent(_share_of_guests(sides.lacks)),
        )
    return tr("{node} does the same work in less processor time.", node=node.name)


def _share_of_guests(side: SideFigures) -> float:
    return side.host_share - side.overhead_share


def _time_bars(node: Node, side: SideFigures) -> tuple[AccessPathBar, ...]:
    guests = _share_of_guests(side)
    idle = 1.0 - side.host_share
    parts = [
        BarSegment(tr("Guests {share}", share=_percent(guests)), guests, Ink.ACCENT),
        BarSegment(tr("Overhead {share}", share=_percent(side.overhead_share)), side.overhead_share, Rating.WARNING),
    ]
    if idle > _NOTABLE_SHARE:
        parts.append(BarSegment(tr("Idle {share}", share=_percent(idle)), idle, None))
    caption = tr("Where {node}'s processor time goes", node=node.name)
    return (AccessPathBar(caption, tuple(parts)),)


def _saved_time(sides: SideBySide) -> Figure:
    saved_share = max(0.0, sides.lacks.overhead_share - sides.has.overhead_share)
    return Figure(_percent(saved_share), tr("host CPU saved"))


def _percent(share: float) -> str:
    number = f"{100 * share:.1f}".removesuffix(".0")
    return f"{number} %"


def has_drivers(cluster: Cluster, vm: VirtualMachine) -> bool | None:
    """Return whether a guest uses the VMBus. None: it isn't known."""
    if not vm.guest.integration_components:
        return False
    if may_lack_components(vm) or source_of(cluster, Topic.GUEST_HEARTBEATS, vm).is_stand_in:
        return None
    return True


def drivers_answer(cluster: Cluster, vm: VirtualMachine, sides: SideBySide) -> AccessPathAnswer:
    """Describe how a guest accesses its disks and the network."""
    is_enlightened = has_drivers(cluster, vm)
    host = AccessPathStage(tr("Host's driver"), tr("real device"))
    slow_stations = (
        AccessPathStage(vm.name, tr("driver of an old card")),
        AccessPathStage(tr("Hypervisor"), tr("stops at each access"), is_detour=True),
        AccessPathStage(tr("Emulator"), tr("imitates the card"), is_detour=True),
        host,
    )
    fast_stations = (
        AccessPathStage(vm.name, tr("Hyper-V's driver")),
        AccessPathStage(tr("VMBus"), tr("shared memory")),
        host,
    )
    slow_bars = _speed_bars(sides.lacks, sides, Rating.WARNING)
    fast_bars = _speed_bars(sides.has, sides, Ink.ACCENT)
    slow = AccessPath(tr("Without drivers: emulated devices"), slow_stations, slow_bars, is_enlightened is False)
    fast = AccessPath(tr("With drivers: enlightened"), fast_stations, fast_bars, is_enlightened is True)
    return AccessPathAnswer(_drivers_brief(cluster, vm, sides), slow, fast)


def _drivers_brief(cluster: Cluster, vm: VirtualMachine, sides: SideBySide) -> Brief:
    network = _factor(sides.has.vm_network_bytes_per_second, sides.lacks.vm_network_bytes_per_second)
    disks = _factor(sides.has.vm_iops, sides.lacks.vm_iops)
    figures = []
    if not sides.why_no_network:
        figures.append(Figure(_factor_text(network), tr("network")))
    if not sides.why_no_disks:
        figures.append(Figure(_factor_text(disks), tr("disks")))
    unknowns = tuple(tr(why) for why in (sides.why_no_network, sides.why_no_disks) if why)
    if is_count_known(cluster, cluster.nodes[vm.owner]):
        figures.append(_saved_time(sides))
    is_enlightened = has_drivers(cluster, vm)
    headline = "{vm} would be faster with drivers" if is_enlightened is False else "{vm} is faster with drivers"
    if max(network, disks) < _NOTABLE_FACTOR:
        headline = (
            "Drivers save {vm} the detour through the emulator" if unknowns else "At this load, both ways are as fast"
        )
    outcome = ""
    if is_enlightened is None:
        outcome = tr("It isn't known whether its drivers run.")
    elif is_enlightened:
        outcome = tr("{vm} has the drivers, and uses the VMBus.", vm=vm.name)
    elif vm.guest.components_at_restart:
        outcome = tr("The drivers are installed.")
    outcome = " ".join(filter(None, (*unknowns, outcome)))
    details = (Detail(WHY, sentences_of(tr(_ABOUT_DRIVERS))),)
    return Brief(tr(headline, vm=vm.name), Rating.IN_PROGRESS, details=details, outcome=outcome, figures=tuple(figures))


def _factor(enlightened: float, emulated: float) -> float:
    return enlightened / emulated if emulated > 0.0 else 1.0


def _factor_text(factor: float) -> str:
    return f"{factor:.1f}×" if factor < _WHOLE_FACTOR else f"{factor:,.0f}×"


def _speed_bars(side: SideFigures, sides: SideBySide, tone: Tone) -> tuple[AccessPathBar, ...]:
    rate = side.vm_network_bytes_per_second
    max_rate = max(sides.has.vm_network_bytes_per_second, sides.lacks.vm_network_bytes_per_second, 1.0)
    max_iops = max(sides.has.vm_iops, sides.lacks.vm_iops, 1.0)
    network = BarSegment(format_rate(rate), rate / max_rate, tone)
    disks = BarSegment(tr("{count} IOPS", count=f"{side.vm_iops:,.0f}"), side.vm_iops / max_iops, tone)
    bars = []
    if not sides.why_no_network:
        bars.append(AccessPathBar(tr("Network"), (network,)))
    if not sides.why_no_disks:
        bars.append(AccessPathBar(tr("Disks"), (disks,)))
    return tuple(bars)
