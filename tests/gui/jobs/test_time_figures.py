"""The times in the answers of storage jobs have no figure that says nothing."""

from __future__ import annotations

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.jobs.figures import mark_as_minimum, time_left, whole_time
from hvgui.gui.jobs.storage_contention import describe_longer_wait


def test_minimum_is_only_given_where_it_has_a_number() -> None:
    assert mark_as_minimum(whole_time(12.0)).value == marked("≥ 12 s")
    assert mark_as_minimum(time_left(3.0)).value == marked("≥ 3 s")
    assert mark_as_minimum(whole_time(0.2)).rating is Rating.UNKNOWN


def test_wait_that_is_rounded_to_the_usual_one_has_no_figures() -> None:
    assert describe_longer_wait(2, "A", (0.0011, 0.0014), 0.001) == "2 VMs wait slightly longer per I/O."
    assert "1 to 2 ms" in describe_longer_wait(2, "A", (0.0011, 0.002), 0.001)
