"""Scripts and their checks have sizes in whole MB, whatever size was rehearsed."""

import re
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import MIB
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, Case
from tests.harness.runbooks.runbook_labs import rehearsed

ODD_BYTES = 1536
SIZE_FIELDS = ("size_bytes", "new_bytes")
LARGE_NUMBER = re.compile(r"(?<![\w.'-])\d{7,}(?![\w.'-])")


def with_odd_sizes(value: Any) -> Any:
    """Return a request whose disks and volumes are a few sectors larger."""
    if isinstance(value, tuple):
        return tuple(map(with_odd_sizes, value))
    if not isinstance(value, msgspec.Struct):
        return value
    changes = {name: with_odd_sizes(getattr(value, name)) for name in value.__struct_fields__}
    changes |= {name: changes[name] + ODD_BYTES for name in SIZE_FIELDS if changes.get(name)}
    return replace(value, **changes)


WITH_SIZES = [case for case in (*CASES, *MANUAL_CASES) if with_odd_sizes(case.request) != case.request]


@pytest.mark.parametrize("case", WITH_SIZES, ids=lambda case: type(case.request).__name__)
def test_sizes_are_whole_megabytes(case: Case) -> None:
    runbook = rehearsed(case.record(), with_odd_sizes(case.request), given=case.given).runbook
    assert runbook.steps
    lines = [line for step in runbook.steps for line in (*step.before, *step.run, *step.after)]
    assert [line for line in lines if any(int(number) % MIB for number in LARGE_NUMBER.findall(line))] == []


def test_lab_keeps_its_own_size_and_the_script_rounds_up() -> None:
    case = next(case for case in WITH_SIZES if type(case.request).__name__ == "ExpandDisk")
    request = with_odd_sizes(case.request)
    rehearsal = rehearsed(case.record(), request, given=case.given)
    assert f"-SizeBytes {case.request.new_bytes + MIB} " in rehearsal.script
    assert request.new_bytes in rehearsal.after["sizes"].values()
