"""The overview remembers earlier places of its tiles within a limit."""

import pytest
from PySide6.QtCore import QRectF

from hvgui.gui.cards.layout import CardsLayout, PlacedCard
from hvgui.gui.features.overview.lab_cards import PlacesOverTime


@pytest.mark.parametrize(("tiles", "remembered"), [(80, 200), (8_000, 6), (60_000, 1)])
def test_fewer_layouts_of_a_larger_cluster_are_remembered(tiles: int, remembered: int) -> None:
    places, rect = PlacesOverTime(), QRectF()
    rects = (rect,) * tiles
    layouts = [CardsLayout(cards={0: PlacedCard(None, rect, rect, rects, slots=(vm,))}) for vm in range(300)]  # type: ignore[arg-type]
    for time_ns, layout in enumerate(layouts):
        places.note(time_ns, layout)
    assert places.at(0, CardsLayout().picture) is layouts[-remembered]
    assert places.at(299, CardsLayout().picture) is layouts[-1]
