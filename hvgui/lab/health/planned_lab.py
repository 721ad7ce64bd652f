"""What a lab would be like before it's created: its first second, its health, its room and its validation."""

from collections.abc import Iterator
from functools import partial

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Aspect, Assessment
from hvgui.cluster.results.brief import Brief, CautionDetail, Detail, Remark, brief_of, remark_on, rests_on
from hvgui.cluster.results.capacity import VmRoom
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import ValidationReport, Verdict
from hvgui.cluster.rules.vms.workloads import MORNING_SECONDS
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import count_of
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.exchange.building.default_sizes import growth_warning
from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.exchange.building.new_lab import build_lab_cluster
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.check import Progress, first_look
from hvgui.lab.validation.running import ValidationPlan, ValidationProgress, run_tests
from hvgui.requests.verdicts.assessment import assess

_MAX_COUNTED_NODES = 16
_MAX_COUNTED_VMS = 1000
"""In a larger lab, counting the room would delay the preview by seconds."""


class PreviewNode(msgspec.Struct, frozen=True):
    """A node with only what is drawn of its VMs, because thousands of whole records are slow to pass to the window."""

    node: Node
    free_bytes: int
    vms: tuple[tuple[VmId, str, int], ...]
    """The ID, name and bytes of memory of each."""


class LabPreview(msgspec.Struct, frozen=True):
    """The lab that a plan gives."""

    plan: LabPlan
    nodes: tuple[PreviewNode, ...]
    volumes: tuple[Volume, ...]
    sample: MetricsSample
    answer: Brief
    refusal: str
    """The first failure of the validation. Such servers can't form a cluster."""
    lacks_reserve: bool
    """Whether VMs stay offline if a node fails."""


def preview_lab(plan: LabPlan, on_progress: Progress = lambda _: None) -> LabPreview:
    """Build the lab of a valid plan, and judge it by the rules of the overview, Health, Capacity and Validate."""
    record = build_lab_cluster(plan)
    on_progress(0.1)
    world = new_world(record, plan.seed, at_second=MORNING_SECONDS)
    cluster = world.cluster
    validation = run_tests(Cluster(record), ValidationPlan(is_formed=False), ValidationProgress())
    on_progress(0.2)
    assessment = assess(cluster)
    on_progress(0.3)
    failures = _sentences_with_verdict(validation, Verdict.FAILED)
    lacks_reserve = assessment.n_minus_1 == "no"
    remarks = [*_health_remarks(cluster, lacks_reserve=lacks_reserve), *_san_remarks(plan, cluster)]
    if warning := growth_warning(plan, cluster):
        remarks.append(Remark(Rating.WARNING, warning, "plan-warning", THE_CLUSTER))
    verdict = _verdict_remark(cluster, failures, assessment, on_progress)
    details = (_validation_detail(validation), rests_on(assessment))
    return LabPreview(
        plan=plan,
        nodes=tuple(_preview_node(cluster, node) for node in cluster.nodes.values()),
        volumes=tuple(cluster.volumes.values()),
        sample=metrics_sample(world),
        answer=brief_of(verdict.text, verdict.rating, remarks, details),
        refusal=next(iter(failures), ""),
        lacks_reserve=lacks_reserve,
    )


def _preview_node(cluster: Cluster, node: Node) -> PreviewNode:
    vms = cluster.vms_owned_by(node.id)
    return PreviewNode(node, cluster.free_bytes_on(node.id), tuple((vm.id, vm.name, vm.memory_bytes) for vm in vms))


def _verdict_remark(cluster: Cluster, failures: list[str], assessment: Assessment, on_progress: Progress) -> Remark:
    if failures:
        return Remark(Rating.BAD, failures[0], "validation-failed", THE_CLUSTER)
    (statement,) = assessment.about(Aspect.N_MINUS_1)
    if statement.rating is not Rating.GOOD:
        return remark_on(statement, statement.sentence)
    if not cluster.vms:
        return Remark.good_news("Any one node can fail. The lab has no VMs yet.")
    room = None
    if len(cluster.nodes) <= _MAX_COUNTED_NODES and len(cluster.vms) <= _MAX_COUNTED_VMS:
        room = capacity_report(cluster, pause=partial(on_progress, 0.5)).room
    return Remark.good_news(_room_sentence(room))


def _room_sentence(room: VmRoom | None) -> str:
    if room is None:
        return "Any one node can fail."
    if room.vms == 0:
        return f"Any one node can fail, but there is no room for another VM {room.kind}: {room.limit_text}."
    more = count_of(room.vms, "more VM")
    return f"Any one node can fail, and there is room for {more} {room.kind}: {room.limit_text}."


def _health_remarks(cluster: Cluster, *, lacks_reserve: bool) -> Iterator[Remark]:
    for finding in first_look(cluster).findings:
        if lacks_reserve and finding.kind == "no-reserve":
            continue  # The verdict says it.
        if finding.severity.rating.is_trouble:
            yield Remark(finding.severity.rating, f"{finding.title}.", finding.kind, finding.key)


def _san_remarks(plan: LabPlan, cluster: Cluster) -> Iterator[Remark]:
    """Yield a warning if the SAN is too slow. Health doesn't judge that, and the setting is easily overlooked."""
    if plan.is_direct:
        return
    wanted_iops = sum(vm.load.disk_iops.level for vm in cluster.vms.values())
    offered_iops = plan.san_iops * plan.storage_systems
    if wanted_iops > offered_iops:
        yield Remark(
            Rating.WARNING,
            f"The VMs need {wanted_iops:,.0f} IOPS, but the storage delivers {offered_iops:,.0f}, so their disks "
            "will be slow. Enter more IOPS under Storage and witness.",
            "slow-storage",
            THE_CLUSTER,
        )


def _sentences_with_verdict(report: ValidationReport, verdict: Verdict) -> list[str]:
    sentences: list[str] = []
    for result in report.results:
        sentences += [str(finding) for finding in result.findings if finding.verdict is verdict]
    return list(dict.fromkeys(sentences))


def _validation_detail(report: ValidationReport) -> Detail:
    failures = _sentences_with_verdict(report, Verdict.FAILED)
    warnings = _sentences_with_verdict(report, Verdict.WARNING)
    if failures:
        summary = "failed"
    elif warnings:
        summary = count_of(len(warnings), "warning")
    else:
        summary = "no warnings"
    passed = [f"Passed: {result.title}" for result in report.results if result.verdict is Verdict.SUCCESS]
    detail_type = CautionDetail if failures or warnings else Detail
    return detail_type(f"Validation: {summary}", (*failures, *warnings, *passed))
