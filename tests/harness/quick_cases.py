"""Keeps the test command quick: it leaves out what is marked `thorough`, and CI runs that afterward.

`@pytest.mark.quick_cases("2025", "*-pool")` names the cases of a test that stay, by patterns of their IDs. It marks the
other cases as `thorough`.
"""

from __future__ import annotations

from collections.abc import Generator
from fnmatch import fnmatchcase
from typing import Any

import pytest


def pytest_configure(config: pytest.Config) -> None:
    """Register the two marks."""
    config.addinivalue_line("markers", "thorough: CI runs it, but not the test command")
    config.addinivalue_line("markers", "quick_cases(*ids): the other cases of this test are thorough")


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem() -> Generator[None, Any, Any]:
    """Mark the cases of a test. Here they are complete, even if only one is to run."""
    made = yield
    cases = made if isinstance(made, list) else []
    mark = cases[0].get_closest_marker("quick_cases") if cases else None
    if mark is not None:
        quick = set()
        for pattern in mark.args:
            found = {case for case in cases if hasattr(case, "callspec") and fnmatchcase(case.callspec.id, pattern)}
            if not found:
                pytest.fail(f"{cases[0].originalname} has no case {pattern!r}.", pytrace=False)
            quick |= found
        for case in set(cases) - quick:
            case.add_marker("thorough")
    return made
