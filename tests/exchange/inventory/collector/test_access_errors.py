"""If a way into the cluster is closed, the collector reads what it can, and one message says what to do."""

import getpass
import json
from collections import Counter
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cli.commands import collect as collect_command
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import AccessBarrier, Topic
from hvgui.cluster.records.sources import Source
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import gap_remedy, open_gaps
from hvgui.exchange.inventory.access_errors import barrier_sentences
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.collector import script_error
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.inventories.collected_inventories import sound_inventory, without_a_row
from tests.harness.inventories.collector_runs import COLLECTOR, MOCKS, needs_powershell, run

CURES = {
    AccessBarrier.DENIED: "runas /netonly",
    AccessBarrier.NO_RPC: "port 135",
    AccessBarrier.NO_REMOTING: "Enable-PSRemoting",
    AccessBarrier.UNTRUSTED: "TrustedHosts",
}
DENIALS = {"denied-without-id": (2, 0), "denied-winrm": (2, 0), "denied-shell": (1, 2)}
"""Other forms of denied access, each with the tries over WinRM that it takes to know, and the VMs that are read."""
in_powershell = [pytest.mark.slow, needs_powershell]
EACH_BARRIER = pytest.mark.parametrize("barrier", [pytest.param(one, marks=in_powershell) for one in AccessBarrier])


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Has an inventory and a list of the calls for each barrier."""
    folder = tmp_path_factory.mktemp("barriers")
    barriers = [barrier.value for barrier in AccessBarrier]
    names = ", ".join(f"'{name}'" for name in (*barriers, *DENIALS))
    ended = run(
        f". '{MOCKS.with_name('barrier_mocks.ps1')}'\n"
        f"foreach ($global:Barrier in {names}) {{\n"
        "    $global:Calls = @()\n"
        f"    & '{COLLECTOR}' -Cluster OFFICE -OutFile ('{folder}/' + $Barrier + '.json') -SampleSeconds 1\n"
        f"    Set-Content ('{folder}/' + $Barrier + '.txt') $Calls\n"
        "}"
    )
    assert (ended.returncode, ended.stderr) == (0, "")
    return folder


@EACH_BARRIER
def test_barrier_gives_one_message_with_its_cure(barrier: AccessBarrier, folder: Path) -> None:
    path = folder / f"{barrier.value}.json"
    findings = [str(finding) for finding in read_inventory(path).findings]
    about_access = [finding for finding in findings if any(cure in finding for cure in CURES.values())]
    (message,) = about_access
    assert CURES[barrier] in message
    assert "HV1 and HV2" in message
    assert "*" not in message
    inventory = json.loads(path.read_bytes())
    assert without_a_row(inventory) == set()
    others = [problem["where"] for problem in inventory["problems"] if "cause" not in problem]
    # These mocks have no counters, and can't tell of two disk files.
    assert [where for where in others if not where.endswith(("counters", "gone.vhdx", "old.vhd"))] == []


@EACH_BARRIER
def test_every_vm_is_there_and_nothing_unread_looks_fine(barrier: AccessBarrier, folder: Path) -> None:
    path = folder / f"{barrier.value}.json"
    read_vms = [vm["Name"] for vm in json.loads(path.read_bytes())["vms"]]
    assert read_vms == ([] if barrier is AccessBarrier.DENIED else ["WEB01", "OLD01"])
    cluster = Cluster(read_inventory(path).record)
    assert len(cluster.vms) == 2
    unread = Topic.UPDATES if barrier is AccessBarrier.NO_RPC else Topic.VM_DEVICES
    subjects = cluster.nodes if barrier is AccessBarrier.NO_RPC else cluster.vms
    assert {source_of(cluster, unread, subject) for subject in subjects.values()} == {Source.FAILED}


@EACH_BARRIER
def test_health_advises_the_cure_of_the_barrier_and_no_other(barrier: AccessBarrier, folder: Path) -> None:
    cluster = Cluster(read_inventory(folder / f"{barrier.value}.json").record)
    remedies = [gap_remedy(cluster, gap) for gap in open_gaps(cluster) if gap.barrier is not None]
    assert remedies
    assert all(CURES[barrier] in remedy for remedy in remedies)


@pytest.mark.parametrize("barrier", AccessBarrier)
def test_collector_names_the_same_cure_as_hvgui(barrier: AccessBarrier) -> None:
    assert CURES[barrier] in barrier_sentences(barrier, ())[1]
    assert CURES[barrier] in COLLECTOR.read_text(encoding="utf-8")


@EACH_BARRIER
def test_closed_way_is_not_tried_again(barrier: AccessBarrier, folder: Path) -> None:
    calls = Counter((folder / f"{barrier.value}.txt").read_text(encoding="utf-8").splitlines())
    if barrier in (AccessBarrier.DENIED, AccessBarrier.NO_RPC):
        # One or two for the forms of its name, and the first query.
        assert 1 <= calls["RPC HV1"] <= 3
    if barrier is not AccessBarrier.NO_RPC:
        assert 1 <= calls["WinRM HV1"] <= 2


@pytest.mark.parametrize("denial", [pytest.param(name, marks=in_powershell) for name in DENIALS])
def test_node_is_left_alone_however_it_denies_access(denial: str, folder: Path) -> None:
    calls = Counter((folder / f"{denial}.txt").read_text(encoding="utf-8").splitlines())
    inventory = json.loads((folder / f"{denial}.json").read_bytes())
    assert (calls["Refused HV1"], len(inventory["vms"])) == DENIALS[denial]
    assert "Unspecified" not in {problem.get("errorId") for problem in inventory["problems"]}


def test_trusted_hosts_is_not_given_as_the_whole_cure() -> None:
    (of_collector,) = [line for line in COLLECTOR.read_text(encoding="utf-8").splitlines() if "TrustedHosts" in line]
    for cure in (of_collector, barrier_sentences(AccessBarrier.UNTRUSTED, ())[1]):
        assert "on a node" in cure
        assert "runas /netonly" in cure


@EACH_BARRIER
def test_collect_only_succeeds_if_a_node_was_read(barrier, folder, tmp_path, monkeypatch, capsys) -> None:
    content = (folder / f"{barrier.value}.json").read_bytes()
    monkeypatch.setattr(collect_command, "collect", lambda _cluster, path, *_: path.write_bytes(content))
    code = main(["collect", "OFFICE", "-o", str(tmp_path / "office.json")])
    output = capsys.readouterr().out
    assert code == (1 if barrier is AccessBarrier.DENIED else 0)
    assert output.count(CURES[barrier]) == 1
    assert " 2 VMs," in output


def test_denied_access_names_the_account(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("USERDOMAIN", "OFFICE")
    monkeypatch.setattr(getpass, "getuser", lambda: "anna")
    message = str(script_error("HVC", 5, "", ""))
    assert "hvgui runs as OFFICE\\anna." in message
    assert "runas /netonly" in message
    assert "Run as administrator" in message


def test_account_is_shown_but_not_shared(tmp_path: Path) -> None:
    inventory = sound_inventory()
    node = inventory["nodes"][0]["Name"]
    denied = {"message": "Zugriff verweigert", "cause": "denied", "account": "OFFICE\\anna"}
    inventory["problems"] = [denied | {"where": f"{node}: {query}"} for query in ("updates", "services")]
    path = tmp_path / "office.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    (message,) = [str(finding) for finding in read_inventory(path).findings if "anna" in str(finding)]
    assert message.startswith(f"Access was denied on {node}, so 2 queries failed. The collector ran as OFFICE\\anna.")
    content, _ = anonymize_inventory(path, None)
    assert b"anna" not in content
