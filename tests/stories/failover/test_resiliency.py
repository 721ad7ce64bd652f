"""Compute resiliency, sites and racks in the window: settings change, and a node is cut off and comes back."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import ServiceState
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import MIB, TIB
from hvgui.gui.details.current_status import status_of
from hvgui.gui.model.labels.failover import vm_on_isolated_node, vm_resiliency_rows
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.shell.application import Application
from hvgui.gui.tables.vm_columns import VM_TABLE
from hvgui.requests.failover.resiliency import SetVmResiliency
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.failure_dialog import forecast_text, open_failure
from tests.harness.window.user_actions import (
    cluster_of,
    open_settings,
    press,
    run_command,
    select_object,
    trigger,
    visible_page,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _settings(qtbot: QtBot, app: Application) -> None:
    """Every dialog saves what is entered."""
    cluster = cluster_of(app)
    select_object(app, node_ref(2))
    run_command(app, "node.settings#site")
    page = visible_page(app, "fault domain")
    page["site"].value, page["rack"].value = "South", "Rack 3"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].site == "South")
    # When several nodes are edited, each keeps its unchanged settings.
    several = open_settings(app, "site", node_ref(2), node_ref(1))
    several["rack"].value = "Rack 4"
    assert [(one.site, one.rack) for one in several.requests()] == [("South", "Rack 4"), ("", "Rack 4")]  # type: ignore[attr-defined]  # SetFaultDomain
    several.window().close_for_good()
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#site")
    page = visible_page(app, "preferred site")
    page["site"].value = "South"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.quorum.preferred_site == "South")
    run_command(app, "cluster.settings#resiliency")
    page = visible_page(app, "resiliency settings")
    page["threshold"].value, page["quarantine"].value = 1, 600.0
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.resiliency.quarantine_threshold == 1)
    assert (cluster.resiliency.default_period_seconds, cluster.resiliency.quarantine_seconds) == (240.0, 600.0)
    select_object(app, vm_ref(2))
    run_command(app, "vm.settings#resiliency")
    page = visible_page(app, "vm resiliency")
    page["period"].value, page["pause"].value = 600.0, 120.0
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.vms[VmId(2)].resiliency_seconds == 600.0)
    assert cluster.vms[VmId(2)].storage_pause_seconds == 120.0
    rows = dict(vm_resiliency_rows(cluster, cluster.vms[VmId(2)]))
    assert rows == {"Waits for an isolated node": "10 min", "Waits for storage": "2 min"}
    # A VM that doesn't wait for its storage shows that, and keeps it when its other value changes.
    app.window.context.submit((SetVmResiliency(VmId(2), storage_pause_seconds=0.0),))
    qtbot.waitUntil(lambda: cluster.vms[VmId(2)].storage_pause_seconds == 0.0)
    several = open_settings(app, "resiliency", vm_ref(2), vm_ref(1))
    several["period"].value = 60.0
    assert several["pause"].value == 0.0
    assert list(several.requests()) == [SetVmResiliency(VmId(2), 60.0), SetVmResiliency(VmId(1), 60.0)]
    several.window().close_for_good()
    app.window.context.submit((SetVmResiliency(VmId(2), storage_pause_seconds=120.0),))


def test_window_shows_a_node_being_isolated_and_quarantined(qtbot: QtBot, furnished: Furnish) -> None:
    vms = tuple(small_vm(number, owner=number) for number in range(3))
    app = furnished(replace(small_record(vms, nodes=3, profile=PROFILES["2022"])))
    _settings(qtbot, app)
    cluster, view, bridge = cluster_of(app), app.window.context.cluster_view, app.bridge
    assert view is not None
    assert bridge is not None
    app.session.set_speed(20.0)
    app.bridge.session.play()
    bridge.session.submit(PartitionNetwork(groups=((NodeId(2),),)))
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].isolated_since_ns is not None)
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: not bridge.pace.playing)
    assert look_of(cluster, node_ref(2)).brief == look_of(cluster, node_ref(2)).state == "Quarantined"
    assert vm_on_isolated_node(cluster, cluster.vms[VmId(2)]) == "On an isolated node"
    said = status_of(view, vm_ref(2))
    assert said is not None
    assert f" for NODE3, then fails over {cluster.vms[VmId(2)].name}." in said.words
    band = status_of(view, node_ref(2))
    assert band is not None
    assert "node.clear-quarantine" in [action.command for action in band.actions]
    select_object(app, node_ref(2))
    run_command(app, "node.clear-quarantine")
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].quarantined_until_ns is None)
    assert look_of(cluster, node_ref(2)).state == "Isolated, keeps its VMs"
    bridge.session.submit(HealNetwork())
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].is_up and cluster.vms[VmId(2)].is_running)


def _full_and_shared() -> ClusterRecord:
    """VM0 writes to a volume that is nearly full. Of the VMs on NODE3, VM2 is on that volume and VM3 on a share."""
    record = small_record(tuple(small_vm(row, owner) for row, owner in enumerate((0, 1, 2, 2))), 3, PROFILES["2022"])
    share = Volume(VolumeId(1), "Shares", LunId(1), NodeId(0), TIB, share="\\\\SOFS1\\VMs")
    volumes = (replace(record.volumes[0], used_bytes=TIB - MIB), share)
    first, second, third, fourth = record.vms
    first = replace(first, load=replace(first.load, disk_growth_bytes_per_second=LoadCurve(level=1e6)))
    fourth = replace(fourth, disks=(replace(fourth.disks[0], volume=share.id),))
    luns = (*record.luns, replace(record.luns[0], id=LunId(1), name="LUN2"))
    return replace(record, vms=(first, second, third, fourth), luns=luns, volumes=volumes)


def test_a_crashed_service_and_a_full_volume_are_seen_everywhere(qtbot: QtBot, furnished: Furnish) -> None:
    """Unmonitored and paused VMs in the tree, table and status band, and the forecast before a crash is simulated."""
    app = furnished(_full_and_shared())
    cluster, view = cluster_of(app), app.window.context.cluster_view
    assert view is not None
    select_object(app, node_ref(2))
    dialog = open_failure(app, "service")
    assert "NODE3 will be back in the cluster after 1 min 15 s." in forecast_text(qtbot, dialog)
    press(qtbot, dialog)
    dialog.reject()
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].service is ServiceState.CRASHED)
    seen = [state_text(view, ref) for ref in (node_ref(2), vm_ref(2), vm_ref(3))]
    assert seen == ["Isolated", "Unmonitored", "Unmonitored"]
    columns = {column.id: column for column in VM_TABLE.columns}
    assert columns["state"].value(view, cluster.vms[VmId(3)]) == "Unmonitored"
    said = status_of(view, node_ref(2))
    assert said is not None
    assert "restarts automatically" in said.words
    app.session.set_speed(60.0)
    app.bridge.session.play()
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(2)].is_up and cluster.vms[VmId(0)].lacks_room)
    assert state_text(view, vm_ref(3)) == "Running"
    select_object(app, vm_ref(0))
    assert columns["doing"].value(view, cluster.vms[VmId(0)]) == "No space for its disks"
    resume = app.window.registry.actions["vm.resume"]
    assert (resume.isEnabled(), "Volume1 has no room for its disks to grow" in resume.toolTip()) == (False, True)
