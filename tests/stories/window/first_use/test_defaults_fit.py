"""In a new lab, no dialog opens on a warning about space or memory."""

import pytest
from msgspec.structs import replace
from PySide6.QtGui import QDesktopServices

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.default_sizes import with_roomy_volumes
from hvgui.exchange.building.lab_plan import VmGroup
from hvgui.exchange.building.new_lab import build_lab_cluster
from hvgui.gui.features.new_lab.create_lab.proposals import FIRST_PLAN, TEST_LAB_PLAN
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.widgets.graph_dialog import GraphDialog
from tests.harness.window.every_dialog import dialogs_of

pytestmark = pytest.mark.slow

_TYPICAL = replace(FIRST_PLAN, nodes=2, volumes=2, machines=(VmGroup("desktop", 1),))
_PLANS = {"typical": _TYPICAL, "test lab": TEST_LAB_PLAN}
_SIZES = (" MB", " GB", " TB", " full")
"""Many warnings have no code. Those about space or memory are found by the sizes that they name."""


@pytest.mark.parametrize("plan", _PLANS)
def test_no_dialog_warns_about_space_or_memory_at_its_defaults(qtbot, furnished, monkeypatch, plan):
    monkeypatch.setattr(QDesktopServices, "openUrl", lambda _: True)
    app = furnished(build_lab_cluster(with_roomy_volumes(_PLANS[plan])))
    app.bridge.skip_to(5 * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= 5 * NANOSECONDS)
    # These are about other labs, or have no defaults to judge.
    commands = [command for command in COMMANDS if not command.id.endswith((".create-lab", ".settings"))]
    faults = []
    jobs = 0
    for command, dialog in dialogs_of(app, commands):
        if not isinstance(dialog, GraphDialog):
            continue
        if isinstance(dialog, JobDialog):
            jobs += 1
            qtbot.waitUntil(lambda job=dialog.job: not job.draft.is_checking and not job.forecast.is_coming)
        qtbot.wait_for_answers()
        dialog.redraw()
        brief = dialog.answer.brief
        warnings = [remark.text for remark in brief.remarks if remark.rating.is_trouble]
        if brief.rating.is_trouble:
            warnings.append(brief.sentence)
        faults += [f"{command}: {text}" for text in warnings if any(size in text for size in _SIZES)]
    assert faults == []
    assert jobs > 15
