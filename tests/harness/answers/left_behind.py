"""Tight labs with a random lasting job, and what really happens in them with and without that job.

What happens is found without the rule: nodes are crashed, and the clock runs.
"""

from __future__ import annotations

import enum
import math
import tempfile
from pathlib import Path
from random import Random
from typing import NamedTuple

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.metrics import sample_memory_demand
from hvgui.lab.what_if.trial import run_trial

_MAX_HOURS = 240
_STEPS = 48
_THRESHOLDS = {StandingQuestion.FAILOVER: 0.5, StandingQuestion.MEMORY: 0.05, StandingQuestion.SPACE: 0.25}
_TOLERANCES = {StandingQuestion.FAILOVER: 0.0, StandingQuestion.MEMORY: 0.015, StandingQuestion.SPACE: 0.03}
"""A balloon lags behind its demand, and the lab is only looked at `_STEPS` times."""
_PROFILES = ("2012 R2", "2016", "2022", "2025")


def lab_of(scenario: str) -> Lab:
    """Return the lab that the text of a scenario describes."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "case.toml")
        file.write_text(scenario, encoding="utf-8")
        return Lab.load(file)


def nodes_of(names: str, gigabytes: int = 64, profile: str = "2012 R2") -> str:
    """Return the beginning of a scenario, with a node for each letter."""
    nodes = "".join(f'[[node]]\nname = "{name}"\nmemory = "{gigabytes} GB"\n' for name in names)
    return f'profile = "{profile}"\n{nodes}[[link]]\nspeed = "10 Gbit/s"\n'


def static_vm(name: str, node: str, gigabytes: int, more: str = "") -> str:
    return f'[[vm]]\nname = "{name}"\nnode = "{node}"\nmemory = "{gigabytes} GB"\n{more}\n'


def dynamic_vm(name: str, node: str, night_gb: float, peak_gb: float, peak_hour: int = 14, day_hours: int = 24) -> str:
    """Return a VM of 2 to 48 GB that starts with 4, and whose demand swings once a day."""
    level = (peak_gb + night_gb) / 2 / 4
    swing = (peak_gb - night_gb) / 2 / 4
    times = f'period = "{day_hours} h", peak = "{peak_hour * day_hours * 150} s"'
    return (
        f'[[vm]]\nname = "{name}"\nnode = "{node}"\n'
        'memory = { dynamic = true, startup = "4 GB", minimum = "2 GB", maximum = "48 GB" }\n'
        f'load = {{ memory = {{ kind = "daily", level = {level}, swing = {swing}, {times} }} }}\n'
    )


def writing_vm(name: str, node: str, megabytes_per_second: float, more: str = "") -> str:
    """Return a VM that writes new data once it has a disk that can grow: see `with_growing_disks`."""
    return static_vm(name, node, 2, f'disk = "10 GB"\nload = {{ disk_growth = "{megabytes_per_second} MB/s" }}\n{more}')


def with_growing_disks(lab: Lab, sizes_gb: dict[str, int], free_gb: float) -> Lab:
    """Turn the disks of some VMs into dynamic ones of these sizes, and leave so much free on a half-empty volume."""
    record = lab.world.cluster.record()
    vms = []
    for vm in record.vms:
        if vm.name in sizes_gb:
            disk = replace(vm.disks[0], kind=DiskKind.DYNAMIC, size_bytes=sizes_gb[vm.name] * GIB)
            vms.append(replace(vm, disks=(disk,)))
        else:
            vms.append(vm)
    (volume,) = record.volumes
    volume = replace(volume, size_bytes=volume.used_bytes + round(free_gb * GIB))
    luns = tuple(replace(lun, size_bytes=volume.size_bytes) if lun.id == volume.lun else lun for lun in record.luns)
    return Lab(replace(record, vms=tuple(vms), volumes=(volume,), luns=luns))


def shared_peak() -> Lab:
    """Return three guests that need 26 GB each at 14:00, on nodes of 64 GB. Two are on A, and one is on B."""
    vms = (dynamic_vm(f"RDS{number}", node, 6, 26) for number, node in enumerate("AAB"))
    lab = lab_of(nodes_of("ABC") + "".join(vms))
    lab.run(hours=2)
    return lab


def two_full_nodes() -> Lab:
    """Return two nodes that have 30 GB for VMs, of which 20 are used. Two more VMs of 4 GB fit after a failure."""
    vms = static_vm("WEB", "A", 4) + static_vm("SQL", "B", 16) + static_vm("BIG", "A", 12, 'state = "off"')
    return lab_of(nodes_of("AB", 32, "2025") + vms)


def filling_volume(free_gb: float = 200) -> Lab:
    """Return a volume on which one guest writes 1 MB/s, which is 80.5 GB a day."""
    lab = lab_of(nodes_of("AB", 64, "2022") + writing_vm("LOG", "A", 1) + writing_vm("APP", "B", 0))
    return with_growing_disks(lab, {"LOG": 2000}, free_gb)


class Job(NamedTuple):
    request: str
    values: dict


def _is_on_space(seed: int) -> bool:
    return seed % 3 == 0


def random_case(seed: int) -> tuple[Lab, Job]:
    """Return a lab that is short of memory or of space, and a job that takes some of that."""
    dice = Random(seed)
    names = "ABC"[: dice.choice((2, 3))]
    if _is_on_space(seed):
        return _case_on_space(dice, names)
    vms = []
    for number in range(2 * len(names)):
        node = names[number % len(names)]
        if dice.random() < 0.35:
            vms.append(static_vm(f"VM{number}", node, dice.choice((4, 8, 12, 16))))
        else:
            vms.append(
                dynamic_vm(f"VM{number}", node, dice.uniform(3, 6), dice.uniform(10, 26), dice.choice((11, 14)), 1)
            )
    vms.append(static_vm("OFF", dice.choice(names), dice.choice((4, 8, 16)), 'state = "off"'))
    lab = lab_of(nodes_of(names, dice.choice((40, 48)), dice.choice(_PROFILES)) + "".join(vms))
    lab.run(minutes=dice.choice((3, 7)))
    vm = lab.vms[f"VM{dice.randrange(2 * len(names))}"]
    other_node = dice.choice([name for name in names if name != lab.node_of(vm).name])
    memory = {"startup": f"{vm.memory_bytes // GIB + 8} GB"}
    if vm.memory.settings.dynamic:
        memory = dice.choice(({"buffer_percent": dice.choice((40, 100, 200))}, {"weight": dice.choice((1000, 9000))}))
    jobs = (
        Job("live-migrate", {"vm": vm.name, "to": other_node}),
        Job("clone-vm", {"vm": vm.name, "name": "COPY", "to": other_node, "then_start": True, "generalised": True}),
        Job("start", {"vm": "OFF"}),
        Job("set-memory", {"vm": vm.name, "memory": memory}),
    )
    return lab, dice.choice(jobs)


def _case_on_space(dice: Random, names: str) -> tuple[Lab, Job]:
    vms = [writing_vm(f"VM{number}", names[0], dice.uniform(0.3, 2)) for number in range(2)]
    vms.append(writing_vm("OFF", names[1], dice.uniform(0.1, 3), more='state = "off"'))
    vms.append(writing_vm("APART", names[1], dice.uniform(0.1, 3), 'storage = "lun"'))
    lab = lab_of(nodes_of(names, 64, dice.choice(_PROFILES)) + "".join(vms))
    free_gb = dice.uniform(150, 300)
    lab = with_growing_disks(lab, {"VM0": dice.choice((60, 900)), "VM1": 900, "OFF": 900, "APART": 900}, free_gb)
    volume = next(iter(lab.volumes)).name
    disk = {"kind": "fixed", "name": "more", "size": f"{round(dice.uniform(0.02, 0.7) * free_gb)} GB", "volume": volume}
    jobs = (
        Job("add-disks", {"vm": "VM0", "disks": [disk]}),
        Job("start", {"vm": "OFF"}),
        Job("move-storage", {"vm": "APART", "volume": volume}),
        Job("take-snapshot", {"vm": "VM1"}),
    )
    return lab, dice.choice(jobs)


class Course(NamedTuple):
    """What has happened in a lab from one moment on."""

    can_lose_any_node: bool
    lacks: dict[str, float]
    """The largest share of its need that each guest has lacked."""
    hours_until_pause: float
    has_balanced: bool


def _owners(lab: Lab) -> list[int]:
    return [vm.owner for vm in lab.world.cluster.vms.values()]


def run_course(lab: Lab, hours: float) -> Course:
    """Crash each node on a copy, and then let so many hours pass, or fewer if a VM pauses for lack of space."""
    world = lab.world
    trials = (run_trial(world, WhatIfCase(WhatIfKind.CRASH, (node,))) for node in world.cluster.nodes)
    can_lose_any_node = all(trial.is_survived for trial in trials)
    lacks: dict[str, float] = {}
    owners = _owners(lab)
    # A dedicated LUN is only as large as its disk was at first.
    running = {vm.id for vm in world.cluster.vms.values() if vm.is_running and vm.disks[0].volume is not None}
    step_hours = hours / _STEPS
    began_seconds = lab.now_seconds
    while (passed_hours := (lab.now_seconds - began_seconds) / 3600) < hours:
        lab.run(hours=step_hours)
        demands = sample_memory_demand(lab.world)
        for vm in lab.world.cluster.vms.values():
            if vm.id in running and not vm.is_running and vm.task is None:
                return Course(can_lose_any_node, lacks, passed_hours + step_hours / 2, _owners(lab) != owners)
            if vm.is_running and vm.memory.settings.dynamic:
                needed_bytes = min(float(demands[vm.id]), vm.memory.settings.most_bytes)
                lacking_bytes = max(0.0, needed_bytes - vm.assigned_bytes - MIB)
                lacks[vm.name] = max(lacks.get(vm.name, 0.0), lacking_bytes / needed_bytes)
    return Course(can_lose_any_node, lacks, math.inf, _owners(lab) != owners)


def added_harm(lab: Lab, job: Job, hours: float) -> tuple[dict[StandingQuestion, float], bool]:
    """Carry out a job on a copy, and return by how much each answer is worse than without it.

    That is 1 for a lost failover, the largest further share that a guest lacks, and the share of the time that is lost.
    The second value says whether automatic balancing has moved a VM meanwhile.
    """
    with_job = lab.fork()
    with_job.ask(job.request, **job.values)
    with_job.run_until_idle()
    without_job = lab.fork()
    without_job.run(seconds=with_job.now_seconds - lab.now_seconds)
    after = run_course(with_job, hours)
    before = run_course(without_job, hours)
    lost_time = 0.0
    if after.hours_until_pause < math.inf:
        lost_time = 1.0 - after.hours_until_pause / before.hours_until_pause
    further_lacks = (share - before.lacks.get(name, 0.0) for name, share in after.lacks.items())
    harm = {
        StandingQuestion.FAILOVER: float(before.can_lose_any_node and not after.can_lose_any_node),
        StandingQuestion.MEMORY: max(further_lacks, default=0.0),
        StandingQuestion.SPACE: lost_time,
    }
    return harm, after.has_balanced or before.has_balanced


class Agreement(enum.Enum):
    """How a forecast compares with what then happens."""

    NO_HARM_AFTER_GREEN = "no warning, and no harm"
    HARM_AFTER_AMBER = "a warning, and harm"
    AT_THE_THRESHOLD = "exception: the harm is within the measuring error of the threshold"
    BALANCED = "exception: automatic balancing has moved a VM, which the rule doesn't count on"
    TOO_LATE = "exception: the volume is predicted to fill later than the lab was run"
    HARM_AFTER_GREEN = "WRONG: no warning, but harm"
    NO_HARM_AFTER_AMBER = "WRONG: a warning, but no harm"


def compare_with_lab(seed: int) -> dict[StandingQuestion, Agreement]:
    """Return how each answer of a random job agrees with the lab. A job that is refused has none."""
    lab, job = random_case(seed)
    forecast = lab.forecast(job.request, **job.values)
    if forecast.result != "succeeded":
        return {}
    warned = {answer.question for answer in forecast.harm.afterward if answer.warns}
    assert not warned or forecast.brief.rating.is_trouble
    on_space = (answer for answer in forecast.harm.afterward if answer.question is StandingQuestion.SPACE)
    full_hours = 24 * min((answer.after for answer in on_space), default=math.inf)
    hours = 24.0 if _is_on_space(seed) else 1.2
    if full_hours < _MAX_HOURS:
        hours = full_hours / 0.6  # Without the job, the volume may last longer by a third and still be as bad.
    harm, has_balanced = added_harm(lab, job, hours)

    def agreement_on(question: StandingQuestion) -> Agreement:
        beyond = harm[question] - _THRESHOLDS[question]
        if (beyond >= 0) == (question in warned):
            return Agreement.HARM_AFTER_AMBER if question in warned else Agreement.NO_HARM_AFTER_GREEN
        if abs(beyond) <= _TOLERANCES[question]:
            return Agreement.AT_THE_THRESHOLD
        if question is StandingQuestion.MEMORY and has_balanced:
            return Agreement.BALANCED
        if question is StandingQuestion.SPACE and question in warned and full_hours >= _MAX_HOURS:
            return Agreement.TOO_LATE
        return Agreement.NO_HARM_AFTER_AMBER if question in warned else Agreement.HARM_AFTER_GREEN

    return {question: agreement_on(question) for question in _THRESHOLDS}
