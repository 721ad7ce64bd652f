"""The colored band that says which followed cluster a window or a dialog shows."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QSize, Qt
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.model.labels.following import following_text
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, hbox, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_SIGN_PIXELS = 16


class FollowingBand(QFrame):
    """The band, which is deleted with its bridge. Its text has one line, and the status line tells the rest."""

    def __init__(self, bridge: Bridge, parent: QWidget, *, is_in_dialog: bool = False) -> None:
        super().__init__(parent)
        self.setObjectName("following band")
        self.bridge = bridge
        self._is_in_dialog = is_in_dialog
        strip = QFrame(self)
        is_practice = bridge.following is not None and bridge.following.is_practice
        strip.setProperty("role", "following")
        strip.setProperty("practice", is_practice)
        self.kind = Label("", strip, role="strong", name="following kind")
        self.sentences = ElidedLabel(strip, name="following text")
        self._sign = ToneIcon(strip, pixels=_SIGN_PIXELS)
        self.row = hbox(self.kind, self._sign, (self.sentences, 1), margins=(12, 3, 12, 3), spacing=14)
        self.row.addStrut(self.fontMetrics().height() + 8)
        strip.setLayout(self.row)
        self.column = vbox(strip, margins=0, spacing=0)
        self.setLayout(self.column)
        bridge.frame_arrived.connect(self._refresh)
        bridge.steps_changed.connect(self._refresh)
        bridge.destroyed.connect(self.deleteLater)
        self._draw_sign()
        self._refresh()

    @property
    def text(self) -> str:
        """Everything that the band says."""
        return f"{self.kind.text()}: {self.sentences.whole_text()}"

    def _refresh(self) -> None:
        if self.bridge.following is None:
            return
        kind, sentences, trouble = following_text(self.bridge, self.bridge.following, is_brief=self._is_in_dialog)
        if self._is_in_dialog and not self.bridge.is_cut_off:
            trouble = ""
        self.kind.setText(kind)
        if self.bridge.is_cut_off:
            self.sentences.show_message(f"{trouble} {sentences}")
        else:
            self.sentences.show_message(f"{sentences} {trouble}".rstrip())
        self._sign.setVisible(bool(trouble))
        self._sign.setToolTip(trouble)
        self.setAccessibleName(tr("{kind}: {name}", kind=kind, name=self.bridge.name))

    def _draw_sign(self) -> None:
        # The strip is dark in every scheme.
        light = Ink.TEXT if colors().is_dark else Ink.BASE
        self._sign.show_tone(light, "alert-triangle")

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
