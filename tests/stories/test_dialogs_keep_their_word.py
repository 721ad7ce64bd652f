"""A search: does a dialog do what it has promised?

Each seed draws a tight lab, in which a user goes through the four dialogs, Move storage and New VM with random values.
Some jobs are canceled, and then sent again. The laws of `card_laws.py` are checked meanwhile, as in every story.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.rating import Rating
from hvgui.engine.state.world import World
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.clusters.tight_labs import tight_lab
from tests.harness.long_form import short_or_long
from tests.harness.window.drawn_inputs import fill_at_random
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.promises import Promise, broken_promises, left_by_cancel
from tests.harness.window.user_actions import press_main

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]

_LAB_COUNT = short_or_long(6, 56)
_JOBS = (
    ("vm.live-migrate-ask", (1, 1)),
    ("vm.live-migrate-ask", (2, 3)),
    ("vm.live-migrate-ask", (4, 5)),
    ("vm.memory", (1, 1)),
    ("vm.memory", (2, 5)),
    ("vm.add-disk", (1, 1)),
    ("file.import-vm", (1, 1)),
    ("vm.move-storage", (1, 3)),
    ("new-vm.create", (1, 1)),
)
"""Each command, with the least and the most VMs that are selected for it."""
_MAX_DRAFTS = 3
"""A user whose values are refused opens the dialog again, and tries others."""
_STOPPED_ODDS = 0.4
"""How often VMs that are off may be among the selected ones."""
_CANCEL_ODDS = 0.4
_CODES_OF_NAMES = {"name", "name-taken", "file-exists", "twice"}


class _User:
    """Operates the dialogs of one lab."""

    def __init__(self, qtbot: QtBot, app: Application, edit_odds: float) -> None:
        self._qtbot = qtbot
        self._edit_odds = edit_odds
        self._app = app
        self.sent_count = 0

    def try_job(self, command: str, vm_counts: tuple[int, int], dice: Random) -> Iterator[str]:
        """Yield each promise that the job breaks, with what is needed to understand it."""
        for _ in range(_MAX_DRAFTS):
            dialog = self._open(command, vm_counts, dice)
            if dialog is None:
                continue
            entered = fill_at_random(dialog, dice, self._edit_odds)
            self._wait_for_answer(dialog)
            card = f"{dialog.windowTitle()}, with {entered}: {dialog.answer.text} {dialog.answer.brief.afterward_text}"
            faults = []
            if any(problem.code in _CODES_OF_NAMES for problem in dialog.job.draft.problems):
                faults.append("the dialog refuses a name that it has proposed")
            can_be_sent = dialog.buttons.main.isEnabled()
            if can_be_sent:
                faults += self._carry_out(dialog, entered, dice)
            dialog.close_at_once()
            yield from (f"{fault}. {card}" for fault in faults)
            if can_be_sent:
                return

    def _open(self, command: str, vm_counts: tuple[int, int], dice: Random) -> JobDialog | None:
        """None: the command isn't offered for these VMs."""
        may_be_off = dice.random() < _STOPPED_ODDS
        vms = [vm.id for vm in self._app.bridge.cluster.vms.values() if vm.is_running or may_be_off]
        selected = dice.sample(vms, min(len(vms), dice.randint(*vm_counts)))
        self._app.window.services.run_command(command, refs=tuple(map(vm_ref, selected)))
        finish_deferred_work()
        dialog = next((dialog for dialog in self._app.window.findChildren(JobDialog) if dialog.isVisible()), None)
        if dialog is not None:
            self._qtbot.waitUntil(lambda: not dialog.job.draft.is_checking)
        return dialog

    def _wait_for_answer(self, dialog: JobDialog) -> None:
        job = dialog.job
        self._qtbot.waitUntil(lambda: not job.draft.is_checking and not job.forecast.is_coming)
        dialog.redraw()
        finish_deferred_work()

    def _carry_out(self, dialog: JobDialog, entered: dict[str, Any], dice: Random) -> Iterator[str]:
        self.sent_count += 1
        promise = Promise.of(dialog, entered)
        # A warning of Afterward has to go when the job is canceled. To forecast migrations again costs little.
        has_warning = any(answer.warns for answer in promise.brief.afterward)
        wants_cancel = dice.random() < _CANCEL_ODDS or has_warning or isinstance(dialog.job, MigrateJob)
        if self._send(dialog, wants_cancel=wants_cancel):
            yield from left_by_cancel(promise, dialog.job, self._world.cluster)
            if dialog.job.phase is not JobPhase.CANCELED:
                return
            press_main(dialog)  # Edit and try again
            self._wait_for_answer(dialog)
            if not dialog.buttons.main.isEnabled():
                return
            promise = Promise.of(dialog, entered)
            self._send(dialog, wants_cancel=False)
        yield from broken_promises(promise, dialog.job, self._world)
        if promise.brief.rating is Rating.GOOD and dialog.answer.brief.rating.is_trouble:
            yield f"a green job has ended with a warning: {dialog.answer.text}"

    def _send(self, dialog: JobDialog, *, wants_cancel: bool) -> bool:
        """Press the main button, and stop the clock at the job's end. Return whether Cancel was pressed."""
        job = dialog.job
        buttons = dialog.buttons
        buttons.main.click()
        self._qtbot.waitUntil(lambda: job.phase is JobPhase.RUNNING or job.phase.is_over)
        is_canceled = wants_cancel and buttons.stop.isVisible() and buttons.stop.isEnabled()
        if is_canceled:
            buttons.stop.click()

        def has_ended() -> bool:
            if job.phase.is_active:
                buttons.skip.click()
            return job.phase.is_over

        self._qtbot.waitUntil(has_ended)
        job.bridge.session.pause()
        self._qtbot.waitUntil(lambda: not job.bridge.pace.playing)
        self._wait_for_answer(dialog)
        return is_canceled

    @property
    def _world(self) -> World:
        """The engine's own state, which is the truth. Its thread rests while the clock is stopped."""
        return self._app.bridge.session._loop.world


@pytest.mark.parametrize("seed", range(_LAB_COUNT))
def test_dialogs_do_what_they_have_promised_in_a_tight_lab(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], seed: int
) -> None:
    # In every seventh lab, the user changes every input, so that even a few labs notice one that is ignored.
    edit_odds = 1.0 if seed % 7 == 1 else 0.6
    user = _User(qtbot, furnished(tight_lab(Random(seed)).world.cluster.record()), edit_odds)
    faults = []
    for number, (command, vm_counts) in enumerate(Random(seed).sample(_JOBS, len(_JOBS))):
        faults += user.try_job(command, vm_counts, Random(f"{seed} {number}"))
    assert not faults, "\n\n".join(faults)
    assert user.sent_count >= 3, "too few drafts were accepted to prove anything"
