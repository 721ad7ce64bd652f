"""Findings that are gone only in the lab are told, because the real cluster still has them."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cluster.records.past_readings import ClusterAsRead
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.values.units import GIB
from hvgui.lab.health.check import first_look
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.health.only_in_lab import packed_as_read
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.running.session import Session
from hvgui.requests.health.risks import AcceptRisk
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.inventories.measured_inventories import inventory, vm

pytestmark = pytest.mark.slow

NIGHT = "patch-night:interrupts"
WITNESS = {"QuorumType": "Majority", "QuorumResource": "File Share Witness", "SharePath": "\\\\NAS\\w"}


def _file(folder: Path, *, priority: int = 0, month: int = 11, **of_vm: Any) -> Path:
    """Write a cluster whose first VM doesn't start after a failure, unless it gets a priority."""
    vms = (vm(0, Name="WEB", **of_vm), vm(1, "N2", Name="FILES"))
    groups = [
        {"Name": one["Name"], "GroupType": "VirtualMachine", "OwnerNode": one["ComputerName"], "Priority": number}
        for one, number in zip(vms, (priority, 2000), strict=True)
    ]
    resources = [{"OwnerGroup": one["Name"], "VmId": one["Id"], "PossibleOwners": []} for one in vms]
    collected = f"2026-{month}-25T08:00:00Z"
    content = inventory(*vms, groups=groups, resources=resources, quorum=WITNESS, collected=collected)
    (folder / f"{month}.json").write_text(json.dumps(content), encoding="utf-8")
    return folder / f"{month}.json"


def _fixed(folder: Path) -> tuple[Lab, str]:
    lab = Lab.inventory(_file(folder))
    health = lab.health()
    assert health.is_critical and health.only_in_lab == ()
    lab.fix(health.findings[0])
    lab.run_until_idle()
    return lab, health.findings[0].key


def _gone(lab: Lab) -> list[str]:
    return [finding.key for finding in lab.health().only_in_lab]


def test_command_and_report_tell_the_fix_of_a_saved_lab(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab, key = _fixed(tmp_path)
    lab.save(tmp_path / "fixed.hvlab")
    command = ["health", str(tmp_path / "fixed.hvlab"), "--strict"]
    assert cli.main([*command, "--json"]) == 1
    answer = json.loads(capsys.readouterr().out)
    assert [(real["key"], real["severity"]) for real in answer["only_in_lab"]] == [(key, "critical")]
    assert answer["rating"] == "bad" != answer["rating_in_lab"]
    assert answer["verdict"].endswith("1 critical finding is gone only in the lab, not in the real cluster.")
    assert cli.main([*command, "--html", str(tmp_path / "health.html")]) == 1
    for text in (capsys.readouterr().out, (tmp_path / "health.html").read_text(encoding="utf-8"), repr(lab.health())):
        assert answer["verdict"] in text and answer["only_in_lab"][0]["title"] in text


def test_first_look_tells_it_and_an_accepted_risk_does_not_count(tmp_path: Path) -> None:
    lab, key = _fixed(tmp_path)
    assert [finding.key for finding in first_look(lab.world.cluster).only_in_lab] == [key]
    lab.ask(AcceptRisk(key))
    assert _gone(lab) == [] and not lab.health().is_critical


def test_later_reading_says_whether_the_real_cluster_still_has_a_finding(tmp_path: Path) -> None:
    lab, key = _fixed(tmp_path)
    unchanged = lab.fork()
    unchanged.add_readings(_file(tmp_path, month=12))
    lab.add_readings(_file(tmp_path, month=12, priority=2000))
    assert (_gone(unchanged), _gone(lab)) == ([key], [])
    sound = Lab.inventory(_file(tmp_path, priority=2000))
    sound.add_readings(_file(tmp_path, month=12))
    assert (key, True) in [(real.key, real.is_later) for real in sound.health().only_in_lab]


def test_value_that_is_entered_for_an_unread_one_is_no_fix(tmp_path: Path) -> None:
    lab = Lab.inventory(_file(tmp_path, priority=2000, MemoryStartup=None, MemoryAssigned=None))
    unread = [finding.key for finding in lab.health().findings if finding.key.startswith("not-read")]
    lab.ask("correct-vm-size", vm="WEB", memory=8 * GIB)
    assert set(unread) - {finding.key for finding in lab.health().findings}
    assert _gone(lab) == []


@pytest.mark.parametrize("as_read", [ClusterAsRead(), ClusterAsRead(b"damaged")])
def test_stored_findings_stand_in_for_the_cluster_as_it_was_read(as_read: ClusterAsRead, tmp_path: Path) -> None:
    lab, key = _fixed(tmp_path)
    lab.world.cluster.put(replace(lab.world.cluster.readings, as_read=as_read))
    assert _gone(lab) == [finding.key for finding in first_look(lab.world.cluster).only_in_lab] == [key]


def test_open_lab_tells_a_finding_of_the_complete_check_until_undo(tmp_path: Path) -> None:
    record = import_inventory(_file(tmp_path, priority=2000)).record
    # Its clients notice even a short blackout, which only a simulated patch night shows.
    busy = replace(record.vms[0], clients=Clients(5, video=VideoStream(buffer_seconds=0.01)))
    record = replace(record, vms=(busy, record.vms[1]))
    record = replace(record, readings=replace(record.readings, as_read=packed_as_read(record)))
    session = Session.new(record, path=tmp_path / "open.hvlab")
    session.start()
    try:
        assert session.submit(TurnOffVm(busy.id)).result(60).accepted
        assert NIGHT in [finding.key for finding in session.check_health().result(60).only_in_lab]
        assert session.undo().result(60).accepted
        undone = session.check_health().result(60)
        assert undone.only_in_lab == () and undone.finding(NIGHT) is not None
    finally:
        session.close()


def test_caveat_names_a_single_finding(tmp_path: Path) -> None:
    lab, _ = _fixed(tmp_path)
    assert lab_caveat(lab.world.cluster).endswith(f"not in the real cluster: {lab.health().only_in_lab[0].title}.")
