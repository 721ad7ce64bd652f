"""No column of any table shows a stand-in as a fact. This is the quick part of `test_two_worlds_in_tabs`."""

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.properties import properties
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.sources import marks_of
from hvgui.gui.model.objects import Ref, exists, vm_ref
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.tables.stored_files import StoredFileTable, table_for
from hvgui.requests.core.request import Request
from tests.harness.inventories.read_in_full import imported
from tests.harness.inventories.two_worlds import (
    ENTERED_SPEED,
    PARTIAL_INVENTORIES,
    Json,
    Shown,
    in_both_worlds,
    measured_loads,
    record_of,
    unmarked_differences,
)
from tests.harness.window.every_dialog import every_object
from tests.harness.window.mock_session import MockSession


def _cells(view: ClusterView, ref: Ref) -> Iterator[Shown]:
    page = PAGES[ref.kind]
    for kind, rows in (*page.tables, *page.own_tables):
        model = table_for(kind, view, view)
        if isinstance(model, StoredFileTable):
            model.storage = ref
        for record in map(model.record, rows(ref, view)):
            for column in kind.columns:
                place = f"{kind.id} [{column.title}]"
                cell = column.cell(view, record)
                assert "(assumed)" not in cell.text or cell.gauge is None, place
                yield Shown(place, column.written(view, record))
                # A picture can't have the mark, so it must be the same in both worlds.
                yield Shown(f"{place} picture", re.sub(r"(\.\d{9})\d+", r"\1", str(cell.gauge)))
                yield Shown(f"{place} color", str(cell.tint))


@contextlib.contextmanager
def _view_of(record: ClusterRecord, seed: int = 1) -> Iterator[ClusterView]:
    """Without a sample, every simulated figure would be a dash in both worlds."""
    session = MockSession(record)
    bridge = Bridge(session)
    try:
        view = ClusterView(bridge)
        session.say(samples=(metrics_sample(new_world(record, seed)),))
        bridge.tick()
        yield view
    finally:
        bridge.stop()


def _objects(view: ClusterView) -> list[Ref]:
    return [ref for ref in every_object(view.cluster) if ref.kind in PAGES and exists(view.cluster, ref)]


def _all_cells(inventory: Path, entered: Request | None = None) -> list[Shown]:
    with _view_of(record_of(inventory, entered)) as view:
        return [cell for ref in _objects(view) for cell in _cells(view, ref)]


@pytest.mark.slow
@pytest.mark.parametrize("name", PARTIAL_INVENTORIES)
def test_every_column_marks_what_rests_on_a_stand_in(qapp: object, tmp_path: Path, name: str) -> None:
    first, second = in_both_worlds(PARTIAL_INVENTORIES[name](), tmp_path, _all_cells)
    assert first != second
    assert unmarked_differences(first, second) == []


@pytest.mark.slow
def test_every_column_marks_what_stays_made_up_after_a_speed_is_entered(qapp: object, tmp_path: Path) -> None:
    first, second = in_both_worlds(measured_loads(), tmp_path, lambda path: _all_cells(path, ENTERED_SPEED))
    assert first != second
    assert unmarked_differences(first, second) == []


def _claims(record: ClusterRecord, seed: int) -> set[tuple[Ref, str, str, str]]:
    """Return each property, and the IOPS of each VM, together with all that says where it comes from."""
    claims = set()
    with _view_of(record, seed) as view:
        for ref in _objects(view):
            for caption, value in (row for _, rows in properties(view, ref) for row in rows):
                claims.add((ref, caption, str(value), " ".join(mark.text for mark in marks_of(value))))
        claims |= {(vm_ref(vm.id), "IOPS", VM_FACTS["iops"].of(view, vm).text, "") for vm in view.cluster.vms.values()}
    return claims


def test_no_figure_that_changes_with_the_seed_passes_for_a_fact(qapp: object, tmp_path: Path) -> None:
    record = imported(measured_loads(), tmp_path).world.cluster.record()
    simulated = _claims(record, 1) ^ _claims(record, 2)
    assert {caption for _, caption, _, _ in simulated} >= {"IOPS"}
    assert [claim for claim in simulated if not re.search("simulated|assumed|estimated", " ".join(claim[2:]))] == []


def test_host_vlan_is_only_shown_if_the_inventory_has_it(qapp: object, tmp_path: Path) -> None:
    def shown(inventory: Json) -> list[str]:
        claims = _claims(imported(inventory, tmp_path).world.cluster.record(), 1)
        return [value for _, caption, value, _ in claims if caption == "Host VLAN"]

    inventory = measured_loads()
    assert shown(inventory) == ["Not read"]
    for host in inventory["hosts"]:
        host["Switches"][0]["VlanId"] = 30
    assert shown(inventory) == ["30"]
