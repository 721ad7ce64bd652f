"""Patch nights in the event logs: their steps, and a sentence for everything odd or missing."""

import json
import random
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.past_nights import NOT_COLLECTED, NightStep, PastNight
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.measurements.patch_times import install_time
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.inventories.logged_nights import CAU, CLUSTER, DAY, KERNEL, NIGHT, UPDATES, Logs
from tests.harness.inventories.measured_inventories import inventory, vm

USUAL = [("drain", 2), ("install", 30), ("restart", 8), ("move-back", 2)]
POOL = {"cluster": {"Name": "C", "ClusterFunctionalLevel": 11, "S2DEnabled": True}}


def read(value: dict[str, Any], folder: Path) -> Readings:
    (folder / "c.json").write_text(json.dumps(value), encoding="utf-8")
    return read_inventory(folder / "c.json").record.readings


def last(logs: Logs, folder: Path, **sections: Any) -> PastNight:
    return read(logs.inventory(**sections), folder).nights[-1]


def minutes(night: PastNight, number: int = 0) -> list[tuple[str, float]]:
    return [(step.step.value, round(step.seconds / 60, 1)) for step in night.turns[number].steps]


def test_night_has_the_steps_of_each_node_whatever_the_balancer_and_the_order_of_events(tmp_path: Path) -> None:
    logs = Logs().move(1, 1, 3, -50).move(1, 3, 1, -40).night().move(5, 3, 2, 200)
    for events in (logs.events, logs.migrations):
        random.Random(1).shuffle(events)
    night = last(logs, tmp_path)
    assert (night.name, night.began, night.seconds) == ("21 November", "2026-11-21T22:00:00+01:00", 132 * 60)
    assert [turn.node for turn in night.turns] == ["N1", "N2", "N3"]
    assert [minutes(night, number) for number in range(3)] == [USUAL] * 3
    assert (night.is_complete, night.moved_back, night.at_once, night.notes) == (True, True, 1, ())


def test_date_is_that_of_the_clocks_of_that_night(tmp_path: Path) -> None:
    assert last(Logs(offset_minutes=120).night(90), tmp_path).began == "2026-11-22T00:30:00+02:00"


def test_cluster_aware_updating_gives_the_steps_of_all_nodes_from_its_coordinator(tmp_path: Path) -> None:
    logs = Logs()
    for node in (1, 2):
        start = 50 * (node - 1)
        logs.drain(node, start).restart(node, start + 24, 3).drain(node, start + 31, back=True)
        for number, minute in ((1008, 2), (1010, 22), (1011, 30), (1009, 31)):
            logs.tell(3, CAU, number, start + minute, f"n{node}")
    night = last(logs.tell(3, CAU, 1006, 90), tmp_path, **POOL)
    assert minutes(night) == [("drain", 2), ("install", 20), ("restart", 9), ("move-back", 2), ("repair", 17)]
    assert (night.turns[1].unknown, night.is_complete, night.repaired_first) == ((NightStep.REPAIR,), False, False)
    assert night.notes[1:] == ("Cluster-Aware Updating failed or was canceled.", "N3 wasn't restarted that night.")


def test_crash_and_plain_restart_are_no_nights(tmp_path: Path) -> None:
    logs = Logs().tell(1, UPDATES, 19, -5).tell(1, KERNEL, 12, 0).drain(2, DAY).restart(2, DAY + 5)
    readings = read(logs.inventory(), tmp_path)
    assert readings.nights == ()
    assert readings.about_nights == (
        "The event logs, which go back to 23 August, have no patch night. N2 restarted on 22 November without a sign "
        "of updates, so that doesn't count as a patch night. N1 started on 21 November without having been shut down. "
        "That was a crash, not a patch night."
    )
    later = read(logs.night(-9 * DAY).inventory(), tmp_path)
    assert ([night.name for night in later.nights], "a crash" in later.about_nights) == (["12 November"], True)


def test_only_updates_that_needed_the_restart_make_a_night(tmp_path: Path) -> None:
    def finished(*nodes: int) -> Logs:
        logs = Logs()
        for node in nodes:
            logs.tell(node, UPDATES, 43, -300).tell(node, UPDATES, 19, -299).restart(node, 30 * node)
        return logs

    assert read(finished(1).inventory(), tmp_path).nights == ()
    assert len(last(finished(1, 2), tmp_path).turns) == 2
    setup = [{"MachineName": node, "LogName": "Setup", "Oldest": "2026-01-01T00:00:00Z"} for node in ("N1", "N2")]
    assert read(finished(1, 2).inventory(eventLogs=setup), tmp_path).nights == ()
    dism = Logs().drain(1, 0).tell(1, "Servicing", 1, 3).tell(1, "Servicing", 2, 9).tell(1, "Servicing", 4, 25)
    assert minutes(last(dism.restart(1, 27), tmp_path, eventLogs=setup))[1] == ("install", 25)


def test_one_node_does_not_replace_a_whole_night(tmp_path: Path) -> None:
    both = read(Logs().night(-9 * DAY).turn(1, 0, install=150).inventory(), tmp_path)
    assert ([night.name for night in both.nights], both.about_nights[:20]) == (["12 November"], "Only N1 was patched ")
    older = read(Logs().night(-30 * DAY).inventory(collected="2026-10-25T08:00:00Z"), tmp_path)
    assert older.plus(read(Logs().turn(1, 0).inventory(), tmp_path)).nights == older.nights


def test_missing_logs_say_so(tmp_path: Path) -> None:
    assert read(inventory(vm(1)), tmp_path).about_nights == NOT_COLLECTED
    assert "System log of no node was read" in read(Logs().inventory(eventLogs=[]), tmp_path).about_nights


def test_skipped_node_differs_from_one_whose_log_was_overwritten(tmp_path: Path) -> None:
    logs = Logs().turn(1, 0).turn(3, 90)
    skipped = last(logs, tmp_path)
    assert (skipped.is_complete, skipped.notes) == (True, ("N2 wasn't restarted that night.",))
    logs.oldest["N2"] = DAY
    forgotten = last(logs, tmp_path)
    assert not forgotten.is_complete
    assert forgotten.notes == ("The logs of N2 weren't read, or don't go back to that night.",)


def test_without_migrations_the_cluster_log_gives_the_drain_or_it_is_unknown(tmp_path: Path) -> None:
    logs = Logs().turn(1, 0)
    night = last(logs, tmp_path, migrationEvents=[])
    assert minutes(night) == [("install", 29), ("restart", 6)]
    assert night.turns[0].unknown == (NightStep.DRAIN, NightStep.MOVE_BACK)
    logs.tell(1, CLUSTER, 1641, 0, "VM1", "N1", "N2").tell(1, CLUSTER, 1641, 1, "VM2", "N2")
    assert minutes(last(logs, tmp_path, migrationEvents=[]))[:2] == [("drain", 1), ("install", 31)]


def test_node_without_vms_has_no_drain_if_its_log_is_whole(tmp_path: Path) -> None:
    logs = Logs().tell(1, UPDATES, 43, 0).restart(1, 20).tell(2, UPDATES, 43, 400 * DAY).restart(2, 400 * DAY + 9)
    whole = {"MachineName": "N1", "LogName": "Microsoft-Windows-Hyper-V-VMMS-Admin", "Oldest": "2026-01-01T00:00:00Z"}
    night = last(logs, tmp_path, eventLogs=[whole, *logs.inventory()["eventLogs"]])
    assert (night.is_complete, night.notes[0]) == (True, "No VMs left N1 before the restart.")


def test_two_evenings_are_one_night_without_the_day_between(tmp_path: Path) -> None:
    (night,) = read(Logs().turn(1, 0).turn(2, 45).turn(3, DAY).inventory(), tmp_path).nights
    assert (night.name, night.seconds) == ("21 November to 22 November", (87 + 42) * 60)
    assert night.notes == ("The nodes were patched in 2 parts. The time in between, 23 h, doesn't count.",)
    assert len(read(Logs().night().night(2 * DAY).inventory(), tmp_path).nights) == 2


def test_second_restart_belongs_to_the_same_turn(tmp_path: Path) -> None:
    night = last(Logs().turn(1, 0, back=False).restart(1, 50).drain(1, 57, back=True), tmp_path)
    assert minutes(night)[1:] == [("install", 30), ("restart", 6), ("install", 12), ("restart", 7), ("move-back", 2)]
    assert "N1 restarted twice" in night.notes[0]


def test_next_drain_is_no_move_back(tmp_path: Path) -> None:
    logs = Logs().turn(1, 0, back=False).tell(2, UPDATES, 43, 50).restart(2, 70)
    for place, number in enumerate((1, 3, 2, 4)):
        logs.move(number, 2, 1, 45 + place)
    night = last(logs, tmp_path)
    assert (night.moved_back, minutes(night, 1)[0]) == (False, ("drain", 4))


def test_updates_before_the_drain_do_not_become_the_time_to_install(tmp_path: Path) -> None:
    night = last(Logs().tell(1, UPDATES, 43, -300).drain(1, 0).restart(1, 3), tmp_path)
    assert "installed before the drain" in night.notes[0]
    assert install_time(PROFILES["2022"], [night]).night == ""


@pytest.mark.parametrize(("step_minutes", "is_found"), [(5, True), (15, True), (60, False)])
def test_resync_is_recovered_from_averages(tmp_path: Path, step_minutes: int, is_found: bool) -> None:
    def degraded(minute: float) -> float:
        return 500e9 * max(0.0, min(minute / 38, (38 + 21 - minute) / 21))

    starts = range(-127, 300, step_minutes)
    averages = [sum(degraded(at + part + 0.5) for part in range(step_minutes)) / step_minutes for at in starts]
    about = {"Start": (NIGHT - timedelta(minutes=127)).isoformat(), "StepSeconds": 60 * step_minutes}
    history = [
        {"Series": "ClusterNode.Storage.Degraded", "Name": "N1", "Values": averages, **about},
        {"Series": "Volume.Throughput.Write", "Name": "Volume1", "Values": [1e7] * len(averages), **about},
    ]
    night = last(Logs().turn(1, 0, back=False).drain(1, 60, back=True), tmp_path, history=history, **POOL)
    resync = night.turns[0].resync
    assert (resync is not None, night.is_complete) == (is_found, is_found)
    if resync is not None:
        found = (resync.missed_bytes, resync.seconds, resync.written_bytes)
        assert found == pytest.approx((500e9, 21 * 60, 38 * 60e7), rel=0.03)
        assert [step for step, _ in minutes(night)][3:] == ["repair", "move-back"]


def test_newer_reading_adds_its_nights_and_keeps_the_fuller_account(tmp_path: Path) -> None:
    older = read(Logs().night(-30 * DAY).inventory(collected="2026-10-25T08:00:00Z"), tmp_path)
    newer = read(Logs().turn(3, 90 - 30 * DAY).night().inventory(), tmp_path)
    for both in (older.plus(newer), newer.plus(older)):
        assert [(night.name, len(night.turns)) for night in both.nights] == [("22 October", 3), ("21 November", 3)]


def test_anonymized_night_is_the_same_without_its_names(tmp_path: Path) -> None:
    logs = Logs().night().tell(3, CAU, 1008, 2, "N1.corp").tell(1, CLUSTER, 1641, 0, "Payroll role", "N1", "N2")
    night = last(logs.tell(1, "Payroll", 1, 0), tmp_path)
    content = anonymize_inventory(tmp_path / "c.json")[0]
    assert not [name for name in (b"Payroll", b'"N1', b'"N2', b"corp") if name in content]
    shared = read(json.loads(content), tmp_path).nights[-1]
    assert (shared.began, [turn.steps for turn in shared.turns]) == (night.began, [turn.steps for turn in night.turns])


@pytest.mark.slow
def test_any_mix_of_events_gives_orderly_nights_or_none(tmp_path: Path) -> None:
    kinds = [(KERNEL, 12), (KERNEL, 13), (UPDATES, 43), (UPDATES, 19), (CLUSTER, 1641)]
    kinds += [(CAU, number) for number in range(1007, 1012)]
    for seed in range(60):
        chance, logs = random.Random(seed), Logs().night()
        for _ in range(chance.randrange(30)):
            node, minute = chance.randint(1, 3), chance.randrange(-30, chance.choice((60, 2000)))
            logs.tell(chance.randint(1, 4), *chance.choice(kinds), minute, f"N{node}", "N2")
        logs.events = [event for event in logs.events if chance.random() < 0.7]
        for night in read(logs.inventory(**(POOL if seed % 2 else {})), tmp_path).nights:
            assert all(step.start_seconds >= 0 and step.seconds > 0 for turn in night.turns for step in turn.steps)
