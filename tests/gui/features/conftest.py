"""What the tests of the features' jobs share."""

import pytest

from tests.harness.window.stepped_lab import SteppedLab


@pytest.fixture
def stepped_lab(qapp):
    """Opens a `SteppedLab` for a cluster's record."""
    labs = []

    def open_lab(record):
        labs.append(SteppedLab(record))
        return labs[-1]

    yield open_lab
    for lab in labs:
        lab.close()
