"""The left side: which nodes are drained and what becomes of them."""

from collections.abc import Callable

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names, name_key
from hvgui.gui.features.nodes.drain.job import DrainDraft, DrainJob, Goal
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.translate import tr, translated
from hvgui.gui.widgets.controls import WrappedLabel, vbox
from hvgui.gui.widgets.forms.fields import choice
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.lab.drafts.draft import CheckedRequest, solve_first
from hvgui.requests.checks.migration.migration_checks import live_migration_limit
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownNode

_RECHECK_MS = 500
_REQUESTS: dict[Goal, Callable[[NodeId], Request]] = {
    Goal.PAUSE: DrainNode,
    Goal.STOP_SERVICE: StopClusterService,
    Goal.SHUT_DOWN: ShutDownNode,
    Goal.FAIL_BACK: lambda node: ResumeNode(node, failback=True),
}
_AFTERWARD = {
    Goal.PAUSE: "Leave it paused",
    Goal.STOP_SERVICE: "Stop its Cluster service",
    Goal.SHUT_DOWN: "Shut it down",
}
_TITLES = {
    Goal.PAUSE: "Drain {nodes}",
    Goal.STOP_SERVICE: "Stop Cluster Service on {nodes}",
    Goal.SHUT_DOWN: "Shut down {nodes}",
    Goal.FAIL_BACK: "Resume {nodes} and fail roles back",
}


def names_of_nodes(job: DrainJob) -> str:
    """Return `HOST1 and HOST2`."""
    return list_names([node_name(job.cluster, node) for node in job.nodes])


def title_of(job: DrainJob) -> str:
    """Return the title of the dialog."""
    return tr(_TITLES[job.goal], nodes=names_of_nodes(job))


class DrainForm(FormPage):
    """The form of a drain. Its fields make way for a heading once the job is sent."""

    def __init__(self, job: DrainJob, cluster_view: ClusterView, nodes: tuple[NodeId, ...], goal: Goal) -> None:
        super().__init__("", "drain")
        self._job = job
        self._selection = nodes
        self._is_failback = goal is Goal.FAIL_BACK
        self._recheck_timer = DeferredCall("check drain again", self, self.recheck, _RECHECK_MS)
        self.nodes = choice("nodes", tr("&Node"), nodes, self._node_choices(), shown=self._is_drafting)
        first_goal = Goal.PAUSE if self._is_failback else goal
        self.goal = choice("afterward", tr("T&hen"), first_goal, translated(_AFTERWARD), shown=self._offers_goals)
        self.heading = WrappedLabel(parent=self, role="strong", name="about")
        self.column.insertWidget(0, self.heading)
        self.add_rows((self.nodes, self.goal))
        self.how = WrappedLabel(parent=self, tone=Ink.MUTED, name="how")
        self.hint = WrappedLabel(tr("Double-click a VM for its migration."), self, tone=Ink.MUTED)
        self.column.addWidget(self.how)
        self.remarks_column = vbox(margins=(0, 8, 0, 0), spacing=8)
        add_layout(self.column, self.remarks_column)
        self.column.addWidget(self.hint)
        self.column.addStretch(1)
        cluster_view.refreshed.connect(self._on_refresh)

    def _is_drafting(self) -> bool:
        return self._job.phase is JobPhase.DRAFTING

    def _offers_goals(self) -> bool:
        return self._is_drafting() and not self._is_failback

    def _node_choices(self) -> dict[tuple[NodeId, ...], str]:
        """Offer what was selected in the window, and each node alone."""
        cluster = self._job.cluster
        choices = {self._selection: list_names([node_name(cluster, node) for node in self._selection])}
        if len(self._selection) == 1:
            choices.clear()
        members = [node for node in cluster.nodes.values() if node.is_member or node.id in self._selection]
        for node in sorted(members, key=lambda node: name_key(node.name)):
            choices[node.id,] = node.name
        return choices

    def first_field(self) -> QWidget:
        return self.nodes.control

    def read_draft(self) -> DrainDraft:
        """Check the request for each node. Those that are refused are left out."""
        cluster = self._job.cluster
        self.nodes.offer(self._node_choices())
        goal = Goal.FAIL_BACK if self._is_failback else self.goal.value
        checks = {}
        for node in self.nodes.value:
            request = _REQUESTS[goal](node)
            checks[node] = CheckedRequest(request, request.check(cluster))
        able = tuple(node for node, check in checks.items() if not blockers(check.problems))
        return DrainDraft(
            goal=goal,
            nodes=able or self.nodes.value,
            requests=tuple(checks[node].request for node in able),
            checks=tuple(checks.values()),
            obstacle="" if able else solve_first(),
        )

    def show_phase(self) -> None:
        """Show the fields or the heading."""
        self.refresh()
        self.heading.setVisible(not self._is_drafting())
        self.hint.setVisible(not self._is_drafting())

    def show_job(self) -> None:
        """Say what happens to the nodes, and how their VMs move."""
        self.heading.setText(_heading(self._job))
        self.how.setText(_how(self._job))

    def _on_refresh(self, refresh: Refresh) -> None:
        has_changed = refresh.nodes or refresh.things or refresh.vms or refresh.drift
        if self._is_drafting() and has_changed and not self._recheck_timer.isActive():
            self._recheck_timer.start()

    def stop_work(self) -> None:
        self._recheck_timer.stop()


def _heading(job: DrainJob) -> str:
    nodes = names_of_nodes(job)
    if job.goal is Goal.FAIL_BACK:
        return tr("Migrations back to {nodes}", nodes=nodes)
    if job.phase.is_active and len(job.nodes) == 1:
        return tr("{node} is being drained", node=nodes)
    return tr("Migrations from {nodes}", nodes=nodes)


def _how(job: DrainJob) -> str:
    cluster = job.cluster
    limit = min((live_migration_limit(cluster, node) for node in job.nodes if node in cluster.nodes), default=1)
    text = tr("In order of priority, {count} at a time.", count=limit)
    if job.goal is Goal.PAUSE and not cluster.profile.features.drain:
        template = "Windows Server {profile} doesn't support draining. hvgui adds this feature."
        text += " " + tr(template, profile=cluster.profile.title)
    return text
