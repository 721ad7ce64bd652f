"""Observes the cluster that a job leaves behind, and later tells which of those warnings are cured."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, cached_property
from typing import NamedTuple

from hvgui.cluster.cluster import answers_of_state
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import (
    AfterwardAnswer,
    FindingAnswer,
    ObservedAnswer,
    SpoiledWorkAnswer,
    StarvedAnswer,
)
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.harm import SECONDS_AFTER_JOB
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.health.catalogue import is_lost_redundancy, kind_in_table
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.observed.fullest_moment import FullMoment
from hvgui.lab.forecasts.observed.guest_shares import find_starved, may_starve, starved_again
from hvgui.lab.forecasts.observed.health_changes import (
    Findings,
    answer_on_finding,
    find_predecessor,
    finding_again,
    is_warning,
    is_worse,
    margins_of,
    quick_findings,
)
from hvgui.lab.forecasts.observed.kept_warnings import find_kept_warnings, kept_warning_again
from hvgui.lab.forecasts.observed.lost_commands import COMMAND_CODES, find_lost_commands, lost_command_again
from hvgui.lab.forecasts.observed.spoiled_work import spoiled_work_again
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder
from hvgui.requests.core.request import Request
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.verdicts.afterward import judge_again
from hvgui.requests.verdicts.failures import FailureVerdicts

_SETTLING_NS = nanoseconds(60)
"""A finding has to last so long. A volume is redirected for an instant while it changes hands."""


class Sides(NamedTuple):
    """The simulations that an `Observer` compares. It changes none of them."""

    start: World
    with_job: World
    """Once the job and all earlier work have ended."""
    without_job_at: Callable[[int], World | None]
    """Returns the simulation without the job at any moment. None: there isn't time to get there."""
    verdicts_at_start: FailureVerdicts | None = None
    verdicts_with_job: FailureVerdicts | None = None
    """The verdicts on two of the clusters, if the trial has them."""


class Observer:
    """Finds what a lasting job causes beside the margins. The side without the job is only looked at for a suspect."""

    def __init__(
        self, requests: Sequence[Request], sides: Sides, is_late: Callable[[], bool], told: Iterable[str] = ()
    ) -> None:
        """`told`: the codes of warnings that the caller already has, and needs no more of."""
        self._requests = requests
        self._sides = sides
        self._is_late = is_late
        self._before = sides.start.cluster
        self._after = sides.with_job.cluster
        self._intended = {kind for request in requests for kind in request.intended_findings}.union(told)
        self._takes_out_node = any(request.takes_out_node for request in requests)

    def find_in_records(self, warnings: Sequence[Remark], moments: Iterable[FullMoment]) -> list[ObservedAnswer]:
        """Return what the records show. `warnings`: those of the job's checks and of its assessment."""
        findings = list(self._find_lasting_findings(warnings))
        for moment in moments:
            told = {answer.finding_key for answer in findings}
            findings += (answer for answer in self._find_passing_findings(moment) if answer.finding_key not in told)
        answers: list[ObservedAnswer] = [*findings]
        own_vms = [self._after.vms[vm] for vm in sorted(self._own_vms) if vm in self._after.vms]
        told_places = {margin.place for answer in answers if answer.sentence for margin in answer.margins}
        kept = find_kept_warnings(self._after, warnings, own_vms)
        answers += (answer for answer in kept if answer.place is None or answer.place not in told_places)
        answers += find_lost_commands(self._before, self._after, self._own_vms, self._nodes_taken_out)
        return [answer for answer in answers if answer.code not in self._intended]

    def find_after_boots(self, trial: World, told: Iterable[AfterwardAnswer]) -> list[ObservedAnswer]:
        """Return what only shows once all guests have booted. `trial`: the job's simulation, which may be there."""
        until_ns = self._sides.with_job.now_ns + nanoseconds(SECONDS_AFTER_JOB)
        with_job = trial if trial.now_ns == until_ns else self._with_job_at(until_ns)
        answers: list[ObservedAnswer] = [*self._find_after_growth(with_job, told)]
        without_job = self._sides.without_job_at(with_job.now_ns) if may_starve(with_job) else None
        if without_job is not None:
            answers += find_starved(with_job, without_job, self._is_blamed_for_vm, self._is_late)
        return [answer for answer in answers if answer.code not in self._intended]

    # Health's findings

    def _find_lasting_findings(self, warnings: Sequence[Remark]) -> Iterator[FindingAnswer]:
        time_ns = self._sides.with_job.now_ns
        now = quick_findings(self._after, time_ns, self._sides.verdicts_with_job)
        suspects = [finding for finding in now.values() if is_warning(finding)]
        predecessors = self._find_caused(suspects, now, time_ns)
        # A job that adds to a full volume or node has warned of it, although Health's finding stays the same.
        warned_margins = [warning.margin for warning in warnings if warning.margin is not None]
        for finding in suspects:
            margins = margins_of(self._after, finding)
            if any(warned.covers(margin) for margin in margins for warned in warned_margins):
                predecessors.setdefault(finding.key, None)
        if not predecessors:
            return
        settled = self._with_job_at(time_ns + _SETTLING_NS)
        later = quick_findings(settled.cluster, settled.now_ns)
        for key, predecessor in predecessors.items():
            if key in later and is_warning(later[key]):
                yield answer_on_finding(self._after, now[key], predecessor)

    def _find_after_growth(self, later: World, told: Iterable[AfterwardAnswer]) -> Iterator[FindingAnswer]:
        """A start ends at about the startup memory, also in a restart. A guest only takes what it demands later."""
        own_vms = (self._after.vms[vm] for vm in self._own_vms if vm in later.cluster.vms)
        started = filter(self._has_started, own_vms)
        if not any(later.cluster.vms[vm.id].assigned_bytes > vm.assigned_bytes for vm in started):
            return
        told_keys = {answer.finding_key for answer in told if isinstance(answer, FindingAnswer)}
        now = quick_findings(later.cluster, later.now_ns)
        suspects = [finding for finding in now.values() if is_warning(finding) and finding.key not in told_keys]
        for key, predecessor in self._find_caused(suspects, now, later.now_ns).items():
            yield answer_on_finding(later.cluster, now[key], predecessor)

    def _has_started(self, vm: VirtualMachine) -> bool:
        earlier = self._before.vms.get(vm.id)
        return earlier is None or not earlier.is_running or vm.is_booting or earlier.started_ns != vm.started_ns

    def _find_passing_findings(self, moment: FullMoment) -> Iterator[FindingAnswer]:
        """Redundancy that is only lost for the time of a job is no harm."""
        now = quick_findings(moment.cluster, moment.time_ns)
        suspects = [finding for finding in now.values() if is_warning(finding) and finding.urgency <= Urgency.SOON]
        for key in self._find_caused(suspects, now, moment.time_ns):
            yield answer_on_finding(moment.cluster, now[key], None, is_passing=True)

    def _find_caused(
        self, suspects: Sequence[HealthFinding], now: Findings, time_ns: int
    ) -> dict[str, HealthFinding | None]:
        """Return the keys of the suspects that are worse than before the job and without it, and what they were."""
        suspects = [finding for finding in suspects if not self._is_intended(finding)]
        suspects = [finding for finding in suspects if is_worse(finding, self._findings_at_start, now)]
        suspects = [finding for finding in suspects if self._is_blamed_for(finding)]
        if not suspects:
            return {}
        # If there isn't time to find out, the job answers for everything.
        earlier = self._findings_at_start
        without_job = self._sides.without_job_at(time_ns)
        if without_job is not None and without_job is not self._sides.start:
            earlier = quick_findings(without_job.cluster, time_ns)
        caused = (finding for finding in suspects if is_worse(finding, earlier, now))
        return {finding.key: find_predecessor(finding, earlier, now) for finding in caused}

    @cached_property
    def _findings_at_start(self) -> Findings:
        """The findings before the job, which all drafts for one state share."""
        known = answers_of_state(self._before)
        time_ns = self._sides.start.now_ns
        if (quick_findings, time_ns) not in known:
            known[quick_findings, time_ns] = quick_findings(self._before, time_ns, self._sides.verdicts_at_start)
        findings: Findings = known[quick_findings, time_ns]
        return findings

    def _with_job_at(self, time_ns: int) -> World:
        world = self._sides.with_job.fork()
        run.advance_to(world, time_ns, UnwatchedRecorder(), self._is_late)
        return world

    # What is the job's own

    def _is_intended(self, finding: HealthFinding) -> bool:
        if self._takes_out_node and is_lost_redundancy(finding.key):
            return True
        return kind_in_table(finding.key) in self._intended

    @cached_property
    def _nodes_taken_out(self) -> set[NodeId]:
        if not self._takes_out_node:
            return set()
        return {node.id for node in self._after.nodes.values() if not node.takes_vms}

    @cached_property
    def _own_vms(self) -> set[VmId]:
        named = {request.named_vm for request in self._requests}
        return {vm for vm in self._after.vms if vm in named or vm not in self._before.vms}

    @cached_property
    def _blamed_nodes(self) -> set[NodeId]:
        """Any job shifts the placement of a running drain. Beside one, it only answers for its own nodes."""
        is_beside_drain = any(node.drain is DrainState.IN_PROGRESS for node in self._before.nodes.values())
        if not is_beside_drain or not self._own_vms:
            return set(self._after.nodes)
        return {self._after.vms[vm].owner for vm in self._own_vms}

    def _is_blamed_for_vm(self, vm: VmId) -> bool:
        return vm in self._after.vms and self._after.vms[vm].owner in self._blamed_nodes

    def _is_blamed_for(self, finding: HealthFinding) -> bool:
        subject_kind = finding.objects[0].kind if finding.objects else "cluster"
        if subject_kind == "node":
            return any(thing.kind == "node" and thing.id in self._blamed_nodes for thing in finding.objects)
        return subject_kind != "vm" or any(map(self._is_blamed_for_vm, finding.vms))


def observe_again(answers: Sequence[AfterwardAnswer], world: World) -> tuple[AfterwardAnswer, ...]:
    """Return a finished job's answers for the present simulation. A warning can end, but no other is added."""
    findings = cache(lambda: quick_findings(world.cluster, world.now_ns))
    on_margins = [answer for answer in answers if not isinstance(answer, ObservedAnswer)]
    # What only held during the job has no sentence.
    observed = (answer for answer in answers if isinstance(answer, ObservedAnswer) and answer.sentence)
    present = (_warning_again(answer, world, findings) if answer.warns else answer for answer in observed)
    return (*judge_again(on_margins, world.cluster), *filter(None, present))


def _warning_again(answer: ObservedAnswer, world: World, findings: Callable[[], Findings]) -> ObservedAnswer | None:
    if isinstance(answer, FindingAnswer):
        return finding_again(answer, world.cluster, findings())
    if isinstance(answer, StarvedAnswer):
        return starved_again(answer, world)
    if isinstance(answer, SpoiledWorkAnswer):
        return spoiled_work_again(answer, world.cluster)
    if answer.code in COMMAND_CODES:
        return lost_command_again(answer, world.cluster)
    return kept_warning_again(answer, world.cluster)
