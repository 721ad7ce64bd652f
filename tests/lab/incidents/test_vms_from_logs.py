"""Which VMs were down according to Windows' events, and for how long."""

from __future__ import annotations

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, SpanState, VmRecovery
from hvgui.cluster.results.incident import IncidentCause as Cause
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.clusters.small_cluster import small_record, small_vm

TIMEOUT = ("Volume1", "Disk 1", "STATUS_IO_TIMEOUT(c00000b5)")
SQL_FAILED = ("Virtual Machine SQL", "SQL", "Virtual Machine")


def crashed_c() -> WrittenLogs:
    logs = WrittenLogs()
    logs.add(1000, "A B", 1135, "C")
    logs.unclean_start(1500, "C", "307")
    return logs


def down(incident: IncidentAccount) -> dict[str, float | None]:
    return {vm.name: vm.down_seconds for vm in incident.vms}


@pytest.mark.parametrize(
    "sign",
    [
        (10, "C", 18500, "SQL", "id-of-SQL"),
        (10, "A", 1641, "SQL", "A", "C"),
        (10, "A", 1641, "SQL", "C"),
        (1000, "A B", 1681, "C", "SQL"),
        (1001, "A", 1674, "SCVMM SQL Resources", "Online", "Orphaned"),
    ],
    ids=["start", "move", "old move", "unmonitored", "orphaned"],
)
def test_vm_is_down_from_the_last_heartbeat_until_its_next_start(sign: tuple) -> None:
    logs = crashed_c()
    logs.add(*sign)
    logs.add(1270, "A B", 1641, "SQL", "A", "B")
    logs.vm(1280, "B", 18500, "SQL")
    incident = logs.incident()
    (vm,) = incident.vms
    assert (vm.down_seconds, vm.is_estimate, vm.ran_on, vm.came_back_on) == (300, True, "C", "B")
    assert (incident.nodes, incident.ended_ns) == (("C",), 1280e9)


def test_cluster_gives_roles_ids_and_the_heartbeat_limit() -> None:
    record = replace(small_vm(), role="Payroll")
    logs = WrittenLogs("NODE1 NODE2")
    logs.add(1000, "NODE1", 1135, "NODE2")
    logs.add(1000, "NODE1", 1674, "Payroll", "Online", "Orphaned")
    logs.add(1010, "NODE1", 18500, "Its old name", f"{{{record.guid}}}")
    incident = logs.incident(cluster=Cluster(small_record((record,))))
    assert [(vm.vm, vm.down_seconds) for vm in incident.vms] == [(record.id, 15)]
    assert incident.parts[0].node == 1


def test_vms_that_were_off_or_elsewhere_and_other_roles_are_not_counted() -> None:
    logs = crashed_c()
    logs.vm(10, "C", 18508, "OFF")
    logs.vm(10, "C", 18500, "MOVED")
    logs.add(20, "C", 1641, "MOVED", "C", "A")
    logs.add(20, "A", 1641, "SPARE", "A", "C")
    logs.add(1001, "A", 1674, "Cluster Group", "Online", "Orphaned")
    logs.vm(1100, "A", 18500, "OFF")
    logs.vm(1100, "A", 18500, "UNSEEN")
    logs.vm(50_000, "A", 18500, "SPARE")
    (outage,) = logs.told().outages
    assert (down(outage), outage.roles, outage.has_all_vms) == ({}, (), False)


def test_list_of_vms_may_have_commas_in_names() -> None:
    logs = crashed_c()
    logs.add(1000, "A", 1681, "C", "Web, old, Mail server,SQL")
    logs.vm(1280, "B", 18500, "Web, old")
    assert down(logs.incident()) == {"Web, old": 300, "Mail server": None, "SQL": None}


def test_vm_without_a_start_is_only_called_off_when_all_logs_were_read() -> None:
    logs = crashed_c()
    logs.add(1000, "A", 1681, "C", "SQL")
    assert logs.incident().vms[0].recovery is VmRecovery.LEFT_OFF
    assert logs.incident(("B", WindowsLog.WORKER)).vms[0].recovery is VmRecovery.UNKNOWN
    logs.vm(50_980, "A", 18500, "SQL")
    assert down(logs.incident()) == {"SQL": 50_000}
    assert down(logs.incident(("B", WindowsLog.WORKER))) == {"SQL": None}


def test_unmonitored_is_neither_running_nor_down() -> None:
    logs = WrittenLogs("A C")
    logs.add(1000, "A", 1135, "C")
    logs.add(1000, "C", 1135, "A")
    logs.add(1000, "A", 1681, "C", "SMB, CSV")
    logs.add(1001, "C", 5120, *TIMEOUT)
    logs.vm(1002, "C", 18524, "CSV")
    logs.add(1060, "A", 1682, "C", "SMB, CSV")
    logs.add(1060, "C", 1062, "CLUSTER")
    logs.vm(1062, "C", 18526, "CSV")
    incident = logs.incident()
    assert [(part.name, part.cause) for part in incident.parts] == [("C", Cause.CUT_OFF)]
    assert down(incident) == {"SMB": None, "CSV": 60}
    assert [span.state for span in incident.vms[0].spans] == [SpanState.UNKNOWN]


def test_event_6008_dates_a_power_failure_but_no_downtime() -> None:
    logs = WrittenLogs()
    logs.vm(10, "A", 18500, "SQL")
    local, utc = "EA070B00010002000200000000000000", "EA070B00010002000100000000000000"
    for node, seconds in (("A", 9000), ("B", 9100), ("C", 9250)):
        logs.unclean_start(seconds, node)
    logs.add(9005, "A", 6008, "02:00:00", "02.11.2026", local + utc)
    logs.vm(9300, "A", 18500, "SQL")
    incident = logs.incident()
    assert (incident.began_ns // 1e9, incident.nodes, down(incident)) == (3600, ("A", "B", "C"), {"SQL": None})


@pytest.mark.parametrize(("seconds", "stop", "start"), [(1010, 18510, 18596), (900, 18504, 18500)])
def test_restart_without_a_drain_is_an_outage(seconds: int, stop: int, start: int) -> None:
    logs = WrittenLogs()
    logs.clean_restart(1000, "C")
    logs.vm(800, "C", 18504, "RETIRED")
    logs.vm(seconds, "C", stop, "SQL")
    logs.vm(seconds + 400, "C", start, "SQL")
    retirement, incident = logs.told().incidents
    assert (retirement.kind, [part.name for part in retirement.parts]) == (IncidentKind.CHANGES, ["RETIRED"])
    assert (incident.kind, incident.cause) == (IncidentKind.OUTAGE, Cause.REQUESTED_RESTART)
    assert down(incident) == {"SQL": 400}


def test_critical_pause_is_exact_and_a_later_timeout_explains_it() -> None:
    logs = WrittenLogs()
    logs.vm(1000, "A", 18524, "SQL")
    logs.vm(1300.5, "A", 18526, "SQL")
    assert logs.incident().cause is Cause.UNKNOWN
    logs.add(1230, "A", 5120, *TIMEOUT)
    incident = logs.incident()
    assert (incident.cause, incident.began_ns, down(incident)) == (Cause.STORAGE, 1000e9, {"SQL": 300.5})
    assert (incident.vms[0].is_estimate, incident.vms[0].recovery) == (False, VmRecovery.RESUMED)


def test_paused_volume_alone_takes_no_vm_down() -> None:
    logs = WrittenLogs()
    for seconds in (100, 200, 300):
        logs.add(seconds, "A", 5120, "Volume1", "Disk 1", "STATUS_CLUSTER_CSV_AUTO_PAUSE_ERROR(C0130021)")
    assert logs.told().incidents == ()
    logs.add(5000, "A", 5120, *TIMEOUT)
    incident = logs.incident()
    assert (incident.began_ns, incident.vms, incident.has_all_vms) == (4880e9, (), False)


def test_repeated_failures_of_a_resource_are_retries() -> None:
    logs = WrittenLogs()
    for seconds in (1000, 1010, 1900, 5500):
        logs.add(seconds, "A", 1069, *SQL_FAILED)
    logs.add(5500, "A", 1254, "SQL")
    assert logs.incident().vms[0].recovery is VmRecovery.LEFT_OFF
    logs.vm(9000, "B", 18500, "SQL")
    assert (logs.incident().cause, down(logs.incident())) == (Cause.UNKNOWN, {"SQL": 8000})


def test_other_resources_failed_migrations_and_plain_stops_take_no_vm_down() -> None:
    logs = WrittenLogs()
    logs.vm(10, "A", 18500, "SQL")
    logs.add(100, "A", 1069, "SQL", "SQL", "SQL Server")
    logs.add(200, "A", 1069, "Cluster IP Address", "Cluster Group")
    logs.vm(1000, "A", 21024, "SQL")
    logs.add(1001, "A", 1069, *SQL_FAILED)
    for seconds, number in enumerate((18514, 18512, 18502, 18500), 2000):
        logs.vm(seconds, "A", number, "SQL")
    incidents = logs.told().incidents
    assert [incident.kind.value for incident in incidents] == ["outage", "outage", "problem", "changes", "changes"]
    assert not any(incident.vms for incident in incidents)


@pytest.mark.parametrize(("number", "code"), [(18590, "0"), (18590, "209"), (18602, "209"), (18560, "0")])
def test_guest_crash_has_no_known_end(number: int, code: str) -> None:
    logs = WrittenLogs()
    logs.vm(1000, "A", number, "SQL", code)
    logs.vm(1020, "A", 18514, "SQL")
    incident = logs.incident()
    assert (incident.cause, incident.parts[0].stop_code) == (Cause.GUEST_CRASH, int(code))
    assert (incident.nodes, down(incident)) == ((), {"SQL": None})


def test_guest_crash_does_not_swallow_the_crash_of_its_node() -> None:
    logs = crashed_c()
    logs.vm(700, "C", 18590, "SQL", "0")
    logs.vm(1280, "A", 18500, "SQL")
    assert list(map(down, logs.told().incidents)) == [{"SQL": None}, {"SQL": 300}]


@pytest.mark.parametrize("seeds", [range(30), pytest.param(range(30, 500), marks=pytest.mark.thorough)])
def test_any_jumble_of_events_gives_a_consistent_account(seeds: range) -> None:
    for seed in seeds:
        chance = Random(seed)
        excerpts = _jumble(chance).excerpts({chance.choice("ABCDE"), ("B", chance.choice(list(WindowsLog)))})
        excerpts = [replace(excerpt, clock_ahead_ms=(None, 0)[seed % 2]) for excerpt in excerpts]
        incidents = account_of_logs(excerpts, zero_ms=MIDNIGHT_MS).incidents
        assert len({incident.key for incident in incidents}) == len(incidents)
        for incident in incidents:
            assert incident_sentence(incident, str)
            assert all(line.sentence for line in incident.evidence)
            assert all((vm.down_seconds or 0) >= 0 for vm in incident.vms)
            spans = [span for row in (*incident.parts, *incident.vms) for span in row.spans]
            assert all(span.ended_ns is None or span.began_ns <= span.ended_ns for span in (incident, *spans))


def _jumble(chance: Random) -> WrittenLogs:
    logs = WrittenLogs()
    for _ in range(60):
        node, vm = chance.choice("ABC"), chance.choice(("SQL", "WEB"))
        forms = {
            (12, 13, 1177, 1062, 1063, 6008): (),
            (1135, 1135, 1673, 1680, 1129, 1128, 1564): (node,),
            (1681, 1682): (node, vm),
            (41, 1074, 1001, 1): tuple("1000000"),
            (1641, 1254, 21024): (vm, node),
            (1674,): (vm, "Online", "Orphaned"),
            (1069,): SQL_FAILED,
            (5120, 5142, 1672): (node, "3", "c00000b5"),
            (18500, 18502, 18510, 18512, 18514, 18524, 18526, 18528, 18590, 18596): (vm, vm),
        }
        number, fields = chance.choice([(number, fields) for numbers, fields in forms.items() for number in numbers])
        if chance.random() < 0.2:
            fields = chance.choices(("", " ", "{9}", "-1", ",,", "²", "9" * 5000, node), k=chance.randrange(9))
        logs.add(chance.randrange(chance.choice((300, 9000))), chance.choice("ABC"), number, *fields)
    return logs


@pytest.mark.parametrize(("started_on", "isolated_until_ns"), [("B", 1250e9), ("C", 1400e9)])
def test_isolation_without_a_logged_end_lasts_until_a_failover(started_on: str, isolated_until_ns: float) -> None:
    logs = WrittenLogs()
    logs.add(1000, "A B", 1673, "C")
    logs.add(1000, "A B", 1681, "C", "SQL")
    logs.vm(1250, started_on, 18500, "SQL")
    logs.add(1400, "C", 1062, "CLUSTER")
    spans = logs.incident().parts[0].spans
    assert [span.ended_ns for span in spans if span.state is SpanState.ISOLATED] == [isolated_until_ns]


def test_vm_that_fails_again_after_its_failover_has_its_own_time() -> None:
    logs = crashed_c()
    logs.add(1000, "A B", 1681, "C", "SQL")
    logs.vm(1280, "B", 18500, "SQL")
    logs.add(1300, "B", 1069, *SQL_FAILED)
    sentence = incident_sentence(logs.incident(), lambda time_ns: str(time_ns // 10**9))
    assert sentence.startswith("C crashed at 980. SQL failed at 1300.")


def test_next_start_is_not_told_as_the_time_of_a_crash() -> None:
    logs = WrittenLogs()
    logs.unclean_start(1500, "C", "307")
    assert incident_sentence(logs.incident(), lambda time_ns: str(time_ns // 10**9)).startswith(
        "C crashed before 1500."
    )
