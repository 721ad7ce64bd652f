"""The chart of an incident never looks better than its account, and the report has every VM."""

from datetime import timedelta
from itertools import combinations

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.incident import (
    BlindSpot,
    BlindSpotKind,
    EvidenceSource,
    IncidentAccount,
    SpanState,
    StateSpan,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.reports.chart_marks import ChartBox, ChartCaption, text_width
from hvgui.exchange.reports.incident_chart import ChartRoom, IncidentChart, drawn_until_ns, incident_chart
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_report import incidents_html
from hvgui.exchange.reports.incident_rows import IncidentRow, incident_rows
from hvgui.lab.incidents.imported_logs import with_logged
from tests.harness.answers.made_up_incidents import (
    CALENDAR,
    after_crash,
    crash,
    evening,
    logged,
    night_of,
    restarted,
    span,
)
from tests.harness.files.html_page import HtmlPage


def rows_of(account: IncidentAccount, *clicked: IncidentRow) -> dict[str, IncidentRow]:
    unfolded = dict(row.fold for row in clicked if row.fold)
    return {row.title: row for row in incident_rows(account, unfolded, NO_RECOVERY_FORECAST)}


def chart_of(account: IncidentAccount, width: int = 720, now_seconds: float = 9_000) -> IncidentChart:
    rows = list(rows_of(account).values())
    room = ChartRoom(width, text_width, 15, can_unfold=True)
    return incident_chart(account, rows, after_crash(now_seconds), IncidentClock(CALENDAR), room)


def color_at(account: IncidentAccount, title: str, seconds: float, now_seconds: float = 9_000) -> str:
    chart = chart_of(account, now_seconds=now_seconds)
    row = chart.spots[list(rows_of(account)).index(title)][0].box
    x = chart.scale.x(after_crash(seconds))
    bars = (mark for mark in chart.marks if isinstance(mark, ChartBox) and row.y < mark.y < row.y + row.height)
    return "".join(bar.edge or bar.fill for bar in bars if bar.x <= x <= bar.x + bar.width)


def report_of(happened: WhatHappened) -> str:
    return "".join(incidents_html(happened, "CLUSTER22", IncidentClock(CALENDAR)))


def test_rows_have_what_failed_and_then_the_vms_by_priority() -> None:
    assert list(rows_of(crash())) == ["HOST3", "DC03", "SAP01", "SQL03", "8 more", "5 of low priority"]
    assert [color_at(crash(), "DC03", seconds) for seconds in (-9, 99, 280, 310)] == ["up", "down", "starting", "up"]


def test_identical_rows_become_one_that_unfolds() -> None:
    same = tuple(restarted(f"VM{number}", 300) for number in range(9))
    account = replace(crash(), vms=(*same, restarted("LATE", 900)))
    rows = rows_of(account)
    assert list(rows) == ["HOST3", "LATE", "VM0 and 8 more"]
    assert {vm.name for vm in same} < set(rows_of(account, rows["VM0 and 8 more"]))


def test_group_shows_its_slowest_vm_and_leaves_out_one_with_another_fate() -> None:
    left_off = replace(restarted("OFF", 360), recovery=VmRecovery.LEFT_OFF, down_seconds=None)
    rows = rows_of(crash(restarted("LATE", 3_000), left_off))
    assert {"LATE", "OFF"} <= set(rows)
    assert rows["8 more"].spans[-1].ended_ns == after_crash(367)


@pytest.mark.slow
def test_thousands_of_vms_unfold_in_portions() -> None:
    account = crash(of_medium_priority=8_000)
    unfolded = rows_of(account, rows_of(account)["8,000 more"])
    assert "7,900 not shown" in rows_of(account, unfolded["7,950 not shown"])
    assert len(rows_of(account, unfolded["8,000 more"])) == 6


@pytest.mark.parametrize("spans", [(), (span(SpanState.DOWN, 0, 60),), (span(SpanState.DOWN, 0, None),)])
def test_vm_is_hatched_when_its_fate_is_unknown(spans: tuple[StateSpan, ...]) -> None:
    lost = VmOutage(name="LOST", recovery=VmRecovery.UNKNOWN, down_seconds=None, spans=spans)
    assert color_at(crash(lost), "LOST", 400) == "hatching"


def test_chart_has_a_hatched_row_when_vms_may_be_missing() -> None:
    assert color_at(replace(crash(), has_all_vms=False), "Other VMs", 400) == "hatching"


def test_nothing_is_drawn_after_the_present() -> None:
    assert color_at(crash(), "DC03", 500) == "up"
    assert color_at(crash(), "DC03", 500, now_seconds=485) == ""


@pytest.mark.parametrize("now_seconds", range(310, 480, 20))
def test_no_ending_lies_across_the_present(now_seconds: int) -> None:
    chart = chart_of(crash(), now_seconds=now_seconds)
    now_x = chart.scale.x(after_crash(now_seconds))
    ending = rows_of(crash())["DC03"].ending
    caption = next(mark for mark in chart.marks if isinstance(mark, ChartCaption) and mark.text == ending)
    assert not caption.left < now_x < caption.left + caption.width


def test_time_before_an_outage_is_hatched_when_its_beginning_was_missed() -> None:
    assert color_at(replace(crash(), began_earlier=True), "DC03", -9) == "hatching"


def test_bars_end_where_the_next_outage_begins() -> None:
    later = replace(crash(), key="later", began_ns=after_crash(450), ended_ns=None)
    assert drawn_until_ns(night_of(crash(), later), crash()) == later.began_ns


def test_outages_of_an_imported_lab_end_with_their_own_clock() -> None:
    real = replace(crash(), ended_ns=None)
    simulated = replace(real, evidence=(replace(real.evidence[0], source=EvidenceSource.SIMULATION),))
    both = with_logged(replace(night_of(simulated), ended_ns=after_crash(5)), night_of(real))
    assert drawn_until_ns(both, simulated) == after_crash(5)
    assert drawn_until_ns(both, real) == night_of().ended_ns


def test_node_that_returns_hours_later_does_not_squeeze_the_vms() -> None:
    node = replace(crash().parts[0], spans=(span(SpanState.DOWN, 0, 8_000),))
    assert chart_of(replace(crash(), parts=(node,))).scale.end_ns < after_crash(900)


@pytest.mark.parametrize("width", [280, 480, 720, 1300])
def test_captions_stay_inside_and_apart(width: int) -> None:
    chart = chart_of(crash(restarted("W" * 100, 900)), width)
    captions = [mark for mark in chart.marks if isinstance(mark, ChartCaption)]
    assert all(0 <= caption.left <= width - caption.width for caption in captions)
    for left, right in combinations(sorted(captions, key=lambda caption: caption.left), 2):
        assert left.y != right.y or left.left + left.width <= right.left


def test_report_has_every_vm_and_the_newest_incident_first() -> None:
    account = crash(of_medium_priority=300)
    page = HtmlPage(report_of(night_of(*evening(), account)))
    assert {vm.name for vm in account.vms} <= set(page.words)
    assert page.text.index("HOST3 crashed") < page.text.index("HOST1 was drained")
    assert "03:12 on Tue 29 Dec" in page.text
    assert "Event 1135 on 3 nodes" in page.words
    assert page.tags.count("svg") == 3
    assert {link.removeprefix("#") for link in page.links} <= set(page.ids)


def test_report_shows_local_time() -> None:
    clock = IncidentClock(CALENDAR, lambda time_ns: time_ns + 60 * MINUTE_NS, timedelta(hours=1))
    chunks = incidents_html(night_of(crash()), "CLUSTER22", clock)
    text = HtmlPage("".join(chunks)).text
    assert "04:12" in text
    assert "UTC+02:00" in text
    assert "03:1" not in text


def test_texts_of_users_and_events_stay_text() -> None:
    markup = '"><b>bold</b>'
    account = replace(crash(restarted(markup, 3_000)), evidence=(logged(0, f"Said {markup}", 1074, markup),))
    page = HtmlPage(report_of(replace(night_of(account), unplaced=(logged(0, f"Odd {markup}", 1673),))))
    assert "b" not in page.tags
    assert {markup, f"Said {markup}", f"Odd {markup}"} <= set(page.words)


def test_report_is_only_green_if_everything_was_read() -> None:
    unread = BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=0, ended_ns=after_crash(0), node="HOST2")
    assert "conclusion good" in report_of(night_of())
    report = report_of(replace(night_of(), blind_spots=(unread,)))
    assert "conclusion good" not in report
    assert "HOST2" in report


def test_unknown_time_of_a_vm_is_one_bar() -> None:
    spans = (span(SpanState.UNKNOWN, 0, 60),)
    lost = VmOutage(name="LOST", recovery=VmRecovery.UNKNOWN, down_seconds=None, spans=spans)
    assert rows_of(crash(lost))["LOST"].spans == (span(SpanState.UNKNOWN, 0, None),)
