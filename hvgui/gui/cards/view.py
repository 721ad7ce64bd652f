"""A picture of cards that can be used with mouse, keyboard and screen reader: select, open, drag, right-click.

For screen readers, each card, tile and volume is represented by an invisible widget at its position, so that Qt's own
interfaces do the work. There are widgets only while a screen reader is active. Among thousands of small squares, only
the focused one has a widget.
"""

from collections.abc import Iterable

from PySide6.QtCore import QEvent, QObject, QPoint, QPointF, QRect, QRectF, Qt, QTimer, Signal
from PySide6.QtGui import (
    QAccessible,
    QAccessibleEvent,
    QContextMenuEvent,
    QFocusEvent,
    QKeyEvent,
    QKeySequence,
    QMouseEvent,
    QPainter,
)
from PySide6.QtWidgets import QApplication, QWidget

from hvgui.gui.cards.canvas import CardsCanvas
from hvgui.gui.cards.card_style import box, faded
from hvgui.gui.cards.painting import paint_offer, tile_face
from hvgui.gui.cards.routes import route_at
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.translate import tr

_ARROWS = {Qt.Key.Key_Left: (-1, 0), Qt.Key.Key_Right: (1, 0), Qt.Key.Key_Up: (0, -1), Qt.Key.Key_Down: (0, 1)}
_ADDING = Qt.KeyboardModifier.ControlModifier | Qt.KeyboardModifier.ShiftModifier
_MAX_FRAMED = 150
"""More selected tiles than this get a plain border, which is faster."""
_OFFER_LINES = 16
"""The width of a drop hint that doesn't fit in its card, in lines of text."""

_MAX_TILES = 300
_RENEW_MS = 1000


class CardsView(CardsCanvas):
    """Selects one node, volume, site or migration, or any number of VMs. Its items are their references.

    A click on a migration opens its task.
    """

    drag_wanted = Signal(object)
    """Emitted with the VMs that the user begins to drag."""

    def __init__(self, parent: QWidget | None = None) -> None:
        self.selected: tuple[Ref, ...] = ()
        self.drop_target: Ref | None = None
        """The node or volume that VMs are dragged over."""
        self._selected_rects: list[QRectF] | None = None
        self._pointed: tuple[Ref, QRectF] | None = None
        self._pressed: tuple[QPointF, Ref | None] | None = None
        self._frame: QRectF | None = None
        self._before_frame: tuple[Ref, ...] = ()
        self._uses_keys = False
        super().__init__(parent)
        self.spoken = AccessibleCards(self)
        self.setMouseTracking(True)

    def lines_about(self, ref: Ref) -> tuple[str, ...]:
        """Return the lines of an object's tooltip, its name first. Screen readers read them as well."""
        placed = self.placed
        if ref.kind is Kind.NODE and ref.number in placed.cards:
            card = placed.cards[ref.number].card
            cpu = "" if card.cpu_percent is None else tr("CPU usage {share}", share=card.cpu_text)
            return tuple(filter(None, (card.name, card.state, card.count, card.footer, cpu)))
        if ref.kind is Kind.VM:
            for tile, _ in placed.tiles_of(frozenset({ref.number})):
                return tuple(filter(None, (tile.name, tile.state, tile.size_text)))
        if ref.kind is Kind.VOLUME:
            for volume in placed.picture.volumes:
                if volume.volume == ref.number:
                    return tuple(filter(None, (volume.name, volume.use, volume.note)))
        if ref.kind is Kind.TASK:
            return tuple(line.label for line in placed.picture.migrations if line.task == ref.number)
        return ()

    def text_of(self, item: Ref) -> str:
        return "\n".join(self.lines_about(item))

    def tooltip_area(self, item: Ref, pointer: QPoint) -> QRect:
        rect = self.placed.rect_of(item)
        if rect is None or item.kind is Kind.NODE:
            return QRect(pointer, pointer).adjusted(-4, -4, 4, 4)
        return rect.toRect()

    # The selection

    def select(self, refs: Iterable[Ref]) -> None:
        """Select objects and report them, even if they were selected before: another view may have been used since."""
        self._mark(tuple(dict.fromkeys(refs)))
        self.chosen.emit(self.selected)

    def clear_selection(self) -> None:
        """Clear the selection without emitting a signal."""
        self._mark(())

    def selection_changed(self) -> None:
        """Called when other objects are selected. For subclasses."""

    def _mark(self, refs: tuple[Ref, ...]) -> None:
        if refs != self.selected:
            self.selected, self._selected_rects = refs, None
            self.selection_changed()
            self.update()

    def _selected_vms(self) -> tuple[Ref, ...]:
        return tuple(ref for ref in self.selected if ref.kind is Kind.VM)

    def laid_out(self) -> None:
        self._selected_rects = None
        self.spoken.renew_soon()
        if self._pointed is not None:
            ref, rect = self._pointed
            if self.placed.rect_of(ref) != rect:
                self._pointed = None

    def item_at(self, point: QPointF) -> Ref | None:
        """Return the object at a point, or the task of the migration there."""
        route = route_at(self.routes, point)
        if route is None:
            return self.placed.ref_at(point)
        return Ref(Kind.TASK, route.migration.task)

    # Painting

    def paint_marks(self, painter: QPainter) -> None:
        """Outline the selected, hovered and focused objects."""
        inks, placed = self.inks, self.placed
        if self._pointed is not None:
            tile = self._pointed[1]
            frame = tile.adjusted(-1, -1, 1, 1) if placed.is_small else tile_face(tile)
            box(painter, frame, 3, None, faded(inks.text, 0.55))
        if self._selected_rects is None:
            vms = frozenset(ref.number for ref in self._selected_vms())
            self._selected_rects = [rect if placed.is_small else tile_face(rect) for _, rect in placed.tiles_of(vms)]
        if len(self._selected_rects) > _MAX_FRAMED:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
            painter.setPen(inks.text)
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.drawRects(self._selected_rects)
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        else:
            ink = inks.accent if inks.is_contrast else inks.text
            for face in self._selected_rects:
                box(painter, face.adjusted(-1, -1, 1, 1), 3, None, ink, 1 if placed.is_small else 2)
        for ref in (*self.selected[:1], self.drop_target):
            rect = placed.rect_of(ref) if ref is not None and ref.kind is not Kind.VM else None
            if ref is not None and rect is not None:
                underline = QRectF(rect.left(), rect.bottom() - 1, rect.width(), 2)
                box(painter, underline if ref.kind is Kind.PLACE else rect, 6, None, inks.accent, 2)
        if self.current is None or not self._uses_keys or not self.hasFocus():
            return
        rect = placed.rect_of(self.current)
        if rect is not None:
            out = 2 if self.current.kind is Kind.VM else -2
            box(painter, rect.adjusted(-out, -out, out, out), 5, None, inks.accent, 2)

    def paint_notes(self, painter: QPainter) -> None:
        """Paint the selection rectangle and the drop hints of nodes and volumes."""
        inks = self.inks
        placed = self.placed
        bounds = QRectF(self.rect())
        if self._frame is not None:
            box(painter, self._frame, 2, faded(inks.accent, 0.12), inks.accent)
        wide = min(_OFFER_LINES * inks.line, bounds.width())
        for node, placed_card in placed.cards.items():
            offer, rect = placed_card.card.offer, placed_card.rect
            if offer is not None and not placed.is_small:
                width = min(rect.width() - 16, 1.5 * wide)
                paint_offer(painter, offer, width, QPointF(rect.center().x(), rect.bottom() - 8), bounds, inks)
            elif offer is not None and self.drop_target == node_ref(node):
                paint_offer(painter, offer, wide, QPointF(rect.center().x(), rect.top() - 4), bounds, inks)
        for volume, rect in placed.volumes:
            if volume.offer is not None and self.drop_target == Ref(Kind.VOLUME, volume.volume):
                paint_offer(painter, volume.offer, wide, QPointF(rect.center().x(), rect.top() - 4), bounds, inks)

    # The mouse

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select what is under the pointer. Ctrl and Shift add VMs."""
        if event.button() is not Qt.MouseButton.LeftButton:
            return
        ref = self.item_at(event.position())
        self._pressed = (event.position(), ref)
        self._uses_keys = False
        adds = bool(event.modifiers() & _ADDING)
        self._before_frame = self._selected_vms() if adds else ()
        if ref is None:
            self.select(self._before_frame)
        elif ref.kind is Kind.VM and adds:
            others = [vm for vm in self._before_frame if vm != ref]
            self.select(others if ref in self.selected else (ref, *others))
        elif not adds:
            # The other selected VMs stay until the button is released, so that all can be dragged.
            self.select(self.selected if ref in self.selected else (ref,))
        self._set_current(ref)

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Drag the selected VMs, or a selection rectangle if the drag starts outside a tile."""
        point = event.position()
        if self._pressed is None or not event.buttons() & Qt.MouseButton.LeftButton:
            self._point_at(self.item_at(point))
            return
        start, ref = self._pressed
        if self._frame is None and (point - start).manhattanLength() < QApplication.startDragDistance():
            return
        if ref is not None and ref.kind is Kind.VM and ref in self.selected:
            self._pressed = None
            self._point_at(None)
            self.drag_wanted.emit(tuple(selected.vm for selected in self._selected_vms()))
            return
        self._frame = QRectF(start, point).normalized()
        self._mark(tuple(dict.fromkeys((*self._before_frame, *map(vm_ref, self.placed.vms_in(self._frame))))))
        self.update()

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """Finish a selection rectangle or a click."""
        pressed, self._pressed = self._pressed, None
        frame, self._frame = self._frame, None
        ref = None if pressed is None else pressed[1]
        if frame is not None:
            self.select(self.selected)
            self.update()
        elif ref is not None and ref.kind is Kind.TASK:
            self.opened.emit(ref)
        elif ref is not None and len(self.selected) > 1 and not event.modifiers() & _ADDING:
            self.select((ref,))

    def leaveEvent(self, event: QEvent) -> None:
        super().leaveEvent(event)
        self._point_at(None)

    def _point_at(self, ref: Ref | None) -> None:
        task = ref.number if ref is not None and ref.kind is Kind.TASK else None
        vm = ref if ref is not None and ref.kind is Kind.VM else None
        if task == self.pointed_task and vm == (self._pointed[0] if self._pointed else None):
            return
        rect = None if vm is None else self.placed.rect_of(vm)
        self.pointed_task = task
        self._pointed = None if vm is None or rect is None else (vm, rect)
        self.setCursor(Qt.CursorShape.ArrowCursor if task is None else Qt.CursorShape.PointingHandCursor)
        self.update()

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Request the menu for the object under the pointer, or for the focused one."""
        place = event.globalPos()
        ref = self.item_at(QPointF(event.pos()))
        if event.reason() is QContextMenuEvent.Reason.Keyboard:
            ref = self.current
            rect = None if ref is None else self.placed.rect_of(ref)
            place = place if rect is None else self.mapToGlobal(rect.center().toPoint())
        if ref in self.selected:
            self.select(self.selected)
        else:
            self.select(() if ref is None else (ref,))
        self._set_current(ref)
        self.menu_wanted.emit(place, ref)

    # The keyboard

    def focusInEvent(self, event: QFocusEvent) -> None:
        """Show the focused object if the focus came from the keyboard."""
        super().focusInEvent(event)
        if event.reason() in (Qt.FocusReason.TabFocusReason, Qt.FocusReason.BacktabFocusReason):
            self._uses_keys = True
            if self.current is None or self.placed.rect_of(self.current) is None:
                self._set_current(next((ref for ref, _ in self.placed.stops()), None))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Arrow keys move, and add VMs with Shift. Page Up and Page Down move between cards. Enter opens."""
        key = Qt.Key(event.key())
        if event.matches(QKeySequence.StandardKey.SelectAll):
            self.select(map(vm_ref, self.placed.vms_in(QRectF(self.rect()))))
        elif key in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and self.current is not None:
            self.opened.emit(self.current)
        elif key == Qt.Key.Key_Escape and self.selected:
            self.select(())
        elif key in (*_ARROWS, Qt.Key.Key_Home, Qt.Key.Key_End, Qt.Key.Key_PageUp, Qt.Key.Key_PageDown):
            ref = self._stop_for(key)
            if ref is not None:
                adds = ref.kind is Kind.VM and bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
                self.go_to(ref, adds=adds)
        else:
            super().keyPressEvent(event)

    def go_to(self, ref: Ref, *, adds: bool = False) -> None:
        """Focus an object and select it."""
        self._uses_keys = True
        self.select((ref, *self._selected_vms()) if adds else (ref,))
        self._set_current(ref)
        self.scroll_to(ref)

    def scroll_to(self, ref: Ref) -> None:
        """Bring an object into view, if it's in the picture."""
        rect = self.placed.rect_of(ref)
        if rect is not None:
            self.reveal(rect)

    def _set_current(self, ref: Ref | None) -> None:
        if ref is not None and ref.kind in (Kind.VM, Kind.NODE, Kind.VOLUME):
            self.current = ref
            self.spoken.announce_focus()
            self.update()

    def _stop_for(self, key: Qt.Key) -> Ref | None:
        stops = dict(self.placed.stops())
        here = None if self.current is None else stops.get(self.current)
        if here is None or key in (Qt.Key.Key_Home, Qt.Key.Key_End):
            return next(reversed(stops) if key == Qt.Key.Key_End else iter(stops), None)
        if key in _ARROWS:
            return _nearest(stops, here, *_ARROWS[key])
        nodes = list(self.placed.cards)
        card = self.placed.card_at(here.center())
        number = len(nodes) if card is None else nodes.index(card.card.node)
        step = 1 if key == Qt.Key.Key_PageDown else -1
        return node_ref(nodes[max(0, min(len(nodes) - 1, number + step))])


def _nearest(stops: dict[Ref, QRectF], here: QRectF, across: int, down: int) -> Ref | None:
    """Return the nearest stop in a direction. One that is in line counts as nearer than one to the side."""
    best: tuple[float, Ref] | None = None
    left = here.left()
    top = here.top()
    right = here.right()
    bottom = here.bottom()
    for ref, rect in stops.items():
        if across:
            ahead = rect.left() - right if across > 0 else left - rect.right()
            aside = max(rect.top() - bottom, top - rect.bottom())
            offset = rect.center().y() - here.center().y()
        else:
            ahead = rect.top() - bottom if down > 0 else top - rect.bottom()
            aside = max(rect.left() - right, left - rect.right())
            offset = rect.left() - left
        if ahead > -0.5:
            distance = ahead + 4 * max(0.0, aside + 1) + abs(offset) / 100
            if best is None or distance < best[0]:
                best = distance, ref
    return None if best is None else best[1]


class AccessibleCards(QObject):
    """Keeps the invisible widgets that stand for the cards, tiles and volumes of a view."""

    def __init__(self, view: CardsView) -> None:
        super().__init__(view)
        self._view = view
        self.parts: dict[Ref, QWidget] = {}
        set_accessible_role(view, QAccessible.Role.List)
        self._timer = QTimer(self)
        self._timer.setObjectName("name cards")
        self._timer.setSingleShot(True)
        self._timer.setInterval(_RENEW_MS)
        self._timer.timeout.connect(self.renew)

    def renew_soon(self) -> None:
        """Follow a new picture, at most once a second."""
        if QAccessible.isActive() and not self._timer.isActive():
            self._timer.start()

    def renew(self, *, names_current: bool = False) -> None:
        """Set each part's position and name.

        The current part keeps its name, or a screen reader would repeat it after each change.
        """
        view = self._view
        stops = dict(view.placed.stops())
        if sum(ref.kind is Kind.VM for ref in stops) > _MAX_TILES:
            stops = {ref: rect for ref, rect in stops.items() if ref.kind is not Kind.VM or ref == view.current}
        for ref in self.parts.keys() - stops.keys():
            old_part = self.parts.pop(ref)
            old_part.hide()
            old_part.deleteLater()
        for ref, rect in stops.items():
            part = self.parts.get(ref) or self._new_part(ref)
            part.setGeometry(rect.toAlignedRect())
            if ref != view.current or names_current or not part.accessibleName():
                part.setAccessibleName(", ".join(view.lines_about(ref)))

    def announce_focus(self) -> None:
        """Announce the part that has the keyboard focus."""
        if not QAccessible.isActive():
            return
        self.renew(names_current=True)
        part = None if self._view.current is None else self.parts.get(self._view.current)
        if part is not None:
            QAccessible.updateAccessibility(QAccessibleEvent(part, QAccessible.Event.Focus))

    def _new_part(self, ref: Ref) -> QWidget:
        part = self.parts[ref] = QWidget(self._view)
        part.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        set_accessible_role(part, QAccessible.Role.ListItem)
        part.show()
        return part
