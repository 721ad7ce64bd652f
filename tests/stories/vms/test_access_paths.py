"""SLAT and enlightenment as two ways through the machine."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QTimer
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QCheckBox

from hvgui.cluster.records.vm_settings import Guest, NetworkAdapter
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB
from hvgui.cluster.values.ids import NetworkId
from hvgui.gui.cards import dot_clock
from hvgui.gui.features.vms.processor_comparison import ProcessorComparison
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.window.user_actions import run_command, select_object, visible_question, visible_widget

pytestmark = pytest.mark.slow


def _page(qtbot, app):
    page = visible_widget(app, ProcessorComparison)
    qtbot.waitUntil(lambda: bool(page.picture.ways))
    page.picture.grab()
    return page


def _menu_entry(app, ref, page):
    select_object(app, ref)
    return app.window.registry.context_menu(app.window).findChild(QAction, f"cluster.compare#{page}")


def _marks(app):
    return [way.is_present for way in visible_widget(app, ProcessorComparison).picture.ways]


def test_slat_saves_the_detour_through_the_hypervisor(qtbot, furnished):
    app = furnished(small_record(profile=PROFILES["2012 R2"]))
    select_object(app, node_ref(0))
    app.window.panes.details.overview.hardware.slat_link.click()
    page = _page(qtbot, app)
    slow, fast = page.picture.ways
    assert _marks(app) == [False, True]
    assert [station.name for station in slow.stations + fast.stations if station.is_detour] == ["Hypervisor"]
    for way in (slow, fast):
        parts = way.bars[0].parts
        assert [part.text.split()[0] for part in parts] == ["Guests", "Overhead", "Idle"]
        assert sum(part.share for part in parts) == pytest.approx(1.0)
    assert slow.bars[0].parts[1].share > 4 * fast.bars[0].parts[1].share
    assert page.answer.brief.figures_text.endswith("% host CPU saved, 1 MB memory saved")


def _open_slat(qtbot, furnished):
    app = furnished(small_record(profile=PROFILES["2012 R2"]))
    _menu_entry(app, node_ref(0), "slat").trigger()
    return app, _page(qtbot, app)


def test_sentence_on_slat_has_the_figures_of_the_bars(qtbot, furnished):
    busy_vms = tuple(replace(small_vm(number), vcpus=4) for number in range(4))
    app = furnished(small_record(busy_vms, profile=PROFILES["2012 R2"]))
    _menu_entry(app, node_ref(0), "slat").trigger()
    page = _page(qtbot, app)
    assert [way.bars[0].parts[0].text for way in page.picture.ways] == ["Guests 90 %", "Guests 98 %"]
    assert page.answer.brief.outcome.endswith("get 98 % of its processor time instead of 90 %.")
    assert page.answer.brief.figures_text.startswith("8 % host CPU saved")


def test_dots_only_move_while_the_clock_runs_and_they_are_seen(qtbot, furnished, monkeypatch):
    monkeypatch.setattr(dot_clock, "wants_less_motion", lambda: False)
    app, page = _open_slat(qtbot, furnished)
    timer = page.picture.findChild(QTimer, "move dots")
    assert not timer.isActive()
    still = page.picture.grab().toImage()
    app.bridge.session.play()
    qtbot.waitUntil(lambda: page.picture.grab().toImage() != still)

    page.window().showMinimized()
    qtbot.waitUntil(lambda: not timer.isActive())
    page.window().showNormal()
    qtbot.waitUntil(timer.isActive)
    app.bridge.session.pause()
    qtbot.waitUntil(lambda: not timer.isActive())

    app.bridge.session.play()
    qtbot.waitUntil(timer.isActive)
    monkeypatch.setattr(dot_clock, "wants_less_motion", lambda: True)
    qtbot.waitUntil(lambda: not timer.isActive())


def test_controls_stand_in_one_row_above_the_answer_until_a_comparison_has_a_form(qtbot, furnished):
    _, page = _open_slat(qtbot, furnished)
    window = page.window()

    def middle(widget):
        return widget.mapTo(window, widget.rect().center())

    qtbot.waitUntil(lambda: abs(middle(window.subject).y() - middle(page.busy).y()) <= 2)
    assert middle(page.busy).y() < middle(page.answer.banner).y()
    window.offer_list(is_offered=False)
    qtbot.waitUntil(lambda: page.picture.width() > 0.9 * window.width())

    window.offer_list(is_offered=True)
    window.subject.setFocus()
    window.subject.setCurrentIndex(1)
    assert window.focusWidget() is window.subject
    window.rows.choose("migration")
    qtbot.waitUntil(lambda: window.subject.isVisible() and middle(window.subject).x() < window.rows.width())
    assert window.page.isVisible()
    assert [box for box in window.findChildren(QCheckBox, "busy guests") if box.isVisible()] == []


def test_link_installs_the_drivers_and_the_mark_moves(qtbot, furnished):
    adapter = NetworkAdapter("Network adapter", "00-15-5D-00-00-01", NetworkId(0))
    linux = replace(small_vm(), guest=Guest("Linux", integration_components=False), adapters=(adapter,))
    app = furnished(small_record((linux,), profile=PROFILES[TEST_LAB]))
    _menu_entry(app, vm_ref(0), "enlightenment").trigger()
    page = _page(qtbot, app)
    assert _marks(app) == [True, False]
    assert page.answer.brief.figures_text.startswith("9.4× network")
    assert [way.bars[0].parts[0].share for way in page.picture.ways] == pytest.approx([1 / 9.4, 1.0], rel=0.01)
    link = page.answer.banner.remedy_button
    link.click()
    question = visible_question(app, "install drivers")
    qtbot.waitUntil(question.buttons.main.isEnabled)
    question.buttons.main.click()
    qtbot.waitUntil(lambda: _marks(app) == [False, True])
    assert not link.isVisible()

    run_command(app, "edit.undo")
    qtbot.waitUntil(lambda: _marks(app) == [True, False])
    assert app.bridge.cluster.vms[0].guest == linux.guest, "it was one step"
    app.bridge.submit(TurnOffVm(linux.id))
    qtbot.waitUntil(lambda: _marks(app) == [])


@pytest.mark.parametrize(("release", "has_slat_choice"), [("2012 R2", True), ("2016", False)])
def test_right_click_offers_them_where_both_ways_are_possible(furnished, release, has_slat_choice):
    vms = (small_vm(0), replace(small_vm(1), generation=2))
    app = furnished(small_record(vms, profile=PROFILES[release]))
    assert bool(_menu_entry(app, node_ref(0), "slat")) is has_slat_choice
    assert _menu_entry(app, vm_ref(0), "enlightenment").isEnabled()
    assert _menu_entry(app, vm_ref(1), "enlightenment") is None


def test_import_gets_no_figure_for_a_limit_that_was_not_read(qtbot, furnished, tmp_path):
    record = cluster_of(realistic_inventory(), tmp_path).record()
    chosen = replace(next(vm for vm in record.vms if vm.is_running and vm.disks), generation=1, adapters=())
    app = furnished(replace(record, vms=tuple(chosen if vm.id == chosen.id else vm for vm in record.vms)))
    _menu_entry(app, vm_ref(chosen.id), "enlightenment").trigger()
    page = _page(qtbot, app)
    assert [way.bars for way in page.picture.ways] == [(), ()]
    assert "×" not in page.answer.brief.figures_text
    assert "IOPS" in page.answer.brief.outcome
