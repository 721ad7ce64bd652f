"""What all tests of a followed cluster share."""

from collections.abc import Iterator
from unittest import mock

import pytest


@pytest.fixture(autouse=True, scope="module")
def _without_waiting_for_the_disk() -> Iterator[None]:
    """A session commits each reading, and no test here cuts the power. The recorder's own tests do wait."""
    with mock.patch("hvgui.exchange.recording.recorder._DURABILITY", ("synchronous = OFF",)):
        yield
