"""The way of a reading: a simulation, mocks for WMI, the real script in PowerShell 7, the window, a replay."""

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.scripted_cluster import AsSteppedSource, RealScript, ScriptedCluster, small_record

pytestmark = [pytest.mark.slow, needs_powershell]
HV01, HV02, HV03 = map(NodeId, range(3))
_MAX_STRIDES = 40


@pytest.fixture
def scripted(tmp_path: Path) -> Iterator[ScriptedCluster]:
    with contextlib.closing(RealScript(tmp_path)) as script:
        yield ScriptedCluster(SimulatedCluster(small_record()), script)


def _states(cluster: Cluster) -> dict[str, object]:
    nodes = {node.name: (node.state, node.drain) for node in cluster.nodes.values()}
    return nodes | {vm.guid.lower(): (vm.name, vm.state, cluster.nodes[vm.owner].name) for vm in cluster.vms.values()}


def test_window_and_replay_equal_the_simulation_after_a_migration_a_drain_a_silence_and_a_crash(
    qtbot: QtBot, scripted: ScriptedCluster, follow: Callable[..., FollowedWindow]
) -> None:
    followed, simulated = follow(AsSteppedSource(scripted)), scripted.simulated
    truth, seen = simulated.world.cluster, {}

    def read() -> None:
        followed.read(0)
        seen[followed.bridge.time_ns] = _states(followed.cluster)

    def read_until(is_over: Callable[[], object], stride_seconds: float) -> set[VmState]:
        """Return the states that the window has shown. Time without readings saves questions to PowerShell."""
        shown = set()
        for _ in range(_MAX_STRIDES):
            read()
            shown |= {vm.state for vm in followed.cluster.vms.values()}
            simulated.advance(stride_seconds)
            if is_over():
                break
        assert is_over()
        read()
        read()
        assert _states(followed.cluster) == _states(truth)
        return shown

    assert _states(followed.cluster) == _states(truth)
    assert followed.controls.band.text.startswith("Real cluster: PRACTICE, read only.")
    vm = truth.vms[min(truth.vms_on(HV01))]
    assert simulated.apply(LiveMigrate(vm.id, HV03)).accepted
    read()
    assert [task.vm for task in followed.cluster.tasks.values()] == [followed.vm(vm.name)]
    assert read_until(lambda: not truth.tasks, 2) == {VmState.RUNNING, VmState.OFF}
    assert truth.vms[vm.id].owner == HV03

    assert simulated.apply(DrainNode(HV02)).accepted
    assert read_until(lambda: truth.nodes[HV02].drain is DrainState.COMPLETED, 8) == {VmState.RUNNING, VmState.OFF}
    assert not followed.cluster.vms_on(followed.node("HV02"))
    assert simulated.apply(ResumeNode(HV02)).accepted

    simulated.silence("HV03")
    read_until(lambda: True, 0)
    view, silent = followed.panes.cluster_view, node_ref(followed.node("HV03"))
    assert (state_text(view, silent), state_text(view, vm_ref(followed.vm(vm.name)))) == ("No answer", "Unknown")
    simulated.answer_again("HV03")
    read_until(lambda: True, 0)
    assert state_text(view, silent) == "Up"

    # The cluster's name leads to this node.
    lost = set(truth.vms_on(HV01))
    assert lost and simulated.apply(CrashNode(HV01)).accepted
    read_until(lambda: truth.nodes[HV01].state is NodeState.DOWN and all(truth.vms[vm].is_running for vm in lost), 20)
    assert not followed.cluster.vms_on(followed.node("HV01"))
    (notification,) = (text for text in followed.notifications if "HV01" in text)
    assert notification.startswith("PRACTICE: HV01 dropped out ")
    assert scripted.troubles == []

    recording = followed.session.path
    followed.controls.leave.click()
    followed.window.services.open_dropped(str(recording))
    qtbot.waitUntil(lambda: followed.window.panes is not None)
    for time_ns, states in list(seen.items())[::3]:
        followed.bridge.session.look_at(time_ns)
        qtbot.waitUntil(lambda time_ns=time_ns: followed.bridge.time_ns == time_ns)
        assert _states(followed.cluster) == states
