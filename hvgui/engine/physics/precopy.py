"""The copying phase of a live migration: memory is sent in passes until little enough is left for the blackout.

How a procedure drives it
-------------------------
::

    state = begin(guest, assigned_bytes, rule, timings, phases=..., bandwidth_bytes_per_second=...,
                  line_bytes_per_second=...)
    flow of state.flow_bytes on the link            # may be 0: then continue at once
    state = advance(state, work_seconds)            # any time the guest's processor share changes, or for a graph
    ... the flow has ended ...
    state = advance(state, work_seconds)            # up to this moment
    step = end_flow(state, bandwidth)
    step.kind  MORE       flow of step.state.flow_bytes at once: the bandwidth fell, the rest does not fit yet
               AGAIN      after timings.sync_seconds a flow of step.state.flow_bytes: the next pass
               STOP       the guest stops now; flow of step.blackout.wire_bytes at line rate, and beside it
                          step.blackout.fixed_seconds; then it resumes on the target
    state = step.state

The guest keeps dirtying while the dirty pages are gathered: add the work of `sync_seconds` before the next pass's
flow ends (it belongs to the next gathering). A cancel needs nothing from here. The flow of the passes is capped by
`timings.bandwidth_cap_bytes_per_second`, the one of the blackout is not. `bandwidth` is what the sender measured over
the last moments: the flow's rate as it ended.

For graphs in mid-pass: `sent_bytes(state, flow_left_bytes)`, `rest_bytes(state, flow_left_bytes)`,
`dirty_bytes_per_second(state)` (times the guest's processor share). The log of passes is `state.log`.

What happens inside
-------------------
As QEMU 7.2 does it (`migration/ram.c`, `ram_save_pending`, `find_dirty_block`; `migration/migration.c`,
`migration_iteration_run`):

- The sender walks the dirty pages in address order and continues where it stopped, wrapping around; a new pass does not
  begin at address 0.
- What the guest writes goes into a log, which joins the dirty set only when a pass ends (a *gathering*). A page written
  before the sender came to it is sent in its newest state and again in the next pass anyway.
- With the THRESHOLD rule the gathering takes place as soon as the rest of the walk fits bandwidth x blackout target,
  not at zero. If rest and log *together* fit, the guest stops; otherwise the next pass begins, with their union. The
  sender looks at the rest only now and then (`LOOK_SECONDS`), so a pass takes at least that long; without that, a run
  near its end would gather after every few pages and never be done.
- With the HYPER_V rule each pass sends its whole set. The guest stops when the log fits, when the passes no longer
  shrink, or after `max_passes`.
- With `max_passes` the THRESHOLD rule, too, stops after that many, whatever is left.
- Sockets and switches take the first `in_flight_bytes` at once, so that the sender is ahead of the link by that much
  all the way, and they drain in the blackout. Where the passes are capped below the link, nothing piles up.

Near the limit, the result depends on where the cyclic writer is when the sender passes. `phases` (0..1 per writer) are
therefore an input, and a forecast tries several.
"""

import enum
import math
from collections.abc import Sequence

import msgspec

from hvgui.cluster.records.vm_settings import GuestMemory
from hvgui.cluster.releases.profiles import MigrationTimings, PassRule, StopRule
from hvgui.cluster.values.units import PAGE_BYTES
from hvgui.engine.physics import dirty_pages
from hvgui.engine.physics.dirty_pages import (
    DirtySet,
    DirtySpan,
    WrittenRegion,
    page_count,
    place_writers,
    unique_bytes_per_second,
    written_pages,
)

LOOK_SECONDS = 0.05
"""How often a busy sender checks the remaining data (`MAX_WAIT` of QEMU's `ram.c`)."""
PACED_LOOK_SECONDS = 0.1
"""A rate-limited sender checks once per pacing window (`BUFFER_DELAY` of QEMU's `migration.c`)."""
LOG_PASSES = 200
"""How many finished passes a state keeps, so that a migration that never converges doesn't grow without bound."""

_HYPER_V = StopRule.HYPER_V
_Part = tuple[float, float, float, bool]
"""A part of a guest's memory: first page, end, share of zero pages, and whether it's written to."""


class StepKind(enum.Enum):
    """What follows when the data of a step has been sent."""

    MORE = "more"
    """The current pass continues, because the rest doesn't fit yet at the current bandwidth."""
    AGAIN = "again"
    """The next pass."""
    STOP = "stop"
    """The guest stops and the blackout begins."""


class StopReason(enum.Enum):
    """Why copying stopped and the VM was paused."""

    FITS = "fits"
    """The rest fits the blackout target."""
    PASSES = "passes"
    """The rule's maximum number of passes was reached."""
    NOT_SHRINKING = "not shrinking"
    """A pass left about as much as the one before."""


class PassRecord(msgspec.Struct, frozen=True, gc=False):
    """A finished pass: how much it had to send, how much it sent, and how much changed meanwhile."""

    number: int
    """From 1."""
    set_bytes: int
    """Dirty memory when it began."""
    sent_bytes: int
    """Bytes sent on the wire."""
    unsent_bytes: int
    """Memory that the walk of the pass didn't reach."""
    dirtied_bytes: int
    """Distinct memory written meanwhile."""
    rest_bytes: int
    """Dirty memory at its end: unsent and dirtied together, each page once."""
    work_seconds: float
    """The guest's work during the pass, in seconds at its usual load."""
    bandwidth_bytes_per_second: float


class Blackout(msgspec.Struct, frozen=True, gc=False):
    """The parts of the time in which the guest is paused."""

    reason: StopReason
    rest_pages: float
    rest_wire_bytes: int
    in_flight_bytes: int
    """Data that was sent earlier but is still in sockets and switches."""
    device_state_bytes: int
    stop_seconds: float
    storage_handover_seconds: float
    resume_seconds: float
    arp_seconds: float

    @property
    def wire_bytes(self) -> int:
        """Return how much data must be sent before the guest can resume."""
        return self.rest_wire_bytes + self.in_flight_bytes + self.device_state_bytes

    @property
    def fixed_seconds(self) -> float:
        """Return the part of the pause that doesn't depend on the network."""
        return self.stop_seconds + self.storage_handover_seconds + self.resume_seconds + self.arp_seconds

    def seconds_at(self, line_bytes_per_second: float) -> float:
        """Return the length of the pause at a constant speed."""
        return self.fixed_seconds + self.wire_bytes / line_bytes_per_second


class Course(msgspec.Struct, frozen=True, gc=False):
    """The constants of a migration: the guest's write pattern, the stop rule, and fixed durations."""

    memory_pages: float
    writers: tuple[WrittenRegion, ...]
    rule: PassRule
    timings: MigrationTimings
    lead_bytes: float
    """How far the sender is ahead of the link: the data buffered in sockets and switches."""
    look_seconds: float
    """For THRESHOLD: how often the sender checks whether the rest fits."""
    zero_pages: float = 0.0
    """Pages that the first pass only announces, because they contain nothing but zeros."""

    @property
    def page_bytes(self) -> float:
        """Return the bytes needed to send a changed page, with its header.

        It's a float because saved labs store floats.
        """
        return float(PAGE_BYTES + self.timings.page_overhead_bytes) / self.timings.busy_compression


class Precopy(msgspec.Struct, frozen=True, gc=False):
    """The state of the copying phase."""

    course: Course
    walk: tuple[DirtySpan, ...]
    """What is to be sent, as of the last gathering, in the order of the walk."""
    phases: tuple[float, ...]
    """The position of each writer at the last gathering."""
    planned_bytes: float
    """Wire bytes of this pass until it may end."""
    flow_bytes: float
    """What the engine's current flow has to carry."""
    work_seconds: float = 0.0
    """The guest's work since the last gathering."""
    pass_number: int = 1
    sent_before_bytes: float = 0.0
    """Bytes sent on the wire in earlier passes."""
    log: tuple[PassRecord, ...] = ()
    """The last `LOG_PASSES` finished passes, oldest first."""


class Step(msgspec.Struct, frozen=True, gc=False):
    """What follows when the data of a step has been sent."""

    kind: StepKind
    state: Precopy
    blackout: Blackout | None = None
    """Only with STOP."""


def begin(
    guest: GuestMemory,
    assigned_bytes: int,
    rule: PassRule,
    timings: MigrationTimings,
    *,
    phases: Sequence[float],
    bandwidth_bytes_per_second: float,
    line_bytes_per_second: float,
) -> Precopy:
    """Begin the first pass, which sends all of the guest's memory.

    `phases` holds one number (0..1) for each writer (see `place_writers`): its position when the pass begins. If
    it's empty, all are at 0.
    `bandwidth_bytes_per_second` is what the passes may expect, `line_bytes_per_second` what the link gives without the
    cap.
    """
    memory_pages = assigned_bytes / PAGE_BYTES
    cap = timings.bandwidth_cap_bytes_per_second
    paced = 0.0 < cap < line_bytes_per_second
    walk, zero_pages = _whole_memory(guest, memory_pages, timings)
    course = Course(
        memory_pages,
        place_writers(guest.regions, memory_pages),
        rule,
        timings,
        0.0 if paced else float(timings.in_flight_bytes),
        PACED_LOOK_SECONDS if paced else LOOK_SECONDS,
        zero_pages,
    )
    planned = _planned_bytes(course, walk, bandwidth_bytes_per_second)
    return Precopy(
        course=course,
        walk=walk,
        phases=tuple(phases) or (0.0,) * len(course.writers),
        planned_bytes=planned,
        flow_bytes=max(0.0, planned - course.lead_bytes),
    )


def advance(state: Precopy, work_seconds: float) -> Precopy:
    """Add the work that the guest has done since the last call."""
    return msgspec.structs.replace(state, work_seconds=state.work_seconds + work_seconds)


def end_flow(state: Precopy, bandwidth_bytes_per_second: float, more_work_seconds: float = 0.0) -> Step:
    """Continue after `state.flow_bytes` were sent: with the same pass, the next one, or by pausing the guest.

    `more_work_seconds` is added as by `advance`.
    """
    work_seconds = state.work_seconds + more_work_seconds
    if state.course.rule.stop is _HYPER_V:  # Each pass sends its whole set.
        return _finish_pass(state, (), bandwidth_bytes_per_second, work_seconds)
    planned = _planned_bytes(state.course, state.walk, bandwidth_bytes_per_second, state.planned_bytes)
    more = planned - state.planned_bytes
    if more > 0.0:
        longer = msgspec.structs.replace(state, planned_bytes=planned, flow_bytes=more, work_seconds=work_seconds)
        return Step(StepKind.MORE, longer)
    left = dirty_pages.after_bytes(state.walk, state.planned_bytes)
    return _finish_pass(state, left, bandwidth_bytes_per_second, work_seconds)


def sent_bytes(state: Precopy, flow_left_bytes: float) -> float:
    """Return how much data has been sent so far."""
    return state.sent_before_bytes + _walked_bytes(state, flow_left_bytes)


def rest_bytes(state: Precopy, flow_left_bytes: float) -> float:
    """Return how much memory would still have to be sent if the guest were paused now."""
    left = dirty_pages.in_address_order(dirty_pages.after_bytes(state.walk, _walked_bytes(state, flow_left_bytes)))
    written = written_pages(state.course.writers, state.phases, state.work_seconds, state.course.page_bytes)
    return PAGE_BYTES * page_count(dirty_pages.union(left, written))


def pass_left_memory_bytes(state: Precopy, flow_left_bytes: float) -> float:
    """Return how much of the guest's memory the current pass hasn't reached yet."""
    return PAGE_BYTES * page_count(dirty_pages.after_bytes(state.walk, _walked_bytes(state, flow_left_bytes)))


def pass_memory_bytes(state: Precopy) -> float:
    """Return how much of the guest's memory the current pass has to copy."""
    return PAGE_BYTES * page_count(state.walk)


def threshold_bytes(course: Course, bandwidth_bytes_per_second: float) -> float:
    """Return the amount of changed memory below which the guest is paused: what fits into the blackout target."""
    fits_bytes = bandwidth_bytes_per_second * course.rule.blackout_target_seconds * course.timings.busy_compression
    # Less than a page counts as nothing, so that even a blackout target of zero can be met.
    return fits_bytes if fits_bytes > PAGE_BYTES else PAGE_BYTES


def dirty_bytes_per_second(state: Precopy) -> float:
    """Return how many distinct bytes the guest changes per second, at its usual load."""
    return unique_bytes_per_second(state.course.writers, state.work_seconds)


def _walked_bytes(state: Precopy, flow_left_bytes: float) -> float:
    return max(0.0, state.planned_bytes - flow_left_bytes)


def _whole_memory(guest: GuestMemory, memory_pages: float, timings: MigrationTimings) -> tuple[DirtySet, float]:
    """Return all pages of the guest, and how many of them contain only zeros."""
    parts: list[_Part] = []
    first = 0.0
    for region in guest.regions:
        end = min(first + region.size_bytes / PAGE_BYTES, memory_pages)
        if end > first:
            parts.append((first, end, region.zero_share, region.write_bytes_per_second > 0.0))
            first = end
    if first < memory_pages:
        parts.append((first, memory_pages, max(guest.cold_zero_share, timings.least_zero_share), False))
    spans = []
    zero_pages = 0.0
    plain_bytes = PAGE_BYTES + timings.page_overhead_bytes
    for first, end, zeros, busy in parts:
        compression = timings.busy_compression if busy else timings.idle_compression
        page_bytes = plain_bytes / compression
        spans.append(DirtySpan(first, end, 1.0, (1.0 - zeros) * page_bytes + zeros * timings.zero_page_bytes))
        zero_pages += (end - first) * zeros
    return tuple(spans), zero_pages


def _threshold_pages(rule: PassRule, bandwidth_bytes_per_second: float) -> float:
    """Return how many changed pages would make the pause too long."""
    return bandwidth_bytes_per_second * rule.blackout_target_seconds / PAGE_BYTES


def _planned_bytes(
    course: Course, walk: Sequence[DirtySpan], bandwidth_bytes_per_second: float, sent: float = 0.0
) -> float:
    """Return how much data a pass must send before it can end."""
    total_bytes = dirty_pages.wire_bytes(walk)
    if course.rule.stop is _HYPER_V or bandwidth_bytes_per_second <= 0.0:
        return total_bytes
    unsent = max(0.0, math.ceil(_threshold_pages(course.rule, bandwidth_bytes_per_second)) - 1.0)
    needed = total_bytes - dirty_pages.wire_bytes(dirty_pages.last_pages(walk, unsent))
    look = bandwidth_bytes_per_second * course.look_seconds
    if sent > 0.0 and needed - sent < course.page_bytes:
        return sent
    looks = max(1.0, math.ceil((needed - sent) / look))
    return min(total_bytes, sent + looks * look)


def _finish_pass(
    state: Precopy, left: Sequence[DirtySpan], bandwidth_bytes_per_second: float, work_seconds: float
) -> Step:
    """Combine the pages that weren't sent with those that have changed, and decide how to continue."""
    course = state.course
    dirty, dirtied_pages, phases = dirty_pages.write(course.writers, state.phases, work_seconds, course.page_bytes)
    if left:
        dirty = dirty_pages.union(dirty_pages.in_address_order(left), dirty)
    record = PassRecord(
        number=state.pass_number,
        set_bytes=round(PAGE_BYTES * page_count(state.walk)),
        sent_bytes=round(state.planned_bytes),
        unsent_bytes=round(PAGE_BYTES * page_count(left)) if left else 0,
        dirtied_bytes=round(PAGE_BYTES * dirtied_pages),
        rest_bytes=round(PAGE_BYTES * page_count(dirty)),
        work_seconds=work_seconds,
        bandwidth_bytes_per_second=bandwidth_bytes_per_second,
    )
    reason = _reason_to_stop(course, record)
    cursor = 0.0
    if left:
        cursor = left[0].first_page
    elif state.walk:
        cursor = state.walk[-1].end_page
    is_in_order = len(dirty) == 1 and dirty[0].end_page <= cursor
    walk = dirty if is_in_order else tuple(dirty_pages.walk_from(dirty, cursor))
    planned = 0.0 if reason else _planned_bytes(course, walk, bandwidth_bytes_per_second)
    following = Precopy(
        course=course,
        walk=walk,
        phases=phases,
        planned_bytes=planned,
        flow_bytes=planned,
        pass_number=state.pass_number + 1,
        sent_before_bytes=state.sent_before_bytes + state.planned_bytes,
        log=(*state.log[1 - LOG_PASSES :], record),
    )
    if reason is None:
        return Step(StepKind.AGAIN, following)
    return Step(StepKind.STOP, following, _blackout(following, reason))


def _reason_to_stop(course: Course, record: PassRecord) -> StopReason | None:
    rule = course.rule
    if record.rest_bytes < threshold_bytes(course, record.bandwidth_bytes_per_second):
        return StopReason.FITS
    if 0 < rule.max_passes <= record.number:
        return StopReason.PASSES
    if rule.stop is _HYPER_V and record.rest_bytes > rule.not_shrinking_ratio * record.set_bytes:
        return StopReason.NOT_SHRINKING
    return None


def _blackout(state: Precopy, reason: StopReason) -> Blackout:
    timings = state.course.timings
    return Blackout(
        reason=reason,
        rest_pages=page_count(state.walk),
        rest_wire_bytes=math.ceil(dirty_pages.wire_bytes(state.walk)),
        in_flight_bytes=round(min(state.course.lead_bytes, state.sent_before_bytes)),
        device_state_bytes=timings.device_state_bytes,
        stop_seconds=timings.stop_seconds,
        storage_handover_seconds=timings.storage_handover_seconds,
        resume_seconds=timings.resume_seconds,
        arp_seconds=timings.arp_seconds,
    )
