"""Does a runbook leave the cluster that the lab shows, whatever was done in the lab?

Run by hand: `python tests/bench/searches/random_runbooks.py`, also with `--sequences 20` or `--first 7`. It needs
PowerShell 7. `tests/harness/runbooks/runbook_sequences.py` describes a sequence.
"""

import argparse
import sys
import tempfile
import traceback
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "packaging" / "generators"))

from tests.bench.measuring import say
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.runbooks.runbook_sequences import everything_to_cover, run_sequence

_FULL_RUN = 300


def main() -> int:
    """Run the sequences in one PowerShell. Return 1 if one ends wrong, or if a full run misses a fix or an option."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sequences", type=int, default=_FULL_RUN, help="how many")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, nargs="+", help="only these")
    options = parser.parse_args()
    if not PWSH:
        say(f"{WHY_NOT} 0 of 0 sequences ended wrong.")
        return 0
    seeds = options.seeds or range(options.first, options.first + options.sequences)
    wrong = 0
    steps = 0
    changed = 0
    covered = Counter[str]()
    with tempfile.TemporaryDirectory() as folder:
        real = MockCluster(Path(folder))
        for seed in seeds:
            try:
                result = run_sequence(real, seed, Path(folder))
            except Exception:  # noqa: BLE001 - one seed mustn't cost the results of the others
                wrong += 1
                say(f"Seed {seed} raised an exception:\n{traceback.format_exc()}")
                continue
            wrong += bool(result.faults)
            steps += len(result.runbook.steps)
            changed += result.changed_meanwhile
            covered.update(result.covered)
            say(f"Seed {seed} on {result.runbook.platform}: {result.runbook.length}, {sorted(result.covered)}")
            if result.faults:
                say("    " + "; ".join(f"{step.number} {step.title}" for step in result.runbook.steps))
                for line in result.faults:
                    say(f"    {line}")
        real.close()
    say(", ".join(f"{name} ({count})" for name, count in sorted(covered.items())))
    missed = everything_to_cover() - set(covered)
    say(f"Never taken: {', '.join(sorted(missed)) or 'nothing'}.")
    say(f"{wrong} of {len(seeds)} sequences ended wrong, with {steps} steps and {changed} settings changed meanwhile.")
    return 1 if wrong or (missed and len(seeds) >= _FULL_RUN) else 0


if __name__ == "__main__":
    sys.exit(main())
