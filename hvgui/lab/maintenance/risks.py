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
from hvgui.cluster.values.names import list_names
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

    def asked() -> bool:
        pause()
        return not world.pending.is_half_done and is_over()

    if not asked():
        run.advance_to(world, until_ns, sink, asked)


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
    world, sink, found = start.fork(), _Quiet(), list[NodeRisk]()
    running = [vm.id for vm in start.cluster.vms.values() if vm.is_running]
    seen = start.cluster.maintenance

    def look() -> None:
        nonlocal seen
        cluster = world.cluster
        if cluster.maintenance is seen:
            return
        seen = cluster.maintenance
        down = tuple(node for node in seen.batch if not cluster.nodes[node].has_power)
        if seen.step.keeps_node_out and down and not any(one.node in down for one in found):
            other = _if_another_fails(world, down, pause)
            found.extend(
                NodeRisk(node, cluster.nodes[node].name, _if_it_stays_down(world, node, running, pause), other)
                for node in down
            )

    if not begin_night(world, choices, sink):
        _follow_plan(world, sink, pause, look)
    return tuple(found)


def _record_of(start: World, pause: Pause, *, choices: MaintenanceChoices) -> MaintenancePlan:
    """The job that returns the record of a night when it has ended."""
    world, sink = start.fork(), _Quiet()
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
    world, sink = _without_return(moment, (node,)), _Quiet()
    _follow_plan(world, sink, pause)
    cluster, stops_ns = world.cluster, world.now_ns
    # The other nodes of its batch are resumed then, and start the VMs that were stopped for them.
    _follow(world, stops_ns + AFTERMATH_NS, sink, pause, lambda: run.is_quiet(world, with_repairs=False))
    down = tuple(vm for vm in running if vm in cluster.vms and is_down(world, cluster.vms[vm]))
    offline, has_quorum = offline_then(cluster, ()), bool(quorum_status(cluster).active)
    volumes, has_reserve = volume_names(cluster, offline) if offline else "", True
    if not has_quorum:
        then = "The cluster has lost quorum, and all clustered VMs are stopped."
    elif offline:
        then = f"{volumes} {'is' if len(offline) == 1 else 'are'} offline{_and_stopped(len(down), 'stopped')}."
    elif down:
        then = f"{vm_names(cluster, down)} {'stays' if len(down) == 1 else 'stay'} off until it's back."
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
        advice = f"To prevent it, remove what keeps {'it' if len(down) == 1 else 'them'} from moving."
    return Risk(
        text, rating, down, has_quorum, bool(offline), stops_ns=stops_ns, advice=advice, has_reserve=has_reserve
    )


def _more_redundancy(cluster: Cluster, offline: Sequence[LunId], failing: Sequence[NodeId], *, has_quorum: bool) -> str:
    """Return the advice for a loss of quorum or of volumes, when more nodes are `failing`. Empty: neither is lost."""
    if not has_quorum:
        # Without dynamic quorum, one of three nodes and a witness have only half of the votes.
        least = 3 if cluster.profile.features.dynamic_quorum else 4
        is_large_enough = sum(one.is_member for one in cluster.nodes.values()) >= least
        lacks_witness = is_large_enough and not quorum_status(cluster).has_witness
        return f"To prevent it, add {'a witness or ' * lacks_witness}nodes."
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
    return f"To prevent it, the volumes need {'more resiliency or ' * cluster.pool.exists}more nodes."


def _and_stopped(count: int, word: str) -> str:
    return f", and {'one VM is' if count == 1 else f'{count:,} VMs are'} {word}" if count else ""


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
    verdicts, found = FailureVerdicts(cluster), []
    up, max_effort = verdicts.up, MAX_PLACED
    for node in up:
        loss = verdicts.loss_of(Failure((node,)), max_effort)
        answer, max_effort = loss.answer, max_effort - loss.effort
        stops = answer == "no" and not quorum_status_among(cluster, (one for one in up if one != node)).active
        offline = len(offline_then(cluster, (node,))) if answer == "no" else 0
        size_bytes = cluster.assigned_bytes_on(node)
        found.append(_Suspect(stops, offline, answer == "no", answer == "unknown", size_bytes, node))
    return sorted(found, reverse=True)


def _if_another_fails(moment: World, down: tuple[NodeId, ...], pause: Pause) -> Risk:
    """Crash the node whose failure is expected to be worst, and further ones as long as there is doubt."""
    # However soon the nodes would be back, the answer has to hold for the whole time in which they are away.
    world, cluster = _without_return(moment, down), moment.cluster
    meanwhile = (
        f"while {list_names([node_name(cluster, one) for one in down])} {'is' if len(down) == 1 else 'are'} down"
    )
    suspects = _suspects(cluster)
    if not suspects:
        return Risk(f"No other node is up {meanwhile}.", Rating.WARNING, has_quorum=False)
    doubtful = [one for one in suspects if one.is_too_much or one.is_unknown]
    outcomes: list[WhatIfOutcome] = []
    for suspect in doubtful[:MAX_TRIALS] or suspects[:1]:
        outcome = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (suspect.node,)), pause)
        if outcome.refused:
            text = f"It isn't known what happens if another node fails {meanwhile}. {outcome.refused}"
            return Risk(text, Rating.UNKNOWN)
        if not outcome.is_survived:
            is_example = sum(one.is_too_much for one in suspects) > 1
            return _harm(cluster, outcome, meanwhile, is_example=is_example)
        outcomes.append(outcome)
    return _sustained(cluster, moment.now_ns, outcomes, meanwhile, untried=len(doubtful[MAX_TRIALS:]))


def _harm(cluster: Cluster, outcome: WhatIfOutcome, meanwhile: str, *, is_example: bool) -> Risk:
    """`is_example`: the cluster can't sustain the failure of some other nodes either."""
    other, offline = outcome.case.nodes[0], outcome.offline_volumes
    down = tuple(fate.vm for fate in outcome.clustered_down)
    vms = down or tuple(fate.vm for fate in outcome.cut_off)
    if not outcome.has_quorum:
        then = _NO_QUORUM
    elif offline:
        then = f"{volume_names(cluster, offline)} {'goes' if len(offline) == 1 else 'go'} offline"
        then += _and_stopped(len(down), "unavailable")
    elif down:
        then = f"its VMs stop, and {vm_names(cluster, down)} can't restart until a node is back"
    else:
        then = f"clients can't reach {vm_names(cluster, vms)}"
    which = f"{'another node such as ' * is_example}{node_name(cluster, other)}"
    text = f"If {which} fails {meanwhile}, {then}."
    advice = _more_redundancy(cluster, offline, (other,), has_quorum=outcome.has_quorum)
    advice = advice or _room(cluster, other, down)
    return Risk(text, Rating.WARNING, vms, outcome.has_quorum, bool(offline), other, advice=advice)


def _room(cluster: Cluster, other: NodeId, down: Sequence[VmId]) -> str:
    """Return the advice for VMs that can't fail over, or that clients can't reach if none is down."""
    if not down:
        return "To prevent it, connect every node to their networks."
    if all(cluster.vms[vm].priority is Priority.NO_AUTO_START for vm in down):
        return "To prevent it, use another priority than No Auto Start."
    if SpareCapacity(cluster).without((other,)).lacks_memory:
        return "To prevent it, shut down VMs that you can spare, or add memory."
    return f"To prevent it, another node must be able to host {'it' if len(down) == 1 else 'them'}."


def _sustained(cluster: Cluster, time_ns: int, outcomes: Sequence[WhatIfOutcome], meanwhile: str, untried: int) -> Risk:
    """Return the risk if every trial has ended well. `untried`: how many more nodes would have needed one."""
    slowest = max(outcomes, key=lambda one: one.longest_down_seconds)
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
        return Risk(
            f"{text} {'one more node' if untried == 1 else f'{untried:,} more nodes'}.", Rating.UNKNOWN, other=other
        )
    are_all = all(vm.highly_available or not vm.assigned_bytes for vm in cluster.vms.values())
    text = (
        f"If another node fails {meanwhile}, its {'' if are_all else 'clustered '}VMs restart on the remaining nodes."
    )
    if slowest.longest_down_seconds:
        text += f" Those of {name} are back within about {format_minutes(slowest.longest_down_seconds)}."
    return Risk(text, Rating.IN_PROGRESS, other=other)


# Findings


def with_risks(cluster: Cluster, forecast: MaintenanceForecast) -> Rounds[MaintenanceForecast]:
    """Add the risks of each node, and their findings. A night that has a simulated failure gets no further ones."""
    choices = forecast.choices
    if choices.has_failure or not any(one.steps for one in forecast.night.nodes):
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
    examples = [one for one in findings if one.kind is FindingKind.OTHER_NODE_FAILS and one.ways_out]
    plans = yield [partial(_record_of, choices=one.ways_out[0].choices) for one in examples]
    known = {vm for one in forecast.findings if one.kind is FindingKind.DOWNTIME for vm in one.vms}

    def continued(finding: NightFinding, plan: MaintenancePlan) -> NightFinding:
        way, text = finding.ways_out[0], finding.text
        ends = "is done" if plan.state is PlanState.COMPLETED else "stops"
        end = "doesn't end" if plan.ended_ns is None else f"{ends} at {forecast.clock(plan.ended_ns)}"
        count = len({vm for turn in plan.turns for vm in turn.stopped} - known)
        if count and not finding.rating.is_trouble:
            vms = "one VM that can't" if count == 1 else f"{count:,} VMs that can't"
            text += f" Cancel maintenance then, or it continues and stops {vms} move."
        return replace(finding, text=text, ways_out=(replace(way, effect=f"{way.effect} Maintenance {end}."),))

    changed = {one: continued(one, plan) for one, plan in zip(examples, plans, strict=True)}
    return [changed.get(one, one) for one in findings]


def _with_remedies(
    cluster: Cluster, forecast: MaintenanceForecast, risks: Sequence[NodeRisk], findings: Sequence[NightFinding]
) -> Rounds[list[NightFinding]]:
    """Try other choices, and add those that remove a risk without causing other trouble."""
    candidates = {one: tuple(_remedies(cluster, forecast.choices, one)) for one in findings}
    others = list(dict.fromkeys(way.choices for ways in candidates.values() for way in ways))
    results = yield [partial(job, choices=one) for job in (try_choices, risks_of) for one in others]
    nights = dict(zip(others, results[: len(others)], strict=True))
    risks_with = dict(zip(others, results[len(others) :], strict=True))

    def helping(finding: NightFinding) -> Iterator[WayOut]:
        for way in candidates[finding]:
            tried: Tried = nights[way.choices]
            worse = (one.kind is not FindingKind.TOO_LONG for one in new_troubles(forecast.findings, tried.findings))
            if not (tried.night.stopped or any(worse)) and _is_removed(finding, risks, risks_with[way.choices]):
                end_ns = tried.night.end_ns
                late = ", after the window ends" if end_ns > forecast.end_ns else ""
                yield replace(way, effect=f"{way.effect} Done at {forecast.clock(end_ns)}{late}.".lstrip())

    def with_remedies(finding: NightFinding) -> NightFinding:
        ways = tuple(helping(finding))
        offering = finding.offering((*ways, *finding.ways_out), forecast.choices)
        return offering if any(way.keeps_all_nodes_of(forecast.choices) for way in ways) else offering.advised()

    return list(map(with_remedies, findings))


def _risk(of: NodeRisk, kind: FindingKind) -> Risk:
    return of.stays_down if kind is FindingKind.NODE_STAYS_DOWN else of.another_fails


def _merged(
    cluster: Cluster, choices: MaintenanceChoices, risks: Sequence[NodeRisk], kind: FindingKind
) -> Iterator[NightFinding]:
    """Return one finding for all nodes with the same kind of consequence. It tells the worst case among them."""
    alike: defaultdict[str, list[NodeRisk]] = defaultdict(list)
    for one in risks:
        alike[_consequence(_risk(one, kind))].append(one)
    for subject, group in alike.items():
        worst = max(group, key=lambda one: len(_risk(one, kind).vms))
        risk = _risk(worst, kind)
        # The nodes of a batch are down together, so one sentence already names them.
        rest = [one.name for one in group if _risk(one, kind).text != risk.text]
        text = risk.text
        if rest:
            are_all = len(group) == len(choices.nodes) and len(rest) > 1
            which = f"the other {len(rest):,} nodes" if are_all else list_names(rest)
            is_same = risk.rating is Rating.IN_PROGRESS or not risk.has_quorum
            if kind is FindingKind.OTHER_NODE_FAILS:
                text += f" The risk is {'the same' if is_same else 'similar'} during the maintenance of {which}."
            else:
                text += f" The same applies to {which}." if is_same else f" The risk is similar for {which}."
        vms = tuple(sorted({vm for one in group for vm in _risk(one, kind).vms}))
        ways = tuple(_trying(cluster, choices, worst, kind))
        nodes = tuple(one.node for one in group)
        yield NightFinding(kind, risk.rating, text, ways, nodes, vms, subject=subject, advice=risk.advice)


def _consequence(risk: Risk) -> str:
    if not risk.has_quorum:
        return "quorum"
    if not risk.has_reserve:
        return "no reserve"
    return "volumes" if risk.has_offline_volumes else "vms" if risk.vms else risk.rating.name.lower()


def _trying(cluster: Cluster, choices: MaintenanceChoices, of: NodeRisk, kind: FindingKind) -> Iterator[WayOut]:
    """Return the choices with which the chart and a rehearsal show the failure."""
    if kind is FindingKind.NODE_STAYS_DOWN:
        effect = f"Shows the night in which {of.name} doesn't come back."
        yield WayOut("Try it", replace(choices, stays_down=(of.node,)), effect)
    elif (other := of.another_fails.other) is not None:
        effect = f"Shows the night in which {node_name(cluster, other)} fails when {of.name} has shut down."
        yield WayOut("Try it", replace(choices, also_fails=(of.node, other)), effect)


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
        label = f"Leave out {names[0] if len(names) == 1 else f'{len(names)} nodes'}"
        effect = f"{list_names(names)} {'isn' if len(names) == 1 else 'aren'}'t"
        without = replace(choices, nodes=rest, nodes_at_once=min(choices.nodes_at_once, len(rest)))
        yield WayOut(label, without, f"{effect} {'upgraded' if choices.is_upgrade else 'patched'}.")


def _is_removed(finding: NightFinding, before: Sequence[NodeRisk], after: Sequence[NodeRisk]) -> bool:
    """Return whether other choices are known to end a risk, without passing it on to other nodes."""

    def at_risk(risks: Sequence[NodeRisk]) -> set[NodeId]:
        return {one.node for one in risks if _risk(one, finding.kind).rating is not Rating.IN_PROGRESS}

    return at_risk(after) <= at_risk(before).difference(finding.nodes)
