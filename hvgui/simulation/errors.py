"""The errors that a lab raises if it can't do what it was asked to."""

from __future__ import annotations

from hvgui.lab.messages.errors import LabError
from hvgui.requests.core.problems import Problem


class WrongRequestError(LabError, LookupError):
    """A request refers to something that doesn't exist, or has an invalid value. Nothing has changed."""

    __str__ = Exception.__str__  # LookupError's own version would put quotes around the sentence


class RefusedError(LabError):
    """The cluster refuses a request. Nothing has changed. `problems` says why, and how to fix each."""

    def __init__(self, problems: tuple[Problem, ...]) -> None:
        super().__init__(" ".join(str(problem) for problem in problems))
        self.problems = problems
