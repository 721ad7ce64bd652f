"""The start page, which a window without a lab shows, offers what can be opened."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton
from pytestqt.qtbot import QtBot

from hvgui.exchange.building.sample_catalog import sample_names
from hvgui.gui.shell.opening_page import OpeningPage


def _button(page: OpeningPage, name: str) -> QPushButton:
    found = page.findChild(QPushButton, name)
    assert found is not None
    return found


def test_without_a_lab_every_sample_and_a_file_are_one_click_away(qtbot: QtBot) -> None:
    page = OpeningPage()
    qtbot.addWidget(page)
    page.show()
    assert [card.sample for card in page.first.cards if card.isVisible()] == [
        "todays-business",
        "article-lab",
        "inherited-cluster",
        "hyperconverged",
    ]
    _button(page, "welcome more").click()
    for name in sample_names():
        with qtbot.waitSignal(page.first.sample_wanted) as asked:
            qtbot.mouseClick(_button(page, f"welcome {name}"), Qt.MouseButton.LeftButton)
        assert asked.args == [name]
    with qtbot.waitSignal(page.first.command_wanted) as asked:
        qtbot.mouseClick(_button(page, "welcome open"), Qt.MouseButton.LeftButton)
    assert asked.args == ["file.open"]


def test_card_previews_its_sample_after_the_first_paint(qtbot: QtBot) -> None:
    page = OpeningPage()
    qtbot.addWidget(page)
    page.show()
    medium = page.first.cards[0]
    assert not medium.nodes
    qtbot.waitUntil(lambda: all(card.nodes for card in page.first.cards[:4]))
    assert [len(node.tiles) for node in medium.nodes] == [24, 12, 23, 19]
    assert [card.facts for card in page.first.cards[:4]] == [
        ("Windows Server 2022", "4 nodes, 80 VMs"),
        ("Windows Server 2008 R2", "2 nodes, 7 VMs"),
        ("Windows Server 2022", "4 nodes, 62 VMs"),
        ("Windows Server 2025", "4 nodes, 100 VMs"),
    ]
    assert not page.first.cards[-1].nodes, "a hidden sample isn't built"


def test_while_something_opens_only_cancel_is_offered(qtbot: QtBot) -> None:
    page = OpeningPage()
    qtbot.addWidget(page)
    page.begin("our-cluster.json")
    page.show()
    assert page.findChild(QPushButton, "welcome open") is None, "the start page isn't built until it is shown"
    assert _button(page, "cancel opening").isVisible()
    page.welcome()
    qtbot.waitUntil(lambda: _button(page, "welcome open").isVisible())
    assert not _button(page, "cancel opening").isVisible()
    page.begin("our-cluster.json")
    assert not _button(page, "welcome open").isVisible()
    page.stop_work()


def test_long_name_of_what_is_opened_is_not_cut_off(qtbot: QtBot) -> None:
    page = OpeningPage()
    qtbot.addWidget(page)
    page.resize(1200, 700)
    page.begin("Lab of a cluster with a long name at Tue 29 Dec, with its date and its time.hvlab")
    page.show()
    qtbot.waitUntil(lambda: page._title.height() >= page._title.heightForWidth(page._title.width()))
    page.stop_work()
