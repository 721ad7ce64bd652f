"""Importing this replaces Qt's OpenGL modules, which the frozen program leaves out to save 10 MB.

pyqtgraph imports them at once, but uses them only for curves that are drawn with OpenGL. hvgui has no such curves,
because they are several times slower without a graphics card.
"""

import sys
from collections.abc import Sequence
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from types import ModuleType

STANDS_IN_FOR = ("PySide6.QtOpenGL", "PySide6.QtOpenGLWidgets")


class WithoutOpenGL(MetaPathFinder, Loader):
    """Provides the two modules, with the one class that pyqtgraph subclasses but never instantiates."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in STANDS_IN_FOR else None

    def exec_module(self, module: ModuleType) -> None:
        """Import Qt now instead of at startup, because commands without a window don't need it."""
        from PySide6.QtWidgets import QWidget  # noqa: PLC0415

        if module.__name__ == "PySide6.QtOpenGLWidgets":
            vars(module)["QOpenGLWidget"] = type("QOpenGLWidget", (QWidget,), {})


sys.meta_path.insert(0, WithoutOpenGL())
