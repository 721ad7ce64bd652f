"""What the tests of this computer have shown about each kind of step. A step that went differently is off there."""

import hashlib
from collections.abc import Iterable
from pathlib import Path

import msgspec
import platformdirs

from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.recording.step_records import FactSubject, RealStepKind, StepGoal
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.version import __version__


class PastResult(msgspec.Struct, frozen=True):
    """The last test that could try a kind of step."""

    hvgui: str
    why_off: str = ""
    """Empty: it went as rehearsed."""


def _path_of(computer: str) -> Path:
    key = hashlib.sha256(computer.casefold().encode()).hexdigest()[:16]
    return platformdirs.user_data_path("hvgui") / "self-tests" / f"{key}.json"


def read_past_results(computer: str) -> dict[str, PastResult]:
    """Return the results by the codes of their steps. Without a readable file, no step counts as tried."""
    try:
        return msgspec.json.decode(_path_of(computer).read_bytes(), type=dict[str, PastResult])
    except OSError, ValueError, msgspec.DecodeError:
        return {}


def keep_result(computer: str, kind: RealStepKind, why_off: str) -> None:
    """Store the result of a step that was tried, in place of its earlier one. Raises OSError."""
    results = read_past_results(computer) | {kind.value: PastResult(__version__, why_off)}
    path = _path_of(computer)
    path.parent.mkdir(parents=True, exist_ok=True)
    write_files_atomically({path: msgspec.json.encode(results)}, Privacy.USUAL, any_file)


def withhold_failed_steps(gate: ChangeGate, following: FollowingStatus) -> None:
    """Turn off the steps that went differently on the computer that a gate changes, and turn the others on."""
    results = {} if following.is_practice else read_past_results(following.cluster)
    if results:
        tried = (kind for kind in RealStepKind if kind.value in results)
        gate.withheld = {kind: why_off for kind in tried if (why_off := results[kind.value].why_off)}


def have_passed(goals: Iterable[StepGoal], computer: str) -> bool:
    """Return whether this version of hvgui has tried all these steps on a computer, and they went as rehearsed."""
    results = read_past_results(computer)
    for goal in goals:
        # The test's VM joins no switch.
        changes_switch = any(fact.subject is FactSubject.SWITCH for fact in goal.facts)
        if changes_switch or results.get(goal.kind.value) != PastResult(__version__):
            return False
    return True
