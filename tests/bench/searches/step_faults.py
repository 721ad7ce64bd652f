"""Does a step on a real cluster survive a cut connection, a killed PowerShell and a killed hvgui?

    python tests/bench/searches/step_faults.py [--drawn N] [--kinds KIND ...] [--powershell]

Tries each fault at each point of each kind of step, and then drawn cases with several faults. With --powershell, the
steps' own scripts run on mocks, and only the points inside a script are tried. The exit code is 1 if a case goes
wrong; tests/harness/real_cluster/faulty_steps.py says what that means.
"""

import argparse
import contextlib
import sys
import tempfile
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.faulty_steps import FAULTY_KINDS, HVGUI, drawn, every_point, outcome_of
from tests.harness.real_cluster.scripted_steps import ImitatedStepScript, RealStepScript, StepScript


def main(arguments: Sequence[str]) -> int:
    """Print each case that goes wrong, and how the steps have ended."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--drawn", type=int, default=300, help="cases with several faults (default: 300)")
    parser.add_argument(
        "--kinds", nargs="*", default=FAULTY_KINDS, choices=FAULTY_KINDS, help="try every point only of these"
    )
    parser.add_argument("--powershell", action="store_true", help="run the scripts in PowerShell 7")
    options = parser.parse_args(arguments)
    if options.powershell and not PWSH:
        parser.error(WHY_NOT)
    cases = [case for kind in options.kinds for case in every_point(kind)]
    if options.powershell:
        cases = [case for case in cases if case.faults[0].point < 0 and case.faults[0].kind != HVGUI]
    cases += map(drawn, range(options.drawn))
    ends = Counter[str]()
    wrong_count = 0
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        script: StepScript = ImitatedStepScript()
        if options.powershell:
            script = RealStepScript(stack.enter_context(contextlib.closing(MockCluster(Path(folder)))))
        for number, case in enumerate(cases):
            cause, wrongs = outcome_of(case, script, Path(folder) / f"{number}.hvrec")
            ends["open" if cause is None else cause.value] += 1
            wrong_count += bool(wrongs)
            if wrongs:
                print(f"{case}: {cause}: {'; '.join(wrongs)}")  # noqa: T201
    print(", ".join(f"{count} {end}" for end, count in ends.most_common()))  # noqa: T201
    print(f"{len(cases)} cases, {wrong_count} went wrong")  # noqa: T201
    return int(wrong_count > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
