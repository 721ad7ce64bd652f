"""No answer on a real cluster is green, or calls a finding gone, beside a fault that says otherwise."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.storage.volume_space import SpaceLedger, StoragePlace
from hvgui.cluster.values.units import GIB, MIB
from hvgui.gui.details.failure_forecast import node_forecast_of
from hvgui.gui.features.health.what_if.answer import case_brief
from hvgui.gui.space.space_parts import SpaceChange, SpacePartKind, space_picture
from hvgui.gui.space.storage_paths import volume_reach
from hvgui.lab.health.check import check_health, first_look
from hvgui.lab.what_if.analysis import drive_cases
from hvgui.lab.what_if.failure_preview import preview_failure
from hvgui.lab.what_if.trial import run_trial
from hvgui.lab.what_if.trial_verdicts import with_verdict
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.answers.every_place import disagreements
from tests.harness.inventories.read_in_full import Json, disk_entry, full_inventory, imported, vm_in

pytestmark = pytest.mark.slow

SAMPLE = Path(__file__).parents[3] / "resources" / "samples" / "inherited-october.json"


def web_alone(state: str = "Running", volume_state: str = "Online", free_bytes: int = 900 * GIB) -> Json:
    """Return a cluster in which any node can fail, with WEB alone on Volume2."""
    inventory = full_inventory()
    folder = r"C:\ClusterStorage\Volume2"
    partition = {"FileSystem": "CSVFS", "Size": 1000 * GIB, "FreeSpace": free_bytes}
    info = {"FriendlyVolumeName": folder, "Partition": partition}
    volume = {"Name": "Cluster Disk 2", "State": volume_state, "OwnerNode": "OAK", "SharedVolumeInfo": [info]}
    inventory["sharedVolumes"].append(volume)
    vm_in(inventory, "WEB").update(State=state, HardDrives=[disk_entry(rf"{folder}\WEB\WEB.vhdx")])
    vm_in(inventory, "BIG").update(MemoryStartup=16 * GIB, MemoryAssigned=16 * GIB, MemoryDemand=4 * GIB)
    return inventory


def failed_web() -> Json:
    inventory = web_alone("Off")
    vm_in(inventory, "WEB")["MemoryAssigned"] = 0
    next(group for group in inventory["groups"] if group["Name"] == "WEB")["State"] = "Failed"
    return inventory


def sample() -> Json:
    inventory: Json = json.loads(SAMPLE.read_text(encoding="utf-8"))
    return inventory


@pytest.mark.parametrize(
    ("inventory", "rating"),
    [
        (web_alone("PausedCritical", free_bytes=90 * MIB), Rating.BAD),
        (web_alone("PausedCritical", volume_state="Failed"), Rating.BAD),
        (failed_web(), Rating.WARNING),
    ],
)
def test_every_place_names_the_vm_that_no_failover_starts(inventory: Json, rating: Rating, tmp_path: Path) -> None:
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster
    web = cluster.vms[lab.vms["WEB"].id]
    outcome = with_verdict(FailureVerdicts(cluster), run_trial(lab.world, WhatIfCase(WhatIfKind.CRASH, (web.owner,))))
    line = node_forecast_of(cluster, outcome)
    what_if = case_brief(outcome, cluster)
    card = check_health(lab.world).cards[0]
    dialog = preview_failure(lab.world, [CrashNode(web.owner)], lambda: None).brief
    in_dialog = " ".join((dialog.sentence, *(remark.text for remark in dialog.remarks)))
    assert {line.tone, what_if.rating, card.rating, dialog.rating} == {rating}
    for text in (line.verdict, what_if.sentence, card.answer, in_dialog, lab.what_if().conclusion):
        assert "WEB" in text
    assert "All would" not in dialog.outcome
    assert what_if.figures_text.startswith("1 VM stays offline")
    lab.crash(cluster.nodes[web.owner].name)
    lab.run(minutes=10)
    assert not lab.vms["WEB"].is_running


def test_missing_parent_disk_is_amber_wherever_a_crash_is_tried(tmp_path: Path) -> None:
    inventory = web_alone()
    parent = r"C:\ClusterStorage\Volume2\WEB\base.vhdx"
    vm_in(inventory, "WEB")["HardDrives"][0].update(VhdType="Differencing", ParentPaths=[parent], MissingParent=parent)
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster
    web = cluster.vms[lab.vms["WEB"].id]
    outcome = with_verdict(FailureVerdicts(cluster), run_trial(lab.world, WhatIfCase(WhatIfKind.CRASH, (web.owner,))))
    assert (outcome.value.answer, outcome.rating) == ("unknown", Rating.WARNING)
    assert "WEB" in node_forecast_of(cluster, outcome).gist
    assert list(disagreements(lab)) == []


@pytest.mark.parametrize("state", ["Running", "PausedCritical"])
def test_stopping_vms_fixes_no_finding_but_removing_the_cause_does(state: str, tmp_path: Path) -> None:
    inventory = web_alone(state, free_bytes=90 * MIB)
    vm_in(inventory, "DYN")["Version"] = "5.0"
    lab = imported(inventory, tmp_path)
    keys = ("volume-full:volume2", "cannot-move:dyn")
    lab.turn_off("WEB")
    lab.turn_off("DYN")
    report = check_health(lab.world)
    assert [finding.severity.value for finding in report.findings if finding.key in keys] == ["critical"] * 2
    assert report.only_in_lab == ()
    lab.extend_volume("Volume2", "3000 GB")
    lab.run_until_idle()
    assert [finding.key for finding in first_look(lab.world.cluster).only_in_lab] == ["volume-full:volume2"]


def with_unread_node(folder: Path) -> Lab:
    inventory = sample()
    inventory["hosts"] = [host for host in inventory["hosts"] if host["ComputerName"] != "LARK-HV3"]
    inventory["vms"] = [vm for vm in inventory["vms"] if vm["ComputerName"] != "LARK-HV3"]
    inventory["problems"] = [{"where": "LARK-HV3", "message": "Access is denied.", "cause": "denied"}]
    return imported(inventory, folder)


def test_volume_of_a_pool_shows_no_access_and_no_leftovers_that_were_not_read(tmp_path: Path) -> None:
    cluster = with_unread_node(tmp_path).world.cluster
    volume = next(volume for volume in cluster.volumes.values() if volume.name == "Databases")
    assert volume_reach(cluster, volume, {}).rating is Rating.UNKNOWN
    use = SpaceLedger(StoragePlace(volume.id)).use_in(cluster)
    parts = space_picture(cluster, use, SpaceChange(), None).parts
    assert [part.label for part in parts if part.kind is SpacePartKind.NO_VM] == ["Unread files"]


def test_patch_night_is_not_green_beside_an_unread_node(tmp_path: Path) -> None:
    assert check_health(with_unread_node(tmp_path).world).cards[2].rating is not Rating.GOOD


def test_no_drive_failure_is_green_beside_an_offline_volume(tmp_path: Path) -> None:
    inventory = sample()
    inventory["sharedVolumes"][3]["State"] = "Offline"
    world = imported(inventory, tmp_path).world
    card = first_look(world.cluster).cards[1]
    assert (card.rating, card.answer) == (Rating.BAD, "1 volume is offline already")
    outcome = run_trial(world, drive_cases(world.cluster, with_nodes=False)[0])
    what_if = case_brief(with_verdict(FailureVerdicts(world.cluster), outcome), world.cluster)
    assert what_if.rating is Rating.BAD
    assert what_if.sentence.endswith("Test stays offline")


@pytest.mark.parametrize("is_explained", [True, False])
def test_stopped_vm_has_only_lost_its_storage_if_no_offline_volume_explains_it(
    is_explained: bool, tmp_path: Path
) -> None:
    lab = imported(web_alone("OffCritical", "Offline" if is_explained else "Online"), tmp_path)
    kinds = {finding.kind for finding in first_look(lab.world.cluster).findings}
    assert ("vm-without-storage" in kinds) != is_explained
    if is_explained:
        lab.ask("bring-volume-online", volume="Volume2")
    lab.start("WEB")
    assert any(problem.code == "vm-without-storage" for problem in lab.warnings) != is_explained


def test_failed_vm_with_a_logged_error_gets_one_warning_and_no_unknown_cause(tmp_path: Path) -> None:
    lab = imported(failed_web(), tmp_path)
    cluster = lab.world.cluster
    logged = ReportedFault(BadState.START_FAILED, vm=lab.vms["WEB"].id)
    cluster.put(replace(cluster.gaps, faults=(*cluster.gaps.faults, logged)))
    assert not any("cause isn't known" in finding.sentence for finding in first_look(cluster).findings)
    lab.start("WEB")
    (problem,) = lab.warnings
    assert problem.message.startswith("WEB failed on the real cluster, and hasn't started there since.")
    assert "cause isn't known" not in problem.message
