"""ReFS and ODX: which jobs they shorten, and where they don't help."""

import pytest

from hvgui import Lab
from hvgui.cluster.values.units import GIB, TIB
from hvgui.engine.metrics import migration_progress

SAN_RATE = 400e6
SCENARIO = """
profile = "{profile}"
{storage}
[[node]]
name = "A"
[[node]]
name = "B"
[[vm]]
name = "APP"
node = "A"
memory = "16 GB"
disk = "40 GB"
{vm}
"""


@pytest.fixture
def load(tmp_path):
    def loaded(profile: str = "2022", storage: str = "", vm: str = "") -> Lab:
        path = tmp_path / "lab.toml"
        path.write_text(SCENARIO.format(profile=profile, storage=storage, vm=vm), encoding="utf-8")
        return Lab.load(str(path))

    return loaded


def with_odx(load) -> Lab:
    return load(storage='[[san]]\nname = "SAN"\nodx = true')


def timed(lab: Lab, request: str, **keys) -> float:
    began_seconds, before = lab.now_seconds, len(lab.tasks)
    lab.ask(request, **keys)
    lab.run_until_idle()
    task = list(lab.tasks)[before]
    assert task.has_succeeded
    return task.record.ended_ns / 1e9 - began_seconds


def fixed_disk_seconds(lab: Lab, size: str = "1024 GB") -> float:
    return timed(
        lab, "add-disks", vm="APP", disks=[{"kind": "fixed", "name": "data", "volume": "Volume1", "size": size}]
    )


def add_volume(lab: Lab) -> None:
    lab.ask("create-lun", san="SAN", name="Second", size="1 TB")
    lab.ask("add-csv", lun="Second")


def test_refs_creates_and_expands_a_fixed_disk_in_seconds(load) -> None:
    lab = load()
    lab.ask("set-file-system", volume="Volume1", file_system="ReFS")
    assert fixed_disk_seconds(lab) == pytest.approx(2.0)
    assert timed(lab, "expand-disk", vm="APP", slot="SCSI 0:0", size="1536 GB") == pytest.approx(1.5)


def test_refs_writes_the_zeros_before_2016(load) -> None:
    lab = load("2012 R2")
    lab.ask("set-file-system", volume="Volume1", file_system="ReFS")
    assert fixed_disk_seconds(lab, "10 GB") == pytest.approx(10 * GIB / SAN_RATE)


def test_volume_of_a_pool_has_refs_unless_another_file_system_is_chosen(load) -> None:
    assert fixed_disk_seconds(load(storage='storage = "direct"'), "64 GB") == pytest.approx(1 + 64 / 1024)
    ntfs = load(storage='[[pool.volume]]\nname = "Volume1"\nfile_system = "NTFS"')
    assert fixed_disk_seconds(ntfs, "64 GB") > 60


def test_odx_writes_the_zeros_on_ntfs(load) -> None:
    assert fixed_disk_seconds(with_odx(load)) == pytest.approx(1 + TIB / 100e9)


def test_odx_copies_inside_the_array_and_reports_the_bytes_of_the_files(load) -> None:
    lab = with_odx(load)
    add_volume(lab)
    size_bytes = lab.vms[0].disks[0].file_bytes
    lab.ask("move-storage", vm="APP", volume="Volume2")
    lab.run(seconds=2)
    (progress,) = migration_progress(lab.world)
    assert progress.link_bytes_per_second == pytest.approx(5 * SAN_RATE / 2), "the array reads and writes"
    assert progress.rest_bytes == pytest.approx(size_bytes - 2 * progress.link_bytes_per_second)
    assert list(lab.world.flows.sharing.links_of.values()) == [(lab.world.rows.san(lab.sans[0].id),) * 2]


def test_odx_does_not_help_a_copy_to_refs(load) -> None:
    lab = with_odx(load)
    add_volume(lab)
    lab.ask("set-file-system", volume="Volume2", file_system="ReFS")
    size_bytes = lab.vms[0].disks[0].file_bytes
    assert timed(lab, "move-storage", vm="APP", volume="Volume2") == pytest.approx(2 * size_bytes / SAN_RATE)


def test_running_job_speeds_up_when_odx_is_turned_on(load) -> None:
    lab = load()
    lab.ask("add-disks", vm="APP", disks=[{"kind": "fixed", "name": "data", "volume": "Volume1", "size": "1024 GB"}])
    lab.run(seconds=10)
    lab.ask("set-odx", san="SAN", supported=True)
    lab.run_until_idle()
    assert lab.tasks[0].duration_seconds == pytest.approx(10 + (1 + TIB / 100e9) * (1 - 10 * SAN_RATE / TIB))


@pytest.mark.slow
def test_refs_merges_by_remapping(load) -> None:
    seconds = {}
    for file_system in ("NTFS", "ReFS"):
        lab = load(vm='load = { disk_growth = "100 MB/s" }')
        lab.ask("set-file-system", volume="Volume1", file_system=file_system)
        lab.ask("take-snapshot", vm="APP", name="Before")
        lab.run(seconds=180)
        seconds[file_system] = timed(lab, "delete-snapshot", vm="APP", snapshot="Before")
    assert seconds["ReFS"] == pytest.approx(1 + seconds["NTFS"] * SAN_RATE / (8 * GIB), rel=0.3)


@pytest.mark.parametrize(
    ("request_", "keys"),
    [("set-odx", {"san": "SAN", "supported": True}), ("set-file-system", {"volume": "Volume1", "file_system": "ReFS"})],
)
def test_2008_r2_has_neither(load, request_, keys) -> None:
    assert load("2008 R2 SP1").forecast(request_, **keys).result == "refused"


@pytest.mark.parametrize(
    ("memory", "written_share"),
    [
        ("load = { memory = 1.0 }", 1.0),
        ("load = { memory = 0.2 }", 0.6 + 0.2 * 0.4),
        ("zero_share = 0.75", 0.25 + 0.2 * 0.75),
    ],
)
def test_saving_and_restoring_follow_the_memory_in_use(load, memory, written_share) -> None:
    lab = load(vm=memory)
    expected = written_share * 16 * GIB / SAN_RATE
    assert timed(lab, "save", vm="APP") == pytest.approx(expected + 0.4, abs=0.01)
    assert timed(lab, "start", vm="APP") == pytest.approx(expected, abs=0.01)
