"""What a newcomer sees in the four dialogs of Try this."""

import re

import pytest
from PySide6.QtWidgets import QApplication

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.vms.guests import guest_disks
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.migration.migrate.experiment.view import MigrationExperimentView
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.suggestion_bar import SuggestionBar
from hvgui.gui.widgets.step_list import StepList, StepState
from hvgui.shipped import shipped_file
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import select_object

pytestmark = pytest.mark.slow


def _opens(user: Newcomer, suggestion: str) -> tuple[JobDialog, LiveChart]:
    user.clicks(f"try {suggestion}")
    if suggestion == "migrate":
        user.takes_selected_entry()
    dialog = user.sees(JobDialog)
    user.until(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    return dialog, next(chart for chart in dialog.findChildren(LiveChart) if chart.isVisible())


def _watches(user: Newcomer, dialog: JobDialog, chart: LiveChart) -> float:
    """Run the job, and check its steps and its time axis. Return how long it takes."""
    job = dialog.job
    seconds = job.forecast.preview.duration_seconds
    user.clicks("apply", dialog)
    user.until(lambda: job.phase is JobPhase.RUNNING)
    steps = dialog.findChild(StepList)
    while job.phase.is_active:
        user.skips_to(user.bridge.time_ns + round(seconds / 8 * NANOSECONDS))
        dialog.redraw()
        assert all(step.state is StepState.CURRENT for step in steps.steps if steps.caption_of(step))
    assert job.phase is JobPhase.DONE
    # The start of a new guest is only in the list of steps.
    assert chart.drawing.end_seconds > job.written_ns / NANOSECONDS >= job.times.began_seconds
    return seconds


def test_each_job_stays_in_view_and_the_migration_has_three_passes(newcomer: Newcomer) -> None:
    user = newcomer
    page = " ".join(shipped_file("guide/1-get-started/1-first-five-minutes.md").read_text(encoding="utf-8").split())
    user.opens("welcome todays-business", "Medium business")
    user.skips_to_next(6)
    assert user.bridge.time_ns // (3600 * NANOSECONDS) == 9, "the working day has begun"

    dialog, chart = _opens(user, "migrate")
    seconds = _watches(user, dialog, chart)
    sizes = [bar.to_send_bytes for bar in dialog.graphs.passes.bars if not bar.is_pause]
    assert sizes == sorted(sizes, reverse=True)
    assert (len(sizes), "in three passes" in page) == (3, True)
    assert seconds == pytest.approx(int(re.search(r"HOST4 in about (\d+) seconds", page)[1]), abs=1)
    dialog.close()

    dialog, chart = _opens(user, "add disk")
    _watches(user, dialog, chart)
    seen = guest_disks(dialog.job.vm)[-1]
    name = f"{dialog.job.vm.name}-disk{seen.number}"
    assert (dialog.graphs.slots.cards[-1].title, seen.disk.name) == (name, f"{name}.vhdx")
    assert seen.disk.kind is DiskKind.DYNAMIC, "the same disk as after a right click"
    assert dialog.form.try_drive.isVisible()
    dialog.close()

    dialog, chart = _opens(user, "import")
    _watches(user, dialog, chart)
    dialog.close()

    dialog, chart = _opens(user, "memory")
    headline, quiet_line = dialog.answer.brief.headline_and_quiet_line
    assert len(headline) <= 30, headline
    assert len(quiet_line) <= 40, quiet_line
    strip = user.app.window.findChild(SuggestionBar)
    assert "memory" in strip.tried


def test_first_suggestion_opens_the_menu_on_the_tile_from_any_page(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    user.opens("welcome todays-business", "Medium business")
    select_object(user.app, vm_ref(user.vm("APP01").id))
    user.clicks("try migrate")
    user.until(lambda: QApplication.activePopupWidget() is not None)
    menu = QApplication.activePopupWidget()
    streaming = vm_ref(user.vm("FILE01").id)
    cards = window.panes.details.overview.cards
    assert cards.isVisible()
    assert cards.selected == window.context.refs == (streaming,)
    tile = cards.mapToGlobal(cards.placed.rect_of(streaming).center().toPoint())
    rightmost = menu.screen().availableGeometry().right() + 1 - menu.width()
    assert (menu.x(), menu.y()) == (min(tile.x(), rightmost), tile.y())
    assert menu.activeAction() is window.registry.actions["vm.live-migrate-ask"]
    assert not window.findChildren(JobDialog), "the user takes the last step"
    menu.close()


def test_other_conditions_are_a_step_whose_check_mark_is_remembered(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    user.opens("welcome todays-business", "Medium business")
    user.clicks("try conditions")
    user.sees(MigrationExperimentView).window().close()
    next_start = SuggestionBar(window.context, window)
    next_start.begin()
    assert next_start.tried == {"conditions"}
    next_start.resize(960, next_start.height())
    assert next_start.sizeHint().width() <= 960


def test_job_is_sped_up_and_the_usual_speed_returns(newcomer: Newcomer) -> None:
    user = newcomer
    user.opens("welcome todays-business", "Medium business")
    dialog, _ = _opens(user, "import")
    user.bridge.session.set_speed(1.0)
    user.clicks("apply", dialog)
    user.until(lambda: user.bridge.pace.wanted_speed == 10.0)
    user.clicks("skip ahead", dialog)
    user.until(lambda: user.bridge.pace.wanted_speed == 1.0)
