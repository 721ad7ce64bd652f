"""How long the health check takes: `python tests/bench/health_speed.py [--vms 200 8000] [--imperfect 100]`.

The targets are the first findings within 1 s and all within 5 s for 200 VMs, and steady progress for 8,000. Each
cluster is measured as it is generated, and again with too little memory and a few VMs that can't move. Times are
those of the processor. `--imperfect` checks so many clusters of `imperfect_inventories`, and tries their fixes.
"""

import argparse
import sys
import tempfile
import time
from itertools import pairwise
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "packaging" / "generators"))

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.exchange.building.generated import generate_cluster
from hvgui.lab.health.check import check_health, first_look
from hvgui.lab.health.trial import try_fix
from hvgui.lab.importing.inventory import import_inventory
from tests.bench.measuring import say
from tests.harness.inventories.imperfect_inventories import write_readings


def troubled(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with nearly full nodes, and with every fiftieth VM bound to its node."""
    cluster = Cluster(record)
    nodes = (
        replace(node, memory_bytes=cluster.assigned_bytes_on(node.id) + node.root_reserve_bytes + 2 * GIB)
        for node in record.nodes
    )
    vms = (vm if vm.id % 50 else replace(vm, possible_owners=(vm.owner,)) for vm in record.vms)
    return replace(record, nodes=tuple(nodes), vms=tuple(vms))


def measure(name: str, record: ClusterRecord) -> None:
    """Print the times of the first look and of the complete check."""
    world = new_world(record)
    began = time.process_time()
    first = first_look(world.cluster)
    moments = [time.process_time()]
    report = check_health(world, lambda _: moments.append(time.process_time()))
    moments.append(time.process_time())
    silence = max(later - earlier for earlier, later in pairwise(moments))
    say(
        f"{name}: first {len(first.findings)} findings in {moments[0] - began:.2f} s, all {len(report.findings)} in "
        f"{moments[-1] - began:.2f} s, at most {silence:.2f} s without progress"
    )


def check_imperfect(seed: int) -> int:
    """Check one imperfect cluster, and return how many of its fixes were refused."""
    with tempfile.TemporaryDirectory() as folder:
        earlier, later = (import_inventory(path).record for path in write_readings(seed, Path(folder)))
    world = new_world(later)
    findings = check_health(world, since=earlier.readings.own).findings
    one_of_each = {finding.kind: finding for finding in findings if finding.fix.requests}
    refused = [trial for finding in one_of_each.values() if (trial := try_fix(world, finding)).refused]
    for trial in refused:
        say(f"cluster {seed}, {trial.key}: {trial.refused}")
    return len(refused)


def main() -> None:
    """Run what the command line asks for."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--vms", type=int, nargs="*", default=[200, 8000])
    parser.add_argument("--imperfect", type=int, default=0)
    options = parser.parse_args()
    for vms in options.vms:
        record = generate_cluster(min(64, max(2, vms // 30)), vms, PROFILES["2022"])
        measure(f"{vms:,} VMs", record)
        measure(f"{vms:,} VMs, troubled", troubled(record))
    if options.imperfect:
        say(f"{sum(map(check_imperfect, range(options.imperfect)))} fixes were refused")


if __name__ == "__main__":
    main()
