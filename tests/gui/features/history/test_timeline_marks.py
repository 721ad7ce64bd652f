"""The parts of the timeline without a window: branches, the scale, marks merged per pixel, and labels."""

from itertools import pairwise

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.history.branch_dialogs import free_name, lost_text, parted_text, why_not_deleted
from hvgui.gui.features.history.timeline import marks_text
from hvgui.gui.features.history.timeline_marks import (
    KEPT,
    MARK_REACH,
    MIN_SPAN_NS,
    MarkLook,
    Marks,
    TimeScale,
    mark_groups,
    ticks,
    whole,
)
from hvgui.gui.model.undo import holds_until, line_of, shared_until, shown_branch
from hvgui.lab.messages.frames import BranchMark, CommandMark, Timeline

S = NANOSECONDS
MAIN, WHAT_IF, DEEPER, ASIDE = 1, 2, 3, 4
BRANCHES = (
    BranchMark(MAIN, "main", None, 0, 100 * S, 3),
    BranchMark(WHAT_IF, "What if", MAIN, 40 * S, 80 * S, 1),
    BranchMark(DEEPER, "Deeper", WHAT_IF, 60 * S, 90 * S, 2),
    BranchMark(ASIDE, "Aside", MAIN, 20 * S, 30 * S, 0),
)


def timeline(branch: int = MAIN, looking_ns: int | None = None, looking_branch: int | None = None) -> Timeline:
    return Timeline(
        branch=branch,
        branch_name="main",
        present_ns=100 * S,
        looking_at_ns=looking_ns,
        looking_at_branch=looking_branch,
        branches=BRANCHES,
    )


def command(
    number: int, seconds: float, title: str = "Pause SQL01", *, on_line: bool = True, do: str = "pause"
) -> CommandMark:
    return CommandMark(number, MAIN, round(seconds * S), title, on_line=on_line, do=do)


def event(serial: int, seconds: float, level: Level = Level.ERROR) -> Event:
    return Event(serial, round(seconds * S), level, "test", f"event {serial}")


def test_line_follows_its_parents_up_to_the_branch_points() -> None:
    assert line_of(timeline(), DEEPER) == {DEEPER: None, WHAT_IF: 60 * S, MAIN: 40 * S}
    assert shared_until(timeline(), MAIN, MAIN) is None
    assert shared_until(timeline(), MAIN, DEEPER) == 40 * S
    assert shared_until(timeline(), WHAT_IF, DEEPER) == 60 * S
    assert shared_until(timeline(), DEEPER, ASIDE) == 20 * S


def test_seen_data_stays_valid_for_the_shared_past() -> None:
    lived = timeline()
    assert holds_until(None, None, 5 * S) == (5 * S, False)
    assert holds_until(lived, timeline(looking_ns=10 * S), 10 * S) == (10 * S, True)
    assert holds_until(timeline(looking_ns=10 * S), lived, 100 * S) == (100 * S, False)
    assert holds_until(lived, timeline(WHAT_IF), 80 * S) == (40 * S, False)
    assert holds_until(lived, timeline(looking_ns=70 * S, looking_branch=WHAT_IF), 70 * S) == (40 * S, True)
    assert shown_branch(timeline(looking_ns=70 * S, looking_branch=WHAT_IF)) == WHAT_IF


def test_branch_that_is_its_own_parent_ends_the_search() -> None:
    strange = Timeline(1, "loop", 0, branches=(BranchMark(1, "loop", 1, 0, 0, 0),))
    assert line_of(strange, 1) == {1: None}


def test_branches_as_text() -> None:
    lived = timeline()
    assert parted_text(lived, BRANCHES[1]) == "main at 00:00:40.0"
    assert parted_text(lived, BRANCHES[0]) == "the beginning of the lab"
    assert "1 command and 40 s of history" in lost_text(BRANCHES[1])
    assert why_not_deleted(lived, BRANCHES[0]).startswith("main is the current branch")
    assert why_not_deleted(lived, BRANCHES[1]) == "Deeper branched from What if. Delete them first."
    assert why_not_deleted(lived, BRANCHES[3]) == ""
    looking = timeline(looking_ns=25 * S, looking_branch=ASIDE)
    assert why_not_deleted(looking, BRANCHES[3]).startswith("You are viewing Aside")
    assert free_name(lived, "what IF") == "what IF (2)"
    assert free_name(lived, "Another") == "Another"


@pytest.mark.slow
@given(
    last=st.integers(0, 10**9 * 86_400 * 30),
    pixels=st.integers(50, 4_000),
    factors=st.lists(st.floats(0.05, 20), max_size=12),
    share=st.floats(0, 1),
)
def test_scale_stays_within_the_timeline_at_any_zoom(
    last: int, pixels: int, factors: list[float], share: float
) -> None:
    scale = everything = whole(last, pixels)
    for factor in factors:
        at = scale.moment(share * pixels)
        scale = scale.zoomed(factor, at, last)
        assert MIN_SPAN_NS <= scale.span_ns <= everything.span_ns
        assert scale.begin_ns >= 0
        assert scale.end_ns <= everything.end_ns
    places = [x for x, _ in ticks(scale)]
    assert all(later - former >= 60 for former, later in pairwise(places))
    assert len(places) <= pixels / 60 + 1


def test_ticks_are_at_round_times() -> None:
    assert [words for _, words in ticks(TimeScale(0, 60 * S, 600))] == [
        *("00:00:00", "00:00:10", "00:00:20", "00:00:30", "00:00:40", "00:00:50", "00:01:00")
    ]
    assert ticks(TimeScale(0, S, 600))[1][1] == "00:00:00.2"
    assert [words for _, words in ticks(TimeScale(0, 7_200 * S, 500))] == ["00:00", "00:30", "01:00", "01:30", "02:00"]


def _letters(words: str) -> int:
    """The width of a number in a font with characters six pixels wide."""
    return 6 * len(words)


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 100), st.sampled_from(Level)), max_size=60))
def test_every_mark_is_in_one_group_and_groups_do_not_touch(moments: list[tuple[int, Level]]) -> None:
    marks, scale = Marks(), TimeScale(0, 100 * S, 500)
    for serial, (second, level) in enumerate(moments):
        marks.add_events((event(serial, second, level),))
    groups = mark_groups(scale, marks, _letters)
    marked = [level for _, level in moments if level >= Level.WARNING]
    assert sum(group.count for group in groups) == len(marked)
    assert any(group.look is MarkLook.ERROR for group in groups) == (Level.ERROR in marked)
    assert all(later.x - MARK_REACH > former.right for former, later in pairwise(groups))


def test_touching_marks_merge_and_show_the_worst_severity() -> None:
    marks, scale = Marks(), TimeScale(0, 100 * S, 500)
    marks.set_timeline(Timeline(1, "main", 50 * S, commands=(command(1, 10), command(2, 60))))
    marks.add_events((event(1, 11, Level.ERROR), event(2, 12, Level.WARNING)))
    assert [(group.x, group.look, group.count) for group in mark_groups(scale, marks, _letters)] == [
        (50, MarkLook.ERROR, 3),
        (300, MarkLook.COMMAND, 1),
    ]
    marks.add_events((event(3, 14, Level.WARNING),))  # It would begin 2 pixels after the number.
    assert [group.count for group in mark_groups(scale, marks, _letters)] == [4, 1]


def test_marks_are_found_by_time_and_described() -> None:
    marks = Marks()
    marks.set_timeline(
        Timeline(
            1,
            "main",
            50 * S,
            commands=(command(1, 10), command(2, 10, "Crash NODE1"), command(3, 30), command(4, 5, on_line=False)),
        )
    )
    marks.add_events((event(1, 20), event(2, 25, Level.INFORMATION)))
    assert [one.number for one in marks.commands] == [1, 2, 3]
    assert marks.after(0) == 10 * S
    assert marks.after(10 * S) == 20 * S
    assert marks.before(20 * S) == 10 * S
    assert marks.after(30 * S) is None
    assert marks.before(5 * S) is None
    assert marks.columns(TimeScale(0, 100 * S, 100)) == (
        [10, 20, 30],
        [MarkLook.COMMAND, MarkLook.ERROR, MarkLook.COMMAND],
        [2, 1, 1],
    )
    words = marks_text(marks.commands_near(9 * S, 11 * S), marks.events_near(15 * S, 26 * S))
    assert words.splitlines() == ["00:00:10.0  Pause SQL01", "00:00:10.0  Crash NODE1", "00:00:20.0  event 1"]
    many = marks_text((), tuple(event(number, 1) for number in range(40)))
    assert many.splitlines()[-1] == "and 34 more warnings and errors"


def test_undo_removes_marks_and_look_back_keeps_them() -> None:
    marks, lived = Marks(), timeline()
    marks.jump_to(lived, 0, tuple(event(number, number) for number in range(10, 20)))
    marks.jump_to(timeline(looking_ns=12 * S), 12 * S, (event(10, 10), event(11, 11), event(12, 12)))
    assert marks.event_count == 10
    marks.jump_to(lived, 100 * S, ())
    assert marks.event_count == 10
    marks.jump_to(lived, 15 * S, ())
    assert marks.event_count == 5


@pytest.mark.slow
def test_a_flood_of_events_is_thinned_to_the_newest() -> None:
    marks = Marks()
    marks.add_events(tuple(event(number, number) for number in range(KEPT + KEPT // 10 + 1)))
    assert marks.event_count == KEPT
    assert marks.before(1) is None
