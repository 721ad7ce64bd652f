"""Which VMs are proposed to leave a volume, and where they go."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.move_outcomes import left_behind_text
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import MovableVms, propose_relief
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.clusters.spread_files import add_vm, do, four_volumes
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2


def test_smallest_vm_that_is_enough_and_can_move_is_proposed():
    paused = replace(guest_of(3, 160), state=VmState.PAUSED)
    cluster = cluster_with(guest_of(0, 500), guest_of(1, 200), guest_of(2, 100), paused)
    assert MovableVms(cluster, VOLUME1).propose(150 * GIB, 9) == ([MoveStorage(1, VOLUME2)], 0)


def test_proposal_never_fills_another_volume_and_says_what_is_lacking():
    cluster = cluster_with(guest_of(0, 200), guest_of(1, 100), guest_of(2, 700, VOLUME2))
    assert MovableVms(cluster, VOLUME1).propose(150 * GIB, 9) == ([MoveStorage(1, VOLUME2)], 50 * GIB)


@pytest.mark.parametrize(("lacking_gb", "empties"), [(240, True), (130, False)])
def test_proposal_takes_two_vms_that_fit_instead_of_the_largest(lacking_gb, empties):
    """Volume2 has 150 GB to spare."""
    vms = (guest_of(number, size) for number, size in enumerate((100, 70, 70)))
    cluster = cluster_with(*vms, guest_of(3, 700, VOLUME2))
    proposal = propose_relief(cluster, VOLUME1, lacking_gb * GIB, 9, empties=empties)
    assert {move.vm for move in proposal.moves} == {1, 2}


@pytest.mark.parametrize(("gigabytes", "proposed"), [(260, 0), (280, 1)], ids=["84 %", "86 %"])
def test_relief_gives_up_the_margin_but_never_makes_a_volume_nearly_full(gigabytes, proposed):
    cluster = cluster_with(guest_of(0, gigabytes), guest_of(1, 50), guest_of(2, 600, VOLUME2))
    assert propose_relief(cluster, VOLUME1, 150 * GIB, 9).moves == [MoveStorage(proposed, VOLUME2)]


def _emptying(lab, name):
    volume = lab.volumes[name].id
    return propose_relief(lab.world.cluster, volume, 0, 9, empties=True).moves


@pytest.mark.slow
def test_only_the_files_on_the_volume_leave_it():
    lab = four_volumes()
    for name, only in (("DISK", "SCSI 0:1"), ("OFF", "configuration"), ("ALL", None)):
        add_vm(lab, name)
        do(lab, "move-storage", vm=name, volume="Volume3", **({"only": only} if only else {}))
    do(lab, "turn-off", vm="OFF")
    moves = _emptying(lab, "Volume3")
    assert {lab.world.cluster.vms[move.vm].name: move.only for move in moves} == {
        "DISK": (lab.vms["DISK"].disks[1].slot,),
        "OFF": (FileUse.CONFIGURATION,),
        "ALL": (),
    }
    assert not left_behind_text(lab.world.cluster, lab.volumes["Volume3"].id, moves, empties=True)
    for move in moves:
        lab.ask(move)
    lab.run_until_idle()
    do(lab, "remove-csv", volume="Volume3")
    assert not lab.warnings


def test_vm_that_only_has_its_image_on_the_volume_moves_as_a_whole_and_the_original_stays():
    lab = four_volumes()
    add_vm(lab, "PC", image="Gold")
    moves = _emptying(lab, "Volume1")
    assert [move.only for move in moves] == [()]
    text = left_behind_text(lab.world.cluster, lab.volumes["Volume1"].id, moves, empties=True)
    assert text == "Volume1 keeps the base image Gold.vhdx."
