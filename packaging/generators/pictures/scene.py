"""The running program, with what a scene needs to operate it and take its pictures."""

import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any, ClassVar

from PySide6.QtCore import QDeadlineTimer, QPoint, QRect, QThread
from PySide6.QtGui import QColor, QImage, QPainter
from PySide6.QtWidgets import QApplication, QDialog, QMenu, QWidget

from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.building.sample_editions import opening_second
from hvgui.exchange.building.samples import sample_title
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.lab.importing.samples import load_sample
from hvgui.lab.running.session import Session
from pictures.png import write_png

_PATIENCE_MS = 240_000
_FRAME_COLOR = QColor("#b8bec8")


class Scene:
    """Plays in the real window, and writes its pictures into a folder."""

    PICTURES: ClassVar[tuple[str, ...]]
    """The names of the scene's files, without extension."""

    def __init__(self, app: Application, into: Path, folder: Path) -> None:
        self._app = app
        self._into = into
        self._folder = folder
        self._opened_ns = 0

    def play(self) -> None:
        """Write the pictures."""
        raise NotImplementedError

    def open_sample(self, name: str) -> tuple[LabPanes, Bridge]:
        """Open a sample as a saved lab, so that its clock is paused."""
        lab = Path(tempfile.mkdtemp(dir=self._folder), f"{name}.hvlab")
        Session.new(load_sample(name).record, path=lab, name=sample_title(name), at_second=opening_second(name)).close()
        self._opened_ns = nanoseconds(opening_second(name))
        return self._open_lab(lab)

    def _open_lab(self, lab: Path) -> tuple[LabPanes, Bridge]:
        window = self._app.window
        before = self._app.bridge
        self._app.open_first(str(lab))
        window.show()
        self._wait(lambda: self._app.bridge not in (None, before))
        assert window.panes is not None and self._app.bridge is not None  # noqa: S101  just waited for
        window.things_to_try.hide()
        window.controls.tour.hide()
        return window.panes, self._app.bridge

    def _open[Widget: QWidget](self, command: str, kind: type[Widget] = QDialog) -> Widget:
        """Run a command on the selection, and return its window."""
        window = self._app.window
        self._settle(300)
        window.registry.actions[command].trigger()
        self._wait(lambda: any(dialog.isVisible() for dialog in window.findChildren(kind)))
        return next(dialog for dialog in window.findChildren(kind) if dialog.isVisible())

    def _give_usual_size(self, dialog: JobDialog[Any], width: int = SIZE.width()) -> None:
        """The offscreen screen is smaller than a typical one, and a low dialog shows Afterward only as signs."""
        dialog.resize(width, SIZE.height() + dialog.banner.afterward.row_height * dialog.has_afterward)

    def _skip_to(self, seconds: float) -> None:
        """Skip to a moment, which is counted from the beginning of the lab."""
        bridge = self._app.bridge
        assert bridge is not None  # noqa: S101  a sample is open
        moment_ns = self._opened_ns + nanoseconds(seconds)
        bridge.session.skip_to(moment_ns)
        self._wait(lambda: bridge.time_ns >= moment_ns)

    def _wait(self, is_ready: Callable[[], bool]) -> None:
        deadline = QDeadlineTimer(_PATIENCE_MS)
        while not is_ready():
            if deadline.hasExpired():
                raise TimeoutError("The state that the next picture shows wasn't reached.")
            self._process_events()

    def _settle(self, milliseconds: int) -> None:
        """Wait for graphs and forecasts to settle. Only the look of a picture depends on this."""
        deadline = QDeadlineTimer(milliseconds)
        while not deadline.hasExpired():
            self._process_events()

    def _process_events(self) -> None:
        QApplication.processEvents()
        QThread.msleep(20)

    def _with_context_menu(self, panes: LabPanes, place: QPoint, highlighted_command: str = "") -> QImage:
        """Return a picture of the window with the menu of what is selected, at a place in the window."""
        window = self._app.window
        panes.menu_wanted.emit(window.mapToGlobal(place))
        menu = window.findChildren(QMenu, "context menu")[-1]
        self._settle(300)
        if highlighted_command:
            menu.setActiveAction(window.registry.actions[highlighted_command])
        # A menu is a window of its own, which a picture of the main window doesn't include.
        image = window.grab().toImage()
        with QPainter(image) as painter:
            painter.drawPixmap(place.x(), min(place.y(), image.height() - menu.height() - 1), menu.grab())
        menu.close()
        return image

    def _take(self, name: str, widget: QWidget, height: int = 0) -> None:
        """Write a picture of a widget, or of its top part."""
        self._write(name, widget.grab(QRect(0, 0, widget.width(), height or widget.height())).toImage())

    def _write(self, name: str, image: QImage) -> None:
        """Write a picture. A frame sets it off from the white page."""
        with QPainter(image) as painter:
            painter.setPen(_FRAME_COLOR)
            painter.drawRect(image.rect().adjusted(0, 0, -1, -1))
        write_png(self._into / f"{name}.png", image)
