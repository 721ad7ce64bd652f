"""The animation that opens the README: from the overview to each of the four dialogs, and each of them at work."""

from typing import Any

from PySide6.QtCore import QPoint, QRect, QSize, Qt
from PySide6.QtGui import QColor, QImage, QPainter
from PySide6.QtWidgets import QAbstractButton, QDialog

from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.job import Job
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from pictures.png import write_png
from pictures.scene import Scene

_WINDOW = QSize(1280, 772)
_DIALOG_WIDTH = 984
_TITLE_HEIGHT, _MARGIN = 28, 12
_POINTER = ((0, 0), (0, 20), (5, 15), (9, 23), (12, 21), (8, 14), (14, 14))
_TITLE_COLOR = QColor("#33415c")
_FRAMES_PER_JOB, _FRAME_SECONDS = 24, 0.12
_RECORDED_FRAME_SECONDS = 0.8
"""The lab runs slowly enough for a busy computer to draw every frame."""
_MENU_SECONDS, _READING_SECONDS = 1.0, 1.5


class FourDialogsScene(Scene):
    """Viewers that can't play it show the overview with the first menu."""

    PICTURES = ("four-dialogs", "add-disk", "import")

    def play(self) -> None:
        """Record the scene and write the file."""
        window = self._app.window
        size_before = window.size()
        window.resize(_WINDOW)
        self._frames: list[tuple[QImage, float]] = []
        self._panes, self._bridge = self.open_sample(newest_edition("todays-business"))
        self._show_overview()

        self._record_job(self._right_click("FILE01", "vm.live-migrate-ask"))
        still, _ = self._frames[1]

        add_disk = self._right_click("APP02", "vm.add-disk")
        assert isinstance(add_disk, AddDiskDialog)  # noqa: S101  the command's dialog
        self._record_new_drive(add_disk)
        # The next graph is to show only its own job.
        self._skip_to(in_seconds(self._bridge.time_ns - self._opened_ns) + 60)

        self._record_job(self._right_click("APP03", "file.import-vm"), work_picture="import")
        self._record_demand(self._right_click("WEB01", "vm.memory"))

        write_png(self._into / "four-dialogs.png", still, self._frames)
        self._bridge.session.pause()
        window.resize(size_before)

    def _show_overview(self) -> None:
        self._panes.reveal(Ref(Kind.CLUSTER))
        self._bridge.session.set_speed(40.0)
        self._bridge.session.play()
        self._let_pass(180)  # so that the graphs have some history
        self._bridge.session.set_speed(1.0)
        self._settle(2000)

    def _right_click(self, vm_name: str, command: str) -> JobDialog[Any]:
        """Show a VM's menu on its tile, and open a dialog from it."""
        vm = next(vm for vm in self._bridge.cluster.vms.values() if vm.name == vm_name)
        window = self._app.window
        self._panes.reveal(Ref(Kind.CLUSTER))
        self._settle(3000)
        cards = self._panes.details.overview.cards
        tile = cards.placed.rect_of(vm_ref(vm.id))
        assert tile is not None  # noqa: S101  every VM has a tile
        place = cards.mapTo(window, tile.center().toPoint())
        self._frames.append((_with_pointer(window.grab().toImage(), place), _MENU_SECONDS))
        cards.select((vm_ref(vm.id),))
        self._frames.append((self._with_context_menu(self._panes, place, command), _READING_SECONDS))
        dialog = self._open(command, JobDialog)
        self._give_usual_size(dialog, _DIALOG_WIDTH)
        return dialog

    def _record_job(self, dialog: JobDialog[Any], *, work_picture: str = "") -> None:
        """Show the forecast, the work and its result."""
        self._record_forecast(dialog)
        self._record_work(dialog, dialog.job, dialog.buttons.main, work_picture=work_picture)
        self._record_result(dialog)

    def _record_new_drive(self, dialog: AddDiskDialog) -> None:
        """Add the default disk, and let the guest write to it."""
        self._record_forecast(dialog)
        self._record_work(dialog, dialog.job, dialog.buttons.main, frame_count=_FRAMES_PER_JOB // 3)
        panel = dialog.form.try_drive
        self._wait(lambda: panel.job is not None)
        assert panel.job is not None  # noqa: S101  just waited for
        self._record_work(dialog, panel.job, panel.button, work_picture="add-disk", picture_share=2 / 3)
        self._record_result(dialog)

    def _record_work(
        self,
        dialog: JobDialog[Any],
        job: Job[Any],
        button: QAbstractButton,
        *,
        frame_count: int = _FRAMES_PER_JOB,
        work_picture: str = "",
        picture_share: float = 1 / 3,
    ) -> None:
        """Start a job and show it to its end. A picture with a name is saved after a share of its time."""
        self._wait(lambda: job.forecast.is_current and not job.forecast.is_coming and button.isEnabled())
        button.click()
        self._wait(lambda: job.times.began_ns is not None and job.expected_end_ns() is not None)
        seconds = in_seconds((job.expected_end_ns() or 0) - job.times.since_ns)
        if work_picture:
            while self._bridge.time_ns < job.times.since_ns + nanoseconds(picture_share * seconds):
                self._record_step(dialog, seconds / frame_count)
            self._take(work_picture, dialog)
        while not job.phase.is_over:
            self._record_step(dialog, seconds / frame_count)

    def _record_demand(self, dialog: JobDialog[Any]) -> None:
        """Show one wave of the guest's demand. After a fall of the slider, the balloon would wait for minutes."""
        self._record_forecast(dialog)
        for _ in range(_FRAMES_PER_JOB):
            self._record_step(dialog, step_seconds=5.0)
            if not dialog.job.forecast.is_current:
                self._frames.pop()  # One frame without a forecast would flash.
        self._record_result(dialog)

    def _record_forecast(self, dialog: JobDialog[Any]) -> None:
        self._settle(500)
        self._wait(lambda: dialog.job.forecast.is_current)
        self._settle(1000)
        self._add_frame(dialog, _READING_SECONDS)

    def _record_step(self, dialog: QDialog, step_seconds: float) -> None:
        self._bridge.session.set_speed(max(0.5, step_seconds // _RECORDED_FRAME_SECONDS))
        self._let_pass(step_seconds)
        self._add_frame(dialog, _FRAME_SECONDS)

    def _record_result(self, dialog: QDialog) -> None:
        self._bridge.session.set_speed(1.0)
        self._settle(600)
        self._add_frame(dialog, _READING_SECONDS)
        dialog.close()

    def _let_pass(self, seconds: float) -> None:
        end_ns = self._bridge.time_ns + nanoseconds(seconds)
        self._wait(lambda: self._bridge.time_ns >= end_ns)

    def _add_frame(self, dialog: QDialog, seconds: float) -> None:
        """Draw the dialog beside the tree. Off screen, it has no title bar of its own."""
        image = self._app.window.grab().toImage()
        left = image.width() - dialog.width() - _MARGIN
        title_bar = QRect(left, self._app.window.menuBar().height() + 4, dialog.width(), _TITLE_HEIGHT)
        with QPainter(image) as painter:
            painter.fillRect(title_bar.adjusted(-1, 0, 1, dialog.height() + 1), _TITLE_COLOR)
            painter.drawPixmap(left, title_bar.bottom() + 1, dialog.grab())
            painter.setPen(Qt.GlobalColor.white)
            painter.drawText(title_bar, Qt.AlignmentFlag.AlignCenter, dialog.windowTitle())
        self._frames.append((image, seconds))


def _with_pointer(image: QImage, place: QPoint) -> QImage:
    """Draw a mouse pointer, which a picture of a window lacks."""
    with QPainter(image) as painter:
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        painter.translate(place)
        painter.setPen(Qt.GlobalColor.black)
        painter.setBrush(Qt.GlobalColor.white)
        painter.drawPolygon([QPoint(*corner) for corner in _POINTER])
    return image
