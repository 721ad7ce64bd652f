"""When a node is in maintenance, and what follows from its absence alone."""

from types import SimpleNamespace

import pytest

from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.lab.attention.absent_nodes import Absences, follows_from_absence
from hvgui.lab.attention.told import MINUTE_MS
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject

STATES = {
    "up": {},
    "draining": {"state": NodeState.PAUSED, "drain": DrainState.IN_PROGRESS},
    "busy": {"state": NodeState.PAUSED},
    "empty": {"state": NodeState.PAUSED},
    "silent": {"unanswered_since_ns": 0},
    "down": {"state": NodeState.DOWN},
}


def after(polls: str) -> tuple[Absences, int]:
    """Return the state after polls that are ten minutes apart. Each has the state of A, or `A+B`."""
    absences = Absences()
    now_ms = 0
    for poll in polls.split():
        now_ms += 10 * MINUTE_MS
        states = [*poll.split("+"), "up"][:2]
        nodes = [Node(number, "AB"[number], **STATES[state]) for number, state in enumerate(states)]
        hosts = (number for number, state in enumerate(states) if state in ("up", "draining", "busy"))
        vms = [SimpleNamespace(owner=number, state=VmState.RUNNING) for number in hosts]
        absences = absences.after_poll(nodes, vms, now_ms)
    return absences, now_ms


@pytest.mark.parametrize(
    ("polls", "quiet"),
    [
        ("up draining", "A"),
        ("up empty silent down", "A"),
        ("up empty down empty down", "A"),
        ("up empty" + " down" * 6, "A"),
        ("up empty" + " down" * 7, ""),  # An hour
        ("up" + " empty" * 73, ""),  # Twelve hours
        ("up down", ""),
        ("up busy", ""),
        ("up busy down", ""),
        ("up draining down down", ""),
        ("up empty down empty up down", ""),
        ("up empty down+down", ""),
        ("up empty down+silent", ""),
        ("up empty down+empty", ""),
        ("up empty down empty up up+empty up+down", "B"),
    ],
)
def test_only_a_node_that_was_paused_and_empty_is_in_maintenance(polls: str, quiet: str) -> None:
    absences, now_ms = after(polls)
    assert absences.in_maintenance(now_ms, None) == set(quiet)


@pytest.mark.parametrize(("failed_minute", "quiet"), [(5, "A"), (31, "")])
def test_failed_vm_ends_the_quiet(failed_minute: int, quiet: str) -> None:
    absences, now_ms = after("up empty down down")
    assert absences.in_maintenance(now_ms, failed_minute * MINUTE_MS) == set(quiet)


def test_patch_night_has_its_own_limit() -> None:
    absences, now_ms = after("up empty" + " down" * 7)
    assert absences.in_maintenance(now_ms, None, in_turn={"A"}) == {"A"}


def test_restart_is_remembered_until_the_log_of_the_node_has_come() -> None:
    absences, now_ms = after("up empty down empty up up")
    assert [absences.was_in_maintenance("A", minute * MINUTE_MS) for minute in (10, 25, 55)] == [False, True, False]
    assert absences.may_be_repairing(now_ms)
    assert not absences.may_be_repairing(now_ms + 60 * MINUTE_MS)


@pytest.mark.parametrize(
    ("key", "nodes", "follows"),
    [
        ("node:a", "A", True),
        ("node:b", "B", False),
        ("not-read:nodes", "A", True),
        ("not-read:nodes", "AB", False),
        ("no-reserve", "B", True),
        ("pool-at-risk", "", True),
        ("pool:degraded", "", True),
        ("pool:offline", "", False),
        ("drive-failed:1", "B", False),
        ("volume-full:v", "", False),
    ],
)
def test_what_follows_from_the_absence_of_a_node(key: str, nodes: str, follows: bool) -> None:
    objects = tuple(HealthObject("node", name) for name in nodes)
    finding = HealthFinding(key, HealthSeverity.CRITICAL, "", "", objects, HealthFix(""))
    assert follows_from_absence(finding, {"A"}) is follows
    assert not follows_from_absence(finding, ())
