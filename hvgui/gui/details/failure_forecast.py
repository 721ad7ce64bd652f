"""What the failure of a node would do to it or to one of its VMs, for the status line."""

from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import NamedTuple

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Remark, remark_on, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    Failure,
    FailureVerdict,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome, rate_failure
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.gaps import gap_remedy
from hvgui.cluster.values.assumed_marker import BOOT_NOTE, with_boot_mark
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.failures.verdicts import verdict_of_trial
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failure_text import (
    state_failure,
)
from hvgui.requests.verdicts.failures import FailureVerdicts

_MAX_REASONS = 2
_LEAVE_VMS_OFFLINE = (ReasonCode.NO_MEMORY, ReasonCode.NO_HOST, ReasonCode.STAYS_DOWN)
_DELAY_MS = 500
"""Delay before a trial, so that none starts for VMs that the user only passes with the arrow keys."""
_MAX_AGE_NS = nanoseconds(60.0)
_MAX_AGE_REAL_SECONDS = 10.0
"""Loads drift, so a forecast is renewed when it is this old in both simulated and real time."""


class FailureText(NamedTuple):
    """A verdict and what explains it."""

    tone: Rating
    verdict: str
    why: str
    remarks: tuple[Remark, ...] = ()
    """What doesn't count in the verdict, and so has a color of its own."""
    gist: str = ""
    """The few words that the line has room for. The rest is in its details."""


def node_forecast_of(cluster: Cluster, outcome: WhatIfOutcome) -> FailureText:
    """Describe what the failure of a node does."""
    verdict = _verdict_of(cluster, outcome)
    stated = state_failure(cluster, verdict)
    why = [_without_if_clause(cluster, verdict, stated.sentence) if verdict.reasons else ""]
    if verdict.reasons and verdict.reasons[0].code is ReasonCode.NO_HOST and outcome.clustered_down:
        why = [outcome.clustered_down[0].why]  # The verdict's sentence would only repeat its title.
    elif verdict.reasons and (gap := verdict.reasons[0].gap):
        why.append(gap_remedy(cluster, gap))
    elif verdict.value.answer == "yes" and outcome.longest_down_seconds:
        span = with_boot_mark(format_seconds(max(1, round(outcome.longest_down_seconds))))
        text = "Its clustered VMs run again within {span}."
        if verdict.reason(ReasonCode.ALREADY_DOWN):
            text = "Its other clustered VMs run again within {span}."
        why.append(tr(text, span=span))
    words = FailureText(stated.rating, stated.title, " ".join(filter(None, why)), gist=f"{stated.title}.")
    return _with_known_faults(words, verdict, outcome)


def _with_known_faults(words: FailureText, verdict: FailureVerdict, outcome: WhatIfOutcome) -> FailureText:
    """Return the words with what endangers the restarts, in the color that What if gives the same failure."""
    words = words._replace(remarks=outcome.harm.caveats + words.remarks)
    rating = rate_failure(verdict, outcome.harm)
    if not outcome.harm.risks or rating is not Rating.WARNING:
        return words
    fault = sentences_of(outcome.harm.risks[0].text)[0]
    return words._replace(tone=rating, gist=f"{words.gist} {fault}")


def _without_if_clause(cluster: Cluster, verdict: FailureVerdict, sentence: str) -> str:
    """Return the reason for a no or an unknown without `If NODE1 fails`, which its title has said."""
    if verdict.value is VerdictValue.NO:
        return tr("Afterward, {clauses}.", clauses=reason_clause(cluster, verdict.reasons[0]))
    if verdict.value is VerdictValue.UNKNOWN:
        return tr("Reason: {clause}.", clause=reason_clause(cluster, verdict.reasons[0]))
    if verdict.reasons[0].code is ReasonCode.NOT_CLUSTERED:
        return tr("Only clustered VMs fail over.")
    if verdict.reasons[0].code is ReasonCode.ALREADY_DOWN:
        return tr("A failover doesn't start a VM that has failed before.")
    return sentence


def failure_forecast_of(cluster: Cluster, vm: VirtualMachine, outcome: WhatIfOutcome) -> FailureText:
    """Describe what the failure of its node does to a VM. The color is that of the node's failure."""
    verdict = _verdict_of(cluster, outcome)
    return _with_known_faults(_describe_fate(cluster, vm, outcome, verdict), verdict, outcome)


def _describe_fate(
    cluster: Cluster, vm: VirtualMachine, outcome: WhatIfOutcome, verdict: FailureVerdict
) -> FailureText:
    node = node_name(cluster, vm.owner)
    fate = next((fate for fate in outcome.fates if fate.vm == vm.id), None)
    if fate is None:
        return _unknown(node, outcome.refused or tr("The simulation has no result for {name}.", name=vm.name))
    if not fate.is_clustered:
        why = tr("{name} isn't highly available, so it waits for {node}.", name=vm.name, node=node)
        return _stays_offline(verdict.rating, node, why)
    if verdict.value is VerdictValue.UNKNOWN:
        if verdict.reasons[0].code is ReasonCode.UNSETTLED:
            return _unknown(node, tr("It depends on where the VMs that are down or waiting now will restart."))
        in_trial = "The VM restarts in the simulation, but {why}."
        if fate.node is None:
            in_trial = "The VM stays offline in the simulation, but {why}."
        return _unknown(node, tr(in_trial, why=reason_clause(cluster, verdict.reasons[0])))
    if fate.down_seconds is None or fate.node is None:
        why = fate.why if outcome.has_quorum else tr("The cluster loses quorum.")
        return _stays_offline(verdict.rating, node, why)
    target = node_name(cluster, fate.node)
    span = format_seconds(max(1, round(fate.down_seconds)))
    lost = counted(fate.connections_lost, "{count} connection is lost.", "{count} connections are lost.")
    if not counts_clients(cluster, (vm.id,)):
        lost = tr("Its clients lose their connections.")
    certain = [reason for reason in verdict.reasons if reason.gap is None]
    certain = [reason for reason in certain if reason.code is not ReasonCode.KNOWN_FAULT]  # The remarks have those.
    doubt = _doubt_on_restart(cluster, vm, verdict)
    harm = tr("the cluster can't sustain it")
    if certain and not doubt and certain[0].code in _LEAVE_VMS_OFFLINE:
        harm = state_failure(cluster, verdict).answer  # It names the other VMs, whose fate gives the line its color.
        if certain[0].code is ReasonCode.NO_HOST:
            del certain[0]
    clauses = [reason_clause(cluster, reason) for reason in certain[:_MAX_REASONS]]
    is_lost = verdict.value is VerdictValue.NO
    why_parts = (
        doubt,
        tr("It has no network there.") if fate.is_cut_off else "",
        tr("Afterward, {clauses}.", clauses=", and ".join(clauses)) if clauses else "",
        lost if fate.connections_lost else "",
        "" if doubt else tr(BOOT_NOTE),
    )
    title = tr("If {node} fails, the VM restarts on {target} in {span}", node=node, target=target, span=span)
    if doubt:
        title = tr("The cluster can't sustain a failure of {node}, and the VM may not restart", node=node)
    elif is_lost:
        title = tr("{restart}, but {harm}", restart=title, harm=harm)
    gist = _gist_of_restart(verdict, node, target, is_in_doubt=bool(doubt), is_cut_off=fate.is_cut_off)
    why = " ".join(filter(None, why_parts))
    return FailureText(verdict.rating, title, why, _low_on_memory(fate.node, outcome), gist)


def _gist_of_restart(verdict: FailureVerdict, node: str, target: str, *, is_in_doubt: bool, is_cut_off: bool) -> str:
    if is_in_doubt:
        return tr("It may not restart if {node} fails.", node=node)
    if is_cut_off:
        return tr("It would have no network after a failover.")
    if verdict.value is VerdictValue.NO:
        return tr("It can fail over, but the cluster can't sustain a failure of {node}.", node=node)
    if verdict.rating.is_trouble:
        return tr("It can fail over, but a failure of {node} has side effects.", node=node)
    return tr("It can fail over to {target}.", target=target)


def _stays_offline(rating: Rating, node: str, why: str) -> FailureText:
    verdict = tr("If {node} fails, the VM stays offline", node=node)
    return FailureText(rating, verdict, why, gist=tr("It can't fail over."))


def _doubt_on_restart(cluster: Cluster, vm: VirtualMachine, verdict: FailureVerdict) -> str:
    """Return why this VM's restart is uncertain, or an empty string.

    A second reason turns an unknown verdict into a no, which must not make the restart look certain.
    """
    doubts = [reason for reason in verdict.reasons if reason.gap is not None]
    if not doubts:
        return ""
    own = (reason for reason in doubts if reason.gap is not None and vm.id in reason.gap.vms)
    return tr("The VM restarts in the simulation, but {why}.", why=reason_clause(cluster, next(own, doubts[0])))


def _verdict_of(cluster: Cluster, outcome: WhatIfOutcome) -> FailureVerdict:
    if outcome.verdict is not None:
        return outcome.verdict
    verdicts = FailureVerdicts(cluster)
    return verdict_of_trial(verdicts, outcome, verdicts.loss_of(Failure(outcome.case.nodes)))


def _low_on_memory(node: NodeId, outcome: WhatIfOutcome) -> tuple[Remark, ...]:
    """A failover fills one node before it turns to the next, so a full node is no reason against a green verdict."""
    troubles = (trouble for trouble in outcome.troubles if trouble.node == node and trouble.aspect is Aspect.MEMORY)
    return tuple(remark_on(trouble, trouble.forecast) for trouble in troubles)


def _unknown(node: str, why: str) -> FailureText:
    verdict = tr("It isn't known what happens if {node} fails", node=node)
    return FailureText(Rating.UNKNOWN, verdict, why, gist=f"{verdict}.")


class FailureForecast(QObject):
    """Simulates the failure of a node in the background. One trial serves the node and all its VMs.

    Its result is dropped as soon as a request is made, or a node or VM changes its state.
    """

    changed = Signal()
    """Emitted when a result has arrived or was dropped."""

    def __init__(self, cluster_view: ClusterView, parent: QObject) -> None:
        super().__init__(parent)
        self._view = cluster_view
        self._node = NodeId(0)
        self._result: WhatIfOutcome | str | None = None
        """The outcome, why there is none, or None while it is awaited."""
        self.latest = FailureText(Rating.UNKNOWN, "", "")
        """The last result of `of`."""
        self._query = LiveQuery(
            "ask about a failure",
            cluster_view.bridge,
            self,
            self._ask,
            debounce_ms=_DELAY_MS,
            depends_on=self._states,
            is_background=True,
        )
        self._query.outdated.connect(self._on_outdated)
        self._query.answered.connect(self._on_result)
        self._query.failed.connect(self._on_failed)

    def of(self, ref: Ref) -> FailureText:
        """Return the forecast of a running VM or node as the lab is now, and keep it up to date until `stop`."""
        cluster = self._view.cluster
        if ref.kind is Kind.VM:
            vm = cluster.vms[ref.vm]
            self.latest = self._of_trial(vm.owner, partial(failure_forecast_of, cluster, vm))
        else:
            self.latest = self._of_trial(ref.node, partial(node_forecast_of, cluster))
        return self.latest

    def stop(self) -> None:
        """Stop a trial whose result wouldn't be shown."""
        self._query.watch(is_wanted=False)

    def _of_trial(self, node: NodeId, describe: Callable[[WhatIfOutcome], FailureText]) -> FailureText:
        self._renew(node)
        name = node_name(self._view.cluster, node)
        if self._result is None:
            verdict = tr("Simulating a failure of {node}...", node=name)
            return FailureText(Rating.UNKNOWN, verdict, "", gist=tr("Checking failover..."))
        if isinstance(self._result, str):
            return _unknown(name, self._result)
        text = describe(self._result)
        report = self._view.health.report
        basis = tr("Simulated on a copy of the lab.")
        if report is not None and report.only_in_lab:
            basis = report.about_real_cluster
            text = text._replace(gist=f"{text.gist} {basis}")  # Or it would pass for a fact about the real cluster.
        return text._replace(why=f"{text.why} {basis}".strip())

    def _renew(self, node: NodeId) -> None:
        self._node = node
        self._query.look_for_change()
        self._query.watch(is_wanted=True)
        if not self._query.is_busy and abs(self._view.bridge.time_ns - self._query.asked_ns) > _MAX_AGE_NS:
            self._query.refresh_in(1000 * _MAX_AGE_REAL_SECONDS)

    def _states(self) -> object:
        """Return everything whose change makes the result obsolete."""
        cluster = self._view.cluster
        return (
            self._node,
            [(node.state, node.service) for node in cluster.nodes.values()],
            self._view.owners_and_states(),
            (list(cluster.links.values()), list(cluster.paths.values()), list(cluster.luns.values())),
            list(cluster.sans.values()),
        )

    def _on_outdated(self) -> None:
        had_result = self._result is not None
        self._result = None
        if had_result:
            self.changed.emit()

    def _ask(self) -> Future[WhatIfOutcome]:
        return self._view.bridge.session.try_case(WhatIfCase(WhatIfKind.CRASH, (self._node,)))

    def _on_result(self, result: WhatIfOutcome | str) -> None:
        self._result = result
        self.changed.emit()

    def _on_failed(self, why: str) -> None:
        self._on_result(tr("No answer: {why}.", why=why))
