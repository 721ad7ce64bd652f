"""Why a live migration has paused its VM although much memory was left. The bars of its passes show the same."""

from __future__ import annotations

import enum

from hvgui.cluster.records.tasks import MigrationResult
from hvgui.cluster.releases.profiles import PassRule, StopRule


class ForcedStop(enum.Enum):
    """What has ended passes that didn't get small enough."""

    PASS_LIMIT = enum.auto()
    """Each pass was smaller than the one before, but the release allows no more of them."""
    KEPT_PACE = enum.auto()
    """The last pass left a little less than it had copied, which isn't worth another one."""
    OUTRUN = enum.auto()
    """The guest changed at least as much as the last pass had copied."""


def forced_stop_of(result: MigrationResult, rule: PassRule) -> ForcedStop | None:
    """Return why the passes were stopped. None: they have converged."""
    if result.converged:
        return None
    if not result.memory_passes:
        return ForcedStop.OUTRUN
    *earlier, last = result.memory_passes
    # Hyper-V only goes on while the passes shrink. QEMU's rule also goes on when they don't.
    have_shrunk = rule.stop is StopRule.HYPER_V or all(
        one.rest_bytes <= rule.not_shrinking_ratio * one.memory_bytes for one in earlier
    )
    if have_shrunk and 0 < rule.max_passes <= last.number:
        return ForcedStop.PASS_LIMIT
    return ForcedStop.KEPT_PACE if last.rest_bytes < last.memory_bytes else ForcedStop.OUTRUN
