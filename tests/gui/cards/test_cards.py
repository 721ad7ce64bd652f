"""Drawing cards and tiles without a lab: areas, stable positions, cluster sizes, mouse, keyboard and screen readers."""

from collections.abc import Iterator
from itertools import combinations, count
from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from PySide6.QtCore import QPoint, QRectF, QSizeF, Qt, QTimer
from PySide6.QtGui import QAccessible, QColor, QFont, QImage, QPainter, QRegion
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.cards import canvas, painting
from hvgui.gui.cards.card_style import CardStyle
from hvgui.gui.cards.layout import CardsLayout, lay_out
from hvgui.gui.cards.painting import paint_cards, paint_surroundings
from hvgui.gui.cards.picture import (
    CardGroup,
    ClusterPicture,
    JobFocus,
    MigrationLine,
    NodeCard,
    VmRole,
    VmTile,
    VolumeCard,
)
from hvgui.gui.cards.routes import routes_of
from hvgui.gui.cards.view import CardsView
from hvgui.gui.features.overview.lab_cards import PlacesOverTime
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.style.icons import forget_icons
from hvgui.gui.style.theme import CONTRAST, DARK, LIGHT, Colors
from tests.harness.window.card_actions import point_of

SIZE, LINE = QSizeF(1008, 420), 16
LEFT = Qt.MouseButton.LeftButton


def _card(node: int, gigabytes: dict[int, int], capacity: int = 512) -> NodeCard:
    tiles = tuple(VmTile(vm, f"VM{vm}", size * GIB) for vm, size in gigabytes.items())
    return NodeCard(node, f"HOST{node}", capacity * GIB, tiles)


def _picture(*cards: NodeCard) -> ClusterPicture:
    return ClusterPicture((CardGroup("", cards),), (VolumeCard(0, "Volume1", 0.5, "5 of 10 TB", "HOST0"),))


def _places(layout: CardsLayout, node: int = 0) -> dict[int, QRectF]:
    return {tile.vm: rect for tile, rect in layout.cards[node].tiles()}


def _name_width(name: str) -> int:
    return 7 * len(name)


def _overlap(one: QRectF, other: QRectF) -> bool:
    return one.adjusted(0.01, 0.01, -0.01, -0.01).intersects(other)


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.lists(st.dictionaries(st.integers(0, 25), st.sampled_from((1, 2, 8, 16, 64))), min_size=1, max_size=5))
def test_tile_area_reflects_memory_and_tiles_never_overlap(steps: list[dict[int, int]]) -> None:
    layout = None
    for sizes in steps:
        layout = lay_out(_picture(_card(0, sizes), _card(1, {}), _card(2, {})), SIZE, LINE, layout)
        well, places = layout.cards[0].well, _places(layout)
        whole = max(512, sum(sizes.values()))
        for vm, rect in places.items():
            assert rect.width() * rect.height() == pytest.approx(well.width() * well.height() * sizes[vm] / whole)
            assert well.adjusted(-0.01, -0.01, 0.01, 0.01).contains(rect)
        assert not any(_overlap(*pair) for pair in combinations(places.values(), 2))


@pytest.mark.parametrize(("count", "heights"), [(1, (420, 230)), (20, (420, 300, 230, 420)), (45, (420,))])
def test_every_tile_has_room_for_its_name_while_memory_is_free(count: int, heights: tuple[int, ...]) -> None:
    sizes = {vm: (1, 2, 64, 4, 16, 8, 4)[vm % 7] for vm in range(count)}
    picture, layout = _picture(*(_card(node, sizes, capacity=1024) for node in range(4))), None
    for height in heights:
        layout = lay_out(picture, QSizeF(SIZE.width(), height), LINE, layout, _name_width)
        for tile, rect in layout.cards[0].tiles():
            assert rect.width() >= _name_width(tile.name) + 4 and rect.height() >= LINE - 3, (height, tile.name)
        assert max(rect.bottom() for rect in layout.cards[0].rects) < layout.cards[0].well.bottom() - 10


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.lists(st.dictionaries(st.integers(0, 90), st.sampled_from((1, 2, 8, 16, 64))), min_size=1, max_size=4))
def test_named_tiles_stay_in_their_card_and_in_their_places(steps: list[dict[int, int]]) -> None:
    layout = None
    for number, sizes in enumerate(steps):
        picture = _picture(_card(0, sizes), _card(1, {}), _card(2, {}))
        layout = lay_out(picture, QSizeF(900 - 40 * (number // 2), 300), LINE, layout, _name_width)
        well, places = layout.cards[0].well, _places(layout)
        assert all(well.adjusted(-0.01, -0.01, 0.01, 0.01).contains(rect) for rect in places.values())
        assert not any(_overlap(*pair) for pair in combinations(places.values(), 2))
        assert _places(lay_out(picture, layout.size, LINE, layout, _name_width)) == places


@pytest.mark.parametrize("percent", [None, 27, 90])
def test_memory_bar_is_as_full_as_the_node_whatever_its_tiles_take(qtbot: QtBot, percent: int | None) -> None:
    inks = CardStyle(LIGHT, QFont())
    card = replace(_card(0, dict.fromkeys(range(40), 1)), memory_percent=percent)
    layout = lay_out(_picture(card), SIZE, inks.line, None, _name_width)
    image = QImage(SIZE.toSize(), QImage.Format.Format_RGB32)
    with QPainter(image) as painter:
        paint_cards(painter, layout, inks)
    forget_icons()
    middle = round(layout.cards[0].well.top() - 5 - inks.line / 2)
    row = [image.pixelColor(x, middle) for x in range(5, image.width() - 5)]
    used = row.count(inks.accent)
    whole = used + row.count(inks.border)
    assert (round(100 * used / whole) if whole else None) == percent


def test_new_loads_repaint_only_their_tiles_and_give_the_same_picture(
    qtbot: QtBot, monkeypatch: pytest.MonkeyPatch
) -> None:
    cards = canvas.CardsCanvas()
    qtbot.addWidget(cards)
    cards.resize(SIZE.toSize())
    card = replace(_card(0, dict.fromkeys(range(40), 8)), cpu_percent=10)
    cards.show_picture(_picture(card))
    cards.show()
    cards.grab()
    paint_tile = Mock(wraps=painting.paint_tile)
    monkeypatch.setattr(painting, "paint_tile", paint_tile)
    cards.show_picture(_picture(replace(card, shades=bytes([4, 0, 2]), cpu_percent=95)))
    updated = cards.grab().toImage()
    assert paint_tile.call_count == 2
    cards.redraw()
    assert cards.grab().toImage() == updated
    forget_icons()


def test_what_is_redone_gets_its_layout_back() -> None:
    places, size = PlacesOverTime(), QSizeF(600, 400)
    later, earlier = (lay_out(_picture(_card(0, vms)), size, 16) for vms in ({1: 64, 2: 8, 3: 64}, {2: 8}))
    places.note(460, later)
    places.note(60, earlier)
    assert places.at(460, later.picture) is later
    assert places.at(460, earlier.picture) is earlier


def test_a_vm_has_the_same_area_on_a_smaller_node() -> None:
    layout = lay_out(_picture(_card(0, {0: 64}), _card(1, {1: 64}, capacity=256)), SIZE, LINE)
    one, other = _places(layout, 0)[0], _places(layout, 1)[1]
    assert one.width() * one.height() == pytest.approx(other.width() * other.height(), rel=0.01)


def test_tiles_keep_their_places_when_an_outline_becomes_a_tile() -> None:
    card, others = _card(0, {0: 96, 1: 32, 2: 32, 3: 16, 4: 16, 5: 8}), [_card(node, {}) for node in (1, 2, 3)]
    first = lay_out(_picture(card, *others), SIZE, LINE)
    outline = VmTile(9, "VM9", 64 * GIB, is_outline=True)
    second = lay_out(_picture(replace(card, tiles=(*card.tiles, outline)), *others), SIZE, LINE, first)
    assert _places(first).items() <= _places(second).items()
    arrived = replace(card, tiles=(replace(outline, is_outline=False), *card.tiles))
    assert _places(lay_out(_picture(arrived, *others), SIZE, LINE, second)) == _places(second)
    assert _places(lay_out(_picture(card, *others), SIZE, LINE, second)) == _places(first)


@pytest.mark.parametrize("height", [300, 360, 600])
def test_tiles_keep_their_rows_when_the_height_changes(height: int) -> None:
    sizes = {vm: (64, 32, 16, 16, 8, 8, 4)[vm % 7] for vm in range(20)}
    picture = _picture(_card(0, sizes), *(_card(node, {}) for node in (1, 2, 3)))
    first = lay_out(picture, SIZE, LINE)
    other = lay_out(picture, QSizeF(SIZE.width(), height), LINE, first)
    assert other.cards[0].rows == first.cards[0].rows
    if height < SIZE.height():
        assert _places(lay_out(picture, SIZE, LINE, other)) == _places(first)


def test_tiles_fill_their_rows_and_stay_put_when_a_pane_opens() -> None:
    sizes = {vm: (64, 32, 16, 13, 8, 6, 3)[vm % 7] for vm in range(20)}
    picture = _picture(*(_card(node, sizes, capacity=1024) for node in range(4)))
    first = lay_out(picture, SIZE, LINE, None, _name_width)
    card, places = first.cards[0], _places(first)
    assert [places[row[-1]].right() for row in card.rows[:-1]] == pytest.approx(
        [card.well.right()] * (len(card.rows) - 1)
    )
    assert _places(lay_out(picture, SIZE - QSizeF(0, 80), LINE, first, _name_width)) == places


def test_a_migration_spares_the_tiles_of_the_cards_that_it_passes(qtbot: QtBot) -> None:
    target = replace(_card(2, {}), tiles=(VmTile(0, "VM0", 64 * GIB, is_outline=True),))
    picture = _picture(_card(0, {0: 64}), _card(1, dict.fromkeys(range(1, 9), 32)), target)
    line = MigrationLine(0, 0, 0, 2, 0.5, "Pass 1, 2 GB to copy")
    layout = lay_out(replace(picture, migrations=(line,)), SIZE, LINE)
    (route,) = routes_of(layout, CardStyle(LIGHT, QFont()))
    assert route.label is not None
    for _, rect in layout.tiles_of(frozenset(range(1, 9))):
        assert not rect.intersects(route.label)
        assert not any(rect.contains(route.path.pointAtPercent(step / 100)) for step in range(101))


def _maximum() -> ClusterPicture:
    cards = [_card(node, dict.fromkeys(range(125 * node, 125 * node + 125), 4)) for node in range(64)]
    volumes = tuple(VolumeCard(number, f"Volume{number}", 0.5, "") for number in range(64))
    return ClusterPicture((CardGroup("North", tuple(cards[:32])), CardGroup("South", tuple(cards[32:]))), volumes)


def test_eight_thousand_vms_fit_as_squares_that_keep_their_places() -> None:
    picture, size = _maximum(), QSizeF(1008, 480)
    layout = lay_out(picture, size, LINE)
    assert layout.is_small
    assert layout.min_height <= size.height()
    assert max(rect.bottom() for _, rect in layout.volumes) <= size.height()
    assert not any(_overlap(one.rect, other.rect) for one, other in combinations(layout.cards.values(), 2))
    places = _places(layout)
    assert len({(rect.x(), rect.y()) for rect in places.values() if layout.cards[0].well.contains(rect)}) == 125
    north, first = picture.groups[0], picture.cards[0]
    swapped = replace(first, tiles=(*first.tiles[1:], VmTile(9000, "New", GIB)))
    changed = replace(picture, groups=(replace(north, cards=(swapped, *north.cards[1:])), picture.groups[1]))
    places[9000] = places.pop(0)
    assert _places(lay_out(changed, size, LINE, layout)) == places


def _contrast(one: QColor, other: QColor) -> float:
    def luminance(colour: QColor) -> float:
        parts = (colour.redF(), colour.greenF(), colour.blueF())
        linear = [part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]
        return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2] + 0.05

    return max(luminance(one) / luminance(other), luminance(other) / luminance(one))


@pytest.mark.parametrize("scheme", [LIGHT, DARK, CONTRAST], ids=lambda scheme: scheme.name)
def test_tile_names_are_shown_and_readable_on_every_shade(qtbot: QtBot, scheme: Colors) -> None:
    inks = CardStyle(scheme, QFont())
    assert min(map(_contrast, inks.shades, inks.on_shades, strict=False)) >= 4.5
    layout = lay_out(_picture(replace(_card(0, {0: 128, 1: 128}), shades=bytes((1, 4)))), SIZE, LINE)
    image = QImage(SIZE.toSize(), QImage.Format.Format_RGB32)
    painter = QPainter(image)
    paint_cards(painter, layout, inks)
    painter.end()
    forget_icons()
    corners = [rect.topLeft().toPoint() + QPoint(8, 8) for rect in _places(layout).values()]
    assert [image.pixelColor(one) for one in corners] == [inks.shades[1], inks.shades[4]]


@pytest.fixture
def view(qtbot: QtBot, monkeypatch: pytest.MonkeyPatch) -> Iterator[CardsView]:
    """Two cards. The first has VM0 above VM1."""
    monkeypatch.setattr(canvas, "wants_less_motion", lambda: False)
    made = CardsView()
    qtbot.addWidget(made)
    made.resize(460, 400)
    made.show()
    made.show_picture(_picture(_card(0, {0: 128, 1: 96}), _card(1, {2: 128})))
    yield made
    forget_icons()


def test_keys_go_through_cards_tiles_and_volumes(qtbot: QtBot, view: CardsView) -> None:
    keys = Qt.Key
    steps = (
        (keys.Key_Home, node_ref(0)),
        (keys.Key_Down, vm_ref(0)),
        (keys.Key_Right, vm_ref(2)),
        (keys.Key_Left, vm_ref(0)),
        (keys.Key_Down, vm_ref(1)),
        (keys.Key_Down, Ref(Kind.VOLUME, 0)),
        (keys.Key_PageUp, node_ref(1)),
    )
    for key, ref in steps:
        qtbot.keyClick(view, key)
        assert view.selected == (ref,)
    with qtbot.waitSignal(view.opened, check_params_cb=lambda ref: ref == node_ref(1)):
        qtbot.keyClick(view, keys.Key_Return)
    qtbot.keyClick(view, keys.Key_Down)
    qtbot.keyClick(view, keys.Key_Left, Qt.KeyboardModifier.ShiftModifier)
    assert view.selected == (vm_ref(0), vm_ref(2))


def test_rubber_band_selects_vms_and_drags_them_all(qtbot: QtBot, view: CardsView) -> None:
    qtbot.mousePress(view, LEFT, pos=point_of(view, node_ref(0)))
    qtbot.mouseMove(view, point_of(view, vm_ref(2)))
    qtbot.mouseRelease(view, LEFT, pos=point_of(view, vm_ref(2)))
    assert view.selected == (vm_ref(0), vm_ref(2))
    qtbot.mouseClick(view, LEFT, Qt.KeyboardModifier.ControlModifier, point_of(view, vm_ref(1)))
    with qtbot.waitSignal(view.drag_wanted) as dragged:
        qtbot.mousePress(view, LEFT, pos=point_of(view, vm_ref(0)))
        qtbot.mouseMove(view, point_of(view, node_ref(1)))
    qtbot.mouseRelease(view, LEFT)
    assert sorted(dragged.args[0]) == [0, 1, 2]
    qtbot.mouseClick(view, LEFT, pos=point_of(view, vm_ref(1)))
    assert view.selected == (vm_ref(1),)


def test_screen_readers_find_every_card_tile_and_volume_by_name(view: CardsView) -> None:
    view.spoken.renew()
    spoken = QAccessible.queryAccessibleInterface(view)
    names = {spoken.child(number).text(QAccessible.Text.Name) for number in range(spoken.childCount())}
    assert names == {"HOST0", "HOST1", "VM0, 128 GB", "VM1, 96 GB", "VM2, 128 GB", "Volume1, 5 of 10 TB, HOST0"}


@pytest.mark.slow
def test_focused_square_is_announced_among_thousands(
    qtbot: QtBot, view: CardsView, monkeypatch: pytest.MonkeyPatch
) -> None:
    focused: list[str] = []
    monkeypatch.setattr(QAccessible, "isActive", lambda: True)
    monkeypatch.setattr(
        QAccessible, "updateAccessibility", lambda event: focused.append(event.object().accessibleName())
    )
    view.show_picture(_maximum())
    for key in (Qt.Key.Key_Home, Qt.Key.Key_Down, Qt.Key.Key_Down):
        qtbot.keyClick(view, key)
    assert focused == ["HOST0", "VM0, 4 GB", "VM1, 4 GB"]
    assert [ref for ref in view.spoken.parts if ref.kind is Kind.VM] == [vm_ref(1)]


def _migrating(*, is_moving: bool) -> ClusterPicture:
    target = _card(1, {2: 128})
    target = replace(target, tiles=(*target.tiles, VmTile(1, "VM1", 96 * GIB, is_outline=True)))
    line = MigrationLine(7, 1, 0, 1, 0.5, "Pass 1")
    return replace(_picture(_card(0, {0: 128, 1: 96}), target), migrations=(line,), is_moving=is_moving)


def test_moving_dots_repaint_little_and_leave_nothing_behind(view: CardsView, monkeypatch: pytest.MonkeyPatch) -> None:
    seconds = count(step=0.04)
    monkeypatch.setattr(canvas, "time", Mock(monotonic=lambda: next(seconds)))
    view.show_picture(_migrating(is_moving=True))
    painted_pixels = []
    paint = view.paint

    def measuring(painter: QPainter, sight: QRegion) -> None:
        painted_pixels.append(sum(rect.width() * rect.height() for rect in sight))
        paint(painter, sight)

    monkeypatch.setattr(view, "paint", measuring)
    for _ in range(30):
        view.findChild(QTimer, "cards animation").timeout.emit()
        QApplication.processEvents()
    assert 0 < painted_pixels[-1] < 0.02 * view.width() * view.height()
    on_screen = view.screen().grabWindow(view.winId()).toImage().convertToFormat(QImage.Format.Format_RGB32)
    assert on_screen == view.grab().toImage().convertToFormat(QImage.Format.Format_RGB32)


def test_frames_are_painted_only_while_something_moves(
    qtbot: QtBot, view: CardsView, monkeypatch: pytest.MonkeyPatch
) -> None:
    view.show_picture(_migrating(is_moving=True))
    assert view._timer.isActive()
    view.show_picture(_migrating(is_moving=False))
    assert not view._timer.isActive()
    view.show_picture(_picture(_card(0, {1: 96}), _card(1, {2: 128, 0: 128})))
    assert view._timer.isActive()
    qtbot.waitUntil(lambda: not view._timer.isActive(), timeout=20_000)
    monkeypatch.setattr(canvas, "wants_less_motion", lambda: True)
    view.show_picture(_migrating(is_moving=True))
    assert not view._timer.isActive()


@pytest.mark.parametrize("scheme", [LIGHT, DARK, CONTRAST], ids=lambda scheme: scheme.name)
def test_narrow_gauge_of_an_unread_volume_looks_like_no_level(qtbot: QtBot, scheme: Colors) -> None:
    shares = (None, 0.0, 1.0)
    volumes = tuple(VolumeCard(number, f"Volume{number}", shares[number % 3], "") for number in range(900))
    layout = lay_out(replace(_maximum(), volumes=volumes), SIZE, LINE)
    image = QImage(SIZE.toSize() * 3, QImage.Format.Format_RGB32)
    image.fill(0)
    painter = QPainter(image)
    paint_surroundings(painter, layout, CardStyle(scheme, QFont()))
    painter.end()
    rects = [rect for _, rect in layout.volumes[:3]]
    assert rects[0].width() < 9
    middles = [QPoint(int(rect.center().x()), int(rect.center().y())) for rect in rects]
    unread, empty, full = ({image.pixel(middle + QPoint(0, down)) for down in range(2)} for middle in middles)
    assert unread not in (empty, full)


@pytest.mark.parametrize("width", range(150, 330, 12))
def test_free_memory_in_the_head_of_a_card_is_never_cut(
    qtbot: QtBot, monkeypatch: pytest.MonkeyPatch, width: int
) -> None:
    written: dict[str, float] = {}

    def note_spare_width(_painter: QPainter, rect: QRectF, text: str, font: QFont, *_rest: object) -> None:
        written[text] = rect.width() - painting.text_width(font, text)

    monkeypatch.setattr(painting, "write", note_spare_width)
    card = replace(_card(0, {}), footer="18.3 GB will be free", short_footer="18.3 GB left")
    card = replace(card, cpu_percent=14, is_cpu_assumed=True)
    image = QImage(width, 100, QImage.Format.Format_RGB32)
    with QPainter(image) as painter:
        painting._paint_head(painter, card, QRectF(image.rect()), CardStyle(LIGHT, QFont()), has_footer=False)
        painting._paint_bars(painter, card, QRectF(image.rect()), CardStyle(LIGHT, QFont()))
    assert all(spare >= 0 for text, spare in written.items() if "GB" in text)
    if width > 300:
        assert written.keys() >= {"18.3 GB will be free", "14 % (assumed)"}


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.lists(st.sampled_from((None, *VmRole)), max_size=9), st.sampled_from((1, 4, 30)), st.integers(0, 400))
def test_card_of_a_job_shows_each_vm_once_and_cuts_no_name(kinds: list[VmRole | None], times: int, height: int) -> None:
    vms = range(len(kinds) * times)
    roles = {vm: role for vm, role in enumerate(kinds * times) if role is not None}
    moving = frozenset(list(roles)[-2:])
    card = replace(_card(0, dict.fromkeys(vms, 2)), focus=JobFocus(roles, moving, names_only_foremost=times > 4))
    picture = ClusterPicture((CardGroup("", (card,)),), is_of_job=True)
    placed = lay_out(picture, QSizeF(180, height), LINE, None, _name_width).cards[0]
    named = {tile.vm for tile, _ in placed.tiles()}
    blocks = [block.vms for block, _ in placed.blocks]
    assert moving <= named <= set(roles)
    assert named in (set(roles), moving) if times > 4 else len(named) >= min(len(roles), (height - 200) // LINE)
    assert len(roles) > 6 or named == set(roles)
    assert sorted([*named, *(vm for block in blocks for vm in block)]) == list(vms)
    assert len(roles) == len(vms) or blocks[-1] == set(vms) - set(roles)
    assert all(block.tile.name.startswith(f"{len(block.vms)} ") for block, _ in placed.blocks)
    assert all(rect.width() > _name_width(tile.name) for tile, rect in placed.tiles())
    rects = [*placed.rects, *(rect for _, rect in placed.blocks)]
    assert all(rect.height() >= LINE and rect.bottom() <= placed.well.bottom() for rect in rects)
    assert not any(_overlap(*pair) for pair in combinations(rects, 2))


def test_vm_without_room_for_its_name_is_named_on_its_line(qtbot: QtBot) -> None:
    source = _card(0, {135: 1}, capacity=4096)
    target = replace(source, node=1, tiles=(replace(source.tiles[0], is_outline=True),))
    picture = replace(_picture(source, target), migrations=(MigrationLine(1, 135, 0, 1, 0.0, "Setting up"),))
    (route,) = routes_of(lay_out(picture, SIZE, LINE), CardStyle(LIGHT, QFont()))
    assert route.migration.label == "VM135: Setting up"


@pytest.mark.parametrize("scheme", [LIGHT, DARK])
def test_only_a_refusal_has_a_red_band(qtbot: QtBot, scheme: Colors) -> None:
    style = CardStyle(scheme, QFont())
    assert [rating for rating in Rating if style.band(rating) == QColor(scheme.red_band)] == [Rating.BAD]
