"""The warning before hvgui's own copy joins a network."""

import contextlib
from concurrent.futures import Future
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import Change, JobOutcome, SeenChange
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepGoal
from hvgui.real_cluster.steps.confirmation.own_copies import warn_of_own_copies
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.row_cases import vm_with

STARTED = JobOutcome(1, TaskKind.START, "copy", "", "Node1", "", 0, TaskState.SUCCEEDED)


@pytest.mark.parametrize(
    ("event", "warns"),
    [
        (SeenChange(1, Change.VM_STARTED, "copy"), False),
        (SeenChange(1, Change.VM_STARTED, "original"), True),
        (STARTED, False),
        (replace(STARTED, vm="original"), True),
        (replace(STARTED, state=TaskState.FAILED), True),
        (replace(STARTED, kind=TaskKind.SNAPSHOT), True),
    ],
)
def test_only_a_successful_start_of_the_copy_itself_ends_the_warning(event, warns):
    copy = replace(small_vm(state=VmState.OFF), guid="COPY", adapters=(NetworkAdapter("First", "", 0),))
    goal = StepGoal(RealStepKind.COPY, "Node1", name=copy.name, original="original")
    copying = ExecutedStep(SentStep(0, "id", "", "", goal, ""))
    start = SimpleNamespace(rehearsed_vm=copy, changes=(), goal=StepGoal(RealStepKind.START, "Node1", "copy"))
    events = Future()
    events.set_result([event])
    past = SimpleNamespace(ask=lambda _: events)

    warnings = warn_of_own_copies(SimpleNamespace(every_step=[start]), Cluster(small_record((copy,))), [copying], past)

    assert any(warnings) is warns


@pytest.mark.slow
def test_copy_warns_in_a_network_until_it_has_run_even_under_another_name(tmp_path, monkeypatch):
    carried = CarriedCluster(tmp_path / "cluster.hvrec")

    def carry_out(request):
        carried.send(carried.prepare(request))
        carried.read(seconds=600)
        assert not carried.settle().is_open

    def warns(*requests):
        return any("wasn't generalized" in remark for remark in carried.prepare(requests).step.remarks)

    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        carry_out(CloneVm(1, "COPY", "11111111-2222-3333-4444-555555555555"))
        copy = next(vm for vm in carried.cluster.vms.values() if vm.name == "COPY")
        connect = SetAdapter(copy.id, switch="Client")
        assert not warns(StartVm(copy.id))
        assert not warns(SetAdapter(1, vlan=5))
        assert warns(RenameVm(copy.id, "OTHER"), connect)
        carry_out(RenameVm(copy.id, "OTHER"))
        assert warns(connect)
        carry_out(connect)
        assert warns(StartVm(copy.id))

        real_copy = vm_with(copy.guid, carried.simulated.world.cluster)
        for by_a_colleague in (StartVm(real_copy.id), TurnOffVm(real_copy.id)):
            assert carried.simulated.apply(by_a_colleague).accepted
            carried.read(4, seconds=20)
        assert not warns(StartVm(copy.id))

        def fail(*_):
            raise RecordingError("It's damaged.")

        monkeypatch.setattr(carried.session.past.recorded.recording, "happenings", fail)
        assert warns(StartVm(copy.id))
