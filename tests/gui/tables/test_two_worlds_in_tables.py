"""No column of any table shows a stand-in as a fact. This is the quick part of `test_two_worlds_in_tabs`."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from every_dialog import every_object
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Ref, exists
from hvgui.gui.tables.stored_files import StoredFileTable, table_for
from hvgui.lab.importing.inventory import import_inventory
from stand_in import StandInSession
from two_worlds import PARTIAL_INVENTORIES, Shown, in_both_worlds, unmarked_differences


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
                yield Shown(f"{place} picture", str(cell.gauge))
                yield Shown(f"{place} color", str(cell.tint))


def _all_cells(inventory: Path) -> list[Shown]:
    bridge = Bridge(StandInSession(import_inventory(inventory).record))
    view = ClusterView(bridge)
    refs = (ref for ref in every_object(view.cluster) if ref.kind in PAGES and exists(view.cluster, ref))
    cells = [cell for ref in refs for cell in _cells(view, ref)]
    bridge.stop()
    return cells


@pytest.mark.parametrize("name", PARTIAL_INVENTORIES)
def test_every_column_marks_what_rests_on_a_stand_in(qapp: object, tmp_path: Path, name: str) -> None:
    first, second = in_both_worlds(PARTIAL_INVENTORIES[name](), tmp_path, _all_cells)
    assert first != second
    assert unmarked_differences(first, second) == []
