"""A plan for an imported cluster has its real dates, and the load of that night."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.engine.metrics import metrics_sample
from hvgui.lab.maintenance.choices import PlanError
from tests.harness.inventories.measured_inventory import BUSY_SHARE, QUIET_SHARE, measured_inventory, saved


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    return Lab.inventory(saved(measured_inventory(), tmp_path))


def _cpu_share(lab: Lab) -> float:
    return float(metrics_sample(lab.world).vm_cpu_share.mean())


@pytest.mark.slow
def test_plan_for_saturday_night_meets_the_load_of_saturday_night(lab: Lab) -> None:
    plan = lab.plan_maintenance(start="Sat 22:00", seeds=1, processes=0)
    assert plan.forecast.window == "Sat 28 Nov, 22:00 to Sun 29 Nov, 03:00"
    assert plan.forecast.window in plan.report()
    assert plan.runbook().window == plan.forecast.window
    assert lab.plan_maintenance(**plan.options, seeds=1, processes=0).forecast.window == plan.forecast.window
    lab.run_until("Fri 22:30")
    assert _cpu_share(lab) == pytest.approx(QUIET_SHARE, rel=0.3)
    lab.run(seconds=plan.forecast.start_ns / 1e9 - lab.now_seconds + 1800)
    assert str(lab.now) == "2026-11-28 22:30:00"
    assert _cpu_share(lab) == pytest.approx(BUSY_SHARE, rel=0.3)


@pytest.mark.slow
def test_window_without_a_date_begins_after_the_cluster_was_read(lab: Lab) -> None:
    def start(**options: str) -> str:
        return lab.plan_maintenance(nodes=["NODE1"], seeds=1, processes=0, **options).forecast.window[:17]  # type: ignore[arg-type]

    assert start() == "Thu 26 Nov, 22:00"
    assert start(start="Wed 22:00").startswith("Wed 2 Dec, 22:00")
    assert start(start="25 Nov 22:00") == "Wed 25 Nov, 22:00"


@pytest.mark.parametrize(
    ("start", "sentence"),
    [("24 Nov 22:00", "Enter a time after Wed 25 Nov, 00:00"), ("5 Dec 22:00", "before Wed 2 Dec, 23:10")],
)
def test_window_outside_the_coming_week_is_refused(lab: Lab, start: str, sentence: str) -> None:
    with pytest.raises(PlanError, match=sentence):
        lab.plan_maintenance(start=start)


def test_lab_without_dates_runs_until_a_weekday() -> None:
    lab = Lab.new(nodes=2, vms=1)
    lab.run_until("Sun 01:00")
    assert (lab.now, lab.now_seconds) == (None, 25 * 3600)
