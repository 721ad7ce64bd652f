"""The bars of room: their figures, their layout, and what the mouse and the keys do with a block."""

from random import Random

import pytest
from PySide6.QtCore import Qt

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.gui.space.room import Claim, ClaimState, RoomBar, describe_free, room_bars
from hvgui.gui.space.room_layout import MIN_BLOCK_PIXELS, lay_out_bars
from hvgui.gui.space.room_picture import RoomPicture
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.window.drawn_text import drawn_text

WIDTH = 600
READABLE = 50


def _bar(capacity, other, *sizes, state=ClaimState.COMING, place=0):
    claims = [Claim((place, row), f"VM{place}{row}", place, size * GIB, state) for row, size in enumerate(sizes)]
    return RoomBar(place, f"NODE{place}", capacity and capacity * GIB, other * GIB, 3, claims)


@pytest.mark.parametrize(
    ("bar", "block_counts", "break_count"),
    [
        (_bar(44, 30, 4, 8), [1, 1], 0),
        (_bar(900, 500, 16, 16), [1, 1], 2),  # Each VM is 2 % of its node.
        (_bar(900, 860, 16, 16), [1, 1], 1),  # The little that is free stays to scale.
        (_bar(900, 500, *[4] * 14), [14], 2),
        (_bar(44, 40, 8, 8, 8, state=ClaimState.LEFT_OUT), [3], 0),
    ],
)
def test_blocks_can_be_read(bar, block_counts, break_count):
    (layout,) = lay_out_bars([bar], WIDTH, READABLE)
    assert [len(block.claims) for block in layout.blocks] == block_counts
    assert min(block.width for block in layout.blocks) >= READABLE - 0.01
    assert len(layout.breaks) == break_count


def test_blocks_share_a_scale_and_no_excess_is_cut_off():
    dice = Random(1)
    for _ in range(300):
        bars = []
        for place in range(dice.randint(1, 4)):
            capacity = dice.choice((40, 900, 9000))
            sizes = [dice.choice((1, 4, 64, 2000)) for _ in range(dice.randint(0, 6))]
            bars.append(_bar(capacity, dice.randint(0, capacity), *sizes, place=place))
        layouts = lay_out_bars(bars, WIDTH, READABLE)
        blocks = [block for layout in layouts for block in layout.blocks if block.width > MIN_BLOCK_PIXELS]
        scales = [block.width / sum(claim.size_bytes for claim in block.claims) for block in blocks]
        assert scales == pytest.approx(scales[:1] * len(scales), rel=1e-6, abs=0)
        for layout in layouts:
            assert layout.right <= WIDTH + 0.01
            assert (layout.right > layout.end + 1) == (layout.bar.free_bytes < 0)


def test_block_that_arrives_shares_the_place_of_one_that_leaves():
    leaving = _bar(44, 24, 16, state=ClaimState.LEAVING)
    bar = leaving._replace(claims=[*_bar(44, 24, 12).claims, *leaving.claims])
    (layout,) = lay_out_bars([bar], WIDTH, READABLE)
    assert (bar.free_bytes, bar.excess_bytes, layout.is_shared) == (8 * GIB, 0, True)
    assert layout.blocks[0].left == layout.blocks[1].left


def test_what_a_volume_has_booked_for_a_block_is_not_gray_too():
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 24))
    (bar,) = room_bars(cluster, [Claim.present(1, "VM01", StoragePlace(VOLUME1), 24 * GIB, 1)])
    assert (bar.other_bytes, bar.other_count, bar.free_bytes) == (100 * GIB, 1, 900 * GIB)


def _unread(state, size, made_up):
    booked = size if state is ClaimState.LEAVING else 0
    return Claim(0, "VM", 0, size * GIB, state, booked * GIB, is_size_known=False, made_up_bytes=made_up * GIB)


@pytest.mark.parametrize(
    ("claims", "text"),
    [
        ([_unread(ClaimState.COMING, 8, 0)], "≤ 92 GB"),  # Only its memory file is counted.
        ([_unread(ClaimState.COMING, 48, 40)], "≤ 92 GB"),
        ([_unread(ClaimState.COMING, 135, 127)], "≤ 92 GB"),  # Only the stand-in doesn't fit.
        ([_unread(ClaimState.COMING, 235, 127)], "Lacks 8 GB"),
        ([_unread(ClaimState.LEAVING, 48, 40)], "≥ 52 GB"),
        ([_unread(ClaimState.COMING, 8, 0), _unread(ClaimState.LEAVING, 8, 0)], "Not known"),
    ],
)
def test_bound_on_free_room_holds_whatever_the_unread_sizes_are(claims, text):
    bar = _bar(200, 100)._replace(claims=claims)
    assert describe_free(bar).replace("\N{NO-BREAK SPACE}", " ") == text


@pytest.fixture
def picture(qtbot):
    picture = RoomPicture()
    qtbot.addWidget(picture)
    picture.resize(700, 220)
    picture.list_targets = lambda _key: {1: "NODE1 is paused.", 2: ""}
    picture.show_bars([_bar(44, 30, 8), _bar(44, 10, place=1), _bar(44, 20, place=2), _bar(None, 0, 4, place=3)])
    picture.show()
    return picture


def _middle_of(picture, beginning):
    item = next(item for item in picture.items() if picture.text_of(item).startswith(beginning))
    return picture.place_of(item).center().toPoint()


@pytest.mark.parametrize(("target", "drops"), [("NODE2", [((0, 0), 2)]), ("NODE1", []), ("NODE0", [])])
def test_block_is_dragged_to_a_bar_that_can_take_it(qtbot, picture, target, drops):
    dropped = []
    picture.dropped.connect(lambda key, place: dropped.append((key, place)))
    qtbot.mousePress(picture, Qt.MouseButton.LeftButton, pos=_middle_of(picture, "VM00"))
    qtbot.mouseMove(picture, _middle_of(picture, target))
    qtbot.mouseRelease(picture, Qt.MouseButton.LeftButton, pos=_middle_of(picture, target))
    assert dropped == drops


def test_keys_reach_each_block_and_send_it_past_a_bar_that_refuses(qtbot, picture):
    dropped = []
    picture.dropped.connect(lambda key, place: dropped.append((key, place)))
    assert "NODE0 has 44 GB for VMs" in picture.accessibleDescription()
    picture.show_chosen(0)
    qtbot.keyClick(picture, Qt.Key.Key_Right)
    assert picture.accessibleDescription() == "VM00 gets 8 GB on NODE0."
    qtbot.keyClick(picture, Qt.Key.Key_Down, Qt.KeyboardModifier.ShiftModifier)
    assert dropped == [((0, 0), 2)]


def test_room_that_was_not_read_is_never_free(picture):
    assert "Not known" in drawn_text(picture)
    assert "NODE3: it isn't known how much is free." in picture.summary()
