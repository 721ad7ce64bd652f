"""A tab whose contents are built when it is first opened, so that a lab opens without waiting for them."""

from collections.abc import Callable

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.widgets.controls import vbox


class LazyTab[W: QWidget](QWidget):
    """A placeholder that builds its contents on first use. `name` identifies the tab in the settings."""

    def __init__(self, name: str, build: Callable[[QWidget], W], parent: QWidget) -> None:
        """`build` gets the parent of the contents."""
        super().__init__(parent)
        self.setObjectName(name)
        self._build = build
        self.is_built = False
        # Qt wouldn't activate a layout that is only set while the tab is being shown.
        self._column = vbox(margins=0)
        self.setLayout(self._column)

    @property
    def contents(self) -> W:
        """What the tab shows."""
        if not self.is_built:
            self._contents = self._build(self)
            self.is_built = True
            self._column.addWidget(self._contents)
            self.setFocusProxy(self._contents)
        return self._contents

    def showEvent(self, event: QShowEvent) -> None:
        """Show the contents."""
        super().showEvent(event)
        self.contents.show()
