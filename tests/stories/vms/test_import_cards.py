"""Import shows one VM becoming two: each ID changes when it really does, and both cards have their true states."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPoint, Qt
from PySide6.QtGui import QContextMenuEvent, QGuiApplication
from PySide6.QtWidgets import QApplication, QMenu

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VmState, sid_of
from hvgui.cluster.results.rating import NEUTRAL
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.import_vm.identities import IdChange
from hvgui.gui.features.vms.import_vm.import_types import ImportType
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.clusters.small_cluster import CLIENTS, small_record, small_vm
from tests.harness.request_cases.import_labs import NEW_ID
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.live_dialogs import pause
from tests.harness.window.user_actions import is_accepted, run_command, select_object, visible_widget, wait_for_color

_OFF = small_vm(state=VmState.OFF)
ORIGINAL = replace(
    _OFF,
    disks=(replace(_OFF.disks[0], file_bytes=GIB),),
    adapters=(NetworkAdapter("Network Adapter", "00-15-5D-FF-00-01", CLIENTS),),
)


class Importer:
    def __init__(self, qtbot, furnished, original=ORIGINAL):
        self.qtbot = qtbot
        self.app = furnished(small_record((original,)))
        self.bridge = self.app.bridge
        select_object(self.app, vm_ref(original.id))
        run_command(self.app, "file.import-vm")
        self.dialog = visible_widget(self.app, ImportDialog)
        self.dialog.resize(SIZE)

    @property
    def cards(self):
        return self.dialog.graphs.cards

    @property
    def pair(self):
        self.qtbot.waitUntil(lambda: not self.dialog.job.draft.is_checking)
        self.dialog.redraw()
        return self.cards.pair

    @property
    def changes(self):
        return [row.change for row in self.pair.rows]

    @property
    def screen(self):
        return drawn_text(self.dialog.guest_screen)

    def sends(self):
        self.qtbot.waitUntil(lambda: is_accepted(self.dialog) and self.dialog.job.forecast.is_current)
        wait_for_color(self.dialog)
        self.dialog.accept()
        self.qtbot.waitUntil(lambda: self.dialog.job.copied_share > 0)
        pause(self.qtbot, self.dialog)

    def waits(self, seconds, *requests):
        for request in requests:
            self.bridge.submit(request)
        end_ns = self.bridge.time_ns + seconds * NANOSECONDS
        self.bridge.skip_to(end_ns)
        self.qtbot.waitUntil(lambda: self.bridge.time_ns >= end_ns)
        pause(self.qtbot, self.dialog)


def test_each_id_changes_when_it_really_does(qtbot, furnished):
    user = Importer(qtbot, furnished)
    assert user.changes == [IdChange.COMING] * 3
    assert user.pair.rows[0].new[:8] not in drawn_text(user.cards)
    assert not user.dialog.guest_screen.isVisible()

    user.sends()
    copy = user.bridge.cluster.vms[1]
    end_of_sid = sid_of(copy).split("-")[-1]
    assert user.changes == [IdChange.NEW, IdChange.NEW, IdChange.COMING]
    assert copy.guid[:8] in drawn_text(user.cards)
    assert copy.adapters[0].mac in drawn_text(user.cards)
    assert 0 < user.pair.copied_share < 1
    assert "Off" in user.screen
    assert "speed" in user.dialog.answer.brief.figures_text

    user.waits(30)
    assert (user.pair.copy.state, user.pair.copied_share) == ("Being generalized", 1)
    assert end_of_sid not in drawn_text(user.cards)
    assert "Being generalized" in user.screen

    user.waits(90)
    assert end_of_sid in drawn_text(user.cards)
    assert (user.pair.original.state, user.pair.copy.state) == ("Off", "Running")
    assert "Computer name: VM01" in user.screen
    assert not user.dialog.original_screen.isVisible()

    user.waits(120, StartVm(ORIGINAL.id))
    assert user.pair.original.state == "Running"
    assert "VM00, the original" in drawn_text(user.dialog.original_screen)

    user.waits(1, TurnOffVm(copy.id), StartVm(copy.id))
    assert (user.pair.copy.state, user.changes) == ("Starting", [IdChange.NEW] * 3)


@pytest.mark.slow
def test_copy_that_stays_off_gets_its_sid_with_a_later_start(qtbot, furnished):
    user = Importer(qtbot, furnished)
    user.dialog.form.then_start.value = False
    user.sends()
    user.waits(120, DeleteVm(ORIGINAL.id, delete_files=False))
    assert (user.pair.original.state, user.pair.copy.state, user.changes[2]) == ("Deleted", "Off", IdChange.COMING)
    user.waits(120, StartVm(1))
    assert user.changes[2] is IdChange.NEW
    user.app.window.context.past.look_at(user.dialog.job.times.began_ns + NANOSECONDS // 1000)
    qtbot.waitUntil(lambda: user.bridge.is_in_past)
    assert (user.pair.copy.state, user.changes[2]) == ("Being copied", IdChange.COMING)


@pytest.mark.slow
@pytest.mark.parametrize(("system", "caption"), [("Windows Server 2008 R2", "Windows SID"), ("Linux", "Host name")])
def test_id_that_stays_the_same_stands_out(qtbot, furnished, system, caption):
    user = Importer(qtbot, furnished, replace(ORIGINAL, guest=replace(ORIGINAL.guest, system=system)))
    user.dialog.form.generalised.value = False
    user.dialog.form.connect_anyway.value = True
    row = user.pair.rows[2]
    assert (row.caption, row.new, row.change) == (caption, row.old, IdChange.SHARED)
    assert {"same", "="}.intersection(drawn_text(user.cards).split("|"))
    user.sends()
    user.waits(120, StartVm(ORIGINAL.id))
    assert user.pair.original.state == user.pair.copy.state == "Running, conflict"


@pytest.mark.slow
def test_cards_go_on_to_the_next_copy_and_a_canceled_copy_is_no_later_vm(qtbot, furnished):
    user = Importer(qtbot, furnished)
    user.dialog.form.count.value = 3
    user.sends()
    job = user.dialog.job
    user.dialog.graphs.graph.select_view("identity")
    assert user.cards.isVisible()
    assert "VM01" in drawn_text(user.cards)
    job.cancel(job.parts[:1])
    user.waits(1)
    assert user.pair.copy.name == "VM02"
    job.cancel(job.parts)
    user.waits(1, CloneVm(ORIGINAL.id, "OTHER", NEW_ID))
    assert (user.pair.copy.state, user.changes) == ("Canceled", [IdChange.NONE] * 3)
    assert (user.dialog.answer.brief.sentence, user.dialog.answer.brief.rating) == ("0 of 3 VMs were added", NEUTRAL)
    assert not user.dialog.guest_screen.isVisible()


@pytest.mark.slow
def test_export_is_a_folder_whose_restored_vm_keeps_its_ids(qtbot, furnished, tmp_path):
    exported = replace(ORIGINAL, disks=_OFF.disks)
    folder = export_vm(plan_export(Cluster(small_record((exported,))), exported.id), tmp_path)
    user = Importer(qtbot, furnished, small_vm(5, state=VmState.OFF))
    user.dialog.form.source.open(folder)
    assert user.pair.original.is_export
    assert user.changes == [IdChange.COMING] * 3
    user.dialog.form.import_type.value = ImportType.RESTORE
    assert user.changes == [IdChange.KEPT] * 3


@pytest.mark.slow
def test_shortened_id_is_copied_whole(qtbot, furnished):
    user = Importer(qtbot, furnished)
    guid = user.pair.rows[0].old
    assert guid not in drawn_text(user.cards)
    place = next(spot.rect.center() for spot in user.cards.spots() if guid in spot.tooltip)
    QApplication.sendEvent(user.cards, QContextMenuEvent(QContextMenuEvent.Reason.Mouse, place.toPoint(), QPoint()))
    menu = user.cards.findChild(QMenu)
    menu.actions()[0].trigger()
    menu.close()
    assert QGuiApplication.clipboard().text() == ORIGINAL.guid


@pytest.mark.slow
def test_cards_describe_the_copy_of_the_selected_row(qtbot, furnished):
    user = Importer(qtbot, furnished)
    user.dialog.form.count.value = 3
    user.sends()
    user.waits(600)
    copies = [vm for vm in user.bridge.cluster.vms.values() if vm.id != ORIGINAL.id]
    user.waits(1, TurnOffVm(copies[-1].id))
    assert user.pair.copy.state_and_node == f"Running on {user.bridge.cluster.nodes[copies[0].owner].name}"
    qtbot.keyClick(user.dialog.graphs.rows.table.view, Qt.Key.Key_Down)
    qtbot.keyClick(user.dialog.graphs.rows.table.view, Qt.Key.Key_Down)
    assert (user.pair.copy.name, user.pair.copy.state) == (copies[-1].name, "Off")


@pytest.mark.slow
def test_picture_is_dimmed_until_the_forecast_is_that_of_the_form(qtbot, furnished):
    user = Importer(qtbot, furnished)
    dialog = user.dialog
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current and dialog.refusal.veil.isHidden())
    dialog.form.count.value = 2
    dialog.redraw()
    assert dialog.refusal.veil.isVisible()
    qtbot.waitUntil(dialog.refusal.veil.isHidden)
    assert len(dialog.job.forecast.preview.tasks) >= 2
