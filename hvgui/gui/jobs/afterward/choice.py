"""Which item of the row Afterward is open. A picture only opens by itself with the dialog, so nothing flips later."""

from __future__ import annotations

from collections.abc import Sequence

from hvgui.cluster.results.afterward import AfterwardAnswer, RowTopic, warnings_among
from hvgui.cluster.results.margin_pictures import MissingPicture, SpacePicture


class PictureChoice:
    """Has no widgets. `has_room_below` says whether a picture fits below the live graph, which then stays."""

    def __init__(self) -> None:
        self.has_room_below = False
        self.is_by_user = False
        """Whether the open item was clicked."""
        self._opened: RowTopic | None = None
        self._is_space_closed = False
        """Whether the user has closed the space, where it's shown by default."""
        self._awaits_first_answer = True

    @property
    def awaits_first_answer(self) -> bool:
        """Whether a picture may still open by itself."""
        return self._awaits_first_answer

    @property
    def topic(self) -> RowTopic | None:
        """The item that is open."""
        if self._opened is None and self.has_room_below and not self._is_space_closed:
            return RowTopic.SPACE
        return self._opened

    def begin_with_space(self) -> None:
        """Keep the place for the space until the first answer, because the live graph would have nothing to show."""
        self._opened = RowTopic.SPACE

    def take_first_answer(self, answers: Sequence[AfterwardAnswer]) -> None:
        """Open the worst warning. What would only say that it has no picture isn't opened, and doesn't stay open."""
        self._awaits_first_answer = False
        drawn = [answer for answer in answers if has_drawing(answer)]
        if warnings := warnings_among(drawn):
            self._opened = warnings[0].question.topic
        elif all(answer.question.topic is not self._opened for answer in drawn):
            self._opened = None

    def stop_waiting(self) -> None:
        """Leave everything as it is, whatever the first answer says."""
        self._awaits_first_answer = False

    def toggle(self, topic: RowTopic, *, is_closing: bool) -> None:
        """Open the item that the user has clicked, or close it."""
        self.stop_waiting()
        self.is_by_user = not is_closing
        self._opened = None if is_closing else topic
        if topic is RowTopic.SPACE:
            self._is_space_closed = is_closing

    def show_live_graph(self) -> None:
        """Close what hides the live graph."""
        self.stop_waiting()
        if not self.has_room_below:
            self._opened = None
            self.is_by_user = False


def has_drawing(answer: AfterwardAnswer) -> bool:
    """Return whether an answer's own picture is more than a dot, or the reason why there is none."""
    picture = next(iter(answer.pictures), None)
    if isinstance(picture, SpacePicture):
        return picture.has_curve
    return picture is not None and not isinstance(picture, MissingPicture)
