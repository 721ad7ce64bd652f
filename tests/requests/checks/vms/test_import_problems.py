"""Whatever an imported VM loses or risks has its code and names its object, and the VM that arrives agrees with it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import DeviceKind, DvdImage, HostDevice
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError, SourceFormat
from hvgui.exchange.imports.plan import ImportChoices, numbered_names, plan_import, plan_import_series
from hvgui.requests.checks.vms.import_checks import NO_ROOM_MEANWHILE
from hvgui.requests.core.problems import StopsScript
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.answers.told_problems import assert_told, refused, warned
from tests.harness.clusters.changed_clusters import change, vm_on
from tests.harness.clusters.disk_clusters import BLANK, disk_cluster, off
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, busy_guest

GUID = "00000000-0000-0000-0000-000000c0ffee"
EXPORTED = off(busy_guest(7), name="WEB", adapters=())
(DISK,) = EXPORTED.disks
SAVED = replace(EXPORTED, state=VmState.SAVED, saved_bytes=GIB)
CHECKPOINT = Snapshot(1, "Before", 0, EXPORTED.disks, EXPORTED.vcpus, EXPORTED.memory)
CHILD = replace(DISK, name="system7.avhd", kind=DiskKind.DIFFERENCING, path=f"{DISK.path[:-3]}avhd", parent=DISK.path)
CARD = (HostDevice(DeviceKind.ASSIGNED, "Card"),)
RESTORED = {"guid": ""}
TWIN = {"generalised": False}


def _found(vm=EXPORTED, source=SourceFormat.OWN, **found):
    return FoundVm(vm, source, "export", **found)


def _changed(**changes):
    return _found(replace(EXPORTED, **changes))


def _with_checkpoint(checkpoint, disk=CHILD, **changes):
    return _changed(disks=(disk,), snapshots=(checkpoint,), current_snapshot=1, last_snapshot=1, **changes)


def _request(cluster, found, **choices):
    usual = ImportChoices(node=0, guid=GUID, volume=VOLUME2, generalised=True)
    return plan_import(found, replace(usual, **choices), cluster).request


def _noted(code, *facts):
    return warned(code, *facts, has_remedy=False)


CASES = {
    "sound": (_found(), {}, []),
    "name in use": (_changed(name="VM00"), {}, [_noted("other-name", "VM00 is imported as VM00-2")]),
    "chosen name in use": (_found(), {"name": "vm00"}, [refused("name-taken", "vm00")]),
    "name of a role": (_found(), {"name": "Cluster Group"}, [refused("name-taken", "role named Cluster Group")]),
    "name without a folder": (_found(), {"name": "VM00."}, [refused("name", "'VM00.'")]),
    "forbidden letter": (_found(), {"name": "A|B"}, [refused("name", "'A|B'", "contains |")]),
    "newer version": (_changed(version=12.0), {}, [refused("vm-version", "WEB", "12.0", "2022")]),
    "one processor": (_found(), {"processors": 1}, []),
    "no processor": (_found(), {"processors": 0}, [refused("figures", "WEB 0 virtual")]),
    "too much memory": (
        _changed(memory=vm_on(0, gigabytes=33).memory),
        {},
        [refused("node-too-small", "WEB", "33 GB", "NODE1 has 32 GB")],
    ),
    "large checkpoint": (
        _with_checkpoint(replace(CHECKPOINT, memory=vm_on(0, gigabytes=33).memory)),
        RESTORED,
        [refused("node-too-small", "WEB", "checkpoint 'Before'", "NODE1")],
    ),
    "twin": (_found(), TWIN, [warned("not-generalised", "WEB has", "(WEB) and SID", "once it's connected")]),
    "saved twin": (
        _found(SAVED),
        TWIN,
        [warned("saved-memory", "WEB will resume as the original"), warned("not-generalised")],
    ),
    "saved and generalized": (_found(SAVED), {}, []),
    "device": (_changed(devices=CARD), {}, [warned("without-device", "WEB", "Card")]),
    "saved with a device": (
        _found(replace(SAVED, devices=CARD)),
        TWIN,
        [warned("not-generalised"), _noted("without-saved-memory", "WEB", "will be off"), warned("without-device")],
    ),
    "local disc": (_changed(dvd=DvdImage("D:\\setup.iso", node=1)), {}, [_noted("disc-ejected", "setup.iso")]),
    "Fibre Channel": (_changed(virtual_sans=("Fabric",)), {}, [warned("fibre-channel", "WEB")]),
    "unknown owner": (_found(preferred_owners=("OLD",)), {}, [_noted("setting-left-out", "WEB", "the node OLD,")]),
    "unknown possible owner": (
        _found(possible_owners=("node2", "NODE3", "OLD")),
        {},
        [_noted("setting-left-out", "WEB", "the node OLD,")],
    ),
    "unknown network": (_found(migration_networks=("Old",)), {}, [_noted("setting-left-out", "the network Old,")]),
    "equal file names": (
        _changed(disks=(DISK, replace(DISK, path="D:\\system7.vhd", controller_location=1))),
        {},
        [_noted("other-file-name", "system7.vhd is renamed to system7-2.vhd")],
    ),
    "lost parent": (
        _changed(disks=(replace(DISK, kind=DiskKind.DIFFERENCING, parent="D:\\base.vhd"),)),
        {},
        [_noted("without-parent", "system7.vhd", "base.vhd", "dynamic")],
    ),
    "known parent": (_changed(disks=(replace(DISK, kind=DiskKind.DIFFERENCING, parent=BLANK.path),)), {}, []),
}


@pytest.mark.parametrize(("found", "choices", "told"), CASES.values(), ids=CASES)
def test_problem_of_the_export_or_the_choices(found, choices, told):
    cluster = disk_cluster()
    assert_told(_request(cluster, found, **choices).check(cluster), *told)


def test_older_release_boots_a_vm_of_generation_2_from_ide_also_in_its_checkpoints():
    checkpoint = replace(CHECKPOINT, disks=(replace(DISK, controller=Controller.SCSI),))
    found = _with_checkpoint(checkpoint, replace(CHILD, controller=Controller.SCSI), generation=2)
    cluster = disk_cluster(release="2008 R2 SP1")

    request = _request(cluster, found, **RESTORED)

    assert_told(request.check(cluster), _noted("other-generation", "WEB", "2008 R2"))
    vm = request.machine
    assert (vm.generation, vm.disks[0].controller, vm.snapshots[0].disks[0].controller) == (1, *[Controller.IDE] * 2)


@pytest.mark.parametrize(
    ("connect_anyway", "in_lab", "on_real_cluster"), [(None, True, False), (True, True, True), (False, False, False)]
)
def test_twin_only_reaches_a_real_network_if_somebody_has_chosen_that(connect_anyway, in_lab, on_real_cluster):
    incoming = CloneVm(0, "COPY", GUID, connect_anyway=connect_anyway).incoming(disk_cluster(off(busy_guest())))
    connected = [one.vm.adapters[0].network is not None for one in (incoming, incoming.on_real_cluster)]
    assert connected == [in_lab, on_real_cluster]


@pytest.mark.parametrize(("is_use_estimated", "words"), [(False, "will stop"), (True, "may stop")])
def test_script_only_stops_for_certain_if_the_space_for_its_export_was_read(is_use_estimated, words):
    """The copy of 10 GB fits into the 15 GB that are free, but not beside the export that it's made from."""
    cluster = disk_cluster(off(busy_guest()), used_gb=(1009, 0, 0), gaps=FactGaps(is_recorded=True))
    change(cluster, cluster.volumes[VOLUME1], is_use_estimated=is_use_estimated)

    problems = [one for one in CloneVm(0, "COPY", GUID).check(cluster) if one.code == NO_ROOM_MEANWHILE]

    assert_told(problems, warned(NO_ROOM_MEANWHILE, "20 GB on Volume1", "COPY", "15 GB is free", words))
    assert isinstance(problems[0], StopsScript) is not is_use_estimated


@pytest.mark.parametrize(
    ("pattern", "count", "names"),
    [("WEB-##a", 2, ("WEB-01a", "WEB-02a")), ("WEB", 1, ("WEB",)), ("WEB", 2, ("WEB-1", "WEB-2")), ("", 2, ("", ""))],
)
def test_names_of_a_series(pattern, count, names):
    assert numbered_names(pattern, count) == names


def test_series_stops_at_the_first_vm_that_no_node_accepts():
    cluster = disk_cluster(used_gb=(0, 1009, 0))  # Volume2 has room for one copy of 10 GB.
    choices = ImportChoices(node=0, volume=VOLUME2)
    with pytest.raises(ImportRefusedError, match=r"^Can't import SECOND: .*Volume2"):
        plan_import_series(_found(), choices, cluster, ("FIRST", "SECOND"), (GUID, GUID.replace("c0", "c1")))
