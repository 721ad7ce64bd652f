"""How a bar of room looks. Gray stays, dashed is to come, and red stripes are more than there is."""

from collections.abc import Sequence

from PySide6.QtCore import QLineF, QPointF, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QFont, QPainter, QPen

from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.card_style import CENTER, LEFT, NO_SHADE, CardStyle, box, faded, text_width, write
from hvgui.gui.space.room import ClaimState, describe_others, describe_size_of_others
from hvgui.gui.space.room_layout import BarLayout, Block

RADIUS = 3
END_OVERHANG = 3
"""How far the line at the end of the room rises above its bar."""
TEXT_PADDING = 8
_STRIPE_PIXELS = 7
_BREAK_SLANT = 3
_BREAK_GAP = 4
_FILL_SHADE = 2


def paint_track(painter: QPainter, inks: CardStyle, layout: BarLayout, line: QRectF) -> None:
    """Paint the room of a bar, with its gray part. `line` is the whole width that bars can have."""
    track = QRectF(line.left(), line.top(), layout.end, line.height())
    if layout.bar.capacity_bytes is None:
        # Room that isn't known must not look free.
        painter.fillRect(track, QBrush(faded(inks.muted, 0.35), Qt.BrushStyle.Dense6Pattern))
        box(painter, track, RADIUS, None, inks.border, is_dashed=True)
        return
    box(painter, track, RADIUS, None, inks.border)
    gray = QRectF(line.left(), line.top(), layout.other_width, line.height())
    box(painter, gray, RADIUS, inks.shades[NO_SHADE], inks.border if inks.is_contrast else None)
    for x in layout.breaks:
        _paint_break(painter, inks, line.left() + x, line)
    has_break = any(x < layout.other_width for x in layout.breaks)
    room = gray.adjusted(TEXT_PADDING, 0, -TEXT_PADDING * (3 if has_break else 0.5), 0)
    labels = (describe_others(layout.bar), describe_size_of_others(layout.bar))
    write_first_that_fits(painter, room, labels, inks.small, inks.muted, LEFT)


def _paint_break(painter: QPainter, inks: CardStyle, x: float, line: QRectF) -> None:
    top = QPointF(x + _BREAK_SLANT, line.top() - 1)
    bottom = QPointF(x - _BREAK_SLANT, line.bottom() + 1)
    painter.setPen(QPen(QColor(inks.scheme.base), _BREAK_GAP))
    painter.drawLine(top, bottom)
    painter.setPen(QPen(faded(inks.muted, 0.7), 1))
    for side in (QPointF(-_BREAK_GAP / 2, 0), QPointF(_BREAK_GAP / 2, 0)):
        painter.drawLine(top + side, bottom + side)


def paint_end(painter: QPainter, inks: CardStyle, x: float, line: QRectF) -> None:
    """Paint the line at which the room ends."""
    painter.fillRect(QRectF(round(x) - 1, line.top() - END_OVERHANG, 2, line.height() + 2 * END_OVERHANG), inks.text)


def paint_stripes(painter: QPainter, inks: CardStyle, rect: QRectF) -> None:
    """Paint what doesn't fit."""
    if rect.width() <= 0:
        return
    painter.save()
    painter.setClipRect(rect, Qt.ClipOperation.IntersectClip)
    painter.fillRect(rect, faded(inks.tone(Rating.BAD), 0.07))
    painter.setPen(QPen(faded(inks.tone(Rating.BAD), 0.6), 1))
    starts = range(round(rect.left() - rect.height()), round(rect.right()), _STRIPE_PIXELS)
    painter.drawLines([QLineF(x, rect.bottom(), x + rect.height(), rect.top()) for x in starts])
    painter.restore()


def paint_block(painter: QPainter, inks: CardStyle, block: Block, rect: QRectF, excess_x: float | None) -> QColor:
    """Paint a block without its name, and return the color for that. `excess_x`: where its bar's excess begins."""
    overhangs = excess_x is not None and block.state is not ClaimState.LEAVING and rect.right() > excess_x
    filled_share = block.filled_share
    is_there = block.state in (ClaimState.STAYS, ClaimState.LEAVING) and filled_share >= 1
    ink = inks.accent
    if block.state is ClaimState.LEFT_OUT or overhangs:
        ink = inks.tone(Rating.BAD)
    if not is_there:
        box(painter, rect, RADIUS, QColor(inks.scheme.base))
    if filled_share:
        filled = QRectF(rect.left(), rect.top(), max(2.0, filled_share * rect.width()), rect.height())
        box(painter, filled, RADIUS, inks.shades[_FILL_SHADE])
    if overhangs and excess_x is not None:
        paint_stripes(painter, inks, rect.adjusted(max(0.0, excess_x - rect.left()), 0, 0, 0))
    if not is_there:
        box(painter, rect, RADIUS, None, ink, 1.2, is_dashed=True)
    if is_there:
        return inks.on_shades[_FILL_SHADE]
    return inks.text if filled_share > 0.1 and ink is inks.accent else ink


def paint_name(
    painter: QPainter, inks: CardStyle, rect: QRectF, names: Sequence[str], ink: QColor, *, has_ground: bool
) -> None:
    """Write the first of a block's names that fits. `has_ground`: stripes would make it hard to read."""
    room = rect.adjusted(2, 0, -2, 0)
    roomy = ((name, inks.small) for name in names if text_width(inks.small, name) + TEXT_PADDING <= room.width())
    name, font = next(roomy, (names[-1], inks.tiny))
    if room.width() < 2 * inks.line and text_width(font, name) > room.width():
        return
    if has_ground:
        ground = QRectF(0, 0, min(room.width(), text_width(font, name) + 6), min(rect.height() - 4, inks.line - 2))
        ground.moveCenter(rect.center())
        box(painter, ground, RADIUS, QColor(inks.scheme.base))
    write(painter, room, name, font, ink, CENTER)


def write_first_that_fits(
    painter: QPainter, room: QRectF, texts: Sequence[str], font: QFont, ink: QColor, align: Qt.AlignmentFlag
) -> None:
    """Write the first text that has room, or none. Half a figure would mislead."""
    for text in texts:
        if text_width(font, text) <= room.width():
            write(painter, room, text, font, ink, align)
            return
