"""Paints cards with their tiles, and volumes. `routes` paints the migrations between them."""

from collections.abc import Collection, Sequence

from PySide6.QtCore import QLineF, QPointF, QRectF, Qt
from PySide6.QtGui import QBrush, QColor, QFontMetrics, QPainter, QPen, QRegion

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.gui.cards.card_style import (
    CENTER,
    JOB_SHADE,
    LEFT,
    NO_SHADE,
    RIGHT,
    CardStyle,
    box,
    faded,
    text_width,
    write,
)
from hvgui.gui.cards.layout import PADDING, CardsLayout, PlacedCard, host_top
from hvgui.gui.cards.picture import DropOffer, HostMemory, NodeCard, VmTile, VolumeCard
from hvgui.gui.style.icons import TONE_ICONS, pixmap
from hvgui.gui.style.translate import tr

_DIMMED = 0.22
_TOUCHED_SQUARE = 3
_MIN_STRUCK_PIXELS = 5
_GRAYS = (Ink.MUTED, Rating.UNKNOWN)
_PATTERNS: dict[Tone, Qt.BrushStyle] = {
    Rating.WARNING: Qt.BrushStyle.BDiagPattern,
    Rating.BAD: Qt.BrushStyle.DiagCrossPattern,
}
_MIN_BAR_WIDTH = 24
_BESIDE_BAR = 7
_ROW_PADDING = 12
_MIN_ROW_LINES = 7
_NARROW_LINES = 9
_BUSY_PERCENT = 90
_NARROW_GAUGE = 9
_WRAPPED = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignTop) | int(Qt.TextFlag.TextWordWrap)


def paint_cards(painter: QPainter, layout: CardsLayout, inks: CardStyle) -> None:
    """Paint a whole picture except for its migrations: see `routes.paint_routes`."""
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
    without: Collection[int] = (),
) -> None:
    """Paint a card with its corner at the origin. The tiles of the VMs in `without` are left out."""
    card = placed.card
    bounds = QRectF(QPointF(), placed.rect.size())
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    tone = card.tone
    if card.offer is not None and card.offer.tone is not Rating.BAD:
        tone = card.offer.tone
    is_marked = tone is not None and tone not in _GRAYS
    edge: QColor | None = inks.tone(tone) if is_marked else inks.border
    if card.last_known:
        edge = None
    box(painter, bounds, 5 if is_small else 6, inks.card, edge, 1 + is_marked)
    if is_small:
        _paint_small_head(painter, card, bounds, inks)
        _paint_squares(painter, placed, inks)
        _paint_small_memory_bar(painter, placed, inks)
    else:
        if card.host is None:
            _paint_head(painter, card, bounds, inks, has_footer=_paint_footer(painter, placed, inks))
            _paint_bars(painter, card, bounds, inks)
        else:
            _paint_host(painter, placed, card.host, inks)
            _paint_footer(painter, placed, inks)
        _paint_tiles(painter, placed, inks, without)
    if card.offer is not None and card.offer.tone is Rating.BAD:
        box(painter, bounds.adjusted(2, inks.line + (0 if is_small else 12), -2, -2), 4, faded(inks.card, 0.7))
    if card.last_known:
        _paint_last_known(painter, placed, inks, is_small=is_small)


def repaint_card(painter: QPainter, placed: PlacedCard, before: PlacedCard, inks: CardStyle) -> None:
    """Update the drawing of a large card that `differs_only_in_loads`. Tiles that have kept their shade stay."""
    # The head has the node's own load. Inside the border, the card's ground covers what was there.
    area = QRegion(PADDING, PADDING, int(placed.rect.width()) - 2 * PADDING, int(placed.well.top()) - PADDING)
    kept_vms = set()
    for (tile, rect, shade), (_, _, old_shade) in zip(placed.shaded_tiles(), before.shaded_tiles(), strict=True):
        if shade == old_shade:
            kept_vms.add(tile.vm)
        else:
            # With the gap around its face, into which a scaled screen blurs the edge.
            left = round(rect.left())
            top = round(rect.top())
            width = round(rect.right()) - left
            height = round(rect.bottom()) - top
            area += QRegion(left, top, width, height)
    painter.setClipRegion(area)
    paint_card(painter, placed, inks, is_small=False, without=kept_vms)


def _paint_tiles(painter: QPainter, placed: PlacedCard, inks: CardStyle, without: Collection[int]) -> None:
    for block, rect in placed.blocks:
        paint_tile(painter, block.tile, rect, JOB_SHADE, inks)
    for tile, rect, shade in placed.shaded_tiles():
        if tile.vm not in without:
            paint_tile(painter, tile, rect, shade, inks)


def _paint_last_known(painter: QPainter, placed: PlacedCard, inks: CardStyle, *, is_small: bool) -> None:
    """Dim all but the head of a card, give it a dashed border, and say of when it is where there is room."""
    bounds = QRectF(QPointF(), placed.rect.size())
    lines = placed.card.last_known
    box(painter, bounds.adjusted(2, inks.line + (0 if is_small else 12), -2, -2), 4, faded(inks.card, 0.55))
    painter.setPen(QPen(inks.tone(Rating.WARNING), 2, Qt.PenStyle.DashLine))
    painter.setBrush(Qt.BrushStyle.NoBrush)
    painter.drawRoundedRect(bounds.adjusted(1, 1, -1, -1), 6, 6)
    height = len(lines) * inks.line + 12
    if is_small or placed.well.height() < 2 * height:
        return
    width = min(placed.well.width() - 12, max(text_width(inks.small_bold, line) for line in lines) + 20)
    note = QRectF(round(bounds.center().x() - width / 2), placed.well.bottom() - height - 6, width, height)
    box(painter, note, 5, inks.card, inks.border)
    for number, line in enumerate(lines):
        row = QRectF(note.left() + 4, note.top() + 6 + number * inks.line, note.width() - 8, inks.line)
        if number == 0:
            write(painter, row, line, inks.small_bold, inks.text, CENTER)
        else:
            write(painter, row, line, inks.small, inks.muted, CENTER)


def _paint_head(painter: QPainter, card: NodeCard, bounds: QRectF, inks: CardStyle, *, has_footer: bool) -> None:
    line = inks.line
    row = QRectF(PADDING + 2, 9, bounds.width() - 2 * PADDING - 4, line)
    painter.drawPixmap(QPointF(row.left(), row.center().y() - 8), pixmap(*card.icon, 16))
    names = row.adjusted(24, 0, 0, 0)
    note, font = (card.state, inks.small_bold) if card.state else (card.count, inks.small)
    room = names.width() - min(names.width() / 2, text_width(inks.title, card.name)) - 8
    if not card.state and not has_footer:
        fitting = (text for text in (card.footer, card.short_footer) if text and text_width(font, text) <= room)
        note = next(fitting, note)
    if text_width(font, note) > room:
        # "Isolated" is better than a piece of "Isolated, 3:08 left".
        note = note.partition(", ")[0].partition(" for ")[0]
    is_crowded = text_width(font, note) + text_width(inks.title, card.name) + 8 > names.width()
    if is_crowded and bounds.width() < _NARROW_LINES * line:
        note = ""  # The name matters more. The icon and the tooltip say the same.
    note_width = min(text_width(font, note), room)
    write(painter, names.adjusted(0, 0, -note_width - 8, 0), card.name, inks.title, inks.text, LEFT)
    write(painter, row.adjusted(row.width() - note_width, 0, 0, 0), note, font, inks.tone(card.tone), RIGHT)


def _paint_bars(painter: QPainter, card: NodeCard, bounds: QRectF, inks: CardStyle) -> None:
    """Paint the CPU usage, and below it the memory. What will arrive is a pale part of that bar."""
    row = QRectF(PADDING + 2, inks.line + 13, bounds.width() - 2 * PADDING - 4, inks.line)
    if card.remark is None:
        bar = _label_bar(painter, row, tr("CPU"), card.cpu_text, inks)
        tone = Rating.WARNING if _is_busy(card) else Ink.ACCENT
        paint_share_bar(painter, bar, (card.cpu_percent or 0) / 100, tone, inks)
    else:
        write(painter, row, card.remark, inks.small, inks.muted, LEFT)
    row.translate(0, inks.line)
    if card.memory_percent is None:
        _label_bar(painter, row, tr("Memory"), "–", inks)  # An empty bar would say that all of it is free.
        return
    bar = _label_bar(painter, row, tr("Memory"), f"{card.memory_percent} %", inks)
    paint_share_bar(painter, bar, card.memory_percent / 100, Ink.ACCENT, inks)
    if card.coming_memory_percent is not None:
        bar.setWidth(bar.width() * card.coming_memory_percent / 100)
        box(painter, bar, 3, faded(inks.accent, 0.35))


def _label_bar(painter: QPainter, row: QRectF, label: str, value: str, inks: CardStyle) -> QRectF:
    """Write the texts at both ends of a row, and return the place of the bar between them."""
    left = text_width(inks.small, tr("Memory")) + _BESIDE_BAR
    if row.width() - left - text_width(inks.small, value) - _BESIDE_BAR < _MIN_BAR_WIDTH:
        value = with_short_marks(value)
    write(painter, row, label, inks.small, inks.muted, LEFT)
    write(painter, row, value, inks.small, inks.text, RIGHT)
    right = max(text_width(inks.small, "00 %"), text_width(inks.small, value)) + _BESIDE_BAR
    return QRectF(row.left() + left, round(row.center().y()) - 3, row.width() - left - right, 6)


def _paint_small_memory_bar(painter: QPainter, placed: PlacedCard, inks: CardStyle) -> None:
    if placed.card.memory_percent is None:
        return
    bar = QRectF(placed.well.left(), placed.well.bottom() + 1, placed.well.width(), 2)
    painter.fillRect(bar, inks.grounds[Ink.MUTED])
    bar.setWidth(bar.width() * placed.card.memory_percent / 100)
    painter.fillRect(bar, inks.accent)


def _paint_host(painter: QPainter, placed: PlacedCard, host: HostMemory, inks: CardStyle) -> None:
    """Paint the head of the card on a node's own page, and the memory that the host itself takes."""
    card = placed.card
    well = placed.well
    row = QRectF(well.left() + 2, 9, well.width() - 4, inks.line)
    write(painter, row, tr("Memory"), inks.bold, inks.text, LEFT)
    write(painter, row, host.use, inks.bold, inks.text, RIGHT)
    row.adjust(text_width(inks.bold, tr("Memory")) + PADDING, 0, -text_width(inks.bold, host.use) - PADDING, 0)
    write(painter, row, card.state, inks.small_bold, inks.tone(card.tone), RIGHT)
    box(painter, well, 3, inks.page, inks.border if inks.is_contrast else None)
    if host.share:
        face = tile_face(QRectF(QPointF(well.left(), host_top(inks.line)), well.topRight()))
        box(painter, face, 3, inks.shades[NO_SHADE], inks.border if inks.is_contrast else None)
        write(painter, face, host.text, inks.small, inks.text, CENTER)


def _is_busy(card: NodeCard) -> bool:
    return (card.cpu_percent or 0) >= _BUSY_PERCENT and not card.is_cpu_assumed


def paint_share_bar(painter: QPainter, rect: QRectF, share: float, tone: Tone, inks: CardStyle) -> None:
    """Paint a thin bar of which a share is filled."""
    if inks.is_contrast:
        box(painter, rect, 3, None, inks.border)
    else:
        box(painter, rect, 3, inks.border)
    if share > 0:
        width = max(rect.height(), rect.width() * min(1.0, share))
        box(painter, QRectF(rect.left(), rect.top(), width, rect.height()), 3, inks.tone(tone))


def _paint_footer(painter: QPainter, placed: PlacedCard, inks: CardStyle) -> bool:
    """Write the footer below the tiles. Return whether it fits."""
    well = placed.well
    free = well.height() - placed.filled_height
    if free < inks.line - 3 or placed.card.offer is not None:
        return False
    height = min(free, inks.line + 6) if placed.card.host is None else free
    rect = QRectF(well.left(), well.bottom() - height, well.width(), height)
    footer = placed.card.footer
    if text_width(inks.small, footer) > rect.width():
        footer = placed.card.short_footer or footer
    write(painter, rect, footer, inks.small, inks.muted, CENTER)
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
        _paint_outline(painter, face, radius, filled, inks)
        ink = inks.accent
    elif tile.tone:
        edge = inks.tone(tile.tone)
        box(painter, face, radius, inks.grounds[tile.tone], edge if inks.is_contrast else None)
        if tile.tone in _PATTERNS:
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QBrush(faded(edge, 0.45 if inks.is_contrast else 0.2), _PATTERNS[tile.tone]))
            painter.drawRoundedRect(face, radius, radius)
        ink = inks.muted if tile.tone in _GRAYS else inks.text
    else:
        box(painter, face, radius, inks.shades[shade], inks.border if inks.is_contrast else None)
        ink = inks.on_shades[shade]
    _paint_lettering(painter, tile, face, ink, inks)
    painter.setOpacity(1.0)


def _paint_outline(painter: QPainter, face: QRectF, radius: float, filled: float, inks: CardStyle) -> None:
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


def has_room_for(name: str, face: QRectF, inks: CardStyle) -> bool:
    """Return whether a tile shows this name, be it shortened."""
    line, room = inks.line - 3, face.width() - 2
    if face.height() < line - 3 or room < line:
        return False
    return text_width(inks.small, name) <= room - 2 or room >= 4 * line


def _paint_lettering(painter: QPainter, tile: VmTile, face: QRectF, ink: QColor, inks: CardStyle) -> None:
    """Write the name where all of it fits, and below or beside it the state or the size."""
    if not has_room_for(tile.name, face, inks):
        return
    line, room = inks.line - 3, face.width() - 2
    has_details = bool(tile.size_bytes or tile.state)
    if has_details and face.height() >= 2 * line + 5 and text_width(inks.small_bold, tile.name) <= room - 2:
        upper = QRectF(face.left(), face.center().y() - line, face.width(), line)
        details = (tile.state, tile.size_text, with_short_marks(tile.size_text))
        below = next((text for text in details if text and text_width(inks.small, text) <= room), "")
        write(painter, upper, tile.name, inks.small_bold, ink, CENTER)
        write(painter, upper.translated(0, line), below, inks.small, ink, CENTER)
        return
    row = face.adjusted(_ROW_PADDING, 0, -_ROW_PADDING, 0)
    if tile.size_bytes and row.width() >= max(_MIN_ROW_LINES * inks.line, text_width(inks.small, tile.name)):
        detail = tile.state or with_short_marks(tile.size_text)
        write(painter, row, tile.name, inks.small, ink, LEFT)
        if text_width(inks.small, f"{tile.name}  {detail}") <= row.width():
            write(painter, row, detail, inks.small, ink, RIGHT)
        return
    write(painter, face.adjusted(2, 0, -2, 0), tile.name, inks.small, ink, CENTER)


def _paint_small_head(painter: QPainter, card: NodeCard, bounds: QRectF, inks: CardStyle) -> None:
    row = QRectF(5, 1, bounds.width() - 10, inks.line - 1)
    note = card.state.partition(" for ")[0]
    if not note and card.cpu_percent is not None:
        note = with_short_marks(card.cpu_text)
        labeled = tr("CPU {share}", share=note)  # The bar below it is the memory.
        if text_width(inks.tiny, labeled) + text_width(inks.small_bold, card.name) + 4 <= row.width():
            note = labeled
    name_width = min(text_width(inks.small_bold, card.name), row.width() * 0.62)
    font = inks.small if text_width(inks.small, note) <= row.width() - name_width - 4 else inks.tiny
    is_busy = not card.state and _is_busy(card)
    write(painter, QRectF(row.left(), row.top(), name_width, row.height()), card.name, inks.small_bold, inks.text, LEFT)
    write(
        painter,
        row.adjusted(name_width + 4, 0, 0, 0),
        note,
        font,
        inks.tone(Rating.WARNING if is_busy else card.tone),
        RIGHT,
    )


def _paint_squares(painter: QPainter, placed: PlacedCard, inks: CardStyle) -> None:
    """Paint the squares of a small card, with one call for all that look alike."""
    alike: dict[tuple[int | Tone, bool], list[QRectF]] = {}
    focus = placed.card.focus
    for tile, rect, shade in placed.shaded_tiles():
        tile_look = Ink.ACCENT if tile.is_outline else tile.tone or shade
        if focus is not None and isinstance(tile_look, int):
            tile_look = _TOUCHED_SQUARE if tile.vm in focus.roles else NO_SHADE
        alike.setdefault((tile_look, tile.is_dimmed), []).append(rect)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
    for (look, is_dimmed), rects in alike.items():
        painter.setOpacity(_DIMMED if is_dimmed else 1.0)
        is_hollow = look in (Ink.ACCENT, *_GRAYS) or (inks.is_contrast and look == NO_SHADE)
        if look is Ink.ACCENT:
            # An outline of two pixels has no hole, and in blue it would look like a busy VM.
            color = inks.migration
        elif not isinstance(look, int):
            color = inks.tone(look)
        else:
            color = inks.border if is_hollow else inks.squares[look]
        painter.setPen(QPen(color, 0) if is_hollow else Qt.PenStyle.NoPen)
        painter.setBrush(Qt.BrushStyle.NoBrush if is_hollow else color)
        painter.drawRects([rect.adjusted(0, 0, -1, -1) for rect in rects] if is_hollow else rects)
        if not isinstance(look, int) and look in _PATTERNS:
            strike_squares(painter, rects, look, inks)
    painter.setOpacity(1.0)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)


def strike_squares(painter: QPainter, squares: Sequence[QRectF], tone: Tone, inks: CardStyle) -> None:
    """Mark squares as large tiles are hatched: a warning has one diagonal, and bad news has two."""
    insides = [square.adjusted(0, 0, -1, -1) for square in squares if square.width() >= _MIN_STRUCK_PIXELS]
    lines = [QLineF(inside.bottomLeft(), inside.topRight()) for inside in insides]
    if tone is Rating.BAD:
        lines += [QLineF(inside.topLeft(), inside.bottomRight()) for inside in insides]
    if lines:
        painter.setPen(QPen(inks.card, 0))
        painter.drawLines(lines)


def paint_surroundings(painter: QPainter, layout: CardsLayout, inks: CardStyle) -> None:
    """Paint the headings of sites and racks, and the volumes."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for group, rect in layout.headings:
        write(painter, rect, group.title, inks.small_bold, inks.muted, LEFT)
    if layout.volumes_heading is not None:
        write(painter, layout.volumes_heading, tr("Volumes"), inks.small_bold, inks.muted, LEFT)
    paint_volume = _paint_volume if layout.volumes_heading is None else _paint_gauge
    for volume, rect in layout.volumes:
        paint_volume(painter, volume, rect, inks)


def _volume_edge(volume: VolumeCard) -> Tone | None:
    if volume.offer is not None and volume.offer.tone is not Rating.BAD:
        return volume.offer.tone
    return volume.tone


def _paint_volume(painter: QPainter, volume: VolumeCard, rect: QRectF, inks: CardStyle) -> None:
    edge = _volume_edge(volume)
    box(painter, rect, 6, inks.card, inks.tone(edge) if edge else inks.border, 2 if edge else 1)
    row = QRectF(rect.left() + PADDING + 2, rect.top() + 7, rect.width() - 2 * PADDING - 4, inks.line)
    painter.drawPixmap(QPointF(row.left(), row.center().y() - 8), pixmap(*volume.icon, 16))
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
    if bar.width() > bar.height() and volume.used_share is not None:
        paint_share_bar(painter, bar, volume.used_share, volume.use_tone or Ink.ACCENT, inks)


def _paint_gauge(painter: QPainter, volume: VolumeCard, rect: QRectF, inks: CardStyle) -> None:
    """Paint a volume as a small gauge that fills from the bottom, with its name if that fits."""
    edge = _volume_edge(volume)
    free_share = 1 - min(1.0, volume.used_share or 0.0)
    if rect.width() < _NARROW_GAUGE:
        painter.fillRect(rect, inks.tone(edge) if edge else inks.grounds[Ink.MUTED])
        if volume.used_share is None:
            # There is no room for a question mark, and the plain ground would say that it's empty.
            painter.fillRect(rect, QBrush(inks.muted, Qt.BrushStyle.Dense4Pattern))
            return
        level = rect.adjusted(0, round(rect.height() * free_share), 0, 0)
        tone = edge or volume.use_tone
        painter.fillRect(level, inks.tone(tone) if tone else inks.squares[2])
        return
    box(painter, rect, 3, inks.card, inks.tone(edge) if edge else inks.border, 2 if edge else 1)
    inner = rect.adjusted(2, 2, -2, -2)
    level = inner.adjusted(0, round(inner.height() * free_share), 0, 0)
    has_name = text_width(inks.tiny, volume.name) <= inner.width()
    color = inks.tone(volume.use_tone) if volume.use_tone else inks.shades[2]
    box(painter, level, 1, faded(color, 0.45) if has_name else color)
    if volume.used_share is None and not volume.tone:
        write(painter, inner, "?", inks.bold, inks.muted, CENTER)
    elif has_name:
        write(painter, inner, volume.name, inks.tiny, inks.text, CENTER)
    elif volume.tone:
        write(painter, inner, "!", inks.bold, inks.text, CENTER)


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
    painter.drawPixmap(rect.topLeft() + QPointF(7, 5), pixmap(TONE_ICONS[offer.tone], offer.tone, 16))
    painter.setPen(inks.text)
    painter.setFont(inks.small_bold)
    painter.drawText(rect.adjusted(29, 6, -7, 0), _WRAPPED, offer.headline)
    painter.setFont(inks.small)
    painter.drawText(rect.adjusted(29, 7 + head, -7, 0), _WRAPPED, offer.detail)
