"""A request on something that wasn't read is accepted as unknown. It changes nothing, and gets no commands."""

import json
from pathlib import Path

import pytest

from hvgui import Lab, RefusedError
from hvgui.cli import main
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.requests.core.problems import NOT_SIMULATED
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.simulation.named_requests import requests_named
from tests.harness.inventories.read_in_full import imported
from tests.harness.inventories.withheld_facts import RUNNING_VM, TARGET, Json, sound_inventory, with_failed_query

DISKS = ("Get-VMHardDiskDrive", "HardDrives")
CASES: dict[str, tuple[tuple[str, str], Json]] = {
    "take-snapshot": (DISKS, {}),
    "expand-disk": (DISKS, {"slot": "SCSI 0:0", "size": "120 GB"}),
    "move-storage": (DISKS, {"volume": "Data2"}),
    "remove-disk": (DISKS, {"slot": "SCSI 0:1"}),
    "revert": (("Get-VMSnapshot", "Checkpoints"), {}),
    "set-dvd-drive": (("Get-VMDvdDrive", "DvdDrives"), {}),
    "remove-adapter": (("Get-VMNetworkAdapter", "NetworkAdapters"), {}),
    "release-devices": (("Get-VMAssignableDevice", "AssignedDevices"), {}),
}
"""Each request with the query that fails, the key that it would have read, and its values."""


def lab_without(folder: Path, query: str, key: str) -> Lab:
    return imported(with_failed_query(sound_inventory(), 0, query, key), folder)


@pytest.mark.slow(but=["expand-disk"])
@pytest.mark.parametrize("kind", CASES)
def test_request_is_unknown_when_what_it_works_on_was_not_read(tmp_path: Path, kind: str) -> None:
    failure, values = CASES[kind]
    values = {"vm": RUNNING_VM, **values}
    lab = lab_without(tmp_path, *failure)
    cluster = lab.world.cluster
    before = dict(cluster.vms)

    forecast = lab.forecast(kind, **values)
    assert forecast.result == "unfinished"
    assert forecast.brief is not None
    assert forecast.brief.rating is Rating.UNKNOWN

    script = copied_requests(requests_in_lab(requests_named(cluster, kind, values), cluster))
    assert script
    assert all(line.startswith("#") for line in script.splitlines())

    assert lab.ask(kind, **values) is None
    assert [warning.code for warning in lab.warnings] == [NOT_SIMULATED]
    assert cluster.vms == before


def test_refusal_stands_when_it_rests_on_what_was_read(tmp_path: Path) -> None:
    with pytest.raises(RefusedError, match="characters") as refused:
        lab_without(tmp_path, *DISKS).ask("take-snapshot", vm=RUNNING_VM, name="x" * 500)
    assert "no disks" not in str(refused.value)
    with pytest.raises(RefusedError, match="has no disk at"):
        imported(sound_inventory(), tmp_path).ask("expand-disk", vm=RUNNING_VM, slot="SCSI 0:5", size="120 GB")


@pytest.mark.slow
def test_runbook_names_the_request_that_it_leaves_out(tmp_path: Path) -> None:
    lab = lab_without(tmp_path, *DISKS)
    lab.ask("take-snapshot", vm=RUNNING_VM)
    lab.ask("set-notes", vm=RUNNING_VM, notes="Patched")
    script, report = lab.save_runbook(tmp_path / "runbook.ps1")
    assert "Checkpoint-VM" not in script.read_text(encoding="utf-8-sig")
    assert "Do it by hand" in report.read_text(encoding="utf-8")


@pytest.mark.slow
def test_json_of_ask_says_whether_the_answer_is_unknown(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "wood.hvlab"
    lab_without(tmp_path, *DISKS).save(path)

    def outcome_of(*arguments: str) -> tuple[str, bool]:
        main(["ask", str(path), *arguments, f"vm={RUNNING_VM}", "--json"])
        (outcome,) = json.loads(capsys.readouterr().out)["outcomes"]
        return outcome["result"], outcome["unknown"]

    assert outcome_of("take-snapshot") == ("unfinished", True)
    assert outcome_of("live-migrate", f"to={TARGET}") == ("succeeded", True)
    assert outcome_of("set-notes", "notes=Patched") == ("succeeded", False)
