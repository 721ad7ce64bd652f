"""The real copy of a VM: what it leaves, when it isn't sent, and that it removes nothing but its own export."""

import contextlib

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import StepCause
from hvgui.exchange.runbook.guards.space_guards import LEAVES_TOO_LITTLE
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.real_cluster.steps.confirmation.allowed import objections, objections_to_step
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.readings.evidence import StepEvidence
from hvgui.real_cluster.steps.step_process import ScriptEnd, script_result
from hvgui.requests.checks.vms.import_checks import peak_bytes
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms import import_and_clone
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop, host_record
from tests.harness.powershell.changing_host import ChangingHost
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.real_cluster.carried_cluster import COPY_NAME, CarriedCluster, twin_record
from tests.harness.real_cluster.stepped_source import SteppedSource

_NEW_ID = "11111111-2222-3333-4444-555555555555"
_COPY = CloneVm(1, COPY_NAME, _NEW_ID, to=1)


@contextlib.contextmanager
def _allowed(tmp_path, record):
    """Follow a simulation with changes allowed, but not those that lose something."""
    carried = CarriedCluster(tmp_path / "copy.hvrec", SteppedSource(SimulatedCluster(record)))
    with contextlib.closing(carried.session):
        assert carried.gate.allow(carried.session.name)
        yield carried


@pytest.fixture
def carried(tmp_path):
    with _allowed(tmp_path, twin_record()) as allowed:
        yield allowed


def _host_whose_vms_always_start():
    inventory = desktop()
    for vm in inventory["vms"]:
        vm["AutomaticStartAction"] = "Start"
    return inventory


def _copy_on_host(cluster):
    return CloneVm(next(vm.id for vm in cluster.vms.values() if vm.name == "WEB1"), "COPY1", _NEW_ID)


@pytest.mark.slow
@pytest.mark.parametrize("is_host", [False, True])
def test_copy_is_off_and_disconnected_and_the_original_is_unchanged(tmp_path, is_host):
    record = host_record(_host_whose_vms_always_start()) if is_host else twin_record()
    with _allowed(tmp_path, record) as carried:
        request = _copy_on_host(carried.cluster) if is_host else _COPY
        original = carried.cluster.vms[request.vm]
        proposal = carried.prepare(request)
        assert "temporary checkpoint" in proposal.change
        carried.send(proposal)
        assert carried.settle().end.cause is StepCause.CONFIRMED
        vms = {vm.guid: vm for vm in carried.simulated.world.cluster.vms.values()}
    copy = vms[_NEW_ID]
    assert (copy.state, copy.automatic.start) == (VmState.OFF, StartAction.NOTHING)
    assert [(adapter.network, adapter.switch) for adapter in copy.adapters] == [(None, None)]
    assert (vms[original.guid].state, vms[original.guid].automatic) == (VmState.RUNNING, original.automatic)


@pytest.mark.slow
def test_gate_knows_the_commands_for_every_vm_of_the_practice_cluster():
    cluster = Cluster(practice_record())
    requests = [replace(_COPY, vm=vm, to=None, volume=0, start_action=StartAction.NOTHING) for vm in cluster.vms]
    offered = [request for request in requests if not objections(request, cluster)]
    assert len(offered) > 0.9 * len(requests)
    refused = [request for request in offered if objections_to_step(step_of(request, cluster), request, cluster)]
    assert [request.title(cluster) for request in refused] == []


@pytest.mark.slow
def test_vm_that_is_off_gets_no_checkpoint(carried):
    off = next(vm for vm in carried.cluster.vms.values() if vm.state is VmState.OFF)
    assert "checkpoint" not in carried.prepare(replace(_COPY, vm=off.id)).change


@pytest.mark.parametrize(
    "choice",
    [{"then_start": True}, {"connect_anyway": True}, {"generalised": True}, {"start_action": StartAction.ALWAYS}],
    ids=lambda choice: next(iter(choice)),
)
def test_copy_that_would_go_into_service_stays_a_runbook(choice):
    problems = objections(replace(_COPY, **choice), Cluster(twin_record()))
    assert [problem.code for problem in problems] == ["runbook-only"]


def _with_room(record, spare_bytes):
    """Return a cluster whose volume has a tenth free beside the export and the copy, and `spare_bytes` more."""
    cluster = Cluster(record)
    incoming = _COPY.incoming(cluster)
    volume = cluster.volumes[incoming.vm.disks[0].volume]
    free_bytes = volume.size_bytes // 10 + peak_bytes(incoming) + spare_bytes
    cluster.put(replace(volume, used_bytes=volume.size_bytes - free_bytes))
    return cluster


@pytest.mark.parametrize(("spare_bytes", "codes"), [(GIB, []), (-GIB, [LEAVES_TOO_LITTLE])])
def test_a_tenth_of_a_shared_volume_must_remain_beside_export_and_copy(spare_bytes, codes):
    assert [problem.code for problem in objections(_COPY, _with_room(twin_record(), spare_bytes))] == codes


@pytest.mark.slow
def test_steps_on_the_original_and_on_the_same_name_wait_for_the_copy(carried):
    carried.send(carried.prepare(_COPY))
    carried.read(seconds=1)
    for request in (
        LiveMigrate(1, 1),
        TakeSnapshot(1, "Meanwhile"),
        replace(_COPY, name="Other", guid="2" + _NEW_ID[1:]),
    ):
        with pytest.raises(LabError, match="earlier step"):
            carried.prepare(request)
    assert carried.prepare(TakeSnapshot(2, "Another VM")) is not None


@pytest.mark.slow
@pytest.mark.parametrize("flaw", ["starts with its host", "is connected", "is running"])
def test_unfinished_copy_is_not_the_result(tmp_path, flaw):
    with _allowed(tmp_path, host_record(_host_whose_vms_always_start())) as carried:
        request = _copy_on_host(carried.cluster)
        proposal = carried.prepare(request)
        changes = {
            "starts with its host": {"start_action": None},
            "is connected": {"connect_anyway": True},
            "is running": {"then_start": True},
        }
        assert carried.simulated.apply(replace(proposal.request, **changes[flaw])).accepted
        carried.read(seconds=3_000)
        carried.source.read_fully()
        carried.read(2)
        follower = carried.session.follower
        evidence = kind_of(proposal.goal).evidence(proposal.goal, follower.last.reading, follower.configuration)
    assert evidence is StepEvidence.PARTLY_REACHED


# What the gate lets it remove


def _in_line(word, old, new):
    def change(text):
        return "\n".join(line.replace(old, new) if word in line else line for line in text.split("\n"))

    return change


_HARMFUL_SCRIPTS = {
    "removes the copy's folder": _in_line("finally", " export 11111111", ""),
    "removes the folder on another node": _in_line("finally", "'HV02'", "'HV01'"),
    "removes the parent": _in_line(
        "finally", "Remove-Item -LiteralPath $args[0]", "Remove-Item -LiteralPath $args[0]\\.."
    ),
    "doesn't check that the folder is new": lambda text: "\n".join(
        line for line in text.split("\n") if not ("The folder" in line and "already exists" in line)
    ),
    "exports elsewhere": _in_line("Export-VM", " export 11111111", " other"),
    "deletes the original's checkpoints": _in_line("Remove-VMSnapshot", "-VM $new", "-VM $vm"),
    "deletes the original's memory": _in_line("Remove-VMSavedState", "$new.Id", "$vm.Id"),
    "takes the original for the copy": _in_line("$planned = ", "$report.VM", "$vm"),
    "keeps the original's ID": _in_line("Compare-VM", " -GenerateNewId", ""),
    "removes the original": _in_line("Remove-VM ", "-VM $planned", "-VM $vm"),
}


@pytest.mark.slow
@pytest.mark.parametrize("harm", _HARMFUL_SCRIPTS)
def test_gate_refuses_a_script_that_removes_what_it_has_not_created(carried, monkeypatch, harm):
    write = import_and_clone.import_script

    def write_harmful(cluster, incoming):
        text = write(cluster, incoming)
        assert _HARMFUL_SCRIPTS[harm](text) != text
        return _HARMFUL_SCRIPTS[harm](text)

    monkeypatch.setattr(import_and_clone, "import_script", write_harmful)
    with pytest.raises(LabError, match="commands that hvgui doesn't send"):
        carried.prepare(_COPY)
    assert carried.applied == []


# In PowerShell


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("copy"))) as cluster:
        yield cluster


def _run(mocks, proposal, cluster, **quirks):
    """Return the result of a step's script, its changing commands, and the files that it has added and removed."""
    before = state_of(cluster)
    mocks.begin(before, proposal.script, cluster.profile.name, **quirks)
    ran = mocks.run(as_file=True, SendBy=2**60)
    after = mocks.state()
    assert not after["harm"]
    changed_files = before["files"]["shared"].keys() ^ after["files"]["shared"].keys()
    return script_result(ran.said + "\n", 1), ran.commands, changed_files


@needs_powershell
@pytest.mark.slow
@pytest.mark.parametrize("fails", ["", "Export-VM", "Import-VM", "Set-VM"])
def test_script_removes_its_export_and_nothing_else(carried, mocks, fails):
    assert carried.simulated.apply(TakeSnapshot(1, "Earlier")).accepted
    carried.read(seconds=120)
    carried.source.read_fully()
    carried.read(2)
    proposal = carried.prepare(_COPY)
    result, _, changed_files = _run(mocks, proposal, carried.simulated.world.cluster, fails=fails)
    assert result.end is (ScriptEnd.ERROR if fails else ScriptEnd.FINISHED), result.error
    (folder,) = proposal.goal.paths
    assert all(path.startswith(f"{folder}\\") for path in changed_files)
    assert bool(changed_files) is (fails in ("", "Set-VM"))
    original = next(vm for vm in mocks.state()["vms"] if vm["Id"].lower() == proposal.goal.original)
    assert (original["State"], len(original["checkpoints"])) == ("Running", 1)


@needs_powershell
@pytest.mark.slow
def test_script_sends_nothing_if_the_volume_has_filled_since_the_reading(carried, mocks):
    proposal = carried.prepare(_COPY)
    cluster = carried.simulated.world.cluster
    only_a_tenth_free = _with_room(cluster.record(), -peak_bytes(_COPY.incoming(cluster)))
    result, commands, _ = _run(mocks, proposal, only_a_tenth_free)
    assert (result.end, commands) == (ScriptEnd.REFUSED, [])
    assert "10 % of a shared volume must stay free" in result.error


@needs_powershell
@pytest.mark.slow
def test_script_copies_on_a_host_without_winrm(tmp_path):
    inventory = _host_whose_vms_always_start()
    with _allowed(tmp_path, host_record(inventory)) as carried:
        proposal = carried.prepare(_copy_on_host(carried.cluster))
    path = tmp_path / "step.ps1"
    waiting = "Wait-For $After $Minutes"
    assert waiting in proposal.script
    # These mocks have the real clock, so a check that fails would be repeated for minutes.
    path.write_text(proposal.script.replace(waiting, "& $After | Out-Null"), encoding="utf-8-sig")
    host = ChangingHost(tmp_path / "host", inventory)
    ended = host.run(f"& '{path}' -SendBy {2**60}")
    assert "hvgui-step finished" in ended.stdout, ended.stdout + ended.stderr
    actions = {vm["Name"]: vm["AutomaticStartAction"] for vm in host.state["vms"]}
    assert (actions["WEB1"], actions["COPY1"]) == ("Start", "Nothing")
    removals = [call for call in host.calls("Change") if call[0] == "Remove-Item"]
    assert removals == [("Remove-Item", f"{proposal.goal.paths[0]} export 11111111")]
    assert host.calls("WinRM") == []
