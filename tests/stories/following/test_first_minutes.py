"""The window on a real cluster before its settings are read, what it finds then, and a VM's console."""

from collections.abc import Callable
from types import SimpleNamespace

import pytest

from hvgui.gui.commands.availability import availability_of
from hvgui.gui.features.vms import vmconnect
from hvgui.gui.model.objects import vm_ref
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.scripted_cluster import AsSteppedSource, small_record
from tests.harness.real_cluster.slow_collector import SlowlyCollected

pytestmark = pytest.mark.slow


def test_window_opens_with_the_states_and_fills_in_the_rest(follow: Callable[..., FollowedWindow]) -> None:
    real = SlowlyCollected(SimulatedCluster(small_record()))
    followed = follow(AsSteppedSource(real))
    assert len(followed.cluster.vms) == 9
    assert "Reading the settings: 0 of 3 nodes." in followed.controls.band.text
    view, running = followed.panes.cluster_view, {vm.id for vm in followed.cluster.vms.values() if vm.is_running}
    slow = view.folders.save_search("Slow", "latency:>1ms iops:>0")
    assert view.vms_in(view.folders.save_search("Sound", "heartbeat:ok uptime:>2d 10.20.")) == running
    assert view.vms_in(slow) == set()
    followed.panes.inventory.tree.choose(vm_ref(followed.vm("TEST")))

    real.hand_over_cluster()
    real.hand_over_node("HV03")
    followed.read(0)
    assert "1 of 3 nodes." in followed.controls.band.text
    real.hand_over_all()
    followed.read(10)
    view.flush()
    assert view.vms_in(slow) == running
    assert followed.window.context.vms() == (followed.vm("TEST"),)
    assert followed.notifications == []


def test_connect_starts_vmconnect_once_changes_are_allowed(
    follow: Callable[..., FollowedWindow], monkeypatch: pytest.MonkeyPatch
) -> None:
    started = []
    process = SimpleNamespace(startDetached=lambda *command: (not started.append(command), 1))
    monkeypatch.setattr(vmconnect, "QProcess", process)
    monkeypatch.setattr(vmconnect, "find_vmconnect", lambda: "vmconnect.exe")
    followed = follow(small_record())
    window, vm = followed.window, followed.cluster.vms[followed.vm("TEST")]
    followed.panes.inventory.tree.choose(vm_ref(vm.id))
    command = window.registry.actions["vm.connect"].command
    assert "Allow changes" in availability_of(command, window.context).reason
    vmconnect.start_vmconnect(window.context)
    assert started == []

    assert followed.gate.allow("PRACTICE")
    followed.read()
    window.registry.give(command)
    assert started == [("vmconnect.exe", ["HV03", "-G", vm.guid.lower()])]
    monkeypatch.setattr(vmconnect, "find_vmconnect", lambda: None)
    assert "Install Hyper-V Manager" in availability_of(command, window.context).reason
