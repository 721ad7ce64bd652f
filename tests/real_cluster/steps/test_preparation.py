"""A confirmation compares with the settings that its VMs have now, or says that it can't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.results.rating import Rating
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.difference.vm_values import ChangeSubject
from hvgui.real_cluster.steps.kinds.row_texts import loss_by_apply
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.lifecycle import PauseVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import processors_of
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm, TakeSnapshot
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

RECORD = small_record()
VM = 0
STOPPED_VM = next(vm.id for vm in RECORD.vms if not vm.is_running)


@pytest.fixture
def carried(tmp_path):
    cluster = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(SimulatedCluster(RECORD)))
    cluster.gate.allow(cluster.session.name, may_lose=True)
    yield cluster
    cluster.session.close()


def delay_settings(carried, monkeypatch):
    monkeypatch.setattr(carried.source, "read_fully", lambda **_: None)


def test_revert_has_a_row_for_what_somebody_has_changed_since_the_last_reading(carried):
    carried.simulated.apply(TakeSnapshot(VM, "Base"))
    carried.read(3, seconds=60)
    assert carried.simulated.apply(SetAdapter(VM, switch="")).accepted
    carried.read()
    proposal = carried.prepare(RevertVm(VM))
    assert [change.now for change in proposal.changes if change.subject is ChangeSubject.NETWORK] == ["Not connected"]
    assert proposal.news == ()


def test_a_change_warns_if_it_takes_back_what_the_new_reading_has_found(carried):
    old = processors_of(carried.cluster.vms[VM])
    assert carried.simulated.apply(replace(old, scheduling=Scheduling(weight=300))).accepted
    proposal = carried.prepare(replace(old, scheduling=Scheduling(limit_percent=50)))
    assert [remark.rating for remark in proposal.news] == [Rating.WARNING]


@pytest.mark.parametrize(("step", "rating"), [(TurnOffVm(VM), Rating.WARNING), (PauseVm(VM), Rating.IN_PROGRESS)])
def test_going_on_without_the_settings_is_a_warning_if_something_can_be_lost(carried, monkeypatch, step, rating):
    delay_settings(carried, monkeypatch)
    answer = carried.gate.prepare(step)
    carried.read(3)
    assert RECORD.vms[VM].name in carried.gate.describe_wait(answer)
    carried.gate.go_on(answer)
    carried.session.work()
    assert [remark.rating for remark in answer.result(0).news] == [rating]
    carried.send(answer.result(0))
    assert carried.applied == [step]


@pytest.mark.thorough
def test_a_reading_that_misses_the_vm_counts_as_none(carried):
    answer = carried.gate.prepare(TurnOffVm(VM))
    carried.session.work()
    carried.simulated.silence("HV01")
    carried.simulated.advance(1)
    carried.source.deliver(carried.simulated.full_reading())
    carried.simulated.answer_again("HV01")
    carried.source.deliver(carried.simulated.light_reading())
    carried.session.work()
    assert [remark.rating for remark in answer.result(0).news] == [Rating.WARNING]


@pytest.mark.parametrize("step", [StartVm(STOPPED_VM), LiveMigrate(VM, 1)])
def test_starts_and_migrations_do_not_wait(carried, monkeypatch, step):
    delay_settings(carried, monkeypatch)
    assert carried.prepare(step).news == ()


def test_a_canceled_preparation_waits_no_longer(carried, monkeypatch):
    delay_settings(carried, monkeypatch)
    answer = carried.gate.prepare(PauseVm(VM))
    carried.read()
    answer.cancel()
    carried.read()
    assert carried.gate.describe_wait(answer) == ""


def test_applying_a_later_checkpoint_does_not_date_the_loss_at_an_earlier_one():
    simulated = SimulatedCluster(RECORD)
    cluster = simulated.world.cluster
    for request in (TakeSnapshot(STOPPED_VM, "Old"), TakeSnapshot(STOPPED_VM, "New"), ApplySnapshot(STOPPED_VM, 1)):
        assert simulated.apply(request).accepted
        simulated.advance(60)
    back, forward = (loss_by_apply(ApplySnapshot(STOPPED_VM, n), cluster, cluster.vms[STOPPED_VM]) for n in (1, 2))
    assert ("'Old'" in back, "'Old'" in forward) == (True, False)
