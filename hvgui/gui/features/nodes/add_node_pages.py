"""The Add Node Wizard's pages for the server, its hardware and connections, and the requests that they produce."""

from __future__ import annotations

import re
from typing import Protocol

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.network import GIGABIT, NetworkRole
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.vms import LONGEST_COMPUTER_NAME
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.rules.quorum import members, model_of
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.gui.model.labels.nodes import node_state
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FormPage, in_columns, scrolled
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.server_hardware import processor_titles, server_text, speed_titles, virtualization_field
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.nodes.servers import MAX_SOCKETS, NewServer, ServerLink, ServerPath

_AS_IT_IS = ""

Cable = tuple[Field[bool], Field[float]]
"""Whether a connection exists, and its speed."""

_SAID_ONCE_MORE = frozenset({"no-domain", "no-virtualisation", "no-link"})
"""Warnings about a new server that adding the node repeats or turns into errors."""
_NUMBER = re.compile(r"(.*?)(\d+)")


class AddNodeWizardLink(Protocol):
    """What the pages need from their wizard."""

    @property
    def draft(self) -> AddNodeDraft:
        """Return the draft with the choices of all pages."""

    def blocked(self) -> str:
        """Return why the draft isn't possible, or an empty string."""


class ServerPage(FormPage):
    """Selects an existing server or a new one."""

    def __init__(self, cluster: Cluster, told: AddNodeWizardLink) -> None:
        waiting = outside(cluster)
        nobody = "" if waiting else tr("All servers of this lab are in the cluster.")
        servers: dict[NodeId | None, str] = {node.id: f"{node.name} ({node_state(node).lower()})" for node in waiting}
        kinds = (
            Choice(True, tr("A server of this &lab that isn't in the cluster"), reason=nobody),
            Choice(False, tr("A ne&w server")),
        )
        self.is_known = options("known server", "", bool(waiting), kinds)
        self.servers = choice(
            "servers",
            tr("Server"),
            told.draft.known,
            servers,
            spoken=tr("Servers that aren't in the cluster"),
            shown=lambda: self.is_known.value,
        )
        self._told = told
        super().__init__(
            tr("Select server"),
            tr("Select a server of this lab that isn't in the cluster, or create a new one."),
            "select server",
            (self.is_known, Explanation(nobody), self.servers),
        )
        self.column.addStretch()

    def why_not(self) -> str:
        """Return why Next is disabled. Errors of a new server are shown on the page where they can be fixed."""
        return self._told.blocked() if self.is_known.value else ""

    def choose_known(self, node: NodeId) -> None:
        """Select an existing server."""
        self.is_known.value, self.servers.value = True, node

    def applied(self, draft: AddNodeDraft) -> AddNodeDraft:
        """Return the draft with this page's choices."""
        return replace(draft, known=self.servers.value if self.is_known.value else None)


class HardwarePage(FormPage):
    """Sets the name and hardware of a new server, like an existing node or from the list of processors."""

    def __init__(self, cluster: Cluster, told: AddNodeWizardLink) -> None:
        self._cluster, self._told = cluster, told
        server = told.draft.server
        nodes: dict[NodeId | None, str] = {node.id: node.name for node in cluster.nodes.values()}
        nodes = nodes or {None: tr("No node")}
        self.like = choice("same as", tr("Same &as"), server.like, nodes, sets="like")
        self.processor = choice("processor", tr("&Processor"), _AS_IT_IS, {_AS_IT_IS: ""}, sets="model")
        self.sockets = number("sockets", tr("&Sockets"), 1, (1, MAX_SOCKETS), sets="sockets")
        self._proposed = 0
        self.memory = quantity("server memory", tr("&Memory"), server.memory_bytes, SIZE, sets="memory_bytes")
        in_domain = tr("Joined to the &domain {domain}", domain=cluster.domain)
        super().__init__(
            tr("Hardware"),
            tr(
                "The new server has the same hardware as an existing node unless you change it. Identical nodes make "
                "live migration easier."
            ),
            "hardware",
            (
                text("server name", tr("Nam&e"), server.name, sets="name"),
                *(self.like, self.processor, self.sockets, self.memory),
                virtualization_field(self.processor),
                check_box("in domain", in_domain, True, sets="in_domain", shown=lambda: bool(cluster.domain)),
                check_box("switched on", tr("Powered &on"), True, sets="has_power"),
                Explanation(self._meaning, name="server in words"),
            ),
        )
        self.column.addStretch()
        self.like.changed.connect(self._like_another)
        self.processor.changed.connect(self._another_model)
        self._like_another()

    def is_wanted(self) -> bool:
        """Shown only for a new server."""
        return self._told.draft.known is None

    def why_not(self) -> str:
        return self._told.blocked()

    @property
    def _template(self) -> Processor:
        node = self._cluster.nodes.get(self.like.value) if self.like.value is not None else None
        return Processor() if node is None else node.processor

    def _like_another(self) -> None:
        """Restore the hardware of the selected node."""
        if self.like.value is None:
            return
        node = self._cluster.nodes[self.like.value]
        as_it_is = Choice(_AS_IT_IS, tr("Same as {node}: {model}", node=node.name, model=node.processor.model))
        catalogue = (Choice(key, title) for key, title in processor_titles().items())
        with self.filling():
            self.processor.offer((as_it_is, *catalogue))
            self.processor.value, self.memory.value = _AS_IT_IS, node.memory_bytes
            self.sockets.value = self._proposed = node.processor.sockets
        self.refresh()

    def _another_model(self) -> None:
        if self.sockets.value != self._proposed:
            return  # The user has entered a number, which is kept.
        model = PROCESSOR_MODELS.get(self.processor.value)
        with self.filling():
            self.sockets.value = self._proposed = self._template.sockets if model is None else model.sockets
        self.refresh()

    def _meaning(self) -> str:
        """Describe the result."""
        model = PROCESSOR_MODELS.get(self.processor.value)
        made = self._template if model is None else model.processor()
        logical = self.sockets.value * made.cores_per_socket * made.threads_per_core
        return server_text(logical, int(self.memory.value), slat=made.slat)


class CablesPage(FormPage):
    """Selects connections and their speeds."""

    def __init__(self, cluster: Cluster, told: AddNodeWizardLink) -> None:
        self._told, server = told, told.draft.server
        links = {one.network: one.bytes_per_second for one in server.links or ()}
        paths = {one.san: one.bytes_per_second for one in server.paths or ()}
        self.networks: dict[NetworkId, Cable] = {
            one.id: _cable(f"link {one.id}", one.name, links.get(one.id), role_text(one.role))
            for one in cluster.networks.values()
        }
        self.sans: dict[SanId, Cable] = {
            one.id: _cable(
                f"path {one.id}",
                one.name,
                paths.get(one.id),
                tr("{rate} per path", rate=format_rate(one.bytes_per_second)),
                own_speed=tr("Same as the SAN"),
            )
            for one in cluster.sans.values()
        }
        rows = (
            (Explanation(tr("Networks"), role="section"),),
            *self.networks.values(),
            (Explanation(tr("Storage") if cluster.sans else "", role="section"),),
            *self.sans.values(),
        )
        super().__init__(
            tr("Links and paths"),
            tr(
                "Select the networks and storage systems to connect. The node needs at least one network that "
                "allows cluster communication. Without a storage path, it accesses shared volumes through their "
                "coordinator."
            ),
            "cables",
            (scrolled(in_columns(rows)),),
        )

    def is_wanted(self) -> bool:
        """Shown only for a new server."""
        return self._told.draft.known is None

    def why_not(self) -> str:
        return self._told.blocked()

    def applied_to(self, record: NewServer) -> NewServer:
        links = [ServerLink(one, speed.value) for one, (is_there, speed) in self.networks.items() if is_there.value]
        paths = [ServerPath(one, speed.value) for one, (is_there, speed) in self.sans.items() if is_there.value]
        return replace(record, links=tuple(links), paths=tuple(paths))


def _cable(name: str, title: str, speed: float | None, about: str, *, own_speed: str = "") -> Cable:
    """Return the fields for one connection. `speed` is None if there is none yet; `own_speed` is the text for the
    device's own speed."""
    wanted = speed if speed is not None else 0.0 if own_speed else GIGABIT
    speeds = ({0.0: own_speed} if own_speed else {}) | speed_titles(*({wanted} - {0.0}))
    is_there = check_box(name, escape_mnemonic(title), speed is not None)
    fast = choice(
        f"{name} speed",
        "",
        wanted,
        speeds,
        spoken=tr("Speed of {cable}", cable=title),
        hint=about,
        disabled_reason=lambda: "" if is_there.value else tr("This connection isn't selected."),
    )
    return is_there, fast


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
        brought = () if self.known is not None else (self.server,)
        return (*brought, *((AddNode(self.node(cluster)),) if self.adds else ()))


def outside(cluster: Cluster) -> tuple[Node, ...]:
    """Return the servers of the lab that aren't in the cluster."""
    return tuple(node for node in cluster.nodes.values() if not node.is_member)


def first_draft(cluster: Cluster) -> AddNodeDraft:
    """Start with a server that isn't in the cluster, or with a new one like the first node."""
    waiting = outside(cluster)
    return AddNodeDraft(waiting[0].id if waiting else None, like(cluster, NewServer(next_name(cluster))))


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
    return copy


def problems(draft: AddNodeDraft, cluster: Cluster) -> tuple[Problem, ...]:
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


def draft_summary(draft: AddNodeDraft, cluster: Cluster) -> list[str]:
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


def role_text(role: NetworkRole) -> str:
    """Return a network's role in a few words."""
    return {
        NetworkRole.CLUSTER_AND_CLIENT: tr("cluster and client"),
        NetworkRole.CLUSTER_ONLY: tr("cluster only"),
        NetworkRole.NONE: tr("not used by the cluster"),
    }[role]
