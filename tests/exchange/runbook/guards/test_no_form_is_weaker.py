"""A copy checks what a runbook's preflight does, and a continued runbook what its first run did."""

import contextlib

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.recording.step_records import ScriptEnd
from hvgui.exchange.runbook.guards.drift_guards import drift_guards
from hvgui.exchange.runbook.script import runbook_script
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.real_cluster.steps.step_process import ScriptResult, script_result
from hvgui.requests.network.adapters import RemoveAdapter, SetAdapter
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.runbooks.patch_nights import night_record

# The mock's clock shows Monday, 4 January 2027, 13:46.
SCHEDULE = "$Real.updater.role = @{{ StartDate = [datetime] '2020-01-01 {}'; DaysOfWeek = 'Monday' }}"
TROUBLES = {
    "fault of the pool": ("$Real.pool.faults = @{ Reason = 'A cable is loose.' }", "A cable is loose."),
    "run is due": (SCHEDULE.format("13:48"), "may start at 2027-01-04 13:48"),
    "run is hours away": (SCHEDULE.format("22:00"), ""),
    "failed run has details": ("$Real.quirks.failedUpdateRun = $true", ""),
}


@contextlib.contextmanager
def following(tmp_path, record, *earlier_requests, sender=None):
    simulated = SimulatedCluster(record)
    for request in earlier_requests:
        assert simulated.apply(request).accepted
        simulated.advance(300)
    followed = CarriedCluster(tmp_path / "forms.hvrec", SteppedSource(simulated), sender)
    with contextlib.closing(followed.session):
        followed.gate.allow(followed.session.name)
        yield followed


@pytest.mark.slow
@pytest.mark.parametrize(("trouble", "said"), TROUBLES.values(), ids=TROUBLES)
def test_copied_drain_stops_where_the_real_step_reports(real: MockCluster, tmp_path, trouble: str, said: str) -> None:
    with following(tmp_path, night_record("2022", 3)) as followed:
        proposal = followed.prepare(DrainNode(0))
        cluster = followed.simulated.world.cluster
    real.begin(state_of(cluster), proposal.pasted, cluster.profile.name)
    real.do(trouble)
    (pasted,) = real.paste(proposal.pasted)
    assert pasted.commands == ([] if said else ["Suspend-ClusterNode"]), pasted.errors
    assert said in " ".join(pasted.errors)

    real.begin(state_of(cluster), proposal.script, cluster.profile.name)
    real.do(trouble)
    result = script_result(real.run(as_file=True, SendBy=2**60).said + "\n", 0)
    assert (result.end, said in result.output) == (ScriptEnd.FINISHED, True)


class WarningSender:
    """A script that drains its node in the simulation, after a warning."""

    def send(self, proposal, _record, on_result) -> None:
        self.simulated.apply(proposal.request)
        on_result(ScriptResult(ScriptEnd.FINISHED, output="Waiting: a move.\n Warning: A cable is loose."))

    def find(self, _step_id, _on_result) -> None:
        """No earlier script is left."""

    def close(self) -> None:
        """Nothing runs."""


def test_result_of_a_step_has_the_warnings_of_its_script(tmp_path) -> None:
    sender = WarningSender()
    with following(tmp_path, small_record(), sender=sender) as followed:
        sender.simulated = followed.simulated
        followed.send(followed.prepare(DrainNode(0)))
        assert followed.settle().result == "A poll has confirmed it. Warning: A cable is loose."


CHECKPOINTS = (TakeSnapshot(0, "Old"), TakeSnapshot(0, "Newer"))


def test_repeated_step_only_skips_what_it_can_have_changed(tmp_path) -> None:
    with following(tmp_path, small_record(), *CHECKPOINTS) as followed:
        cluster = followed.cluster
    vm = next(vm for vm in cluster.vms.values() if vm.snapshots)
    old, newer = (checkpoint.id for checkpoint in vm.snapshots)

    def still_compared(request) -> list[str]:
        guards = (guard for guard in drift_guards(request, cluster) if guard.compared)
        return [" ".join(guard.compared.split()[1:3]) for guard in guards if "$isRepeated" not in guard.line]

    assert still_compared(RevertVm(vm.id)) == ["number of", "list of", "checkpoint that"]
    assert still_compared(ApplySnapshot(vm.id, old)) == ["number of", "list of"]
    assert still_compared(DeleteSnapshot(vm.id, old)) == ["checkpoint that"]
    assert still_compared(DeleteSnapshot(vm.id, newer)) == []
    assert still_compared(SetAdapter(vm.id, vlan=7)) == ["switch of", "VLAN mode"]
    assert still_compared(SetAdapter(vm.id, switch="")) == ["VLAN mode", "VLAN of"]
    assert still_compared(RemoveAdapter(vm.id)) == ["switch of"]


@pytest.mark.slow
@pytest.mark.parametrize("colleague_takes_one", [False, True])
def test_continued_runbook_deletes_no_new_checkpoint(real: MockCluster, tmp_path, *, colleague_takes_one: bool) -> None:
    with following(tmp_path, small_record(), *CHECKPOINTS) as followed:
        record = followed.session.follower.last.record
        truth = followed.simulated.as_script_finds_it()
    vm = next(vm for vm in Cluster(record).vms.values() if vm.snapshots)
    world = world_of_moment(record, 0)
    logged = [LoggedRequest(1, world.now_ns, DeleteSnapshot(vm.id, vm.snapshots[0].id, subtree=True))]
    script = runbook_script(replay_as_runbook(world, logged, world.now_ns + nanoseconds(7200)))
    real.begin(state_of(truth), script, truth.profile.name, fails="Remove-VMSnapshot")
    assert "continue with -From 1" in real.run().said
    real.do("$Real.quirks.fails = ''")
    if colleague_takes_one:
        real.do("$vm = $Real.vms[0]; $b = @{ SnapshotName = 'Tonight' }; & $Commands['Checkpoint-VM']")
    run = real.run(From=1)
    assert ("Remove-VMSnapshot" in run.commands) is not colleague_takes_one, run.said
    assert ("not by this step" in run.said) is colleague_takes_one
