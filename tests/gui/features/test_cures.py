"""A cure that is offered works for the whole selection. The engine is the judge."""

import dataclasses
from random import Random

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QCoreApplication

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.copy_plan import CopyChoices
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.gui.features.migration.migrate.planner import MigrationPlanner
from hvgui.gui.features.migration.migrate.refused_plan import refusal_of
from hvgui.gui.features.vms.import_vm import job as import_job
from hvgui.gui.jobs.refusals.cure_search import CureSearch
from hvgui.gui.jobs.refusals.refusal import first_refused
from hvgui.gui.jobs.refusals.remedies import cures_of
from hvgui.lab.drafts.cure_trial import CureTrial
from hvgui.lab.drafts.memory import check_changes, draft_of
from hvgui.lab.drafts.memory_edits import MemoryEdits
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.placing.migrations import MigrationChoices
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.engine.engine_world import NODE1, NODE2, guest, lab_record
from tests.harness.engine.storage_labs import busy_guest, storage_record

SEEDS = [*range(8), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(8, 60))]


def _tight_record(dice):
    """Three nodes of 30 GB for VMs, of which 14 to 28 GB are taken."""
    vms = []
    for node in range(3):
        left_gb = dice.choice((14, 22, 28))
        while left_gb:
            size_gb = min(left_gb, dice.choice((2, 4, 8)))
            left_gb -= size_gb
            vms.append(guest(len(vms), node, size_gb))
    return lab_record(*vms, nodes=3, profile=PROFILES["2022"])


def _memory_draft(cluster, vms, edits):
    return draft_of(list(check_changes(cluster, vms, edits)), edits)


def _carry_out(lab, requests):
    for request in requests:
        lab.ask(request)
        lab.run_until(lambda: not lab.cluster.tasks)


def _missing_bytes_by_vm(draft):
    lacks = ((check.request.vm, problem) for check in draft.checks for problem in check.problems)
    return {vm: lack.missing_bytes for vm, lack in lacks if isinstance(lack, LackOfMemory)}


@pytest.mark.parametrize("seed", SEEDS)
def test_cure_of_a_memory_change_fits_all_vms_or_leaves_less_to_do(stepped_lab, seed):
    dice = Random(seed)
    record = _tight_record(dice)
    cluster = Cluster(record)
    vms = dice.sample([vm.id for vm in record.vms], 3)
    drafts = (_memory_draft(cluster, vms, MemoryEdits({"startup_bytes": size * GIB})) for size in (10, 14, 20, 30))
    draft = next(draft for draft in drafts if draft.obstacle)
    for cure in cures_of(cluster, first_refused(draft), draft):
        lab = stepped_lab(record)
        _carry_out(lab, cure.steps)
        if cure.instead is not None:
            edits = draft.edits.with_remedy_for_all(cluster, cure.instead)
            cured = _memory_draft(lab.cluster, vms, edits)
            assert not cured.obstacle, cure.label
            _carry_out(lab, cured.requests)
            continue
        before = _missing_bytes_by_vm(draft)
        after = _missing_bytes_by_vm(_memory_draft(lab.cluster, vms, draft.edits))
        assert set(after) <= set(before), cure.label
        assert (len(after), sum(after.values())) < (len(before), sum(before.values())), cure.label


@pytest.mark.parametrize(
    ("vms", "labels"),
    [((0,), ["Migrate VM00 to NODE2 first...", "Use 8 GB"]), ((0, 1), ["Use 8 GB"])],
)
def test_node_that_the_selection_fills_itself_is_no_cure(vms, labels):
    """NODE1 has 4 GB free, and NODE2 has 14 GB."""
    guests = (guest(0, 0, 4), guest(1, 1, 4), guest(2, 0, 22), guest(3, 1, 12))
    cluster = Cluster(lab_record(*guests, profile=PROFILES["2022"]))
    draft = _memory_draft(cluster, vms, MemoryEdits({"startup_bytes": 12 * GIB}))
    assert [cure.label for cure in cures_of(cluster, first_refused(draft), draft)] == labels


def test_smaller_size_fits_the_vm_with_the_least_room():
    """NODE1 has 6 GB free, and NODE2 has 2 GB."""
    guests = (guest(0, 0, 4), guest(1, 1, 4), guest(2, 0, 20), guest(3, 1, 24))
    cluster = Cluster(lab_record(*guests, profile=PROFILES["2022"]))
    draft = _memory_draft(cluster, (0, 1), MemoryEdits({"startup_bytes": 12 * GIB}))
    assert [cure.label for cure in cures_of(cluster, first_refused(draft), draft)] == ["Use 6 GB"]


@pytest.mark.parametrize(("other_gb", "labels"), [(4, ["Use 7 GB"]), (7, ["Use 7 GB"]), (8, [])])
def test_smaller_size_for_all_shrinks_no_vm(other_gb, labels):
    """VM00 has 4 GB, and 3 GB are free on its node. The other node is full, but for 3 GB."""
    guests = (guest(0, 0, 4), guest(1, 1, other_gb), guest(2, 0, 23), guest(3, 1, 27 - other_gb))
    cluster = Cluster(lab_record(*guests, profile=PROFILES["2022"]))
    draft = _memory_draft(cluster, (0, 1), MemoryEdits({"startup_bytes": 16 * GIB}))
    assert [cure.label for cure in cures_of(cluster, first_refused(draft), draft)] == labels


@pytest.mark.parametrize(("cured_item", "is_better"), [(None, False), (0, True)])
def test_cure_that_leaves_another_vm_short_is_none(cured_item, is_better):
    """The guests use 2.4 GB and 4.8 GB. Both are to get 16 GB, for which only the node of VM01 has room."""
    cluster = Cluster(lab_record(guest(0, 0, 4), guest(1, 1, 8), guest(2, 0, 26), profile=PROFILES["2022"]))
    draft = _memory_draft(cluster, (0, 1), MemoryEdits({"startup_bytes": 16 * GIB}))
    fix = Fix("Use 4 GB", instead=SetMemory(0, cluster.vms[0].memory.settings))
    trial = CureTrial(cluster, dataclasses.replace(draft, cured_item=cured_item), "memory")
    assert trial.is_cured_by(fix) is is_better


@pytest.mark.parametrize(("taken_gb", "is_offered"), [(10, True), (20, False)])
def test_other_target_has_room_for_all_migrations(stepped_lab, taken_gb, is_offered):
    """Two VMs of 8 GB are to go to NODE2, which has room for one."""
    guests = (guest(0, 0, 8), guest(1, 0, 8), guest(2, 1, 20), guest(3, 2, taken_gb))
    lab = stepped_lab(lab_record(*guests, nodes=3))
    choices = MigrationChoices(TaskKind.LIVE_MIGRATION, (0, 1), NODE2, queue=True)
    planner = MigrationPlanner(lab.bridge, lab.bridge)
    planner.plan_anew(choices)
    refused = refusal_of(lab.cluster, choices, planner.draft.plans[1])
    labels = [cure.label for cure in cures_of(lab.cluster, refused, planner.draft)]
    assert ("Use NODE3" in labels) is is_offered


def _import_draft(cluster, choices):
    planning = CopyPlanning(choices, cluster, Guids())
    list(planning.steps())
    return import_job.draft_of(planning.plan)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("node", "count", "label"),
    [(None, 8, "Make 6 copies"), (NODE1, 4, "Use the best node for each"), (NODE1, 8, "Make 2 copies")],
)
def test_copies_that_will_not_start_offer_a_choice_with_which_all_do(stepped_lab, node, count, label):
    """Each of the three nodes has room for two copies."""
    original = replace(busy_guest(0), state=VmState.OFF, assigned_bytes=0, memory=GuestMemory(MemorySettings(12 * GIB)))
    lab = stepped_lab(storage_record(original))
    names = tuple(f"COPY{number}" for number in range(count))
    job = import_job.ImportJob(lab.bridge)
    job.set_draft(
        _import_draft(lab.cluster, CopyChoices((original,), names, generalised=True, then_start=True, node=node))
    )
    job.watch()
    lab.answer_forecasts()
    search = CureSearch(job, job)

    search.search(job.draft, job.harm(), "will-not-start")
    for _ in range(count):
        QCoreApplication.processEvents()
        lab.answer_forecasts()

    assert search.best.label == label
