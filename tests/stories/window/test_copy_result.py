"""Copy result in the four dialogs: a picture and a text, which say where the result comes from."""

from collections.abc import Iterator

import pytest
from PySide6.QtGui import QGuiApplication
from shiboken6 import createdByPython

from hvgui.exchange.building.samples import sample
from hvgui.gui.graphs.graph import graphs_in
from hvgui.gui.jobs.copying.copy_result import CopyResultButton
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.real_cluster.practice.practice import practice_record
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.window.graph_actions import check_graphs, open_menu
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _empty_clipboard(forecasts_in_this_process: None) -> Iterator[None]:
    yield
    QGuiApplication.clipboard().clear()


def _copied_origin(dialog: JobDialog) -> str:
    """Copy the result, check that it has all that the dialog shows, and return its line on where it comes from."""
    dialog.redraw()
    dialog.findChild(CopyResultButton).click()
    clipboard = QGuiApplication.clipboard()
    assert not createdByPython(clipboard.mimeData()), "it would be deleted after Python has ended"
    text = clipboard.text()
    brief = dialog.answer.brief
    graphs = [graph for graph in graphs_in(dialog.answer) if graph.isVisible()]
    assert graphs
    shown = (brief.sentence, brief.figures_text, *(remark.text for remark in brief.remarks))
    assert [words for words in shown if words not in text] == []
    assert not any(f"\n{graph.accessibleName()}: " in text for graph in graphs)
    assert clipboard.image().height() > 2 * (dialog.banner.height() + sum(graph.height() for graph in graphs))
    return text.splitlines()[1]


def test_each_dialog_copies_a_forecast_and_then_a_simulation(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(sample("todays-business")))
    for command in ("vm.memory", "vm.add-disk", "file.import-vm", "vm.live-migrate-ask"):
        select_object(user.app, vm_ref(user.vm("APP02").id))
        run_command(user.app, command)
        dialog = user.sees(JobDialog)
        user.reads_forecast(dialog)
        assert _copied_origin(dialog).startswith("Forecast"), command
        if command != "vm.memory":  # Nothing was chosen there.
            settings = QGuiApplication.clipboard().text().splitlines()[2]
            assert "APP02" in settings, command
        if command != "vm.live-migrate-ask":
            dialog.reject()
    user.presses("Migrate")
    user.sees_moving(dialog.graphs.memory)
    assert "still running" in _copied_origin(dialog)
    user.skips_to_end_of(dialog)
    assert _copied_origin(dialog).startswith("Simulation")
    assert "still running" not in _copied_origin(dialog)
    assert len(check_graphs(dialog.answer)) >= 2

    open_menu(dialog.findChild(CopyResultButton))["Copy only the picture"].trigger()
    copied = QGuiApplication.clipboard().mimeData()
    assert (copied.hasImage(), copied.hasText()) == (True, False)


@pytest.mark.parametrize("is_practice", [False, True])
def test_followed_migration_is_a_measurement_and_practice_never_passes_for_real(follow, is_practice: bool) -> None:
    followed = follow(practice_record(), is_practice=is_practice)
    request = LiveMigrate(followed.vm("SQL01", simulated=True), followed.node("HV03", simulated=True))
    assert followed.simulated.apply(request).accepted
    followed.read(10, every=2)
    followed.panes.tasks.opened.emit(Ref(Kind.TASK, next(iter(followed.app.bridge.cluster.tasks))))
    origin = _copied_origin(visible_widget(followed.app, JobDialog))
    assert origin.startswith("Measurement")
    assert ("simulated" in origin) is is_practice


def test_refused_field_leaves_nothing_to_copy(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(sample("article-lab")))
    user.right_clicks("FS01", "Add disk...")
    dialog = user.sees(JobDialog)
    for size, is_refused in (("50 apples", True), ("5 GB", False)):
        user.types("Size", size)
        if not is_refused:
            user.reads_forecast(dialog)
        dialog.redraw()
        assert dialog.refusal.veil.isVisible() is is_refused
        assert dialog.findChild(CopyResultButton).isEnabled() is not is_refused
