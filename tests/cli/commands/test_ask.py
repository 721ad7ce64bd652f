"""`hvgui ask`: every request of the window, on the command line."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.lab.forecasts.judge import reasons_of
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.clusters.small_cluster import small_record, small_vm


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    path = tmp_path / "night.hvlab"
    Lab.sample("small-business", seed=3).save(path)
    return path


@pytest.mark.slow
def test_vm_is_created_started_and_kept(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    values = ["name=WEB09", "node=HV02", "memory=2 GB", "volume=Volume1", "then_start=true"]
    assert main(["ask", str(lab), "new-vm", *values]) == 0
    assert "Create WEB09: succeeded." in capsys.readouterr().out
    assert Lab.open(lab).vms["WEB09"].is_running


@pytest.mark.slow
def test_drain_is_awaited_and_reported_as_json(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["ask", str(lab), "drain-node", "node=HV01", "--json"]) == 0
    output = json.loads(capsys.readouterr().out)
    assert [one["result"] for one in output["outcomes"]] == ["succeeded"]
    assert not [vm for vm in Lab.open(lab).vms_on("HV01") if vm.highly_available]


def test_pattern_requests_each_vm_and_reports_refusals(lab: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["ask", str(lab), "start", "vm=DC0*"]) == 1
    output = capsys.readouterr().out
    assert output.count("refused") == 2


@pytest.mark.slow
def test_tags_of_several_vms_are_changed(lab: Path) -> None:
    assert main(["ask", str(lab), "change-tags", "vm=SQL0*", "add=sql, 2nd floor", "remove=database"]) == 0
    vms = Lab.open(lab).vms
    for name in ("SQL01", "SQL02"):
        assert vms[name].tags[-2:] == ("sql", "2nd floor")
        assert "database" not in vms[name].tags


@pytest.mark.slow
def test_values_are_parsed_as_the_expected_type(lab: Path) -> None:
    """A list, a name that looks like a number, a number, and tables as in a scenario."""
    assert main(["ask", str(lab), "set-owners", "vm=SQL02", "possible_owners=HV01, HV02"]) == 0
    assert main(["ask", str(lab), "rename-vm", "vm=WEB01", "name=2024.10"]) == 0
    assert main(["ask", str(lab), "partition-network", "groups=HV01;HV02,HV03"]) == 0
    assert main(["ask", str(lab), "new-vm", "name=12", "node=HV02", "volume=Volume1", "vcpus=3", "fixed=no"]) == 0
    disk = '{ kind = "dynamic", name = "logs", size = "10 GB", volume = "Volume1" }'
    assert main(["ask", str(lab), "add-disks", "vm=SQL02", f"disks=[{disk}]"]) == 0
    assert main(["ask", str(lab), "set-notes", "vm=SQL02", "notes={ size = 1 }"]) == 0
    after = Lab.open(lab)
    assert after.vms["SQL02"].notes == "{ size = 1 }", "text stays text"
    assert after.vms["SQL02"].possible_owners == (0, 1)
    assert after.vms["2024.10"].is_running
    assert after.vms["12"].vcpus == 3


@pytest.mark.slow(but=["*where true or false is expected", "*'san' is missing"])
@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["live-migrat"], "did you mean 'live-migrate'?"),
        (["start", "DC01"], "Use KEY=VALUE"),
        (["start", "vm=DC09"], "the VM 'DC09' wasn't found"),
        (["new-vm", "name=X"], "'node' is missing"),
        (["enter-copy-time", "size=20GB", "took=100s"], "'san' is missing"),
        (["enter-job-time", "job=zeros", "size=20GB", "took=100s"], "'volume' is missing"),
        (["new-vm", "name=X", "node=HV01", "vcpus=two"], "'vcpus' is 'two', where a whole number from 1 to 2048"),
        (["new-vm", "name=X", "node=HV01", "then_start=maybe"], "where true or false is expected"),
    ],
)
def test_invalid_arguments_give_one_error_and_change_nothing(
    lab: Path, arguments: list[str], sentence: str, capsys: pytest.CaptureFixture[str]
) -> None:
    before = lab.read_bytes()
    assert main(["ask", str(lab), *arguments]) == 2
    output = capsys.readouterr().err
    assert sentence in output
    assert output.count("\n") == 1
    assert lab.read_bytes() == before


@pytest.mark.slow
def test_refusal_by_an_affinity_rule_names_the_key_that_ignores_it(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "rules.hvlab"
    vms = tuple(small_vm(number, number) for number in range(2))
    rule = AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (vms[0].id, vms[1].id))
    record = replace(small_record(vms, profile=PROFILES["2022"]), affinity=AffinityRules((rule,)))
    Lab(record).save(path)
    asked = ["ask", str(path), "live-migrate", "vm=VM00", "to=NODE2"]
    assert main(asked) == 1
    assert "add ignore_affinity_rules=true" in capsys.readouterr().out
    assert main([*asked, "ignore_affinity_rules=true"]) == 0


@pytest.mark.parametrize(("startup", "rating"), [("12 GB", "good"), ("40 GB", "warning")])
def test_warnings_and_rating_are_those_of_the_forecast(tmp_path, capsys, startup, rating):
    """With SQL's 30 GB, A has 32 GB free, which only the trial compares with the next start of APP."""
    lab = lab_of(nodes_of("AB", 64) + static_vm("APP", "A", 8, 'state = "off"') + static_vm("SQL", "A", 30))
    lab.save(path := tmp_path / "tight.hvlab")
    forecast = lab.forecast("set-memory", vm="APP", memory={"startup": startup})

    assert main(["ask", str(path), "set-memory", "vm=APP", f'memory={{startup = "{startup}"}}', "--json"]) == 0

    output = json.loads(capsys.readouterr().out)
    assert output["rating"] == rating == forecast.brief.rating.name.lower()
    assert output["outcomes"][0]["warnings"] == [reason.text for reason in reasons_of(forecast.brief)]
