"""A window that continues a recording shows what that has of earlier days."""

import pytest

from hvgui.gui.graphs.pages.metric_panels import NodePanel, VmPanel
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.real_cluster.followed_night import VICTIM, FollowedNight
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow


def test_graphs_and_the_account_reach_as_far_back_as_the_recording(follow, qtbot, tmp_path):
    night = FollowedNight(tmp_path / "0.hvrec", has_logs=False)
    night.simulated.apply(CrashNode(VICTIM))
    night.read(400)
    night.session.close()
    night.simulated.set_clock(night.simulated.now_ms + 9 * 86_400_000)
    followed = follow(SteppedSource(night.simulated))
    followed.read(10)
    assert followed.bridge.following.what_happened.outages[0].key == night.outage.key
    first_seconds = followed.bridge.following.recorded_from_ns / 1e9
    of_node = NodePanel(followed.bridge, followed.node(night.victim))
    qtbot.addWidget(of_node)
    of_node.show()
    of_node.choice.setCurrentText("Whole recording")
    of_vm = VmPanel(followed.bridge, followed.vm(night.victim_vms[0]))
    qtbot.addWidget(of_vm)
    of_vm.show()
    for panel in (of_node, of_vm):
        assert panel.span_shown()[0] == first_seconds
        qtbot.waitUntil(lambda chart=panel.cpu: first_seconds in chart.drawing.lines[0][0])
