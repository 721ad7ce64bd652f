"""Try the new drive, as Add disk offers it after its job: a size, and one button that starts and stops the write."""

from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QWidget
from shiboken6 import isValid

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.guest_drives import has_growing_file
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob
from hvgui.gui.jobs.answers.draft_answer import draft_answer
from hvgui.gui.jobs.answers.sent_answer import sent_answer
from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.backends.speed_up import JobSpeedUp
from hvgui.gui.jobs.dialogs.button_states import ButtonStates
from hvgui.gui.jobs.dialogs.early_press import EarlyPress, PressedAction
from hvgui.gui.jobs.graphs.views import job_seconds
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, enable_unless, hbox, push_button, vbox
from hvgui.gui.widgets.dialogs import anyway
from hvgui.gui.widgets.forms.fields import sentence
from hvgui.gui.widgets.forms.quantity_field import SIZE, QuantityField
from hvgui.lab.drafts.draft import Draft, solve_first
from hvgui.lab.drafts.guest_write import draft_of, proposed_bytes
from hvgui.requests.core.problems import blockers
from hvgui.requests.storage.guest_write import WriteInGuest

_ENTER_KEYS = (Qt.Key.Key_Return, Qt.Key.Key_Enter)
_MAX_WATCHED_SECONDS = 45.0
"""A shorter write is there to be watched, so it isn't sped up."""


class TryDrivePanel(QWidget):
    """Has a job of its own beside that of its dialog, from `offer` until `withdraw`."""

    changed = Signal()

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self.job: GuestWriteJob | None = None
        self._early_press: EarlyPress | None = None
        self._speed_up: JobSpeedUp | None = None
        self._was_used = False
        self._checked_revision = 0
        self.size_field = QuantityField(SIZE, self)
        self.size_field.setObjectName("size to write")
        self.size_field.textEdited.connect(self._on_edited)
        self.size_field.installEventFilter(self)
        caption = Label(tr("Si&ze"), self)
        caption.setBuddy(self.size_field)
        self.button = push_button("", "try the drive", self.press, self)
        self.hint = WrappedLabel(parent=self, tone=Ink.MUTED, name="about the write")
        title = WrappedLabel(tr("Try the new drive"), self, role="section")
        row = hbox(caption, (self.size_field, 1), (self.button, 1), spacing=10)
        self.setLayout(vbox(title, row, self.hint, margins=0, spacing=8))
        self.hide()

    # Its job

    def offer(self, vm: VmId, slot: Slot, attached_ns: int) -> None:
        """Show the panel for a new drive, with the write that an earlier dialog has begun there."""
        bridge = self._context.required_bridge
        kept = (job for job in reversed(open_jobs_of(bridge).kept()) if isinstance(job, GuestWriteJob))
        earlier = (job for job in kept if (job.vms, job.slot) == ((vm,), slot) and job.times.since_ns >= attached_ns)
        job = self.job = next(earlier, None) or GuestWriteJob(bridge, (vm,), slot)
        job.attached_seconds = in_seconds(attached_ns)
        self._was_used = False
        self._early_press = EarlyPress(job, self)
        if self._context.cluster_view is not None:
            self._speed_up = JobSpeedUp(job, self._context.cluster_view, self)
        if (seen := job.drive) is not None:
            self.size_field.show_amount(job.wanted_bytes or proposed_bytes(job.cluster, seen))
        self._check()
        job.changed.connect(self._follow_job)
        job.started_over.connect(self._check)
        job.watch()
        self.show()

    def withdraw(self) -> None:
        """Hide the panel. A write goes on in the background."""
        job = self.job
        self.job = None
        self.hide()
        if job is None or not isValid(job) or not isValid(job.bridge):
            return  # The job is deleted with its lab.
        job.changed.disconnect(self._follow_job)
        job.started_over.disconnect(self._check)
        if self._speed_up is not None:
            self._speed_up.stop()
        job.unwatch()

    @property
    def has_the_answer(self) -> bool:
        """Whether the dialog's card is about the write. That of the new disk stays until the user turns to it."""
        job = self.job
        if job is None:
            return False
        return self._was_used or job.phase is not JobPhase.DRAFTING or self._is_harmful(job)

    def brief(self, job: GuestWriteJob) -> Brief:
        """Return the answer for the write's phase, with its color."""
        if job.phase is not JobPhase.DRAFTING:
            return sent_answer(job, self._context.cluster_view)
        return job.status() or draft_answer(job, job.answer(), job.notes(), job.reasons())

    def _is_harmful(self, job: GuestWriteJob) -> bool:
        harm = job.harm() if job.phase is JobPhase.DRAFTING else None
        return harm is not None and harm.rating is Rating.BAD

    # From the user to the job

    def press(self) -> None:
        """Stop the write, or start one. A press before the answer waits for it, as that of a main button does."""
        job = self.job
        if job is None or self._early_press is None:
            return
        self._was_used = True
        if job.phase.is_active:
            job.cancel(job.parts)
            return
        job.start_over()
        self._early_press.press(PressedAction(job.send, job.why_not_send, needs_green=True), (self.size_field,))
        self._follow_job()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Enter in the field writes, unless that does harm. It would otherwise close the dialog."""
        del watched
        is_key = isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress
        if not is_key or not isinstance(event, QKeyEvent) or event.key() not in _ENTER_KEYS:
            return False
        if self.job is not None and not self.job.phase.is_active and not self._is_harmful(self.job):
            self.button.click()
        return True

    def _on_edited(self) -> None:
        self._was_used = True
        if self.job is not None:
            self.job.start_over()
        self._check()

    def _check(self) -> None:
        job = self.job
        if job is None or job.slot is None:
            return
        self._checked_revision = job.bridge.revision
        try:
            request = WriteInGuest(job.vms[0], job.slot, int(self.size_field.amount))
        except ValueError as error:
            draft = Draft(obstacle=solve_first(), input_error=sentence(error))
        else:
            draft = draft_of(job.cluster, request)
        if draft != job.draft:
            job.set_draft(draft)

    # From the job to the user

    def _follow_job(self) -> None:
        job = self.job
        if job is None or self._early_press is None:
            return
        if job.phase is JobPhase.DRAFTING and job.bridge.revision != self._checked_revision:
            self._check()
        self._early_press.follow(lambda: self.brief(job))
        if self._speed_up is not None:
            self._speed_up.is_allowed = job_seconds(job) > _MAX_WATCHED_SECONDS
        self.size_field.setReadOnly(job.phase.is_active)
        if job.phase.is_active:
            self.button.setText(tr(job.cancel_text))
            enable_unless(self.button, job.why_not_cancel(job.parts), tr("What the guest has written stays."))
        else:
            self.button.setText(anyway(job.verb) if self._is_harmful(job) else job.verb)
            enable_unless(self.button, self._why_not_write(job), tr("This only happens in the lab."))
        states = ButtonStates(close=ButtonState(""), hint=self._describe(job))
        self.hint.setText(self._early_press.with_hint(states).hint)
        self.changed.emit()

    def _why_not_write(self, job: GuestWriteJob) -> str:
        if job.phase.is_over:
            return job.why_frozen()
        refusals = blockers(job.draft.problems)
        return job.why_frozen() or job.draft.input_error or (str(refusals[0]) if refusals else "")

    def _describe(self, job: GuestWriteJob) -> str:
        if job.phase.is_active and (hint := job.backend.hint()):
            return hint
        if not self.has_the_answer and (why_not := self._why_not_write(job)):
            return why_not
        seen = job.drive
        if seen is not None and has_growing_file(seen):
            return tr("The file grows as the guest writes.")
        return tr("The guest writes as fast as its storage allows.")
