"""Every step on the VM in which hvgui runs is refused, warned of, or harmless."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.recording.step_records import INTERRUPTING_KINDS
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation import own_vm
from hvgui.real_cluster.steps.confirmation.own_vm import own_vm_problems, warn_of_own_vm
from hvgui.real_cluster.steps.kinds.vm_rows import ROWS
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm, TakeSnapshot
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

RECORD = small_record()
OWN, OTHER = 0, 3
CUTTING_OFF = (
    *(request_type(OWN) for request_type in (ShutDownVm, SaveVm, PauseVm, TurnOffVm, ResetVm)),
    ShutDownVm(OWN, force=True),
    SetAdapter(OWN, switch=""),
    SetAdapter(OWN, vlan=77),
)
ENDING_HALFWAY = (RevertVm(OWN), ApplySnapshot(OWN, 1), SetAdapter(OWN, switch="Other", vlan=77))
HARMLESS = (TakeSnapshot(OWN, "New"), RenameVm(OWN, "New"), LiveMigrate(OWN, 1), SetAdapter(OWN), ShutDownVm(OTHER))


@pytest.fixture(autouse=True)
def _in_own_vm(monkeypatch):
    monkeypatch.setattr(own_vm, "read_own_vm_id", RECORD.vms[OWN].guid.lower)


def judge(*requests):
    cluster = Cluster(RECORD)
    if any(own_vm_problems(requests, cluster)):
        return "refused"
    return "warned" if any(warn_of_own_vm(requests, (), cluster)) else "harmless"


def test_each_step_is_refused_warned_of_or_harmless():
    assert set(map(judge, ENDING_HALFWAY)) == {"refused"}
    assert set(map(judge, CUTTING_OFF)) == {"warned"}
    assert set(map(judge, HARMLESS)) == {"harmless"}


def test_no_step_may_follow_one_that_cuts_hvgui_off():
    assert {judge(request, StartVm(OTHER)) for request in CUTTING_OFF} == {"refused"}
    assert {judge(ShutDownVm(OTHER), request) for request in CUTTING_OFF} == {"warned"}


def test_every_row_with_a_command_that_stops_a_vm_counts_as_interrupting():
    stopping_commands = {"Stop-VM", "Save-VM", "Suspend-VM", "Restart-VM"}
    assert {row.code for row in ROWS if stopping_commands.intersection(row.commands.split())} == set(INTERRUPTING_KINDS)


def test_a_drain_that_saves_the_vm_is_warned_of():
    assert [any(warn_of_own_vm((), (vm,), Cluster(RECORD))) for vm in (OWN, OTHER)] == [True, False]


def test_a_vm_without_an_id_is_not_taken_for_the_own_one_on_a_physical_computer(monkeypatch):
    monkeypatch.setattr(own_vm, "read_own_vm_id", str)
    cluster = Cluster(replace(RECORD, vms=(replace(RECORD.vms[OWN], guid=""),)))
    assert not any(own_vm_problems([RevertVm(OWN)], cluster))


@pytest.mark.slow
def test_the_gate_refuses_and_warns(tmp_path):
    simulated = SimulatedCluster(RECORD)
    simulated.apply(TakeSnapshot(OWN, "Base"))
    simulated.advance(120)
    carried = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(simulated))
    try:
        carried.gate.allow(carried.session.name, may_lose=True)
        with pytest.raises(LabError, match="hvgui runs in"):
            carried.prepare(RevertVm(OWN))
        assert carried.prepare(PauseVm(OWN)).step.remarks[0].startswith("hvgui runs in")
    finally:
        carried.session.close()
