"""The Question answers in the colors of all dialogs, and its main button follows the answer."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPoint, QRect, Qt
from PySide6.QtGui import QGuiApplication, QHelpEvent, QTextDocumentFragment
from PySide6.QtWidgets import QApplication, QToolTip, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import NO_SUBJECT, Brief, Detail, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.remarks import not_checked_detail
from hvgui.gui.widgets import request_review, review_answer
from hvgui.gui.widgets.answer_view import AnswerView, DetailLinks
from hvgui.gui.widgets.forms.fields import sentence, text
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.checks.disks.needed_files import IMAGE_IN_USE
from hvgui.requests.core.problems import warning
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from tests.harness.runbooks.pasted_text import copied
from tests.harness.runbooks.runbook_labs import OFF, record_of
from tests.harness.window.migrate_dialog import bare_context
from tests.harness.window.mock_session import MockSession


@pytest.fixture
def context(qtbot: QtBot, office_facts: ClusterView) -> CommandContext:
    """A question needs a lab, but nothing of the main window."""
    parent = QWidget()
    qtbot.addWidget(parent)
    parent.show()
    context = bare_context(parent, office_facts.bridge)
    context.cluster_view = office_facts
    return context


def _rename(context: CommandContext) -> RequestQuestion:
    vm = next(iter(context.cluster.vms))
    name = text("new name", "&Name", "ARCHIVE")

    def requests() -> list[RenameVm]:
        if not name.value:
            raise ValueError("enter a name")
        return [RenameVm(vm, name.value)]

    question = RequestQuestion(context, "Rename it?", requests, name="rename", verb="Rename", field=name)
    question.open()
    return question


@pytest.mark.parametrize(
    ("problem", "rating", "button", "is_sent_by_enter"),
    [
        (None, Rating.UNKNOWN, "Rename", True),
        (warning("odd-name", "Something follows from it.", subject="VM"), Rating.WARNING, "Rename", True),
        (warning("data-loss", "Something is lost.", subject="VM"), Rating.BAD, "Rename anyway", False),
        (warning(IMAGE_IN_USE, "Something is damaged.", subject="VM"), Rating.WARNING, "Rename anyway", False),
    ],
)
def test_enter_presses_the_main_button_unless_the_answer_is_harmful(
    qtbot, context, mock_session, monkeypatch, problem, rating, button, is_sent_by_enter
) -> None:
    """The mock never answers with a trial, so these are the colors of the checks alone."""
    monkeypatch.setattr(request_review, "check_at", lambda *_: (problem,) if problem else ())
    question = _rename(context)
    assert question.answer.brief.rating is rating
    assert question.buttons.main.text() == button
    assert question.buttons.main.isEnabled()
    qtbot.keyClick(question.field.control, Qt.Key.Key_Return)
    assert bool(mock_session.submitted) is is_sent_by_enter
    if not is_sent_by_enter:
        question.buttons.main.click()
    assert [request.name for request in mock_session.submitted] == ["ARCHIVE"]


def test_copy_has_the_guards_and_its_tooltip_only_the_commands(context: CommandContext) -> None:
    button = _rename(context).review.powershell
    cluster = Cluster(record_of())
    button.show_commands(requests_in_lab([RenameVm(OFF, "ARCHIVE")], cluster))
    cluster.put(replace(cluster.vms[OFF], name="Changed meanwhile"))
    button.click()
    assert QGuiApplication.clipboard().text() == copied(Cluster(record_of()), RenameVm(OFF, "ARCHIVE"))
    QApplication.sendEvent(button, QHelpEvent(QEvent.Type.ToolTip, QPoint(), QPoint()))
    QToolTip.hideText()
    assert ("Rename-VM" in button.toolTip(), "Assert-" in button.toolTip()) == (True, False)


def test_refusal_is_in_the_answer_and_nothing_is_sent_or_copied(
    context: CommandContext, mock_session: MockSession
) -> None:
    question = _rename(context)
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


def test_harm_to_many_vms_leads_and_is_counted_in_view(
    context: CommandContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(review_answer, "_MANY_REMARKS", 10)
    vms = context.cluster.vms.values()
    running_count = sum(vm.is_running for vm in vms)
    assert 10 < running_count < len(vms)
    question = RequestQuestion(
        context, "Turn off?", lambda: [TurnOffVm(vm.id) for vm in vms], name="turn off", verb="Turn off"
    )
    question.review.skips_refused = True
    question.open()
    brief = question.answer.brief
    assert "the last domain controllers" in brief.sentence
    assert "will lose data" in brief.remarks[0].text
    assert brief.remarks[1].text == f"There are {running_count - 1} more like these."
    question.reject()


def test_explanations_share_one_link_that_stays_open_and_cautions_stay_in_view(qtbot: QtBot) -> None:
    links = DetailLinks()
    qtbot.addWidget(links)
    unseen = not_checked_detail(["firmware", "licenses"])
    links.show_details((unseen, Detail("Why?", ("Old.",)), Detail("Assumptions", ("Guessed.",))))
    assert [link.text() for link in links.links] == ["Details", "2 not checked"]
    links.links[0].click()
    links.show_details(())
    assert not links.lines.isVisibleTo(links)
    links.show_details((Detail("Steps", ("<b>R&D</b>",)), Detail("Empty", ()), Detail("Figures", ("New.",)), unseen))
    assert links.lines.isVisibleTo(links)
    shown = QTextDocumentFragment.fromHtml(links.lines.text()).toPlainText()
    assert shown.split() == ["Steps", "•", "<b>R&D</b>", "Figures", "•", "New."]


def test_picture_keeps_its_place_while_the_next_answer_is_calculated(qtbot: QtBot) -> None:
    picture = QWidget()
    answer = AnswerView(None, "answer", picture)
    qtbot.addWidget(answer)
    answer.keep_steady()
    answer.details.reserve_row()
    answer.resize(600, 400)
    answer.show()

    def settle() -> QRect:
        for _ in range(5):
            QApplication.processEvents()
        return picture.geometry()

    details = (Detail("Why?", ("Because.",)),)
    place = settle()
    answer.show_brief(Brief("Fine", Rating.GOOD, details=details))
    assert settle() == place
    answer.show_brief(Brief("Risky", Rating.WARNING, (Remark(Rating.WARNING, "Mind this.", "", NO_SUBJECT),), details))
    place = settle()
    answer.show_waiting("Calculating...")
    assert (settle(), answer.brief.rating) == (place, Rating.UNKNOWN)


def test_huge_word_does_not_widen_an_answer(qtbot: QtBot) -> None:
    answer = AnswerView(None, "answer")
    qtbot.addWidget(answer)
    answer.show_sentence(f"{'W' * 400} isn't a valid name.", Rating.BAD)
    assert answer.banner.minimumSizeHint().width() < 600
    assert len(sentence(ValueError(f"'{'9' * 400} GB' is out of range"))) < 60
