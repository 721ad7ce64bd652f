"""Finds out which texts a widget draws, by painting it into an SVG image and reading them back.

This way, the tests don't have to know how Qt treats HTML and mnemonics.
"""

import re
from collections.abc import Iterator
from xml.etree import ElementTree

import msgspec
from PySide6.QtCore import QBuffer, QIODevice, QPoint, Qt
from PySide6.QtGui import QPainter
from PySide6.QtSvg import QSvgGenerator
from PySide6.QtWidgets import QAbstractItemView, QListView, QMenu, QWidget

from hvgui.cluster.records.changes import ClusterRecord

HARM = "P&Q<b>"
"""The prefix of every name. As HTML it's a bold P&Q, and in a menu it's PQ with an underlined Q."""
_NAMED = {"name", "parent", "label", "tags", "anti_affinity", "adapter", "witness_share", "last_vm", "notes"}
_ELIDED = re.compile(r"P(&(Q(<b?)?)?)?…")
_HARMED = re.compile(r"P\|?Q|P&+\|?Q|&amp;|&lt;")


def with_markup_names(record: ClusterRecord) -> ClusterRecord:
    """Return the same cluster with names that look like markup."""
    # The profile's name says which platform it is.
    plain = {key: one if key == "profile" else _renamed(one, key) for key, one in msgspec.to_builtins(record).items()}
    return msgspec.convert(plain, ClusterRecord)


def _renamed(value: object, key: str = "") -> object:
    if isinstance(value, dict):
        return {name: _renamed(one, name) for name, one in value.items()}
    if isinstance(value, list | tuple):
        return [_renamed(one, key) for one in value]
    return f"{HARM}{value}" if isinstance(value, str) and value and key in _NAMED else value


def drawn_text(widget: QWidget) -> str:
    """Return the texts of a widget and its visible children, separated by `|`."""
    buffer = QBuffer()
    buffer.open(QIODevice.OpenModeFlag.WriteOnly)
    picture = QSvgGenerator()
    picture.setOutputDevice(buffer)
    picture.setSize(widget.size())
    painter = QPainter(picture)
    widget.render(painter, QPoint())
    painter.end()
    texts = ElementTree.fromstring(buffer.data().data()).iter("{http://www.w3.org/2000/svg}text")
    return "|".join("".join(text.itertext()) for text in texts)


def garbled_names(text: str) -> list[str]:
    """Return the places where a name isn't shown literally. Shortening it with an ellipsis is allowed."""
    left = _ELIDED.sub("…", text.replace(HARM, ""))
    return [left[max(0, one.start() - 30) : one.end() + 30] for one in _HARMED.finditer(left)]


def hints(widget: QWidget) -> Iterator[str]:
    """Return tooltips, status tips and screen reader texts. They are plain text, so they must contain names
    literally."""
    for one in (widget, *widget.findChildren(QWidget)):
        yield from (one.toolTip(), one.accessibleName(), one.accessibleDescription())
        if isinstance(one, QAbstractItemView) and one.model() is not None:
            yield from _item_hints(one)
        if isinstance(one, QMenu):
            yield from (action.toolTip() for action in one.actions() if action.menu() is None)
            yield from (action.statusTip() for action in one.actions())


def _item_hints(view: QAbstractItemView) -> Iterator[str]:
    model, root = view.model(), view.rootIndex()
    for row in range(min(40, model.rowCount(root))):
        # A list model doesn't expose its column count.
        for column in range(1 if isinstance(view, QListView) else model.columnCount(root)):
            yield str(model.index(row, column, root).data(Qt.ItemDataRole.ToolTipRole) or "")
