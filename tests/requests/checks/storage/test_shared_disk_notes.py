"""Which nodes reach a shared disk through the coordinator of its volume, and which disks get a note for that."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import FileSystem, VirtualDisk, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.storage.storage_access import (
    is_on_san,
    is_only_redirected_by_design,
    is_refs_on_san,
    redirects_shared_disks,
)
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.storage.shared_disk_notes import notes_on_volume, shared_disk_notes
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change, cluster_of, split, vm_on
from tests.harness.engine.pool_labs import pool_record

FIRST, SECOND = VolumeId(0), VolumeId(1)
DATA = VirtualDisk("data", GIB, volume=FIRST, path="data.vhds", shared=True)


def with_two_volumes(*vms, **changes_of_second) -> Cluster:
    volume = cluster_of().volumes[FIRST]
    return cluster_of(*vms, volumes=(volume, replace(volume, id=SECOND, name="Volume2", **changes_of_second)))


def notes_in(cluster: Cluster) -> list[str]:
    return [note.message for note in notes_on_volume(cluster, cluster.volumes[FIRST])]


def test_note_names_each_redirected_node_once() -> None:
    cluster = cluster_of(*(vm_on(node, number, disks=(DATA,)) for number, node in enumerate((2, 0, 1, 2))))

    assert notes_in(cluster) == [
        "data is a shared disk, so its traffic from NODE2 and NODE3 is redirected through NODE1."
    ]


def test_each_shared_disk_has_its_note() -> None:
    cluster = cluster_of(
        vm_on(
            1,
            disks=(
                DATA,
                replace(DATA, name="log", path="log.vhds"),
                replace(DATA, name="own", path="own.vhdx", shared=False),
            ),
        )
    )

    assert [note.subject for note in notes_on_volume(cluster, cluster.volumes[FIRST])] == ["data", "log"]


def test_vm_that_is_off_and_disk_on_another_volume_have_no_note() -> None:
    off = vm_on(1, 0, disks=(DATA,), state=VmState.OFF)

    assert notes_in(with_two_volumes(off, vm_on(1, 1, disks=(replace(DATA, volume=SECOND),)))) == []


def test_disk_that_is_not_shared_and_volume_that_is_redirected_anyway_have_no_note() -> None:
    cluster = cluster_of()
    volume = cluster.volumes[FIRST]

    assert shared_disk_notes(cluster, DATA, volume, [NODE2])
    assert not shared_disk_notes(cluster, replace(DATA, shared=False), volume, [NODE2])
    assert not shared_disk_notes(cluster, DATA, replace(volume, file_system=FileSystem.REFS), [NODE2])


def test_node_without_a_network_to_the_coordinator_is_not_redirected() -> None:
    cluster = split(cluster_of(), (NODE3,))

    assert [redirects_shared_disks(cluster, node, cluster.volumes[FIRST]) for node in (NODE1, NODE2, NODE3)] == [
        False,
        True,
        False,
    ]


def test_share_and_pool_are_behind_the_network_anyway() -> None:
    on_san, with_pool = cluster_of(), Cluster(pool_record())
    share = replace(on_san.volumes[FIRST], share=r"\\FILES\VMs")

    for cluster, volume in ((on_san, share), (with_pool, with_pool.volumes[FIRST])):
        assert not is_on_san(cluster, volume)
        assert not is_refs_on_san(cluster, replace(volume, file_system=FileSystem.REFS))
        assert not any(redirects_shared_disks(cluster, node, volume) for node in cluster.nodes)


@pytest.mark.parametrize("cause", ["shared disk", "ReFS"])
def test_redirection_is_only_by_design_while_no_volume_has_trouble(cause: str) -> None:
    cluster = with_two_volumes(file_system=FileSystem.REFS)
    if cause == "shared disk":
        cluster = with_two_volumes(vm_on(1, disks=(DATA,)))

    assert not is_only_redirected_by_design(with_two_volumes(vm_on(1)))
    assert is_only_redirected_by_design(cluster)
    assert not is_only_redirected_by_design(change(cluster, cluster.volumes[FIRST], state=VolumeState.REDIRECTED))
