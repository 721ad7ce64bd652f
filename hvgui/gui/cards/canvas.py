"""Shows a picture of cards and animates its changes. It takes no input: see `view`."""

import time
from functools import partial

import msgspec
from PySide6.QtCore import QEvent, QPointF, QRectF, QSizeF, Qt, QTimer
from PySide6.QtGui import QColor, QHideEvent, QPainter, QPixmap, QRegion, QResizeEvent, QShowEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.cards.card_style import box, faded, text_width
from hvgui.gui.cards.layout import CardsLayout, PlacedCard, lay_out
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.cards.painting import paint_card, paint_surroundings, paint_tile, repaint_card, tile_face
from hvgui.gui.cards.picture import ClusterPicture, VmTile
from hvgui.gui.cards.routes import MAX_BOLD, Route, area_of_dots, paint_routes, paint_thin_lines, routes_of
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.style.reduced_motion import wants_less_motion
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.translate import tr

MOVE_SECONDS, FLASH_SECONDS = 0.2, 0.5
_FRAME_MS, _DOTS_MS = 16, 50
_MAX_REDRAWN = 5
"""Maximum number of small cards redrawn per frame. Others show their previous picture for a few more frames."""
_MAX_FIRST_DRAWN = 8
"""Maximum number of small cards without a picture of their size that are drawn per frame.

Others are blank or stretched for a few more frames.
"""
_MAX_MOVING = 200
"""If more tiles move at once, they jump."""


class _Move(msgspec.Struct, frozen=True):
    tile: VmTile
    shade: int
    start: QRectF
    end: QRectF


class CardsCanvas(PaintedChart):
    """Caches a drawing of each card, so that a frame only paints what moves. The timer stops when nothing moves."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("cards", tr("Nodes and their virtual machines"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setAttribute(Qt.WidgetAttribute.WA_OpaquePaintEvent)
        self.placed = CardsLayout()
        """The picture with the places of its parts."""
        self._seen = self.placed
        """The layout that the user saw last."""
        self.routes: tuple[Route, ...] = ()
        self.pointed_task: int | None = None
        """The migration whose label is always shown."""
        self._drawn: dict[int, tuple[PlacedCard, QPixmap]] = {}
        self._ground: tuple[object, QPixmap] | None = None
        self._thin_lines: QPixmap | None = None
        self._moves: dict[int, dict[int, _Move]] = {}
        """By node and VM."""
        self._moves_began = 0.0
        self._flashes: dict[tuple[int, int], float] = {}
        """When each VM arrived on a node."""
        self._dots_seconds = 0.0
        self._dots_area: QRegion | None = None
        """Where the dots were last painted, if that is known."""
        self._last_frame = 0.0
        self._is_behind = False
        self._timer = QTimer(self)
        self._timer.setObjectName("cards animation")
        self._timer.timeout.connect(self._next_frame)

    def show_picture(self, picture: ClusterPicture, places: CardsLayout | None = None) -> None:
        """Show another picture. Tiles glide to their new places, or back to those that they have in `places`."""
        before = self.placed
        if picture == before.picture and places is None:
            return
        self._seen = places or self._seen
        self._lay_out(picture, places)
        if is_seen(self) and not wants_less_motion():
            self._begin_moves(before)
            self._begin_flashes(before)
        self._update_timer()

    def redraw(self) -> None:
        """Draw everything again in the current scheme and font."""
        self._drawn = {}
        self._ground = None
        self._thin_lines = None
        self._lay_out(self.placed.picture)

    def places_to_keep(self) -> CardsLayout:
        """Return the layout whose places tiles keep. For subclasses."""
        # While panes open and close, the widget passes through sizes that are never painted.
        return self.placed if self.placed.size == self._seen.size else self._seen

    def ground(self) -> QColor:
        """Return the background color behind the cards. For subclasses."""
        return self.inks.page

    def laid_out(self) -> None:
        """Called when positions may have changed. For subclasses."""

    def paint_marks(self, painter: QPainter) -> None:
        """Paint over the cards and below the migrations. For subclasses."""

    def paint_notes(self, painter: QPainter) -> None:
        """Paint over everything else. For subclasses."""

    def _lay_out(self, picture: ClusterPicture, places: CardsLayout | None = None) -> None:
        old_routes = self.routes
        before = places or self.places_to_keep()
        name_width = partial(text_width, self.inks.small)
        self.placed = lay_out(picture, QSizeF(self.size()), self.inks.line, before, name_width)
        self.routes = routes_of(self.placed, self.inks, before, old_routes)
        self._dots_area = None
        have_routes_moved = [route.path for route in old_routes] != [route.path for route in self.routes]
        if have_routes_moved or before.size != self.placed.size:
            self._thin_lines = None
        self._drawn = {node: drawing for node, drawing in self._drawn.items() if node in self.placed.cards}
        self.setMinimumHeight(self.placed.min_height)
        self.laid_out()
        self.update()

    # Animation

    def _begin_moves(self, before: CardsLayout) -> None:
        if self.placed.is_small or before.is_small:
            self._moves = {}
            return
        changed = [
            placed
            for node, placed in self.placed.cards.items()
            if node in before.cards and placed.rects is not before.cards[node].rects
        ]
        if not changed:
            return
        old_rects = self._present_rects(before)
        moves: dict[int, dict[int, _Move]] = {}
        for node, placed in self.placed.cards.items():
            for tile, rect, shade in placed.shaded_tiles():
                end = rect.translated(placed.rect.topLeft())
                start = old_rects.get((tile.vm, node))
                if not start and not tile.is_outline:
                    start = old_rects.get((tile.vm, None))
                if start is not None and _distance(start, end) > 2:
                    moves.setdefault(node, {})[tile.vm] = _Move(tile, shade, start, end)
        self._moves = moves if sum(map(len, moves.values())) <= _MAX_MOVING else {}
        self._moves_began = time.monotonic()

    def _present_rects(self, layout: CardsLayout) -> dict[tuple[int, int | None], QRectF]:
        """Return where each tile is on the screen, by VM and node. The node None stands for the VM's own."""
        share = self._moved_share()
        rects: dict[tuple[int, int | None], QRectF] = {}
        for node, placed in layout.cards.items():
            for tile, rect in placed.tiles():
                move = self._moves.get(node, {}).get(tile.vm)
                if move is None:
                    rects[tile.vm, node] = rect.translated(placed.rect.topLeft())
                else:
                    rects[tile.vm, node] = _rect_during(move, share)
                if not tile.is_outline:
                    rects[tile.vm, None] = rects[tile.vm, node]
        return rects

    def _begin_flashes(self, before: CardsLayout) -> None:
        """Flash VMs that have arrived. Most blackouts are too short to be in any picture."""
        running_tasks = {line.task for line in self.placed.picture.migrations}
        for line in before.picture.migrations:
            placed = self.placed.cards.get(line.target)
            if placed is None or line.task in running_tasks:
                continue
            if any(tile.vm == line.vm and not tile.is_outline for tile in placed.card.tiles):
                self._flashes[line.target, line.vm] = time.monotonic()

    def _moved_share(self) -> float:
        share = min(1.0, (time.monotonic() - self._moves_began) / MOVE_SECONDS)
        return 1.0 - (1.0 - share) ** 3

    @property
    def _dots_move(self) -> bool:
        return bool(self.routes) and self.placed.picture.is_moving and not wants_less_motion()

    def _update_timer(self) -> None:
        is_hurried = bool(self._moves) or self._is_behind
        if not is_seen(self) or not (is_hurried or self._flashes or self._dots_move):
            self._timer.stop()
            return
        interval = _FRAME_MS if is_hurried else _DOTS_MS
        if not self._timer.isActive():
            self._last_frame = time.monotonic()
        if not self._timer.isActive() or self._timer.interval() != interval:
            self._timer.start(interval)

    def _next_frame(self) -> None:
        now = time.monotonic()
        only_dots_move = not (self._moves or self._flashes or self._is_behind) and len(self.routes) <= MAX_BOLD
        if only_dots_move and self._dots_area is None:
            self._dots_area = area_of_dots(self.routes, self._dots_seconds)
        if self._dots_move:
            self._dots_seconds += now - self._last_frame
        self._last_frame, self._is_behind = now, False
        if now - self._moves_began >= MOVE_SECONDS:
            self._moves = {}
        self._flashes = {key: began for key, began in self._flashes.items() if now - began < FLASH_SECONDS}
        left_area = self._dots_area
        if only_dots_move and left_area is not None:
            self._dots_area = area_of_dots(self.routes, self._dots_seconds)
            self.update(left_area + self._dots_area)
        else:
            self._dots_area = None
            self.update()
        self._update_timer()

    # Qt functions

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        self._seen = self.placed
        painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        painter.drawPixmap(0, 0, self._ground_picture())
        self._paint_cards(painter, QRectF(sight.boundingRect()))
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        share = self._moved_share()
        for moves in self._moves.values():
            for move in moves.values():
                paint_tile(painter, move.tile, _rect_during(move, share), move.shade, self.inks)
        self._paint_flashes(painter)
        if not self._moves:
            self.paint_marks(painter)
        if len(self.routes) > MAX_BOLD:
            painter.drawPixmap(0, 0, self._thin_lines_picture())
        paint_routes(painter, self.placed, self.routes, self.inks, self._dots_seconds, self.pointed_task, sight)
        self.paint_notes(painter)

    def _paint_cards(self, painter: QPainter, area: QRectF) -> None:
        is_small = self.placed.is_small
        # A frame that redraws the lines has no time left for cards.
        redraws_lines = len(self.routes) > MAX_BOLD and self._thin_lines is None
        redrawn = _MAX_REDRAWN if redraws_lines else 0
        # The card that was drawn longest ago comes first, so that each gets its turn.
        for node in [*self._drawn, *(self.placed.cards.keys() - self._drawn.keys())]:
            placed = self.placed.cards[node]
            if not placed.rect.intersects(area):
                continue
            if node in self._moves:
                painter.save()
                painter.translate(placed.rect.topLeft())
                paint_card(painter, placed, self.inks, is_small=False, without=self._moves[node])
                painter.restore()
                continue
            old, picture = self._drawn.get(node, (None, None))
            fits = old is not None and old.rect.size() == placed.rect.size()
            is_current = old is not None and fits and placed.looks_like(old)
            if not fits and is_small and Pacing.is_on and redrawn >= _MAX_FIRST_DRAWN:
                painter.fillRect(placed.rect, self.inks.card)
                if picture is not None:
                    painter.drawPixmap(placed.rect.toRect(), picture)
                self._is_behind = True
                continue
            has_time = redrawn < _MAX_REDRAWN or not is_small
            if picture is None or not fits or (has_time and not is_current):
                picture = self._draw_card(placed, self._drawn[node] if fits else None)
                self._drawn.pop(node, None)
                self._drawn[node] = placed, picture
                redrawn += 1
            elif not is_current:
                self._is_behind = True
            painter.drawPixmap(placed.rect.topLeft(), picture)
        if self._is_behind:
            self._update_timer()

    def _draw_card(self, placed: PlacedCard, drawn: tuple[PlacedCard, QPixmap] | None) -> QPixmap:
        """Return a card's drawing. `drawn`: an earlier one of the same size."""
        is_small = self.placed.is_small
        if drawn is not None and not is_small and placed.differs_only_in_loads(drawn[0]):
            before, picture = drawn
            with QPainter(picture) as painter:
                repaint_card(painter, placed, before, self.inks)
        else:
            picture = self._blank(placed.rect.size())
            with QPainter(picture) as painter:
                paint_card(painter, placed, self.inks, is_small=is_small)
        return picture

    def _paint_flashes(self, painter: QPainter) -> None:
        now = time.monotonic()
        for (node, vm), began in self._flashes.items():
            rect = self.placed.cards[node].rect_of(vm) if node in self.placed.cards else None
            if rect is not None:
                left = max(0.0, 1.0 - (now - began) / FLASH_SECONDS)
                grown = 5 * (1.0 - left)
                color = self.inks.migration
                ring = tile_face(rect).adjusted(-grown, -grown, grown, grown)
                box(painter, ring, 3 + grown, faded(color, 0.55 * left), faded(color, left), 2)

    def _ground_picture(self) -> QPixmap:
        placed = self.placed
        headings = tuple((group.title, rect) for group, rect in placed.headings)
        key = (self.size(), headings, placed.volumes)
        if self._ground is None or self._ground[0] != key:
            picture = self._blank(QSizeF(self.size()))
            painter = QPainter(picture)
            paint_surroundings(painter, placed, self.inks)
            painter.end()
            self._ground = key, picture
        return self._ground[1]

    def _thin_lines_picture(self) -> QPixmap:
        if self._thin_lines is None:
            self._thin_lines = self._blank(QSizeF(self.size()), QColor(0, 0, 0, 0))
            painter = QPainter(self._thin_lines)
            paint_thin_lines(painter, self.routes, self.inks)
            painter.end()
        return self._thin_lines

    def _blank(self, size: QSizeF, ground: QColor | None = None) -> QPixmap:
        ratio = self.devicePixelRatioF()
        picture = QPixmap((size * ratio).toSize())
        picture.setDevicePixelRatio(ratio)
        picture.fill(self.ground() if ground is None else ground)
        return picture

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Lay out the picture again."""
        super().resizeEvent(event)
        self._moves = {}
        self._lay_out(self.placed.picture)

    def event(self, event: QEvent) -> bool:
        """Redraw everything when the color scheme, font or screen scale changes."""
        if event.type() in _NEW_LOOK and hasattr(self, "_timer"):
            self.redraw()
        return super().event(event)

    def showEvent(self, event: QShowEvent) -> None:
        """Resume the animation of the dots."""
        super().showEvent(event)
        self._update_timer()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop animating."""
        super().hideEvent(event)
        self._moves, self._flashes = {}, {}
        self._timer.stop()


_NEW_LOOK = frozenset(
    {QEvent.Type.PaletteChange, QEvent.Type.StyleChange, QEvent.Type.FontChange, QEvent.Type.DevicePixelRatioChange}
)


def _distance(first: QRectF, second: QRectF) -> float:
    top_left = first.topLeft() - second.topLeft()
    bottom_right = first.bottomRight() - second.bottomRight()
    return max(top_left.manhattanLength(), bottom_right.manhattanLength())


def _rect_during(move: _Move, share: float) -> QRectF:
    start, end = move.start, move.end
    corner: QPointF = start.topLeft() + (end.topLeft() - start.topLeft()) * share
    return QRectF(corner, start.size() + (end.size() - start.size()) * share)
