"""Statements on the nodes: their state, their load, and their votes."""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_for_state
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumModel, Tally
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement, stated
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, gap_remedy
from hvgui.cluster.rules.quorum import (
    has_lost_witness,
    model_of,
    shown_quorum_status,
    witness_node,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.verdicts.quorum_findings import witness_retry_advice

CpuShares = Mapping[NodeId, float]
"""How busy the processors of each node are, 0 to 1."""
WAIT_FOR_OPERATION = "Wait until the operation has finished."
_TAKES_NO_VMS = "It can't host additional VMs."


def cpu_shares_of(cluster: Cluster, sample: MetricsSample | None) -> CpuShares | None:
    """Return the processor use of the nodes in a sample, or None without one."""
    if sample is None:
        return None
    shares = sample.node_cpu_share
    return {node: float(shares[node]) for node in cluster.nodes if node < len(shares)}


@remembered_for_state
def usual_cpu_shares(cluster: Cluster) -> CpuShares:
    """Return what each node and its running VMs need on average, as a share of its logical processors."""
    return _usual_shares(cluster, cluster.nodes, cluster.vms.values())


def usual_cpu_share(cluster: Cluster, node: NodeId) -> float:
    """Return `usual_cpu_shares` of one node, without looking at the VMs of the others."""
    return _usual_shares(cluster, (node,), cluster.vms_owned_by(node))[node]


def _usual_shares(cluster: Cluster, nodes: Iterable[NodeId], vms: Iterable[VirtualMachine]) -> CpuShares:
    records = (cluster.nodes[node] for node in nodes)
    wanted = {node.id: node.own_load_processors if node.is_up else 0.0 for node in records}
    for vm in vms:
        if vm.assigned_bytes:
            wanted[vm.owner] += min(1.0, vm.load.cpu.usual) * vm.vcpus
    return {node: vcpus / max(1, cluster.logical_processors_of(node)) for node, vcpus in wanted.items()}


def node_statements(cluster: Cluster, node: Node, cpu_shares: CpuShares) -> Iterator[Statement]:
    """Return what is wrong with a node."""
    state = node_state_statement(cluster, node)
    if state is not None:
        yield state
    if not node.is_up:
        return
    watch = cluster.load_watch
    share = cpu_shares.get(node.id, 0.0)
    used_bytes = cluster.assigned_bytes_on(node.id)
    memory = memory_overload(node.name, used_bytes, node.memory_for_vms_bytes, watch.memory_limit)
    if memory is not None and not source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in:
        yield replace(memory, node=node.id)
    if share > watch.processors_limit:
        is_assumed = rests_on_stand_in(cluster, node, *CPU_USAGE)
        yield _processor_overload(node, share, watch.processors_limit, is_assumed=is_assumed)


def _processor_overload(node: Node, share: float, limit: float, *, is_assumed: bool) -> Statement:
    usage = f"{format_percent(min(1.0, share))}, above the limit of {format_percent(limit)}"
    return Statement(
        Aspect.PROCESSORS,
        Rating.WARNING,
        f"{node.name} is overloaded",
        f"{node.name} is overloaded: its CPU usage is {usage}.",
        marked(
            f"{node.name} will be overloaded: at the current load, its CPU usage will be about {usage}.", is_assumed
        ),
        subject=node.name,
        amount=share,
        node=node.id,
    )


def memory_overload(node: str, used_bytes: int, for_vms_bytes: int, limit: float) -> Statement | None:
    """Return a statement if the VMs on a node use more memory than its limit allows."""
    share = used_bytes / max(1, for_vms_bytes)
    if share <= limit:
        return None
    usage = f"{format_bytes(used_bytes)} of the {format_bytes(for_vms_bytes)} available to VMs"
    return Statement(
        Aspect.MEMORY,
        Rating.WARNING,
        f"{node} is low on memory",
        f"{node} is low on memory: its VMs use {usage}.",
        f"{node} will be low on memory: its VMs will use {usage}.",
        subject=node,
        amount=share,
    )


def node_state_statement(cluster: Cluster, node: Node) -> Statement | None:
    """Return the statement on a node that isn't simply up. One that was turned off to save power has none."""
    if node.is_up and node.drain is DrainState.IN_PROGRESS:
        left = sum(cluster.vms[vm].highly_available for vm in cluster.vms_on(node.id))
        predicate = f"is draining: {left:,} {plural(left, 'VM', 'VMs')} left"
        return _state_statement(node, Rating.IN_PROGRESS, predicate, "node-paused", _TAKES_NO_VMS, WAIT_FOR_OPERATION)
    if node.saves_power:
        return None
    if cluster.is_standalone and not node.is_up:
        return _stopped_host_statement(node)
    return _node_trouble(node)


def _stopped_host_statement(host: Node) -> Statement:
    consequence = "None of its VMs can run."
    if host.has_power:
        return _state_statement(host, Rating.WARNING, "isn't up yet", "node-not-up", consequence, WAIT_FOR_OPERATION)
    return _state_statement(host, Rating.BAD, "is down", "node-not-up", consequence, f"Power on {host.name}.")


def _node_trouble(node: Node) -> Statement | None:
    resume = f"Resume {node.name} when its maintenance is done."
    bring_back = f"Find out why, and bring {node.name} back."
    away = ("node-not-up", "The other nodes have to host its VMs.", bring_back)
    statement = None
    if node.quarantined_until_ns is not None and not node.is_up:
        statement = _state_statement(node, Rating.BAD, "is quarantined", *away)
    elif node.is_up and node.service is ServiceState.HUNG:
        remedy = "Restart the Cluster service or the node."
        predicate = "has a Cluster service that isn't responding"
        statement = _state_statement(node, Rating.BAD, predicate, "node-not-up", _TAKES_NO_VMS, remedy)
    elif node.is_up and node.blocks_cluster_traffic:
        statement = firewall_statement(node)
    elif node.is_up and node.drain is DrainState.FAILED:
        predicate = "is paused, and some VMs couldn't be moved"
        statement = _state_statement(node, Rating.BAD, predicate, "node-paused", _TAKES_NO_VMS, resume)
    elif node.state is NodeState.DOWN and not node.has_power:
        statement = _state_statement(node, Rating.BAD, "is down", *away[:2], f"Repair {node.name}, and power it on.")
    elif node.state is NodeState.PAUSED:
        statement = _state_statement(node, Rating.WARNING, "is paused", "node-paused", _TAKES_NO_VMS, resume)
    elif node.state is not NodeState.UP:
        statement = _state_statement(node, Rating.WARNING, f"is {label(node.state)}", *away)
    elif node.set_up_wrongly:
        statement = _state_statement(
            node, Rating.WARNING, "is misconfigured", "misconfigured", "", "Validate the cluster."
        )
    return statement


def firewall_statement(node: Node) -> Statement:
    """Return the statement on a node whose firewall is closed."""
    consequence = "It can't communicate with the other nodes over UDP 3343."
    remedy = "Enable the firewall rules of the group 'Failover Clusters'."
    predicate = "has a firewall that blocks cluster traffic"
    return _state_statement(node, Rating.BAD, predicate, "firewall-closed", consequence, remedy)


def _state_statement(node: Node, rating: Rating, predicate: str, code: str, consequence: str, remedy: str) -> Statement:
    statement = stated(
        Aspect.NODE_STATE, rating, f"{node.name} {predicate}", consequence, remedy, code, subject=node.name
    )
    return replace(statement, node=node.id)


def quorum_statement(cluster: Cluster) -> Statement:
    """Return how many votes the cluster has, and whether it can spare one."""
    status = shown_quorum_status(cluster)
    tally = status.tally
    votes = f"{tally.present} of {tally.votes} {plural(tally.votes, 'vote', 'votes')}"
    if status.forced:
        return Statement(
            Aspect.QUORUM,
            Rating.WARNING,
            f"Forced quorum: {votes}",
            f"The cluster runs with forced quorum: {votes}.",
            f"The cluster will run with forced quorum: {votes}.",
            subject=WHOLE_CLUSTER,
            code="quorum-forced",
            remedy=_remedy_for_missing_nodes(with_witness=model_of(cluster).has_witness),
        )
    if not status.active:
        return Statement(
            Aspect.QUORUM,
            Rating.BAD,
            f"No quorum: {votes}",
            "The cluster has stopped because it lost quorum.",
            "The cluster will stop because it loses quorum.",
            subject=WHOLE_CLUSTER,
            code="no-quorum",
            remedy=_remedy_for_missing_nodes(with_witness=model_of(cluster).has_witness),
        )
    if gaps := doubts(cluster, Question.QUORUM):
        sentence = f"The votes aren't known: {gap_clause(cluster, gaps[0])}. {gap_remedy(cluster, gaps[0])}"
        return Statement(
            Aspect.QUORUM, Rating.UNKNOWN, "Quorum is unknown", sentence, forecast="", subject=WHOLE_CLUSTER
        )
    return _statement_on_votes(cluster, tally, votes)


def _remedy_for_missing_nodes(*, with_witness: bool) -> str:
    return "Bring the missing nodes and the witness back." if with_witness else "Bring the missing nodes back."


def _remedy_for_spare_vote(cluster: Cluster) -> str:
    """Return what gives a running cluster a vote to spare: first what is missing, and then what it never had."""
    nodes = cluster.member_nodes
    if model_of(cluster) is QuorumModel.DISK_ONLY:
        return "Select a quorum model in which the nodes vote."
    if not all(node.is_up for node in nodes):
        return _remedy_for_missing_nodes(with_witness=has_lost_witness(cluster))
    if has_lost_witness(cluster):
        return "Bring the witness back."
    return witness_retry_advice(cluster) or _remedy_for_too_few_voters(cluster)


def _remedy_for_too_few_voters(cluster: Cluster) -> str:
    """Return what gives a vote to spare to a cluster in which nothing is missing."""
    nodes = cluster.member_nodes
    if len(nodes) == 1:
        return "Add a node."
    if len(nodes) == 2 and not model_of(cluster).has_witness:
        return "Configure a witness."
    return "Give every node a vote."


def _statement_on_votes(cluster: Cluster, tally: Tally, votes: str) -> Statement:
    if tally.spare <= 0:
        # It's only critical if the cluster was built like this. Absent nodes have their own statements.
        are_all_nodes_up = all(node.takes_vms or node.saves_power for node in cluster.member_nodes)
        is_critical = are_all_nodes_up and model_of(cluster) is not QuorumModel.DISK_ONLY
        return Statement(
            Aspect.QUORUM,
            Rating.BAD if is_critical else Rating.WARNING,
            f"{votes}, none to spare",
            f"The cluster has {votes}, and stops if one more is lost.",
            f"The cluster will have {votes}, and will stop if one more is lost.",
            subject=WHOLE_CLUSTER,
            code="no-spare-vote",
            remedy=_remedy_for_spare_vote(cluster),
        )
    if (host := witness_node(cluster)) is not None and not SpareCapacity(cluster).keeps_quorum((host.id,)):
        loss = f"if {host.name} fails, because the witness is lost with it"
        sentence = f"The cluster has {votes}, but stops {loss}."
        forecast = f"The cluster will stop {loss}."
        return Statement(
            Aspect.QUORUM,
            Rating.WARNING,
            f"{votes}, two on {host.name}",
            sentence,
            forecast,
            subject=WHOLE_CLUSTER,
            node=host.id,
        )
    if has_lost_witness(cluster):
        sentence = f"The cluster has {tally}, but its witness is unavailable."
        return Statement(
            Aspect.QUORUM,
            Rating.WARNING,
            f"{votes}, no witness",
            sentence,
            "The witness will be unavailable.",
            subject=WHOLE_CLUSTER,
        )
    rating = Rating.GOOD if tally.present == tally.votes else Rating.WARNING
    return Statement(Aspect.QUORUM, rating, votes, f"The cluster has {tally}.", forecast="", subject=WHOLE_CLUSTER)
