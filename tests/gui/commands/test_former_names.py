"""Commands are merged and renamed, but the palette keeps finding them by the names of earlier releases."""

from __future__ import annotations

from pathlib import Path

import pytest

from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.command_palette import entries
from hvgui.gui.shell.menus.palette_model import Entry, PaletteModel

_RELEASED = Path(__file__).parents[2] / "data" / "released_commands.txt"
_ROWS_IN_SIGHT = 12


def _is_called(entry: Entry, title: str) -> bool:
    names = (entry.name, entry.command.title.removesuffix("..."), *entry.synonyms)
    return title.casefold() in map(str.casefold, names)


@pytest.mark.thorough
def test_palette_finds_every_command_by_its_released_title(window: MainWindow) -> None:
    model = PaletteModel(entries(window.registry), None)
    lost = []
    for line in _RELEASED.read_text(encoding="utf-8").splitlines():
        command_id, _, title = line.partition(" ")
        model.search(title)
        rows = [model.entry(row) for row in range(min(_ROWS_IN_SIGHT, model.rowCount()))]
        matches = {row.command.id for row in rows if isinstance(row, Entry) and _is_called(row, title)}
        # Several commands are called Settings, so one that still exists has to be found itself.
        if not matches or (command_id in BY_ID and command_id not in matches):
            lost.append(line)
    assert lost == []
