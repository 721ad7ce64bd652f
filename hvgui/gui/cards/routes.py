"""Finds a way between the cards for the line of each migration, and paints it."""

from collections.abc import Iterator
from itertools import pairwise
from typing import Any

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray
from PySide6.QtCore import QLineF, QPointF, QRect, QRectF, Qt
from PySide6.QtGui import QPainter, QPainterPath, QPainterPathStroker, QPen, QRegion

from hvgui.gui.cards.card_style import CENTER, CardStyle, box, faded, text_width, write
from hvgui.gui.cards.layout import GAP, PADDING, CardsLayout, PlacedCard
from hvgui.gui.cards.painting import has_room_for, paint_tile, tile_face
from hvgui.gui.cards.picture import MigrationLine, VmTile

MAX_BOLD = 12
"""More lines than this are thin, so that they don't hide the cards."""
_MAX_LABELS = 3
_DOT_DISTANCE = 56.0
_DOT_PIXELS_PER_SECOND = 70.0
_DOT_REACH = 6
"""How many pixels a dot with its smoothed edge reaches from its center."""
_CORNER = 14.0


class Route(msgspec.Struct, frozen=True):
    """A positioned migration line. In a picture of a single node, one of its ends is missing."""

    migration: MigrationLine
    path: QPainterPath
    length: float
    source: QRectF | None
    target: QRectF | None
    outline: VmTile | None
    label: QRectF | None = None
    """The rectangle of the line's label. With many migrations, a label is only shown on hover."""


def routes_of(
    layout: CardsLayout, inks: CardStyle, before: CardsLayout | None = None, known: tuple[Route, ...] = ()
) -> tuple[Route, ...]:
    """Return the routes of the migrations that touch a card.

    Those `known` from the layout `before` are reused if nothing has moved on their cards.
    """
    old = {} if before is None or before.size != layout.size else before.cards
    still = {node for node, placed in layout.cards.items() if node in old and _has_same_places(old[node], placed)}
    if not layout.is_small and len(still) < len(layout.cards):
        # A line also gives way to the tiles of the cards that it passes.
        still = set()
    reusable = {route.migration.task: route for route in known}
    routes = []
    for migration in layout.picture.migrations:
        route = reusable.get(migration.task)
        if route is not None and {route.migration.source, route.migration.target} <= still:
            routes.append(replace(route, migration=migration, label=None))
        elif (route := _route(migration, layout)) is not None:
            routes.append(route)
    # The large cards of a job have no free area, so a label would hide names.
    has_room = layout.is_small or not layout.picture.is_of_job
    if has_room and 0 < len(routes) <= _MAX_LABELS:
        return _with_labels(routes, layout, inks)
    return tuple(routes)


def _has_same_places(old: PlacedCard, new: PlacedCard) -> bool:
    return old.rects is new.rects and old.rect == new.rect and old.blocks == new.blocks


def _with_labels(routes: list[Route], layout: CardsLayout, inks: CardStyle) -> tuple[Route, ...]:
    """Return the routes with labels that cover neither tiles nor each other, if there is room."""
    taken = [rect for route in routes for rect in (route.source, route.target) if rect is not None]
    if not layout.is_small:
        taken += map(_filled_rect, layout.cards.values())
        taken += (rect for _, rect in layout.volumes)
        for placed in layout.cards.values():
            well = placed.well.translated(placed.rect.topLeft())
            taken.append(well.adjusted(0, well.height() - inks.line - 6, 0, 0))  # The text on its free memory.
            resting = placed.rects[len(placed.card.tiles) :]
            if resting:
                taken.append(resting[0].united(resting[-1]).translated(placed.rect.topLeft()))
    labeled = []
    for route in routes:
        migration = _named_migration(route, inks)
        label = _label_rect(migration.label, route.path, layout, inks, taken)
        taken.append(label)
        labeled.append(replace(route, migration=migration, label=label))
    return tuple(labeled)


def _named_migration(route: Route, inks: CardStyle) -> MigrationLine:
    """Return the migration with its VM's name in the label, if neither of its tiles has room for that."""
    if route.outline is None:
        return route.migration
    name = route.outline.name
    ends = (rect for rect in (route.source, route.target) if rect is not None)
    if any(has_room_for(name, tile_face(rect), inks) for rect in ends):
        return route.migration
    return replace(route.migration, label=f"{name}: {route.migration.label}")


def _route(migration: MigrationLine, layout: CardsLayout) -> Route | None:
    start = layout.cards.get(migration.source)
    end = layout.cards.get(migration.target)
    source = None if start is None else start.rect_of(migration.vm)
    target = None if end is None else end.rect_of(migration.vm)
    if start is not None and end is not None and source is not None and target is not None:
        lane = (0, -3, 3)[migration.task % 3] if len(layout.picture.migrations) > 1 else 0
        path = _arc(source, target) if layout.is_small else _path_around_cards(source, target, start, end, layout, lane)
    elif (placed := start or end) is not None and (only := source or target) is not None:
        inner = _end(only, placed.rect, 1)
        outer = QPointF(layout.size.width(), inner.y())
        path = QPainterPath(outer if source is None else inner)
        path.lineTo(inner if source is None else outer)
    else:
        return None
    target_tiles = () if end is None else end.card.tiles
    outline = next((tile for tile in reversed(target_tiles) if tile.vm == migration.vm), None)
    return Route(migration, path, path.length(), source, target, outline)


def _edge(tile: QRectF, side: int) -> QPointF:
    """Return the point just inside a tile's right (1) or left (-1) edge."""
    inset = 3 if tile.width() > 70 else 1
    return QPointF(tile.center().x() + side * max(0.0, tile.width() / 2 - inset), tile.center().y())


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


def _filled_rect(placed: PlacedCard) -> QRectF:
    """Return the part of a card that its head and the tiles in its memory take."""
    bottom = max((rect.bottom() for rect in placed.rects[: len(placed.card.tiles)]), default=placed.well.top())
    return QRectF(placed.rect.left(), placed.rect.top(), placed.rect.width(), bottom)


def _end_of_free_area(placed: PlacedCard, line: int) -> float:
    """Return where the first block of a card begins, or else its footer."""
    tops = (rect.top() for _, rect in placed.blocks)
    return placed.rect.top() + min(tops, default=placed.well.bottom() - line)


def _path_around_cards(
    source: QRectF, target: QRectF, start: PlacedCard, end: PlacedCard, layout: CardsLayout, lane: int
) -> QPainterPath:
    """Return a line that runs in the gaps between cards, and crosses other cards below their tiles."""
    is_above = start.rect.left() == end.rect.left()
    leaves_at_right = end.rect.left() > start.rect.left() or (is_above and start.rect.left() == 0)
    side = 1 if leaves_at_right else -1
    first = _end(source, start.rect, side)
    last = _end(target, end.rect, side if is_above else -side)
    near = start.rect.center().x() + side * (start.rect.width() + GAP) / 2 + lane
    far = end.rect.center().x() - side * (end.rect.width() + GAP) / 2 + lane
    passed = [
        card
        for card in layout.cards.values()
        if card.rect.top() == end.rect.top() and min(near, far) < card.rect.center().x() < max(near, far)
    ]
    if is_above or not passed:
        return _rounded_path(first, QPointF(near, first.y()), QPointF(near, last.y()), last)
    across = max(last.y(), *(round(_filled_rect(card).bottom()) + 8 + lane for card in passed))
    if across > min(_end_of_free_area(card, layout.line) for card in passed) - 8:
        # The free memory has only room for its own text.
        across = end.rect.bottom() - 2 + lane
    corners = (QPointF(near, first.y()), QPointF(near, across), QPointF(far, across), QPointF(far, last.y()))
    return _rounded_path(first, *(corners[:2] if across == last.y() else corners), last)


def _rounded_path(*points: QPointF) -> QPainterPath:
    """Return a line through points, with round corners."""
    path = QPainterPath(points[0])
    for before, corner, after in zip(points, points[1:], points[2:], strict=False):
        ends = (
            corner + (neighbor - corner) * min(0.5, _CORNER / max(1.0, QLineF(neighbor, corner).length()))
            for neighbor in (before, after)
        )
        path.lineTo(next(ends))
        path.quadTo(corner, next(ends))
    path.lineTo(points[-1])
    return path


def _label_rect(text: str, path: QPainterPath, layout: CardsLayout, inks: CardStyle, taken: list[QRectF]) -> QRectF:
    """Return the place of a label: as near to the lower end of its line as it can be without covering what is taken."""
    bounds = path.boundingRect()
    width = text_width(inks.small_bold, text) + 20
    height = inks.line + 6
    wanted = QPointF(bounds.center().x() - width / 2, bounds.bottom() + 7)
    right = layout.size.width() - width
    bottom = max(layout.size.height(), layout.min_height) - height
    near = [rect for rect in taken if rect.left() < bounds.right() + width and rect.right() > bounds.left() - width]
    lefts = {wanted.x(), *(rect.center().x() - width / 2 for rect in near)}
    tops = {wanted.y(), *(y for rect in near for y in (rect.bottom() + 3, rect.top() - height - 3) if y > 0)}
    before_edge = np.minimum(sorted(lefts), right)
    within_edges = np.maximum(0.0, before_edge)
    xs = np.round(within_edges)
    ys = np.round(np.minimum(sorted(tops), bottom))
    across = _overlaps(xs, width, [(rect.left(), rect.right()) for rect in near])
    down = _overlaps(ys, height, [(rect.top(), rect.bottom()) for rect in near])
    covered = np.einsum("xn,yn->xy", across, down)
    distances = np.hypot.outer(xs - wanted.x(), ys - wanted.y())
    column, row = divmod(int(np.argmin(covered + distances)), len(ys))
    return QRectF(xs[column], ys[row], width, height)


def _overlaps(starts: NDArray[Any], length: float, spans: list[tuple[float, float]]) -> NDArray[np.float64]:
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
    if len(routes) > MAX_BOLD:
        return None
    for route in routes:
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
    sight: QRegion | None = None,
) -> None:
    """Paint migrations, except for what `paint_thin_lines` does.

    `seconds` moves the dots. The task `pointed` always shows its label. `sight`: the area that is being painted.
    """
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for route in routes:
        if not layout.is_small:
            _paint_ends(painter, route, inks, sight)
    if len(routes) > MAX_BOLD:
        _paint_thin_dots(painter, routes, inks, seconds)
    for route in routes:
        if len(routes) <= MAX_BOLD or route.migration.task == pointed:
            _paint_bold_line(painter, route, inks, seconds)
    for route in routes:
        text = route.migration.label
        label = route.label
        if label is None and route.migration.task == pointed:
            label = _label_rect(text, route.path, layout, inks, [])
        if label is not None and _is_in(sight, label):
            box(painter, label, label.height() / 2, inks.migration if route.migration.is_blackout else inks.accent)
            write(painter, label, text, inks.small_bold, inks.on_accent, CENTER)


def _paint_ends(painter: QPainter, route: Route, inks: CardStyle, sight: QRegion | None) -> None:
    if route.target is not None and route.outline is not None and _is_in(sight, route.target):
        paint_tile(painter, route.outline, route.target, 0, inks, route.migration.copied_share)
    if not route.migration.is_blackout:
        return
    for rect in (route.source, route.target):
        if rect is not None:
            box(painter, tile_face(rect), 3, faded(inks.migration, 0.35), inks.migration, 2)


def _dots_of(route: Route, seconds: float) -> Iterator[QPointF]:
    """Walk along the line's corners. Qt would measure all of its curves again for each dot."""
    ahead = seconds * _DOT_PIXELS_PER_SECOND % _DOT_DISTANCE
    for polygon in route.path.toSubpathPolygons():
        for start, end in pairwise(polygon.toList()):
            piece = QLineF(start, end)
            length = piece.length()
            while ahead < length:
                yield piece.pointAt(ahead / length)
                ahead += _DOT_DISTANCE
            ahead -= length


def area_of_dots(routes: tuple[Route, ...], seconds: float) -> QRegion:
    """Return what the moving dots of bold lines cover."""
    area = QRegion()
    for route in routes:
        for dot in _dots_of(route, seconds):
            area += QRect(round(dot.x()) - _DOT_REACH, round(dot.y()) - _DOT_REACH, 2 * _DOT_REACH, 2 * _DOT_REACH)
    return area


def _is_in(sight: QRegion | None, rect: QRectF) -> bool:
    return sight is None or sight.intersects(rect.toAlignedRect().adjusted(-2, -2, 2, 2))


def _paint_bold_line(painter: QPainter, route: Route, inks: CardStyle, seconds: float) -> None:
    color = inks.migration if route.migration.is_blackout else inks.accent
    painter.strokePath(route.path, QPen(faded(inks.card, 0.9), 5))
    painter.strokePath(route.path, QPen(color, 2))
    painter.setPen(QPen(inks.card, 1))
    painter.setBrush(color)
    for dot in _dots_of(route, seconds):
        painter.drawEllipse(dot, 3.6, 3.6)
    painter.drawEllipse(route.path.pointAtPercent(1.0), 4.0, 4.0)
    painter.setPen(QPen(color, 1.6))
    painter.setBrush(inks.card)
    painter.drawEllipse(route.path.pointAtPercent(0.0), 3.4, 3.4)


def paint_thin_lines(painter: QPainter, routes: tuple[Route, ...], inks: CardStyle) -> None:
    """Paint the lines of more than `MAX_BOLD` migrations. They don't move, so a view can keep a picture of them."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    pen = QPen(faded(inks.migration, 0.6 if inks.is_contrast else 0.28), 0)
    if len(routes) > MAX_BOLD:
        for route in routes:
            painter.strokePath(route.path, pen)


def _paint_thin_dots(painter: QPainter, routes: tuple[Route, ...], inks: CardStyle, seconds: float) -> None:
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(inks.migration)
    for route in routes:
        # The task's number spreads the dots, so that they don't all start together.
        share = seconds * _DOT_PIXELS_PER_SECOND / max(route.length, _DOT_DISTANCE) + route.migration.task * 0.37
        painter.drawEllipse(route.path.pointAtPercent(share % 1.0), 2.2, 2.2)
