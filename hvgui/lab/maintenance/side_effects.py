"""Asks of a night what a job's trial asks of a drain: its checks, its last partners, and what it leaves behind.

No drain is forecast for that. The night itself is looked at once while each batch is down, and once at its end.
Those moments are kept, and only judged if the findings are asked for, because most alternatives are rejected without.
"""

from collections import deque
from collections.abc import Iterator, Sequence
from functools import partial
from math import inf

from hvgui.cluster.results.afterward import AfterwardAnswer, ObservedAnswer, warnings_among
from hvgui.cluster.results.afterward_answer import untold_warnings
from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.harm_answer import HARM
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceChoices, NightFinding
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.answers.job_caveats import caveats_of_job
from hvgui.lab.forecasts.observed.observer import Observer, Sides
from hvgui.lab.forecasts.trial.without_job import CourseWithoutJob
from hvgui.lab.maintenance.choices import requests_of
from hvgui.lab.maintenance.watching import SimulationWatch
from hvgui.lab.what_if.trial import Pause
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.checks.vms.partner_checks import last_partner_warnings
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import node_names
from hvgui.requests.verdicts.afterward import judge_afterward

_SHOWN_BY_THE_NIGHT = ("not-clustered", "protected", "drive-failing", WAITING_SURPLUS)
"""The warnings of the plan's check that only foresee what has a finding of its own, if it comes true."""
_MAX_VMS_OBSERVED = 8_000
"""Health's findings take as long as the turn of a node in the largest cluster. They are compared for the first batch,
and for further ones until so many VMs have been looked at. The margins are compared for all.
It also limits the memory of the moments that are kept."""


class SideEffectWatch:
    """Call `look` after every step of a night, and `look_at_end` once it's complete."""

    def __init__(self, start: World, choices: MaintenanceChoices, pause: Pause) -> None:
        self._start = start
        self._choices = choices
        self._pause = pause
        self._requests = requests_of(start.cluster, choices)
        self._without_night = CourseWithoutJob(start, self._requests)
        self._seen_batch: tuple[NodeId, ...] = ()
        self._observed_vm_count = 0
        self._moments: deque[tuple[tuple[NodeId, ...], World]] = deque()
        """The moments that are yet to be judged, with the nodes that were down. Without any, it's the end."""
        self._warnings: dict[str, tuple[tuple[NodeId, ...], AfterwardAnswer]] = {}
        """The first warning of each code, with the nodes that were down. Without any, it outlasts the night."""

    def look(self, world: World) -> None:
        """Note the cluster if the nodes of a batch have just gone down."""
        batch = world.cluster.maintenance.batch
        if batch == self._seen_batch or world.pending.is_half_done:
            return
        if batch and not any(world.cluster.nodes[node].is_up for node in batch):
            self._seen_batch = batch
            moment = world.fork()
            if self._observed_vm_count < _MAX_VMS_OBSERVED:
                self._observed_vm_count += len(world.cluster.vms)
                moment.drop_caches()
                self._moments.append((batch, moment))
            else:
                self._judge_kept_moments()
                self._judge_batch(batch, moment, observes=False)

    def look_at_end(self, world: World) -> None:
        """Note the cluster that the night leaves behind. The caller mustn't change it afterward."""
        self._moments.append(((), world))

    def findings(self, watch: SimulationWatch, others: Sequence[NightFinding]) -> Iterator[NightFinding]:
        """Yield what the `others` of the night's findings don't tell. All are warnings, and none is an interruption."""
        self._judge_kept_moments()
        told = [Remark(other.rating, other.text, other.subject, NO_SUBJECT) for other in others]
        for caveat in self._warnings_of_checks(watch):
            if caveat.code == LAST_PARTNER:
                yield NightFinding(FindingKind.LAST_PARTNER, Rating.WARNING, caveat.text, subject=caveat.subject)
            elif not any(caveat.code == remark.code or caveat.repeats(remark) for remark in told):
                yield NightFinding(FindingKind.NOTE, Rating.WARNING, caveat.text, subject=caveat.code)
            told.append(caveat)
        told += (Remark(Rating.WARNING, "", aspect.code, NO_SUBJECT) for aspect, _ in watch.troubles)
        if watch.interrupted():
            told.append(Remark(Rating.WARNING, "", HARM, NO_SUBJECT))
        for warning in untold_warnings([warning for _, warning in self._warnings.values()], told):
            batch, _ = self._warnings[warning.code]
            yield self._as_finding(batch, warning)

    def _judge_kept_moments(self) -> None:
        while self._moments:
            self._pause()
            batch, moment = self._moments.popleft()
            if batch:
                self._judge_batch(batch, moment, observes=True)
            else:
                self._warnings.update((warning.code, ((), warning)) for warning in self._find_warnings(moment))

    def _judge_batch(self, batch: tuple[NodeId, ...], moment: World, *, observes: bool) -> None:
        for warning in self._find_warnings(moment, observes=observes, told=tuple(self._warnings)):
            self._warnings.setdefault(warning.code, (batch, warning))

    def _find_warnings(self, world: World, *, observes: bool = True, told: Sequence[str] = ()) -> list[AfterwardAnswer]:
        if self._choices.has_failure:
            return []  # It would answer for the failure.
        before = self._start.cluster
        answers = judge_afterward(
            before,
            world.cluster,
            lambda: self._without_night.cluster_at(world.now_ns, self._is_late) or before,
            asks_failures=False,
            # A margin that warns again still speaks for what is observed of it.
            told=() if observes else told,
        )
        if not observes:
            return warnings_among(answers)
        without_night_at = partial(self._without_night.world_at, is_late=self._is_late)
        observer = Observer(self._requests, Sides(self._start, world, without_night_at), self._is_late, told)
        return warnings_among((*answers, *observer.find_in_records((), ())))

    def _is_late(self) -> bool:
        """A night is only ever canceled, so that its findings are the same on every computer."""
        self._pause()
        return False

    def _warnings_of_checks(self, watch: SimulationWatch) -> Iterator[Remark]:
        """Yield those of the plan's request, and those on the partners that were down together in the night."""
        cluster = self._start.cluster
        plan = self._requests[-1]
        problems = plan.check(cluster)
        if blockers(problems):
            return
        warnings = [problem for problem in problems if problem.code not in (*_SHOWN_BY_THE_NIGHT, LAST_PARTNER)]
        if not self._choices.has_failure:
            for vms in _down_together(watch):
                warnings += last_partner_warnings(cluster, (), vms)
        yield from (caveat for caveat in caveats_of_job((plan,), warnings) if caveat.rating.is_trouble)

    def _as_finding(self, batch: tuple[NodeId, ...], warning: AfterwardAnswer) -> NightFinding:
        when = f"Without {node_names(self._start.cluster, batch, 3)}" if batch else "Afterward"
        text = f"{when}: {warning.sentence if isinstance(warning, ObservedAnswer) else warning.forecast}"
        vms = tuple(vm for vm in warning.vms if vm in self._start.cluster.vms)
        return NightFinding(FindingKind.SIDE_EFFECT, Rating.WARNING, text, nodes=batch, vms=vms, subject=warning.code)


def _down_together(watch: SimulationWatch) -> list[frozenset[VmId]]:
    """Return the largest sets of VMs that were down at the same time."""
    changes: list[tuple[float, bool, VmId]] = []
    for vm, downtimes in watch.downtimes.items():
        for downtime in downtimes:
            changes.append((downtime.start_ns, False, vm))
            changes.append((inf if downtime.end_ns is None else downtime.end_ns, True, vm))
    sets = []
    down: set[VmId] = set()
    has_grown = False
    for _, is_back, vm in sorted(changes):
        if is_back and has_grown:
            sets.append(frozenset(down))
        has_grown = not is_back
        down ^= {vm}
    return list(dict.fromkeys(sets))
