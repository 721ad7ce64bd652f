"""In a large cluster, a dialog draws its job before the cluster is judged, and an early press waits for the color."""

import numpy as np
import pytest

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import PENDING
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model import job_forecast
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.lab.forecasts import preview
from hvgui.requests.core.problems import Problem
from tests.harness.window.migrate_dialog import is_judged, open_migrate_dialog
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow


@pytest.fixture
def user(qtbot, furnished, monkeypatch) -> Newcomer:
    monkeypatch.setattr(job_forecast, "SKETCH_FROM_VMS", 80)
    return Newcomer(qtbot, furnished(sample("todays-business")))


def watch_sketches(dialog) -> list:
    """Return a list that gets each sketch with the answer that stands beside it."""
    sketches = []

    def note() -> None:
        if dialog.job.forecast.is_sketch:
            sketches.append((dialog.job.forecast.preview, dialog.brief()))

    dialog.job.changed.connect(note)
    return sketches


def test_sketch_has_the_lines_and_figures_of_the_forecast_but_no_color(user: Newcomer) -> None:
    user.right_clicks("APP02", "Live migrate...")
    dialog = user.sees(MigrateDialog)
    user.selects("Target node", "HOST2")
    user.reads_forecast(dialog)
    sketches = watch_sketches(dialog)

    user.selects("Target node", "HOST1")
    whole = user.reads_forecast(dialog)

    assert dialog.answer.brief.rating is Rating.GOOD and whole.harm is not None
    sketch, brief = sketches[-1]
    assert sketch.harm is None
    assert (brief.rating, brief.code) == (Rating.UNKNOWN, PENDING)
    assert brief.figures
    assert sketch.duration_seconds == whole.duration_seconds
    assert all(np.array_equal(sketch.values[metric], line) for metric, line in whole.values.items())


@pytest.mark.parametrize("command", ["vm.move-storage", "vm.expand-disk", "vm.memory", "node.drain"])
def test_other_dialogs_sketch_too(user: Newcomer, monkeypatch, command: str) -> None:
    stages = []
    take_answer = job_forecast.JobForecast._on_answer

    def note_stage(forecast, answer) -> None:
        take_answer(forecast, answer)
        stages.append(forecast.stage)

    monkeypatch.setattr(job_forecast.JobForecast, "_on_answer", note_stage)
    vm = user.vm("APP02")
    ref = node_ref(vm.owner) if command.startswith("node") else vm_ref(vm.id)
    user.app.window.services.run_command(command, refs=(ref,))
    dialog = user.sees(JobDialog)
    sketches = watch_sketches(dialog)
    if command == "vm.memory":
        user.types("Startup", "10 GB")
    user.until(lambda: dialog.job.draft.requests)
    user.reads_forecast(dialog)

    assert stages[-2:] == [job_forecast.ForecastStage.SKETCHED, job_forecast.ForecastStage.JUDGED]
    assert all((brief.rating, brief.code) == (Rating.UNKNOWN, PENDING) for _, brief in sketches)
    assert dialog.brief().code != PENDING


@pytest.mark.parametrize(("size", "rating"), [("20 GB", Rating.GOOD), ("20 TB", Rating.WARNING)])
def test_early_press_only_starts_a_job_that_turns_green(user: Newcomer, qtbot, size: str, rating: Rating) -> None:
    user.right_clicks("APP02", "Add disk...")
    dialog = user.sees(AddDiskDialog)
    user.reads_forecast(dialog)
    phases_after_press = []

    def press_at_first_sketch() -> None:
        if dialog.job.forecast.is_sketch and not phases_after_press:
            phases_after_press.append(None)
            dialog.buttons.main.click()
            phases_after_press.append(dialog.job.phase)

    dialog.job.changed.connect(press_at_first_sketch)
    user.types("Size", size)
    qtbot.waitUntil(lambda: bool(phases_after_press) and not dialog.job.forecast.is_coming)

    assert phases_after_press[-1] is JobPhase.DRAFTING
    if rating is Rating.GOOD:
        assert dialog.job.phase is not JobPhase.DRAFTING
        return
    assert (dialog.job.phase, dialog.brief().rating) == (JobPhase.DRAFTING, rating)
    assert dialog.button_states().hint.startswith("Not started")
    dialog.buttons.main.click()
    assert dialog.job.phase is not JobPhase.DRAFTING


@pytest.mark.parametrize(("is_green", "sketches"), [(True, False), (False, True)])
def test_early_press_in_migrate_follows_the_final_color(
    user: Newcomer, qtbot, monkeypatch, is_green: bool, sketches: bool
) -> None:
    monkeypatch.setattr(job_forecast, "SKETCH_FROM_VMS", 0 if sketches else 10_000)
    user.right_clicks("APP02" if is_green else "DC01", "Live migrate...")
    dialog = user.sees(MigrateDialog)
    job = dialog.job
    user.selects("Target node", "HOST3")
    user.reads_forecast(dialog)
    colors = []

    def press_early_and_note_colors() -> None:
        if job.phase is not JobPhase.DRAFTING:
            return
        if not job.forecast.is_coming and dialog.brief().code != PENDING:
            colors.append((dialog.brief().rating, job.preview is job.forecast.preview))
        elif job.forecast.is_coming:
            dialog.buttons.main.click()

    job.changed.connect(press_early_and_note_colors)
    user.selects("Target node", "HOST1" if is_green else "HOST2")
    qtbot.waitUntil(lambda: job.phase is not JobPhase.DRAFTING or not job.forecast.is_coming)

    assert (job.phase is not JobPhase.DRAFTING) is is_green
    assert set(colors) == (set() if is_green else {(Rating.WARNING, True)})


@pytest.mark.parametrize(
    ("command", "dialog_class", "field", "value"),
    [
        ("Live migrate...", MigrateDialog, "Target node", "HOST3"),
        ("Add disk...", AddDiskDialog, "Size", "20 GB"),
        ("Import with new ID...", ImportDialog, "Name", "APP99"),
        ("Dynamic Memory...", DynamicMemoryDialog, "Startup", "10 GB"),
    ],
)
def test_draft_that_only_the_engine_refuses_is_red_with_that_reason(
    user: Newcomer, qtbot, monkeypatch, command, dialog_class, field, value
) -> None:
    refusal = Problem("busy", "The cluster has begun something else with it.")
    take_answer = job_forecast.JobForecast._on_answer

    def take_refusal(forecast, answer) -> None:
        take_answer(forecast, preview._refused(answer.asked_ns, (refusal,), tuple(answer.values)))

    monkeypatch.setattr(job_forecast.JobForecast, "_on_answer", take_refusal)
    user.right_clicks("WEB01", command)
    dialog = user.sees(dialog_class)
    (user.selects if dialog_class is MigrateDialog else user.types)(field, value)

    qtbot.waitUntil(lambda: dialog.job.forecast.is_current and dialog.brief().code != PENDING)

    assert dialog.brief().rating is Rating.BAD
    assert refusal.message in dialog.brief().summary


@pytest.mark.parametrize("sketches", [True, False])
def test_draft_keeps_its_judgment_while_another_vm_gets_its_lines(
    user: Newcomer, qtbot, monkeypatch, sketches: bool
) -> None:
    monkeypatch.setattr(job_forecast, "SKETCH_FROM_VMS", 0 if sketches else 10_000)
    vms = (user.vm("APP02").id, user.vm("WEB01").id)
    dialog = open_migrate_dialog(user.app.window, user.bridge, vms, TaskKind.LIVE_MIGRATION, None)
    job = dialog.job
    qtbot.waitUntil(lambda: is_judged(dialog))
    judgment = dialog.brief().lead
    stages = set()
    job.changed.connect(lambda: stages.add(job.forecast.stage))

    dialog.several_vms.table.view.setCurrentIndex(dialog.several_vms.table.model.index(dialog.job.vms.index(vms[1]), 0))
    assert job.scene().preview is None, "those are the lines of the other VM"
    qtbot.waitUntil(lambda: is_judged(dialog))

    assert stages == {job_forecast.ForecastStage.JUDGED}
    assert dialog.brief().lead == judgment
    assert {progress.task for progress in job.scene().preview.progress} == {job.expected_tasks[vms[1]].id}


def test_too_many_migrations_get_a_gray_card(user: Newcomer, qtbot, monkeypatch) -> None:
    monkeypatch.setattr("hvgui.gui.features.migration.migrate.job._MAX_PREVIEWED", 1)
    vms = (user.vm("APP02").id, user.vm("WEB01").id)
    dialog = open_migrate_dialog(user.app.window, user.bridge, vms, TaskKind.LIVE_MIGRATION, None)
    qtbot.waitUntil(lambda: not dialog.job.draft.is_checking)

    assert dialog.brief().rating is Rating.UNKNOWN
    assert "too many migrations" in dialog.brief().summary
