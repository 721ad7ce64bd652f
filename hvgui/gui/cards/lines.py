"""Routes and paints migrations: a line with moving dots from a VM's tile to its outline, which fills as memory is
copied."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import product

from PySide6.QtCore import QLineF, QPointF, QRectF, Qt
from PySide6.QtGui import QPainter, QPainterPath, QPainterPathStroker, QPen

from hvgui.gui.cards.inks import CENTER, Inks, box, faded, text_width, write
from hvgui.gui.cards.layout import GAP, PADDING, CardsLayout, PlacedCard
from hvgui.gui.cards.painting import paint_tile, tile_face
from hvgui.gui.cards.picture import MigrationLine, VmTile

MOST_BOLD = 12
"""More lines than this are thin, so that they don't hide the cards."""
_MOST_LABELS = 3
_DOT_DISTANCE, _DOT_PIXELS_PER_SECOND = 56.0, 70.0
_CORNER = 14.0


@dataclass(frozen=True)
class Route:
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
    layout: CardsLayout, inks: Inks, before: CardsLayout | None = None, known: tuple[Route, ...] = ()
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
    if len(routes) <= _MOST_LABELS:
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
    start, end = layout.cards.get(migration.source), layout.cards.get(migration.target)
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
    start, end = source.center(), target.center()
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
    first, last = _end(source, start.rect, side), _end(target, end.rect, side if is_above else -side)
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


def _label(text: str, path: QPainterPath, layout: CardsLayout, inks: Inks, taken: list[QRectF]) -> QRectF:
    """Return the place of a label: as near to the lower end of its line as it can be without covering what is taken."""
    bounds, width, height = path.boundingRect(), text_width(inks.small_bold, text) + 20, inks.line + 6
    wanted = QPointF(bounds.center().x() - width / 2, bounds.bottom() + 7)
    right, bottom = layout.size.width() - width, max(layout.size.height(), layout.least_height) - height
    near = [one for one in taken if one.left() < bounds.right() + width and one.right() > bounds.left() - width]
    lefts = {wanted.x(), *(one.center().x() - width / 2 for one in near)}
    tops = {wanted.y(), *(y for one in near for y in (one.bottom() + 3, one.top() - height - 3) if y > 0)}

    def cost(rect: QRectF) -> float:
        covered = sum(part.width() * part.height() for part in map(rect.intersected, near))
        return covered + QLineF(rect.topLeft(), wanted).length()

    places = product(sorted(lefts), sorted(tops))
    return min(
        (QRectF(round(max(0.0, min(x, right))), round(min(y, bottom)), width, height) for x, y in places), key=cost
    )


def route_at(routes: tuple[Route, ...], point: QPointF) -> Route | None:
    """Return the migration whose label, outline or line is at a point. Tiles take precedence over thin lines."""
    stroker = QPainterPathStroker()
    stroker.setWidth(8)
    for route in routes:
        if (route.label and route.label.contains(point)) or (route.target and route.target.contains(point)):
            return route
    for route in routes if len(routes) <= MOST_BOLD else ():
        if not (route.source and route.source.contains(point)) and stroker.createStroke(route.path).contains(point):
            return route
    return None


def paint_routes(
    painter: QPainter, layout: CardsLayout, routes: tuple[Route, ...], inks: Inks, seconds: float, pointed: int | None
) -> None:
    """Paint migrations, except for what `paint_thin_lines` does.

    `seconds` moves the dots. The task `pointed` always shows its label.
    """
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for route in routes:
        _ends(painter, route, inks, is_small=layout.is_small)
    if len(routes) > MOST_BOLD:
        _thin_dots(painter, routes, inks, seconds)
    for route in routes:
        if len(routes) <= MOST_BOLD or route.migration.task == pointed:
            _bold_line(painter, route, inks, seconds)
    for route in routes:
        text = route.migration.label
        label = route.label or (_label(text, route.path, layout, inks, []) if route.migration.task == pointed else None)
        if label is not None:
            box(painter, label, label.height() / 2, inks.migration if route.migration.is_blackout else inks.accent)
            write(painter, label, text, inks.small_bold, inks.on_accent, CENTER)


def _ends(painter: QPainter, route: Route, inks: Inks, *, is_small: bool) -> None:
    if is_small:
        return
    if route.target is not None and route.outline is not None:
        paint_tile(painter, route.outline, route.target, 0, inks, route.migration.copied_share)
    for rect in (route.source, route.target) if route.migration.is_blackout else ():
        if rect is not None:
            box(painter, tile_face(rect), 3, faded(inks.migration, 0.35), inks.migration, 2)


def _bold_line(painter: QPainter, route: Route, inks: Inks, seconds: float) -> None:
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


def paint_thin_lines(painter: QPainter, routes: tuple[Route, ...], inks: Inks) -> None:
    """Paint the lines of more than `MOST_BOLD` migrations. They don't move, so a view can keep a picture of them."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    pen = QPen(faded(inks.migration, 0.6 if inks.is_contrast else 0.28), 0)
    for route in routes if len(routes) > MOST_BOLD else ():
        painter.strokePath(route.path, pen)


def _thin_dots(painter: QPainter, routes: tuple[Route, ...], inks: Inks, seconds: float) -> None:
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(inks.migration)
    for route in routes:
        # The task's number spreads the dots, so that they don't all start together.
        share = seconds * _DOT_PIXELS_PER_SECOND / max(route.length, _DOT_DISTANCE) + route.migration.task * 0.37
        painter.drawEllipse(route.path.pointAtPercent(share % 1.0), 2.2, 2.2)
