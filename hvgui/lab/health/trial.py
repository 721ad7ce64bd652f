"""Tries the fix of a finding on a copy of the lab, and compares the cluster before and after."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.gaps import doubts, gap_clause
from hvgui.cluster.rules.past_use import days_until_full
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, span_text
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.lab.health.check import Progress, findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.core.request import Request
from hvgui.requests.findings.parts import INFO, about
from hvgui.requests.health.report import FixFigure, FixTrial, HealthFinding, HealthObject
from hvgui.requests.nodes.random_failures import StopChaos
from hvgui.requests.verdicts.storage_statements import fullness

_LONGEST_NS = 3 * DAY_NS
_NOW, _AFTER = "Now", "After the fix"
_RESULTS = {
    "missing-updates": "The node has the updates of the others.",
    "missing-switch": "All nodes have the switch.",
    "no-witness": "The cluster has a witness.",
    "together": "They run on different nodes.",
    "rule-broken": "They run on different nodes.",
    "old-checkpoint": "The files are merged.",
    "saved-by-drains": "Drains live migrate them.",
    "node": "The node takes VMs again.",
    "storage": "All nodes access the volume directly.",
}


def try_fix(world: World, finding: HealthFinding, on_progress: Progress = lambda _: None) -> FixTrial:
    """Return what the fix of a finding does, without changing the simulation."""
    before = _volume_figure(world.cluster, finding, _NOW) or FixFigure(
        _NOW, finding.consequence, finding.severity.rating
    )
    fork = world.fork()
    run.apply(fork, StopChaos(), Silent())
    refused = (
        carry_out(fork, finding.fix.requests, partial(on_progress, 0.0)) if finding.fix.requests else finding.fix.advice
    )
    if refused:
        return FixTrial(finding.key, before, before, is_fixed=False, refused=refused)
    then, seconds = _evidence(fork, partial(on_progress, 0.6)), in_seconds(fork.now_ns - world.now_ns)
    left = {found.key: found for found in findings_of(then)}
    known = {found.key: found for found in findings_of(_evidence(world, partial(on_progress, 0.8)))}
    # More room doesn't end a rise, which then has a milder finding.
    rising_key = finding.key.replace("volume-full:", "volume-rising:", 1)
    rest = left.get(finding.key) or left.pop(rising_key, None)
    after = _volume_figure(fork.cluster, finding, _AFTER)
    if after is not None and rest is not None and rest.kind in ("volume-full", "volume-rising"):
        condition = " if the rise goes on" if rest.kind == "volume-rising" else ""
        after = replace(after, text=after.text + condition, rating=rest.severity.rating)
    if after is None and rest is not None:
        after = FixFigure(_AFTER, f"{rest.title}. {rest.fix.advice}", rest.severity.rating)
    return FixTrial(
        finding.key,
        before,
        after or _result(then, finding, seconds),
        rest is None,
        seconds,
        tuple(found.title for key, found in known.items() if key not in left and key != finding.key),
        tuple(found.title for key, found in left.items() if key not in known and found.severity is not INFO),
    )


def try_fix_from_state(data: bytes, on_progress: Progress, *, finding: HealthFinding) -> FixTrial:
    """Return the same for a saved state. This runs in a separate process."""
    return try_fix(saved_world.restore(data), finding, on_progress)


def carry_out(world: World, requests: Sequence[Request], pause: Callable[[], None] = lambda: None) -> str:
    """Make requests, and let time pass until they have taken effect. Returns why one was refused, if any was."""
    sink = Silent()
    for request in requests:
        outcome = run.apply(world, request, sink)
        if not outcome.accepted:
            return str(outcome.problems[0])

    def is_over() -> bool:
        pause()
        return run.is_quiet(world)

    run.advance_to(world, world.now_ns, sink)
    if not is_over():
        run.advance_to(world, world.now_ns + _LONGEST_NS, sink, is_over)
        run.advance_to(world, world.now_ns, sink)

    def have_volumes_settled() -> bool:
        return all(volume.moving_to is None for volume in world.cluster.volumes.values())

    # A node that has just joined takes over volumes, which have no direct access for that moment.
    if not have_volumes_settled():
        run.advance_to(world, world.now_ns + MINUTE_NS, sink, have_volumes_settled)
        run.advance_to(world, world.now_ns, sink)
    return ""


def _evidence(world: World, pause: Callable[[], None]) -> HealthEvidence:
    evidence = HealthEvidence(world.cluster, world.now_ns, world=world)
    evidence.pause = pause
    return evidence


def _volume_figure(cluster: Cluster, finding: HealthFinding, label: str) -> FixFigure | None:
    """Return the use of the volume that a finding on space is about."""
    volumes = (cluster.volumes.get(VolumeId(thing.id)) for thing in finding.objects if thing.kind == "volume")
    volume = next(volumes, None)
    if volume is None or finding.kind not in ("volume-full", "old-checkpoint"):
        return None
    days = days_until_full(cluster, volume)
    text = f"{format_bytes(max(0, volume.size_bytes - volume.used_bytes))} free"
    text += "" if days is None else f", enough for about {span_text(days)}"
    rating = fullness(volume)
    if label == _NOW and finding.kind == "volume-full":
        rating = finding.severity.rating
    return FixFigure(label, text, rating, min(1.0, volume.used_bytes / max(1, volume.size_bytes)))


def _result(then: HealthEvidence, finding: HealthFinding, seconds: float) -> FixFigure:
    """Return what has become of the consequence of a finding that is gone."""
    first = finding.objects[0]
    if finding.kind in _RESULTS:
        return FixFigure(_AFTER, _RESULTS[finding.kind], Rating.GOOD)
    if first.kind == "drive":
        degraded = next(iter(then.assessment.about(Aspect.POOL_HEALTH)), None)
        if degraded is not None:
            return FixFigure(_AFTER, degraded.sentence, degraded.rating)
        return FixFigure(
            _AFTER, f"All volumes are healthy{f' after {about(seconds)}' if seconds else ''}.", Rating.GOOD
        )
    figure, gaps = _after_failure(then, first), doubts(then.cluster, Question.FAILOVER)
    if gaps and figure.rating is not Rating.BAD:
        text = f"{figure.text} That isn't certain, because {gap_clause(then.cluster, gaps[0])}."
        return replace(figure, text=text, rating=Rating.UNKNOWN)
    return figure


def _after_failure(then: HealthEvidence, first: HealthObject) -> FixFigure:
    """Return what the failure of a node, or of a VM's node, now does."""
    cluster = then.cluster
    vm = cluster.vms.get(VmId(first.id)) if first.kind == "vm" else None
    node = vm.owner if vm is not None else NodeId(first.id)
    if node not in then.losses or (vm is not None and not vm.state.holds_memory):
        return FixFigure(_AFTER, "Other nodes can start it.", Rating.GOOD)
    result = then.losses[node]
    if result.is_harmless and not result.restarts:
        result = then.spare.in_detail((node,))
    start = f"If {cluster.nodes[node].name} fails,"
    if vm is not None and vm.id in result.restarts:
        text = f"{start} {vm.name} restarts on {cluster.nodes[result.restarts[vm.id]].name}"
        if vm.id in result.stopped.values():
            return FixFigure(_AFTER, f"{text}, where other VMs give way.", Rating.WARNING)
        return FixFigure(_AFTER, f"{text}.", Rating.GOOD)
    if result.answer == "yes":
        return FixFigure(_AFTER, f"{start} its clustered VMs restart.", Rating.GOOD)
    return FixFigure(_AFTER, f"{start} {result.why}.", Rating.BAD if result.answer == "no" else Rating.UNKNOWN)
