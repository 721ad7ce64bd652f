"""SMB Multichannel: which networks it adds to a live migration, and what happens when one of them fails."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT, Link
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.ids import NetworkId
from hvgui.engine.metrics import migration_progress
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from tests.harness.engine.engine_world import LINK, MIGRATION, NODE1, NODE2, VM, Lab, guest, lab_record

SECOND = NetworkId(2)


def copying(transport: Transport = Transport.SMB, second_gigabits: int = 1, **settings) -> Lab:
    """Return a lab in the first pass of a migration, with a second network for migrations."""
    record = lab_record(guest(gigabytes=8), profile=PROFILES["2019"])
    second = replace(record.networks[MIGRATION], id=SECOND, name="Second", address="")
    links = [Link(node.id, SECOND, second_gigabits * GIGABIT) for node in record.nodes]
    migration = MigrationSettings(transport=transport, **settings)
    lab = Lab(replace(record, networks=(*record.networks, second), links=(*record.links, *links), migration=migration))
    lab.ask(LiveMigrate(VM, NODE2, network=MIGRATION))
    lab.until(8.0)
    return lab


def speed(lab: Lab) -> float:
    return migration_progress(lab.world)[0].link_bytes_per_second


def test_smb_adds_a_network_of_the_same_speed_but_not_that_of_the_clients() -> None:
    assert speed(copying()) == pytest.approx(2 * LINK)


@pytest.mark.parametrize(
    "choices",
    [
        {"transport": Transport.TCP_IP},
        {"transport": Transport.COMPRESSION},
        {"second_gigabits": 10},
        {"networks": (MIGRATION,)},
    ],
)
def test_migration_has_one_network_with_tcp_or_when_the_other_differs_or_is_not_allowed(choices) -> None:
    assert speed(copying(**choices)) == pytest.approx(LINK)


def test_limit_for_smb_holds_for_all_channels_together() -> None:
    assert speed(copying(smb_limit_share=0.5)) == pytest.approx(0.5 * 3 * LINK)


@pytest.mark.parametrize(
    "failure", [CutLink(NODE1, SECOND), CutLink(NODE2, SECOND), PartitionNetwork(((NODE1,),), SECOND)]
)
def test_migration_continues_more_slowly_when_an_added_network_fails(failure) -> None:
    lab = copying()
    lab.ask(failure)
    lab.until(9.0)
    assert speed(lab) == pytest.approx(LINK)
    lab.until_free()
    assert lab.ended().state is TaskState.SUCCEEDED
    assert (lab.world.flows.owners, lab.world.flows.channels) == ({}, {})


def test_saved_state_continues_with_its_channels() -> None:
    lab = copying()
    loaded = lab.fork()
    loaded.world = restore(snapshot(lab.world))
    for copy in (lab, loaded):
        copy.ask(CutLink(NODE2, SECOND))
        copy.until(120.0)
    assert loaded.ended() == lab.ended()
