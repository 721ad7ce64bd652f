"""Exports graphs and other widgets as PNG, SVG or CSV, or copies them as pictures."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from pathlib import Path

from PySide6.QtCore import QBuffer, QIODevice, QPoint, QRect, QSize
from PySide6.QtGui import QGuiApplication, QPainter, QPixmap
from PySide6.QtSvg import QSvgGenerator
from PySide6.QtWidgets import QWidget

from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.csv_files import write_csv
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.style.theme import colors

_HEADINGS = ("chart", "line", "time_seconds", "value", "unit")
_UNITS = {
    Quantity.BYTES: "bytes",
    Quantity.RATE: "bytes per second",
    Quantity.SHARE: "share",
    Quantity.SECONDS: "seconds",
    Quantity.OPERATIONS: "operations per second",
    Quantity.LATENCY: "seconds",
    Quantity.OVERHEAD: "share",
    Quantity.COUNT: "count",
}

_SCALE = 2.0
"""Pictures have twice the screen's resolution, so that they are legible on paper."""
_MAX_PIXELS = 24e6
"""The resolution of larger pictures is limited to this size."""
Paint = Callable[[QPainter], None]


def save(charts: QWidget, path: Path) -> None:
    """Write the format of the file's extension, or PNG if there is none. Raises OSError."""
    if path.suffix.lower() == ".csv":
        write_csv(path, [_HEADINGS, *(row for chart in charts.findChildren(Chart) for row in _rows(chart))])
    else:
        save_picture(charts, path)


def _rows(chart: Chart) -> Iterator[tuple[str, str, str, str, str]]:
    """Return one row per point: chart, line, moment in seconds, value and unit."""
    if chart.drawing is None:
        return
    style = chart.style_of_chart
    for line, (times, values) in zip(style.lines, chart.drawing.lines, strict=True):
        for moment, value in zip(times.tolist(), values.tolist(), strict=True):
            yield style.title, line.name, f"{moment:.9g}", f"{value:.9g}", _UNITS[style.quantity]


def copy_picture(widget: QWidget) -> None:
    """Copy a picture of a widget."""
    QGuiApplication.clipboard().setPixmap(_picture(widget.size(), _rendering(widget)))


def save_picture(widget: QWidget, path: Path) -> None:
    """Save a picture of a widget; see `save_painting`."""
    save_painting(widget.size(), _rendering(widget), widget.accessibleName(), path)


def save_painting(size: QSize, paint: Paint, title: str, path: Path) -> None:
    """Write SVG if the extension is .svg, otherwise PNG. Raises OSError."""
    written = QBuffer()
    written.open(QIODevice.OpenModeFlag.WriteOnly)
    if path.suffix.lower() == ".svg":
        generator = QSvgGenerator()
        generator.setOutputDevice(written)
        generator.setSize(size)
        generator.setViewBox(QRect(QPoint(), size))
        generator.setTitle(title)
        with QPainter(generator) as painter:
            paint(painter)
    else:
        _picture(size, paint).save(written, "PNG")
    write_files_atomically({path: bytes(written.data().data())})


def _rendering(widget: QWidget) -> Paint:
    return lambda painter: widget.render(painter, QPoint())


def _picture(size: QSize, paint: Paint) -> QPixmap:
    area = max(1, size.width() * size.height())
    scale = min(_SCALE, max(1.0, math.sqrt(_MAX_PIXELS / area)))
    picture = QPixmap(size * scale)
    picture.setDevicePixelRatio(scale)
    picture.fill(colors().window)
    with QPainter(picture) as painter:
        paint(painter)
    return picture
