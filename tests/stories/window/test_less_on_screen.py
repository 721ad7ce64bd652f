"""The window leaves out what says nothing, and keeps its figures still."""

from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QFileDialog, QPushButton, QToolButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_forecast_seconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.cards.card_style import NO_SHADE, RAMP_SHADES
from hvgui.gui.commands.availability import missing_feature_reason
from hvgui.gui.details.properties import properties
from hvgui.gui.details.tiles import tiles
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.overview.node.hardware import NodeHardware
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.steady_times import round_forecast
from hvgui.gui.settings.vm_pages.boot_pages import DvdPage
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.opening import Opened
from hvgui.gui.style.icons import icon
from hvgui.lab.running.session import Session
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow


@pytest.fixture
def app(furnished):
    record = sample("article-lab")
    first, *others = record.vms
    return furnished(replace(record, vms=(replace(first, notes="None"), *others)))


def test_made_up_lab_has_no_empty_rows_and_no_readings(app):
    context = app.window.context
    rows = [row for _, section in properties(context.required_view, vm_ref(0)) for row in section]
    assert [caption for caption, value in rows if value in ("None", "Not simulated")] == ["Notes"]
    assert tiles(context.required_view, vm_ref(0)) == ()
    assert all(missing_feature_reason(BY_ID[command], context) for command in ("file.read-again", "file.readings"))


def test_processors_have_the_color_of_their_load(qtbot, styled_application):
    cluster = Cluster(sample("article-lab"))
    window = QWidget()
    qtbot.addWidget(window)
    hardware = NodeHardware(window)
    for share, shade in ((0.01, 0), (0.99, RAMP_SHADES - 1), (-1.0, NO_SHADE)):
        hardware.show_node(cluster, cluster.nodes[0], share)
        assert hardware.processors.shown.shade == shade


def test_blackout_stays_until_an_input_changes(qtbot, app):
    user = Newcomer(qtbot, app)
    user.right_clicks("FS01", "Live migrate...")
    dialog = user.sees(MigrateDialog)
    job = dialog.job
    user.until(lambda: job.expected_tasks and dialog.answer.brief.rating is Rating.GOOD)
    assert dialog.experiment.try_button.sizeHint().height() <= dialog.answer.details.links[0].sizeHint().height()
    seconds = job.expected_tasks[job.shown_vm].result.blackout_seconds
    job.steady.release()
    # As if an earlier forecast had been shorter.
    held = format_forecast_seconds(job.steady.hold_blackout(job.shown_vm, 0.8 * seconds))
    fresh = format_forecast_seconds(round_forecast(seconds))
    assert held != fresh
    earlier = job.preview
    job.forecast.renew()
    user.until(lambda: job.preview is not earlier)
    dialog.redraw()
    assert dialog.answer.brief.figures[1].value == f"≈ {held}", seconds
    assert dialog.graphs.passes.bars[-1].below == held
    link = user.cluster.links[0, 0]
    app.bridge.submit(SetLinkSpeed(*link.key, 1.0001 * link.bytes_per_second))
    user.until(lambda: dialog.answer.brief.figures_text.endswith(f" {fresh} blackout"))


def test_save_as_suggests_a_name_and_has_arrows_of_the_theme(app):
    app.window.services.save_as_dialog()
    dialog = app.window.findChild(QFileDialog)
    assert Path(dialog.selectedFiles()[0]).name == f"{app.bridge.name}.hvlab"
    assert dialog.findChild(QToolButton, "backButton").icon().cacheKey() == icon("arrow-left").cacheKey()
    dialog.reject()


def test_errors_of_earlier_files_go_when_a_lab_opens(app):
    app.window.show_message("Can't open broken.json.", Rating.BAD)
    app.show_opened(Opened(Session.new(sample("article-lab"), name="Next")))
    assert "broken" not in app.window.notice.text


def test_iso_file_of_this_computer_can_be_browsed_for(qtbot, app, monkeypatch):
    monkeypatch.setattr(Bridge, "is_this_computer", True)
    app.window.services.run_command("vm.settings", "dvd", (vm_ref(0),))
    page = Newcomer(qtbot, app).sees(DvdPage)
    page.findChild(QPushButton, "browse for image").click()
    dialog = page.findChild(QFileDialog)
    dialog.fileSelected.emit("D:/ISO/setup.iso")
    dialog.reject()
    assert page.path.field.value == "D:\\ISO\\setup.iso"
    page.path.field.value = ""
