"""Which figures rest on a stand-in, and the comparison of the two worlds itself."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.assumed_figures import MEMORY_IN_USE, rests_on_stand_in, stand_in_note
from hvgui.cluster.rules.knowledge.corrected_records import with_vm_size
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size, room_limit
from hvgui.cluster.values.units import GIB
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.two_worlds import (
    OTHER_STAND_INS,
    Shown,
    sentences,
    unmarked_differences,
    unread_node,
    unread_storage,
    unread_vm_sizes,
)


def _nodes_with_assumed_memory(cluster: Cluster) -> list[str]:
    return [node.name for node in cluster.nodes.values() if rests_on_stand_in(cluster, node, *MEMORY_IN_USE)]


def test_assumed_memory_of_a_vm_marks_its_node_while_it_runs_there(tmp_path: Path) -> None:
    cluster = cluster_of(unread_vm_sizes(), tmp_path)
    web = next(vm for vm in cluster.vms.values() if vm.name == "WEB")
    oak = next(node for node in cluster.nodes.values() if node.name == "OAK")
    assert _nodes_with_assumed_memory(cluster) == ["ELM"]
    cluster.put(replace(web, owner=oak.id))
    assert _nodes_with_assumed_memory(cluster) == ["OAK"]
    cluster.put(replace(web, state=VmState.OFF, assigned_bytes=0))
    assert not rests_on_stand_in(cluster, None, *MEMORY_IN_USE)
    cluster.put(with_vm_size(web, 6 * GIB))
    assert _nodes_with_assumed_memory(cluster) == []


def test_memory_that_is_added_to_an_unread_node_stays_assumed(tmp_path: Path) -> None:
    cluster = cluster_of(unread_node(), tmp_path)
    elm = next(node for node in cluster.nodes.values() if node.name == "ELM")
    cluster.put(replace(elm, memory_bytes=2 * elm.memory_bytes))
    assert rests_on_stand_in(cluster, cluster.nodes[elm.id], Input.NODE_MEMORY)


def test_only_storage_without_a_size_is_marked(tmp_path: Path) -> None:
    cluster = cluster_of(unread_storage(), tmp_path)
    luns = [lun.name for lun in cluster.luns.values() if rests_on_stand_in(cluster, lun, Input.VOLUME_SIZE)]
    assert luns == ["Cluster Disk 2", "Spare", "LUN of files-vms"]
    volumes = cluster.volumes.values()
    assert [volume.name for volume in volumes if rests_on_stand_in(cluster, volume, Input.DISK_SIZES)] == ["Volume1"]
    assert stand_in_note(cluster) == ""


def test_cluster_disk_without_a_size_has_no_known_room(tmp_path: Path) -> None:
    cluster = cluster_of(unread_storage(), tmp_path)
    place = StoragePlace(lun=next(lun.id for lun in cluster.luns.values() if lun.name == "Spare"))
    assert place_size(cluster, place) is None
    assert room_limit(cluster, place) is None


def test_note_names_all_that_a_simulation_has_to_assume(tmp_path: Path) -> None:
    assert stand_in_note(cluster_of(unread_node(), tmp_path)) == (
        "Times and loads here rest on assumed values for the VM memory, the node memory, the CPU load, "
        "the VM processors, the node processors and the link speed."
    )


def test_second_world_replaces_every_stand_in() -> None:
    first = {name: getattr(StandIns, name) for name in StandIns.__annotations__}
    assert first.keys() == OTHER_STAND_INS.keys()
    assert [name for name, value in first.items() if value == OTHER_STAND_INS[name]] == []


def test_difference_passes_only_with_a_mark_in_its_own_sentence() -> None:
    def faults(template: str) -> list[str]:
        return unmarked_differences(*(sentences("label", template.format(size)) for size in (60, 870)))

    assert faults("{} GB") == ["label: ['60 GB'] or ['870 GB']"]
    assert faults("The speed is assumed. It has {} GB.")
    assert not faults("It has {} GB (assumed).")
    assert not faults("{} GB?")


def test_mark_does_not_excuse_another_color() -> None:
    worlds = ([Shown("cell", color, "assumed", is_color=True)] for color in ("good", "bad"))
    assert unmarked_differences(*worlds)
