"""The pages that select a server and its hardware."""

from __future__ import annotations

from typing import Protocol

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.nodes import Processor
from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.gui.add_node.draft import AddDraft, outside
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import choice, number, options, quantity, text, tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.quantity_field import SIZE
from hvgui.gui.kit.server_fields import virtualisation
from hvgui.gui.kit.server_labels import processor_titles, server_words
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.model.node_labels import node_state
from hvgui.requests.processors import MOST_SOCKETS

_AS_IT_IS = ""


class WhatToTell(Protocol):
    """What the pages need from their wizard."""

    @property
    def draft(self) -> AddDraft:
        """Return the draft with the choices of all pages."""

    def blocked(self) -> str:
        """Return why the draft isn't possible, or an empty string."""


class ServerPage(FormPage):
    """Selects an existing server or a new one."""

    def __init__(self, cluster: Cluster, told: WhatToTell) -> None:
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
            (self.is_known, Words(nobody), self.servers),
        )
        self.column.addStretch()

    def why_not(self) -> str:
        """Return why Next is disabled. Errors of a new server are shown on the page where they can be fixed."""
        return self._told.blocked() if self.is_known.value else ""

    def choose_known(self, node: NodeId) -> None:
        """Select an existing server."""
        self.is_known.value, self.servers.value = True, node

    def applied(self, draft: AddDraft) -> AddDraft:
        """Return the draft with this page's choices."""
        return replace(draft, known=self.servers.value if self.is_known.value else None)


class HardwarePage(FormPage):
    """Sets the name and hardware of a new server, like an existing node or from the list of processors."""

    def __init__(self, cluster: Cluster, told: WhatToTell) -> None:
        self._cluster, self._told = cluster, told
        server = told.draft.server
        nodes: dict[NodeId | None, str] = {node.id: node.name for node in cluster.nodes.values()}
        nodes = nodes or {None: tr("No node")}
        self.like = choice("same as", tr("Same &as"), server.like, nodes, sets="like")
        self.processor = choice("processor", tr("&Processor"), _AS_IT_IS, {_AS_IT_IS: ""}, sets="model")
        self.sockets = number("sockets", tr("&Sockets"), 1, (1, MOST_SOCKETS), sets="sockets")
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
                virtualisation(self.processor),
                tick("in domain", in_domain, True, sets="in_domain", shown=lambda: bool(cluster.domain)),
                tick("switched on", tr("Powered &on"), True, sets="has_power"),
                Words(self._meaning, name="server in words"),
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
        return server_words(logical, int(self.memory.value), slat=made.slat)
