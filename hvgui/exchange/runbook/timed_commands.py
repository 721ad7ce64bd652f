"""Has a script time the commands that write disks, and reads those times from its transcript or its output."""

import re
from collections.abc import Iterator

from hvgui.cluster.records.storage import StorageJob, StorageRoute, TimedJob
from hvgui.cluster.values.units import one_line
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.requests.core.powershell import TIMED, quoted

_JOBS = "|".join(job.value for job in StorageJob)
_ENTRY = re.compile(
    rf"^\S*[ \t]*Timed: (\d{{1,12}}) ms \| ({_JOBS}) \| ([1-9]\d{{0,17}}) bytes "
    r"\| to ([^|\n]+?)(?: \| from (.+?))?\s*$",
    re.MULTILINE,
)
_MIN_SECONDS = 1.0


def timed_run(step: RunbookStep) -> tuple[str, ...]:
    """Return the commands of a step, with a stopwatch around those that its request has marked as `timed`.

    A whole step can't be timed, because it may start a VM or wait for a person.
    """
    job = step.forecast.job_to_time
    if job is None:
        return step.run
    rows = [row for row, line in enumerate(step.run) if line.endswith(TIMED)]
    if not rows:
        return step.run
    first, last = rows[0], rows[-1]
    entry = f"{job.route.job.value} | {job.size_bytes} bytes | to {job.route.volume}"
    if job.route.source:
        entry += f" | from {job.route.source}"
    start = _indented_like(step.run[first], "Start-Timing")
    stop = _indented_like(step.run[last], f"Stop-Timing {quoted(one_line(entry))}")
    return (*step.run[:first], start, *step.run[first : last + 1], stop, *step.run[last + 1 :])


def _indented_like(other: str, line: str) -> str:
    return other.removesuffix(other.lstrip()) + line


def timed_jobs_in(text: str) -> Iterator[TimedJob]:
    """Yield the jobs that a script has timed."""
    for milliseconds, job, size_bytes, volume, source in _ENTRY.findall(text):
        seconds = max(_MIN_SECONDS, int(milliseconds) / 1000)
        yield TimedJob(StorageRoute(StorageJob(job), volume, source), int(size_bytes), seconds)
