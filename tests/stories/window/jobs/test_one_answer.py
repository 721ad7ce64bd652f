"""A job has one answer: its dialog and the status line show one color and one headline, wherever it was sent from."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QAbstractButton

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.checks.vms.revert_warnings import earlier_state_warnings
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.harmed_labs import SUBJECT, pool_lab, san_lab
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.window.job_commands import FIRST_NODE, jobs_of_pool, jobs_of_san, open_job_dialog
from tests.harness.window.user_actions import cluster_of, press, select_object, visible_widget

pytestmark = pytest.mark.slow

CLUSTER = Ref(Kind.CLUSTER)
_PAGES = {
    "cluster.balance": CLUSTER,
    "cluster.maintenance": CLUSTER,
    "cluster.add-node": CLUSTER,
    "cluster.shut-down": CLUSTER,
    "vm.expand-disk": vm_ref(SUBJECT + 1),
    "drive.replace": Ref(Kind.POOL),
}
"""Where the line shows a job, if that isn't the page of the object that is selected for its command."""
_CREATING = ("file.import-vm", "new-vm.create")
_ONLY_FROM_DIALOG = ("cluster.balance", "vm.export", "vm.live-migrate-ask#compatibility")
"""Their work is done by their job, so no request alone is such a job."""
_COMMANDS = (
    *("vm.live-migrate-ask", "vm.add-disk", "file.import-vm", "vm.memory", "vm.live-migrate-ask#compatibility"),
    *("vm.move-storage", "vm.snapshot", "vm.revert", "vm.merge-snapshots", "vm.export", "vm.expand-disk"),
    *("new-vm.create", "volume.extend", "node.drain", "node.shut-down", "node.fail-back", "failure.simulate"),
    *("cluster.balance", "cluster.maintenance", "cluster.add-node", "cluster.shut-down", "drive.replace"),
)
_QUICK = ("vm.live-migrate-ask", "node.drain")
_PRICES = {
    "vm.memory": "VM00 was down for ",
    "vm.live-migrate-ask#compatibility": "It was down for ",
    "vm.revert": "were discarded.",
}
"""The harm that the user agrees to, as the second line tells it afterward."""
_CASES = [
    (command, condition, origin)
    for command in _COMMANDS
    for condition in ("sound", "degraded")
    for origin in ("dialog", "elsewhere")
    if origin == "dialog" or command not in _ONLY_FROM_DIALOG
]


class Watcher:
    """Looks at the status line beside the dialog of a job."""

    def __init__(self, qtbot, app):
        self.qtbot = qtbot
        self.app = app
        self.line = app.window.panes.page.status_line

    def holds_clock(self):
        self.app.session.pause()
        self.qtbot.waitUntil(lambda: not self.app.bridge.pace.playing)

    def sends(self, dialog, origin):
        """Return once the lab has taken the job. The clock is paused then."""
        bridge = self.app.bridge
        job = dialog.job
        self.app.session.set_speed(0.001)
        if origin == "dialog":
            job.send()
            self.qtbot.waitUntil(lambda: job.phase is not JobPhase.SENT)
        else:
            requests = job.draft.requests
            before = len(bridge.timeline.commands)
            dialog.close()
            bridge.submit_all(requests)
            self.qtbot.waitUntil(lambda: len(bridge.timeline.commands) >= before + len(requests))
        self.holds_clock()
        self.app.window.panes.cluster_view.flush()

    def opens_dialog_from_line(self):
        self.qtbot.waitUntil(lambda: self.line.status is not None and self.line.status.job is not None)
        job = self.line.status.job
        press(self.qtbot, self.line, "status show job")
        dialog = visible_widget(self.app, JobDialog)
        assert dialog.job is job, "a second job would have to wait for its own forecast"
        assert job in open_jobs_of(self.app.bridge).kept()
        return dialog

    def opens_dialog_of_failover(self):
        cluster = cluster_of(self.app)
        while not cluster.tasks:
            end_ns = self.app.bridge.time_ns + 10 * NANOSECONDS
            self.app.bridge.skip_to(end_ns)
            self.qtbot.waitUntil(lambda end_ns=end_ns: self.app.bridge.time_ns >= end_ns)
        self.app.window.services.open_job(next(iter(cluster.tasks.values())))
        return visible_widget(self.app, JobDialog)

    def sees_one_answer(self, dialog):
        job = dialog.job

        def agree():
            assert not job.forecast.is_coming
            dialog.redraw()
            status = self.line.status
            assert status is not None
            headline, _ = dialog.answer.brief.headline_and_quiet_line
            assert (status.tone, status.title) == (dialog.answer.brief.rating, headline)
            assert self.line.sentence.startswith(headline)

        self.qtbot.waitUntil(agree)
        return dialog.answer.brief

    def waits_for_end(self, job):
        self.app.session.set_speed(300.0)
        self.app.session.play()
        self.qtbot.waitUntil(lambda: job.phase.is_over)
        self.holds_clock()


def _lab_for(command, condition):
    if command == "drive.replace":
        return pool_lab(condition, 0)
    record = san_lab(condition, 0)
    if command == "vm.live-migrate-ask" and condition == "degraded":  # Only then do its clients notice.
        links = tuple(replace(link, bytes_per_second=link.bytes_per_second / 10) for link in record.links)
        return replace(record, links=links)
    return record


@pytest.mark.parametrize(("command", "condition", "origin"), _CASES)
def test_line_and_dialog_have_one_color_and_one_headline(qtbot, furnished, command, condition, origin):
    jobs_of = jobs_of_pool if command == "drive.replace" else jobs_of_san
    app = furnished(_lab_for(command, condition))
    watcher = Watcher(qtbot, app)
    _, subject, fill = next(row for row in jobs_of(cluster_of(app)) if row[0] == command)
    dialog = open_job_dialog(qtbot, app, command, subject, fill)
    qtbot.waitUntil(lambda: not dialog.job.why_not_send())
    draft_rating = dialog.answer.brief.rating
    vms_before = set(cluster_of(app).vms)
    select_object(app, _PAGES.get(command, subject))
    watcher.sends(dialog, origin)
    if command in _CREATING:
        qtbot.waitUntil(lambda: set(cluster_of(app).vms) != vms_before)
        app.window.panes.cluster_view.flush()
        select_object(app, vm_ref(max(cluster_of(app).vms)))
    if origin == "elsewhere" and command == "failure.simulate":
        dialog = watcher.opens_dialog_of_failover()
    elif origin == "elsewhere":
        if command in _QUICK and draft_rating.is_trouble:
            qtbot.waitUntil(lambda: watcher.line.status is not None and watcher.line.status.rating.is_trouble)
        dialog = watcher.opens_dialog_from_line()
        if command in _QUICK:
            qtbot.waitUntil(lambda: dialog.job.sent_harm.is_known)
    running = watcher.sees_one_answer(dialog)
    if command in _QUICK:
        assert dialog.job.phase is JobPhase.RUNNING
        assert running.rating.is_trouble is (condition == "degraded")
    watcher.waits_for_end(dialog.job)
    result = watcher.sees_one_answer(dialog)
    if condition == "sound" and command != "failure.simulate":
        assert result.rating is Rating.GOOD, "what was asked for, and has worked, looks like a success"
    if command in _PRICES and origin == "dialog":
        assert _PRICES[command] in result.outcome
    if command in (*_QUICK, "failure.simulate"):
        assert result.rating.is_trouble is running.rating.is_trouble, "these keep their color"


@pytest.mark.checklist
def test_every_job_has_a_case():
    rows = (*jobs_of_san(Cluster(san_lab("sound", 0))), *jobs_of_pool(Cluster(pool_lab("sound", 0))))
    assert {command for command, _, _ in rows} == set(_COMMANDS), (
        "List the job's command both in job_commands.py and in _COMMANDS in this file."
    )


def test_line_of_a_vm_has_its_own_part_of_a_drain(qtbot, furnished):
    app = furnished(san_lab("degraded", 0))
    watcher = Watcher(qtbot, app)
    dialog = open_job_dialog(qtbot, app, "node.drain", FIRST_NODE)
    watcher.sends(dialog, "dialog")
    dialog.close()
    for vm, rating in ((SUBJECT, Rating.IN_PROGRESS), (SUBJECT + 1, Rating.WARNING)):
        select_object(app, vm_ref(vm))
        qtbot.waitUntil(lambda: watcher.line.status.job is not None)
        qtbot.wait_for_answers()  # Before its forecast, any job is only in progress.
        qtbot.waitUntil(lambda rating=rating: watcher.line.status.tone is rating)
    assert watcher.line.status.title.startswith("Clients ")
    assert open_jobs_of(app.bridge).kept() == [dialog.job], "what the line adopts displaces no job of a dialog"


def test_line_of_a_node_has_the_harm_of_two_moves_and_tasks_opens_the_same_job(qtbot, furnished):
    app = furnished(_lab_for("vm.live-migrate-ask", "degraded"))
    line = app.window.panes.page.status_line
    select_object(app, FIRST_NODE)
    app.bridge.submit_all(LiveMigrate(vm, NodeId(1), queue=True) for vm in (SUBJECT, SUBJECT + 1))
    qtbot.waitUntil(lambda: len(cluster_of(app).tasks) == 2)
    app.window.panes.cluster_view.flush()
    qtbot.waitUntil(lambda: line.status.job is not None and line.status.tone is Rating.WARNING)
    job = line.status.job
    app.window.services.open_job(job.parts[0].task)
    assert visible_widget(app, JobDialog).job is job
    select_object(app, CLUSTER)
    qtbot.wait_for_answers()
    assert open_jobs_of(app.bridge).kept() == [job], "the line doesn't delete what a dialog has taken over"


@pytest.mark.parametrize("earlier", [QuickMigrate(SUBJECT + 1, NodeId(1)), DrainNode(NodeId(0))], ids=["move", "drain"])
def test_job_is_not_blamed_for_the_moves_of_an_earlier_job(earlier):
    world = new_world(san_lab("degraded", 0), seed=1)
    run.apply(world, earlier, Recorder())
    other = next(vm for vm in world.cluster.vms.values() if vm.owner == NodeId(2))

    def harmed_by(*requests, awaited=()):
        question = PreviewQuestion(requests, (), min_seconds=0.0, seconds_after=0.0, awaited=awaited, finds_harm=True)
        harm = preview(world.fork(), question, clock=lambda: 0.0).harm
        assert not harm.fails
        return {entry.vm for entry in harm.vms}

    running = (*world.cluster.tasks, *(work.id for work in world.cluster.operations.running))
    assert SUBJECT + 1 in harmed_by(awaited=running)
    assert harmed_by(TakeSnapshot(other.id)) == set()
    assert SUBJECT + 1 in harmed_by(LiveMigrate(other.id, NodeId(1), queue=True)), "it may slow the other move down"


def test_failed_node_outranks_a_finished_job(qtbot, furnished):
    app = furnished(san_lab("sound", 0))
    watcher = Watcher(qtbot, app)
    app.bridge.submit(CrashNode(NodeId(2)))
    app.bridge.skip_to(600 * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns == 600 * NANOSECONDS)
    dialog = open_job_dialog(qtbot, app, "node.drain", FIRST_NODE)
    select_object(app, CLUSTER)
    watcher.sends(dialog, "dialog")
    watcher.sees_one_answer(dialog)
    watcher.waits_for_end(dialog.job)
    qtbot.waitUntil(lambda: watcher.line.sentence.startswith("NODE3 is still down."))
    watcher.line.findChild(QAbstractButton, "close status").click()
    assert watcher.line.item_row.isVisible()


def test_lost_contact_outranks_a_finished_job_that_the_cluster_began(qtbot, follow):
    followed = follow(san_lab("sound", 0))
    line = followed.window.panes.page.status_line
    name = followed.simulated.world.cluster.vms[SUBJECT].name
    select_object(followed.app, next(vm_ref(vm.id) for vm in followed.cluster.vms.values() if vm.name == name))
    assert followed.simulated.apply(LiveMigrate(SUBJECT, NodeId(1))).accepted
    followed.read(2)
    followed.read(60)
    qtbot.waitUntil(lambda: line.status.job is not None and line.status.job.phase is JobPhase.DONE)

    followed.simulated.is_connected = False
    followed.read(60)

    qtbot.waitUntil(lambda: line.status.job is None)
    assert line.status.tone is Rating.WARNING


def test_rehearsed_revert_warns_of_a_domain_controller_as_the_real_step_does(qtbot, furnished, tmp_path):
    app = furnished(barely_read_record(tmp_path))
    vm = next(vm for vm in cluster_of(app).vms.values() if vm.name == "DC01")
    app.bridge.submit(TakeSnapshot(vm.id))
    app.bridge.skip_to(600 * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns == 600 * NANOSECONDS)

    dialog = open_job_dialog(qtbot, app, "vm.revert", vm_ref(vm.id))

    (warning,) = earlier_state_warnings(vm)
    assert warning.message in [remark.text for remark in dialog.answer.brief.remarks]
