"""The boxes, lines and captions of a chart over time, in pixels.

The window paints these marks with Qt and a report writes them as SVG, so neither decides anything.
"""

import unicodedata
from collections.abc import Callable, Iterator, Sequence
from typing import Literal, NamedTuple

from hvgui.cluster.results.tones import Ink, Tone

SVG_WIDTH = 820
SVG_FONT_PIXELS = 12
SVG_LINE_PIXELS = 15

Measure = Callable[[str, bool], float]
"""Returns the width of a text in pixels, in the normal or the bold font."""
Point = tuple[float, float]
ChartColor = Tone | str
"""A tone of the theme, or a key of the chart's own table of colors."""


class ChartBox(NamedTuple):
    """A rectangle. An empty color isn't drawn."""

    x: float
    y: float
    width: float
    height: float
    fill: ChartColor = ""
    edge: ChartColor = ""
    radius: float = 0.0
    is_dashed: bool = False


class ChartPath(NamedTuple):
    """Lines through each run of points, or the areas that they enclose."""

    runs: Sequence[Sequence[Point]]
    edge: ChartColor = ""
    fill: ChartColor = ""
    width: float = 1.0
    is_dashed: bool = False


class ChartCaption(NamedTuple):
    """A line of text whose vertical center is at `y`. `anchor` is the part of it that is at `x`."""

    x: float
    y: float
    text: str
    color: ChartColor
    is_bold: bool
    anchor: Literal["start", "middle", "end"]
    width: float

    @property
    def left(self) -> float:
        """Return where the text begins."""
        return self.x - self.width * {"start": 0.0, "middle": 0.5, "end": 1.0}[self.anchor]


ChartMark = ChartBox | ChartPath | ChartCaption
SVG_TAGS = {ChartBox: "rect", ChartPath: "path", ChartCaption: "text"}


class ChartSpot(NamedTuple):
    """An area that has a tooltip and can be selected."""

    box: ChartBox
    text: str
    node: str | None = None
    """The name of the node whose row it's in."""


class NightScale(NamedTuple):
    """Converts moments to horizontal positions."""

    start_ns: int
    end_ns: int
    left: float
    right: float

    def x(self, time_ns: int) -> float:
        """Return the position of a moment, or of the nearer end if it's outside."""
        share = (time_ns - self.start_ns) / max(1, self.end_ns - self.start_ns)
        return self.left + min(1.0, max(0.0, share)) * (self.right - self.left)


def hatching(box: ChartBox, spacing: float) -> Iterator[tuple[Point, Point]]:
    """Generate rising diagonals inside a box."""
    for number in range(1, int((box.width + box.height) / spacing) + 1):
        reach = number * spacing
        down = min(reach, box.height)
        across = min(reach, box.width)
        yield (box.x + reach - down, box.y + down), (box.x + across, box.y + reach - across)


def text_width(text: str, is_bold: bool) -> float:
    """Estimate the pixels that a caption needs in a wide font, since the reader's font isn't known."""

    def ems(character: str) -> float:
        if character in "MWmw@%…→&<>" or unicodedata.east_asian_width(character) in "WF":
            return 1.0
        if character in " .,:;'()-Iijlftr":
            return 0.38
        return 0.74 if character.isupper() else 0.64

    return sum(map(ems, text)) * SVG_FONT_PIXELS * (1.13 if is_bold else 1.0)


class MarkDrawing:
    """The base of the chart layouts. It collects marks, and has the helpers for captions and grid lines."""

    def __init__(self, measure: Measure, line: float) -> None:
        self._measure = measure
        self._line = line
        self._marks: list[ChartMark] = []

    def _verticals(self, xs: Sequence[float], top: float, bottom: float) -> list[tuple[Point, Point]]:
        """Return vertical lines with gaps where they would cross a caption."""
        runs = []
        half_gap = self._line / 2 + 1.5
        captions = sorted((mark for mark in self._marks if isinstance(mark, ChartCaption)), key=lambda mark: mark.y)
        for exact_x in xs:
            x = int(exact_x) + 0.5  # The middle of a pixel, for a sharp line.
            y = top
            for caption in captions:
                if caption.left - 2 <= x <= caption.left + caption.width + 2 and top < caption.y < bottom:
                    if caption.y - half_gap > y + 4:
                        runs.append(((x, y), (x, caption.y - half_gap)))
                    y = max(y, caption.y + half_gap)
            runs.append(((x, y), (x, bottom)))
        return runs

    def _write(
        self,
        x: float,
        y: float,
        text: str,
        color: ChartColor = Ink.MUTED,
        *,
        is_bold: bool = False,
        anchor: Literal["start", "middle", "end"] = "start",
    ) -> None:
        self._marks.append(ChartCaption(x, y, text, color, is_bold, anchor, self._measure(text, is_bold)))

    def _elided(self, name: str, room: float) -> str:
        """Shorten a name in the middle, since the names of nodes usually differ at their end."""
        elided = name
        length = min(len(name), int(room / 2))
        while length > 1 and self._measure(elided, True) > room:
            length -= 1
            elided = f"{name[: length // 2]}…{name[length // 2 - length :]}"
        return elided
