"""Goes through the tour in one lab, and decides what its one button does next."""

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from PySide6.QtCore import QObject, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.shell.tour.bookmarks import StepBookmarks
from hvgui.gui.shell.tour.changes import TourChanges
from hvgui.gui.shell.tour.chapters import CHAPTERS, OVERVIEW
from hvgui.gui.shell.tour.playback import StepPlayback
from hvgui.gui.shell.tour.preparation import StepPreparation
from hvgui.gui.shell.tour.prerequisites import MissingObjectError, Obstacle, wait
from hvgui.gui.shell.tour.stage import TourStage
from hvgui.gui.shell.tour.steps import Chapter, TourStep
from hvgui.gui.shell.tour.summary import TourSummary
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import CommandMark

_PAST_SECONDS = 300
"""The time that passes before each chapter, so that its graphs have a past."""


class NextAction(NamedTuple):
    """The tour's button, and the line above it."""

    label: str
    run: Callable[[], object] | None
    """None while there is only waiting to do. The remark says for what."""
    remark: str = ""
    is_trouble: bool = False


class TourPresenter(QObject):
    """Chapters work in any order, because each begins by undoing the previous one."""

    changed = Signal()
    step_begun = Signal()
    """Emitted before a step is prepared."""
    step_shown = Signal()

    def __init__(self, context: CommandContext, pages: QWidget, parent: QObject) -> None:
        super().__init__(parent)
        self._context = context
        self._bridge = context.required_bridge
        self.stage = TourStage(context, pages, TourChanges(self._bridge, self))
        self.chapter: Chapter | None = None
        """None while the list of chapters is shown."""
        self.step_number = 0
        self.seen_chapters: set[Chapter] = set()
        self.is_step_shown = False
        self.is_finished = False
        """Whether the list of chapters is shown because the last one has ended."""
        self._bookmarks = StepBookmarks(self._bridge, self)
        self._bookmarks.returned.connect(self._begin_at_bookmark)
        self._bookmarks.undone.connect(self._note_undone)
        self.undone_of_user: list[CommandMark] = []
        """The user's own changes that were undone on the way to this step."""
        self._arrive_soon = DeferredCall("arrive at the previous step", self, self._arrive_back)
        self.changed.connect(self._arrive_soon.start)
        self._awaits_bookmark = False
        self._catching_up_at: int | None = None
        """The number of an earlier step that is hurried through, because the wanted one builds on it."""
        self._catch_up_soon = DeferredCall("catch up with the tour", self, self._catch_up)
        self._command_when_suspended = 0
        self._preparation: StepPreparation | None = None
        self._playback: StepPlayback | None = None
        self._dead_end = ""
        self._bridge.world_replaced.connect(self._on_world_replaced)
        self._bridge.timeline_changed.connect(self.changed)
        self._bridge.cluster_changed.connect(self.changed)

    @property
    def step(self) -> TourStep | None:
        """The step that is shown or being prepared."""
        if self.chapter is None:
            return None
        return self.chapter.steps[self.step_number]

    @property
    def is_playing(self) -> bool:
        """Whether the step that has begun has a result that is still to come."""
        return self._playback is not None and (self._playback.is_starting or self._playback.is_running)

    # The button

    def next_thing(self) -> NextAction:
        """Return what the button does now."""
        if self.stage.is_behind_curtain:
            return _waiting(tr("Going back..."))
        action = self._find_action()
        if not self.undone_of_user:
            return action
        remark = _describe_undone(self.undone_of_user)
        if action.is_trouble:
            remark = f"{remark} {action.remark}"
        return action._replace(remark=remark, is_trouble=True)

    def _find_action(self) -> NextAction:
        if self._context.past_reason:
            return NextAction(tr("Return to the present"), partial(self._context.window.run_command, "time.present"))
        if self._awaits_bookmark:
            return _waiting(tr("Undoing the last changes..."))
        return self._while_preparing() or self._while_playing() or self._onward()

    def _while_preparing(self) -> NextAction | None:
        preparation = self._preparation
        if preparation is None:
            return None
        obstacle = preparation.obstacle
        if preparation.is_working or obstacle is None:
            return _waiting(tr("Skipping ahead..."))
        if obstacle.remedy:
            return NextAction(obstacle.remedy.label, preparation.allow, obstacle.sentence, is_trouble=True)
        return self._past_dead_end(obstacle.sentence)

    def _while_playing(self) -> NextAction | None:
        playback = self._playback
        if playback is None:
            return None
        if playback.why_stuck:
            return self._onward()._replace(remark=playback.why_stuck, is_trouble=True)
        if self._catching_up_at is not None:
            return _waiting(tr("Skipping ahead..."))
        return self._until_result(playback)

    def _until_result(self, playback: StepPlayback) -> NextAction | None:
        if playback.is_starting:
            return _waiting(tr("Calculating the forecast..."))
        if not playback.is_running:
            return None
        if not playback.step.speed:
            return _waiting(tr("Writing the files..."))
        return NextAction(tr("Skip to the result"), self._skip_to_result)

    def _onward(self) -> NextAction:
        if self._dead_end:
            return self._past_dead_end(self._dead_end)
        if self.chapter is None:
            return self._between_tours()
        if not self.is_step_shown:
            again = partial(self._show_anew, self.chapter, self.step_number)
            return NextAction(tr(self.chapter.steps[self.step_number].title), again)
        if self.step_number + 1 < len(self.chapter.steps):
            return NextAction(tr(self.chapter.steps[self.step_number + 1].title), self._show_next_step)
        return self._next_chapter()

    def _between_tours(self) -> NextAction:
        if self.is_finished and self.stage.dialog is not None:
            # One press too many on a remote mustn't begin the tour again.
            return NextAction(tr("Close the summary"), self.stage.dialog.close)
        return NextAction(tr("Start the tour"), partial(self.show_chapter, CHAPTERS[0]))

    def _next_chapter(self) -> NextAction:
        if self.chapter is None or self.chapter is CHAPTERS[-1]:
            return NextAction(tr("Finish the tour"), self._finish)
        following = CHAPTERS[CHAPTERS.index(self.chapter) + 1]
        remark = tr("Next: {chapter}", chapter=tr(following.title))
        return NextAction(tr("Next chapter"), partial(self.show_chapter, following), remark)

    def _past_dead_end(self, reason: str) -> NextAction:
        remark = tr("{reason} To see this chapter, click Start over.", reason=reason)
        if self.step_number:
            remark = tr("{reason} Click Back to undo your last changes, or Start over.", reason=reason)
        return self._next_chapter()._replace(remark=remark, is_trouble=True)

    # Going to another place

    def show_chapter(self, chapter: Chapter | None) -> None:
        """Undo the present chapter, and show the first step of another one, or else the list of them."""
        self._forget_undone()
        self._show_anew(chapter, 0)
        self.stage.open_curtain()

    def go_back(self) -> None:
        """Show the previous step as it has ended. Before a chapter comes the last step of the previous one."""
        self._forget_undone()
        self.stage.close_curtain()
        if self.step_number:
            self._show_anew(self.chapter, self.step_number - 1)
            return
        earlier: tuple[Chapter, ...] = ()
        if self.chapter is not None:
            earlier = CHAPTERS[: CHAPTERS.index(self.chapter)]
        elif self.is_finished:
            earlier = CHAPTERS
        if earlier:
            self._show_anew(earlier[-1], len(earlier[-1].steps) - 1)
        else:
            self.show_chapter(None)

    def _arrive_back(self) -> None:
        """Skip to the step's result, and open the curtain as soon as there is more to do than to wait."""
        if not self.stage.is_behind_curtain:
            return
        run = self._find_action().run
        if run == self._skip_to_result:
            self._skip_to_result()
        elif run is not None:
            self.stage.open_curtain()
            self.changed.emit()

    def _note_undone(self, commands: list[CommandMark]) -> None:
        self.undone_of_user += self.stage.changes.discard_own(commands)

    def _forget_undone(self) -> None:
        # Behind the curtain, the remark wasn't shown yet.
        if not self.stage.is_behind_curtain:
            self.undone_of_user = []

    def suspend(self) -> None:
        """Stop, because the tour is closed."""
        self._interrupt()
        if self.stage.is_behind_curtain:
            self.stage.clear_for(None)
            self.stage.open_curtain()
        self._forget_undone()
        self.stage.enlarge_storage_paths(is_enlarged=False)
        self.stage.offer_comparisons(is_offered=True)
        self.stage.propose_span(None)
        self._command_when_suspended = self._bookmarks.last_command

    def resume(self) -> None:
        """Go on where the tour was closed. If the user has worked in the lab since, begin anew and keep that work."""
        if self._bookmarks.last_command != self._command_when_suspended:
            self._bookmarks.forget()
            self.chapter = None
            self.step_number = 0

    def _finish(self) -> None:
        self.show_chapter(None)
        self.is_finished = True
        summary = TourSummary(self._context)
        summary.chosen.connect(self.show_chapter)
        summary.finished.connect(self.changed)
        self.stage.show_dialog(summary)
        self.changed.emit()

    def _show_anew(self, chapter: Chapter | None, step_number: int) -> None:
        """Undo up to the beginning of a step, or of the last one before it that has a bookmark, and go on there."""
        self._interrupt()
        first_number = 0
        if chapter is self.chapter:
            first_number = min(step_number, self._bookmarks.last_step)
            self.stage.clear_for(None)
        else:
            self.stage.show(OVERVIEW)
        self.chapter = chapter
        self.step_number = step_number
        self.is_step_shown = False
        self.is_finished = False
        self._awaits_bookmark = True
        self._bookmarks.return_to(first_number)
        self.changed.emit()

    def _begin_at_bookmark(self, why_not: str) -> None:
        if not self._awaits_bookmark:
            return
        self._awaits_bookmark = False
        if why_not:
            self._dead_end = why_not
        elif self.chapter is None:
            self._bookmarks.forget()  # What the user does between two tours stays.
        else:
            self._begin_step(self._bookmarks.last_step)
        self.changed.emit()

    def _on_world_replaced(self) -> None:
        if not self._bookmarks.is_returning:
            self._interrupt()

    def _interrupt(self) -> None:
        """Stop preparing and playing. A step that wasn't shown yet is offered again."""
        if self._playback is not None:
            self._playback.stop()
            self._playback = None
        self._awaits_bookmark = False
        self._catching_up_at = None
        self._catch_up_soon.stop()
        self._dead_end = ""
        self._stop_preparing()

    # Steps

    def _show_next_step(self) -> None:
        self._forget_undone()
        self.step_number += 1
        self.is_step_shown = False
        self._begin_step(self.step_number)

    def _begin_step(self, number: int) -> None:
        """Begin the wanted step, or an earlier one to catch up with it."""
        self._interrupt()
        if self.chapter is None:
            return
        step = self.chapter.steps[number]
        self._bookmarks.mark(number)
        if number < self.step_number:
            if not step.changes_lab:
                self._begin_step(number + 1)
                return
            self._catching_up_at = number
        self.step_begun.emit()
        self.stage.clear_for(step.exhibit)
        if self.stage.has_open(step.exhibit):
            preparation = StepPreparation(self._bridge, self, does=step.does)
        else:
            past_seconds = step.exhibit.past_seconds
            if past_seconds is None:
                past_seconds = 0 if number else _PAST_SECONDS
            needs = step.exhibit.needs
            preparation = StepPreparation(self._bridge, self, needs=needs, does=step.does, past_seconds=past_seconds)
        self._prepare(preparation, partial(self._show_step, step))

    def _prepare(self, preparation: StepPreparation, when_ready: Callable[[], None]) -> None:
        self._preparation = preparation
        preparation.changed.connect(self.changed)
        preparation.requested.connect(self.stage.changes.claim)
        preparation.ready.connect(when_ready)
        preparation.go_on()

    def _stop_preparing(self) -> None:
        if self._preparation is not None:
            self._preparation.stop()
            self._preparation = None
        self.changed.emit()

    def _show_step(self, step: TourStep) -> None:
        try:
            self._dead_end = self.stage.show(step.exhibit)
        except MissingObjectError as missing:
            self._dead_end = str(missing)
        if not self._dead_end:
            self._play(step)
        self._stop_preparing()
        self.step_shown.emit()

    def _play(self, step: TourStep) -> None:
        self.is_step_shown = self._catching_up_at is None
        self._playback = StepPlayback(step, self.stage, self._bridge, self, is_watched=self.is_step_shown)
        self._playback.changed.connect(self.changed)
        self._playback.begin()
        if not self.is_step_shown:
            self._playback.changed.connect(self._catch_up_soon.start)
            self._catch_up_soon.start()
        elif self.chapter is not None and step is self.chapter.steps[-1]:
            self.seen_chapters.add(self.chapter)

    def _catch_up(self) -> None:
        """Skip to the result of an earlier step, and then begin the next one."""
        number = self._catching_up_at
        playback = self._playback
        if number is None or playback is None or self._preparation is not None:
            return
        if playback.is_starting or playback.why_stuck:
            return
        if not playback.is_running:
            self._begin_step(number + 1)
        elif playback.step.speed:
            skipping = StepPreparation(self._bridge, self, does=(self._result,))
            self._prepare(skipping, partial(self._begin_step, number + 1))

    def _skip_to_result(self) -> None:
        self._prepare(StepPreparation(self._bridge, self, does=(self._result,)), self._stop_preparing)

    def _result(self, _cluster: Cluster) -> Obstacle | None:
        if self.is_playing:
            return wait(tr("This step has no result yet."))
        return None


def _describe_undone(commands: list[CommandMark]) -> str:
    if len(commands) == 1:
        return tr("Your change was undone: {title}. Time > Branches keeps it.", title=commands[0].title)
    return tr("Your {count} changes were undone. Time > Branches keeps them.", count=len(commands))


def _waiting(remark: str) -> NextAction:
    return NextAction(tr("One moment..."), None, remark)
