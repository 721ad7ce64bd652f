"""What the present reading says about the storage that a step is going to write to."""

from collections.abc import Iterable, Iterator, Mapping
from statistics import median

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import ADVISED_LATENCY_SECONDS, SlowDisks, format_wait
from hvgui.cluster.rules.storage.neighbors import find_neighbors
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.recording.live_readings import JobReading, LightReading
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.readings.stopwatch import WRITING_STEPS

MEASURED_WAIT = "measured-wait"
"""The code of the remark that takes the place of the forecast's estimate."""
_MAX_NAMED_JOBS = 3
_JOB_NAMES = {
    TaskKind.ADD_DISKS: "a new disk",
    TaskKind.EXPAND_DISK: "an expansion",
    TaskKind.MERGE: "a merge",
    TaskKind.STORAGE_MIGRATION: "a storage migration",
    TaskKind.IMPORT: "an import",
    TaskKind.CLONE: "a copy",
    TaskKind.CREATE: "a new VM",
}
"""Each kind of task that `writes_disks`."""


def _list_slow_disks(proposal: StepProposal) -> list[SlowDisks]:
    """Return the effect on other VMs of each step that writes disk files."""
    forecasts = (part.forecast for part in proposal.every_step if part.forecast is not None)
    return [forecast.harm.slow_disks for forecast in forecasts if forecast.harm.slow_disks is not None]


def describe_busy_storage(
    proposal: StepProposal, cluster: Cluster, reading: LightReading, steps: Iterable[ExecutedStep]
) -> Iterator[Remark]:
    """Yield how long other VMs wait already, and the storage jobs that are running. The forecast has neither."""
    effects = _list_slow_disks(proposal)
    if not effects:
        return
    titles = _list_running_jobs(cluster, reading, steps)
    own_vms = {part.request.named_vm for part in proposal.every_step}
    places = {StoragePlace.of(cluster, file) for effect in effects for file in effect.files}
    neighbors = {vm for place in places for vm in find_neighbors(cluster, place, ())} - own_vms
    guids = (cluster.vms[vm].guid.lower() for vm in neighbors)
    # A VM without any disk operation has no latency.
    latencies = [seconds for guid in guids if (seconds := reading.vm_latency_seconds.get(guid, 0.0)) > 0.0]
    # One poll of one VM may be a spike.
    is_slow = bool(latencies) and median(latencies) >= ADVISED_LATENCY_SECONDS
    if is_slow or (titles and latencies):
        vms = plural(len(latencies), "Another VM on this storage waits", "Other VMs on this storage wait")
        measured = f"{vms} a measured {format_wait(median(latencies))} per I/O now, and this step adds to that."
        yield Remark(Rating.WARNING if is_slow else NEUTRAL, measured, MEASURED_WAIT, THE_CLUSTER)
    if titles:
        jobs = plural(len(titles), "A storage job is", f"{len(titles):,} storage jobs are")
        yield Remark.note(f"{jobs} running, which the time leaves out: {list_names(titles, _MAX_NAMED_JOBS)}.")


def _list_running_jobs(cluster: Cluster, reading: LightReading, steps: Iterable[ExecutedStep]) -> list[str]:
    """Hyper-V doesn't list every kind of job, so hvgui's own steps count too."""
    own = [step.sent for step in steps if step.is_open and step.sent.goal.kind in WRITING_STEPS]
    own_vms = {vm for step in own for vm in step.goal.vm_ids}
    importing_nodes = {step.goal.node for step in own if step.goal.name}
    names = {vm.guid.lower(): vm.name for vm in cluster.vms.values()}

    def is_foreign(job: JobReading) -> bool:
        return job.vm not in own_vms and not (job.kind.creates_vm and job.node in importing_nodes)

    running = (job for job in reading.jobs if job.kind.writes_disks and not job.state.has_ended)
    foreign = (f"{_JOB_NAMES[job.kind]} {_subject_of(job, names)}" for job in running if is_foreign(job))
    return [*(step.title for step in own), *foreign]


def _subject_of(job: JobReading, vm_names: Mapping[str, str]) -> str:
    return f"of {vm_names[job.vm]}" if job.vm in vm_names and not job.kind.creates_vm else f"on {job.node}"
