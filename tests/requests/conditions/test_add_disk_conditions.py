"""Every condition of Add disk on an imported cluster, with its fix."""

import pytest

from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, free_disk_name
from hvgui.requests.conditions.add_disk import ADD_DISK
from hvgui.requests.conditions.checked import ConditionState, check_conditions, fix_for
from hvgui.requests.storage.disks import AddDisks, CancelAddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from tests.harness.request_cases.disk_cases import CASES, Grove, forget_hardware


def keys_in(state, cluster, request):
    conditions = check_conditions(cluster, request, request.check(cluster))
    return {checked.condition.key for checked in conditions if checked.state is state}


@pytest.mark.slow(but=["D1-place-taken"])
@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.key}-{case.code}")
def test_condition_is_told_with_its_remedy_and_its_fix_helps(case, tmp_path):
    grove = Grove(tmp_path, case.spoil)
    request = case.ask(grove)
    problem = request.check(grove.cluster)[0]
    assert (problem.code, bool(request.refusals(grove.cluster))) == (case.code, case.is_refused)
    assert case.words in problem.message
    assert problem.remedy
    assert case.key in keys_in(ConditionState.NOT_MET, grove.cluster, request)

    fix = fix_for(grove.cluster, request, problem)
    assert (fix and fix.label) == case.fix
    if fix is not None:
        grove.carry_out(*fix.first)
        assert (fix.instead or request).check(grove.cluster) == ()


def test_sound_vm_is_quiet_and_each_key_is_either_tested_or_named_as_unknowable(tmp_path):
    grove = Grove(tmp_path)
    request = grove.adding("ERP")
    assert request.check(grove.cluster) == ()
    unknown = keys_in(ConditionState.UNKNOWN, grove.cluster, request)
    assert unknown == {"D4", "D10", "D12"}
    assert unknown | {case.key for case in CASES} == {condition.key for condition in ADD_DISK.conditions}


def test_older_inventory_says_what_it_cannot_tell(tmp_path):
    grove = Grove(tmp_path, forget_hardware)
    assert keys_in(ConditionState.UNKNOWN, grove.cluster, grove.adding("LEGACY")) >= {"D1", "D2", "D6", "D7"}


@pytest.mark.parametrize("spoil", [None, forget_hardware])
def test_new_and_existing_disks_go_around_the_dvd_drive(spoil, tmp_path):
    grove = Grove(tmp_path, spoil)
    disks = (ExistingDisk(grove.detach().key), *grove.adding("ERP").disks)
    grove.carry_out(AddDisks(grove.vm("ERP").id, disks))
    assert [disk.controller_location for disk in grove.vm("ERP").disks] == [0, 2, 3]


def test_next_free_location_is_not_one_that_a_later_disk_asks_for(tmp_path):
    grove = Grove(tmp_path)
    disks = (*grove.adding("ERP").disks, *grove.adding("ERP", name="log", slot=(Controller.SCSI, 0, 2)).disks)
    assert AddDisks(grove.vm("ERP").id, disks).check(grove.cluster) == ()


def test_file_cannot_become_a_disk_and_a_parent_at_once(tmp_path):
    grove = Grove(tmp_path)
    file = grove.detach()
    child = NewDisk(DiskKind.DIFFERENCING, "child", volume=file.volume, parent=file.path)
    request = AddDisks(grove.vm("ERP").id, (ExistingDisk(file.key), child))
    assert [problem.code for problem in request.refusals(grove.cluster)] == ["is-parent"]


@pytest.mark.slow
@pytest.mark.parametrize("replicate", [False, True])
def test_health_knows_afterward_whether_the_replica_lacks_the_disk(replicate, tmp_path):
    grove = Grove(tmp_path)
    grove.carry_out(grove.adding("MAIL", kind=DiskKind.FIXED, replicate=replicate))
    titles = [finding.title for finding in grove.lab.health().findings]
    assert ("MAIL's replica lacks data.vhdx" in titles) is not replicate


def test_vms_of_one_name_get_different_file_names(tmp_path):
    grove = Grove(tmp_path)
    first, second = (vm for vm in grove.cluster.vms.values() if vm.name == "TEST")
    name = free_disk_name(grove.cluster, first)
    grove.carry_out(grove.adding("TEST", name=name))
    assert free_disk_name(grove.cluster, second) != name


def test_fixed_disk_holds_its_space_until_it_is_canceled(tmp_path):
    grove = Grove(tmp_path)
    other = grove.adding("WEB", kind=DiskKind.FIXED, size_bytes=2 * TIB)
    grove.lab.ask(grove.adding("ERP", kind=DiskKind.FIXED, size_bytes=2 * TIB))
    assert [problem.code for problem in other.check(grove.cluster)] == ["no-room"]
    grove.carry_out(CancelAddDisks(grove.vm("ERP").task))
    assert other.check(grove.cluster) == ()


def test_commands_suit_the_guest_and_have_whole_sectors(tmp_path):
    grove = Grove(tmp_path)
    linux = grove.adding("WIKI", size_bytes=GIB - 1, formats=True).statements(grove.cluster)
    assert f"-SizeBytes {GIB} -BlockSizeBytes 1048576" in linux
    assert "Initialize-Disk" not in linux
    windows = grove.adding("ERP", formats=True).statements(grove.cluster)
    assert "-Number N -IsOffline $false" in windows, "the number in a real guest is never guessed"
    assert "-DriveLetter" not in windows
    assert "BlockSizeBytes" not in windows


def test_fixed_disk_that_fits_nowhere_is_offered_as_a_dynamic_one_with_its_warning(tmp_path):
    grove = Grove(tmp_path)
    request = grove.adding("WEB", kind=DiskKind.FIXED, size_bytes=60_000 * GIB)
    fix = fix_for(grove.cluster, request, request.refusals(grove.cluster)[0])
    assert fix.instead == grove.adding("WEB", size_bytes=60_000 * GIB)
    assert "overcommitted" in [problem.code for problem in fix.instead.check(grove.cluster)]


def test_name_of_a_device_is_a_warning(tmp_path):
    grove = Grove(tmp_path)
    for name, is_reserved in (("CON", True), ("com1.data", True), ("console", False)):
        grove.carry_out(grove.adding("SQL", name=name))
        assert ("name" in [problem.code for problem in grove.lab.warnings]) == is_reserved
        assert grove.vm("SQL").disks[-1].name == f"{name}.vhdx"


def test_expanding_warns_that_a_replica_keeps_its_size(tmp_path):
    grove = Grove(tmp_path)
    for name, is_replicated in (("MAIL", True), ("SQL", False)):
        disk = grove.vm(name).disks[0]
        grove.carry_out(ExpandDisk(grove.vm(name).id, disk.slot, disk.size_bytes + GIB))
        assert ("replica-keeps-size" in [problem.code for problem in grove.lab.warnings]) == is_replicated
