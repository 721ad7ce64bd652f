"""A logged error is one finding, warns only the jobs that it endangers, and ends with the right success."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.records.windows_events import EventProvider, WindowsLog
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import first_look
from hvgui.lab.incidents.imported_logs import with_logged_faults
from hvgui.real_cluster.steps.confirmation.cautions import no_better_than_afterward
from hvgui.requests.findings.blind_spots import logged_errors_of
from hvgui.requests.findings.request_warnings import warnings_on
from hvgui.requests.health.risks import accept, reopen
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.verdicts.assessment import assess
from hvgui.requests.vms.import_and_clone import RecordExport
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import MergeSnapshots, TakeSnapshot

INVENTORIES = Path(__file__).parents[2] / "data" / "inventories"
READ = datetime(2026, 12, 15, 9, 10, tzinfo=UTC)
IN_USE = "0x80070020"
DAMAGED = "0x80070570"
DENIED = "0x80070005"
FILE_JOBS = {"start", "migrate", "checkpoint", "merge", "export"}


def ago(hours: float) -> str:
    return (READ - timedelta(hours=hours)).isoformat()


def import_cluster(inventory: dict[str, Any]) -> Cluster:
    record = read_inventory(Path("a.json"), content=json.dumps(inventory).encode()).record
    return Cluster(with_logged_faults(record))


class Rowan:
    """A sound cluster to log errors in. LEARN, PAYROLL and WIFI run on ROW-H1, and the first two are replicated."""

    def __init__(self) -> None:
        self.inventory = json.loads((INVENTORIES / "rowan-sound.json").read_bytes())
        self.vms = {vm["Name"]: vm for vm in self.inventory["vms"]}

    def log(
        self,
        hours: float,
        name: str,
        number: int,
        *fields: str,
        level: int = 2,
        words: str = "",
        names_vm: bool = True,
        provider: EventProvider = EventProvider.VMMS,
    ) -> Rowan:
        vm = self.vms[name]
        about = [name, vm["Id"]] if names_vm else []
        log = WindowsLog.VMMS if provider is EventProvider.VMMS else WindowsLog.SYSTEM
        if number in (18500, 18518, 18590):
            provider, log = EventProvider.WORKER, WindowsLog.WORKER
        for excerpt in self.inventory["incidentLogs"]:
            if (excerpt["ComputerName"], excerpt["LogName"]) == (vm["ComputerName"], log.value):
                excerpt["LastRecordId"] += 1
                event = {"RecordId": excerpt["LastRecordId"], "TimeCreated": ago(hours), "Level": level, "Id": number}
                event |= {"ProviderName": str(provider), "Properties": [*about, *fields]}
                excerpt["Events"].append(event | {"Message": words})
        return self

    def move(self, hours: float, name: str, *, arrives: bool = True) -> Rowan:
        about = [name, self.vms[name]["Id"]]
        start = {"Id": 20413, "TimeCreated": ago(hours), "MachineName": "ROW-H1", "Properties": [*about, "ROW-H3"]}
        end = {"Id": 20415, "TimeCreated": ago(hours - 0.003), "MachineName": "ROW-H3", "Properties": [*about, "0.5"]}
        self.inventory["migrationEvents"] += [start, end] if arrives else [start]
        return self

    def read(self) -> Cluster:
        return import_cluster(self.inventory)


def warned_jobs(cluster: Cluster, name: str = "LEARN", target: int = 2) -> set[str]:
    vm = next(vm.id for vm in cluster.vms.values() if vm.name == name)
    jobs = {
        "start": StartVm(vm),
        "migrate": LiveMigrate(vm, NodeId(target)),
        "checkpoint": TakeSnapshot(vm),
        "merge": MergeSnapshots(vm),
        "export": RecordExport(vm, "D:\\Exports"),
        "notes": SetNotes(vm, "New"),
    }
    return {job for job, request in jobs.items() if warnings_on(cluster, request.effects(cluster))}


def list_findings(cluster: Cluster) -> list[tuple[str, ...]]:
    findings = first_look(cluster).open_findings
    return sorted((finding.kind, *(thing.name for thing in finding.objects)) for finding in findings)


@pytest.mark.slow
def test_rowan_is_only_amber_with_its_slow_node() -> None:
    sound, noisy, slow = (Lab.load(INVENTORIES / f"rowan{name}.json") for name in ("-sound", "", "-slow-node"))
    sound_health, noisy_health = sound.health(), noisy.health()
    assert not sound_health.findings
    assert {finding.severity for finding in noisy_health.findings} == {"info"}
    assert noisy_health.cards == sound_health.cards
    assert noisy.assess().node_failure == sound.assess().node_failure
    cluster = noisy.world.cluster
    moves = (LiveMigrate(vm, node) for vm in cluster.vms for node in cluster.nodes)
    for request in (*moves, *map(DrainNode, cluster.nodes)):
        assert request.check(cluster) == request.check(sound.world.cluster)
    assert [finding.key for finding in slow.health().findings] == ["bad-migrations:row-h3"]


@pytest.mark.parametrize(("number", "kind"), [(9999, "vm-errors"), (18012, "checkpoint-errors")])
def test_each_code_has_one_finding_that_names_its_vms(number: int, kind: str) -> None:
    rowan = Rowan().log(5, "LEARN", number, IN_USE).log(3, "HOMES", number, "%%2147942432")
    cluster = rowan.log(2, "WIFI", number, "0x80070002").read()
    assert sorted(sorted(names) for _, *names in list_findings(cluster)) == [["HOMES", "LEARN"], ["WIFI"]]
    assert {finding[0] for finding in list_findings(cluster)} == {kind}
    assert warned_jobs(cluster, "PAYROLL") == set()


@pytest.mark.parametrize(
    ("hours", "number", "code", "jobs"),
    [
        (23, 9999, IN_USE, FILE_JOBS - {"checkpoint"}),  # The VM was backed up since.
        (25, 9999, IN_USE, set()),
        (2, 9999, "0x80004005", set()),
        (2, 9999, "0x80070050", {"export"}),
        (2, 18350, "0x80004005", {"export"}),
        (50, 15130, IN_USE, {"start"}),
        (2, 15130, DAMAGED, FILE_JOBS),
        (50, 15130, DAMAGED, FILE_JOBS - {"checkpoint"}),
        (2, 15130, "0x80070070", {"start"}),
        (2, 18012, DAMAGED, FILE_JOBS),
        (2, 18012, "0x80070002", {"checkpoint"}),
    ],
)
def test_error_warns_the_jobs_that_it_endangers(hours: int, number: int, code: str, jobs: set[str]) -> None:
    rowan = Rowan().log(hours, "LEARN", number, code)
    rowan.vms["LEARN"].update(State="Off", MemoryAssigned=0)
    assert warned_jobs(rowan.read()) == jobs


@pytest.mark.parametrize(
    ("number", "code", "words", "jobs"),
    [
        (18350, DENIED, r"'\\NAS\backup\LEARN\Virtual Machines'", {"export"}),
        (18350, DENIED, r"From '{own}' to '\\NAS\backup\LEARN.vhdx'", {"export"}),
        (18350, "0x80070070", r"Von „{own}“ nach „E:\Meine Exporte\LEARN.vhdx“", {"export"}),
        (18350, DAMAGED, r"From '{own}' to '\\NAS\backup\LEARN.vhdx'", FILE_JOBS),
        (18350, DENIED, "'{own}'", FILE_JOBS),
        (18350, DENIED, "No path", FILE_JOBS),
        (9999, IN_USE, r"'D:\Other\a.vhdx'", set()),
        (9999, IN_USE, r"'D:\Other\Virtual Machines\a.vmrs'", FILE_JOBS),
        (9999, IN_USE, r"'\\?\Volume{{1}}\a.vhdx'", FILE_JOBS),
        (9999, IN_USE, r"'\\ROW-H1\C$\ClusterStorage\a.vhdx'", FILE_JOBS),
    ],
)
def test_path_that_is_not_the_vms_only_concerns_its_own_job(number: int, code: str, words: str, jobs: set[str]) -> None:
    rowan = Rowan()
    own_path = rowan.vms["LEARN"]["HardDrives"][0]["Path"].upper()
    assert warned_jobs(rowan.log(2, "LEARN", number, code, words=words.format(own=own_path)).read()) == jobs


@pytest.mark.parametrize(("number", "kind"), [(21024, "migration-failed"), (19100, "merge-failed")])
@pytest.mark.parametrize(
    ("seconds_apart", "node_of", "is_taken"), [(0.5, "WIFI", True), (9, "WIFI", False), (0, "HOMES", False)]
)
def test_failure_is_explained_by_its_nodes_error_of_that_second(
    number: int, kind: str, seconds_apart: float, node_of: str, is_taken: bool
) -> None:
    rowan = Rowan().log(2, "LEARN", number)
    rowan.log(2 - seconds_apart / 3600, node_of, 20306, "0x80070070", names_vm=False)
    (fault,) = (fault for fault in rowan.read().gaps.faults if fault.kind.finding_kind == kind)
    assert fault.cause_key == ("volume-full" if is_taken else "")


def test_denied_merge_is_about_the_disks_of_its_vm() -> None:
    faults = Rowan().log(2, "LEARN", 19100, DENIED, words="Nein.").read().gaps.faults
    assert [fault.cause_key for fault in faults if fault.event_id] == ["file-rights"]


def test_missing_switch_is_an_event_of_the_cluster_provider() -> None:
    cluster = Rowan().log(2, "LEARN", 21125, provider=EventProvider.HIGH_AVAILABILITY).read()
    assert warned_jobs(cluster) == {"migrate"}
    assert [fault.cause_key for fault in cluster.gaps.faults if fault.event_id] == ["no-switch"]


@pytest.mark.parametrize(("success", "job"), [(18500, "start"), (18518, ""), (19080, "merge")])
def test_success_ends_an_error_about_a_file_only_for_its_own_job(success: int, job: str) -> None:
    cluster = Rowan().log(5, "LEARN", 9999, IN_USE).log(4, "LEARN", success, level=4).move(3, "LEARN").read()
    assert warned_jobs(cluster) == FILE_JOBS - {"migrate", job}
    assert import_cluster(inventory_of(cluster.record())).gaps.faults == cluster.gaps.faults


@pytest.mark.parametrize(
    ("hours", "health", "kinds"),
    [
        (7, "Normal", []),
        (0.01, "Normal", ["replication-errors"]),
        (7, None, ["replication-errors"]),
        (7, "Critical", ["replication"]),
    ],
)
def test_failed_replication_lasts_until_it_has_healed(hours: float, health: str | None, kinds: list[str]) -> None:
    rowan = Rowan().log(hours, "LEARN", 32022, IN_USE).log(hours, "LEARN", 9999)
    rowan.vms["LEARN"]["ReplicationHealth"] = health
    cluster = rowan.read()
    assert [kind for kind, *_ in list_findings(cluster) if kind != "not-read"] == kinds
    assert warned_jobs(cluster) == set()


def test_cause_in_a_node_warns_other_vms_until_one_has_arrived() -> None:
    rowan = Rowan().move(5.01, "LEARN", arrives=False).log(5, "LEARN", 21024, "0x8007274D")
    cluster = rowan.read()
    assert list_findings(cluster) == [("migration-failed", "ROW-H3", "LEARN")]
    assert warned_jobs(cluster, "WIFI") == {"migrate"}
    assert warned_jobs(cluster, "WIFI", target=1) == warned_jobs(cluster, "PHONES", target=1) == set()
    healed = rowan.move(3, "PAYROLL").read()
    assert (warned_jobs(healed, "WIFI"), warned_jobs(healed)) == (set(), {"migrate"})


def test_cause_in_the_source_warns_other_vms_until_one_has_left() -> None:
    no_common_network = "0x800713AB"
    rowan = Rowan().move(5.01, "LEARN", arrives=False).log(5, "LEARN", 21024, no_common_network)
    assert warned_jobs(rowan.read(), "WIFI") == {"migrate"}
    assert warned_jobs(rowan.move(3, "PAYROLL").read(), "WIFI") == set()


@pytest.mark.slow
def test_dismissal_outlasts_the_newest_vm_of_its_finding_but_covers_no_later_error() -> None:
    cluster = Rowan().log(5, "LEARN", 9999, IN_USE).log(3, "WIFI", 9999, IN_USE).read()
    (finding,) = first_look(cluster).findings
    risks = accept(finding, "").risks_after(AcceptedRisks())
    rowan = Rowan().log(5, "LEARN", 9999, IN_USE)
    fewer = rowan.read()
    again = rowan.log(1, "WIFI", 9999, IN_USE).read()
    fewer.put(risks)
    again.put(risks)
    assert (len(list_findings(fewer)), len(list_findings(again))) == (0, 1)
    assert (warned_jobs(again), warned_jobs(again, "WIFI")) == (set(), FILE_JOBS)


def test_remark_is_quoted_until_it_is_dismissed() -> None:
    cluster = Rowan().log(5, "LEARN", 9999).read()
    (finding,) = first_look(cluster).findings
    (effect,) = SetNotes(*finding.vms, "New").effects(cluster)
    assert list(logged_errors_of(cluster, effect))
    cluster.put(accept(finding, "").risks_after(AcceptedRisks()))
    assert not list(logged_errors_of(cluster, effect))


@pytest.mark.parametrize(
    ("number", "keys"),
    [(9999, ("vm-errors:learn 20261215-0410", "start-errors:wifi 20261215-0610")), (18012, ("checkpoint-errors",))],
)
def test_risks_under_former_keys_stay_accepted_and_can_be_reopened(number: int, keys: tuple[str, ...]) -> None:
    cluster = Rowan().log(5, "LEARN", number, IN_USE).log(3, "WIFI", number, IN_USE).read()
    risks = tuple(AcceptedRisk(key, "Known.", "warning") for key in keys)
    cluster.put(AcceptedRisks(risks[1:]))
    assert first_look(cluster).open_findings
    cluster.put(AcceptedRisks(risks))
    (finding,) = first_look(cluster).findings
    assert finding.accepted == "Known."
    world = new_world(cluster.record(), 0)
    assert run.apply(world, reopen(finding), Silent()).accepted
    assert not world.cluster.accepted_risks.risks


def test_fault_of_an_older_lab_keeps_its_key() -> None:
    record = Rowan().log(5, "LEARN", 9999, IN_USE).read().record()
    older = replace(record.gaps.faults[0], event_id=0, amount=2, cause_key="")
    (finding,) = first_look(Cluster(replace(record, gaps=replace(record.gaps, faults=(older,))))).findings
    assert finding.key == "vm-errors:learn 20261215-0410"
    assert "0x" not in finding.sentence


@pytest.mark.parametrize(("code", "rating"), [(IN_USE, Rating.WARNING), ("0x80004005", Rating.GOOD)])
def test_health_and_the_assessment_give_a_node_failure_one_rating(code: str, rating: Rating) -> None:
    cluster = Rowan().log(5, "LEARN", 9999, code).read()
    verdict = assess(cluster).node_failure
    assert (first_look(cluster).cards[0].rating, verdict.rating) == (rating, rating)
    assert no_better_than_afterward(Brief("Another VM moves.", Rating.GOOD), verdict).rating is Rating.GOOD


def test_known_fault_is_amber_although_its_effect_is_unknown() -> None:
    verdict = assess(Rowan().log(5, "LEARN", 21024, "0x80070569").read()).node_failure
    assert (verdict.value, verdict.rating) == ("unknown", Rating.WARNING)


def test_failed_export_and_error_about_a_file_have_their_causes() -> None:
    cluster = Rowan().log(5, "LEARN", 9999, "0x80070050").log(3, "WIFI", 9999, IN_USE).read()
    assert [fault.cause_key for fault in cluster.gaps.faults] == ["name-taken", "file-in-use"]


@pytest.mark.slow
def test_guest_crash_stays_accepted_under_its_former_key_but_no_other_does() -> None:
    for name, hours, note in (("LEARN", 7, "Known."), ("LEARN", 3, None), ("WIFI", 7, None)):
        rowan = Rowan()
        for crash in sorted([(5, "LEARN"), (hours, name)], reverse=True):
            rowan.log(*crash, 18590, "0xD1")
        cluster = rowan.read()
        cluster.put(AcceptedRisks((AcceptedRisk("vm-errors:learn 20261215-0410", "Known.", "warning"),)))
        assert [finding.accepted for finding in first_look(cluster).findings] == [note]


@pytest.mark.slow
@pytest.mark.parametrize("number", [9999, 21024])
def test_health_quotes_windows_but_a_warning_is_short_and_does_not(number: int, tmp_path: Path) -> None:
    words = "{Geheim}.vhdx ist belegt."
    cluster = Rowan().log(5, "LEARN", number, IN_USE, words=words).read()
    (finding,) = first_look(cluster).findings
    (warning,) = warnings_on(cluster, DrainNode(NodeId(0)).effects(cluster))
    assert (words in finding.consequence, words in str(warning)) == (True, False)
    assert len(str(warning)) < 280
    path = tmp_path / "exported.json"
    path.write_text(json.dumps(inventory_of(cluster.record())), encoding="utf-8")
    assert read_inventory(path).record.gaps.faults == cluster.gaps.faults
    assert "Geheim" not in str(anonymize_inventory(path)[0])


@pytest.mark.slow
def test_replications_with_one_cause_share_a_finding_and_their_accepted_risks() -> None:
    rowan = Rowan()
    for name in ("LEARN", "PAYROLL"):
        rowan.vms[name]["ReplicationHealth"] = "Critical"
    cluster = rowan.read()
    cluster.put(AcceptedRisks((AcceptedRisk("replication:learn"),)))
    (finding,) = first_look(cluster).open_findings
    assert len(finding.vms) == 2
    cluster.put(AcceptedRisks((AcceptedRisk("replication:learn"), AcceptedRisk("replication:payroll"))))
    assert not list_findings(cluster)
    rowan.vms["LEARN"]["ReplicationState"] = "Suspended"
    apart = rowan.read()
    apart.put(accept(finding, "").risks_after(AcceptedRisks()))
    assert [single.is_accepted for single in first_look(apart).findings] == [True, True]
