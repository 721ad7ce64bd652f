"""A patch night in the window: from Plan maintenance, through Drain and Resume, to its report."""

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.nodes.patch_night.begin import BeginNight
from hvgui.gui.features.nodes.patch_night.dialog import NightDialog
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.real_cluster.practice.played_restarts import PlayedRestarts
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.user_actions import run_command, visible_question, visible_widget

Follow = Callable[..., FollowedWindow]
pytestmark = pytest.mark.slow


class Night:
    """A night that was begun in the window."""

    def __init__(self, qtbot: QtBot, follow: Follow, storage: str) -> None:
        record = Lab.new(nodes=3, vms=3, memory="256 GB", storage=storage).world.cluster.record()
        self.followed = followed = follow(record)
        self.restarts = PlayedRestarts(followed.simulated)
        followed.source.before_reading = self.restarts.go_on
        self._qtbot = qtbot
        run_command(followed.app, "cluster.maintenance")
        visible_widget(followed.app, MaintenanceDialog).buttons.real_step.click()
        question = visible_widget(followed.app, BeginNight)
        qtbot.waitUntil(question.buttons.main.isEnabled)
        assert "Install the updates" in question.chores.text()
        question.buttons.main.click()
        followed.read(1)
        self.dialog = visible_widget(followed.app, NightDialog)
        self.names = [turn.node for turn in followed.session.following.night.turns]

    def until_it_says(self, sentence: str) -> None:
        for _ in range(100):
            self.followed.read(20, every=20)
            self.dialog.redraw()
            if self.dialog.answer.brief.sentence.startswith(sentence):
                return
        raise AssertionError(self.dialog.answer.brief.text)

    def confirm(self, button=None) -> ConfirmStep:
        (button or self.dialog.buttons.main).click()
        confirmation = visible_widget(self.followed.app, ConfirmStep)
        self.followed.session.work()  # The gate asks for a reading, which has to come afterward.
        self.followed.read(1)
        self._qtbot.waitUntil(lambda: confirmation.proposal is not None)
        confirmation.buttons.main.click()
        self.followed.read(1)
        return confirmation


@pytest.mark.parametrize("storage", ["san", "direct"])
def test_one_node_is_patched_without_a_notification(qtbot: QtBot, follow: Follow, tmp_path: Path, storage: str) -> None:
    night = Night(qtbot, follow, storage)
    followed, dialog, name = night.followed, night.dialog, night.names[0]
    night.until_it_says(f"Drain {name}")
    assert followed.gate.allow(followed.session.name)
    night.confirm()
    night.until_it_says(f"Update and restart {name}")
    assert f"Patch night: {name} is drained, and 0 of 3 nodes are done." in followed.controls.band.text
    assert dialog.buttons.main.isEnabled(), "Resume is always available."
    assert not dialog.buttons.main.isDefault(), "It only stands out when it's due."
    plain_width = dialog.buttons.main.sizeHint().width()

    followed.window.close()
    leaving = visible_question(followed.app, "leaving steps")
    assert f"{name} stays paused" in leaving.answer.text
    leaving.reject()

    dialog.end_after_button.click()
    night.restarts.begin(name, off_seconds=300)
    night.until_it_says(f"Resume {name}")
    assert dialog.buttons.main.isDefault()
    assert dialog.buttons.main.sizeHint().width() > plain_width, "Its bold text would be cut off."
    night.confirm()
    night.until_it_says("The patch night ended")
    assert followed.notifications == []
    assert [type(request) for request in followed.applied] == [DrainNode, ResumeNode]
    dialog.save_report(str(tmp_path / "night.html"))
    qtbot.waitUntil((tmp_path / "night.html").exists)
    assert f"End after {name}" in (tmp_path / "night.html").read_text("utf-8")


def test_colleagues_late_node_is_notified_without_permission(qtbot: QtBot, follow: Follow) -> None:
    night = Night(qtbot, follow, "san")
    followed, name = night.followed, night.names[-1]
    followed.simulated.apply(DrainNode(followed.node(name, simulated=True)))
    night.until_it_says(f"Update and restart {name}")
    night.restarts.begin(name, off_seconds=3600)
    followed.read(1000, every=50)
    night.dialog.redraw()
    (notification,) = followed.notifications
    assert f"{name} has been down for" in notification
    assert night.dialog.answer.brief.rating is Rating.WARNING
    assert not followed.applied


def test_vm_that_was_stopped_for_a_restart_is_started_from_the_night(qtbot: QtBot, follow: Follow) -> None:
    night = Night(qtbot, follow, "san")
    followed, dialog, name = night.followed, night.dialog, night.names[0]
    node = followed.node(name, simulated=True)
    (vm,) = followed.simulated.world.cluster.vms_owned_by(node)
    followed.simulated.apply(TurnOffVm(vm.id))
    followed.read(1)
    followed.simulated.apply(DrainNode(node))
    night.until_it_says(f"Update and restart {name}")
    assert not dialog.page.start_vms.isVisible()
    night.restarts.begin(name)
    night.until_it_says(f"Resume {name}")
    followed.simulated.apply(ResumeNode(node, failback=True))
    night.until_it_says(f"Drain {night.names[1]}")
    assert dialog.answer.brief.rating is Rating.WARNING
    assert followed.gate.allow(followed.session.name)
    night.confirm(dialog.page.start_vms)
    assert followed.applied == [StartVm(vm.id)]
