"""Add node: the job that lets a server join the cluster, and its picture of the nodes' memory."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.features.nodes import add_node_draft
from hvgui.gui.features.nodes.add_node_form import AddNodeForm, ServerDraft
from hvgui.gui.graphs.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.jobs.answers import end_text
from hvgui.gui.jobs.draft import Draft
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_dialog import RequestDialog
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.jobs.views import GraphView, step_view
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.objects import Ref, node_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.nodes.servers import NewServer

_FORM_WIDTH = 400
_MAX_OLD_BARS = 4


def add_node(context: CommandContext) -> Steps:
    """Build the dialog. If a server outside the cluster is selected, it's proposed."""
    return dialog_of_job(AddNodeJob(context.required_bridge), context)


def dialog_of_job(job: AddNodeJob, context: CommandContext) -> Steps:
    """Build the dialog for a job in any phase."""
    form = AddNodeForm(context)
    yield form
    yield from form.build()
    yield None
    bars = BarChart("nodes", tr("Memory of the nodes"), BarStyle(22, 12, width=300, has_track=True))
    return RequestDialog(job, form, bars, partial(_draw_nodes, bars, job), _FORM_WIDTH)


class AddNodeJob(RequestJob):
    """Creates the server if it's new, and lets it join unless it's off."""

    operation_requests = ("add-node",)
    send_text = "&Add node"
    again_text = "&Add another"

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._planned: Node | None = None
        self._joins = True
        self._outcome = ""
        self._consequences: list[str] = []

    def set_draft(self, draft: Draft) -> None:
        if self.phase is JobPhase.DRAFTING and isinstance(draft, ServerDraft):
            server = draft.server
            self._planned = add_node_draft.brought_in(server, self.cluster).nodes[server.node(self.cluster)]
            self._joins = server.adds
            self._outcome = add_node_draft.outcome(server, self.cluster)
            self._consequences = add_node_draft.consequences(server, self.cluster)
        super().set_draft(draft)

    def why_not_send(self) -> str:
        """Only the validation tells whether the button has to say "anyway"."""
        reason = super().why_not_send()
        if not reason and isinstance(self.draft, ServerDraft) and self.draft.is_validating:
            return tr("Wait for the validation.")
        return reason

    @property
    def node(self) -> Node | None:
        """The server, as it is or as it will be."""
        for part in self.parts:
            if part.operation is not None and part.operation.node in self.cluster.nodes:
                return self.cluster.nodes[part.operation.node]
        return self._planned

    @property
    def other_nodes(self) -> list[Node]:
        """The nodes that the cluster has without it."""
        own = self.node
        return [node for node in self.cluster.nodes.values() if node.is_member and (own is None or node.id != own.id)]

    @property
    def created(self) -> Ref | None:
        if self.node is None or self.node.id not in self.cluster.nodes:
            return None
        return node_ref(self.node.id)

    def views(self) -> list[GraphView]:
        before_bytes = sum(node.memory_for_vms_bytes for node in self.other_nodes)
        after_bytes = before_bytes
        if self.node is not None and self._joins:
            after_bytes += self.node.memory_for_vms_bytes
        return [step_view(self, tr("Memory for VMs"), before_bytes, after_bytes)]

    def promise(self, time: str) -> str:
        del time
        return self._outcome

    def notes(self) -> Iterator[str]:
        preview = self.forecast.preview
        if preview is not None and preview.duration_seconds:
            yield tr("That will take about {time}.", time=format_time_left(preview.duration_seconds))
        yield from self._consequences

    def activity(self) -> str:
        return tr("{node} is joining the cluster.", node=self._name)

    def result(self) -> Brief:
        if self.parts[-1].operation is not None:
            return Brief(end_text(self.parts[-1]), Rating.GOOD)
        if self._joins:
            return Brief(tr("{node} has joined the cluster.", node=self._name), Rating.GOOD)
        return Brief(tr("{node} was created. Power it on, and then add it.", node=self._name), Rating.GOOD)

    def step_title(self, part: JobPart) -> str:
        if isinstance(part.request, NewServer):
            return tr("Create {node}", node=self._name)
        return tr("Join {cluster}", cluster=self.cluster.name)

    @property
    def _name(self) -> str:
        if self.node is None:
            return tr("The server")
        return self.node.name


def _draw_nodes(bars: BarChart, job: AddNodeJob) -> None:
    """Show the memory of each node, or the average of many. The new one is blue."""
    cluster = job.cluster
    others = job.other_nodes
    rows = [(node.name, node.memory_bytes, node.memory_bytes - cluster.free_bytes_on(node.id)) for node in others]
    if len(rows) > _MAX_OLD_BARS:
        label = tr("Average of {count}", count=len(rows))
        rows = [(label, sum(row[1] for row in rows) // len(rows), sum(row[2] for row in rows) // len(rows))]
    new = job.node
    full_bytes = max([row[1] for row in rows] + [new.memory_bytes if new else 1])
    shown = []
    for label, size_bytes, used_bytes in rows:
        text = tr("{used} of {size} used", used=format_bytes(used_bytes), size=format_bytes(size_bytes))
        shown.append(ChartBar(label, used_bytes, text, full_bytes, used=used_bytes))
    if new is not None:
        text = tr("{size} more", size=format_bytes(new.memory_bytes))
        shown.append(
            ChartBar(new.name, new.memory_bytes - new.memory_for_vms_bytes, text, full_bytes, "accent", is_bold=True)
        )
    bars.show_bars(shown)
