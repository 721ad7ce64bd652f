"""The four dialogs fit a laptop's screen, in the default fonts of common desktops."""

import pytest
from PySide6.QtWidgets import QDialog

from hvgui.exchange.building.samples import sample
from hvgui.gui.model.objects import vm_ref
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import cluster_of, run_command, select_object, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("each_font")]

FOUR_DIALOGS = ("vm.live-migrate-ask", "vm.add-disk", "file.import-vm", "vm.memory")
TITLE_BAR_PIXELS = 30


@pytest.fixture
def laptop(furnished, monkeypatch):
    use_screen(monkeypatch, LAPTOP)
    app = furnished(sample("todays-business"))
    app.window.resize(LAPTOP.width(), LAPTOP.height() - TITLE_BAR_PIXELS)
    return app


def assert_fits(qtbot, window):
    def check():
        assert_on_screen(window, LAPTOP)
        assert cut_texts(window) == []

    qtbot.wait_for_answers()
    qtbot.waitUntil(check)


def test_four_dialogs_fit(qtbot, laptop):
    vm = next(vm for vm in cluster_of(laptop).vms.values() if vm.is_running)
    select_object(laptop, vm_ref(vm.id))
    for command in FOUR_DIALOGS:
        run_command(laptop, command)
        dialog = visible_widget(laptop, QDialog)
        assert_fits(qtbot, dialog)
        dialog.reject()
