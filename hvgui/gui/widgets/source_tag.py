"""The small tag beside a figure that says where it comes from, and opens the dialog that corrects it."""

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.rating import Rating
from hvgui.gui.model.labels.sources import SourceMark
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import set_role, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Button


class SourceTag(Button):
    """A small button that names a source, such as "assumed". It's gray for what is known, and amber for a guess."""

    chosen = Signal(object)
    """Emitted with the mark whose dialog is wanted."""

    def __init__(self, parent: QWidget | None = None, *, can_open: bool = True) -> None:
        super().__init__(parent)
        self.mark: SourceMark | None = None
        self._can_open = can_open
        self.setProperty("role", "source")
        self.setAutoDefault(False)
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        self.clicked.connect(self._choose)
        keep_space(self)

    def show_mark(self, mark: SourceMark | None) -> None:
        """Show a source, or hide the tag."""
        if self.parentWidget() is not None:
            self.setVisible(mark is not None)
        before, self.mark = self.mark, mark
        if mark is None or mark == before:
            return
        opens = self._can_open and mark.opens
        action = "Click to compare forecasts." if mark.what is Input.MIGRATION_SPEED else "Click to correct it."
        self.setObjectName(f"source of {mark.what.value}")
        self.setText(mark.text)
        self.setToolTip(f"{mark.explanation} {tr(action)}" if opens else mark.explanation)
        self.setAccessibleName(f"{tr(mark.what.title)}: {mark.text}")
        self.setAccessibleDescription(self.toolTip())
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus if opens else Qt.FocusPolicy.NoFocus)
        self.setCursor(Qt.CursorShape.PointingHandCursor if opens else Qt.CursorShape.ArrowCursor)
        set_role(self, "source link" if opens else "source")
        set_tone(self, Rating.WARNING if mark.source.is_guess else None)

    def _choose(self) -> None:
        if self._can_open and self.mark is not None and self.mark.opens:
            self.chosen.emit(self.mark)
