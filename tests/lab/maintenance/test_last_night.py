"""The last patch night beside its forecast, and what the next plan learns from it."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.reports.chart_marks import ChartCaption, text_width
from hvgui.exchange.reports.last_night_chart import last_night_chart
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.data_sources import sources_of_plan
from hvgui.lab.maintenance.last_night import compare_last_night
from hvgui.lab.maintenance.night import typical_night, world_at_start
from tests.harness.inventories.logged_nights import DAY, Logs


def saved(logs: Logs, folder: Path, **sections: Any) -> Path:
    (folder / "c.json").write_text(json.dumps(logs.inventory(**sections)), encoding="utf-8")
    return folder / "c.json"


@pytest.mark.slow
def test_forecast_knows_nothing_of_the_night_itself_but_learns_from_the_one_before(tmp_path: Path) -> None:
    quick, slow = (Lab.load(saved(Logs().night(install=install), tmp_path)).compare_last_night() for install in (9, 50))
    assert quick.forecast_seconds == slow.forecast_seconds
    assert quick.forecast_seconds is not None and quick.forecast_seconds < 3 * (18 + 2) * 60, "nor of its slow moves"
    assert slow.sentence.startswith("21 November took 3 h 12 min; hvgui would have said 5")
    assert (slow.brief.rating, slow.nodes[0].seconds_of(NightStep.INSTALL)) == (Rating.WARNING, (3000, 600))
    assert slow.brief.remarks[0].text.startswith("Installing took 2 h longer than forecast.")
    taught = Lab.load(saved(Logs().night(-30 * DAY, 48).night(install=50), tmp_path)).compare_last_night()
    assert (taught.brief.rating, taught.nodes[0].seconds_of(NightStep.INSTALL)) == (Rating.GOOD, (3000, 2880))
    assert "10 min to install (an estimate)" in slow.given
    assert "48 min to install (as on 22 October)" in taught.given


@pytest.mark.slow
@pytest.mark.parametrize(("write_factor", "rating"), [(1.0, Rating.GOOD), (3.0, Rating.UNKNOWN)])
def test_forecast_that_was_fitted_to_much_of_its_night_is_not_green(
    tmp_path: Path, write_factor: float, rating: Rating
) -> None:
    logs = Logs()
    for start in (-30 * DAY, 0):
        for node in (1, 2, 3):
            logs.turn(node, start + (node - 1) * 22, install=10)
    world = Lab.load(saved(logs, tmp_path)).world
    world.cluster.put(replace(world.cluster.past_migrations, write_factor=write_factor))
    comparison = compare_last_night(world)
    assert comparison.brief.rating is rating
    assert ("not how long anything took" in comparison.given) is (rating is Rating.GOOD)


def test_part_of_a_night_is_compared_with_the_same_part_and_is_never_green(tmp_path: Path) -> None:
    part = Lab.load(saved(Logs().night(install=12), tmp_path, migrationEvents=[])).compare_last_night()
    assert (
        part.sentence == "The logs have only part of 21 November. That part took 51 min; hvgui would have said 54 min."
    )
    assert (part.brief.rating, part.table()[1][0][2]) == (Rating.UNKNOWN, "unknown")


def test_night_that_the_lab_cannot_rehearse_has_no_forecast(tmp_path: Path) -> None:
    found = Lab.load(saved(Logs().turn(1, 0).turn(2, 1).turn(3, 2), tmp_path)).compare_last_night()
    assert (found.forecast_seconds, found.sentence.endswith("can't rehearse it in this lab.")) == (None, True)
    for width in (420, 900):
        captions = [mark for mark in last_night_chart(found, width, text_width, 15).marks if type(mark) is ChartCaption]
        assert all(0 <= mark.left <= width - mark.width for mark in captions)
        assert "hvgui" not in [mark.text for mark in captions]


@pytest.mark.parametrize(("release", "minutes"), [("2016", 40), ("2019", 20), ("2022", 10)])
def test_without_history_the_time_to_install_is_an_estimate_for_the_release(release: str, minutes: int) -> None:
    cluster = Lab.new(nodes=2, platform=release).world.cluster
    said = next(sources_of_plan(cluster, filled_in(cluster, 0)))
    assert said.startswith(f"Installing takes {minutes} min per node, an estimate for Windows Server {release}: ")
    assert filled_in(cluster, 0, MaintenanceChoices(install_seconds=600)).install_seconds == 600


@pytest.mark.slow
def test_plan_that_only_fits_without_the_pauses_of_the_last_night_is_no_yes(tmp_path: Path) -> None:
    lab = Lab.load(saved(Logs().turn(1, 0).turn(2, 120).turn(3, 240), tmp_path))
    tight, roomy = (lab.plan_maintenance(end=end, seeds=1) for end in ("02:00", "05:00"))
    assert (tight.fits_window, tight.answer, roomy.answer) == (True, "unknown", "yes")
    assert "as on 21 November, the night takes 2 h 36 min longer" in tight.findings[0].text


@pytest.mark.slow
def test_command_and_report_have_the_night_its_times_and_the_reading(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    command = ["maintenance", str(saved(Logs().night(), tmp_path))]
    plan = ["--seeds", "1", "--workers", "0", "--restart-minutes", "5", "--html", str(tmp_path / "plan.html")]
    main([*command, *plan, "--json"])
    found = json.loads(capsys.readouterr().out)
    assert (found["install_seconds"], found["restart_seconds"], found["last_night"]["real_seconds"]) == (
        1800,
        300,
        7920,
    )
    assert found["basis"].startswith(
        "The plan rests on the reading of 25 Nov 2026, 09:00, with any changes made in the lab. Installing takes 30 "
        "min per node, measured on 21 November, the median of 3 nodes. A restart takes 5 min per node, as entered; on "
        "21 November, it took 8 min."
    )
    page = (tmp_path / "plan.html").read_text(encoding="utf-8")
    assert (found["last_night"]["sentence"] in page, page.count('<svg class="chart"')) == (True, 2)
    assert main([*command, "--last-night"]) == 0
    assert capsys.readouterr().out.startswith(found["last_night"]["sentence"])
    assert main([*command, "--last-night", *plan]) == 2
    assert main(["maintenance", str(saved(Logs(), tmp_path)), "--last-night"]) == 1


@pytest.mark.slow
def test_fitted_pool_repeats_the_repairs_of_the_sample_but_its_forecast_had_no_fit() -> None:
    lab = Lab.sample("inherited-cluster")
    cluster, comparison = lab.world.cluster, lab.compare_last_night()
    nodes = {node.name: node.id for node in cluster.nodes.values()}
    start_ns = cluster.calendar.parse("Thu 22:05", 0)
    choices = MaintenanceChoices(nodes=tuple(nodes[node.name] for node in comparison.nodes), start_ns=start_ns)
    again = typical_night(world_at_start(lab.world, start_ns), filled_in(cluster, 0, choices), lambda: None)
    real, forecast = (sum(node.seconds_of(NightStep.REPAIR)[side] or 0 for node in comparison.nodes) for side in (0, 1))
    assert sum(node.seconds_of(NightStep.REPAIR) for node in again.nodes) == pytest.approx(real, rel=0.1)
    assert forecast != pytest.approx(real, rel=0.15)
    assert "Storage repair is fitted to 15 October: a resync factor of" in " ".join(sources_of_plan(cluster, choices))
