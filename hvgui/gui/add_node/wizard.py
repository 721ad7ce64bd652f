"""The Add Node Wizard of Failover Cluster Manager, which can also create the server first."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.gui.add_node import draft as drafts
from hvgui.gui.add_node.cables_page import CablesPage
from hvgui.gui.add_node.draft import AddDraft
from hvgui.gui.add_node.ending_pages import JoinValidationPage, OfferPage, ProgressPage
from hvgui.gui.add_node.server_pages import HardwarePage, ServerPage
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.confirmation_page import ConfirmationPage, Decided
from hvgui.gui.kit.fields import sentence
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.validation_page import Prepared
from hvgui.gui.kit.wizard_frame import Wizard
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import node_ref
from hvgui.lab.validation.running import Plan
from hvgui.requests.node_service import AddNode
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request


class AddNodeWizard(Wizard):
    """Opens beside the window, which can still be used. Closes with the lab."""

    def __init__(self, context: CommandContext, known: NodeId | None = None) -> None:
        super().__init__(tr("Add Node to {cluster}", cluster=context.cluster.name), "add node wizard", context.parent)
        self._context = context
        cluster = context.cluster
        self.draft: AddDraft = drafts.first_draft(cluster)
        self._unread = ""
        self.servers = ServerPage(cluster, self)
        self.hardware, self.cables = HardwarePage(cluster, self), CablesPage(cluster, self)
        self.offer = OfferPage(self)
        self.validation = JoinValidationPage(self._prepared, self.offer)
        self.confirmation = ConfirmationPage(
            (tr("Confirmation"), tr("The following changes will be made."), tr("&Add")), self._summary, self.blocked
        )
        self.progress = ProgressPage(context, self._asked)
        if known is not None:
            self.servers.choose_known(known)
        for page in (self.servers, self.hardware, self.cables):
            page.changed.connect(self._follow)
        self._follow()
        self.accepted.connect(self._show_node)
        self.resize(880, 580)
        endings: tuple[Page, ...] = (self.offer, self.validation, self.confirmation, self.progress)
        self.begin((self.servers, self.hardware, self.cables, *endings))

    def blocked(self) -> str:
        """Return why the draft isn't possible, or an empty string."""
        if self._unread or self._context.past_reason:
            return self._unread or self._context.past_reason
        found = blockers(drafts.problems(self.draft, self._context.cluster))
        return str(found[0]) if found else ""

    def _follow(self) -> None:
        """Update the draft from all pages."""
        draft, self._unread = self.servers.applied(self.draft), ""
        if draft.known is None:
            try:
                draft = replace(draft, server=self.cables.applied_to(self.hardware.applied_to(draft.server)))
            except ValueError as error:
                self._unread = sentence(error)
        self.draft = draft
        if self.has_begun:
            self.recheck()

    def _prepared(self) -> Prepared:
        """Return a copy of the cluster with the server as a node. Its report isn't stored as the lab's own."""
        draft, cluster = self.draft, self._context.cluster
        joined: Cluster = drafts.joined(draft, cluster)
        time_ns = self._context.bridge.time_ns if self._context.bridge is not None else 0
        return lambda: joined, Plan(lab_time_ns=time_ns), None

    def _summary(self) -> Decided:
        draft, cluster = self.draft, self._context.cluster
        if self.blocked():
            return Decided()
        after = drafts.brought_in(draft, cluster)
        # A server that doesn't exist yet has no name in the current cluster.
        worlds = ((one, after if isinstance(one, AddNode) else cluster) for one in draft.requests(cluster))
        return Decided(
            tuple(drafts.said(draft, cluster)),
            drafts.warnings(drafts.problems(draft, cluster)),
            tuple(one.powershell(world) for one, world in worlds),
        )

    def _asked(self) -> tuple[NodeId, str, tuple[Request, ...]]:
        """Return the server's number, name and requests."""
        draft, cluster = self.draft, self._context.cluster
        node = draft.node(cluster)
        return node, drafts.brought_in(draft, cluster).nodes[node].name, draft.requests(cluster)

    def recheck(self) -> None:
        """Update the buttons. Requests that were sent aren't canceled here."""
        super().recheck()
        self.cancel.setVisible(self.page is not self.progress)

    def _show_node(self) -> None:
        node, cluster_view = self.progress.node, self._context.cluster_view
        if node is not None and cluster_view is not None and node in self._context.cluster.nodes:
            # The tree may be a few moments behind the cluster.
            cluster_view.flush()
            self._context.window.reveal(node_ref(node))
