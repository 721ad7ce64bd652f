"""The cluster's picture in a job: dashed arrivals, marked nodes and VMs, and choosing a node."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import node_ref

FIRST, SECOND = NodeId(0), NodeId(1)


@pytest.fixture
def picture(qtbot: QtBot, office_facts: ClusterView) -> JobPicture:
    picture = JobPicture(office_facts, "picture")
    qtbot.addWidget(picture)
    picture.resize(700, 300)
    picture.show()
    picture.show_outlook(Outlook())
    return picture


def test_an_outlook_is_drawn_over_the_present(picture: JobPicture, office_facts: ClusterView) -> None:
    cluster = office_facts.cluster
    vm = next(vm for vm in cluster.vms_on(FIRST) if cluster.vms[vm].is_running)
    mark = NodeMark("Fails", Rating.BAD)
    picture.show_outlook(Outlook(arrivals={vm: SECOND}, nodes={FIRST: mark}, troubles={vm: ("Down", Rating.WARNING)}))
    source, target, _ = picture.cards.placed.picture.cards
    assert (source.state, source.tone) == ("Fails", Rating.BAD)
    assert [tile.vm for tile in source.tiles if tile.tone is Rating.WARNING] == [vm]
    assert [tile.vm for tile in target.tiles if tile.is_outline] == [vm]
    assert target.footer.endswith("will be free")


def test_a_node_is_chosen_by_mouse_and_by_keyboard(qtbot: QtBot, picture: JobPicture) -> None:
    chosen: list[NodeId] = []
    picture.node_clicked.connect(chosen.append)
    cards = picture.cards
    qtbot.mouseClick(cards, Qt.MouseButton.LeftButton, pos=cards.placed.cards[SECOND].rect.center().toPoint())
    cards.go_to(node_ref(FIRST))
    qtbot.keyClick(cards, Qt.Key.Key_Space)
    assert chosen == [SECOND, FIRST]


def test_vm_that_will_restart_counts_with_its_startup_memory(picture: JobPicture, office_facts: ClusterView) -> None:
    cluster = office_facts.cluster
    vm = next(cluster.vms[vm] for vm in cluster.vms_on(FIRST) if cluster.vms[vm].is_running)
    startup_bytes = vm.memory.settings.startup_bytes
    cluster.put(replace(vm, assigned_bytes=startup_bytes // 4))
    picture.show_outlook(Outlook(arrivals={vm.id: SECOND}, restarting=frozenset({vm.id})))
    free_bytes = cluster.free_bytes_on(SECOND) - startup_bytes
    assert picture.cards.placed.picture.cards[1].footer == f"{format_bytes(free_bytes)} will be free"


def test_memory_that_will_be_free_counts_the_vms_that_leave(picture: JobPicture, office_facts: ClusterView) -> None:
    cluster = office_facts.cluster
    coming = next(cluster.vms[vm] for vm in cluster.vms_on(FIRST) if cluster.vms[vm].is_running)
    leaving = next(cluster.vms[vm] for vm in cluster.vms_on(SECOND) if cluster.vms[vm].is_running)
    picture.show_outlook(Outlook(arrivals={coming.id: SECOND, leaving.id: FIRST}))
    free_bytes = cluster.free_bytes_on(SECOND) - coming.memory_bytes + leaving.memory_bytes
    assert picture.cards.placed.picture.cards[1].footer == f"{format_bytes(free_bytes)} will be free"


def test_only_touched_vms_have_names_and_bars_tell_the_memory(picture: JobPicture, office_facts: ClusterView) -> None:
    cluster = office_facts.cluster
    vm = next(cluster.vms[vm] for vm in cluster.vms_on(FIRST) if cluster.vms[vm].is_running)
    picture.show_outlook(Outlook(arrivals={vm.id: SECOND}))
    for node in (FIRST, SECOND):
        placed = picture.cards.placed.cards[node]
        assert [tile.name for tile, _ in placed.tiles()] == [vm.name]
        assert [block.vms for block, _ in placed.blocks] == [set(cluster.vms_on(node)) - {vm.id}]
    whole_bytes = cluster.nodes[SECOND].memory_bytes
    used_bytes = whole_bytes - cluster.free_bytes_on(SECOND)
    assert placed.card.memory_percent == round(100 * used_bytes / whole_bytes)
    assert placed.card.coming_memory_percent == round(100 * (used_bytes + vm.memory_bytes) / whole_bytes)


def test_block_of_an_untouched_node_is_as_large_as_its_memory_is_full(picture: JobPicture) -> None:
    cards = [placed for placed in picture.cards.placed.cards.values() if placed.blocks]
    assert cards
    row_height = 1.6 * picture.cards.inks.line
    for placed in cards:
        ((_, block),) = placed.blocks
        assert block.height() <= max(row_height, placed.well.height() * placed.card.memory_percent / 100 + 1)
