"""Windows' own messages in the account, and the stories that need one event's fields: full volumes and names."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentCause, IncidentKind, VmRecovery, WhatHappened
from hvgui.cluster.results.incident_text import incident_sentence, incident_title
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.incidents.from_logs.account import account_of_logs
from hvgui.lab.incidents.from_logs.wording import with_line_breaks
from tests.harness.answers.jumbled_logs import RECORD, jumbled_excerpts
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.clusters.small_cluster import small_record, small_vm

REASON = "'SQL' failed to start. " + "(Virtual machine ID 1234)\n" * 9 + "A part of {Hyper-V} isn't running."


def cluster_with(state: VmState) -> Cluster:
    return Cluster(small_record((replace(small_vm(state=state), name="SQL", guid="id-of-SQL"),)))


def two_nodes() -> WrittenLogs:
    return WrittenLogs("NODE1 NODE2")


def test_unknown_event_is_told_in_windows_words() -> None:
    logs = two_nodes()
    logs.add(100, "NODE1", 9999, "a", level=2, message=REASON)
    logs.add(110, "NODE1", 9999, "a", level=2, message="Something else")
    assert [line.sentence for line in logs.told().unplaced] == [" ".join(REASON.split()), "Something else"]


@pytest.mark.parametrize("is_in_field", [True, False])
def test_reason_of_a_failed_start_is_whole_and_quoted(is_in_field: bool) -> None:
    logs = two_nodes()
    if is_in_field:
        logs.add(100, "NODE1", 21502, "Virtual Machine SQL", "SQL", REASON)
    else:
        logs.add(100, "NODE1", 12140, "SQL", "id-of-SQL", level=2, message=REASON)
    logs.add(101, "NODE1", 1069, "Virtual Machine SQL", "SQL", "Virtual Machine", message="A resource failed.")
    incident = logs.incident(cluster=cluster_with(VmState.CRITICAL))
    assert " ".join(REASON.split()) in incident.evidence[0].sentence
    assert """A part of {Hyper-V} isn't running.\"""" in incident_sentence(incident, str)
    assert "The cause isn't known" not in incident_sentence(incident, str)


def test_known_error_code_takes_the_place_of_the_quotation() -> None:
    logs = two_nodes()
    logs.add(100, "NODE1", 19100, "SQL", "id-of-SQL", "0x80070020", message="Der Prozess kann nicht zugreifen.")
    assert "Prozess" not in incident_sentence(logs.incident(), str)


def conclusions(happened: WhatHappened) -> list[object]:
    incidents = []
    for incident in happened.incidents:
        parts = tuple(replace(part, reason="") for part in incident.parts)
        incidents.append(replace(incident, parts=parts, evidence=()))
    return [incidents, sorted(event.record_id for line in happened.unplaced for event in line.events)]


@pytest.mark.parametrize("seed", range(6))
def test_no_rule_decides_on_a_message(seed: int) -> None:
    plain = jumbled_excerpts(seed)
    misleading = "SQL01 on NODE2 failed with 0x80070569 (c0130021) in C:\\ClusterStorage\\Volume1"
    worded = [
        replace(excerpt, events=tuple(replace(event, message=misleading) for event in excerpt.events))
        for excerpt in plain
    ]
    first, second = (account_of_logs(logs, zero_ms=MIDNIGHT_MS, cluster=Cluster(RECORD)) for logs in (plain, worded))
    assert conclusions(first) == conclusions(second)


@pytest.mark.parametrize(
    ("path", "title"),
    [
        ("C:\\ClusterStorage\\Volume2\\SQL\\", "Volume2 ran out of space"),
        ("\\\\NAS\\vms\\SQL", "\\\\NAS\\vms ran out of space"),
        ("d:\\VMs", "D: on NODE1 ran out of space"),
        ("", "The storage of SQL ran out of space"),
    ],
)
def test_vm_that_is_still_paused_on_a_full_volume_is_a_lasting_outage(path: str, title: str) -> None:
    logs = two_nodes()
    logs.vm(100, "NODE1", 16060, "SQL", path)
    outage = logs.incident(cluster=cluster_with(VmState.PAUSED_CRITICAL))
    assert (outage.kind, outage.cause, outage.ended_ns) == (IncidentKind.OUTAGE, IncidentCause.VOLUME_FULL, None)
    assert incident_title(outage) == title
    assert [(vm.name, vm.recovery) for vm in outage.vms] == [("SQL", VmRecovery.WAITING)]


@pytest.mark.parametrize(
    ("events", "state"),
    [
        ((16060,), VmState.PAUSED_CRITICAL),
        ((18524,), VmState.PAUSED_CRITICAL),
        ((18524, 18528), VmState.CRITICAL),
        ((18524, 18528), VmState.OFF),
    ],
)
def test_unread_logs_of_another_node_do_not_hide_a_state_that_was_read(events: tuple[int, ...], state: VmState) -> None:
    logs = two_nodes()
    for minute, number in enumerate(events, start=1):
        logs.vm(60 * minute, "NODE1", number, "SQL", "D:\\SQL")
    cluster = cluster_with(state)
    (whole,) = logs.incident(cluster=cluster).vms
    assert whole.recovery is not VmRecovery.UNKNOWN
    for unread in ("NODE2", *(("NODE2", log) for log in WindowsLog)):
        assert [vm.recovery for vm in logs.incident(unread, cluster=cluster).vms] == [whole.recovery]
    # A VM that was read in another state, or on another node, has a past that the logs lack.
    (record,) = cluster.vms.values()
    for other in (replace(record, owner=NodeId(1)), replace(record, state=VmState.RUNNING)):
        (outage,) = logs.incident("NODE2", cluster=Cluster(small_record((other,)))).vms
        assert outage.recovery is VmRecovery.UNKNOWN


@pytest.mark.parametrize("pause_seconds", [99, 101])
def test_pauses_on_one_volume_are_one_outage_that_ends_when_they_resume(pause_seconds: int) -> None:
    logs = two_nodes()
    logs.vm(pause_seconds, "NODE1", 18524, "SQL")
    logs.vm(100, "NODE1", 16060, "SQL", "C:\\ClusterStorage\\Volume2\\SQL")
    logs.vm(700, "NODE2", 16060, "WEB", "C:\\ClusterStorage\\volume2\\WEB")
    logs.vm(4_000, "NODE1", 18526, "SQL")
    logs.vm(4_000, "NODE2", 18518, "WEB")
    outage = logs.incident()
    assert [(part.name, part.cause) for part in outage.parts] == [("Volume2", IncidentCause.VOLUME_FULL)]
    assert [vm.recovery for vm in outage.vms] == [VmRecovery.RESUMED] * 2
    assert outage.known_end_ns == 4_000 * 10**9


def test_name_that_keeps_failing_is_one_problem_with_its_effects() -> None:
    logs = two_nodes()
    for hour in (1, 2, 3):
        logs.add(3_600 * hour, "NODE1", 1228, "Cluster Name", "No token", "1326")
        logs.add(3_600 * hour + 1, "NODE1", 1196, "Cluster Name", "Bad key")
    happened = logs.told()
    (problem,) = happened.incidents
    assert (incident_title(problem), problem.known_end_ns) == ("The network name Cluster Name failed 3 times", None)
    assert happened.unplaced == ()


def test_message_gets_its_line_breaks_back_where_there_is_room() -> None:
    logs = two_nodes()
    logs.add(100, "NODE1", 21502, "Virtual Machine SQL", "SQL", "It failed.\r\n\r\nThe  file is gone.")
    (line,) = logs.told().unplaced
    assert with_line_breaks(line.sentence, line.events).endswith(": It failed.\nThe file is gone.")
    assert with_line_breaks("Other words.", line.events) == "Other words."
