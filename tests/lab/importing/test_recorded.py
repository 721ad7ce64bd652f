"""A recording as the input of an import: its last moment, with the history that Windows doesn't keep."""

import json
from datetime import UTC, date, datetime

import pytest
from msgspec.structs import replace

from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import RECORDED_WEEK, Input
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.sources import origin_of
from hvgui.cluster.rules.measurements.usage_history import memory_history, volume_history
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.events import JobOutcome
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.lab.capacity.right_sizing import right_sizing
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.recorded import import_full_reading
from hvgui.simulation.lab import Lab
from tests.harness.real_cluster.recorded_clusters import DAY_MS, HOUR_MS, START_MS, MadeUpReadings, record

FIRST_DAY = datetime.fromtimestamp(START_MS / 1000, UTC).date().toordinal()


@pytest.fixture(scope="module")
def days(tmp_path_factory):
    """Twelve days: none on the third, a silent node on the fourth, and a volume is extended on the fifth.

    The first VM is busy only from noon on. The first volume grows by 10 GB a day.
    """
    path, cluster = tmp_path_factory.mktemp("recording") / "office.hvrec", MadeUpReadings(migrate_every_ms=6 * HOUR_MS)
    answering = cluster.nodes
    for day in (0, 1, *range(3, 12)):
        cluster.time_ms, cluster.nodes = START_MS + day * DAY_MS, answering
        cluster.free_bytes[0] -= 10 * GIB * (2 if day == 3 else 1)
        if day == 3:
            cluster.silence([node.name for node in answering].index(cluster.vms[0].node))
        if day == 4:
            first, *others = cluster.record.volumes
            extended = replace(first, size_bytes=first.size_bytes + 500 * GIB)
            cluster.record = replace(cluster.record, volumes=(extended, *others))
            cluster.free_bytes[0] += 500 * GIB
        for cluster.cpu[0] in (0.02, 0.2):
            record(path, cluster, DAY_MS // 2, HOUR_MS, DAY_MS)
    cluster.time_ms = START_MS + 12 * DAY_MS
    record(path, cluster, HOUR_MS, HOUR_MS)
    return path, cluster


@pytest.fixture(scope="module")
def imported(days):
    return import_inventory(days[0])


@pytest.mark.slow
def test_recorded_week_becomes_the_load_curves_and_finds_oversized_vms(days, imported):
    cluster = Cluster(imported.record)
    vm = next(vm for vm in cluster.vms.values() if vm.guid == days[1].vms[0].id)
    hours = vm.load.cpu.recorded
    assert sum(hours[hour] for hour in range(168) if hour % 24 < 12) / 84 == pytest.approx(0.02, rel=0.15)
    assert sum(hours[hour] for hour in range(168) if hour % 24 >= 12) / 84 == pytest.approx(0.2, rel=0.15)
    assert vm.load.memory.level * vm.memory.settings.startup_bytes == pytest.approx(0.3 * vm.memory_bytes, rel=0.02)
    for what in (Input.CPU_LOAD, Input.MEMORY_DEMAND, Input.DISK_LOAD):
        assert origin_of(cluster, what, vm) == RECORDED_WEEK
    sizing = right_sizing(cluster)
    assert sizing.judged == 8 and sizing.vms and not any(advice.is_idle for advice in sizing.vms)


def test_days_without_readings_or_without_a_node_are_gaps_and_not_drops(days, imported):
    memory = dict(memory_history(imported.record.readings).days)
    assert [day.toordinal() - FIRST_DAY for day in memory] == [0, 1, *range(4, 12)]
    assert list(memory.values()) == pytest.approx([days[1].assigned.sum()] * 10, rel=0.001)


def test_extended_volume_doesnt_seem_to_have_emptied(days, imported):
    used = dict(volume_history(imported.record.readings, [imported.record.volumes[0].name]).days)
    assert date.fromordinal(FIRST_DAY + 2) not in used
    growth = [(size - used[min(used)]) / GIB for size in used.values()]
    assert growth == pytest.approx([10 * (day.toordinal() - FIRST_DAY) for day in used], abs=0.3)


def test_earlier_full_reading_knows_nothing_of_what_came_later(days):
    with Recording.open(days[0]) as recording:
        early = import_full_reading(recording.full_reading_at(START_MS + DAY_MS), recording).record
    assert origin_of(Cluster(early), Input.CPU_LOAD, early.vms[0]).how == (
        "1 of 7 days in the recording; the others repeat them"
    )
    assert {len(series.by_day()) for series in early.readings.history} == {1}
    assert len(early.past_migrations.migrations) == 3


def test_measured_migrations_calibrate_and_logged_ones_count_once(days, imported):
    past = imported.record.past_migrations
    assert past.within_share is not None and {each.seconds for each in past.migrations} == {20.0}
    assert any(f"has measured {len(past.migrations)} of them" in str(each) for each in imported.findings)
    with Recording.open(days[0]) as recording:
        full = recording.full_reading_at(recording.last_ms)
        job = next(each for each in recording.happenings(0, full.time_ms) if isinstance(each, JobOutcome))
        events = [
            {
                "Id": number,
                "TimeCreated": datetime.fromtimestamp(job.started_ms / 1000 + seconds, UTC).isoformat(),
                "MachineName": job.node,
                "Properties": [job.vm_name, job.vm],
            }
            for number, seconds in ((20413, 3), (20418, 24))
        ]
        content = json.dumps(json.loads(full.inventory) | {"migrationEvents": events}).encode()
        merged = import_full_reading(replace(full, inventory=content), recording).record.past_migrations.migrations
    assert [each.seconds for each in merged] == [21.0] + [20.0] * (len(past.migrations) - 1)


@pytest.mark.slow
def test_only_the_newest_measured_migrations_calibrate(days, imported, monkeypatch):
    monkeypatch.setattr("hvgui.lab.importing.recorded.MAX_MEASURED_MIGRATIONS", 12)
    newest = import_inventory(days[0]).record.past_migrations.migrations
    assert [past.began for past in newest] == [past.began for past in imported.record.past_migrations.migrations[-12:]]


def test_command_for_labs_says_that_a_recording_is_none(days, capsys):
    assert main(["verify", str(days[0])]) == 2
    assert "office.hvrec is a recording, not a lab" in capsys.readouterr().err


@pytest.mark.slow
def test_last_moment_has_its_states_and_a_silent_node_makes_the_verdict_unknown(tmp_path, capsys):
    path, cluster = tmp_path / "office.hvrec", MadeUpReadings()
    record(path, cluster, 10_000)
    assert main(["health", str(path), "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["cards"][0]["rating"] == "good"
    cluster.vms = (replace(cluster.vms[0], state=VmState.OFF), *cluster.vms[1:])
    cluster.silence(1)
    record(path, cluster, 10_000)
    last = Lab.load(path).world.cluster.record()
    assert next(vm for vm in last.vms if vm.guid == cluster.vms[0].id).state is VmState.OFF
    assert (Topic.NODE, (1,)) in [(gap.topic, gap.nodes) for gap in last.gaps.gaps]
    assert main(["health", str(path), "--json", "--strict"]) == 1
    assert json.loads(capsys.readouterr().out)["cards"][0]["rating"] == "unknown"


@pytest.mark.slow
def test_commands_say_that_a_practice_recording_is_simulated_and_that_it_is_damaged(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr("hvgui.lab.capacity.options.MAX_VMS_OF_NIGHT", 0)
    path, cluster = tmp_path / "practice.hvrec", MadeUpReadings()
    cluster.origin = ReadingOrigin(cluster.origin.cluster, is_practice=True, utc_offset_minutes=60)
    record(path, cluster, 10_000)
    path.write_bytes(bytes(100) + path.read_bytes()[100:])
    for command in (["health"], ["capacity"], ["inventory", "-o", str(tmp_path / "new.hvlab")]):
        assert main([*command, str(path)]) == 0
        printed = "".join(capsys.readouterr())
        assert "practice cluster, which is simulated, as it was at 2027-01-15 01:00" in printed
        assert "practice.hvrec is damaged" in printed
    assert Lab.load(tmp_path / "new.hvlab").world.cluster.name == "CLUSTER1 (simulated)"


def test_other_file_with_the_name_of_a_recording_is_refused(tmp_path, capsys):
    (path := tmp_path / "office.hvrec").write_text("Hello")
    with pytest.raises(InventoryError, match="isn't a recording"):
        Lab.load(path)
    for command in (["health"], ["inventory", "-o", str(tmp_path / "new.hvlab")], ["collect", "--anonymize", "--file"]):
        assert main([*command, str(path)]) == 2
        assert "office.hvrec isn't a recording of hvgui" in capsys.readouterr().err
