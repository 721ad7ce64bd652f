"""A lab from a table has a SAN that hvgui has made up, so the times of its storage jobs are ranges."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.rules.knowledge.facts import source_of

pytestmark = pytest.mark.slow

DISK = {"kind": "fixed", "name": "log", "size": "20 GB", "volume": "Volume1"}


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    table = tmp_path / "servers.csv"
    table.write_text("Name,Memory GB,CPUs,Disk GB\nWEB01,2,2,80\nSQL01,4,4,200\n", encoding="utf-8")
    main(["inventory", str(table), "-o", str(tmp_path / "plan.hvlab"), "--nodes", "2"])
    return Lab.load(tmp_path / "plan.hvlab")


def test_storage_jobs_have_ranges_and_migrations_do_not(lab: Lab) -> None:
    forecasts = (
        lab.forecast("add-disks", vm="SQL01", disks=[DISK]),
        lab.forecast("clone-vm", vm="WEB01", name="COPY"),
    )
    for forecast in forecasts:
        assert forecast.time_range.doubt == "The speed of SAN1 isn't known."
        assert forecast.duration_seconds.high > 10 * forecast.duration_seconds.low
    vm = lab.world.cluster.vms[0]
    assert lab.forecast("live-migrate", vm=vm.name, to=lab.nodes[1 - vm.owner].name).time_range is None


def test_earlier_copy_narrows_the_range_and_an_entered_speed_ends_it(lab: Lab) -> None:
    lab.ask("enter-copy-time", san="SAN1", size="100 GB", took="200 s")
    narrowed = lab.forecast("add-disks", vm="SQL01", disks=[DISK | {"size": "50 GB"}], format=False).time_range
    # A copy of half the size takes 100 s. The margin is 1.3, and zeros may be twice as fast.
    assert narrowed.high_seconds == pytest.approx(130, rel=0.02)
    assert narrowed.low_seconds == pytest.approx(100 / 2.6, rel=0.02)
    lab.ask("correct-san-speed", san="SAN1", speed="8 Gbit/s")
    assert lab.forecast("add-disks", vm="SQL01", disks=[DISK]).time_range is None


def test_copy_that_raises_the_bandwidth_makes_no_other_input_a_guess_or_a_fact(lab: Lab) -> None:
    lab.ask("enter-copy-time", san="SAN1", size="100 GB", took="20 s")
    cluster = lab.world.cluster
    assert source_of(cluster, Input.STORAGE_SPEED, cluster.sans[0]) is Source.ESTIMATED
    assert not cluster.sources.is_recorded
