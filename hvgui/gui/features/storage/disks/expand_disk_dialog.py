"""The Expand disk dialog: the form, the guest's disks, the space on the volume, and the disk activity over time."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.rules.guests import GuestDisk, disk_at, guest_disks
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_rate, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.add_disk_dialog import DiskOverview, DiskRow, Verdict, drive_letters
from hvgui.gui.features.storage.disks.disk_traffic import DiskTraffic, disk_names
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE
from hvgui.gui.model.labels.jobs import format_time_left, solve_first
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Label, WrappedLabel, push_button, vbox
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity
from hvgui.gui.widgets.forms.quantity_field import SIZE, larger_size
from hvgui.gui.widgets.forms.request_page import RequestPage, VmWatch
from hvgui.gui.widgets.live_dialog import LiveDialog
from hvgui.lab.forecasts.forecast_text import will_fail
from hvgui.lab.forecasts.preview import DiskMetric, PreviewQuestion
from hvgui.requests.checks.disk_plan import slot_text
from hvgui.requests.checks.storage_checks import place_of
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.storage.expand_disk import CancelExpandDisk, ExpandDisk, last_volume, why_not_while_running
from hvgui.requests.vms.lifecycle import ShutDownVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Refusal
    from hvgui.lab.messages.frames import Frame

_MIN_LETTERS = 12


def expand_disk_dialog(ref: Ref, context: CommandContext) -> ExpandDiskDialog:
    """Build the dialog for a disk, or for a VM. It then begins with a disk that can be expanded while the VM runs."""
    if ref.kind is Kind.DISK:
        return ExpandDiskDialog(ExpandDiskPage(*ref.disk, context))

    def obstacles(seen: GuestDisk) -> tuple[bool, bool]:
        return seen.disk.kind is DiskKind.PHYSICAL, bool(why_not_while_running(context.cluster, seen.disk))

    first = min(guest_disks(context.cluster.vms[ref.vm]), key=obstacles)
    return ExpandDiskDialog(ExpandDiskPage(ref.vm, first.disk.slot, context))


class ExpandDiskPage(RequestPage):
    """Which disk of a VM is expanded, and how far."""

    edited = Signal()
    """Emitted when the user changes something, before it is checked."""

    def __init__(self, vm: VmId, slot: Slot, context: CommandContext) -> None:
        self.vm_id, self.context = vm, context
        self.problem: Problem | None = None
        self.is_sent = False
        """The form isn't checked then, because the disk is busy or has that size already."""
        self.disk = choice("disk to expand", tr("&Disk"), slot, self._choices())
        if isinstance(self.disk.control, QComboBox):
            self.disk.control.setMinimumContentsLength(_MIN_LETTERS)
        self._proposed_for = slot
        self.new_size = quantity("disk size", tr("New &size"), self._usual_bytes(), SIZE)
        self.extend = check_box(
            "extend volume",
            tr("&Extend its last volume in the guest"),
            True,
            shown=self._has_volume,
            tip=tr("Otherwise, the new space stays unallocated."),
        )
        self.shut_down = push_button(
            tr("Shut down {vm}", vm=escape_mnemonic(self.vm.name)), "shut down", self._shut_down
        )
        self.shut_down.setToolTip(tr("Shuts down the guest now. Its clients lose their connections."))
        rows = (
            Explanation(self._state_text, name="vm state", role=""),
            Label(tr("Virtual hard disk"), role="section"),
            *(self.disk, Explanation(self._about_disk, name="about the disk"), self.new_size),
            *(self.extend, self.shut_down),
        )
        title = tr("Expand disk of {vm}", vm=self.vm.name)
        super().__init__(context, title, rows, self._requests, name="expand disk", verb=tr("E&xpand disk"), vms=(vm,))
        self.form.setVerticalSpacing(10)

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.context.cluster.vms[self.vm_id]

    @property
    def seen(self) -> GuestDisk | None:
        """The selected disk. None: it has been removed."""
        return disk_at(self.vm, self.disk.value)

    def _choices(self) -> dict[Slot, str]:
        return {
            seen.disk.slot: ", ".join(filter(None, (disk_names(self.vm, [seen]), drive_letters(self.vm, [seen]))))
            for seen in guest_disks(self.vm)
        }

    def _usual_bytes(self) -> int:
        return larger_size(0 if self.seen is None else self.seen.disk.size_bytes)

    def _has_volume(self) -> bool:
        return self.seen is not None and last_volume(self.seen.contents) is not None

    def _state_text(self) -> str:
        if self.vm.is_running and self.seen and not why_not_while_running(self.context.cluster, self.seen.disk):
            return tr("{vm} keeps running meanwhile.", vm=self.vm.name)
        return tr("{vm} is {state}.", vm=self.vm.name, state=label(self.vm.state))

    def _about_disk(self) -> str:
        if self.seen is None:
            return ""
        disk = self.seen.disk
        return f"{disk.name}\n{format_bytes(disk.size_bytes)}, {label(disk.kind)}, {slot_text(disk.slot)}"

    def _shut_down(self) -> None:
        self.context.submit((ShutDownVm(self.vm_id),), starts_clock=True)

    def _requests(self) -> tuple[ExpandDisk]:
        extends = self.extend.value and self._has_volume()
        return (ExpandDisk(self.vm_id, self.disk.value, int(self.new_size.value), extends),)

    def pressed(self) -> bool:
        super().pressed()
        self.is_sent = True
        self.advise(())
        return True

    def propose_size(self) -> None:
        """Enter the next round size of the selected disk."""
        self._proposed_for = self.disk.value
        with self.filling():
            self.new_size.value = self._usual_bytes()

    def _take_change(self) -> None:
        if not self._is_filling:
            self.edited.emit()
        super()._take_change()

    def recheck(self) -> None:
        if self.vm_id not in self.context.cluster.vms:
            return
        if self.is_sent:
            self.refresh()
            return
        self.disk.offer(self._choices() or {self.disk.value: tr("None available")})
        if self.disk.value != self._proposed_for:
            self.propose_size()
        super().recheck()

    def _end(self, reason: str, problems: Sequence[Problem] = (), requests: tuple[Request, ...] = ()) -> None:
        self.problem = next(iter(blockers(tuple(problems))), None)
        needs_off = self.problem is not None and self.problem.code == "must-be-off"
        self.form.setRowVisible(self.shut_down, needs_off and not self.context.past_reason)
        super()._end(reason, problems, requests)

    def first_field(self) -> QWidget | None:
        """Return the size field, which is changed most often."""
        self.new_size.take_keyboard()
        return self.new_size.control


class ExpandDiskDialog(LiveDialog):
    """Shows what the form would do, then follows the request. It returns to the forecast when the form is changed."""

    def __init__(self, form: ExpandDiskPage) -> None:
        context = form.context
        if context.bridge is None:
            raise RuntimeError("no lab is open")
        self.form = form
        self._request: ExpandDisk | None = None
        self._old: VirtualDisk | None = None
        """The disk before the request."""
        self._progress: MigrationProgress | None = None
        self._ended: Task | None = None
        super().__init__(context.parent, context.bridge, form)
        self._traffic = DiskTraffic()
        self.guest_disks = DiskOverview()
        self.space = DiskOverview("storage space", tr("Space on the storage"), text_share=0.0)
        self._space_title = Label(role="section")
        self.chart = LiveChart(tr("Disk activity of {vm}", vm=form.vm.name), Quantity.RATE, seconds_before=120.0)
        note = tr("Stacked. As an estimate, the guest's load is spread evenly over its formatted disks.")
        if not form.vm.load.disk_iops.usual:
            note = tr("This guest has no disk load in the lab. Only the expansion of a fixed disk shows here.")
        inside = Label(tr("Disk Management in {vm}", vm=form.vm.name), role="section")
        add_layout(self.pictures, vbox(inside, self.guest_disks, spacing=6))
        add_layout(self.pictures, vbox(self._space_title, self.space, spacing=6))
        add_layout(self.pictures, vbox((self.chart, 1), WrappedLabel(note, role="muted"), spacing=2), 1)
        self.stop = self.buttons.add(tr("Ca&ncel expanding"), "cancel task", self._cancel, left=True)
        self.stop.hide()
        form.edited.connect(self._begin_again)
        self.bridge.frame_arrived.connect(self._follow)
        self.bridge.request_refused.connect(self._take_refusal)
        VmWatch(self, context, (form.vm_id,))

    # The request

    @property
    def _has_vm(self) -> bool:
        return self.form.vm_id in self.bridge.cluster.vms

    @property
    def _is_expanded(self) -> bool:
        disk = None if self._request is None else self._request.disk(self.bridge.cluster)
        return self._request is not None and disk is not None and disk.size_bytes >= self._request.new_bytes

    @property
    def _writing_bytes(self) -> int:
        return 0 if self._request is None or self._old is None else self._request.writing_bytes(self._old)

    @property
    def is_working(self) -> bool:
        """Whether the expansion was requested and hasn't ended."""
        if not self.form.is_sent or self._request is None or self._request.disk(self.bridge.cluster) is None:
            return False
        return self._ended is None and not self._is_expanded

    def accept(self) -> None:
        """Expand the disk. After that, the main button only prepares the form again."""
        if self.form.is_sent:
            if self._is_expanded:
                self.form.propose_size()
            self._begin_again()
        elif not self.form.why_not():
            self.redraw()
            self.setFocus()  # Otherwise the focus moves from the form to Close, which Enter would then press.
            super().accept()

    def _begin_again(self) -> None:
        if self.form.is_sent:
            self.form.is_sent, self.began_seconds, self._progress, self._ended = False, None, None, None
            self.forecast.release()
            self.form.recheck()

    def _task(self) -> Task | None:
        task_id = self.form.vm.task
        task = None if task_id is None else self.bridge.cluster.tasks.get(task_id)
        return task if task is not None and task.kind is TaskKind.EXPAND_DISK else None

    def _cancel(self) -> None:
        if (task := self._task()) is not None:
            self.form.context.submit((CancelExpandDisk(task.id),))

    def _follow(self, frame: Frame) -> None:
        if not self.form.is_sent or not self._has_vm or self._ended is not None:
            return
        vm = self.form.vm
        self._progress = next((one for one in reversed(frame.migrations) if one.task == vm.task), self._progress)
        ended = (task for task in frame.ended_tasks if task.kind is TaskKind.EXPAND_DISK and task.vm == vm.id)
        self._ended = next(ended, None)
        self.recheck()

    def _take_refusal(self, refusal: Refusal) -> None:
        if refusal.submission.request == self._request:
            self._begin_again()

    def _take_world(self, opening: object) -> None:
        """Return to the form after an undo or a jump in time, because the request may not have happened."""
        self._traffic.return_to(self.now_seconds)
        if self._has_vm:
            self._begin_again()
            super()._take_world(opening)

    def recheck(self, *_: object) -> None:
        super().recheck()
        self.form.setEnabled(not self.is_working)
        if self.form.is_sent and not self.is_working:
            self.buttons.set_main_button(tr("E&xpand another") if self._is_expanded else tr("Edit and try &again"), "")
        elif not self.form.is_sent and self.form.problem is not None:
            self.buttons.reason.setText(solve_first())

    # The pictures

    def redraw(self) -> None:
        if not self._has_vm:
            return
        form = self.form
        if not form.is_sent:
            self._request = next((request for request in form.ready if isinstance(request, ExpandDisk)), None)
            self._old = None if form.seen is None else form.seen.disk
        is_over = form.is_sent and not self.is_working
        request = None if is_over and not self._is_expanded else self._request
        ready_share = 1.0 if is_over else self._ready_share()
        if request is None or self._old is None:
            self.guest_disks.show_vm(form.vm)
        else:
            shown = form.vm if is_over else request.outcome(form.vm)
            self.guest_disks.show_growth(shown, request.slot, self._old.size_bytes, ready_share)
        self._draw_space(0 if request is None else self._writing_bytes, ready_share)
        self._draw_activity(has_forecast=not is_over)
        self.stop.setVisible(self.is_working and self._task() is not None)
        self.verdict.show_message(*self._verdict())

    def _ready_share(self) -> float:
        progress = self._progress
        if progress is None:
            return 0.0
        return min(0.99, progress.sent_bytes / max(1, progress.sent_bytes + progress.rest_bytes))

    def _draw_space(self, more_bytes: int, ready_share: float) -> None:
        """Show how full the volume is, with the part that a fixed disk takes."""
        disk = self._old
        place = None if disk is None or disk.kind is DiskKind.PHYSICAL else self._place_of(disk)
        self._space_title.setVisible(place is not None)
        self.space.setVisible(place is not None)
        if place is None:
            return
        name, size_bytes, free_bytes = place
        free_bytes -= more_bytes if ready_share < 1.0 else 0
        used_bytes = size_bytes - free_bytes
        text = format_bytes(used_bytes - more_bytes)
        self._space_title.setText(tr("Space on {name}", name=name))
        rows = (
            DiskRow(tr("Used"), text, used_bytes, ready_share=ready_share, more_bytes=more_bytes),
            DiskRow(tr("Free"), format_bytes(free_bytes), free_bytes),
        )
        self.space.show_rows(rows)

    def _place_of(self, disk: VirtualDisk) -> tuple[str, int, int] | None:
        now = disk_at(self.form.vm, disk.slot)
        return None if now is None else place_of(self.bridge.cluster, now.disk)

    def _draw_activity(self, *, has_forecast: bool) -> None:
        vm = self.form.vm
        groups = [group for group in self._traffic.groups(vm, frozenset(), None) if group.present]
        metrics = tuple(DiskMetric(vm.id, group.present) for group in groups)
        if not self.form.is_sent:
            self.forecast.ask(PreviewQuestion(() if self._request is None else (self._request,), metrics, (vm.id,)))
        self._traffic.take_points(history_of(self.bridge), vm.id)
        curves: list[Curve] = []
        for group, metric in zip(groups, metrics, strict=True):
            measured, ahead = self._traffic.line_of(group), self.forecast.line(metric)
            # The line of an idle disk would only hide that of the disk below it.
            if not has_forecast or (curves and not ahead[1].any()):
                ahead = EMPTY_LINE
            curves.append(Curve(group.name, group.role, measured, ahead, stacked=True, outlined=True))
        self.chart.show_curves(curves, self.now_seconds, began_seconds=self.began_seconds)

    # The verdict

    def _verdict(self) -> Verdict:
        request = self._request
        if request is None:
            return self.form.why_not(), "bad"
        if self.form.is_sent:
            return (self._progress_text(), "muted") if self.is_working else self._result(request)
        vm, size = self.form.vm, format_bytes(request.new_bytes)
        if self._writing_bytes:
            return self._writing_verdict(request)
        words = "{vm} will see {size} immediately." if vm.is_running else "{vm} will see {size} when it starts."
        return f"{tr(words, vm=vm.name, size=size)} {self._guest_text(request, request.outcome(vm))}", "good"

    def _writing_verdict(self, request: ExpandDisk) -> Verdict:
        preview, written = self.forecast.preview, format_bytes(self._writing_bytes)
        if preview is None or not self.forecast.is_current:
            return self.forecast.failure or tr("Calculating how long this will take..."), "muted"
        failed = [task.message for task in preview.tasks if task.state is not TaskState.SUCCEEDED]
        if preview.refusals or failed:
            return str(preview.refusals[0]) if preview.refusals else will_fail(failed[0]), "bad"
        if preview.duration_seconds is None:
            return tr("Writing {size} will take longer than the forecast period.", size=written), "warning"
        time = format_time_left(preview.duration_seconds)
        first = tr("Writing the new {size} will take about {time}.", size=written, time=time)
        return f"{first} {self._guest_text(request, request.outcome(self.form.vm))}", "good"

    def _guest_text(self, request: ExpandDisk, vm: VirtualMachine, *, is_done: bool = False) -> str:
        seen = disk_at(vm, request.slot)
        last = last_volume(seen.contents) if seen is not None and request.extend_volume else None
        if last is None:
            return tr("The new space is unallocated." if is_done else "The new space will be unallocated.")
        name = f"{last.letter}:" if last.letter else tr("Its last volume")
        words = "{volume} has {size} now." if is_done else "{volume} will have {size}."
        return tr(words, volume=name, size=format_bytes(last.size_bytes))

    def _progress_text(self) -> str:
        task, progress = self._task(), self._progress
        if task is None:
            return tr("Expanding the disk...")
        if progress is None or progress.seconds_left_high is None:
            return f"{task.message}."
        left, rate = format_time_left(progress.seconds_left_high), format_rate(progress.link_bytes_per_second)
        return tr("{doing}. About {time} left at {rate}.", doing=task.message, time=left, rate=rate)

    def _result(self, request: ExpandDisk) -> Verdict:
        task = self._ended
        if task is not None and task.state is not TaskState.SUCCEEDED:
            return f"{task.message}.", "bad" if task.state is TaskState.FAILED else "warning"
        said = [tr("The disk was expanded to {size}.", size=format_bytes(request.new_bytes))]
        if task is not None and task.ended_ns is not None:
            said.append(tr("It took {time}.", time=format_time_left(in_seconds(task.ended_ns - task.asked_ns))))
        return " ".join((*said, self._guest_text(request, self.form.vm, is_done=True))), "good"
