"""No script for an imported cluster has a path that wasn't read or entered, whatever the request and the lab."""

import re
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage import new_files
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.found_vms import ImportRefusedError
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.exchange.runbook.core.plan import RunbookStep, code_of, literals_and_comments
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.file.legacy_paths import trust_imported_paths
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk
from hvgui.requests.core.powershell import commands_of
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.shared_volumes import AddFileShare, AddSharedVolume
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.engine.engine_world import Lab
from tests.harness.files.import_folders import hyper_v_export
from tests.harness.inventories.read_in_full import VOLUME, imported, vm_in
from tests.harness.inventories.scattered_files import DEFAULT_FOLDER, LUN_FOLDER, OWN_FOLDER, SHARE, VARIANTS, variant
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.request_cases.every_request import ONE_OF_EACH
from tests.harness.request_cases.import_labs import NEW_ID, vm_named
from tests.harness.request_cases.request_fields import field_paths, variants
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES
from tests.harness.runbooks.runbook_labs import record_of, rehearsed, rehearsed_in

STORED_LAB = Path(__file__).parents[2] / "data" / "made-up-paths-0.7.hvlab"
OAK, ELM, YEW = map(NodeId, range(3))
_PATH = re.compile(r"(?<![\w?.])[A-Za-z]:\\[^']*|(?<![^' ])\\\\\w[^']*")
_OF_WINDOWS = "C:\\Windows\\System32"
_PLACE_FIELDS = ("volume", "lun", "local_node", "to", "node")
_VMS = ("IDLE", "LOCAL", "LIVE", "ONSHARE", "ONLUN", "UNREAD", "BARE", "TIED")
_MADE_BY_0_7 = ("TWIN", "FRESH", "ARRIVED")


def read_folders(name: str) -> tuple[str, ...]:
    """Return the folders that a variant of the inventory has."""
    volume = {"system drive S": f"S{VOLUME[1:]}", "no volumes": SHARE}.get(name, VOLUME)
    defaults = (DEFAULT_FOLDER,) if name == "default folders" else ()
    return (volume, SHARE, OWN_FOLDER, LUN_FOLDER, *defaults, _OF_WINDOWS)


def entered_paths(request: Request) -> list[str]:
    """Return the paths in a request. Those of an import were chosen by the lab."""
    if isinstance(request, ImportVm):
        return [request.to_folder] if request.to_folder else []
    if isinstance(request, AddFileShare):
        return [f"\\\\{request.server}"]
    return [path for text in _texts_in(msgspec.to_builtins(request)) for path in _PATH.findall(text)]


def _texts_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list | tuple):
        for member in value.values() if isinstance(value, dict) else value:
            yield from _texts_in(member)


def made_up_in(lines: Iterable[str], known: Iterable[str]) -> list[str]:
    """Return the paths that aren't below a known one, and the placeholders that code would take for paths."""
    texts = literals_and_comments(lines)
    starts = [rf"{re.escape(path)}(\\|$|\.$|\. |,| [a-z])" for path in known]
    unknown = [path for text in texts for path in _PATH.findall(text) if not re.match("|".join(starts), path, re.I)]
    return unknown + [text for text in texts if re.match(r"'[^ ]*<(folder|unread)[^']*[^.]'$", text)]


def assert_only_known_paths(step: RunbookStep, known: Iterable[str]) -> None:
    lines = (*step.early, *step.before, *step.run, *step.after, *step.left_behind)
    assert made_up_in(lines, known) == [], step.title
    used = set(re.findall(r"\$((?:Folder|FileOf|SharedFolder)\w*)", "\n".join(map(code_of, lines))))
    assert used <= {parameter.name for parameter in step.parameters}, step.title


def copied_lines(request: Request, cluster: Cluster) -> list[str]:
    """Return what Copy PowerShell gives, from the title of its step on. The functions before that have no paths."""
    text = copied_requests(requests_in_lab([request], cluster))
    return list(commands_of(text[max(0, text.find("# -----")) :]))


def requests_for(cluster: Cluster, export: Path) -> Iterator[Request]:
    """Yield a request of each kind. Those on a VM come for each VM, and those with a place for each place."""
    names = [name for name in (*_VMS, *_MADE_BY_0_7) if any(vm.name == name for vm in cluster.vms.values())]
    vms = [vm_named(cluster, name) for name in names]
    models = (*ONE_OF_EACH, *(case.request for case in (*CASES, *MANUAL_CASES)))
    for model in models:
        if not model.purpose.is_step or isinstance(model, ImportVm):
            continue
        for request in _on_each(model, vms):
            yield request
            if isinstance(request, AddDisks | CloneVm | MoveStorage | NewVm):
                yield from _in_other_places(request)
    yield from (DeleteDetachedDisk(key) for key in cluster.detached_disks)
    yield NewVm("Diskless", NEW_ID, YEW, size_bytes=0)
    yield from _imports(cluster, export)


def _on_each(model: Request, vms: list[VirtualMachine]) -> Iterator[Request]:
    if not hasattr(model, "vm"):
        yield model
        return
    for vm in vms:
        slots = [disk.slot for disk in vm.disks] if hasattr(model, "slot") else []
        yield from (replace(model, vm=vm.id, slot=slot) for slot in slots)
        if not slots:
            yield replace(model, vm=vm.id)


def _in_other_places(request: Request) -> Iterator[Request]:
    if isinstance(request, AddDisks):
        places = ({"lun": 0}, {"lun": 1}, {"lun": 2}, {"local_node": OAK}, {"local_node": ELM}, {"local_node": YEW})
        for place in places:
            yield replace(request, disks=(NewDisk(DiskKind.FIXED, "more", GIB, **place),))
    for path in field_paths(type(request)):
        if path.rpartition(".")[2] in _PLACE_FIELDS:
            yield from variants(request, path)


def _imports(cluster: Cluster, export: Path) -> Iterator[Request]:
    found = scan_for_vms(export).machines[0]
    found = replace(found, machine=replace(found.machine, version=0.0))  # Its own is too old for a script.
    places = [{}, {"local": True}, *({"volume": volume} for volume in cluster.volumes), {"lun": len(cluster.luns) - 1}]
    for node in cluster.nodes:
        for place in places:
            for guid in ("", NEW_ID):
                try:
                    yield plan_import(found, ImportChoices(node=node, guid=guid, **place), cluster).request
                except ImportRefusedError:
                    assert not place
                    assert not cluster.volumes


def assert_every_request_has_only_known_paths(cluster: Cluster, known: tuple[str, ...], folder: Path) -> None:
    tried = set()
    copied = set()
    for request in dict.fromkeys(requests_for(cluster, hyper_v_export(folder / "export"))):
        tried.add(type(request))
        if request.refusals(cluster):
            continue
        allowed = (*known, *entered_paths(request))
        step = step_of(request, cluster)
        assert_only_known_paths(step, allowed)
        assert made_up_in(commands_of(request.statements(cluster)), allowed) == [], request
        # A copy is made of the same step, and takes much longer. So it's made once for each kind and outcome.
        outcome = (type(request), step.is_by_hand, step.parameters)
        if outcome not in copied:
            copied.add(outcome)
            assert made_up_in(copied_lines(request, cluster), allowed) == [], request
    kinds = {kind for kind in REQUEST_TYPES.values() if kind.purpose.is_step}
    assert kinds - tried == set(), "Add an example of the request to every_request.py."


@pytest.fixture
def stored_lab(tmp_path: Path) -> Path:
    return Path(shutil.copy(STORED_LAB, tmp_path))


@pytest.mark.slow
@pytest.mark.parametrize("name", VARIANTS)
def test_no_request_has_a_made_up_path(name: str, tmp_path: Path) -> None:
    cluster = imported(variant(name), tmp_path).world.cluster
    assert_every_request_has_only_known_paths(cluster, read_folders(name), tmp_path)


@pytest.mark.slow
def test_no_request_in_a_stored_lab_has_a_path_that_was_made_up_earlier(stored_lab: Path, tmp_path: Path) -> None:
    cluster = hvgui.Lab.load(stored_lab).world.cluster
    assert vm_named(cluster, "FRESH").disks[0].path.startswith(new_files.MADE_UP_ROOT)
    assert_every_request_has_only_known_paths(cluster, read_folders(""), tmp_path)


@pytest.mark.slow
def test_past_of_a_stored_lab_is_replayed_whole_without_its_made_up_paths(stored_lab: Path) -> None:
    runbook = runbook_of(stored_lab)
    assert len(runbook.steps) == 9
    for step in runbook.steps:
        assert_only_known_paths(step, read_folders(""))


def test_paths_of_an_earlier_version_are_trusted_only_as_they_were_imported(stored_lab: Path, tmp_path: Path) -> None:
    inventory = variant("early collector")
    vm_in(inventory, "LOCAL")["HardDrives"][0]["Path"] = rf"{new_files.MADE_UP_ROOT}\LOCAL\local.vhdx"
    as_imported = imported(inventory, tmp_path).world
    as_imported.cluster.put(replace(as_imported.cluster.gaps, has_no_made_up_paths=False))
    continued = hvgui.Lab.load(stored_lab).world
    for world, stays_doubtful in ((as_imported, False), (continued, True)):
        assert any(new_files.doubtful_disks(world.cluster))
        trust_imported_paths(world)
        assert any(new_files.doubtful_disks(world.cluster)) is stays_doubtful


def _later_steps(lab: Lab, vm_name: str) -> Iterator[RunbookStep]:
    """Yield the steps that use the files of a VM again and again."""
    vm = vm_named(lab.world.cluster, vm_name)
    slot = vm.disks[-1].slot
    for request in (TakeSnapshot(vm.id, "Before"), DeleteSnapshot(vm.id, 1), ExpandDisk(vm.id, slot, 90 * GIB)):
        yield from rehearsed_in(lab, request).runbook.steps
    yield from rehearsed_in(lab.fork(), DeleteVm(vm.id, delete_files=True)).runbook.steps
    yield from rehearsed_in(lab.fork(), CloneVm(vm.id, "Again", NEW_ID[:-1] + "0")).runbook.steps
    yield from rehearsed_in(lab, RemoveDisk(vm.id, slot)).runbook.steps
    ((key, detached),) = lab.world.cluster.detached_disks.items()
    place = detached.disk
    child = NewDisk(DiskKind.DIFFERENCING, "child", 0, place.volume, place.lun, place.local_node, parent=place.path)
    for request in (AddDisks(vm.id, (ExistingDisk(key),)), AddDisks(vm.id, (child,)), DeleteDetachedDisk(key)):
        yield from rehearsed_in(lab.fork(), request).runbook.steps


@pytest.mark.slow
@pytest.mark.parametrize("where", ["other node", "LUN", "added volume", "unread path"])
def test_later_steps_ask_for_the_folder_too(where: str, tmp_path: Path) -> None:
    cluster = imported(variant("early collector"), tmp_path).world.cluster
    lab = Lab(cluster.record())
    spare = next(lun.id for lun in cluster.luns.values() if lun.name == "Spare")
    name = "UNREAD" if where == "unread path" else "New"
    first = {
        "other node": [NewVm(name, NEW_ID, YEW)],
        "LUN": [NewVm(name, NEW_ID, ELM, lun=spare)],
        "added volume": [AddSharedVolume(spare), NewVm(name, NEW_ID, ELM, volume=len(cluster.volumes))],
        "unread path": [],
    }[where]
    steps = [step for request in first for step in rehearsed_in(lab, request).runbook.steps]
    steps += _later_steps(lab, name)
    for step in steps:
        assert_only_known_paths(step, read_folders(""))
    assert len(steps[-1].parameters) == 1


def test_made_up_path_is_noticed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = imported(variant("early collector"), tmp_path).world.cluster
    monkeypatch.setattr(new_files, "placeholder_for", lambda _cluster, _place: new_files.MADE_UP_ROOT)
    with pytest.raises(AssertionError, match="Create New"):
        assert_only_known_paths(step_of(NewVm("New", NEW_ID, YEW), cluster), read_folders(""))


@pytest.mark.slow
def test_script_writes_into_the_given_folder_and_stops_at_a_wrong_one(real: MockCluster) -> None:
    record = record_of()
    record = replace(record, nodes=tuple(replace(node, default_disk_folder="") for node in record.nodes))
    created = VmId(len(record.vms))
    disk = NewDisk(DiskKind.DYNAMIC, "more", GIB, local_node=ELM)
    requests = (NewVm("New", NEW_ID, ELM, size_bytes=GIB), AddDisks(created, (disk,)))
    found = rehearsed(record, *requests, CloneVm(created, "Copy", NEW_ID[:-1] + "0", connect_anyway=False))
    for wrong in ("Guests", "E:", "E:\\*", "E:\\a\\..\\b", "c:\\clusterstorage\\Volume1", "\\\\nas\\guests"):
        real.begin(found.before, found.script, found.profile)
        run = real.run(FolderOnNODE2=wrong)
        assert (run.code, run.commands) == (1, []), wrong
        assert "Preflight failed (Step 1): FolderOnNODE2 must be a full path on a drive of NODE2" in run.said
    real.begin(found.before, found.script, found.profile)
    run = real.run(FolderOnNODE2="D:\\Anna's\\")
    assert run.code == 0, run.said
    files = {"New\\New.vhdx", "New\\more.vhdx", "Copy\\New.vhdx", "Copy\\more.vhdx"}
    assert set(real.state()["files"]["NODE2"]) == {f"D:\\Anna's\\{file}" for file in files}
