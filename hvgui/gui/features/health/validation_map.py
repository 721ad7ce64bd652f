"""The picture of Validate: a tile for each test, in a row for each category. It fills while the tests run."""

from collections import Counter
from collections.abc import Iterable, Sequence

from PySide6.QtCore import QPointF, QRectF
from PySide6.QtGui import QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.validation import GRAVEST_FIRST, Category, Verdict
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.labels.validation import ICONS, TONES, VERDICTS, counted_verdicts
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import ALL_TESTS

_ROWS = {category: tuple(test.id for test in ALL_TESTS if test.category is category) for category in Category}
_TITLES = {test.id: test.title for test in ALL_TESTS}
_ORDER = tuple(test_id for row in _ROWS.values() for test_id in row)
_PLACES = {test_id: (row, column) for row, tests in enumerate(_ROWS.values()) for column, test_id in enumerate(tests)}
_COLUMNS = max(map(len, _ROWS.values()))
_MIN_HEIGHT = 200
_MAX_ROW_HEIGHT = 130
_TILE_GAP = 3
_ICON_PIXELS = 14


class ValidationMap(PaintedChart):
    """Shows all tests with their results. Its items are the IDs of the tests."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("validation map", tr("Results of all tests"), parent)
        self.setMinimumHeight(_MIN_HEIGHT)
        self.verdicts: dict[str, Verdict] = {}
        self._planned: frozenset[str] = frozenset()
        self._is_outdated = False

    def begin(self, tests: Iterable[ValidationTest]) -> None:
        """Empty the tiles for a new run of these tests."""
        self.verdicts = {}
        self._planned = frozenset(test.id for test in tests)
        self._is_outdated = False
        self.current = None
        self.show_change()

    def add(self, test_id: str, verdict: Verdict) -> None:
        """Fill the tile of a test."""
        self.verdicts[test_id] = verdict
        self.show_change()

    def show_outdated(self) -> None:
        """Take the colors away, because the results are those of an earlier state of the lab."""
        self._is_outdated = True
        self.update()

    def items(self) -> Sequence[str]:
        """Return the tests, row by row."""
        return _ORDER

    def next_item(self, across: int, down: int) -> str:
        """Return the test this many steps away. The rows have different lengths."""
        if self.current is None:
            return _ORDER[0]
        row, column = _PLACES[self.current]
        rows = list(_ROWS.values())
        tests = rows[max(0, min(len(rows) - 1, row + down))]
        return tests[max(0, min(len(tests) - 1, column + across))]

    def place_of(self, item: str) -> QRectF:
        """Return the tile of a test."""
        row, column = _PLACES[item]
        step = (self.width() + _TILE_GAP) / _COLUMNS
        heading = self._heading_place(row)
        height = min(2.5 * step, self._row_height - heading.height() - 2 * _TILE_GAP)
        return QRectF(column * step, heading.bottom(), step - _TILE_GAP, height)

    def text_of(self, item: str) -> str:
        """Return the title of a test with its result."""
        state = tr("Waiting") if item in self._planned else tr("Not selected")
        if item in self.verdicts:
            state = tr(VERDICTS[self.verdicts[item]])
        return f"{_TITLES[item]}: {state}"

    def summary(self) -> str:
        """Return how many tests had each result."""
        return counted_verdicts(Counter(self.verdicts.values()))

    @property
    def _row_height(self) -> float:
        return min(_MAX_ROW_HEIGHT, self.height() / len(_ROWS))

    def _heading_place(self, row: int) -> QRectF:
        return QRectF(0, row * self._row_height, self.width(), self.inks.line + 2)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        """Paint the rows."""
        for row, (category, tests) in enumerate(_ROWS.items()):
            self._paint_heading(painter, self._heading_place(row), label(category), tests)
            for test_id in tests:
                self._paint_tile(painter, test_id)

    def _paint_heading(self, painter: QPainter, place: QRectF, title: str, tests: Sequence[str]) -> None:
        """Paint the name of a category, and the count of its worst result."""
        inks = self.inks
        write(painter, place, title, inks.bold, inks.text, LEFT)
        counts = Counter(self.verdicts[test_id] for test_id in tests if test_id in self.verdicts)
        if counts[Verdict.SUCCESS]:
            del counts[Verdict.NOT_APPLICABLE]
        worst = next((verdict for verdict in GRAVEST_FIRST if counts[verdict]), None)
        if worst is not None:
            is_quiet = worst is Verdict.SUCCESS or self._is_outdated
            color = inks.tone(None if is_quiet else TONES.get(worst))
            rest = place.adjusted(text_width(inks.bold, title) + 8, 0, 0, 0)
            write(painter, rest, counted_verdicts({worst: counts[worst]}), inks.body, color, RIGHT)

    def _paint_tile(self, painter: QPainter, test_id: str) -> None:
        inks = self.inks
        place = self.place_of(test_id)
        verdict = self.verdicts.get(test_id)
        if verdict is None or verdict is Verdict.NOT_APPLICABLE:
            box(painter, place, 4, None, inks.border, is_dashed=test_id not in self._planned)
        else:
            drawing, tint = ICONS[verdict]
            tint = Ink.MUTED if self._is_outdated else tint
            is_trouble = verdict in (Verdict.FAILED, Verdict.WARNING)
            box(painter, place, 4, faded(inks.tone(tint), 0.16), inks.tone(tint) if is_trouble else None)
            pixels = max(1, min(_ICON_PIXELS, int(place.width()) - 2))
            corner = place.center() - QPointF(pixels / 2, pixels / 2)
            painter.drawPixmap(corner.toPoint(), pixmap(drawing, tint, pixels))
        if test_id == self.current:
            box(painter, place, 4, None, inks.text if self.hasFocus() else inks.accent, 2)
