"""The results of the test: for its window, and as a report without names."""

import enum
import json
from collections.abc import Iterable
from dataclasses import dataclass, field

from hvgui.exchange.inventory.own_rights import is_elevated
from hvgui.real_cluster.steps.self_test.comparison import Difference, Values
from hvgui.real_cluster.steps.self_test.own_vms import Computer
from hvgui.real_cluster.steps.self_test.planned_steps import COURSE, SelfTestStep
from hvgui.version import __version__

CANCELED = "interrupted"
"""The code with which the user has stopped a test."""
LEFT_OUT = "left-out"
"""The cause of a row that no test on this computer can try."""


class StepOutcome(enum.Enum):
    """How a step has gone."""

    AS_REHEARSED = "as rehearsed"
    DIFFERENT = "different"
    NOT_TRIED = "not tried"


@dataclass(frozen=True)
class StepResult:
    """The result of one row. `did` and `message` may have names, so they stay out of the report."""

    step: SelfTestStep
    outcome: StepOutcome
    expected: str = ""
    did: str = ""
    """What Hyper-V did, or why the step wasn't tried."""
    message: str = ""
    """What Windows or one of the step's checks has said."""
    seconds: float | None = None
    cause: str = ""
    """A code for how it has ended, or for why it wasn't sent."""
    error_id: str = ""
    failed_lines: tuple[str, ...] = ()
    """The lines of the script that led to an error, without their texts."""
    hyper_v: Values = field(default_factory=dict)
    differences: tuple[Difference, ...] = ()

    @property
    def is_left_out(self) -> bool:
        """Return whether no test on this computer can try the row, so that it doesn't count."""
        return self.step.is_left_out or self.cause == LEFT_OUT

    def for_report(self) -> dict[str, object]:
        """Return the step's entry in the report."""
        return {
            "title": self.step.title,
            "outcome": self.outcome.value,
            "cause": self.cause,
            "error_id": self.error_id,
            "failed_lines": self.failed_lines,
            "seconds": self.seconds,
            "hyper_v": self.hyper_v,
            "differences": [_difference_text(difference) for difference in self.differences],
        }


def count_steps(results: Iterable[StepResult]) -> int:
    """Return how many steps a whole test tries on the computer that has given these results so far."""
    left_out = [result.step for result in results if result.is_left_out]
    return sum(not step.is_left_out and step not in left_out for step in COURSE)


def _difference_text(difference: Difference) -> str:
    source = "hvgui shows" if difference.is_misread else "the lab expected"
    return f"{difference.fact}: Hyper-V says {difference.hyper_v}, but {source} {difference.hvgui}."


@dataclass
class SelfTestReport:
    """All that a test has found."""

    computer: Computer
    results: list[StepResult] = field(default_factory=list)
    seconds: float = 0.0
    stopped_by: str = ""
    """The code of what has ended the test early."""
    stop_message: str = ""
    stop_error_id: str = ""
    failed_queries: list[str] = field(default_factory=list)
    left_behind: list[str] = field(default_factory=list)
    """A sentence on each thing that couldn't be removed."""
    why_not_kept: str = ""
    """Why the results couldn't be stored, so that they don't hold for the next connection."""

    def with_outcome(self, outcome: StepOutcome) -> list[StepResult]:
        """Return the results that have an outcome, without the steps that no test can try."""
        return [result for result in self.results if result.outcome is outcome and not result.is_left_out]

    @property
    def step_count(self) -> int:
        """Return how many steps a whole test tries."""
        return count_steps(self.results)

    @property
    def is_ok(self) -> bool:
        """Return whether every step was tried and went as rehearsed, and nothing is left."""
        has_all_passed = len(self.with_outcome(StepOutcome.AS_REHEARSED)) == self.step_count
        return has_all_passed and not self.stopped_by and not self.left_behind

    def as_json(self) -> str:
        """Return the report. It has numbers and codes, but no text from Windows, which could contain names."""
        computer = self.computer
        content = {
            "hvgui": __version__,
            "windows": computer.windows,
            "is_server": computer.is_server,
            "language": computer.language,
            "powershell": computer.powershell,
            "hyper_v_module": computer.hyper_v_module,
            "rights": {"hyper_v": computer.has_rights, "is_elevated": bool(is_elevated())},
            "is_ok": self.is_ok,
            "stages": [result.for_report() for result in self.results],
            "stopped_by": self.stopped_by,
            "error_id": self.stop_error_id,
            "failed_queries": self.failed_queries,
            "is_all_removed": not self.left_behind,
        }
        return json.dumps(content, indent=2)
