"""What may be concluded about nodes from Windows' events, also from incomplete logs and wrong clocks."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog
from hvgui.cluster.results.incident import BlindSpotKind, IncidentAccount, IncidentKind, SpanState, WhatHappened
from hvgui.cluster.results.incident import IncidentCause as Cause
from hvgui.exchange.inventory.history.anonymous_events import EventNames, anonymous_excerpt
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.nights_from_logs import with_clock_ahead
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.clusters.small_cluster import small_record


def lost_c() -> WrittenLogs:
    logs = WrittenLogs()
    logs.add(1000, "A B", 1135, "C")
    return logs


def crashed_c() -> WrittenLogs:
    logs = lost_c()
    logs.unclean_start(1200, "C", "307")
    return logs


def cut_off_c(*, logs_quorum: bool = True) -> WrittenLogs:
    logs = lost_c()
    logs.add(998, "C", 1135, "A")
    logs.add(998, "C", 1135, "B")
    if logs_quorum:
        logs.add(1040, "C", 1177)
        logs.add(1041, "C", 1146)
    logs.add(1300, "C", 1062, "CLUSTER")
    return logs


def causes(incident: IncidentAccount) -> dict[str, Cause]:
    return {part.name: part.cause for part in incident.parts}


def told(excerpts: list[LogExcerpt]) -> WhatHappened:
    return account_of_logs(excerpts, zero_ms=MIDNIGHT_MS)


@pytest.mark.parametrize(
    ("code", "button", "cause", "words"),
    [
        ("307", "0", Cause.CRASH, "stop error 0x133"),
        ("0", "133742000000000000", Cause.POWER_BUTTON, "power button"),
        ("0", "0", Cause.UNCLEAN_END, "without a stop code"),
    ],
)
def test_event_41_tells_how_a_node_ended(code: str, button: str, cause: Cause, words: str) -> None:
    logs = lost_c()
    logs.unclean_start(1200, "C", code, button)
    incident = logs.incident()
    assert (causes(incident), incident.began_ns) == ({"C": cause}, 980e9)
    lines = {line.event_number: line for line in incident.evidence}
    assert words in lines[41].sentence
    assert lines[1135].logged_on == ("A", "B")


def test_event_1001_proves_a_crash_when_41_has_no_code() -> None:
    logs = lost_c()
    logs.unclean_start(1200, "C")
    logs.add(1500, "C", 1001, "0x0000009e (0x1, 0x3c, 0x0, 0x0)", "MEMORY.DMP", "")
    assert [(part.cause, part.stop_code) for part in logs.incident().parts] == [(Cause.CRASH, 0x9E)]


def test_several_requests_are_one_restart_that_is_not_called_planned() -> None:
    logs = WrittenLogs()
    logs.request(990, "C", "Explorer.EXE")
    logs.request(995, "C")
    logs.clean_restart(1000, "C")
    incident = logs.incident()
    assert causes(incident) == {"C": Cause.REQUESTED_RESTART}
    assert incident.parts[0].requested_by == r"LAB\kim (Explorer.EXE) and LAB\kim (shutdown.exe)"
    assert "plan" not in " ".join(line.sentence for line in incident.evidence)


def test_request_explains_neither_a_crash_nor_a_much_later_shutdown() -> None:
    logs = crashed_c()
    logs.request(900, "C")
    logs.request(900, "A")
    logs.add(9000, "A", 13)
    assert [causes(incident) for incident in logs.told().incidents] == [{"C": Cause.CRASH}, {"A": Cause.UNKNOWN}]


def test_patch_night_is_no_outage_despite_its_side_effects() -> None:
    logs = WrittenLogs()
    logs.vm(10, "A", 18500, "SQL")
    for seconds, node, other in ((1000, "A", "B"), (2000, "B", "C"), (3000, "C", "A")):
        logs.add(seconds - 60, f"{node} {other}", 1641, "SQL", node, other)
        logs.clean_restart(seconds, node)
        logs.add(seconds + 30, other, 5120, "Volume1", "Disk 1", "(c000020c)")
        logs.add(seconds + 30, other, 1127, "NIC", node, "Clients")
    logs.add(3045, "A B", 1135, "C")
    incident = logs.incident()
    assert (incident.kind, incident.nodes, incident.vms) == (IncidentKind.MAINTENANCE, ("A", "B", "C"), ())
    assert incident.has_all_vms
    assert not logs.incident(("B", WindowsLog.WORKER)).has_all_vms


def test_removal_alone_has_no_cause() -> None:
    assert causes(lost_c().incident()) == {"C": Cause.UNKNOWN}


@pytest.mark.parametrize("logs_quorum", [True, False])
def test_cut_off_node_does_not_make_the_others_fail(logs_quorum: bool) -> None:
    logs = cut_off_c(logs_quorum=logs_quorum)
    assert causes(logs.incident()) == causes(logs.incident("A")) == {"C": Cause.CUT_OFF}
    assert causes(logs.incident("A", "B")) == causes(logs.incident("C")) == {"C": Cause.UNKNOWN}
    assert not logs.incident().lost_quorum
    assert not logs.incident("A", "B").lost_quorum


def test_lost_quorum_is_the_effect_of_two_crashes() -> None:
    logs = WrittenLogs()
    for node in "BC":
        logs.add(1000, "A", 1135, node)
        logs.unclean_start(1200, node)
    logs.add(1001, "A", 1177)
    assert causes(logs.incident()) == {"B": Cause.UNCLEAN_END, "C": Cause.UNCLEAN_END}
    assert logs.incident().lost_quorum


def test_node_without_quorum_is_believed_if_the_other_one_had_to_rejoin() -> None:
    logs = WrittenLogs("A B")
    logs.add(1000, "A", 1135, "B")
    logs.add(1010, "A", 1177)
    logs.add(1100, "A B", 1062, "CLUSTER")
    assert causes(logs.incident()) == {"A": Cause.UNKNOWN, "B": Cause.UNKNOWN}


@pytest.mark.parametrize("logs", [crashed_c(), cut_off_c()], ids=["crash", "cut off"])
def test_account_is_completed_under_its_key_when_the_node_can_be_read(logs: WrittenLogs) -> None:
    early, complete = logs.incident("C"), logs.incident()
    assert early.cause is Cause.UNKNOWN is not complete.cause
    assert [(spot.kind, spot.node) for spot in early.blind_spots] == [(BlindSpotKind.LOG_NOT_READ, "C")]
    assert (complete.key, complete.blind_spots) == (early.key, ())


@pytest.mark.parametrize("without", [None, ("C", WindowsLog.CLUSTER)])
def test_later_crash_does_not_explain_an_earlier_loss(without: object) -> None:
    logs = lost_c()
    logs.add(1100, "C", 1062, "CLUSTER")
    logs.unclean_start(9000, "C", "307")
    assert [incident.cause for incident in logs.told(without).incidents] == [Cause.UNKNOWN, Cause.CRASH]


def test_short_log_is_a_blind_spot_and_explains_nothing_before_it() -> None:
    logs = lost_c()
    logs.unclean_start(2000, "C", "307")
    short = [replace(excerpt, from_ms=MIDNIGHT_MS + 1_900_000) for excerpt in logs.excerpts({"A", "B"})]
    happened = told(logs.excerpts({"C"}) + short)
    assert happened.incidents[0].cause is Cause.UNKNOWN
    assert [(spot.kind, spot.ended_ns) for spot in happened.blind_spots] == [(BlindSpotKind.LOG_TOO_SHORT, 1900e9)]


def test_night_is_only_quiet_where_it_was_read() -> None:
    logs, cluster = WrittenLogs("node1.lab.example NODE2"), Cluster(small_record())
    assert logs.told(cluster=cluster).blind_spots == ()
    assert [spot.node for spot in logs.told("NODE2", cluster=cluster).blind_spots] == ["NODE2"]
    assert told([replace(excerpt, is_cut=True) for excerpt in logs.excerpts()]).blind_spots
    assert told([]).sources == ()


def test_excerpts_may_overlap_repeat_and_come_in_any_order() -> None:
    whole = crashed_c().excerpts()
    halves = [replace(excerpt, events=excerpt.events[:1], until_ms=MIDNIGHT_MS + 1_201_000) for excerpt in whole]
    assert told([*reversed(whole), *halves, *whole]) == told(whole)


@pytest.mark.parametrize("is_measured", [True, False])
@pytest.mark.parametrize("ahead_ms", [-280_000, 280_000])
@pytest.mark.parametrize("node", ["A", "C"])
def test_wrong_clock_changes_no_cause(node: str, ahead_ms: int, is_measured: bool) -> None:
    for logs in (crashed_c(), cut_off_c()):
        excerpts = [with_clock_ahead(excerpt, ahead_ms * (excerpt.node == node)) for excerpt in logs.excerpts()]
        if is_measured:
            assert told(excerpts) == logs.told()
        else:
            (incident,) = told([replace(excerpt, clock_ahead_ms=None) for excerpt in excerpts]).incidents
            assert causes(incident) == causes(logs.incident())


def test_nodes_that_crash_in_turn_are_not_taken_for_a_partition_with_wrong_clocks() -> None:
    logs = WrittenLogs("A B")
    logs.add(1000, "A", 1135, "B")
    logs.unclean_start(1200, "B", "307")
    logs.add(1400, "B", 1135, "A")
    logs.unclean_start(1600, "A")
    incidents = told([replace(excerpt, clock_ahead_ms=None) for excerpt in logs.excerpts()]).incidents
    assert list(map(causes, incidents)) == [{"B": Cause.CRASH}, {"A": Cause.UNCLEAN_END}]


def test_start_with_a_wrong_hardware_clock_is_corrected() -> None:
    logs = WrittenLogs()
    logs.add(7000, "A B", 1135, "C")
    logs.unclean_start(3600, "C", "307")
    logs.add(7260, "C", 1, "2026-11-02T02:01:00.0000000Z", "2026-11-02T01:01:00.0000000Z")
    (part,) = logs.incident().parts
    assert (part.cause, part.spans[-1].ended_ns) == (Cause.CRASH, 7240e9)


@pytest.mark.parametrize("is_anonymous", [False, True])
@pytest.mark.parametrize(
    ("fields", "moved_seconds"),
    [
        (["2"], 0),
        (["2", "", "4"], 0),
        (["3600000", "2", "", "4"], 0),
        (["1", "svchost.exe", "2"], 3600),
        (["3600000", "1", "svchost.exe", "2"], 3600),
    ],
)
def test_waking_moves_no_earlier_event_but_setting_the_clock_does(fields, moved_seconds, is_anonymous) -> None:
    logs = WrittenLogs()
    logs.unclean_start(1000, "C", "307")
    before = logs.incident()
    logs.add(7260, "C", 1, "2026-11-02T02:01:00.0000000Z", "2026-11-02T01:01:00.0000000Z", *fields)
    excerpts = logs.excerpts()
    if is_anonymous:
        names = EventNames(name=lambda _: "name1", computer=str, guid=str, knows=bool)
        excerpts = [anonymous_excerpt(excerpt, names) for excerpt in excerpts]

    (after,) = told(excerpts).incidents

    assert after.parts[0].spans[-1].ended_ns - before.parts[0].spans[-1].ended_ns == moved_seconds * 1e9


def test_isolation_and_quarantine_are_states_of_one_loss() -> None:
    logs = lost_c()
    logs.add(1000, "A", 1673, "c")
    logs.add(1240, "A", 1682, "C", "")
    logs.add(1300, "A", 1672, "C", "3", "2026/11/02-02:21:40")
    logs.add(8500, "C", 1062, "CLUSTER")
    spans = [(span.state, span.ended_ns) for span in logs.incident().parts[0].spans]
    assert spans == [
        (SpanState.DOWN, 1000e9),
        (SpanState.ISOLATED, 1240e9),
        (SpanState.DOWN, 1300e9),
        (SpanState.QUARANTINED, 8500e9),
    ]


def test_unknown_forms_are_listed_and_not_interpreted() -> None:
    logs = WrittenLogs()
    logs.add(1, "A", 1673, "C", "Group 1", "Group 2", "1", "2")
    logs.add(2, "A", 1650, "10.0.0.1:~3343~", "10.0.0.2:~3343~")
    logs.add(3, "A", 1135, "7", "C")
    logs.add(4, "A", 1135, "C", provider="Backup")
    logs.add(5, "A", 41, "<b>{0}</b>", *"000000")
    logs.add(6, "A", 1673)
    happened = logs.told()
    assert happened.incidents == ()
    assert [line.event_number for line in happened.uninterpreted] == [1135, 1135, 41, 1673]
    assert "<b>{0}</b>" in happened.uninterpreted[2].sentence


def test_witness_and_network_fail_without_any_vm_being_called_down() -> None:
    logs = WrittenLogs()
    for seconds in (1000, 1900, 2800):
        logs.add(seconds, "A", 1564, "File Share Witness", r"\\files\witness")
    logs.add(9000, "A B", 1127, "C - NIC", "C", "Clients")
    logs.add(9100, "A", 1125, "C - NIC", "C", "Clients")
    witness, network = logs.told().incidents
    assert (witness.cause, witness.vms) == (Cause.WITNESS, ())
    assert (network.cause, network.parts[0].reached_from, network.ended_ns) == (Cause.NETWORK, "C", 9100e9)


def test_accusations_of_a_cut_off_node_are_one_line_that_names_it() -> None:
    evidence = cut_off_c(logs_quorum=True).incident().evidence
    assert {line.sentence for line in evidence if line.event_number == 1135} == {
        "C was reported as removed from the cluster.",
        "C, which was cut off, reported A and B as removed.",
    }


def test_comment_of_a_restart_is_quoted() -> None:
    logs = WrittenLogs()
    logs.clean_restart(1000, "A")
    logs.add(1001, "A", 1074, "shutdown.exe", "A", "", "0", "", "Ticket {42}", "kim")
    assert any(line.sentence.endswith("Comment: Ticket {42}") for line in logs.incident().evidence)
