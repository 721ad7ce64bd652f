"""The line below a node, for several VMs of which some are left out."""

import pytest

from hvgui.gui.features.migration.migrate.target_notes import note_for_several


@pytest.mark.parametrize(
    ("fit_count", "there_count", "count", "note"),
    [
        (0, 0, 0, ""),
        (1, 0, 1, "Suits the selected VM"),
        (0, 0, 1, "Doesn't suit the selected VM"),
        (0, 1, 1, "It's already there"),
        (0, 2, 2, "All of them are already there"),
        (1, 1, 3, "Suits 1 of the 3 VMs, 1 is already there"),
    ],
)
def test_note_follows_the_number_of_selected_vms(fit_count, there_count, count, note):
    assert note_for_several(fit_count, there_count, count) == note
