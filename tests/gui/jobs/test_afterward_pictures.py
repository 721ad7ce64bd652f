"""The pictures of the row Afterward draw and read out their records."""

from datetime import date

import pytest
from PySide6.QtCore import Qt
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.margin_pictures import (
    FailoverPicture,
    FailureOutcome,
    FailureRow,
    MissingPicture,
    Resource,
    SpacePicture,
    WeekPicture,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.afterward.titles import JobSides
from hvgui.gui.jobs.afterward.view import AfterwardView

SIDES = JobSides("With it", "Without it")
ALL_RESTART = FailureOutcome(Rating.GOOD, "All VMs restart")
ONE_STAYS = FailureOutcome(Rating.WARNING, "LIC01 stays offline")
UNREAD = MissingPicture(Resource.MEMORY, "A", "Only one reading of SQL is known.")


def week(resource: Resource = Resource.PROCESSORS, unit: float = 1.0) -> WeekPicture:
    """Return hours whose peak is at noon of the lab's fourth day, asked about at 06:00 of its first."""
    with_job = tuple(unit * (1.2 if hour == 3 * 24 + 12 else 0.4) for hour in range(168))
    return WeekPicture(resource, "A", 3600, with_job, (unit * 0.3,) * 168, unit * 0.85, now_seconds=6 * 3600)


def space(full_days: float) -> SpacePicture:
    """Return a volume of 1,000 GB, of which the job takes 200 beside 400. It has grown by 100 in 100 days."""
    past = ((-100.0, 300.0 * GIB), (0.0, 400.0 * GIB))
    with_job = ((0.0, 600.0 * GIB), (full_days, 1000.0 * GIB))
    without_job = ((0.0, 400.0 * GIB), (1.5 * full_days, 1000.0 * GIB))
    return SpacePicture("Volume1", 1000 * GIB, past, with_job, without_job, full_days)


@pytest.fixture
def view(qtbot):
    parent = QWidget()
    qtbot.addWidget(parent)
    view = AfterwardView(parent, "Back")
    view.resize(560, 260)
    parent.show()
    yield view


def show(view: AfterwardView, *pictures, first_day: date | None = None) -> None:
    view.show_pictures(pictures, SIDES, Calendar(first_day), 0)
    view.grab()


@pytest.mark.parametrize(
    ("first_day", "peak", "days_since_monday"), [(None, "Tue 12:00", 5.25), (date(2026, 12, 3), "Sun 12:00", 3.25)]
)
def test_week_begins_with_monday_whichever_day_the_lab_begins_with(view, first_day, peak, days_since_monday) -> None:
    show(view, week(), first_day=first_day)  # Without a date, that is a Saturday. The other is a Thursday.

    assert [label for _, label in view.week.time_ticks()][::6] == ["Mon", "Sun"]
    assert view.week.now == days_since_monday
    assert view.week.accessibleDescription() == f"Peak: {peak}. With it: 120 %. Without: 30 %. Limit of A, 85 %."


def test_arrow_keys_read_the_week_from_now_on(view) -> None:
    show(view, week(Resource.MEMORY, 10 * GIB))

    for key in (Qt.Key.Key_Right, Qt.Key.Key_Right, Qt.Key.Key_Down):
        QTest.keyClick(view.week, key)

    assert view.week.accessibleDescription() == "Sun 07:00. With it: 4 GB. Without: 3 GB"


def test_resource_stays_selected_when_another_becomes_the_worst(view) -> None:
    show(view, week(), UNREAD)
    view.buttons[Resource.MEMORY].click()
    assert view.message.isVisible()
    assert view.message.text() == UNREAD.reason

    show(view, week(unit=2), UNREAD)

    assert view.picture == UNREAD
    assert not view.week.isVisible()


@pytest.mark.parametrize(
    ("full_days", "text", "last_tick"),
    [
        (0.0, "Critical at once", "5 minutes"),
        (0.25, "Critical in 6 hours", "12 hours"),
        (9, "Critical in 9 days", "15 days"),
        (400, "Critical in Feb 2028", "24 months"),
    ],
)
def test_axis_of_the_space_reaches_both_ends(view, full_days, text, last_tick) -> None:
    show(view, space(full_days), first_day=date(2027, 1, 4))

    assert view.space.accessibleDescription() == f"With it, 600 GB are used. The limit is 1000 GB. {text}."
    assert max(view.space.time_ticks())[1] == last_tick
    assert view.space.x_of(1.5 * full_days) <= view.space.plot.right()


def test_space_without_a_history_has_no_values_beyond_what_is_known(view) -> None:
    show(view, SpacePicture("D:", 100 * GIB, (), ((0.0, 60.0 * GIB),), ((0.0, 50.0 * GIB),), None, False))

    assert [view.space.text_of(item) for item in view.space.items()] == ["Now\nWith it: 60 GB\nWithout: 50 GB"]
    assert "No history" in view.note.text()


def test_of_many_nodes_those_that_the_job_changes_come_first(view) -> None:
    rows = [FailureRow(f"N{number}", ALL_RESTART, ALL_RESTART) for number in range(62)]
    rows += [FailureRow("OLD", ONE_STAYS, ONE_STAYS), FailureRow("NEW", ALL_RESTART, ONE_STAYS)]

    show(view, FailoverPicture(tuple(rows)))

    assert [row.subject for row in view.failover.rows[:3]] == ["NEW", "OLD", "N0"]
    assert view.failover.summary() == "If NEW fails. Without it: All VMs restart. With it: LIC01 stays offline"
    assert view.minimumSizeHint().height() < 260, "the rows scroll"
