"""The server that Add node is about: its requests, its problems, and what adding it does."""

import re

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.storage_pool import MAX_POOL_NODES
from hvgui.cluster.records.vms import LONGEST_COMPUTER_NAME
from hvgui.cluster.rules.quorum import members, model_of
from hvgui.cluster.rules.storage.pool_capacity import drives_of_new_node
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.gui.model.objects import Kind, san_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.nodes.servers import NewServer

_REPEATED_CODES = frozenset({"no-domain", "no-virtualisation", "no-link"})
"""Warnings about a new server that adding the node repeats or turns into errors."""
_NUMBER = re.compile(r"(.*?)(\d+)")


class AddNodeDraft(msgspec.Struct, frozen=True):
    """An existing server of the lab, or a new one."""

    known: NodeId | None = None
    """The existing server, or None for a new one."""
    server: NewServer = NewServer("")

    @property
    def adds(self) -> bool:
        """Whether the server joins the cluster immediately. A server that is off is only created."""
        return self.known is not None or self.server.has_power

    def node(self, cluster: Cluster) -> NodeId:
        """Return the number that the server has or will have."""
        return self.server.id_in(cluster) if self.known is None else self.known

    def requests(self, cluster: Cluster) -> tuple[Request, ...]:
        """Return the requests in their order."""
        requests: list[Request] = []
        if self.known is None:
            requests.append(self.server)
        if self.adds:
            requests.append(AddNode(self.node(cluster)))
        return tuple(requests)


def outside(cluster: Cluster) -> tuple[Node, ...]:
    """Return the servers of the lab that aren't in the cluster."""
    return tuple(node for node in cluster.nodes.values() if not node.is_member)


def first_draft(cluster: Cluster) -> AddNodeDraft:
    """Start with a server that isn't in the cluster, or with a new one like the first node."""
    waiting = outside(cluster)
    known = waiting[0].id if waiting else None
    return AddNodeDraft(known, like(cluster, NewServer(next_name(cluster))))


def like(cluster: Cluster, server: NewServer) -> NewServer:
    """Return the server with unset values filled in from the node that it is modeled on."""
    template = server.template(cluster)
    return replace(
        server,
        like=None if template is None else template.id,
        memory_bytes=server.server(cluster).memory_bytes,
        links=server.all_links(cluster),
        paths=server.all_paths(cluster),
    )


def next_name(cluster: Cluster) -> str:
    """Return the next name in the nodes' sequence: NODE3 after NODE1 and NODE2."""
    taken = {node.name.lower() for node in cluster.nodes.values()} | {cluster.name.lower()}
    matches = filter(None, (_NUMBER.fullmatch(node.name) for node in cluster.nodes.values()))
    numbered = [(match[1], match[2]) for match in matches]
    stem, digits = max(numbered, key=lambda pair: int(pair[1]), default=("NODE", "0"))
    for suffix in range(int(digits) + 1, int(digits) + 1000):
        name = f"{stem}{suffix:0{len(digits)}d}"
        if name.lower() not in taken and len(name) <= LONGEST_COMPUTER_NAME:
            return name
    return ""


def brought_in(draft: AddNodeDraft, cluster: Cluster) -> Cluster:
    """Return the cluster with the server added to the lab, but not joined."""
    copy = cluster.fork()
    if draft.known is None:
        for record in draft.server.records(cluster):
            copy.put(record)
    return copy


def joined(draft: AddNodeDraft, cluster: Cluster) -> Cluster:
    """Return a copy of the cluster in which the server is a node, for validation."""
    copy = brought_in(draft, cluster)
    node = copy.nodes[draft.node(cluster)]
    copy.put(replace(node, is_member=True, has_vote=True, state=NodeState.UP, service=ServiceState.RUNNING))
    pool = copy.pool
    if pool.exists and node.id not in pool.nodes:
        copy.put(replace(pool, drives=(*pool.drives, *drives_of_new_node(pool, node.id))))
    return copy


def problems(draft: AddNodeDraft, cluster: Cluster) -> tuple[Problem, ...]:
    """Return the errors and warnings without duplicates."""
    if draft.known is not None:
        return AddNode(draft.known).check(cluster)
    server_problems = draft.server.check(cluster)
    if blockers(server_problems) or not draft.adds:
        return server_problems
    adding = AddNode(draft.node(cluster)).check(brought_in(draft, cluster))
    return (*adding, *(problem for problem in server_problems if problem.code not in _REPEATED_CODES or not adding))


def outcome(draft: AddNodeDraft, cluster: Cluster) -> str:
    """Return the result in one sentence."""
    name = brought_in(draft, cluster).nodes[draft.node(cluster)].name
    if not draft.adds:
        return tr("{name} will be created, and can be added to the cluster after you power it on.", name=name)
    words = "{name} will join {cluster}, which then has {number} nodes."
    return tr(words, name=name, cluster=cluster.name, number=len(members(cluster)) + 1)


def consequences(draft: AddNodeDraft, cluster: Cluster) -> list[str]:
    """Return what else changes in the cluster, and its limit."""
    if not draft.adds:
        return []
    lines = []
    most = cluster.profile.limits.nodes
    if cluster.pool.exists:
        lines.append(tr("Its drives join the pool, and it gets its share of the data by a rebalance."))
    before = model_of(cluster)
    then = model_of(joined(draft, cluster))
    if before is not then:
        lines.append(tr("The quorum model will change to {model}.", model=label(then)))
    if cluster.pool.exists:
        return [*lines, tr("Storage Spaces Direct supports up to {most} nodes.", most=min(most, MAX_POOL_NODES))]
    return [
        *lines,
        tr("Windows Server {release} supports up to {most} nodes.", release=cluster.profile.title, most=most),
    ]


def server_lines(draft: AddNodeDraft, cluster: Cluster) -> list[str]:
    """Describe the server, one line per topic."""
    after = brought_in(draft, cluster)
    node = after.nodes[draft.node(cluster)]
    lines = [_hardware(node, is_new=draft.known is None), *_cables(after, node.id)]
    if node.domain:
        lines.append(tr("It is joined to the domain {domain}.", domain=node.domain))
    return lines


def _hardware(node: Node, *, is_new: bool) -> str:
    values = {
        "name": node.name,
        "sockets": node.processor.sockets,
        "model": node.processor.model,
        "logical": node.processor.logical,
        "memory": format_bytes(node.memory_bytes),
    }
    if is_new:
        return tr("New server {name}: {sockets} × {model} ({logical} logical processors), {memory}.", **values)
    return tr("Server {name}: {sockets} × {model} ({logical} logical processors), {memory}.", **values)


def _cables(after: Cluster, node: NodeId) -> list[str]:
    links = [
        f"{after.networks[key[1]].name} ({format_link_speed(link.bytes_per_second)})"
        for key, link in sorted(after.links.items())
        if key[0] == node
    ]
    paths = []
    sans = [san for san in after.sans.values() if san_ref(after, san.id).kind is not Kind.POOL]
    for san in sans:
        path = after.paths.get((node, san.id))
        if path is None or path.up:
            speed = san.bytes_per_second if path is None else path.bytes_per_second
            paths.append(f"{san.name} ({format_rate(speed)})")
    lines = [tr("It isn't connected to any network.")]
    if links:
        lines = [tr("Networks: {networks}.", networks=", ".join(links))]
    if paths:
        lines.append(tr("Storage systems: {sans}.", sans=", ".join(paths)))
    elif sans:
        lines.append(tr("It isn't connected to any storage system."))
    return lines


def role_text(role: NetworkRole) -> str:
    """Return a network's role in a few words."""
    return {
        NetworkRole.CLUSTER_AND_CLIENT: tr("cluster and client"),
        NetworkRole.CLUSTER_ONLY: tr("cluster only"),
        NetworkRole.NONE: tr("not used by the cluster"),
    }[role]
