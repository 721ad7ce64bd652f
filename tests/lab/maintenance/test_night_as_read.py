"""A plan only needs a change in the lab for a trouble that this change removes."""

from __future__ import annotations

from hvgui.cluster.results.maintenance_plan import FindingKind, NightFinding
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.lab.maintenance.night_as_read import needed_changes

_PRINT_STOPS = NightFinding(FindingKind.DOWNTIME, Rating.WARNING, "PRINT isn't clustered.", vms=(VmId(0),))
_DC_STOPS = NightFinding(FindingKind.DOWNTIME, Rating.WARNING, "DC01 isn't clustered.", vms=(VmId(1),))
_NO_CONTROLLER = NightFinding(FindingKind.LAST_PARTNER, Rating.WARNING, "No domain controller runs.", subject="DC01")


def test_troubles_that_the_lab_has_too_need_no_change() -> None:
    in_lab = (_DC_STOPS, _NO_CONTROLLER)

    needed = list(needed_changes(in_lab, as_read=(_PRINT_STOPS, *in_lab)))

    assert [finding.kind for finding in needed] == [FindingKind.ONLY_IN_LAB]
    assert needed[0].text.endswith(_PRINT_STOPS.text)


def test_night_that_stops_in_the_lab_owes_nothing_to_a_change() -> None:
    stops = NightFinding(FindingKind.STOPS, Rating.BAD, "Volume1 isn't healthy because HV02 is down.")

    assert not list(needed_changes((stops,), as_read=(_PRINT_STOPS,)))


def test_need_of_a_change_is_announced_once() -> None:
    needed = list(needed_changes((), as_read=(_PRINT_STOPS, _NO_CONTROLLER)))

    assert ["only the lab has" in finding.text for finding in needed] == [True, False]
