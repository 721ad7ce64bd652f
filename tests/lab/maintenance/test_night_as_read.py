"""A plan only needs a change in the lab for a trouble that this change removes."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceChoices, NightFinding
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.night_as_read import findings_as_read, needed_changes
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.clusters.changed_clusters import NODE2, NODE3, vm_on

_PRINT_STOPS = NightFinding(FindingKind.DOWNTIME, Rating.WARNING, "PRINT isn't clustered.", vms=(VmId(0),))
_DC_STOPS = NightFinding(FindingKind.DOWNTIME, Rating.WARNING, "DC01 isn't clustered.", vms=(VmId(1),))
_NO_CONTROLLER = NightFinding(FindingKind.LAST_PARTNER, Rating.WARNING, "No domain controller runs.", subject="DC01")


def test_troubles_that_the_lab_has_too_need_no_change() -> None:
    in_lab = (_DC_STOPS, _NO_CONTROLLER)

    needed = list(needed_changes(in_lab, as_read=(_PRINT_STOPS, *in_lab)))

    assert [finding.kind for finding in needed] == [FindingKind.ONLY_IN_LAB]
    assert needed[0].text.endswith(_PRINT_STOPS.text)


def test_night_that_stops_in_the_lab_owes_nothing_to_a_change() -> None:
    stops = NightFinding(FindingKind.STOPS, Rating.BAD, "Volume1 isn't healthy because HV02 is down.")

    assert not list(needed_changes((stops,), as_read=(_PRINT_STOPS,)))


def test_need_of_a_change_is_announced_once() -> None:
    needed = list(needed_changes((), as_read=(_PRINT_STOPS, _NO_CONTROLLER)))

    assert ["only the lab has" in finding.text for finding in needed] == [True, False]


def test_each_removed_trouble_is_a_warning_of_its_own_with_its_advice() -> None:
    advised = replace(_PRINT_STOPS, advice="Cluster it.")

    first, second = needed_changes((), (advised, _NO_CONTROLLER))

    assert (first.rating, first.subject, second.subject) == (Rating.WARNING, "downtime", "last-partner DC01")
    assert first.text.endswith("PRINT isn't clustered. Cluster it.")


def test_lost_redundancy_and_unread_facts_need_no_change() -> None:
    rule = NightFinding(FindingKind.RULE, Rating.WARNING, "They share a node.")
    unread = NightFinding(FindingKind.ASSUMED, Rating.WARNING, "Unread.", gap=FactGap(Topic.VMS, GapCause.MISSING))

    assert list(needed_changes((), (rule, unread))) == []


def _imported_print_server(folder: Path) -> Lab:
    real = lab_of(nodes_of("AB", 64, "2022") + static_vm("PRINT", "A", 2, 'disk = "10 GB"\nclustered = false'))
    file = folder / "real.json"
    file.write_text(json.dumps(inventory_of(real.world.cluster.record())), encoding="utf-8")
    return Lab.inventory(file)


def _kinds_as_read(lab: Lab, *nodes: str, **wishes) -> set[FindingKind]:
    wanted = MaintenanceChoices(nodes=tuple(lab.nodes[node].id for node in nodes), **wishes)
    choices = filled_in(lab.world.cluster, lab.world.now_ns, wanted)
    return {finding.kind for finding in findings_as_read(lab.world, lambda: None, choices=choices)}


def test_night_as_read_lacks_the_changes_of_the_lab(tmp_path: Path) -> None:
    lab = _imported_print_server(tmp_path)
    lab.ask("make-highly-available", vm="PRINT")

    assert FindingKind.DOWNTIME in _kinds_as_read(lab, "A")
    assert FindingKind.DOWNTIME not in _kinds_as_read(lab, "B")


def test_night_as_read_leaves_out_what_only_the_lab_has(tmp_path: Path) -> None:
    lab = _imported_print_server(tmp_path)
    record = lab.world.cluster.record()
    node = replace(record.nodes[NODE2], id=NODE3, name="C")
    lab = Lab(replace(record, nodes=(*record.nodes, node), vms=(*record.vms, vm_on(NODE2, 1, name="NEW"))))

    assert _kinds_as_read(lab, "C") == set()
    assert FindingKind.DOWNTIME in _kinds_as_read(lab, "A", "C", protected_vms=(lab.vms["NEW"].id,))


@pytest.mark.slow
def test_plan_names_the_change_that_it_needs(tmp_path: Path) -> None:
    lab = _imported_print_server(tmp_path)
    lab.ask("make-highly-available", vm="PRINT")

    plan = lab.plan_maintenance(nodes=["A"], seeds=1, processes=0)

    (named,) = (finding for finding in plan.findings if finding.kind == "only-in-lab")
    assert "PRINT isn't clustered" in named.text
    assert plan.rating == "warning"


@pytest.mark.slow
def test_plan_with_a_simulated_failure_names_no_change(tmp_path: Path) -> None:
    lab = _imported_print_server(tmp_path)
    lab.ask("make-highly-available", vm="PRINT")

    plan = lab.plan_maintenance(nodes=["A"], stays_down=["A"], seeds=1, processes=0)

    assert "only-in-lab" not in [finding.kind for finding in plan.findings]
