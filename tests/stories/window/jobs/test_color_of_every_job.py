"""The color of every job's answer is what the engine then does to VMs, in the job and in the five minutes after it."""

from itertools import groupby

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, FactGaps, ReportedFault
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.brief import WHY
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.migration.processor_compatibility.job import CompatibilityJob
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob
from hvgui.gui.features.nodes.shutdown_dialog import ShutdownJob
from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob
from hvgui.gui.features.storage.pool.drives_job import DrivesJob
from hvgui.gui.features.vms.checkpoints.jobs import ApplyCheckpointJob
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.lab.forecasts.nodes.balancing import request_for_move
from hvgui.requests.core.problems import Severity
from hvgui.requests.storage.extend_volume import ExtendVolume
from tests.harness.answers.harmed_labs import CONDITIONS, RealCourse, pool_lab, san_lab
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.long_form import IS_LONG
from tests.harness.window.job_commands import VM, jobs_of_pool, jobs_of_san, open_job_dialog
from tests.harness.window.user_actions import cluster_of, press_main

pytestmark = pytest.mark.slow

_MAX_HEADLINE_CHARACTERS = 40
_MAX_QUIET_CHARACTERS = 60
_WITH_LONGER_ANSWERS = (
    "vm.merge-snapshots",
    "cluster.balance",
    "cluster.maintenance",
    "cluster.add-node",
    "drive.replace",
)


def _real_course(record, job):
    if isinstance(job, MaintenanceJob):
        return RealCourse(record, [(*job.draft.settings, *job.draft.requests)], job.draft.forecast.start_ns)
    if isinstance(job, CompatibilityJob):
        return RealCourse(record, [[request] for request in job.draft.requests])
    if isinstance(job, BalanceJob):
        rounds = groupby(job.draft.moves, key=lambda move: move.round)
        return RealCourse(record, [list(map(request_for_move, moves)) for _, moves in rounds])
    return RealCourse(record, [job.draft.requests])


def _asked_to_stop(job):
    if isinstance(job, ShutdownJob):
        return set(job.cluster.vms)
    return set(job.vms) if isinstance(job, ApplyCheckpointJob) else set()


def _wrong_color(record, dialog):
    """Return what is wrong with the color of a draft, or an empty string."""
    brief = dialog.answer.brief
    if dialog.job.draft.obstacle:
        return "" if brief.rating is Rating.BAD else f"it's refused, and {brief.rating.name}"
    course = _real_course(record, dialog.job)
    harm = dialog.job.harm()
    anyway = {entry.vm for entry in harm.anyway}
    assert not anyway or anyway <= RealCourse(record, []).down, "they keep running without the job"
    asked = _asked_to_stop(dialog.job) | anyway
    if course.down - asked and brief.rating is not Rating.BAD:
        return f"{course.down} stay down, and it's {brief.rating.name}"
    if course.dropped - asked and not brief.rating.is_trouble:
        return f"{course.dropped} drop their clients, and it's {brief.rating.name}"
    if brief.rating is Rating.BAD and not (course.down - asked or harm.fails or harm.loses_data):
        return "no VM stays down, and it's red"
    if isinstance(dialog.job, ShutdownJob) and brief.rating is not Rating.GOOD:
        return f"it only does what was asked for, and it's {brief.rating.name}"
    return ""


def _too_many_words(brief):
    """Return the part of a harmless answer that is more than a short headline and one quiet line."""
    if brief.rating is not Rating.GOOD:
        return ""
    headline, quiet_line = brief.headline_and_quiet_line
    if len(headline) > _MAX_HEADLINE_CHARACTERS:
        return headline
    return quiet_line if len(quiet_line) > _MAX_QUIET_CHARACTERS else ""


@pytest.mark.parametrize("seed", range(8 if IS_LONG else 1))
@pytest.mark.parametrize("condition", CONDITIONS)
@pytest.mark.parametrize(
    ("make_lab", "jobs_of"), [(san_lab, jobs_of_san), (pool_lab, jobs_of_pool)], ids=["SAN", "pool"]
)
def test_no_answer_is_better_than_what_happens(qtbot, furnished, make_lab, jobs_of, condition, seed):
    record = make_lab(condition, seed)
    app = furnished(record)
    faults = []
    tried = set()
    for command, subject, fill in jobs_of(cluster_of(app)):
        dialog = open_job_dialog(qtbot, app, command, subject, fill)
        if fault := _wrong_color(record, dialog):
            faults.append(f"{command}: {fault}: {dialog.answer.brief.sentence}")
        is_held = condition == "sound" and not seed and command not in _WITH_LONGER_ANSWERS
        if is_held and (words := _too_many_words(dialog.answer.brief)):
            faults.append(f"{command}: too long: {words}")
        if not dialog.job.draft.obstacle:
            tried.add(type(dialog.job))
        dialog.close()
    assert not faults
    if condition == "sound":
        # No command opens a guest's write. Its answers are tried in `test_try_the_drive.py`.
        declared = {kind.load_job() for kind in JOB_KINDS.entries} - {GuestWriteJob}
        of_pool = {DrivesJob}
        assert tried == (of_pool if make_lab is pool_lab else declared - of_pool), "a new job needs a row here"


def _lab_whose_checkpoint_fills_the_volume():
    vm = small_vm()
    disk = replace(vm.disks[0], kind=DiskKind.FIXED, file_bytes=vm.disks[0].size_bytes)
    load = replace(vm.load, disk_growth_bytes_per_second=LoadCurve(level=10.0 * MIB))
    record = small_record((replace(vm, disks=(disk,), load=load),))
    volume = record.volumes[0]
    return replace(record, volumes=(replace(volume, used_bytes=volume.size_bytes - vm.memory_bytes - 2 * GIB),))


def _answer(dialog):
    dialog.redraw()
    return dialog.answer.brief.sentence, dialog.answer.brief.rating


def _takes_checkpoint(qtbot, furnished):
    app = furnished(_lab_whose_checkpoint_fills_the_volume())
    dialog = open_job_dialog(qtbot, app, "vm.snapshot", VM)
    headline, rating = _answer(dialog)
    assert (headline.startswith("VM00 would pause after about "), rating) == (True, Rating.BAD)
    assert dialog.answer.brief.outcome == "Volume1 runs out of space."
    assert dialog.banner.remedy_button.text() == "Extend Volume1..."
    assert dialog.buttons.main.text().endswith(" anyway")
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    app.session.pause()
    qtbot.waitUntil(lambda: _answer(dialog)[0].startswith("VM00 will pause in about "))
    assert _answer(dialog)[1] is Rating.BAD
    assert not any("was taken" in remark.text for remark in dialog.answer.brief.remarks)
    assert dialog.buttons.main.text() == "&Extend Volume1..."
    return app, dialog


def _extends_volume(app):
    (volume,) = cluster_of(app).volumes.values()
    app.bridge.submit(ExtendVolume(volume.id, volume.size_bytes + 500 * GIB))


def test_checkpoint_that_pauses_its_vm_is_red_before_and_after(qtbot, furnished):
    app, dialog = _takes_checkpoint(qtbot, furnished)
    app.session.skip_to(600 * NANOSECONDS)
    qtbot.waitUntil(lambda: _answer(dialog) == ("VM00 is paused", Rating.BAD))
    _extends_volume(app)
    qtbot.waitUntil(lambda: _answer(dialog) == ("VM00 was paused", Rating.WARNING))


def test_checkpoint_turns_green_when_its_volume_is_extended_in_time(qtbot, furnished):
    app, dialog = _takes_checkpoint(qtbot, furnished)
    _extends_volume(app)
    qtbot.waitUntil(lambda: _answer(dialog)[1] is Rating.GOOD)


def _lab_with_faults_that_only_warn():
    """Return a lab with faults that the simulation ignores, so that only the checks know of them."""
    record = san_lab("sound", 0)
    faults = [ReportedFault(BadState.MIGRATION_FAILED, vm=vm.id) for vm in record.vms]
    faults += (ReportedFault(BadState.START_FAILED, vm=vm.id) for vm in record.vms)
    faults.append(ReportedFault(BadState.NODE_DRAIN, "NODE1"))
    subject, *others = record.vms
    subject = replace(subject, virtual_sans=("Fabric",))
    nodes = tuple(replace(node, virtual_sans=("Fabric",)) for node in record.nodes)
    volumes = tuple(replace(volume, used_bytes=volume.size_bytes * 9 // 10) for volume in record.volumes)
    gaps = FactGaps(faults=tuple(faults), is_recorded=True)
    return replace(record, vms=(subject, *others), nodes=nodes, volumes=volumes, gaps=gaps)


def _warnings_to_tell(job):
    """The requests are checked anew, because a draft may not keep their problems."""
    problems = [problem for request in job.draft.requests for problem in request.check(job.cluster)]
    obvious = {"vms-stop", "vms-die"}  # That is what the user asks for.
    if any(problem.code in ("little-room", "fills-volume") for problem in problems):
        obvious.add("overcommitted")
    # A refusal is that of a request that waits for an earlier one.
    return [problem for problem in problems if problem.code not in obvious and problem.severity is Severity.WARNING]


def _is_told(problem, dialog):
    brief = dialog.answer.brief
    if problem.code == "without-memory":  # It holds for every copy of a running VM.
        return any(detail.link == WHY and problem.message in detail.lines for detail in brief.details)
    if isinstance(dialog.job, MaintenanceJob):
        return any(problem.message in finding.text for finding in dialog.job.draft.forecast.findings)
    if problem.code == BadState.START_FAILED.finding_kind:  # A failure tells it for the VMs of each target.
        return problem.remedy in brief.text
    return problem.message in brief.text


def test_no_answer_drops_a_warning_of_its_request(qtbot, furnished):
    app = furnished(_lab_with_faults_that_only_warn())
    dropped = []
    warned = set()
    for command, subject, fill in jobs_of_san(cluster_of(app)):
        dialog = open_job_dialog(qtbot, app, command, subject, fill)
        brief = dialog.answer.brief
        for problem in _warnings_to_tell(dialog.job):
            warned.add(command)
            if not _is_told(problem, dialog):
                dropped.append((command, problem.code))
        if command in ("vm.snapshot", "node.drain"):
            assert brief.rating is Rating.WARNING
            assert " can be " not in brief.outcome, "that would contradict the headline"
        dialog.close()
    assert not dropped
    assert warned >= {"vm.live-migrate-ask", "vm.snapshot", "node.drain", "node.shut-down", "cluster.balance"}
