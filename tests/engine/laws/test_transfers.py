"""No job is faster than its hardware: the laws of everything that reads or writes files."""

from dataclasses import replace
from random import Random

import pytest

from hvgui.engine.procedures.migration.live_migration import LiveMigration
from hvgui.engine.saving import saved_world
from hvgui.engine.state.procedure import Procedure
from tests.harness.engine.transfer_labs import (
    JOBS,
    Load,
    begun,
    random_hardware,
    random_jobs,
    seconds_of,
    task_of,
)
from tests.harness.long_form import short_or_long

_QUICK_SEEDS = 5
_SEEDS = range(short_or_long(25, 400))
_ROUNDING = 1e-3

each_cluster = pytest.mark.parametrize("seed", _SEEDS)
quick_clusters = pytest.mark.slow(but=[*map(str, range(_QUICK_SEEDS))])


def _lone_jobs(seed, count=None):
    """Yield the cluster of a seed with one job of each kind, or of some kinds."""
    hardware = random_hardware(seed)
    random = Random(seed)
    for kind in JOBS if count is None else random.sample(list(JOBS), count):
        for job in random_jobs(hardware, [kind], random):
            yield kind, hardware, job


def _uses_pool_beside_network(hardware, job):
    """A pool sends copies between its nodes, which take an unknown part of the links."""
    kinds = {device[0] for device in job.load}
    return hardware.has_pool and ("san", "FIRST") in job.load and not kinds.isdisjoint({"sends", "receives"})


@each_cluster
@quick_clusters
def test_lone_job_takes_what_its_slowest_device_needs(seed):
    for kind, hardware, job in _lone_jobs(seed):
        needed_seconds = sum(map(hardware.seconds_of, job.phases))
        (seconds,) = seconds_of(hardware, [job])
        assert seconds >= needed_seconds * (1 - _ROUNDING), (kind, job.places)
        if not _uses_pool_beside_network(hardware, job):
            assert seconds <= needed_seconds * 1.02 + job.fixed_seconds, (kind, job.places)


@each_cluster
@quick_clusters
def test_no_device_carries_more_than_its_speed_for_several_jobs(seed):
    hardware = random_hardware(seed)
    random = Random(seed)
    for kinds in (random.choices(list(JOBS), k=5), [random.choice(list(JOBS))] * 5, ["clone"] * 5):
        jobs = random_jobs(hardware, kinds, random)
        if not jobs:
            continue
        seconds = seconds_of(hardware, jobs)
        # By the end of each job, the devices have carried all that has ended until then.
        for until_seconds in seconds:
            carried = sum((job.load for job, took in zip(jobs, seconds, strict=True) if took <= until_seconds), Load())
            assert until_seconds >= hardware.seconds_of(carried) * (1 - _ROUNDING), kinds


@pytest.mark.slow
@each_cluster
def test_slower_hardware_or_busier_guests_never_help_and_unused_hardware_changes_nothing(seed):
    hardware = random_hardware(seed)
    device, _ = Random(seed).choice(hardware.speeds)
    slower = hardware.slowed(device, 0.6)
    busier = replace(hardware, guest_iops=1_000)
    for kind, _, job in _lone_jobs(seed, 4):
        (seconds,) = seconds_of(hardware, [job])
        (on_slower,) = seconds_of(slower, [job])
        assert min(on_slower, *seconds_of(busier, [job])) >= seconds * (1 - _ROUNDING), kind
        is_used = any(slower.speed_of(used) != hardware.speed_of(used) for used in job.load)
        if not is_used and not hardware.has_pool:
            assert on_slower == pytest.approx(seconds), (kind, device)


@each_cluster
@quick_clusters
def test_second_job_never_helps(seed):
    """A third job could: if it slows the second one elsewhere, that leaves more for the first."""
    hardware = random_hardware(seed)
    random = Random(seed)
    for _ in range(3):
        jobs = random_jobs(hardware, random.sample(list(JOBS), 2), random)
        for job, together_seconds in zip(jobs, seconds_of(hardware, jobs) if jobs else (), strict=True):
            assert together_seconds >= seconds_of(hardware, [job])[0] * (1 - _ROUNDING)


def _losses(hardware, node, home):
    """Return the requests of which each takes a place away."""
    if home == "local":
        return [("crash-node", {"node": node})]
    if home == "first" and hardware.has_pool:
        return [("crash-node", {"node": node})]
    losses = [("fail-san", {"san": "FIRST" if home == "first" else "SECOND"})]
    if home == "lun":
        losses += [("crash-node", {"node": node}), ("fail-path", {"node": node, "san": "SECOND"})]
    return losses


@each_cluster
@quick_clusters
def test_job_fails_without_its_source_or_its_destination(seed):
    random = Random(seed)
    for kind, hardware, job in _lone_jobs(seed):
        request, keys = random.choice(_losses(hardware, *random.choice(job.places)))
        lab = begun(hardware, [job])
        task = task_of(lab, job)
        lab.run(seconds=hardware.seconds_of(job.phases[0]) / 2)
        lab.ask(request, **keys)
        lab.run(seconds=1)
        assert lab.task_record(task).state.value == "failed", (kind, job.places, request)
        assert task not in lab.world.flows.owners.values()


@each_cluster
@quick_clusters
def test_jobs_go_on_alike_in_a_saved_lab(seed):
    hardware = random_hardware(seed)
    random = Random(seed)
    lab = begun(hardware, random_jobs(hardware, random.sample(list(JOBS), 5), random))
    lab.run(seconds=2)
    loaded = lab.fork()
    loaded.world = saved_world.restore(saved_world.snapshot(lab.world))
    for each in (lab, loaded):
        each.run(seconds=60)
    assert saved_world.snapshot(loaded.world) == saved_world.snapshot(lab.world)


def _kinds_with_flow(parent=Procedure):
    for kind in parent.__subclasses__():
        if "flow" in kind.__struct_fields__ and kind.__struct_config__.tag and kind.__module__.startswith("hvgui."):
            yield kind.__name__
        yield from _kinds_with_flow(kind)


@pytest.mark.slow
@pytest.mark.checklist
def test_every_kind_of_transfer_has_a_case():
    with_laws_of_their_own = {LiveMigration.__name__}
    # These only differ from a merge or a restore in what follows it.
    like_another = {"MergeAfterShutdown", "MergeForRestart", "StartAfterShutdown", "Failover"}
    tried = set()
    for _, hardware, job in _lone_jobs(0):
        lab = begun(hardware, [job])
        while procedures := list(lab.world.procedures.values()):
            tried.update(type(procedure).__name__ for procedure in procedures if procedure.flow is not None)
            lab.step()
    assert set(_kinds_with_flow()) == tried | with_laws_of_their_own | like_another, (
        "Say what the transfer asks of each device, in JOBS in transfer_labs.py, or list it in `like_another` here."
    )
