"""Does a runbook end in the state that the lab predicts, on every release and after any interruption?

Run by hand: `python tests/bench/searches/runbook_nights.py`, also with `--every 5` or `--first 1`. It needs PowerShell
7. Each night runs on the mock cluster once in one go. It is then interrupted after each change, pause and saving of its
progress, and continued. With four nodes, that is done at every fifth of these moments.
"""

import argparse
import sys
import tempfile
from itertools import product
from pathlib import Path

from hvgui.cluster.records.settings import RepairWait
from tests.bench.measuring import say
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.runbooks.patch_nights import PatchNight, begin_night, interrupted_nights, wrong_at_the_end

RELEASES = (("2016", False), ("2019", False), ("2019", True), ("2022", True), ("2025", True))
"""Each with whether its drain takes the node's drives out of the pool."""
NIGHTS = (
    *(PatchNight(release, nodes, takes) for (release, takes), nodes in product(RELEASES, (2, 4))),
    *(PatchNight(release, 2, takes, repair_wait=RepairWait.BEFORE_NEXT_DRAIN) for release, takes in RELEASES[::3]),
    *(PatchNight(release, 2, takes, is_upgrade=True) for release, takes in RELEASES[::3]),
    PatchNight("2019", 2, False, has_pool=False),
    PatchNight("2025", 4, False, has_pool=False),
)


def main() -> int:
    """Run them all. Return 1 if one ends wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=len(NIGHTS), help="only so many nights")
    parser.add_argument("--skip", type=int, default=0, help="without so many nights at the start")
    parser.add_argument("--every", type=int, default=1, help="interrupt only at every nth moment")
    options = parser.parse_args()
    if not PWSH:
        say(f"{WHY_NOT} 0 of 0 runs ended wrong.")
        return 0
    runs = wrong = 0
    with tempfile.TemporaryDirectory() as folder:
        real = MockCluster(Path(folder))
        for night in NIGHTS[options.skip : options.first]:
            uninterrupted = wrong_at_the_end(real, night, begin_night(real, night))
            every = options.every * (1 if night.nodes == 2 else 5)
            results = [(0, uninterrupted), *interrupted_nights(real, night, range(every, 1000, every))]
            failures = [(moment, faults) for moment, faults in results if faults]
            say(f"{night}: in one go and interrupted at {len(results) - 1} moments, {len(failures)} wrong")
            for moment, faults in failures:
                say(f"    moment {moment}: {faults}")
            runs += len(results)
            wrong += len(failures)
        real.close()
    say(f"{wrong} of {runs} runs ended wrong.")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
