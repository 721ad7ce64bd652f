"""Why a live migration has paused its VM although much memory was left. The bars of its passes show the same."""

import enum

from hvgui.cluster.records.tasks import MemoryPass, MigrationResult
from hvgui.cluster.releases.profiles import PassRule, StopRule
from hvgui.cluster.values.units import in_seconds

_CLOSE_SHARE = 0.8
"""A rate of at least this share of another one is almost as high."""


class ForcedStop(enum.Enum):
    """What has ended passes that didn't get small enough."""

    PASS_LIMIT = enum.auto()
    """Each pass was smaller than the one before, but the release allows no more of them."""
    KEPT_PACE = enum.auto()
    """The guest writes almost as fast as the last pass has sent, so another one isn't worth it."""
    STALLED = enum.auto()
    """The last pass left a little less than it had copied, but the guest's usual rate doesn't show why."""
    OUTRUN = enum.auto()
    """The guest writes faster than the last pass has copied."""


def forced_stop_of(result: MigrationResult, rule: PassRule, write_bytes_per_second: float) -> ForcedStop | None:
    """Return why the passes were stopped, given the guest's writes to its memory. None: they have converged."""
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
    return _compare_rates(last, write_bytes_per_second)


def _compare_rates(last: MemoryPass, write_bytes_per_second: float) -> ForcedStop:
    """The bars alone don't tell: however fast a guest writes, it can't change more than its working set."""
    written_bytes = write_bytes_per_second * in_seconds(last.ended_ns - last.started_ns)
    if last.rest_bytes >= last.memory_bytes or written_bytes > last.memory_bytes:
        return ForcedStop.OUTRUN
    # With compression, the network carries less than is copied, and that is the speed which is shown.
    is_close = _CLOSE_SHARE * last.memory_bytes <= written_bytes <= last.sent_bytes / _CLOSE_SHARE
    return ForcedStop.KEPT_PACE if is_close else ForcedStop.STALLED
