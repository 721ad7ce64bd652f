"""Collects all that a widget and its children show, for the comparison of `two_worlds`."""

import contextlib
import re
import zlib
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

import numpy as np
from PySide6.QtCore import QAbstractItemModel, QBuffer, QEvent, QIODevice, QModelIndex, QPoint, Qt
from PySide6.QtGui import QPainter, QRegion, QTextDocumentFragment
from PySide6.QtSvg import QSvgGenerator
from PySide6.QtWidgets import (
    QAbstractButton,
    QAbstractItemView,
    QAbstractSpinBox,
    QApplication,
    QComboBox,
    QHeaderView,
    QLabel,
    QLineEdit,
    QListView,
    QPlainTextEdit,
    QProgressBar,
    QTabBar,
    QTextEdit,
    QWidget,
)

from hvgui.cluster.values.assumed_marker import MARK
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.jobs.refusals.veil import Veil
from hvgui.gui.shell.application import Application
from hvgui.gui.style.settings import remember
from hvgui.gui.style.theme import colors
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.source_tag import SourceTag
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from tests.harness.inventories.two_worlds import Shown, record_of, sentences
from tests.harness.window.lockstep import LockstepBot

_TEXT_ROLES = (Qt.ItemDataRole.DisplayRole, Qt.ItemDataRole.ToolTipRole, Qt.ItemDataRole.AccessibleTextRole)
_FIGURE = re.compile(r"(?<![\w.])\d")
_COLOR = re.compile(r'(?:fill|stroke)="(#\w+)"')
_SVG_TEXT = "{http://www.w3.org/2000/svg}text"


@contextlib.contextmanager
def window_on(
    qtbot: LockstepBot, application: QApplication, inventory: Path, entered: Request | None = None
) -> Iterator[Application]:
    """Open the lab of an inventory, paused. Both worlds get the same file name, one after the other."""
    path = inventory.with_suffix(".hvlab")
    Session.new(record_of(inventory, entered), path=path).close()
    app = Application(application)
    try:
        app.open_first(str(path))
        app.window.show()
        app.window.resize(1366, 768)
        qtbot.waitUntil(lambda: app.window.panes is not None)
        yield app
    finally:
        app.window.close()
        app.close()
        app.window.deleteLater()
        app.deleteLater()
        QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
        path.unlink()
        remember("tree/lab", "")  # The next window would begin on this one's last page, and have no way back.


def shown_in(root: QWidget, where: str, *, without: QWidget | None = None) -> list[Shown]:
    """Return the texts, tooltips, fields, graphs and colors of all that is visible in a widget."""
    return list(_of_tree(root, where, without))


def _of_tree(widget: QWidget, where: str, without: QWidget | None) -> Iterator[Shown]:
    name = re.sub(r",.*", "", widget.property("caption") or widget.objectName())  # A size may follow.
    place = f"{where} > {type(widget).__name__} {name}".rstrip()
    if isinstance(widget, Veil):
        return  # It shows no figure, and has whatever size the answer's words leave to the picture.
    if isinstance(widget, Chart):
        yield from _of_chart(widget, place)
        return
    yield from _of_widget(widget, place)
    if isinstance(widget, MessageBanner):
        # The length of its words decides which figures have room, so the others are compared too.
        row = widget.figure_row
        for figure in row.figures[row.shown_count :]:
            if _FIGURE.search(figure.value):
                yield Shown(f"{where} > FigureRow", figure.value.replace("\xa0", " "), figure.label)
    if isinstance(widget, QAbstractSpinBox | QComboBox):
        return
    for child in widget.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly):
        if child.isVisible() and not child.isWindow() and child is not without:
            yield from _of_tree(child, where, without)


def _of_widget(widget: QWidget, place: str) -> Iterator[Shown]:
    tags = _tags_beside(widget)
    # The name or the tooltip has the whole of a text that is cut.
    is_cut = (
        isinstance(widget, QAbstractButton | QLabel)
        and "…" in widget.text()
        and (widget.accessibleName() or widget.toolTip())
    )
    own_texts = [] if is_cut else _own_texts(widget)
    for text in (*own_texts, widget.toolTip(), widget.accessibleName(), widget.accessibleDescription()):
        yield from sentences(place, _plain(text), tags)
    if (tone := widget.property("tone")) and tone != "muted":  # That is a kind of text, and no rating.
        yield Shown(f"{place} (color)", str(tone), is_color=True)
    if isinstance(widget, QAbstractItemView):
        if not isinstance(widget, QHeaderView) and widget.model() is not None:
            yield from _of_rows(widget, widget.model(), widget.rootIndex(), place)
    elif _paints_itself(widget):
        yield from _of_picture(widget, place, tags)


def _own_texts(widget: QWidget) -> list[str]:
    match widget:
        case QLineEdit():
            return [widget.text(), widget.placeholderText()]
        case QLabel() | QAbstractButton() | QAbstractSpinBox() | QProgressBar():
            return [widget.text()]
        case QComboBox():
            return [widget.currentText(), *map(widget.itemText, range(widget.count()))]
        case QPlainTextEdit() | QTextEdit():
            return [widget.toPlainText()]
        case QTabBar():
            numbers = range(widget.count())
            return [*map(widget.tabText, numbers), *map(widget.tabToolTip, numbers)]
        case _:
            return []


def _plain(text: str) -> str:
    return QTextDocumentFragment.fromHtml(text).toPlainText() if "</" in text or "<br" in text else text


def _tags_beside(widget: QWidget) -> str:
    """Return the caption and the tag of the tile that the widget is or is in, or the tags in its row."""
    holder = widget if widget.property("role") == "tile" else widget.parentWidget()
    if holder is None:
        return ""
    tags = holder.findChildren(SourceTag, options=Qt.FindChildOption.FindDirectChildrenOnly)
    if holder.property("role") != "tile":
        tags = [tag for tag in tags if widget.y() <= tag.geometry().center().y() <= widget.geometry().bottom()]
    # An estimate says as clearly as an assumption that it wasn't read.
    texts = [tag.text().replace("estimated", "assumed") for tag in tags if tag.isVisible()]
    if holder.property("role") == "tile":
        texts.append(holder.accessibleName())
    return " ".join(texts)


def _of_rows(view: QAbstractItemView, model: QAbstractItemModel, parent: QModelIndex, place: str) -> Iterator[Shown]:
    """Hidden columns count too, because a user can show them."""
    is_list = isinstance(view, QListView)  # Its model doesn't expose its columns and children.
    for row in range(model.rowCount(parent)):
        for column in range(1 if is_list else model.columnCount(parent)):
            index = model.index(row, column, parent)
            cell_place = f"{place} [{model.headerData(column, Qt.Orientation.Horizontal)}]"
            for role in _TEXT_ROLES:
                yield from sentences(cell_place, _plain(str(index.data(role) or "")))
            cell = model.cell(index) if hasattr(model, "cell") else None
            name = str(model.index(row, 0, parent).data())
            # A row that is assumed as a whole may be missing in the other world.
            if cell is not None and (cell.tint or cell.icon) and not name.endswith(MARK):
                look = f"{name}: {cell.tint} {cell.icon and cell.icon.cacheKey()}"
                yield Shown(f"{cell_place} (color)", look, is_color=True)
        if not is_list:
            yield from _of_rows(view, model, model.index(row, 0, parent), place)


def _of_chart(chart: Chart, place: str) -> Iterator[Shown]:
    """The title marks all lines and the axis, and the name of a line marks only that."""
    style = chart.style_of_chart
    title = chart.accessibleName()
    place = f"{place} {style.title.partition(' (')[0]}"
    names = " ".join(line.name for line in style.lines)
    yield from sentences(place, chart.accessibleDescription(), f"{title} {names}")
    yield Shown(place, f"axis up to {style.min_top}", f"{title} {names}")
    if chart.drawing is not None:
        figures = chart.legend.figures()
        for line, (_, values) in zip(style.lines, chart.drawing.lines, strict=True):
            rounded = [f"{value:.3g}" for value in np.asarray(values)[-3:]]
            yield Shown(place, f"{line.name}: {figures.get(line.name)} {rounded}", title)


def _paints_itself(widget: QWidget) -> bool:
    return any(kind.__module__.startswith("hvgui") and "paintEvent" in vars(kind) for kind in type(widget).__mro__)


def _of_picture(widget: QWidget, place: str, tags: str) -> Iterator[Shown]:
    svg = _as_svg(widget)
    drawn = ["".join(text.itertext()) for text in ElementTree.fromstring(svg).iter(_SVG_TEXT)]
    hints = []
    if isinstance(widget, PaintedChart):
        hints = [widget.summary(), *map(widget.tooltip_of, widget.items())]
    for hint in hints:
        yield from sentences(place, _plain(hint), tags)
    # A text that is cut or wrapped has its whole form in the description.
    title = f"{tags} {widget.accessibleName()}"
    for text in filter(_FIGURE.search, drawn):
        is_piece = text.endswith("…") or len(text.split()) > 6
        whole = widget.accessibleDescription() if is_piece else ""
        yield Shown(place, text.replace("\xa0", " ").rstrip("…"), f"{title} {whole}", needs_room=True)
    # A bar may only have another length if something in its picture is marked.
    around = " ".join((title, widget.accessibleDescription(), *drawn, *hints))
    shapes = re.findall(r'<(?:path|rect|polyline|polygon) [^>]*?((?:d|points|width)="[^"]*")', svg)
    if not drawn:  # A bar alone is read with the labels beside it.
        around += " ".join(label.text() for label in (widget.parentWidget() or widget).findChildren(QLabel))
    if not drawn or hints:
        yield Shown(f"{place} (shapes)", str(zlib.crc32(" ".join(shapes).encode())), around)
    for color in set(_COLOR.findall(svg)) & _rating_colors():
        yield Shown(f"{place} (color)", color, is_color=True)


def _rating_colors() -> set[str]:
    scheme = colors()
    return {scheme.good.lower(), scheme.warning.lower(), scheme.bad.lower()}


def _as_svg(widget: QWidget) -> str:
    """Paint a widget without its children."""
    buffer = QBuffer()
    buffer.open(QIODevice.OpenModeFlag.WriteOnly)
    picture = QSvgGenerator()
    picture.setOutputDevice(buffer)
    picture.setSize(widget.size())
    with QPainter(picture) as painter:
        widget.render(painter, QPoint(), QRegion(), QWidget.RenderFlag.DrawWindowBackground)
    return bytes(buffer.data().data()).decode()
