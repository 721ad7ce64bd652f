"""The lower graph of a disk that starts small: Afterward's picture of its volume, with how far the file can grow."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.margin_pictures import SpacePicture
from hvgui.cluster.rules.storage.volume_space import place_size
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.graphs.chart_parts.legend import Legend
from hvgui.gui.jobs.afterward.space_chart import SpaceChart
from hvgui.gui.jobs.afterward.titles import JobSides
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.terms import local_ns
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox
from hvgui.requests.checks.storage.storage_checks import GROWING


class SpaceLane(QWidget):
    """Keeps its last picture while the next one is calculated, so that the graphs don't jump with each key."""

    def __init__(self, job: AddDiskJob, parent: QWidget) -> None:
        super().__init__(parent)
        self._job = job
        self._drawn: tuple[SpacePicture, int] | None = None
        self.legend = Legend("", (), self)
        self.chart = SpaceChart(self)
        self.chart.surroundings = self
        self.setLayout(vbox(self.legend, (self.chart, 1), margins=0, spacing=0))
        self.hide()

    def draw(self) -> None:
        """Show the volume, if a new file can grow there and its space is known."""
        job = self._job
        growth_bytes = self._growth_bytes()
        if not growth_bytes or job.moves_data or job.has_added_nothing or place_size(job.cluster, job.place) is None:
            self.hide()
            return
        name = job.place.name_in(job.cluster)
        picture = self._find_picture(name)
        if picture is None and self._drawn is not None and self._awaits_picture():
            # The band follows the size at once.
            picture = self._drawn[0] if self._drawn[0].subject == name else None
        if picture is not None and (picture, growth_bytes) != self._drawn:
            self._drawn = (picture, growth_bytes)
            now = job.cluster.calendar.moment(local_ns(job.bridge.time_ns))
            sides = JobSides(tr("With the disk"), tr("Without the disk"))
            self.chart.show_picture(picture, sides, None if now is None else now.date(), growth_bytes)
            self.legend.restyle(tr("Space on {place}", place=name), self.chart.lines)
            self.legend.show_figures([""] * len(self.chart.lines))
        self.setVisible(picture is not None or (self._drawn is not None and self._awaits_picture()))

    def _growth_bytes(self) -> int:
        job = self._job
        growing = [disk for disk in job.added.created if disk.kind in GROWING and job.place.holds(job.cluster, disk)]
        return sum(disk.size_bytes - disk.file_bytes for disk in growing)

    def _awaits_picture(self) -> bool:
        job = self._job
        if job.phase is not JobPhase.DRAFTING:
            return job.afterward.is_coming
        return job.harm() is None

    def _find_picture(self, name: str) -> SpacePicture | None:
        job = self._job
        answers = job.afterward.answers
        if job.phase is JobPhase.DRAFTING:
            harm = job.harm()
            answers = () if harm is None else harm.afterward
        pictures = (picture for answer in answers for picture in answer.pictures if isinstance(picture, SpacePicture))
        return next((picture for picture in pictures if picture.subject == name), None)
