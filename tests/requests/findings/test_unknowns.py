"""What a request is told about checks that couldn't run, in Python and on the command line."""

import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.forecasts.nodes.balancing import Wish, plan_balance_for_cluster
from hvgui.requests.conditions.checked import ConditionState, check_conditions
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.simulation.named_requests import requests_named
from tests.harness.answers.checklists import what_was_checked
from tests.harness.inventories.withheld_facts import (
    BYSTANDER,
    RUNNING_VM,
    SOURCE,
    TARGET,
    Json,
    cluster_of,
    sound_inventory,
    with_failed_query,
)

MIGRATION = {"vm": RUNNING_VM, "to": TARGET}
NEVER_SEEN = ("physical switches", "planned VMs, group policies, drivers and microcode", "firewalls")


def lab_of(inventory: Json) -> Lab:
    return Lab(cluster_of(inventory).record())


def without_tpm_query(vm: int = 0) -> Json:
    return with_failed_query(sound_inventory(), vm, "Get-VMSecurity", "TpmEnabled")


def migrated(inventory: Json) -> Lab:
    lab = lab_of(inventory)
    lab.ask("live-migrate", **MIGRATION)
    return lab


def states_of(inventory: Json) -> dict[str, ConditionState]:
    cluster = cluster_of(inventory)
    (request,) = requests_named(cluster, "live-migrate", MIGRATION)
    return {row.condition.key: row.state for row in check_conditions(cluster, request, request.check(cluster))}


def test_failed_query_is_a_warning_and_leaves_its_condition_unknown() -> None:
    (warning,) = migrated(without_tpm_query()).warnings
    assert warning.code == "not-read"
    assert f"of {RUNNING_VM} couldn't be read" in warning.message
    assert states_of(without_tpm_query())["M10"] is ConditionState.UNKNOWN
    assert states_of(sound_inventory())["M10"] is ConditionState.PASSED


@pytest.mark.parametrize(
    ("kind", "values", "rating"),
    [
        ("live-migrate", MIGRATION, Rating.UNKNOWN),
        ("drain-node", {"node": SOURCE}, Rating.UNKNOWN),
        ("quick-migrate", MIGRATION, Rating.WARNING),
    ],
)
def test_forecast_is_unknown_after_a_failed_query_unless_it_knows_of_harm(
    kind: str, values: Json, rating: Rating
) -> None:
    forecast = lab_of(without_tpm_query()).forecast(kind, **values)
    assert forecast.brief.rating is rating
    assert [reason.rating for reason in forecast.brief.reasons if reason.code == "not-read"] == [Rating.UNKNOWN]
    if kind != "quick-migrate":  # That list is about live migrations.
        assert forecast.not_checked[: len(NEVER_SEEN)] == NEVER_SEEN
    assert "couldn't be read" in str(forecast)


def test_failed_query_of_another_vm_changes_nothing() -> None:
    inventory = without_tpm_query(vm=2)
    assert inventory["vms"][2]["Name"] == BYSTANDER
    lab = migrated(inventory)
    assert (lab.warnings, lab.not_checked) == ((), migrated(sound_inventory()).not_checked)


def test_fact_of_a_node_only_concerns_the_vms_that_need_it() -> None:
    inventory = sound_inventory()
    inventory["vms"][2]["FibreChannelSans"] = ["Blue"]
    for host in inventory["hosts"]:
        del host["VirtualSans"]
        inventory["problems"].append({"where": f"{host['ComputerName']}: Get-VMSan"})
    lab = migrated(inventory)
    assert lab.warnings == ()
    lab.ask("live-migrate", vm=BYSTANDER, to=SOURCE)
    assert [warning.code for warning in lab.warnings] == ["not-read"]


def test_several_failed_queries_share_one_warning() -> None:
    inventory = with_failed_query(without_tpm_query(), 0, "Get-VMDvdDrive", "DvdDrives")
    (warning,) = migrated(inventory).warnings
    assert ("TPM" in warning.message, "DVD" in warning.message) == (True, True)


@pytest.mark.parametrize(
    ("kind", "values"),
    [("live-migrate", MIGRATION), ("drain-node", {"node": SOURCE}), ("start", {"vm": "TRIAL"})],
)
@pytest.mark.parametrize("node", [SOURCE, TARGET])
def test_unread_node_is_one_unknown_of_the_join(node: str, kind: str, values: Json) -> None:
    inventory = sound_inventory()
    for section in ("hosts", "vms"):
        inventory[section] = [entry for entry in inventory[section] if entry["ComputerName"] != node]
    inventory["problems"] = [{"where": node}]
    lab = lab_of(inventory)
    lab.ask(kind, **values)
    is_concerned = kind != "start" or node == SOURCE
    assert [warning.code for warning in lab.warnings] == ["not-read"] * is_concerned
    assert all(f"{node} couldn't be read" in warning.message for warning in lab.warnings)


def test_what_was_not_asked_is_one_entry_and_no_warning() -> None:
    inventory = sound_inventory()
    for vm in inventory["vms"]:
        del vm["TpmEnabled"], vm["DvdDrives"]
    lab = migrated(inventory)
    *never_seen, lacking = lab.not_checked
    assert (lab.warnings, tuple(never_seen)) == ((), NEVER_SEEN)
    assert ("TPM" in lacking, "DVD" in lacking) == (True, True)


def on_share(inventory: Json) -> None:
    inventory["vms"][0]["HardDrives"][0]["Path"] = r"\\files\vms\shop.vhdx"


def with_iso(inventory: Json) -> None:
    inventory["vms"][0]["DvdDrives"] = [{"Path": r"C:\ClusterStorage\Data1\setup.iso", "Exists": True}]


def with_fibre_channel(inventory: Json) -> None:
    inventory["vms"][0]["FibreChannelSans"] = ["Blue"]
    for host in inventory["hosts"]:
        host["VirtualSans"] = ["Blue"]


@pytest.mark.parametrize(
    ("change", "key", "word"),
    [(on_share, "M8", "shares"), (with_iso, "M9", "ISO"), (with_fibre_channel, "M11", "fabric")],
)
def test_what_cannot_be_seen_is_counted_and_never_passes(change, key: str, word: str) -> None:
    inventory = sound_inventory()
    change(inventory)
    lab = migrated(inventory)
    assert lab.warnings == ()
    assert sum(word in phrase for phrase in lab.not_checked) == 1
    assert states_of(inventory)[key] is ConditionState.UNKNOWN


def test_made_up_lab_has_nothing_that_was_not_checked() -> None:
    lab = Lab.new()
    vm = next(iter(lab.world.cluster.vms.values()))
    lab.ask(LiveMigrate(vm.id, next(node for node in lab.world.cluster.nodes if node != vm.owner)))
    assert lab.not_checked == ()


@pytest.mark.slow
def test_plans_name_the_failed_query_and_what_was_not_checked() -> None:
    inventory = with_failed_query(sound_inventory(), 0, "Get-VMIntegrationService", "IntegrationServices")
    assert lab_of(sound_inventory()).plan_maintenance(seeds=1).answer == "yes"
    plan = lab_of(inventory).plan_maintenance(seeds=1)
    assert (plan.answer, plan.not_checked[:3]) == ("unknown", NEVER_SEEN)
    assert sum("integration services" in finding.text for finding in plan.findings) == 1
    balance = plan_balance_for_cluster(cluster_of(inventory), Wish(emptied=frozenset({NodeId(0)})))
    assert ["integration services" in fact.sentence for fact in balance.assessment.unread_facts] == [True]
    assert "firewalls" in balance.assessment.not_checked


@pytest.mark.slow
def test_command_line_gives_both(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "wood.hvlab"
    lab_of(without_tpm_query()).save(path)
    main(["ask", str(path), "live-migrate", f"vm={RUNNING_VM}", f"to={TARGET}", "--json"])
    (outcome,) = json.loads(capsys.readouterr().out)["outcomes"]
    assert (len(outcome["warnings"]), tuple(outcome["not_checked"][:3])) == (1, NEVER_SEEN)
    main(["ask", str(path), "live-migrate", f"vm={RUNNING_VM}", f"to={SOURCE}"])
    assert (
        "  Not checked: physical switches; planned VMs, group policies, drivers and microcode;"
        in capsys.readouterr().out
    )


def test_cluster_moves_vms_by_itself_without_asking_the_join(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = lab_of(without_tpm_query())
    monkeypatch.setattr(LiveMigrate, "effects", None)
    lab.drain(SOURCE)
    lab.run_until_idle()
    assert lab.world.cluster.vms[lab.vms[RUNNING_VM].id].owner == 1


def test_files_on_a_share_are_unknown_for_its_rights_and_not_for_san_paths() -> None:
    inventory = sound_inventory()
    inventory["vms"][0]["HardDrives"][0]["Path"] = r"\\files\vms\system.vhdx"
    for host in inventory["hosts"]:
        del host["MpioDisks"]
    cluster = cluster_of(inventory)
    (request,) = requests_named(cluster, "live-migrate", MIGRATION)
    lines = "\n".join(what_was_checked(cluster, request, request.check(cluster)).lines)
    assert "may open files on" in lines
    assert "SAN paths" not in lines
