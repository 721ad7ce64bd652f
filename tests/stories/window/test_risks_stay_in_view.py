"""What a real cluster's record says against a job is in its draft, in its result, and in the places beside them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from harbor_mornings import inventory_file
from hvgui import Lab
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.current_status import _of_ended_task
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref
from migrate_dialog import has_both_forecasts, open_migrate_dialog
from user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.thorough

_RISKS = {"harbor": "", "never migrated": "may notice on the real cluster", "name can't sign in": "sign in"}


def _result_of(qtbot, app, dialog: JobDialog) -> Brief:
    dialog.job.send()
    qtbot.waitUntil(lambda: dialog.job.phase not in (JobPhase.DRAFTING, JobPhase.SENT))
    app.bridge.skip_to(dialog.job.expected_end_ns() + nanoseconds(5))
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    return dialog._current_brief()


def _assert_tells(result: Brief, risk: str) -> None:
    assert result.rating is (Rating.WARNING if risk else Rating.GOOD)
    assert risk in result.text
    assert not risk or "didn't notice" not in result.text


@pytest.mark.parametrize("morning", _RISKS)
def test_result_of_a_migration_keeps_the_risk_of_its_forecast(qtbot, furnished, morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    app = furnished(lab.world.cluster.record())
    vms = (lab.vms["SQL1"].id,)
    dialog = open_migrate_dialog(app.window, app.bridge, vms, TaskKind.LIVE_MIGRATION, lab.nodes["HV3"].id)
    qtbot.waitUntil(lambda: has_both_forecasts(dialog))
    forecast = dialog._current_brief()
    result = _result_of(qtbot, app, dialog)
    _assert_tells(result, _RISKS[morning])
    assert result.rating is forecast.rating
    assert _of_ended_task(app.bridge.cluster, dialog.job.parts[0].task).tone is forecast.rating
    dialog.close()


@pytest.mark.parametrize("morning", ["never migrated", "name can't sign in"])
@pytest.mark.parametrize("command", ["node.drain", "cluster.maintenance"])
def test_result_of_many_moves_keeps_the_risk_of_its_forecast(qtbot, furnished, command, morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    app = furnished(lab.world.cluster.record())
    select_object(app, node_ref(lab.nodes["HV1"].id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.harm() is not None and not dialog.job.why_not_send())
    _assert_tells(_result_of(qtbot, app, dialog), _RISKS[morning])
    dialog.close()
