"""A few random sequences go from a reading through a lab and its runbook to another reading.

`tests/bench/searches/random_runbooks.py` takes hundreds.
"""

from pathlib import Path

import pytest

from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_sequences import run_sequence

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("seed", "covered"), [(1, "Capacity: shrink"), (21, "Health: PowerOnNode"), (30, "Health: SetMoveType")]
)
def test_cluster_equals_the_lab_after_its_runbook(seed: int, covered: str, real: MockCluster, tmp_path: Path) -> None:
    result = run_sequence(real, seed, tmp_path)
    assert result.faults == []
    assert covered in result.covered and result.changed_meanwhile
