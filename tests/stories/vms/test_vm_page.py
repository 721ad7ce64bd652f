"""The Summary of a VM tells what has happened to it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import GIB, NANOSECONDS, in_seconds
from hvgui.gui.details.properties import properties
from hvgui.gui.details.vm import hardware_parts
from hvgui.gui.details.vm.history import VmHistory
from hvgui.gui.graphs.pages.metric_panels import VmPanel
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.memory_restart import RestartWithMemory
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.real_cluster.followed_failures import FailingCluster
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import run_command, select_object

SAMPLE = "small-business"
RESTART = "Restart, down for 1 min 05 s"

pytestmark = pytest.mark.slow


@pytest.fixture
def user(qtbot, app):
    user = Newcomer(qtbot, app)
    user.holds_clock()
    app.window.resize(1366, 690)
    select_object(app, vm_ref(user.vm("SQL01").id))
    return user


def _ask(user, request, then_seconds):
    answer = user.bridge.ask(request)
    user.until(answer.done)
    assert answer.result().accepted
    user.skips_to(user.bridge.time_ns + then_seconds * NANOSECONDS)


def _words(history):
    return [label.group.label for label in history.strip.labels]


def _titles(history):
    return [word.partition(",")[0] for word in _words(history)]


def test_restart_and_migration_are_marked_everywhere_and_after_undo(user):
    vm = user.vm("SQL01")
    source = user.cluster.nodes[vm.owner]
    target = next(node for node in user.cluster.nodes.values() if node is not source)
    history = user.sees(VmHistory)
    user.skips_to(60 * NANOSECONDS)
    _ask(user, RestartWithMemory(vm.id, replace(vm.memory.settings, startup_bytes=4 * GIB)), 200)
    _ask(user, LiveMigrate(vm.id, target.id), 200)
    user.until(lambda: sorted(_titles(history)) == ["Live migration", "Memory changed", "Restart"])
    assert RESTART in _words(history)
    first, second = history.strip.stays
    assert (first.name, second.name) == (source.name, target.name)
    assert first.end_seconds == in_seconds(history.strip.labels[-1].group.main.began_ns)
    times, sent = history.network.drawing.lines[0]
    is_booting = (times > 82) & (times < 125)
    assert sent[is_booting].max() == 0.0 < sent[(times < 80) | ((times > 127) & (times < 260))].min()

    details = user.app.window.panes.details
    assigned = history.memory.legend.figures()["Assigned"]
    assert details.vm_page.hardware.rows[hardware_parts.MEMORY].part.title == f"{assigned} of memory"

    run_command(user.app, "edit.undo")
    user.until(lambda: sorted(_titles(history)) == ["Memory changed", "Restart"])
    assert [stay.name for stay in history.strip.stays] == [source.name]

    details.open_tab("graphs")
    panel = user.sees(VmPanel)
    panel.choice.setCurrentIndex(1)
    user.until(lambda: RESTART in [band.label for band in panel.disks.drawing.bands])


@pytest.mark.usefixtures("each_font")
def test_page_fits_a_laptop_with_an_outage_and_agrees_with_its_card(user):
    history = user.sees(VmHistory)
    _ask(user, CrashNode(user.vm("SQL01").owner), 500)
    page = user.app.window.panes.details.vm_page
    user.until(lambda: _titles(history) == ["Failure"] and "down for" in _words(history)[0])
    downtime = _words(history)[0].partition("down for ")[2]
    user.until(lambda: page.outages.isVisible() and downtime in drawn_text(page.outages))
    finish_deferred_work()
    assert page.verticalScrollBar().maximum() == 0


def test_links_open_what_changes_their_part(user):
    user.clicks("change processors")
    settings = user.sees(SettingsWindow)
    user.reads(lambda: drawn_text(settings), "irtual processors")
    settings.close()
    user.clicks("change disks")
    dialog = user.sees(JobDialog)
    assert dialog.job.vms == (user.vm("SQL01").id,)
    dialog.close()


def test_parameters_of_the_simulation_come_last_in_properties(user):
    *sections, (heading, rows) = properties(user.app.window.context.required_view, vm_ref(user.vm("SQL01").id))
    assert heading == "Parameters of the simulation"
    assert "Memory writes" in dict(rows)
    assert [caption for _, rows in sections for caption, value in rows if "IOPS" in caption + value] == []


def test_followed_vm_has_no_screen_and_only_what_was_read(qtbot, follow):
    followed = follow(SteppedSource(FailingCluster()))
    followed.read(60, every=20)
    vm = followed.cluster.vms[min(followed.cluster.vms_on(2))]
    select_object(followed.app, vm_ref(vm.id))
    page = followed.panes.details.vm_page
    qtbot.waitUntil(lambda: page.history is not None)
    assert page.hardware.guest_screen.isHidden()
    assert page.history.network.isHidden()
    assert [word for word in ("assumed", "client") if word in drawn_text(page)] == []

    followed.simulated.apply(CrashNode(2))
    followed.read(400, every=20)
    qtbot.waitUntil(lambda: _titles(page.history) == ["Outage"])
    assert len(page.history.strip.stays) == 2


def test_imported_lab_says_that_its_graphs_are_simulated(qtbot, furnished, tmp_path):
    user = Newcomer(qtbot, furnished(barely_read_record(tmp_path)))
    select_object(user.app, vm_ref(next(vm.id for vm in user.cluster.vms.values() if vm.is_running)))
    history = user.sees(VmHistory)
    user.skips_to(60 * NANOSECONDS)
    user.reads(history.heading.whole_text, "simulated")
