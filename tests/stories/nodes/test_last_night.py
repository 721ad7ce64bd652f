"""From a plan to the last patch night: its times are in the form, its chart is a click away, and the report has it."""

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.nodes.maintenance.saved_choices import remember_choices, remembered_choices
from hvgui.gui.features.nodes.night_comparison import LastNightComparison
from hvgui.gui.shell.application import Application
from tests.harness.clusters.small_cluster import small_record
from tests.harness.inventories.logged_nights import Logs
from tests.harness.inventories.measured_inventories import imported
from tests.harness.window.user_actions import cluster_of, label_text, press, run_command, visible_widget

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def test_plan_has_the_measured_times_and_leads_to_the_night(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    app = furnished(imported(Logs().night().inventory(), tmp_path).record)
    run_command(app, "cluster.maintenance")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(MaintenanceDialog)))
    window = visible_widget(app, MaintenanceDialog)
    assert (window.form.install.value, label_text(window, "times source")) == (1800, "Both measured on 21 November.")
    press(qtbot, window, "last night")
    dialog = visible_widget(app, LastNightComparison)
    qtbot.waitUntil(lambda: dialog.comparison is not None)
    assert dialog.answer.brief.figures_text.startswith("2 h 12 min real, ")
    assert dialog.answer.brief.outcome.startswith("21 November took 2 h 12 min; hvgui would have said")
    assert "Install took 30 min; hvgui 10 min" in dialog.chart.text_of((0, 0))
    dialog.window().close()
    qtbot.waitUntil(window.save_report.isEnabled)
    window.files.save_report(str(tmp_path / "plan.html"))
    window.close()
    qtbot.waitUntil((tmp_path / "plan.html").exists)
    assert "21 November took 2 h 12 min" in (tmp_path / "plan.html").read_text(encoding="utf-8")
    cluster = cluster_of(app)
    assert remembered_choices(cluster).install_seconds is None, "or it would hide the next night's time"
    remember_choices(cluster, MaintenanceChoices(install_seconds=600))
    assert remembered_choices(cluster).install_seconds == 600


def test_lab_without_a_real_cluster_says_where_to_find_a_night(furnished: Furnish) -> None:
    app = furnished(small_record())
    run_command(app, "cluster.compare#patch-night")
    dialog = visible_widget(app, LastNightComparison)
    assert "open the sample Inherited cluster" in dialog.answer.text
    assert not dialog.chart.isVisible()
    dialog.window().close()
