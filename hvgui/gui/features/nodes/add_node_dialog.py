"""Add node: one page with the server at the left, and at the right what adding it does and what validation finds."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace
from PySide6.QtCore import QSize
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import ValidationReport, Verdict
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.units import format_rate
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.nodes import add_node_draft
from hvgui.gui.features.nodes.add_node_draft import AddNodeDraft
from hvgui.gui.model.bridge import Refusal, Submission
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.nodes import node_state
from hvgui.gui.model.labels.validation import counted_verdicts
from hvgui.gui.model.objects import Kind, node_ref, san_ref
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, quantity, sentence, text
from hvgui.gui.widgets.forms.form_page import FormPage, fit_scrolled, in_columns, scrolled
from hvgui.gui.widgets.forms.powershell_box import CopyPowerShellButton
from hvgui.gui.widgets.forms.quantity_field import MEMORY
from hvgui.gui.widgets.server_hardware import processor_titles, server_text, speed_titles, virtualization_field
from hvgui.gui.widgets.validation_work import FinishedValidation, ValidationWork
from hvgui.lab.validation.running import ValidationPlan
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.membership import AddNode
from hvgui.requests.nodes.servers import MAX_SOCKETS, NewServer, ServerLink, ServerPath

_SIZE = QSize(960, 648)
_ANSWER_LINES = 18
"""The answer has a whole column, so it needn't scroll as soon as others."""
_AS_IT_IS = ""
_REST_MS = 400
"""Validation waits this long for the user to stop typing."""

Cable = tuple[Field[bool], Field[float]]
"""Whether a connection exists, and its speed."""


class NewServerForm(FormPage):
    """The name, hardware and connections of a new server: like an existing node unless they are changed."""

    def __init__(self, cluster: Cluster, server: NewServer) -> None:
        self._cluster = cluster
        nodes: dict[NodeId | None, str] = {node.id: node.name for node in cluster.nodes.values()}
        nodes = nodes or {None: tr("No node")}
        self.like = choice("same as", tr("Sa&me as"), server.like, nodes, sets="like")
        self.processor = choice("processor", tr("P&rocessor"), _AS_IT_IS, {_AS_IT_IS: ""}, sets="model")
        self.sockets = number("sockets", tr("&Sockets"), 1, (1, MAX_SOCKETS), sets="sockets")
        self._proposed = 0
        self.memory = quantity("server memory", tr("Memor&y"), server.memory_bytes, MEMORY, sets="memory_bytes")
        in_domain = tr("Joined to the &domain {domain}", domain=escape_mnemonic(cluster.domain))
        links = {link.network: link.bytes_per_second for link in server.links or ()}
        paths = {path.san: path.bytes_per_second for path in server.paths or ()}
        self.networks: dict[NetworkId, Cable] = {
            net.id: _cable(f"link {net.id}", net.name, links.get(net.id), add_node_draft.role_text(net.role))
            for net in cluster.networks.values()
        }
        # A pool isn't connected by a cable: the node brings drives of its own.
        sans = [san for san in cluster.sans.values() if san_ref(cluster, san.id).kind is not Kind.POOL]
        self.sans: dict[SanId, Cable] = {
            san.id: _cable(
                f"path {san.id}",
                san.name,
                paths.get(san.id),
                tr("{rate} per path", rate=format_rate(san.bytes_per_second)),
                own_speed=tr("Same as the SAN"),
            )
            for san in sans
        }
        self._pool_paths = tuple(path for path in server.paths or () if path.san not in self.sans)
        super().__init__(
            "",
            "",
            "new server",
            (
                text("server name", tr("&Name"), server.name, sets="name"),
                *(self.like, self.processor, self.sockets, self.memory),
                Explanation(self._meaning, name="server in words"),
                virtualization_field(self.processor),
                check_box("in domain", in_domain, True, sets="in_domain", shown=lambda: bool(cluster.domain)),
                check_box("switched on", tr("Powered &on"), True, sets="has_power"),
                Explanation(tr("Networks and storage" if sans else "Networks"), role="section"),
                in_columns((*self.networks.values(), *self.sans.values())),
            ),
        )
        self.column.addStretch()
        self.like.changed.connect(self._like_another)
        self.processor.changed.connect(self._another_model)
        self._like_another()

    def applied_to(self, record: NewServer) -> NewServer:
        links = [ServerLink(net, speed.value) for net, (is_there, speed) in self.networks.items() if is_there.value]
        paths = [ServerPath(san, speed.value) for san, (is_there, speed) in self.sans.items() if is_there.value]
        server: NewServer = super().applied_to(record)
        return replace(server, links=tuple(links), paths=(*paths, *self._pool_paths))

    @property
    def _template(self) -> Processor:
        node = self._cluster.nodes.get(self.like.value) if self.like.value is not None else None
        return Processor() if node is None else node.processor

    def _like_another(self) -> None:
        """Restore the hardware of the selected node."""
        node = self._cluster.nodes.get(self.like.value) if self.like.value is not None else None
        if node is None:
            return
        as_it_is = Choice(_AS_IT_IS, tr("Same as {node}: {model}", node=node.name, model=node.processor.model))
        catalogue = (Choice(key, title) for key, title in processor_titles(self._cluster.profile).items())
        with self.filling():
            self.processor.offer((as_it_is, *catalogue))
            self.processor.value, self.memory.value = _AS_IT_IS, node.memory_bytes
            self.sockets.value = self._proposed = node.processor.sockets
        self.recheck()

    def _another_model(self) -> None:
        if self.sockets.value != self._proposed:
            return  # The user has entered a number, which is kept.
        model = PROCESSOR_MODELS.get(self.processor.value)
        with self.filling():
            self.sockets.value = self._proposed = self._template.sockets if model is None else model.sockets
        self.recheck()

    def _meaning(self) -> str:
        model = PROCESSOR_MODELS.get(self.processor.value)
        made = self._template if model is None else model.processor()
        logical = self.sockets.value * made.cores_per_socket * made.threads_per_core
        return server_text(logical, int(self.memory.value), slat=made.slat)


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


class AddNodePage(FormPage):
    """Validates a copy of the cluster with the server after every change. Failed tests don't prevent adding it,
    because they may be about other nodes."""

    def __init__(self, context: CommandContext) -> None:
        self._context, cluster = context, context.cluster
        self.draft: AddNodeDraft = add_node_draft.first_draft(cluster)
        servers: dict[NodeId | None, str] = {
            node.id: f"{node.name} ({node_state(node).lower()})" for node in add_node_draft.outside(cluster)
        }
        known = context.one_node if context.one_node in servers else self.draft.known
        self.servers = choice(
            "servers", tr("S&erver"), known, servers | {None: tr("A new server")}, shown=lambda: bool(servers)
        )
        super().__init__(tr("Add node to {cluster}", cluster=cluster.name), "", "add node", (self.servers,))
        self.next_text = tr("&Add node")
        self._reason = ""
        self.sent: tuple[Request, ...] = ()
        """The requests that wait for the lab's answer."""
        self.node = self.draft.node(cluster)
        """The number of the server that was sent."""
        self.report: ValidationReport | None = None
        self._not_validated = ""
        self.new_server = NewServerForm(cluster, self.draft.server)
        self.area = scrolled(self.new_server, self)
        self.column.addWidget(self.area, 1)
        self.column.addStretch()
        self.answer = AnswerView(self, "verdict", max_lines=_ANSWER_LINES)
        self.answer.column.addStretch(1)
        self.put_aside(self.answer, 40)
        self.commands = CopyPowerShellButton(self)
        self._resting = Slices("validate a new node", self, rest_ms=_REST_MS)
        self._work = ValidationWork(self)
        self._work.ended.connect(self._validated)
        self._work.broke.connect(self._show_error)
        self.new_server.changed.connect(self.recheck)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        self.recheck()

    def first_field(self) -> QWidget | None:
        return super().first_field() or self.new_server.first_field()

    def why_not(self) -> str:
        return " " if self.sent else self._context.past_reason or self._reason

    def recheck(self) -> None:
        """Read the draft from the fields, check it, and validate it anew."""
        self._check(validates=True)

    def _follow(self, refresh: Refresh) -> None:
        if (refresh.nodes or refresh.things or refresh.replaced) and not self.sent:
            self._check(validates=refresh.replaced)

    def _check(self, *, validates: bool) -> None:
        self.refresh()
        cluster, before, was_blocked = self._context.cluster, self.draft, bool(self._reason)
        self.draft = replace(self.draft, known=self.servers.value)
        self.area.setVisible(self.draft.known is None)
        try:
            if self.draft.known is None:
                self.draft = replace(self.draft, server=self.new_server.applied_to(self.draft.server))
            found = blockers(add_node_draft.problems(self.draft, cluster))
            self._reason = str(found[0]) if found else ""
        except ValueError as error:
            self._reason = sentence(error)
        if validates or self.draft != before or was_blocked != bool(self._reason):
            self.rest()
            self.report, self._not_validated = None, ""
            if not self._reason and self.draft.adds:
                self._resting.begin(self._validate(), at_once=False)
        self.commands.show_commands(() if self._reason else self._powershell())
        self._show_answer()
        self.changed.emit()

    def _powershell(self) -> tuple[str, ...]:
        cluster = self._context.cluster
        # A server that doesn't exist yet has no name in the current cluster.
        after = add_node_draft.brought_in(self.draft, cluster)
        requests = self.draft.requests(cluster)
        return tuple(request.powershell(after if isinstance(request, AddNode) else cluster) for request in requests)

    def _validate(self) -> Iterator[None]:
        """Start the tests. Their report isn't stored as the lab's own."""
        joined, bridge = add_node_draft.joined(self.draft, self._context.cluster), self._context.bridge
        self._work.begin(lambda: joined, ValidationPlan(lab_time_ns=0 if bridge is None else bridge.time_ns), None)
        yield

    def _validated(self, done: FinishedValidation) -> None:
        self.report = done.report
        self._show_answer()

    def _show_error(self, words: str) -> None:
        self._not_validated = words
        self._show_answer()

    def _show_answer(self) -> None:
        if self._reason:
            self.answer.show_brief(Brief(tr("The server can't be added like this."), Rating.UNKNOWN))
            return
        draft, cluster = self.draft, self._context.cluster
        warnings = add_node_draft.warnings(add_node_draft.problems(draft, cluster))
        tested, tests = self._validation()
        remarks = (
            *(Remark(Rating.WARNING, words) for words in warnings),
            *tested,
            *(Remark(Rating.IN_PROGRESS, words) for words in add_node_draft.consequences(draft, cluster)),
        )
        details = (
            Detail("The server", tuple(add_node_draft.server_lines(draft, cluster))),
            Detail("Validation results", tests),
        )
        sentence = add_node_draft.outcome(draft, cluster)
        if any(remark.rating is Rating.BAD for remark in tested):
            sentence = f"{sentence} {tr('But the cluster fails validation.')}"
        self.answer.show_brief(brief_of(sentence, Rating.GOOD, remarks, details))

    def _validation(self) -> tuple[tuple[Remark, ...], tuple[str, ...]]:
        """Return the findings of the validation, and the lines behind its link."""
        if self.report is None:
            waiting = Remark(Rating.UNKNOWN, self._not_validated or tr("Validating the cluster with this server..."))
            return (waiting,) if self.draft.adds else (), ()
        failed, warned = (
            [
                tr("{test}: {finding}", test=result.title, finding=finding)
                for result in self.report.results
                for finding in [found for found in result.findings if found.verdict is verdict][:1]
            ]
            for verdict in (Verdict.FAILED, Verdict.WARNING)
        )
        remarks = [Remark(Rating.BAD, tr("Validation failed. {finding}", finding=words)) for words in failed]
        if warned:
            one, many = "{count} validation test has a warning.", "{count} validation tests have warnings."
            remarks.append(Remark(Rating.WARNING, counted(len(warned), one, many)))
        passed = Remark(Rating.GOOD, tr("The cluster passes validation with this server."))
        if self.report.is_in_doubt:
            remarks.append(
                Remark(Rating.UNKNOWN, tr("Validation is incomplete, because parts of the cluster weren't read."))
            )
        elif self.report.counts[Verdict.NOT_CHECKED]:
            passed = Remark(Rating.GOOD, tr("With this server, the cluster passes the tests that could be checked."))
        return tuple(remarks or (passed,)), (f"{counted_verdicts(self.report.counts)}.", *failed, *warned)

    def pressed(self) -> bool:
        """Send the requests. The dialog closes when the lab has accepted them."""
        bridge = self._context.bridge
        if bridge is not None and not self.why_not():
            self.rest()
            self.node = self.draft.node(self._context.cluster)
            self.sent = self.draft.requests(self._context.cluster)
            bridge.submit_all(self.sent, starts_clock=True)
        self.changed.emit()
        return False

    def rest(self) -> None:
        self._resting.stop()
        self._work.close()


class AddNodeDialog(PageDialog):
    """Opens beside the window, which can still be used. Closes with the lab."""

    def __init__(self, context: CommandContext) -> None:
        self.form = AddNodePage(context)
        super().__init__(self.form, context.parent)
        self._context = context
        self.buttons.put_left(self.form.commands)
        fit_scrolled(self.form.area)
        self.resize(_SIZE)
        fit_on_screen(self)
        if context.bridge is not None:
            context.bridge.request_accepted.connect(self._accepted)
            context.bridge.request_refused.connect(self._refused)
            context.bridge.timeline_changed.connect(self._follow_time)

    def _follow_time(self, _timeline: object) -> None:
        self.recheck()

    def _accepted(self, submission: Submission) -> None:
        if self.form.sent[-1:] != (submission.request,):
            return
        cluster_view = self._context.cluster_view
        if cluster_view is not None and self.form.node in self._context.cluster.nodes:
            # The tree may be a few moments behind the cluster.
            cluster_view.flush()
            self._context.window.reveal(node_ref(self.form.node))
        self.done(self.DialogCode.Accepted)

    def _refused(self, refusal: Refusal) -> None:
        """Allow another try. The window's notice gives the reason."""
        if refusal.submission.request in self.form.sent:
            self.form.sent = ()
            self.form.recheck()
