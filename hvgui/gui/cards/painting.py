"""Paints cards with their tiles and volumes, and the moving lines of migrations."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray
from PySide6.QtCore import QLineF, QPointF, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QFontMetrics, QPainter, QPainterPath, QPainterPathStroker, QPen

from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import CENTER, LEFT, NO_SHADE, RIGHT, CardStyle, box, faded, text_width, write
from hvgui.gui.cards.layout import GAP, PADDING, CardsLayout, PlacedCard
from hvgui.gui.cards.picture import DropOffer, MigrationLine, NodeCard, VmTile, VolumeCard
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_DIMMED = 0.22
_PATTERNS = {"warning": Qt.BrushStyle.BDiagPattern, "bad": Qt.BrushStyle.DiagCrossPattern}
_OFFER_ICONS = {"good": "circle-check", "warning": "alert-triangle", "bad": "circle-x"}
_BUSY_PERCENT = 90
_NARROW_GAUGE = 9
_WRAPPED = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignTop) | int(Qt.TextFlag.TextWordWrap)

MAX_BOLD = 12
"""More lines than this are thin, so that they don't hide the cards."""
_MAX_LABELS = 3
_DOT_DISTANCE = 56.0
_DOT_PIXELS_PER_SECOND = 70.0
_CORNER = 14.0


def paint_cards(painter: QPainter, layout: CardsLayout, inks: CardStyle) -> None:
    """Paint a whole picture except for its migrations: see `paint_routes`."""
    for placed in layout.cards.values():
        painter.save()
        painter.translate(placed.rect.topLeft())
        paint_card(painter, placed, inks, is_small=layout.is_small)
        painter.restore()
    paint_surroundings(painter, layout, inks)


def paint_card(
    painter: QPainter,
    placed: PlacedCard,
    inks: CardStyle,
    *,
    is_small: bool,
    without: Mapping[int, object] | None = None,
) -> None:
    """Paint a card with its corner at the origin. The tiles of the VMs in `without` are left out."""
    card = placed.card
    whole = QRectF(QPointF(), placed.rect.size())
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    tone = card.offer.tone if card.offer is not None and card.offer.tone != "bad" else card.tone
    is_marked = tone not in ("", "muted")
    edge = None if card.last_known else inks.tone(tone) if is_marked else inks.border
    box(painter, whole, 5 if is_small else 6, inks.card, edge, 1 + is_marked)
    if is_small:
        _small_head(painter, card, whole, inks)
        _squares(painter, placed, inks)
    else:
        box(painter, placed.well, 3, inks.page, inks.border if inks.is_contrast else None)
        _head(painter, card, whole, inks, has_footer=_footer(painter, placed, inks))
        for tile, rect, shade in placed.shaded_tiles():
            if not without or tile.vm not in without:
                paint_tile(painter, tile, rect, shade, inks)
    if card.offer is not None and card.offer.tone == "bad":
        box(painter, whole.adjusted(2, inks.line + (0 if is_small else 12), -2, -2), 4, faded(inks.card, 0.7))
    if card.last_known:
        _as_last_known(painter, placed, inks, is_small=is_small)


def _as_last_known(painter: QPainter, placed: PlacedCard, inks: CardStyle, *, is_small: bool) -> None:
    """Dim all but the head of a card, give it a dashed border, and say of when it is where there is room."""
    whole = QRectF(QPointF(), placed.rect.size())
    lines = placed.card.last_known
    box(painter, whole.adjusted(2, inks.line + (0 if is_small else 12), -2, -2), 4, faded(inks.card, 0.55))
    painter.setPen(QPen(inks.tone("warning"), 2, Qt.PenStyle.DashLine))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(whole.adjusted(1, 1, -1, -1), 6, 6)
    height = len(lines) * inks.line + 12
    if is_small or placed.well.height() < 2 * height:
        return
    width = min(placed.well.width() - 12, max(text_width(inks.small_bold, line) for line in lines) + 20)
    note = QRectF(round(whole.center().x() - width / 2), placed.well.bottom() - height - 6, width, height)
    box(painter, note, 5, inks.card, inks.border)
    for number, line in enumerate(lines):
        row = QRectF(note.left() + 4, note.top() + 6 + number * inks.line, note.width() - 8, inks.line)
        write(painter, row, line, *((inks.small, inks.muted) if number else (inks.small_bold, inks.text)), CENTER)


def _head(painter: QPainter, card: NodeCard, whole: QRectF, inks: CardStyle, *, has_footer: bool) -> None:
    line = inks.line
    row = QRectF(PADDING + 2, 9, whole.width() - 2 * PADDING - 4, line)
    painter.drawPixmap(QPointF(row.left(), row.center().y() - 8), pixmap(*card.icon, 16))
    names = row.adjusted(24, 0, 0, 0)
    note, font = (card.state, inks.small_bold) if card.state else (card.count, inks.small)
    if not card.state and not has_footer:
        note = card.footer or note
    room = names.width() - min(names.width() / 2, text_width(inks.title, card.name)) - 8
    if text_width(font, note) > room:
        note = note.partition(", ")[0].partition(" for ")[
            0
        ]  # "Isolated" is better than a piece of "Isolated, 3:08 left".
    note_width = min(text_width(font, note), room)
    write(painter, names.adjusted(0, 0, -note_width - 8, 0), card.name, inks.title, inks.text, LEFT)
    write(painter, row.adjusted(row.width() - note_width, 0, 0, 0), note, font, inks.tone(card.tone), RIGHT)
    row.translate(0, line + 5)
    if card.remark is not None:
        write(painter, row, card.remark, inks.small, inks.muted, LEFT)
        return
    write(painter, row, tr("CPU"), inks.small, inks.muted, LEFT)
    percent = card.cpu_percent
    write(painter, row, "–" if percent is None else f"{percent} %", inks.small, inks.text, RIGHT)
    left = text_width(inks.small, tr("CPU")) + 10
    right = text_width(inks.small, "100 %") + 10
    bar = QRectF(row.left() + left, round(row.center().y()) - 3, row.width() - left - right, 6)
    _bar(painter, bar, (percent or 0) / 100, "warning" if (percent or 0) >= _BUSY_PERCENT else "accent", inks)


def _bar(painter: QPainter, rect: QRectF, share: float, tone: str, inks: CardStyle) -> None:
    box(painter, rect, 3, None if inks.is_contrast else inks.border, inks.border if inks.is_contrast else None)
    if share > 0:
        width = max(rect.height(), rect.width() * min(1.0, share))
        box(painter, QRectF(rect.left(), rect.top(), width, rect.height()), 3, inks.tone(tone))


def _footer(painter: QPainter, placed: PlacedCard, inks: CardStyle) -> bool:
    """Write the footer in the free memory area. Return whether it fits."""
    well = placed.well
    count = len(placed.card.tiles)
    free = well.bottom() - max((rect.bottom() for rect in placed.rects[:count]), default=well.top())
    if free < inks.line - 3 or placed.card.offer is not None:
        return False
    height = min(free, inks.line + 6)
    rect = QRectF(well.left(), well.bottom() - height, well.width(), height)
    write(painter, rect, placed.card.footer, inks.small, inks.muted, CENTER)
    return True


def tile_face(rect: QRectF) -> QRectF:
    """Return the painted part of a tile's rectangle. It is snapped to whole pixels, so that all gaps are equal."""
    left = round(rect.left())
    top = round(rect.top())
    right = round(rect.right())
    bottom = round(rect.bottom())
    if min(right - left, bottom - top) < 8:
        return QRectF(left, top, max(1, right - left - 1), max(1, bottom - top - 1))
    return QRectF(left + 1, top + 1, right - left - 2, bottom - top - 2)


def paint_tile(painter: QPainter, tile: VmTile, rect: QRectF, shade: int, inks: CardStyle, filled: float = 0.0) -> None:
    """Paint a tile of a large card. `filled`: the share of an outline that has been copied."""
    face = tile_face(rect)
    radius = min(3.0, face.width() / 4, face.height() / 4)
    painter.setOpacity(_DIMMED if tile.is_dimmed else 1.0)
    if tile.is_outline:
        _outline(painter, face, radius, filled, inks)
        ink = inks.accent
    elif tile.tone:
        edge = inks.tone(tile.tone)
        box(painter, face, radius, inks.grounds[tile.tone], edge if inks.is_contrast else None)
        if tile.tone in _PATTERNS:
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QBrush(faded(edge, 0.45 if inks.is_contrast else 0.2), _PATTERNS[tile.tone]))
            painter.drawRoundedRect(face, radius, radius)
        ink = inks.muted if tile.tone == "muted" else inks.text
    else:
        box(painter, face, radius, inks.shades[shade], inks.border if inks.is_contrast else None)
        ink = inks.on_shades[shade]
    _lettering(painter, tile, face, ink, inks)
    painter.setOpacity(1.0)


def _outline(painter: QPainter, face: QRectF, radius: float, filled: float, inks: CardStyle) -> None:
    box(painter, face, radius, inks.card)
    if filled > 0:
        part = QRectF(face.left(), face.top(), face.width() * filled, face.height())
        box(painter, part, radius, faded(inks.accent, 0.24))
    pen = QPen(inks.accent, 1)
    pen.setDashPattern([3, 2])
    pen.setCapStyle(Qt.PenCapStyle.FlatCap)
    painter.setPen(pen)
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(face.adjusted(0.5, 0.5, -0.5, -0.5), radius, radius)


def _lettering(painter: QPainter, tile: VmTile, face: QRectF, ink: QColor, inks: CardStyle) -> None:
    """Write the name where all of it fits, and below it the state or the size."""
    line, room = inks.line - 3, face.width() - 2
    if face.height() < line - 3 or room < line:
        return
    if face.height() >= 2 * line + 5 and text_width(inks.small_bold, tile.name) <= room - 2:
        upper = QRectF(face.left(), face.center().y() - line, face.width(), line)
        below = next(
            (one for one in (tile.state, format_bytes(tile.size_bytes)) if one and text_width(inks.small, one) <= room),
            "",
        )
        write(painter, upper, tile.name, inks.small_bold, ink, CENTER)
        write(painter, upper.translated(0, line), below, inks.small, ink, CENTER)
        return
    if text_width(inks.small, tile.name) <= room - 2 or room >= 4 * line:
        write(painter, face.adjusted(2, 0, -2, 0), tile.name, inks.small, ink, CENTER)


def _small_head(painter: QPainter, card: NodeCard, whole: QRectF, inks: CardStyle) -> None:
    row = QRectF(5, 1, whole.width() - 10, inks.line - 1)
    note = card.state.partition(" for ")[0] or ("" if card.cpu_percent is None else f"{card.cpu_percent} %")
    name_width = min(text_width(inks.small_bold, card.name), row.width() * 0.62)
    font = inks.small if text_width(inks.small, note) <= row.width() - name_width - 4 else inks.tiny
    is_busy = not card.state and (card.cpu_percent or 0) >= _BUSY_PERCENT
    write(painter, QRectF(row.left(), row.top(), name_width, row.height()), card.name, inks.small_bold, inks.text, LEFT)
    write(
        painter,
        row.adjusted(name_width + 4, 0, 0, 0),
        note,
        font,
        inks.tone("warning" if is_busy else card.tone),
        RIGHT,
    )


def _squares(painter: QPainter, placed: PlacedCard, inks: CardStyle) -> None:
    """Paint the squares of a small card, with one call for all that look alike."""
    alike: dict[tuple[int | str, bool], list[QRectF]] = {}
    for tile, rect, shade in placed.shaded_tiles():
        alike.setdefault(("accent" if tile.is_outline else tile.tone or shade, tile.is_dimmed), []).append(rect)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
    for (look, is_dimmed), rects in alike.items():
        painter.setOpacity(_DIMMED if is_dimmed else 1.0)
        is_hollow = look in ("accent", "muted") or (inks.is_contrast and look == NO_SHADE)
        colour = inks.tone(look) if isinstance(look, str) else inks.border if is_hollow else inks.squares[look]
        # An outline of two pixels has no hole, and in blue it would look like a busy VM.
        colour = inks.migration if look == "accent" else colour
        painter.setPen(QPen(colour, 0) if is_hollow else Qt.PenStyle.NoPen)
        painter.setBrush(Qt.BrushStyle.NoBrush if is_hollow else colour)
        painter.drawRects([rect.adjusted(0, 0, -1, -1) for rect in rects] if is_hollow else rects)
    painter.setOpacity(1.0)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)


def paint_surroundings(painter: QPainter, layout: CardsLayout, inks: CardStyle) -> None:
    """Paint the headings of sites and racks, and the volumes."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for group, rect in layout.headings:
        write(painter, rect, group.title, inks.small_bold, inks.muted, LEFT)
    if layout.volumes_heading is not None:
        write(painter, layout.volumes_heading, tr("Volumes"), inks.small_bold, inks.muted, LEFT)
    for volume, rect in layout.volumes:
        (_volume if layout.volumes_heading is None else _gauge)(painter, volume, rect, inks)


def _volume_edge(volume: VolumeCard) -> str:
    if volume.offer is not None and volume.offer.tone != "bad":
        return volume.offer.tone
    return volume.tone


def _volume(painter: QPainter, volume: VolumeCard, rect: QRectF, inks: CardStyle) -> None:
    edge = _volume_edge(volume)
    box(painter, rect, 6, inks.card, inks.tone(edge) if edge else inks.border, 2 if edge else 1)
    row = QRectF(rect.left() + PADDING + 2, rect.top() + 7, rect.width() - 2 * PADDING - 4, inks.line)
    painter.drawPixmap(QPointF(row.left(), row.center().y() - 8), pixmap("database", volume.tone or "good", 16))
    names = row.adjusted(22, 0, 0, 0)
    font = inks.small_bold if volume.tone else inks.small
    note_width = text_width(font, volume.note) + 6
    below = volume.use
    below_font = inks.small
    below_tone = volume.use_tone
    if note_width + text_width(inks.bold, volume.name) > names.width():
        # The name takes priority over the coordinator. A problem replaces the values below.
        note_width = 0
        if volume.tone:
            below = volume.note
            below_font = font
            below_tone = volume.tone
    write(painter, names.adjusted(0, 0, -note_width, 0), volume.name, inks.bold, inks.text, LEFT)
    if note_width:
        note = names.adjusted(names.width() - note_width + 6, 0, 0, 0)
        write(painter, note, volume.note, font, inks.tone(volume.tone), RIGHT)
    row.translate(0, inks.line + 3)
    write(painter, row, below, below_font, inks.tone(below_tone), RIGHT)
    bar = QRectF(row.left(), round(row.center().y()) - 3, row.width() - text_width(below_font, below) - 10, 6)
    if bar.width() > bar.height():
        _bar(painter, bar, volume.used_share, volume.use_tone or "accent", inks)


def _gauge(painter: QPainter, volume: VolumeCard, rect: QRectF, inks: CardStyle) -> None:
    """Paint a volume as a small gauge that fills from the bottom, with its name if that fits."""
    edge = _volume_edge(volume)
    if rect.width() < _NARROW_GAUGE:
        painter.fillRect(rect, inks.tone(edge) if edge else inks.grounds["muted"])
        level = rect.adjusted(0, round(rect.height() * (1 - min(1.0, volume.used_share))), 0, 0)
        painter.fillRect(level, inks.tone(edge or volume.use_tone) if edge or volume.use_tone else inks.squares[2])
        return
    box(painter, rect, 3, inks.card, inks.tone(edge) if edge else inks.border, 2 if edge else 1)
    inner = rect.adjusted(2, 2, -2, -2)
    level = inner.adjusted(0, round(inner.height() * (1 - min(1.0, volume.used_share))), 0, 0)
    has_name = text_width(inks.tiny, volume.name) <= inner.width()
    colour = inks.tone(volume.use_tone) if volume.use_tone else inks.shades[2]
    box(painter, level, 1, faded(colour, 0.45) if has_name else colour)
    if has_name or volume.tone:
        write(painter, inner, volume.name if has_name else "!", inks.tiny if has_name else inks.bold, inks.text, CENTER)


def paint_offer(
    painter: QPainter, offer: DropOffer, width: float, foot: QPointF, bounds: QRectF, inks: CardStyle
) -> None:
    """Paint a node's or volume's drop hint in a box whose bottom edge is centered on `foot`."""
    room = QRectF(0, 0, width - 36, 1000).toRect()
    head = QFontMetrics(inks.small_bold).boundingRect(room, _WRAPPED, offer.headline).height()
    rest = QFontMetrics(inks.small).boundingRect(room, _WRAPPED, offer.detail).height() + 1 if offer.detail else 0
    rect = QRectF(round(foot.x() - width / 2), foot.y() - head - rest - 12, width, head + rest + 12)
    rect.moveLeft(max(bounds.left(), min(rect.left(), bounds.right() - width)))
    rect.moveTop(max(bounds.top(), rect.top()))
    box(painter, rect, 5, inks.band(offer.tone), inks.tone(offer.tone))
    painter.drawPixmap(rect.topLeft() + QPointF(7, 5), pixmap(_OFFER_ICONS[offer.tone], offer.tone, 16))
    painter.setPen(inks.text)
    painter.setFont(inks.small_bold)
    painter.drawText(rect.adjusted(29, 6, -7, 0), _WRAPPED, offer.headline)
    painter.setFont(inks.small)
    painter.drawText(rect.adjusted(29, 7 + head, -7, 0), _WRAPPED, offer.detail)


class Route(msgspec.Struct, frozen=True):
    """A positioned migration line. In a picture of a single node, one of its ends is missing."""

    migration: MigrationLine
    path: QPainterPath
    length: float
    source: QRectF | None
    target: QRectF | None
    outline: VmTile | None
    label: QRectF | None = None
    """The rectangle of its label. With many migrations, a label is only shown on hover."""


def routes_of(
    layout: CardsLayout, inks: CardStyle, before: CardsLayout | None = None, known: tuple[Route, ...] = ()
) -> tuple[Route, ...]:
    """Return the routes of the migrations that touch a card. Those `known` from the layout `before` are reused if
    nothing has moved on their cards."""
    old = {} if before is None or before.size != layout.size else before.cards
    still = {
        node
        for node, placed in layout.cards.items()
        if node in old and old[node].rects is placed.rects and old[node].rect == placed.rect
    }
    if not layout.is_small and len(still) < len(layout.cards):
        # A line also gives way to the tiles of the cards that it passes.
        still = set()
    kept = {one.migration.task: one for one in known if {one.migration.source, one.migration.target} <= still}
    found = (
        replace(kept[one.task], migration=one, label=None) if one.task in kept else _route(one, layout)
        for one in layout.picture.migrations
    )
    routes = [route for route in found if route is not None]
    if len(routes) <= _MAX_LABELS:
        taken = [rect for one in routes for rect in (one.source, one.target) if rect is not None]
        if routes and not layout.is_small:
            taken += (*map(_filled, layout.cards.values()), *(rect for _, rect in layout.volumes))
            for placed in layout.cards.values():
                resting = placed.rects[len(placed.card.tiles) :]
                taken += [resting[0].united(resting[-1]).translated(placed.rect.topLeft())] if resting else []
        for number, route in enumerate(routes):
            taken.append(_label(route.migration.label, route.path, layout, inks, taken))
            routes[number] = replace(route, label=taken[-1])
    return tuple(routes)


def _route(migration: MigrationLine, layout: CardsLayout) -> Route | None:
    start = layout.cards.get(migration.source)
    end = layout.cards.get(migration.target)
    source = None if start is None else start.rect_of(migration.vm)
    target = None if end is None else end.rect_of(migration.vm)
    if start is not None and end is not None and source is not None and target is not None:
        lane = (0, -3, 3)[migration.task % 3] if len(layout.picture.migrations) > 1 else 0
        path = _arc(source, target) if layout.is_small else _around(source, target, start, end, layout, lane)
    elif (placed := start or end) is not None and (only := source or target) is not None:
        inner = _end(only, placed.rect, 1)
        outer = QPointF(layout.size.width(), inner.y())
        path = QPainterPath(outer if source is None else inner)
        path.lineTo(inner if source is None else outer)
    else:
        return None
    outline = None if end is None else next((one for one in reversed(end.card.tiles) if one.vm == migration.vm), None)
    return Route(migration, path, path.length(), source, target, outline)


def _edge(tile: QRectF, side: int) -> QPointF:
    """Return the point just inside a tile's right (1) or left (-1) edge."""
    return QPointF(
        tile.center().x() + side * max(0.0, tile.width() / 2 - (7 if tile.width() > 70 else 1)), tile.center().y()
    )


def _end(tile: QRectF, card: QRectF, side: int) -> QPointF:
    """Return where a line meets a tile. If it has to pass other tiles, it runs below them and avoids their names."""
    beside = card.right() - tile.right() if side > 0 else tile.left() - card.left()
    if beside <= PADDING + 1:
        return _edge(tile, side)
    return QPointF(tile.center().x() + side * max(0.0, tile.width() / 2 - 8), round(tile.bottom()))


def _arc(source: QRectF, target: QRectF) -> QPainterPath:
    start = source.center()
    end = target.center()
    along = end - start
    path = QPainterPath(start)
    path.quadTo((start + end) / 2 + QPointF(along.y(), -along.x()) * 0.12, end)
    return path


def _filled(placed: PlacedCard) -> QRectF:
    """Return the part of a card that its head and the tiles in its memory take."""
    bottom = max((rect.bottom() for rect in placed.rects[: len(placed.card.tiles)]), default=placed.well.top())
    return QRectF(placed.rect.left(), placed.rect.top(), placed.rect.width(), bottom)


def _around(
    source: QRectF, target: QRectF, start: PlacedCard, end: PlacedCard, layout: CardsLayout, lane: int
) -> QPainterPath:
    """Return a line that runs in the gaps between cards, and crosses other cards below their tiles."""
    is_above = start.rect.left() == end.rect.left()
    side = 1 if end.rect.left() > start.rect.left() or (is_above and not start.rect.left()) else -1
    first = _end(source, start.rect, side)
    last = _end(target, end.rect, side if is_above else -side)
    near = start.rect.center().x() + side * (start.rect.width() + GAP) / 2 + lane
    far = end.rect.center().x() - side * (end.rect.width() + GAP) / 2 + lane
    passed = [
        one
        for one in layout.cards.values()
        if one.rect.top() == end.rect.top() and min(near, far) < one.rect.center().x() < max(near, far)
    ]
    if is_above or not passed:
        return _rounded(first, QPointF(near, first.y()), QPointF(near, last.y()), last)
    across = max(last.y(), *(round(_filled(one).bottom()) + 8 + lane for one in passed))
    if across > min(one.rect.top() + one.well.bottom() for one in passed) - layout.line - 8:
        # The free memory has only room for its own text.
        across = end.rect.bottom() - 2 + lane
    corners = (QPointF(near, first.y()), QPointF(near, across), QPointF(far, across), QPointF(far, last.y()))
    return _rounded(first, *(corners[:2] if across == last.y() else corners), last)


def _rounded(*points: QPointF) -> QPainterPath:
    """Return a line through points, with round corners."""
    path = QPainterPath(points[0])
    for before, corner, after in zip(points, points[1:], points[2:], strict=False):
        ends = (
            corner + (one - corner) * min(0.5, _CORNER / max(1.0, QLineF(one, corner).length()))
            for one in (before, after)
        )
        path.lineTo(next(ends))
        path.quadTo(corner, next(ends))
    path.lineTo(points[-1])
    return path


def _label(text: str, path: QPainterPath, layout: CardsLayout, inks: CardStyle, taken: list[QRectF]) -> QRectF:
    """Return the place of a label: as near to the lower end of its line as it can be without covering what is taken."""
    bounds = path.boundingRect()
    width = text_width(inks.small_bold, text) + 20
    height = inks.line + 6
    wanted = QPointF(bounds.center().x() - width / 2, bounds.bottom() + 7)
    right = layout.size.width() - width
    bottom = max(layout.size.height(), layout.min_height) - height
    near = [one for one in taken if one.left() < bounds.right() + width and one.right() > bounds.left() - width]
    lefts = {wanted.x(), *(one.center().x() - width / 2 for one in near)}
    tops = {wanted.y(), *(y for one in near for y in (one.bottom() + 3, one.top() - height - 3) if y > 0)}
    xs = np.round(np.maximum(0.0, np.minimum(sorted(lefts), right)))
    ys = np.round(np.minimum(sorted(tops), bottom))
    across = _overlaps(xs, width, [(one.left(), one.right()) for one in near])
    down = _overlaps(ys, height, [(one.top(), one.bottom()) for one in near])
    covered = np.einsum("xn,yn->xy", across, down)
    distances = np.hypot.outer(xs - wanted.x(), ys - wanted.y())
    column, row = divmod(int(np.argmin(covered + distances)), len(ys))
    return QRectF(xs[column], ys[row], width, height)


def _overlaps(starts: NDArray[np.float64], length: float, spans: list[tuple[float, float]]) -> NDArray[np.float64]:
    """Return how much of each span (a column) is covered by a line of this length from each start (a row)."""
    firsts, lasts = np.array(spans).reshape(-1, 2).T
    overlaps: NDArray[np.float64] = np.minimum.outer(starts + length, lasts) - np.maximum.outer(starts, firsts)
    return overlaps.clip(min=0.0)


def route_at(routes: tuple[Route, ...], point: QPointF) -> Route | None:
    """Return the migration whose label, outline or line is at a point. Tiles take precedence over thin lines."""
    stroker = QPainterPathStroker()
    stroker.setWidth(8)
    for route in routes:
        if (route.label and route.label.contains(point)) or (route.target and route.target.contains(point)):
            return route
    for route in routes if len(routes) <= MAX_BOLD else ():
        if not (route.source and route.source.contains(point)) and stroker.createStroke(route.path).contains(point):
            return route
    return None


def paint_routes(
    painter: QPainter,
    layout: CardsLayout,
    routes: tuple[Route, ...],
    inks: CardStyle,
    seconds: float,
    pointed: int | None,
) -> None:
    """Paint migrations, except for what `paint_thin_lines` does.

    `seconds` moves the dots. The task `pointed` always shows its label.
    """
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for route in routes:
        _ends(painter, route, inks, is_small=layout.is_small)
    if len(routes) > MAX_BOLD:
        _thin_dots(painter, routes, inks, seconds)
    for route in routes:
        if len(routes) <= MAX_BOLD or route.migration.task == pointed:
            _bold_line(painter, route, inks, seconds)
    for route in routes:
        text = route.migration.label
        label = route.label or (_label(text, route.path, layout, inks, []) if route.migration.task == pointed else None)
        if label is not None:
            box(painter, label, label.height() / 2, inks.migration if route.migration.is_blackout else inks.accent)
            write(painter, label, text, inks.small_bold, inks.on_accent, CENTER)


def _ends(painter: QPainter, route: Route, inks: CardStyle, *, is_small: bool) -> None:
    if is_small:
        return
    if route.target is not None and route.outline is not None:
        paint_tile(painter, route.outline, route.target, 0, inks, route.migration.copied_share)
    for rect in (route.source, route.target) if route.migration.is_blackout else ():
        if rect is not None:
            box(painter, tile_face(rect), 3, faded(inks.migration, 0.35), inks.migration, 2)


def _bold_line(painter: QPainter, route: Route, inks: CardStyle, seconds: float) -> None:
    colour = inks.migration if route.migration.is_blackout else inks.accent
    painter.strokePath(route.path, QPen(faded(inks.card, 0.9), 5))
    painter.strokePath(route.path, QPen(colour, 2))
    painter.setPen(QPen(inks.card, 1))
    painter.setBrush(colour)
    along = seconds * _DOT_PIXELS_PER_SECOND % _DOT_DISTANCE
    while along < route.length:
        painter.drawEllipse(route.path.pointAtPercent(route.path.percentAtLength(along)), 3.6, 3.6)
        along += _DOT_DISTANCE
    painter.drawEllipse(route.path.pointAtPercent(1.0), 4.0, 4.0)
    painter.setPen(QPen(colour, 1.6))
    painter.setBrush(inks.card)
    painter.drawEllipse(route.path.pointAtPercent(0.0), 3.4, 3.4)


def paint_thin_lines(painter: QPainter, routes: tuple[Route, ...], inks: CardStyle) -> None:
    """Paint the lines of more than `MAX_BOLD` migrations. They don't move, so a view can keep a picture of them."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    pen = QPen(faded(inks.migration, 0.6 if inks.is_contrast else 0.28), 0)
    for route in routes if len(routes) > MAX_BOLD else ():
        painter.strokePath(route.path, pen)


def _thin_dots(painter: QPainter, routes: tuple[Route, ...], inks: CardStyle, seconds: float) -> None:
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(inks.migration)
    for route in routes:
        # The task's number spreads the dots, so that they don't all start together.
        share = seconds * _DOT_PIXELS_PER_SECOND / max(route.length, _DOT_DISTANCE) + route.migration.task * 0.37
        painter.drawEllipse(route.path.pointAtPercent(share % 1.0), 2.2, 2.2)
