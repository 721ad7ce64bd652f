"""On a followed cluster, a right-click menu lists the changes without a real step under Rehearse."""

import pytest

from hvgui.gui.model.objects import Kind
from hvgui.gui.shell.menus.followed_menus import REHEARSE, with_rehearsals_apart
from hvgui.gui.shell.menus.menu_layout import CONTEXT_MENUS, HOST_MENU, LINE, MAX_ENTRIES, FirstOf, Submenu


def _entries(layout):
    for entry in layout:
        if isinstance(entry, Submenu):
            yield from _entries(entry.entries)
        elif isinstance(entry, FirstOf):
            yield from entry.commands
        elif entry != LINE:
            yield entry


def _divided(layout):
    shown = with_rehearsals_apart(layout)
    rehearse = [entry for entry in shown if isinstance(entry, Submenu) and entry.title == REHEARSE]
    return [entry for entry in shown if entry not in rehearse], [one for menu in rehearse for one in menu.entries]


@pytest.mark.parametrize(
    ("kind", "stays", "is_rehearsed"),
    [
        (Kind.VM, "vm.live-migrate-ask", "vm.quick-migrate"),
        (Kind.VM, "vm.turn-off", "vm.delete-saved-state"),
        (Kind.VM, "vm.more-like", "vm.export"),
        (Kind.NODE, "node.drain", "node.pause"),
        (Kind.NODE, "cluster.what-if", "failure.simulate"),
        (Kind.CLUSTER, "cluster.maintenance", "cluster.add-node"),
        (Kind.VOLUME, "volume.move-off", "volume.take-offline"),
        (Kind.VOLUME, "volume.settings", "volume.extend"),
    ],
)
def test_real_steps_analyses_and_settings_stay(kind, stays, is_rehearsed):
    own, rehearsals = _divided(CONTEXT_MENUS[kind])
    assert stays in set(_entries(own)) - set(rehearsals)
    assert is_rehearsed in set(rehearsals) - set(_entries(own))


@pytest.mark.parametrize("layout", [*CONTEXT_MENUS.values(), HOST_MENU])
def test_rehearse_is_flat_replaces_simulate_and_loses_nothing(layout):
    own, rehearsals = _divided(layout)
    assert not any(isinstance(entry, Submenu) for entry in rehearsals)
    assert len(list(_entries(rehearsals))) <= MAX_ENTRIES
    assert not any(list(_entries(entry.entries)) for entry in own if getattr(entry, "title", "") == "Simulate")
    assert {*_entries(own), *_entries(rehearsals)} == set(_entries(layout))
