"""The job that changes memory settings: at once, or between a shutdown and a start."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from PySide6.QtCore import Signal

from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.memory.draft import MemoryDraft
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import PreviewQuestion
from hvgui.requests.vms.memory_and_processors import SetMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

RESTART_TEXT = "&Restart and apply"


class MemoryJob(Job[MemoryDraft]):
    """Memory keeps moving after the change, so this job goes on forecasting when it's over."""

    empty_draft = MemoryDraft()
    send_text = "&Apply"
    cancel_text = "Cancel &change"
    again_text = "Change a&gain"

    shown_vm_changed = Signal()

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        super().__init__(bridge, vms)
        self.outlook = MemoryOutlook(bridge, self.forecast, vms)
        self.phase_changed.connect(self._resume_forecast)

    @property
    def verb(self) -> str:
        if self.draft.then:
            return tr(RESTART_TEXT)
        return super().verb

    def question(self) -> PreviewQuestion | None:
        if self.phase.is_active:
            return None
        if self.phase is JobPhase.DRAFTING:
            self.outlook.consider(self.draft)
        else:
            self.outlook.consider(self.empty_draft)
        return self.outlook.question()

    def focus_on(self, vm: VmId) -> None:
        if any(judged.id == vm for judged in self.outlook.judged_vms):
            self.outlook.chosen_vm = vm
            self.shown_vm_changed.emit()
            self.update()

    def _resume_forecast(self) -> None:
        if self.phase.is_over:
            self.forecast.ask(None)
            self.forecast.release()

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        if not _waiting_changes(parts):
            return tr("No change is waiting anymore.")
        return self.why_frozen()

    def cancel(self, parts: Iterable[JobPart]) -> None:
        """A shutdown can't be stopped. The VM skips its change, and starts again as it was."""
        if self.why_frozen():
            return
        for part in _waiting_changes(parts):
            part.give_up(JobPhase.CANCELED, tr("The change was canceled. {vm} keeps its settings.", vm=part.vm_name))
        self.outlook.consider(self.empty_draft)
        self.forecast.ask(None)
        self.update()


def _waiting_changes(parts: Iterable[JobPart]) -> list[JobPart]:
    return [part for part in parts if part.is_held_back and isinstance(part.request, SetMemory)]
