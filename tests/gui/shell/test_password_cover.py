"""The box of addresses doesn't show passwords."""

import pytest
from PySide6.QtWidgets import QApplication, QPlainTextEdit
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.following.password_cover import PasswordCover


@pytest.mark.parametrize(
    ("address", "covered"),
    [
        ("mailtos://hv%40a.com:a%23b@mail:465?from=hv@a.com", ["a%23b"]),
        ("mailtos://hv@a.com:a@b@mail", ["a@b"]),
        # The slash may be a part of the password.
        ("mailtos://hv@a.com:a@b@mail/ann@a.com", ["a@b@mail/ann"]),
        ("mailto://relay:25?from=hv@a.com", []),
    ],
)
def test_only_the_password_is_covered_and_that_is_no_edit(qtbot: QtBot, address: str, covered: list[str]) -> None:
    box = QPlainTextEdit()
    qtbot.addWidget(box)
    _cover = PasswordCover(box.document())
    box.setPlainText(address)
    with qtbot.assertNotEmitted(box.textChanged):
        QApplication.processEvents()
    ranges = box.document().firstBlock().layout().formats()
    unseen = [one for one in ranges if not one.format.foreground().color().alpha()]
    assert [address[one.start :][: one.length] for one in unseen] == covered
    assert box.toPlainText() == address
