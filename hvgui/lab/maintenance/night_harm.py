"""The harm of a maintenance night, by which Plan maintenance and Health rate it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.cluster.results.maintenance_plan import FindingKind, Night, NightFinding, VmNight
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import in_seconds

REDUNDANCY_KINDS = (FindingKind.OTHER_NODE_FAILS, FindingKind.NODE_STAYS_DOWN, FindingKind.RULE)
"""The findings that only hurt a VM if something else fails too."""


def harm_of_night(night: Night, findings: Sequence[NightFinding]) -> Harm:
    """Return what a night does to VMs, and whether its plan can work."""
    obstacles = (finding for finding in findings if finding.kind is not FindingKind.DOWNTIME)
    fails = not night.is_completed or any(finding.rating is Rating.BAD for finding in obstacles)
    entries = (entry for vm_night in night.vms for entry in _harm_to(vm_night, night.start_ns))
    return Harm(asked_ns=night.start_ns, fails=fails).with_vms(entries)


def likely_troubles(findings: Sequence[NightFinding]) -> list[NightFinding]:
    """Return the warnings that color a night: those that are neither lost redundancy nor a fact that wasn't read."""
    troubles = (finding for finding in findings if finding.rating.is_trouble and finding.gap is None)
    return [finding for finding in troubles if finding.kind not in REDUNDANCY_KINDS]


def _harm_to(vm: VmNight, start_ns: int) -> Iterator[VmHarm]:
    for downtime in vm.downtimes:
        seconds = None
        if downtime.end_ns is not None:
            seconds = in_seconds(downtime.end_ns - downtime.start_ns)
        yield VmHarm(vm.vm, vm.name, HarmKind.STOP, downtime.start_ns, seconds, is_part_of_job=True)
    if vm.clients_notice:
        yield blackout_of(vm, start_ns)


def blackout_of(vm: VmNight, start_ns: int = 0) -> VmHarm:
    """Return the longest blackout of a VM in a night."""
    kind = HarmKind.POSSIBLE_BLACKOUT if vm.is_uncertain else HarmKind.BLACKOUT
    seconds = vm.longest_blackout_seconds
    return VmHarm(vm.vm, vm.name, kind, start_ns, seconds, is_part_of_job=True, time_range=vm.migration_range)
