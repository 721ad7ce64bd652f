"""Tries the fix of a finding on a copy of the lab, and compares the cluster before and after."""

from collections.abc import Callable, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, RecordFact
from hvgui.cluster.records.watched_past import VM_OFF
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.rules.storage.space_runway import days_of_space, runway_text
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.health.check import Progress, evidence_of, findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.core.request import Request
from hvgui.requests.findings.parts import INFO, about
from hvgui.requests.health.report import FixFigure, FixTrial, HealthFinding, HealthObject
from hvgui.requests.nodes.random_failures import StopChaos
from hvgui.requests.verdicts.storage_statements import fullness

_MAX_WAIT_NS = 3 * DAY_NS
_NOW_LABEL = "Now"
_AFTER_LABEL = "After the fix"
_after_fix = partial(FixFigure, _AFTER_LABEL)
_RESULT_SENTENCES = {
    VM_OFF: "It runs again.",
    "missing-updates": "The node has the updates of the others.",
    "missing-switch": "All nodes have the switch.",
    "no-witness": "The cluster has a witness.",
    "together": "They run on different nodes.",
    "rule-broken": "They run on different nodes.",
    "old-checkpoint": "The files are merged.",
    "saved-by-drains": "Drains live migrate them.",
    "stopped-by-drains": "Drains live migrate them.",
    "node": "The node can host VMs again.",
    "storage": "All nodes access the volume directly.",
}


def try_fix(world: World, finding: HealthFinding, on_progress: Progress = lambda _: None) -> FixTrial:
    """Return what the fix of a finding does, without changing the simulation."""
    before = _volume_figure(world.cluster, finding, _NOW_LABEL)
    if before is None:
        before = FixFigure(_NOW_LABEL, finding.consequence, finding.severity.rating)
    fork = world.fork()
    run.apply(fork, StopChaos(), Silent())
    ended = Recorder()
    if finding.fix.requests:
        refused = carry_out(fork, finding.fix.requests, partial(on_progress, 0.0), ended)
    else:
        refused = finding.fix.advice
    if refused:
        return FixTrial(finding.key, before, before, is_fixed=False, refused=refused)
    evidence_after = evidence_of(fork, partial(on_progress, 0.6))
    seconds = in_seconds(fork.now_ns - world.now_ns)
    findings_after = _findings_by_key(evidence_after)
    findings_before = _findings_by_key(evidence_of(world, partial(on_progress, 0.8)))
    # More room doesn't end a rise, which then has a milder finding.
    rising_key = finding.key.replace("volume-full:", "volume-rising:", 1)
    remaining = findings_after.get(finding.key) or findings_after.pop(rising_key, None)
    after = _volume_figure(fork.cluster, finding, _AFTER_LABEL)
    if remaining is not None:
        after = _figure_with_remaining(after, remaining)
    also_fixed = [
        other.title for key, other in findings_before.items() if key not in findings_after and key != finding.key
    ]
    caused = [other for key, other in findings_after.items() if key not in findings_before]
    return FixTrial(
        finding.key,
        before,
        after or _fixed_figure(evidence_after, finding, seconds),
        remaining is None,
        seconds,
        tuple(also_fixed),
        tuple(other.title for other in caused if other.severity is not INFO),
        time_range=time_range_of(world.cluster, ended.tasks, seconds),
    )


def _findings_by_key(evidence: HealthEvidence) -> dict[str, HealthFinding]:
    return {finding.key: finding for finding in findings_of(evidence)}


def _figure_with_remaining(volume_figure: FixFigure | None, remaining: HealthFinding) -> FixFigure:
    """Return the figure after a fix that has left a finding."""
    rating = remaining.severity.rating
    if volume_figure is None:
        return _after_fix(f"{remaining.title}. {remaining.fix.advice}", rating)
    if remaining.kind == "volume-rising":
        return replace(volume_figure, text=f"{volume_figure.text} if the rise goes on", rating=rating)
    if remaining.kind == "volume-full":
        return replace(volume_figure, rating=rating)
    return volume_figure


def try_fix_from_state(data: bytes, on_progress: Progress, *, finding: HealthFinding) -> FixTrial:
    """Return `try_fix` for a saved state. This runs in a separate process."""
    return try_fix(saved_world.restore(data), finding, on_progress)


def carry_out(
    world: World, requests: Sequence[Request], pause: Callable[[], None] = lambda: None, sink: Silent | None = None
) -> str:
    """Make requests, and let time pass until they have taken effect. Returns why one was refused, if any was."""
    sink = sink or Silent()
    for request in requests:
        outcome = run.apply(world, request, sink)
        if not outcome.accepted:
            return str(outcome.problems[0])

    def is_over() -> bool:
        pause()
        return run.is_quiet(world)

    run.advance_to(world, world.now_ns, sink)
    if not is_over():
        run.advance_to(world, world.now_ns + _MAX_WAIT_NS, sink, is_over)
        run.advance_to(world, world.now_ns, sink)

    def have_volumes_settled() -> bool:
        return all(volume.moving_to is None for volume in world.cluster.volumes.values())

    # A node that has just joined takes over volumes, which have no direct access for that moment.
    if not have_volumes_settled():
        run.advance_to(world, world.now_ns + MINUTE_NS, sink, have_volumes_settled)
        run.advance_to(world, world.now_ns, sink)
    return ""


def _volume_figure(cluster: Cluster, finding: HealthFinding, label: str) -> FixFigure | None:
    """Return the use of the volume that a finding on space is about."""
    volumes = (cluster.volumes.get(VolumeId(thing.id)) for thing in finding.objects if thing.kind == "volume")
    volume = next(volumes, None)
    if (
        volume is None
        or finding.kind not in ("volume-full", "old-checkpoint")
        or source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in
    ):
        return None
    days = days_of_space(cluster, StoragePlace(volume.id))
    text = f"{format_bytes(max(0, volume.size_bytes - volume.used_bytes))} free"
    if days:
        text += f", critical in about {runway_text(days)}"
    rating = fullness(volume)
    if label == _NOW_LABEL and finding.kind == "volume-full":
        rating = finding.severity.rating
    return FixFigure(label, text, rating, min(1.0, volume.used_bytes / max(1, volume.size_bytes)))


def _fixed_figure(evidence: HealthEvidence, finding: HealthFinding, seconds: float) -> FixFigure:
    """Return the result to show for a finding that its fix has removed."""
    first = finding.objects[0]
    if finding.kind in _RESULT_SENTENCES:
        return _after_fix(_RESULT_SENTENCES[finding.kind], Rating.GOOD)
    if evidence.cluster.is_standalone:
        (restart,) = evidence.assessment.about(Aspect.HOST_RESTART)
        return _after_fix(restart.sentence, restart.rating)
    if first.kind == "drive":
        if degraded := evidence.assessment.about(Aspect.POOL_HEALTH):
            return _after_fix(degraded[0].sentence, degraded[0].rating)
        duration = f" after {about(seconds)}" if seconds else ""
        return _after_fix(f"All volumes are healthy{duration}.", Rating.GOOD)
    figure = _node_failure_figure(evidence, first)
    gaps = doubts(evidence.cluster, Question.FAILOVER)
    if gaps and figure.rating is not Rating.BAD:
        text = f"{figure.text} That isn't certain, because {gap_clause(evidence.cluster, gaps[0])}."
        return replace(figure, text=text, rating=Rating.UNKNOWN)
    return figure


def _node_failure_figure(evidence: HealthEvidence, first: HealthObject) -> FixFigure:
    """Return what the failure of a node, or of a VM's node, now does."""
    cluster = evidence.cluster
    vm = cluster.vms.get(VmId(first.id)) if first.kind == "vm" else None
    node = vm.owner if vm is not None else NodeId(first.id)
    if node not in evidence.losses or (vm is not None and not vm.state.holds_memory):
        return _after_fix("Other nodes can start it.", Rating.GOOD)
    result = evidence.losses[node]
    if result.is_harmless and not result.restarts:
        result = evidence.spare.in_detail((node,))
    start = f"If {cluster.nodes[node].name} fails,"
    if vm is not None and vm.id in result.restarts:
        text = f"{start} {vm.name} restarts on {cluster.nodes[result.restarts[vm.id]].name}"
        if vm.id in result.stopped.values():
            return _after_fix(f"{text}, where other VMs give way.", Rating.WARNING)
        return _after_fix(f"{text}.", Rating.GOOD)
    if result.answer == "yes":
        return _after_fix(f"{start} its clustered VMs restart.", Rating.GOOD)
    rating = Rating.BAD if result.answer == "no" else Rating.UNKNOWN
    return _after_fix(f"{start} {result.why}.", rating)
