"""A student does the Hyper-V exercise of Microsoft's course AZ-802 in Medium business, as the guide describes it."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QTabBar

from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.graphs_tab import GraphsTab
from hvgui.gui.features.vms.import_export.new_vm_form import NewVmForm
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref, vm_ref
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow

VM = "LAB-VM1"
SWITCH = "Lab Switch"


def _finishes(user: Newcomer, button: str) -> None:
    dialog = user.sees(JobDialog)
    user.presses(button)
    user.skips_to_end_of(dialog)
    assert dialog.job.phase is JobPhase.DONE
    dialog.close()


def _creates_private_switch(user: Newcomer) -> None:
    user.picks_from_menu(node_ref(user.node("HOST2").id), "Manage", "New virtual switch...")
    user.types("Name", SWITCH)
    user.presses("Private")
    user.presses("Create")
    user.until(lambda: SWITCH in user.cluster.switches)
    assert user.cluster.switches[SWITCH].kind is SwitchKind.PRIVATE


def _creates_vm_on_the_image(user: Newcomer) -> None:
    user.picks_from_menu(node_ref(user.node("HOST2").id), "New virtual machine...")
    user.types("Name", VM)
    user.types("Memory", "4096")
    user.presses("Use MB")
    user.presses("Dynamic Memory")  # The exercise turns it on later.
    user.chooses("Start from", "Differencing disk on Base2022.vhdx")
    user.chooses("Store it on", "Local disk of HOST2")
    user.types("Folder", "D:\\Course")
    user.presses("More options")
    user.chooses("Generation", "Generation 1")
    user.chooses("Network", SWITCH)
    user.presses("Start the virtual machine when it is ready")
    form = user.sees(NewVmForm)
    user.until(lambda: form.draft.requests == (form.request(),))
    assert [problem.code for problem in form.draft.problems] == ["not-clustered"]
    _finishes(user, "Create")

    vm = user.vm(VM)
    (disk,) = vm.disks
    assert (vm.state, vm.generation, vm.adapters[0].switch) == (VmState.OFF, 1, SWITCH)
    assert (vm.memory.settings.startup_bytes, vm.memory.settings.dynamic) == (4 * GIB, False)
    assert (disk.kind, disk.path) == (DiskKind.DIFFERENCING, f"D:\\Course\\{VM}\\{VM}.vhdx")
    assert disk.parent == user.vm("TEST01").disks[0].parent


def _turns_on_dynamic_memory(user: Newcomer) -> None:
    user.right_clicks(VM, "Dynamic Memory...")
    user.turns_on("Enable Dynamic Memory")
    user.types("Maximum", "4096")
    user.presses("Use MB")
    _finishes(user, "Apply")
    settings = user.vm(VM).memory.settings
    assert (settings.dynamic, settings.maximum_bytes) == (True, 4 * GIB)


def _adds_disk(user: Newcomer) -> None:
    user.right_clicks(VM, "Add disk...")
    user.types("Size", "5")
    dialog = user.sees(JobDialog)
    user.reads_forecast(dialog)
    assert dialog.answer.brief.rating is Rating.GOOD
    _finishes(user, "Add disk")
    assert [disk.size_bytes for disk in user.vm(VM).disks] == [60 * GIB, 5 * GIB]


def _runs_it_for_a_while(user: Newcomer) -> None:
    user.picks_from_menu(vm_ref(user.vm(VM).id), "Power", "Start")
    user.skips_until(lambda: user.vm(VM).is_running and user.vm(VM).task is None)
    tabs = next(bar for bar in user.app.window.findChildren(QTabBar) if bar.isVisible() and bar.tabText(1) == "Graphs")
    user.qtbot.mouseClick(tabs, Qt.MouseButton.LeftButton, pos=tabs.tabRect(1).center())
    chart = user.sees(GraphsTab).findChild(Chart)
    user.until(lambda: any(used for _time, used, *_ in chart.table().rows))
    user.picks_from_menu(vm_ref(user.vm(VM).id), "Power", "Shut down")
    user.skips_until(lambda: user.vm(VM).state is VmState.OFF)


def test_student_builds_a_vm_on_the_image_and_runs_it(newcomer: Newcomer) -> None:
    newcomer.opens("welcome todays-business", "Medium business")
    _creates_private_switch(newcomer)
    _creates_vm_on_the_image(newcomer)
    _turns_on_dynamic_memory(newcomer)
    _adds_disk(newcomer)
    _runs_it_for_a_while(newcomer)
