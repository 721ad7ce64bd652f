"""The files that hvgui 0.16 has kept beside a recording. They know of a crash of HV03, and that Volume4 is full."""

import contextlib
import shutil
from pathlib import Path

import msgspec
import pytest

from hvgui import Lab
from hvgui.exchange.delivery.keys_of_0_16 import heirs_of_0_16
from hvgui.exchange.delivery.recipients import recipients_in
from hvgui.exchange.recording.recording import Recording
from hvgui.lab.attention.news import Present, news_for
from hvgui.lab.attention.told import OF_ALERTS, ToldIncident
from hvgui.lab.daily.morning import morning_of
from hvgui.lab.daily.news import telling_of
from hvgui.lab.daily.told import TERMINAL, error_event, load_readers, reported_path
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.practice.played_restarts import PlayedRestarts
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.real_cluster.steps.night.night_guidance import guidance_of
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.played_recipient import PlayedRecipient
from tests.harness.real_cluster.stepped_source import SteppedSource

KEPT = Path(__file__).parents[2] / "data" / "recordings" / "0.16"
NAME = "2-practice-reported-and-followed.hvrec"
ADDRESS_KEY = "d8ecfd3981b394dd"
CRASH = ToldIncident(frozenset({"hv03"}), 1793714448164, 1793714784501, 1, is_over=True, key="a", nodes=("HV03",))


@pytest.fixture
def recording(tmp_path: Path) -> Path:
    shutil.copytree(KEPT, tmp_path, dirs_exist_ok=True)
    return tmp_path / NAME


@pytest.mark.slow
def test_report_tells_nothing_again(recording: Path) -> None:
    told = load_readers(recording)[ADDRESS_KEY]
    morning = morning_of(str(recording), lambda _: None)
    for _ in range(2):
        report, told, _ = telling_of(morning, told, told.until_ms)
        assert (report.has_news, report.new, report.gone) == (False, (), ())
        assert {line.key for line in report.remaining} == {"volume-full:volume4", "node-removed"}


def test_errors_that_were_reported_stay_told(tmp_path: Path) -> None:
    reported_path(tmp_path / NAME).write_text('{"terminal": {"event_numbers": [7]}}')
    assert load_readers(tmp_path / NAME)[TERMINAL].events == {error_event(7)}


def test_waiting_alerts_are_delivered_and_their_outage_is_no_news(recording: Path, monkeypatch) -> None:
    address, other = PlayedRecipient("ann"), PlayedRecipient("bob")
    monkeypatch.setattr("hvgui.real_cluster.alerts.outbox.heirs_of_0_16", lambda *_: {"ann": ADDRESS_KEY})
    for _ in range(2):  # The second time, the file has today's form.
        outbox = AlertOutbox(Path(f"{recording}-alerted"), [address, other], pytest.fail)
        outbox.deliver()
        news = news_for(OF_ALERTS, outbox.alerted().told, Present(CRASH.until_ms, incidents=[CRASH]))
        assert news.incidents == news.ended_incidents == []
    assert [one.partition(": ")[2] for one in address.subjects] == ["HV03 dropped out of the cluster", "HV03 is back"]
    assert other.subjects == []


def test_keys_of_0_16_are_still_known() -> None:
    lines = ("mailtos://hv:s3cret@127.0.0.1?from=a@example.com&to=b@example.com,c@example.com", "json://127.0.0.1/a")
    mail, web = "656ca47e847faa1d", "b4fb31fece6f605c"
    assert list(heirs_of_0_16(recipients_in("\n".join(lines)), {mail, web}).values()) == [mail, mail, web]


def test_end_of_an_outage_that_was_open_is_still_told(tmp_path: Path) -> None:
    told = {"subjects": ["hv03"], "began_ms": CRASH.began_ms, "until_ms": CRASH.began_ms, "times": 1, "is_over": False}
    outage = {"told": told, "title": "HV03 failed", "nodes": ["HV03"], "vms": []}
    alerted = {"since_ms": 1, "outages": [told], "troubles": {"outages": [outage], "is_lost": True}}
    (tmp_path / "alerted").write_bytes(msgspec.json.encode({"alerted": alerted}))
    known = AlertOutbox(tmp_path / "alerted", [], pytest.fail).alerted().told
    news = news_for(OF_ALERTS, known, Present(CRASH.until_ms, incidents=[CRASH]))
    assert (news.incidents, len(news.ended_incidents), news.is_read_again) == ([], 1, True)


@pytest.mark.slow
def test_night_goes_on_where_it_stood(recording: Path) -> None:
    """NODE1 is done, and NODE2 has just gone down for its restart."""
    record = Lab.new(nodes=3, vms=3, memory="256 GB", platform="2022", storage="san").world.cluster.record()
    restarts = PlayedRestarts(SimulatedCluster(record))
    restarts.simulated.apply(DrainNode(1))
    restarts.simulated.advance(160)
    restarts.begin("NODE2")
    restarts.simulated.advance(20)
    source = SteppedSource(restarts.simulated)
    source.before_reading = restarts.go_on
    path = recording.with_name("3-in-a-patch-night.hvrec")
    with Recording.open(path) as kept:
        (night,) = kept.nights()
    assert [turn.phase.name for turn in night.turns] == ["DONE", "RESTARTING", "WAITING"]

    cluster = CarriedCluster(path, source)
    with contextlib.closing(cluster.session):
        cluster.read(12, seconds=15)
        look = cluster.session.live.night.look
    assert (look.night.turns[0], look.night.decisions) == (night.turns[0], night.decisions)
    assert (look.night.turns[1].restarts, look.night.turns[1].phase.name) == (1, "CHECKING")
    assert guidance_of(look).step.request == ResumeNode(1, failback=True)
