"""One story for all jobs, on an imported cluster: every phase of a job, and every way back to it."""

from collections.abc import Callable
from dataclasses import dataclass
from dataclasses import replace as replace_case

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QCoreApplication, QEvent, QPoint, QRect, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QPushButton

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, disk_ref, drive_ref, node_ref, vm_ref
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.gui.widgets.message_banner import STEADY_LINES
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.step_list import StepList, StepState
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import SetCheckpointType, takes_disks_alone
from hvgui.requests.vms.snapshots import CancelSnapshot, DeleteSnapshot, TakeSnapshot
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.job_forecasts import has_current_forecast
from tests.harness.window.live_dialogs import assert_in_view, blue_buttons, chart_of
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import is_accepted, press_main, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def _crash_target(user, work):
    user.app.bridge.submit(CrashNode(work.target))


@dataclass(frozen=True)
class JobCase:
    """A row of the table. Each kind of job needs one."""

    command: str
    fill: Callable[[JobDialog], None] = lambda _dialog: None
    """Makes the form ask for something that takes at least five seconds."""
    vm: str = "WEB"
    subject: Callable[[JobUser], Ref] = lambda user: vm_ref(user.vm)
    """What is selected when the command is run."""
    prepare: Callable[[JobUser], None] = lambda _user: None
    can_cancel: bool = True
    confirms_cancel: bool = False
    canceled_rating: Rating = NEUTRAL
    """Only amber if a VM was already interrupted."""
    fail: Callable[[JobUser, Task | Operation], None] | None = _crash_target
    """Makes the running job fail. None: it can't."""
    ratings: tuple[Rating, ...] = (Rating.GOOD, Rating.WARNING)
    """What its result may be."""
    has_conditions: bool = True
    next_step: str = "Close"
    """How its main button begins after a success."""
    lab: str = ""
    """A sample, if the imported cluster lacks something, such as guests that write to their disks."""


def _fixed_disk(dialog):
    dialog.form["disk kind"].value = DiskKind.FIXED


def _higher_minimum(dialog):
    dialog.form.minimum.value = dialog.form.startup.value


def _node_of_vm(user):
    return node_ref(user.app.bridge.cluster.vms[user.vm].owner)


def _with_drained_node(user):
    user.does(DrainNode(user.record.owner), 900)


def _drained_node(user):
    return next(node_ref(node.id) for node in user.app.bridge.cluster.nodes.values() if not node.takes_vms)


def _crash_drained_node(user, work):
    user.app.bridge.submit(CrashNode(work.node))


def _empty_first_node(dialog):
    dialog.form.emptied.value = (min(dialog.job.cluster.nodes),)


def _crash_maintained_node(user, _work):
    user.app.bridge.submit(CrashNode(user.app.bridge.cluster.maintenance.present))


def _volume_of_vm(user):
    return Ref(Kind.VOLUME, user.record.disks[0].volume)


def _fixed_disk_of_new_vm(dialog):
    dialog.form.is_fixed.value = True


def _standard_checkpoints(user):
    """Only a checkpoint with memory takes time."""
    user.app.bridge.submit(SetCheckpointType(user.vm, CheckpointType.STANDARD))
    user.qtbot.waitUntil(lambda: not takes_disks_alone(user.app.bridge.cluster, user.record))


def _with_checkpoint(user):
    _standard_checkpoints(user)
    user.does(TakeSnapshot(user.vm), 600)


def _keep_current_state(dialog):
    dialog.form.takes_first.value = True


def _with_unmerged_checkpoint(user):
    user.does(TakeSnapshot(user.vm), 900)
    user.does(DeleteSnapshot(user.vm, user.record.snapshots[0].id), 0)
    user.qtbot.waitUntil(lambda: user.record.task is not None)
    user.does(CancelSnapshot(user.record.task), 1)


def _with_fixed_disk(user):
    user.does(AddDisks(user.vm, (NewDisk(DiskKind.FIXED, "logs", GIB, volume=user.record.disks[0].volume),)), 60)


def _much_larger(dialog):
    dialog.form["disk size"].value = 100 * GIB


def _export_beside_the_lab(dialog):
    dialog.form.folder.value = dialog.bridge.session.path.parent
    dialog.form.configuration_only.value = True


def _small_drives(dialog):
    dialog.form["drive size"].value = 100e9


def _with_failed_drive(user):
    user.does(FailDrive(*user.app.bridge.cluster.pool.drives[-1].key), 1)


_OF_THE_POOL = {"vm": "SQL01", "lab": "hyperconverged", "can_cancel": False, "fail": None, "has_conditions": False}

CASES = {
    "add drives": JobCase("pool.add-drives", _small_drives, **_OF_THE_POOL),
    "replace drive": JobCase(
        "drive.replace",
        subject=lambda user: drive_ref(user.app.bridge.cluster.pool.drives[-1].key),
        prepare=_with_failed_drive,
        **_OF_THE_POOL,
    ),
    "shut down cluster": JobCase(
        "cluster.shut-down", can_cancel=False, fail=None, next_step="Start Cluster", has_conditions=False
    ),
    "maintenance": JobCase("cluster.maintenance", confirms_cancel=True, fail=_crash_maintained_node),
    "balance": JobCase("cluster.balance", _empty_first_node),
    "move storage": JobCase("vm.move-storage"),
    "move vms off": JobCase("volume.move-off", subject=_volume_of_vm),
    "take checkpoint": JobCase("vm.snapshot", prepare=_standard_checkpoints),
    "apply checkpoint": JobCase("vm.revert", _keep_current_state, prepare=_with_checkpoint, has_conditions=False),
    "merge checkpoint": JobCase(
        "vm.merge-snapshots", prepare=_with_unmerged_checkpoint, vm="SQL01", lab="todays-business", has_conditions=False
    ),
    "new vm": JobCase("new-vm.create", _fixed_disk_of_new_vm),
    "add node": JobCase("cluster.add-node", can_cancel=False, fail=None, has_conditions=False),
    "expand disk": JobCase(
        "vm.expand-disk",
        _much_larger,
        subject=lambda user: disk_ref(user.vm, user.record.disks[-1].slot),
        prepare=_with_fixed_disk,
        has_conditions=False,
    ),
    "drain": JobCase("node.drain", subject=_node_of_vm, fail=_crash_drained_node, next_step="Resume "),
    "fail back": JobCase(
        "node.fail-back", subject=_drained_node, prepare=_with_drained_node, can_cancel=False, fail=None
    ),
    "memory": JobCase("vm.memory", _higher_minimum, canceled_rating=Rating.WARNING),
    # Restore takes the place of Cancel, and has its own story.
    "failure": JobCase(
        "failure.simulate", can_cancel=False, fail=None, has_conditions=False, ratings=(Rating.WARNING, Rating.BAD)
    ),
    "import": JobCase("file.import-vm"),
    "migrate": JobCase("vm.live-migrate-ask"),
    "add disk": JobCase("vm.add-disk", _fixed_disk),
}
CASES_WITHOUT_LAB_TIME = {
    "extend": JobCase("volume.extend", subject=_volume_of_vm, has_conditions=False),
    "export": JobCase("vm.export", _export_beside_the_lab),
}
"""Extend takes no time, and Export takes that of this computer."""
JOBS_OF_A_VM = ["memory", "import", "migrate", "add disk", "move storage", "take checkpoint"]


class JobUser:
    def __init__(self, qtbot, app, case):
        self.qtbot = qtbot
        self.app = app
        self.case = case
        self.vm = next(vm.id for vm in app.bridge.cluster.vms.values() if vm.name == case.vm)

    @property
    def dialog(self):
        return visible_widget(self.app, JobDialog)

    @property
    def record(self):
        return self.app.bridge.cluster.vms[self.vm]

    def does(self, request, seconds):
        """Make a request without a dialog, and let time pass."""
        bridge = self.app.bridge
        assert self.app.session.submit(request).result(PATIENCE_SECONDS).accepted
        if seconds:
            end_ns = bridge.time_ns + seconds * NANOSECONDS
            bridge.skip_to(end_ns)
            self.qtbot.waitUntil(lambda: bridge.time_ns >= end_ns)

    @property
    def has_dialog(self):
        return any(dialog.isVisible() for dialog in self.app.window.findChildren(JobDialog))

    @property
    def rating(self):
        self.dialog.redraw()
        return self.dialog.answer.brief.rating

    @property
    def lists_conditions(self):
        return [detail.link for detail in self.dialog.answer.brief.details[:1]] == ["What was checked"]

    def opens_form(self):
        self.case.prepare(self)
        select_object(self.app, self.case.subject(self))
        run_command(self.app, self.case.command)
        self.dialog.resize(SIZE)
        self.case.fill(self.dialog)
        return self.dialog.job

    def waits_for_forecast(self):
        self.qtbot.waitUntil(lambda: is_accepted(self.dialog) and has_current_forecast(self.dialog.job))

    def sends(self):
        """Return the job's first task or operation, a second after its start and with the clock paused."""
        job = self.dialog.job
        self.waits_for_forecast()
        self.app.session.set_speed(2.0)
        press_main(self.dialog)
        assert job.phase is JobPhase.SENT
        self.qtbot.waitUntil(lambda: self.app.bridge.time_ns >= job.times.began_ns + NANOSECONDS)
        self.pauses()
        assert job.phase is JobPhase.RUNNING
        return next((part.work for part in job.parts if part.work is not None), None)

    def pauses(self):
        self.app.session.pause()
        self.qtbot.waitUntil(lambda: not self.app.bridge.pace.playing)

    def waits_for_end(self, job):
        self.app.session.set_speed(300.0)
        self.app.session.play()
        self.qtbot.waitUntil(lambda: job.phase.is_over)
        self.pauses()
        return job.phase

    def presses(self, key, modifier=Qt.KeyboardModifier.NoModifier):
        self.qtbot.keyClick(self.dialog.focusWidget() or self.dialog, key, modifier)

    def opens_task(self, task):
        self.app.window.panes.tasks.opened.emit(Ref(Kind.TASK, task.id))

    def clicks_chip(self):
        chips = self.app.window.panes.activity.chips
        chips.refresh()
        chips.chips[0].click()

    def reopens_lab(self):
        path = self.app.session.path
        self.app.window.services.close_lab()
        self.qtbot.waitUntil(lambda: self.app.bridge is None)
        self.app.window.services.open_path(str(path))
        self.qtbot.waitUntil(lambda: self.app.window.panes is not None)

    def places(self):
        """Return where the answer box and the buttons of the bottom row are."""
        dialog = self.dialog
        dialog.grab(QRect(0, 0, 1, 1))  # This lays it out.
        widgets = (dialog.banner, *dialog.buttons.findChildren(QPushButton))
        return {widget: (widget.mapTo(dialog, QPoint()), widget.size()) for widget in widgets if widget.isVisible()}


@pytest.fixture(scope="module")
def record(tmp_path_factory):
    return cluster_of(realistic_inventory(), tmp_path_factory.mktemp("inventory")).record()


@pytest.fixture(params=CASES)
def user(request, qtbot, furnished, record):
    case = {**CASES, **CASES_WITHOUT_LAB_TIME}[request.param]
    return JobUser(qtbot, furnished(sample(case.lab) if case.lab else record), case)


def test_job_goes_through_every_phase(user, qtbot):
    app = user.app
    job = user.opens_form()
    assert job.phase is JobPhase.DRAFTING
    places = user.places()
    user.waits_for_forecast()
    assert user.places() == places, "nothing moves when the forecast arrives"
    assert user.lists_conditions is user.case.has_conditions
    for link in user.dialog.answer.details.links[:1]:
        link.click()
    for _ in range(5):  # Each turn passes a new height on to the next parent.
        QCoreApplication.processEvents()
    assert user.places() == places, "nothing moves when details are opened"

    # Canceled.
    if user.case.can_cancel:
        user.sends()
        user.dialog.buttons.stop.click()
        if user.case.confirms_cancel:
            visible_widget(app, QuestionDialog).accept()
        assert user.waits_for_end(job) is JobPhase.CANCELED
        assert user.rating is user.case.canceled_rating, user.dialog.answer.text
        states = [step.state for steps in user.dialog.findChildren(StepList) for step in steps.steps]
        assert StepState.STOPPED not in states
        assert blue_buttons(user.dialog) == ["Edit and try again"]
        press_main(user.dialog)
        assert job.phase is JobPhase.DRAFTING

    # In the background, and back from its chip, its task and its VM's status line.
    task = user.sends()
    commands = user.dialog.buttons.powershell.commands
    assert blue_buttons(user.dialog) == ["Run in background"]
    user.presses(Qt.Key.Key_Escape)
    assert not user.has_dialog
    user.clicks_chip()
    assert user.dialog.job is job
    if task is not None:
        user.presses(Qt.Key.Key_Escape)
        user.opens_task(task)
    if isinstance(task, Task):
        user.presses(Qt.Key.Key_Escape)
        select_object(app, vm_ref(task.vm))
        next(button for button in app.window.panes.page.status_line.buttons if button.text() == "Show graph").click()
    assert (user.dialog.job, job.phase) == (job, JobPhase.RUNNING)

    # Done while no dialog was open, and back from the VM's menu or from Tasks.
    if task is not None:
        user.presses(Qt.Key.Key_Escape)
    assert user.waits_for_end(job) is JobPhase.DONE
    if isinstance(task, Task):
        select_object(app, vm_ref(task.vm))
        run_command(app, "vm.show-job")
    elif task is not None:
        user.opens_task(task)
    assert user.dialog.job is job
    assert user.rating in user.case.ratings
    (main_text,) = blue_buttons(user.dialog)
    assert main_text.startswith(user.case.next_step)
    assert user.dialog.buttons.powershell.isVisible()
    assert user.dialog.buttons.powershell.commands == commands

    # Esc leaves the past before it closes anything.
    app.window.context.past.look_at(job.times.began_ns + NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.is_in_past)
    assert not user.dialog.buttons.main.isEnabled()
    assert not user.dialog.buttons.again.isEnabled()
    user.presses(Qt.Key.Key_Escape)
    qtbot.waitUntil(lambda: not app.bridge.is_in_past)
    assert job.phase is JobPhase.DONE

    # Undone. A migration of the drain that was stopped before may still be running.
    began_ns = job.times.began_ns
    user.presses(Qt.Key.Key_Z, Qt.KeyboardModifier.ControlModifier)
    qtbot.waitUntil(lambda: job.phase is JobPhase.DRAFTING)
    assert all(other.asked_ns < began_ns for other in app.bridge.cluster.tasks.values())

    # Failed.
    if user.case.fail is not None:
        user.case.fill(user.dialog)
        user.case.fail(user, user.sends())
        assert user.waits_for_end(job) is JobPhase.FAILED
        assert user.rating is Rating.BAD


@pytest.mark.parametrize("user", CASES_WITHOUT_LAB_TIME, indirect=True)
def test_job_without_lab_time_shows_its_result_and_returns_to_its_form(user, qtbot):
    job = user.opens_form()
    qtbot.waitUntil(lambda: user.rating in user.case.ratings)
    assert user.lists_conditions is user.case.has_conditions
    press_main(user.dialog)
    qtbot.waitUntil(lambda: job.phase is JobPhase.DONE)
    assert user.rating is Rating.GOOD
    qtbot.waitUntil(lambda: bool(user.app.bridge.cluster.operations.ended))
    user.presses(Qt.Key.Key_Escape)
    user.opens_task(user.app.bridge.cluster.operations.ended[-1])
    assert user.dialog.job is job
    assert user.dialog.buttons.powershell.isVisible()
    assert user.dialog.buttons.powershell.commands
    assert blue_buttons(user.dialog) == ["Close"]
    user.dialog.buttons.again.click()
    assert job.phase is JobPhase.DRAFTING
    assert user.dialog.form.first_field().isVisible()


@pytest.mark.parametrize("user", ["drain", "shut down cluster"], indirect=True)
def test_next_step_brings_the_nodes_back(user, qtbot):
    job = user.opens_form()
    user.sends()
    assert user.waits_for_end(job) is JobPhase.DONE
    nodes = user.app.bridge.cluster.nodes
    assert not all(node.takes_vms for node in nodes.values())
    press_main(user.dialog)
    if user.case.command == "node.drain":
        # Its VMs come back too, which is a job with a forecast of its own.
        user.sends()
        assert user.waits_for_end(user.dialog.job) is JobPhase.DONE
        assert user.record.owner in job.nodes
    else:
        assert not user.has_dialog
    user.app.session.play()
    qtbot.waitUntil(lambda: all(node.takes_vms for node in nodes.values()))
    assert job.next_step() is None


@pytest.mark.parametrize("user", ["migrate"], indirect=True)
def test_double_click_and_held_enter_send_the_job_and_leave_its_dialog_open(user):
    user.opens_form()
    user.sends()
    dialog = user.dialog
    user.qtbot.mouseDClick(dialog.buttons.cancel, Qt.MouseButton.LeftButton)
    user.qtbot.mouseRelease(dialog.buttons.cancel, Qt.MouseButton.LeftButton)
    for widget in (dialog, dialog.buttons.cancel):
        held = QKeyEvent(QEvent.Type.KeyPress, Qt.Key.Key_Return, Qt.KeyboardModifier.NoModifier, autorep=True)
        QCoreApplication.sendEvent(widget, held)
    assert user.has_dialog
    user.presses(Qt.Key.Key_Return)
    assert not user.has_dialog


@pytest.mark.parametrize("user", ["extend", "replace drive", "shut down cluster"], indirect=True)
def test_job_on_hardware_opens_after_the_lab_was_reopened(user, qtbot):
    job = user.opens_form()
    user.waits_for_forecast()
    press_main(user.dialog)
    qtbot.waitUntil(lambda: job.parts[0].operation is not None)
    user.pauses()
    operation, phase = job.parts[0].operation, job.phase
    user.reopens_lab()
    user.opens_task(operation)
    assert (type(user.dialog.job), user.dialog.job.phase) == (type(job), phase)
    assert user.rating in (Rating.GOOD, Rating.IN_PROGRESS)


@pytest.mark.checklist
def test_story_has_every_kind_of_job(qtbot, furnished):
    kinds = {GuestWriteJob}  # No command opens it. Its life is told in `test_try_the_drive.py`.
    app = furnished(sample("hyperconverged"))
    cure = JobCase("vm.live-migrate-ask#compatibility")  # Its life is told in `test_refusal_remedies.py`.
    for case in (cure, *CASES.values(), *CASES_WITHOUT_LAB_TIME.values()):
        if case.command == "drive.replace":
            continue  # It has the job of Add drives, and its failed drive would keep nodes from being drained.
        user = JobUser(qtbot, app, replace_case(case, vm="SQL01", prepare=JobCase.prepare, fill=JobCase.fill))
        if case.command == "vm.revert":
            user.does(TakeSnapshot(user.vm), 1)
        if case.command == "node.fail-back":
            case.prepare(user)
        kinds.add(type(user.opens_form()))
        user.dialog.close()
    assert kinds == {kind.load_job() for kind in JOB_KINDS.entries}, (
        "Tell the life of the job: add it to CASES in this file, or to CASES_WITHOUT_LAB_TIME."
    )


JOBS_WITH_TWO_FIGURES = ("migrate", "add disk", "import", "memory", "expand disk", "move storage", "new vm", "extend")


@pytest.mark.parametrize(("scheme", "text_percent"), [("light", 100), ("dark", 130)])
def test_answer_of_every_job_fits_a_laptop(qtbot, furnished, monkeypatch, scheme, text_percent):
    use_screen(monkeypatch, LAPTOP)
    app = furnished(sample("hyperconverged"))
    app.theme.choose_text_percent(text_percent)
    app.theme.choose(scheme)
    try:
        for name, case in {**CASES, **CASES_WITHOUT_LAB_TIME}.items():
            if name in ("replace drive", "fail back", "apply checkpoint", "merge checkpoint"):
                continue  # They need a lab that was changed first, and have the dialogs of other jobs.
            user = JobUser(qtbot, app, replace_case(case, vm="SQL01", prepare=JobCase.prepare, fill=JobCase.fill))
            select_object(app, case.subject(user) if name != "expand disk" else vm_ref(user.vm))
            run_command(app, case.command)
            _assert_answer_fits(qtbot, user.dialog, name)
            user.dialog.close()
    finally:
        app.theme.choose_text_percent(100)
        app.theme.choose("system")


def _assert_answer_fits(qtbot, dialog, name):
    band = dialog.banner
    qtbot.waitUntil(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
    dialog.redraw()
    assert not cut_texts(band), name
    assert_on_screen(dialog, LAPTOP)
    assert band.visibleRegion().boundingRect() == band.rect(), name
    row_height = band.afterward.row_height if band.afterward.isVisible() and not band.afterward.is_only_signs else 0
    assert band.height() - row_height < (STEADY_LINES + 2) * band.fontMetrics().lineSpacing(), name
    assert band.words.accessibleName() == f"{dialog.answer.brief.spoken} {dialog.answer.brief.afterward_text}".rstrip()
    if name in JOBS_WITH_TWO_FIGURES:
        assert len(dialog.answer.brief.figures) >= 2, name
        # A long warning may take the room of the last one.
        assert len(band.figure_row.shown) >= (1 if dialog.answer.brief.rating.is_trouble else 2), name


def test_checkpoint_of_a_vm_with_unread_writes_shows_examples_for_a_week(qtbot, furnished, record):
    user = JobUser(qtbot, furnished(record), JobCase("vm.snapshot"))
    job = user.opens_form()
    user.waits_for_forecast()

    def sizes_after_a_week():
        user.dialog.redraw()
        assert "wasn't read" in user.dialog.graph.note.text()
        (curve,) = user.dialog.graph.chart.curves
        return [sizes[-1] for _, sizes in curve.edges]

    quiet_bytes, busy_bytes = sizes_after_a_week()
    assert 0 < quiet_bytes < busy_bytes
    assert "It can grow to" in user.dialog.answer.brief.outcome
    press_main(user.dialog)
    assert user.waits_for_end(job) is JobPhase.DONE
    assert sizes_after_a_week() == [quiet_bytes, busy_bytes]


def test_checkpoint_on_a_full_volume_is_answered_with_its_own_size(qtbot, furnished, record):
    user = JobUser(qtbot, furnished(record), JobCase("vm.snapshot"))
    cluster = user.app.bridge.cluster
    volume = cluster.volumes[user.record.disks[0].volume]
    size_bytes = (volume.size_bytes - volume.used_bytes) // GIB * GIB - 10 * GIB
    user.does(AddDisks(user.vm, (NewDisk(DiskKind.FIXED, "big", size_bytes, volume=volume.id),)), 36_000)
    user.opens_form()
    user.waits_for_forecast()
    assert user.rating is Rating.WARNING
    assert user.dialog.answer.brief.sentence.startswith(f"{volume.name} is almost full.")


def test_applying_a_checkpoint_shows_the_changes_that_are_lost_and_deleting_what_is_freed(qtbot, furnished):
    user = JobUser(qtbot, furnished(sample("todays-business")), JobCase("vm.merge-snapshots", vm="SQL01"))
    user.app.bridge.skip_to(NANOSECONDS)
    qtbot.waitUntil(lambda: user.app.bridge.time_ns >= NANOSECONDS)
    user.does(TakeSnapshot(user.vm), 300)
    changed_bytes = sum(disk.file_bytes for disk in user.record.disks)
    assert changed_bytes > GIB
    user.opens_form()
    user.waits_for_forecast()
    user.dialog.redraw()
    assert "' frees " in user.dialog.answer.brief.sentence
    qtbot.waitUntil(lambda: bool(chart_of(user.dialog).curves[-1].forecast[1].any()))
    assert chart_of(user.dialog, "traffic").curves[-1].name == "Merge"
    user.dialog.close()
    user.case = replace_case(user.case, command="vm.revert")
    user.opens_form()
    user.dialog.redraw()
    assert user.dialog.picture.chain.steps[-1].changes_bytes == changed_bytes


def _assert_first_graph_is_in_view(user):
    dialog = user.dialog
    user.qtbot.waitUntil(lambda: is_accepted(dialog) and not dialog.job.forecast.is_coming)
    dialog.redraw()
    graph = dialog.findChild(JobGraph)
    if dialog.pictures.hides_live_graph:
        assert dialog.pictures.view.isVisible() and dialog.pictures.view.picture is not None
        dialog.pictures.show_live_graph()
        dialog.redraw()
    if graph is None or graph.view is None:
        pictures = (*dialog.findChildren(Chart), *dialog.findChildren(PaintedChart))
        assert any(picture.isVisible() for picture in pictures)
    else:
        assert_in_view(user.qtbot, dialog, graph.chart, MAIN_PLOT_HEIGHT)


@pytest.mark.parametrize("name", [*CASES, *CASES_WITHOUT_LAB_TIME])
def test_graph_that_is_shown_first_is_in_view_at_the_defaults(qtbot, furnished, record, name):
    case = {**CASES, **CASES_WITHOUT_LAB_TIME}[name]
    # At their defaults, Dynamic Memory and Balance have nothing to do, and Export would write to the home folder.
    if name not in ("memory", "balance"):
        record = sample(case.lab or "todays-business")
        case = replace_case(case, vm="SQL01")
    if name not in ("memory", "balance", "export"):
        case = replace_case(case, fill=JobCase.fill)
    if name in ("take checkpoint", "expand disk"):
        case = replace_case(case, prepare=JobCase.prepare)
    user = JobUser(qtbot, furnished(record), case)
    user.app.bridge.skip_to(5 * NANOSECONDS)
    qtbot.waitUntil(lambda: user.app.bridge.time_ns >= 5 * NANOSECONDS)
    user.opens_form()
    _assert_first_graph_is_in_view(user)


@pytest.mark.parametrize("name", ["move storage", "take checkpoint", "new vm", "add node", "extend", "export"])
def test_job_on_a_followed_cluster_has_its_forecast_its_commands_and_a_rehearsal(qtbot, follow, name):
    app = follow(sample("todays-business")).app
    case = replace_case(
        {**CASES, **CASES_WITHOUT_LAB_TIME}[name], vm="WEB01", prepare=JobCase.prepare, fill=JobCase.fill
    )
    user = JobUser(qtbot, app, case)
    user.opens_form()
    qtbot.waitUntil(lambda: user.rating is not Rating.UNKNOWN and is_accepted(user.dialog))
    assert user.dialog.buttons.main.text() == "Rehearse in a lab"
    assert user.dialog.buttons.powershell.commands
    assert not user.dialog.buttons.real_step.isVisible()
    user.dialog.close()


@pytest.mark.parametrize("user", JOBS_OF_A_VM, indirect=True)
def test_nothing_can_be_sent_for_a_deleted_vm(user, qtbot):
    changes_the_vm = user.vm in user.opens_form().vms
    user.waits_for_forecast()
    user.app.bridge.submit_all((TurnOffVm(user.vm), DeleteVm(user.vm)))
    qtbot.waitUntil(lambda: user.vm not in user.app.bridge.cluster.vms)
    if changes_the_vm:
        assert not user.has_dialog
        assert f"was closed because {user.case.vm} is no longer in the cluster" in user.app.window.notice.text
    else:
        qtbot.waitUntil(lambda: not user.dialog.buttons.main.isEnabled())


@pytest.mark.parametrize("name", JOBS_OF_A_VM)
def test_job_opens_after_the_lab_was_reopened(qtbot, furnished, record, name):
    app = furnished(record)
    user = JobUser(qtbot, app, CASES[name])
    user.opens_form()
    task = user.sends()
    for phase in (JobPhase.RUNNING, JobPhase.DONE):
        user.reopens_lab()
        user.opens_task(task)
        assert user.dialog.job.phase is phase
        assert user.waits_for_end(user.dialog.job) is JobPhase.DONE
        qtbot.waitUntil(lambda: user.dialog.job.parts[0].vm_name in user.dialog.answer.text)
        assert app.bridge.cluster.vms[task.vm].is_running


def test_result_of_a_job_without_a_form_has_its_commands_or_says_why_not(qtbot, furnished, record):
    user = JobUser(qtbot, furnished(record), JobCase("vm.show-job", prepare=_standard_checkpoints))
    user.case.prepare(user)
    user.app.bridge.submit(TakeSnapshot(user.vm))
    qtbot.waitUntil(lambda: user.record.task is not None)
    task = user.app.bridge.cluster.tasks[user.record.task]
    user.opens_task(task)
    user.waits_for_end(user.dialog.job)
    assert "Checkpoint-VM" in user.dialog.buttons.powershell.commands
    user.reopens_lab()
    user.opens_task(task)
    assert not user.dialog.buttons.powershell.isEnabled()
    assert "since the lab was opened" in user.dialog.buttons.powershell.toolTip()


def test_memory_change_without_restart_opens_after_the_lab_was_reopened(qtbot, furnished, record):
    app = furnished(record)
    user = JobUser(qtbot, app, JobCase("vm.show-job"))
    settings = replace(app.bridge.cluster.vms[user.vm].memory.settings, buffer_percent=35)
    app.bridge.submit(SetMemory(user.vm, settings))
    qtbot.waitUntil(lambda: app.bridge.cluster.vms[user.vm].memory.settings == settings)
    user.reopens_lab()
    job = user.opens_form()
    qtbot.waitUntil(lambda: "The new settings were applied" in user.dialog.answer.text)
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    qtbot.waitUntil(lambda: job.phase is JobPhase.DRAFTING)


def test_axis_of_a_reopened_migration_begins_with_it(qtbot, furnished, record):
    user = JobUser(qtbot, furnished(record), CASES["migrate"])
    job = user.opens_form()
    task = user.sends()
    user.waits_for_end(job)
    user.reopens_lab()
    user.opens_task(task)
    user.dialog.redraw()
    drawing = user.dialog.graphs.memory.drawing
    lead_seconds = task.asked_ns / NANOSECONDS - drawing.start_seconds
    assert 0 <= lead_seconds < 0.05 * (drawing.end_seconds - drawing.start_seconds)


def test_reopened_import_knows_its_original(qtbot, furnished, record):
    user = JobUser(qtbot, furnished(record), CASES["import"])
    user.opens_form()
    task = user.sends()
    user.dialog.redraw()
    assert "speed" not in user.dialog.answer.brief.figures_text, "that of this storage is only assumed"
    rows = user.dialog.graphs.cards.pair.rows
    user.reopens_lab()
    user.opens_task(task)
    assert user.dialog.graphs.cards.pair.rows == rows
