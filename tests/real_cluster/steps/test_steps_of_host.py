"""The six steps of a host without a cluster, on mocks that have neither WinRM nor the cluster module."""

import contextlib
import json

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.script import runbook_script
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.self_test.planned_steps import import_of
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop, host_record, server
from tests.harness.powershell.changing_host import ChangingHost
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = [needs_powershell, pytest.mark.slow]
_EXPORT = "D:\\Exports\\TEST1"
_CHANGES = [
    *("Set-VMMemory", "Start-VM", "Stop-VM", "Checkpoint-VM", "New-VHD", "Add-VMHardDiskDrive"),
    *("Compare-VM", "Rename-VM", "Disconnect-VMNetworkAdapter", "Import-VM"),
]


def _requests(cluster):
    first, second, *_ = cluster.vms.values()
    off = next(vm for vm in cluster.vms.values() if vm.name == "TEST1")
    return (
        SetMemory(off.id, replace(off.memory.settings, startup_bytes=2 * GIB)),
        StartVm(off.id),
        ShutDownVm(first.id),
        TakeSnapshot(second.id, "Before"),
        AddDisks(second.id, (NewDisk(DiskKind.DYNAMIC, "data", GIB, local_node=second.owner),)),
        import_of(off, "COPY1", "D:\\VMs"),
    )


def _with_export(inventory):
    exported = next(vm for vm in inventory["vms"] if vm["Name"] == "TEST1")
    file = {"Path": f"{_EXPORT}\\Virtual Machines\\{exported['Id']}.vmcx", "FileSize": 1, "VM": exported}
    return inventory | {"files": [file]}


def _proposals(inventory, folder, requests):
    carried = CarriedCluster(folder / "host.hvrec", SteppedSource(SimulatedCluster(host_record(inventory))))
    with contextlib.closing(carried.session):
        assert carried.gate.allow(carried.session.name)
        proposals = []
        for request in requests:
            proposals.append(carried.prepare(request, {"ExportFolder": _EXPORT}))
            carried.send(proposals[-1])
            assert carried.settle().result == "A poll has confirmed it."
        return proposals


def _runbook(inventory, requests):
    record = host_record(inventory)
    logged = [LoggedRequest(row + 1, row * 600 * 10**9, request) for row, request in enumerate(requests)]
    return runbook_script(replay_as_runbook(world_of_moment(record, 0), logged, 7_200 * 10**9))


def _script(way, inventory, folder, requests=()):
    """Return a script that runs steps in one of the three ways, and exits with 0 if they succeed. Default: all six."""
    requests = requests or _requests(Cluster(host_record(inventory)))
    if way == "pasted":
        return "\n".join((*(proposal.pasted for proposal in _proposals(inventory, folder, requests)), "exit 0"))
    if way == "runbook":
        calls = [(_runbook(inventory, requests), f"-ExportFolder '{_EXPORT}'" if len(requests) > 1 else "")]
    else:
        calls = [(proposal.script, f"-SendBy {2**60}") for proposal in _proposals(inventory, folder, requests)]
    lines = []
    for number, (text, arguments) in enumerate(calls):
        path = folder / f"{number}.ps1"
        path.write_text(text, encoding="utf-8-sig")
        lines += [f"& '{path}' {arguments}", "if ($LASTEXITCODE) { exit 1 }"]
    return "\n".join(lines)


@pytest.mark.parametrize(
    ("way", "inventory", "at"),
    [
        ("sent", desktop, ""),
        ("pasted", desktop, ""),
        ("runbook", desktop, ""),
        ("sent", server, "ADMIN1"),
    ],
)
def test_all_six_steps_run(tmp_path, way, inventory, at):
    host = ChangingHost(tmp_path / "host", _with_export(inventory()), at=at)
    ended = host.run(_script(way, inventory(), tmp_path))
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert [command for command, _ in host.calls("Change")] == _CHANGES
    assert bool(host.calls("WinRM")) is bool(at)


@pytest.mark.parametrize(
    ("way", "condition", "domain", "reason"),
    [
        ("sent", "cluster-stopped", "millbrook.example", "has become a node of a cluster"),
        ("runbook", "no-rights", "millbrook.example", "Hyper-V Administrators"),
        ("pasted", "", "other.example", "and not to MILL-HV1.millbrook.example"),
    ],
)
def test_nothing_is_changed_on_another_host_than_was_read(tmp_path, way, condition, domain, reason):
    real = json.loads(json.dumps(server()).replace("millbrook.example", domain))
    host = ChangingHost(tmp_path / "host", _with_export(real), condition=condition)
    ended = host.run(_script(way, server(), tmp_path, _requests(Cluster(host_record()))[:1]))
    assert reason in " ".join((ended.stdout + ended.stderr).replace("|", " ").split())
    assert host.calls("Change") == []


def _with_little_space(inventory, free_gib):
    """Put TEST1, whose memory file takes 4 GB, on a system drive with this much free."""
    inventory = json.loads(json.dumps(inventory).replace("D:\\\\VMs\\\\TEST1", "C:\\\\VMs\\\\TEST1"))
    host = inventory["hosts"][0]
    host["Drives"][0]["FreeSpace"] = host["SystemVolume"][0]["FreeSpace"] = free_gib * GIB
    inventory["vms"][2]["AutomaticStopAction"] = "Save"
    return inventory


@pytest.mark.parametrize("way", ["sent", "pasted", "runbook"])
def test_desktop_starts_a_vm_unless_less_than_2_gb_would_remain(tmp_path, way):
    script = _script(way, _with_little_space(desktop(), 11), tmp_path, [StartVm(VmId(2))])
    full = ChangingHost(tmp_path / "full", _with_little_space(desktop(), 5))
    ended = full.run(script)
    assert "2 GB must stay free" in " ".join((ended.stdout + ended.stderr).replace("|", " ").split())
    assert full.calls("Change") == []
    tight = ChangingHost(tmp_path / "tight", _with_little_space(desktop(), 11))
    tight.run(script)
    assert tight.calls("Change") == [("Start-VM", "TEST1")]


def test_runbook_of_a_desktop_follows_the_automatic_checkpoint_of_a_start_and_a_shutdown(tmp_path):
    inventory = desktop()
    row = next(row for row, vm in enumerate(inventory["vms"]) if vm["Name"] == "TEST1")
    inventory["vms"][row]["AutomaticCheckpointsEnabled"] = True
    (vm,) = [vm.id for vm in host_record(inventory).vms if vm.name == "TEST1"]
    host = ChangingHost(tmp_path, inventory)
    done = host.run(_runbook(inventory, (StartVm(vm), ShutDownVm(vm), StartVm(vm))))
    assert done.returncode == 0, done.stdout
    assert [checkpoint["IsAutomaticCheckpoint"] for checkpoint in host.state["vms"][row]["Checkpoints"]] == [True]
