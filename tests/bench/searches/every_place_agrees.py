"""Does every place show the same verdict, color and load? Does any answer better when less is known?

Run by hand: `python tests/bench/searches/every_place_agrees.py`, also with `--clusters 2000`, `--less 20` and
`--first 0`. Each cluster is drawn from its number: the even ones are inventories, and the odd ones tight labs. The
first `--less` inventories are also imported once for each query of the collector that can fail, and without each
essential part.
"""

import argparse
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from hvgui import Lab
from tests.bench.measuring import say
from tests.harness.answers.every_place import better_with_less, disagreements, drawn_inventory, lab_of, quick_places
from tests.harness.clusters.tight_clusters import tight_cluster


def main() -> int:
    """Compare them all. Return 1 if a place differs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, default=2000)
    parser.add_argument("--less", type=int, default=20)
    parser.add_argument("--first", type=int, default=0)
    options = parser.parse_args()
    began = time.process_time()
    wrong = 0
    colors = Counter[str]()
    with tempfile.TemporaryDirectory() as name:
        for seed in range(options.first, options.first + options.clusters):
            lab = Lab(tight_cluster(seed)) if seed % 2 else lab_of(drawn_inventory(seed), Path(name))
            colors[quick_places(lab)["the overview"].color.name.lower()] += 1
            faults = list(disagreements(lab))
            if seed % 2 == 0 and seed - options.first < 2 * options.less:
                faults += better_with_less(drawn_inventory(seed), Path(name), in_depth=True)
            wrong += bool(faults)
            for fault in faults:
                say(f"cluster {seed}: {fault}")
    say(", ".join(f"{color}: {count:,}" for color, count in colors.most_common()))
    say(f"{options.clusters:,} clusters in {time.process_time() - began:.0f} s of processor time, {wrong} disagree")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
