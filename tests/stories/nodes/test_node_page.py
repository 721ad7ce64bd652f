"""A node's page shows the machine, and the picture of its processors follows the fields of dialogs."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB
from hvgui.gui.features.nodes.add_node_dialog import AddNodeDialog
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.card_actions import drag_to_point, drop_at_point
from tests.harness.window.user_actions import (
    answer_text,
    main_button,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow


def _page_of(app, node):
    select_object(app, node_ref(node))
    return app.window.panes.details.overview


def _figures(page):
    return {card.title: card.figure for card in page.node_graphs.cards.values()}


def _run_a_while(qtbot, app):
    app.bridge.session.play()
    qtbot.waitUntil(lambda: app.bridge.time_ns > 3e9)
    app.bridge.session.pause()


def test_page_shows_memory_processors_storage_and_load(qtbot, furnished):
    load = Load(disk_iops=LoadCurve(level=100.0))
    vms = tuple(replace(small_vm(number, owner=number), load=load) for number in (0, 1))
    app = furnished(small_record(vms))
    page = _page_of(app, 0)
    host = page.cards.placed.cards[0].card.host
    assert (host.use, host.text, host.share) == ("6 of 32 GB", "The host itself, 2 GB", 2 / 32)
    assert page.hardware.processors.shown.figure == "2 sockets × 4 cores × 2 threads = 16"
    assert "The VMs have 2 virtual processors" in page.hardware.processors.accessibleDescription()
    assert [row.name for row in page.hardware.storage.rows] == ["Volume1"]
    _run_a_while(qtbot, app)
    assert app.bridge.latest.vm_iops[1] > 1, "the other node's VM would count"
    qtbot.waitUntil(lambda: _figures(page)["Disks"] == Quantity.OPERATIONS.text_of(app.bridge.latest.vm_iops[0]))
    assert list(_figures(page)) == ["CPU", "Memory", "Disks", "Network"]
    select_object(app, Ref(Kind.CLUSTER))
    assert not page.hardware.isVisible()
    assert not page.node_graphs.isVisible()


@pytest.mark.parametrize(
    ("release", "sockets", "is_shown"), [("2022", 1, False), ("2016", 64, True), ("2012 R2", 1, True)]
)
def test_processors_are_only_shown_where_they_can_matter(furnished, release, sockets, is_shown):
    record = small_record(profile=PROFILES[release])
    processor = replace(record.nodes[0].processor, sockets=sockets, cores_per_socket=8)
    app = furnished(replace(record, nodes=tuple(replace(node, processor=processor) for node in record.nodes)))
    hardware = _page_of(app, 0).hardware
    assert (hardware.processors.isVisible(), hardware.storage.isVisible()) == (is_shown, True)


def test_keyboard_reaches_every_part_and_opens_a_volume(qtbot, furnished):
    app = furnished(small_record(profile=PROFILES[TEST_LAB]))
    page = _page_of(app, 0)
    hardware = page.hardware
    page.cards.setFocus()
    for stop in (hardware.slat_link, hardware.change_link, hardware.storage, *page.node_graphs.cards.values()):
        qtbot.keyClick(app.window.focusWidget(), Qt.Key.Key_Tab)
        assert app.window.focusWidget() is stop
    qtbot.keyClick(hardware.storage, Qt.Key.Key_Down)
    qtbot.keyClick(hardware.storage, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: app.window.panes.details.ref == Ref(Kind.VOLUME, 0))


def test_vm_that_is_dropped_on_a_volume_moves_its_storage_there(qtbot, furnished):
    record = small_record(profile=PROFILES["2019"])
    lun = replace(record.luns[0], id=9, name="Second LUN")
    volume = replace(record.volumes[0], id=1, name="Volume2", lun=lun.id)
    app = furnished(replace(record, luns=(*record.luns, lun), volumes=(*record.volumes, volume)))
    storage = _page_of(app, 0).hardware.storage
    point = storage.spots()[1].rect.center().toPoint()
    assert drag_to_point(storage, (0,), point)
    drop_at_point(storage, (0,), point)
    job = visible_widget(app, JobDialog).job
    qtbot.waitUntil(lambda: job.draft.requests == (MoveStorage(0, volume.id),))


def test_unread_node_gets_no_made_up_figures(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["hosts"][2]["VMHost"]
    inventory["hosts"][2].pop("Processors", None)
    app = furnished(barely_read_record(tmp_path, inventory))
    _run_a_while(qtbot, app)
    page = _page_of(app, 2)
    host = page.cards.placed.cards[2].card.host
    assert (host.use, host.share) == ("Not read", 0)
    assert set(_figures(page).values()) == {"–"}
    assert not page.hardware.slat_link.isVisible()
    page.hardware.change_link.click()
    assert visible_page(app, "node processors").subject.correcting is not None


@pytest.mark.parametrize(("release", "used_count", "is_refused"), [(TEST_LAB, 32, False), ("2008 R2", 64, True)])
def test_picture_follows_settings_and_add_node(qtbot, furnished, release, used_count, is_refused):
    app = furnished(small_record(profile=PROFILES[release]))
    _page_of(app, 1).hardware.change_link.click()
    settings = visible_page(app, "node processors")
    settings.models.value = "xeon-x7560"
    settings.sockets.value = 6
    shown = settings.picture.shown
    assert (shown.layout.logical, shown.used_count, shown.is_refused) == (96, used_count, is_refused)
    qtbot.waitUntil(lambda: "supports up to 64" in answer_text(settings) or main_button(settings).isEnabled())
    assert main_button(settings).isEnabled() is not is_refused
    settings.window().done(0)

    run_command(app, "cluster.add-node")
    dialog = visible_widget(app, AddNodeDialog)
    dialog.form.new_server.processor.value = "xeon-x7560"
    dialog.form.new_server.sockets.value = 6
    qtbot.waitUntil(lambda: dialog.processors.shown == shown)
    assert dialog.processors.isVisible()
    assert bool(dialog.job.draft.obstacle) is is_refused


def test_followed_node_shows_its_measurements_until_it_stops_answering(qtbot, follow):
    followed = follow(small_record(profile=PROFILES["2022"]))
    page = _page_of(followed.app, followed.node("NODE1"))
    followed.read(20)
    qtbot.waitUntil(lambda: "–" not in _figures(page).values())
    assert not page.hardware.change_link.isVisible()
    followed.simulated.silence("NODE1")
    followed.read(40)
    qtbot.waitUntil(lambda: set(_figures(page).values()) == {"–"})
