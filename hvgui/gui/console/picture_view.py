"""Shows the guest's screen or the client's video, scaled to the window."""

from __future__ import annotations

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.console.desktop import Desktop
from hvgui.gui.console.guest_screen import GuestScreen, ScreenKind
from hvgui.gui.console.screen_painting import SIZE, paint_screen
from hvgui.gui.console.video_painting import PlayedVideo, paint_video
from hvgui.gui.look.translate import tr


class PictureView(QWidget):
    """Keeps the last picture while the guest is paused."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("console picture")
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumSize(480, 270)
        self.is_signed_in = False
        self.screen_shown = GuestScreen(ScreenKind.BOOT)
        self.desktop = Desktop("", "")
        self.video: PlayedVideo | None = None

    def sizeHint(self) -> QSize:
        return SIZE.toSize()

    def show_screen(self, screen: GuestScreen, desktop: Desktop) -> None:
        """Show the guest's screen. If it is frozen, the last desktop stays visible."""
        self.video = None
        self.screen_shown = screen
        if not screen.is_frozen or not self.desktop.computer:
            self.desktop = desktop
        words = screen.title or (desktop.computer if self.is_signed_in else tr("Sign-in screen"))
        self.setAccessibleName(tr("Guest screen: {what}", what=words))
        self.update()

    def show_video(self, video: PlayedVideo) -> None:
        """Show the client's video."""
        self.video = video
        self.setAccessibleName(tr("Client video: {words}", words=video.words))
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the picture at the top without distortion."""
        painter = QPainter(self)
        scale = min(self.width() / SIZE.width(), self.height() / SIZE.height())
        painter.translate((self.width() - SIZE.width() * scale) / 2, 0)
        painter.scale(scale, scale)
        painter.setClipRect(QRectF(0, 0, SIZE.width(), SIZE.height()))
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if self.video is not None:
            paint_video(painter, self.video)
        else:
            paint_screen(painter, self.screen_shown, self.desktop, is_signed_in=self.is_signed_in)
        painter.end()
