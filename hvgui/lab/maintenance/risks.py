"""What happens if a node doesn't come back from its maintenance, or another one fails meanwhile.

The night is replayed with the lab's own seed. When a node has shut down, both are simulated on copies of that moment.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import partial

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import MaintenancePlan, PlanState
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.maintenance_plan import (
    CanLose,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    NodeRisk,
    Risk,
    WayOut,
    format_minutes,
    worst_first,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    Failure,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.pool_health import present_outage
from hvgui.cluster.rules.quorum import quorum_status, quorum_status_among
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import in_seconds
from hvgui.engine import run
from hvgui.engine.state.world import Silent, Sink, World
from hvgui.lab.failures.trial import is_down
from hvgui.lab.maintenance.can_lose import CanLoseWatcher, Tolerance, tolerance, tolerance_up_to_one
from hvgui.lab.maintenance.candidates import MAX_OF_A_KIND
from hvgui.lab.maintenance.choices import MAX_DAYS, window_of
from hvgui.lab.maintenance.findings import new_troubles
from hvgui.lab.maintenance.night import AFTERMATH_NS, Rounds, Tried, begin_night, try_choices
from hvgui.lab.what_if.trial import Pause, run_trial
from hvgui.requests.checks.pool_checks import offline_cause, volume_names
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, SpareCapacity, offline_then
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failures import FailureVerdicts, worst_of

MAX_TRIALS = 3
"""How many other nodes are crashed for one restart, if their capacity alone doesn't give the answer."""
_NO_QUORUM = "the cluster loses quorum, and all clustered VMs stop"


class _Quiet(Silent):
    """Lets the engine pass over seconds although it's watched."""

    every_seconds = 0
    ignores_progress = True


def _follow(world: World, until_ns: int, sink: Sink, pause: Pause, is_over: Callable[[], bool]) -> None:
    """Let time pass until `is_over`. It's only asked when the consequences of a moment have been worked out."""

    def should_stop() -> bool:
        pause()
        return not world.pending.is_half_done and is_over()

    if not should_stop():
        run.advance_to(world, until_ns, sink, should_stop)


def _follow_plan(world: World, sink: Sink, pause: Pause, look: Callable[[], None] = lambda: None) -> None:
    def has_ended() -> bool:
        look()
        return world.cluster.maintenance.present is None

    _follow(world, world.cluster.maintenance.began_ns + MAX_DAYS * DAY_NS, sink, pause, has_ended)


# Jobs


def can_lose_of(start: World, pause: Pause, *, choices: MaintenanceChoices) -> tuple[CanLose, ...]:
    """The job that returns what the cluster could lose, until both the window and maintenance have ended."""
    world = start.fork()
    watcher = CanLoseWatcher(world)
    if not begin_night(world, choices, watcher):
        _follow_plan(world, watcher, pause, watcher.look)

    def never() -> bool:
        watcher.look()
        return False

    _follow(world, max(world.now_ns, window_of(choices)[1]), watcher, pause, never)
    return watcher.band()


def least_to_lose(start: World, pause: Pause, *, choices: MaintenanceChoices, enough: float) -> float:
    """The job that returns the fewest nodes that some choices leave to lose, as a rank, and at most `enough`.

    It ends as soon as that is none. Once the VMs have moved back, the choices don't matter anymore.
    """
    world = start.fork()

    def judge(cluster: Cluster, time_ns: int) -> Tolerance:
        # Pairs of nodes take most of the time. They no longer matter once a time has allowed fewer than two.
        if min(watcher.least, enough) > 1:
            return tolerance(cluster, time_ns)
        return tolerance_up_to_one(cluster, time_ns)

    watcher = CanLoseWatcher(world, judge)

    def is_known() -> bool:
        watcher.look()
        return watcher.least == 0

    if not begin_night(world, choices, watcher):
        last_ns = world.now_ns + MAX_DAYS * DAY_NS
        _follow(world, last_ns, watcher, pause, lambda: is_known() or world.cluster.maintenance.present is None)
    if not choices.moves_back or world.cluster.maintenance.state is not PlanState.COMPLETED:
        _follow(world, max(world.now_ns, window_of(choices)[1]), watcher, pause, is_known)
    watcher.band()
    return min(watcher.least, enough)


def risks_of(start: World, pause: Pause, *, choices: MaintenanceChoices) -> tuple[NodeRisk, ...]:
    """The job that returns the risks of each node that the night shuts down."""
    world = start.fork()
    sink = _Quiet()
    risks = list[NodeRisk]()
    running = [vm.id for vm in start.cluster.vms.values() if vm.is_running]
    seen = start.cluster.maintenance

    def look() -> None:
        nonlocal seen
        cluster = world.cluster
        if cluster.maintenance is seen:
            return
        seen = cluster.maintenance
        down = tuple(node for node in seen.batch if not cluster.nodes[node].has_power)
        if seen.step.keeps_node_out and down and not any(risk.node in down for risk in risks):
            other = _if_another_fails(world, down, pause)
            risks.extend(
                NodeRisk(node, cluster.nodes[node].name, _if_it_stays_down(world, node, running, pause), other)
                for node in down
            )

    if not begin_night(world, choices, sink):
        _follow_plan(world, sink, pause, look)
    return tuple(risks)


def _record_of(start: World, pause: Pause, *, choices: MaintenanceChoices) -> MaintenancePlan:
    """The job that returns the record of a night when it has ended."""
    world = start.fork()
    sink = _Quiet()
    if not begin_night(world, choices, sink):
        _follow_plan(world, sink, pause)
    return world.cluster.maintenance


def _without_return(moment: World, nodes: tuple[NodeId, ...]) -> World:
    world = moment.fork()
    world.cluster.put(replace(world.cluster.maintenance, stays_down=nodes))
    return world


# A node doesn't come back


def _if_it_stays_down(moment: World, node: NodeId, running: Sequence[VmId], pause: Pause) -> Risk:
    """`running`: the VMs that ran when the window started."""
    world = _without_return(moment, (node,))
    sink = _Quiet()
    _follow_plan(world, sink, pause)
    cluster, stops_ns = world.cluster, world.now_ns
    # The other nodes of its batch are resumed then, and start the VMs that were stopped for them.
    _follow(world, stops_ns + AFTERMATH_NS, sink, pause, lambda: run.is_quiet(world, with_repairs=False))
    down = tuple(vm for vm in running if vm in cluster.vms and is_down(world, cluster.vms[vm]))
    offline = offline_then(cluster, ())
    has_quorum = bool(quorum_status(cluster).active)
    volumes = volume_names(cluster, offline) if offline else ""
    has_reserve = True
    if not has_quorum:
        then = "The cluster has lost quorum, and all clustered VMs are stopped."
    elif offline:
        verb = plural(len(offline), "is", "are")
        then = f"{volumes} {verb} offline{_and_stopped(len(down), 'stopped')}."
    elif down:
        verb = plural(len(down), "stays", "stay")
        then = f"{vm_names(cluster, down)} {verb} off until it's back."
    else:
        verdicts = FailureVerdicts(cluster, with_prices=False).of_each_node
        has_reserve = worst_of(verdicts).value is not VerdictValue.NO
        then = "All VMs keep running" if running else "No VM is affected"
        then += "." if has_reserve else ", but the cluster can't lose another node."
    waited = format_minutes(in_seconds(stops_ns - moment.now_ns))
    when = cluster.calendar.night_time(stops_ns, cluster.maintenance.began_ns)
    text = f"If {node_name(cluster, node)} doesn't come back, maintenance waits {waited} and stops at {when}. {then}"
    rating = Rating.WARNING if down or offline or not has_quorum else Rating.IN_PROGRESS
    advice = _more_redundancy(cluster, offline, (), has_quorum=has_quorum)
    if down and not advice:
        them = plural(len(down), "it", "them")
        advice = f"To prevent it, remove what keeps {them} from moving."
    return Risk(
        text, rating, down, has_quorum, bool(offline), stops_ns=stops_ns, advice=advice, has_reserve=has_reserve
    )


def _more_redundancy(cluster: Cluster, offline: Sequence[LunId], failing: Sequence[NodeId], *, has_quorum: bool) -> str:
    """Return the advice for a loss of quorum or of volumes, when more nodes are `failing`. Empty: neither is lost."""
    if not has_quorum:
        # Without dynamic quorum, one of three nodes and a witness have only half of the votes.
        least = 3 if cluster.profile.features.dynamic_quorum else 4
        is_large_enough = sum(node.is_member for node in cluster.nodes.values()) >= least
        if is_large_enough and not quorum_status(cluster).has_witness:
            return "To prevent it, add a witness or nodes."
        return "To prevent it, add nodes."
    if not offline:
        return ""
    if cluster.pool.volume(offline[0]) is not None:
        away = present_outage(cluster).nodes.union(failing)
        causes = {lun: offline_cause(cluster, lun, away) for lun in offline if cluster.pool.volume(lun) is not None}
        if cause := next((cause for cause in causes.values() if not cause.is_by_design), None):
            advice = f"To prevent it, {cause.remedy[0].lower()}{cause.remedy[1:]}"
            if rest := [lun for lun, other in causes.items() if other.remedy != cause.remedy]:
                advice += f" That isn't enough for {volume_names(cluster, rest)}, because {causes[rest[0]].clause}."
            return advice
    remedy = "more resiliency or more nodes" if cluster.pool.exists else "more nodes"
    return f"To prevent it, the volumes need {remedy}."


def _and_stopped(count: int, word: str) -> str:
    if count:
        vms_are = plural(count, "one VM is", f"{count:,} VMs are")
        return f", and {vms_are} {word}"
    return ""


# Another node fails


class _Suspect(msgspec.Struct, frozen=True, order=True):
    """Another node, with what its failure is expected to do. The worst one is the greatest."""

    loses_quorum: bool
    offline_volumes: int
    is_too_much: bool
    is_unknown: bool
    assigned_bytes: int
    node: NodeId


def _suspects(cluster: Cluster) -> list[_Suspect]:
    """Return the nodes that are up, the one whose failure is expected to be worst first."""
    verdicts = FailureVerdicts(cluster)
    suspects = []
    up, max_effort = verdicts.up, MAX_PLACED
    for node in up:
        loss = verdicts.loss_of(Failure((node,)), max_effort)
        answer = loss.answer
        max_effort -= loss.effort
        stops = answer == "no" and not quorum_status_among(cluster, (other for other in up if other != node)).active
        offline = len(offline_then(cluster, (node,))) if answer == "no" else 0
        size_bytes = cluster.assigned_bytes_on(node)
        suspects.append(_Suspect(stops, offline, answer == "no", answer == "unknown", size_bytes, node))
    return sorted(suspects, reverse=True)


def _if_another_fails(moment: World, down: tuple[NodeId, ...], pause: Pause) -> Risk:
    """Crash the node whose failure is expected to be worst, and further ones as long as there is doubt."""
    # However soon the nodes would be back, the answer has to hold for the whole time in which they are away.
    world = _without_return(moment, down)
    cluster = moment.cluster
    names = list_names([node_name(cluster, node) for node in down])
    meanwhile = f"while {names} {plural(len(down), 'is', 'are')} down"
    suspects = _suspects(cluster)
    if not suspects:
        return Risk(f"No other node is up {meanwhile}.", Rating.WARNING, has_quorum=False)
    doubtful = [suspect for suspect in suspects if suspect.is_too_much or suspect.is_unknown]
    outcomes: list[WhatIfOutcome] = []
    for suspect in doubtful[:MAX_TRIALS] or suspects[:1]:
        outcome = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (suspect.node,)), pause)
        if outcome.refused:
            text = f"It isn't known what happens if another node fails {meanwhile}. {outcome.refused}"
            return Risk(text, Rating.UNKNOWN)
        if not outcome.is_survived:
            is_example = sum(other.is_too_much for other in suspects) > 1
            return _harm(cluster, outcome, meanwhile, is_example=is_example)
        outcomes.append(outcome)
    return _sustained(cluster, moment.now_ns, outcomes, meanwhile, untried=len(doubtful[MAX_TRIALS:]))


def _harm(cluster: Cluster, outcome: WhatIfOutcome, meanwhile: str, *, is_example: bool) -> Risk:
    """`is_example`: the cluster can't sustain the failure of some other nodes either."""
    other = outcome.case.nodes[0]
    offline = outcome.offline_volumes
    down = tuple(fate.vm for fate in outcome.clustered_down)
    vms = down or tuple(fate.vm for fate in outcome.cut_off)
    if not outcome.has_quorum:
        then = _NO_QUORUM
    elif offline:
        verb = plural(len(offline), "goes", "go")
        then = f"{volume_names(cluster, offline)} {verb} offline"
        then += _and_stopped(len(down), "unavailable")
    elif down:
        then = f"its VMs stop, and {vm_names(cluster, down)} can't restart until a node is back"
    else:
        then = f"clients can't reach {vm_names(cluster, vms)}"
    which = node_name(cluster, other)
    if is_example:
        which = f"another node such as {which}"
    text = f"If {which} fails {meanwhile}, {then}."
    advice = _more_redundancy(cluster, offline, (other,), has_quorum=outcome.has_quorum)
    advice = advice or _room_advice(cluster, other, down)
    return Risk(text, Rating.WARNING, vms, outcome.has_quorum, bool(offline), other, advice=advice)


def _room_advice(cluster: Cluster, other: NodeId, down: Sequence[VmId]) -> str:
    """Return the advice for VMs that can't fail over, or that clients can't reach if none is down."""
    if not down:
        return "To prevent it, connect every node to their networks."
    if all(cluster.vms[vm].priority is Priority.NO_AUTO_START for vm in down):
        return "To prevent it, use another priority than No Auto Start."
    if SpareCapacity(cluster).without((other,)).lacks_memory:
        return "To prevent it, shut down VMs that you can spare, or add memory."
    them = plural(len(down), "it", "them")
    return f"To prevent it, another node must be able to host {them}."


def _sustained(cluster: Cluster, time_ns: int, outcomes: Sequence[WhatIfOutcome], meanwhile: str, untried: int) -> Risk:
    """Return the risk if every trial has ended well. `untried`: how many more nodes would have needed one."""
    slowest = max(outcomes, key=lambda outcome: outcome.longest_down_seconds)
    other = slowest.case.nodes[0]
    name = node_name(cluster, other)
    worst = worst_of(FailureVerdicts(cluster, time_ns, with_prices=False).of_each_node)
    if unread := worst.reason(ReasonCode.NOT_READ):
        text = f"It isn't known whether another node can fail {meanwhile}: {reason_clause(cluster, unread)}."
        return Risk(text, Rating.UNKNOWN, other=other)
    if worst.value is VerdictValue.NO and (shortage := worst.reason(*OF_LOAD)):
        (short,) = worst.failure.nodes
        text = f"If {node_name(cluster, short)} fails {meanwhile}, {reason_clause(cluster, shortage)}."
        return Risk(text, Rating.WARNING, other=short, advice="To prevent it, choose quieter hours, or add a node.")
    if untried:
        text = f"If {name} fails {meanwhile}, its clustered VMs restart on other nodes. That isn't known for"
        more_nodes = plural(untried, "one more node", f"{untried:,} more nodes")
        return Risk(f"{text} {more_nodes}.", Rating.UNKNOWN, other=other)
    are_all_clustered = all(vm.highly_available or not vm.assigned_bytes for vm in cluster.vms.values())
    vms = "VMs" if are_all_clustered else "clustered VMs"
    text = f"If another node fails {meanwhile}, its {vms} restart on the remaining nodes."
    if slowest.longest_down_seconds:
        text += f" Those of {name} are back within about {format_minutes(slowest.longest_down_seconds)}."
    return Risk(text, Rating.IN_PROGRESS, other=other)


# Findings


def with_risks(cluster: Cluster, forecast: MaintenanceForecast) -> Rounds[MaintenanceForecast]:
    """Add the risks of each node, and their findings. A night that has a simulated failure gets no further ones."""
    choices = forecast.choices
    if choices.has_failure or not any(node_night.steps for node_night in forecast.night.nodes):
        return forecast
    (risks,) = yield [partial(risks_of, choices=choices)]
    findings = risk_findings(cluster, choices, risks)
    findings = yield from _with_rest_of_night(forecast, findings)
    if forecast.night.is_completed:
        findings = yield from _with_remedies(cluster, forecast, risks, findings)
    return replace(forecast, risks=risks, findings=worst_first((*forecast.findings, *findings)))


def risk_findings(cluster: Cluster, choices: MaintenanceChoices, risks: Sequence[NodeRisk]) -> list[NightFinding]:
    """Return what to know about the risks of all nodes."""
    return [
        *_merged(cluster, choices, risks, FindingKind.NODE_STAYS_DOWN),
        *_merged(cluster, choices, risks, FindingKind.OTHER_NODE_FAILS),
    ]


def _with_rest_of_night(forecast: MaintenanceForecast, findings: Sequence[NightFinding]) -> Rounds[list[NightFinding]]:
    """Add how the run continues after the failure of another node. It takes a whole night, so only for the examples."""
    examples = [finding for finding in findings if finding.kind is FindingKind.OTHER_NODE_FAILS and finding.ways_out]
    plans = yield [partial(_record_of, choices=example.ways_out[0].choices) for example in examples]
    known = {vm for finding in forecast.findings if finding.kind is FindingKind.DOWNTIME for vm in finding.vms}

    def continued(finding: NightFinding, plan: MaintenancePlan) -> NightFinding:
        way, text = finding.ways_out[0], finding.text
        ends = "is done" if plan.state is PlanState.COMPLETED else "stops"
        end = "doesn't end" if plan.ended_ns is None else f"{ends} at {forecast.clock(plan.ended_ns)}"
        count = len({vm for turn in plan.turns for vm in turn.stopped} - known)
        if count and not finding.rating.is_trouble:
            vms = "one VM that can't" if count == 1 else f"{count:,} VMs that can't"
            text += f" Cancel maintenance then, or it continues and stops {vms} move."
        return replace(finding, text=text, ways_out=(replace(way, effect=f"{way.effect} Maintenance {end}."),))

    changed = {example: continued(example, plan) for example, plan in zip(examples, plans, strict=True)}
    return [changed.get(finding, finding) for finding in findings]


def _with_remedies(
    cluster: Cluster, forecast: MaintenanceForecast, risks: Sequence[NodeRisk], findings: Sequence[NightFinding]
) -> Rounds[list[NightFinding]]:
    """Try other choices, and add those that remove a risk without causing other trouble."""
    candidates = {finding: tuple(_remedies(cluster, forecast.choices, finding)) for finding in findings}
    others = list(dict.fromkeys(way.choices for ways in candidates.values() for way in ways))
    results = yield [partial(job, choices=choices) for job in (try_choices, risks_of) for choices in others]
    nights = dict(zip(others, results[: len(others)], strict=True))
    risks_with = dict(zip(others, results[len(others) :], strict=True))

    def helping(finding: NightFinding) -> Iterator[WayOut]:
        for way in candidates[finding]:
            tried: Tried = nights[way.choices]
            troubles = new_troubles(forecast.findings, tried.findings)
            if tried.night.stopped or any(trouble.kind is not FindingKind.TOO_LONG for trouble in troubles):
                continue
            if _is_removed(finding, risks, risks_with[way.choices]):
                end_ns = tried.night.end_ns
                late = ", after the window ends" if end_ns > forecast.end_ns else ""
                yield replace(way, effect=f"{way.effect} Done at {forecast.clock(end_ns)}{late}.".lstrip())

    def with_remedies(finding: NightFinding) -> NightFinding:
        ways = tuple(helping(finding))
        offering = finding.offering((*ways, *finding.ways_out), forecast.choices)
        if any(way.keeps_all_nodes_of(forecast.choices) for way in ways):
            return offering
        return offering.advised()

    return list(map(with_remedies, findings))


def _risk(node_risk: NodeRisk, kind: FindingKind) -> Risk:
    if kind is FindingKind.NODE_STAYS_DOWN:
        return node_risk.stays_down
    return node_risk.another_fails


def _merged(
    cluster: Cluster, choices: MaintenanceChoices, risks: Sequence[NodeRisk], kind: FindingKind
) -> Iterator[NightFinding]:
    """Return one finding for all nodes with the same kind of consequence. It describes the worst case among them."""
    alike: defaultdict[str, list[NodeRisk]] = defaultdict(list)
    for node_risk in risks:
        alike[_consequence(_risk(node_risk, kind))].append(node_risk)
    for subject, group in alike.items():
        worst = max(group, key=lambda member: len(_risk(member, kind).vms))
        risk = _risk(worst, kind)
        # The nodes of a batch are down together, so one sentence already names them.
        rest = [member.name for member in group if _risk(member, kind).text != risk.text]
        text = risk.text
        if rest:
            are_all = len(group) == len(choices.nodes) and len(rest) > 1
            which = f"the other {len(rest):,} nodes" if are_all else list_names(rest)
            is_same = risk.rating is Rating.IN_PROGRESS or not risk.has_quorum
            if kind is FindingKind.OTHER_NODE_FAILS:
                likeness = "the same" if is_same else "similar"
                text += f" The risk is {likeness} during the maintenance of {which}."
            elif is_same:
                text += f" The same applies to {which}."
            else:
                text += f" The risk is similar for {which}."
        vms = tuple(sorted({vm for member in group for vm in _risk(member, kind).vms}))
        ways = tuple(_ways_to_try(cluster, choices, worst, kind))
        nodes = tuple(member.node for member in group)
        yield NightFinding(kind, risk.rating, text, ways, nodes, vms, subject=subject, advice=risk.advice)


def _consequence(risk: Risk) -> str:
    if not risk.has_quorum:
        return "quorum"
    if not risk.has_reserve:
        return "no reserve"
    if risk.has_offline_volumes:
        return "volumes"
    if risk.vms:
        return "vms"
    return risk.rating.name.lower()


def _ways_to_try(
    cluster: Cluster, choices: MaintenanceChoices, node_risk: NodeRisk, kind: FindingKind
) -> Iterator[WayOut]:
    """Return the choices with which the chart and a rehearsal show the failure."""
    if kind is FindingKind.NODE_STAYS_DOWN:
        effect = f"Shows the night in which {node_risk.name} doesn't come back."
        yield WayOut("Try it", replace(choices, stays_down=(node_risk.node,)), effect)
    elif (other := node_risk.another_fails.other) is not None:
        effect = f"Shows the night in which {node_name(cluster, other)} fails when {node_risk.name} has shut down."
        yield WayOut("Try it", replace(choices, also_fails=(node_risk.node, other)), effect)


def _remedies(cluster: Cluster, choices: MaintenanceChoices, finding: NightFinding) -> Iterator[WayOut]:
    """Return the other choices that might remove a risk."""
    if not finding.rating.is_trouble:
        return
    if choices.nodes_at_once > 1:
        yield WayOut("Take one node at a time", replace(choices, nodes_at_once=1))
    if not choices.moves_back:
        if not choices.is_upgrade:
            yield WayOut("Move VMs back", replace(choices, moves_back=True))
        # If VMs move back, each node finds the cluster in the same state, whatever the order.
        if len(choices.nodes) > 1:
            yield WayOut("Reverse the order", replace(choices, nodes=choices.nodes[::-1]))
    rest = tuple(node for node in choices.nodes if node not in finding.nodes)
    if len(finding.nodes) <= min(MAX_OF_A_KIND, len(rest)):
        names = [node_name(cluster, node) for node in finding.nodes]
        which = plural(len(names), names[0], f"{len(names)} nodes")
        is_not = plural(len(names), "isn't", "aren't")
        done = "upgraded" if choices.is_upgrade else "patched"
        without = replace(choices, nodes=rest, nodes_at_once=min(choices.nodes_at_once, len(rest)))
        yield WayOut(f"Leave out {which}", without, f"{list_names(names)} {is_not} {done}.")


def _is_removed(finding: NightFinding, before: Sequence[NodeRisk], after: Sequence[NodeRisk]) -> bool:
    """Return whether other choices are known to end a risk, without passing it on to other nodes."""

    def at_risk(risks: Sequence[NodeRisk]) -> set[NodeId]:
        return {
            node_risk.node for node_risk in risks if _risk(node_risk, finding.kind).rating is not Rating.IN_PROGRESS
        }

    return at_risk(after) <= at_risk(before).difference(finding.nodes)
