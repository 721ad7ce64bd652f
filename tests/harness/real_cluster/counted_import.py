"""Runs the real step that imports a VM on the mock cluster, and counts its remote operations."""

from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.building.lab_plan import LARGER, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster
from hvgui.real_cluster.steps.confirmation.proposal import proposal_from_state
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.real_cluster.scripted_steps import RealStepScript

EXPORT_FOLDER = "C:\\ClusterStorage\\Volume1\\Exports\\Model"


class CountedImport(NamedTuple):
    """What the step has written, and how many commands have gone to the cluster."""

    output: str
    operations: int


def run_import(mocks: MockCluster, nodes: int, vms: int, *, intruder_path: str = "", **quirks: Any) -> CountedImport:
    """Import a copy of the first VM. With `intruder_path`, the last VM is off and has that disk, unseen."""
    record = build_lab_cluster(replace(LARGER, profile="2022", nodes=nodes, machines=typical_vm_mix(vms)))
    world = new_world(record, 1)
    cluster, original = world.cluster, record.vms[0]
    disk = replace(original.disks[0], path=f"{cluster.volumes[0].path}\\COPY\\system.vhdx", volume=0)
    copy = replace(
        original,
        name="COPY",
        role="",
        guid="11111111-2222-3333-4444-555555555555",
        state=VmState.OFF,
        assigned_bytes=0,
        disks=(disk,),
        guest=replace(original.guest, identity=original.guid),
        adapters=tuple(replace(adapter, mac="") for adapter in original.adapters),
    )
    request = ImportVm(copy, connect_anyway=True)
    answers = {"ExportFolder": EXPORT_FOLDER}
    proposal = proposal_from_state(saved_world.snapshot(world), lambda _: None, request, answers)
    if intruder_path:
        last = replace(cluster.vms[record.vms[-1].id], state=VmState.OFF, assigned_bytes=0)
        cluster.put(
            replace(last, disks=(*last.disks, replace(last.disks[0], path=intruder_path, controller_location=9)))
        )
    script = RealStepScript(mocks)
    script.quirks = quirks
    mocks.do("$global:Operations = 0")
    output = script.run(proposal, request, cluster, None).output
    return CountedImport(output, mocks.do("$global:Operations"))
