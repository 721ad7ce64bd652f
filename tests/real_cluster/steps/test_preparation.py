"""A confirmation compares with the settings that its VMs have now, or says that it can't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.results.rating import Rating
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.stale_requests import why_stale
from hvgui.real_cluster.steps.kinds.row_texts import loss_by_apply
from hvgui.requests.difference.vm_values import ChangeSubject
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.lifecycle import PauseVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, processors_of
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


@pytest.mark.slow
def test_revert_has_a_row_for_what_somebody_has_changed_since_the_last_reading(carried):
    carried.simulated.apply(TakeSnapshot(VM, "Base"))
    carried.read(3, seconds=60)
    assert carried.simulated.apply(SetAdapter(VM, switch="")).accepted
    carried.read()
    proposal = carried.prepare(RevertVm(VM))
    assert [change.now for change in proposal.changes if change.subject is ChangeSubject.NETWORK] == ["Not connected"]
    assert proposal.news == ()


@pytest.mark.slow
def test_a_change_warns_if_it_takes_back_what_the_new_reading_has_found(carried):
    old = processors_of(carried.cluster.vms[VM])
    assert carried.simulated.apply(replace(old, scheduling=Scheduling(weight=300))).accepted
    proposal = carried.prepare(replace(old, scheduling=Scheduling(limit_percent=50)))
    assert [remark.rating for remark in proposal.news] == [Rating.WARNING]


@pytest.mark.slow
@pytest.mark.parametrize("is_handed_over", [False, True])
def test_the_warning_of_a_change_that_is_taken_back_stays_after_check_again(carried, is_handed_over):
    seen = carried.cluster.vms[VM]
    settings = seen.memory.settings
    request = SetMemory(VM, replace(settings, weight=9_000))
    assert carried.simulated.apply(SetMemory(VM, replace(settings, buffer_percent=35))).accepted
    if is_handed_over:
        carried.source.read_fully()
        carried.read()
    for _ in range(2):
        answer = carried.gate.prepare(request, seen_vms={VM: seen} if is_handed_over else None)
        carried.session.work()
        carried.read(seconds=1)
        assert [remark.rating for remark in answer.result(0).news] == [Rating.WARNING]
    # A dialog that is opened now has the colleague's value.
    assert carried.prepare(SetMemory(VM, replace(carried.cluster.vms[VM].memory.settings, weight=9_000))).news == ()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changed", "removed", "is_refused"), [(0, 0, True), (1, 0, True), (1, 1, True), (0, 1, False)]
)
def test_a_request_is_refused_if_its_adapter_has_gone_or_moved(carried, changed, removed, is_refused):
    for name in ("Backup", "Spare"):
        assert carried.simulated.apply(AddAdapter(STOPPED_VM, "Client", name=name)).accepted
    carried.source.read_fully()
    carried.read()
    request = SetAdapter(STOPPED_VM, changed, vlan=30)
    assert carried.simulated.apply(RemoveAdapter(STOPPED_VM, removed)).accepted
    if not is_refused:
        assert carried.prepare(request).news == ()
        return
    for _ in range(2):
        with pytest.raises(LabError, match="removed or moved meanwhile"):
            carried.prepare(request)


@pytest.mark.parametrize(("path", "is_refused"), [("C:\\VMs\\A.VHDX", False), ("C:\\VMs\\b.vhdx", True), ("", False)])
def test_an_expansion_is_refused_if_another_disk_has_taken_the_place(path, is_refused):
    def with_disk(disk_path):
        return replace(RECORD.vms[VM], disks=(replace(RECORD.vms[VM].disks[0], path=disk_path),))

    request = ExpandDisk(VM, RECORD.vms[VM].disks[0].slot, 2**41)
    now = replace(RECORD, vms=(with_disk("C:\\VMs\\a.vhdx"),))
    assert bool(why_stale([request], {VM: with_disk(path)}, now)) is is_refused


@pytest.mark.slow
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


@pytest.mark.slow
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


@pytest.mark.slow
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
