"""A step only gets a percentage from a job that can't be anybody else's, and that job is only polled meanwhile."""

import contextlib

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.live_readings import FileJobReading, FileWork
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, SentStep, StepGoal
from hvgui.lab.messages.step_progress import WhyUnmeasured
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.last_known_values import without_answers
from hvgui.real_cluster.powershell.node_jobs import NodeJobs
from hvgui.real_cluster.powershell.protocol import Part, Rows
from hvgui.real_cluster.powershell.script_questions import TimedAnswer
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.outcome.progress import ProgressTracker
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record

SENT_MS = 3_600_000
DISK, EXPORT, IMPORT = FileWork.CREATE_DISK, FileWork.EXPORT, FileWork.IMPORT
NO_JOB, SEVERAL_JOBS, NO_ANSWER = WhyUnmeasured
ONE_DISK = StepGoal(RealStepKind.ADD_DISK, "HV1", paths=("a",))
TWO_DISKS = replace(ONE_DISK, paths=("a", "b"))
COPY = StepGoal(RealStepKind.COPY, "HV1", target="HV1")
FIXED_DISK = AddDisks(0, (NewDisk(DiskKind.FIXED, "new", 60 * GIB, volume=0),))


def _track(goal, *polls):
    """Poll once a minute. A job is its work, the second of its start, and its share; an ended one took 10 s."""
    tracker = ProgressTracker(SentStep(SENT_MS, "id", "", "", goal, ""), WindowClock(0, ClockHistory.constant(0)))
    for minute, poll in enumerate(polls, start=1):
        jobs = []
        for work, began, share in poll or ():
            state = TaskState.SUCCEEDED if share == 1 else TaskState.RUNNING
            jobs.append(FileJobReading(str(began), work, state, 1000 * (60 * minute - began), 10_000, share))
        file_jobs = {} if poll is None else {"HV1": tuple(jobs)}
        tracker.on_reading(replace(without_answers(SENT_MS + 60_000 * minute), file_jobs=file_jobs))
    progress = tracker.progress
    return progress.work, progress.why_unmeasured or progress.points[-1].position


CASES = {
    "alone": (ONE_DISK, [[(DISK, 5, 0.4)]], (DISK, 0.4)),
    "beside an older job": (ONE_DISK, [[(DISK, -30, 0.9), (DISK, 5, 0.4)]], (DISK, 0.4)),
    "only an older job": (ONE_DISK, [[(DISK, -30, 0.9)]], (DISK, NO_JOB)),
    "beside an export": (ONE_DISK, [[(EXPORT, 4, 0.9), (DISK, 5, 0.4)]], (DISK, 0.4)),
    "two at once": (ONE_DISK, [[(DISK, 5, 0.4), (DISK, 9, 0.1)]], (DISK, SEVERAL_JOBS)),
    "one of two is forgotten": (ONE_DISK, [[(DISK, 5, 1)], [(DISK, 70, 0.1)]], (DISK, SEVERAL_JOBS)),
    "no percentage": (ONE_DISK, [[(DISK, 5, None)]], (DISK, NO_JOB)),
    "silent node": (ONE_DISK, [[(DISK, 5, 0.4)], None], (DISK, NO_ANSWER)),
    "vanished": (ONE_DISK, [[(DISK, 5, 0.4)], []], (DISK, NO_JOB)),
    "complete": (ONE_DISK, [[(DISK, 55, 0.4)], [(DISK, 55, 1)]], (None, 1.0)),
    "complete before its last poll": (ONE_DISK, [[(DISK, 49, 0.9)], [(DISK, 49, 1)]], (None, 1.0)),
    "second disk": (TWO_DISKS, [[(DISK, 5, 1)], [(DISK, 70, 0.5)]], (DISK, 1.5)),
    "two disks never overlap": (TWO_DISKS, [[(DISK, 5, 0.4), (DISK, 9, 0.1)]], (DISK, SEVERAL_JOBS)),
    "export": (COPY, [[(EXPORT, 5, 0.4)]], (EXPORT, 0.4)),
    "import": (COPY, [[(EXPORT, 5, 1)], [(IMPORT, 20, 0.5)]], (IMPORT, NO_JOB)),
    "imported configuration": (StepGoal(RealStepKind.IMPORT, "HV1"), [[(IMPORT, 5, 1)]], (IMPORT, NO_JOB)),
    "one of two exports ends": (COPY, [[(EXPORT, 5, 1), (EXPORT, 9, 0.5)]], (None, SEVERAL_JOBS)),
    "both exports end": (COPY, [[(EXPORT, 5, 1), (EXPORT, 9, 1)], []], (IMPORT, NO_JOB)),
}


@pytest.mark.parametrize(("goal", "polls", "expected"), CASES.values(), ids=CASES)
def test_step_is_only_measured_by_a_job_that_must_be_its_own(goal, polls, expected):
    assert _track(goal, *polls) == expected


@pytest.mark.parametrize("job_state", [7, 32768])
def test_job_that_ends_with_warnings_has_succeeded(job_state):
    row = {"InstanceID": "1", "JobType": 62, "JobState": job_state, "StartTime": 1, "ElapsedTime": 1}
    answer = TimedAnswer("HV1", Part.FILE_JOBS, 9, 9, msgspec.convert({"CopyJobs": [row]}, Rows), None)
    assert [job.state for job in NodeJobs("HV1").list_file_jobs(answer, 9)] == [TaskState.SUCCEEDED]


@pytest.mark.slow
def test_only_watched_nodes_are_asked_and_their_failures_end_with_the_step():
    cluster = ScriptedCluster(SimulatedCluster(small_record()))

    def list_asked_nodes(seconds):
        cluster.asked.clear()
        cluster.pass_seconds(seconds)
        return {question.computer[:4] for _, question in cluster.asked if question.part is Part.FILE_JOBS}

    with contextlib.closing(cluster.source):
        cluster.start()
        assert list_asked_nodes(60) == set()
        began_ms = cluster.simulated.now_ms
        cluster.simulated.apply(FIXED_DISK)
        cluster.source.watch_file_jobs(frozenset({"HV01"}))
        assert list_asked_nodes(20) == {"HV01"}
        reading = cluster.readings[-1]
        (job,) = reading.file_jobs["HV01"]
        assert 0.1 < job.done_share < 0.9
        assert reading.time_ms - job.began_ago_ms == began_ms, "The node's clock is minutes off."
        cluster.wmi.failures["HV01", "Msvm_StorageJob"] = {"id": "HRESULT 0x80041010,", "message": "Invalid class"}
        reading = cluster.read()
        assert reading.unanswered and not reading.file_jobs
        cluster.source.watch_file_jobs(frozenset())
        assert list_asked_nodes(10) == set()
        assert not cluster.readings[-1].unanswered


@pytest.mark.slow
def test_step_has_its_node_watched_until_it_ends_and_is_not_done_by_its_progress(tmp_path):
    carried = CarriedCluster(tmp_path / "steps.hvrec")
    watched = []
    carried.source.watch_file_jobs = watched.append
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        step_id = carried.send(carried.prepare(FIXED_DISK))
        node = carried.gate.steps[0].sent.goal.node
        carried.simulated.advance(5)
        complete = FileJobReading("job", DISK, TaskState.SUCCEEDED, 4_000, 1_000, 1.0)
        carried.source.deliver(replace(carried.simulated.light_reading(), file_jobs={node: (complete,)}))
        carried.session.work()
        assert carried.gate.progress_of(step_id).has_written
        assert carried.gate.steps[0].state is RealStepState.RUNNING
        assert watched == [{node}]
        assert carried.settle().state is RealStepState.DONE
        assert watched == [{node}, set()]
