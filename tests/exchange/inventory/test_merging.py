"""A reading updates what it has read, and nothing else."""

import json
from datetime import timedelta
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.knowledge.last_known import last_known_of
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.comparing.changes import changes_since
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.inventory.format.powershell_json import as_datetime
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.inventories.collected_inventories import sound_inventory
from tests.harness.inventories.less_knowledge import FAILURES
from tests.harness.inventories.realistic_inventory import host_entry, realistic_inventory, vm_entry
from tests.harness.real_cluster.followed_failures import settings_of


def later(inventory, failure="", hours=1):
    copy = json.loads(json.dumps(inventory))
    copy["collected"] = (as_datetime(copy["collected"]) + timedelta(hours=hours)).isoformat()
    if failure:
        copy["problems"] = [{"where": where, "message": "Access is denied."} for where in FAILURES[failure](copy)]
    return copy


def merge(known, read, extent=None):
    return json.loads(merged_inventory(json.dumps(known).encode(), json.dumps(read).encode(), extent))


def cluster_of(inventory):
    return Cluster(read_inventory(Path("inventory.json"), content=json.dumps(inventory).encode()).record)


def settings(cluster):
    subjects = (*cluster.nodes.values(), *cluster.vms.values())
    sizes = {volume.name: volume.size_bytes for volume in cluster.volumes.values()}
    return {getattr(subject, "guid", subject.name): settings_of(subject) for subject in subjects} | sizes


def part_of(inventory, **sections):
    return {"format": inventory["format"], "collected": inventory["collected"], **sections}


@pytest.mark.slow
@pytest.mark.parametrize("make", [realistic_inventory, pytest.param(sound_inventory, marks=pytest.mark.slow)])
def test_no_failed_query_loses_or_changes_anything_and_what_is_kept_has_its_first_time(make):
    first = make()
    whole, wrong = cluster_of(first), {}
    for failure in FAILURES:
        kept = cluster_of(merge(merge(first, later(first, failure)), later(first, failure, hours=2)))
        changes = [str(change) for change in changes_since(whole.readings.own, kept.readings.own)]
        changes += [value for name, value in settings(kept).items() if settings(whole).get(name) != value]
        changes += [part for part in kept.gaps.last_known if part.date != whole.readings.own.date]
        if changes:
            wrong[failure] = changes[0]
    assert not wrong, "\n".join(map(str, wrong.items()))


@pytest.mark.slow(but=["Get-ClusterQuorum"])
@pytest.mark.parametrize("failure", [": node", ": VMs", "Get-ClusterQuorum", "Get-VMHardDiskDrive", "Get-ClusterGroup"])
def test_kept_values_are_marked_and_give_no_yes_until_they_are_read_again(failure):
    first = realistic_inventory()
    known = merge(first, later(first, failure))
    questions = (Question.FAILOVER, Question.QUORUM)
    assert cluster_of(known).gaps.last_known
    assert len(doubts(cluster_of(known), *questions)) > len(doubts(cluster_of(first), *questions))
    assert merge(known, later(first, hours=2)) == later(first, hours=2)


SPACE = {"Size": 900 * GIB, "FreeSpace": 500 * GIB, "FileSystem": "ReFS"}


def with_drives_and_shares():
    inventory = realistic_inventory()
    for host in inventory["hosts"]:
        host["Drives"] = [{"Path": "C:\\", **SPACE}]
        host["VMHost"]["VirtualHardDiskPath"] = "C:\\Disks"
    return inventory | {"shares": [{"Path": "\\\\files\\vms", **SPACE}]}


@pytest.mark.parametrize("failure", [": local drives", "share", "file shares"])
def test_drive_or_share_keeps_its_size_but_not_its_free_space_when_its_query_fails(failure):
    first = with_drives_and_shares()
    known = merge(first, later(first, failure))
    (kept,) = known["hosts"][0]["Drives"] if failure == ": local drives" else known["shares"]
    assert (kept["Size"], kept["FileSystem"], kept.get("FreeSpace")) == (900 * GIB, "ReFS", None)


def test_old_free_space_of_a_system_drive_is_not_kept():
    first = realistic_inventory()
    first["hosts"][0]["SystemVolume"] = {"FreeSpace": 500 * GIB}
    assert "SystemVolume" not in merge(first, later(first, ": system drive"))["hosts"][0]


def test_shares_stay_while_the_parts_of_a_reading_come():
    first = with_drives_and_shares()
    second = later(first)
    del second["shares"]
    known = merge(first, second | {"hosts": [], "vms": []}, ReadingExtent(cluster=True))
    known = merge(known, part_of(second, hosts=second["hosts"][:1]), ReadingExtent(nodes=("ASH",)))
    assert known["shares"] == first["shares"]


def test_host_keeps_its_settings_when_only_wmi_tells_its_folders():
    first = with_drives_and_shares()
    second = later(first, ": Hyper-V module")
    second["hosts"][0]["VMHost"] = {"VirtualHardDiskPath": "E:\\Disks"}
    assert merge(first, second)["hosts"][0]["VMHost"] == first["hosts"][0]["VMHost"] | second["hosts"][0]["VMHost"]


def test_a_kept_node_keeps_its_own_gaps():
    first = later(realistic_inventory(), ": Get-VMSwitch")
    kept = cluster_of(merge(first, later(realistic_inventory(), ": node", hours=2)))
    assert [gap.nodes for gap in doubts(kept, Question.FAILOVER) if gap.topic is Topic.SWITCHES] == [(2,)]


def test_a_kept_vm_keeps_the_gap_of_its_disk_although_its_host_has_answered():
    first = later(realistic_inventory(), "Get-VHD")
    kept = cluster_of(merge(first, later(realistic_inventory(), ": VMs", hours=2)))
    assert any(gap.topic is Topic.DISK_SIZES for gap in doubts(kept, Question.SPACE))


def test_a_reading_of_one_vm_changes_only_that_vm():
    first = realistic_inventory()
    vm = vm_entry(later(first), "ERP") | {"ProcessorCount": 7}
    known = merge(first, part_of(later(first), vms=[vm]), ReadingExtent(vms=(vm["Id"].lower(),)))
    changes = changes_since(cluster_of(first).readings.own, cluster_of(known).readings.own)
    assert [(change.name, change.fact) for change in changes] == [("ERP", "processors")]
    assert (vm_entry(known, "ERP")["LastRead"], known["collected"]) == (later(first)["collected"], first["collected"])
    assert cluster_of(known).gaps.last_known == ()


@pytest.mark.slow
def test_readings_node_by_node_add_up_to_a_whole_one():
    first = realistic_inventory()
    second, gone = later(first), vm_entry(first, "ERP")["Id"]
    role = next(entry["OwnerGroup"] for entry in second["resources"] if entry.get("VmId") == gone)
    second["vms"] = [vm for vm in second["vms"] if vm["Id"] != gone]
    second["groups"] = [entry for entry in second["groups"] if entry["Name"] != role]
    second["resources"] = [entry for entry in second["resources"] if entry["OwnerGroup"] != role]
    host_entry(second, "ELM")["VMHost"]["MemoryCapacity"] = 512 * GIB
    known = merge(first, second | {"hosts": [], "vms": []}, ReadingExtent(cluster=True))
    for host in second["hosts"]:
        assert (len(known["hosts"]), len(known["vms"])) == (3, len(second["vms"]))
        vms = [vm for vm in second["vms"] if vm["ComputerName"] == host["ComputerName"]]
        known = merge(known, part_of(second, hosts=[host], vms=vms), ReadingExtent(nodes=(host["ComputerName"],)))
    assert settings(cluster_of(known)) == settings(cluster_of(second)) != settings(cluster_of(first))
    assert "LastRead" not in json.dumps(known)


def labs_of(inventories, folder):
    since = []
    for number, inventory in enumerate(inventories):
        file, lab = folder / f"{number}.json", folder / f"{number}.hvlab"
        file.write_text(json.dumps(inventory), encoding="utf-8")
        assert main(["inventory", str(file), "-o", str(lab), *since]) == 0
        since = ["--since", str(lab)]
        yield Lab.open(lab).world.cluster


@pytest.mark.slow
def test_reading_a_lab_again_keeps_a_silent_node_with_its_first_time(tmp_path, capsys):
    first = realistic_inventory()
    host_entry(first, "ASH")["VMHost"]["MemoryCapacity"] = 768 * GIB
    old, _, new = labs_of((first, later(first, ": node"), later(first, ": node", hours=2)), tmp_path)
    assert settings(new) == settings(old)
    assert changes_since(old.readings.own, new.readings.own) == ()
    assert [part.date for part in last_known_of(new, new.nodes[2])] == [old.readings.own.date]
    assert any(gap.topic is Topic.NODE for gap in doubts(new, Question.FAILOVER))
    assert "hvgui shows the hardware of ASH as read on" in capsys.readouterr().out


@pytest.mark.slow
def test_what_a_lab_has_only_assumed_does_not_become_last_known(tmp_path):
    first = later(realistic_inventory(), ": node")
    _, new = labs_of((first, later(first)), tmp_path)
    assert (new.gaps.last_known, source_of(new, Topic.NODE_MEMORY, new.nodes[2]).is_stand_in) == ((), True)
