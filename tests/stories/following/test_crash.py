"""A node of a followed cluster crashes: the window keeps what it knows, invents nothing, and leads to a lab."""

from drawn_text import drawn_text
from followed_failures import FailingCluster
from hvgui import Lab
from hvgui.gui.details.properties import properties
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.shell.following.rehearsing import RehearsalPage
from hvgui.gui.tables.storage_columns import _letters
from hvgui.lab.importing.ongoing_failure import NodeFate
from hvgui.requests.nodes.failures import CrashNode
from stepped_source import SteppedSource
from user_actions import press, run_command, select_object, visible_widget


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
    page = visible_widget(followed.app, RehearsalPage)
    page.fate.buttons[NodeFate.CUT_OFF].click()
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: bool(followed.rehearsals))
    lab = Lab.open(followed.rehearsals[0])
    lab.run(seconds=60)
    assert lab.nodes[2].state == "isolated"
