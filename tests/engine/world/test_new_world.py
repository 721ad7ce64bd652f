"""Each forecast on a followed cluster begins with a new world, at the time of day."""

from hvgui.engine.new_world import new_world
from hvgui.engine.saving.saved_world import snapshot
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import memory_record


def test_world_that_begins_in_the_evening_skips_the_day_with_and_without_shortcuts() -> None:
    record = memory_record([guest(0, 0, 2)], 9, 2)
    fast, plain = (new_world(record, shortcuts=shortcuts, at_second=61_200) for shortcuts in (True, False))
    assert not fast.guests.work.any()
    assert snapshot(fast) == snapshot(plain)
