"""The sliders, the answer and the graphs with which Migrate tries other conditions."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate
from hvgui.gui.features.migration.migrate.client_view import ClientPicture
from hvgui.gui.features.migration.migrate.experiment.answer import answer_experiment, foresee_clients
from hvgui.gui.features.migration.migrate.experiment.graphs import ExperimentGraphs
from hvgui.gui.features.migration.migrate.experiment.scales import LINK_SPEEDS, MEMORY_WRITES, SCALES
from hvgui.gui.features.migration.migrate.experiment.track_sentences import describe_track
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.jobs.experiment.tracks import ConditionScale, Track
from hvgui.gui.jobs.experiment.view import ExperimentView
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    spring,
    vbox,
)
from hvgui.lab.forecasts.experiments.migration_experiment import ExperimentForecast, MigrationConditions, MigrationRoute

_PICTURE_STRETCH = 100
_TURNING_POINTS = {
    LINK_SPEEDS.field: "Speed of the network: {sentence}",
    MEMORY_WRITES.field: "Memory writes: {sentence}",
}


class MigrationExperimentView(ExperimentView[MigrationRoute, ExperimentForecast]):
    """Two sliders, above what a client would see."""

    about_use = "Gives the lab's network and this VM these values, as one step that you can undo. Nothing migrates."
    _job: MigrateJob

    def __init__(self, job: MigrateJob, route: MigrationRoute, parent: QWidget) -> None:
        super().__init__(job, route, SCALES, parent)
        self.speed = self.add_slider(LINK_SPEEDS, tr("&Speed of the network"), "network speed")
        heading = tr("{vm} &writes to its memory", vm=escape_mnemonic(self._vm.name))
        self.writes = self.add_slider(MEMORY_WRITES, heading, "memory writes")
        self._clients_heading = Label(tr("What a client would see"), self._form, role="section")
        self.clients = ClientPicture(self._form)
        self.graphs = ExperimentGraphs(job.bridge, job.steady)
        self._guess = WrappedLabel(parent=self, tone=Ink.MUTED, name="experiment guess")
        clients = vbox(spring(), self._clients_heading, (self.clients, _PICTURE_STRETCH), margins=0, spacing=6)
        self.lay_out(self.graphs, clients)
        self.answer.keep_room_for_picture(self.graphs.height_for_two, can_shrink=True)
        self.answer.add_below_outcome(self._guess)

    @property
    def has_its_objects(self) -> bool:
        return self.experiment.route.migration.vm in self._job.cluster.vms

    @property
    def _vm(self) -> VirtualMachine:
        return self._job.cluster.vms[self.experiment.route.migration.vm]

    def describe_job(self) -> str:
        cluster = self._job.cluster
        memory = with_mark(format_bytes(self._vm.memory_bytes), cluster, self._vm, Input.VM_MEMORY)
        target = node_name(cluster, self.experiment.route.migration.to)
        return tr("{vm} moves to {node} with {memory}", vm=self._vm.name, node=target, memory=memory)

    def describe_real_value(self, scale: ConditionScale) -> str:
        route = self.experiment.route
        if scale is LINK_SPEEDS:
            return self._describe_real_speed(route)
        is_guess = source_of(self._job.cluster, Input.MEMORY_WRITES, self._vm).is_guess
        rate = marked(format_rate(route.real.write_bytes_per_second), is_guess)
        return tr("{vm} writes {rate}.", vm=self._vm.name, rate=rate)

    def _describe_real_speed(self, route: MigrationRoute) -> str:
        cluster = self._job.cluster
        keys = ((node, route.networks[0]) for node in (route.source, route.migration.to))
        links = [cluster.links[key] for key in keys if key in cluster.links]
        is_assumed = any(source_of(cluster, Input.LINK_SPEED, link).is_guess for link in links)
        speed = marked(format_link_speed(route.real.link_bytes_per_second), is_assumed)
        words = ("The network has {speed}.", "Each of {count} networks has {speed}.")
        return counted(len(route.networks), *words, speed=speed)

    def describe_track(self, track: Track) -> str:
        return describe_track(track)

    def caption_track(self, track: Track) -> str:
        return tr(_TURNING_POINTS[track.scale.field], sentence=describe_track(track))

    def describe_invented(self, conditions: MigrationConditions) -> list[str]:
        route = self.experiment.route
        templates = (
            (LINK_SPEEDS, "The network would have {tried}, not {real}."),
            (MEMORY_WRITES, "The guest would write {tried} to its memory, not {real}."),
        )
        return [
            _compare_values(template, scale, conditions, route)
            for scale, template in templates
            if scale.read(conditions) != scale.read(route.real)
        ]

    def answer_for(self, forecast: ExperimentForecast, real: ExperimentForecast) -> Brief:
        return answer_experiment(self._job, forecast, real)

    def draw_forecasts(self, forecast: ExperimentForecast, real: ExperimentForecast) -> None:
        self.graphs.show_forecasts(self.experiment.route, forecast, real)

    def show_around_graphs(self, forecast: ExperimentForecast | None) -> None:
        if forecast is None:
            self.graphs.passes.show_passes((), empty=tr("Calculating the passes..."))
        time_range = None if forecast is None else forecast.time_range
        self._guess.setText("" if time_range is None else time_range.explanation)
        self._guess.setVisible(time_range is not None)
        self._show_clients(None if self._input_error else forecast)

    def _show_clients(self, forecast: ExperimentForecast | None) -> None:
        state = None
        if forecast is not None and self._job.backend.is_simulated:
            state = foresee_clients(self._job.cluster, forecast)
        self._clients_heading.setVisible(state is not None)
        self.clients.setVisible(state is not None)
        if state is not None:
            self.clients.show_state(state)


def _compare_values(template: str, scale: ConditionScale, tried: MigrationConditions, route: MigrationRoute) -> str:
    return tr(template, tried=scale.format(scale.read(tried)), real=scale.format(scale.read(route.real)))
