"""A row for each node and site: what its failure does without a job, and with it."""

from PySide6.QtCore import QEvent, QPointF, QRectF
from PySide6.QtGui import QFontMetrics, QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.margin_pictures import FailoverPicture, FailureRow
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.painted_chart import PictureSpot, write
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.jobs.afterward.titles import JobSides, picture_title
from hvgui.gui.style.icons import TONE_ICONS, pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_SIGN_PIXELS = 14
_SIGN_WIDTH = 20
_ARROW_WIDTH = 32
_PADDING = 10
_ROW_LINES = (1.5, 2.2)
"""The least and the greatest height of a row, in lines of text."""
_FEW_ROWS = 6
"""Of more rows, those that the job changes come first, or they might have to be scrolled to."""
_MAX_SUBJECT_SHARE = 0.3


class FailoverTable(PaintedGraph):
    """Is as tall as its rows need, so it belongs in a scroll area. A tooltip has each row in whole sentences."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("failover table", "", parent)
        self.rows: tuple[FailureRow, ...] = ()
        self._sides = JobSides("", "")

    def show_picture(self, picture: FailoverPicture, sides: JobSides) -> None:
        """Show other rows."""
        self.rows = picture.rows
        if len(self.rows) > _FEW_ROWS:
            self.rows = tuple(sorted(self.rows, key=lambda row: (not _is_changed(row), -row.with_job.rating.rank)))
        self._sides = sides
        if self.current is not None and self.current >= len(self.rows):
            self.current = None
        self.setAccessibleName(picture_title(picture))
        self._keep_height()
        self.show_change()

    def _keep_height(self) -> None:
        self.setMinimumHeight(round((len(self.rows) + 1) * _ROW_LINES[0] * self.inks.line))

    def changeEvent(self, event: QEvent) -> None:
        """Follow a new size of text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._keep_height()

    # Reading it

    def spots(self) -> list[PictureSpot]:
        return [PictureSpot(self._row_place(number), self._describe(row)) for number, row in enumerate(self.rows)]

    def _describe(self, row: FailureRow) -> str:
        lines = [tr("If {subject} fails", subject=row.subject)]
        for side, outcome in ((self._sides.without_job, row.without_job), (self._sides.with_job, row.with_job)):
            if outcome is not None:
                lines.append(f"{side}: {(outcome.explanation or outcome.text).removesuffix('.')}")
        return "\n".join(lines)

    def summary(self) -> str:
        """Return the rows that the job changes."""
        changed = [self._describe(row).replace("\n", ". ") for row in self.rows if _is_changed(row)]
        return ". ".join(changed[:_FEW_ROWS]) or tr("Every failure ends as it does now.")

    def table(self) -> GraphTable:
        rows = [(row.subject, _text_without_job(row), row.with_job.text) for row in self.rows]
        return GraphTable(("failure", "without", "with"), rows)

    # Painting

    @property
    def _heading_height(self) -> int:
        return round(_ROW_LINES[0] * self.inks.line)

    def _row_place(self, number: int) -> QRectF:
        roomy_height = (self.height() - self._heading_height) / max(1, len(self.rows))
        height = int(min(roomy_height, _ROW_LINES[1] * self.inks.line))
        return QRectF(0, self._heading_height + number * height, self.width(), height)

    def _column_widths(self) -> tuple[float, float]:
        """Return the widths of the first two columns. Spare room is shared, and the second gives way first."""
        plain = self.fontMetrics().horizontalAdvance
        bold_font = self.font()
        bold_font.setBold(True)
        bold = QFontMetrics(bold_font).horizontalAdvance
        room = self.width() - 2 * _PADDING - _ARROW_WIDTH
        subject = max([plain(tr("If this fails")), *(bold(row.subject) for row in self.rows)])
        subject_width = min(subject + _PADDING, _MAX_SUBJECT_SHARE * room)
        texts_without = [self._sides.without_job, *map(_text_without_job, self.rows)]
        without_width = max(map(plain, texts_without)) + _PADDING
        texts_with = [self._sides.with_job, *map(_text_with_job, self.rows)]
        with_width = max(map(plain, texts_with)) + _SIGN_WIDTH + 2
        spare = room - subject_width - without_width - with_width
        if spare < 0:
            return subject_width, max(without_width + spare, (room - subject_width) / 3)
        return subject_width + spare / 3, without_width + spare / 3

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        """Paint the headings and the rows that are in view."""
        widths = self._column_widths()
        subject, without_job, _, with_job = _cells(QRectF(0, 0, self.width(), self._heading_height), widths)
        write(painter, subject, tr("If this fails"), colors().muted)
        write(painter, without_job, self._sides.without_job, colors().muted)
        write(painter, with_job, self._sides.with_job, colors().muted)
        for number, row in enumerate(self.rows):
            place = self._row_place(number)
            if visible.intersects(place.toRect()):
                painter.fillRect(QRectF(0, place.top(), place.width(), 1), colors().border)
                self._paint_row(painter, row, _cells(place, widths))

    def _paint_row(self, painter: QPainter, row: FailureRow, cells: list[QRectF]) -> None:
        subject, without_job, arrow, with_job = cells
        write(painter, subject, row.subject, colors().text, bold=True)
        write(painter, without_job, _text_without_job(row), colors().muted)
        write(painter, arrow, "\N{RIGHTWARDS ARROW}", colors().muted)
        if _is_old_flaw(row):
            write(painter, with_job, _text_with_job(row), colors().muted)
            return
        rating = row.with_job.rating
        is_quiet = rating is not Rating.GOOD and not rating.is_trouble
        tone: Tone = Ink.MUTED if is_quiet else rating
        corner = QPointF(with_job.left(), with_job.center().y() - _SIGN_PIXELS / 2)
        painter.drawPixmap(corner.toPoint(), pixmap(TONE_ICONS[rating], tone, _SIGN_PIXELS))
        color = colors().muted if is_quiet else colors().text
        write(painter, with_job.adjusted(_SIGN_WIDTH, 0, 0, 0), _text_with_job(row), color)


def _cells(row: QRectF, widths: tuple[float, float]) -> list[QRectF]:
    cells = []
    left = float(_PADDING)
    for width in (*widths, _ARROW_WIDTH):
        cells.append(QRectF(left, row.top(), width - _PADDING / 2, row.height()))
        left += width
    return [*cells, QRectF(left, row.top(), row.right() - _PADDING - left, row.height())]


def _is_changed(row: FailureRow) -> bool:
    return row.without_job is None or row.without_job.text != row.with_job.text


def _is_old_flaw(row: FailureRow) -> bool:
    """The job doesn't answer for it, so it gets no sign."""
    return not _is_changed(row) and row.with_job.rating not in (Rating.GOOD, Rating.UNKNOWN)


def _text_without_job(row: FailureRow) -> str:
    return tr("Not in the cluster") if row.without_job is None else row.without_job.text


def _text_with_job(row: FailureRow) -> str:
    return tr("The same") if _is_old_flaw(row) else row.with_job.text
