"""Optimize Cluster in the window: plan, run, step, stop, fail, close and undo."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QLineEdit, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.balancing.optimize.plan_labels import MOVE_TABLE
from hvgui.gui.features.balancing.optimize.plan_run import PlanRun, PlanStatus, run_of
from hvgui.gui.features.balancing.optimize.window import PlanWindow
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from lockstep import PATIENCE_SECONDS
from small_cluster import small_record, small_vm
from user_actions import reveal, trigger

_STATUS = len(MOVE_TABLE.columns) - 1
Furnish = Callable[[ClusterRecord], Application]


def uneven(nodes: int = 3, vms: int = 9) -> ClusterRecord:
    """All VMs are on the first node, which runs one migration at a time, so the plan has several rounds."""
    return small_record(tuple(small_vm(number, 0, gigabytes=2 + number % 2) for number in range(vms)), nodes)


class Story:
    """A lab with the plan's window open."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        self.qtbot, self.app = qtbot, app
        assert app.bridge is not None
        self.bridge = app.bridge
        self.window = self.open()
        self.planned()

    def open(self) -> PlanWindow:
        trigger(self.app.window.registry.actions["cluster.balance"])
        window = next(one for one in self.app.window.findChildren(PlanWindow) if one.isVisible())
        assert isinstance(window, PlanWindow)
        return window

    @property
    def cluster(self) -> Cluster:
        return self.bridge.cluster

    @property
    def run(self) -> PlanRun:
        assert self.window.run is not None
        return self.window.run

    def until(self, condition: Callable[[], bool]) -> None:
        self.qtbot.waitUntil(condition)

    def planned(self) -> None:
        self.until(lambda: self.window.run is not None and not self.window.asker.is_busy)

    def click(self, name: str) -> None:
        button = self.window.findChild(QPushButton, name)
        assert button is not None
        assert button.isEnabled(), button.toolTip()
        self.qtbot.mouseClick(button, Qt.MouseButton.LeftButton)

    def play(self, speed: float = AS_FAST_AS_POSSIBLE) -> None:
        self.bridge.session.set_speed(speed)
        self.bridge.session.play()

    def until_paused(self, *wanted: PlanStatus) -> None:
        self.until(lambda: self.run.standing in wanted)

    def said(self, name: str) -> str:
        label = self.window.findChild(QLabel, name)
        assert label is not None
        return label.text()


@pytest.fixture
def story_of(qtbot: QtBot, furnished: Furnish) -> Callable[[ClusterRecord], Story]:
    def begin(record: ClusterRecord) -> Story:
        return Story(qtbot, furnished(record))

    return begin


def test_plan_is_opened_by_right_click_and_run_completely(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(uneven())
    window = app.window
    assert window.panes is not None
    reveal(window.panes, Ref(Kind.CLUSTER))
    menu = window.registry.context_menu(window)
    assert menu is not None
    assert "cluster.balance" in {action.objectName() for action in menu.actions()}
    menu.deleteLater()
    story = Story(qtbot, app)
    plan = story.run.plan
    assert plan.rounds >= 2
    assert story.said("plan verdict").startswith("NODE1 goes from 69 % to 25 % of its memory. ")
    assert story.window.sheet.moves.rowCount() == len(plan.moves)
    assert len(story.window.sheet.picture.placed.cards) == 3
    story.click("run all")
    assert not story.window.again.isEnabled()
    assert "Migrations are in progress" in story.window.again.toolTip()
    story.play()
    story.until_paused(PlanStatus.DONE, PlanStatus.FAILED)
    assert story.run.standing is PlanStatus.DONE, story.run.reason
    for row in plan.nodes:
        assert len(story.cluster.vms_on(row.node)) == row.vms_after
    assert "Duration: " in story.said("plan standing")
    for run in story.run.moves:
        assert run.last is not None
        assert run.last.result is not None
        assert run.last.result.duration_seconds == pytest.approx(run.move.seconds, rel=0.05)
    assert not story.window.run_all.isEnabled()
    assert story.window.run_all.toolTip() == "All migrations have been completed."
    story.click("plan again")
    story.until(lambda: "No migration would improve it" in story.said("plan verdict"))
    assert story.window.run_all.toolTip() == "There are no virtual machines to migrate."


@pytest.mark.thorough
def test_plan_is_opened_by_ctrl_k_and_run_round_by_round(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(uneven())
    trigger(app.window.registry.actions["edit.palette"])
    palette = app.window.findChild(CommandPalette)
    assert isinstance(palette, CommandPalette)
    line = palette.findChild(QLineEdit)
    assert line is not None
    qtbot.keyClicks(line, "optimize")
    qtbot.keyClick(line, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: app.window.findChild(PlanWindow) is not None)
    story = Story(qtbot, app)
    story.play()
    rounds = story.run.plan.rounds
    for number in range(1, rounds + 1):
        story.click("next round")
        story.until(lambda: not story.run.is_under_way)
        assert story.run.round == number, story.run.reason
        assert all(run.went_well for run in story.run.of_round(number))
        assert not any(run.task for later in range(number + 1, rounds + 1) for run in story.run.of_round(later))
        if number < rounds:
            assert story.said("plan standing").startswith(f"Round {number} was completed.")
    assert story.run.standing is PlanStatus.DONE


@pytest.mark.thorough
def test_first_stop_finishes_the_round_and_second_cancels_it(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    story.click("run all")
    story.until(lambda: any(run.task is not None for run in story.run.moves))
    assert "The simulation is paused" in story.said("plan standing")
    story.click("stop plan")
    assert story.run.standing is PlanStatus.STOPPING
    story.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    story.click("play plan")
    story.until_paused(PlanStatus.READY)
    assert story.run.round == 1
    assert all(run.went_well for run in story.run.of_round(1))
    story.bridge.session.pause()
    story.click("run all")
    story.until(lambda: all(run.task is not None for run in story.run.of_round(2)))
    story.click("stop plan")
    assert story.window.stop.text() == "&Cancel migrations"
    story.play(4.0)
    story.until(lambda: all(run.last is not None and run.last.can_cancel for run in story.run.of_round(2)))
    table = story.window.sheet.moves
    row = next(row for row, run in enumerate(table.rows) if run.move.round == 2)
    story.until(lambda: table.index(row, _STATUS).data().startswith("Pass 1, "))
    story.click("stop plan")
    story.until_paused(PlanStatus.FAILED)
    assert {run.last.state for run in story.run.of_round(2) if run.last} == {TaskState.CANCELLED}
    assert "Create a new plan." in story.said("plan standing")


@pytest.mark.thorough
def test_node_failure_ends_the_plan_and_a_new_plan_continues(
    story_of: Callable[[ClusterRecord], Story],
) -> None:
    story = story_of(uneven(nodes=4, vms=12))
    story.click("run all")
    story.play(4.0)
    story.until(lambda: any(run.last is not None for run in story.run.moves))
    lost = next(run.move.target for run in story.run.moves if run.last is not None)
    story.bridge.submit(CrashNode(node=lost))
    story.play()
    story.until_paused(PlanStatus.FAILED)
    assert "wasn't migrated" in story.run.reason
    assert not story.window.run_all.isEnabled()
    assert "can't continue" in story.window.run_all.toolTip()
    before = story.run
    story.click("plan again")
    story.until(lambda: story.window.run is not None and story.run is not before and not story.window.asker.is_busy)
    assert all(move.target != lost for move in story.run.plan.moves)
    story.click("run all")
    story.until_paused(PlanStatus.DONE, PlanStatus.CHANGED)
    if story.run.standing is PlanStatus.CHANGED:  # the cluster has restarted failed VMs meanwhile
        story.click("run all")
        story.until_paused(PlanStatus.DONE)
    assert story.run.made == len(story.run.plan.moves)


@pytest.mark.thorough
def test_plan_continues_when_its_window_is_closed_and_is_shown_again(
    story_of: Callable[[ClusterRecord], Story],
) -> None:
    story = story_of(uneven())
    story.click("run all")
    story.until(lambda: any(run.task is not None for run in story.run.moves))
    run = story.run
    story.click("close plan")
    assert "The plan continues with round 1" in story.app.window.notice.text
    story.play()
    story.until(lambda: run.round > 1)
    story.bridge.session.pause()
    story.window = story.open()
    assert story.window.run is run
    assert story.window.sheet.moves.rowCount() == len(run.moves)
    story.click("close plan")
    story.play()
    story.until(lambda: run.standing is PlanStatus.DONE)
    assert "migrations were completed" in story.app.window.notice.text
    assert all(one.went_well for one in run.moves)


@pytest.mark.thorough
def test_changes_are_reported_before_a_round_and_the_user_can_continue(
    story_of: Callable[[ClusterRecord], Story],
) -> None:
    story = story_of(uneven())
    other = next(vm for vm in story.cluster.vms if vm not in {move.vm for move in story.run.plan.moves})
    story.bridge.submit(LiveMigrate(vm=other, to=NodeId(2)))
    story.play()
    name = story.cluster.vms[other].name
    story.until(lambda: f"{name} is on NODE3." in story.said("plan standing"))
    story.click("run all")
    assert story.run.standing is PlanStatus.CHANGED
    assert story.run.round == 0
    assert "or continue anyway" in story.said("plan standing")
    story.click("run all")
    story.until_paused(PlanStatus.DONE)


@pytest.mark.thorough
def test_rounds_go_on_during_a_skip_past_the_plan(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    run = story.run
    story.click("run all")
    story.click("close plan")
    story.bridge.skip_to(600 * NANOSECONDS)
    story.until(lambda: story.bridge.time_ns == 600 * NANOSECONDS)
    assert run.standing is PlanStatus.DONE
    assert run.moves[-1].last.ended_ns < 2 * run.plan.seconds * NANOSECONDS


@pytest.mark.thorough
def test_running_plan_shows_its_time_left_and_skips_to_its_end(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    assert story.window.skip.isHidden()
    story.click("run all")
    story.until(lambda: story.run.moves[0].last is not None)
    assert f"About {format_time_left(story.run.plan.seconds)} left." in story.said("plan standing")
    story.click("skip plan")
    story.until_paused(PlanStatus.DONE)
    assert story.bridge.time_ns < 2 * story.run.plan.seconds * NANOSECONDS
    assert story.window.skip.isHidden()


@pytest.mark.thorough
@pytest.mark.parametrize("closes_lab", [False, True])
def test_notice_says_how_far_a_stopped_plan_got_until_the_user_goes_on(
    story_of: Callable[[ClusterRecord], Story], closes_lab: bool
) -> None:
    story = story_of(uneven())
    run, notice = story.run, story.app.window.notice
    story.click("run all")
    story.until(lambda: run.moves[0].last is not None)
    story.click("close plan")
    story.bridge.submit(PauseNode(NodeId(0)))
    story.play()
    story.until(lambda: not run.is_under_way)
    assert notice.text.startswith("Balance stopped at ")
    assert f"after {len(run.of_round(1))} of {len(run.moves)} moves. The cluster has changed. NODE1 is" in notice.text
    if closes_lab:
        story.app.window.drop_lab()
    else:
        story.bridge.submit(ResumeNode(NodeId(0)))
    story.until(lambda: not notice.text)


@pytest.mark.thorough
def test_undo_ends_the_plan(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    story.click("run all")
    story.play()
    story.until(lambda: story.run.round >= 2 and any(run.last for run in story.run.of_round(2)))
    story.bridge.session.pause()
    story.until(story.app.window.registry.actions["edit.undo"].isEnabled)
    trigger(story.app.window.registry.actions["edit.undo"])
    story.until_paused(PlanStatus.FAILED)
    assert "the lab was switched to" in story.said("plan standing")
    assert run_of(story.bridge) is story.run
    story.click("plan again")
    story.until(lambda: story.run.standing is PlanStatus.READY and not story.window.asker.is_busy)


@pytest.mark.thorough
def test_plan_continues_after_a_look_back(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    story.click("run all")
    story.play(30.0)
    story.until(lambda: story.bridge.time_ns > 0 and any(run.last is not None for run in story.run.of_round(1)))
    past = story.app.window.context.past
    assert past is not None
    past.look_at(0)
    story.until(lambda: past.is_looking)
    assert story.run.is_under_way
    assert "past can't be changed" in story.window.run_all.toolTip()
    past.return_to_present()
    story.until(lambda: not past.is_looking)
    story.play()
    story.until_paused(PlanStatus.DONE, PlanStatus.FAILED)
    assert story.run.standing is PlanStatus.DONE, story.run.reason


@pytest.mark.thorough
def test_unchecked_vm_stays_and_the_plan_is_recalculated(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    table = story.window.sheet.moves
    stays = table.rows[0].move.vm
    before = story.run
    cell = table.index(0, 1)
    assert table.setData(cell, Qt.CheckState.Unchecked.value, int(Qt.ItemDataRole.CheckStateRole))
    story.until(lambda: story.window.run is not None and story.run is not before and not story.window.asker.is_busy)
    assert stays not in {move.vm for move in story.run.plan.moves}
    assert story.window.form.said.text() == "1 virtual machine not moved"
    item = story.window.form.stay.item(0)
    item.setCheckState(Qt.CheckState.Unchecked)
    before = story.run
    story.until(lambda: story.run is not before and not story.window.asker.is_busy)
    assert story.run.plan.moves == _planned_moves(story)


def _planned_moves(story: Story) -> object:
    return story.bridge.session.plan(story.window.form.question().wish).result(PATIENCE_SECONDS).moves


@pytest.mark.thorough
def test_node_in_the_picture_shows_its_moves_and_can_be_emptied(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    picture, view = story.window.sheet.picture, story.window.sheet.view
    target = story.run.plan.moves[0].target
    story.window.sheet.area.before.click()
    picture.select((node_ref(target),))
    assert {run.move.target for run in view.chosen_rows()} == {target}
    assert picture.selected == (node_ref(target),)
    assert len(picture.routes) == len(view.chosen_rows())
    menu = story.window.sheet.menu_of(target)
    before = story.run
    trigger(next(action for action in menu.actions() if action.objectName() == "empty"))
    menu.close()
    menu.deleteLater()
    story.until(lambda: story.run is not before and not story.window.asker.is_busy)
    assert story.window.form.said.text() == "1 node to empty"
    menu = story.window.sheet.menu_of(target)
    assert [action.text() for action in menu.actions() if action.isChecked()] == ["Empty this node"]
    menu.deleteLater()
    assert all(move.target != target for move in story.run.plan.moves)


@pytest.mark.thorough
def test_packing_names_the_empty_nodes(story_of: Callable[[ClusterRecord], Story]) -> None:
    vms = tuple(small_vm(number, number % 4, gigabytes=1) for number in range(8))
    story = story_of(small_record(vms, 4))
    form = story.window.form
    form.policy.value = Policy.PACK
    assert not form.most.isEnabled()
    assert form.most.toolTip() == "Only available for the goal Even load."
    story.until(lambda: not story.window.asker.is_busy and story.run.plan.policy is Policy.PACK)
    assert story.run.plan.emptied
    assert "can be turned off" in story.window.sheet.left_out.item(0).text()
    story.click("run all")
    story.play()
    story.until_paused(PlanStatus.DONE)
    assert all(not story.cluster.vms_on(node) for node in story.run.plan.emptied)


def _off(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, state=VmState.OFF, assigned_bytes=0)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("record", "said"),
    [
        (
            small_record((small_vm(0, 0), small_vm(1, 1))),
            "The cluster is balanced. No migration would improve it noticeably.",
        ),
        (sample("small-business"), "No migration would improve it noticeably."),
        (small_record(nodes=1), "Only NODE1 is up, so there is no other node to migrate to."),
        (small_record((_off(small_vm()),)), "There is nothing to balance because no virtual machines are running."),
        (
            small_record((replace(small_vm(0), highly_available=False),)),
            "Only clustered virtual machines can be balanced, and none of the running ones is clustered.",
        ),
    ],
    ids=["balanced", "small gain", "one node", "nothing runs", "not clustered"],
)
def test_empty_plan_gives_its_reason(
    story_of: Callable[[ClusterRecord], Story], record: ClusterRecord, said: str
) -> None:
    story = story_of(record)
    assert said in story.window.findChild(AnswerView).brief.text
    assert not story.window.run_all.isEnabled()
    assert story.window.run_all.toolTip() == "There are no virtual machines to migrate."


@pytest.mark.thorough
def test_a_lab_that_is_read_only_can_be_planned_but_not_run(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(uneven())
    assert app.session is not None
    monkeypatch.setattr(app.session, "is_read_only", True)
    story = Story(qtbot, app)
    assert story.run.plan.moves
    assert not story.window.run_all.isEnabled()
    assert story.window.run_all.toolTip().startswith("This lab is read-only.")


@pytest.mark.thorough
def test_blocked_round_gives_its_reason(story_of: Callable[[ClusterRecord], Story]) -> None:
    """All connections to the target are down, and the user continues anyway."""
    story = story_of(uneven(nodes=2, vms=6))
    story.bridge.submit(CrashNode(node=NodeId(1)))
    story.play()
    story.until(lambda: story.cluster.nodes[NodeId(1)].state is NodeState.DOWN)
    story.until(lambda: "NODE2 is" in story.said("plan standing"))
    story.click("next round")
    assert story.run.standing is PlanStatus.CHANGED
    story.click("next round")
    assert story.run.standing is PlanStatus.FAILED
    assert story.run.reason.startswith("Can't start round 1: ")
    assert not any(run.task for run in story.run.moves)


@pytest.mark.thorough
def test_table_shows_the_outcome_of_each_move(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    table = story.window.sheet.moves
    assert {table.index(row, _STATUS).data() for row in range(table.rowCount())} == {"Planned"}
    story.click("next round")
    story.play()
    story.until(lambda: not story.run.is_under_way)
    texts = [table.index(row, _STATUS).data() for row in range(table.rowCount())]
    assert texts.count("Succeeded") == len(story.run.of_round(1))
    story.window.sheet.filter.setText("succeeded")
    assert table.rowCount() == len(story.run.of_round(1))
    assert story.window.sheet.view.menu() is None
    story.window.sheet.view.selectAll()
    menu = story.window.sheet.view.menu()
    assert menu is not None
    leave = next(action for action in menu.actions() if action.objectName() == "leave")
    assert not leave.isEnabled()
    assert leave.toolTip() == "This plan has been started. Create a new plan first."
    menu.close()
    menu.deleteLater()


@pytest.mark.thorough
def test_window_closes_with_its_lab(story_of: Callable[[ClusterRecord], Story]) -> None:
    story = story_of(uneven())
    story.click("run all")
    story.until(lambda: any(run.task is not None for run in story.run.moves))
    story.app.window.drop_lab()
    assert not story.window.isVisible()
    assert "The plan continues" not in story.app.window.notice.text
