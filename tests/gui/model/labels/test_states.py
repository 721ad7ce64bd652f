"""The labels for the states and sizes of objects."""

from hvgui.cluster.values.units import GIB
from hvgui.gui.model.labels.states import part_of


def test_size_just_below_the_next_unit_has_the_unit_of_its_part() -> None:
    assert part_of(980 * GIB, 1000 * GIB) == "980 of 1000 GB"
    assert part_of(512 * GIB, 10240 * GIB) == "512 GB of 10 TB"
