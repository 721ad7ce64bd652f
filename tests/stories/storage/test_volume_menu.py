"""A volume's right click has the daily commands of Failover Cluster Manager."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VolumeId
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.widgets.question import RequestQuestion
from tests.harness.window.live_dialogs import right_click
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    open_settings,
    press,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow
SAMPLE = "small-business"
_ID = VolumeId(2)
_VOLUME = Ref(Kind.VOLUME, _ID)


def _wait_for(qtbot, app, state):
    qtbot.waitUntil(lambda: cluster_of(app).volumes[_ID].state is state)


@pytest.mark.parametrize(
    ("entry", "state", "opposite"),
    [
        ("Take offline", VolumeState.OFFLINE, "Bring online"),
        ("Turn on maintenance mode", VolumeState.MAINTENANCE, "Turn off maintenance mode"),
    ],
)
def test_entry_that_saves_vms_asks_with_the_warning_of_settings(qtbot, app, entry, state, opposite):
    cluster = cluster_of(app)
    page = open_settings(app, "access", _VOLUME)
    page["volume state"].value = state
    in_settings = answer_text(page)
    page.window().close_for_good()

    right_click(qtbot, app, _VOLUME, entry)
    question = visible_widget(app, RequestQuestion)
    assert "will be saved first" in question.answer.text
    assert question.answer.text in in_settings
    assert cluster.volumes[_ID].going is None
    question.buttons.main.click()
    app.window.time_row.speed_wanted.emit(600.0)
    _wait_for(qtbot, app, state)
    assert VmState.SAVED in {vm.state for vm in cluster.vms_stored_on(_ID)}

    right_click(qtbot, app, _VOLUME, opposite)
    _wait_for(qtbot, app, VolumeState.DIRECT)


def test_redirected_access_takes_one_click_each_way_and_the_coordinator_moves(qtbot, app):
    cluster = cluster_of(app)
    right_click(qtbot, app, _VOLUME, "Turn on redirected access")
    _wait_for(qtbot, app, VolumeState.REDIRECTED)
    right_click(qtbot, app, _VOLUME, "Turn off redirected access")
    _wait_for(qtbot, app, VolumeState.DIRECT)

    right_click(qtbot, app, _VOLUME, "Move coordinator...")
    page = visible_page(app, "volume settings")
    assert page.window().focusWidget() is page["coordinator"].control
    other = next(node for node in cluster.nodes if node != cluster.volumes[_ID].coordinator)
    page["coordinator"].value = other
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.volumes[_ID].coordinator == other)


def test_followed_cluster_only_rehearses_and_copies(qtbot, follow):
    followed = follow(sample("todays-business"))
    assert followed.gate.allow(followed.bridge.name)
    right_click(qtbot, followed.app, Ref(Kind.VOLUME, 0), "Rehearse", "Turn on redirected access")
    question = visible_widget(followed.app, RequestQuestion)
    qtbot.waitUntil(question.review.powershell.isEnabled)
    assert "Suspend-ClusterResource" in question.review.powershell.commands
    assert (question.buttons.main.text(), question.review.real_step.isVisible()) == ("Rehearse in a lab", False)
    question.reject()
    assert (followed.applied, followed.bridge.steps) == ([], ())

    # Every command is allowed for a volume whose state wasn't read, and the menu keeps its usual ones.
    cluster = cluster_of(followed.app)
    cluster.put(replace(cluster.gaps, gaps=(FactGap(Topic.VOLUME_STATES, GapCause.FAILED),), is_recorded=True))
    select_object(followed.app, Ref(Kind.VOLUME, 0))
    menu = followed.window.registry.context_menu(followed.window)
    (rehearse,) = (action.menu() for action in menu.actions() if action.text().replace("&", "") == "Rehearse")
    listed = {action.objectName() for action in rehearse.actions()}
    assert {"volume.take-offline", "volume.redirect-on", "volume.maintenance-on"} <= listed
