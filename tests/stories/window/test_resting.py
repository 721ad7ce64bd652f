"""An untouched Migrate dialog rates the nodes rarely, and still notices what matters."""

import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.window.user_actions import is_accepted, run_command, select_object

pytestmark = pytest.mark.slow

SAMPLE = "small-business"


def _open_migrate(app, qtbot) -> MigrateDialog:
    select_object(app, vm_ref(next(vm.id for vm in app.bridge.cluster.vms.values() if vm.name == "SQL01")))
    run_command(app, "vm.live-migrate-ask")
    qtbot.waitUntil(lambda: any(dialog.isVisible() for dialog in app.window.findChildren(MigrateDialog)))
    dialog = app.window.findChild(MigrateDialog)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    app.bridge.session.play()
    return dialog


def _let_pass(app, qtbot, seconds: int) -> None:
    end_ns = app.bridge.time_ns + seconds * NANOSECONDS
    qtbot.waitUntil(lambda: app.bridge.time_ns >= end_ns)


def _counted(monkeypatch, kind: type, name: str) -> list[None]:
    calls: list[None] = []
    original = getattr(kind, name)

    def counting(*arguments, **options):
        calls.append(None)
        return original(*arguments, **options)

    monkeypatch.setattr(kind, name, counting)
    return calls


def test_drift_is_rated_rarely_and_a_change_at_once(app, qtbot, monkeypatch):
    dialog = _open_migrate(app, qtbot)
    ratings = _counted(monkeypatch, HostRatings, "each_target")
    _let_pass(app, qtbot, 10)
    assert len(ratings) <= 1

    target = dialog.page.form.choices.target
    app.bridge.session.pause()
    app.bridge.submit(CrashNode(target))
    qtbot.waitUntil(lambda: not dialog.buttons.main.isEnabled())
    qtbot.waitUntil(lambda: next(row for row in dialog.page.form.targets.rows if row.node == target).stars == 0)
    dialog.close()


def test_minimized_dialog_draws_nothing_and_catches_up(app, qtbot, monkeypatch):
    dialog = _open_migrate(app, qtbot)
    dialog.showMinimized()
    draws = _counted(monkeypatch, MigrateDialog, "draw")
    _let_pass(app, qtbot, 4)
    app.bridge.session.pause()
    qtbot.waitUntil(lambda: not app.bridge.pace.playing)
    assert not draws

    dialog.showNormal()
    qtbot.waitUntil(lambda: bool(draws))
    dialog.close()
