"""Measures the blank room in a window from its pixels."""

from PySide6.QtWidgets import QWidget

_EDGE = 30
"""Scroll bars and frames are left out."""


def blank_height(widget: QWidget) -> int:
    """Return the height of the tallest band in which each row of pixels is like the one above it."""
    image = widget.grab(widget.rect().adjusted(0, 0, -_EDGE, 0)).toImage()
    pixels = bytes(image.constBits())
    row_bytes = image.bytesPerLine()
    tallest = 0
    height = 0
    row_above = b""
    for start in range(0, len(pixels), row_bytes):
        row = pixels[start : start + row_bytes]
        height = height + 1 if row == row_above else 0
        tallest = max(tallest, height)
        row_above = row
    return round(tallest / image.devicePixelRatio())
