"""What administrators have reported of real clusters, and the lab once got wrong."""

from itertools import combinations
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.rules.storage.pool_health import offline_without
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.messages.errors import LabError
from hvgui.requests.vms.import_and_clone import export_problem
from tests.harness.engine.pool_labs import pool_record


def loaded(folder: Path, text: str) -> Lab:
    (folder / "cluster.toml").write_text(text, encoding="utf-8")
    return Lab.load(folder / "cluster.toml")


def with_vm(folder: Path, platform: str, keys: str = "") -> Lab:
    node = '[[node]]\nname = "ELM"\nmemory = "128 GB"'
    return loaded(folder, f'profile = "{platform}"\n{node}\n[[vm]]\nname = "APP"\nnode = "ELM"\n{keys}')


def codes(lab: Lab) -> list[str]:
    return [event.code for event in lab.events]


@pytest.mark.parametrize("is_campus", [True, False])
def test_two_copies_survive_a_rack_only_in_a_pool_that_spans_racks(*, is_campus: bool) -> None:
    lab = Lab(pool_record(4, Resiliency.FOUR_COPIES))
    cluster = lab.world.cluster
    for volume in cluster.pool.volumes[is_campus:]:
        cluster.put(cluster.pool.with_volume(replace(volume, resiliency=Resiliency.TWO_WAY)))
    rack = [node.id for node in cluster.nodes.values() if node.rack == cluster.nodes[NodeId(0)].rack]
    other = next(node for node in cluster.nodes if node not in rack)
    assert bool(offline_without(cluster, rack)) != is_campus
    assert cluster.pool.volumes[1].lun in offline_without(cluster, (rack[0], other))


@pytest.mark.parametrize(
    ("platform", "minutes", "warns"), [("2025", 5, False), ("2025", 45, True), ("2022", 45, False)]
)
@pytest.mark.parametrize("storage", ["direct", "san"])
def test_vms_may_need_a_manual_start_after_half_an_hour(
    platform: str, minutes: int, storage: str, *, warns: bool
) -> None:
    lab = Lab.new(nodes=2, vms=2, platform=platform, storage=storage)
    parts = [{"node": node, "drive": 1} for node in ("NODE1", "NODE2")]
    kind, parts = ("drive", parts) if storage == "direct" else ("san", [{"san": lab.world.cluster.sans[0].name}])
    for part in parts:
        lab.ask(f"fail-{kind}", **part)
    assert any("by hand" in str(one) for one in lab.warnings) == (platform == "2025")
    lab.run(minutes=minutes)
    for part in parts:
        lab.ask(f"restore-{kind}", **part)
    assert codes(lab).count("manual-start") == warns


def test_scenario_can_divide_two_copies_between_racks(tmp_path: Path) -> None:
    text = 'profile = "2025"\n[pool]\nacross_racks = true\nresiliency = "two-way mirror"\n[[pool.volume]]\nname = "V"\n'
    nodes = [f'[[node]]\nname = "N{row}"\nrack = "{rack}"\n' for row, rack in enumerate("AABB")]
    lab = loaded(tmp_path, text + "".join(nodes))
    lab.ask("set-quorum", model="node and file share majority", share=r"\\FILER\witness")
    assert not offline_without(lab.world.cluster, (NodeId(0), NodeId(1)))
    with pytest.raises(LabError, match="two equal racks"):
        loaded(tmp_path, text + "".join(nodes[:3]))


def switchless(without: int = 0) -> Lab:
    """Four nodes whose storage networks are a cable for each pair, without the last ones."""
    record = pool_record(4, None, 8)
    kept = [one for one in record.networks if one.role is NetworkRole.CLUSTER_AND_CLIENT]
    storage = next(one for one in record.networks if one.role is NetworkRole.CLUSTER_ONLY)
    like = next(link for link in record.links if link.network == storage.id)
    networks = [one if one in kept else replace(one, role=NetworkRole.NONE) for one in record.networks]
    links = list(record.links)
    for pair in list(combinations(range(4), 2))[: 6 - without]:
        cable = NetworkId(len(networks))
        networks.append(replace(storage, id=cable, name=f"Cable {cable}", address="", metric=cable))
        links += (replace(like, node=NodeId(node), network=cable, address="") for node in pair)
    return Lab(replace(record, networks=tuple(networks), links=tuple(links)))


def test_switchless_cluster_is_valid_if_every_pair_is_cabled() -> None:
    assert switchless().validate("network").verdict.value != "Failed"
    assert switchless(without=1).validate("network").verdict.value == "Failed"


def test_migration_begins_late_if_other_cables_come_first() -> None:
    seconds = []
    for order in (1, -1):
        lab = switchless()
        cables = [one.name for one in lab.world.cluster.networks.values() if one.name.startswith("Cable")]
        lab.ask("set-migration", networks=cables[::order])
        move = lab.live_migrate(next(vm.name for vm in lab.vms if vm.node.name == "NODE1"), "NODE2")
        assert any("late" in str(one) for one in lab.warnings) == (order < 0)
        lab.run_until_idle()
        seconds.append(move.duration_seconds)
    assert seconds[1] - seconds[0] == pytest.approx(60, abs=10)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("platform", "stop", "is_held"),
    [("2008 R2 SP1", "save", True), ("2025", "save", True), ("2025", "shut down", False)],
)
def test_dynamic_memory_grows_only_as_far_as_its_file(
    tmp_path: Path, platform: str, stop: str, *, is_held: bool
) -> None:
    memory = 'memory = { startup = "2 GB", minimum = "2 GB", maximum = "32 GB", dynamic = true }'
    lab = with_vm(tmp_path, platform, f'stop_action = "{stop}"\n{memory}\nload = {{ memory = 0.5, disk_growth = 0 }}')
    volume = lab.world.cluster.volumes[0]
    size = (volume.size_bytes - volume.used_bytes - 2 * GIB) // MIB * MIB
    lab.ask("add-disks", vm="APP", disks=[{"kind": "fixed", "size": size, "volume": volume.name, "name": "filler"}])
    lab.run_until_idle()
    lab.ask("set-load", vm="APP", load={"memory": 8, "disk_growth": 0})
    by_seconds = lab.fork()
    lab.run(minutes=3)
    for _ in range(180):
        by_seconds.run(seconds=1)
    assert lab.vms["APP"].assigned_bytes == by_seconds.vms["APP"].assigned_bytes > 3 * GIB
    assert (lab.vms["APP"].assigned_bytes <= 4 * GIB) == codes(lab).count("memory-file-full") == is_held
    assert lab.vms["APP"].is_running


def test_gpu_partition_needs_a_minimum_equal_to_the_startup_memory(tmp_path: Path) -> None:
    keys = 'state = "off"\nmemory = { startup = "8 GB", minimum = "2 GB", maximum = "16 GB", dynamic = true }'
    with pytest.raises(RefusedError, match="GPU partition and a minimum"):
        with_vm(tmp_path, "2025", f'{keys}\ngpu = "GPU partition"').start("APP")
    lab = with_vm(tmp_path, "2025", keys)
    with pytest.raises(RefusedError, match="GPU partition and a minimum"):
        lab.ask("assign-device", vm="APP", kind="GPU partition")
    lab.ask("set-memory", vm="APP", memory={"minimum": "8 GB"})
    lab.ask("assign-device", vm="APP", kind="GPU partition")
    with pytest.raises(RefusedError, match="GPU partition and a minimum"):
        lab.ask("set-memory", vm="APP", memory={"minimum": "4 GB"})


def test_two_disks_with_one_file_name_prevent_copies_and_exports() -> None:
    lab = Lab.new(nodes=2, vms=0, platform="2022")
    lab.new_vm("BOOKS", "NODE1", memory="2 GB", volume="Volume1")
    for volume, name in (("Volume1", "ledger"), ("Volume2", "LEDGER")):
        lab.run_until_idle()
        lab.ask("add-disks", vm="BOOKS", disks=[{"kind": "dynamic", "name": name, "size": "20 GB", "volume": volume}])
        assert any("two files named" in str(one) for one in lab.warnings) == name.isupper()
    lab.run_until_idle()
    lab.ask("take-snapshot", vm="BOOKS")
    lab.run_until_idle()
    assert "two files named" in str(export_problem(lab.world.cluster, lab.world.cluster.vms[lab.vms["BOOKS"].id]))
    with pytest.raises(RefusedError, match="two files named"):
        lab.ask("clone-vm", vm="BOOKS", name="COPY")


@pytest.mark.parametrize(("platform", "guest"), [("2008 R2 SP1", "2008 R2"), ("2012 R2", "2012 R2"), ("2025", "2025")])
def test_vm_without_a_guest_gets_that_of_the_release(tmp_path: Path, platform: str, guest: str) -> None:
    lab = with_vm(tmp_path, platform, 'memory = "2 GB"')
    lab.new_vm("NEW", "ELM", memory="2 GB", volume=lab.world.cluster.volumes[0].name)
    lab.run_until_idle()
    assert [vm.guest.system for vm in lab.vms] == [f"Windows Server {guest}"] * 2


@pytest.mark.parametrize("release", ["2008 R2", "2022"])
@pytest.mark.parametrize(
    "requests",
    [
        ("crash-node", "power-on-node"),
        ("stop-cluster-service", "start-cluster-service"),
        ("crash-cluster-service",),
        ("hang-cluster-service",),
    ],
)
def test_lab_is_not_idle_until_a_node_has_joined(release: str, requests: tuple[str, ...]) -> None:
    lab = Lab.new(nodes=3, vms=0, platform=release)
    for request in requests:
        lab.ask(request, node="NODE2")
        lab.run_until_idle()
    assert lab.nodes["NODE2"].takes_vms
