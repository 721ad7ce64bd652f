"""Failures, drains and upgrades: the cluster, node, VM and storage pages agree with each other and name the cause."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState, Installation, NodeState
from hvgui.cluster.records.storage import StoragePath, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.misconfigurations import Misconfiguration, is_misconfigured
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.state_line import state_line
from hvgui.gui.details.tiles import tiles
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.table_model import TableKind
from hvgui.gui.tables.vm_columns import VM_TABLE
from tests.harness.clusters.small_cluster import small_record
from tests.harness.window.mock_session import MockSession

CLUSTER, VOLUME, LUN = Ref(Kind.CLUSTER), Ref(Kind.VOLUME, 0), Ref(Kind.LUN, 0)


@pytest.fixture
def office() -> ClusterRecord:
    return small_record(nodes=3, profile=PROFILES["2022"])


def _tile(view: ClusterView, ref: Ref, caption: str) -> tuple[str, str]:
    return next((tile.figure, tile.tone) for tile in tiles(view, ref) if tile.caption == caption)


def _band(view: ClusterView, ref: Ref) -> str:
    said = status_of(view, ref)
    return "" if said is None else said.words


def _cell(view: ClusterView, table: TableKind, column: str, record: object) -> str:
    return next(one for one in table.columns if one.id == column).written(view, record)


def _catch_up(bridge: Bridge, view: ClusterView) -> None:
    bridge.tick()
    view.flush()


@pytest.mark.slow
def test_failed_lun_is_named_for_its_vm_and_counted_for_the_cluster(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    mock_session.put(
        replace(mock_session.cluster.luns[LunId(0)], up=False),
        replace(mock_session.cluster.vms[VmId(0)], state=VmState.PAUSED_CRITICAL),
    )
    _catch_up(office_bridge, office_facts)
    assert _tile(office_facts, CLUSTER, "VMs in critical state") == ("1", Rating.BAD)
    assert _band(office_facts, vm_ref(0)) == (
        "VM00 is unavailable. LUN1, which contains Volume1, has failed. "
        "The virtual machine resumes as soon as it can access its disks again."
    )
    for ref, title in ((VOLUME, "Volume1: Offline"), (LUN, "LUN1: Failed")):
        assert _band(office_facts, ref) == (
            f"{title}. Virtual machines with disks on it are unavailable until it is restored."
        )
    state = next(column for column in VM_TABLE.columns if column.id == "state")
    assert state.tint is not None
    assert state.tint(office_facts, office_facts.cluster.vms[VmId(0)]) is Rating.BAD


def test_vm_is_paused_because_of_its_own_disk_and_not_of_a_shared_one(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    first, vm = mock_session.cluster.volumes[VolumeId(0)], mock_session.cluster.vms[VmId(0)]
    own = replace(vm.disks[0], volume=VolumeId(1), controller_location=1)
    mock_session.put(
        replace(first, state=VolumeState.OFFLINE),
        replace(first, id=VolumeId(1), name="Volume2", state=VolumeState.OFFLINE),
        replace(vm, state=VmState.PAUSED_CRITICAL, disks=(replace(vm.disks[0], shared=True), own)),
    )
    _catch_up(office_bridge, office_facts)
    assert "Volume2 is offline." in _band(office_facts, vm_ref(0))


def test_redirected_volume_names_the_nodes_that_are_slower(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert state_text(office_facts, VOLUME) == "Online"
    mock_session.put(StoragePath(NodeId(1), SanId(0), 1e9, up=False))
    _catch_up(office_bridge, office_facts)
    said = "Volume1: Redirected. NODE2 accesses it through its coordinator, NODE1. That is slower."
    assert _band(office_facts, VOLUME) == said
    assert state_text(office_facts, VOLUME) == "Redirected", "as the tree shows it"
    mock_session.put(StoragePath(NodeId(2), SanId(0), 1e9, up=False))
    _catch_up(office_bridge, office_facts)
    assert "NODE2 and NODE3 access it through" in _band(office_facts, VOLUME)
    mock_session.put(replace(mock_session.cluster.volumes[VolumeId(0)], share="\\\\SOFS1\\VMs"))
    _catch_up(office_bridge, office_facts)
    said = "NODE2 and NODE3 can't access it. Virtual machines with disks on it are unavailable there."
    assert _band(office_facts, VOLUME).endswith(said), "a share has no coordinator"


def test_node_without_power_uses_no_memory_and_a_drain_without_a_job_is_named(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    first, second = (mock_session.cluster.nodes[NodeId(one)] for one in (0, 1))
    mock_session.put(
        replace(first, state=NodeState.PAUSED, drain=DrainState.IN_PROGRESS),
        replace(second, state=NodeState.DOWN, is_unnoticed=True),
    )
    _catch_up(office_bridge, office_facts)
    assert _tile(office_facts, node_ref(1), "Memory in use") == ("–", None)
    nodes = office_facts.cluster.nodes
    assert [_cell(office_facts, NODE_TABLE, one, nodes[NodeId(1)]) for one in ("memory", "free")] == ["", ""]
    assert _band(office_facts, node_ref(0)) == "NODE1 is draining."
    mock_session.put(replace(mock_session.cluster.nodes[NodeId(0)], quarantined_until_ns=1))
    _catch_up(office_bridge, office_facts)
    assert _band(office_facts, node_ref(0)) == "NODE1 is quarantined, and leaves the cluster as soon as it's empty."


def test_rolling_upgrade_is_shown_and_is_not_a_misconfiguration(
    office_facts: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    upgraded = replace(mock_session.cluster.nodes[NodeId(0)], installation=Installation("Windows Server 2025"))
    mock_session.put(upgraded)
    _catch_up(office_bridge, office_facts)
    cluster = office_facts.cluster
    assert state_line(office_facts, CLUSTER).state == "1 of 3 nodes run Windows Server 2025."
    releases = [_cell(office_facts, NODE_TABLE, "release", node) for node in cluster.nodes.values()]
    assert releases == ["2025", "2022", "2022"]
    assert not any(is_misconfigured(cluster, node, Misconfiguration.RELEASE) for node in cluster.nodes.values())
