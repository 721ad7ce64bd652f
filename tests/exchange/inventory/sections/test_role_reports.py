"""A role counts as stopped if it's down, and its owner has answered without its VM."""

import json
from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.model.labels.vms import vm_state
from hvgui.gui.model.looks.vms import vm_look
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stopped_roles import with_off, with_role, with_shared_role

RECORD = small_record()
OFF = RECORD.vms[-1]


def encoded(inventory):
    return json.dumps(inventory).encode()


def imported(content):
    return Cluster(read_inventory(Path("site.json"), content=content).record)


def vm_in(cluster, known=OFF):
    return next(vm for vm in cluster.vms.values() if vm.guid == known.guid)


def without(*vms, record=RECORD):
    inventory = inventory_of(record)
    inventory["vms"] = [entry for entry in inventory["vms"] if entry["Id"] not in {vm.guid for vm in vms}]
    return inventory


def _list_fails(inventory):
    inventory["problems"] = [{"where": "HV03: Get-VM", "message": "Access is denied."}]


def _vm_fails(inventory):
    inventory["problems"] = [{"where": "HV03: TEST", "message": "It took too long."}]


def _node_is_silent(inventory):
    del inventory["hosts"][-1]


def _service_is_stopped(inventory):
    inventory["vms"] = [entry for entry in inventory["vms"] if entry["ComputerName"] != "HV03"]


def _role_is_online(inventory):
    inventory["groups"][-1]["State"] = "Online"


def test_stopped_role_has_a_state_that_fits_the_tree():
    cluster = imported(encoded(without(OFF)))
    assert vm_look(cluster, vm_in(cluster)).short_state == "Role stopped"


def test_offline_role_without_its_vm_is_stopped_and_one_with_it_is_not():
    assert vm_state(vm_in(imported(encoded(without(OFF))))) == "Stopped with its role"
    assert vm_state(vm_in(imported(encoded(without())))) == "Off"


@pytest.mark.parametrize("doubt", [_list_fails, _vm_fails, _node_is_silent, _service_is_stopped, _role_is_online])
@pytest.mark.parametrize("was_read_before", [False, True])
def test_vm_that_is_missing_for_another_reason_is_not_called_stopped(doubt, was_read_before):
    inventory = without(OFF)
    doubt(inventory)
    content = merged_inventory(encoded(without()), encoded(inventory)) if was_read_before else encoded(inventory)
    assert not vm_in(imported(content)).is_unlisted


def test_last_known_disks_stay_from_reading_to_reading_and_cast_no_doubt_on_the_node():
    known = encoded(without())
    for _ in range(2):
        known = merged_inventory(known, encoded(without(OFF)))
    cluster = imported(known)
    assert vm_in(cluster).is_unlisted
    assert [disk.path for disk in vm_in(cluster).disks] == [disk.path for disk in OFF.disks]
    assert not [gap for gap in cluster.gaps.gaps if gap.topic in (Topic.NODE, Topic.VMS)]
    assert vm_in(imported(encoded(inventory_of(cluster.record())))).is_unlisted
    assert not vm_in(imported(merged_inventory(known, encoded(without())))).is_unlisted


def test_both_vms_of_one_role_have_it_with_their_own_states():
    record = with_role(with_shared_role(RECORD, 6, OFF.id), 6, OFF.id, other_resources=2)
    assert [group["State"] for group in without(record=record)["groups"]].count(3) == 1  # PartialOnline
    cluster = imported(encoded(without(record=record)))
    (mate,) = role_mates(cluster, vm_in(cluster))
    assert (mate.guid, mate.state, vm_in(cluster).state) == (RECORD.vms[6].guid, VmState.RUNNING, VmState.OFF)
    assert mate.reported.role.other_resources == 2


def test_both_vms_of_a_stopped_role_exist():
    record = with_shared_role(with_off(RECORD, 6), 6, OFF.id)
    cluster = imported(encoded(without(OFF, RECORD.vms[6], record=record)))
    assert [vm.name for vm in cluster.vms.values() if vm.is_unlisted] == [RECORD.vms[6].name, OFF.name]
