"""Draw the icons of the program and of lab files in all sizes and formats: PNG, ICO and ICNS.

    PYTHON packaging/draw_icons.py FOLDER        with a Python that has PySide6 and Pillow; packaging/build.py calls it

The sources are resources/desktop/*.svg. No generated icon files are committed.
"""

import os
import sys
from pathlib import Path

os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from PIL import Image
from PySide6.QtCore import QRectF
from PySide6.QtGui import QGuiApplication, QImage, QPainter
from PySide6.QtSvg import QSvgRenderer

SIZES = (16, 22, 24, 32, 48, 64, 128, 256, 512)
"""The sizes from the icon theme specification that desktops use, in pixels."""
_ICO_SIZES = (16, 24, 32, 48, 64, 128, 256)
_ICNS_SIZES = (32, 64, 128, 256, 512, 1024)
_DRAWINGS = Path(__file__).resolve().parents[1] / "resources" / "desktop"


def main() -> int:
    """Draw both icons."""
    folder = Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    application = QGuiApplication(sys.argv[:1])
    for name in ("hvgui", "hvgui-lab"):
        renderer = QSvgRenderer(str(_DRAWINGS / f"{name}.svg"))
        pictures = {size: drawn(renderer, size) for size in sorted({*SIZES, *_ICO_SIZES, *_ICNS_SIZES})}
        for size in SIZES:
            pictures[size].save(folder / f"{name}-{size}.png")
        # Each size is drawn by itself, because a picture that Pillow scales down is blurred.
        largest = pictures[max(pictures)]
        sizes = [(size, size) for size in _ICO_SIZES]
        largest.save(folder / f"{name}.ico", sizes=sizes, append_images=list(pictures.values()))
        largest.save(folder / f"{name}.icns", append_images=list(pictures.values()))
    application.quit()
    return 0


def drawn(renderer: QSvgRenderer, size: int) -> Image.Image:
    """Return a square picture of the given size in pixels."""
    picture = QImage(size, size, QImage.Format.Format_RGBA8888)
    picture.fill(0)
    painter = QPainter(picture)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    renderer.render(painter, QRectF(0, 0, size, size))
    painter.end()
    return Image.frombytes("RGBA", (size, size), bytes(picture.constBits()))


if __name__ == "__main__":
    sys.exit(main())
