"""The picture of sockets, cores and threads."""

import pytest
from PySide6.QtCore import QRectF

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB
from hvgui.gui.cards.processor_picture import ProcessorPicture, shown_processors
from hvgui.gui.features.vms.processor_labels import logical_text
from tests.harness.clusters.small_cluster import small_record
from tests.harness.inventories.barely_read import barely_read, barely_read_record


@pytest.fixture
def picture(qtbot):
    widget = ProcessorPicture()
    qtbot.addWidget(widget)
    widget.resize(460, 220)
    return widget


def _on(release, processor):
    return shown_processors(Cluster(small_record(profile=PROFILES[release])), processor, None)


def test_only_the_threads_that_the_release_uses_are_filled_and_all_alike(picture):
    picture.show_processors(_on(TEST_LAB, Processor(sockets=4, cores_per_socket=6)))
    assert (
        picture.summary()
        == "4 sockets × 6 cores × 2 threads = 48. Hyper-V uses at most 32 of these 48 logical processors."
    )
    image = picture.grab().toImage()
    corner = picture._socket_area().topLeft()
    middles = [thread.center() + corner for socket in picture.sockets() for thread in socket.threads]
    colors = [image.pixel(middle.toPoint()) for middle in middles]
    assert [color == colors[0] for color in colors] == [True] * 32 + [False] * 16


@pytest.mark.parametrize(("release", "is_refused"), [(TEST_LAB, True), ("2022", True), ("2025", False)])
def test_largest_machine_has_a_bar_for_each_socket(picture, release, is_refused):
    picture.show_processors(_on(release, PROCESSOR_MODELS["xeon-6972p"].processor(8)))
    picture.grab()
    assert picture.shown.figure.endswith("= 1,536")
    assert [socket.threads for socket in picture.sockets()] == [()] * 8
    assert picture.shown.is_refused is is_refused


@pytest.mark.parametrize("sockets", [1, 3, 8])
def test_every_model_stays_inside_the_picture_with_all_of_its_threads(picture, sockets):
    for model in PROCESSOR_MODELS.values():
        picture.show_processors(_on("2025", model.processor(sockets)))
        assert len(picture.sockets()) == sockets
        for socket in picture.sockets():
            assert QRectF(picture.rect()).contains(socket.rect)
            assert len(socket.threads) in (0, model.cores_per_socket * model.threads_per_core)
            assert all(map(socket.rect.contains, socket.threads))


def test_unread_layout_is_only_a_count(picture, tmp_path):
    inventory = barely_read()
    read, counted, unread = inventory["hosts"]
    read["Processors"] = [{"Name": "Intel Xeon Gold 6130", "NumberOfCores": 16, "NumberOfLogicalProcessors": 32}]
    for host in (read, counted):
        host["VMHost"]["LogicalProcessorCount"] = 32
    for host in (counted, unread):
        host.pop("Processors", None)
    del unread["VMHost"]
    cluster = Cluster(barely_read_record(tmp_path, inventory))
    seen = []
    for node in cluster.nodes.values():
        picture.show_processors(shown_processors(cluster, node.processor, node))
        picture.grab()
        seen.append((picture.shown.figure, len(picture.sockets())))
    assert seen == [("1 socket × 16 cores × 2 threads = 32", 1), ("32 logical processors", 0), ("Not read", 0)]
    assert "×" not in logical_text(cluster, cluster.nodes[1])
