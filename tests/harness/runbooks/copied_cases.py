"""The text that Copy PowerShell gives for every case of a runbook, on an imported cluster."""

import functools

from msgspec.structs import replace

from tests.harness.runbooks.pasted_text import copied
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES
from tests.harness.runbooks.runbook_labs import lab_after


@functools.cache
def copies_of_all_cases() -> tuple[str, ...]:
    """Return one text for each case. This takes a few seconds, so tests share it."""
    texts = []
    for case in (*CASES, *MANUAL_CASES):
        lab = lab_after(replace(case.record(), collected="2026-12-20T10:00+00:00"), case.given)
        texts.append(copied(lab.world.cluster, case.request))
    return tuple(texts)
