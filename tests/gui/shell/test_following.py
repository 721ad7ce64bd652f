"""What the window decides by itself on a followed cluster: typed moments, gaps and texts."""

import ast
import json
from datetime import date
from pathlib import Path
from string import Formatter

import numpy as np
import pytest

import hvgui.gui
from hvgui.cluster.records.sources import Input
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.measurements.ring_buffers import gap_moments
from hvgui.gui.model.followed_texts import FOLLOWED_TEXTS
from hvgui.gui.model.host_texts import HOST_TEXTS
from hvgui.gui.shell.following.time_controls import past_moment

_CALENDAR = Calendar(date(2026, 1, 1))
_NOW_NS = 360 * DAY_NS + 14 * 60 * MINUTE_NS
"""Sunday, 27 December, 14:00."""


@pytest.mark.parametrize(
    ("text", "days_ago", "seconds"),
    [("03:12", 0, 11_520), ("15:00:30", 1, 54_030), ("Wed 3:12", 4, 11_520), ("2 Feb 03:12", 328, 11_520)],
)
def test_typed_moment_is_the_latest_one_in_the_past(text: str, days_ago: int, seconds: int) -> None:
    assert past_moment(_CALENDAR, text, _NOW_NS) == (360 - days_ago) * DAY_NS + seconds * NANOSECONDS


@pytest.mark.parametrize(("text", "why"), [("", "isn't a day"), ("25:00", "isn't a day"), ("2027-03-01 1", "after")])
def test_typed_moment_is_refused_with_a_sentence(text: str, why: str) -> None:
    with pytest.raises(ValueError, match=why):
        past_moment(_CALENDAR, text, _NOW_NS)


def test_line_has_a_gap_only_where_readings_are_missing() -> None:
    condensed, detailed, after_gap = np.arange(0.0, 601, 60), np.arange(605.0, 651, 5), np.arange(700.0, 720, 2)
    assert gap_moments(np.concatenate((condensed, detailed, after_gap))).tolist() == [675.0]
    assert not len(gap_moments(np.empty(0)))


@pytest.mark.slow
@pytest.mark.parametrize(("own_file", "texts"), [("followed_texts.py", FOLLOWED_TEXTS), ("host_texts.py", HOST_TEXTS)])
def test_every_replaced_text_exists_and_needs_no_other_values(own_file: str, texts: dict[str, str]) -> None:
    files = (path for path in Path(hvgui.gui.__file__).parent.rglob("*.py") if path.name != own_file)
    sources = [path.read_text(encoding="utf-8") for path in files]
    for text, replaced in texts.items():
        having = (ast.parse(source) for source in sources if json.dumps(text[:30], ensure_ascii=False)[:-1] in source)
        constants = (node.value for tree in having for node in ast.walk(tree) if isinstance(node, ast.Constant))
        assert text in (what.title for what in Input) or text in constants
        given, used = ({part[1] for part in Formatter().parse(each)} - {None} for each in (text, replaced))
        assert used <= given
