"""Behavior that public reports about real clusters describe.

It covers small nodes, failback, protected networks, memory files, latency, coordinators, the witness's site, move
types, MAC addresses and shutdowns.
"""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import GIB
from hvgui.requests.verdicts.assessment import assess
from hvgui.simulation import LabOperation

SHARE = {"model": "node and file share majority", "share": r"\\FILER\witness"}


def new_lab(*vms: str, nodes: int = 2, platform: str = "2019") -> Lab:
    """A lab whose VMs of 2 GB all run on NODE1."""
    lab = Lab.new(nodes=nodes, vms=0, platform=platform)
    for name in vms:
        lab.new_vm(name, "NODE1", memory="2 GB", size="10 GB", volume="Volume1", switch="Client", then_start=True)
    lab.run_until_idle()
    return lab


def done(lab: Lab, request: str, **values: Any) -> LabOperation:
    operation = lab.ask(request, **values)
    assert isinstance(operation, LabOperation)
    lab.run_until_idle()
    return operation


def places(lab: Lab) -> dict[str, str]:
    return {vm.name: lab.node_of(vm).name for vm in lab.vms}


def event_messages(lab: Lab, code: str) -> list[str]:
    return [event.message for event in lab.events if event.code == code]


def warnings_of(lab: Lab) -> dict[str, str]:
    return {one.code: one.message for one in lab.warnings}


# More virtual processors than the node has


def with_small_node() -> Lab:
    lab = new_lab()
    for node, sockets in (("NODE1", 2), ("NODE2", 1)):
        lab.ask("replace-processors", node=node, model="xeon-gold-6326", sockets=sockets)
    lab.new_vm("LARGE", "NODE1", memory="2 GB", vcpus=48, volume="Volume1", then_start=True)
    lab.run_until_idle()
    return lab


@pytest.mark.parametrize("way", ["live-migrate", "quick-migrate", "move"])
def test_vm_cannot_go_to_a_node_with_fewer_logical_processors(way: str) -> None:
    with pytest.raises(RefusedError, match="only 32 logical processors"):
        with_small_node().ask(way, vm="LARGE", to="NODE2")


def test_drain_failover_and_what_if_respect_the_small_node() -> None:
    lab = with_small_node()
    assert "leaves one virtual machine offline" in str(lab.what_if(crashes_only=True))
    assert assess(lab.world.cluster).n_minus_1 == "no"
    drained = lab.fork()
    assert "fewer logical processors" in done(drained, "drain-node", node="NODE1").message
    lab.crash("NODE1")
    lab.run(minutes=6)
    assert "NODE2 (fewer logical processors" in lab.vms["LARGE"].pending


# Joining


@pytest.mark.parametrize("platform", ["2012 R2", "2016"])
def test_no_node_joins_while_all_networks_are_down(platform: str) -> None:
    lab = new_lab("APP", platform=platform)
    lab.ask("set-quorum", **SHARE)
    links = [(node.name, network.name) for node in lab.nodes for network in lab.networks]
    for link in links:
        lab.cut_link(*link)
    lab.run(seconds=90)
    assert not event_messages(lab, "node-up")
    assert not any(node.is_up for node in lab.nodes)
    for link in links:
        lab.restore_link(*link)
    lab.run(minutes=3)
    assert lab.vms["APP"].is_running


def test_winner_of_a_split_without_a_witness_remains_the_cluster() -> None:
    lab = new_lab(nodes=3)
    lab.ask("set-quorum", **SHARE)
    done(lab, "shut-down-node", node="NODE3")
    lab.ask("partition-network", groups=[["NODE1"], ["NODE2"]])
    lab.run(minutes=2)
    assert [node.is_up for node in lab.nodes] == [True, False, False]
    assert not event_messages(lab, "node-up")


def test_node_that_left_first_names_the_nodes_it_waits_for() -> None:
    lab = new_lab()
    lab.ask("set-quorum", **SHARE)
    for node in ("NODE1", "NODE2"):
        done(lab, "stop-cluster-service", node=node)
    lab.ask("start-cluster-service", node="NODE1")
    (said,) = event_messages(lab, "node-waits")
    assert "older than that of NODE2" in said
    assert "Start NODE2, or force the cluster to start" in said


def test_node_says_which_votes_are_missing() -> None:
    lab = new_lab(nodes=3, platform="2008 R2 SP1")
    done(lab, "shut-down-cluster", power_off=False)
    lab.ask("start-cluster-service", node="NODE2")
    assert "2 of 4 votes, but 3 are needed for quorum). Start NODE1, NODE3" in event_messages(lab, "node-waits")[0]


# Failback


@pytest.mark.parametrize("platform", ["2008 R2 SP1", "2022"])
@pytest.mark.parametrize("failback", [True, False])
def test_vms_return_after_rolling_maintenance_unless_failback_is_off(platform: str, failback: bool) -> None:
    lab = Lab.new(nodes=3, vms=6, platform=platform)
    lab.turn_off(lab.vms_on("NODE3")[0].name)
    before = places(lab)
    assert done(lab, "patch-nodes", restarts=False, **({} if failback else {"failback": False})).has_succeeded
    assert (places(lab) == before) is failback


def test_vm_fails_back_to_the_first_node_that_it_was_drained_from() -> None:
    lab = new_lab("APP", nodes=3)
    done(lab, "drain-node", node="NODE1")
    second = places(lab)["APP"]
    done(lab, "drain-node", node=second)
    assert "APP failed back" in done(lab, "resume-node", node="NODE1", failback=True).message
    done(lab, "resume-node", node=second, failback=True)
    assert places(lab) == {"APP": "NODE1"}


def test_failback_fails_and_says_why_when_a_vm_cannot_return() -> None:
    lab = new_lab("APP")
    done(lab, "drain-node", node="NODE1")
    lab.ask("set-owners", vm="APP", possible_owners=["NODE2"])
    assert not done(lab, "resume-node", node="NODE1", failback=True).has_succeeded
    assert "isn't a possible owner" in event_messages(lab, "failback-refused")[0]


# Protected networks


def test_only_vms_with_a_protected_network_leave_and_none_move_in() -> None:
    lab = new_lab("A", "B", "C", "D", nodes=3)
    lab.ask("set-adapter", vm="D", protected_network=False)
    lab.cut_link("NODE2", "Client")
    lab.cut_link("NODE1", "Client")
    lab.run_until_idle()
    assert places(lab) == {"A": "NODE3", "B": "NODE3", "C": "NODE3", "D": "NODE1"}
    with pytest.raises(RefusedError, match="protected network"):
        lab.live_migrate("A", "NODE1")


@pytest.mark.parametrize(("platform", "nodes"), [("2008 R2 SP1", ["NODE1"]), ("2019", ["NODE1", "NODE2"])])
def test_vm_stays_without_release_support_or_a_better_node(platform: str, nodes: list[str]) -> None:
    lab = new_lab("APP", platform=platform)
    for node in nodes:
        lab.cut_link(node, "Client")
    lab.run(minutes=2)
    assert places(lab) == {"APP": "NODE1"}
    if len(nodes) == 2:
        assert len(event_messages(lab, "protected-network-lost")) == 1
        lab.restore_link("NODE2", "Client")
        lab.run(minutes=2)
        assert places(lab) == {"APP": "NODE2"}


# Memory files


@pytest.mark.parametrize(("platform", "without_save"), [("2008 R2 SP1", 2), ("2019", 0)])
def test_memory_file_exists_only_while_the_vm_needs_it(platform: str, without_save: int) -> None:
    lab = new_lab("APP", platform=platform)
    lab.turn_off("APP")
    off = lab.volumes["Volume1"].used_bytes

    def gigabytes_after(request: str, **values: Any) -> int:
        lab.ask(request, vm="APP", **values)
        lab.run_until_idle()
        return round((lab.volumes["Volume1"].used_bytes - off) / GIB)

    assert gigabytes_after("start") == 2
    assert gigabytes_after("set-automatic-actions", stop="shut down") == without_save
    assert gigabytes_after("save") == 2
    assert gigabytes_after("delete-saved-state") == 0


def test_vm_cannot_start_without_room_for_its_memory_file() -> None:
    lab = new_lab()
    volume = next(iter(lab.world.cluster.volumes.values()))
    lab.world.cluster.put(replace(volume, size_bytes=10 * GIB))
    lab.new_vm("APP", "NODE1", memory="16 GB", size="5 GB", volume="Volume1")
    lab.run_until_idle()
    with pytest.raises(RefusedError, match="less than 16 GB free for its memory file"):
        lab.start("APP")
    lab.ask("set-automatic-actions", vm="APP", stop="shut down")
    lab.start("APP")
    lab.run_until_idle()
    with pytest.raises(RefusedError, match="can't be saved"):
        lab.quick_migrate("APP", "NODE2")


def test_memory_file_uses_space_on_a_dedicated_lun() -> None:
    lab = Lab.sample("article-lab")
    cluster, vm = lab.world.cluster, lab.world.cluster.vms[lab.vms["FS01"].id]
    lun = cluster.luns[vm.disks[0].lun or LunId(0)]
    running_bytes = cluster.lun_used_bytes(lun.id)
    lab.turn_off("FS01")
    assert running_bytes - cluster.lun_used_bytes(lun.id) == vm.memory_bytes
    cluster.put(replace(lun, size_bytes=running_bytes - GIB))
    with pytest.raises(RefusedError, match="LUN FS01 has less than 2 GB free for its memory file"):
        lab.start("FS01")


# Latency


@pytest.mark.parametrize(
    ("request_", "values"),
    [
        ("save", {}),
        ("shut-down", {}),
        ("move", {"to": "NODE2"}),
        ("live-migrate", {"to": "NODE2"}),
        ("move-storage", {"volume": "Volume2"}),
    ],
)
def test_slow_storage_slows_tasks_down_with_a_warning(request_: str, values: dict[str, str]) -> None:
    lab = new_lab()
    lab.new_vm("APP", "NODE1", memory="1 GB", size="1 GB", fixed=True, volume="Volume1", then_start=True)
    lab.run_until_idle()
    seconds = []
    for latency in ("1 ms", "2 s"):
        trial = lab.fork()
        trial.ask("set-san-latency", san="SAN1", latency=latency)
        task = trial.ask(request_, vm="APP", **values)
        assert task is not None
        assert ("slow-storage" in warnings_of(trial)) is (latency == "2 s")
        trial.run_until_idle()
        seconds.append(task.duration_seconds)
    assert seconds[1] > 2 * seconds[0]


def test_save_in_progress_speeds_up_when_the_latency_is_fixed() -> None:
    lab = new_lab("APP")
    lab.ask("set-san-latency", san="SAN1", latency="2 s")
    task = lab.ask("save", vm="APP")
    assert task is not None
    lab.run(seconds=10)
    lab.ask("set-san-latency", san="SAN1", latency="1 ms")
    lab.run_until_idle()
    assert 10 < task.duration_seconds < 20


# Coordinators, the witness's site, move types, MAC addresses


@pytest.mark.parametrize(("platform", "spread"), [("2008 R2 SP1", [0, 2, 2]), ("2012 R2", [1, 1, 2])])
def test_coordinators_are_spread_when_a_node_is_back(platform: str, spread: list[int]) -> None:
    lab = new_lab(nodes=3, platform=platform)
    done(lab, "shut-down-node", node="NODE1")
    lab.power_on("NODE1")
    lab.run(minutes=4)
    volumes = lab.world.cluster.volumes.values()
    assert sorted(sum(one.coordinator == node.id for one in volumes) for node in lab.nodes) == spread


@pytest.mark.slow(but=["North-False"])
@pytest.mark.parametrize(("site", "survives"), [("North", False), ("South", True), ("Third", True), ("", True)])
def test_witness_fails_with_its_site(site: str, survives: bool) -> None:
    lab = new_lab("APP", nodes=4)
    for node in lab.nodes:
        lab.ask("set-fault-domain", node=node.name, site="North" if node.id < 2 else "South")
    lab.ask("set-quorum", **SHARE, site=site)
    assert ("loss of the site North" not in str(lab.what_if(crashes_only=True))) is survives
    assessed = assess(lab.world.cluster)
    assert any("North" in one.sentence and "quorum" in one.sentence for one in assessed.statements) is not survives
    assert ("the file share witness isn't in any of the sites" in assessed.assumed) is (not site)
    lab.ask("fail-fault-domain", site="North")
    assert ("witness-without-site" in warnings_of(lab)) is (not site)
    lab.run(minutes=1)
    assert bool(quorum_status(lab.world.cluster).active) is survives
    lab.ask("restore-fault-domain", site="North")
    assert lab.world.cluster.quorum.share_up


def test_witness_on_a_node_fails_with_it() -> None:
    lab = new_lab()
    lab.ask("set-quorum", **SHARE | {"share": r"\\NODE1\witness"})
    assert assess(lab.world.cluster).n_minus_1 == "no"
    lab.crash("NODE1")
    lab.run(minutes=1)
    assert not quorum_status(lab.world.cluster).active


def test_move_type_decides_how_a_vm_leaves_and_returns() -> None:
    lab = new_lab("LEDGER", "WEB")
    lab.ask("set-move-type", vm="LEDGER", move_type="quick")
    lab.ask("drain-node", node="NODE1")
    assert "LEDGER has the move type quick migration" in warnings_of(lab)["saved-by-drain"]
    lab.run_until_idle()
    done(lab, "resume-node", node="NODE1", failback=True)
    assert ["LEDGER" in one for one in event_messages(lab, "quick-migrate-succeeded")] == [True, True]
    assert ["WEB" in one for one in event_messages(lab, "live-migrate-succeeded")] == [True, True]


@pytest.mark.parametrize("is_static", [True, False])
def test_dynamic_mac_address_changes_at_the_next_start_on_another_node(is_static: bool) -> None:
    lab = new_lab("APP")
    lab.turn_off("APP")
    lab.ask("set-adapter", vm="APP", static_mac=is_static)
    first = lab.vms["APP"].adapters[0].mac
    for request, values in (("start", {}), ("live-migrate", {"to": "NODE2"}), ("save", {}), ("start", {})):
        lab.ask(request, vm="APP", **values)
        lab.run_until_idle()
        assert lab.vms["APP"].adapters[0].mac == first
    lab.turn_off("APP")
    lab.start("APP")
    assert (lab.vms["APP"].adapters[0].mac == first) is is_static


# Shutdowns


@pytest.mark.parametrize("platform", ["2008 R2 SP1", "2019"])
def test_nodes_shut_down_one_by_one_without_losing_a_vm(platform: str) -> None:
    lab = new_lab("APP", platform=platform)
    assert "APP was moved to NODE2" in done(lab, "shut-down-node", node="NODE1").message
    assert "APP was saved" in done(lab, "shut-down-node", node="NODE2").message
    assert not any(node.has_power for node in lab.nodes)
    assert done(lab, "start-cluster").has_succeeded
    assert lab.vms["APP"].is_running
    assert not event_messages(lab, "vm-lost")


@pytest.mark.parametrize(("action", "state"), [("save", VmState.SAVED), ("shut down", VmState.OFF)])
@pytest.mark.parametrize("power_off", [True, False])
def test_cluster_shuts_down_and_starts_with_its_vms_in_place(action: str, state: VmState, power_off: bool) -> None:
    lab = Lab.new(nodes=3, vms=6, platform="2019")
    before = places(lab)
    shutdown = done(lab, "shut-down-cluster", stop_action=action, power_off=power_off)
    assert "CLUSTER1 was shut down in" in shutdown.message
    assert {vm.state for vm in lab.vms if vm.highly_available} == {state}
    assert {node.has_power for node in lab.nodes} == {not power_off}
    assert done(lab, "start-cluster").has_succeeded
    assert all(vm.is_running for vm in lab.vms)
    assert places(lab) == before
    assert not event_messages(lab, "vm-lost") + event_messages(lab, "quorum-lost")


def test_shutdown_of_a_node_ends_when_it_is_resumed() -> None:
    lab = new_lab("APP")
    shutdown = lab.ask("shut-down-node", node="NODE1")
    assert shutdown is not None
    with pytest.raises(RefusedError, match="is being shut down"):
        lab.ask("shut-down-cluster")
    lab.resume_node("NODE1")
    lab.run_until_idle()
    assert "was resumed before" in shutdown.message
    assert lab.nodes["NODE1"].is_up
