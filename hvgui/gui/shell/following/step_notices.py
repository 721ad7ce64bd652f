"""Says that a real step has been sent, waits or has ended, also if its dialog is closed or hvgui was.

Failures and running sequences get no notice, because the band shows them.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.results.brief import Brief
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.model.labels.real_steps import step_state, step_text

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.gui.shell.notice_bar import NoticeBar


class StepNotices(QObject):
    """Shows the answer of a step's job whenever the step gets further, in place of the job's earlier notice."""

    def __init__(self, view: ClusterView, notice: NoticeBar, parent: QObject) -> None:
        super().__init__(parent)
        self._view = view
        self._bridge = view.bridge
        self._notice = notice
        self._seen = {step.sent.id: step_text(step) for step in self._bridge.steps if not step.is_open}
        self._shown: dict[str, str] = {}
        """The last notice on each step, by its ID."""
        self._bridge.steps_changed.connect(self._announce_news)
        self._announce_news()

    def _announce_news(self) -> None:
        steps = self._bridge.steps
        texts = {step.sent.id: step_text(step) for step in steps}
        changed_ids = {step_id for step_id, text in texts.items() if self._seen.get(step_id) != text}
        self._seen = texts
        # The band has these, or had them until they were fixed or dismissed.
        failed_ids = {step.sent.id for step in steps if step.has_open_failure or step.is_failure_closed}
        for step_id in failed_ids & self._shown.keys():
            self._notice.withdraw(self._shown.pop(step_id))
        changed_ids -= failed_ids
        in_sequences = (step for step in steps if step.sent.place is not None)
        changed_ids -= {step.sent.id for step in in_sequences if step.is_open or step.is_sequence_going_on}
        if not changed_ids:
            return
        open_failure_ids = {step.sent.id for step in steps if step.has_open_failure}
        news = [pair for pair in self._find_answers(changed_ids) if open_failure_ids.isdisjoint(pair[1])]
        # The last message stays, and a step that has worked must not hide one that hasn't.
        news.sort(key=lambda pair: pair[0].rating.is_trouble)
        for answer, step_ids in news:
            for step_id in step_ids:
                self._notice.withdraw(self._shown.get(step_id, ""))
                self._shown[step_id] = answer.notice
            self._notice.show_message(answer.notice, answer.rating)

    def _find_answers(self, changed_ids: set[str]) -> Iterator[tuple[Brief, set[str]]]:
        """Yield the answers on some steps, each with the IDs of all steps that it covers."""
        line_jobs = line_jobs_of(self._bridge)
        without_job = set(changed_ids)
        for job in reversed(line_jobs.kept()):
            own_ids = set(job.backend.step_ids)
            if own_ids & changed_ids:
                without_job -= own_ids
                job.update()  # It hears of its steps after this object does.
                yield line_jobs.read_answer(job, self._view), own_ids
        # A start has no job, and neither has a step from before hvgui was opened.
        for step in self._bridge.steps:
            if step.sent.id in without_job:
                yield Brief(step_text(step), step_state(step)[1]), {step.sent.id}
