"""Offers other conditions for a draft that has something to write, and finds the device to try."""

from typing import TYPE_CHECKING, Any

from hvgui.cluster.results.devices import Device, DeviceKind
from hvgui.cluster.rules.storage.neighbors import is_load_known
from hvgui.cluster.values.ids import SanId
from hvgui.gui.jobs.experiment.mode import ExperimentMode
from hvgui.gui.jobs.experiment.writing.view import WritingExperimentView
from hvgui.gui.jobs.graphs.load_views import device_of_place
from hvgui.gui.jobs.graphs.route import device_exists, find_route, is_speed_known
from hvgui.gui.jobs.graphs.views import writes_anything
from hvgui.gui.jobs.real_writing.job import WritingJob
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.experiments.writing_experiment import (
    WritingConditions,
    WritingRoute,
    has_speed_setting,
    speed_of,
)

if TYPE_CHECKING:
    from hvgui.gui.jobs.dialogs.dialog import JobDialog


class WritingExperimentMode(ExperimentMode[WritingRoute, WritingExperimentView]):
    """The device stays the same while the experiment is open, even if a later forecast has another limit."""

    tip = "Shows the forecast for another speed of the storage."

    def __init__(self, dialog: JobDialog[Any]) -> None:
        super().__init__(dialog)
        self._job: WritingJob[Any] = dialog.job

    def is_offered(self) -> bool:
        return self._find_device() is not None

    def why_not(self) -> str:
        return super().why_not() or ("" if self._job.forecast.is_current else tr("Calculating the forecast..."))

    def find_route(self) -> WritingRoute | None:
        job = self._job
        cluster = job.cluster
        device = self._find_device() if self.view is None else self.view.experiment.route.device
        question = job.question()
        if device is None or question is None or not job.draft.can_be_sent or not device_exists(cluster, device):
            return None
        is_known = is_speed_known(cluster, device) and is_load_known(cluster, job.place)
        as_ntfs = job.volumes_on_assumed_refs
        has_tracks = is_known and device.kind is not DeviceKind.DRIVE and not as_ntfs
        real = WritingConditions(speed_of(cluster, device))
        return WritingRoute(question, device, real, has_tracks, has_speed_setting(cluster, device), as_ntfs)

    def _find_device(self) -> Device | None:
        """Return what limits the job, or else what it writes to. None: it moves no data."""
        if not writes_anything(self._job) or not self._job.moves_data:
            return None
        route = find_route(self._job)
        stop = None if route is None else route.limit or route.destination
        if stop is None:
            # A job of less than a second has no route, but would have one on slower storage.
            return device_of_place(self._job.cluster, self._job.place)
        device = stop.device
        if device.kind is DeviceKind.PATH and self._job.cluster.pool.is_san(SanId(device.number)):
            # A pool has no paths with a speed of their own.
            return Device(DeviceKind.SAN, number=device.number)
        return device

    def build_view(self, route: WritingRoute) -> WritingExperimentView:
        subject = self._dialog.draft_brief().sentence
        return WritingExperimentView(self._dialog.context, self._job, route, subject, self._dialog)

    def use_conditions(self, route: WritingRoute, conditions: WritingConditions) -> None:
        self._job.bridge.submit_all(route.requests_to_set(conditions))
