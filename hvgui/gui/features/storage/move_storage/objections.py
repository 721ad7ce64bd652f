"""Why the files of a VM can't be moved, for the command and for its dialog."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.gui.model.objects import Ref
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.storage_migration import MoveStorage


def objections_to_moving(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield why a VM's files can't be moved. The new location is selected in the dialog."""
    problems = blockers(MoveStorage(ref.vm).check(cluster))
    yield next((str(problem) for problem in problems if problem.code != "no-home"), "")
