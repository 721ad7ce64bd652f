"""How far Capacity's chart looks ahead."""

from datetime import date

import pytest

from hvgui.cluster.results.capacity import CapacityResource
from hvgui.gui.features.capacity.chart import _days_to_draw

TODAY = date(2026, 11, 5)


@pytest.mark.parametrize(("days_left", "is_close_up"), [(7.4, True), (400, False), (None, False)])
def test_volume_that_fills_within_days_is_drawn_close_up(days_left: float | None, is_close_up: bool) -> None:
    volume = CapacityResource("volume", "Volume3", "", 5_000, 6_000, "", TODAY, days_before_trend=days_left)
    last_day = _days_to_draw(volume, [volume], months=24)[-1]
    assert ((last_day - TODAY).days < 365) == is_close_up
