"""Histories of daily use whose true date is known, and clusters whose room is checked by simulated failures."""

import math
from collections.abc import Iterator
from datetime import date
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.results.capacity import CapacityResource, LimitedBy, Runway
from hvgui.cluster.results.margin_limits import FULL
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.measurements.trend import trend_of
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.capacity.changes import new_vms
from hvgui.lab.capacity.options import apply_stages
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.failover_rules.usual_peak import UsualPeak
from hvgui.requests.verdicts.vm_room import RoomCounter, most_common_vm
from tests.harness.clusters.tight_clusters import tight_cluster

TODAY = date(2026, 11, 25)


def forecast_and_truth(seed: int) -> tuple[Runway, int]:
    """Return the forecast from a generated past, and after how many days its generated future reaches the limit.

    The use grows steadily, by a percentage or in lumps, with noise, a weekly rhythm, gaps and up to two past jumps.
    """
    dice = Random(seed)
    days, level = dice.choice((30, 60, 120, 240, 390, 390)), 1000.0
    per_day, manner = level * dice.uniform(0.1, 0.6) / 365, dice.choice(("steady", "steady", "percent", "lumps"))
    noise, rhythm = level * dice.uniform(0, 0.01), level * dice.uniform(0, 0.02)
    jumps = [
        (dice.randrange(days - 7), dice.choice((1, 1, 7)), dice.uniform(-80, 200)) for _ in range(dice.randrange(3))
    ]
    limit, past, day = math.inf, [], 0
    while level < limit:
        lump = per_day * 5 * dice.expovariate(1) * (dice.random() < 0.2)
        level += {"steady": per_day, "percent": per_day * level / 1000, "lumps": lump}[manner]
        level += sum(size / length for start, length, size in jumps if start <= day < start + length)
        if day == days or (day < days and dice.random() > 0.02):
            past.append((day, level + dice.gauss(0, noise) - rhythm * (day % 7 > 4)))
        if day == days:
            limit = level + per_day * dice.uniform(60, 600)
        day += 1
    resource = CapacityResource("memory", "memory", "", past[-1][1], limit, "", TODAY, trend=trend_of(past))
    return resource.runway, day - 1 - days


def _harm(world: World) -> str:
    """Return what the simulated failure of some node does beyond restarting its VMs. Empty: nothing."""
    cluster = world.cluster
    for node in (node for node in cluster.nodes.values() if node.is_up):
        trial = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (node.id,)))
        if not trial.is_survived or any(
            cluster.vms[fate.vm].owner != node.id and fate.down_seconds for fate in trial.fates
        ):
            return f"VMs stop if {node.name} fails"
    return ""


def broken_promises(record: ClusterRecord, limits: list[str]) -> Iterator[str]:
    """Create the promised VMs and fail each node; then do so with one more. `limits` gets the limit that was named."""
    world = new_world(record)
    counter, like = RoomCounter(world.cluster), most_common_vm(world.cluster)
    if like is None:
        return
    room = counter.room_for(like)
    limits.append("obstacle" if room.obstacles else "exceeded" if room.is_exceeded else room.limited_by.value)
    if room.obstacles:
        yield from ["an obstacle does no harm"] * (not _harm(world))
        return

    def grown(count: int) -> tuple[World, str]:
        # Beyond the last place, the first one has to do.
        more = replace(room, places=(*room.places, *room.places[:1]))
        copy = world.fork()
        refused = apply_stages(copy, [new_vms(copy.cluster, counter.new_vm(like), more, count)])
        running = sum(vm.is_running for vm in copy.cluster.vms.values() if vm.id not in world.cluster.vms)
        return copy, refused or f"only {running} of {count} run" * (running < count)

    def is_overloaded(grown: World) -> bool:
        peak = UsualPeak(grown.cluster)
        return any(peak.shortage((node,)) for node in grown.cluster.nodes)

    if not room.is_exceeded:
        after, refused = grown(room.vms)
        if wrong := refused or _harm(after) or "overloaded" * is_overloaded(after):
            yield f"with {room.vms}: {wrong}"
    after, refused = grown(0 if room.is_exceeded else room.vms + 1)
    if room.limited_by is LimitedBy.STORAGE:
        is_broken = any(volume.used_bytes >= FULL * volume.size_bytes for volume in after.cluster.volumes.values())
    else:
        is_broken = is_overloaded(after) or (room.limited_by is not LimitedBy.CPU and bool(_harm(after)))
    if not (refused or is_broken):
        yield f"one more than {room.vms} doesn't break the limit of {room.limited_by.value}"


def cluster_with_room(seed: int) -> ClusterRecord:
    """Return a tight cluster with some of its VMs left out, in which memory, processors or the volume may be short."""
    dice, record = Random(seed), tight_cluster(seed)
    share, busy = dice.choice((0.4, 0.7, 1.0)), dice.choice((0.02, 0.1, 0.9))
    needed = {vm for rule in record.affinity.rules for vm in rule.vms}
    needed |= {vm for group_set in record.group_sets.sets for vm in group_set.vms}
    vms = tuple(
        replace(
            vm if vm.id in needed or dice.random() < share else replace(vm, state=VmState.OFF, assigned_bytes=0),
            load=replace(vm.load, cpu=LoadCurve(level=busy)),
        )
        for vm in record.vms
    )
    if dice.random() < 0.3:
        nodes = (replace(node, memory_bytes=node.memory_bytes * dice.choice((1, 2, 8))) for node in record.nodes)
        record = replace(record, nodes=tuple(nodes))
    if dice.random() < 0.25:
        size_bytes = dice.choice((100, 250)) * GIB
        vms = tuple(
            replace(vm, disks=(replace(vm.disks[0], size_bytes=size_bytes, file_bytes=size_bytes),)) for vm in vms
        )
        used_bytes = len(vms) * size_bytes
        whole = {"size_bytes": used_bytes + dice.randint(400, 1200) * GIB}
        volumes, luns = (
            (replace(record.volumes[0], used_bytes=used_bytes, **whole),),
            (replace(record.luns[0], **whole),),
        )
        record = replace(record, volumes=volumes, luns=luns)
    if record.profile.limits.vcpus_per_logical_processor and dice.random() < 0.7:
        small = Processor(sockets=1, cores_per_socket=4, threads_per_core=1)
        nodes = (replace(node, processor=small, memory_bytes=256 * GIB) for node in record.nodes)
        record = replace(record, nodes=tuple(nodes))
    return replace(record, vms=vms)
