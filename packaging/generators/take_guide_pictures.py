"""Retake every picture of the user guide from the current program. It needs no screen, and takes a few minutes.

    PYTHON packaging/generators/take_guide_pictures.py [--into FOLDER] [PICTURE ...]        with a Python that has hvgui

With names such as `quorum`, only the scenes with those pictures are played.
"""

import argparse
import sys
import tempfile
from functools import partial
from pathlib import Path

from pictures.afterward import AfterwardScene
from pictures.context_menu import ContextMenuScene
from pictures.create_lab import CreateLabScene
from pictures.failures import FailureScene, IncidentScene, PoolScene
from pictures.following import ConfirmationScene, FollowingScene
from pictures.four_dialogs import FourDialogsScene
from pictures.imported_vm import ImportedVmScene
from pictures.node import NodeScene
from pictures.other_conditions import OtherConditionsScene
from pictures.overview import OverviewScene
from pictures.restart import RestartScene
from pictures.scene import Scene
from pictures.several_vms import SeveralVmsScene
from pictures.tour import TourScene
from pictures.vm_page import VmPageScene
from pictures.volume import VolumeScene
from PySide6.QtCore import QEvent, QSettings
from PySide6.QtWidgets import QApplication, QWidget

from hvgui.cli.window import draw_off_screen
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.capacity.tab import CapacityTab
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.shell.application import Application, prepare
from hvgui.gui.style.settings import settings
from hvgui.requests.capacity_options import NodesOption

IMAGES = Path(__file__).resolve().parents[2] / "resources" / "guide" / "images"
_WINDOW = (1180, 740)
_FIRST_CLICK_SECONDS = 330
"""A sample opens with five minutes of history, and a reader needs a moment."""


def _has_reached(dialog: DynamicMemoryDialog, seconds: float) -> bool:
    return dialog.job.times.now_seconds >= seconds


class GuideScene(Scene):
    """The scene from the first page to a migration, followed by Dynamic Memory."""

    PICTURES = ("migrating", "memory")

    def play(self) -> None:
        """Play the scene and take a picture at each step."""
        window = self._app.window
        self._app.open_first(None)
        window.show()
        self._wait(lambda: bool(window.opening_page.first.cards[3].nodes))
        self._take_migration()
        self._take_memory()

    def _take_migration(self) -> None:
        """Show the migration that the guide's first page describes, in its second pass."""
        panes, bridge = self.open_sample(newest_edition("todays-business"))
        file_server = next(vm for vm in bridge.cluster.vms.values() if vm.name == "FILE01")
        panes.reveal(vm_ref(file_server.id))
        self._skip_to(_FIRST_CLICK_SECONDS)
        dialog = self._open("vm.live-migrate-ask", MigrateDialog)
        self._give_usual_size(dialog)
        self._wait(lambda: dialog.job.forecast.is_current)
        self._settle(1200)
        bridge.session.set_speed(0.5)  # The second pass only lasts a second.
        dialog.buttons.main.click()
        self._wait(lambda: dialog.job.shown_task is not None and dialog.job.shown_task.pass_number > 1)
        self._settle(800)
        self._take("migrating", dialog)
        self._wait(lambda: dialog.job.phase.is_over)
        bridge.session.pause()
        dialog.close()

    def _take_memory(self) -> None:
        """Show a guest of the test lab whose demand rises and falls, and that is about to get a larger buffer."""
        window = self._app.window
        panes, bridge = self.open_sample("article-lab-4")
        vm = next(vm for vm in bridge.cluster.vms.values() if vm.name == "APP01")
        panes.reveal(vm_ref(vm.id))
        self._settle(300)
        window.registry.actions["vm.memory"].trigger()
        dialog = window.findChild(DynamicMemoryDialog)
        assert dialog is not None  # noqa: S101
        self._give_usual_size(dialog)
        bridge.session.set_speed(5.0)
        slider = dialog.form.trial.slider
        for share, seconds in ((0.2, 30), (0.5, 45), (1 / 3, 38)):
            slider.setValue(round(share * slider.maximum()))
            self._wait(partial(_has_reached, dialog, dialog.job.times.now_seconds + seconds))
        bridge.session.pause()
        dialog.form.buffer.value = 50
        self._settle(500)
        self._wait(lambda: dialog.job.forecast.is_current)
        self._settle(1000)
        self._take("memory", dialog)
        dialog.close()


class PlanningScene(Scene):
    """The plans and checks of whole clusters, which take the longest to calculate."""

    PICTURES = ("plan", "maintenance", "health", "capacity")

    def play(self) -> None:
        """Take the pictures."""
        self._take_plan()
        self._take_maintenance()
        self._take_health()

    def _take_plan(self) -> None:
        """Show a plan that empties one node of the small business sample."""
        window = self._app.window
        _, bridge = self.open_sample("small-business-2")
        window.registry.actions["cluster.balance"].trigger()
        plan = window.findChild(BalanceDialog)
        assert plan is not None  # noqa: S101
        plan.resize(1130, 668)
        plan.form.toggle_emptied(max(bridge.cluster.nodes))
        self._wait(lambda: not plan.job.draft.is_checking)
        self._settle(600)
        self._take("plan", plan)
        plan.reject()

    def _take_maintenance(self) -> None:
        """Show the complete forecast for the hyperconverged sample."""
        window = self._app.window
        self.open_sample("hyperconverged-2")
        window.registry.actions["cluster.maintenance"].trigger()
        self._wait(lambda: any(dialog.isVisible() for dialog in window.findChildren(MaintenanceDialog)))
        plan = window.findChildren(MaintenanceDialog)[0]
        plan.resize(1120, 668)
        self._wait(lambda: not plan.planner.is_busy)
        self._settle(600)
        self._take("maintenance", plan)
        plan.reject()

    def _take_health(self) -> None:
        """Show the findings of the inherited cluster, with before and after for the first one."""
        window = self._app.window
        panes, _ = self.open_sample("inherited-cluster")
        window.registry.actions["cluster.health"].trigger()
        findings = panes.details.health.page.list
        self._wait(lambda: not panes.cluster_view.health.is_checking)
        self._settle(300)
        self._wait(lambda: not findings.is_trying)
        self._settle(300)
        self._take("health", panes.page)
        self._take_capacity(panes.details.capacity, panes.page)

    def _take_capacity(self, tab: CapacityTab, shown: QWidget) -> None:
        """Show the capacity of the same cluster, with one more node drawn into the chart."""
        window, page = self._app.window, tab.page
        size = window.size()
        window.resize(size.width(), max(size.height(), 900))
        window.registry.actions["cluster.capacity"].trigger()
        self._wait(lambda: bool(page.answers.options) and not page.answers.has_pending_nights)
        page.options.wish = NodesOption()
        page.chart_panel.buttons["memory"].click()
        self._settle(300)
        self._take("capacity", shown)
        window.resize(size)


SCENES: tuple[type[Scene], ...] = (
    GuideScene,
    VmPageScene,
    PlanningScene,
    FailureScene,
    PoolScene,
    IncidentScene,
    VolumeScene,
    ImportedVmScene,
    NodeScene,
    CreateLabScene,
    OverviewScene,
    ContextMenuScene,
    FourDialogsScene,
    OtherConditionsScene,
    AfterwardScene,
    RestartScene,
    SeveralVmsScene,
    TourScene,
    ConfirmationScene,
    FollowingScene,
)
"""The first one shows the start page, so no lab may have been opened before it."""


def main() -> int:
    """Play the scenes in an offscreen window with separate settings."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--into", type=Path, default=IMAGES)
    parser.add_argument("pictures", nargs="*", metavar="PICTURE")
    options = parser.parse_args()
    known = [name for scene in SCENES for name in scene.PICTURES]
    if unknown := [name for name in options.pictures if name not in known]:
        parser.error(f"Picture {unknown[0]} wasn't found. Choose from {', '.join(known)}.")
    into: Path = options.into.resolve()
    into.mkdir(parents=True, exist_ok=True)
    draw_off_screen()
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        QSettings.setPath(QSettings.Format.IniFormat, QSettings.Scope.UserScope, folder)
        application = QApplication(sys.argv[:1])
        prepare(application)
        Pacing.is_on = False
        app = Application(application)
        app.theme.apply("light")
        app.window.resize(*_WINDOW)
        try:
            for scene in SCENES:
                if set(options.pictures or known) & set(scene.PICTURES):
                    settings().clear()  # A scene mustn't get the tabs and sizes that another has left.
                    scene(app, into, Path(folder)).play()
                    for name in scene.PICTURES:
                        print(f"{name}.png: {(into / f'{name}.png').stat().st_size / 1000:.0f} KB", flush=True)
        finally:
            app.window.close()
            app.close()
            QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    return 0


if __name__ == "__main__":
    sys.exit(main())
