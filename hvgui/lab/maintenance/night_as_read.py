"""Finds what a plan needs and only the lab has, by simulating its night on the cluster as that was read."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceChoices, NightFinding
from hvgui.cluster.results.rating import Rating
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.findings.real_cluster import real_cluster
from hvgui.lab.maintenance.findings import new_troubles
from hvgui.lab.maintenance.night import run_night, world_at_start
from hvgui.lab.maintenance.night_harm import likely_troubles
from hvgui.lab.what_if.trial import Pause


def findings_as_read(start: World, pause: Pause, *, choices: MaintenanceChoices) -> tuple[NightFinding, ...]:
    """Return the findings of the night without the lab's changes, if it has any. This is a `Job`."""
    record = real_cluster(start.cluster)
    if record is None:
        return ()
    real = world_at_start(new_world(record, start.seed), start.now_ns, pause)
    nodes = tuple(node for node in choices.nodes if node in real.cluster.nodes)
    if not nodes or real.cluster.record() == start.cluster.record():
        return ()
    protected = tuple(vm for vm in choices.protected_vms if vm in real.cluster.vms)
    return run_night(real, replace(choices, nodes=nodes, protected_vms=protected), pause).findings


def needed_changes(in_lab: Sequence[NightFinding], as_read: Sequence[NightFinding]) -> Iterator[NightFinding]:
    """Yield a finding for each trouble that the night only lacks because of a change in the lab."""
    if any(finding.kind is FindingKind.STOPS for finding in in_lab):
        return  # A night that stops lacks the later troubles without any fix.
    opening = "This plan needs a change that only the lab has. In the cluster as it was read:"
    for trouble in new_troubles(in_lab, likely_troubles(as_read)):
        subject = f"{trouble.kind.value} {trouble.subject}".rstrip()
        text = f"{opening} {trouble.advised().text}"
        yield NightFinding(FindingKind.ONLY_IN_LAB, Rating.WARNING, text, subject=subject)
        opening = "Also in the cluster as it was read:"
