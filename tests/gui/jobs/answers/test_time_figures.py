"""The times in the answers of storage jobs have no figure that says nothing."""

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.jobs.answers.figures import mark_as_minimum, time_left, whole_time


def test_minimum_is_only_given_where_it_has_a_number() -> None:
    assert mark_as_minimum(whole_time(12.0)).value == marked("≥ 12 s")
    assert mark_as_minimum(time_left(3.0)).value == marked("≥ 3 s")
    assert mark_as_minimum(whole_time(0.2)).rating is Rating.UNKNOWN
