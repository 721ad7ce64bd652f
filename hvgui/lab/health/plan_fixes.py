"""Which fixes of Health free the VMs that a maintenance plan has to stop. They are better than leaving out a node."""

from collections.abc import Sequence
from typing import NamedTuple

from hvgui.cluster.results.maintenance_plan import (
    WEAK_DRIVES,
    Alternative,
    FindingKind,
    MaintenanceChoices,
    NightFinding,
)
from hvgui.requests.findings.parts import vms_of
from hvgui.requests.health.report import HealthFinding

_VM_BINDING_KINDS = frozenset(
    {"local-disk", "one-owner", "not-clustered", "missing-switch", "local-iso", "local-file", "protected-inner-switch"}
)
"""The kinds of Health's findings that keep a VM on its node."""
_PLAN_KINDS_OF_BOUND_VMS = (FindingKind.DOWNTIME, FindingKind.PROTECTED, FindingKind.STOPS)


class FixesAndAlternatives(NamedTuple):
    """What can be done about a finding of a plan."""

    causes: tuple[HealthFinding, ...]
    """Findings of Health whose fixes change the lab."""
    ways_out: tuple[Alternative, ...]


def may_have_fixes(finding: NightFinding) -> bool:
    """Return whether a fix of Health might remove a finding."""
    holds_vms = finding.kind in _PLAN_KINDS_OF_BOUND_VMS and finding.rating.is_trouble and bool(finding.vms)
    return holds_vms or finding.subject == WEAK_DRIVES


def fixes_and_ways(
    finding: NightFinding, choices: MaintenanceChoices, health: Sequence[HealthFinding]
) -> FixesAndAlternatives:
    """Return the fixes for the VMs of a finding, and its alternatives.

    If all its VMs have a fix, no node is left out.
    """
    if not may_have_fixes(finding):
        return FixesAndAlternatives((), finding.ways_out)
    if finding.subject == WEAK_DRIVES:
        drives = (cause for cause in health if cause.kind == "drive-failing" and cause.fix.requests)
        return FixesAndAlternatives(tuple(drives), finding.ways_out)
    vms = set(finding.vms)
    fixable = (cause for cause in health if cause.kind in _VM_BINDING_KINDS and cause.fix.requests)
    causes = tuple(cause for cause in fixable if vms & cause.vms)
    if vms <= vms_of(cause for cause in causes if cause.kind == "local-iso"):
        # The plan itself can eject ISOs. But it only offers that if it frees all VMs of the finding.
        causes = tuple(cause for cause in causes if cause.kind != "local-iso")
    if vms - vms_of(causes):
        return FixesAndAlternatives(causes, finding.ways_out)
    return FixesAndAlternatives(causes, tuple(way for way in finding.ways_out if way.keeps_all_nodes_of(choices)))
