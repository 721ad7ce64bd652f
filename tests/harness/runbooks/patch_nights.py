"""Whole patch nights on the mock cluster: in one go, and interrupted at every moment and continued."""

import functools
from collections.abc import Iterator
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.balancing import BalancerMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import RepairWait
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.exchange.building.generated import generate_cluster
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from tests.harness.engine.pool_labs import pool_record
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_labs import Rehearsed, rehearsed

_CTRL_C = 130
_INSTALL = "$Real.nodes.Values.Where({ -not $_.isMember }).ForEach({ $_.BuildNumber = 30000 })"


class PatchNight(NamedTuple):
    """A cluster, how it behaves, and what is done to all of its nodes."""

    release: str
    nodes: int
    drain_takes_drives: bool
    has_pool: bool = True
    repair_wait: RepairWait = RepairWait.BEFORE_FAILBACK
    is_upgrade: bool = False

    def __str__(self) -> str:
        storage = f"drives {'follow the drain' if self.drain_takes_drives else 'stay'}" if self.has_pool else "SAN"
        what = "upgrade" if self.is_upgrade else f"repair {self.repair_wait.value}"
        return f"{self.release}, {self.nodes} nodes, {storage}, {what}"


def night_record(release: str, nodes: int, *, has_pool: bool = True) -> ClusterRecord:
    """A cluster with a witness, whose VMs only move when they are told to."""
    profile = PROFILES[release]
    record = pool_record(nodes, vms=4, profile=release) if has_pool else generate_cluster(nodes, 4, profile)
    return replace(record, auto_balancer=replace(record.auto_balancer, mode=BalancerMode.OFF))


@functools.cache
def rehearsal_of(night: PatchNight) -> Rehearsed:
    """Return the night as the lab has it."""
    kind = UpgradeNodes if night.is_upgrade else PatchNodes
    request = kind(install_seconds=60.0, restart_seconds=60.0, repair_wait=night.repair_wait)
    return rehearsed(night_record(night.release, night.nodes, has_pool=night.has_pool), request)


def begin_night(real: MockCluster, night: PatchNight, **quirks: Any) -> Run:
    """Run the script of a night on a cluster whose moves and repairs take time."""
    found = rehearsal_of(night)
    usual = {"drainTakesDrives": night.drain_takes_drives, "movesTakeTime": True, "repairs": 2, "byHand": _INSTALL}
    real.begin(found.before, found.script, found.profile, **(usual | quirks))
    return real.run()


def wrong_at_the_end(real: MockCluster, night: PatchNight, run: Run) -> dict[str, Any]:
    """Return how the mock differs from what the lab predicts, and the harm that was done on the way."""
    state, lab = real.state(), rehearsal_of(night).after
    # The cluster chooses the coordinators, and in an upgrade also where the VMs end up.
    free = ("/OwnerNode", *(("/ComputerName", "/BuildNumber") if night.is_upgrade else ()))
    wrong: dict[str, Any] = {key: value for key, value in differences(state, lab).items() if not key.endswith(free)}
    left = {
        "said": run.said[-600:] if run.code or "Left for you" in run.said else "",
        "drives in maintenance": state["pool"].get("inMaintenance"),
        "repairing": state["repairing"],
        "moves": state["moves"],
        "progress file": state["notes"],
        "not restarted once": [
            name for name, node in state["nodes"].items() if node["boots"] != (1 if night.is_upgrade else 2)
        ],
    }
    return wrong | {key: value for key, value in left.items() if value}


def interrupted_nights(
    real: MockCluster, night: PatchNight, moments: range = range(1, 1000)
) -> Iterator[tuple[int, dict[str, Any]]]:
    """Press Ctrl+C at each of these moments, start the script again and accept its offer. Yield what ends wrong."""
    for moment in moments:
        if begin_night(real, night, interruptAt=moment).code != _CTRL_C:
            return
        real.do("$Real.quirks.interruptAt = 0; $Real.quirks.answers = @{ 'Type continue' = 'continue' }")
        yield moment, wrong_at_the_end(real, night, real.run())
