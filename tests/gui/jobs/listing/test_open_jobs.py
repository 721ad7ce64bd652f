"""Who owns a job, how long it's kept, and which one a page shows. The test plays the lab."""

from itertools import permutations
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.tasks import Operation, Operations, TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.gui.details import page_jobs
from hvgui.gui.details.status import Status
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.jobs.listing.open_jobs import Owner, open_jobs_of
from hvgui.gui.model.objects import vm_ref
from hvgui.lab.messages.frames import Receipt
from tests.harness.window.played_lab import TASK, PlainJob

CHECKPOINT = Operation(TASK.id, "take-snapshot", "VM", 0, vm=TASK.vm)


def _start(lab, operation):
    lab.show(changes=Changes((Operations(running=(operation,)),)))


def _show_other_page(lab):
    with line_jobs_of(lab.bridge).reading():
        pass


def test_operation_that_arrives_before_its_receipt_ends_up_with_the_job_that_sent_it(lab):
    open_jobs = open_jobs_of(lab.bridge)
    line = line_jobs_of(lab.bridge)
    sent = lab.sent_job()
    _start(lab, CHECKPOINT)
    adopted = line.job_of(CHECKPOINT)
    assert line.job_of(CHECKPOINT) is adopted
    assert open_jobs.owned_by(Owner.STATUS_LINE) == [adopted]
    assert open_jobs.kept() == [sent]

    lab.answer(Receipt(True, command=1, operation=CHECKPOINT.id))
    _start(lab, CHECKPOINT)
    assert line.job_of(CHECKPOINT) is sent
    assert open_jobs.find_kept(CHECKPOINT) is sent
    _show_other_page(lab)
    assert open_jobs.owned_by(Owner.STATUS_LINE) == []


def test_same_id_gets_another_job_after_an_undo(lab):
    open_jobs = open_jobs_of(lab.bridge)
    line = line_jobs_of(lab.bridge)
    _start(lab, CHECKPOINT)
    line.job_of(CHECKPOINT)
    lab.go_to_start()
    other_work = replace(CHECKPOINT, request="expand-disk")
    _start(lab, other_work)
    assert open_jobs.take_over_from_line(other_work) is None
    job = line.job_of(other_work)
    assert job.parts[0].operation == other_work
    assert open_jobs.owned_by(Owner.STATUS_LINE) == [job]


def test_line_does_not_discard_what_a_dialog_has_taken_over(lab):
    open_jobs = open_jobs_of(lab.bridge)
    _start(lab, CHECKPOINT)
    adopted = line_jobs_of(lab.bridge).job_of(CHECKPOINT)
    assert open_jobs.take_over_from_line(CHECKPOINT) is adopted
    _show_other_page(lab)
    assert open_jobs.kept() == [adopted]


def test_ten_finished_jobs_are_kept_beside_those_that_run_or_are_shown(lab):
    running = lab.running_job()
    running.unwatch()
    ended = [replace(CHECKPOINT, id=100 + number, state=TaskState.SUCCEEDED, ended_ns=0) for number in range(15)]
    lab.show(changes=Changes((Operations(ended=tuple(ended)),)))
    in_dialog, in_line, *finished = (PlainJob.of_operation(lab.bridge, work) for work in ended[:-1])
    in_dialog.watch()
    in_line.is_in_status_line = True
    # Neither an adopted job nor a closed draft takes one of the ten places.
    assert line_jobs_of(lab.bridge).job_of(ended[-1]) is not None
    PlainJob(lab.bridge).unwatch()
    assert open_jobs_of(lab.bridge).kept() == [running, in_dialog, in_line, *finished[-10:]]


@pytest.mark.parametrize("ratings", list(permutations([Rating.IN_PROGRESS, Rating.WARNING, Rating.BAD])))
def test_no_job_hides_a_more_harmful_one_on_a_page(lab, monkeypatch, ratings):
    lab.start_task()
    rating_of = {PlainJob.of_task(lab.bridge, TASK): rating for rating in ratings}
    monkeypatch.setattr(page_jobs, "job_status", lambda _, job: Status("", "", rating_of[job]))
    view = SimpleNamespace(bridge=lab.bridge, cluster=lab.bridge.cluster)
    assert page_jobs.running_job_status(view, vm_ref(TASK.vm)).rating is Rating.BAD
    assert page_jobs.node_job_status(view, [TASK]).rating is Rating.BAD
