"""Which VMs were down according to Windows' events, and for how long.

The nodes are A, B and C. A name that ends in `_at` is a moment, in seconds after midnight.
"""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import IncidentAccount, IncidentCause, IncidentKind, SpanState, VmRecovery
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.lab.incidents.from_logs.account import account_of_logs
from tests.harness.answers.event_ids import EventId
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.clusters.small_cluster import small_record, small_vm

MINUTE = 60
HOUR = 60 * MINUTE

EARLIER_AT = 10
"""Long before anything fails."""
FAILED_AT = 1000
"""When the logs first report the failure."""
LAST_HEARTBEAT_AT = FAILED_AT - 20
"""Unless the cluster's settings are known, a node is taken to be removed after 20 s of silence."""
FAILOVER_SECONDS = 5 * MINUTE
FAILED_OVER_AT = LAST_HEARTBEAT_AT + FAILOVER_SECONDS
C_RESTARTED_AT = 1500

NO_STOP_CODE = "0"
DRIVER_STOP_CODE = "209"
WATCHDOG_STOP_CODE = "307"
VOLUME_TIMEOUT = ("Volume1", "Disk 1", "STATUS_IO_TIMEOUT(c00000b5)")
VOLUME_AUTO_PAUSE = ("Volume1", "Disk 1", "STATUS_CLUSTER_CSV_AUTO_PAUSE_ERROR(C0130021)")
SQL_VM_RESOURCE = ("Virtual Machine SQL", "SQL", "Virtual Machine")


def logs_of_crash_of_c() -> WrittenLogs:
    logs = WrittenLogs()
    logs.add(FAILED_AT, "A B", EventId.NODE_REMOVED, "C")
    logs.unclean_start(C_RESTARTED_AT, "C", WATCHDOG_STOP_CODE)
    return logs


def down_seconds_by_vm(incident: IncidentAccount) -> dict[str, float | None]:
    """None: the VM was affected, but the logs don't say for how long."""
    return {vm.name: vm.down_seconds for vm in incident.vms}


def sentence_of(incident: IncidentAccount) -> str:
    """Return the incident's summary, with its moments in seconds."""
    return incident_sentence(incident, lambda time_ns: str(time_ns // NANOSECONDS))


# A node fails


@pytest.mark.parametrize(
    ("logged_at", "nodes", "event_id", "fields"),
    [
        pytest.param(EARLIER_AT, "C", EventId.VM_STARTED, ("SQL", "id-of-SQL"), id="start"),
        pytest.param(EARLIER_AT, "A", EventId.ROLE_MOVED, ("SQL", "A", "C"), id="move"),
        pytest.param(EARLIER_AT, "A", EventId.ROLE_MOVED, ("SQL", "C"), id="old move"),
        pytest.param(FAILED_AT, "A B", EventId.VMS_UNMONITORED, ("C", "SQL"), id="unmonitored"),
        pytest.param(
            FAILED_AT + 1, "A", EventId.ROLE_STATE_CHANGED, ("SCVMM SQL Resources", "Online", "Orphaned"), id="orphaned"
        ),
    ],
)
def test_vm_is_down_from_the_last_heartbeat_until_its_next_start(
    logged_at: int, nodes: str, event_id: EventId, fields: tuple[str, ...]
) -> None:
    """Each case is another sign that the VM ran on C."""
    logs = logs_of_crash_of_c()
    logs.add(logged_at, nodes, event_id, *fields)
    logs.add(FAILED_OVER_AT - 10, "A B", EventId.ROLE_MOVED, "SQL", "A", "B")
    logs.vm(FAILED_OVER_AT, "B", EventId.VM_STARTED, "SQL")

    incident = logs.incident()

    assert incident.nodes == ("C",)
    assert incident.ended_ns == nanoseconds(FAILED_OVER_AT)
    (vm,) = incident.vms
    assert vm.down_seconds == FAILOVER_SECONDS
    assert vm.is_estimate
    assert vm.ran_on == "C"
    assert vm.came_back_on == "B"


def test_cluster_gives_roles_ids_and_the_heartbeat_limit() -> None:
    payroll = replace(small_vm(), role="Payroll")
    cluster = Cluster(small_record((payroll,)))
    last_heartbeat_at = FAILED_AT - 5  # This cluster allows 5 s of silence.
    started_at = FAILED_AT + 10
    logs = WrittenLogs("NODE1 NODE2")
    logs.add(FAILED_AT, "NODE1", EventId.NODE_REMOVED, "NODE2")
    logs.add(FAILED_AT, "NODE1", EventId.ROLE_STATE_CHANGED, "Payroll", "Online", "Orphaned")
    logs.add(started_at, "NODE1", EventId.VM_STARTED, "Its old name", "{" + payroll.guid + "}")

    incident = logs.incident(cluster=cluster)

    (vm,) = incident.vms
    assert vm.vm == payroll.id
    assert vm.down_seconds == started_at - last_heartbeat_at
    assert cluster.nodes[incident.parts[0].node].name == "NODE2"


def test_vms_that_were_off_or_elsewhere_and_other_roles_are_not_counted() -> None:
    logs = logs_of_crash_of_c()
    # It was off at the crash.
    logs.vm(EARLIER_AT, "C", EventId.GUEST_SHUT_DOWN, "OFF")
    logs.vm(FAILED_AT + 100, "A", EventId.VM_STARTED, "OFF")
    # It had left C.
    logs.vm(EARLIER_AT, "C", EventId.VM_STARTED, "MOVED")
    logs.add(EARLIER_AT + 10, "C", EventId.ROLE_MOVED, "MOVED", "C", "A")
    # It was on C, but nothing says that it ran, and its start is too late for a failover.
    logs.add(EARLIER_AT + 10, "A", EventId.ROLE_MOVED, "SPARE", "A", "C")
    logs.vm(FAILED_AT + 13 * HOUR, "A", EventId.VM_STARTED, "SPARE")
    # Nothing says that it was on C.
    logs.vm(FAILED_AT + 100, "A", EventId.VM_STARTED, "UNSEEN")
    # It's the cluster's own role.
    logs.add(FAILED_AT + 1, "A", EventId.ROLE_STATE_CHANGED, "Cluster Group", "Online", "Orphaned")

    (outage,) = logs.told().outages

    assert outage.vms == ()
    assert outage.roles == ()
    assert not outage.has_all_vms


def test_list_of_vms_may_have_commas_in_names() -> None:
    logs = logs_of_crash_of_c()
    logs.add(FAILED_AT, "A", EventId.VMS_UNMONITORED, "C", "Web, old, Mail server,SQL")
    logs.vm(FAILED_OVER_AT, "B", EventId.VM_STARTED, "Web, old")

    assert down_seconds_by_vm(logs.incident()) == {"Web, old": FAILOVER_SECONDS, "Mail server": None, "SQL": None}


def test_vm_without_a_start_is_only_called_off_when_all_logs_were_read() -> None:
    unread_log = ("B", WindowsLog.WORKER)
    logs = logs_of_crash_of_c()
    logs.add(FAILED_AT, "A", EventId.VMS_UNMONITORED, "C", "SQL")

    assert logs.incident().vms[0].recovery is VmRecovery.LEFT_OFF
    assert logs.incident(unread_log).vms[0].recovery is VmRecovery.UNKNOWN

    # A much later start ends the downtime, unless the VM may have run on B in between.
    logs.vm(LAST_HEARTBEAT_AT + 14 * HOUR, "A", EventId.VM_STARTED, "SQL")

    assert down_seconds_by_vm(logs.incident()) == {"SQL": 14 * HOUR}
    assert down_seconds_by_vm(logs.incident(unread_log)) == {"SQL": None}


def test_vm_that_fails_again_after_its_failover_has_its_own_time() -> None:
    failed_again_at = FAILED_OVER_AT + 20
    logs = logs_of_crash_of_c()
    logs.add(FAILED_AT, "A B", EventId.VMS_UNMONITORED, "C", "SQL")
    logs.vm(FAILED_OVER_AT, "B", EventId.VM_STARTED, "SQL")
    logs.add(failed_again_at, "B", EventId.RESOURCE_FAILED, *SQL_VM_RESOURCE)

    sentence = sentence_of(logs.incident())

    assert sentence.startswith(f"C crashed at {LAST_HEARTBEAT_AT}. SQL failed at {failed_again_at}.")


def test_next_start_is_not_told_as_the_time_of_a_crash() -> None:
    logs = WrittenLogs()
    logs.unclean_start(C_RESTARTED_AT, "C", WATCHDOG_STOP_CODE)

    assert sentence_of(logs.incident()).startswith(f"C crashed before {C_RESTARTED_AT}.")


def test_unexpected_shutdown_dates_a_power_failure_but_no_downtime() -> None:
    # The event has its moment twice, as the bytes of a SYSTEMTIME: November 2, 2026.
    local_2_am = "EA070B00010002000200000000000000"
    utc_1_am = "EA070B00010002000100000000000000"
    power_back_at = 2 * HOUR + 30 * MINUTE
    logs = WrittenLogs()
    logs.vm(EARLIER_AT, "A", EventId.VM_STARTED, "SQL")
    logs.unclean_start(power_back_at, "A")
    logs.unclean_start(power_back_at + 100, "B")
    logs.unclean_start(power_back_at + 250, "C")
    logs.add(power_back_at + 5, "A", EventId.UNEXPECTED_SHUTDOWN, "02:00:00", "02.11.2026", local_2_am + utc_1_am)
    logs.vm(power_back_at + 300, "A", EventId.VM_STARTED, "SQL")

    incident = logs.incident()

    assert incident.began_ns // NANOSECONDS == 1 * HOUR
    assert incident.nodes == ("A", "B", "C")
    assert down_seconds_by_vm(incident) == {"SQL": None}


@pytest.mark.parametrize(
    ("stop", "stopped_at", "start"),
    [
        pytest.param(EventId.VM_SAVED, FAILED_AT + 10, EventId.VM_RESTORED, id="saved by the restart"),
        pytest.param(EventId.VM_SHUT_DOWN, FAILED_AT - 100, EventId.VM_STARTED, id="shut down just before"),
    ],
)
def test_restart_without_a_drain_is_an_outage(stop: EventId, stopped_at: int, start: EventId) -> None:
    down_seconds = 400
    logs = WrittenLogs()
    logs.clean_restart(FAILED_AT, "C")
    # It's never started again, so it wasn't shut down for the restart.
    logs.vm(FAILED_AT - 200, "C", EventId.VM_SHUT_DOWN, "RETIRED")
    logs.vm(stopped_at, "C", stop, "SQL")
    logs.vm(stopped_at + down_seconds, "C", start, "SQL")

    retirement, restart = logs.told().incidents

    assert retirement.kind is IncidentKind.CHANGES
    assert [part.name for part in retirement.parts] == ["RETIRED"]
    assert restart.kind is IncidentKind.OUTAGE
    assert restart.cause is IncidentCause.REQUESTED_RESTART
    assert down_seconds_by_vm(restart) == {"SQL": down_seconds}


# A node is cut off


def test_unmonitored_is_neither_running_nor_down() -> None:
    """The VM on a share may have kept running. The one on a shared volume was paused."""
    rejoined_at = FAILED_AT + MINUTE
    paused_at = FAILED_AT + 2
    resumed_at = rejoined_at + 2
    logs = WrittenLogs("A C")
    logs.add(FAILED_AT, "A", EventId.NODE_REMOVED, "C")
    logs.add(FAILED_AT, "C", EventId.NODE_REMOVED, "A")
    logs.add(FAILED_AT, "A", EventId.VMS_UNMONITORED, "C", "SMB, CSV")
    logs.add(FAILED_AT + 1, "C", EventId.VOLUME_PAUSED, *VOLUME_TIMEOUT)
    logs.vm(paused_at, "C", EventId.VM_PAUSED_CRITICAL, "CSV")
    logs.add(rejoined_at, "A", EventId.VMS_MONITORED, "C", "SMB, CSV")
    logs.add(rejoined_at, "C", EventId.NODE_JOINED, "CLUSTER")
    logs.vm(resumed_at, "C", EventId.VM_RESUMED, "CSV")

    incident = logs.incident()

    (node,) = incident.parts
    assert node.name == "C"
    assert node.cause is IncidentCause.CUT_OFF
    assert down_seconds_by_vm(incident) == {"SMB": None, "CSV": resumed_at - paused_at}
    vm_on_share = incident.vms[0]
    assert [span.state for span in vm_on_share.spans] == [SpanState.UNKNOWN]


@pytest.mark.parametrize(("started_on", "is_failover"), [("B", True), ("C", False)])
def test_isolation_without_a_logged_end_lasts_until_a_failover(started_on: str, is_failover: bool) -> None:
    started_at = FAILED_AT + 250
    rejoined_at = FAILED_AT + 400
    logs = WrittenLogs()
    logs.add(FAILED_AT, "A B", EventId.NODE_ISOLATED, "C")
    logs.add(FAILED_AT, "A B", EventId.VMS_UNMONITORED, "C", "SQL")
    logs.vm(started_at, started_on, EventId.VM_STARTED, "SQL")
    logs.add(rejoined_at, "C", EventId.NODE_JOINED, "CLUSTER")

    node = logs.incident().parts[0]

    (isolation,) = (span for span in node.spans if span.state is SpanState.ISOLATED)
    assert isolation.ended_ns == nanoseconds(started_at if is_failover else rejoined_at)


# Storage fails


def test_critical_pause_is_exact_and_a_later_timeout_explains_it() -> None:
    paused_seconds = 300.5
    logs = WrittenLogs()
    logs.vm(FAILED_AT, "A", EventId.VM_PAUSED_CRITICAL, "SQL")
    logs.vm(FAILED_AT + paused_seconds, "A", EventId.VM_RESUMED, "SQL")
    assert logs.incident().cause is IncidentCause.UNKNOWN

    logs.add(FAILED_AT + 230, "A", EventId.VOLUME_PAUSED, *VOLUME_TIMEOUT)
    incident = logs.incident()

    assert incident.cause is IncidentCause.STORAGE
    assert incident.began_ns == nanoseconds(FAILED_AT)
    assert down_seconds_by_vm(incident) == {"SQL": paused_seconds}
    assert not incident.vms[0].is_estimate
    assert incident.vms[0].recovery is VmRecovery.RESUMED


def test_paused_volume_alone_takes_no_vm_down() -> None:
    logs = WrittenLogs()
    for paused_at in (100, 200, 300):
        logs.add(paused_at, "A", EventId.VOLUME_PAUSED, *VOLUME_AUTO_PAUSE)
    assert logs.told().incidents == ()

    timed_out_at = 5000
    stalled_at = timed_out_at - 2 * MINUTE  # Windows waits this long before it logs a timeout.
    logs.add(timed_out_at, "A", EventId.VOLUME_PAUSED, *VOLUME_TIMEOUT)
    incident = logs.incident()

    assert incident.began_ns == nanoseconds(stalled_at)
    assert incident.vms == ()
    assert not incident.has_all_vms


# A VM fails


def test_repeated_failures_of_a_resource_are_retries() -> None:
    given_up_at = FAILED_AT + 75 * MINUTE
    logs = WrittenLogs()
    for failed_at in (FAILED_AT, FAILED_AT + 10, FAILED_AT + 15 * MINUTE, given_up_at):
        logs.add(failed_at, "A", EventId.RESOURCE_FAILED, *SQL_VM_RESOURCE)
    logs.add(given_up_at, "A", EventId.ROLE_GIVEN_UP, "SQL")
    assert logs.incident().vms[0].recovery is VmRecovery.LEFT_OFF

    down_seconds = 8000
    logs.vm(FAILED_AT + down_seconds, "B", EventId.VM_STARTED, "SQL")
    incident = logs.incident()

    assert incident.cause is IncidentCause.UNKNOWN
    assert down_seconds_by_vm(incident) == {"SQL": down_seconds}


def test_other_resources_failed_migrations_and_plain_stops_take_no_vm_down() -> None:
    logs = WrittenLogs()
    logs.vm(EARLIER_AT, "A", EventId.VM_STARTED, "SQL")
    # Two outages of resources that aren't VMs, although one has the VM's name.
    logs.add(100, "A", EventId.RESOURCE_FAILED, "SQL", "SQL", "SQL Server")
    logs.add(200, "A", EventId.RESOURCE_FAILED, "Cluster IP Address", "Cluster Group")
    # A problem: the cluster reports a failed migration as a failure of the VM's resource.
    logs.vm(FAILED_AT, "A", EventId.MIGRATION_FAILED, "SQL")
    logs.add(FAILED_AT + 1, "A", EventId.RESOURCE_FAILED, *SQL_VM_RESOURCE)
    # Changes that were asked for.
    changed_at = 2000
    logs.vm(changed_at, "A", EventId.GUEST_RESTARTED, "SQL")
    logs.vm(changed_at + 1, "A", EventId.VM_RESET, "SQL")
    logs.vm(changed_at + 2, "A", EventId.VM_TURNED_OFF, "SQL")
    logs.vm(changed_at + 3, "A", EventId.VM_STARTED, "SQL")

    incidents = logs.told().incidents

    assert [incident.kind for incident in incidents] == [
        IncidentKind.OUTAGE,
        IncidentKind.OUTAGE,
        IncidentKind.PROBLEM,
        IncidentKind.CHANGES,
        IncidentKind.CHANGES,
    ]
    assert not any(incident.vms for incident in incidents)


@pytest.mark.parametrize(
    ("crash", "stop_code"),
    [
        (EventId.GUEST_CRASHED, NO_STOP_CODE),
        (EventId.GUEST_CRASHED, DRIVER_STOP_CODE),
        (EventId.GUEST_CRASHED_WITH_DUMP, DRIVER_STOP_CODE),
        (EventId.GUEST_TRIPLE_FAULT, NO_STOP_CODE),
    ],
)
def test_guest_crash_has_no_known_end(crash: EventId, stop_code: str) -> None:
    logs = WrittenLogs()
    logs.vm(FAILED_AT, "A", crash, "SQL", stop_code)
    logs.vm(FAILED_AT + 20, "A", EventId.GUEST_RESTARTED, "SQL")

    incident = logs.incident()

    assert incident.cause is IncidentCause.GUEST_CRASH
    assert incident.parts[0].stop_code == int(stop_code)
    assert incident.nodes == ()
    assert down_seconds_by_vm(incident) == {"SQL": None}


def test_guest_crash_does_not_swallow_the_crash_of_its_node() -> None:
    logs = logs_of_crash_of_c()
    logs.vm(FAILED_AT - 5 * MINUTE, "C", EventId.GUEST_CRASHED, "SQL", NO_STOP_CODE)
    logs.vm(FAILED_OVER_AT, "A", EventId.VM_STARTED, "SQL")

    guest_crash, node_crash = logs.told().incidents

    assert down_seconds_by_vm(guest_crash) == {"SQL": None}
    assert down_seconds_by_vm(node_crash) == {"SQL": FAILOVER_SECONDS}


# Events in any order

EVENTS_IN_A_JUMBLE = 60
DAMAGED_SHARE = 0.2
DAMAGED_FIELDS = ("", " ", "{9}", "-1", ",,", "²", "9" * 5000)
MAX_DAMAGED_FIELDS = 8
PERIODS_SECONDS = (5 * MINUTE, 150 * MINUTE)
"""Half of the events crowd into the short one, so that they're taken for parts of one incident."""


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(30), pytest.param(range(30, 500), marks=pytest.mark.slow)])
def test_any_jumble_of_events_gives_a_consistent_account(seeds: range) -> None:
    for seed in seeds:
        chance = Random(seed)
        logs = jumbled_logs(chance)
        unread_node = chance.choice("ABCDE")  # With D or E, every node is read.
        unread_log = ("B", chance.choice(list(WindowsLog)))
        excerpts = logs.excerpts(without={unread_node, unread_log})
        are_clocks_unknown = seed % 2 == 0
        if are_clocks_unknown:
            excerpts = [replace(excerpt, clock_ahead_ms=None) for excerpt in excerpts]

        incidents = account_of_logs(excerpts, zero_ms=MIDNIGHT_MS).incidents

        keys = {incident.key for incident in incidents}
        assert len(keys) == len(incidents)
        for incident in incidents:
            assert_is_consistent(incident)


def assert_is_consistent(incident: IncidentAccount) -> None:
    """It can be put into words, and nothing in it ends before it begins."""
    assert sentence_of(incident)
    assert all(line.sentence for line in incident.evidence)
    for vm in incident.vms:
        assert vm.down_seconds is None or vm.down_seconds >= 0
    spans = [span for row in (*incident.parts, *incident.vms) for span in row.spans]
    for period in (incident, *spans):
        assert period.ended_ns is None or period.began_ns <= period.ended_ns


def jumbled_logs(chance: Random) -> WrittenLogs:
    logs = WrittenLogs()
    for _ in range(EVENTS_IN_A_JUMBLE):
        node = chance.choice(logs.nodes)
        vm = chance.choice(("SQL", "WEB"))
        event_id, fields = chance.choice(events_about(node, vm))
        if chance.random() < DAMAGED_SHARE:
            field_count = chance.randint(0, MAX_DAMAGED_FIELDS)
            fields = tuple(chance.choices((*DAMAGED_FIELDS, node), k=field_count))
        logged_at = chance.randrange(chance.choice(PERIODS_SECONDS))
        logged_on = chance.choice(logs.nodes)
        logs.add(logged_at, logged_on, event_id, *fields)
    return logs


def events_about(node: str, vm: str) -> list[tuple[EventId, tuple[str, ...]]]:
    """Return the events of a jumble, each with fields that fit its form."""
    seven_numbers = ("1", "0", "0", "0", "0", "0", "0")
    volume_or_quarantine = (node, "3", "c00000b5")
    name_and_id = (vm, vm)
    return [
        (EventId.WINDOWS_STARTED, ()),
        (EventId.WINDOWS_STOPPED, ()),
        (EventId.QUORUM_LOST, ()),
        (EventId.NODE_JOINED, ()),
        (EventId.SERVICE_STOPPED, ()),
        (EventId.UNEXPECTED_SHUTDOWN, ()),
        (EventId.NODE_REMOVED, (node,)),
        (EventId.NODE_REMOVED, (node,)),  # Twice as often, because most outages begin with it.
        (EventId.NODE_ISOLATED, (node,)),
        (EventId.NODE_NO_LONGER_ISOLATED, (node,)),
        (EventId.NETWORK_PARTITIONED, (node,)),
        (EventId.NETWORK_UP, (node,)),
        (EventId.WITNESS_FAILED, (node,)),
        (EventId.VMS_UNMONITORED, (node, vm)),
        (EventId.VMS_MONITORED, (node, vm)),
        (EventId.UNCLEAN_END, seven_numbers),
        (EventId.STOP_REQUESTED, seven_numbers),
        (EventId.STOP_ERROR, seven_numbers),
        (EventId.CLOCK_SET, seven_numbers),
        (EventId.ROLE_MOVED, (vm, node)),
        (EventId.ROLE_GIVEN_UP, (vm, node)),
        (EventId.MIGRATION_FAILED, (vm, node)),
        (EventId.ROLE_STATE_CHANGED, (vm, "Online", "Orphaned")),
        (EventId.RESOURCE_FAILED, SQL_VM_RESOURCE),
        (EventId.VOLUME_PAUSED, volume_or_quarantine),
        (EventId.VOLUME_LOST, volume_or_quarantine),
        (EventId.NODE_QUARANTINED, volume_or_quarantine),
        (EventId.VM_STARTED, name_and_id),
        (EventId.VM_TURNED_OFF, name_and_id),
        (EventId.VM_SAVED, name_and_id),
        (EventId.VM_RESET, name_and_id),
        (EventId.GUEST_RESTARTED, name_and_id),
        (EventId.VM_PAUSED_CRITICAL, name_and_id),
        (EventId.VM_RESUMED, name_and_id),
        (EventId.VM_TIMED_OUT, name_and_id),
        (EventId.GUEST_CRASHED, name_and_id),
        (EventId.VM_RESTORED, name_and_id),
    ]
