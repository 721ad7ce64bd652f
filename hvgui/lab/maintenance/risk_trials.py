"""Simulates the two risks of a node's restart: it doesn't come back, or another node fails while it's down.

Both begin with a `moment`, which is the world just after the node has shut down, and work on copies of it.
"""

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.maintenance_plan import (
    Risk,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    Failure,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.quorum import quorum_status, quorum_status_among
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import in_seconds
from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.lab.failures.trial import is_down
from hvgui.lab.maintenance.night import (
    AFTERMATH_NS,
    QuietSink,
    advance_to_end_of_plan,
    advance_until,
)
from hvgui.lab.what_if.trial import Pause, run_trial
from hvgui.requests.checks.storage.pool_checks import offline_cause, volume_names
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, SpareCapacity, offline_then
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failures import FailureVerdicts, worst_of

MAX_TRIALS = 3
"""How many other nodes are crashed for one restart, if their capacity alone doesn't give the answer."""
_NO_QUORUM = "the cluster loses quorum, and all clustered VMs stop"

# A node doesn't come back


def risk_if_it_stays_down(moment: World, node: NodeId, running: Sequence[VmId], pause: Pause) -> Risk:
    """Return what happens if a node that has shut down doesn't come back. `running`: the VMs that ran at the start."""
    world = _without_return(moment, (node,))
    sink = QuietSink()
    advance_to_end_of_plan(world, sink, pause)
    cluster = world.cluster
    stops_ns = world.now_ns
    # The other nodes of its batch are resumed then, and start the VMs that were stopped for them.
    advance_until(world, stops_ns + AFTERMATH_NS, sink, pause, lambda: run.is_quiet(world, with_repairs=False))
    down = tuple(vm for vm in running if vm in cluster.vms and is_down(world, cluster.vms[vm]))
    offline = offline_then(cluster, ())
    has_quorum = bool(quorum_status(cluster).active)
    volumes = volume_names(cluster, offline) if offline else ""
    has_reserve = True
    if not has_quorum:
        consequence = "The cluster has lost quorum, and all clustered VMs are stopped."
    elif offline:
        verb = plural(len(offline), "is", "are")
        consequence = f"{volumes} {verb} offline{_and_stopped(len(down), 'stopped')}."
    elif down:
        verb = plural(len(down), "stays", "stay")
        consequence = f"{vm_names(cluster, down)} {verb} off until it's back."
    else:
        verdicts = FailureVerdicts(cluster, with_prices=False).of_each_node
        has_reserve = worst_of(verdicts).value is not VerdictValue.NO
        consequence = "All VMs keep running" if running else "No VM is affected"
        consequence += "." if has_reserve else ", but the cluster can't lose another node."
    waited = format_minutes(in_seconds(stops_ns - moment.now_ns))
    when = cluster.calendar.night_time(stops_ns, cluster.maintenance.began_ns)
    name = node_name(cluster, node)
    text = f"If {name} doesn't come back, maintenance waits {waited} and stops at {when}. {consequence}"
    rating = Rating.WARNING if down or offline or not has_quorum else Rating.IN_PROGRESS
    advice = _redundancy_advice(cluster, offline, (), has_quorum=has_quorum)
    if down and not advice:
        them = plural(len(down), "it", "them")
        advice = f"To prevent it, remove what keeps {them} from moving."
    return Risk(
        text, rating, down, has_quorum, bool(offline), stops_ns=stops_ns, advice=advice, has_reserve=has_reserve
    )


# Another node fails


class _Suspect(msgspec.Struct, frozen=True, order=True):
    """Another node, with what its failure is expected to do. The worst one is the greatest."""

    loses_quorum: bool
    offline_volumes: int
    is_too_much: bool
    is_unknown: bool
    assigned_bytes: int
    node: NodeId


def risk_if_another_fails(moment: World, down: tuple[NodeId, ...], pause: Pause) -> Risk:
    """Return what happens if another node fails while some are down.

    The node whose failure is expected to be worst is crashed first, and further ones as long as there is doubt.
    """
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
            return _risk_of_harm(cluster, outcome, meanwhile, is_example=is_example)
        outcomes.append(outcome)
    return _risk_if_sustained(cluster, moment.now_ns, outcomes, meanwhile, untried=len(doubtful[MAX_TRIALS:]))


def _suspects(cluster: Cluster) -> list[_Suspect]:
    """Return the nodes that are up, the one whose failure is expected to be worst first."""
    verdicts = FailureVerdicts(cluster)
    suspects = []
    up = verdicts.up
    max_effort = MAX_PLACED
    for node in up:
        loss = verdicts.loss_of(Failure((node,)), max_effort)
        answer = loss.answer
        max_effort -= loss.effort
        stops = answer == "no" and not quorum_status_among(cluster, (other for other in up if other != node)).active
        offline = len(offline_then(cluster, (node,))) if answer == "no" else 0
        size_bytes = cluster.assigned_bytes_on(node)
        suspects.append(_Suspect(stops, offline, answer == "no", answer == "unknown", size_bytes, node))
    return sorted(suspects, reverse=True)


def _risk_of_harm(cluster: Cluster, outcome: WhatIfOutcome, meanwhile: str, *, is_example: bool) -> Risk:
    """Return the risk of a trial that ended badly. `is_example`: the failure of other nodes would do harm too."""
    other = outcome.case.nodes[0]
    offline = outcome.offline_volumes
    down = tuple(fate.vm for fate in outcome.clustered_down)
    vms = down or tuple(fate.vm for fate in outcome.cut_off)
    if not outcome.has_quorum:
        consequence = _NO_QUORUM
    elif offline:
        verb = plural(len(offline), "goes", "go")
        consequence = f"{volume_names(cluster, offline)} {verb} offline"
        consequence += _and_stopped(len(down), "unavailable")
    elif down:
        consequence = f"its VMs stop, and {vm_names(cluster, down)} can't restart until a node is back"
    else:
        consequence = f"clients can't reach {vm_names(cluster, vms)}"
    which = node_name(cluster, other)
    if is_example:
        which = f"another node such as {which}"
    text = f"If {which} fails {meanwhile}, {consequence}."
    advice = _redundancy_advice(cluster, offline, (other,), has_quorum=outcome.has_quorum)
    advice = advice or _room_advice(cluster, other, down)
    return Risk(text, Rating.WARNING, vms, outcome.has_quorum, bool(offline), other, advice=advice)


def _risk_if_sustained(
    cluster: Cluster, time_ns: int, outcomes: Sequence[WhatIfOutcome], meanwhile: str, untried: int
) -> Risk:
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


# Parts of both


def _without_return(moment: World, nodes: tuple[NodeId, ...]) -> World:
    """Return a copy of the world in which these nodes don't come back from their restart."""
    world = moment.fork()
    world.cluster.put(replace(world.cluster.maintenance, stays_down=nodes))
    return world


def _redundancy_advice(
    cluster: Cluster, offline: Sequence[LunId], failing: Sequence[NodeId], *, has_quorum: bool
) -> str:
    """Return the advice for a loss of quorum or of volumes, when more nodes are `failing`. Empty: neither is lost."""
    if not has_quorum:
        # Without dynamic quorum, one of three nodes and a witness have only half of the votes.
        least = 3 if cluster.profile.features.dynamic_quorum else 4
        is_large_enough = len(cluster.member_nodes) >= least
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


def _and_stopped(count: int, word: str) -> str:
    if count:
        vms_are = plural(count, "one VM is", f"{count:,} VMs are")
        return f", and {vms_are} {word}"
    return ""
