"""As many VMs move as the plan of several migrations has called ready. The engine is the judge."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.planner import MigrationPlanner
from hvgui.gui.jobs.phase import JobPhase
from hvgui.requests.core.problems import Problem
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.placing.migration_planning import plan
from hvgui.requests.placing.migrations import KINDS, MigrationChoices, suits
from tests.harness.engine.engine_world import NODE1, NODE2, guest, lab_record
from tests.harness.engine.storage_labs import OWN, busy_guest, storage_record
from tests.harness.window.stepped_lab import answer_of

LIVE = TaskKind.LIVE_MIGRATION


def _shrunk(number, owner, *, startup_gb, has_gb):
    settings = MemorySettings(
        startup_gb * GIB, dynamic=True, minimum_bytes=has_gb * GIB, maximum_bytes=startup_gb * GIB
    )
    vm = guest(number, owner)
    load = replace(vm.load, memory=replace(vm.load.memory, level=0.01))
    return replace(vm, memory=GuestMemory(settings), assigned_bytes=has_gb * GIB, load=load)


def _with_rule(record, kind, vms):
    return replace(record, affinity=replace(record.affinity, rules=(AffinityRule("Rule", kind, vms),)))


def _drafted(lab, choices):
    planner = MigrationPlanner(lab.bridge, lab.bridge)
    planner.plan_anew(choices)
    job = MigrateJob(lab.bridge, choices.vms)
    job.set_draft(planner.draft)
    return job


def _count_moved(lab, job):
    owners = {vm: lab.cluster.vms[vm].owner for vm in job.vms}
    lab.send(job, job.draft)
    while not job.phase.is_over:
        lab.run_for(600)
    return sum(lab.cluster.vms[vm].owner != owner for vm, owner in owners.items())


def _tight_record(dice):
    """Three nodes of 30 GB for VMs, of which 22 to 30 GB are taken."""
    vms = []
    for node in range(3):
        left_gb = dice.choice((22, 26, 30))
        while left_gb:
            size_gb = min(left_gb, dice.choice((2, 4, 8)))
            left_gb -= size_gb
            if dice.random() < 0.3:
                vms.append(_shrunk(len(vms), node, startup_gb=size_gb + 4, has_gb=size_gb))
            else:
                vms.append(guest(len(vms), node, size_gb))
    return lab_record(*vms, nodes=3, profile=PROFILES[dice.choice(("2016", "2022"))])


@pytest.mark.parametrize("seed", [*range(8), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(8, 200))])
def test_each_vm_that_is_called_ready_arrives_in_a_tight_cluster(stepped_lab, seed):
    dice = Random(seed)
    record = _tight_record(dice)
    vms = tuple(dice.sample([vm.id for vm in record.vms], 5))
    if dice.random() < 0.3:
        record = _with_rule(record, dice.choice((AffinityKind.SAME_NODE, AffinityKind.DIFFERENT_NODE)), vms[:2])
    lab = stepped_lab(record)
    target = dice.choice((None, None, NODE2))
    job = _drafted(lab, MigrationChoices(dice.choice(list(KINDS)), vms, target, queue=dice.random() < 0.7))
    promised_count = job.moving_count
    if not promised_count:
        assert job.why_not_send()
        return
    assert _count_moved(lab, job) == promised_count == job.moved_count
    assert job.phase is JobPhase.DONE


def _swap(stepped_lab):
    """NODE1 has 2 GB free, and NODE2 has 10 GB."""
    lab = stepped_lab(lab_record(guest(0, 0, 8), guest(1, 1, 8), guest(2, 0, 20), guest(3, 1, 12)))
    return lab, _drafted(lab, MigrationChoices(LIVE, (0, 1), queue=True))


def test_vm_waits_for_one_that_comes_after_it_in_the_selection(stepped_lab):
    lab, _ = _swap(stepped_lab)
    job = _drafted(lab, MigrationChoices(LIVE, (1, 0), queue=True))
    assert [request.vm for request in job.draft.second_round] == [1]
    lab.send(job, job.draft)
    lab.finish(job)
    assert (lab.cluster.vms[0].owner, lab.cluster.vms[1].owner, job.phase) == (NODE2, NODE1, JobPhase.DONE)


def test_vm_that_needs_the_memory_of_another_one_waits_for_it(stepped_lab):
    lab, job = _swap(stepped_lab)
    job.focus_on(1)
    job.watch()
    lab.answer_forecasts()
    first, second = job.courses[0], job.courses[1]
    assert second.start_ns >= first.end_ns
    assert job.preview.progress, "The waiting VM has its graphs."
    job.unwatch()
    lab.send(job, job.draft)
    assert len(lab.cluster.tasks) == 1
    lab.finish(job)
    assert (lab.cluster.vms[0].owner, lab.cluster.vms[1].owner, job.phase) == (NODE2, NODE1, JobPhase.DONE)
    assert job.times.ended_ns == pytest.approx(second.end_ns, rel=0.1)


@pytest.mark.parametrize(
    ("canceled_vm", "phase"), [(0, JobPhase.FAILED), (1, JobPhase.CANCELED), (None, JobPhase.CANCELED)]
)
def test_waiting_vm_stays_when_it_or_the_one_before_is_canceled(stepped_lab, canceled_vm, phase):
    lab, job = _swap(stepped_lab)
    lab.send(job, job.draft)
    parts = job.parts if canceled_vm is None else [job.part_of(canceled_vm)]
    assert job.why_not_cancel(parts) == ""
    job.cancel(parts)
    lab.finish(job)
    assert (lab.cluster.vms[1].owner, job.part_of(1).phase) == (NODE2, phase)


def test_real_step_that_needs_the_memory_of_another_one_is_told_to_follow_later():
    """NODE1 has 2 GB free, and NODE2 has 10 GB."""
    vms = (guest(0, 0, 8), guest(1, 1, 8), guest(2, 0, 20), guest(3, 1, 12))
    first, second = plan(MigrationChoices(LIVE, (0, 1), queue=True), Cluster(lab_record(*vms)), {})
    assert (first.is_blocked, second.is_blocked) == (False, True)
    assert second.problems[0].message.endswith(
        "NODE1 has 2 GB free. It fits after the migration of VM00, so migrate it then."
    )


@pytest.mark.parametrize(("kind", "fits"), [(TaskKind.MOVE, [True, False]), (LIVE, [True, True])])
def test_vm_that_restarts_is_booked_with_its_startup_memory(kind, fits):
    """NODE2 has 20 GB free. The guests have 3 GB each, and start with 12 GB."""
    vms = (*(_shrunk(number, 0, startup_gb=12, has_gb=3) for number in range(2)), guest(2, 1, 10))
    cluster = Cluster(lab_record(*vms))
    choices = MigrationChoices(kind, (0, 1), NODE2, queue=True)
    assert [not move.is_blocked for move in plan(choices, cluster, {})] == fits
    assert list(suits(choices, cluster, NODE2)) == fits


def test_vms_that_a_rule_keeps_together_are_one_job(stepped_lab):
    record = lab_record(guest(0), guest(1), profile=PROFILES["2022"])
    lab = stepped_lab(_with_rule(record, AffinityKind.SAME_NODE, (0, 1)))
    job = _drafted(lab, MigrationChoices(LIVE, (0, 1), NODE2, queue=True))
    job.watch()
    lab.answer_forecasts()
    assert (len(job.draft.requests), set(job.expected_tasks), job.verb) == (1, {0, 1}, "&Migrate")
    job.unwatch()
    lab.finish(lab.send(job, job.draft))
    assert [vm.owner for vm in lab.cluster.vms.values()] == [NODE2, NODE2]
    assert answer_of(job).sentence == "2 of 2 VMs moved"


@pytest.mark.parametrize("state", [VmState.RUNNING, VmState.OFF])
def test_vms_on_one_lun_all_count_although_one_request_moves_them(stepped_lab, state):
    neighbor = busy_guest(1, lun=OWN)
    if state is VmState.OFF:
        neighbor = replace(neighbor, state=state, assigned_bytes=0)
    lab = stepped_lab(storage_record(busy_guest(lun=OWN), neighbor))
    job = _drafted(lab, MigrationChoices(TaskKind.QUICK_MIGRATION, (1, 0), NODE2))
    assert job.moving_count == _count_moved(lab, job) == job.moved_count == 2


def test_request_that_the_forecast_refuses_is_left_out_until_the_choices_change(stepped_lab):
    lab = stepped_lab(lab_record(guest(0), guest(1)))
    choices = MigrationChoices(LIVE, (0, 1), NODE2, queue=True)
    planner = MigrationPlanner(lab.bridge, lab.bridge)
    planner.plan_anew(choices)
    first, second = planner.draft.requests
    planner.leave_out(second, (Problem("memory", "It doesn't fit."),), choices)
    assert (planner.draft.requests, planner.draft.is_blocked(1)) == ((first,), True)
    planner.plan_anew(choices)
    assert planner.draft.requests == (first, second)


def test_forecast_names_the_request_that_it_refuses(stepped_lab):
    lab = stepped_lab(lab_record(guest(0), guest(1)))
    job = _drafted(lab, MigrationChoices(LIVE, (0, 1), NODE2, queue=True))
    refused = LiveMigrate(1, NODE1)
    job.set_draft(type(job.draft)(requests=(job.draft.requests[0], refused)))
    job.watch()
    lab.answer_forecasts()
    assert job.forecast.preview.refused_request == refused
