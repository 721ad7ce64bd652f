"""Finds the kinds of trouble that tiles show, for their legend."""

from collections.abc import Iterable

from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.picture import NodeCard, VmTile

_Tiles = tuple[VmTile, ...]
_TROUBLES = (Rating.WARNING, Rating.BAD)


class TileTroubles:
    """Only goes through tiles that have changed, because there may be 8,000."""

    def __init__(self) -> None:
        self._found: dict[tuple[int, int], tuple[_Tiles, set[Rating]]] = {}

    def find(self, cards: Iterable[NodeCard]) -> tuple[Rating, ...]:
        """Return the ratings of the tiles that are hatched, the milder one first."""
        found = {}
        for card in cards:
            for row, tiles in enumerate((card.tiles, card.resting)):
                known = self._found.get((card.node, row))
                if known is None or known[0] is not tiles:
                    tones = {tile.tone for tile in tiles}
                    known = (tiles, {rating for rating in _TROUBLES if rating in tones})
                found[card.node, row] = known
        self._found = found
        return tuple(rating for rating in _TROUBLES if any(rating in ratings for _, ratings in found.values()))
