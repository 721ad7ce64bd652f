"""The errors and refusals of a lab, and how results and errors reach a waiting caller."""

import logging
from concurrent.futures import Future, InvalidStateError

from hvgui.cluster.cluster import Cluster
from hvgui.requests.core.problems import Problem, no_cluster_problem, warning

_THE_LAB = "the lab"
"""The subject of a warning about the open lab's file or history."""

READ_ONLY = Problem("read-only", "This lab is read-only.", "Save it under another name to continue.")
FOLLOWED = Problem(
    "followed-cluster", "This is only possible in a lab.", "Select Rehearse from here to open a lab of this moment."
)
STOPPED = Problem(
    "engine-crash",
    "The simulation has stopped after an internal error.",
    "Open the lab again to continue from its last saved state.",
)
NOT_KEPT = warning(
    "not-kept", "The change was made, but it can't be saved.", "Save the lab under another name.", subject=_THE_LAB
)
IN_THE_PAST = Problem(
    "in-the-past",
    "The past can be viewed, but not changed.",
    "Return to the present, or create a branch from here.",
)
NOT_IN_THE_PAST = Problem("not-in-the-past", "You are already in the present.", "Go to a moment in the past first.")
NOTHING_KEPT = Problem(
    "nothing-kept", "The past of this lab isn't available.", "Save the lab as a file to keep its past from now on."
)
REHEARSAL_CANCELED = Problem("rehearsal-canceled", "The rehearsal was canceled before it began.")
TOO_LATE = Problem("too-late", "The time at which the rehearsal begins has passed.", "Choose a later time.")
NOTHING_TO_UNDO = Problem("nothing-to-undo", "There is nothing to undo.")
NOTHING_TO_REDO = Problem("nothing-to-redo", "There is nothing to redo.")
BRANCH_IN_USE = Problem(
    "branch-in-use",
    "Can't delete the current branch or the branch that you are looking at.",
    "Switch to another branch first.",
)
HAS_BRANCHES = Problem(
    "has-branches",
    "Can't delete this branch because other branches were created from it.",
    "Delete these branches first.",
)
TOO_DEEP = Problem(
    "too-many-branches",
    "Can't create another branch because the maximum number of nested branches was reached.",
    "Create the branch from an older one.",
)
CANCELLED = Problem("cancelled", "The operation was canceled. Nothing was changed.")
NO_NAME = Problem("no-name", "A branch must have a name.", "Enter at least one character.")
NAME_TAKEN = Problem("name-taken", "Another branch already has this name.", "Enter another name.")

_log = logging.getLogger(__name__)

CLOSED = "The lab has been closed."


class LabError(Exception):
    """An error about a lab or its file, with a message for the user."""


class NoClusterError(LabError):
    """Something that only a failover cluster has was asked of a standalone host."""


def require_cluster(cluster: Cluster, subject: str) -> None:
    """Raise NoClusterError for a standalone host. `subject` begins the message: `Validation`."""
    if cluster.is_standalone:
        raise NoClusterError(no_cluster_problem(cluster, subject).message)


class NoLocalRightsError(LabError):
    """This computer can't be followed, because it denies access to the user's account."""


class DamagedLabError(LabError):
    """The lab file is damaged, but parts of it may be recovered."""


class UnwritableLabError(LabError):
    """A lab file can't be written. This says nothing about what is in it."""


class NewerLabError(LabError):
    """The file was made by a newer version of hvgui."""


class ForeignFileError(LabError):
    """The file isn't a lab."""


class RestoreCanceledError(LabError):
    """Going to another moment of the lab was canceled."""


def no_such_branch(branch: int) -> Problem:
    """Return the problem that a branch doesn't exist."""
    return Problem("no-such-branch", f"Branch {branch} wasn't found in this lab.", "Select a branch from the timeline.")


def calculated_anew(mark: str) -> tuple[Problem, ...]:
    """Return the warning that a moment was calculated anew, or none if `mark` is empty."""
    if mark:
        return (warning("calculated-anew", mark, "The stored history is kept.", subject=_THE_LAB),)
    return ()


def undo_drops(title: str) -> Problem:
    """Return the problem that an undo would also take back an earlier command."""
    text = f'Can\'t undo, because this version of hvgui refuses the earlier command "{title}", which would be lost too.'
    return Problem("undo-drops-command", text, "Reverse the change by hand instead.")


def cannot_restore(error: Exception) -> Problem:
    """Return the problem that another moment of the lab can't be restored."""
    return Problem("past-unreachable", str(error), "The lab stays at the current moment.")


def resolve_future[T](answer: Future[T], value: T) -> None:
    """Set the result, unless the future was canceled."""
    try:
        answer.set_result(value)
    except InvalidStateError:
        _log.debug("an answer came too late")


def fail_future[T](answer: Future[T], error: BaseException) -> None:
    """Set the error, unless the future was canceled."""
    try:
        answer.set_exception(error)
    except InvalidStateError:
        _log.debug("an answer came too late")
