"""These tests calculate hours second by second, for which they build equal load curves only once."""

import pytest

from tests.harness.engine.random_guests import equal_curves_once


@pytest.fixture(autouse=True)
def _equal_curves_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.engine.state.guests.Curves", equal_curves_once)
