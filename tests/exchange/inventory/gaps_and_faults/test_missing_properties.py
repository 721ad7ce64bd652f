"""What a property's absence means is in its row, and the import records that for exactly the objects that lack it."""

from pathlib import Path

import pytest

from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.exchange.inventory.format.properties import Absence, properties
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.inventories.collected_inventories import Json, cluster_of, collected_by
from tests.harness.inventories.realistic_inventory import realistic_inventory

SECTIONS = ("nodes", "hosts", "vms", "groups", "resources", "sharedVolumes")
ASKED_OF_EACH = [
    path
    for path, row in properties().items()
    if row.absent is Absence.NOT_ASKED and path.partition(".")[0] in SECTIONS and "." in path
]


def complete() -> Json:
    """Return an inventory in which every node, VM and volume has every property that can be not asked."""
    inventory = realistic_inventory()
    del inventory["collector"]
    for host in inventory["hosts"]:
        host["OperatingSystem"].update(OSArchitecture="64-bit", InstallationType="Server", SystemDrive="C:")
        host["VMHost"]["MacAddressMinimum"] = host["ComputerName"]
        host.update(
            Restart={"RebootPending": False},
            Services=[{"Name": "vmms", "Started": True, "StartMode": "Auto"}],
            NetAdapters=[{"Name": "Port", "MediaConnectState": 1, "MtuSize": 1500}],
            MpioDisks=[{"SerialNumber": "A", "NumberPaths": 2}],
            IscsiSessions=[{"IsPersistent": True}],
            SystemVolume={"FreeSpace": 2**38},
        )
    for vm in inventory["vms"]:
        vm.update(CheckpointType="Production", Heartbeat="OkApplicationsHealthy")
        for drive in vm["HardDrives"]:
            drive["SupportPersistentReservations"] = False
        for adapter in vm["NetworkAdapters"]:
            adapter["Connected"] = True
    inventory["vms"][0]["DvdDrives"] = [{"Path": None}]
    for resource in inventory["resources"]:
        resource.update(DefaultMoveType=4_294_967_295, State="Online")
    return inventory


def holders(entry: Json, owner: str) -> list[Json]:
    """Return the objects at a path in an entry."""
    found = [entry]
    for name in filter(None, owner.split(".")):
        values = [holder[name] for holder in found]
        found = [inner for value in values for inner in (value if isinstance(value, list) else [value])]
    return found


def gaps_of(inventory: Json, folder: Path) -> list[tuple[Topic, GapCause, tuple[int, ...]]]:
    return [
        (gap.topic, gap.cause, gap.nodes + gap.vms + gap.volumes) for gap in cluster_of(inventory, folder).gaps.gaps
    ]


def test_complete_inventory_has_no_gap(tmp_path: Path) -> None:
    assert gaps_of(complete(), tmp_path) == []


@pytest.mark.slow(but=["vms.Heartbeat", "hosts.Services.Started"])
@pytest.mark.parametrize("path", ASKED_OF_EACH)
def test_absent_property_is_a_gap_of_its_object_alone(path: str, tmp_path: Path) -> None:
    inventory = complete()
    section, _, inner = path.partition(".")
    owner, _, name = inner.rpartition(".")
    row = properties()[path]
    for holder in holders(inventory[section][0], owner):
        del holder[name]
        for other in row.unless:
            other_owner, _, other_name = other.rpartition(".")
            for other_holder in holders(holder, other_owner) if other_owner in ("", *holder) else ():
                other_holder.pop(other_name, None)
    found = gaps_of(inventory, tmp_path)
    assert [objects for topic, _, objects in found if topic is row.topic] == [(0,)]
    assert {objects for topic, _, objects in found if topic is not Topic.MIGRATION_SETTINGS} == {(0,)}


def test_property_that_no_object_has_is_a_gap_without_objects(tmp_path: Path) -> None:
    inventory = complete()
    for vm in inventory["vms"]:
        del vm["Heartbeat"]
    assert gaps_of(inventory, tmp_path) == [(Topic.GUEST_HEARTBEATS, GapCause.NOT_ASKED, ())]


@pytest.mark.parametrize("release", ["0.2", "0.3", "0.4"])
def test_what_an_earlier_collector_lacks_names_no_objects(release: str, tmp_path: Path) -> None:
    unasked = [
        gap for gap in gaps_of(collected_by(release), tmp_path) if gap[0] is not Topic.VOLUME_SPACE
    ]  # of a share
    assert {(cause, objects) for _, cause, objects in unasked} == {(GapCause.NOT_ASKED, ())}


def test_property_of_a_later_release_is_no_gap(tmp_path: Path) -> None:
    inventory = complete()
    for vm in inventory["vms"]:
        del vm["CheckpointType"], vm["Version"]
    assert [topic for topic, _, _ in gaps_of(inventory, tmp_path)] == [Topic.CHECKPOINT_TYPES]
    inventory["cluster"]["ClusterFunctionalLevel"] = 8
    assert Topic.CHECKPOINT_TYPES not in [topic for topic, _, _ in gaps_of(inventory, tmp_path)]


@pytest.mark.slow(but=["vms.Heartbeat-SomethingNew"])
@pytest.mark.parametrize("word", ["SomethingNew", 4_711])
@pytest.mark.parametrize(
    "path",
    [
        *("vms.State", "vms.Heartbeat", "vms.CheckpointType", "vms.ReplicationMode", "vms.OperationalStatus"),
        *("vms.HardDrives.VhdType", "groups.State", "groups.Priority", "resources.State", "resources.DefaultMoveType"),
        *("nodes.State", "hosts.Services.StartMode", "hosts.NetAdapters.MediaConnectState", "sharedVolumes.State"),
        "sharedVolumes.SharedVolumeInfo.FaultState",
    ],
)
def test_unknown_state_has_failed_and_is_no_fault(path: str, word: str | int, tmp_path: Path) -> None:
    inventory = complete()
    section, _, inner = path.partition(".")
    owner, _, name = inner.rpartition(".")
    holders(inventory[section][0], owner)[0][name] = word
    assert gaps_of(inventory, tmp_path) == [(properties()[path].topic, GapCause.FAILED, (0,))]
    cluster = cluster_of(inventory, tmp_path)
    assert (cluster.gaps.faults, cluster.nodes[NodeId(0)].state) == ((), NodeState.UP)


@pytest.mark.parametrize(("state", "cause"), [(None, GapCause.NOT_ASKED), ("SomethingNew", GapCause.FAILED)])
def test_unknown_access_names_its_node_and_its_volume(state: str | None, cause: GapCause, tmp_path: Path) -> None:
    inventory = complete()
    inventory["volumeStates"][1]["StateInfo"] = state
    expected = FactGap(Topic.VOLUME_ACCESS, cause, (NodeId(1),), volumes=(VolumeId(0),))
    assert cluster_of(inventory, tmp_path).gaps.gaps == (expected,)


def test_failure_and_absence_of_one_topic_keep_their_own_objects(tmp_path: Path) -> None:
    inventory = complete()
    inventory["vms"][0]["ConfigurationLocation"] = None
    del inventory["vms"][1]["ConfigurationLocation"]
    inventory["problems"] = [{"where": "property ConfigurationLocation"}]
    expected = [(Topic.VM_FOLDERS, GapCause.FAILED, (0,)), (Topic.VM_FOLDERS, GapCause.NOT_ASKED, (1,))]
    assert gaps_of(inventory, tmp_path) == expected


def test_port_without_its_number_is_no_fault(tmp_path: Path) -> None:
    inventory = complete()
    inventory["hosts"][0]["MigrationPorts"] = [{}]
    assert cluster_of(inventory, tmp_path).gaps.faults == ()


def test_disk_without_a_path_is_not_said_to_bind_its_vm(tmp_path: Path) -> None:
    inventory = complete()
    del inventory["vms"][0]["HardDrives"][0]["Path"]
    cluster = cluster_of(inventory, tmp_path)
    assert {problem.code for problem in DrainNode(cluster.vms[VmId(0)].owner).check(cluster)} == {"not-read"}


@pytest.mark.parametrize(
    ("of_vm", "of_adapter", "is_gap"),
    [({}, {}, True), ({"State": "Off"}, {}, False), ({}, {"SwitchName": None}, False)],
    ids=["running", "off", "without a switch"],
)
def test_unread_connection_is_a_gap_only_where_it_could_be_a_fault(of_vm, of_adapter, is_gap, tmp_path) -> None:
    inventory = complete()
    vm = inventory["vms"][0]
    vm.update(of_vm)
    adapter = vm["NetworkAdapters"][0]
    adapter.update(of_adapter)
    del adapter["Connected"]
    topics = [topic for topic, _, _ in gaps_of(inventory, tmp_path)]
    assert (Topic.ADAPTER_CONNECTIONS in topics) == is_gap
