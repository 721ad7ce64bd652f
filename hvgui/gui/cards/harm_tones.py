"""Keeps the color of a failure's forecast on the tiles of its VMs, whichever states they pass through."""

from msgspec.structs import replace

from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.picture import VmTile

_Tiles = tuple[VmTile, ...]


class HarmTones:
    """Makes a VM in trouble amber if it comes back, and red if it doesn't. Tiles are reused, as there may be 8,000."""

    def __init__(self) -> None:
        self._harm = NO_HARM
        self._is_over = False
        self._rating_by_vm: dict[int, Rating] = {}
        self._toned: dict[object, tuple[_Tiles, _Tiles]] = {}

    def follow(self, harm: Harm, *, is_over: bool = False) -> None:
        """Use this harm. Once the failure `is_over`, trouble of a VM that has come back has another cause."""
        if harm is self._harm and is_over == self._is_over:
            return
        self._harm = harm
        self._is_over = is_over
        entries = (entry for entry in harm.vms if entry.is_lasting or not is_over)
        rating_by_vm: dict[int, Rating] = {entry.vm: entry.rating for entry in entries}
        if rating_by_vm != self._rating_by_vm:
            self._rating_by_vm = rating_by_vm
            self._toned = {}

    def toned(self, place: object, tiles: _Tiles) -> _Tiles:
        """Return the tiles with their colors. The result is kept for each `place`, such as a node."""
        if not self._rating_by_vm:
            return tiles
        if place not in self._toned or self._toned[place][0] is not tiles:
            self._toned[place] = tiles, tuple(map(self._toned_tile, tiles))
        return self._toned[place][1]

    def _toned_tile(self, tile: VmTile) -> VmTile:
        if tile.tone in (Rating.WARNING, Rating.BAD) and tile.vm in self._rating_by_vm:
            return replace(tile, tone=self._rating_by_vm[tile.vm])
        return tile
