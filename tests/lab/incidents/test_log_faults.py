"""Health and the jobs know what the account of the logs knows, and no more."""

import json
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_migrations import PastMigration, PastMigrations
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.incidents.imported_logs import logged_account, with_logged_faults
from hvgui.requests.core.problems import KnownFault, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.health.risks import accept
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.jumbled_logs import RECORD, jumbled_excerpts
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs
from tests.harness.inventories import fault_product
from tests.harness.inventories.dormant_faults import FAILED_START_OF_HYPER_V

DAY = 86_400
READ = datetime.fromtimestamp(MIDNIGHT_MS / 1000 + 2 * DAY, UTC)
OLD, RECENT = 1_000, 2 * DAY - 10_000
FIRST, SECOND, _ = RECORD.vms
OF_FIRST = (FIRST.name, FIRST.guid)
OTHER_ID = "0d0d0d0d-1111-4222-8333-000000000001"
FAILED_RESOURCE = (f"Virtual Machine {FIRST.name}", FIRST.name, "Virtual Machine")
JOBS: dict[str, Request] = {
    "migrate": LiveMigrate(FIRST.id, NodeId(2)),
    "migrate another": LiveMigrate(SECOND.id, NodeId(2)),
    "move another": QuickMigrate(SECOND.id, NodeId(2)),
    "checkpoint": TakeSnapshot(FIRST.id),
}


def with_first_vm(state: VmState) -> ClusterRecord:
    first = replace(FIRST, state=state, assigned_bytes=FIRST.assigned_bytes if state.holds_memory else 0)
    return replace(RECORD, vms=(first, *RECORD.vms[1:]))


def read(excerpts: list[LogExcerpt], record: ClusterRecord = RECORD) -> ClusterRecord:
    inventory = inventory_of(record, READ, excerpts)
    for vm in inventory["vms"]:
        vm["HardDrives"][0]["Path"] = f"C:\\ClusterStorage\\Volume1\\{vm['Name']}.vhdx"
    content = json.dumps(inventory).encode()
    return read_inventory(Path("a.json"), content=content).record


def imported(excerpts: list[LogExcerpt], record: ClusterRecord = RECORD) -> Cluster:
    return Cluster(with_logged_faults(read(excerpts, record)))


@cache
def keys_without_logs(state: VmState) -> set[str]:
    return {finding.key for finding in findings_of(HealthEvidence(imported([], with_first_vm(state))))}


def new_findings(cluster: Cluster, state: VmState = VmState.RUNNING) -> list[HealthFinding]:
    return [finding for finding in findings_of(HealthEvidence(cluster)) if finding.key not in keys_without_logs(state)]


def ratings(cluster: Cluster, state: VmState = VmState.RUNNING) -> dict[str, str]:
    return {finding.kind: finding.severity.value for finding in new_findings(cluster, state)}


def is_unsimulated(problem) -> bool:
    return isinstance(problem, KnownFault) and CHECK_OF_KIND[problem.code].is_unsimulated


def warned_jobs(cluster: Cluster) -> set[str]:
    assert not any(blockers(request.check(cluster)) for request in JOBS.values())
    return {name for name, request in JOBS.items() if any(map(is_unsimulated, request.check(cluster)))}


def two_days() -> WrittenLogs:
    return WrittenLogs("NODE1 NODE2 NODE3", 2 * DAY)


@pytest.mark.parametrize(
    ("seconds", "number", "fields", "level", "kind", "severity", "jobs"),
    [
        (OLD, 21111, FAILED_RESOURCE[:1], 2, "migration-failed", "warning", {"migrate"}),
        (RECENT, 19100, OF_FIRST, 2, "merge-failed", "warning", {"checkpoint"}),
        (OLD, 19100, OF_FIRST, 2, "logged-notes", "info", set()),
        (RECENT, 1228, ("Clustername",), 2, "name-sign-in", "warning", JOBS.keys() - {"checkpoint"}),
        (OLD, 1228, ("Clustername",), 2, "logged-notes", "info", set()),
        (RECENT, 1564, ("Witness", "share"), 1, "failure-not-over", "warning", set()),
        (RECENT, 9999, (), 2, "unplaced-errors", "info", set()),
        (RECENT, 9999, OF_FIRST, 3, "logged-notes", "info", set()),
        (OLD, 9999, OF_FIRST, 1, "logged-notes", "info", set()),
    ],
)
def test_error_is_a_finding_that_endangers_what_it_names(seconds, number, fields, level, kind, severity, jobs) -> None:
    logs = two_days()
    logs.add(seconds, "NODE1", number, *fields, level=level)
    cluster = imported(logs.excerpts())
    assert ratings(cluster) == {kind: severity}
    assert warned_jobs(cluster) == jobs


def test_finished_merge_ends_all_its_failures() -> None:
    logs = two_days()
    for seconds in (OLD, RECENT):
        logs.add(seconds, "NODE1", 19100, *OF_FIRST)
    logs.add(RECENT + 60, "NODE1", 19080, *OF_FIRST)
    assert ratings(imported(logs.excerpts())) == {}


@pytest.mark.parametrize(("migrated_seconds", "jobs"), [(RECENT - 500, 3), (RECENT + 500, 0)])
def test_only_a_later_migration_shows_that_migrations_work(migrated_seconds: int, jobs: int) -> None:
    logs = two_days()
    logs.add(RECENT, "NODE1", 1228, "Cluster Name")
    logs.add(RECENT, "NODE1", 21024, *OF_FIRST)
    began = datetime.fromtimestamp(MIDNIGHT_MS / 1000 + migrated_seconds, UTC).isoformat()
    past = PastMigrations((PastMigration(began, FIRST.id, 20.0, FIRST.memory_bytes),))
    cluster = Cluster(with_logged_faults(replace(read(logs.excerpts()), past_migrations=past)))
    assert len(warned_jobs(cluster)) == jobs


@pytest.mark.parametrize("has_started_since", [False, True])
def test_failed_start_endangers_the_next_one_until_one_has_worked(has_started_since: bool) -> None:
    logs = two_days()
    logs.add(OLD, "NODE1", 21502, *FAILED_RESOURCE[:2], "The secret isn't there.")
    logs.add(OLD, "NODE1", 1069, *FAILED_RESOURCE)
    if has_started_since:
        logs.add(OLD + 600, "NODE1", 18500, *OF_FIRST)
        logs.add(RECENT, "NODE1", 18504, *OF_FIRST)
    cluster = imported(logs.excerpts(), with_first_vm(VmState.OFF))
    causes = [problem.code for problem in StartVm(VmId(0)).check(cluster) if isinstance(problem, KnownFault)]
    details = [line for finding in new_findings(cluster, VmState.OFF) for line in finding.details]
    assert causes == ["start-failed"] * (not has_started_since)
    assert any("The secret isn't there." in line for line in details) is not has_started_since


def test_message_is_in_the_details_but_neither_in_a_warning_nor_in_an_anonymized_copy(tmp_path: Path) -> None:
    logs = two_days()
    logs.add(RECENT, "NODE1", 21024, *OF_FIRST, message="A secret of the migration")
    logs.add(RECENT, "NODE2", 9999, level=2, message="Another secret")
    cluster = imported(logs.excerpts())
    findings = new_findings(cluster)
    assert ["secret" in " ".join(finding.details) for finding in findings] == [True, True]
    assert not any("secret" in problem.message for problem in JOBS["migrate"].check(cluster))
    # A lab writes its faults beside its logs.
    path = tmp_path / "written.json"
    path.write_text(json.dumps(inventory_of(cluster.record(), READ, logs.excerpts())))
    assert b"secret" not in anonymize_inventory(path)[0]


def failed_start(logs: WrittenLogs, seconds: int = RECENT, vm: tuple[str, str] = OF_FIRST) -> WrittenLogs:
    logs.add(seconds, "NODE1", 12290, *vm, "0x80070005", level=2, message="Zugriff verweigert")
    logs.add(seconds, "NODE1", 12030, *vm, level=2, message="Fehler beim Starten")
    logs.add(seconds + 1, "NODE1", 15130, *vm, level=2, message="Fehler beim Starten")
    return logs


def causes_of_start(cluster: Cluster) -> list[str]:
    return [problem.code for problem in StartVm(FIRST.id).check(cluster)]


def test_failed_start_is_one_finding_of_its_vm_with_windows_words_only_in_health() -> None:
    cluster = imported(failed_start(two_days()).excerpts(), with_first_vm(VmState.OFF))
    (finding,) = new_findings(cluster, VmState.OFF)
    (problem,) = StartVm(FIRST.id).check(cluster)
    assert (finding.kind, finding.vms, problem.code) == ("start-errors", {FIRST.id}, "start-errors")
    assert "Zugriff verweigert" in " ".join(finding.details)
    assert ("Zugriff" in finding.sentence, "Zugriff" in str(problem)) == (True, False)
    assert not blockers((problem,))


@pytest.mark.parametrize("provider", ["Worker", "VMMS", "SynthStor"])
def test_error_about_a_file_warns_the_jobs_on_its_vm_and_no_other(provider: str) -> None:
    logs = two_days()
    logs.add(RECENT, "NODE1", 12140, *OF_FIRST, "0x80070020", provider=f"Microsoft-Windows-Hyper-V-{provider}", level=2)
    cluster = imported(logs.excerpts())
    assert ratings(cluster) == {"vm-errors": "warning"}
    assert warned_jobs(cluster) == {"migrate", "checkpoint"}


@pytest.mark.parametrize(("started_seconds", "causes"), [(RECENT - 600, ["start-errors"]), (RECENT + 600, [])])
def test_only_a_later_start_ends_the_errors_of_a_vm(started_seconds: int, causes: list[str]) -> None:
    logs = failed_start(two_days())
    logs.add(started_seconds, "NODE1", 18500, *OF_FIRST)
    logs.add(started_seconds + 100, "NODE1", 18504, *OF_FIRST)
    assert causes_of_start(imported(logs.excerpts(), with_first_vm(VmState.OFF))) == causes


def test_running_vm_has_got_over_its_failed_start() -> None:
    cluster = imported(failed_start(two_days()).excerpts())
    assert (warned_jobs(cluster), ratings(cluster)) == (set(), {"logged-notes": "info"})


@pytest.mark.parametrize(
    "logs", [failed_start(two_days(), -6 * DAY), failed_start(two_days(), vm=(FIRST.name, OTHER_ID))]
)
def test_older_errors_and_those_of_an_earlier_namesake_warn_no_job(logs: WrittenLogs) -> None:
    assert causes_of_start(imported(logs.excerpts(), with_first_vm(VmState.OFF))) == []


def test_dismissed_errors_warn_no_job_until_there_is_a_new_one() -> None:
    logs = failed_start(two_days())
    cluster = imported(logs.excerpts(), with_first_vm(VmState.OFF))
    (finding,) = new_findings(cluster, VmState.OFF)
    risks = accept(finding, "The rights are mended.").risks_after(cluster.accepted_risks)
    read_again = imported(logs.excerpts(), with_first_vm(VmState.OFF))
    failed_again = imported(failed_start(logs, RECENT + 600).excerpts(), with_first_vm(VmState.OFF))
    read_again.put(risks)
    failed_again.put(risks)
    assert (causes_of_start(read_again), causes_of_start(failed_again)) == ([], ["start-errors"])


def test_errors_beside_a_known_failure_are_no_second_finding() -> None:
    logs = two_days()
    logs.add(RECENT, "NODE1", 12140, *OF_FIRST, level=2)
    logs.add(RECENT + 2, "NODE1", 21024, *OF_FIRST)
    assert ratings(imported(logs.excerpts())) == {"migration-failed": "warning"}


def test_failed_checkpoint_does_not_hide_the_start_that_failed_with_it() -> None:
    logs = failed_start(two_days())
    logs.add(RECENT, "NODE1", 18012, *OF_FIRST, level=2)
    assert causes_of_start(imported(logs.excerpts(), with_first_vm(VmState.OFF))) == ["start-errors"]


def test_start_warns_only_of_the_cause_if_health_knows_it() -> None:
    inventory = fault_product.spoiled("a missing ISO")
    FAILED_START_OF_HYPER_V(inventory)
    assert causes_of_start(fault_product.imported(inventory)) == ["missing-iso"]


def few_events(seed: int) -> list[LogExcerpt]:
    """Return one to six events of a jumble. Among many, some finding would always hide a missing one."""
    chance = Random(seed)
    excerpts = jumbled_excerpts(seed)
    events = [event for excerpt in excerpts for event in excerpt.events]
    kept = chance.sample(events, min(len(events), chance.randint(1, 6)))
    shift_ms = chance.choice((0, 1_000 * DAY))
    few = []
    for excerpt in excerpts:
        shifted = (replace(event, time_ms=event.time_ms + shift_ms) for event in excerpt.events if event in kept)
        few.append(replace(excerpt, events=tuple(shifted)))
    return few


@pytest.mark.parametrize("seeds", [range(3), pytest.param(range(3, 300), marks=pytest.mark.slow)])
def test_health_has_a_finding_whenever_what_happened_has_something_that_is_not_over(seeds: range) -> None:
    for seed in seeds:
        state = (VmState.RUNNING, VmState.OFF, VmState.PAUSED_CRITICAL)[seed % 3]
        cluster = imported(few_events(seed), with_first_vm(state))
        happened = logged_account(cluster)
        is_open = any(incident.is_failure and incident.known_end_ns is None for incident in happened.incidents)
        from_logs = new_findings(cluster, state)
        is_state_shown = state is VmState.PAUSED_CRITICAL and any(
            vm.vm == FIRST.id for outage in happened.outages for vm in outage.vms
        )
        if is_open or happened.unplaced:
            assert from_logs or is_state_shown, seed
        if not happened.has_failures and not happened.unplaced:
            assert from_logs == [], seed
        assert all(finding.severity is not HealthSeverity.CRITICAL for finding in from_logs), seed
