"""The filter above long lists with check boxes."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QTreeWidget, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.style.reading_order import in_reading_order
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.forms.lists import ListedRow, RowFilter, row_checks


def test_filter_finds_rows_and_keeps_their_check_marks(qtbot: QtBot) -> None:
    rows = {number: ListedRow((f"VM{number:02}", "HOST1" if number % 2 else "HOST2")) for number in range(20)}
    field = row_checks("vms", "Virtual machines", ("Name", "Node"), rows, (3,))
    dialog = QWidget()
    qtbot.addWidget(dialog)
    dialog.setLayout(vbox(field))
    dialog.show()
    line, tree = field.findChild(RowFilter), field.control
    assert line is not None
    assert isinstance(tree, QTreeWidget)
    assert [part for part in in_reading_order(dialog) if part in (line, tree)] == [line, tree]
    qtbot.keyClicks(line, "host2 vm1")
    shown = [tree.topLevelItem(row).text(0) for row in range(20) if not tree.topLevelItem(row).isHidden()]
    assert shown == ["VM10", "VM12", "VM14", "VM16", "VM18"]
    qtbot.keyClick(tree, Qt.Key.Key_Space)
    assert field.value == (3,), "the first row is hidden, and the space bar doesn't change it"
    qtbot.keyClick(line, Qt.Key.Key_Return)
    assert tree.currentItem().text(0) == "VM10"
    qtbot.keyClick(tree, Qt.Key.Key_Space)
    assert field.value == (3, 10), "what is hidden stays selected"
    few = row_checks("few", "Virtual machines", ("Name", "Node"), {1: rows[1]})
    qtbot.addWidget(few)
    assert few.findChild(RowFilter) is None


def test_long_list_has_its_value_at_once_and_filters_the_rows_that_come_later(qtbot: QtBot) -> None:
    rows = {number: ListedRow((f"VM{number:03}",)) for number in range(450)}
    field = row_checks("vms", "Virtual machines", ("Name",), rows, (449, 3))
    qtbot.addWidget(field)
    changes = []
    field.changed.connect(lambda: changes.append(field.value))
    tree = field.control
    assert tree.topLevelItemCount() < len(rows)
    assert field.value == (3, 449)
    field.findChild(RowFilter).setText("49")
    qtbot.waitUntil(lambda: tree.topLevelItemCount() == len(rows))
    assert (field.value, changes) == ((3, 449), [])
    items = map(tree.topLevelItem, range(len(rows)))
    assert [item.text(0) for item in items if not item.isHidden()] == ["VM049", "VM149", "VM249", "VM349", "VM449"]
