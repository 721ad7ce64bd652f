"""The last pages of the wizard: validation, confirmation and progress."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtWidgets import QHeaderView, QTreeWidgetItem

from hvgui.cluster.ids import NodeId
from hvgui.cluster.nodes import Node, NodeState
from hvgui.gui.add_node.server_pages import WhatToTell
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import options
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.validation_page import Prepared, ValidationProgressPage
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.icons import icon
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import Refusal, Submission
from hvgui.gui.model.node_labels import node_look, node_state
from hvgui.requests.node_service import AddNode
from hvgui.requests.request import Request


class OfferPage(FormPage):
    """Offers to validate the configuration first, as Failover Cluster Manager does."""

    def __init__(self, told: WhatToTell) -> None:
        ways = (
            Choice(True, tr("&Yes, run the validation tests with this server")),
            Choice(False, tr("N&o, add the server without validation")),
        )
        self._told, self.validates = told, options("validate first", "", True, ways)
        super().__init__(
            tr("Validation"),
            tr(
                "Do you want to validate the configuration before the node is added? The tests use a copy of the "
                "cluster."
            ),
            "offer validation",
            (self.validates,),
        )
        self.column.addStretch()

    def is_wanted(self) -> bool:
        """Skipped for a server that isn't added to the cluster yet."""
        return self._told.draft.adds


class JoinValidationPage(ValidationProgressPage):
    """Shows failed tests, but doesn't prevent adding the node: they may be about other nodes."""

    def __init__(self, prepare: Callable[[], Prepared], offer: OfferPage) -> None:
        super().__init__(prepare, goes_on=False)
        self.setObjectName("validate with node")
        self._offer = offer

    def is_wanted(self) -> bool:
        return self._offer.is_wanted() and self._offer.validates.value

    def ended_in_words(self) -> str:
        return " ".join((super().ended_in_words(), *map(str, self.failures[:1])))


class ProgressPage(Page):
    """Sends the requests one after the other, and shows the progress until the server is a node."""

    def __init__(self, context: CommandContext, asked: Callable[[], tuple[NodeId, str, tuple[Request, ...]]]) -> None:
        super().__init__(tr("Adding node"), tr("You can close this wizard. The operation continues."), "adding")
        self._context, self._asked = context, asked
        self.next_text, self.may_go_back = tr("&Finish"), False
        self.node: NodeId | None = None
        self._name = ""
        self._waiting: list[Request] = []
        self._rows: dict[Request, QTreeWidgetItem] = {}
        self._is_refused = self._has_come = False
        self.words = WrappedLabel(parent=self, name="how far")
        self.tree = listing("steps", tr("Steps"), (tr("Step"), tr("Status")), self)
        self.tree.setWordWrap(True)
        self.tree.header().setStretchLastSection(True)
        self.tree.header().setSectionResizeMode(0, QHeaderView.ResizeMode.ResizeToContents)
        self._undo_step = object()
        self.column.addWidget(self.words)
        self.column.addWidget(self.tree, 1)

    def entered(self) -> None:
        bridge, cluster_view = self._context.bridge, self._context.cluster_view
        if bridge is None or cluster_view is None or self.node is not None:
            return
        self.node, self._name, requests = self._asked()
        bridge.request_accepted.connect(self._accepted)
        bridge.request_refused.connect(self._refused)
        cluster_view.refreshed.connect(self.follow)
        for request in requests:
            row = QTreeWidgetItem(self.tree, [self._title(request), tr("Pending")])
            row.setIcon(0, icon("hourglass", "muted"))
            self._rows[request] = row
        self._waiting = list(requests)
        self._send_next()
        self.follow()

    def rest(self) -> None:
        """Send any requests that haven't been sent yet."""
        while self._waiting and not self._is_refused:
            self._send_next()

    def _title(self, request: Request) -> str:
        """Return a request's title. A new server isn't in the cluster yet, so its name comes from the draft."""
        if isinstance(request, AddNode):
            return tr("Add {node} to {cluster}", node=self._name, cluster=self._context.cluster.name)
        return request.title(self._context.cluster)

    def _send_next(self) -> None:
        if self._waiting:
            request = self._waiting.pop(0)
            self._rows[request].setText(1, tr("Requested"))
            if self._context.bridge is not None:
                self._context.bridge.submit_all((request,), starts_clock=True, undo_step=self._undo_step)

    def _accepted(self, submission: Submission) -> None:
        row = self._rows.get(submission.request)
        if row is not None:
            row.setText(1, tr("Done"))
            row.setIcon(0, icon("circle-check", "good"))
            self.follow()

    def _refused(self, refusal: Refusal) -> None:
        row = self._rows.get(refusal.submission.request)
        if row is not None:
            self._is_refused = True
            row.setText(1, " ".join(refusal.sentences))
            row.setToolTip(1, " ".join(refusal.sentences))
            row.setIcon(0, icon("circle-x", "bad"))
            self.follow()

    def follow(self, _refresh: object = None) -> None:
        """Update the server's progress, and add it once it exists."""
        if not self._context.has_lab or self.node is None:
            return
        node = self._context.cluster.nodes.get(self.node)
        if self._is_refused:
            self._say(tr("Failed"), "bad")
        elif node is None:
            gone = tr("{node} is no longer in the lab.", node=self._name)
            self._say(gone if self._has_come else tr("The server is being created."), "")
        else:
            self._has_come = True
            self._send_next()
            self._show(node)

    def _show(self, node: Node) -> None:
        adding = next((row for request, row in self._rows.items() if isinstance(request, AddNode)), None)
        if adding is None:
            self._say(tr("{node} has been created and is powered off.", node=node.name), "good")
        elif node.is_member:
            adding.setText(1, node_state(node))
            adding.setIcon(0, icon(*node_look(node)))
            words, tone = self._joining(node)
            self._say(words, tone)

    def _joining(self, node: Node) -> tuple[str, str]:
        if node.state is NodeState.UP:
            return tr("{node} is a node of {cluster}.", node=node.name, cluster=self._context.cluster.name), "good"
        if self._context.bridge is not None and not self._context.bridge.pace.playing:
            return tr("{node} will join when the simulation continues. Press Play.", node=node.name), "warning"
        return tr("{node} is joining the cluster.", node=node.name), ""

    def _say(self, words: str, tone: str) -> None:
        self.words.setText(words)
        set_tone(self.words, tone)
