"""Checking a connection names each failed query with its remedy, and shows a wrong meaning."""

import json
import re

import pytest

from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.inventory.collector import ReadingObstacle, obstacle_error
from hvgui.exchange.inventory.powershell_setup import PowerShellSetup
from hvgui.real_cluster.checking import real_check
from hvgui.real_cluster.powershell.protocol import Part, QueryFailure
from hvgui.real_cluster.powershell.query_failures import remedy_for
from hvgui.real_cluster.powershell.watch_queries import WATCH_QUERIES
from tests.harness.real_cluster.checked_cluster import CheckedCluster
from tests.harness.real_cluster.simulated_wmi import DENIED, RAW, UNREACHABLE

BROKEN = {"id": "HRESULT 0x80041010,GetCimInstanceCommand", "message": "Ungültige Klasse auf hv02.secret.example"}
DAMAGED = {"message": "Payroll ist beschädigt.", "errorId": "InvalidState", "remedy": "Open the firewall of HV01."}


@pytest.fixture
def cluster() -> CheckedCluster:
    return CheckedCluster()


def test_sound_cluster_passes_with_each_query_sent_once(cluster: CheckedCluster) -> None:
    report = cluster.check()
    assert report.failed == []
    assert list(report.by_node()) == ["PRACTICE", "HV01", "HV02", "HV03"]
    assert {check.name for check in report.checks if check.seconds == 0.02} == {
        query.title for query in WATCH_QUERIES.values()
    }
    assert len({(question.computer, question.part) for question in cluster.asked}) == len(cluster.asked)
    assert not cluster.is_running


@pytest.mark.parametrize("name", ["PRACTICE", "PRACTICE.practice.example"])
@pytest.mark.parametrize("needs_domain", [True, False])
def test_nodes_are_reached_by_the_name_that_works(cluster: CheckedCluster, name: str, needs_domain: bool) -> None:
    cluster.wmi.resolves = lambda asked: asked == name or ("." in asked) == needs_domain
    assert cluster.check(name).failed == []


def test_failed_query_has_windows_words_its_effect_and_a_remedy(cluster: CheckedCluster) -> None:
    cluster.wmi.failures["HV02", f"{RAW}Counters"] = BROKEN
    (failed,) = cluster.check().failed
    assert (failed.node, failed.name) == ("HV02", "Disk counters")
    for expected in (BROKEN["message"], "0x80041010", "can't show the disk traffic", "lodctr /R"):
        assert expected in failed.message


@pytest.mark.parametrize(("error", "remedy"), [(UNREACHABLE, "5985"), (DENIED, "Run as administrator")])
def test_node_that_lets_nothing_through_fails_once(cluster: CheckedCluster, error: dict, remedy: str) -> None:
    cluster.wmi.failures["HV03", ""] = error
    (failed,) = cluster.check().failed
    assert (failed.node, failed.name, remedy in failed.remedy) == ("HV03", "Connection", True)


@pytest.mark.parametrize(("kept", "said"), [(0, "No answer came in time"), (15, "is cut off")])
def test_lost_or_damaged_answer_fails_its_query(cluster: CheckedCluster, kept: int, said: str) -> None:
    cluster.garble = lambda question, line: line[:kept] if question.part is Part.LOG else line
    assert [(check.name, said in check.message) for check in cluster.check().failed] == [("Event log", True)] * 3


def test_missing_detail_is_named_and_the_cluster_can_be_followed(cluster: CheckedCluster) -> None:
    cluster.wmi.failures["HV02", f"{RAW}Counters"] = BROKEN
    report = cluster.check()
    assert report.sentence.startswith("hvgui can follow PRACTICE, but on HV02 it can't show the disk traffic")
    assert report.rating is Rating.WARNING
    keys = report.anonymized().for_programs()
    assert (keys["ok"], keys["can_follow"]) == (False, True)


@pytest.mark.parametrize(
    ("computers", "wmi_class", "can_follow"),
    [
        (["HV01", "HV02", "HV03"], "MSCluster_Node", False),
        (["HV01", "HV02", "HV03"], "MSCluster_DiskPartition", True),
        (["HV03"], "", True),
        (["HV01", "HV02", "HV03"], "", False),
        (["HV01", "HV02", "HV03"], "Msvm_SummaryInformation", False),
        (["HV01", "HV02", "HV03"], "Msvm_MigrationJob", True),
    ],
)
def test_following_needs_the_nodes_and_the_vms_of_one(
    cluster: CheckedCluster, computers: list[str], wmi_class: str, can_follow: bool
) -> None:
    for computer in computers:
        cluster.wmi.failures[computer, wmi_class] = DENIED
    report = cluster.check()
    assert report.failed
    assert report.can_follow == can_follow
    assert report.sentence.startswith("hvgui can follow" if can_follow else "hvgui can't follow")
    assert report.rating is (Rating.WARNING if can_follow else Rating.BAD)


@pytest.mark.parametrize(
    ("failure", "can_follow"), [pytest.param("detail", True, marks=pytest.mark.slow), ("access", False)]
)
def test_practice_cluster_can_fail_its_check(
    capsys: pytest.CaptureFixture[str], failure: str, can_follow: bool
) -> None:
    assert main(["follow", "--practice", "--check", "--json", "--fail", failure]) == 1
    keys = json.loads(capsys.readouterr().out)
    assert (keys["ok"], keys["can_follow"], keys["simulated"]) == (False, can_follow, True)


@pytest.mark.parametrize(
    ("number", "remedy"),
    [
        *((number, "MaxEnvelopeSizekb") for number in ("80338047", "80338048", "80338111")),
        *((number, "local administrator") for number in ("80338104", "80338105", "80338106")),
    ],
)
def test_numbers_of_winrm_have_their_remedies(number: str, remedy: str) -> None:
    assert remedy in remedy_for(WATCH_QUERIES["JobOwners"], QueryFailure(f"HRESULT 0x{number},GetCimInstanceCommand"))


def test_closed_rpc_is_told_from_a_wrong_name(cluster: CheckedCluster) -> None:
    cluster.collector_error = obstacle_error("PRACTICE", ReadingObstacle.NOT_FOUND)
    (failed,) = cluster.check().failed
    assert "not over RPC" in failed.result
    cluster.wmi.resolves = lambda _: False
    assert [check.remedy.startswith("Check the name") for check in cluster.check().checks] == [True, True]


def test_script_that_ends_names_its_cause(cluster: CheckedCluster) -> None:
    cluster.garble = lambda *_: 7
    (failed,) = cluster.check().checks
    assert "constrained language" in failed.result


def test_each_obstacle_of_a_script_that_cannot_start_has_a_row(cluster: CheckedCluster, monkeypatch) -> None:
    setup = PowerShellSetup("RemoteSigned", True, "ConstrainedLanguage", modules=frozenset({"Hyper-V"}))
    monkeypatch.setattr(real_check, "read_setup", lambda: setup)
    cluster.garble = lambda *_: 1
    report = cluster.check()
    assert [check.name for check in report.checks] == ["Download mark", "Module FailoverClusters", "Language mode"]
    assert report.checks[-1].result.startswith("Possible cause") and not report.checks[-1].stops_following
    assert not report.can_follow and all(check.remedy for check in report.anonymized().checks)


@pytest.mark.parametrize("modules", [{"FailoverClusters", "Hyper-V"}, {"FailoverClusters"}])
def test_setup_comes_first_and_only_fails_for_a_module_if_the_script_has_run(cluster, monkeypatch, modules) -> None:
    setup = PowerShellSetup("Unrestricted", is_marked=True, modules=frozenset(modules))
    monkeypatch.setattr(real_check, "read_setup", lambda: setup)
    report = cluster.check()
    assert "Unrestricted" in report.checks[0].result and report.can_follow
    assert [check.name for check in report.failed] == ["Module Hyper-V"] * ("Hyper-V" not in modules)


@pytest.mark.parametrize(
    ("right", "wrong", "subject"),
    [
        (rb'"EnabledState":3', rb'"EnabledState":6', "states of VMs"),
        (rb'"MemoryUsage":\d+', rb"\g<0>000", "assigned memory"),
        (rb'"MemoryAvailable":\d\d?\b', rb'"MemoryAvailable":95', "memory demand"),
        (rb'"FreeSpace":\d+', rb"\g<0>000", "free space of volumes"),
        (rb'"_Total"', rb'"_Gesamt"', "processors"),
        (rb"ClusterStorage-", rb"Other-", "disk traffic"),
    ],
)
def test_wrong_meaning_shows(cluster: CheckedCluster, right: bytes, wrong: bytes, subject: str) -> None:
    cluster.garble = lambda _, line: re.sub(right, wrong, line)
    assert f"Comparison: {subject}" in {check.name for check in cluster.check().failed}


@pytest.mark.parametrize(("load", "agrees"), [(6, True), (100, False)])
def test_load_of_a_busy_vm_must_be_a_share_of_the_host(cluster: CheckedCluster, load: int, agrees: bool) -> None:
    cluster.inventory["hosts"][1]["VMHost"]["LogicalProcessorCount"] = 64
    cluster.inventory["samples"][1]["VMs"][0]["CpuPercent"] = 100
    cluster.garble = lambda _, line: re.sub(rb'"ProcessorLoad":\d+', b'"ProcessorLoad":%d' % load, line)
    assert [check.is_ok for check in cluster.check().checks if "processor use" in check.name] == [agrees]


def test_collectors_failures_are_grouped_and_anonymized(cluster: CheckedCluster) -> None:
    places = ("HV01: Payroll: Get-VMHardDiskDrive", "HV01: Secret: Get-VMHardDiskDrive", "HV01: D:\\Payroll.vhdx")
    cluster.inventory["problems"] = [DAMAGED | {"where": where} for where in places]
    cluster.inventory["problems"].append({"where": "possible owners of Payroll", "errorId": "Payroll is gone"})
    cluster.wmi.failures["HV02", "Msvm_MigrationJob"] = BROKEN
    report = cluster.check("PRACTICE.secret.example")
    (disks,) = (check for check in report.failed if check.name == "Configuration: Get-VMHardDiskDrive")
    assert (disks.node, disks.result) == ("HV01", "The query failed 2 times.")
    assert "Payroll ist beschädigt. The error is InvalidState. hvgui can't show the disks" in disks.message
    shared = json.dumps(report.anonymized().for_programs())
    assert re.findall(r"(?i)hv0|payroll|secret|practice", shared) == []
    assert "0x80041010" in shared
    assert "InvalidState" in shared


def test_command_checks_the_practice_cluster(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["follow", "--practice", "--check", "--json", "--anonymize"]) == 0
    checks = json.loads(capsys.readouterr().out)["checks"]
    assert {check["node"] for check in checks} == {"cluster", "node001", "node002", "node003", "node004"}
    assert all(check["ok"] and check["name"] and check["message"] for check in checks)


def test_command_exits_with_1_when_a_check_fails(monkeypatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr("hvgui.exchange.inventory.collector.find_powershell", lambda: None)
    assert main(["follow", "OFFICE", "--check"]) == 1
    assert "Windows PowerShell isn't available" in capsys.readouterr().out


@pytest.mark.parametrize(
    "words", ["a;b --check", "--check", "--practice --anonymize", "--practice --check --seconds 0"]
)
def test_command_refuses_options_that_do_not_fit(words: str) -> None:
    assert main(["follow", *words.split()]) == 2
