"""Times and checks Capacity: `python tests/bench/capacity_speed.py [--vms 200] [--clusters N]`.

The targets are the page within 1 s and its options within 10 s for 200 VMs, in processor time.
`--clusters` adds the promised VMs to generated clusters and fails each node.
`speed.py capacity` compares the whole command `hvgui capacity` with that of an earlier commit.
"""

import argparse
import time
from collections import Counter
from itertools import pairwise

from hvgui import Lab
from hvgui.cluster.results.capacity import CapacityQuestion
from hvgui.lab.capacity.options import capacity_options
from hvgui.lab.capacity.report import capacity_report
from tests.bench.measuring import say
from tests.harness.answers.capacity_promises import broken_promises, cluster_with_room


def measure(vms: int, storage: str) -> None:
    """Print the times of the page and of its options, and the longest time in which Cancel would wait."""
    world = Lab.new(nodes=min(15, max(3, vms // 30)), vms=vms, storage=storage).world
    question = CapacityQuestion(growth_percent=20)
    began = time.process_time()
    capacity_report(world.cluster, 0, question)
    moments = [time.process_time()]
    options = capacity_options(world, question, (), lambda _: moments.append(time.process_time()))
    longest = max(later - earlier for earlier, later in pairwise((*moments, time.process_time())))
    page = moments[0] - began
    rest = time.process_time() - moments[0]
    say(f"{vms:,} VMs, {storage}: page {page:.2f} s, {len(options)} options {rest:.1f} s")
    say(f"  longest step {longest:.2f} s")


def check_promises(seeds: range) -> None:
    """Print each promise that the simulation doesn't keep."""
    limits: list[str] = []
    broken = [f"seed {seed}: {wrong}" for seed in seeds for wrong in broken_promises(cluster_with_room(seed), limits)]
    say("\n".join((*broken, f"{len(broken)} broken promises in {dict(Counter(limits))}")))


def main() -> None:
    """Run what was asked for."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--vms", type=int, nargs="*", default=[200])
    parser.add_argument("--clusters", type=int, default=0)
    parser.add_argument("--first", type=int, default=10_000, help="the first seed")
    options = parser.parse_args()
    for vms in options.vms:
        measure(vms, "san")
        measure(vms, "direct")
    if options.clusters:
        check_promises(range(options.first, options.first + options.clusters))


if __name__ == "__main__":
    main()
