"""A reading shows the files that a deleted checkpoint keeps for its branches, and a VM may then have no base."""

import random
from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.snapshots import deleted, files, shown
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.real_cluster.following.stable_ids import StableIds
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.inventories.one_host import desktop, host_record
from tests.harness.runbooks.runbook_labs import lab_after

VM = 0
DELETED_ROOT = (TakeSnapshot(VM, "A"), TakeSnapshot(VM, "B"), ApplySnapshot(VM, 1), DeleteSnapshot(VM, 1))


def lab_with(*given):
    inventory = desktop()
    inventory["vms"] = [vm for vm in inventory["vms"] if vm["State"] == "Off"][:1]
    inventory["vms"][VM]["AutomaticCheckpointsEnabled"] = True
    return lab_after(host_record(inventory), given)


def read(lab):
    return inventory_of(lab.world.cluster.record(), datetime(2026, 6, 1, tzinfo=UTC))


def is_doubted(record):
    return any(gap.topic is Topic.CHECKPOINTS for gap in record.gaps.gaps)


def chains_of(vm):
    return {path: (file.parent, file.file_bytes) for path, file in files(vm.snapshots, vm.disks).items()}


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(10))
def test_reading_has_the_files_of_the_lab_and_checkpoints_keep_their_numbers(seed):
    chance = random.Random(seed)
    lab = lab_with(*DELETED_ROOT)
    ids = StableIds()
    numbers = {}
    for turn in range(20):
        vm = lab.world.cluster.vms[VM]
        record = ids.renumbered(host_record(read(lab)))
        (seen,) = record.vms
        assert (chains_of(seen), len(deleted(seen.snapshots))) == (chains_of(vm), len(deleted(vm.snapshots)))
        assert (is_doubted(record), seen.protection.chains, inconsistencies(record)) == (False, (), ())
        assert all(numbers.setdefault(one.name, one.id) == one.id for one in shown(seen.snapshots))
        request = TakeSnapshot(VM, f"Turn {turn}")
        if vm.snapshots and chance.random() < 0.6:
            request = chance.choice((ApplySnapshot, DeleteSnapshot))(VM, chance.choice(shown(vm.snapshots)).id)
        assert lab.ask(request).accepted
        lab.until_quiet()


@pytest.mark.parametrize(("is_read", "count"), [(True, 2), (False, 1)])
def test_start_takes_a_checkpoint_if_the_base_was_read_as_null(is_read, count):
    inventory = read(lab_with(*DELETED_ROOT))
    if not is_read:
        del inventory["vms"][VM]["ParentSnapshotId"]
    record = host_record(inventory)
    lab = lab_after(record, ())
    lab.ask(StartVm(VM))
    lab.until_quiet()
    assert (is_doubted(record), len(shown(lab.world.cluster.vms[VM].snapshots))) == (not is_read, count)


def test_kept_file_has_no_known_size_if_no_parents_were_read():
    inventory = read(lab_with(*DELETED_ROOT))
    entry = inventory["vms"][VM]
    for drive in (*entry["HardDrives"], *entry["Checkpoints"][0]["HardDrives"]):
        del drive["ParentPaths"], drive["ParentFileSizes"]
    record = host_record(inventory)
    assert not is_doubted(record)
    assert source_of(Cluster(record), RecordFact.FILE_SIZES, record.vms[VM]).is_guess


def test_revert_passes_a_deleted_checkpoint():
    taken = [TakeSnapshot(VM, name) for name in "ABC"]
    record = host_record(read(lab_with(*taken, ApplySnapshot(VM, 2), DeleteSnapshot(VM, 2))))
    cluster = lab_after(record, (RevertVm(VM),)).world.cluster
    assert (cluster.vms[VM].current_snapshot, cluster.record().detached_disks) == (1, ())


def test_deleted_checkpoint_that_an_earlier_reading_missed_comes_before_its_children():
    record = host_record(read(lab_with(*DELETED_ROOT)))
    (vm,) = record.vms
    half_read = replace(vm, snapshots=(replace(vm.snapshots[1], parent=0),), current_snapshot=0)
    ids = StableIds()
    ids.renumbered(replace(record, vms=(half_read,)))
    assert inconsistencies(ids.renumbered(record)) == ()
