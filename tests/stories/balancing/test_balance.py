"""Balance in the window: plan, run, step, cancel, fail, close and undo."""

import csv

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import AutoBalancer, BalancerMode, Policy
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.balancing.balance import export
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Frame
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.membership import StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.window.user_actions import press_main, run_command, trigger, visible_widget

pytestmark = pytest.mark.slow


def uneven(nodes=3, vms=9):
    """All VMs are on the first node, which runs one migration at a time, so the plan has several rounds."""
    return small_record(tuple(small_vm(number, 0, gigabytes=2 + number % 2) for number in range(vms)), nodes)


class Story:
    """A lab with Balance open."""

    def __init__(self, qtbot, app):
        self.until = qtbot.waitUntil
        self.app = app
        self.bridge = app.bridge
        self.dialog = self.open()
        self.job = self.dialog.job
        self.planned()

    def open(self):
        run_command(self.app, "cluster.balance")
        return visible_widget(self.app, BalanceDialog)

    @property
    def answer(self):
        self.dialog.redraw()
        return self.dialog.answer.text

    def planned(self):
        self.until(lambda: not self.job.draft.is_checking)
        self.dialog.redraw()
        return self.job.draft.plan

    def start(self):
        """Run the plan until its first migration has begun."""
        self.app.session.set_speed(1.0)
        press_main(self.dialog)
        self.until(lambda: self.job.parts[0].task is not None)
        self.pause()

    def pause(self):
        self.app.session.pause()
        self.until(lambda: not self.bridge.pace.playing)

    def play_until_halted(self):
        self.app.session.set_speed(AS_FAST_AS_POSSIBLE)
        self.app.session.play()
        self.until(lambda: self.job.phase.is_over or self.job.is_waiting)
        self.pause()
        return self.job.phase


@pytest.fixture
def story_of(qtbot, furnished):
    return lambda record: Story(qtbot, furnished(record))


def test_plan_is_shown_run_and_skipped_to_its_end(story_of, tmp_path):
    story = story_of(uneven())
    plan = story.job.draft.plan
    assert plan.rounds >= 2
    assert story.answer.startswith("The load can be balanced\nNODE1's VMs go from 69 % to 25 % of its memory.")
    cards = story.dialog.view.picture.cards.placed.picture.cards
    outlines = {(tile.vm, card.node) for card in cards for tile in card.tiles if tile.is_outline}
    assert outlines == {(move.vm, move.target) for move in plan.moves}
    story.start()
    assert [part.task is not None for part in story.job.parts] == [move.round == 1 for move in plan.moves]
    assert abs(story.job.expected_end_ns() / NANOSECONDS - plan.seconds) < 2
    story.dialog.buttons.skip.click()
    story.until(lambda: story.job.phase.is_over)
    assert story.bridge.time_ns < 2 * plan.seconds * NANOSECONDS
    assert [len(story.bridge.cluster.vms_on(row.node)) for row in plan.nodes] == [row.vms_after for row in plan.nodes]
    assert story.answer.startswith("The plan is complete")
    assert f"s in all, {len(plan.moves)} of {len(plan.moves)} moved" in story.dialog.answer.brief.figures_text
    export.save_moves(story.job, tmp_path / "moves.csv")
    for row in csv.DictReader((tmp_path / "moves.csv").read_text(encoding="utf-8-sig").splitlines()):
        assert float(row["took_seconds"]) == pytest.approx(float(row["seconds"]), rel=0.05)
    story.dialog.buttons.again.click()
    story.planned()
    assert "No migration would improve it" in story.answer


def test_plan_is_run_round_by_round(story_of):
    story = story_of(uneven())
    story.dialog.pause_box.click()
    story.start()
    for number in range(1, story.job.draft.rounds):
        story.play_until_halted()
        assert story.answer.startswith(f"Round {number} was completed")
        assert all(part.task is None for _, part in story.job.parts_of_round(number + 1))
        story.dialog.go_on_button.click()
    assert story.play_until_halted() is JobPhase.DONE


def test_canceling_ends_the_running_migration_and_begins_no_other(story_of):
    story = story_of(uneven())
    story.start()
    story.dialog.redraw()
    story.dialog.view.table.view.opened.emit(0)
    assert visible_widget(story.app, MigrateDialog).job.vms == (story.job.parts[0].vm,)
    story.dialog.buttons.stop.click()
    assert story.play_until_halted() is JobPhase.CANCELED
    assert story.job.parts[0].task.state is TaskState.CANCELLED
    assert story.answer.startswith("The plan was stopped")
    assert story.dialog.answer.brief.figures_text.startswith("0 of ")
    assert story.dialog.view.table.rows()[-1].reason.startswith("Not begun")


def test_node_failure_ends_the_plan_and_a_new_plan_avoids_the_node(story_of):
    story = story_of(uneven(nodes=4, vms=12))
    story.start()
    lost = story.job.parts[0].task.target
    story.bridge.submit(CrashNode(lost))
    assert story.play_until_halted() is JobPhase.FAILED
    assert "NODE" in story.answer
    assert story.dialog.answer.brief.rating is Rating.BAD
    assert story.job.round == 1
    press_main(story.dialog)
    assert all(move.target != lost for move in story.planned().moves)


def test_a_node_that_joins_does_not_stop_the_plan(qtbot, furnished):
    app = furnished(replace(uneven(nodes=4), auto_balancer=AutoBalancer(BalancerMode.OFF)))
    late = NodeId(3)
    app.bridge.submit(StopClusterService(late))
    app.bridge.skip_to(30 * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns == 30 * NANOSECONDS and not app.bridge.cluster.nodes[late].is_up)
    story = Story(qtbot, app)
    story.start()
    app.bridge.submit(StartClusterService(late))
    assert story.play_until_halted() is JobPhase.DONE
    assert app.bridge.cluster.nodes[late].is_up


def test_a_move_that_load_balancing_has_overtaken_is_skipped(story_of):
    story = story_of(uneven())
    story.start()
    last = story.job.parts[-1]
    event = Event(-1, 0, Level.INFORMATION, "vm-balanced", "It moves.", vm=last.vm)
    story.job.follow(Frame(story.bridge.time_ns, story.bridge.pace, events=(event,)))
    assert story.play_until_halted() is JobPhase.DONE
    assert story.answer.startswith(f"Load balancing moved {last.vm_name} meanwhile")
    assert (last.task, story.dialog.view.table.rows()[-1].reason.partition(".")[0]) == (None, "Skipped")


def test_rounds_go_on_in_the_background_during_a_skip_past_the_plan(story_of):
    story = story_of(uneven())
    story.start()
    story.dialog.close()
    assert story.open().job is story.job
    visible_widget(story.app, BalanceDialog).close()
    story.bridge.skip_to(600 * NANOSECONDS)
    story.until(lambda: story.bridge.time_ns == 600 * NANOSECONDS)
    assert story.job.phase is JobPhase.DONE
    assert story.job.parts[-1].task.ended_ns < 2 * story.job.draft.plan.seconds * NANOSECONDS
    assert "The plan is complete" in story.app.window.notice.text


def test_a_changed_cluster_holds_the_plan_until_the_user_goes_on(story_of):
    story = story_of(uneven())
    notice = story.app.window.notice
    story.start()
    story.dialog.close()
    story.bridge.submit(PauseNode(NodeId(0)))
    story.play_until_halted()
    assert notice.text.startswith("Balance: The cluster has changed, so the plan waits. NODE1 is paused.")
    story.bridge.submit(ResumeNode(NodeId(0)))
    story.until(lambda: not notice.text)
    dialog = story.open()
    assert dialog.go_on_button.text() == "Co&ntinue anyway"
    dialog.go_on_button.click()
    assert story.play_until_halted() is JobPhase.DONE


def test_a_round_that_is_blocked_gives_its_reason(story_of):
    story = story_of(uneven(nodes=2, vms=6))
    story.dialog.pause_box.click()
    story.start()
    story.play_until_halted()
    story.bridge.submit(PauseNode(NodeId(1)))
    story.until(lambda: not story.bridge.cluster.nodes[NodeId(1)].takes_vms)
    story.dialog.go_on_button.click()
    assert story.job.phase is JobPhase.FAILED
    assert story.answer.startswith("Can't start round 2: ")


def test_a_plan_is_made_again_when_a_vm_has_moved(story_of):
    story = story_of(uneven())
    planned = story.job.draft.moves[0].vm
    story.bridge.submit(LiveMigrate(planned, NodeId(2)))
    story.bridge.skip_to(120 * NANOSECONDS)
    story.until(lambda: story.bridge.cluster.vms[planned].owner == NodeId(2))
    story.until(lambda: not story.job.draft.is_checking and len(story.job.draft.moves) == 5)
    assert all(story.bridge.cluster.vms[move.vm].owner == move.source for move in story.job.draft.moves)


def test_menus_keep_a_vm_and_empty_a_node(story_of):
    story = story_of(uneven())
    first = story.job.draft.moves[0]
    trigger(story.dialog.menu_of(vm_ref(first.vm)).actions()[0])
    assert story.job.draft.is_checking and story.dialog.view.moves, "the last plan stays in view"
    assert first.vm not in {move.vm for move in story.planned().moves}
    trigger(story.dialog.menu_of(node_ref(first.target)).actions()[0])
    assert all(move.target != first.target for move in story.planned().moves)
    assert story.dialog.form.summary.text() == "1 node to empty, 1 VM not moved"
    story.dialog.form.most.value = 1
    assert len(story.planned().moves) == 1
    story.start()
    assert not story.dialog.menu_of(vm_ref(first.vm)).actions()[0].isEnabled()


def test_packing_names_the_empty_nodes(story_of):
    story = story_of(small_record(tuple(small_vm(number, number % 4, gigabytes=1) for number in range(8)), 4))
    story.dialog.form.goal.value = Policy.PACK
    plan = story.planned()
    assert plan.emptied
    assert "can be turned off" in story.answer
    story.start()
    assert story.play_until_halted() is JobPhase.DONE
    assert all(not story.bridge.cluster.vms_on(node) for node in plan.emptied)


def _off(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, state=VmState.OFF, assigned_bytes=0)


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
def test_empty_plan_gives_its_reason(story_of, record, said):
    story = story_of(record)
    assert said in story.answer.replace("\n", ". ")
    assert story.dialog.buttons.main.toolTip() == "There are no virtual machines to migrate."


def test_a_lab_that_is_read_only_can_be_planned_but_not_run(qtbot, furnished, monkeypatch):
    app = furnished(uneven())
    monkeypatch.setattr(app.session, "is_read_only", True)
    story = Story(qtbot, app)
    assert story.job.draft.moves
    assert story.dialog.buttons.main.toolTip().startswith("This lab is read-only.")


def test_dialog_closes_with_its_lab(story_of):
    story = story_of(uneven())
    story.start()
    story.app.close_lab()
    story.until(lambda: not any(dialog.isVisible() for dialog in story.app.window.findChildren(BalanceDialog)))


def test_skip_ahead_begins_each_round_right_after_the_one_before(story_of, tmp_path):
    story = story_of(barely_read_record(tmp_path))
    story.dialog.form.toggle_emptied(NodeId(0))
    story.until(lambda: not story.job.draft.is_checking and story.job.draft.rounds > 1)
    assert "may notice\nThe longest blackout is up to " in story.answer
    plan = story.job.draft.plan
    story.start()
    story.dialog.buttons.skip.click()
    story.until(lambda: story.job.phase.is_over)
    first, second = ([part.task for _, part in story.job.parts_of_round(number)] for number in (1, 2))
    idle_ns = min(task.asked_ns for task in second) - max(task.ended_ns for task in first)
    assert 0 <= idle_ns < 2 * NANOSECONDS
    assert (story.job.times.ended_ns - story.job.times.began_ns) / NANOSECONDS == pytest.approx(plan.seconds, rel=0.1)
