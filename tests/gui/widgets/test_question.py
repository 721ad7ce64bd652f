"""The Question answers in the colors of all dialogs, and its main button follows the answer."""

from __future__ import annotations

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPoint, Qt
from PySide6.QtGui import QGuiApplication, QHelpEvent
from PySide6.QtWidgets import QApplication, QToolTip
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Detail, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.widgets import request_review
from hvgui.gui.widgets.answer_view import DetailLinks
from hvgui.gui.widgets.controls import link_button
from hvgui.gui.widgets.forms.fields import text
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from tests.harness.runbooks.pasted_text import copied
from tests.harness.runbooks.runbook_labs import OFF, record_of
from tests.harness.window.mock_session import MockSession


def _rename(window: MainWindow, *remarks: Remark) -> RequestQuestion:
    vm = next(iter(window.context.cluster.vms))
    name = text("new name", "&Name", "ARCHIVE")

    def requests() -> list[RenameVm]:
        if not name.value:
            raise ValueError("enter a name")
        return [RenameVm(vm, name.value)]

    question = RequestQuestion(window.context, "Rename it?", requests, name="rename", verb="Rename", field=name)
    question.review.remarks = lambda: remarks
    question.open()
    return question


@pytest.mark.parametrize(
    ("rating", "button", "is_sent_by_enter"),
    [(Rating.GOOD, "Rename", True), (Rating.WARNING, "Rename", True), (Rating.BAD, "Rename anyway", False)],
)
def test_enter_presses_the_main_button_unless_the_answer_is_harmful(
    qtbot: QtBot, window: MainWindow, mock_session: MockSession, rating: Rating, button: str, is_sent_by_enter: bool
) -> None:
    question = _rename(window, Remark(rating, "Something follows from it."))
    assert question.answer.brief.rating is rating
    assert question.buttons.main.text() == button
    assert question.buttons.main.isEnabled()
    qtbot.keyClick(question.field.control, Qt.Key.Key_Return)
    assert bool(mock_session.submitted) is is_sent_by_enter
    if not is_sent_by_enter:
        question.buttons.main.click()
    assert [request.name for request in mock_session.submitted] == ["ARCHIVE"]


def test_copy_has_the_guards_and_its_tooltip_only_the_commands(window: MainWindow) -> None:
    button = _rename(window).review.powershell
    cluster = Cluster(record_of())
    button.show_commands(requests_in_lab([RenameVm(OFF, "ARCHIVE")], cluster))
    cluster.put(replace(cluster.vms[OFF], name="Changed meanwhile"))
    button.click()
    assert QGuiApplication.clipboard().text() == copied(Cluster(record_of()), RenameVm(OFF, "ARCHIVE"))
    QApplication.sendEvent(button, QHelpEvent(QEvent.Type.ToolTip, QPoint(), QPoint()))
    QToolTip.hideText()
    assert ("Rename-VM" in button.toolTip(), "Assert-" in button.toolTip()) == (True, False)


def test_refusal_is_in_the_answer_and_nothing_is_sent_or_copied(window: MainWindow, mock_session: MockSession) -> None:
    question = _rename(window)
    assert not question.answer.isVisible()
    question.review.powershell.click()
    assert "'ARCHIVE'" in QGuiApplication.clipboard().text()
    question.field.value = ""
    assert (question.answer.text, question.answer.brief.rating) == ("Enter a name.", Rating.BAD)
    assert question.buttons.main.text() == "Rename"
    assert not question.buttons.main.isEnabled()
    assert not question.review.powershell.isEnabled()
    question.accept()
    assert question.isVisible()
    assert mock_session.submitted == []
    question.reject()


def test_harm_to_many_vms_leads_and_is_counted_in_view(window: MainWindow, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(request_review, "_MANY_REMARKS", 10)
    vms = window.context.cluster.vms.values()
    running_count = sum(vm.is_running for vm in vms)
    assert 10 < running_count < len(vms)
    question = RequestQuestion(
        window.context, "Turn off?", lambda: [TurnOffVm(vm.id) for vm in vms], name="turn off", verb="Turn off"
    )
    question.review.skips_refused = True
    question.open()
    brief = question.answer.brief
    assert "will lose data" in brief.sentence
    assert brief.remarks[1].text == f"There are {running_count - 2} more like these."
    question.reject()


def test_open_link_stays_open_when_only_its_figure_changes(qtbot: QtBot) -> None:
    links = DetailLinks()
    qtbot.addWidget(links)
    assumptions = Detail("Assumptions", ("Guessed.",))
    links.show_details((Detail("Why 5 min?", ("Old.",)), assumptions))
    links.links[0].click()
    links.show_details(())
    links.show_details((Detail("Why 6 min?", ("New.",)), assumptions))
    assert links.lines.text().endswith("New.")
    assert links.lines.isVisibleTo(links)
    links.show_details((Detail("Steps", ("Other.",)), Detail("Figures", ("Other.",))))
    assert not links.lines.isVisibleTo(links)


def test_links_make_room_for_what_else_is_in_their_row(qtbot: QtBot) -> None:
    links = DetailLinks()
    qtbot.addWidget(links)
    more = link_button("12 more", "more findings", lambda: None)
    links.row.addWidget(more)
    more.hide()
    links.show_details([Detail(f"Why number {number}?", ("Because.",)) for number in range(5)])
    links.setFixedWidth(sum(link.sizeHint().width() + 24 for link in links.links))
    links.show()
    more.show()
    for _ in range(5):
        QApplication.processEvents()
    assert all(link.width() >= link.sizeHint().width() for link in (*links.links, more))
