"""The slider, the answer and the graphs with which a job on storage tries other conditions."""

from typing import TYPE_CHECKING, Any

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.devices import DeviceKind
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_link_speed, format_rate
from hvgui.gui.jobs.experiment.track_sentences import TrackWords, describe_notices
from hvgui.gui.jobs.experiment.tracks import ConditionScale, Track
from hvgui.gui.jobs.experiment.view import ExperimentView
from hvgui.gui.jobs.experiment.writing.answer import answer_at_speed
from hvgui.gui.jobs.experiment.writing.graphs import WritingGraphs
from hvgui.gui.jobs.graphs.route import device_exists, name_device
from hvgui.gui.jobs.real_writing.job import WritingJob
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, link_button, spring, vbox
from hvgui.gui.widgets.forms.quantity_field import LINK_SPEED, RATE
from hvgui.gui.widgets.uncertainty_note import narrowing_link
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.lab.forecasts.experiments.writing_experiment import WritingConditions, WritingForecast, WritingRoute

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_FAST_BYTES_PER_SECOND = 5e9
"""Faster storage gets a scale that is ten times as high, so that there is room to its right."""
_TIPS = {
    None: "At {value}, it isn't known yet how other VMs would fare.",
    Notice.NO: "At {value}, the job wouldn't slow down other VMs for long.",
    Notice.YES: "At {value}, other VMs may be slow.",
    Notice.UNKNOWN: "At {value}, it isn't known how other VMs would fare.",
}
_TRACK_WORDS = TrackWords(
    never="The job wouldn't slow down other VMs for long at any of these speeds.",
    always="Other VMs may be slow at all of these speeds.",
    maybe_always="Other VMs may be slow at most of these speeds.",
    turning_point="Other VMs may be slow below about {value}.",
    possible_turning_point="It isn't known how other VMs would fare below about {value}.",
    scattered="Other VMs are only spared at some speeds, such as {value}.",
    unknown="It isn't known at which speeds other VMs would be slow.",
)


def scale_for(route: WritingRoute) -> ConditionScale:
    """Return the speeds that the route's device can be given, in the unit that its settings have."""
    if not route.device.kind.is_storage:
        return ConditionScale("bytes_per_second", GIGABIT / 10, 3, format_link_speed, LINK_SPEED.read, _TIPS)
    low = 100e6 if route.real.bytes_per_second > _FAST_BYTES_PER_SECOND else 10e6
    return ConditionScale("bytes_per_second", low, 3, format_rate, RATE.read, _TIPS)


class WritingExperimentView(ExperimentView[WritingRoute, WritingForecast]):
    """One slider. For a speed that is only assumed, it has the time alone, and a link to entering the real one."""

    about_use = "Gives the lab this speed, as one step that you can undo. Nothing is written."
    _job: WritingJob[Any]

    def __init__(
        self, context: CommandContext, job: WritingJob[Any], route: WritingRoute, subject: str, parent: QWidget
    ) -> None:
        """`subject`: what the job does."""
        self.scale = scale_for(route)
        super().__init__(job, route, (self.scale,), parent)
        self._context = context
        self._subject = subject
        self._device_name = name_device(job.cluster, route.device)
        heading = tr("&Speed of {device}", device=escape_mnemonic(self._device_name))
        if route.device.kind is DeviceKind.PATH:
            heading = tr(
                "&Speed of {node}'s path", node=escape_mnemonic(node_name(job.cluster, NodeId(route.device.node or 0)))
            )
        self.speed = self.add_slider(self.scale, heading, "storage speed")
        enter_text = "&Enter the file system..." if route.volumes_as_ntfs else "&Enter the real speed..."
        self.enter_link = link_button(tr(enter_text), "enter real speed", self._enter_real_speed)
        self._column.addWidget(self.enter_link, 0, Qt.AlignmentFlag.AlignLeft)
        self.graphs = WritingGraphs(job, self.scale)
        self.lay_out(self.graphs, vbox(spring(), margins=0))
        self.answer.keep_room_for_picture(lambda: self.graphs.minimumSizeHint().height())

    @property
    def has_its_objects(self) -> bool:
        return device_exists(self._job.cluster, self.experiment.route.device)

    @property
    def can_change_lab(self) -> bool:
        return super().can_change_lab and self.experiment.route.can_be_kept

    def describe_job(self) -> str:
        return self._subject

    def describe_real_value(self, scale: ConditionScale) -> str:
        route = self.experiment.route
        values = {"device": self._device_name, "speed": scale.format(route.real.bytes_per_second)}
        if route.has_tracks:
            return tr("{device} has {speed}.", **values)
        return tr("{device}: hvgui assumes {speed}.", **values)

    def describe_track(self, track: Track) -> str:
        return describe_notices(track, _TRACK_WORDS, is_speed=True)

    def describe_invented(self, conditions: WritingConditions) -> list[str]:
        tried = self.scale.format(conditions.bytes_per_second)
        real = self.scale.format(self.experiment.route.real.bytes_per_second)
        return [tr("{device} would have {tried}, not {real}.", device=self._device_name, tried=tried, real=real)]

    def answer_for(self, forecast: WritingForecast, real: WritingForecast) -> Brief:
        return answer_at_speed(self._job, self.experiment.route, forecast.preview, real.preview)

    def draw_forecasts(self, forecast: WritingForecast, real: WritingForecast) -> None:
        self.graphs.show_forecasts(self.experiment.route, forecast, real)

    def show_around_graphs(self, forecast: WritingForecast | None) -> None:
        del forecast
        self.enter_link.setVisible(not self.experiment.route.has_tracks and self._find_guess() is not None)
        why_not = "" if self._job.backend.is_simulated else tr("Enter it in a rehearsal.")
        enable_unless(self.enter_link, why_not)

    def _find_guess(self) -> TimeRange | None:
        """Return the range of the real conditions, if it's about something that can be entered."""
        real = self.experiment.reference
        time_range = None if real is None else real.preview.time_range
        return time_range if time_range is not None and narrowing_link(time_range) else None

    def _enter_real_speed(self) -> None:
        if (time_range := self._find_guess()) is not None:
            self._context.window.narrow_time_range(self.window(), time_range)
