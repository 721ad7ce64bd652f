"""The mark of an assumed figure."""

from hvgui.cluster.values.assumed_marker import marked, with_short_marks


def test_figure_gets_the_mark_once_and_only_when_assumed() -> None:
    assert marked("60 GB", is_assumed=False) == "60 GB"
    assert marked(marked("60 GB")) == "60 GB (assumed)"


def test_sentence_gets_the_mark_before_its_period() -> None:
    assert marked("It takes 5 min.") == "It takes 5 min (assumed)."


def test_blank_and_dash_get_no_mark() -> None:
    assert [marked(""), marked("–")] == ["", "–"]


def test_short_mark_is_a_question_mark() -> None:
    assert with_short_marks(f"{marked('2 GB')} free") == "2 GB? free"
