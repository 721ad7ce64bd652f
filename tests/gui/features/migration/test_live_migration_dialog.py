"""The live migration dialog from the user's point of view, with a scripted session."""

from collections.abc import Callable, Iterator
from concurrent.futures import Future

import msgspec
import pytest
from PySide6.QtCore import QEvent, Qt
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QApplication, QComboBox, QDialog, QLabel, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, format_bytes
from hvgui.engine.new_world import new_world
from hvgui.gui.features.migration.migrate.answer import figures_of
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.migrate.figures import ForecastComparison
from hvgui.gui.features.migration.migrate.target_notes import steady_order
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.job_forecast import ForecastStage
from hvgui.gui.style.screen_fit import shrink_to_screen
from hvgui.gui.widgets.following_band import add_band
from hvgui.gui.widgets.step_list import StepState
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion, preview
from hvgui.lab.messages.frames import Frame, Pace, Receipt, Span
from hvgui.requests.balancing.host_rating import Target, best_first
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.scripted_session import (
    Script,
    ScriptedSession,
    forecast_of,
    live_task,
    play,
    preview_of,
    streaming_record,
)
from tests.harness.window.user_actions import label_text

LIVE = TaskKind.LIVE_MIGRATION


class OpenDialogs:
    """A window, a bridge, a scripted session, and the user's actions."""

    def __init__(self, qtbot: QtBot, record: ClusterRecord | None = None) -> None:
        self.qtbot = qtbot
        self.session = ScriptedSession(record)
        self.bridge = Bridge(self.session)
        history_of(self.bridge)
        self.window = QWidget()
        self.window.show()

    def open(self, vms: int = 1, kind: TaskKind = LIVE, target: int | None = None) -> MigrateDialog:
        node = NodeId(target) if target is not None else None
        dialog = open_migrate_dialog(self.window, self.bridge, tuple(VmId(n) for n in range(vms)), kind, node)
        assert isinstance(dialog, MigrateDialog)
        return dialog

    def change(self, *records: object, removed: tuple[VmId, ...] = ()) -> None:
        """Change the cluster."""
        play(self.bridge, self.session, [Frame(self.bridge.time_ns, Pace(), Changes(records, removed))])

    def wait_for_forecast_request(self, count: int = 1) -> None:
        """Wait until this many forecast requests are pending."""
        self.qtbot.waitUntil(lambda: len(self.open_previews()) >= count)

    def open_previews(self) -> list[tuple[PreviewQuestion, Future[Preview]]]:
        """Return the questions on drafts that still wait for an answer."""
        return [
            (question, future) for question, future in self.session.previews if question.requests and not future.done()
        ]

    def forecast(self, **changes: object) -> LiveMigrate | QuickMigrate:
        """Answer the oldest forecast request."""
        self.wait_for_forecast_request()
        question, future = self.open_previews()[0]
        request = question.requests[0]
        future.set_result(preview_of(forecast_of(live_task(vm=request.vm, target=request.to), **changes)))
        self.bridge.tick()
        return request

    def judge(self) -> None:
        """Answer the question on the draft with a real trial in the scripted cluster."""
        self.wait_for_forecast_request()
        question, future = self.open_previews()[0]
        future.set_result(preview(new_world(self.bridge.cluster.record()), question))
        self.bridge.tick()

    def accept(self, task: int = 0) -> LiveMigrate | QuickMigrate:
        """Let the lab accept the oldest request."""
        request, future = self.session.asked.pop(0)
        future.set_result(Receipt(accepted=True, task=task))
        self.bridge.tick()
        return request

    def clean_up(self) -> None:
        self.window.close()
        self.window.deleteLater()
        self.bridge.stop()
        self.bridge.deleteLater()


@pytest.fixture
def context(qtbot: QtBot) -> Iterator[OpenDialogs]:
    made = OpenDialogs(qtbot)
    yield made
    made.clean_up()


@pytest.fixture
def dialogs_of(qtbot: QtBot) -> Iterator[Callable[[ClusterRecord], OpenDialogs]]:
    made: list[OpenDialogs] = []

    def make(record: ClusterRecord) -> OpenDialogs:
        made.append(OpenDialogs(qtbot, record))
        return made[-1]

    yield make
    for one in made:
        one.clean_up()


def press(qtbot: QtBot, dialog: QDialog, key: Qt.Key) -> None:
    qtbot.keyClick(dialog, key)
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def _answer(dialog: MigrateDialog) -> tuple[str, str]:
    dialog.redraw()
    return label_text(dialog, "verdict"), dialog.banner.property("tone")


def _spoken(dialog: MigrateDialog) -> tuple[str, str]:
    """Return the whole answer, with its quiet line and its figures."""
    dialog.redraw()
    return dialog.banner.words.accessibleName(), dialog.banner.property("tone")


def _figures(dialog: MigrateDialog) -> dict[str, str]:
    """The forecast values by name."""
    dialog.redraw()
    return {line.name: line.forecast for line in figures_of(dialog.job)}


def _times_shown(dialog: MigrateDialog, words: str) -> int:
    """Count the labels and the targets that contain these words."""
    dialog.redraw()
    labels = [label.text() for label in dialog.findChildren(QLabel) if label.isVisible()]
    return sum(words in text for text in (*labels, *(row.note for row in dialog.page.form.targets.rows)))


def _network(dialog: MigrateDialog) -> str:
    control = dialog.page.form.network.control
    assert isinstance(control, QComboBox)
    return control.currentText()


def test_dialog_proposes_the_best_node_and_forecasts_immediately(context: OpenDialogs) -> None:
    dialog = context.open()
    assert dialog.page.form.choices.target == NodeId(1)
    assert context.forecast() == LiveMigrate(vm=VmId(0), to=NodeId(1))
    figures = _figures(dialog)
    assert (figures["Passes"], figures["Connections"], figures["Video stall"]) == ("3", "none lost", "none")
    said = "Clients won't notice; VM00 moves to NODE2; 43 s in all, ≈ 100 ms blackout."
    assert _spoken(dialog) == (said, "good")
    assert [bar.title for bar in dialog.graphs.passes.bars] == ["Pass 1", "Pass 2", "Pass 3", "Blackout"]
    assert (
        dialog.buttons.powershell.commands
        == "FailoverClusters\\Move-ClusterVirtualMachineRole -Name 'VM00' -Node 'NODE2'"
    )
    assert dialog.buttons.main.isEnabled()


@pytest.mark.slow
def test_drag_onto_a_node_preselects_the_target(context: OpenDialogs) -> None:
    dialog = context.open(target=2)
    assert dialog.page.form.targets.currentItem().text(0) == "NODE3"
    assert context.forecast() == LiveMigrate(vm=VmId(0), to=NodeId(2))


@pytest.mark.slow
def test_each_change_requests_a_new_forecast_and_the_newest_wins(context: OpenDialogs) -> None:
    dialog = context.open()
    context.wait_for_forecast_request()
    ((_, older),) = context.open_previews()
    dialog.page.form.kind.value = TaskKind.QUICK_MIGRATION
    context.wait_for_forecast_request()
    assert _answer(dialog) == ("Calculating the forecast...", "muted")
    assert older.cancelled()
    assert context.forecast(streams_stalled=1, stall_seconds=38.0) == QuickMigrate(vm=VmId(0), to=NodeId(1))
    assert _figures(dialog)["Video stall"] == "38 s"


def test_draft_has_one_forecast(context: OpenDialogs) -> None:
    dialog = context.open()
    assert dialog.job.forecast.stage is ForecastStage.ASKED
    context.forecast()
    assert dialog.job.forecast.stage is ForecastStage.JUDGED
    assert (len(context.session.previews), context.session.forecasts) == (1, [])


@pytest.mark.slow
def test_forecast_stays_on_the_card_while_it_is_renewed(context: OpenDialogs) -> None:
    dialog = context.open()
    context.forecast()
    dialog.job.forecast.renew()
    context.wait_for_forecast_request()
    assert _answer(dialog) == ("Clients won't notice", "good")


@pytest.mark.slow
def test_chosen_node_is_rated_again_once_its_free_memory_has_drifted(context: OpenDialogs) -> None:
    dialog = context.open(target=1)
    form = dialog.page.form
    cluster = context.bridge.cluster
    assert not form.shows_old_memory

    # As with Dynamic Memory, nothing announces a change.
    cluster.put(small_vm(max(cluster.vms) + 1, 1))
    assert form.shows_old_memory
    dialog.page._follow_cluster()

    assert not form.shows_old_memory


@pytest.mark.slow
def test_vm_that_outruns_the_link_gets_a_warning_not_a_refusal(context: OpenDialogs) -> None:
    dialog = context.open()
    context.forecast(converges=False, blackout_seconds=Span(9.3, 9.0, 9.6))
    assert _spoken(dialog)[0].startswith("Clients will notice; VM00 moves to NODE2; 43 s in all, ≈ 9.3 s blackout.")
    assert dialog.buttons.main.isEnabled()


@pytest.mark.slow
def test_100_mbit_link_gives_a_warning(context: OpenDialogs) -> None:
    dialog = context.open()
    slow = [Link(NodeId(n), MIGRATION, bytes_per_second=12.5e6) for n in range(3)]
    context.change(*slow)
    dialog.page.recheck()
    context.judge()
    assert _times_shown(dialog, "Migration connects NODE1 and NODE2 at 100 Mbit/s") == 1
    assert "100 Mbit/s" in _network(dialog)
    assert dialog.buttons.main.isEnabled()


@pytest.mark.slow
def test_a_blocked_target_is_grey_and_says_why(context: OpenDialogs) -> None:
    dialog = context.open()
    context.change(msgspec.structs.replace(context.bridge.cluster.nodes[NodeId(1)], state=NodeState.PAUSED))
    dialog.page.recheck()
    rows = {row.name: row for row in dialog.page.form.targets.rows}
    assert rows["NODE2"].tone is Rating.BAD
    assert _times_shown(dialog, "it is paused") == 1
    assert not dialog.buttons.main.isEnabled(), "NODE2 is what was chosen"
    assert _answer(dialog) == ("NODE2 can't host virtual machines because it is paused. Resume the node.", "bad")
    dialog.page.form.targets.setCurrentItem(dialog.page.form.targets.topLevelItem(0))
    assert dialog.buttons.main.isEnabled()
    assert dialog.page.form.targets.rows[-1].note == "NODE2 can't host virtual machines because it is paused."


@pytest.mark.slow
def test_queue_is_labeled_as_an_hvgui_feature_before_2012(context: OpenDialogs) -> None:
    dialog = context.open()
    assert (
        "Windows Server 2008 R2 SP1 doesn't queue migrations. hvgui adds this feature"
        in dialog.page.form.queue.toolTip()
    )
    dialog.page.form.queue.value = True
    assert dialog.job.draft.requests[0] == LiveMigrate(vm=VmId(0), to=NodeId(1), queue=True)


@pytest.mark.slow
def test_network_choice_shows_its_speed(context: OpenDialogs) -> None:
    dialog = context.open()
    network = dialog.page.form.network
    words = [one.title for one in network.control.choices]  # type: ignore[attr-defined]  # a ChoiceBox
    assert words == ["Automatic: Migration, 1 Gbit/s", "Migration, 1 Gbit/s", "Clients, 1 Gbit/s"]
    network.value = MIGRATION
    assert dialog.job.draft.requests[0] == LiveMigrate(vm=VmId(0), to=NodeId(1), network=MIGRATION)
    dialog.page.form.kind.value = TaskKind.QUICK_MIGRATION
    assert not network.isEnabled()


@pytest.mark.slow
def test_from_the_form_through_the_passes_to_the_result(context: OpenDialogs, monkeypatch: pytest.MonkeyPatch) -> None:
    dialog = context.open()
    context.forecast()
    dialog.job.send()
    context.accept()
    frames = list(Script(msgspec.structs.replace(live_task(), network=MIGRATION)).frames())
    play(context.bridge, context.session, frames[: int(0.97 * len(frames))])
    assert _spoken(dialog) == (
        "Copying changes, pass 2; Clients won't notice; 1 s left, 118 MB/s speed.",
        "accent",
    )
    assert [bar.sent > 0 for bar in dialog.graphs.passes.bars] == [True, True, False, False]
    assert not dialog.page.form.isVisible()
    assert dialog.page.steps.accessibleName() == "Step: Copy changes"
    assert dialog.buttons.stop.isEnabled()
    assert dialog.buttons.cancel.text() == "Run in &background"
    play(context.bridge, context.session, frames[int(0.97 * len(frames)) :])
    assert _spoken(dialog) == (
        "VM00 moved to NODE2; Clients didn't notice; 43 s in all, 120 ms blackout.",
        "good",
    )
    dialog.answer.details.links[0].click()
    assert "Blackout: 120 ms (forecast: 114 ms – 126 ms)" in dialog.answer.details.lines.text()
    assert all(line.inside for line in figures_of(dialog.job))
    one_more_pass = ForecastComparison("Passes", "2", "3", inside=False)
    monkeypatch.setattr("hvgui.gui.features.migration.migrate.answer.figures_of", lambda _: (one_more_pass,))
    assert "forecast" not in dialog.brief().outcome
    assert dialog.buttons.cancel.text() == "Close"
    assert dialog.buttons.stop.isHidden()


@pytest.mark.slow
def test_queued_migration_has_begun_no_step(context: OpenDialogs) -> None:
    dialog = context.open()
    dialog.job.send()
    context.accept()
    context.change(msgspec.structs.replace(live_task(), state=TaskState.QUEUED, phase=Phase.QUEUED, started_ns=None))
    assert _answer(dialog) == ("VM00 is waiting in the queue", "accent")
    assert {step.state for step in dialog.page.steps.steps} == {StepState.PENDING}


@pytest.mark.slow
def test_cancel_works_during_passes_and_is_disabled_with_a_reason_in_the_blackout(context: OpenDialogs) -> None:
    dialog = context.open()
    dialog.job.send()
    context.accept()
    frames = list(Script(live_task(), blackout_seconds=2.0).frames())
    play(context.bridge, context.session, frames[:100])
    dialog.buttons.stop.click()
    assert context.session.asked.pop()[0] == CancelMigration(task=TaskId(0))
    play(context.bridge, context.session, [one for one in frames if one.migrations][-1:])
    assert not dialog.buttons.stop.isEnabled()
    assert "Can't cancel" in dialog.buttons.reason.text()


@pytest.mark.slow
def test_a_cancelled_migration_says_so_and_shows_no_comparison(context: OpenDialogs) -> None:
    dialog = context.open()
    dialog.job.send()
    context.accept()
    play(context.bridge, context.session, list(Script(live_task()).frames())[:50])
    ended = msgspec.structs.replace(
        live_task(),
        state=TaskState.CANCELLED,
        phase=Phase.ENDED,
        ended_ns=NANOSECONDS,
        message="VM00 runs on at NODE1.",
    )
    play(
        context.bridge,
        context.session,
        [Frame(NANOSECONDS, Pace(), Changes(ended_tasks=(TaskId(0),)), ended_tasks=(ended,))],
    )
    assert _answer(dialog) == ("VM00 runs on at NODE1.", "accent")
    assert not any(line.happened for line in figures_of(dialog.job))
    assert [step.state for step in dialog.page.steps.steps[:3]] == [
        StepState.DONE,
        StepState.CANCELED,
        StepState.PENDING,
    ]


@pytest.mark.slow
def test_a_task_that_ended_before_its_receipt_came_is_not_lost(context: OpenDialogs) -> None:
    dialog = context.open()
    context.forecast()
    dialog.job.send()
    play(context.bridge, context.session, [list(Script(live_task()).frames())[-1]])
    context.accept()
    assert _spoken(dialog)[0].startswith("VM00 moved to NODE2; Clients didn't notice; 43 s in all")


def test_refusal_shows_its_message(context: OpenDialogs) -> None:
    dialog = context.open()
    dialog.job.send()
    _, future = context.session.asked.pop(0)
    future.set_result(Receipt(accepted=False, problems=(Problem("paused", "NODE2 is paused.", "Resume the node."),)))
    context.bridge.tick()
    assert _answer(dialog) == ("NODE2 is paused. Resume the node.", "bad")
    assert dialog.buttons.cancel.text() == "Close"


@pytest.mark.slow
@pytest.mark.parametrize("how", ["cancelled", "failed"])
def test_a_lab_that_closes_before_it_answers(context: OpenDialogs, how: str) -> None:
    dialog = context.open()
    dialog.job.send()
    future: Future[Receipt] = context.session.asked.pop(0)[1]
    if how == "cancelled":
        future.cancel()
    else:
        future.set_exception(OSError("The disk is full."))
    context.bridge.tick()
    expected = {"cancelled": "The lab was closed before the request was completed.", "failed": "The disk is full."}
    assert _answer(dialog) == (expected[how], "bad")


def test_the_vm_vanishes_while_the_form_is_open(context: OpenDialogs) -> None:
    dialog = context.open()
    context.change(removed=(VmId(0),))
    assert not dialog.isVisible()
    assert dialog.context.window.messages == ["'Migrate VM00' was closed because VM00 is no longer in the cluster."]


@pytest.mark.slow
def test_the_link_is_cut_while_the_form_is_open(context: OpenDialogs) -> None:
    dialog = context.open()
    context.forecast()
    links = [msgspec.structs.replace(link, up=False) for link in context.bridge.cluster.links.values()]
    context.change(*links)
    dialog.page.recheck()
    assert not dialog.buttons.main.isEnabled()
    assert _answer(dialog)[0].startswith("No network connects NODE1 and NODE2.")
    assert _network(dialog) == "Automatic (no common network)"


def test_the_engine_crashes_while_the_dialog_is_open(context: OpenDialogs) -> None:
    dialog = context.open()
    crash = Event(1, 0, Level.ERROR, "engine-crash", "The engine stopped; the lab is as of its last commit.")
    play(context.bridge, context.session, [Frame(0, Pace(), events=(crash,))])
    assert not dialog.buttons.main.isEnabled()
    assert _answer(dialog) == ("The engine stopped; the lab is as of its last commit.", "bad")


@pytest.mark.slow(but=["False"])
@pytest.mark.parametrize("is_running", [False, True])
def test_the_dialog_closes_with_its_lab(qtbot: QtBot, is_running: bool) -> None:
    context = OpenDialogs(qtbot)
    dialog = context.open()
    if is_running:
        dialog.buttons.pace.slow_motion.setChecked(True)
        dialog.job.send()
        context.accept()
        play(context.bridge, context.session, list(Script(live_task()).frames())[:60])
        dialog.one_vm.compare()
    context.bridge.stop()
    context.bridge.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    assert context.window.findChildren(QDialog) == []
    context.window.close()
    context.window.deleteLater()


@pytest.mark.slow
def test_failed_forecast_shows_a_message_and_does_not_block(context: OpenDialogs) -> None:
    dialog = context.open()
    context.wait_for_forecast_request()
    future = context.open_previews()[0][1]
    future.set_exception(RuntimeError("the worker died"))
    context.bridge.tick()
    assert _answer(dialog)[0] == "No answer: the worker died."
    assert dialog.buttons.main.isEnabled()


@pytest.mark.slow
def test_forecast_displaced_by_another_dialog_is_requested_again(context: OpenDialogs) -> None:
    dialog = context.open()
    context.wait_for_forecast_request()
    context.open_previews()[0][1].cancel()
    context.bridge.tick()
    context.forecast()
    assert _figures(dialog)["Passes"] == "3"


@pytest.mark.slow
def test_stopped_vm_can_only_be_moved(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    record = streaming_record()
    off = msgspec.structs.replace(record.vms[0], state=type(record.vms[0].state).OFF, assigned_bytes=0)
    dialog = dialogs_of(msgspec.structs.replace(record, vms=(off,))).open()
    assert dialog.page.form.choices.kind is TaskKind.MOVE
    assert dialog.buttons.main.isEnabled()


@pytest.mark.slow
def test_several_vms_get_a_row_a_target_and_a_result_each(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    context = dialogs_of(streaming_record(vms=3))
    dialog = context.open(vms=3)
    assert dialog.page.form.choices.queue
    assert _answer(dialog) == ("Calculating the forecast for 3 VMs...", "muted")
    dialog.job.send()
    assert [request.vm for request, _ in context.session.asked] == [0, 1, 2]
    assert all(request.queue for request, _ in context.session.asked)
    for task in range(3):
        context.accept(task)
    play(context.bridge, context.session, Script(live_task()).frames())
    failed = msgspec.structs.replace(
        live_task(1, vm=1), state=TaskState.FAILED, phase=Phase.ENDED, ended_ns=NANOSECONDS, message="NODE2 crashed."
    )
    play(context.bridge, context.session, [Frame(90 * NANOSECONDS, Pace(), ended_tasks=(failed,))])
    dialog.redraw()
    moved, crashed, waiting = dialog.several_vms.table.rows()
    assert (moved.takes, moved.cells[1].text, moved.rating.name) == ("43 s", "120 ms", "GOOD")
    assert (crashed.reason, waiting.takes) == ("Failed. NODE2 crashed.", "Waiting")
    assert _spoken(dialog) == ("NODE2 crashed; Moving 3 VMs; 0 in progress, 1 queued; 1 of 3 moved.", "bad")
    assert dialog.buttons.cancel.text() == "Run in &background", "one of them still runs"


@pytest.mark.slow
def test_unblocked_vms_of_a_selection_can_migrate(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    record = streaming_record(vms=2)
    bound = msgspec.structs.replace(record.vms[1], possible_owners=(NodeId(0),))
    context = dialogs_of(msgspec.structs.replace(record, vms=(record.vms[0], bound)))
    dialog = context.open(vms=2)
    context.judge()
    assert (dialog.buttons.main.text(), _answer(dialog)[1]) == ("&Migrate 1 of 2", "warning")
    assert _times_shown(dialog, "VM01 is left out") == 1
    assert dialog.several_vms.table.rows()[0].reason == "NODE3 isn't a possible owner of VM01."
    dialog.job.send()
    assert [request.vm for request, _ in context.session.asked] == [0]


@pytest.mark.slow
def test_a_vm_that_is_on_the_target_already_is_no_problem(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    record = streaming_record(vms=2)
    there = msgspec.structs.replace(record.vms[0], owner=NodeId(1))
    dialog = dialogs_of(msgspec.structs.replace(record, vms=(there, record.vms[1]))).open(vms=2, target=1)
    assert dialog.several_vms.table.rows()[0].reason == "Already there"
    assert (dialog.buttons.main.text(), _answer(dialog)[1]) == ("&Migrate 1 of 2", "muted")
    assert dialog.job.shown_vm == VmId(1), "the charts show a VM that will move"


@pytest.mark.slow
def test_enter_starts_and_escape_leaves_it_running(context: OpenDialogs, qtbot: QtBot) -> None:
    dialog = context.open()
    context.forecast()
    press(qtbot, dialog, Qt.Key.Key_Return)
    assert len(context.session.asked) == 1
    press(qtbot, dialog, Qt.Key.Key_Escape)
    assert context.window.findChildren(MigrateDialog) == []
    assert not [request for request, _ in context.session.asked if isinstance(request, CancelMigration)]


@pytest.mark.slow
def test_closing_leaves_nothing_behind_and_the_size_is_remembered(context: OpenDialogs, qtbot: QtBot) -> None:
    dialog = context.open()
    dialog.resize(780, 700)
    dialog.redraw()
    (request,) = dialog.job.draft.requests
    cluster = dialog.job.cluster
    free = format_bytes(cluster.free_bytes_on(request.to) - cluster.vms[request.vm].assigned_bytes)
    assert dialog.page.form.targets.rows[0].note == f"Leaves {free} of memory free"
    press(qtbot, dialog, Qt.Key.Key_Escape)
    assert context.window.findChildren(QDialog) == []
    again = context.open()
    add_band(again, again.bridge)  # as on a followed cluster
    assert (again.width(), again.height()) == (780, 700)


def test_a_window_is_no_larger_than_its_screen(qapp: QApplication) -> None:
    window = QWidget()
    window.resize(5_000, 4_000)
    shrink_to_screen(window)
    there = window.screen().availableSize()
    assert window.width() < there.width()
    assert window.height() < there.height()
    window.resize(300, 200)
    shrink_to_screen(window)
    assert (window.width(), window.height()) == (300, 200)


def test_the_command_can_be_copied(context: OpenDialogs) -> None:
    dialog = context.open()
    dialog.buttons.powershell.copy()
    assert QGuiApplication.clipboard().text() == dialog.buttons.powershell.commands
    QGuiApplication.clipboard().clear()


@pytest.mark.slow
def test_every_control_has_an_accessible_name(context: OpenDialogs) -> None:
    dialog = context.open()
    page = dialog.page
    for widget in (page.form.targets, page.form.network.control, dialog.graphs.passes, dialog.graphs.route):
        assert widget.accessibleName()
    assert "of 5 stars" in page.form.targets.topLevelItem(0).data(0, Qt.ItemDataRole.AccessibleTextRole)


@pytest.mark.slow
def test_warning_of_a_check_comes_with_the_judgment(context: OpenDialogs, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        LiveMigrate, "check", lambda *_: (warning("late-network", "It takes another network.", subject="VM00"),)
    )
    dialog = context.open()
    assert _answer(dialog) == ("Calculating the forecast...", "muted")
    context.judge()
    assert _answer(dialog) == ("It takes another network.", "warning")


def test_proposed_node_stays_first_until_another_has_more_stars() -> None:
    def order(*stars: float) -> list[int]:
        ranked = best_first([Target(NodeId(node), rating, (), "", "", 0.5) for node, rating in enumerate(stars)])
        return [target.node for target in steady_order(ranked, [NodeId(1), NodeId(0)])]

    assert (order(4.0, 4.0), order(4.5, 4.0), order(4.0, 4.5, 5.0)) == ([1, 0], [0, 1], [2, 1, 0])


def test_nodes_with_equal_stars_say_what_differs(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    dialog = dialogs_of(small_record((small_vm(0, 0), small_vm(1, 1, gigabytes=6)), nodes=4)).open()
    assert [(row.name, row.stars, row.note) for row in dialog.page.form.targets.rows] == [
        ("NODE3", 5.0, "Leaves 26 GB of memory free"),
        ("NODE4", 5.0, "As much room as NODE3"),
        ("NODE2", 5.0, "Less free memory: 20 GB instead of 26 GB"),
    ]


def test_proposal_says_when_no_node_avoids_a_partner(dialogs_of: Callable[[ClusterRecord], OpenDialogs]) -> None:
    vms = tuple(msgspec.structs.replace(small_vm(n, n), anti_affinity=("web",)) for n in range(3))
    dialog = dialogs_of(small_record(vms, nodes=3)).open()
    assert dialog.page.form.targets.rows[0].note.endswith("Every other node has one too.")


@pytest.mark.slow
def test_result_keeps_the_caveat_on_memory_that_was_not_read(
    dialogs_of: Callable[[ClusterRecord], OpenDialogs],
) -> None:
    vm = msgspec.structs.replace(small_vm(), unread_memory=UnreadMemory.INVENTORY)
    context = dialogs_of(msgspec.structs.replace(small_record((vm,)), gaps=FactGaps(is_recorded=True)))
    dialog = context.open()
    context.judge()
    caveat = "the inventory doesn't specify the memory of VM00"
    assert (caveat in dialog.brief().text, _answer(dialog)[1]) == (True, "muted")
    dialog.job.send()
    context.accept()
    play(context.bridge, context.session, [list(Script(live_task(), vm).frames())[-1]])
    text, tone = _answer(dialog)
    assert text == "VM00 moved to NODE2"
    assert caveat in dialog.banner.outcome.text()
    assert tone == "muted"


def test_node_does_not_suit_vms_that_only_fit_one_by_one(
    qtbot: QtBot, dialogs_of: Callable[[ClusterRecord], OpenDialogs]
) -> None:
    vms = (small_vm(0, 0, gigabytes=8), small_vm(1, 0, gigabytes=8), small_vm(2, 1, gigabytes=20))
    targets = dialogs_of(small_record(vms, nodes=3)).open(vms=2).page.form.targets
    qtbot.waitUntil(lambda: any(row.note for row in targets.rows))
    notes = {row.name: row.note for row in targets.rows}
    assert (notes["NODE2"], notes["NODE3"]) == ("Suits 1 of the 2 VMs", "Suits 2 of the 2 VMs")
