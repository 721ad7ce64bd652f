"""One thing is wrong in the inventory of a sound cluster: it gives one finding, and no card promises too much."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.health.check import check_health, first_look, validate
from hvgui.lab.health.trial import try_fix
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, ValidationProgress
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.health.report import PATCH_NIGHT, HealthReport
from hvgui.requests.verdicts.node_statements import quorum_statement
from tests.harness.inventories.kept_imports import import_once

Json = dict[str, Any]
Read = Callable[[Callable[[Json], object]], Cluster]
SOUND = Path(__file__).parents[2] / "data" / "inventories" / "sound.json"
SQL1 = 2


@pytest.fixture
def read(tmp_path: Path) -> Read:
    def spoiled(spoil: Callable[[Json], object]) -> Cluster:
        content, path = json.loads(SOUND.read_text(encoding="utf-8")), tmp_path / "spoiled.json"
        spoil(content)
        path.write_text(json.dumps(content), encoding="utf-8")
        return Cluster(import_once(path).record)

    return spoiled


def _unread(content: Json) -> None:
    del content["hosts"][2]
    content["vms"] = [vm for vm in content["vms"] if vm["ComputerName"] != "HV3"]
    content["problems"] = [{"where": "HV3", "message": "Access denied"}]


def _pass_through(content: Json) -> None:
    content["vms"][SQL1]["HardDrives"].append({"DiskNumber": 4, "ControllerType": "SCSI", "ControllerLocation": 1})


def _network_down(content: Json) -> None:
    for interface in content["networkInterfaces"]:
        if interface["Network"] == "LM":
            interface["State"] = "Failed"


CAUSES: dict[str, tuple[str, Callable[[Json], object]]] = {
    "not-read:nodes": ("critical", _unread),
    "pass-through:sql1": ("warning", _pass_through),
    "witness-inside": ("warning", lambda content: content["quorum"].update(SharePath="\\\\file.corp\\witness")),
    "guest-silent:sql1": ("warning", lambda content: content["vms"][SQL1].update(Heartbeat="LostCommunication")),
    "network:lm is down": ("warning", _network_down),
    "storage:volume1": (
        "critical",
        lambda content: content["sharedVolumes"][0]["SharedVolumeInfo"].update(MaintenanceMode=True),
    ),
}


@pytest.mark.slow(but=["witness-inside"])
@pytest.mark.parametrize("key", CAUSES)
def test_cause_is_one_finding(key: str, read: Read) -> None:
    severity, spoil = CAUSES[key]
    assert [(found.key, found.severity) for found in first_look(read(spoil)).findings] == [(key, severity)]


@pytest.mark.slow
def test_cards_are_unknown_if_a_node_was_not_read(read: Read) -> None:
    cards = check_health(new_world(read(_unread).record())).cards
    assert {card.detail for card in cards if card.key != "storage"} == {"HV3 couldn't be read"}
    # As in Plan maintenance, the blackouts of the VMs that were read come before what isn't known.
    assert [card.rating for card in cards] == [Rating.UNKNOWN, Rating.UNKNOWN, Rating.WARNING, Rating.UNKNOWN]


@pytest.mark.slow
def test_pass_through_disk_is_only_doubted_without_a_cluster_disk(read: Read) -> None:
    def with_cluster_disk(content: Json) -> None:
        _pass_through(content)
        content["disks"] = [{"Name": "Raw", "OwnerGroup": "SQL1", "OwnerNode": "HV1", "Size": 2**36}]

    assert first_look(read(_pass_through)).cards[0].rating is Rating.UNKNOWN
    assert first_look(read(with_cluster_disk)).finding("pass-through:sql1") is None


def test_missing_heartbeat_is_not_told_as_missing_services(read: Read) -> None:
    silent = {"Heartbeat": "NoContact", "GuestSystem": None, "IPAddresses": []}
    (finding,) = first_look(read(lambda content: content["vms"][SQL1].update(silent))).findings
    assert "If its guest lacks integration services" in finding.consequence


def test_verdict_tells_that_the_patch_night_was_not_checked() -> None:
    report = HealthReport("C", 0, (), (), is_complete=True)
    assert report.verdict == "C has no findings in what was checked."
    assert replace(report, not_checked=(PATCH_NIGHT,)).verdict == "C has no findings, but a patch night wasn't checked."


@pytest.mark.slow
def test_stopped_vms_are_counted_once_and_memory_is_not_blamed_for_a_switch() -> None:
    cluster = Cluster(import_inventory(SOUND.with_name("unsound.json")).record)
    consequences = {finding.kind: finding.consequence for finding in first_look(cluster).findings}
    assert consequences["vm-too-large"].endswith("stops 4 VMs to make room, and they stay offline.")
    assert consequences["old-checkpoint"].startswith("It takes an unknown amount of space on Volume2")
    plan = ValidationPlan(tuple(test for test in ALL_TESTS if test.id == "cluster.spare-memory"))
    sentence = validate(cluster, plan, ValidationProgress()).results[0].findings[0].sentence
    assert "enough memory for" in sentence
    assert "PROXY" not in sentence


@pytest.mark.slow
def test_a_witness_that_the_inventory_does_not_mention_is_called_assumed(read: Read, tmp_path: Path) -> None:
    def forget_quorum(content: Json) -> None:
        witness = content.pop("quorum")["QuorumResource"]
        content["resources"] = [one for one in content["resources"] if one.get("Name") != witness]

    (finding,) = (one for one in first_look(read(forget_quorum)).findings if one.key == "no-witness")
    assert finding.title == "The witness is only assumed"
    assert finding.consequence.startswith("hvgui assumes a file share witness.")
    assert "The quorum model isn't specified" in str(import_inventory(tmp_path / "spoiled.json").findings)


@pytest.mark.slow
@pytest.mark.parametrize("state", ["Online", "Failed"])
def test_a_witness_is_not_called_missing_because_a_property_was_not_read(read: Read, state: str) -> None:
    def kinds(without: str) -> set[str]:
        def forget(content: Json) -> None:
            content["quorum"]["State"] = state
            content["quorum"].pop(without, None)

        return {finding.kind for finding in first_look(read(forget)).findings if not finding.is_gap}

    fully_read = kinds(without="")
    assert bool(fully_read) is (state == "Failed")
    for name in json.loads(SOUND.read_text(encoding="utf-8"))["quorum"]:
        assert kinds(without=name) <= fully_read, name


@pytest.mark.slow
def test_a_restored_witness_is_waited_for_instead_of_being_restored_again(read: Read) -> None:
    def fail_witness_of_two_nodes(content: Json) -> None:
        content["quorum"]["State"] = "Failed"
        for node in content["nodes"][2:]:
            node["NodeWeight"] = node["DynamicWeight"] = 0

    def fixes() -> list[str]:
        return [finding.fix.advice for finding in first_look(world.cluster).findings if finding.kind == "no-spare-vote"]

    world = new_world(read(fail_witness_of_two_nodes).record(), 0)
    (advice,) = fixes()
    assert advice.startswith("Restore the witness")

    assert run.apply(world, RestoreWitnessShare(), Recorder()).accepted
    (advice,) = fixes()
    assert advice.endswith("estimated to take up to 15 min.")
    assert quorum_statement(world.cluster).remedy == advice

    run.advance_to(world, world.now_ns + 16 * 60 * NANOSECONDS, Recorder())
    assert fixes() == []


@pytest.mark.slow
def test_a_vm_that_stays_offline_itself_fits_on_no_other_node(read: Read) -> None:
    def enlarge(content: Json) -> None:
        vm = content["vms"][SQL1]
        for host in content["hosts"]:
            if host["ComputerName"] == vm["ComputerName"]:
                host["ComputerSystem"]["TotalPhysicalMemory"] = host["VMHost"]["MemoryCapacity"] = 2**41
        vm.update(MemoryStartup=2**40, MemoryAssigned=2**40, DynamicMemoryEnabled=False)

    titles = [one.title for one in first_look(read(enlarge)).findings if one.kind == "vm-too-large"]
    assert titles == ["SQL1 fits on no other node"]


@pytest.mark.slow
@pytest.mark.parametrize("is_read", [True, False])
def test_fix_only_promises_a_restart_if_all_vms_were_read(is_read: bool, read: Read) -> None:
    def spoil(content: Json) -> None:
        content["vms"][SQL1]["DvdDrives"] = [{"Path": "D:\\iso\\setup.iso"}]
        for name in () if is_read else ("MemoryStartup", "MemoryAssigned"):
            del content["vms"][0][name]

    world = new_world(read(spoil).record())
    (finding,) = (one for one in check_health(world).findings if "iso" in one.kind)
    assert try_fix(world, finding).after.rating is (Rating.GOOD if is_read else Rating.UNKNOWN)


def test_list_of_vms_is_not_told_that_it_has_only_one_node(tmp_path: Path) -> None:
    path = tmp_path / "list.json"
    path.write_text('[{"Name": "A", "MemoryStartup": 4294967296, "State": "Running"}]', encoding="utf-8")
    findings = Lab.load(path).health().findings
    assert findings
    assert "single-node" not in [finding.key for finding in findings]
