"""A setting warns exactly if Health has a new finding a moment later."""

from itertools import product
from uuid import UUID

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.health.check import evidence_of, findings_of
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.cluster_networks import SetAddress, SetNetworkRole
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.vms.create_and_delete import NewVm
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2, guest, lab_record


def _record(nodes: int = 2) -> ClusterRecord:
    return lab_record(guest(), nodes=nodes, profile=PROFILES["2022"])


def _keys(world: World) -> set[str]:
    return {finding.key for finding in findings_of(evidence_of(world, lambda: None))}


def _warned_and_found(record: ClusterRecord, request: Request, code: str, *keys: str) -> tuple[bool, bool]:
    """Return whether the request has the warning, and whether Health then has a new finding with such a key."""
    world = new_world(record)
    old_keys = _keys(world)
    outcome = run.apply(world, request, Recorder())
    assert outcome.accepted, outcome.problems
    is_found = any(part in key for key in _keys(world) - old_keys for part in keys)
    return any(problem.code == code for problem in outcome.problems), is_found


@pytest.mark.parametrize(
    ("setting", "saves"),
    [
        (SetMigrationSettings(move_type_threshold=3_000), True),
        (SetMigrationSettings(move_type_threshold=2_000), False),
        (SetMoveType(0, MoveType.QUICK), True),
        (SetFailoverPolicy(0, priority=Priority.LOW), True),
        (SetFailoverPolicy(0, priority=Priority.HIGH), False),
    ],
)
def test_each_setting_after_which_drains_save_a_vm_says_so(setting: Request, saves: bool) -> None:
    """The VM has medium priority, and drains quick-migrate lower ones."""
    record = _record()
    record = replace(record, migration=replace(record.migration, move_type_threshold=1_500))
    assert _warned_and_found(record, setting, "saved-by-drain", "saved-by-drains") == (saves, saves)


def test_vm_that_drains_save_already_is_not_warned_of_again() -> None:
    record = lab_record(replace(guest(), move_type=MoveType.QUICK), profile=PROFILES["2022"])
    assert SetMigrationSettings(move_type_threshold=3_000).check(Cluster(record)) == ()


def test_role_that_leaves_one_cluster_network_says_so() -> None:
    setting = SetNetworkRole(CLIENTS, NetworkRole.NONE)
    assert _warned_and_found(_record(), setting, "no-spare-network", "add a second") == (True, True)


@pytest.mark.parametrize("is_link_down", [False, True])
def test_third_network_is_only_a_spare_if_it_connects_the_nodes(is_link_down: bool) -> None:
    record = _record()
    third = replace(record.networks[-1], id=7, name="Third", address="")
    links = (replace(record.links[0], node=node, network=third.id, address="") for node in (NODE1, NODE2))
    links = (replace(link, up=not is_link_down or link.node == NODE1) for link in links)
    cluster = Cluster(replace(record, networks=(*record.networks, third), links=(*record.links, *links)))
    codes = [problem.code for problem in SetNetworkRole(CLIENTS, NetworkRole.NONE).check(cluster)]
    assert codes == ["no-spare-network"] * is_link_down


@pytest.mark.slow
def test_every_role_of_every_network_of_a_pool_agrees_with_health() -> None:
    record = sample("hyperconverged-2")
    results = set()
    for network, role in product(record.networks, NetworkRole):
        if role is not network.role:
            setting = SetNetworkRole(network.id, role)
            results.add(_warned_and_found(record, setting, "no-spare-network", "add a second", "connect every node"))
    assert results == {(True, True), (False, False)}


@pytest.mark.parametrize(
    ("address", "code", "key", "is_wrong"),
    [
        ("10.9.0.5", "outside-subnet", "assign an address", True),
        ("10.0.0.5", "outside-subnet", "assign an address", False),
        ("10.1.0.1", "conflict", "assign a unique", True),
    ],
)
def test_wrong_address_is_warned_of(address: str, code: str, key: str, is_wrong: bool) -> None:
    """The subnet is 10.0.0.0/24, and the same node has 10.1.0.1 on its other network."""
    record = _record()
    networks = tuple(replace(one, address="10.0.0.0/24" if one.id == CLIENTS else "") for one in record.networks)
    links = tuple(
        replace(link, address="10.1.0.1" if link.node == NODE1 and link.network != CLIENTS else "")
        for link in record.links
    )
    record = replace(record, networks=networks, links=links)
    assert _warned_and_found(record, SetAddress(NODE1, CLIENTS, address), code, key) == (is_wrong, is_wrong)


@pytest.mark.parametrize(
    ("nodes", "is_compatible", "ends_migration"), [(2, False, True), (2, True, False), (3, False, False)]
)
def test_older_processors_warn_if_a_vm_loses_its_last_target(
    nodes: int, is_compatible: bool, ends_migration: bool
) -> None:
    newer = PROCESSOR_MODELS["xeon-e5540"].processor(2)
    vm = replace(guest(), seen_features=newer.features, processor_compatibility=is_compatible)
    record = lab_record(vm, nodes=nodes)
    record = replace(record, nodes=tuple(replace(node, processor=newer) for node in record.nodes))
    setting = ReplaceProcessors(NODE2, "xeon-e5440", 2)
    assert _warned_and_found(record, setting, "ends-live-migration", "processors:") == (ends_migration, ends_migration)


@pytest.mark.parametrize(("iso", "is_local"), [("D:\\setup.iso", True), ("\\\\files\\iso\\setup.iso", False)])
def test_new_vm_warns_of_a_local_iso_file(iso: str, is_local: bool) -> None:
    record = _record()
    wish = NewVm(
        name="NEW",
        guid=str(UUID(int=9)),
        node=NODE1,
        memory_bytes=GIB,
        volume=record.volumes[0].id,
        iso=iso,
        then_start=True,
    )
    assert _warned_and_found(record, wish, "local-dvd", "iso") == (is_local, is_local)
