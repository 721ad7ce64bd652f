"""What an import finds stays true in the lab: after time has passed, in its file, and in an inventory of it."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.records.snapshots import grown_bytes, taken_text
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.values.units import GIB
from hvgui.requests.verdicts.assessment import assess
from hvgui.simulation.errors import RefusedError
from tests.harness.inventories.written_inventory import write_inventory

INVENTORIES = Path(__file__).parents[3] / "data" / "inventories"


def titles(lab: Lab, aspect: Aspect) -> list[str]:
    return [one.title for one in assess(lab.world.cluster, failures=False).troubles if one.aspect is aspect]


def rewritten(lab: Lab, folder: Path) -> Lab:
    write_inventory(lab.world.cluster.record(), folder / "written.json")
    return Lab.inventory(folder / "written.json")


def november_with(change: Callable[[Any], object], folder: Path) -> Lab:
    sections = json.loads((INVENTORIES / "november.json").read_text(encoding="utf-8"))
    change(sections)
    (folder / "changed.json").write_text(json.dumps(sections), encoding="utf-8")
    return Lab.inventory(folder / "changed.json")


@pytest.fixture(scope="module", params=["reopened", "written as an inventory"])
def november(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Lab:
    lab, folder = Lab.inventory(INVENTORIES / "november.json"), tmp_path_factory.mktemp("november")
    lab.run(seconds=5)
    if request.param != "reopened":
        return rewritten(lab, folder)
    lab.save(folder / "november.hvlab")
    return Lab.open(folder / "november.hvlab")


@pytest.mark.slow
def test_full_volume_and_its_old_checkpoint_are_facts(november: Lab) -> None:
    assert titles(november, Aspect.SPACE) == ["CSV3 is 97 % full"]
    vm = november.vms["FILE01"]
    (checkpoint,) = vm.snapshots
    assert taken_text(checkpoint) == "2025-09-01 10:00 UTC"
    assert round(grown_bytes(vm.snapshots, checkpoint.id, vm.current_snapshot, vm.disks) / GIB) == 900
    assert vm.disks[0].volume == november.volumes["CSV3"].id


@pytest.mark.slow(but=["reopened"])
def test_vms_that_cannot_move_are_facts(november: Lab) -> None:
    for vm, why in (("APP07", "sql2019.iso"), ("LIC01", "clustered"), ("ERPSQL01", "memory")):
        for node in november.nodes.where(lambda node, vm=vm: node != november.vms[vm].node):  # type: ignore[misc]
            with pytest.raises(RefusedError, match=why):
                november.live_migrate(vm, node.name)


@pytest.mark.slow
def test_missing_witness_missing_update_and_shared_node_are_facts(november: Lab) -> None:
    assert not model_of(november.world.cluster).has_witness
    assert [node.name for node in november.nodes if "KB5046615" not in node.installation.updates] == ["HV03"]
    assert november.vms["DC01"].node == november.vms["DC02"].node == "HV01"


def test_drive_keeps_its_warning_until_it_is_replaced(november: Lab) -> None:
    lab, warned = november.fork(), ["Drive 4 of HV02 reports Predictive Failure"]
    assert titles(lab, Aspect.POOL_DRIVES) == warned
    lab.ask("fail-drive", node="HV02", drive=4)
    lab.ask("restore-drive", node="HV02", drive=4)
    assert titles(lab, Aspect.POOL_DRIVES) == warned
    lab = november.fork()
    lab.ask("replace-drive", node="HV02", drive=4)
    lab.run(seconds=1)
    assert (titles(lab, Aspect.POOL_DRIVES), lab.pool.is_repairing) == ([], True)


@pytest.mark.slow
def test_validation_names_the_drive_and_the_missing_update(november: Lab) -> None:
    report = str([finding for test in november.validate().results for finding in test.findings])
    assert "Drive 4 of HV02 reports Predictive Failure." in report
    assert "KB5046615" in report


@pytest.mark.slow
def test_retired_drive_is_stated_although_all_volumes_are_healthy() -> None:
    assert titles(Lab.inventory(INVENTORIES / "december.json"), Aspect.POOL_DRIVES) == ["Drive 4 of HV02 has failed"]


@pytest.mark.slow
def test_other_troubles_stay_too(tmp_path: Path) -> None:
    def troubled(sections: Any) -> None:
        sections["networks"][1]["State"] = "Partitioned"
        next(one for one in sections["networkInterfaces"] if one["Network"] == "SMB2")["State"] = "Failed"
        sections["sharedVolumes"][1]["SharedVolumeInfo"][0]["RedirectedAccess"] = True
        sections["virtualDisks"][0]["HealthStatus"] = "Unhealthy"
        sections["nodes"][3]["State"] = "Paused"
        next(one for one in sections["vms"] if one["Name"] == "DC02")["State"] = "Off"
        next(one for one in sections["groups"] if one["Name"] == "DC02")["State"] = "Failed"

    first = november_with(troubled, tmp_path)
    first.run(seconds=30)
    for lab in (first, rewritten(first, tmp_path)):
        assert titles(lab, Aspect.NETWORK) == ["HV01's link to SMB2 is down", "The network SMB1 is partitioned"]
        assert titles(lab, Aspect.STORAGE) == ["CSV2 is in redirected access"]
        assert titles(lab, Aspect.NODE_STATE) == ["HV04 is paused"]
        assert titles(lab, Aspect.UNAVAILABLE) == ["1 VM is unavailable"]
        assert titles(lab, Aspect.POOL_HEALTH) == ["CSV1 is being repaired"]
    assert "CSV1 as unhealthy" in first.pool.doubt
    first.ask("heal-network", network="SMB1")
    assert titles(first, Aspect.NETWORK) == ["HV01's link to SMB2 is down"]
