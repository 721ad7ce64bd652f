"""Opens the menu of a VM on its tile, as a right click there would. Try this teaches that click with it."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, QPoint

from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall

if TYPE_CHECKING:
    from hvgui.gui.shell.main_window import MainWindow
    from hvgui.gui.shell.menus.command_registry import CommandRegistry

_LOOK_EVERY_MS = 50
_MAX_LOOKS = 20
"""The overview lays out its tiles a moment after it's shown. A filter, or a very large cluster, may leave none."""


class TileMenu(QObject):
    """Shows the overview, waits for the tile, and opens the menu with one command selected."""

    def __init__(self, window: MainWindow, registry: CommandRegistry) -> None:
        super().__init__(window)
        self._window = window
        self._registry = registry
        self._wanted: tuple[str, Ref] | None = None
        self._looks = 0
        self._looking = DeferredCall("look for a tile", self, self._look, _LOOK_EVERY_MS)

    def open(self, command: str, vm: Ref) -> None:
        """Begin. Enter or a click then runs the command."""
        self._window.services.show_tab(Ref(Kind.CLUSTER), "overview")
        self._wanted = (command, vm)
        self._looks = 0
        self._looking.start_at_once()

    def _look(self) -> None:
        panes = self._window.panes
        if panes is None or self._wanted is None:
            return
        command, vm = self._wanted
        cards = panes.details.overview.cards
        cards.scroll_to(vm)
        tile = cards.placed.rect_of(vm) if cards.isVisible() else None
        self._looks += 1
        if tile is not None:
            cards.select((vm,))
            self._show_menu(command, cards.mapToGlobal(tile.center().toPoint()))
        elif self._looks < _MAX_LOOKS:
            self._looking.start()
        else:
            panes.reveal(vm)
            self._show_menu(command, panes.details.mapToGlobal(QPoint()))

    def _show_menu(self, command: str, place: QPoint) -> None:
        menu = self._registry.context_menu(self._window)
        if menu is not None:
            menu.popup(place)
            menu.setActiveAction(self._registry.actions[command])
