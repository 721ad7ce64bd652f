"""The legend of the overview names each kind of hatched tile that the cards have."""

from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.picture import NodeCard, VmTile
from hvgui.gui.cards.tile_troubles import TileTroubles
from hvgui.gui.features.overview.color_chooser import ColorLegend
from tests.harness.window.drawn_text import drawn_text


def test_legend_has_an_entry_for_as_long_as_a_tile_is_hatched(qtbot: QtBot) -> None:
    legend = ColorLegend(None)
    qtbot.addWidget(legend)
    troubles = TileTroubles()

    def entries(running: Rating | None, resting: Rating | Ink) -> set[str]:
        card = NodeCard(0, "HOST1", 1, (VmTile(0, "A", 1, tone=running),), resting=(VmTile(1, "B", 0, tone=resting),))
        legend.show_key((), 400, troubles.find([card]))
        return {name for name in ("Warning", "Critical") if name in drawn_text(legend)}

    assert entries(Rating.WARNING, Ink.MUTED) == {"Warning"}
    assert entries(Rating.WARNING, Rating.BAD) == {"Warning", "Critical"}
    assert entries(None, Ink.MUTED) == set()
