"""A test without its data is Not checked: never a success, and never a failure that was made up."""

import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from hvgui import cli
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.validation import ValidationReport, ValidationResult, Verdict
from hvgui.cluster.rules.misconfigurations import Misconfiguration, misconfigured
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.health.check import validate
from hvgui.lab.validation.required_facts import BASES
from hvgui.lab.validation.running import ALL_TESTS, BY_ID, ValidationPlan
from tests.harness.files.html_page import validation_html
from tests.harness.inventories.imperfect_inventories import imperfect_readings
from tests.harness.inventories.less_knowledge import with_less_knowledge

Json = dict[str, Any]
SEEDS = range(40) if os.environ.get("HVGUI_TEST_LONG") else (37,)
NEVER_READ = ("network.firewall", "system.drivers", "system.memory-dump", "system.required-services", "storage.paths")
TROUBLE = (Verdict.WARNING, Verdict.FAILED)
RANKS = {Verdict.NOT_CHECKED: 1, Verdict.WARNING: 2, Verdict.FAILED: 3}


@pytest.fixture(scope="module")
def sound_text() -> str:
    inventory = json.loads(json.dumps(inventory_of(sample("todays-business"))))
    for host in inventory["hosts"]:
        host["OperatingSystem"]["Caption"] = "Microsoft Windows Server 2022 Datacenter"
        host["Updates"] = [{"HotFixID": "KB1"}, {"HotFixID": "KB2"}]
    return json.dumps(inventory)


@pytest.fixture
def sound(sound_text: str) -> Any:
    return json.loads(sound_text)


def written(inventory: Json, folder: Path) -> Path:
    (folder / "inventory.json").write_text(json.dumps(inventory), encoding="utf-8")
    return folder / "inventory.json"


def imported(inventory: Json, folder: Path) -> Cluster:
    return Cluster(read_inventory(written(inventory, folder)).record)


def result_of(cluster: Cluster, test: str) -> ValidationResult:
    return validate(cluster, ValidationPlan((BY_ID[test],))).results[0]


def test_every_test_says_what_it_rests_on() -> None:
    assert set(BASES) == {test.id for test in ALL_TESTS}


@pytest.mark.slow
def test_sound_inventory_succeeds_without_the_tests_that_have_no_data(sound: Json, tmp_path: Path) -> None:
    report = validate(imported(sound, tmp_path), ValidationPlan())
    verdicts = {result.id: result.verdict for result in report.results}
    assert {verdicts[test] for test in NEVER_READ} == {Verdict.NOT_CHECKED}
    assert {verdicts[test] for test in ("system.updates", "system.active-directory")} == {Verdict.SUCCESS}
    assert (report.verdict, report.is_in_doubt) == (Verdict.SUCCESS, False)
    assert "The import has no data on firewalls." in validation_html(report)
    drivers = next(result.listing for result in report.results if result.id == "inventory.drivers")
    assert drivers is not None
    assert {row[1] for row in drivers.rows} == {"not read"}


def test_sample_has_all_its_data() -> None:
    assert not validate(Cluster(sample("todays-business")), ValidationPlan()).counts[Verdict.NOT_CHECKED]


@pytest.mark.slow
@pytest.mark.parametrize("hosts", [slice(None), slice(1)])
@pytest.mark.parametrize(
    ("test", "owner", "name", "elsewhere"),
    [
        ("system.active-directory", "ComputerSystem", "Domain", None),
        ("system.updates", "", "Updates", None),
        ("system.versions", "OperatingSystem", "Caption", None),
        ("system.system-drive", "OperatingSystem", "SystemDrive", "D:"),
        ("system.architecture", "OperatingSystem", "OSArchitecture", "32-bit"),
    ],
)
def test_missing_value_is_neither_success_nor_trouble(
    sound: Json, tmp_path: Path, hosts: slice, test: str, owner: str, name: str, elsewhere: str | None
) -> None:
    sound["cluster"].pop("Domain", None)
    entries = [host[owner] if owner else host for host in sound["hosts"]]
    for entry in entries:
        entry[name] = elsewhere or entry[name]
    for entry in entries[hosts]:
        del entry[name]
    result = result_of(imported(sound, tmp_path), test)
    assert (result.verdict, result.is_in_doubt) == (Verdict.NOT_CHECKED, False)


@pytest.mark.slow
def test_trouble_between_nodes_that_were_read_is_reported(sound: Json, tmp_path: Path) -> None:
    first, second, *_ = sound["hosts"]
    del first["Updates"], second["OperatingSystem"]["Caption"]
    second["Updates"] = [{"HotFixID": "KB1"}]
    trouble, reason = result_of(imported(sound, tmp_path), "system.updates").findings
    assert (trouble.code, trouble.about) == ("uneven-updates", second["ComputerName"])
    assert (reason.verdict, reason.about) == (Verdict.NOT_CHECKED, first["ComputerName"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("wrong", "test"),
    [
        (Misconfiguration.DRIVER, "system.drivers"),
        (Misconfiguration.DOMAIN, "system.active-directory"),
        (Misconfiguration.UPDATE, "system.updates"),
        (Misconfiguration.SYSTEM_DRIVE, "system.system-drive"),
    ],
)
def test_simulated_trouble_is_reported(sound: Json, tmp_path: Path, wrong: Misconfiguration, test: str) -> None:
    sound["cluster"].pop("Domain", None)
    for host in sound["hosts"]:
        del host["Updates"], host["OperatingSystem"], host["ComputerSystem"]
    cluster = imported(sound, tmp_path)
    node = cluster.nodes[max(cluster.nodes)]
    cluster.put(misconfigured(node, wrong))
    assert [finding.about for finding in result_of(cluster, test).findings if finding.verdict in TROUBLE] == [node.name]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("section", "state", "test"),
    [("groups", "Failed", "cluster.resource-status"), ("networks", "Partitioned", "network.communication")],
)
def test_bad_state_is_reported_although_it_isnt_simulated(
    sound: Json, tmp_path: Path, section: str, state: str, test: str
) -> None:
    for entry in sound[section]:
        entry["State"] = state
    assert "reported" in trouble_codes(result_of(imported(sound, tmp_path), test))


def test_table_says_nothing_about_the_setup(tmp_path: Path) -> None:
    (tmp_path / "vms.csv").write_text("Name,Memory GB,vCPUs\nAPP1,8,2\nAPP2,8,2\n", encoding="utf-8")
    assert cli.main(["inventory", str(tmp_path / "vms.csv"), "-o", str(tmp_path / "table.hvlab")]) == 0
    report = validate(load_cluster(str(tmp_path / "table.hvlab")).cluster, ValidationPlan())
    verdicts = {result.id: result.verdict for result in report.results}
    unknown = (*NEVER_READ, "system.active-directory", "network.configuration", "cluster.quorum")
    assert {verdicts[test] for test in unknown} == {Verdict.NOT_CHECKED}
    assert (verdicts["cluster.names"], report.is_in_doubt) == (Verdict.SUCCESS, False)


@pytest.mark.slow
def test_strict_only_fails_for_what_should_have_been_read(
    sound: Json, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["validate", str(written(sound, tmp_path)), "--strict"]) == 0
    assert "Not checked: Validate Windows Firewall Configuration: The import has" in capsys.readouterr().out
    del sound["quorum"]
    assert cli.main(["validate", str(written(sound, tmp_path)), "--strict", "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    assert (answer["verdict"], answer["is_in_doubt"]) == ("Not checked", True)


def trouble_codes(result: ValidationResult) -> set[str]:
    return {finding.code for finding in result.findings if finding.verdict in TROUBLE and finding.code}


def wrong_answers(whole: ValidationReport, cut: ValidationReport) -> Iterator[str]:
    """Yield where a report with less knowledge is better without saying what it lacks, or has made up trouble."""
    for known, guessed in zip(whole.results, cut.results, strict=True):
        if known.is_in_doubt:
            continue  # The whole file has this gap already.
        admits_it = any(finding.verdict is Verdict.NOT_CHECKED for finding in guessed.findings)
        if RANKS.get(guessed.verdict, 0) < RANKS.get(known.verdict, 0) and not admits_it:
            yield f"{known.id} is {guessed.verdict.value} instead of {known.verdict.value}"
        has_skipped = known.verdict is Verdict.NOT_APPLICABLE or any(
            finding.verdict is Verdict.NOT_CHECKED and finding.objects for finding in known.findings
        )
        if (
            not has_skipped
            and known.id != "cluster.spare-memory"
            and (made_up := trouble_codes(guessed) - trouble_codes(known))
        ):
            yield f"{known.id} has made up {made_up}"
    if RANKS.get(cut.verdict, 0) < RANKS.get(whole.verdict, 0) and not cut.is_in_doubt:
        yield f"the overall result is {cut.verdict.value} instead of {whole.verdict.value}"


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_less_knowledge_gives_no_better_result_and_no_new_trouble(seed: int, tmp_path: Path) -> None:
    inventory, wrong = imperfect_readings(seed)[1], []
    for section in ("samples", "history", "migrationEvents"):
        inventory.pop(section, None)  # No test needs them, and reading them takes most of the time.
    whole = validate(imported(inventory, tmp_path), ValidationPlan())
    for name, less in with_less_knowledge(inventory):
        try:
            cluster = imported(less, tmp_path)
        except InventoryError:
            continue  # Nothing is left to import.
        wrong += [f"{name}: {answer}" for answer in wrong_answers(whole, validate(cluster, ValidationPlan()))]
    assert not wrong, "\n".join(wrong)
