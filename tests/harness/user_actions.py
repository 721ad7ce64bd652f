"""What a person's hands do in a story: choose an object, give a command, find what has opened, press a button."""

from __future__ import annotations

from typing import TypeVar

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.gui.model.objects import Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.forms.form_page import FormPage

W = TypeVar("W", bound=QWidget)


def cluster_of(app: Application) -> Cluster:
    """The cluster as the window shows it."""
    assert app.bridge is not None
    return app.bridge.cluster


def select_object(app: Application, ref: Ref) -> None:
    """Chooses one object in the tree; commands are judged by it at once."""
    assert app.window.panes is not None
    app.window.panes.reveal(ref)
    app.window.context.refs = (ref,)
    app.window.registry.refresh()


def run_command(app: Application, command: str) -> None:
    """Gives a command that can be given."""
    action = app.window.registry.actions[command]
    assert action.isEnabled(), action.toolTip()
    action.trigger()


def visible_widget(app: Application, kind: type[W]) -> W:
    """The newest window or part of its kind that is seen."""
    found = [one for one in app.window.findChildren(kind) if one.isVisible()]
    assert found, f"no {kind.__name__} is in sight"
    return found[-1]


def visible_page(app: Application, name: str) -> FormPage:
    """The form of that name, which is seen."""
    found = [one for one in app.window.findChildren(FormPage, name) if one.isVisible()]
    assert found, f"no page '{name}' is in sight"
    return found[-1]


def label_text(page: QWidget, name: str) -> str:
    """What a line of a form says."""
    label = page.findChild(QLabel, name) or page.window().findChild(QLabel, name)
    assert label is not None, f"there is no line '{name}'"
    return label.text()


def main_button(page: QWidget) -> QPushButton:
    """The button that does what a form stands for."""
    button = page.window().findChild(QPushButton, "apply")
    assert button is not None
    return button


def press(qtbot: QtBot, holder: QWidget, name: str = "apply") -> None:
    """Clicks a button that can be clicked."""
    button = holder.findChild(QPushButton, name) or holder.window().findChild(QPushButton, name)
    assert button is not None
    assert button.isEnabled(), button.toolTip()
    qtbot.mouseClick(button, Qt.MouseButton.LeftButton)
