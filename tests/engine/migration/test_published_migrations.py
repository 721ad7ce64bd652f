"""Published live migration times for Windows Server 2012: 512 MB VMs over TCP/IP, all at once."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.engine.engine_world import LINK, MIGRATION, NODE1, NODE2, Lab, guest, lab_record

SINCE_2012 = ["2012 R2", "2016", "2019", "2022", "2025"]


def seconds_of(profile: str, vms: int, gigabits: int, transport: Transport = Transport.TCP_IP) -> float:
    """How long it takes until the last VM runs on the other node."""
    memory = GuestMemory(MemorySettings(512 * MIB))
    guests = [replace(guest(number), memory=memory, assigned_bytes=512 * MIB) for number in range(vms)]
    record = lab_record(*guests, profile=PROFILES[profile])
    links = tuple(replace(link, bytes_per_second=gigabits * GIGABIT) for link in record.links)
    settings = MigrationSettings(transport=transport, simultaneous=vms)
    lab = Lab(replace(record, links=links, migration=settings))
    for number in range(vms):
        assert lab.ask(LiveMigrate(VmId(number), NODE2, network=MIGRATION)).accepted
    lab.api.run_until_idle()
    assert {vm.owner for vm in lab.world.cluster.vms.values()} == {NODE2} != {NODE1}
    return max((task.ended_ns or 0) / 1e9 for task in lab.sink.tasks)


@pytest.mark.parametrize("profile", SINCE_2012)
@pytest.mark.parametrize(("vms", "gigabits", "published"), [(1, 1, 7.0), (20, 1, 80.0), (20, 10, 21.0)])
def test_duration_is_within_a_tenth_of_the_published_one(
    profile: str, vms: int, gigabits: int, published: float
) -> None:
    assert seconds_of(profile, vms, gigabits) == pytest.approx(published, rel=0.1)


def test_one_small_vm_on_ten_gigabits_is_its_setup_and_its_memory_at_the_speed_of_the_link() -> None:
    """The published time is 5 s."""
    expected = 3.4 + 512 * MIB / 3.8e9 + 0.84 * 512 * MIB / (10 * LINK)
    assert seconds_of("2012 R2", 1, 10) == pytest.approx(expected, abs=0.1)


def test_smb_is_faster_than_one_tcp_connection_on_forty_gigabits() -> None:
    record = lab_record(guest(gigabytes=24), profile=PROFILES["2012 R2"])
    links = tuple(replace(link, bytes_per_second=40 * GIGABIT) for link in record.links)
    took = {}
    for transport in Transport:
        lab = Lab(replace(record, links=links, migration=MigrationSettings(transport=transport)))
        lab.ask(LiveMigrate(VmId(0), NODE2, network=MIGRATION))
        lab.until_quiet()
        took[transport] = (lab.ended().ended_ns or 0) / 1e9
    setup_seconds, sent_bytes = 3.4 + 24 * GIB / 3.8e9, 0.84 * 24 * GIB
    assert took[Transport.TCP_IP] == pytest.approx(setup_seconds + sent_bytes / 2e9, rel=0.01)
    assert took[Transport.SMB] == pytest.approx(setup_seconds + sent_bytes / (40 * LINK), rel=0.01)
    assert took[Transport.COMPRESSION] <= took[Transport.TCP_IP]
