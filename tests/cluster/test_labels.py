"""Every enumeration value has a label for use in sentences."""

import enum

import pytest

from hvgui.cluster.labels import _LABELS, label

KINDS = sorted({type(value) for value in _LABELS}, key=lambda kind: kind.__name__)


@pytest.mark.parametrize("kind", KINDS)
def test_every_value_has_a_label(kind: type[enum.Enum]) -> None:
    assert all(label(value) for value in kind)
