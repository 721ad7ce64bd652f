"""Reads measured live migrations from a CSV file, simulates them, and compares the results.

The three sections do that in turn: `read_measured`, `model_runs`, and `compare_row` with `summarize_comparison`.

Columns that a row needs (in any order, others are ignored):

- `run_id`, any text; `memory_mib`; `downtime_limit_ms`, the blackout that the source aims at
- `link_limit_MBps`, what the link carries, or `max_bandwidth_MBps`, what the source paces its passes at; a row has
  one of them or both (0 or empty: none)
- `working_set_mib` and `dirty_rate_target_MBps` (or `dirty_rate_target_pages_per_s`), what the guest writes

Columns that may be missing or empty:

- `pattern` `sequential` (or `cyclic`; the default) or `random`; `policy` `none` (the default) or `force<N>`, stopped
  after N passes; `cap_s`, after how many seconds the run was abandoned
- `duplicate_pages`, pages of zeros in the guest; `ram_total_bytes`, the guest's memory with its firmware's
- what was measured: `status` (`completed`, or `cancelled` and other words for a run that did not complete; a row with
  any other word is simulated but not judged), `total_time_ms`, `transferred_bytes`,
  `downtime_events_ms` (else `downtime_reported_ms`), `dirty_sync_count` (passes + 1)

Constants of the rig on which the runs were measured (a QEMU guest over loopback), the same for every row: set-up and
each gathering of dirty pages 2 ms, stopping the guest 3 ms, no device state, hand-over or switch worth mentioning; a
source that paces its passes gets 1.4 GB/s in the blackout, where it does not. The model knows nothing about a row
except its experiment's settings.

Tolerances: the verdict (completes or not) right in every row; total time and bytes sent within 5 % in 95 % of the rows
that completed; the blackout of rows limited by their link within 15 % or 50 ms. Near its limit, a row's result depends
on the position of the guest's writer, so the measured time only has to be in the range that the model forecasts.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GOODPUT_SHARE, Link, Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.records.vm_settings import GuestMemory, Load, LoadCurve, MemoryRegion, MemorySettings, WritePattern
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, MigrationTimings, PassRule, Profile, StopRule
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.units import MIB, PAGE_BYTES, nanoseconds, one_line
from hvgui.engine import run
from hvgui.engine.metrics import migration_progress
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.batch.measurement_table import MeasuredError, MeasurementKind, MeasurementRow, read_rows
from hvgui.requests.migration.live_migration import LiveMigrate

_NEEDED_NUMBERS = (
    ("memory_mib",),
    ("downtime_limit_ms",),
    ("working_set_mib",),
    ("link_limit_MBps", "max_bandwidth_MBps"),
    ("dirty_rate_target_MBps", "dirty_rate_target_pages_per_s"),
)
_OPTIONAL_NUMBERS = (
    *("cap_s", "duplicate_pages", "ram_total_bytes", "total_time_ms", "transferred_bytes"),
    *("downtime_events_ms", "downtime_reported_ms", "dirty_sync_count"),
)
MEASURED_RUNS = MeasurementKind(
    "runs of live migrations",
    needed=(("run_id",), *_NEEDED_NUMBERS),
    optional=("pattern", "policy", "status", *_OPTIONAL_NUMBERS),
    numbers=(*(name for either in _NEEDED_NUMBERS for name in either), *_OPTIONAL_NUMBERS),
)
_PATTERNS = {
    "": WritePattern.CYCLIC,
    "sequential": WritePattern.CYCLIC,
    "cyclic": WritePattern.CYCLIC,
    "random": WritePattern.RANDOM,
}

_COMPLETED = {"completed", "complete", "converged", "succeeded", "success", "done", "ok"}
_NOT_COMPLETED = {
    *("cancelled", "canceled", "cancelling", "aborted", "failed", "error", "stopped", "given up", "active"),
    *("timeout", "timed out", "timed-out", "timed_out", "did not converge", "not converged", "not-converged"),
    *("not_converged", "nonconverged", "non-converged", "diverged"),
}
"""Results of runs that didn't complete. `active` is QEMU's status for one that was still in progress."""

PHASES = 64
"""Positions of a cyclic writer in its working set when the migration begins."""
SCATTER = 0.005
"""How much the speed of the same link or pacing varies from run to run on the rig."""
LOOPBACK_BYTES_PER_SECOND = 1.4e9
_LONGEST_SECONDS = 3600.0
"""How long a run is followed if its file doesn't say when it was abandoned."""
_LONGEST_ROUND_SECONDS = 600.0
_RIG = MigrationTimings(
    setup_seconds=0.002,
    sync_seconds=0.002,
    stop_seconds=0.003,
    device_state_bytes=0,
    storage_handover_seconds=0.0,
    resume_seconds=0.0,
    arp_seconds=0.0,
)

TOLERANCE = 0.05
SHARE_WITHIN = 0.95
BLACKOUT_TOLERANCE = 0.15
BLACKOUT_TOLERANCE_SECONDS = 0.05
OWN_ERROR = 0.01
"""How much wider a range is than the runs that were tried.

It covers the model's own error in deterministic cases, and the phases between the ones that were tried.
"""
_QUANTILES = (("least", 0.0), ("p5", 0.05), ("median", 0.5), ("p95", 0.95), ("greatest", 1.0))


# Reading the file


class MeasuredValues(msgspec.Struct, frozen=True):
    """The measured values of a migration. None: not in the file."""

    completed: bool | None
    total_seconds: float | None
    sent_bytes: int | None
    blackout_seconds: float | None
    passes: int | None


class MeasuredRun(msgspec.Struct, frozen=True):
    """One row: the conditions and the measured values."""

    run_id: str
    memory_bytes: int
    zero_pages: int | None
    link_bytes_per_second: float
    """0: only the pacing limited it."""
    pace_bytes_per_second: float
    """The rate at which the source sends its passes. 0: as fast as possible."""
    blackout_target_seconds: float
    working_set_bytes: int
    write_bytes_per_second: float
    pattern: WritePattern
    max_passes: int
    """The number of passes after which it was forced to stop. 0: no limit."""
    given_up_seconds: float | None
    measured: MeasuredValues


def read_measured(path: Path) -> tuple[MeasuredRun, ...]:
    """Return all rows of a file. Raises MeasuredError."""
    return tuple(_Row(row).run() for row in read_rows(path, MEASURED_RUNS))


class _Row:
    """One row's cells by their columns."""

    def __init__(self, row: MeasurementRow) -> None:
        self._place = row.place
        self._number_style = row.number_style
        self._cells = row.cells

    def run(self) -> MeasuredRun:
        """Return the row as a run. Raises MeasuredError."""
        memory = self._required_number("memory_mib", least=1, most=2**30) * MIB
        working_set = self._required_number("working_set_mib", most=2**30) * MIB
        if working_set > memory:
            raise self._error("working_set_mib", "is larger than the guest's memory")
        link = self._rate("link_limit_MBps")
        pace = self._rate("max_bandwidth_MBps")
        if not link and not pace:
            raise MeasuredError(f"{self._place}: either 'link_limit_MBps' or 'max_bandwidth_MBps' is required.")
        zero_pages = self._number("duplicate_pages")
        return MeasuredRun(
            run_id=one_line(self._cells.get("run_id", "")),
            memory_bytes=round(self._number("ram_total_bytes", least=1) or memory),
            zero_pages=None if zero_pages is None else round(zero_pages),
            link_bytes_per_second=link,
            pace_bytes_per_second=pace,
            blackout_target_seconds=self._required_number("downtime_limit_ms", most=1e7) / 1000,
            working_set_bytes=round(working_set) // PAGE_BYTES * PAGE_BYTES,
            write_bytes_per_second=self._write_rate(),
            pattern=self._pattern(),
            max_passes=self._max_passes(),
            given_up_seconds=self._number("cap_s", least=0.001, most=1e6),
            measured=self._measured(),
        )

    def _measured(self) -> MeasuredValues:
        total = self._number("total_time_ms")
        sent = self._number("transferred_bytes")
        blackout = self._number("downtime_events_ms")
        if blackout is None:
            blackout = self._number("downtime_reported_ms")
        gatherings = self._number("dirty_sync_count", least=1)
        return MeasuredValues(
            completed=self._completed(),
            total_seconds=None if total is None else total / 1000,
            sent_bytes=None if sent is None else round(sent),
            blackout_seconds=None if blackout is None else blackout / 1000,
            passes=None if gatherings is None else round(gatherings) - 1,
        )

    def _completed(self) -> bool | None:
        status = self._cells.get("status", "").lower()
        if status not in _COMPLETED | _NOT_COMPLETED:
            return None
        return status in _COMPLETED

    def _pattern(self) -> WritePattern:
        pattern = _PATTERNS.get(self._cells.get("pattern", "").lower())
        if pattern is None:
            raise self._error("pattern", "must be 'sequential' or 'random'")
        return pattern

    def _max_passes(self) -> int:
        policy = self._cells.get("policy", "").lower()
        if policy in ("", "none"):
            return 0
        match = re.fullmatch(r"force([1-9][0-9]{0,5})", policy)
        if match is None:
            raise self._error("policy", "must be 'none' or 'force' with a number of passes")
        return int(match[1])

    def _write_rate(self) -> float:
        rate = self._number("dirty_rate_target_MBps", most=1e9)
        if rate is not None:
            return rate * 1e6
        return (self._number("dirty_rate_target_pages_per_s", most=1e12) or 0.0) * PAGE_BYTES

    def _rate(self, column: str) -> float:
        return (self._number(column, most=1e9) or 0.0) * 1e6

    def _required_number(self, column: str, least: float = 0.0, most: float = 1e15) -> float:
        number = self._number(column, least, most)
        if number is None:
            raise MeasuredError(f"{self._place}: the column '{column}' is empty.")
        return number

    def _number(self, column: str, least: float = 0.0, most: float = 1e15) -> float | None:
        cell = self._cells.get(column, "")
        if not cell:
            return None
        try:
            number = self._number_style.number(cell)
        except ValueError as error:
            raise self._error(column, str(error)) from None
        if not least <= number <= most:
            raise self._error(column, f"isn't between {least:g} and {most:g}")
        return number

    def _error(self, column: str, complaint: str) -> MeasuredError:
        return MeasuredError(f"{self._place}, column '{column}': '{one_line(self._cells[column])[:60]}' {complaint}.")


# Simulating a row


class ModelRun(msgspec.Struct, frozen=True):
    """The result of one simulated migration."""

    completed: bool
    total_seconds: float
    sent_bytes: int
    blackout_seconds: float | None
    passes: int
    """Counted as in the file, where the data sent during the blackout is the last pass."""


def model_runs(measured: MeasuredRun, phases: int = PHASES) -> tuple[ModelRun, ...]:
    """Simulate the migration several times, with the guest at different positions in its memory.

    Once is enough if that doesn't matter.
    """
    world = new_world(_rig_cluster(measured), seed=1)
    return tuple(_simulate_migration(fork, measured) for fork in _at_phases(world, measured, phases))


def scattered_runs(measured: MeasuredRun, phases: int = PHASES // 4) -> tuple[ModelRun, ...]:
    """Simulate the migration with slightly slower and faster links."""
    runs: list[ModelRun] = []
    for factor in (1.0 - SCATTER, 1.0 + SCATTER):
        scattered = msgspec.structs.replace(
            measured,
            link_bytes_per_second=measured.link_bytes_per_second * factor,
            pace_bytes_per_second=measured.pace_bytes_per_second * factor,
        )
        runs += model_runs(scattered, phases)
    return tuple(runs)


def _at_phases(world: World, measured: MeasuredRun, phases: int) -> Iterator[World]:
    """Return forks with the writer at other positions.

    A cyclic writer gets there by running for a while. If a cycle takes too long for that, other seeds are used instead.
    """
    if measured.pattern is not WritePattern.CYCLIC or measured.write_bytes_per_second <= 0.0:
        yield world.fork()
        return
    round_seconds = measured.working_set_bytes / measured.write_bytes_per_second
    for phase in range(phases):
        if round_seconds > _LONGEST_ROUND_SECONDS:
            yield world.fork(seed=phase)
            continue
        later = world.fork()
        run.advance_to(later, nanoseconds(round_seconds * phase / phases), Silent())
        yield later


def _simulate_migration(fork: World, measured: MeasuredRun) -> ModelRun:
    sink = Recorder()
    outcome = run.apply(fork, LiveMigrate(vm=VmId(0), to=NodeId(1)), sink)
    if not outcome.accepted:
        raise ValueError(f"{measured.run_id}: {outcome.problems[0]}")
    limit_seconds = measured.given_up_seconds or measured.measured.total_seconds or _LONGEST_SECONDS
    run.advance_to(fork, fork.now_ns + nanoseconds(limit_seconds), sink, lambda: bool(sink.tasks))
    return _completed_run(sink.tasks[0]) if sink.tasks else _abandoned_run(fork, limit_seconds)


def _completed_run(task: Task) -> ModelRun:
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        raise AssertionError(f"an isolated migration ended as {task.state}: {task.message}")
    return ModelRun(True, result.duration_seconds, result.sent_bytes, result.blackout_seconds, result.passes + 1)


def _abandoned_run(world: World, limit_seconds: float) -> ModelRun:
    (progress,) = migration_progress(world)
    return ModelRun(False, limit_seconds, progress.sent_bytes, None, max(0, progress.pass_number - 1))


def _rig_cluster(measured: MeasuredRun) -> ClusterRecord:
    nodes = tuple(
        Node(NodeId(number), name, memory_bytes=4 * measured.memory_bytes, root_reserve_bytes=0)
        for number, name in enumerate(("SOURCE", "TARGET"))
    )
    payload = measured.link_bytes_per_second or LOOPBACK_BYTES_PER_SECOND
    network = Network(NetworkId(0), "Rig")
    return ClusterRecord(
        name=measured.run_id,
        profile=_profile(measured),
        nodes=nodes,
        vms=(_guest(measured),),
        networks=(network,),
        links=tuple(Link(node.id, network.id, payload / GOODPUT_SHARE, latency_seconds=0.0) for node in nodes),
    )


def _profile(measured: MeasuredRun) -> Profile:
    return msgspec.structs.replace(
        DEFAULT_PROFILE,
        pass_rule=PassRule(StopRule.THRESHOLD, measured.max_passes, measured.blackout_target_seconds),
        timings=msgspec.structs.replace(_RIG, bandwidth_cap_bytes_per_second=measured.pace_bytes_per_second),
    )


def _guest(measured: MeasuredRun) -> VirtualMachine:
    memory = measured.memory_bytes // PAGE_BYTES * PAGE_BYTES
    working_set = min(measured.working_set_bytes, memory)
    region = MemoryRegion("working set", working_set, measured.write_bytes_per_second, measured.pattern)
    regions = (region,) if working_set else ()
    cold_pages = (memory - working_set) // PAGE_BYTES
    zero_share = min(1.0, (measured.zero_pages or 0) / cold_pages) if cold_pages else 0.0
    return VirtualMachine(
        id=VmId(0),
        name="GUEST",
        guid="00000000-0000-0000-0000-000000000000",
        owner=NodeId(0),
        state=VmState.RUNNING,
        vcpus=1,
        memory=GuestMemory(MemorySettings(memory), regions, zero_share),
        assigned_bytes=memory,
        load=Load(cpu=LoadCurve(level=0.0)),
    )


# Comparing


class ComparedRow(msgspec.Struct, frozen=True):
    """One migration, measured and simulated. The fields are the keys of the JSON. None: unknown or not applicable."""

    run_id: str
    converged_measured: bool | None
    converged_model: bool
    total_seconds_measured: float | None
    total_seconds_model: float
    total_seconds_range: tuple[float, float] | None
    """The range of the completed runs over the writer's phases and the link's scatter, widened by `OWN_ERROR`."""
    sent_bytes_measured: int | None
    sent_bytes_model: int
    blackout_seconds_measured: float | None
    blackout_seconds_model: float | None
    passes_measured: int | None
    passes_model: int
    lottery: bool
    """Whether the writer's phases lead to outcomes that differ by more than the tolerance."""
    within_tolerance: bool | None


class RelativeErrors(msgspec.Struct, frozen=True):
    """The relative differences of one value (simulated / measured - 1)."""

    rows: int
    within: int
    least: float | None
    p5: float | None
    median: float | None
    p95: float | None
    greatest: float | None


class Summary(msgspec.Struct, frozen=True):
    """The differences of all migrations together."""

    rows: int
    verdicts: int
    """Rows whose file says whether they completed."""
    verdicts_right: int
    completed: int
    """Rows that completed in both the measurement and the model."""
    total_seconds: RelativeErrors
    sent_bytes: RelativeErrors
    blackout_seconds: RelativeErrors
    """For completed rows that were limited by their link."""
    lottery_rows: int
    lottery_in_range: int
    holds: bool


class Comparison(msgspec.Struct, frozen=True):
    """All migrations with their summary."""

    rows: tuple[ComparedRow, ...]
    summary: Summary


def compare_row(measured: MeasuredRun) -> ComparedRow:
    """Simulate one migration and compare it."""
    runs = model_runs(measured)
    completed = sorted((result for result in runs if result.completed), key=lambda result: result.total_seconds)
    converges = 2 * len(completed) >= len(runs)
    abandoned = [result for result in runs if not result.completed]
    middle = completed[len(completed) // 2] if converges else abandoned[0]
    totals = [result.total_seconds for result in (*runs, *scattered_runs(measured)) if result.completed]
    total_range = None
    if totals:
        total_range = ((1 - OWN_ERROR) * min(totals), (1 + OWN_ERROR) * max(totals))
    values = measured.measured
    row = ComparedRow(
        run_id=measured.run_id,
        converged_measured=values.completed,
        converged_model=converges,
        total_seconds_measured=values.total_seconds,
        total_seconds_model=middle.total_seconds,
        total_seconds_range=total_range,
        sent_bytes_measured=values.sent_bytes,
        sent_bytes_model=middle.sent_bytes,
        blackout_seconds_measured=values.blackout_seconds,
        blackout_seconds_model=middle.blackout_seconds,
        passes_measured=values.passes,
        passes_model=middle.passes,
        lottery=_is_lottery(runs),
        within_tolerance=None,
    )
    return msgspec.structs.replace(row, within_tolerance=_is_within_tolerance(row, limited_by_link(measured)))


def limited_by_link(measured: MeasuredRun) -> bool:
    """Return whether the network limited the speed, and not the source itself."""
    pace = measured.pace_bytes_per_second
    link = measured.link_bytes_per_second
    return link > 0.0 and not 0.0 < pace < link


def summarize_comparison(measured: Sequence[MeasuredRun], rows: Sequence[ComparedRow]) -> Comparison:
    """Return the comparison with its summary."""
    judged = [row for row in rows if row.converged_measured is not None]
    completed = [row for row in rows if _both_completed(row)]
    by_link = [row for run, row in zip(measured, rows, strict=True) if _both_completed(row) and limited_by_link(run)]
    lottery = [row for row in completed if row.lottery and row.total_seconds_measured is not None]
    in_range = sum(_in_range(row) for row in lottery)
    right = sum(row.converged_measured == row.converged_model for row in judged)
    total = _relative_errors([(row.total_seconds_measured, row.total_seconds_model) for row in completed], TOLERANCE)
    sent = _relative_errors([(row.sent_bytes_measured, row.sent_bytes_model) for row in completed], TOLERANCE)
    blackout = _relative_errors(
        [(row.blackout_seconds_measured, row.blackout_seconds_model) for row in by_link],
        BLACKOUT_TOLERANCE,
        BLACKOUT_TOLERANCE_SECONDS,
    )
    are_verdicts_right = right == len(judged)
    are_totals_close = total.within >= SHARE_WITHIN * total.rows and sent.within >= SHARE_WITHIN * sent.rows
    are_blackouts_close = blackout.within == blackout.rows
    holds = are_verdicts_right and are_totals_close and are_blackouts_close and in_range == len(lottery)
    summary = Summary(
        len(rows), len(judged), right, len(completed), total, sent, blackout, len(lottery), in_range, holds
    )
    return Comparison(tuple(rows), summary)


def _is_lottery(runs: Sequence[ModelRun]) -> bool:
    """Return whether the outcome depends on luck: the writer's phases lead to runs that differ beyond the tolerance."""
    if len({run.completed for run in runs}) > 1:
        return True
    if not runs[0].completed:
        return False
    totals = [run.total_seconds for run in runs]
    sent = [float(run.sent_bytes) for run in runs]
    return any(max(values) - min(values) > TOLERANCE * max(values) for values in (totals, sent))


def _both_completed(row: ComparedRow) -> bool:
    return bool(row.converged_measured) and row.converged_model


def _in_range(row: ComparedRow) -> bool:
    if row.total_seconds_range is None or row.total_seconds_measured is None:
        return False
    low, high = row.total_seconds_range
    return low <= row.total_seconds_measured <= high


def _is_within_tolerance(row: ComparedRow, by_link: bool) -> bool | None:
    """Return whether the row is within all its tolerances, or None if nothing was measured."""
    if row.converged_measured is None:
        return None
    if row.converged_measured != row.converged_model:
        return False
    if not row.converged_model:
        return True
    is_time_close = _is_close(row.total_seconds_measured, row.total_seconds_model, TOLERANCE)
    is_traffic_close = _is_close(row.sent_bytes_measured, row.sent_bytes_model, TOLERANCE)
    is_in_range = row.lottery and _in_range(row)
    if not (is_in_range or (is_time_close and is_traffic_close)):
        return False
    return not by_link or _is_close(
        row.blackout_seconds_measured, row.blackout_seconds_model, BLACKOUT_TOLERANCE, BLACKOUT_TOLERANCE_SECONDS
    )


def _is_close(measured: float | None, model: float | None, share: float, least: float = 0.0) -> bool:
    if measured is None or model is None:
        return True
    return abs(model - measured) <= max(share * measured, least)


def _relative_errors(
    pairs: Sequence[tuple[float | None, float | None]], share: float, least: float = 0.0
) -> RelativeErrors:
    known = [(measured, model) for measured, model in pairs if measured and model is not None]
    errors = sorted(model / measured - 1 for measured, model in known)
    within = sum(_is_close(measured, model, share, least) for measured, model in known)
    if not errors:
        return RelativeErrors(0, 0, None, None, None, None, None)
    return RelativeErrors(len(errors), within, **{name: _quantile(errors, level) for name, level in _QUANTILES})


def _quantile(ordered: Sequence[float], level: float) -> float:
    """Return a quantile, interpolating linearly between the two nearest values."""
    position = level * (len(ordered) - 1)
    low = int(position)
    high = min(low + 1, len(ordered) - 1)
    return ordered[low] + (position - low) * (ordered[high] - ordered[low])
