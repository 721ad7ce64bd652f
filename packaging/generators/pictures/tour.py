"""The pictures of the tour: the telling step of each chapter."""

from unittest import mock

from PySide6.QtCore import QRect, QSize

from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.shell.opening import TOUR_SAMPLE
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.gui.shell.tour.presenter import TourPresenter
from hvgui.gui.shell.tour.steps import Chapter
from hvgui.gui.style import screen_fit
from pictures.scene import Scene

_SCREEN = QSize(1366, 700)


class TourScene(Scene):
    """Presses the tour's button as a trainer would, on the screen of a laptop."""

    PICTURES = tuple(f"tour-{number}" for number in range(1, len(CHAPTERS) + 1))

    def play(self) -> None:
        """Take the pictures."""
        window = self._app.window
        size_before = window.size()
        window.resize(_SCREEN)
        panes, bridge = self.open_sample(newest_edition(TOUR_SAMPLE))
        with mock.patch.multiple(
            screen_fit, has_screen=lambda: True, screen_area=lambda _: QRect(window.pos(), _SCREEN)
        ):
            window.services.show_tour()
            presenter = window.controls.tour.presenter
            assert presenter is not None  # noqa: S101  the sample has the tour
            for name, chapter in zip(self.PICTURES, CHAPTERS, strict=True):
                self._play_to_telling_step(presenter, chapter)
                self._take(name, presenter.stage.dialog or panes.page)
            window.controls.tour.end()
        bridge.session.pause()
        window.resize(size_before)

    def _play_to_telling_step(self, presenter: TourPresenter, chapter: Chapter) -> None:
        window = self._app.window
        presenter.show_chapter(chapter)
        for step in chapter.steps:
            self._wait(lambda: presenter.is_step_shown and not presenter.is_playing)
            self._settle(1000)
            self._wait(lambda: not any(query.is_busy for query in window.findChildren(LiveQuery)))
            self._settle(500)
            if step.is_telling:
                return
            window.controls.tour.button.click()
