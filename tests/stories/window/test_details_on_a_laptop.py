"""On a laptop at 150 %, Details leaves the axis of a dialog's graph in view."""

import pytest

from hvgui.gui.graphs.axes import Ruler
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from tests.harness.window.user_actions import run_command, select_object

pytestmark = pytest.mark.slow

SAMPLE = "small-business"


@pytest.mark.parametrize("command", ["vm.add-disk", "file.import-vm", "vm.memory"])
def test_axes_stay_in_view(app, qtbot, command):
    select_object(app, vm_ref(next(vm.id for vm in app.bridge.cluster.vms.values() if vm.name == "SQL01")))
    run_command(app, command)
    qtbot.waitUntil(lambda: any(dialog.isVisible() for dialog in app.window.findChildren(JobDialog)))
    dialog = app.window.findChild(JobDialog)
    dialog.pictures.show_live_graph()
    dialog.resize(960, 620)
    details = dialog.answer.details
    qtbot.wait_for_answers()
    qtbot.waitUntil(lambda: bool(details.sections))

    details.links[0].click()
    qtbot.waitUntil(lambda: details.open_height > 0)
    qtbot.wait_for_answers()
    qtbot.waitUntil(lambda: any(ruler.isVisible() for ruler in dialog.findChildren(Ruler)))
    rulers = [ruler for ruler in dialog.findChildren(Ruler) if ruler.isVisible()]
    qtbot.waitUntil(lambda: all(ruler.visibleRegion().boundingRect() == ruler.rect() for ruler in rulers))
    dialog.close()
