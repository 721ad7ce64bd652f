"""The strip Try this is refreshed with every change of the cluster."""

from unittest import mock

import pytest
from PySide6.QtWidgets import QPushButton

from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.suggestion_bar import SuggestionBar

pytestmark = pytest.mark.slow


def test_button_only_gets_an_icon_when_that_changes(window: MainWindow) -> None:
    bar = SuggestionBar(window.context, window)
    bar.begin()
    button = bar.findChild(QPushButton, "try migrate")
    with mock.patch.object(button, "setIcon", wraps=button.setIcon) as set_icon:
        bar.refresh()
        bar.tried.add("migrate")
        bar.refresh()
        bar.refresh()
    assert set_icon.call_count == 1
    assert not button.icon().isNull()
