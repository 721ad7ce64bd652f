"""The weekdays and dates of a lab's clock."""

from datetime import date, datetime

import pytest

from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar

HOUR_NS = 60 * MINUTE_NS
WEDNESDAY = Calendar.of("2026-11-25", "2026-11-25T14:10+01:00")


def test_calendar_names_moments_by_their_real_dates() -> None:
    saturday_night_ns = 3 * DAY_NS + 22 * HOUR_NS
    assert WEDNESDAY.date_and_time(saturday_night_ns) == "Sat 28 Nov, 22:00"
    assert WEDNESDAY.weekday_and_time(6 * DAY_NS + 14 * HOUR_NS) == "Tue 14:00"
    assert WEDNESDAY.day(6 * DAY_NS) == "Tue 1 Dec"
    assert WEDNESDAY.moment(saturday_night_ns) == datetime.fromisoformat("2026-11-28T22:00")
    assert WEDNESDAY.night_time(saturday_night_ns + 12 * HOUR_NS, saturday_night_ns) == "Sun 10:00"


@pytest.mark.parametrize("first_day", ["", "soon"])
def test_first_day_is_a_saturday_when_there_are_no_dates(first_day: str) -> None:
    calendar = Calendar.of(first_day, "2026-11-25T14:10+01:00")
    assert (calendar.date_and_time(22 * HOUR_NS), calendar.moment(0), calendar.present_ns(0)) == ("Sat 22:00", None, 0)
    with pytest.raises(ValueError, match="this lab has no dates"):
        calendar.parse("28 Nov 22:00", 0)


def test_plans_look_ahead_from_the_reading() -> None:
    assert WEDNESDAY.present_ns(0) == 14 * HOUR_NS + 10 * MINUTE_NS
    assert WEDNESDAY.present_ns(DAY_NS) == DAY_NS


@pytest.mark.parametrize(
    "text",
    ["Sat 22:00", "saturday 22", "28 Nov 22:00", "Sat 28 Nov, 22:00", "28. November 2026 22", "2026-11-28T22:00"],
)
def test_saturday_night_is_found_however_it_is_written(text: str) -> None:
    assert WEDNESDAY.parse(text, 0) == 3 * DAY_NS + 22 * HOUR_NS


def test_what_is_written_is_read_back_across_the_new_year() -> None:
    calendar = Calendar(date(2027, 12, 29))
    for time_ns in range(0, 70 * DAY_NS, 1013 * MINUTE_NS):
        assert calendar.parse(calendar.date_and_time(time_ns), 0) == time_ns


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("Fri 28 Nov 22:00", "28 Nov is a Saturday"),
        ("31 Nov 22:00", "such as Sat 22:00, 26 Nov 22:00 or 22:00"),
        ("28 Foo 22:00", "isn't a day and a time"),
        ("0000-11-28 22:00", "isn't a day and a time"),
        ("28 Nov", "isn't a day and a time"),
    ],
)
def test_wrong_date_gets_a_sentence(text: str, sentence: str) -> None:
    with pytest.raises(ValueError, match=sentence):
        WEDNESDAY.parse(text, 0)
