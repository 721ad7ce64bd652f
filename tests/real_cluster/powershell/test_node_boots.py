"""A node's last boot, from the answers about its clock."""

from hvgui.real_cluster.powershell.node_boots import NodeBoots
from hvgui.real_cluster.powershell.protocol import ClockRow, Part, QueryFailure, Rows
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

HOUR_MS = 3_600_000


def clock(asked_ms: int, uptime_ms: int, ahead_ms: int = 0) -> TimedAnswer:
    row = ClockRow(asked_ms + ahead_ms, booted_ms=asked_ms + ahead_ms - uptime_ms)
    return TimedAnswer("HV01", Part.CLOCK, asked_ms, asked_ms + 200, Rows(clocks=(row,)), None)


def test_boot_only_changes_with_a_restart_and_is_forgotten_while_the_node_is_silent() -> None:
    boots = NodeBoots()
    boots.on_answer(clock(10 * HOUR_MS, 4 * HOUR_MS))
    # The answer is 3 s slower, and somebody has set the node's clock.
    boots.on_answer(clock(11 * HOUR_MS, 5 * HOUR_MS + 3_000, ahead_ms=7 * HOUR_MS))
    assert boots.booted_ms == {"HV01": 6 * HOUR_MS}
    boots.on_answer(TimedAnswer("HV01", Part.STATES, 11 * HOUR_MS, 11 * HOUR_MS, Rows(), QueryFailure()))
    assert (boots.booted_ms, boots.outdated) == ({}, {"HV01"})
    boots.on_answer(clock(12 * HOUR_MS, 90_000))
    assert (boots.booted_ms, boots.outdated) == ({"HV01": 12 * HOUR_MS - 90_000}, set())
