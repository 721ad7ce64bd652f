"""Every table of every page can be sorted by each of its columns."""

import pytest
from PySide6.QtWidgets import QTabWidget

from hvgui.exchange.building.samples import sample
from hvgui.gui.tables.table_view import TableView
from tests.harness.window.every_dialog import every_object
from tests.harness.window.user_actions import cluster_of, select_object

pytestmark = pytest.mark.slow


def test_each_column_sorts_and_keeps_the_rows(furnished):
    app = furnished(sample("small-business"))
    one_of_each_kind = {ref.kind: ref for ref in reversed(every_object(cluster_of(app)))}
    sorted_tables = set()
    for ref in one_of_each_kind.values():
        select_object(app, ref)
        tabs = app.window.findChild(QTabWidget, "details tabs")
        for number in filter(tabs.isTabVisible, range(tabs.count())):
            tabs.setCurrentIndex(number)
            for table in filter(TableView.isVisible, tabs.findChildren(TableView)):
                row_count = table.model().rowCount()
                for column, _title, _is_current in table.sorts():
                    table.sort_by(column)
                    assert table.model().rowCount() == row_count
                if row_count:
                    sorted_tables.add(table.objectName())
    assert {"table vms", "table files"} <= sorted_tables
