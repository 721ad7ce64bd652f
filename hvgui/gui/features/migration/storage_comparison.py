"""Compares migrations of a VM on a Cluster Shared Volume and on a dedicated LUN."""

from concurrent.futures import Future
from functools import partial

from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import NO_SUBJECT, Brief, Detail, Figure, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.cards.panels import Panel
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.painted.bar_chart import BarChart, BarStyle, ChartBar
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.labels.states import TASK_KINDS
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.space.storage_paths import NodeReach, NodeRoute, StorageReach
from hvgui.gui.space.storage_paths_picture import StoragePathsPicture
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, vbox
from hvgui.gui.widgets.forecast_panel import no_forecast
from hvgui.gui.widgets.form_dialog import AnswerPage
from hvgui.gui.widgets.forms.fields import choice
from hvgui.lab.forecasts.experiments.storage import Variant, variant_of
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.placing.migrations import MigrationChoices, request_for

_WAYS = tuple(
    (kind, variant)
    for kind in (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)
    for variant in (Variant.SHARED_VOLUME, Variant.OWN_LUN)
)
_BARS = BarStyle(28, 16, label_width=170, min_width=480, min_height=3 * 28)
_CHOICE_LETTERS = 8


class StorageComparison(AnswerPage):
    """The page with four forecasts: live and quick, on both kinds of storage. The VM's own kind is bold."""

    def __init__(self, bridge: Bridge, vm: VmId) -> None:
        cluster = bridge.cluster
        others: dict[NodeId | None, str] = {
            node.id: node.name for node in cluster.nodes.values() if node.id != cluster.vms[vm].owner
        }
        self.target = choice("four ways target", tr("&To node"), next(iter(others), None), others)
        if isinstance(self.target.control, QComboBox):  # `narrow_lists` would come after it was measured.
            self.target.control.setMinimumContentsLength(_CHOICE_LETTERS)
        pictures = QWidget()
        super().__init__("", "storage comparison", (self.target,), pictures)
        self._vm = vm
        self._own_variant = variant_of(cluster.record(), cluster.vms[vm])
        self.forecasts: list[Forecast] = []
        """The forecasts that have arrived, in the order of `_WAYS`."""
        self.bars = BarChart("live blackouts", tr("Blackout of a live migration"), _BARS, self)
        self.quick = WrappedLabel(parent=self, tone=Ink.MUTED, name="quick blackouts")
        self._is_real = is_imported(cluster)
        self._is_assumed = rests_on_stand_in(cluster, cluster.vms[vm], Input.VM_MEMORY)
        basis = tr(
            "The lab assumes that handing over a LUN takes {time}. That's an estimate, not a measurement.",
            time=format_seconds(cluster.profile.timings.lun_move_seconds),
        )
        self.add_rows((WrappedLabel(basis, self, tone=Ink.MUTED, name="handover basis"),))
        self._owner = cluster.vms[vm].owner
        self._node_names = {node.id: node.name for node in cluster.nodes.values()}
        self.with_csv = StoragePathsPicture(self)
        self.without_csv = StoragePathsPicture(self)
        left = _titled(tr("With CSV"), self.with_csv)
        right = _titled(tr("Without CSV"), self.without_csv)
        side_by_side = hbox((left, 1), (right, 1), spacing=12)
        pictures.setLayout(vbox((side_by_side, 1), self.bars, self.quick, margins=0, spacing=10))
        self._bridge = bridge
        self.query = LiveQuery("compare storage", bridge, self)
        self.query.answered.connect(self._on_forecast)
        self.query.failed.connect(self._on_failure)
        self.changed.connect(self.ask)
        if others:
            self.ask()
        else:
            self.answer.show_sentence(tr("This cluster has no other node."), Rating.WARNING)

    def ask(self) -> None:
        """Request all four forecasts again."""
        self.forecasts = []
        target = self.target.value
        self.bars.show_bars(())
        self.quick.setText("")
        self.answer.show_sentence(tr("Calculating the forecasts..."))
        self.query.cancel()
        if target is not None:
            self._show_reach(target)
            self.query.ask_once(partial(self._send, target))

    def _send(self, target: NodeId) -> Future[Forecast]:
        kind, variant = _WAYS[len(self.forecasts)]
        request = request_for(MigrationChoices(kind, (self._vm,), queue=True), self._vm, target)
        return self._bridge.session.forecast(request, variant)

    def _show_reach(self, target: NodeId) -> None:
        """Draw why the forecasts differ: the target already reaches a shared volume, and has to wait for a LUN."""
        # The nodes stand in the same order as on the page of a volume.
        names = {node: name for node, name in self._node_names.items() if node in (self._owner, target)}
        both = tuple(NodeReach(name, NodeRoute.DIRECT) for name in names.values())
        self.with_csv.show_reach(StorageReach(tr("Cluster Shared Volume"), both))
        only_owner = tuple(
            NodeReach(name, NodeRoute.DIRECT, role=tr("Owner"))
            if node == self._owner
            else NodeReach(name, NodeRoute.NOT_OWNER)
            for node, name in names.items()
        )
        self.without_csv.show_reach(StorageReach(tr("Dedicated LUN"), only_owner))

    def _on_forecast(self, forecast: Forecast) -> None:
        self.forecasts.append(forecast)
        if len(self.forecasts) < len(_WAYS):
            self.query.ask_once(at_once=True)
            return
        downtimes = [answer.blackout_seconds.middle if answer.blackout_seconds else 0.0 for answer in self.forecasts]
        self._show_live_bars(downtimes[:2])
        self._show_quick_sentence()
        if refusals := dict.fromkeys(answer.message for answer in self.forecasts if answer.duration_seconds is None):
            remarks = (Remark(Rating.WARNING, refusal, "refused", NO_SUBJECT) for refusal in refusals)
            self.answer.show_brief(brief_of(tr("Not all four ways are possible."), Rating.WARNING, remarks))
            return
        is_counted = counts_clients(self._bridge.cluster, (self._vm,))
        lines = []
        for (kind, variant), answer in zip(_WAYS, self.forecasts, strict=True):
            effects = marked(_effects(answer, is_counted=is_counted), self._is_assumed)
            lines.append(f"{tr(TASK_KINDS[kind])} {tr(variant.value)}: {effects}.")
        details = (Detail("Duration and clients", tuple(lines)),)
        figures = (
            Figure(self._blackout_text(self.forecasts[0]), tr("live, with CSV")),
            Figure(self._blackout_text(self.forecasts[1]), tr("live, without")),
        )
        self.answer.show_brief(_savings(downtimes, figures, details))

    def _blackout_text(self, forecast: Forecast) -> str:
        """The blackout on a real cluster is as rough as in Migrate."""
        seconds = forecast.blackout_seconds.middle if forecast.blackout_seconds else 0.0
        text = blackout_text(seconds, forecast.time_range, is_real=self._is_real)
        return marked(text.removeprefix("about "), self._is_assumed)

    def _outcome(self, forecast: Forecast) -> str:
        if forecast.duration_seconds is None:
            return tr("not possible")
        return tr("blackout {downtime}", downtime=self._blackout_text(forecast))

    def _show_live_bars(self, blackouts_seconds: list[float]) -> None:
        bars = [
            ChartBar(
                tr(variant.value),
                seconds,
                self._outcome(answer),
                max(blackouts_seconds),
                ColorRole.MAIN if variant is Variant.SHARED_VOLUME else ColorRole.SECOND,
                heading=tr(TASK_KINDS[kind]) if variant is Variant.SHARED_VOLUME else "",
                is_bold=variant is self._own_variant,
            )
            for (kind, variant), answer, seconds in zip(_WAYS, self.forecasts, blackouts_seconds, strict=False)
        ]
        self.bars.show_bars(bars)

    def _show_quick_sentence(self) -> None:
        """As bars, these would dwarf those of the live migration."""
        shared, dedicated = self.forecasts[2:]
        sentence = tr(
            "Quick migration: {shared} with CSV, {dedicated} without.",
            shared=self._outcome(shared),
            dedicated=self._outcome(dedicated),
        )
        self.quick.setText(sentence)

    def _on_failure(self, why: str) -> None:
        self.answer.show_sentence(no_forecast(why), Rating.WARNING)

    def stop_work(self) -> None:
        self.query.cancel()


def _titled(title: str, picture: StoragePathsPicture) -> Panel:
    panel = Panel()
    panel.setLayout(vbox(Label(title, role="section"), (picture, 1), margins=8, spacing=8))
    return panel


def _savings(blackouts_seconds: list[float], figures: tuple[Figure, ...], details: tuple[Detail, ...]) -> Brief:
    live, live_on_lun, quick, quick_on_lun = blackouts_seconds
    is_shorter = live < live_on_lun or quick < quick_on_lun
    headline = tr("A shared volume shortens the blackout" if is_shorter else "A shared volume saves no time here")
    reason = tr("Both nodes can access it, so no LUN has to change its owner.") if is_shorter else ""
    return Brief(headline, Rating.IN_PROGRESS, details=details, outcome=reason, figures=figures)


def _effects(forecast: Forecast, *, is_counted: bool) -> str:
    parts = []
    if forecast.time_range is not None:
        parts.append(tr("takes {duration}", duration=forecast.time_range.text))
    elif forecast.duration_seconds is not None:
        parts.append(tr("takes {duration}", duration=format_seconds(forecast.duration_seconds.middle)))
    if forecast.streams_stalled:
        parts.append(tr("video stalls for {length}", length=format_seconds(forecast.stall_seconds)))
    if forecast.connections_lost:
        parts.append(connections_lost_text(forecast.connections_lost, is_counted=is_counted))
    return ", ".join(parts)
