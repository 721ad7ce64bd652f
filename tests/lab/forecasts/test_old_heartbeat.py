"""A heartbeat from before a shutdown says nothing about the next start."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.exchange.inventory.gaps_and_faults.writing import gap_sections
from hvgui.lab.forecasts.observed.health_changes import quick_findings
from tests.harness.inventories.read_in_full import full_inventory, imported, vm_in

OF_HEARTBEAT = {"guest-silent", "guest-application", "no-heartbeat", "may-not-shut-down"}


def lab_with(heartbeat: str, folder: Path) -> Lab:
    inventory = full_inventory()
    vm_in(inventory, "WEB")["Heartbeat"] = heartbeat
    return imported(inventory, folder)


def do(lab: Lab, *requests: str) -> None:
    for request in requests:
        lab.ask(request, vm="WEB")
        lab.run_until_idle()


def said_of_heartbeat(lab: Lab) -> set[str]:
    in_health = {finding.kind for finding in quick_findings(lab.world.cluster, lab.world.now_ns).values()}
    in_checks = {problem.code for problem in lab.forecast("shut-down", vm="WEB").problems}
    return (in_health | in_checks) & OF_HEARTBEAT


@pytest.mark.slow(but=["LostCommunication-turn-off start"])
@pytest.mark.parametrize("requests", ["turn-off start", "reset", "restart"])
@pytest.mark.parametrize("heartbeat", ["LostCommunication", "OkApplicationsCritical"])
def test_boot_ends_what_the_heartbeat_has_said(heartbeat: str, requests: str, tmp_path: Path) -> None:
    lab = lab_with(heartbeat, tmp_path)
    assert said_of_heartbeat(lab)

    do(lab, *requests.split())

    assert said_of_heartbeat(lab) == set()
    assert lab.vms["WEB"].heartbeat is None
    assert "faults" not in gap_sections(lab.world.cluster)


def test_start_is_not_blamed_for_the_guest_that_hung_before(tmp_path: Path) -> None:
    lab = lab_with("LostCommunication", tmp_path)
    do(lab, "turn-off")

    assert "stopped answering" not in str(lab.forecast("start", vm="WEB"))


def test_saved_guest_still_hangs_when_it_resumes(tmp_path: Path) -> None:
    lab = lab_with("LostCommunication", tmp_path)

    do(lab, "save", "start")

    assert "guest-silent" in said_of_heartbeat(lab)


@pytest.mark.slow
def test_critical_application_ends_with_the_boot_of_its_guest(tmp_path: Path) -> None:
    lab = lab_with("OkApplicationsCritical", tmp_path)
    assert "guest-application" in said_of_heartbeat(lab)

    do(lab, "reset")

    assert said_of_heartbeat(lab) == set()
