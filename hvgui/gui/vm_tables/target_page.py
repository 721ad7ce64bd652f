"""The cluster that is to run the VMs: today's hosts or new nodes, with the answer beside it."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.cluster.profiles import PROFILES
from hvgui.exchange.lab_plan import MOST_NODES
from hvgui.exchange.tables.machine_list import MachineList
from hvgui.exchange.tables.sizing import (
    MOST_GROWTH_PERCENT,
    NewNodes,
    Proposal,
    Sizing,
    SizingPlan,
    plan_problem,
    proposed,
    sized,
)
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import choice, decimal, number, options, quantity, text
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.quantity_field import SIZE
from hvgui.gui.kit.server_labels import processor_titles
from hvgui.gui.kit.soon import soon
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.vm_tables.answer_panel import AnswerPanel
from hvgui.gui.vm_tables.vm_selection_page import VmSelectionPage
from hvgui.requests.processors import MOST_SOCKETS


class TargetPage(FormPage):
    """The last page: its button creates the lab."""

    def __init__(self, listed: Callable[[], MachineList | None], machines: VmSelectionPage) -> None:
        self._listed, self._machines = listed, machines
        self.answer = AnswerPanel()
        usual, new = SizingPlan(), NewNodes()
        listed_now = listed()
        hosts = len(listed_now.hosts) if listed_now is not None else 0
        self.source = options("target", "", "hosts" if hosts else "new", _sources(hosts))
        self.count = number("node count", tr("&Nodes"), new.count, (1, MOST_NODES), shown=self._is_new)
        titles = {key: title for key, title in processor_titles().items() if PROCESSOR_MODELS[key].virtualises}
        self.processor = choice("processor", tr("&Processor"), new.processor, titles, shown=self._is_new)
        self.sockets = number("sockets", tr("&Sockets"), new.sockets, (1, MOST_SOCKETS), shown=self._is_new)
        self.memory = quantity("node memory", tr("&Memory per node"), new.memory_bytes, SIZE, shown=self._is_new)
        self.storage = quantity("storage", tr("S&hared storage"), 0, SIZE, empty=tr("as in the table, or as needed"))
        self.release = choice("platform", tr("&Release"), usual.profile, {name: name for name in PROFILES})
        self.ratio = decimal(
            "vcpus per core",
            tr("&Overcommitment"),
            usual.vcpus_per_core,
            (0.0, 1_000.0),
            unit=tr("virtual processors per core"),
            tip=tr("0 means no limit."),
        )
        self.growth = number("growth", tr("&Growth"), 0, (0, int(MOST_GROWTH_PERCENT)), step=5, unit="%")
        self.name = text("cluster name", tr("&Cluster name"), usual.cluster)
        super().__init__(
            tr("New cluster"),
            "",
            "table target",
            (
                *(self.source, self.count, self.processor, self.sockets, self.memory),
                *(self.storage, self.release, self.ratio, self.growth, self.name),
            ),
        )
        self.column.addStretch()
        self.column.setContentsMargins(0, 0, 18, 0)
        self.put_aside(self.answer, 46)
        self.next_text = tr("&Create")
        self._work_out = soon("sizing", self, self._answer)
        self.changed.connect(self._work_out.start)
        self._proposal: Proposal | None = None
        self._proposed_count = new.count
        """The number of nodes follows the proposal until the user enters another one."""
        self.answer.proposal_taken.connect(self._take_proposal)

    def _is_new(self) -> bool:
        return self.source.value == "new"

    def entered(self) -> None:
        self._answer()

    @property
    def plan(self) -> SizingPlan:
        """Return the plan from all pages. Raises ValueError if a field can't be parsed."""
        new = NewNodes(self.count.value, self.processor.value, self.sockets.value, int(self.memory.value))
        return SizingPlan(
            cluster=self.name.value,
            profile=self.release.value,
            clusters=self._machines.clusters,
            left_out=self._machines.left_out,
            with_off=self._machines.with_off.value,
            with_templates=self._machines.with_templates.value,
            new_nodes=new if self._is_new() else None,
            storage_bytes=int(self.storage.value),
            vcpus_per_core=self.ratio.value,
            growth_percent=float(self.growth.value),
        )

    def why_not(self) -> str:
        unread = next((why for field in self.fields if (why := field.why_unread())), "")
        listed = self._listed()
        return unread or (plan_problem(listed, self.plan) if listed is not None else "")

    def _answer(self) -> None:
        listed = self._listed()
        sizing: Sizing | None = None
        self._proposal = None
        is_read = not any(field.why_unread() for field in self.fields)
        if listed is not None and is_read and not plan_problem(listed, self._unnamed_plan()):
            self._proposal = proposed(listed, self._unnamed_plan())
            if self._is_new() and self.count.value == self._proposed_count:
                with self.filling():
                    self._take_proposal()
            sizing = sized(listed, self._unnamed_plan())
        self.answer.show_sizing(sizing)
        self.answer.show_proposal(self._proposal, is_new=self._is_new())

    def _unnamed_plan(self) -> SizingPlan:
        """Return the plan without its name, so that a half-typed name doesn't affect the answer."""
        return replace(self.plan, cluster=SizingPlan().cluster)

    def _take_proposal(self) -> None:
        if self._proposal is not None and self._proposal.count is not None:
            self.count.value = self._proposed_count = self._proposal.count


def _sources(hosts: int) -> tuple[Choice[str], ...]:
    """Return the choices of nodes. If the table has no hosts, only new nodes can be planned."""
    reason = "" if hosts else tr("The table lists no hosts.")
    today = (
        counted(hosts, "The &host in the table", "The &hosts in the table") if hosts else tr("The &hosts in the table")
    )
    return Choice("hosts", today, reason=reason), Choice("new", tr("N&ew nodes"))
