"""What Windows' events tell besides the loss of a node. The sequences follow published logs, with our own names."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import EventProvider, WindowsLog
from hvgui.cluster.results.evidence_text import blind_spot_sentences, quiet_rating
from hvgui.cluster.results.incident import IncidentAccount, IncidentCause, IncidentKind, Symptom, VmRecovery
from hvgui.cluster.results.incident_series import series_of
from hvgui.cluster.results.incident_text import incident_rating, incident_sentence, incident_title
from hvgui.cluster.results.rating import Rating
from tests.harness.answers.written_logs import WrittenLogs
from tests.harness.clusters.small_cluster import small_record, small_vm

HOUR = 3_600
IN_USE = ("%%2147942432", "0x80070020")
NAME_FAILED = ("Cluster Name", "Cluster Group", "Network Name")


def second(time_ns: int) -> str:
    return str(time_ns // 10**9)


def sentence(incident: IncidentAccount) -> str:
    return incident_sentence(incident, second)


def cluster_with(state: VmState = VmState.RUNNING) -> Cluster:
    vm = replace(small_vm(state=state), name="SQL", guid="id-of-SQL")
    return Cluster(replace(small_record((vm,)), collected="2026-11-03T01:00:00+01:00"))


def two_nodes() -> WrittenLogs:
    return WrittenLogs("NODE1 NODE2")


# A VM that can't start


@pytest.mark.parametrize(
    "failed",
    [
        ("Virtual Machine Configuration SQL", "SQL", "Virtual Machine Configuration"),
        ("SCVMM SQL Configuration", "SCVMM SQL Resources", "Virtual Machine Configuration"),
        ("Virtual Machine Configuration SQL", "SQL"),
        ("Virtual Machine SQL", "SQL", "Virtual Machine"),
    ],
)
def test_vm_that_keeps_failing_is_one_outage_without_an_end(failed: tuple[str, ...]) -> None:
    logs = two_nodes()
    for seconds, node in ((1000, "NODE1"), (1010, "NODE2"), (1000 + 6 * HOUR, "NODE1")):
        logs.add(seconds - 1, node, 21502, failed[0], "", "Der Pfad fehlt (0x80070003).")
        logs.add(seconds, node, 1069, *failed)
        logs.add(seconds, node, 1205, failed[1])
        logs.add(seconds + 1, node, 1254, failed[1])
    happened = logs.told(cluster=cluster_with(VmState.CRITICAL))
    (outage,) = happened.incidents
    assert sentence(outage) == (
        "SQL failed at 1000. That happened 3 times, the last time at 22600. "
        "Error 0x80070003: a path wasn't found. SQL wasn't restarted."
    )
    assert (outage.known_end_ns, incident_rating(outage), happened.unplaced) == (None, Rating.BAD, ())


def test_failures_of_a_vm_that_runs_in_between_stay_apart_and_have_no_known_end() -> None:
    logs = two_nodes()
    for seconds in (1000, 9 * HOUR):
        logs.add(seconds, "NODE1", 1069, "Virtual Machine SQL", "SQL", "Virtual Machine")
    outages = logs.told(cluster=cluster_with()).outages
    assert [(outage.vms[0].recovery, outage.known_end_ns) for outage in outages] == [(VmRecovery.UNKNOWN, None)] * 2


def test_outage_of_a_vm_that_was_off_begins_with_its_failed_start() -> None:
    logs = WrittenLogs()
    logs.vm(100, "A", 18508, "SQL")
    logs.vm(4999, "A", 12140, "SQL", *IN_USE)
    logs.add(5000, "A", 1069, "Virtual Machine SQL", "SQL", "Virtual Machine")
    logs.vm(5600, "B", 18500, "SQL")
    shutdown, outage = logs.told().incidents
    assert incident_title(shutdown) == "SQL was shut down"
    assert sentence(outage).startswith("SQL failed to start at 5000. Error 0x80070020: a file is in use")
    assert (outage.vms[0].down_seconds, outage.known_end_ns) == (600, 5600e9)


def test_vm_that_was_given_up_is_an_outage_beside_its_failed_merge() -> None:
    logs = two_nodes()
    logs.vm(1000, "NODE1", 19100, "SQL", *IN_USE)
    logs.add(1001, "NODE1", 21502, "Virtual Machine SQL", "", "Startfehler (0x80070020).")
    logs.add(1002, "NODE1", 1254, "SQL")
    merge, outage = logs.told(cluster=cluster_with(VmState.CRITICAL)).incidents
    assert merge.parts[0].symptom is Symptom.MERGE_FAILED
    assert sentence(outage).endswith("a file is in use by another process. SQL wasn't restarted.")


# Roles that aren't VMs


def test_resource_that_keeps_failing_ends_when_its_role_is_online() -> None:
    logs = WrittenLogs()
    for seconds in (1000, 1900, 2800):
        logs.add(seconds, "A", 1069, *NAME_FAILED, "0x13c1")
        logs.add(seconds, "A", 1205, "Cluster Group")
    assert (logs.incident().known_end_ns, logs.incident().ended_ns) == (None, 2800e9)
    assert sentence(logs.incident()).endswith("No event shows the role online again.")
    logs.add(2801, "A", 1254, "Cluster Group")
    assert incident_rating(logs.told().since(80_000 * 10**9).incidents[0]) is Rating.BAD
    logs.add(4600, "B", 1201, "Cluster Group")
    assert sentence(logs.incident()) == (
        "The resource Cluster Name failed at 1000. It belongs to the role Cluster Group. That happened 3 times, "
        "the last time at 2800. Error 0x13C1: the IP address is already in use. The role was online again after 1 h."
    )


def test_role_of_a_lost_node_is_told_with_its_time_offline() -> None:
    logs = WrittenLogs()
    logs.add(1000, "A B", 1135, "C")
    for role in ("Payroll DB", "Files", "Cluster Group", "5ec2e700-0000-4000-8000-000000000001"):
        logs.add(1000, "A B", 1674, role, "Online", "Orphaned")
    logs.add(1020, "B", 1674, "Payroll DB", "Pending", "Online")
    outage = logs.incident()
    assert [(role.name, role.down_seconds) for role in outage.roles] == [("Payroll DB", 40), ("Files", None)]
    assert "The role Payroll DB was online on B after about 40 s. The role Files went offline" in sentence(outage)
    assert (outage.vms, outage.known_end_ns) == ((), None)


def test_failed_witness_is_one_outage_with_its_resource_and_its_role() -> None:
    logs = WrittenLogs()
    for seconds in range(1000, 20_000, HOUR):
        logs.add(seconds, "A", 1564, "Witness", r"\\files\witness")
        logs.add(seconds, "A", 1069, "Witness", "Cluster Group", "File Share Witness")
        logs.add(seconds + 1, "A", 1254, "Cluster Group")
    assert (logs.incident().cause, logs.incident().known_end_ns) == (IncidentCause.WITNESS, None)
    assert logs.told().unplaced == ()


# Problems


def test_failed_migration_is_no_outage_although_the_resource_fails() -> None:
    logs = WrittenLogs()
    logs.vm(10, "A", 18500, "SQL")
    logs.vm(1000, "A", 21024, "SQL", "A")
    logs.add(1000, "A", 21111, "Virtual Machine SQL")
    logs.add(1000, "A", 21502, "Virtual Machine SQL", "", "Zeitlimit (0x800705B4).")
    logs.add(1001, "A", 1069, "Virtual Machine SQL", "SQL", "Virtual Machine")
    logs.add(1001, "A", 1205, "SQL")
    problem = logs.incident()
    assert sentence(problem) == "The migration of SQL failed at 1000. Error 0x800705B4: an operation timed out."
    assert (problem.kind, problem.vms, logs.told().unplaced) == (IncidentKind.PROBLEM, (), ())


def test_migrations_that_fail_together_are_one_problem() -> None:
    logs = WrittenLogs()
    for number in range(40):
        logs.vm(1000 + 10 * number, "A", 21024, f"VM{number}")
    assert incident_title(logs.incident()) == "The migrations of VM0, VM1 and 38 more failed"


def test_failed_merge_only_ends_with_one_that_is_finished() -> None:
    logs = WrittenLogs()
    for seconds in range(1000, 4000, 300):
        logs.vm(seconds, "A", 19100, "SQL", *IN_USE)
    assert (incident_title(logs.incident()), logs.incident().known_end_ns) == (
        "The disk merge of SQL failed 10 times",
        None,
    )
    logs.vm(9000, "A", 19080, "SQL")
    assert logs.incident().known_end_ns == 9000e9


def test_lost_direct_access_is_a_problem_unless_the_volume_is_paused() -> None:
    logs = WrittenLogs()
    logs.add(1000, "A", 5121, "Volume1", "Disk 1")
    logs.add(1600, "A", 5122, "Volume1", "Disk 1")
    assert sentence(logs.incident()) == "A lost direct access to Volume1 at 1000. It was over after 10 min."
    logs.add(1001, "A", 5120, "Volume1", "Disk 1", "(c000020c)")
    assert (logs.incident().kind, logs.told().unplaced) == (IncidentKind.OUTAGE, ())


# Guests


@pytest.mark.parametrize(("number", "provider"), [(18617, ""), (18600, ""), (18600, EventProvider.CHIPSET)])
def test_guest_that_a_watchdog_reset_is_an_outage(number: int, provider: str) -> None:
    logs = WrittenLogs()
    logs.add(1000, "A", number, "SQL", "id-of-SQL", provider=provider)
    assert (incident_title(logs.incident()), logs.incident().known_end_ns) == ("A watchdog reset SQL", None)


def test_vm_that_was_turned_off_is_a_change_and_only_still_off_if_it_was_read_so() -> None:
    logs = two_nodes()
    logs.vm(1000, "NODE1", 18502, "SQL")
    change = logs.incident(cluster=cluster_with(VmState.OFF))
    assert change.kind is IncidentKind.CHANGES
    assert sentence(change).startswith("SQL was turned off at 1000. It hasn't been started again.")
    assert "No event shows when it was started again." in sentence(logs.incident(cluster=cluster_with()))
    logs.vm(1600, "NODE2", 18500, "SQL")
    assert "It was started again after 10 min." in sentence(logs.incident())


def test_stops_of_a_failure_and_the_save_of_a_quick_migration_are_no_changes() -> None:
    logs = WrittenLogs()
    logs.vm(100, "A", 18510, "MOVED")
    logs.vm(130, "B", 18596, "MOVED")
    logs.vm(1000, "A", 18502, "SQL")
    logs.add(1001, "A", 1069, "Virtual Machine SQL", "SQL", "Virtual Machine")
    logs.vm(1010, "A", 18500, "SQL")
    logs.vm(5000, "A", 18510, "PARKED")
    assert list(map(incident_title, logs.told().incidents)) == ["SQL failed", "PARKED was saved"]


@pytest.mark.parametrize("name", ["Teachers'", "'tis", 'The "big one"', "'Quoted'"])
@pytest.mark.parametrize("quote", ["", "'"])
def test_quotation_marks_in_a_name_add_no_vm(name: str, quote: str) -> None:
    logs = WrittenLogs()
    logs.add(1000, "A", 1681, "C", f"{quote}{name}{quote}, {quote}Other{quote}")
    logs.vm(1280, "B", 18500, name)
    assert [vm.name for vm in logs.incident().vms] == [name, "Other"]


# Nodes


@pytest.mark.parametrize(
    "sign", [("NODE1", 1672, "NODE2", "3"), ("NODE1", 1675, "NODE2", "NODE1"), ("NODE2", 1676, "NODE1")]
)
def test_quarantine_has_its_length_and_only_ends_when_the_node_joins(sign: tuple) -> None:
    logs = two_nodes()
    logs.add(HOUR - 5, "NODE1", 1135, "NODE2")
    logs.add(HOUR, *sign, "2026/11/02-04:00:00.446")
    outage = logs.incident(cluster=cluster_with())
    assert (incident_title(outage), outage.known_end_ns) == ("NODE2 was quarantined", None)
    assert "NODE2 was quarantined at 3600 for 2 h." in sentence(outage)
    logs.add(HOUR + 1200, "NODE2", 1062, "TEST")
    outage = logs.incident(cluster=cluster_with())
    assert "for 2 h, and was released after 20 min." in sentence(outage)
    assert outage.known_end_ns == (HOUR + 1200) * 10**9


def test_quarantine_is_told_from_its_refusals_alone() -> None:
    logs = two_nodes()
    for seconds in (HOUR, HOUR + 900):
        logs.add(seconds, "NODE2", 1676, "NODE1", "2026/11/02-04:00:00.446")
    outage = logs.incident(cluster=cluster_with())
    assert "NODE2 was quarantined at 3600 for 2 h." in sentence(outage)
    assert (outage.began_earlier, outage.known_end_ns, len(outage.evidence)) == (True, None, 2)


def test_restart_of_the_last_node_belongs_to_the_outage() -> None:
    logs = WrittenLogs("A B")
    logs.add(1000, "B", 1135, "A")
    logs.add(1025, "A", 1135, "B")
    logs.add(1025, "A", 1177)
    logs.clean_restart(1003, "B")
    logs.add(1250, "A", 1062, "CLUSTER")
    outage = logs.incident()
    assert (outage.kind, outage.lost_quorum, outage.stopped_seconds) == (IncidentKind.OUTAGE, True, 218)
    assert [part.requested_by for part in outage.parts] == ["", r"LAB\kim (shutdown.exe)"]


@pytest.mark.parametrize(("apart_seconds", "kind"), [(90, IncidentKind.OUTAGE), (120, IncidentKind.MAINTENANCE)])
def test_restarts_are_only_maintenance_if_a_node_is_always_there(apart_seconds: int, kind: IncidentKind) -> None:
    logs = WrittenLogs()
    for turn, node in enumerate("ABC"):
        logs.clean_restart(1000 + turn * apart_seconds, node)
    incident = logs.incident()
    assert (incident.kind, incident.lost_quorum) == (kind, kind is IncidentKind.OUTAGE)
    assert (incident_title(incident) == "The whole cluster stopped") == incident.lost_quorum


def test_stop_of_every_cluster_service_is_an_outage() -> None:
    logs = WrittenLogs()
    logs.add(1000, "A B", 1063)
    logs.add(1600, "A B", 1062, "CLUSTER")
    assert logs.told().incidents == ()
    logs.add(1100, "C", 1063)
    logs.add(1700, "C", 1062, "CLUSTER")
    outage = logs.incident()
    assert (outage.stopped_seconds, outage.has_all_vms) == (500, False)
    assert {part.symptom for part in outage.parts} == {Symptom.SERVICE_STOPPED}


def test_loss_whose_end_is_not_logged_does_not_make_a_later_restart_a_stop_of_the_cluster() -> None:
    logs = two_nodes()
    logs.add(1000, "NODE1", 1135, "NODE2")
    logs.clean_restart(50_000, "NODE1")
    assert [incident.lost_quorum for incident in logs.told(cluster=cluster_with()).incidents] == [False, False]


@pytest.mark.parametrize(
    ("missing", "words"),
    [
        ([("B", WindowsLog.WORKER)], "The Hyper-V-Worker log of B wasn't read"),
        ([("B", WindowsLog.VMMS), ("C", WindowsLog.VMMS)], "The Hyper-V-VMMS logs of B and C weren't read"),
        ([("B", WindowsLog.SYSTEM), ("B", WindowsLog.CLUSTER)], "The System and FailoverClustering logs of B weren't"),
        (["NODE2"], "Event logs of NODE2 weren't read"),
    ],
)
def test_missing_log_is_named(missing: list, words: str) -> None:
    happened = WrittenLogs("NODE1 NODE2 B C").told(*missing, cluster=cluster_with())
    (said,) = blind_spot_sentences(happened.blind_spots, second)
    assert said.startswith(words)
    assert quiet_rating(happened) is Rating.UNKNOWN


# Repeats


def test_crash_loop_is_one_entry_beside_the_loss_of_a_node() -> None:
    logs = WrittenLogs()
    logs.add(5000, "A B", 1135, "C")
    for crash in range(100):
        logs.vm(100 * crash, "A", 18590, "ERP", str(crash))
        logs.vm(100 * crash + 20, "A", 18514, "ERP")
    for crash in range(2):
        logs.vm(20_000 + 100 * crash, "B", 18590, "WIKI", "0")
    happened = logs.told()
    loss, loop, *others = series_of(happened.incidents)
    assert len(happened.outages) == 103
    assert (loss.title(), loop.title()) == ("C dropped out of the cluster", "The guest of ERP crashed 100 times")
    assert [series.title() for series in others] == ["The guest of WIKI crashed"] * 2
    lines = loop.evidence(second)
    assert (len(lines), sum(len(line.events) for line in lines)) == (42, 200)


def test_crashes_without_a_restart_between_them_are_all_counted() -> None:
    logs = WrittenLogs()
    for crash in range(50):
        logs.vm(25 * crash, "A", 18590, "ERP", "0")
    (loop,) = series_of(logs.told().incidents)
    assert loop.title() == "The guest of ERP crashed 50 times"


@pytest.mark.parametrize("apart_seconds", [25, 60, 300])
@pytest.mark.parametrize("crashes", [3, 4, 34])
def test_crash_loop_has_one_count_and_one_last_time(crashes: int, apart_seconds: int) -> None:
    logs = WrittenLogs()
    for crash in range(1, crashes + 1):
        logs.vm(1000 + apart_seconds * crash, "A", 18560, "ERP")
    (loop,) = series_of(logs.told().incidents)
    numbers = [int(number) for number in re.findall(r"\d+", loop.sentence(second))]
    assert sorted(numbers) == [crashes, 1000 + apart_seconds, 1000 + apart_seconds * crashes]


@pytest.mark.parametrize("apart_seconds", [0, 1, 25])
def test_requested_shutdowns_of_all_nodes_are_one_sentence(apart_seconds: int) -> None:
    logs = WrittenLogs("A B C D")
    for turn, node in enumerate("ABCD"):
        logs.clean_restart(1000 + turn * apart_seconds, node)
    expected = "A, B, C and D were shut down on request, beginning at 1000. The cluster lost quorum."
    assert sentence(logs.incident()).startswith(expected)


def test_no_more_vms_are_suspected_once_all_are_named() -> None:
    logs = two_nodes()
    logs.clean_restart(1000, "NODE1")
    logs.clean_restart(1002, "NODE2")
    logs.vm(1010, "NODE1", 18510, "SQL")
    logs.vm(1300, "NODE1", 18596, "SQL")
    cluster = cluster_with()
    assert "More VMs" not in sentence(logs.incident(cluster=cluster))
    with_another = Cluster(replace(cluster.record(), vms=(*cluster.record().vms, small_vm(1))))
    assert "More VMs" in sentence(logs.incident(cluster=with_another))
    assert "More VMs" in sentence(logs.incident(("NODE2", WindowsLog.WORKER), cluster=cluster))
    assert "More VMs" in sentence(logs.incident())
