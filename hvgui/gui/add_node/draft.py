"""The choices made in the Add Node wizard, the requests that they lead to, and their effect."""

from __future__ import annotations

import re

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.guest_identity import LONGEST_COMPUTER_NAME
from hvgui.cluster.ids import NodeId
from hvgui.cluster.labels import label
from hvgui.cluster.membership import members, model_of
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.nodes import Node, NodeState, ServiceState
from hvgui.cluster.units import format_bytes, format_link_speed, format_rate
from hvgui.gui.look.translate import tr
from hvgui.requests.new_server import NewServer
from hvgui.requests.node_service import AddNode
from hvgui.requests.problems import Problem, Severity, blockers
from hvgui.requests.request import Request

_SAID_ONCE_MORE = frozenset({"no-domain", "no-virtualisation", "no-link"})
"""Warnings about a new server that adding the node repeats or turns into errors."""
_NUMBER = re.compile(r"(.*?)(\d+)")


class AddDraft(msgspec.Struct, frozen=True):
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
        brought = () if self.known is not None else (self.server,)
        return (*brought, *((AddNode(self.node(cluster)),) if self.adds else ()))


def outside(cluster: Cluster) -> tuple[Node, ...]:
    """Return the servers of the lab that aren't in the cluster."""
    return tuple(node for node in cluster.nodes.values() if not node.is_member)


def first_draft(cluster: Cluster) -> AddDraft:
    """Start with a server that isn't in the cluster, or with a new one like the first node."""
    waiting = outside(cluster)
    return AddDraft(waiting[0].id if waiting else None, like(cluster, NewServer(next_name(cluster))))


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
    found = [one for node in cluster.nodes.values() if (one := _NUMBER.fullmatch(node.name)) is not None]
    stem, digits = max(((one[1], one[2]) for one in found), key=lambda pair: int(pair[1]), default=("NODE", "0"))
    for number in range(int(digits) + 1, int(digits) + 1000):
        name = f"{stem}{number:0{len(digits)}d}"
        if name.lower() not in taken and len(name) <= LONGEST_COMPUTER_NAME:
            return name
    return ""


def brought_in(draft: AddDraft, cluster: Cluster) -> Cluster:
    """Return the cluster with the server added to the lab, but not joined."""
    copy = cluster.fork()
    if draft.known is None:
        for record in draft.server.records(cluster):
            copy.put(record)
    return copy


def joined(draft: AddDraft, cluster: Cluster) -> Cluster:
    """Return a copy of the cluster in which the server is a node, for validation."""
    copy = brought_in(draft, cluster)
    node = copy.nodes[draft.node(cluster)]
    copy.put(replace(node, is_member=True, has_vote=True, state=NodeState.UP, service=ServiceState.RUNNING))
    return copy


def problems(draft: AddDraft, cluster: Cluster) -> tuple[Problem, ...]:
    """Return the errors and warnings without duplicates."""
    if draft.known is not None:
        return AddNode(draft.known).check(cluster)
    found = draft.server.check(cluster)
    if blockers(found) or not draft.adds:
        return found
    adding = AddNode(draft.node(cluster)).check(brought_in(draft, cluster))
    return (*adding, *(one for one in found if one.code not in _SAID_ONCE_MORE or not adding))


def warnings(found: tuple[Problem, ...]) -> tuple[str, ...]:
    """Return the warnings as sentences."""
    return tuple(dict.fromkeys(str(one) for one in found if one.severity is Severity.WARNING))


def said(draft: AddDraft, cluster: Cluster) -> list[str]:
    """Describe the result, one line per topic."""
    after = brought_in(draft, cluster)
    node = after.nodes[draft.node(cluster)]
    lines = [_hardware(node, is_new=draft.known is None), *_cables(after, node.id)]
    if node.domain:
        lines.append(tr("It is joined to the domain {domain}.", domain=node.domain))
    if not draft.adds:
        lines.append(tr("It is powered off. Power it on before you add it to the cluster."))
        return lines
    number, most = len(members(cluster)) + 1, cluster.profile.limits.nodes
    lines.append(
        tr(
            "{cluster} will have {number} nodes. Windows Server {profile} supports up to {most}.",
            cluster=cluster.name,
            number=number,
            profile=cluster.profile.name,
            most=most,
        )
    )
    before, then = model_of(cluster), model_of(joined(draft, cluster))
    if before is not then:
        lines.append(tr("The quorum model will change to {model}.", model=label(then)))
    return lines


def _hardware(node: Node, *, is_new: bool) -> str:
    words = {
        "name": node.name,
        "sockets": node.processor.sockets,
        "model": node.processor.model,
        "logical": node.processor.logical,
        "memory": format_bytes(node.memory_bytes),
    }
    if is_new:
        return tr("New server {name}: {sockets} × {model} ({logical} logical processors), {memory}.", **words)
    return tr("Server {name}: {sockets} × {model} ({logical} logical processors), {memory}.", **words)


def _cables(after: Cluster, node: NodeId) -> list[str]:
    links = [
        f"{after.networks[key[1]].name} ({format_link_speed(link.bytes_per_second)})"
        for key, link in sorted(after.links.items())
        if key[0] == node
    ]
    paths = []
    for san in after.sans.values():
        path = after.paths.get((node, san.id))
        if path is None or path.up:
            speed = san.bytes_per_second if path is None else path.bytes_per_second
            paths.append(f"{san.name} ({format_rate(speed)})")
    lines = (
        [tr("Networks: {networks}.", networks=", ".join(links))]
        if links
        else [tr("It isn't connected to any network.")]
    )
    if after.sans:
        lines.append(
            tr("Storage systems: {sans}.", sans=", ".join(paths))
            if paths
            else tr("It isn't connected to any storage system.")
        )
    return lines


def role_words(role: NetworkRole) -> str:
    """Return a network's role in a few words."""
    return {
        NetworkRole.CLUSTER_AND_CLIENT: tr("cluster and client"),
        NetworkRole.CLUSTER_ONLY: tr("cluster only"),
        NetworkRole.NONE: tr("not used by the cluster"),
    }[role]
