"""Times plans of load balancing, and Ganeti's hbal beside them: `python tests/bench/balance_speed.py [part ...]`.

Parts: `plans` (64 nodes x 1,280 VMs, 1,000 x 20,000; the best of three), `hbal` (hbal on random clusters of 64 and 200
nodes, which takes it minutes; prints rows for tests/data/hbal_verdicts.csv).
"""

import shutil
import sys
import tempfile
import time
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.engine.balancing.planner import plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.engine.balancing.search import ChangingOwners, Descent
from hvgui.exchange.building.generated import generate_cluster
from tests.bench.measuring import say, sized
from tests.harness.engine.hbal_text import hbal_cluster, population_of, run_hbal

DRAWN = ((64, 320, 1, None), (64, 320, 2, None), (200, 400, 1, None), (64, 1280, 1, 25))


def plans() -> None:
    """Time whole plans of generated clusters, and only the search on random, very uneven ones."""
    for nodes, vms in sized(((64, 1280), (1000, 20_000)), ((4, 12),)):
        cluster = Cluster(generate_cluster(nodes, vms, PROFILES["2022"]))
        seconds = []
        for _ in range(3):
            began = time.perf_counter()
            result = plan(cluster, usual_loads(cluster))
            seconds.append(time.perf_counter() - began)
        say(
            f"plan {nodes:>5} nodes x {vms:>6} VMs: {min(seconds):.2f} s, {len(result.moves)} moves in "
            f"{result.rounds} rounds, score {result.score_before:.4f} -> {result.score_after:.4f}"
        )
        population = population_of(hbal_cluster(nodes, vms, 1))
        seconds = []
        for _ in range(3):
            owners = ChangingOwners(population)
            before = owners.score()
            began = time.perf_counter()
            descent = Descent(owners)
            descent.run()
            seconds.append(time.perf_counter() - began)
        say(
            f"     uneven: {min(seconds):.2f} s, {len(descent.steps)} moves, score {before:.4f} -> {owners.score():.4f}"
        )


def hbal() -> None:
    """Print hbal's scores as rows of a CSV file."""
    program = shutil.which("hbal")
    if program is None:
        raise SystemExit("hbal is not installed (Debian: ganeti-htools)")
    for nodes, vms, seed, max_moves in DRAWN:
        began = time.perf_counter()
        with tempfile.TemporaryDirectory() as folder:
            result = run_hbal(program, hbal_cluster(nodes, vms, seed), Path(folder), max_moves)
        say(f"{nodes},{vms},{seed},{max_moves or ''},{result.before},{result.after},{result.moves}")
        say(f"  took {time.perf_counter() - began:.0f} s")


def main(parts: list[str]) -> None:
    """Run the parts named, or `plans`."""
    if not parts or "plans" in parts:
        plans()
    if "hbal" in parts:
        hbal()


if __name__ == "__main__":
    main(sys.argv[1:])
