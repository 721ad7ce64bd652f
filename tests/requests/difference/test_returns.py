"""Revert and Apply name each setting that goes back. The engine's own result is the judge."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import HeldSettings
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.vm_settings import (
    AutomaticActions,
    CheckpointType,
    DeviceKind,
    DvdImage,
    GuestMemory,
    HostDevice,
    IntegrationService,
    MemorySettings,
    Scheduling,
    StartDevice,
    TpmGuardian,
)
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.difference.changes import ComparedVm, find_changes
from hvgui.requests.difference.returns import foresee_return, restored_settings_text
from hvgui.requests.difference.vm_values import ChangeSubject
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import guest, lab_record

_LATER_VALUES = {
    "vcpus": 4,
    "memory": GuestMemory(MemorySettings(24 * GIB)),
    "processor_compatibility": True,
    "adapters": (replace(guest().adapters[0], vlan=7),),
    "scheduling": Scheduling(weight=200),
    "notes": "Later",
    "scsi_controllers": 3,
    "minimum_features": True,
    "allows_nesting": True,
    "dvd": DvdImage("\\\\files\\a.iso"),
    "more_dvds": (DvdImage("\\\\files\\b.iso"),),
    "dvd_slots": tuple[Slot, ...](),
    "start_order": (StartDevice.NETWORK, StartDevice.HARD_DISK),
    "tpm_guardians": (TpmGuardian("a", "b"),),
    "devices": (HostDevice(DeviceKind.PARTITION, "GPU"),),
    "virtual_sans": ("SAN",),
    "services_off": (IntegrationService.TIME,),
    "checkpoints": CheckpointType.STANDARD,
    "automatic_checkpoints": True,
    "storage_pause_seconds": 60.0,
    "automatic": AutomaticActions(delay_seconds=30),
}
_NO_SETTINGS = {"guest", "booted_vendor", "has_only_adapters", "without_adapters"}


def _changed_since_checkpoint(**values: object) -> World:
    world = new_world(lab_record(guest(state=VmState.OFF), profile=PROFILES["2022"]))
    assert run.apply(world, TakeSnapshot(0, "before"), Recorder()).accepted
    run.advance_to(world, 60 * 10**9, Recorder())
    world.cluster.put(replace(world.cluster.vms[0], **values))
    return world


def test_every_setting_that_a_checkpoint_holds_is_tried() -> None:
    assert set(HeldSettings.__struct_fields__) - _NO_SETTINGS <= set(_LATER_VALUES)


@pytest.mark.parametrize("field", _LATER_VALUES)
def test_setting_that_goes_back_has_the_row_that_the_result_shows(field: str) -> None:
    values = {field: _LATER_VALUES[field]}
    if field == "more_dvds":
        values["dvd"] = _LATER_VALUES["dvd"]
    world = _changed_since_checkpoint(**values)
    before = world.cluster.fork()
    data, *settings = foresee_return(before, 0, 1, keeps_present=False)
    assert run.apply(world, RevertVm(0), Recorder()).accepted
    compared = ComparedVm(before, before.vms[0], world.cluster, world.cluster.vms[0])
    assert (data.subject, data.rating) == (ChangeSubject.DATA, Rating.BAD)
    assert settings
    assert set(settings) == set(find_changes(compared, returns_to_checkpoint=True))


@pytest.mark.parametrize("going_back", [RevertVm(0), ApplySnapshot(0, 1, takes_first=True)])
def test_forecast_names_memory_and_processors(going_back: RevertVm | ApplySnapshot) -> None:
    world = _changed_since_checkpoint(vcpus=4, memory=_LATER_VALUES["memory"])
    said = "These settings go back: processors from 4 to 2 and startup memory from 24 GB to 2 GB."
    assert said in forecast(world, going_back).message


def test_unchanged_vm_has_no_sentence_and_keeps_its_data_in_a_new_checkpoint() -> None:
    changes = foresee_return(_changed_since_checkpoint().cluster, 0, 1, keeps_present=True)
    assert [(change.subject, change.rating) for change in changes] == [(ChangeSubject.DATA, Rating.WARNING)]
    assert restored_settings_text(changes) == ""
