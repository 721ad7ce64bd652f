"""Turns on a VM's processor compatibility in two rounds: first its shutdown, and then the change and its start."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.harm import INTERRUPTS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.jobs.answers.figures import time_figures
from hvgui.gui.jobs.answers.sentences import end_text
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.forecasts.preview import PreviewQuestion
from hvgui.requests.core.request import vm_name


class CompatibilityJob(RequestJob):
    """Changes a VM's processor compatibility in three parts: the shutdown, the change and the start."""

    send_text = "&Restart"
    cancel_text = "Ca&ncel the change"
    cancel_all_text = cancel_text  # The shutdown and the start are carried out all the same.
    again_text = ""
    _is_shut_down = False
    _is_skipping = False

    @property
    def _name(self) -> str:
        return vm_name(self.cluster, self.vms[0])

    @property
    def chip_title(self) -> str:
        return tr("Restart {vm}", vm=self._name)

    # Its rounds

    def rehearsal(self) -> WantedRehearsal:
        return WantedRehearsal(stages=tuple((request,) for request in self.draft.requests))

    def begin(self, draft: Draft) -> None:
        self._is_shut_down = False
        self._is_skipping = False
        super().begin(draft)

    def due_parts(self) -> Sequence[JobPart]:
        return self.parts[1:] if self._is_shut_down else self.parts[:1]

    def update(self) -> None:
        if self.phase.is_active and not self._is_shut_down and not self.why_frozen():
            self.backend.update_parts()
            self._follow_shutdown()
        super().update()
        if self._is_skipping and self._is_shut_down and self.running_tasks():
            self.skip_ahead()

    def _follow_shutdown(self) -> None:
        shutdown, *later = self.parts
        if shutdown.phase is JobPhase.DONE:
            self._is_shut_down = True
            self.backend.send_due_parts()
        elif shutdown.phase.is_over:
            for part in later:
                part.give_up(JobPhase.CANCELED, "")

    def skip_ahead(self) -> None:
        """Stop at the end of the shutdown, or the VM would stay off for longer."""
        self._is_skipping = not self._is_shut_down
        super().skip_ahead()

    def expected_end_ns(self) -> int | None:
        if self._is_shut_down or self._is_skipping:
            return super().expected_end_ns()
        return self.forecast_end_ns()

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        del parts
        if self._is_shut_down or any(part.phase.is_over for part in self.parts):
            return tr("A restart can't be stopped.")
        return self.why_frozen()

    def cancel(self, parts: Iterable[JobPart]) -> None:
        """Leave out the change. The VM starts again all the same."""
        if not self.why_not_cancel(parts):
            self.parts[1].give_up(JobPhase.CANCELED, "")
            self.update()

    def can_be_repeated(self) -> bool:
        return False

    def question(self) -> PreviewQuestion | None:
        question = super().question()
        if question is None or not question.requests:
            return question
        return replace(question, requests=question.requests[:1], then=question.requests[1:])

    # Its words

    def promise(self) -> str:
        return tr("{vm} is unavailable while it restarts", vm=self._name)

    promise_code = INTERRUPTS

    def notes(self) -> Iterator[str]:
        yield tr("After this one restart, it can live migrate to older processors.")

    def figures(self) -> Iterable[Figure]:
        return time_figures(self)

    def activity(self) -> str:
        return tr("{vm} is starting" if self._is_shut_down else "{vm} is shutting down", vm=self._name)

    def answer(self) -> Brief:
        if self.phase is JobPhase.CANCELED and self.parts[-1].phase is JobPhase.DONE:
            outcome = tr("{vm} runs again with its old settings.", vm=self._name)
            return Brief(tr("The change was canceled"), self.phase.rating, outcome=outcome)
        if self.phase.can_be_tried_again:
            ended = (part for part in self.parts if part.work is not None or part.refusal)
            why = " ".join(end_text(part) for part in ended if part.phase is not JobPhase.DONE)
            return Brief(tr("{vm} wasn't restarted", vm=self._name), self.phase.rating, outcome=why)
        return super().answer()

    def result(self) -> Brief:
        headline = tr("{vm} runs with processor compatibility", vm=self._name)
        down = format_seconds(in_seconds((self.times.ended_ns or 0) - self.times.since_ns))
        outcome = tr("It was down for {span}. It no longer sees the newer instructions.", span=down)
        return Brief(headline, Rating.GOOD, outcome=outcome)

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        yield tr("Shut down {vm}", vm=self._name), tr("Its clients are disconnected")
        yield tr("Turn on compatibility"), tr("That needs the VM off")
        yield tr("Start {vm}", vm=self._name), tr("Its guest finds fewer features")

    def step_title(self, part: JobPart) -> str:
        titles = [title for title, _ in self.plan_of_steps()]
        return titles[self.parts.index(part)]
