"""A step while the connection is cut, or PowerShell or hvgui is killed.

`tests/bench/searches/step_faults.py` tries more.
"""

import pytest

from tests.harness.real_cluster.faulty_steps import drawn, outcome_of
from tests.harness.real_cluster.scripted_steps import ImitatedStepScript

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("seed", range(22))
def test_a_step_runs_at_most_once_on_its_own_vm_and_is_recorded_as_it_has_ended(seed, tmp_path):
    assert outcome_of(drawn(seed), ImitatedStepScript(), tmp_path / "cluster.hvrec")[1] == [], drawn(seed)
