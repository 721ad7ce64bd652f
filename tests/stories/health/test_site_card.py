"""A user follows Health's card on sites to enter what Windows doesn't know."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QCheckBox, QLabel

from hvgui.cluster.results.rating import Rating
from hvgui.gui.shell.application import Application
from tests.harness.inventories.stretched_cluster import stretched_inventory
from tests.harness.window.user_actions import press, visible_page

pytestmark = pytest.mark.slow


def test_card_opens_the_settings_of_the_san_and_then_has_its_answer(qtbot, styled_application, tmp_path):
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.open_first(str(stretched_inventory(tmp_path)))
    app.window.show()
    qtbot.waitUntil(lambda: app.window.panes is not None)
    cards = app.window.panes.details.health.page.cards
    qtbot.waitUntil(lambda: len(cards.cards) == 4)
    card = cards.cards[1]
    assert "Enter it" in [label.text() for label in card.findChildren(QLabel) if label.isVisible()]

    qtbot.mouseClick(card, Qt.MouseButton.LeftButton)
    page = visible_page(app, "san settings")
    page.findChild(QCheckBox, "mirrored").click()
    press(qtbot, page.window())

    qtbot.waitUntil(lambda: card.card.rating is Rating.GOOD)
    assert "Enter it" not in [label.text() for label in card.findChildren(QLabel) if label.isVisible()]
    app.window.close()
    app.close()
    app.deleteLater()
