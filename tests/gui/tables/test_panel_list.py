"""A list in a panel has wider margins than a plain table, and as much room for its texts."""

from hvgui.gui.tables.panel_list import PanelList
from hvgui.gui.tables.table_model import Column, TableKind, TableModel
from hvgui.gui.tables.table_view import TableView

_KIND = TableKind(id="panel test", rows="Rows", columns=(Column("name", "Name", lambda _, row: row, 12),))


def test_texts_keep_their_room_however_often_the_widths_are_saved(qtbot):
    rooms = set()
    for view_type in (TableView, PanelList, PanelList, TableView):
        view = view_type(TableModel(_KIND))
        qtbot.addWidget(view)
        rooms.add(view.columnWidth(0) - 2 * view.itemDelegate().margin)
        view.keep_settings()
    assert len(rooms) == 1
