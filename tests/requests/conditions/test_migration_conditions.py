"""Every condition of Migrate is refused, warned of or named as unknown, and a sound VM stays quiet."""

from collections.abc import Sequence
from itertools import permutations
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.rules.network.switches import switch_kind_on
from hvgui.cluster.rules.numa import numa_gap
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.conditions.checked import CheckedCondition, ConditionState, check_conditions, fix_for
from hvgui.requests.conditions.migration import MIGRATE
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.less_knowledge import FAILURES, Json
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.request_cases.migration_cases import (
    ASH,
    CASES,
    ELM,
    ERP,
    LARGE,
    MIGRATION,
    NO_SPANNING,
    OAK,
    Change,
    of_host,
    of_vm,
)

PASSED = ConditionState.PASSED
NEVER_KNOWN = {"M3", "M17", "M22", "M25"}
NOT_IN_INVENTORY = {"M7", "M8"}
"""It has neither the links of the adapters nor each node's access to the volumes."""


def key_of(name: str) -> str:
    """Return the condition that a case breaks."""
    return name.split(maxsplit=1)[0]


def checked(cluster: Cluster, request: Request = MIGRATION) -> dict[str, CheckedCondition]:
    return {row.condition.key: row for row in check_conditions(cluster, request, request.check(cluster))}


def unknown_keys(cluster: Cluster, request: Request = MIGRATION) -> set[str]:
    return {key for key, row in checked(cluster, request).items() if row.state is ConditionState.UNKNOWN}


def changed(folder: Path, *changes: Change) -> Cluster:
    content = realistic_inventory()
    for change in changes:
        change(content)
    return cluster_of(content, folder)


def test_every_condition_has_a_case() -> None:
    keys = [condition.key for condition in MIGRATE.conditions]
    assert keys == [f"M{number}" for number in range(1, 26)]
    assert set(keys) <= CASES.keys()


@pytest.mark.slow(but=["M1"])
@pytest.mark.parametrize("name", CASES)
def test_condition_is_told_and_its_fix_ends_it(name: str, tmp_path: Path) -> None:
    case, key = CASES[name], key_of(name)
    lab = case.lab(tmp_path)
    cluster = lab.world.cluster
    row, problems = checked(cluster)[key], MIGRATION.check(cluster)
    assert case.words in row.why
    if case.outcome == "unknown":
        assert (row.state, problems) == (ConditionState.UNKNOWN, ())
        return
    problem = next(problem for problem in problems if row.condition.covers(problem))
    assert problem.remedy
    assert (problem in blockers(problems)) == bool(blockers(problems)) == (case.outcome == "refused")
    fix = fix_for(cluster, MIGRATION, problem)
    if fix is None:
        assert not case.fix
        return
    assert fix.label == case.fix
    for request in fix.first:
        lab.ask(request)
    migration = fix.instead or MIGRATION
    assert checked(cluster, migration)[key].state is not ConditionState.NOT_MET
    lab.ask(migration)
    lab.run_until_idle()
    assert cluster.vms[ERP].owner == ELM


def test_sound_vms_are_quiet_also_with_checkpoints_or_replica(tmp_path: Path) -> None:
    cluster = changed(tmp_path)
    moving = [vm for vm in cluster.vms.values() if vm.is_running and vm.owner != ELM]
    for kind in (LiveMigrate, QuickMigrate, MoveVm):
        assert [vm.name for vm in moving if kind(vm.id, ELM).check(cluster)] == []
    assert DrainNode(OAK).check(cluster) == ()
    assert unknown_keys(cluster) == NEVER_KNOWN | NOT_IN_INVENTORY


def test_lab_of_ones_own_has_nothing_unknown() -> None:
    cluster = Lab.new().world.cluster
    assert unknown_keys(cluster, LiveMigrate(min(cluster.vms_on(OAK)), ELM)) == set()


def test_older_inventory_stays_quiet_and_says_what_it_cannot_tell(tmp_path: Path) -> None:
    cluster = changed(
        tmp_path,
        of_vm(GuestSystem=None, OperationalStatus=None),
        of_host("ComputerSystem", PartOfDomain=None),
        of_host("VMHost", NumaSpanningEnabled=None, VirtualMachineMigrationEnabled=None),
    )
    assert MIGRATION.check(cluster) == ()
    assert unknown_keys(cluster) - NEVER_KNOWN - NOT_IN_INVENTORY == {"M13", "M15", "M19", "M20", "M23"}


def inventory_with(names: Sequence[str]) -> Json:
    content = realistic_inventory(CASES[names[0]].release)
    for name in names:
        for change in CASES[name].changes:
            change(content)
    return content


def rows_in_doubt(content: Json, folder: Path) -> dict[str, CheckedCondition]:
    return {key: row for key, row in checked(cluster_of(content, folder)).items() if row.state is not PASSED}


@pytest.fixture(scope="module")
def independent_groups(tmp_path_factory: pytest.TempPathFactory) -> list[list[str]]:
    """The cases in groups that can share an inventory, because none of them shows in the row of another."""
    folder = tmp_path_factory.mktemp("groups")
    alone = {name: rows_in_doubt(case.inventory(), folder) for name, case in CASES.items() if not case.is_busy}

    def are_independent(names: list[str]) -> bool:
        # One of the failures takes the largest VM away, so a larger ERP makes that another failure.
        if len({(CASES[name].release, LARGE in CASES[name].changes) for name in names}) > 1:
            return False
        sound = rows_in_doubt(realistic_inventory(CASES[names[0]].release), folder)
        if any(alone[one].get(key_of(other)) != sound.get(key_of(other)) for one, other in permutations(names, 2)):
            return False
        together = rows_in_doubt(inventory_with(names), folder)
        return all(together.get(key_of(name)) == alone[name][key_of(name)] for name in names)

    groups: list[list[str]] = []
    for name in alone:
        group = next((group for group in groups if are_independent([*group, name])), None)
        if group is None:
            groups.append([name])
        else:
            group.append(name)
    return groups


@pytest.mark.slow
@pytest.mark.parametrize("query", FAILURES)
def test_no_failed_query_lets_a_broken_condition_pass(
    query: str, independent_groups: list[list[str]], tmp_path: Path
) -> None:
    passing = []
    for names in independent_groups:
        content = inventory_with(names)
        content["problems"] = [{"where": where} for where in FAILURES[query](content)]
        if not content["problems"]:
            continue
        cluster = cluster_of(content, tmp_path)
        erp = next((vm.id for vm in cluster.vms.values() if vm.name == "ERP"), None)
        if erp is None:
            continue
        passed_keys = {key for key, row in checked(cluster, LiveMigrate(erp, ELM)).items() if row.state is PASSED}
        passing += [name for name in names if key_of(name) in passed_keys]
    assert passing == []


@pytest.mark.slow(but=["M3"])
@pytest.mark.parametrize("name", ["M3", "M6", "M9", "M13", "M15", "M17", "M18", "M19", "M20", "M21", "M23", "M23 time"])
def test_drain_has_the_warning_too(name: str, tmp_path: Path) -> None:
    cluster = cluster_of(CASES[name].inventory(), tmp_path)
    assert any(CASES[name].words in problem.message for problem in DrainNode(OAK).check(cluster))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["M9", "M13", "M15", "M19", "M23"])
def test_plan_names_it_too(name: str, tmp_path: Path) -> None:
    findings = CASES[name].lab(tmp_path).plan_maintenance(seeds=1).findings
    assert any(CASES[name].words in finding.text for finding in findings)


@pytest.mark.parametrize("name", ["M3", "M6", "M15", "M20"])
def test_doubtful_target_is_not_recommended(name: str, tmp_path: Path) -> None:
    best, doubtful = rate_targets(cluster_of(CASES[name].inventory(), tmp_path), ERP)
    assert (best.node, doubtful.node) == (ASH, ELM)
    assert doubtful.stars < 1 <= best.stars


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "title", "can_fail"),
    [
        ("M6", "The virtual switch VM Network isn't external on ELM", "no"),
        ("M16", "Every network is excluded from live migration", "yes"),
        ("M20", "NUMA spanning is off on ELM, where ERP may not fit a NUMA node", "unknown"),
        ("M21", "Live migrations use Management at only 1 Gbit/s", "yes"),
    ],
)
def test_health_has_one_finding_for_it(name: str, title: str, can_fail: str, tmp_path: Path) -> None:
    health = CASES[name].lab(tmp_path).health()
    assert [finding.title for finding in health.findings if finding.severity != "info"] == [title]
    assert health.node_failure.value == can_fail


@pytest.mark.parametrize("name", ["M6", "M16", "M19", "M20"])
def test_written_inventory_keeps_it(name: str, tmp_path: Path) -> None:
    cluster = cluster_of(CASES[name].inventory(), tmp_path)
    assert MIGRATION.check(cluster_of(inventory_of(cluster.record()), tmp_path)) == MIGRATION.check(cluster)


def test_drain_without_a_migration_network_says_why_vms_stay(tmp_path: Path) -> None:
    lab = CASES["M16"].lab(tmp_path)
    assert "no network is allowed" in DrainNode(OAK).check(lab.world.cluster)[0].message
    assert QuickMigrate(ERP, ELM).check(lab.world.cluster) == ()
    lab.ask(DrainNode(OAK))
    lab.run_until_idle()
    assert lab.world.cluster.vms[ERP].owner == OAK


def test_vm_can_leave_the_first_node_if_that_has_lost_its_uplink(tmp_path: Path) -> None:
    cluster = changed(tmp_path, of_host("Switches", "OAK", SwitchType="Internal"))
    kinds = [switch_kind_on(cluster, cluster.switches["VM Network"], node) for node in (OAK, ELM)]
    assert kinds == [SwitchKind.INTERNAL, SwitchKind.EXTERNAL]
    assert MIGRATION.check(cluster) == ()


@pytest.mark.parametrize(("is_dynamic", "severity"), [(False, Severity.WARNING), (True, Severity.BLOCKER)])
def test_start_needs_one_numa_node_too(is_dynamic: bool, severity: Severity, tmp_path: Path) -> None:
    off = of_vm(State="Off", MemoryAssigned=0, MemoryStartup=160 * GIB, DynamicMemoryEnabled=is_dynamic)
    cluster = changed(tmp_path, off, NO_SPANNING, of_host("VMHost", "OAK", NumaSpanningEnabled=False))
    for start in (StartVm(ERP), MoveVm(ERP, ELM, then_start=True)):
        assert [(problem.code, problem.severity) for problem in start.check(cluster)] == [("numa", severity)]
    assert MoveVm(ERP, ELM).check(cluster) == ()


def test_doubt_about_numa_follows_the_size_of_the_vm(tmp_path: Path) -> None:
    cluster = changed(tmp_path, NO_SPANNING)
    small = cluster.vms[ERP]
    assert numa_gap(cluster) is None
    cluster.put(replace(small, memory=GuestMemory(MemorySettings(160 * GIB))))
    assert numa_gap(cluster) is not None
    cluster.put(small)
    assert numa_gap(cluster) is None


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
def test_move_is_doubted_like_its_conditions_when_an_unknown_query_failed(
    kind: type[LiveMigrate | QuickMigrate | MoveVm], tmp_path: Path
) -> None:
    cluster = changed(tmp_path, lambda content: content.update(problems=[{"where": "something new"}]))
    request = kind(ERP, ELM)
    assert "M1" in unknown_keys(cluster, request)
    assert [(problem.code, problem.severity) for problem in request.check(cluster)] == [("not-read", Severity.WARNING)]
