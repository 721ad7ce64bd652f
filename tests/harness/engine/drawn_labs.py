"""Small random labs in which something happens now and then, to compare the shortcuts of the engine."""

from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import Drive
from hvgui.cluster.records.vms import memory_files
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.exchange.building.cluster_builder import with_pool
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2
from tests.harness.engine.memory_labs import memory_record
from tests.harness.engine.random_guests import random_load, random_vm
from tests.harness.long_form import short_or_long

SECONDS = 2_400
SEEDS, POOL_SEEDS = short_or_long((1, 2, 4, 6, 7), tuple(range(10))), (10, 11)
"""The few still have each script, each mode of load balancing and each kind of threshold."""
Script = list[tuple[int, Request]]


def drawn_lab(seed: int) -> tuple[ClusterRecord, Script]:
    """A cluster whose loads, memory and free space come near their limits, and some requests."""
    random = Random(seed)
    saves_power = seed % 5 == 4
    nodes, cpu = (5, 0.1) if saves_power else (3, random.choice([0.3, 0.6]))
    gigabytes = 30 if saves_power else random.choice([5, 12, 30])
    record = memory_record([random_vm(random, number, cpu) for number in range(7)], gigabytes, nodes)
    (volume,) = record.volumes
    used = 250 * GIB + sum(memory_files(record.profile, record.vms).values())
    free = random.choice([2 * GIB, used // 9 + 2 * GIB, 500 * GIB])
    record = replace(record, volumes=(replace(volume, size_bytes=used + free, used_bytes=used),))
    power = PowerSaving(saves_power, from_hour=0.0, until_hour=0.55, rest_seconds=300)
    mode = WatchMode.AUTOMATIC if saves_power else list(WatchMode)[seed % 3]
    watch = LoadWatch(
        mode, 4, window_seconds=random.choice([60, 210]), processors_limit=0.6 if saves_power else 0.35, power=power
    )
    vm = VmId(random.randrange(7))
    choices = [
        (SetLoad(vm, random_load(random, 0.6)), LiveMigrate(vm, NODE2)),
        (TurnOffVm(vm), StartVm(vm)),
        (CrashNode(NODE1), PowerOnNode(NODE1)),
        (CutLink(NODE2, CLIENTS), TakeSnapshot(vm)),
    ]
    moments = sorted(random.randrange(SECONDS * NANOSECONDS) for _ in range(2))
    if seed in POOL_SEEDS:
        drives = [Drive(node.id, number) for node in record.nodes for number in range(1, 17)]
        record, moments = with_pool(record, drives), [moment // 4 for moment in moments]
        choices[3] = (FailDrive(NODE2, 1), LiveMigrate(vm, NODE2))
    return record, [(0, SetLoadWatch(watch)), *zip(moments, choices[seed % 4], strict=True)]
