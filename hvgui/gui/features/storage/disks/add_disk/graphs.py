"""The pictures below the answer: the volume's space, the VM's slots, and one of two views in real time."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.add_disk.slot_cards import SlotCards
from hvgui.gui.features.storage.disks.disk_overview import DiskOverview
from hvgui.gui.features.storage.disks.traffic_curves import traffic_curves
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.graphs.plot import ShadedBand
from hvgui.gui.graphs.range_chart import RangeChart
from hvgui.gui.model.measured import jobs_of
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.space.volume_effect import VolumeEffect
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, push_button, spring, vbox

_ACTIVITY_PLOT_HEIGHT = 80


class AddDiskGraphs(QWidget):
    """Until the user selects a view, it shows a range, or a volume that gets much data, or else the VM's disks."""

    def __init__(self, job: AddDiskJob) -> None:
        super().__init__()
        self._job = job
        self._has_user_selected = False
        self._space_title = Label(parent=self, role="section")
        self.space = SpaceBar(self, bar_lines=2.4)
        self.slots = SlotCards(self)
        self._range_button = self._view_button("left to write")
        self._range_button.setText(tr("Left to write"))
        self.range_chart = RangeChart(self)
        self._volume_button = self._view_button("effect on volume")
        self._disks_button = self._view_button("disks of vm")
        self.effect = VolumeEffect(job.bridge, self)
        self._disks_view = QWidget(self)
        self.guest_disks = DiskOverview(max_rows=3)
        self.activity = LiveChart(
            tr("Disk activity"),
            Quantity.RATE,
            self._disks_view,
            seconds_before=120.0,
            min_plot_height=_ACTIVITY_PLOT_HEIGHT,
            has_readings=not job.venue.is_simulated,
        )
        self._disks_view.setLayout(vbox(self.guest_disks, (self.activity, 1), margins=0, spacing=6))
        self.effect.hide()
        space = vbox(self._space_title, self.space, spacing=0)
        buttons = hbox(self._range_button, self._volume_button, self._disks_button, spring(), spacing=6)
        views = ((self.range_chart, 1), (self.effect, 1), (self._disks_view, 1))
        self.setLayout(vbox(space, self.slots, buttons, *views, margins=0, spacing=8))

    def _view_button(self, name: str) -> QPushButton:
        button = push_button("", name, self._take_selection, self)
        button.setCheckable(True)
        button.setAutoExclusive(True)
        return button

    def _take_selection(self) -> None:
        self._has_user_selected = True
        self.draw()

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        vm = job.vm_afterward
        self._draw_space()
        self.slots.show_vm(job.cluster, vm, job.new_slots, is_attached=job.is_attached)
        self._update_buttons()
        bands = job_bands(jobs_of(job.bridge, vm.id), job.bridge.time_ns)
        if self._range_button.isChecked() and job.drawn_range is not None:
            self._disks_view.hide()
            self.effect.hide()
            self.range_chart.show()
            self.range_chart.show_range(job.drawn_range, job.now_seconds)
            return
        self.range_chart.hide()
        if self._volume_button.isChecked():
            self._disks_view.hide()
            self.effect.show()
            self._draw_effect(bands)
        else:
            self.effect.hide()
            self._disks_view.show()
            self._draw_disks(vm, bands)

    def _update_buttons(self) -> None:
        job = self._job
        self._volume_button.setText(tr("Effect on {place}", place=self._button_name(job.place.name_in(job.cluster))))
        self._disks_button.setText(tr("Disks of {vm}", vm=self._button_name(job.vm.name)))
        self._range_button.setVisible(job.drawn_range is not None)
        if self._range_button.isChecked() and job.drawn_range is None:
            self._volume_button.setChecked(True)
        is_typing = bool(job.draft.obstacle) and self._volume_button.isChecked()
        if self._has_user_selected or is_typing:
            return
        if job.drawn_range is not None:
            self._range_button.setChecked(True)
        elif job.added.writing_bytes and not job.place.is_local:
            self._volume_button.setChecked(True)
        else:
            self._disks_button.setChecked(True)

    def _button_name(self, name: str) -> str:
        metrics = self.fontMetrics()
        return escape_mnemonic(metrics.elidedText(name, Qt.TextElideMode.ElideMiddle, 12 * metrics.height()))

    def _draw_space(self) -> None:
        job = self._job
        self._space_title.setText(tr("Space on {place}", place=job.place.name_in(job.cluster)))
        self.space.show_place(job.cluster, job.place, space_change(job), focus=job.vms)

    def _draw_effect(self, bands: Sequence[ShadedBand]) -> None:
        job = self._job
        if job.phase.is_over:
            self.effect.show_effect(job.place, None, job.began_seconds, bands, _span_of_finished(job))
        else:
            self.effect.show_effect(job.place, job.forecast.line, job.began_seconds, bands)

    def _draw_disks(self, vm: VirtualMachine, bands: Sequence[ShadedBand]) -> None:
        job = self._job
        self.guest_disks.show_vm(vm, job.new_slots, job.done_share, sees_guest=not is_imported(job.cluster))
        curves = traffic_curves(job, job.traffic, job.traffic_groups(), job.new_slots)
        self.activity.show_curves(curves, job.now_seconds, began_seconds=job.began_seconds, bands=bands)


def space_change(job: AddDiskJob) -> SpaceChange:
    """Return what the job adds to the place that is shown."""
    whole_luns = [disk for disk in job.added.disks if disk.kind is DiskKind.PHYSICAL]
    disks = [disk for disk in (*job.added.created, *whole_luns) if job.place.holds(disk)]
    if job.has_added_nothing or not disks:
        return NO_CHANGE
    file_bytes = sum(disk.file_bytes or disk.size_bytes for disk in disks)
    max_bytes = sum(disk.size_bytes for disk in disks)
    if job.is_attached:
        return SpaceChange(file_bytes, max_bytes, tr("New"), done_share=1.0, is_booked=True)
    # A volume counts a file from the start, and a dedicated LUN once it's attached.
    is_booked = job.task is not None and job.place.volume is not None
    return SpaceChange(file_bytes, max_bytes, tr("New"), job.done_share, is_booked)


def _span_of_finished(job: AddDiskJob) -> tuple[float, float] | None:
    """Return a time axis that keeps the whole task in view, however long ago it was."""
    if job.task is None or job.task.ended_ns is None:
        return None
    began_seconds = in_seconds(job.task.asked_ns)
    ended_seconds = in_seconds(job.task.ended_ns)
    margin_seconds = max(30.0, 0.1 * (ended_seconds - began_seconds))
    return began_seconds - margin_seconds, ended_seconds + margin_seconds
