"""The HTML report of a maintenance plan."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    Downtime,
    FindingKind,
    MaintenanceForecast,
    NightFinding,
    NodeResult,
    NodeRisk,
    OtherRun,
    Risk,
    Shortcut,
    VmNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine.new_world import new_world
from hvgui.exchange.reports.maintenance_report import maintenance_report, real_rows
from hvgui.exchange.runbook.transcript import RealNight, RealPhase
from tests.harness.answers.made_up_night import START_NS, first_run_only, made_up_night, stopped_at
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.files.html_page import HtmlPage

NAME = "<b>\"x'</b>&"


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    return new_world(small_record((small_vm(0, 0),), 4), seed=1).cluster


def sections(forecast: MaintenanceForecast, cluster: Cluster, night: RealNight | None = None) -> dict[str, str]:
    """The text below each heading, with a bar after each cell. The key of what comes first is empty."""
    body = maintenance_report(forecast, cluster, night=night).partition("</h1>")[2].replace("</td>", "|")
    parts = [re.sub(r"<[^>]+>", "", part).replace("&#39;", "'") for part in re.split(r"</?h2>", body)]
    return dict(zip(["", *parts[1::2]], (" ".join(part.split()) for part in parts[::2]), strict=True))


def test_names_stay_text_in_page_and_chart(cluster: Cluster) -> None:
    forecast = made_up_night(name=NAME)
    way = Alternative(NAME, forecast.choices, NAME)
    forecast = replace(
        stopped_at(forecast, 1, NAME),
        title=NAME,
        findings=(NightFinding(FindingKind.STOPS, Rating.BAD, NAME, (way,)),),
        basis=NAME,
    )
    text = maintenance_report(forecast, cluster, lab_name=NAME)
    page = HtmlPage(text)
    assert "b" not in page.tags and page.links == []
    assert "&amp;lt;" not in text and "\"x'" not in text
    assert f"{NAME}01" in HtmlPage(text[text.index("<svg") : text.index("</svg>") + 6]).words


def test_every_color_of_the_chart_is_defined(cluster: Cluster) -> None:
    for forecast in (made_up_night(window_minutes=100), made_up_night(), stopped_at(made_up_night(), 1, "No.")):
        text = maintenance_report(forecast, cluster)
        assert set(re.findall(r"var\(--([\w-]+)\)", text)) <= set(re.findall(r"--([\w-]+):", text))


def test_schedule_has_clock_times(cluster: Cluster) -> None:
    forecast = made_up_night()
    found = sections(forecast, cluster)
    assert forecast.verdict in found[""] and "Sat 22:00 to Sun 03:00 (5 h)" in found[""]
    assert (
        "NODE02| 22:47 7 min| 22:54 12 min| 23:06 8 min| 23:14 14 min| 23:28 6 min| 23:34 47 min| 25|"
        in found["Schedule"]
    )


def test_report_says_what_was_not_calculated(cluster: Cluster) -> None:
    found = sections(first_run_only(made_up_night()), cluster)
    assert "This report is incomplete." in found[""]
    assert found["If a node fails"].startswith("Not known")
    assert found["What would make it shorter"].startswith("Not known")
    assert "No other seed was tried" in found["Assumptions and limits"]
    assert "incomplete" not in sections(made_up_night(), cluster)[""]


def test_stopped_plan_promises_nothing_about_the_rest(cluster: Cluster) -> None:
    found = sections(stopped_at(made_up_night(), 1, "NODE02 fails."), cluster)
    assert "23:14 Failed|" in found["Schedule"] and found["Schedule"].endswith("NODE04| Not reached| NODE02 fails.")
    assert "before maintenance stops" in found["VMs that are interrupted"]
    assert "Duration" not in found[""] and "What would make it shorter" not in found


def test_interrupted_and_displaced_vms_are_listed(cluster: Cluster) -> None:
    forecast, names = made_up_night(), [node.name for node in cluster.nodes.values()]
    vms = (
        VmNight(0, "SHORT", 0, 0, downtimes=(Downtime(START_NS, START_NS + 28 * MINUTE_NS, 0),)),
        VmNight(1, "OFF", 0, 0, downtimes=(Downtime(START_NS, None, 0),)),
        VmNight(2, "MOVED", 1, 2),
        VmNight(3, "UNLUCKY", 1, 1),
    )
    other_runs = (OtherRun(2, forecast.night.end_ns, interrupted=(0, 3)),)
    found = sections(replace(forecast, night=replace(forecast.night, vms=vms), other_runs=other_runs), cluster)
    assert found["VMs that are interrupted"].endswith(
        f"OFF|{names[0]}|Unavailable from 22:00 on|Doesn't end|| "
        f"SHORT|{names[0]}|Unavailable from 22:00 to 22:28|28 min|| "
        f"UNLUCKY|{names[1]}|Only in 1 of the 2 runs|||"
    )
    assert found["VMs that end on another node"].endswith(f"VMs {names[1]}|{names[2]}|MOVED|")


def test_settings_ways_out_and_shortcuts_are_listed(cluster: Cluster) -> None:
    forecast = made_up_night()
    way = Alternative("Leave out NODE03", forecast.choices, "It isn't patched.")
    found = sections(
        replace(
            forecast,
            choices=replace(forecast.choices, simultaneous_migrations=4, repair_speed=cluster.pool.repair_speed),
            findings=(NightFinding(FindingKind.DOWNTIME, Rating.WARNING, "CAD01 is off.", (way,)),),
            shortcuts=(Shortcut("SMB saves 9 min.", way, 540.0),),
        ),
        cluster,
    )
    assert found["Settings that change"].endswith("Planned Simultaneous live migrations per node|1|4|")
    assert "CAD01 is off. Option: Leave out NODE03. It isn't patched." in found["What to know"]
    assert "SMB saves 9 min." in found["What would make it shorter"]


def test_each_node_has_its_risks_or_is_named_as_not_simulated(cluster: Cluster) -> None:
    risk = NodeRisk(0, "NODE01", Risk("All VMs keep running.", Rating.IN_PROGRESS), Risk("No quorum.", Rating.WARNING))
    text = sections(replace(made_up_night(3), risks=(risk,)), cluster)["If a node fails"]
    assert text.endswith("NODE01| All VMs keep running.| ▲ No quorum.| Not simulated for NODE02 and NODE03.")


def test_transcript_is_set_against_the_forecast_of_its_own_cluster(cluster: Cluster) -> None:
    phases = (
        RealPhase("node01", "drain", 420.0, 600.0, "done", 0.0),
        RealPhase("node01", "restart", 480.0, 300.0, "done", 600.0),
        RealPhase("node02", "drain", 420.0, 60.0, "done", 900.0),
        RealPhase("node02", "restart", 480.0, None, "failed", 960.0),
    )
    forecast = made_up_night()
    night = RealNight("lab", "2026-12-24 22:10", phases, None, 300.0, False, "It stopped.", ("A note.",))
    first, second, *_ = real_rows(forecast, night)
    assert (first.result, first.seconds, second.result) == (NodeResult.DONE, 900.0, NodeResult.FAILED)
    assert second.steps[0].start_ns == START_NS + 15 * MINUTE_NS
    found = sections(forecast, cluster, night)
    assert "47 min, actual 15 min" in found["Timeline"] and "It stopped." in found[""]
    assert "node01|Drain|7 min|10 min|+3 min|" in found["Forecast and reality"]
    other = sections(forecast, cluster, replace(night, cluster="OTHER"))
    assert "actual" not in other["Timeline"] and "It stopped." not in other[""]
    assert "The transcript is from OTHER, not from LAB." in other["Forecast and reality"]


def test_simulated_failure_is_named_but_not_offered(cluster: Cluster) -> None:
    forecast = made_up_night()
    failing = replace(forecast.choices, stays_down=(0,))
    note = NightFinding(FindingKind.NOTE, Rating.IN_PROGRESS, "A note.", (Alternative("Try it", failing),))
    assert sections(replace(forecast, findings=(note,)), cluster)["What to know"].endswith("A note.")
    assert f"{cluster.nodes[0].name} doesn't come back" in sections(replace(forecast, choices=failing), cluster)[""]


def test_findings_come_before_a_chart_that_needs_its_own_page(cluster: Cluster) -> None:
    assert list(sections(made_up_night(), cluster))[1:3] == ["Timeline", "What to know"]
    assert list(sections(made_up_night(64), cluster))[1:3] == ["What to know", "Timeline"]
