"""What a pool adds to planning a night. Run by hand: `python tests/bench/maintenance_pool_speed.py`.

The aim for 16 nodes with 400 VMs is at most 1.5 times as long as on a SAN. Both are planned at once, each in a process,
and processor time is compared, so a busy computer slows them alike.
`--quick` leaves out other seeds and shortcuts.
"""

import sys
import time
from concurrent.futures import ProcessPoolExecutor

from hvgui import Lab
from hvgui.cluster.results.maintenance_plan import Stage
from hvgui.lab.maintenance.planning import plan_maintenance
from tests.bench.measuring import IS_TINY, say, sized

NODES, VMS = sized((16, 400), (2, 4))


def measure(storage: str, stages: tuple[Stage, ...]) -> float:
    """Print the processor time of each stage, and return their sum."""
    world = Lab.new(nodes=NODES, vms=VMS, platform="2022", storage=storage).world
    seconds = dict.fromkeys(stages, 0.0)
    last = time.process_time()

    def watch(stage: Stage, _done: int, _whole: int) -> bool:
        nonlocal last
        before = last
        last = time.process_time()
        seconds[stage] += last - before
        return True

    forecast = plan_maintenance(world, watch=watch, stages=stages)
    parts = ", ".join(f"{stage.value} {took:.1f}" for stage, took in seconds.items())
    say(f"{storage:<7} {sum(seconds.values()):6.1f} s ({parts}). {forecast.verdict}")
    return sum(seconds.values())


def main() -> None:
    """Plan on both kinds of storage."""
    stages = (Stage.FIRST_RUN, Stage.RISKS) if IS_TINY or "--quick" in sys.argv else tuple(Stage)
    say(f"{NODES} nodes with {VMS} VMs")
    with ProcessPoolExecutor(2) as processes:
        san, pool = processes.map(measure, ("san", "direct"), (stages, stages))
    say(f"The pool takes {pool / max(san, 1e-9):.2f} times as long.")


if __name__ == "__main__":
    main()
