"""Every place shows the same verdict on the failure of a node, and none is better when less is known."""

import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.sample_catalog import names_with_editions
from hvgui.gui.features.health.what_if.answer import case_brief
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.what_if.trial import run_trial
from hvgui.lab.what_if.trial_verdicts import with_verdict
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.answers.every_place import better_with_less, disagreements, drawn_inventory, lab_of, quick_places
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.clusters.tight_clusters import tight_cluster
from tests.harness.inventories.less_knowledge import with_less_knowledge
from tests.harness.long_form import IS_LONG, short_or_long

_IN_SUITE = ("article-lab", "small-business-2", "hyperconverged-2", "inherited-cluster")
"""The others are earlier editions of these, or larger."""


@pytest.mark.slow
@pytest.mark.parametrize("name", names_with_editions() if IS_LONG else _IN_SUITE)
def test_places_agree_on_a_sample(name: str) -> None:
    assert list(disagreements(Lab.load(name))) == []


@pytest.mark.slow
def test_places_agree_on_generated_clusters(tmp_path: Path) -> None:
    labs = [lab_of(drawn_inventory(seed), tmp_path) for seed in range(short_or_long(5, 100))]
    labs += [lab_of(drawn_inventory(1, 3, [flaw]), tmp_path) for flaw in ("busy", "unclustered")]
    labs += [Lab(tight_cluster(seed)) for seed in range(short_or_long(2, 100))]
    assert [fault for lab in labs for fault in disagreements(lab)] == []
    assert {quick_places(lab)["the overview"].color for lab in labs} >= {Rating.GOOD, Rating.WARNING, Rating.BAD}


def _two_nodes(**quorum: str) -> dict:
    inventory = drawn_inventory(0, node_count=2, flaws=())
    inventory["quorum"] |= quorum
    return inventory


@pytest.mark.slow
@pytest.mark.parametrize(
    ("quorum", "value", "code"),
    [
        ({}, "yes", 0),
        ({"State": "Failed"}, "no", 1),
        ({"SharePath": r"\\VMN1A\witness"}, "no", 1),
        (None, "unknown", 1),
    ],
)
def test_commands_give_the_same_verdict_and_exit_code(
    quorum: dict[str, str] | None, value: str, code: int, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    inventory = _two_nodes(**quorum or {})
    if quorum is None:
        del inventory["quorum"]
    assert list(disagreements(lab_of(inventory, tmp_path))) == []
    path, verdicts = str(tmp_path / "drawn.json"), []
    for command, expected_code in (
        (["health", path, "--strict"], code),
        (["whatif", path, "--strict", "--crashes-only", "--workers", "0"], code),
        (["capacity", path], 0),
    ):
        assert main([*command, "--json"]) == expected_code
        verdicts.append(json.loads(capsys.readouterr().out)["node_failure"])
    assert verdicts[0]["value"] == value
    assert verdicts[0] == verdicts[1] == verdicts[2]


@pytest.mark.slow
@pytest.mark.parametrize("without", [0, 1])
def test_only_the_node_that_was_read_without_a_vote_can_fail(without: int, tmp_path: Path) -> None:
    inventory = _two_nodes(State="Failed")
    inventory["cluster"]["WitnessDynamicWeight"] = 0
    for number, node in enumerate(inventory["nodes"]):
        node["DynamicWeight"] = int(number != without)
    lab = lab_of(inventory, tmp_path)
    answers = [verdict.value.answer for verdict in FailureVerdicts(lab.world.cluster).of_each_node]
    assert answers == ["yes" if number == without else "no" for number in range(2)]
    assert list(disagreements(lab)) == []


@pytest.mark.slow
def test_no_node_of_two_is_safe_if_the_reading_does_not_tell_which_has_the_vote(tmp_path: Path) -> None:
    lab = lab_of(_two_nodes(State="Failed"), tmp_path)
    assert {verdict.value.answer for verdict in FailureVerdicts(lab.world.cluster).of_each_node} == {"no", "unknown"}
    assert list(disagreements(lab)) == []
    lab.ask("set-quorum", model="node and cloud witness majority", cloud_account="witness")
    lab.run(seconds=30)
    assert lab.assess().node_failure.value.answer == "yes"


@pytest.mark.parametrize(("writer", "answer"), [("by hand", "yes"), ("Collect-HvguiInventory.ps1 1.0", "unknown")])
def test_what_every_collector_writes_is_missed_in_its_file(writer: str, answer: str, tmp_path: Path) -> None:
    inventory = _two_nodes() | {"collector": writer}
    for resource in inventory["resources"]:
        resource.pop("PossibleOwners", None)
    assert lab_of(inventory, tmp_path).assess().node_failure.value.answer == answer


@pytest.mark.slow
@pytest.mark.parametrize("seed", [813, 1265])
def test_confirmation_waits_for_the_memory_that_guests_release(seed: int) -> None:
    assert list(disagreements(Lab(tight_cluster(seed)))) == []


def test_node_whose_memory_was_not_read_is_the_last_choice_for_a_migration(tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    del inventory["hosts"][1]["ComputerSystem"]["TotalPhysicalMemory"]
    cluster = lab_of(inventory, tmp_path).world.cluster
    best, last = rate_targets(cluster, next(iter(cluster.vms_on(NodeId(0)))))
    assert (cluster.nodes[last.node].name, last.stars < 1 < best.stars) == ("N2", True)
    assert "the memory of N2" in last.explanation


@pytest.mark.slow
def test_places_agree_if_the_only_other_node_is_missing_from_the_list(tmp_path: Path) -> None:
    less = dict(with_less_knowledge(drawn_inventory(2)))["without one node"]
    assert list(disagreements(lab_of(less, tmp_path))) == []


@pytest.mark.parametrize("is_read", [True, False])
def test_drain_and_higher_load_are_only_green_if_the_nodes_were_read(is_read: bool, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    if not is_read:
        del inventory["hosts"][1]["ComputerSystem"]["TotalPhysicalMemory"]
    world = lab_of(inventory, tmp_path).world
    for case in (WhatIfCase(WhatIfKind.DRAIN, (NodeId(0),)), WhatIfCase(WhatIfKind.LOAD, load_factor=1.2)):
        outcome = with_verdict(FailureVerdicts(world.cluster), run_trial(world, case))
        brief = case_brief(outcome, world.cluster)
        # Known harm comes before what isn't known.
        assert brief.rating is (Rating.WARNING if outcome.harm.vms else Rating.GOOD if is_read else Rating.UNKNOWN)
        assert ("memory of N2" in brief.text) is not is_read


@pytest.mark.slow
def test_places_give_the_same_load_beside_a_vm_that_is_not_clustered(tmp_path: Path) -> None:
    assert list(disagreements(lab_of(drawn_inventory(458), tmp_path))) == []


@pytest.mark.slow
def test_validate_reports_a_certain_loss_of_quorum_although_no_vm_was_read(tmp_path: Path) -> None:
    lab = lab_of(dict(with_less_knowledge(drawn_inventory(8)))["without VMs and roles"], tmp_path)
    assert list(disagreements(lab)) == []


@pytest.mark.slow
def test_capacity_gives_a_no_with_its_load_although_another_fact_is_unread(tmp_path: Path) -> None:
    lab = lab_of(dict(with_less_knowledge(drawn_inventory(4)))["Get-ClusterQuorum"], tmp_path)
    assert list(disagreements(lab)) == []
    answer = capacity_report(lab.world.cluster).answer.text
    assert "The quorum settings couldn't be read." in answer
    assert "It isn't known whether the cluster can lose" not in answer


def test_answer_says_that_no_load_was_read(tmp_path: Path) -> None:
    inventory = _two_nodes()
    assert "wasn't read" not in lab_of(inventory, tmp_path).assess().basis
    del inventory["vms"][0]["CpuPercent"]
    assert "the load of VMN1A is a typical one, because it wasn't read" in lab_of(inventory, tmp_path).assess().basis


@pytest.mark.slow
def test_commands_say_that_a_fix_is_only_in_the_lab(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    inventory, path = _two_nodes(), tmp_path / "fixed.hvlab"
    inventory["resources"][0]["PossibleOwners"] = ["N1"]
    lab = lab_of(inventory, tmp_path)
    lab.ask("set-owners", vm="VMN1A", possible_owners=["N1", "N2"])
    lab.save(path)
    said, page = "only in the lab, not in the real cluster", tmp_path / "report.html"
    quickly = ["--workers", "0"]
    for command in (
        ["whatif", "--crashes-only", *quickly],
        ["validate"],
        ["capacity"],
        ["maintenance", *quickly, "--seeds", "1"],
    ):
        for named, is_said in ((path, True), (tmp_path / "drawn.json", False)):
            main([*command, str(named), "--html", str(page)])
            assert (said in capsys.readouterr().out, said in page.read_text(encoding="utf-8")) == (is_said, is_said)
            page.unlink()
        main([*command, str(path), "--json"])
        assert said in json.loads(capsys.readouterr().out)["caveat"]


@pytest.mark.slow
@pytest.mark.parametrize("flaw", short_or_long(["pinned"], ["pinned", "witness", "large"]))
def test_less_knowledge_never_gives_a_better_answer(flaw: str, tmp_path: Path) -> None:
    inventory = _two_nodes(State="Failed") if flaw == "witness" else _two_nodes()
    if flaw == "pinned":
        inventory["resources"][0]["PossibleOwners"] = ["N1"]
    if flaw == "large":
        inventory["vms"][0] |= {"MemoryStartup": 100 * 2**30, "MemoryAssigned": 100 * 2**30}
    assert quick_places(lab_of(inventory, tmp_path))["the overview"].color is Rating.BAD
    assert list(better_with_less(inventory, tmp_path, in_depth=IS_LONG)) == []
