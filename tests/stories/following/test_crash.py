"""A node of a followed cluster crashes: the window keeps what it knows, invents nothing, and leads to a lab."""

import pytest
from PySide6.QtWidgets import QLineEdit, QListView

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.gui.details.properties import properties
from hvgui.gui.graphs.pages.node_memory import HostMemoryPanel
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.shell.following.notifications import Notifier
from hvgui.gui.shell.following.rehearsing import RehearsalQuestion
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.tables.storage_columns import _letters
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.real_cluster.followed_failures import FailingCluster
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.user_actions import press, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def test_a_crashed_node_is_last_known_and_the_user_chooses_its_fate(qtbot, follow):
    followed = follow(SteppedSource(FailingCluster()))
    followed.read(120, every=20)
    view, vm = followed.panes.cluster_view, followed.cluster.vms[min(followed.cluster.vms_on(2))]
    assert VM_FACTS["uptime"].of(view, vm).amount > 86_400, "It isn't the time since connecting."
    assert _letters(view, (vm, vm.disks[0])) == "Not read"

    followed.simulated.apply(CrashNode(2))
    followed.read(60)
    assert properties(view, node_ref(2))[0] == ("Last known", (("Hardware", "Read 3 min ago"),))
    select_object(followed.app, vm_ref(vm.id))
    followed.read()
    shown = drawn_text(followed.window)
    assert "Settings last read 3 min ago." in shown
    assert "keeps running" not in shown
    assert "waits up to 3 min" in shown

    select_object(followed.app, Ref(Kind.CLUSTER))
    run_command(followed.app, "cluster.health")
    qtbot.waitUntil(lambda: "Partly old" in drawn_text(followed.window))

    run_command(followed.app, "time.go-on")
    page = visible_widget(followed.app, RehearsalQuestion)
    page.fate.control.buttons[NodeFate.CUT_OFF].click()
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: bool(followed.rehearsals))
    lab = Lab.open(followed.rehearsals[0])
    lab.run(seconds=60)
    assert lab.nodes[2].state == "isolated"
    assert lab.incidents()[-1].summary == "NODE3 was out when the lab began. 2 VMs are paused."
    lab.run(minutes=10)
    assert lab.incidents()[-1].summary.startswith("NODE3 was out when the lab began. 2 VMs were down for at least")


def _rows(view, ref: Ref) -> dict[str, dict[str, str]]:
    return {heading: dict(rows) for heading, rows in properties(view, ref)}


def _first_found(followed, words: str) -> str:
    run_command(followed.app, "edit.palette")
    palette = visible_widget(followed.app, CommandPalette)
    palette.findChild(QLineEdit).setText(words)
    title = palette.findChild(QListView).model().entry(0).title
    palette.hide()
    return title


def test_a_lost_vm_is_found_by_its_address_and_no_old_state_passes_for_the_present(follow):
    followed = follow(SteppedSource(FailingCluster()))
    view, vm = followed.panes.cluster_view, followed.cluster.vms[min(followed.cluster.vms_on(2))]
    (address,) = vm.reported.addresses
    followed.simulated.apply(CrashNode(2))
    followed.read(40, every=10)

    assert _first_found(followed, address) == f"Go to {vm.name}"
    assert _first_found(followed, "Cancel drain") == "Node: Resume"
    of_vm = _rows(view, vm_ref(vm.id))
    assert of_vm["At a glance"]["IP addresses"] == f"{address} (last known)"
    assert of_vm["Memory"]["Assigned"] == "Unknown"
    assert "CPU usage" not in of_vm["Processor and guest"]
    of_node = _rows(view, node_ref(2))
    assert {"Unknown" in text for text in of_node["Links"].values()} == {True}
    assert {"Up" in text for text in _rows(view, node_ref(1))["Links"].values()} == {True}
    assert set(of_node["Storage paths"].values()) == {"Unknown", "Not read"}
    assert of_node["Processor and memory"]["Virtual processors"].endswith("(last known)")

    select_object(followed.app, vm_ref(vm.id))
    followed.read()
    assert f"then fails over {vm.name}." in drawn_text(followed.window)


def test_notice_of_an_outage_stays_true_below_another_message(follow, monkeypatch):
    followed = follow(SteppedSource(FailingCluster()))
    monkeypatch.setattr(Notifier, "notify", Notifier._show_notice)
    notice = followed.window.notice
    followed.window.show_message("An earlier warning.", Rating.WARNING)
    followed.simulated.apply(CrashNode(2))
    followed.read(40, every=10)
    assert "unknown state" in notice.text
    followed.read(330, every=15)
    assert "unknown state" not in notice.text
    assert "run again" in notice.text
    followed.simulated.apply(PowerOnNode(2))
    followed.read(300, every=15)
    assert notice.text == "An earlier warning."


def test_no_vm_fits_on_a_node_that_is_down(follow):
    followed = follow(SteppedSource(FailingCluster()))
    followed.simulated.apply(CrashNode(2))
    followed.read(300, every=30)
    panel = HostMemoryPanel(followed.bridge, 2)
    panel.refresh()
    assert panel.answer.outcome.text().endswith("is down.")
    assert not panel.counter.text()


@pytest.mark.parametrize(
    ("fate", "told"), [("crashes", ["dropped out"]), ("stays silent", ["answer"]), ("answers", [])]
)
def test_silence_of_a_node_is_only_told_if_it_lasts_and_is_no_outage(qtbot, follow, fate, told):
    followed = follow(Lab.new(nodes=3, vms=6).world.cluster.record())
    health = followed.panes.cluster_view.health
    followed.read(10)
    followed.simulated.silence("NODE3")
    followed.read(10)
    health.check_again()
    qtbot.waitUntil(lambda: not health.is_outdated)
    assert "not-read:nodes" in {finding.key for finding in health.report.open_findings}
    assert {finding.key for finding in health.report.findings if finding.is_new} == {"not-read:nodes"}
    if fate == "crashes":
        followed.simulated.apply(CrashNode(2))
    elif fate == "answers":
        followed.simulated.answer_again("NODE3")
    for _ in range(5):
        followed.read(30, every=15)
    assert len(followed.notifications) == len(told), followed.notifications
    assert all(words in followed.notifications[0] for words in told)
