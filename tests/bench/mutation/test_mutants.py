"""The mutation command tells a caught mutant from a survivor. These mutants are written out, so mutmut isn't needed."""

import subprocess
import sys
from collections import defaultdict
from pathlib import Path

import pytest

from tests.bench.mutation import mutants
from tests.bench.mutation.mutant_runs import TOP

TRIAL = """
from tests.bench.mutation.mutant_runs import TOP, Mutant, with_quick_tests

path, tests = TOP / "hvgui/cluster/rules/storage/pool_health.py", ["tests/cluster/rules/storage/test_pool_health.py"]
bodies = ["return bool(self.nodes)", "return bool(self.drives or self.nodes)"]
mutants = [Mutant(path, "PoolOutage.__bool__", f"def __bool__(self): {body}", range(70)) for body in bodies]
mutants.append(Mutant(path, "health", "def health(cluster): return 'unreached'", range(1)))
work = lambda quick: print(*(mutant.source for mutant in quick.survivors(mutants, tests)), sep="\\n")
raise SystemExit(with_quick_tests(tests, work))
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="each mutant runs in a fork")
def test_only_mutants_that_change_nothing_or_are_not_reached_survive() -> None:
    done = subprocess.run([sys.executable, "-c", TRIAL], cwd=TOP, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert [line for line in done.stdout.splitlines() if line.startswith("def ")] == [
        "def __bool__(self): return bool(self.drives or self.nodes)",
        "def health(cluster): return 'unreached'",
    ]


def test_subjects_and_equivalent_mutants_name_what_exists() -> None:
    sources = defaultdict(str)
    for subject in mutants.SUBJECTS.values():
        assert all((TOP / path).exists() for path in subject.tests)
        for module in subject.modules:
            path, _, only_class = module.partition("::")
            source = (TOP / "hvgui" / path).read_text("utf-8")
            assert not only_class or f"class {only_class}" in source, module
            sources[Path(path).stem] += source
    for name, reasons in mutants.equivalent_mutants().items():
        module, *_, function = name.split(".")
        assert f"def {function}(" in sources[module], name
        assert all(reasons.values())
