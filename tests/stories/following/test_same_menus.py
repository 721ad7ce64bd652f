"""A followed cluster has the menus of a lab. What hvgui doesn't carry out there is forecast, copied or rehearsed."""

from collections.abc import Callable, Iterator

import pytest
from PySide6.QtWidgets import QMenu
from pytestqt.qtbot import QtBot

from hvgui.exchange.building.samples import sample
from hvgui.gui.commands.command import ONLY_IN_A_LAB
from hvgui.gui.model.objects import Kind
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.command_menus import LaidOutMenu
from hvgui.gui.shell.opening import WhatToOpen
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.every_dialog import every_object
from tests.harness.window.user_actions import run_command

pytestmark = pytest.mark.slow

SAMPLE = "article-lab"
_ONLY_WHILE_FOLLOWING = {"file.allow-changes", "file.daily-report", "file.steps", "vm.connect"}


def _entries(menu: QMenu) -> Iterator[str]:
    for action in menu.actions():
        submenu = action.menu()
        if submenu is not None:
            yield submenu.objectName()
            yield from _entries(submenu)
        elif action.objectName() and action.objectName() not in _ONLY_WHILE_FOLLOWING:
            assert action.isEnabled() or ": " in action.toolTip() or action.toolTip().endswith("."), action.text()
            yield action.objectName()


def _commands(entries: list[str]) -> set[str]:
    return {entry for entry in entries if not entry.startswith("menu ") or "." in entry}


def _menus(app: Application) -> dict[tuple[Kind, str], list[str]]:
    """Return the entries of the menu bar and of the context menu, with one object of each kind selected."""
    window = app.window
    first_of_kind = {ref.kind: ref for ref in reversed(every_object(window.context.cluster))}
    entries = {}
    for kind, ref in first_of_kind.items():
        window.context.refs = (ref,)
        for menu in window.menuBar().findChildren(LaidOutMenu):
            menu.fill()
            entries[kind, menu.title()] = list(_entries(menu))
        if context_menu := window.registry.context_menu(window):
            entries[kind, "context"] = list(_entries(context_menu))
            context_menu.deleteLater()
    return entries


@pytest.mark.parametrize("name", ["todays-business", "hyperconverged"])
def test_followed_cluster_has_the_menus_of_its_lab(
    qtbot: QtBot, follow: Callable[..., FollowedWindow], app: Application, name: str
) -> None:
    followed = follow(sample(name))
    of_cluster = _menus(followed.app)
    run_command(followed.app, "time.go-on")
    qtbot.waitUntil(lambda: len(followed.rehearsals) == 1)
    app.open(WhatToOpen(path=followed.rehearsals[0]))
    qtbot.waitUntil(lambda: app.session is not None and app.session.path == followed.rehearsals[0])
    for (kind, title), entries in _menus(app).items():
        if title == "context":
            assert _commands(of_cluster[kind, title]) == _commands(entries)
        else:
            assert of_cluster[kind, title] == entries
    of_node = of_cluster[Kind.NODE, "context"]
    assert "menu simulate" not in of_node
    assert of_node.index("node.drain") < of_node.index("menu rehearse") < of_node.index("failure.simulate")
    assert {"vm.settings", "vm.turn-off"} <= set(of_cluster[Kind.VM, "context"])
    undo = followed.window.registry.actions["edit.undo"]
    assert not undo.isEnabled()
    assert undo.toolTip().endswith(ONLY_IN_A_LAB)
