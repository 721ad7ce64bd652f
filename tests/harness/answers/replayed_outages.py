"""Small clusters for replays, and what becomes of the VMs in a lab that a replay has saved."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.engine import run
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import (
    NetworkTable,
    NodeTable,
    SampleDefinition,
    SanTable,
    VmTable,
    VolumeTable,
    build_sample,
)
from hvgui.lab.failures.trial import outages_in
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.replay.advice import ReplayLab


def vm_on(node: int, name: str, memory: str = "4 GB", priority: str = "medium") -> VmTable:
    return VmTable(name, "file server", f"HOST{node + 1}", memory, 2, "Volume1", priority=priority)


def cluster_with(*vms: VmTable, nodes: int = 3, wait_seconds: float = 240.0, has_witness: bool = True) -> ClusterRecord:
    """Return a cluster of Windows Server 2022 whose nodes have 64 GB."""
    definition = SampleDefinition(
        title="",
        description="",
        order=0,
        cluster="NIGHT",
        domain="night.example",
        profile="2022",
        node=tuple(
            NodeTable(f"HOST{row}", f"10.0.0.{row}", "64 GB", "2 x xeon-gold-6326") for row in range(1, nodes + 1)
        ),
        network=(
            NetworkTable("Client", "10.0.0.0/24", gateway=True),
            NetworkTable("Cluster", "10.1.0.0/24", "cluster only"),
        ),
        san=SanTable("SAN1", "1.6 GB/s", 120_000),
        volume=(VolumeTable("Volume1", "6 TB", "HOST1"),),
        witness=has_witness,
        vm=vms,
    )
    record = build_sample(definition, 1)
    if not has_witness:
        record = replace(record, quorum=QuorumSettings(model=QuorumModel.NODE_MAJORITY))
    return replace(record, resiliency=replace(record.resiliency, default_period_seconds=wait_seconds))


def down_seconds_in(lab: ReplayLab) -> dict[str, float | None]:
    """Only let time pass in the saved lab, and return its own account. None: the VM stays down."""
    world = last_saved_world(lab.path)
    assert all(node.is_up for node in world.cluster.nodes.values()), "It opens before the failure."
    recorder = Recorder()
    run.advance_to(world, lab.ended_ns, recorder)
    return {vm.name: vm.down_seconds for outage in outages_in(world, recorder) for vm in outage.vms}
