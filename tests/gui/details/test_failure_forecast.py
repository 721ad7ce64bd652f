"""The card on a VM's page that says what the failure of its node would do."""

import json
from concurrent.futures import Future
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Unwatched
from hvgui.gui.details.failure_forecast import FailureForecast, FailureText, failure_forecast_of, node_forecast_of
from hvgui.gui.details.idle_status import IdleStatus
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.small_cluster import small_record, small_vm

SOUND = Path(__file__).parents[2] / "data" / "inventories" / "sound.json"


def test_second_fault_does_not_promise_the_restart_of_a_vm_with_an_iso_on_its_node(tmp_path: Path) -> None:
    inventory = json.loads(SOUND.read_bytes())
    inventory["vms"][0]["DvdDrives"] = [{"Path": r"\\HV2\iso\setup.iso"}]
    inventory["hosts"][2]["Switches"][0]["SwitchType"] = "Private"
    path = tmp_path / "two faults.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    world = Lab.inventory(path).world
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == "DC1")

    card = failure_forecast_of(world.cluster, vm, run_trial(world, WhatIfCase(WhatIfKind.CRASH, (vm.owner,))))

    assert (card.tone, card.gist) == (Rating.BAD, "It may not restart if HV2 fails.")
    assert card.verdict == "The cluster can't sustain a failure of HV2, and the VM may not restart"
    assert card.why.startswith("The VM restarts in the simulation, but a file of DC1 is on a share inside the cluster.")


def test_pages_name_the_vm_that_no_node_can_host() -> None:
    vms = (small_vm(0, 0, gigabytes=20), small_vm(1, 1, gigabytes=14), small_vm(2, 2, gigabytes=14), small_vm(3, 0))
    world = new_world(small_record(vms, 3), 3)
    outcome = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (vms[0].owner,)))

    assert node_forecast_of(world.cluster, outcome).why.startswith("VM00 can't start because")
    assert failure_forecast_of(world.cluster, vms[3], outcome).verdict.endswith("but VM00 stays offline")
    assert failure_forecast_of(world.cluster, vms[0], outcome).gist == "It can't fail over."
    assert failure_forecast_of(world.cluster, vms[3], outcome).gist.endswith("can't sustain a failure of NODE1.")


@pytest.mark.parametrize(("gigabytes", "is_low"), [(4, False), (15, True)])
def test_restart_on_a_node_that_is_then_low_on_memory_has_its_own_remark(gigabytes: int, is_low: bool) -> None:
    vms = (small_vm(0, 0, gigabytes=14), small_vm(1, 1, gigabytes=gigabytes))
    world = new_world(small_record(vms, 2, PROFILES["2022"]), 3)

    card = failure_forecast_of(world.cluster, vms[0], run_trial(world, WhatIfCase(WhatIfKind.CRASH, (vms[0].owner,))))

    assert (card.tone, card.gist) == (Rating.GOOD, "It can fail over to NODE2.")
    assert "low on memory" not in card.why
    assert [remark.rating for remark in card.remarks if "low on memory" in remark.text] == [Rating.WARNING] * is_low


def test_green_line_leaves_the_failure_and_an_amber_remark_to_its_details(office_facts, monkeypatch) -> None:
    remark = Remark(Rating.WARNING, "NODE2 will be low on memory.", "", NO_SUBJECT)
    calm = IdleStatus(office_facts, office_facts)
    forecast = FailureText(Rating.GOOD, "The VM restarts", "4 connections are lost.", (remark,), "It can fail over.")
    monkeypatch.setattr(calm.forecast, "of", lambda _ref: forecast)
    vm = next(vm for vm in office_facts.cluster.vms.values() if vm.is_running)

    status = calm.of(vm_ref(vm.id))

    assert (status.tone, status.remarks) == (Rating.GOOD, (remark,))
    assert status.summary == f"{vm.name} is running. It can fail over."
    assert status.text == "The VM restarts. 4 connections are lost."


def test_unaffected_vm_says_what_its_forecast_waits_for_after_a_crash() -> None:
    world = new_world(small_record((small_vm(0, 0), small_vm(1, 1)), 5), 3)
    run.apply(world, CrashNode(world.cluster.vms[0].owner), Unwatched())
    run.advance_to(world, NANOSECONDS, Unwatched())
    vm = world.cluster.vms[1]

    card = failure_forecast_of(world.cluster, vm, run_trial(world, WhatIfCase(WhatIfKind.CRASH, (vm.owner,))))

    assert card.verdict == "It isn't known what happens if NODE2 fails"
    assert card.why == "It depends on where the VMs that are down or waiting now will restart."


def test_pages_name_the_vm_for_which_the_memory_is_too_little() -> None:
    vms = (small_vm(0, 0, gigabytes=12), small_vm(1, 0, gigabytes=12), small_vm(2, 1, gigabytes=12))
    world = new_world(small_record(vms, 2, PROFILES["2022"]), 3)
    outcome = run_trial(world, WhatIfCase(WhatIfKind.CRASH, (vms[0].owner,)))

    assert node_forecast_of(world.cluster, outcome).why == "Afterward, the other nodes don't have enough memory."
    assert failure_forecast_of(world.cluster, vms[0], outcome).verdict.endswith("but VM01 stays offline")


@pytest.mark.parametrize("change", [{"state": VmState.PAUSED}, {"owner": 2}])
def test_result_is_dropped_when_another_vm_changes(qtbot, office_facts, office_bridge, mock_session, change) -> None:
    trial = Future()
    trial.set_result("No trial was possible.")
    mock_session.try_case = lambda _case: trial
    forecast = FailureForecast(office_facts, office_facts)
    forecast.of(node_ref(0))
    forecast._query.hurry()
    qtbot.waitUntil(lambda: office_bridge.tick() or forecast.of(node_ref(0)).why == "No trial was possible.")

    vm = next(vm for vm in mock_session.cluster.vms.values() if vm.owner == 1 and vm.is_running)
    mock_session.put(replace(vm, **change))
    office_bridge.tick()

    assert forecast.of(node_ref(0)).verdict.endswith("...")
    forecast.stop()
