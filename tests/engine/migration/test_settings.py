"""Live migration settings: the gain and cost of compression, the SMB limit, and cluster-wide settings."""

from math import inf
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT, GOODPUT_SHARE
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.tasks import MigrationResult, TaskState
from hvgui.cluster.records.vm_settings import LoadCurve, MemoryRegion
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.rules.live_migration import smb_limit
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.metrics import migration_progress
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from tests.harness.engine.engine_world import LINK, MIGRATION, NODE1, NODE2, VM, Lab, guest, lab_record

SETUP_SECONDS = PROFILES["2022"].timings.setup_seconds_of(2 * GIB)


def lab(transport: Transport, *, gigabits: int = 1, vms: int = 1, profile: str = "2022", **settings: float) -> Lab:
    record = lab_record(*(guest(number) for number in range(vms)), profile=PROFILES[profile])
    links = tuple(replace(link, bytes_per_second=gigabits * GIGABIT) for link in record.links)
    found = MigrationSettings(transport=transport, simultaneous=vms, **settings)  # type: ignore[arg-type]
    return Lab(replace(record, links=links, migration=found))


def migrated(one: Lab) -> MigrationResult:
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    one.until_quiet()
    result = one.ended().result
    assert result is not None
    return result


def rate(one: Lab) -> float:
    """The rate of the first migration in the middle of its copy, in bytes per second."""
    one.until(SETUP_SECONDS + 1.0)
    return one.world.flows.rate[0]


def test_compression_sends_a_quarter_of_idle_memory_and_keeps_processors_busy() -> None:
    plain, compressed = migrated(lab(Transport.TCP_IP)), migrated(lab(Transport.COMPRESSION))
    assert compressed.sent_bytes / plain.sent_bytes == pytest.approx(0.25, rel=0.05)
    one = lab(Transport.COMPRESSION)
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    one.until(5.0)
    assert one.world.guests.own_processors[NODE1] == pytest.approx(4 * LINK / 300e6), "one processor for 300 MB/s"
    one.until_quiet()
    assert not one.world.guests.own_processors.any()


def test_compression_halves_memory_that_the_guest_writes_to() -> None:
    sent = {}
    for transport in (Transport.TCP_IP, Transport.COMPRESSION):
        record = lab(transport).world.cluster.record()
        busy = MemoryRegion("busy", 2 * GIB, write_bytes_per_second=1e3)
        sent[transport] = migrated(Lab(replace(record, vms=(guest(regions=(busy,)),)))).sent_bytes
    assert sent[Transport.COMPRESSION] / sent[Transport.TCP_IP] == pytest.approx(0.5, rel=0.05)


@pytest.mark.parametrize(("load", "is_compressed"), [(0.2, True), (1.0, False)])
def test_compression_leaves_busy_processors_to_the_guests(load: float, is_compressed: bool) -> None:
    """When the host needs its processors, memory is sent uncompressed."""
    record = lab(Transport.COMPRESSION).world.cluster.record()
    logical = record.nodes[0].processor.logical
    busy = replace(guest(1, cpu=LoadCurve(level=load)), vcpus=logical)
    one = Lab(replace(record, vms=(*record.vms, busy)))
    alone = migrated(lab(Transport.COMPRESSION if is_compressed else Transport.TCP_IP))
    assert migrated(one).sent_bytes == pytest.approx(alone.sent_bytes, rel=0.01)
    assert ("not-compressed" in one.codes) is not is_compressed


@pytest.mark.parametrize(("gigabits", "expected"), [(10, 10 * LINK), (25, 2e9)])
def test_one_tcp_connection_fills_ten_gigabits_but_not_twenty_five(gigabits: int, expected: float) -> None:
    one = lab(Transport.TCP_IP, gigabits=gigabits)
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    one.until(SETUP_SECONDS + 0.1)
    assert one.world.flows.rate[0] == pytest.approx(expected)


@pytest.mark.parametrize(("profile", "share"), [("2019", 1.0), ("2022", 0.5)])
def test_smb_gets_a_quarter_of_all_links_together(profile: str, share: float) -> None:
    """Each node has two links, and one carries migrations, so 25 % of both is half of that link."""
    one = lab(Transport.SMB, gigabits=10, profile=profile)
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    assert rate(one) == pytest.approx(share * 10 * GIGABIT * GOODPUT_SHARE)


def test_bandwidth_limit_applies_only_to_smb() -> None:
    """TCP/IP and compression have no limit."""
    limits = {}
    for transport in Transport:
        one = lab(transport, gigabits=10, smb_limit_share=0.01)
        limits[transport] = smb_limit(one.world.cluster, NODE1)
    assert limits == {
        Transport.TCP_IP: inf,
        Transport.COMPRESSION: inf,
        Transport.SMB: pytest.approx(0.01 * 2 * 10 * GIGABIT * GOODPUT_SHARE),
    }


def test_removing_the_smb_limit_speeds_up_a_running_migration() -> None:
    one = lab(Transport.SMB, gigabits=10, smb_limit_share=0.01)
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    assert rate(one) == pytest.approx(0.01 * 2 * 10 * GIGABIT * GOODPUT_SHARE)
    one.ask(SetMigrationSettings(smb_limit_share=0.0))
    assert rate(one) == pytest.approx(10 * GIGABIT * GOODPUT_SHARE)


def test_migrations_over_smb_share_their_limit() -> None:
    one = lab(Transport.SMB, gigabits=10, vms=2)
    one.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    one.ask(LiveMigrate(VmId(1), NODE2, network=MIGRATION))
    assert rate(one) == pytest.approx(0.25 * 10 * GIGABIT * GOODPUT_SHARE)


@pytest.mark.parametrize(
    ("transport", "settings", "limit"),
    [
        (Transport.TCP_IP, {}, SpeedLimit.LINK),
        (Transport.TCP_IP, {"vms": 2}, SpeedLimit.SHARED_LINK),
        (Transport.TCP_IP, {"gigabits": 25}, SpeedLimit.STREAM),
        (Transport.COMPRESSION, {"gigabits": 5}, SpeedLimit.COMPRESSION),
        (Transport.SMB, {"gigabits": 10}, SpeedLimit.SMB_LIMIT),
        (Transport.SMB, {"gigabits": 10, "smb_limit_share": 0.0}, SpeedLimit.LINK),
    ],
)
def test_progress_names_what_limits_the_speed(
    transport: Transport, settings: dict[str, Any], limit: SpeedLimit
) -> None:
    running = lab(transport, **settings)
    for vm in tuple(running.world.cluster.vms):
        running.ask(LiveMigrate(vm, NODE2, network=MIGRATION))
    assert migration_progress(running.world)[0].limit is None
    running.until(SETUP_SECONDS + (0.85 if "vms" in settings else 0.1))
    assert migration_progress(running.world)[0].limit is limit


def test_raising_the_limit_starts_queued_migrations() -> None:
    one = Lab(lab_record(guest(0), guest(1), profile=PROFILES["2022"]))
    one.ask(LiveMigrate(VM, NODE2))
    waits = one.ask(LiveMigrate(VmId(1), NODE2, queue=True)).task
    assert waits is not None
    assert one.world.cluster.tasks[waits].state is TaskState.QUEUED
    one.ask(SetMigrationSettings(simultaneous=2))
    assert one.world.cluster.tasks[waits].state is TaskState.RUNNING
