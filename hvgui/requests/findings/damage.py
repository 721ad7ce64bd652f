"""Tells the warnings that advise against a request from those that only describe its price."""

from hvgui.cluster.results.harm_answer import WRITES_TO_PARENT
from hvgui.requests.checks.disks.needed_files import CHANGES_PARENT, IMAGE_IN_USE
from hvgui.requests.checks.read_faults import FAILED_WHEN_READ
from hvgui.requests.checks.storage.lost_folders import FOLDER_LOST
from hvgui.requests.core.problems import KnownFault, Problem


def does_damage(problem: Problem) -> bool:
    """Return whether a warning says that the request would harm something, or has failed on the real cluster."""
    codes = (WRITES_TO_PARENT, CHANGES_PARENT, IMAGE_IN_USE, FAILED_WHEN_READ)
    return isinstance(problem, KnownFault) or problem.code in codes


def cuts_off_disks(problem: Problem) -> bool:
    """Return whether a warning says that running VMs would lose a disk, or their configuration."""
    return problem.code in ("vms-stop", "shared-disks-lost", FOLDER_LOST)
