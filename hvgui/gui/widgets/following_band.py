"""The colored band that says which followed cluster a window or a dialog shows."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QSize, Qt
from PySide6.QtWidgets import QFrame, QLabel, QSizePolicy, QWidget

from hvgui.gui.model.labels.following import following_text
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, vbox, with_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_SIGN_PIXELS = 16


class FollowingBand(QFrame):
    """Lives as long as its bridge. Only the main window's band has room for the sentences on trouble."""

    def __init__(self, bridge: Bridge, parent: QWidget, *, is_in_dialog: bool = False) -> None:
        super().__init__(parent)
        self.setObjectName("following band")
        self.bridge, self._is_in_dialog = bridge, is_in_dialog
        strip = QFrame(self)
        is_practice = bridge.following is not None and bridge.following.is_practice
        strip.setProperty("role", "following")
        strip.setProperty("practice", is_practice)
        self.kind = Label("", strip, role="strong", name="following kind")
        self.sentences = with_name(ElidedLabel(strip), "following text")
        self.row = hbox(self.kind, (self.sentences, 1), margins=(12, 3, 12, 3), spacing=14)
        self.row.addStrut(self.fontMetrics().height() + 8)
        strip.setLayout(self.row)
        self._trouble_row = QFrame(self)
        self._trouble_row.setProperty("role", "following trouble")
        self._sign = QLabel(self._trouble_row)
        self.trouble = WrappedLabel("", self._trouble_row, name="following trouble")
        self.trouble.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.trouble.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        sign = (self._sign, 0, Qt.AlignmentFlag.AlignTop)
        self._trouble_row.setLayout(hbox(sign, (self.trouble, 1), margins=(12, 5, 12, 5), spacing=8))
        self.setLayout(vbox(strip, self._trouble_row, margins=0, spacing=0))
        bridge.frame_arrived.connect(self._refresh)
        bridge.steps_changed.connect(self._refresh)
        bridge.destroyed.connect(self.deleteLater)
        self._draw_sign()
        self._refresh()

    @property
    def text(self) -> str:
        """Everything that it says."""
        return f"{self.kind.text()}: {self.sentences.whole_text()} {self.trouble.text()}".rstrip()

    def _refresh(self) -> None:
        if self.bridge.following is None:
            return
        kind, sentences, trouble = following_text(self.bridge, self.bridge.following)
        if self._is_in_dialog:
            sentences, trouble = f"{trouble} {sentences}" if self.bridge.is_cut_off else sentences, ""
        self.kind.setText(kind)
        self.sentences.show_message(sentences)
        self.trouble.setText(trouble)
        self._trouble_row.setVisible(bool(trouble))
        self.setAccessibleName(tr("{kind}: {name}", kind=kind, name=self.bridge.name))

    def _draw_sign(self) -> None:
        self._sign.setPixmap(pixmap("alert-triangle", "warning", _SIGN_PIXELS))

    def changeEvent(self, event: QEvent) -> None:
        """Redraw the icon when the color scheme changes."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange:
            self._draw_sign()


def add_band(dialog: QWidget, bridge: Bridge) -> None:
    """Put the band above everything in a dialog, unless it's there."""
    layout = dialog.layout()
    if layout is not None and layout.menuBar() is None:
        band = FollowingBand(bridge, dialog, is_in_dialog=True)
        layout.setMenuBar(band)
        if dialog.testAttribute(Qt.WidgetAttribute.WA_Resized) and not getattr(dialog, "remembers_size", False):
            dialog.resize(dialog.size() + QSize(0, band.sizeHint().height()))
