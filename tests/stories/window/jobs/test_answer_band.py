"""An answer has one height, gives up figures before words, and is one sentence for a screen reader."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QCoreApplication, QEvent, QObject
from PySide6.QtGui import QAccessible
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import vbox
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.drawn_text import drawn_text

pytestmark = pytest.mark.slow

FIGURES = (Figure("2 s", "left"), Figure("1.1 GB/s", "speed"), Figure("1.4 GB", "to copy"))
RUNNING = Brief("Copying changes, pass 3", Rating.IN_PROGRESS, outcome="Clients won't notice.", figures=FIGURES)
REFUSAL = Brief("Can't migrate SQL01 to NODE2, because it has too little memory. Select another node.", Rating.BAD)


@pytest.fixture
def answer(qtbot, styled_application):
    window = QWidget()
    qtbot.addWidget(window)
    view = AnswerView(window, "verdict")
    view.keep_steady()
    window.setLayout(vbox(view, margins=0))
    window.resize(700, 500)
    window.show()
    yield view
    window.close()


def narrowed(answer, width):
    answer.window().setFixedWidth(width)
    assert not cut_texts(answer)
    banner = answer.banner
    parts = [part for part in (banner.words, banner.outcome, banner.remedy_button) if part and part.isVisible()]
    for part in parts:
        assert banner.rect().contains(part.geometry())
        assert not part.geometry().intersects(banner.figure_row.geometry())
    return banner.figure_row.shown


def test_every_answer_has_the_same_height(answer):
    heights = set()
    for brief in (Brief(""), Brief("Checking..."), RUNNING, REFUSAL):
        answer.show_brief(brief)
        heights.add(answer.banner.height())
        answer.banner.offer_remedy("Use NODE3", print)
        heights.add(answer.banner.height())
        answer.banner.withdraw_remedy()
    assert len(heights) == 1


def test_last_figure_goes_before_any_word_is_cut(answer):
    answer.show_brief(RUNNING)
    answer.banner.offer_remedy("Read again...", print)
    height = answer.banner.height()
    shown = [narrowed(answer, width) for width in range(700, 240, -20)]
    assert list(dict.fromkeys(shown)) == [FIGURES[:2], FIGURES[:1], ()]
    assert answer.banner.height() == height


def test_very_long_refusal_stays_whole(answer):
    answer.show_brief(replace(REFUSAL, sentence=" ".join([REFUSAL.sentence] * 6), figures=FIGURES))
    assert narrowed(answer, 500) == ()
    tall = answer.banner.height()
    answer.show_brief(RUNNING)
    assert answer.banner.height() < tall


@pytest.mark.parametrize("rating", [Rating.WARNING, Rating.BAD])
def test_bad_news_is_never_smaller_than_good_news_and_loses_no_word(answer, rating):
    banner = answer.banner
    answer.show_brief(Brief("Done", Rating.GOOD))
    good_pixels = banner.words.fontInfo().pixelSize()
    for sentence in (REFUSAL.sentence, " ".join([REFUSAL.sentence] * 4), "Volume4 would be very " * 8 + "full."):
        answer.show_brief(Brief(sentence, rating, outcome="It can be added.", figures=FIGURES))
        for width in (700, 580, 400):
            narrowed(answer, width)
            assert banner.words.fontInfo().pixelSize() == good_pixels
            drawn = f"{banner.words.drawn_text} {banner.outcome.drawn_text}"
            assert drawn.replace(",", "") == f"{sentence} It can be added.".replace(",", "")


def test_reason_of_a_long_warning_moves_to_the_quiet_line(answer):
    reason = "because its guest has the computer name and the SID of the original, and both are running."
    height = answer.banner.height()
    answer.show_brief(Brief(f"WEB02 stays off the network, {reason}", Rating.WARNING))
    narrowed(answer, 400)
    assert (answer.banner.words.drawn_text, answer.outcome.drawn_text) == ("WEB02 stays off the network", reason)
    assert answer.banner.height() == height
    answer.show_brief(Brief("Done", Rating.GOOD))
    assert not answer.outcome.isVisible()


def test_cure_of_a_refusal_is_the_quiet_line(answer):
    answer.show_brief(replace(REFUSAL, outcome="2 of 3 VMs can move.", code="no-memory"))
    assert answer.banner.words.text() == "Can't migrate SQL01 to NODE2, because it has too little memory."
    assert answer.outcome.text() == "Select another node. 2 of 3 VMs can move."


def test_warning_that_ends_with_its_reason_stays_in_the_headline(answer):
    answer.show_brief(Brief("All VMs fit. The storage wasn't checked.", Rating.WARNING))
    assert answer.banner.words.text() == "All VMs fit. The storage wasn't checked."


def test_screen_reader_gets_one_sentence_even_with_hidden_figures(answer):
    answer.show_brief(RUNNING)
    narrowed(answer, 260)
    band = QAccessible.queryAccessibleInterface(answer.banner)
    names = [band.child(number).text(QAccessible.Text.Name) for number in range(band.childCount())]
    sentence = "Copying changes, pass 3; Clients won't notice; 2 s left, 1.1 GB/s speed, 1.4 GB to copy."
    assert list(filter(None, names)) == [sentence]


def test_assumed_figure_keeps_its_mark(answer):
    answer.show_brief(replace(RUNNING, figures=(Figure("12 to 20 s (assumed)", "in all"),)))
    assert "12 to 20 s?|in all (assumed)" in drawn_text(answer.banner)


class LayoutRequests(QObject):
    count = 0

    def eventFilter(self, _watched, event):
        self.count += event.type() is QEvent.Type.LayoutRequest
        return False


def test_running_figures_move_nothing(answer):
    answer.show_brief(replace(RUNNING, figures=(Figure("12 s", "left"), *FIGURES[1:])))
    narrowed(answer, 700)
    place = answer.banner.figure_row.geometry()
    requests = LayoutRequests(answer)
    answer.installEventFilter(requests)
    for seconds in range(11, 0, -1):
        answer.show_brief(replace(RUNNING, figures=(Figure(f"{seconds} s", "left"), *FIGURES[1:])))
        QCoreApplication.processEvents()
        assert f"{seconds} s|left" in drawn_text(answer.banner)
    assert (answer.banner.figure_row.geometry(), requests.count) == (place, 0)
