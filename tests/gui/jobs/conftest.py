"""What the tests of jobs share."""

import pytest

from tests.harness.window.played_lab import PlayedLab


@pytest.fixture
def lab(qapp):
    played = PlayedLab()
    yield played
    played.bridge.stop()
    played.bridge.deleteLater()
