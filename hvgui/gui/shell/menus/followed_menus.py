"""Rearranges a right-click menu for a followed cluster, so that its own entries are those that can really be done."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.menu_layout import LINE, FirstOf, Layout, LayoutEntry, OnlyFor, PageEntry, Submenu

REHEARSE = "Rehearse"


def with_rehearsals_apart(layout: Layout) -> Layout:
    """Return a menu whose changes without a real step are in one flat submenu, above Settings."""
    rehearsals = tuple(_list_rehearsals(layout))
    kept = _without_rehearsals(layout)
    if all(entry == LINE for entry in rehearsals):
        return kept
    submenu = Submenu(REHEARSE, "bolt", rehearsals)
    if kept and isinstance(kept[-1], str) and _is_settings(kept[-1]):
        return (*kept[:-1], LINE, submenu, LINE, kept[-1])
    return (*kept, LINE, submenu)


def _list_rehearsals(layout: Layout) -> Iterator[LayoutEntry]:
    """Yield them in their order, with a line where their groups were apart."""
    for entry in layout:
        if isinstance(entry, Submenu):
            yield from (LINE, *(one for one in _list_rehearsals(entry.entries) if one != LINE), LINE)
        elif isinstance(entry, FirstOf):
            yield from filter(_is_only_rehearsed, entry.commands)
        elif entry == LINE or _is_only_rehearsed(entry):
            yield entry


def _without_rehearsals(layout: Layout) -> Layout:
    kept = (entry for entry in layout if not _is_only_rehearsed(entry))
    return tuple(
        replace(entry, entries=_without_rehearsals(entry.entries)) if isinstance(entry, Submenu) else entry
        for entry in kept
    )


def _is_only_rehearsed(entry: LayoutEntry) -> bool:
    match entry:
        case FirstOf(commands=(first, *_)) | OnlyFor(command=first):
            return _is_only_rehearsed(first)
        case PageEntry():
            return entry.needs_lab
        case str() if entry != LINE:
            command = BY_ID[entry]
            return command.changes_lab and not command.is_real_step and not _is_settings(entry)
    return False


def _is_settings(command_id: str) -> bool:
    return command_id.endswith(".settings")
