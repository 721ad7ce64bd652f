"""A script relies on no default of Windows: a new VM is the one that was rehearsed, and Eject names its drive."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.new_vm_settings import NEEDS_TPM
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.engine.engine_world import NODE1
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.inventories.one_host import desktop, host_record, server
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import differences, state_of
from tests.harness.runbooks.runbook_cases import NEW_ID
from tests.harness.runbooks.runbook_labs import OFF, RUNS, record_of, rehearsed

_NEW = NewVm("NEW1", NEW_ID, NODE1, 2 * GIB, generation=2, size_bytes=GIB)
_ISO = "\\\\files\\iso\\setup.iso"


@pytest.mark.slow
@pytest.mark.parametrize("changes", [{}, {"dynamic_memory": True, "generation": 1, "then_start": True}], ids=repr)
def test_new_vm_is_as_in_the_lab_whatever_the_defaults_and_each_setting_is_checked(
    changes: dict[str, Any], real: MockCluster
) -> None:
    rehearsal = rehearsed(record_of(), replace(_NEW, **changes))
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, isDesktop=True)
    run = real.run()
    assert run.code == 0, run.said
    assert differences(real.state(), rehearsal.after) == {}
    for command in ("Set-VM", "Set-VMMemory", "Set-VMProcessor"):
        quirks = {"isDesktop": True, "ignores": command, "skipsPreflight": True}
        real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, **quirks)
        assert real.run().code == 1, command


@pytest.mark.parametrize(
    ("release", "stated"),
    [("2012 R2", set()), ("2016", {"CheckpointType"}), ("2019", {"CheckpointType", "AutomaticCheckpointsEnabled"})],
)
def test_new_vm_only_gets_the_settings_that_its_release_has(release: str, stated: set[str]) -> None:
    text = _NEW.statements(Cluster(record_of(release)))
    assert {name for name in ("CheckpointType", "AutomaticCheckpointsEnabled") if name in text} == stated


@pytest.mark.parametrize(
    ("place", "changes", "gets_tpm", "is_warned"),
    [
        ("desktop", {}, True, False),
        ("server", {}, True, False),
        ("desktop", {"generation": 1}, False, True),
        ("desktop", {"system": "Windows 10"}, False, False),
        ("2025", {"volume": VOLUME1}, False, True),
        ("2012 R2", {"volume": VOLUME1}, False, True),
    ],
)
def test_windows_11_gets_a_tpm_on_a_host_and_a_warning_elsewhere(
    place: str, changes: dict[str, Any], gets_tpm: bool, is_warned: bool
) -> None:
    record = record_of(place) if place in PROFILES else host_record(desktop() if place == "desktop" else server())
    cluster = Cluster(record)
    request = replace(replace(_NEW, system="Windows 11"), **changes)
    (step,) = StandaloneSteps(cluster).of(requests_in_lab([request], cluster))
    assert not request.refusals(cluster)
    assert (NEEDS_TPM in [problem.code for problem in request.check(cluster)]) is is_warned
    assert any("Enable-VMTPM" in line for line in step.run) is gets_tpm
    assert any("TpmEnabled" in line for line in step.after) is gets_tpm


@pytest.mark.slow
def test_commands_for_a_tpm_work_before_the_first_start(real: MockCluster) -> None:
    host = Cluster(host_record(desktop()))
    text = replace(_NEW, system="Windows 11", size_bytes=0, then_start=True).statements(host)
    real.begin(state_of(host), text, host.profile.name, isDesktop=True)
    (run,) = real.paste(text)
    assert run.errors == []
    created = real.state()["vms"][-1]
    assert (created["hasTpm"], created["State"], created["checkpoints"]) == (True, "Running", [])


@pytest.mark.slow
@pytest.mark.parametrize(("name", "other_name"), [("Web [1]*", "Web 1b"), ("Twin", "Twin")])
def test_eject_takes_only_the_disc_of_its_own_vm(name: str, other_name: str, real: MockCluster) -> None:
    record = record_of()
    ejected = replace(record.vms[RUNS], name=name, dvd=DvdImage(_ISO))
    other = replace(record.vms[OFF], name=other_name, owner=ejected.owner, dvd=DvdImage(_ISO))
    rehearsal = rehearsed(replace(record, vms=(ejected, other, *record.vms[2:])), SetDvdDrive(RUNS))
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, pipedEjectDoesNothing=name != other_name)
    run = real.run()
    assert run.code == 0, run.said
    assert [vm["dvds"][0]["disc"] for vm in real.state()["vms"][:2]] == ["", _ISO]
