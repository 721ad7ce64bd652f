"""What a real cluster has shown of a VM or a node counts for more than what hvgui assumes."""

import json
from collections.abc import Sequence
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.balance_plan import PlannedMove
from hvgui.cluster.results.harm import HarmKind
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.measurements.time_ranges import range_of_moves
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.kept_imports import load_lab
from tests.harness.inventories.measured_inventories import READ_AT, inventory, migration, vm

Json = dict[str, Any]
Move = tuple[float, float]
"""Its seconds, and those of its blackout."""
USUAL: Move = (12.0, 0.5)
BAD: Move = (300.0, 48.0)


def lab_of(content: Json, folder: Path) -> Lab:
    path = folder / "cluster.json"
    path.write_text(json.dumps(content), encoding="utf-8")
    return load_lab(path)


def with_past(own_moves: Sequence[Move], other_moves: int, days_ago: int = 8) -> Json:
    """Return a cluster in which VM0 has made these moves, oldest first, and VM1 some usual ones."""
    moves = [*((0, move) for move in own_moves), *[(1, USUAL)] * other_moves]
    events = []
    for hour, (number, (seconds, blackout_seconds)) in enumerate(moves):
        start, end = migration(number, READ_AT - timedelta(days=days_ago, hours=-hour), seconds)
        end["Properties"][2] = str(blackout_seconds)
        events += [start, end]
    return inventory(vm(0), vm(1), migrationEvents=events)


def move_of(lab: Lab, number: int = 0, to: int = 1) -> Forecast:
    return forecast(lab.world, LiveMigrate(VmId(number), NodeId(to)))


def verb_of(result: Forecast) -> str:
    verbs = {HarmKind.BLACKOUT: "will", HarmKind.POSSIBLE_BLACKOUT: "may"}
    return "".join(verbs[entry.kind] for entry in result.harm.vms)


@pytest.mark.parametrize("other_moves", [0, pytest.param(12, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("own_moves", "is_slow", "verb"),
    [
        ((BAD, BAD), True, "may"),
        ((BAD, USUAL), True, "may"),
        ((USUAL, (300.0, 0.5)), True, ""),
        (((12.0, 8.0),), False, "may"),
        (((12.0, 48.0),), False, "may"),
        ((BAD, USUAL, USUAL), False, ""),
        ((USUAL, USUAL), False, ""),
    ],
)
def test_last_two_moves_widen_only_their_own_vms_range(own_moves, is_slow, verb, other_moves, tmp_path: Path) -> None:
    lab = lab_of(with_past(own_moves, other_moves), tmp_path)
    own = move_of(lab)
    assert own.duration_seconds.middle < 30
    assert (own.duration_seconds.high >= 300, verb_of(own)) == (is_slow, verb)
    assert ("VM0's last" in own.message) is (is_slow or bool(verb))
    other = move_of(lab, 1)
    assert other.duration_seconds.high < 30
    assert verb_of(other) == ""


def test_answer_names_the_record_and_a_drain_and_a_plan_have_it_too(tmp_path: Path) -> None:
    lab = lab_of(with_past((BAD, BAD), 0), tmp_path)
    result = move_of(lab)
    assert "VM0's last two moves took 5 min, with a blackout of 48 s." in result.message
    assert result.blackout_seconds.high == 48
    assert lab.forecast("drain-node", node="N1").duration_seconds.high >= 300
    planned = PlannedMove(VmId(0), NodeId(0), NodeId(1), 1, 12.0, 0.5, 8 * GIB)
    assert range_of_moves(lab.world.cluster, [planned], 12.0).high_seconds >= 300


def test_moves_of_last_year_are_no_recent_record(tmp_path: Path) -> None:
    assert move_of(lab_of(with_past((BAD, BAD), 0, days_ago=300), tmp_path)).time_range.record == ""


@pytest.mark.slow
def test_good_record_does_not_shorten_a_long_blackout(tmp_path: Path) -> None:
    results = []
    for own_moves in ((), (USUAL, USUAL)):
        content = with_past(own_moves, 0)
        content["vms"][0]["CPUUsage"] = 12
        for host in content["hosts"]:
            host["Adapters"][0]["Speed"] = 10**8
        results.append(move_of(lab_of(content, tmp_path)))
    assert verb_of(results[0]) == "will"
    assert results[0].time_range == results[1].time_range


@pytest.mark.slow
@pytest.mark.parametrize("other_moves", [0, 12])
def test_unread_link_is_like_its_peers_and_stays_unknown(other_moves: int, tmp_path: Path) -> None:
    content = inventory(vm(0), vm(1), nodes=3, migrationEvents=with_past((), other_moves)["migrationEvents"])
    read = move_of(lab_of(content, tmp_path), to=2)
    del content["hosts"][2]["Adapters"]
    lab = lab_of(content, tmp_path)
    (link,) = (link for link in lab.world.cluster.links.values() if link.node == 2)
    assert link.bytes_per_second == 10 * GIGABIT
    assert source_of(lab.world.cluster, Input.LINK_SPEED, link).is_guess
    time_range = move_of(lab, to=2).time_range
    assert time_range.guess is Guess.LINK_SPEED
    assert time_range.low_seconds < read.duration_seconds.middle < time_range.high_seconds
    assert time_range.high_seconds < 3 * time_range.low_seconds


@pytest.mark.slow
def test_network_of_which_no_link_was_read_promises_no_losses(tmp_path: Path) -> None:
    content = inventory(vm(0, vcpus=32, gib=128, CPUUsage=40))
    for host in content["hosts"]:
        del host["Adapters"]
    result = move_of(lab_of(content, tmp_path))
    assert result.connections_lost
    assert verb_of(result) == "may"
    assert "Clients may lose their connections." in result.message


@pytest.mark.slow
@pytest.mark.parametrize("query", ["services", "Get-VMSwitch", "recent errors"])
def test_half_read_node_is_no_best_target_unless_all_are(query: str, tmp_path: Path) -> None:
    def rated(*half_read: str) -> list[tuple[int, float]]:
        problems = [{"where": f"{node}: {query}", "message": "Access is denied."} for node in half_read]
        content = inventory(vm(0, NetworkAdapters=[{"SwitchName": "LAN"}]), vm(1, "N3", gib=64), nodes=3)
        for host in content["hosts"]:
            if host["ComputerName"] not in half_read:
                host["Switches"] = [{"Name": "LAN", "SwitchType": "External"}]
        cluster = lab_of(content | {"problems": problems}, tmp_path).world.cluster
        targets = rate_targets(cluster, VmId(0))
        assert HostRatings(cluster).ranked(cluster.vms[VmId(0)]) == [target.node for target in targets]
        return [(target.node, target.stars) for target in targets]

    assert rated() == rated("N1", "N2", "N3") == [(1, 5.0), (2, 5.0)]
    assert rated("N2") == [(2, 5.0), (1, 1.0)]
