"""The health check of whole clusters: the nine problems of November, their fixes, and what is new a month later."""

from functools import cache
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.units import format_bytes
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.health.check import check_health, first_look
from hvgui.lab.health.trial import carry_out, try_fix
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.requests.checks.disks.merging import max_merge_bytes
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.health.risks import AcceptRisk, accept, reopen
from tests.harness.inventories.imperfect_inventories import write_readings
from tests.harness.inventories.kept_imports import import_once

pytestmark = pytest.mark.slow

INVENTORIES = Path(__file__).parents[2] / "data" / "inventories"
NINE = (
    *("volume-full:csv3", "drive-failing:shv023", "vm-too-large:erpsql01", "local-iso:app07", "old-checkpoint:file01"),
    *("together:domain controllers", "not-clustered:lic01", "no-witness", "missing-updates:hv03"),
)


@cache
def _record(name: str) -> ClusterRecord:
    return import_once(INVENTORIES / f"{name}.json").record


@cache
def _november() -> HealthReport:
    return check_health(new_world(_record("november")))


def _found(report: HealthReport, key: str) -> HealthFinding:
    finding = report.finding(key)
    assert finding is not None, [other.key for other in report.findings]
    return finding


def _serious(report: HealthReport) -> tuple[str, ...]:
    return tuple(finding.key for finding in report.findings if finding.severity is not HealthSeverity.INFO)


def test_november_has_one_finding_for_each_of_its_nine_problems_worst_first() -> None:
    report = _november()
    assert _serious(report) == NINE
    assert report.since is None
    assert report.verdict == "HVCL01 has 4 critical findings and 5 warnings."
    assert _found(report, "vm-too-large:erpsql01").consequence.endswith("to make room, and EXCH02 stays offline.")
    assert _found(report, "vm-too-large:erpsql01").title == "ERPSQL01 only fails over at the cost of other VMs"
    assert "guess" in _found(report, "together:domain controllers").details[0]
    assert _found(report, "volume-full:csv3").days_left is None
    assert [card.rating for card in report.cards] == [Rating.BAD, Rating.GOOD, Rating.WARNING, Rating.UNKNOWN]
    assert report.cards[0].answer == "APP07 and EXCH02 can stay offline"
    assert report.cards[0].detail == "2 of 5 nodes can fail safely, and LIC01 doesn't fail over"


def test_first_look_has_the_same_causes_and_promises_nothing() -> None:
    assert _serious(first_look(Cluster(_record("november")))) == NINE
    sound = first_look(Cluster(sample("hyperconverged")))
    assert Rating.GOOD not in (sound.rating, sound.cards[2].rating)


def test_nine_problems_are_gone_after_their_fixes() -> None:
    world = new_world(_record("november"))
    for key in NINE:
        finding = _found(_november(), key)
        if first_look(world.cluster).finding(key) is not None:
            assert carry_out(world, finding.fix.requests) == ""
    after = check_health(world)
    assert _serious(after) == ()
    assert after.cards[0].rating is Rating.GOOD
    assert after.verdict_in_lab == f"In the lab, HVCL01 has only {len(after.findings)} smaller findings."
    assert tuple(finding.key for finding in after.only_in_lab)[:9] == NINE
    assert (after.rating_in_lab, after.rating) == (Rating.GOOD, Rating.BAD)


def test_fix_is_tried_on_a_copy_with_figures_before_and_after() -> None:
    world = new_world(_record("november"))
    state = saved_world.snapshot(world)
    trial = try_fix(world, _found(_november(), "volume-full:csv3"))
    assert saved_world.snapshot(world) == state
    assert (trial.is_fixed, trial.before.text, trial.after.rating) == (True, "192 GB free", Rating.GOOD)
    assert trial.also_fixed == (_found(_november(), "old-checkpoint:file01").title,)
    iso = _found(_november(), "local-iso:app07")
    assert try_fix(world, iso).after.text.startswith("If HV04 fails, APP07 restarts on ")
    carry_out(world, iso.fix.requests)
    assert "already empty" in try_fix(world, iso).refused


def test_old_checkpoint_gives_the_upper_limit_that_requests_warn_of() -> None:
    cluster = new_world(_record("november")).cluster
    vm = next(vm for vm in cluster.vms.values() if vm.name == "FILE01")
    max_bytes = max_merge_bytes(cluster, vm, [checkpoint.id for checkpoint in vm.snapshots]).total()
    details = _found(_november(), "old-checkpoint:file01").details
    assert f"or up to {format_bytes(max_bytes)} if no new data replaces old data." in " ".join(details)


@pytest.mark.parametrize("name", ["small-business", "todays-business"])
def test_sound_cluster_has_no_critical_finding(name: str) -> None:
    assert check_health(new_world(sample(name))).count(HealthSeverity.CRITICAL) == 0


@pytest.mark.parametrize(
    ("name", "key", "consequence"),
    [
        ("busy-hosts", "overload:processors", "the VMs need 144 % of the processors of N2"),
        ("full-hosts", "no-reserve", "If N1 fails, VM06 stays offline."),
    ],
)
def test_lack_of_reserve_is_one_finding_for_all_nodes(name: str, key: str, consequence: str) -> None:
    report = check_health(new_world(_record(name)))
    (critical,) = (finding for finding in report.findings if finding.severity is HealthSeverity.CRITICAL)
    assert (critical.key, report.cards[0].rating) == (key, Rating.BAD)
    assert consequence in critical.consequence


def _apply(world: World, request: AcceptRisk) -> None:
    assert run.apply(world, request, Silent()).accepted


def test_accepted_risk_stays_in_the_next_reading_until_it_is_reopened() -> None:
    world, iso = new_world(_record("november")), _found(_november(), "local-iso:app07")
    _apply(world, accept(iso, "Until Monday"))
    stored = saved_world.restore(saved_world.snapshot(world)).cluster.record()
    later = new_world(with_lab_settings(_record("december"), stored))
    last = first_look(later.cluster).findings[-1]
    assert (last.key, last.accepted) == (iso.key, "Until Monday")
    _apply(later, reopen(iso))
    assert not _found(first_look(later.cluster), iso.key).is_accepted
    assert not run.apply(later, reopen(iso), Silent()).accepted


def test_accepted_risk_is_open_again_once_it_is_more_serious() -> None:
    world, full = new_world(_record("november")), _found(_november(), "volume-full:csv3")
    _apply(world, accept(replace(full, severity=HealthSeverity.WARNING), ""))
    assert not _found(first_look(world.cluster), full.key).is_accepted


def test_since_tells_new_and_gone_findings_and_the_changes() -> None:
    both = first_look(Cluster(with_lab_settings(_record("december"), _record("november"))))
    given = first_look(Cluster(_record("december")), since=_record("november").readings.own)
    assert both.since is not None and both.since == given.since
    assert first_look(Cluster(_record("november"))).since is None
    assert [finding.title for finding in both.findings if finding.is_new] == [
        "ERPSQL01 and BISQL01 only fail over at the cost of other VMs",  # In November, only ERPSQL01 did.
        "Drive 4 of HV02 has failed",
    ]
    assert "HV03 lacks the update KB5046615" in both.since.gone
    lines = [line.text for line in both.since.lines]
    assert lines[:2] == ["2 new findings, 2 gone", "6 VMs added, 1 removed"]
    assert lines.index("SQL02: 128 GB to 160 GB") < lines.index("CSV1 is 900 GB fuller")
    assert "fuller" in both.since.changes[-1]


def test_progress_rises_and_its_exception_cancels() -> None:
    world, shares = new_world(_record("full-hosts")), list[float]()
    check_health(world, shares.append)
    assert shares == sorted(shares) and shares[0] == 0.0 and 0.5 < shares[-1] < 1.0

    def cancel(_: float) -> None:
        raise InterruptedError

    with pytest.raises(InterruptedError):
        check_health(world, cancel)


@pytest.mark.parametrize("seed", [1, 3, 13, 15, 21])
def test_imperfect_cluster_is_checked_and_its_fixes_are_accepted(seed: int, tmp_path: Path) -> None:
    world = new_world(import_inventory(write_readings(seed, tmp_path)[1]).record)
    report = check_health(world)
    assert len({finding.key for finding in report.findings}) == len(report.findings) > 0
    assert report.cards[0].rating is not Rating.BAD or report.count(HealthSeverity.CRITICAL)
    for finding in report.findings:
        assert finding.title and finding.consequence and finding.objects and finding.fix.advice
        fork = world.fork()
        assert all(run.apply(fork, request, Silent()).accepted for request in finding.fix.requests), finding.key


@pytest.mark.parametrize("resiliency", [Resiliency.TWO_WAY, Resiliency.THREE_WAY])
def test_replacing_a_weak_drive_asks_first_if_only_one_copy_is_left(resiliency: Resiliency) -> None:
    world = new_world(_record("november"))
    pool = world.cluster.pool
    world.cluster.put(replace(pool, volumes=tuple(replace(volume, resiliency=resiliency) for volume in pool.volumes)))
    fix = _found(check_health(world), "drive-failing:shv023").fix
    assert ("no second copy" in fix.question) is (resiliency is Resiliency.TWO_WAY)
