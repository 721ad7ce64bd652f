"""The same failure on each Windows Server release gives the documented downtime."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import cli
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import Mishap, MishapQuestion
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.lab.forecasts.experiments.comparisons import releases_from, simulate_on_release
from hvgui.lab.messages.errors import LabError
from tests.harness.engine.engine_world import NODE1, NODE2, guest, lab_record

CASES = [
    # A node loses power: its VMs boot elsewhere once they are missed, four minutes later from 2016 on.
    (Mishap.NODE_FAILS, "2008 R2", 1, 50, 53),
    (Mishap.NODE_FAILS, "2012 R2", 1, 55, 58),
    (Mishap.NODE_FAILS, "2016", 1, 300, 306),
    (Mishap.NODE_FAILS, "2022", 1, 300, 315),
    # Back within a minute: isolated VMs continue, those of old releases have booted elsewhere.
    (Mishap.NODE_CUT_OFF, "2012 R2", 1, 45, 60),
    (Mishap.NODE_CUT_OFF, "2022", 1, 35, 60),
    # 90 s without storage: VMs fail after a minute, or wait.
    (Mishap.STORAGE_FAILS, "2012 R2", 2, 130, 140),
    (Mishap.STORAGE_FAILS, "2016", 2, 89, 91),
    # Low priority is saved to be moved from 2012 R2 on.
    (Mishap.NODE_DRAINED, "2008 R2", 0, 0, 0),
    (Mishap.NODE_DRAINED, "2022", 1, 5, 60),
]


@pytest.mark.parametrize(("mishap", "release", "count", "least", "most"), CASES)
def test_interruptions_differ_by_release(mishap: Mishap, release: str, count: int, least: float, most: float) -> None:
    vms = replace(guest(0, NODE1), priority=Priority.LOW), guest(1, NODE2)
    found = simulate_on_release(
        lab_record(*vms, nodes=3), PROFILES[release], MishapQuestion(mishap, NODE1), 1
    ).interruptions
    assert found.count == count
    assert least <= found.longest_seconds <= most
    assert not found.still_down


@pytest.mark.parametrize(
    ("question", "why"),
    [
        (MishapQuestion(Mishap.NODE_FAILS, NodeId(9)), "wasn't found in this cluster"),
        (MishapQuestion(Mishap.NODE_DRAINED, NODE2), "because it is down"),
    ],
)
def test_impossible_failure_is_refused_not_reported_as_harmless(question: MishapQuestion, why: str) -> None:
    world = new_world(lab_record(guest(0, NODE1)), 1)
    world.cluster.put(replace(world.cluster.nodes[NODE2], state=NodeState.DOWN))
    with pytest.raises(LabError, match=why):
        releases_from(saved_world.snapshot(world), lambda _: None, question)


SCENARIO = """
title = "A night"
end = "7 min"
[[node]]
name = "N1"
[[node]]
name = "N2"
[[node]]
name = "N3"
[[vm]]
name = "APP"
node = "N1"
memory = "2 GB"
[[request]]
at = "10s"
do = "crash-node"
node = "N1"
"""


@pytest.mark.slow
def test_a_scenario_runs_on_every_platform(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "night.toml"
    path.write_text(SCENARIO)
    assert cli.main(["rehearse", str(path), "--each-platform", "--json"]) == 0
    found = {one["platform"]: one["interruptions"] for one in json.loads(capsys.readouterr().out)["platforms"]}
    assert list(found) == [name for name in PROFILES if name != "R2 (article)"]
    assert found["2008 R2"]["longest_seconds"] < 60
    assert found["2025"]["longest_seconds"] > 300
    assert cli.main(["rehearse", str(path), "--each-platform"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert next(line.split()[4] for line in lines if line.startswith("Windows Server 2012 R2")) == "1"


@pytest.mark.slow
def test_comparison_says_what_happens_only_on_some_releases(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "night.toml"
    path.write_text(SCENARIO + '[[request]]\nat = "20s"\ndo = "set-preferred-site"\nsite = "North"\n')
    assert cli.main(["rehearse", str(path), "--each-platform"]) == 1
    old, new = capsys.readouterr().out.split("Only on 2008 R2, 2008 R2 SP1, 2012 R2:")[1].split("Only on 2016, 2019, ")
    assert "set-preferred-site" in old  # with the reason why it was refused
    assert "2008 R2 doesn't" in old
    assert "has entered the isolated state" in new
    assert "has entered the isolated state" not in old


def test_given_platform_overrides_the_scenarios_own(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "night.toml"
    path.write_text(f'profile = "2008 R2"\n{SCENARIO}')
    assert cli.main(["rehearse", str(path), "--platform", "2019"]) == 0
    assert "has entered the isolated state" in capsys.readouterr().out
    assert cli.main(["rehearse", str(path), "--platform", "Windows 3.1"]) == 2
    assert "The platform profile 'Windows 3.1' doesn't exist." in capsys.readouterr().err
    assert cli.main(["rehearse", str(path), "--each-platform", "--lab", str(tmp_path / "x.hvlab")]) == 2
    assert "--platform" in capsys.readouterr().err


def test_comparison_counts_the_vms_without_a_network(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "link.toml"
    request = '[[request]]\nat = "1s"\ndo = "cut-link"\nnode = "HV01"\nnetwork = "Client"\n'
    path.write_text(f'sample = "small-business"\nend = "5s"\n{request}')
    assert cli.main(["rehearse", str(path), "--each-platform"]) == 0
    rows = [line for line in capsys.readouterr().out.splitlines() if line.startswith("Windows Server")]
    assert rows
    assert all(row.endswith("0 stopped, 8 had no network") for row in rows)
