"""Labs with little room to spare in memory, space and I/O, drawn from a seed. The searches try jobs in them."""

import tempfile
from collections.abc import Iterator
from pathlib import Path
from random import Random

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.values.units import GIB

PEAK_CLOCKS = ("01:00", "12:00")
"""Each guest has the peak of its daily load at one of these times."""
_PEAK_TIMES = ("1h", "12h")
_HOST_GB = 3
_MAX_VMS = 14


def tight_lab(dice: Random, *, fullness: tuple[float, float] = (0.6, 1.6)) -> Lab:
    """Return unequal nodes, maybe in two sites, with daily curves, a slow SAN or thin volumes, and odd VMs.

    `fullness` is the range of the VMs' memory. At 1, the largest node can just fail.
    """
    profile = dice.choice(("2012 R2", "2016", "2022", "2025"))
    has_pool = profile != "2012 R2" and dice.random() < 0.3
    has_sites = profile != "2012 R2" and not has_pool and dice.random() < 0.3
    node_gb = {name: dice.choice((32, 48, 64)) for name in "ABCD"[: dice.choice((2, 3, 4, 4))]}
    places = ('volume = "V1"', 'volume = "V2"') if has_pool else ('san = "FAST"', 'san = "SLOW"')
    lines = [
        f'profile = "{profile}"',
        *_node_lines(node_gb, has_sites=has_sites),
        *_network_lines(dice),
        *(_pool_lines(is_thin=profile == "2025") if has_pool else _san_lines()),
        f'[[image]]\nname = "Gold"\nsize = "200 GB"\ninstalled = "15 GB"\n{places[0]}',
        *_vm_lines(dice, node_gb, places, dice.uniform(*fullness)),
    ]
    record = _load("\n".join(lines))
    if not has_pool:
        record = _with_small_volumes(dice, record)
    lab = Lab(_with_odd_vms(dice, record))
    lab.ask("set-quorum", model="node and file share majority", share="\\\\files\\witness")
    lab.run(minutes=5)
    return lab


def _load(scenario: str) -> ClusterRecord:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "tight.toml")
        file.write_text(scenario, encoding="utf-8")
        return Lab.load(file).world.cluster.record()


def _node_lines(node_gb: dict[str, int], *, has_sites: bool) -> Iterator[str]:
    for number, (name, size_gb) in enumerate(node_gb.items()):
        yield f'[[node]]\nname = "{name}"\nmemory = "{size_gb} GB"'
        yield 'processor = "2 x xeon-e5540"\ndomain = "corp.example"'
        if has_sites:
            yield f'site = "{("North", "South")[number % 2]}"'


def _network_lines(dice: Random) -> Iterator[str]:
    yield '[[network]]\nname = "Client"\ngateway = true'
    yield '[[network]]\nname = "Cluster"\nrole = "cluster only"'
    yield f'[[link]]\nspeed = "{dice.choice((1, 10, 10))} Gbit/s"'


def _pool_lines(*, is_thin: bool) -> Iterator[str]:
    yield '[pool]\ndrives = 4\ndrive_size = "960 GB"'
    for name in ("V1", "V2"):
        yield f'[[pool.volume]]\nname = "{name}"'
        yield 'size = "2500 GB"\nthin = true' if is_thin else 'size = "900 GB"'


def _san_lines() -> Iterator[str]:
    yield '[[san]]\nname = "FAST"\nspeed = "2 GB/s"\niops = 100000'
    yield '[[san]]\nname = "SLOW"\nspeed = "300 MB/s"\niops = 3000'


def _vm_lines(dice: Random, node_gb: dict[str, int], places: tuple[str, str], fullness: float) -> Iterator[str]:
    """The first VM is off, and so is one in ten of the others."""
    free_gb = {name: size_gb - _HOST_GB for name, size_gb in node_gb.items()}
    left_gb = fullness * (sum(free_gb.values()) - max(free_gb.values()))
    for number in range(_MAX_VMS):
        node = dice.choice(list(node_gb))
        size_gb = dice.choice((2, 4, 8, 12))
        is_off = number == 0 or dice.random() < 0.1
        if not is_off:
            if size_gb > min(left_gb, free_gb[node] - 2):
                continue
            left_gb -= size_gb
            free_gb[node] -= size_gb
        yield f'[[vm]]\nname = "VM{number}"\nnode = "{node}"\nvcpus = {dice.choice((1, 2, 4))}'
        yield f"connections = {dice.choice((0, 20))}"
        yield dice.choice(places)
        yield dice.choice(('disk = "30 GB"', 'disk = "30 GB"', 'image = "Gold"'))
        if is_off:
            yield 'state = "off"'
        yield from _guest_lines(dice, size_gb)


def _guest_lines(dice: Random, size_gb: int) -> Iterator[str]:
    peak = dice.choice(_PEAK_TIMES)

    def daily(level: float, swing: float) -> str:
        return f'{{ kind = "daily", level = {level}, swing = {swing}, peak = "{peak}" }}'

    loads = [f"cpu = {daily(0.4, 0.35)}", f"disk_iops = {daily(400, 350)}"]
    loads.append(f'disk_growth = "{dice.choice((0, 0, 0.05, 0.2))} MB/s"')
    if dice.random() < 0.5:
        yield f'memory = "{size_gb} GB"'
    else:
        yield f'memory = {{ dynamic = true, startup = "{size_gb} GB", minimum = "1 GB", maximum = "32 GB" }}'
        loads.append(f"memory = {daily(0.65, 0.25)}")
    yield f"load = {{ {', '.join(loads)} }}"


def _with_small_volumes(dice: Random, record: ClusterRecord) -> ClusterRecord:
    sizes = {volume.lun: volume.used_bytes + dice.choice((100, 300, 900)) * GIB for volume in record.volumes}
    volumes = tuple(replace(volume, size_bytes=sizes[volume.lun]) for volume in record.volumes)
    luns = tuple(replace(lun, size_bytes=sizes.get(lun.id, lun.size_bytes)) for lun in record.luns)
    return replace(record, volumes=volumes, luns=luns)


def _with_odd_vms(dice: Random, record: ClusterRecord) -> ClusterRecord:
    """Maybe pin one VM to its node, and let a rule keep two as they are: together or apart."""
    if dice.random() < 0.2:
        pinned = dice.choice(record.vms)
        vms = (replace(vm, possible_owners=(vm.owner,)) if vm is pinned else vm for vm in record.vms)
        record = replace(record, vms=tuple(vms))
    if record.profile.features.affinity_rules and len(record.vms) > 1 and dice.random() < 0.4:
        first, second = dice.sample(record.vms, 2)
        kind = AffinityKind.SAME_NODE if first.owner == second.owner else AffinityKind.DIFFERENT_NODE
        record = replace(record, affinity=AffinityRules((AffinityRule("Rule", kind, (first.id, second.id)),)))
    return record
