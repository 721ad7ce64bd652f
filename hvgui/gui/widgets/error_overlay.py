"""Takes the place of a page or a dialog that an error has stopped, so that nobody trusts what it last showed."""

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets.controls import WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

_ICON_PIXELS = 32


class ErrorOverlay(QWidget):
    """A sentence and buttons that fill their parent."""

    def __init__(self, sentence: str, buttons: tuple[QPushButton, ...], parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("error cover")
        self.setAutoFillBackground(True)
        sign = ToneIcon(self, "alert-triangle", Rating.WARNING, _ICON_PIXELS)
        self.words = WrappedLabel(sentence, self, name="error cover text")
        self.words.setAlignment(Qt.AlignmentFlag.AlignHCenter)
        row = hbox(spring(), *buttons, spring(), spacing=8)
        self.setLayout(vbox(spring(), hbox(sign), self.words, row, spring(), margins=24, spacing=12))
        self.setFocusProxy(buttons[0])
        parent.installEventFilter(self)
        self.setGeometry(parent.rect())
        self.show()
        self.raise_()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Keep the size of the parent."""
        if event.type() is QEvent.Type.Resize and isinstance(watched, QWidget):
            self.setGeometry(watched.rect())
        return super().eventFilter(watched, event)


def is_part_of(child: QObject, container: QObject) -> bool:
    """Return whether an object is another one or one of its descendants."""
    ancestor: QObject | None = child
    while ancestor is not None and ancestor is not container:
        # Item models have a `parent` of their own, which takes an index.
        ancestor = QObject.parent(ancestor)
    return ancestor is container
