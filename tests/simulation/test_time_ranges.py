"""Where a real cluster's speed is a guess, times are ranges, and what the user knows narrows them."""

import json

import pytest
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Guess, TaskKind, TaskState
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.exchange.recording.events import JobOutcome
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.health.check import first_look
from hvgui.lab.health.trial import try_fix
from hvgui.lab.importing.measured_copies import with_measured_copies
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.requests.health.report import HealthFix
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.simulation.named_requests import requests_named
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.inventories.realistic_inventory import write_realistic_inventory
from tests.harness.request_cases.disk_cases import Grove

FIXED_DISK = [{"kind": "fixed", "name": "data", "size": "20 GB", "volume": "Volume1"}]


def with_file_system(name: str):
    def spoil(content) -> None:
        for volume in content["sharedVolumes"]:
            for part in volume["SharedVolumeInfo"]:
                part["Partition"]["FileSystem"] = name

    return spoil


@pytest.fixture
def lab(tmp_path) -> Lab:
    return Grove(tmp_path, with_file_system("CSVFS_NTFS")).lab


def forecast_once(lab: Lab, request: str, **values: object):
    """Return a forecast from one run. Other seeds hardly change a copy, and each run simulates all its seconds."""
    (asked,) = requests_named(lab.world.cluster, request, values)
    return forecast(lab.world, asked, runs=1)


def moved(lab: Lab, ask=forecast_once):
    """Return the forecast of a storage migration, and the size of its files."""
    vm = next(vm for vm in lab.vms if vm.name == "ERP")
    volume = next(volume for volume in lab.volumes if all(disk.volume != volume.id for disk in vm.disks))
    return ask(lab, "move-storage", vm="ERP", volume=volume.name), sum(disk.file_bytes for disk in vm.disks)


def test_only_a_real_san_may_lack_the_space_to_extend_a_volume(lab: Lab) -> None:
    for each_lab, warns in ((lab, True), (Lab.new(nodes=2, vms=1), False)):
        each_lab.ask("extend-volume", volume="Volume1", size="20 TB")
        assert any("the free space of" in phrase for phrase in each_lab.not_checked) is warns


def test_made_up_lab_has_one_time_and_an_exact_blackout() -> None:
    lab = Lab.new(nodes=2, vms=1)
    for request in ("live-migrate", "quick-migrate"):
        answer = lab.forecast(request, vm=lab.vms[0].name, to=lab.nodes[1 - lab.vms[0].owner].name)
        assert answer.time_range is None
        assert "isn't known" not in answer.message
        assert "or less" not in answer.message


@pytest.mark.slow
def test_copy_on_an_unknown_san_covers_the_published_speeds(lab: Lab) -> None:
    answer, size_bytes = moved(lab, Lab.forecast)
    assert answer.time_range.guess is Guess.STORAGE_SPEED
    assert answer.duration_seconds.high == pytest.approx(size_bytes / 25e6)
    assert answer.duration_seconds.low <= size_bytes / 600e6
    assert answer.message.startswith(f"Will take {answer.time_range.text}. The speed of SAN isn't known.")


@pytest.mark.parametrize("seconds", [1000, 60])
@pytest.mark.parametrize("has_odx", [True, False])
def test_earlier_copy_gives_its_speed_to_the_next_one(lab: Lab, seconds: int, has_odx: bool) -> None:
    lab.ask("set-odx", san="SAN", supported=has_odx)
    lab.ask("enter-copy-time", san="SAN", size="100 GB", took=f"{seconds} s")
    answer, size_bytes = moved(lab)
    expected = seconds * size_bytes / (100 * GIB)
    assert answer.duration_seconds.middle == pytest.approx(expected, rel=0.01)
    assert answer.time_range.ends_seconds == pytest.approx((expected / 1.3, expected * 1.3), rel=0.01)


def test_entered_speed_leaves_only_odx_open_until_that_is_entered_too(lab: Lab) -> None:
    lab.ask("correct-san-speed", san="SAN", speed="1500 MB/s")
    time_range = moved(lab)[0].time_range
    assert (time_range.guess, time_range.high_seconds) == (Guess.ODX, time_range.seconds)
    lab.ask("set-odx", san="SAN", supported=False)
    assert moved(lab)[0].time_range is None


@pytest.mark.parametrize(
    ("name", "guess"), [("CSVFS_ReFS", None), ("CSVFS", Guess.FILE_SYSTEM), ("NTFS", Guess.STORAGE_SPEED)]
)
def test_fixed_disk_has_one_time_only_where_refs_was_read(tmp_path, name: str, guess: Guess | None) -> None:
    time_range = (
        Grove(tmp_path, with_file_system(name)).lab.forecast("add-disks", vm="ERP", disks=FIXED_DISK).time_range
    )
    assert (time_range and time_range.guess) is guess


def live_migration(lab: Lab):
    vm = next(vm for vm in lab.vms if vm.name == "ERP")
    request = next(
        request for node in lab.nodes if not (request := LiveMigrate(vm.id, node.id)).refusals(lab.world.cluster)
    )
    return forecast(lab.world, request, runs=1)


def test_live_migration_has_a_range_and_a_rough_blackout(lab: Lab) -> None:
    answer = live_migration(lab)
    seconds = answer.duration_seconds.middle
    assert answer.time_range.ends_seconds == pytest.approx((seconds / 1.5, seconds * 1.5))
    assert "blackout of about 1 s or less" in answer.message
    assert answer.blackout_seconds.high >= 1.0


@pytest.mark.slow
def test_what_if_gives_the_range_of_a_drain_and_a_rough_blackout(lab: Lab, tmp_path, capsys) -> None:
    path = tmp_path / "real.hvlab"
    lab.save(path)
    cli.main(["whatif", str(path), "--workers", "0"])
    rows = [row for row in capsys.readouterr().out.splitlines() if "is drained  " in row]
    assert any(" to " in row for row in rows)
    assert not any(" ms" in row for row in rows)
    cli.main(["whatif", str(path), "--workers", "0", "--json"])
    ranged = [outcome for outcome in json.loads(capsys.readouterr().out)["outcomes"] if outcome["range_seconds"]]
    assert ranged
    assert all(outcome["range_seconds"][0] < outcome["seconds"] < outcome["range_seconds"][1] for outcome in ranged)


@pytest.mark.slow
def test_fix_that_moves_files_has_a_range() -> None:
    world = Lab.load("inherited-cluster").world
    finding = first_look(world.cluster).finding("volume-full:files")
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == "DC1")
    volume = next(
        volume for volume in world.cluster.volumes if volume not in (vm.disks[0].volume, finding.objects[0].id)
    )
    trial = try_fix(world, replace(finding, fix=HealthFix("", requests=(MoveStorage(vm.id, volume),))))
    assert trial.time_range.low_seconds <= trial.seconds < trial.time_range.high_seconds


def test_unread_link_does_not_shorten_the_setup(tmp_path) -> None:
    cluster = Cluster(barely_read_record(tmp_path))
    vm = next(vm for vm in cluster.vms.values() if vm.name == "DC01")
    request = LiveMigrate(vm.id, next(node for node in cluster.nodes if node != vm.owner))
    answer = forecast(new_world(cluster.record()), request, runs=1)
    assert answer.time_range.guess is Guess.LINK_SPEED
    assert answer.time_range.low_seconds >= cluster.profile.timings.setup_seconds / 1.5
    assert answer.time_range.low_seconds > answer.time_range.seconds / 10


@pytest.mark.parametrize("factor", [0.6, 3.0])
def test_earlier_migration_gives_its_time_to_the_next_one(lab: Lab, factor: float) -> None:
    seconds = round(factor * live_migration(lab).duration_seconds.middle)
    lab.ask("enter-migration-time", vm="ERP", took=f"{seconds} s")
    answer = live_migration(lab)
    assert answer.time_range is None
    assert answer.duration_seconds.middle == pytest.approx(seconds, rel=0.1)


@pytest.mark.parametrize(("gigabits", "is_estimate"), [(10, False), (25, True)])
def test_speed_above_the_published_ones_is_called_an_estimate(tmp_path, gigabits: int, is_estimate: bool) -> None:
    path = tmp_path / "lab.toml"
    nodes = '[[node]]\nname = "A"\n[[node]]\nname = "B"\n[[vm]]\nname = "V"\nnode = "A"\nmemory = "4 GB"\n'
    path.write_text(f'profile = "2022"\n{nodes}[[link]]\nspeed = "{gigabits} Gbit/s"\n', encoding="utf-8")
    lab = Lab.load(str(path))
    lab.ask("set-migration", transport="tcp/ip")
    message = lab.forecast("live-migrate", vm="V", to="B").message
    assert ("The speed above 10 Gbit/s is an estimate." in message) is is_estimate


@pytest.mark.parametrize(("size", "took"), [("10 MB", "1 min"), ("100 GB", "0 s"), ("1 GB", "20 h")])
def test_implausible_copy_is_refused(lab: Lab, size: str, took: str) -> None:
    assert lab.forecast("enter-copy-time", san="SAN", size=size, took=took).result == "refused"


def test_new_reading_keeps_what_was_entered(lab: Lab) -> None:
    newer = lab.world.cluster.record()
    lab.ask("set-odx", san="SAN", supported=False)
    lab.ask("enter-copy-time", san="SAN", size="100 GB", took="1024 s")
    lab.ask("enter-migration-time", vm="ERP", took="3 min")
    kept = with_lab_settings(newer, lab.world.cluster.record())
    assert (kept.sans[0].odx, kept.sans[0].copy_speeds) == (False, (100 * 2**20,))
    assert kept.profile.timings == lab.world.cluster.profile.timings != newer.profile.timings


def test_measured_storage_migration_narrows_the_range_by_itself(lab: Lab) -> None:
    vm = next(vm for vm in lab.vms if vm.name == "ERP")

    def job(state: TaskState) -> JobOutcome:
        return JobOutcome(600_000, TaskKind.STORAGE_MIGRATION, vm.guid.lower(), "ERP", "", "", 0, state)

    record = lab.world.cluster.record()
    assert with_measured_copies(record, [job(TaskState.FAILED)]) is record
    learned = with_measured_copies(record, [job(TaskState.SUCCEEDED)])
    assert with_measured_copies(learned, [job(TaskState.SUCCEEDED)]) is learned
    assert moved(Lab(learned))[0].time_range.ends_seconds == pytest.approx((600 / 1.3, 600 * 1.3), rel=0.01)


def test_storage_migration_beside_another_job_teaches_nothing(lab: Lab) -> None:
    guid = next(vm.guid.lower() for vm in lab.vms if vm.name == "ERP")
    job = JobOutcome(600_000, TaskKind.STORAGE_MIGRATION, guid, "ERP", "", "", 0, TaskState.SUCCEEDED, at_once=1.5)
    record = lab.world.cluster.record()
    assert with_measured_copies(record, [job]) is record


def fixed_disk(lab: Lab, size: str = "20 GB", volume: str = "Volume1"):
    disk = {**FIXED_DISK[0], "size": size, "volume": volume}
    return forecast_once(lab, "add-disks", vm="ERP", disks=[disk]).time_range


@pytest.mark.parametrize("has_odx", [None, True, False])
@pytest.mark.parametrize("seconds", [1000, 10])
def test_timed_zeros_beat_all_that_was_entered(lab: Lab, seconds: int, has_odx: bool | None) -> None:
    if has_odx is not None:
        lab.ask("set-odx", san="SAN", supported=has_odx)
    lab.ask("enter-copy-time", san="SAN", size="100 GB", took="10 min")
    lab.ask("enter-job-time", volume="Volume1", job="zeros", size="40 GB", took=f"{2 * seconds} s")
    time_range = fixed_disk(lab)
    assert (time_range.guess, time_range.depends_on_odx) == (Guess.TIMED_JOBS, False)
    assert time_range.seconds == pytest.approx(seconds, rel=0.01)
    assert time_range.ends_seconds == pytest.approx((0.7 * seconds, 1.75 * seconds), rel=0.01)


@pytest.mark.slow
def test_timed_job_does_not_narrow_another_route(lab: Lab) -> None:
    other_volume = lab.volumes[1].name
    before = (moved(lab)[0].time_range.ends_seconds, fixed_disk(lab, volume=other_volume).ends_seconds)
    lab.ask("enter-job-time", volume="Volume1", job="zeros", size="20 GB", took="5 s")
    assert (moved(lab)[0].time_range.ends_seconds, fixed_disk(lab, volume=other_volume).ends_seconds) == before
    lab.ask("enter-job-time", volume=other_volume, job="import", size="20 GB", took="5 min")
    assert fixed_disk(lab, volume=other_volume).ends_seconds == before[1]


@pytest.mark.parametrize("job", ["move", "import", "clone", "zeros"])
@pytest.mark.parametrize("is_speed_entered", [False, True])
def test_slow_job_widens_every_other_route_of_its_storage(lab: Lab, job: str, *, is_speed_entered: bool) -> None:
    if is_speed_entered:
        lab.ask("correct-san-speed", san="SAN", speed="1500 MB/s")
    source = {"source": "Volume1"} if job in ("move", "clone") else {}
    lab.ask("enter-job-time", volume="Volume1", job=job, size="20 GB", took="4000 s", **source)
    copy = moved(lab)[0].time_range
    for time_range in (copy, fixed_disk(lab, volume=lab.volumes[1].name)):
        assert time_range.low_seconds <= time_range.seconds
        assert time_range.high_seconds >= time_range.size_bytes / (20 * GIB) * 4000


@pytest.mark.parametrize(("took", "is_too_wide"), [("20 s", False), ("2 s", True)])
def test_job_of_another_size_says_less_and_a_short_one_nothing(lab: Lab, took: str, is_too_wide: bool) -> None:
    lab.ask("enter-job-time", volume="Volume1", job="zeros", size="2 GB", took=took)
    time_range = fixed_disk(lab)
    assert time_range.high_seconds > 7 * time_range.low_seconds
    assert time_range.is_too_wide is is_too_wide


@pytest.mark.slow
def test_earlier_copy_allows_for_faster_zeros_and_for_the_export_before_a_clone(lab: Lab) -> None:
    lab.ask("set-odx", san="SAN", supported=False)
    lab.ask("enter-copy-time", san="SAN", size="20 GB", took="200 s")
    assert fixed_disk(lab).ends_seconds == pytest.approx((100 / 1.3, 200 * 1.3), rel=0.01)
    clone = lab.forecast("clone-vm", vm="SPARE", name="NEW").time_range
    assert clone.high_seconds > 2 * clone.seconds


@pytest.mark.parametrize(
    ("values", "code"),
    [({"size": "10 MB"}, "size"), ({"took": "0 s"}, "time"), ({"job": "move"}, "source"), ({"source": "V"}, "source")],
)
def test_implausible_job_is_refused(lab: Lab, values: dict[str, str], code: str) -> None:
    entered = {"volume": "Volume1", "job": "zeros", "size": "20 GB", "took": "1 min"} | values
    assert [problem.code for problem in lab.forecast("enter-job-time", **entered).problems] == [code]


def test_timed_job_outlasts_saving_and_a_new_reading_but_not_an_entered_speed(lab: Lab, tmp_path) -> None:
    newer = lab.world.cluster.record()
    lab.ask("enter-job-time", volume="Volume1", job="zeros", size="20 GB", took="5 min")
    (job,) = lab.world.cluster.sans[0].timed_jobs
    lab.save(tmp_path / "timed.hvlab")
    assert Lab.load(tmp_path / "timed.hvlab").world.cluster.sans[0].timed_jobs == (job,)
    assert with_lab_settings(newer, lab.world.cluster.record()).sans[0].timed_jobs == (job,)
    lab.ask("correct-san-speed", san="SAN", speed="1500 MB/s")
    assert lab.world.cluster.sans[0].timed_jobs == ()


@pytest.mark.slow
def test_merge_has_a_range(lab: Lab) -> None:
    lab.ask("take-snapshot", vm="ERP")
    lab.run_until_idle()
    record = lab.world.cluster.record()
    erp = next(vm for vm in record.vms if vm.name == "ERP")
    grown = replace(erp, disks=tuple(replace(disk, file_bytes=10 * GIB) for disk in erp.disks))
    lab = Lab(replace(record, vms=tuple(grown if vm is erp else vm for vm in record.vms)))
    checkpoint = erp.snapshots[-1]
    answer = lab.forecast("delete-snapshot", vm="ERP", snapshot=checkpoint.id)
    merge = answer.snapshots
    assert merge.merge_range.high_seconds == pytest.approx(merge.merge_bytes / 25e6, rel=0.01)
    assert f"take {merge.merge_range.text}" in answer.message
    assert answer.message.count(merge.merge_range.doubt) == 1


@pytest.mark.slow
def test_plan_fits_its_window_only_if_its_slow_end_does(lab: Lab) -> None:
    def planned(minutes: int):
        return lab.plan_maintenance(start="01:00", end=f"{1 + minutes // 60:02}:{minutes % 60:02}", seeds=2)

    lab.ask("set-migration", move_type_threshold=3001)  # All VMs are saved, which takes the unknown SAN.
    roomy = planned(20 * 60)
    fast_seconds, slow_seconds = roomy.speed_range_seconds
    assert fast_seconds < roomy.range_seconds[0] <= roomy.range_seconds[1] < slow_seconds - 120
    assert roomy.fits_window
    tight = planned(round((roomy.range_seconds[1] + slow_seconds) / 120))
    assert (tight.fits_window, tight.answer) == (False, "unknown" if roomy.can_work else "no")
    assert tight.verdict.startswith("It may not fit.")
    assert any("at the slow end" in finding.text for finding in tight.findings)
    too_short = planned(round(roomy.range_seconds[0] / 60) - 10)
    (too_long,) = (finding for finding in too_short.forecast.findings if finding.kind is FindingKind.TOO_LONG)
    offered = too_long.ways_out[-1].choices
    assert offered.end_ns - too_short.forecast.night.start_ns >= slow_seconds * 1e9


@pytest.mark.slow
def test_runbook_and_its_json_give_the_range_beside_the_old_keys(lab: Lab, tmp_path, capsys) -> None:
    lab.ask("add-disks", vm="ERP", disks=FIXED_DISK)
    lab.run_until_idle()
    path = tmp_path / "own.hvlab"
    lab.save(path)
    assert cli.main(["runbook", str(path), "-o", str(tmp_path / "steps.ps1"), "--json"]) == 0
    (step,) = json.loads(capsys.readouterr().out)["steps"]
    low_seconds, high_seconds = step["range_seconds"]
    assert low_seconds < step["seconds"] < high_seconds == pytest.approx(20 * GIB / 18e6)
    script = (tmp_path / "steps.ps1").read_text(encoding="utf-8-sig")
    assert "1 s to 20 min" in script
    assert "The speed of SAN isn't known." in script


@pytest.mark.slow
def test_rehearsal_gives_the_range_of_a_drain_in_its_json(tmp_path, capsys) -> None:
    inventory = write_realistic_inventory(tmp_path)
    scenario = tmp_path / "drain.toml"
    request = '[[request]]\nat = "1s"\ndo = "drain-node"\nnode = "OAK*"\n'
    scenario.write_text(f'inventory = "{inventory.name}"\n{request}', encoding="utf-8")
    cli.main(["rehearse", str(scenario), "--json"])
    (drain,) = json.loads(capsys.readouterr().out)["requests"]
    low_seconds, high_seconds = drain["range_seconds"]
    assert low_seconds < drain["duration_seconds"] < high_seconds
