"""What a forecast only assumes is told beside the warnings of the checks."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.lab.forecasts.answers.job_caveats import with_doubts
from hvgui.requests.core.problems import MEMORY_ASSUMED, NOT_READ, warning
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.inventories.barely_read import barely_read_record


@pytest.mark.parametrize(("code", "added"), [("demand-above-limit", [MEMORY_ASSUMED]), (NOT_READ, [])])
def test_only_another_unknown_of_a_vm_stands_for_its_doubt(code: str, added: list[str], tmp_path: Path) -> None:
    lab = Lab(barely_read_record(tmp_path))
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["WEB02"].id]
    checked = warning(code, "A check warns of WEB02.", subject=vm.name)

    problems = with_doubts(cluster, [SetMemory(vm.id, vm.memory.settings)], [checked])

    assert [problem.code for problem in problems] == [code, *added]
