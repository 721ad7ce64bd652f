"""Every place shows the same verdict on the failure of a node, and none is better when less is known."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from every_place import better_with_less, disagreements, drawn_inventory, lab_of, quick_places
from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.building.sample_catalog import names_with_editions
from long_form import IS_LONG, short_or_long
from tight_clusters import tight_cluster

_IN_SUITE = ("article-lab", "small-business-2", "medium-business", "hyperconverged-2", "inherited-cluster")
"""The others are earlier editions of these, or have thousands of VMs."""


@pytest.mark.parametrize("name", names_with_editions() if IS_LONG else _IN_SUITE)
def test_places_agree_on_a_sample(name: str) -> None:
    assert list(disagreements(Lab.load(name))) == []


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


@pytest.mark.parametrize("flaw", short_or_long(["pinned"], ["pinned", "witness", "large"]))
def test_less_knowledge_never_gives_a_better_answer(flaw: str, tmp_path: Path) -> None:
    inventory = _two_nodes(State="Failed") if flaw == "witness" else _two_nodes()
    if flaw == "pinned":
        inventory["resources"][0]["PossibleOwners"] = ["N1"]
    if flaw == "large":
        inventory["vms"][0] |= {"MemoryStartup": 100 * 2**30, "MemoryAssigned": 100 * 2**30}
    assert quick_places(lab_of(inventory, tmp_path))["the overview"].color is Rating.BAD
    assert list(better_with_less(inventory, tmp_path, in_depth=IS_LONG)) == []
