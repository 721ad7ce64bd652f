"""The Add disk dialog: the form, the controllers, the guest's disks, and the activity of the disks over time."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent, QPen, QResizeEvent
from PySide6.QtWidgets import QAbstractScrollArea, QSizePolicy

from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import DiskKind, Slot
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.rules.guests import GuestDisk, guest_disks, is_linux
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_rate, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.features.storage.disks.add_disk_form import AddDisksPage, DiskFields
from hvgui.gui.features.storage.disks.controller_grid import SlotGrid, caption_width, scsi_count_text
from hvgui.gui.features.storage.disks.disk_traffic import DiskTraffic, disk_names
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE
from hvgui.gui.model.labels.jobs import format_time_left, solve_first
from hvgui.gui.model.measured import jobs_of, running_job_text, silence_text
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.forms.request_page import VmWatch
from hvgui.gui.widgets.live_dialog import LiveDialog
from hvgui.lab.forecasts.forecast_text import will_fail
from hvgui.lab.forecasts.preview import DiskMetric, PreviewQuestion
from hvgui.requests.checks.disk_plan import DiskPlan
from hvgui.requests.checks.real_faults import real_disk_problems
from hvgui.requests.storage.disks import AddDisks, CancelAddDisks

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Refusal
    from hvgui.lab.messages.frames import Frame

Verdict = tuple[str, str]
"""A sentence and its tone."""

_GAP = 4
_MAX_ROWS = 4
_MAX_NEW_ROWS = 2
"""More new disks share one row."""
_WINDOWS_LABEL = "New Volume"
"""The simulation gives it to the volumes of every guest."""


@dataclass
class _Addition:
    """A request with its expected outcome, and its progress once it has been sent."""

    request: AddDisks
    plan: DiskPlan
    planned: VirtualMachine
    progress: MigrationProgress | None = None
    ended: Task | None = None

    @property
    def slots(self) -> frozenset[Slot]:
        return frozenset(disk.slot for disk in self.plan.disks)

    @property
    def formats(self) -> bool:
        return self.request.format and bool(self.plan.blank)

    @property
    def takes_time(self) -> bool:
        return self.formats or self.plan.writing_bytes > 0

    def disks_in(self, vm: VirtualMachine) -> list[GuestDisk]:
        slots = self.slots
        return [one for one in guest_disks(vm) if one.disk.slot in slots]


def add_disk_dialog(vm: VmId, context: CommandContext) -> Steps:
    """Build the dialog for a VM."""
    disk = DiskFields(context.cluster, context.cluster.vms[vm])
    yield None
    form = AddDisksPage(vm, context, disk)
    yield form
    form.recheck()
    yield None
    return AddDiskDialog(form)


class AddDiskDialog(LiveDialog):
    """Shows what the form would do, then follows the request. It returns to the forecast when the form is changed."""

    def __init__(self, form: AddDisksPage) -> None:
        vm, context = form.vm.id, form.context
        if context.bridge is None:
            raise RuntimeError("no lab is open")
        self.form, self._vm_id, self._context = form, vm, context
        self._addition: _Addition | None = None
        self._was_attached = False
        super().__init__(context.parent, context.bridge, self.form)
        self._traffic = DiskTraffic()
        self.grid, self.guest_disks = SlotGrid(), DiskOverview()
        self._count = Label(role="muted", name="disk count")
        self.chart = LiveChart(
            tr("Disk activity of {vm}", vm=self.form.vm.name),
            Quantity.RATE,
            seconds_before=120.0,
            has_readings=self.is_followed,
        )
        note = tr("Stacked. As an estimate, the guest's load is spread evenly over its formatted disks.")
        note = tr("Stacked, as measured for each file.") if self.is_followed else note
        controllers = Label(tr("&Controllers"), role="section")
        controllers.setBuddy(self.grid)
        inside = Label(
            tr("Disks of {vm}" if self.is_followed else "Disks in {vm}", vm=self.form.vm.name), role="section"
        )
        self.pictures.setSpacing(10)
        add_layout(self.pictures, vbox(hbox(controllers, spring(), self._count), self.grid, spacing=6))
        add_layout(self.pictures, vbox(inside, self.guest_disks, spacing=6))
        add_layout(self.pictures, vbox((self.chart, 1), WrappedLabel(note, role="muted"), spacing=2), 1)
        self.stop = self.buttons.add(tr("Ca&ncel adding"), "cancel task", self._cancel, left=True)
        self.stop.hide()
        self.grid.chosen.connect(self.form.attach_at)
        self.form.edited.connect(self._begin_again)
        self.bridge.frame_arrived.connect(self._follow)
        self.bridge.request_refused.connect(self._take_refusal)
        VmWatch(self, context, (vm,))

    # The request

    @property
    def is_working(self) -> bool:
        """Whether the disks were requested and aren't ready yet."""
        addition = self._addition
        if addition is None or not self.form.is_sent:
            return False
        return addition.ended is None if addition.takes_time else not self._was_attached

    def accept(self) -> None:
        """Add the disks. After that, the main button only prepares the form for more."""
        if self.form.is_sent:
            self._begin_again()
        elif not self.form.why_not():
            self.redraw()
            self._was_attached = False
            self.setFocus()  # Otherwise the focus moves from the form to Close, which Enter would then press.
            super().accept()

    def _begin_again(self) -> None:
        if self.form.is_sent:
            if self._addition is not None and self.began_seconds is not None:
                until_seconds = math.inf if self._are_attached() else self.now_seconds
                self._traffic.remember(self._addition.slots, self.began_seconds, until_seconds)
            self.began_seconds = None
            self.forecast.release()
            self.form.begin_again(were_added=self._are_attached())

    def leave_real_step(self, *, is_done: bool) -> None:
        self.form.begin_again(were_added=is_done)

    def _are_attached(self) -> bool:
        keys = {disk.key for disk in self.form.vm.disks}
        return self._addition is not None and all(disk.key in keys for disk in self._addition.plan.disks)

    def _cancel(self) -> None:
        task = self._task()
        if task is not None:
            self._context.submit((CancelAddDisks(task.id),))

    def _task(self) -> Task | None:
        task_id = self.form.vm.task
        task = None if task_id is None else self.bridge.cluster.tasks.get(task_id)
        return task if task is not None and task.kind is TaskKind.ADD_DISKS else None

    def _follow(self, frame: Frame) -> None:
        addition = self._addition
        if addition is None or self._vm_id not in self.bridge.cluster.vms or not self.is_working:
            return
        vm = self.form.vm
        self._was_attached = self._are_attached()
        addition.progress = next((one for one in reversed(frame.migrations) if one.task == vm.task), addition.progress)
        ended = (one for one in frame.ended_tasks if one.kind is TaskKind.ADD_DISKS and one.vm == vm.id)
        addition.ended = next(ended, None)
        self.recheck()

    def _take_refusal(self, refusal: Refusal) -> None:
        if self._addition is not None and refusal.submission.request == self._addition.request:
            self._begin_again()

    def _take_world(self, opening: object) -> None:
        """Show the VM as it is after an undo or a jump in time, because the tracked request may not have happened."""
        if self._vm_id in self.bridge.cluster.vms:
            self._begin_again()
            super()._take_world(opening)
        self._traffic.return_to(self.now_seconds)

    def recheck(self, *_: object) -> None:
        super().recheck()
        self.form.setEnabled(not self.is_working)
        if self.real_step is not None and self.real_step.step is not None:
            return
        if self.form.is_sent and not self.is_working:
            self.buttons.set_main_button(
                tr("&Add another disk") if self._are_attached() else tr("Edit and try &again"), ""
            )
        elif not self.form.is_sent and (self.form.problem is not None or self._why_unread()):
            is_watched = bool(running_job_text(jobs_of(self.bridge, self._vm_id)))
            self.buttons.reason.setText(tr("Wait until this job has finished.") if is_watched else solve_first())

    # The pictures

    def redraw(self) -> None:
        if self._vm_id not in self.bridge.cluster.vms:
            return
        cluster, form, vm = self.bridge.cluster, self.form, self.form.vm
        if not form.is_sent:
            self._take_plan()
        addition = self._addition
        is_over = form.is_sent and not self.is_working
        shown = vm if addition is None or is_over else addition.planned
        slots = frozenset() if addition is None else addition.slots
        self.grid.show_vm(cluster, vm, shown)
        self._count.setText(scsi_count_text(cluster, shown))
        self.guest_disks.show_vm(shown, slots, 1.0 if is_over else self._ready_share(), sees_guest=not self.is_followed)
        self._draw_activity(shown, slots, has_forecast=not is_over)
        self.stop.setVisible(self.is_working and self._task() is not None)
        self.verdict.show_message(*self._verdict())

    def _take_plan(self) -> None:
        """Work out the outcome when the form has been checked again."""
        request, plan = self.form.checked, self.form.plan
        if request is None or plan is None:
            self._addition = None
        elif self._addition is None or self._addition.plan is not plan:
            self._addition = _Addition(request, plan, plan.outcome(formats=request.format))
        else:
            return
        is_ready = request is not None and self.form.problem is None
        commands = request.powershell(self.bridge.cluster) if request is not None and is_ready else ""
        self.command.show_commands(tuple(commands.splitlines()))

    def _ready_share(self) -> float:
        progress = self._addition.progress if self._addition is not None else None
        if progress is None:
            return 0.0
        return min(0.99, progress.sent_bytes / max(1, progress.sent_bytes + progress.rest_bytes))

    def _draw_activity(self, vm: VirtualMachine, new: frozenset[Slot], *, has_forecast: bool) -> None:
        groups = self._traffic.groups(vm, new, self.began_seconds)
        metrics = [DiskMetric(vm.id, group.present) for group in groups]
        if not self.form.is_sent:
            requests = () if self._addition is None or self.form.why_not() else (self._addition.request,)
            asked = tuple(metric for metric in metrics if metric.slots)
            self.forecast.ask(PreviewQuestion(requests, asked, (vm.id,)))
        self._traffic.take_points(history_of(self.bridge), vm.id)
        curves: list[Curve] = []
        for group, metric in zip(groups, metrics, strict=True):
            measured, ahead = self._traffic.line_of(group), self.forecast.line(metric)
            # The line of an idle disk would only hide that of the disk below it.
            is_idle = bool(curves) and not ahead[1].any()
            if not has_forecast or (new.isdisjoint(group.present) and (is_idle or self.is_followed)):
                ahead = EMPTY_LINE
            if group.present or measured[1].any():
                curves.append(Curve(group.name, group.role, measured, ahead, stacked=True, outlined=True))
        bands = job_bands(jobs_of(self.bridge, vm.id), self.bridge.time_ns)
        began_seconds = self.forecast.held_seconds if self.is_followed else self.began_seconds
        self.chart.show_curves(curves, self.now_seconds, began_seconds=began_seconds, bands=bands)

    # The verdict

    def _verdict(self) -> Verdict:
        addition, form = self._addition, self.form
        if addition is not None and form.is_sent:
            return (self._progress_text(addition), "muted") if self.is_working else self._result(addition)
        if job := running_job_text(jobs_of(self.bridge, self._vm_id)):
            return job, "accent"
        if form.problem is not None:
            return str(form.problem), "bad"
        if unread := self._why_unread():
            return unread, "bad"
        if addition is None or form.why_not():
            return form.why_not(), "muted" if form.is_waiting else "warning"
        silence = silence_text(self.bridge.cluster, (form.vm.owner,))
        return (silence, "warning") if silence else self._forecast_verdict(addition)

    def _why_unread(self) -> str:
        reasons = ((field.caption, field.why_unread()) for field in self.form.fields)
        return next((f"{without_mnemonic(caption)}: {why}" for caption, why in reasons if why), "")

    def _forecast_verdict(self, addition: _Addition) -> Verdict:
        """Describe what will happen, using the forecast if it takes time."""
        vm, preview = self.form.vm, self.forecast.preview
        seconds = 0.0
        if addition.takes_time:
            if preview is None or not self.forecast.is_current:
                return self.forecast.failure or tr("Calculating how long this will take..."), "muted"
            failed = [one.message for one in preview.tasks if one.state is not TaskState.SUCCEEDED]
            if preview.refusals or failed:
                return str(preview.refusals[0]) if preview.refusals else will_fail(failed[0]), "bad"
            if preview.duration_seconds is None:
                size = format_bytes(addition.plan.writing_bytes)
                return tr("Writing {size} will take longer than the forecast period.", size=size), "warning"
            seconds = preview.duration_seconds
            later = next((one.state for one in preview.vms if one.id == vm.id), vm.state)
            if later is not vm.state:
                return tr("{vm} will be {state} by the time this is done.", vm=vm.name, state=label(later)), "warning"
        count, names = len(addition.slots), {"vm": vm.name, "time": format_time_left(seconds)}
        if addition.plan.writing_bytes:
            first = counted(
                count,
                "The disk will be ready after about {time}.",
                "The {count} disks will be ready after about {time}.",
                **names,
            )
            first += " " + tr("{size} will be written first.", size=format_bytes(addition.plan.writing_bytes))
        elif vm.is_running:
            first = counted(
                count,
                "{vm} will detect the disk immediately.",
                "{vm} will detect the {count} disks immediately.",
                **names,
            )
        else:
            first = counted(
                count,
                "{vm} will detect the disk when it starts.",
                "{vm} will detect the {count} disks when it starts.",
                **names,
            )
        text = " ".join(filter(None, (first, *self._forecast_notes(addition, names["time"]))))
        # The form says why.
        return text, "warning" if any(real_disk_problems(self.bridge.cluster, vm)) else "good"

    def _forecast_notes(self, addition: _Addition, time: str) -> list[str]:
        plan, notes = addition.plan, []
        if plan.controllers:
            notes.append(
                counted(
                    plan.controllers,
                    "A SCSI controller will be added.",
                    "{count} SCSI controllers will be added.",
                )
            )
        blank = {disk.slot for disk in plan.blank}
        known = drive_letters(
            addition.planned, [one for one in addition.disks_in(addition.planned) if one.disk.slot not in blank]
        )
        if known and not self.is_followed:
            notes.append(tr("The guest will recognize {letters} with the data on it.", letters=known))
        if addition.formats and not plan.writing_bytes:
            notes.append(tr("Formatting will take about {time}.", time=time))
        elif blank and not addition.formats and self.form.vm.is_running:
            notes.append(counted(len(blank), "It won't be initialized.", "They won't be initialized."))
        if self.form.vm.guest.is_system_assumed and not self.is_followed:
            notes.append(tr("The guest is assumed to run Windows."))
        return notes

    def _progress_text(self, addition: _Addition) -> str:
        task, progress = self._task(), addition.progress
        if task is None:
            return counted(len(addition.slots), "Adding the disk...", "Adding {count} disks...")
        words = f"{task.message}."
        if progress is not None and progress.phase is task.phase and progress.seconds_left_high is not None:
            left = format_time_left(progress.seconds_left_high)
            if task.phase is Phase.FORMATTING:
                return tr("{doing} About {time} left.", doing=words, time=left)
            rate = format_rate(progress.link_bytes_per_second)
            return tr("{doing} About {time} left at {rate}.", doing=words, time=left, rate=rate)
        return words

    def _result(self, addition: _Addition) -> Verdict:
        task, vm = addition.ended, self.form.vm
        if task is not None and task.state is not TaskState.SUCCEEDED:
            return f"{task.message}.", "bad" if task.state is TaskState.FAILED else "warning"
        count, disks = len(addition.slots), addition.disks_in(vm)
        said = [counted(count, "The disk was added to {vm}.", "{count} disks were added to {vm}.", vm=vm.name)]
        letters = drive_letters(vm, disks)
        if task is not None and task.ended_ns is not None:
            said.append(tr("It took {time}.", time=format_time_left(in_seconds(task.ended_ns - task.asked_ns))))
        if vm.is_running and letters:
            said.append(tr("The guest can use {letters} now.", letters=letters))
        elif vm.is_running and any(one.contents.style is None for one in disks):
            said.append(counted(count, "Initialize it in Disk Management.", "Initialize them in Disk Management."))
        return " ".join(said), "good"


@dataclass(frozen=True)
class DiskRow:
    """One bar."""

    caption: str
    text: str
    size_bytes: int
    is_new: bool = False
    ready_share: float = 1.0
    """The progress of a new disk. It is dashed until it's ready."""
    more_bytes: int = 0
    """The part of its size that is being added. It stands out like a new disk."""

    @property
    def stands_out(self) -> bool:
        """Whether all or a part of it is new."""
        return self.is_new or self.more_bytes > 0


class DiskOverview(QAbstractScrollArea):
    """Bars proportional to the disk sizes. For display only; `DiskBars` is the interactive version."""

    def __init__(self, name: str = "guest disks", spoken: str = "", *, text_share: float = 1 / 3) -> None:
        """`text_share` of the width is for the text, so that small disks can be read, too."""
        super().__init__()
        self._text_share = text_share
        self.setObjectName(name)
        self.setAccessibleName(spoken or tr("Disks in the guest"))
        self.setFrameShape(QAbstractScrollArea.Shape.NoFrame)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Maximum)
        self.viewport().setAutoFillBackground(False)
        self.rows: tuple[DiskRow, ...] = ()

    def show_vm(
        self, vm: VirtualMachine, new: Collection[Slot] = (), ready_share: float = 0.0, *, sees_guest: bool = True
    ) -> None:
        """Draw the disks of a VM. Those at the locations `new` stand out, and are filled as far as they are ready.

        Without `sees_guest`, a disk has the name of its file instead of its volumes.
        """
        disks = guest_disks(vm)
        added = [one for one in disks if one.disk.slot in new]
        apart = len(added) <= _MAX_NEW_ROWS
        rows: list[DiskRow] = []
        for one in disks:
            caption, is_new = disk_names(vm, [one]), one.disk.slot in new
            if apart or not is_new:
                text = _text(vm, one) if sees_guest else f"{one.disk.name}, {format_bytes(one.disk.size_bytes)}"
                rows.append(DiskRow(caption, text, one.disk.size_bytes, is_new, ready_share if is_new else 1.0))
            elif one is added[0]:
                size_bytes = sum(each.disk.size_bytes for each in added)
                rows.append(DiskRow(tr("New"), _text_of_many(vm, added), size_bytes, True, ready_share))
        self.show_rows(rows)

    def show_growth(self, vm: VirtualMachine, slot: Slot, old_bytes: int, ready_share: float) -> None:
        """Draw the disks of a VM, of which the one at `slot` was smaller before."""
        rows: list[DiskRow] = []
        for seen in guest_disks(vm):
            more_bytes = seen.disk.size_bytes - old_bytes if seen.disk.slot == slot else 0
            text = _text(vm, seen, seen.disk.size_bytes - more_bytes)
            rows.append(DiskRow(disk_names(vm, [seen]), text, seen.disk.size_bytes, False, ready_share, more_bytes))
        self.show_rows(rows)

    def show_rows(self, rows: Sequence[DiskRow]) -> None:
        """Draw these bars."""
        if tuple(rows) == self.rows:
            return
        moved = [row.stands_out for row in rows] != [row.stands_out for row in self.rows]
        self.rows = tuple(rows)
        self.setAccessibleDescription(". ".join(f"{row.caption}: {row.text}" for row in rows))
        if moved:
            self.updateGeometry()
            self._scroll_to_new()
        self.viewport().update()

    @property
    def _step(self) -> int:
        return self.fontMetrics().height() + 10 + _GAP

    def _scroll_to_new(self) -> None:
        bar, height = self.verticalScrollBar(), self.viewport().height() + _GAP
        bar.setRange(0, max(0, len(self.rows) * self._step - height))
        bar.setPageStep(height)
        bar.setSingleStep(self._step)
        last = max((y + 1 for y, row in enumerate(self.rows) if row.stands_out), default=0)
        bar.setValue(last * self._step - height)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus if bar.maximum() else Qt.FocusPolicy.NoFocus)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Keep the new disks in view."""
        super().resizeEvent(event)
        self._scroll_to_new()

    def sizeHint(self) -> QSize:
        """Return the size for up to four rows."""
        return QSize(300, min(_MAX_ROWS, max(1, len(self.rows))) * self._step - _GAP)

    def minimumSizeHint(self) -> QSize:
        """Return the size for up to two rows."""
        return QSize(200, min(2, max(1, len(self.rows))) * self._step - _GAP)

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw the rows that are in view."""
        painter = QPainter(self.viewport())
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        largest = max((row.size_bytes for row in self.rows), default=0) or 1
        for y, row in enumerate(self.rows):
            top = y * self._step - self.verticalScrollBar().value()
            if -self._step < top < self.viewport().height():
                self._paint_row(painter, row, top, row.size_bytes / largest)
        painter.end()

    def _paint_row(self, painter: QPainter, row: DiskRow, top: int, share: float) -> None:
        metrics, left = self.fontMetrics(), caption_width(self)
        room = self.viewport().width() - left - (5 if self.verticalScrollBar().maximum() else 1)
        share = self._text_share + (1.0 - self._text_share) * share
        width = min(room, max(round(room * share), metrics.horizontalAdvance(row.text) + 22))
        box = QRectF(left + 0.5, top + 0.5, width, self._step - _GAP - 1)
        painter.setPen(QColor(colors().text))
        painter.drawText(QRectF(0, box.top(), left, box.height()), Qt.AlignmentFlag.AlignVCenter, row.caption)
        if row.more_bytes <= 0:
            self._paint_bar(painter, box, row.text, row.ready_share if row.is_new else None)
            return
        more = f"+ {format_bytes(row.more_bytes)}"
        least_old, least_new = (metrics.horizontalAdvance(text) + 22 for text in (row.text, more))
        width = min(room, max(width, least_old + least_new))
        new_width = max(least_new, min(width - least_old, round(width * row.more_bytes / row.size_bytes)))
        box.setWidth(width)
        self._paint_bar(painter, box.adjusted(0, 0, -new_width - 3, 0), row.text, None)
        self._paint_bar(painter, box.adjusted(width - new_width, 0, 0, 0), more, row.ready_share)

    def _paint_bar(self, painter: QPainter, box: QRectF, text: str, ready_share: float | None) -> None:
        """Draw one bar. `ready_share` is None unless it's new."""
        scheme, is_new, done = colors(), ready_share is not None, 1.0 if ready_share is None else ready_share
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.blue_band if is_new else scheme.window))
        painter.drawRoundedRect(box, 4, 4)
        if is_new and done > 0.0:
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(box.adjusted(0, 0, (done - 1.0) * box.width(), 0), 4, 4)
        line = Qt.PenStyle.DashLine if done < 1.0 else Qt.PenStyle.SolidLine
        painter.setPen(QPen(QColor(scheme.accent if is_new else scheme.border), 1, line))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawRoundedRect(box, 4, 4)
        painter.setPen(QColor(scheme.accent if done == 0.0 else scheme.text))
        text = self.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, round(box.width()) - 16)
        painter.drawText(box.adjusted(10, 0, 0, 0), Qt.AlignmentFlag.AlignVCenter, text)


def drive_letters(vm: VirtualMachine, disks: Sequence[GuestDisk]) -> str:
    """Return the drive letters on some disks: `F:`, `F:, G:` or `F: to Z:`. Empty if they have none, as in Linux."""
    if is_linux(vm.guest):
        return ""
    letters = sorted(f"{part.letter}:" for one in disks for part in one.contents.partitions if part.letter)
    return ", ".join(letters) if len(letters) <= 3 else tr("{first} to {last}", first=letters[0], last=letters[-1])


def _text(vm: VirtualMachine, one: GuestDisk, size_bytes: int = 0) -> str:
    contents = one.contents
    volumes = [part for part in contents.partitions if part.letter or part.mount_path or not part.boot]
    names: list[str] = []
    for part in volumes:
        name = part.label or (tr("System") if part.boot else tr("Volume"))
        if is_linux(vm.guest) and part.label == _WINDOWS_LABEL:
            name = tr("Data")
        access = f"{part.letter}:" if part.letter else part.mount_path
        names.append(f"{name} ({access})" if access and not is_linux(vm.guest) else name)
    if contents.style is None:
        names = [tr("Not initialized")]
    notes = [tr("pass-through")] * (one.disk.kind is DiskKind.PHYSICAL) + [tr("shared")] * one.disk.shared
    notes += [tr("offline")] * (not contents.online)
    return ", ".join((*(names or [tr("Unallocated")]), format_bytes(size_bytes or one.disk.size_bytes), *notes))


def _text_of_many(vm: VirtualMachine, disks: Sequence[GuestDisk]) -> str:
    blank = sum(one.contents.style is None for one in disks)
    parts = [drive_letters(vm, disks), tr("{count} not initialized", count=blank) if blank else ""]
    size = tr("{size} in total", size=format_bytes(sum(one.disk.size_bytes for one in disks)))
    return ", ".join(filter(None, (disk_names(vm, disks), *parts, size)))
