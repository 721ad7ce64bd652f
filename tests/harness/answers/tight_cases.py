"""Random labs that are short of one thing, some with a flaw besides, and jobs that take more of that thing."""

from collections.abc import Callable
from random import Random
from typing import NamedTuple

from hvgui import Lab
from hvgui.cluster.values.units import GIB
from tests.harness.answers.left_behind import dynamic_vm, lab_of, nodes_of, static_vm, with_growing_disks, writing_vm
from tests.harness.answers.tight_labs import database_beside_second_volume

_PROFILES = ("2012 R2", "2016", "2022", "2025")
_LINKS = '[[link]]\nspeed = "10 Gbit/s"\n'
_OFF = 'state = "off"'
_FAST_DAY_HOURS = 1.2
"""Memory's days are played in an hour, because the engine calculates every second while a node is short of it."""
_SERIES_LENGTH = 8


class Job(NamedTuple):
    request: str
    values: dict


class Case(NamedTuple):
    lab: Lab
    jobs: tuple[Job, ...]
    """The jobs are done one after the other."""
    hours: float
    """How long the lab has to run for each guest to have its peak."""


def _other_node(dice: Random, lab: Lab, vm: str) -> str:
    return dice.choice([node.name for node in lab.nodes if node.name != lab.node_of(lab.vms[vm]).name])


def _migration(vm: str, node: str) -> Job:
    return Job("live-migrate", {"vm": vm, "to": node})


def _copy(vm: str, node: str) -> Job:
    return Job("clone-vm", {"vm": vm, "name": "COPY", "to": node, "then_start": True, "generalised": True})


def _new_vm(name: str, node: str, gigabytes: int) -> Job:
    return Job("new-vm", {"name": name, "node": node, "memory": f"{gigabytes} GB", "size": "1 GB", "then_start": True})


# Memory and failover


def _lab_short_of_memory(dice: Random, names: str, more: str = "") -> Lab:
    vms = []
    for number in range(2 * len(names)):
        node = names[number % len(names)]
        if dice.random() < 0.35:
            vms.append(static_vm(f"VM{number}", node, dice.choice((4, 8, 12, 16))))
        else:
            night_gb = dice.uniform(3, 6)
            peak_gb = dice.uniform(10, 26)
            vms.append(dynamic_vm(f"VM{number}", node, night_gb, peak_gb, dice.choice((11, 14)), day_hours=1))
    vms.append(static_vm("OFF", dice.choice(names), dice.choice((4, 8, 16)), _OFF))
    lab = lab_of(nodes_of(names, dice.choice((40, 48)), dice.choice(_PROFILES)) + "".join(vms) + more)
    lab.run(minutes=dice.choice((3, 7)))
    return lab


def _lab_of_static_vms(dice: Random, names: str, more: str = "") -> Lab:
    """Nodes that are two thirds full have about the room for a failure."""
    nodes = 2 * names
    vms = [static_vm(f"VM{number}", node, dice.choice((8, 12, 16, 20))) for number, node in enumerate(nodes)]
    vms.append(static_vm("OFF", dice.choice(names), dice.choice((4, 8, 16)), _OFF))
    lab = lab_of(nodes_of(names, 48, dice.choice(_PROFILES)) + "".join(vms) + more)
    lab.run(minutes=3)
    return lab


def _job_on_memory(dice: Random, lab: Lab) -> Job:
    vm = dice.choice([vm for vm in lab.vms if vm.name.startswith("VM")])
    other_node = _other_node(dice, lab, vm.name)
    memory = {"startup": f"{vm.memory_bytes // GIB + 8} GB"}
    if vm.memory.settings.dynamic:
        memory = dice.choice(({"buffer_percent": dice.choice((40, 100, 200))}, {"weight": dice.choice((1000, 9000))}))
    jobs = (
        _migration(vm.name, other_node),
        _copy(vm.name, other_node),
        Job("start", {"vm": "OFF"}),
        Job("set-memory", {"vm": vm.name, "memory": memory}),
    )
    return dice.choice(jobs)


def _on_memory(dice: Random) -> Case:
    lab = _lab_short_of_memory(dice, "ABC"[: dice.choice((2, 3))])
    return Case(lab, (_job_on_memory(dice, lab),), _FAST_DAY_HOURS)


def _on_failover(dice: Random) -> Case:
    lab = _lab_of_static_vms(dice, "ABC")
    new_vm = _new_vm("NEW", dice.choice("ABC"), dice.choice((2, 8, 12)))
    return Case(lab, (dice.choice((_job_on_memory(dice, lab), new_vm)),), hours=0.0)


def _with_a_flaw(dice: Random) -> Case:
    """A VM that can't fail over, a node that is down or paused, or a drain that is still running."""
    flaw = dice.choice(("pinned", "pinned", "crash-node", "pause-node", "drain-node"))
    pinned = static_vm("PINNED", "A", 2, 'possible_owners = ["A"]') if flaw == "pinned" else ""
    build = dice.choice((_lab_short_of_memory, _lab_of_static_vms, _lab_of_static_vms))
    lab = build(dice, "ABC" if pinned else "ABCD", pinned)
    if not pinned:
        lab.ask(flaw, node="D")
        lab.run(seconds=2 if flaw == "drain-node" else 600)
    harmless = Job("set-processors", {"vm": "VM0", "processor_weight": 200})
    jobs = (_job_on_memory(dice, lab), _new_vm("NEW", dice.choice("ABC"), dice.choice((1, 4, 12))), harmless)
    return Case(lab, (dice.choice(jobs),), _FAST_DAY_HOURS)


def _on_sites(dice: Random) -> Case:
    sites = {"A": "North", "B": "North", "C": "South", "D": "South"}
    nodes = (f'[[node]]\nname = "{name}"\nmemory = "48 GB"\nsite = "{site}"\n' for name, site in sites.items())
    vms = [static_vm(f"VM{number}", "ABCD"[number % 4], dice.choice((4, 8, 12, 16))) for number in range(8)]
    vms.append(static_vm("OFF", dice.choice("ABCD"), dice.choice((4, 12)), _OFF))
    lab = lab_of(f'profile = "{dice.choice(_PROFILES[1:])}"\n' + "".join(nodes) + _LINKS + "".join(vms))
    lab.ask("set-quorum", model="node and file share majority", share="\\\\FILES\\witness")
    lab.run(minutes=3)
    new_vm = _new_vm("NEW", dice.choice("ABCD"), dice.choice((2, 8, 16)))
    return Case(lab, (dice.choice((_job_on_memory(dice, lab), new_vm)),), hours=0.0)


# Processors and storage load


def _daily(dice: Random, peak: float) -> str:
    """Return a curve that is low at the lab's first midnight, when the job is asked for."""
    swing = dice.uniform(0.3, 0.48) * peak
    hour = dice.choice((10, 12, 12, 15))
    return f'{{ kind = "daily", level = {peak - swing}, swing = {swing}, peak = "{hour} h", noise = 0 }}'


def _nodes_of_16_processors(names: str) -> str:
    nodes = (f'[[node]]\nname = "{name}"\nmemory = "256 GB"\nprocessor = "2 x xeon-e5540"\n' for name in names)
    return 'profile = "2012 R2"\n' + "".join(nodes) + _LINKS


def _busy_vm(dice: Random, name: str, node: str, vcpus: int, more: str = "") -> str:
    return static_vm(name, node, 2, f"vcpus = {vcpus}\nload = {{ cpu = {_daily(dice, dice.uniform(0.5, 1))} }}\n{more}")


def _on_processors(dice: Random) -> Case:
    vms = [_busy_vm(dice, f"VM{number}", dice.choice("AABBC"), dice.choice((2, 4, 8, 8))) for number in range(7)]
    vms.append(_busy_vm(dice, "OFF", dice.choice("AB"), dice.choice((2, 8)), _OFF))
    lab = lab_of(_nodes_of_16_processors("ABC") + "".join(vms))
    lab.run(minutes=3)
    vm = f"VM{dice.randrange(7)}"
    node = _other_node(dice, lab, vm)
    jobs = (
        *(_migration(vm, node), _migration(vm, node), _copy(vm, node), Job("start", {"vm": "OFF"})),
        Job("set-load", {"vm": vm, "load": {"cpu": dice.uniform(0.1, 1)}}),
    )
    return Case(lab, (dice.choice(jobs),), hours=24.0)


def _two_sans(slow_iops: int) -> str:
    sans = (("FAST", 100_000), ("SLOW", slow_iops))
    return "".join(f'[[san]]\nname = "{name}"\nspeed = "4 GB/s"\niops = {iops}\n' for name, iops in sans)


def _reading_vm(dice: Random, name: str, san: str, peak_iops: float, more: str = "") -> str:
    load = f"load = {{ disk_iops = {_daily(dice, peak_iops)} }}"
    return static_vm(name, dice.choice("AB"), 2, f'disk = "2 GB"\nsan = "{san}"\n{load}\n{more}')


def _storage_move(lab: Lab, vm: str, beside: str) -> Job:
    volume = lab.world.cluster.volumes[lab.vms[beside].disks[0].volume]
    return Job("move-storage", {"vm": vm, "volume": volume.name})


def _on_storage_load(dice: Random) -> Case:
    vms = [_reading_vm(dice, f"SLOW{number}", "SLOW", dice.uniform(300, 1800)) for number in range(3)]
    vms.append(_reading_vm(dice, "SQL", "FAST", dice.uniform(100, 3000)))
    vms.append(_reading_vm(dice, "OFF", "SLOW", dice.uniform(100, 2000), _OFF))
    lab = lab_of(_nodes_of_16_processors("AB") + _two_sans(dice.choice((3000, 4000, 6000))) + "".join(vms))
    lab.run(minutes=3)
    jobs = (
        *(_storage_move(lab, "SQL", "SLOW0"), _storage_move(lab, "SLOW1", "SQL")),
        *(_copy("SLOW0", "B"), Job("start", {"vm": "OFF"}), _migration("SLOW2", _other_node(dice, lab, "SLOW2"))),
    )
    return Case(lab, (dice.choice(jobs),), hours=24.0)


def _on_bottlenecks(dice: Random) -> Case:
    """The SAN and the nodes have room to spare, so no margin tells. A link or a guest's own limit decides."""
    lab = database_beside_second_volume(dice.choice((4_000, 20_000, 40_000)), is_redirected=dice.random() < 0.7)
    jobs = (
        Job("move-storage", {"vm": "DB", "volume": "Volume2"}),
        Job("turn-on-redirected-access", {"volume": "Volume1"}),
        Job("set-processors", {"vm": "DB", "processor_limit": dice.choice((20, 40, 80))}),
    )
    return Case(lab, (dice.choice(jobs),), hours=0.5)


# Space


def _on_space(dice: Random) -> Case:
    vms = [writing_vm(f"VM{number}", "A", dice.uniform(0.3, 2)) for number in range(2)]
    vms.append(writing_vm("OFF", "B", dice.uniform(0.1, 3), more=_OFF))
    vms.append(writing_vm("APART", "B", dice.uniform(0.1, 3), 'storage = "lun"'))
    lab = lab_of(nodes_of("AB", 64, dice.choice(_PROFILES)) + "".join(vms))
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
    # The slowest writer fills the largest volume in less than this.
    return Case(lab, (dice.choice(jobs),), hours=300.0)


# Series of small jobs


def _series_on_memory(dice: Random) -> Case:
    guests = (dynamic_vm(f"APP{number}", "A", 4, dice.uniform(16, 20), day_hours=1) for number in range(3))
    size_gb = dice.choice((1, 2))
    small = (static_vm(f"SMALL{number}", "B", size_gb) for number in range(_SERIES_LENGTH))
    lab = lab_of(nodes_of("ABC", 64) + "".join(guests) + "".join(small))
    lab.run(minutes=3)
    return Case(lab, tuple(_migration(f"SMALL{number}", "A") for number in range(_SERIES_LENGTH)), _FAST_DAY_HOURS)


def _series_on_processors(dice: Random) -> Case:
    large = (_busy_vm(dice, f"APP{number}", "A", 8) for number in range(2))
    small = (_busy_vm(dice, f"SMALL{number}", "BC"[number % 2], 1) for number in range(_SERIES_LENGTH))
    lab = lab_of(_nodes_of_16_processors("ABC") + "".join(large) + "".join(small))
    lab.run(minutes=3)
    return Case(lab, tuple(_migration(f"SMALL{number}", "A") for number in range(_SERIES_LENGTH)), hours=24.0)


def _series_on_storage_load(dice: Random) -> Case:
    large = _reading_vm(dice, "FILES", "SLOW", dice.uniform(2000, 3000))
    small = (_reading_vm(dice, f"SMALL{number}", "FAST", dice.uniform(80, 220)) for number in range(_SERIES_LENGTH))
    lab = lab_of(_nodes_of_16_processors("AB") + _two_sans(3000) + large + "".join(small))
    lab.run(minutes=3)
    jobs = tuple(_storage_move(lab, f"SMALL{number}", "FILES") for number in range(_SERIES_LENGTH))
    return Case(lab, jobs, hours=24.0)


def _series_on_failover(dice: Random) -> Case:
    vms = [static_vm(f"VM{number}", node, dice.choice((16, 20, 24))) for number, node in enumerate("ABC")]
    if dice.random() < 0.5:
        vms.append(static_vm("PINNED", "A", 2, 'possible_owners = ["A"]'))
    lab = lab_of(nodes_of("ABC", 48) + "".join(vms))
    lab.run(minutes=3)
    jobs = tuple(_new_vm(f"NEW{number}", "ABC"[number % 3], dice.choice((4, 6))) for number in range(_SERIES_LENGTH))
    return Case(lab, jobs, hours=0.0)


KINDS: dict[str, Callable[[Random], Case]] = {
    "memory": _on_memory,
    "failover": _on_failover,
    "flawed": _with_a_flaw,
    "sites": _on_sites,
    "processors": _on_processors,
    "storage": _on_storage_load,
    "bottlenecks": _on_bottlenecks,
    "space": _on_space,
    "memory-series": _series_on_memory,
    "processors-series": _series_on_processors,
    "storage-series": _series_on_storage_load,
    "failover-series": _series_on_failover,
}


def random_case(kind: str, seed: int) -> Case:
    return KINDS[kind](Random(f"{kind} {seed}"))
