"""The Balancing tab of the nodes: the answer, the graph, the three stages and the recommendations."""

from functools import partial

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.records.balancing import WatchedResource
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.load_trace import LoadTrace
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.balancing.automatic.answer import (
    OFF,
    WAITING,
    answer_for_real_cluster,
    balancing_answer,
    next_round_ns,
)
from hvgui.gui.features.balancing.automatic.chart import BalancingChart
from hvgui.gui.features.balancing.automatic.controls import ModeRow, TipRow
from hvgui.gui.features.balancing.automatic.curves import load_curves
from hvgui.gui.features.balancing.automatic.loads import leave_out_guesses, measure_text, trace_of_readings
from hvgui.gui.features.balancing.automatic.stage_card import StageCard
from hvgui.gui.features.balancing.automatic.stages import stages_of
from hvgui.gui.features.balancing.automatic.story import story_of
from hvgui.gui.model.labels.balancing import RESOURCES
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import (
    ScrollArea,
    WrappedLabel,
    enable_unless,
    hbox,
    spring,
    switch_button,
    vbox,
)

_REFRESH_MS = 200
_VMS_PER_MS = 8
"""A large lab is asked less often, because each answer goes through all its VMs."""


class AutomaticBalancingPage(PageBackground):
    """The page on automatic balancing. It only asks the lab while it's visible."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("balancing page")
        self._context = context
        self._bridge = context.required_bridge
        self._trace: LoadTrace | None = None
        self.resource = WatchedResource.PROCESSORS
        self._is_chosen_by_user = False
        self._noticed_ns: int | None = None
        self._lay_out()
        self._query = LiveQuery("ask for the loads", self._bridge, self, self._bridge.session.load_trace, debounce_ms=0)
        self._query.answered.connect(self._on_trace)
        self._asks_after_answer = False
        interval_ms = max(_REFRESH_MS, len(context.cluster.vms) // _VMS_PER_MS)
        self._ask_timer = DeferredCall("refresh balancing", self, self._ask, interval_ms)
        self._bridge.frame_arrived.connect(self._ask_soon)

    def _lay_out(self) -> None:
        middle = QWidget(self)
        self.tips = TipRow(self._context, middle)
        self.tips.box.activated.connect(self._show_story)
        panel = Panel(middle)
        self.buttons = {resource: self._resource_button(resource, panel) for resource in WatchedResource}
        self.mode = ModeRow(self._context, panel)
        self.measure = WrappedLabel(parent=panel, tone=Ink.MUTED, name="balancing measure")
        self.chart = BalancingChart(panel)
        row = hbox(*self.buttons.values(), spring(), self.mode, spacing=6)
        panel.setLayout(vbox(row, self.measure, (self.chart, 1), margins=(12, 6, 12, 4), spacing=2))
        self.cards = [StageCard(number, middle) for number in (1, 2, 3)]
        cards = hbox(*((card, 1) for card in self.cards), spacing=8)
        middle.setLayout(vbox(self.tips, (panel, 1), cards, margins=(0, 2, 0, 0), spacing=8))
        for of_lab in (self.mode, *self.cards):
            of_lab.setHidden(self._context.is_following)
        area = ScrollArea(self)
        area.set_content(middle)
        self.answer = AnswerView(self, "balancing answer", area, max_lines=4)
        self.answer.keep_steady()
        self.setLayout(vbox(self.answer, margins=(16, 4, 16, 4)))

    def _resource_button(self, resource: WatchedResource, parent: QWidget) -> QPushButton:
        title = "CPU" if resource is WatchedResource.PROCESSORS else RESOURCES[resource]
        button = switch_button(tr(title), f"load of {resource.value}", partial(self._choose, resource), parent)
        if not measure_text(self._context.cluster, resource, is_followed=self._context.is_following):
            enable_unless(button, tr("This share isn't measured on a followed cluster."))
        return button

    def _choose(self, resource: WatchedResource) -> None:
        self.resource = resource
        self._is_chosen_by_user = True
        self._show_story()

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._ask()

    def _ask_soon(self) -> None:
        if self.isVisible() and not self._ask_timer.isActive():
            self._ask_timer.start()

    def _ask(self) -> None:
        if self._context.bridge is not self._bridge:
            return  # The lab was closed.
        if self._context.is_following:
            self._trace = trace_of_readings(self._bridge)
            self._show_story()
            return
        self._asks_after_answer = self._query.is_busy
        if not self._asks_after_answer:
            self._query.ask_once()

    def _on_trace(self, trace: LoadTrace) -> None:
        leave_out_guesses(self._bridge.cluster, trace)
        self._trace = trace
        self._show_story()
        if self._asks_after_answer:
            self._ask_soon()

    def _show_story(self) -> None:
        bridge = self._bridge
        if self._trace is None or self._context.bridge is not bridge:
            return
        is_followed = self._context.is_following
        self.mode.refresh()
        self.tips.refresh()
        story = story_of(bridge.cluster, bridge.time_ns, self._trace, bridge.task_log, self.tips.tip)
        stages = stages_of(story)
        self._follow_resource(story.resource, stages[0].time_ns)
        self.measure.setText(measure_text(bridge.cluster, self.resource, is_followed=is_followed))
        self.chart.show_curves(load_curves(story, self.resource, stages))
        if is_followed:
            self._show_answer(answer_for_real_cluster(bridge.cluster))
            return
        self._show_answer(balancing_answer(story, bridge.task_log.balancing_moves))
        for card, stage in zip(self.cards, stages, strict=True):
            card.show_stage(stage)

    def _follow_resource(self, of_story: WatchedResource, noticed_ns: int | None) -> None:
        """The user's choice holds until another overload is noticed."""
        if noticed_ns not in (None, self._noticed_ns):
            self._noticed_ns = noticed_ns
            self._is_chosen_by_user = False
        if not self._is_chosen_by_user:
            self.resource = of_story
        for resource, button in self.buttons.items():
            button.setChecked(resource is self.resource)

    def _show_answer(self, brief: Brief) -> None:
        if brief != self.answer.brief:
            self.answer.show_brief(brief)
            if brief.rating is Rating.UNKNOWN:
                self.answer.banner.show_brief(brief, drawing="help")  # Otherwise it would seem to be calculating.
        if brief.code == OFF and not self._context.past_reason:
            self.answer.banner.offer_remedy(tr("Turn it on"), self.mode.turn_on)
        elif brief.code == WAITING and not self._context.past_reason:
            self.answer.banner.offer_remedy(tr("Skip ahead"), self._skip_to_next_round)
        else:
            self.answer.banner.withdraw_remedy()

    def _skip_to_next_round(self) -> None:
        self._bridge.skip_to(next_round_ns(self._bridge.time_ns))
