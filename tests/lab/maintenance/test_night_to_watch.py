"""The plan of a night that begins now."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.night_to_watch import choices_from_now, chores_of

HOUR_NS = 60 * MINUTE_NS


@pytest.mark.parametrize(
    ("now", "start", "end"),
    [
        pytest.param(21.5, 22, 27, id="a little early"),
        pytest.param(22.5, 46, 27, id="the form has moved on to the next evening"),
        pytest.param(25, 46, 27, id="after midnight"),
        pytest.param(14, 22, 19, id="another time of day keeps the length"),
    ],
)
def test_window_of_five_hours_ends_at_this_hour(now: float, start: int, end: int) -> None:
    planned = MaintenanceChoices(start_ns=start * HOUR_NS, end_ns=(start + 5) * HOUR_NS)
    choices = choices_from_now(planned, round(now * HOUR_NS))
    assert (choices.start_ns, choices.end_ns, choices.waits_for_repair) == (now * HOUR_NS, end * HOUR_NS, False)


def test_vms_that_stay_and_changed_settings_are_left_to_the_administrator() -> None:
    cluster = Lab.new(nodes=2, vms=2, memory="256 GB").world.cluster
    pinned, unclustered = cluster.vms.values()
    cluster.put(replace(pinned, possible_owners=(pinned.owner,)))
    cluster.put(replace(unclustered, highly_available=False))
    chores = "\n".join(chores_of(filled_in(cluster, 0, MaintenanceChoices(simultaneous_migrations=5)), cluster))
    assert f"shut down {pinned.name}, which can't move" in chores
    assert f"{unclustered.name}, which isn't clustered" in chores
    assert chores.startswith("Before the first drain: ")
