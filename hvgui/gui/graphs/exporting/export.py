"""Exports graphs and other widgets as PNG, SVG or CSV, or copies them as pictures and values."""

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from PySide6.QtCore import QBuffer, QIODevice, QLocale, QMimeData, QPoint, QRect, QSize, QStringListModel, Qt
from PySide6.QtGui import QFontMetrics, QGuiApplication, QPainter, QPixmap, QRegion
from PySide6.QtSvg import QSvgGenerator
from PySide6.QtWidgets import QWidget

from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.csv_files import tab_separated, write_csv
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.gui.cards.panels import ground_color
from hvgui.gui.graphs.graph import Graph, graphs_in
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.theme import colors

_SCALE = 2.0
"""Pictures have twice the screen's resolution, so that they are legible on paper."""
_MAX_PIXELS = 24e6
"""The resolution of larger pictures is limited to this size."""
_MARGIN = 12
_GAP = 8
_WRAPPED = Qt.TextFlag.TextWordWrap
Paint = Callable[[QPainter], None]


class Sheet:
    """A picture of widgets and lines of text, one below the other. Its first line of text is a heading."""

    def __init__(self, parts: Sequence[QWidget | str], margin: int = _MARGIN) -> None:
        widgets = [part for part in parts if isinstance(part, QWidget)]
        self._parts = parts
        self._margin = margin
        self._ground = ground_color(widgets[0])
        self._font = widgets[0].font()
        self._width = max(widget.width() for widget in widgets)

    @classmethod
    def of(cls, widget: QWidget) -> Sheet:
        """Return the picture of a graph with its title, or of any other widget as it is."""
        if not isinstance(widget, Graph):
            return cls([widget], margin=0)
        if widget.surroundings is not None:
            return cls([widget.surroundings])
        if widget.shows_title():
            return cls([widget])
        return cls([widget.accessibleName(), widget])

    @property
    def size(self) -> QSize:
        """The size with the margins."""
        return QSize(self._width + 2 * self._margin, self._places()[-1].bottom() + 1 + self._margin)

    def _places(self) -> list[QRect]:
        places = []
        top = self._margin
        for number, part in enumerate(self._parts):
            if isinstance(part, QWidget):
                height = part.height()
            else:
                metrics = QFontMetrics(self._font if number else semibold(self._font))
                height = metrics.boundingRect(0, 0, self._width, 0, _WRAPPED, part).height()
            places.append(QRect(self._margin, top, self._width, height))
            top += height + _GAP
        return places

    def paint(self, painter: QPainter) -> None:
        """Paint the background and all parts."""
        graphs = [graph for part in self._parts if isinstance(part, QWidget) for graph in graphs_in(part)]
        for graph in graphs:
            graph.paint_for_picture(is_for_picture=True)
        try:
            self._paint_parts(painter)
        finally:
            for graph in graphs:
                graph.paint_for_picture(is_for_picture=False)

    def _paint_parts(self, painter: QPainter) -> None:
        painter.fillRect(QRect(QPoint(), self.size), self._ground)
        for number, (part, place) in enumerate(zip(self._parts, self._places(), strict=True)):
            if isinstance(part, QWidget):
                self._paint_widget(painter, part, place.topLeft())
            else:
                painter.setFont(self._font if number else semibold(self._font))
                painter.setPen(colors().text)
                painter.drawText(place, _WRAPPED, part)

    def _paint_widget(self, painter: QPainter, widget: QWidget, corner: QPoint) -> None:
        # Without a margin, the widget's own background is the picture's.
        flags = QWidget.RenderFlag.DrawChildren
        if not self._margin:
            flags |= QWidget.RenderFlag.DrawWindowBackground
        widget.render(painter, corner, QRegion(), flags)


def save(graphs: QWidget, path: Path, privacy: Privacy) -> None:
    """Write a graph, or a widget of graphs, in the format of the file's extension or else as PNG. Raises OSError."""
    if path.suffix.lower() == ".csv":
        write_csv(path, _table_rows(graphs), privacy, any_file)
    else:
        sheet = Sheet.of(graphs)
        save_painting(sheet.size, sheet.paint, graphs.accessibleName(), path, privacy)


def _table_rows(graphs: QWidget, decimal_mark: str = ".") -> list[tuple[str, ...]]:
    """Graphs of the same kind share their headings."""
    rows = []
    headings: tuple[str, ...] = ()
    for graph in graphs_in(graphs):
        table = graph.table()
        if table.headings != headings:
            headings = table.headings
            rows.append(headings)
        rows += table.text_rows(decimal_mark)
    return rows


def copy_values(graphs: QWidget) -> None:
    """Copy the table of a graph with tabs and the region's decimal mark, as a spreadsheet expects it."""
    rows = _table_rows(graphs, QLocale().decimalPoint())
    QGuiApplication.clipboard().setText(tab_separated(rows))


def copy_picture(widget: QWidget) -> None:
    """Copy a picture of a widget."""
    copy_sheet(Sheet.of(widget))


def copy_sheet(sheet: Sheet | None, text: str = "") -> None:
    """Copy a picture, a text, or both. The program that they are pasted into takes what it can use."""
    clipboard = QGuiApplication.clipboard()
    if sheet is None:
        clipboard.setText(text)
    elif not text:
        clipboard.setPixmap(_picture(sheet.size, sheet.paint))
    else:
        both = _new_mime_data()
        both.setImageData(_picture(sheet.size, sheet.paint).toImage())
        both.setText(text)
        clipboard.setMimeData(both)


def _new_mime_data() -> QMimeData:
    """Return one that Qt has made. One made in Python can crash the program at its end, if the clipboard has it."""
    model = QStringListModel([""])
    data = model.mimeData([model.index(0)])
    data.clear()
    return data


def save_painting(size: QSize, paint: Paint, title: str, path: Path, privacy: Privacy) -> None:
    """Write SVG if the extension is .svg, otherwise PNG. Raises OSError."""
    written = QBuffer()
    written.open(QIODevice.OpenModeFlag.WriteOnly)
    if path.suffix.lower() == ".svg":
        generator = QSvgGenerator(QSvgGenerator.SvgVersion.Svg11)  # The default version can't clip a line at its axis.
        generator.setOutputDevice(written)
        generator.setSize(size)
        generator.setViewBox(QRect(QPoint(), size))
        generator.setTitle(title)
        with QPainter(generator) as painter:
            paint(painter)
    else:
        _picture(size, paint).save(written, "PNG")
    write_files_atomically({path: bytes(written.data().data())}, privacy, any_file)


def _picture(size: QSize, paint: Paint) -> QPixmap:
    area = max(1, size.width() * size.height())
    scale = min(_SCALE, max(1.0, math.sqrt(_MAX_PIXELS / area)))
    picture = QPixmap(size * scale)
    picture.setDevicePixelRatio(scale)
    picture.fill(colors().window)
    with QPainter(picture) as painter:
        paint(painter)
    return picture
