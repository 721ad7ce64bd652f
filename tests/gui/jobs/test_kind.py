"""Each kind of job is declared once, and its entry imports nothing until the job is needed."""

import subprocess
import sys
from annotationlib import Format, get_annotations

import pytest

from hvgui.cluster.records.tasks import Operation, TaskKind
from hvgui.gui.details.page_jobs import _is_page_of_operation
from hvgui.gui.features.nodes.drain.job import DrainJob, FailbackJob, Goal
from hvgui.gui.jobs.kind import JobKinds, Pages
from hvgui.gui.jobs.listing.open_jobs import job_kinds_of, open_jobs_of
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.model.labels.running_jobs import PLAN_REQUESTS
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from tests.harness.lazy_imports import needs_lazy_imports
from tests.harness.window.played_lab import TASK, PlainJob

_LOAD_MENUS_AND_PANES = """
import sys
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
import hvgui.gui.shell.panes.lab_panes

assert "hvgui.gui.jobs.job" not in sys.modules
"""


@pytest.mark.slow
@needs_lazy_imports
def test_menus_and_panes_import_no_job():
    child = subprocess.run([sys.executable, "-c", _LOAD_MENUS_AND_PANES], capture_output=True, text=True, check=False)
    assert child.returncode == 0, child.stderr


@pytest.mark.slow
def test_each_entry_names_its_job_and_the_words_for_it():
    for entry in JOB_KINDS.entries:
        job_class = entry.load_job()
        assert entry.class_name == job_class.__name__
        if issubclass(job_class, RequestJob):
            assert entry.load_words is None
        else:
            worded_class = get_annotations(entry.load_words(), format=Format.STRING)["job"]
            assert worded_class in [base.__name__ for base in job_class.__mro__]


def test_no_job_and_no_work_is_declared_twice():
    entries = JOB_KINDS.entries
    assert len({entry.class_name for entry in entries}) == len(entries)
    assert sum(len(entry.tasks) for entry in entries) == len(JOB_KINDS.by_task)
    assert sum(len(entry.operations) for entry in entries) == len(JOB_KINDS.operations)


def test_entries_agree_with_what_the_jobs_know_of_their_work():
    for task_kind, entry in JOB_KINDS.by_task.items():
        assert entry.load_job().creates_vms == task_kind.creates_vm
        assert entry.load_job().is_simulated_failure == (task_kind is TaskKind.FAILOVER)
    of_plans = [operation for operation in JOB_KINDS.operations.values() if operation.pages is Pages.NODES_OF_PLAN]
    assert {operation.request for operation in of_plans} == set(PLAN_REQUESTS)


@pytest.mark.parametrize("goal", Goal)
def test_only_the_goals_that_empty_a_node_are_drains(goal):
    operation = Operation(TASK.id, goal.value, "NODE1", 0)
    is_drain = goal is not Goal.FAIL_BACK
    assert JOB_KINDS.is_drain(operation) == is_drain
    assert JOB_KINDS.of_work(operation).load_job() is (DrainJob if is_drain else FailbackJob)
    assert JOB_KINDS.has_incident(operation)


def test_job_is_only_made_from_the_work_of_its_own_entry(lab):
    job = PlainJob(lab.bridge)
    assert job_kinds_of(lab.bridge).of_job(job).load_job() is PlainJob
    assert job.can_be_made_from(TASK)
    assert not job.can_be_made_from(Operation(TASK.id, "drain-node", "NODE1", 0))


@pytest.mark.parametrize(
    ("request_name", "pages"),
    [
        ("drain-node", {Ref(Kind.CLUSTER), Ref(Kind.NODE, 1)}),
        ("shut-down-cluster", {Ref(Kind.CLUSTER), Ref(Kind.NODE, 0), Ref(Kind.NODE, 1)}),
        ("revert", {Ref(Kind.VM, 1)}),
        ("extend-volume", {Ref(Kind.VOLUME, 1)}),
        ("add-drives", {Ref(Kind.POOL)}),
        ("repair-volume", set()),
        ("power-on-node", set()),
    ],
)
def test_operation_is_shown_on_the_pages_that_its_entry_names(lab, request_name, pages):
    operation = Operation(TASK.id, request_name, "", 0, node=1, vm=1, volume=1)
    refs = [Ref(kind, number) for kind in (Kind.NODE, Kind.VM, Kind.VOLUME) for number in (0, 1)]
    refs += [Ref(Kind.CLUSTER), Ref(Kind.POOL)]
    assert {ref for ref in refs if _is_page_of_operation(lab.bridge, ref, operation)} == pages


@pytest.mark.slow
def test_window_hands_the_kinds_to_the_lab_that_it_shows(window):
    bridge = window.context.bridge
    open_jobs_of(bridge).kinds = JobKinds()
    window.show_lab(bridge)
    assert job_kinds_of(bridge) is JOB_KINDS
