"""A card has one headline, one line and two figures. The rest goes to the remarks."""

import pytest

from hvgui.cluster.results.brief import Brief, Figure, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets.answer_card import divide_answer

TIME, SIZE, LEFT = Figure("2 min", "in all"), Figure("60 GB", "to copy"), Figure("1 TB", "space left")
LONG = "Its files are copied to Volume2 while it keeps running."


@pytest.mark.parametrize(
    ("outcome", "line", "rest"),
    [
        ("", "", []),
        ("It keeps running. Nobody notices.", "It keeps running. Nobody notices.", []),
        (f"{LONG} Other VMs shouldn't notice. That is all.", LONG, ["Other VMs shouldn't notice. That is all."]),
    ],
)
def test_card_keeps_the_sentences_that_fit_one_line(outcome, line, rest):
    card, rows = divide_answer(Brief("WEB01 moves", Rating.GOOD, outcome=outcome))
    assert (card.sentence, card.outcome, [row.text for row in rows]) == ("WEB01 moves", line, rest)


@pytest.mark.parametrize(
    ("rating", "max_figures", "labels", "rest"),
    [
        (None, 2, ["in all", "to copy"], ["1 TB space left."]),
        (Rating.WARNING, 2, ["in all", "space left"], ["60 GB to copy."]),
        (None, 3, ["in all", "to copy", "space left"], []),
    ],
)
def test_third_figure_becomes_a_remark_unless_it_explains_the_color(rating, max_figures, labels, rest):
    brief = Brief("WEB01 moves", Rating.GOOD, figures=(TIME, SIZE, Figure(LEFT.value, LEFT.label, rating)))
    card, rows = divide_answer(brief, max_figures)
    assert ([figure.label for figure in card.figures], [row.text for row in rows]) == (labels, rest)


def test_rest_of_the_card_never_pushes_a_warning_down():
    remarks = (Remark(Rating.WARNING, "HV02 is full.", "memory", "HV02"), Remark.note("A note."))
    _, rows = divide_answer(Brief("WEB01 moves", Rating.WARNING, remarks, figures=(TIME, SIZE, LEFT)))
    assert [row.text for row in rows] == ["HV02 is full.", "1 TB space left.", "A note."]


def test_figure_of_nothing_gets_no_row():
    _, rows = divide_answer(Brief("HV01 is drained", Rating.GOOD, figures=(TIME, SIZE, Figure("0", "VMs stay"))))
    assert not rows
