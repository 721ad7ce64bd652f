"""The collector on one host: when it has no cluster, how it's reached, and why it never looks empty."""

import json
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from hvgui.cluster.records.gaps import GapCause
from hvgui.exchange.inventory.collector import ReadingObstacle, script_error
from tests.harness.inventories.collected_inventories import without_a_row
from tests.harness.inventories.collector_runs import COLLECTOR, needs_powershell, run
from tests.harness.inventories.one_host import desktop, host_record, server
from tests.harness.powershell.host_mocks import HOST_MOCKS, host_modules, host_variables, protocols_used

Json = dict[str, Any]
in_powershell = [pytest.mark.slow, needs_powershell]
QUICK = "-SampleSeconds 0 -WithoutHistory"
NO_CLUSTER_READ = (3, 4)
"""The module is missing, or the cluster isn't found."""


class Case(NamedTuple):
    inventory: Json
    condition: str = ""
    name: str = "localhost"
    at: str = ""
    options: str = QUICK
    cluster_error: str = ""
    """With it, there is a FailoverClusters module, whose Get-Cluster fails with this ID."""


def small_server(**of_vm: object) -> Json:
    return server() | {"vms": [server()["vms"][0] | of_vm]}


READ = {
    "desktop": Case(desktop(), options="-SampleSeconds 0"),
    "own-full-name": Case(small_server(), name="MILL-HV1.millbrook.example", options=f"{QUICK} -InParts"),
    "by-name": Case(small_server(AutomaticCheckpointsEnabled=True), name="mill-hv1.millbrook.example", at="ADMIN1"),
    "without-vms": Case(server() | {"vms": []}),
    "disabled": Case(small_server(), "cluster-disabled"),
    "with-tools": Case(small_server(), cluster_error="ClusterAccessDenied"),
}
ONE_VM = Case(server(), options=f"-OnlyNode MILL-HV1 -OnlyVms {server()['vms'][1]['Id']}")
STOPPED = {
    "stopped": (Case(server(), "cluster-stopped"), NO_CLUSTER_READ),
    "disabled-but-clustered": (Case(small_server(IsClustered=True), "cluster-disabled"), NO_CLUSTER_READ),
    "disabled-and-unread": (Case(server(), "cluster-disabled no-vm-list"), NO_CLUSTER_READ),
    "unknown-name": (Case(server(), name="MILL-HV9", at="ADMIN1"), (4,)),
    "refused": (Case(server(), "refused", "MILL-HV1", "ADMIN1"), (5,)),
    "cluster-refused": (Case(server(), "", "MILL-HV1", "ADMIN1", cluster_error="ClusterAccessDenied"), (5,)),
    "no-hyper-v": (Case(desktop(), "no-hyper-v"), (8,)),
    "no-rights": (Case(desktop(), "no-rights"), (9,)),
    "vmms-stopped": (Case(desktop(), "vmms-stopped"), (1,)),
    "no-vm-list": (Case(desktop(), "no-vm-list"), (1,)),
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Has a folder for each case, with the exit code and perhaps an inventory. One PowerShell runs them all."""
    folder = tmp_path_factory.mktemp("hosts")
    cases = READ | {"one-vm": ONE_VM} | {name: case for name, (case, _) in STOPPED.items()}
    lines = [f". '{HOST_MOCKS}'"]
    # The function stays defined, so these come last.
    for name, case in sorted(cases.items(), key=lambda item: item[1].cluster_error):
        variables = host_variables(folder / name, case.inventory, case.condition, case.at)
        lines += [f"$env:{variable} = '{value}'" for variable, value in variables.items()]
        if case.cluster_error:
            lines.append(f"function Get-Cluster {{ throw (New-HostError {case.cluster_error}) }}")
        lines.append("$global:LASTEXITCODE = 0")
        lines.append(f"& '{COLLECTOR}' -Cluster {case.name} -OutFile '{folder / name}/read.json' {case.options}")
        lines.append(f"Set-Content '{folder / name}/code.txt' $LASTEXITCODE")
    script = folder / "cases.ps1"
    script.write_text("\n".join(lines), encoding="utf-8-sig")
    run(f". '{script}'", PSModulePath=host_modules(folder))
    return folder


@pytest.mark.parametrize("name", [pytest.param(name, marks=in_powershell) for name in READ])
def test_host_is_read_whole(name: str, folder: Path) -> None:
    case = READ[name]
    read = json.loads((folder / name / "read.json").read_bytes())
    assert (read["standalone"], read["problems"], without_a_row(read)) == (True, [], set())
    record = host_record(read)
    (host,) = case.inventory["hosts"]
    assert (record.is_standalone, record.name) == (True, host["ComputerName"])
    assert (len(record.vms), len(record.node_drives)) == (len(case.inventory["vms"]), len(host["Drives"]))
    assert GapCause.FAILED not in {gap.cause for gap in record.gaps.gaps}
    assert any(vm.automatic_checkpoints for vm in record.vms) is (name == "by-name")
    assert set(protocols_used(folder / name)) == ({"RPC", "WinRM"} if case.at else {"Local"})


@pytest.mark.parametrize("name", [pytest.param(name, marks=in_powershell) for name in STOPPED])
def test_nothing_is_written_unless_it_is_a_host_and_its_vms_were_read(name: str, folder: Path) -> None:
    assert int((folder / name / "code.txt").read_text(encoding="ascii")) in STOPPED[name][1]
    assert not (folder / name / "read.json").exists()


@pytest.mark.slow
@needs_powershell
def test_no_sign_in_follows_a_refused_one(folder: Path) -> None:
    assert protocols_used(folder / "cluster-refused") == []
    assert protocols_used(folder / "refused") == ["RPC"]


@pytest.mark.slow
@needs_powershell
def test_every_part_for_following_has_the_fact(folder: Path) -> None:
    paths = [*sorted((folder / "own-full-name").glob("read.json.*")), folder / "one-vm" / "read.json"]
    parts = [json.loads(path.read_bytes()) for path in paths]
    assert [(part["standalone"], len(part["vms"])) for part in parts] == [(True, 0), (True, 1), (True, 1)]
    assert set(protocols_used(folder / "one-vm")) == {"Local"}


def test_missing_rights_and_missing_hyper_v_have_their_own_remedies() -> None:
    without_rights = script_error("localhost", 9, "", "")
    assert without_rights.obstacle is ReadingObstacle.NO_HYPER_V_RIGHTS
    assert "Hyper-V Administrators" in str(without_rights)
    assert script_error("localhost", 8, "", "").obstacle is ReadingObstacle.NO_HYPER_V
    assert script_error("localhost", 1, "Something else.", "").obstacle is None
