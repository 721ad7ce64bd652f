"""`hvgui export` and `hvgui import`, with text and JSON output."""

import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState, identity_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.files import sparse_files
from hvgui.lab.batch.unattended import UnattendedLab, open_unattended
from hvgui.lab.batch.verification import verify
from hvgui.lab.running.session import Session
from hvgui.requests.vms.create_and_delete import DeleteVm
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.files.import_folders import hyper_v_export, ovf_text, stopped_vm

VM = VmId(0)


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    """A lab with one VM that is saved."""
    path = tmp_path / "one.hvlab"
    Session.new(storage_record(stopped_vm()), seed=1, path=path).close()
    return path


@pytest.fixture
def folder(lab: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Path:
    """The export of that VM."""
    assert run("export", lab, "vm00", "--into", tmp_path) == 0
    output = capsys.readouterr().out
    assert output == f"VM00 was exported to {tmp_path / 'VM00'}: 2 disk files, 130 MB in total.\n"
    return tmp_path / "VM00"


def run(*words: object) -> int:
    return main([str(word) for word in words])


def cluster_of(lab: Path) -> Cluster:
    """Return the saved cluster of a lab."""
    session = Session.open(lab)
    try:
        return Cluster(session.opening().record)
    finally:
        session.close()


def test_json_export_does_not_modify_the_lab(lab: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    before = lab.read_bytes()
    assert run("export", lab, stopped_vm().guid, "--into", tmp_path, "--json", "--configuration-only") == 0
    output = json.loads(capsys.readouterr().out)
    assert (output["vm"], output["configuration_only"], output["disks"]) == ("VM00", True, [])
    assert lab.read_bytes() == before


def test_look_option_describes_the_export(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run("import", folder, "--look") == 0
    output = capsys.readouterr().out
    assert "VM00: hvgui export, 2 processors, 2 GB, saved\n" in output
    assert "  disk       system0.vhd: dynamically expanding, 8 GB, on IDE 0:0\n" in output
    assert run("import", folder, "--look", "--json") == 0
    (machine,) = json.loads(capsys.readouterr().out)["machines"]
    assert (machine["name"], machine["networks"], machine["problems"]) == ("VM00", ["Clients"], [])
    (folder / "Virtual Hard Disks" / "data.vhd").unlink()
    assert run("import", folder, "--look") == 1
    assert "  error      data.vhd of VM00 is missing. Copy its file back" in capsys.readouterr().out


@pytest.mark.slow
def test_several_clones_are_imported_in_one_command(
    lab: Path, folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    words = ("--count", 3, "--name", "WEB-##", "--volume", "volume2", "--network", "Clients=Migration")
    assert run("import", folder, lab, *words, "--json") == 0
    imported = json.loads(capsys.readouterr().out)["imported"]
    assert [one["name"] for one in imported] == ["WEB-01", "WEB-02", "WEB-03"]
    assert {one["node"] for one in imported} == {"NODE1", "NODE2", "NODE3"}
    assert {one["result"] for one in imported} == {"succeeded"}
    cluster = cluster_of(lab)
    copies = [vm for vm in cluster.vms.values() if vm.id != VM]
    assert (
        len({vm.guid for vm in cluster.vms.values()}) == len({vm.adapters[0].mac for vm in cluster.vms.values()}) == 4
    )
    for vm in copies:
        assert (vm.state, vm.task, vm.adapters[0].network) == (VmState.SAVED, None, 1)
        assert {cluster.volumes[disk.volume].name for disk in vm.disks if disk.volume is not None} == {"Volume2"}
        assert identity_of(vm) == identity_of(cluster.vms[VM])
    assert verify(lab).agrees


@pytest.mark.slow
def test_deleted_vm_is_restored(lab: Path, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run("import", folder, lab, "--restore") == 2
    assert "already has the unique ID" in capsys.readouterr().err
    before = cluster_of(lab).vms[VM]
    with open_unattended(lab) as opened:
        assert opened.ask(DeleteVm(VM)).accepted
    assert run("import", folder, lab, "--restore", "--node", "node2", "--in-place") == 0
    (vm,) = cluster_of(lab).vms.values()
    assert (vm.guid, vm.name, vm.adapters, vm.owner) == (before.guid, before.name, before.adapters, NodeId(1))


@pytest.mark.slow
def test_ovf_and_third_party_export_are_imported(lab: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "vm.ovf").write_text(ovf_text(), encoding="utf-8")
    assert run("import", tmp_path / "vm.ovf", lab, "--network", "bridged=", "--generalised") == 0
    assert "warning    disk1.vmdk of Win_2008-R2 is missing." in capsys.readouterr().out
    hyper_v_export(tmp_path / "SQL01")
    assert run("import", tmp_path / "SQL01", lab, "--volume", "local") == 0
    names = {vm.name: vm for vm in cluster_of(lab).vms.values()}
    assert set(names) == {"VM00", "Win_2008-R2", "SQL01"}
    assert names["SQL01"].snapshots[0].name == "before the patch"
    assert names["SQL01"].disks[0].local_node == names["SQL01"].owner


@pytest.mark.slow(but=["words0-Enter the lab to import into"])
@pytest.mark.parametrize(
    ("words", "sentence"),
    [
        ((), "Enter the lab to import into"),
        (("none.hvlab",), "none.hvlab"),
        (("one.hvlab", "--node", "HV9"), "The node 'HV9' wasn't found in this lab. Available: NODE1, NODE2"),
        (("one.hvlab", "--volume", "V9"), "The volume or LUN 'V9' wasn't found"),
        (("one.hvlab", "--network", "x"), "'x' isn't a mapping"),
        (("one.hvlab", "--network", "x=y"), "The switch 'y' wasn't found"),
        (("one.hvlab", "--count", "0"), "Can't create 0 VMs at once"),
        (("one.hvlab", "--count", "2", "--restore"), "--restore"),
        (("one.hvlab", "--name", "VM00"), "A virtual machine named VM00 already exists"),
        (("one.hvlab", "--name", "a/b"), "as the name of a virtual machine, because it contains /."),
        (("one.hvlab", "--volume", "LUN1"), "is used as a Cluster Shared Volume"),
    ],
)
def test_bad_input_gives_a_clear_error_and_changes_nothing(
    lab: Path,
    folder: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    words: tuple[str, ...],
    sentence: str,
) -> None:
    monkeypatch.chdir(lab.parent)
    before = cluster_of(lab).record()
    assert run("import", folder, *words) == 2
    output = capsys.readouterr()
    assert sentence in output.err
    assert (output.out, output.err.count("\n")) == ("", 1)
    assert cluster_of(lab).record() == before
    assert sorted(path.name for path in lab.parent.iterdir()) == ["VM00", "one.hvlab"]


def test_lab_that_is_open_elsewhere_is_refused(lab: Path, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    session = Session.open(lab)
    try:
        assert run("import", folder, lab) == 2
        assert "open in hvgui" in capsys.readouterr().err
    finally:
        session.close()


def test_vm_that_is_not_off_is_not_exported(lab: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert run("export", lab, "nobody", "--into", tmp_path) == 2
    assert run("export", lab, "VM00", "--into", tmp_path / "none") == 2
    assert run("export", tmp_path / "no.hvlab", "VM00", "--into", tmp_path) == 2
    output = capsys.readouterr().err.splitlines()
    assert "The virtual machine 'nobody' wasn't found in this lab. Available: VM00." in output[0]
    assert "The folder" in output[1]
    assert len(output) == 3


@pytest.mark.slow
def test_interrupt_cancels_the_command(
    lab: Path, folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def interrupt(*_: object) -> bool:
        raise KeyboardInterrupt

    monkeypatch.setattr(UnattendedLab, "wait_for", interrupt)
    assert run("import", folder, lab, "--count", 2, "--name", "COPY") == 130
    assert "interrupted" in capsys.readouterr().err
    assert [vm.name for vm in cluster_of(lab).vms.values()] == ["VM00"]
    assert verify(lab).agrees


# Killed

STOPS = """
import sys
from hvgui.cli import main
from hvgui.lab.batch.unattended import UnattendedLab as Unattended
from hvgui.lab.file import temporary_files

moment, words = sys.argv[1], sys.argv[2:]
ask, wait_for = Unattended.ask, Unattended.wait_for

def stop():
    print("there", flush=True)
    sys.stdin.readline()

def asking(lab, request):
    if moment == "before":
        stop()
    receipt = ask(lab, request)
    if moment == "asked":
        stop()
    return receipt

def waiting(lab, tasks, watch):
    def watching(cluster):
        if moment == "under way" and lab.now_ns > 300_000_000:
            stop()
        watch(cluster)
    done = wait_for(lab, tasks, watching)
    if moment == "written":
        temporary_files.replace_file = lambda *_: stop()
    return done

Unattended.ask, Unattended.wait_for = asking, waiting
main(words)
"""


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="kill -9 is POSIX's")
@pytest.mark.parametrize("moment", ["before", "asked", "under way", "written"])
def test_command_is_killed_midway(lab: Path, folder: Path, moment: str) -> None:
    command = [sys.executable, "-c", STOPS, moment, "import", str(folder), str(lab), "--name", "COPY"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "there\n"
        process.send_signal(signal.SIGKILL)
        process.communicate()
    check_lab(lab, is_there=False)
    assert run("import", folder, lab, "--name", "COPY") == 0, "what was killed is in nobody's way"
    check_lab(lab, is_there=True)
    assert sorted(path.name for path in lab.parent.iterdir()) == ["VM00", "one.hvlab"]


def check_lab(lab: Path, *, is_there: bool) -> None:
    """Check that the lab opens and has no partly imported VM."""
    with open_unattended(lab) as opened:
        before = {vm.name: vm for vm in opened.cluster.vms.values()}
        assert ("COPY" in before) is is_there
        assert not opened.cluster.tasks
        for vm in opened.cluster.vms.values():
            assert (vm.state, vm.task, len(vm.disks)) == (VmState.SAVED, None, 2)
            assert [disk.file_bytes for disk in vm.disks] == [64 * MIB, 64 * MIB + 512]
    assert verify(lab).agrees


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["vhd", "vhdx"])
def test_drive_without_sparse_files_gives_a_warning_and_dynamic_disks_fit(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, ending: str
) -> None:
    vm, lab = replace(busy_guest(0), state=VmState.OFF, assigned_bytes=0), tmp_path / "fixed.hvlab"
    path = f"{vm.disks[0].path.rpartition('.')[0]}.{ending}"
    disk = replace(vm.disks[0], kind=DiskKind.FIXED, size_bytes=2 * GIB, file_bytes=2 * GIB, path=path)
    Session.new(storage_record(replace(vm, disks=(disk,))), seed=1, path=lab).close()
    assert run("ask", lab, "take-snapshot", "vm=VM00", "name=one") == 0
    monkeypatch.setattr(sparse_files, "can_have_holes", lambda _: False)
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=GIB))
    assert run("export", lab, "VM00", "--into", tmp_path) == 2
    note = capsys.readouterr().err.splitlines()[0]
    assert "will take about 2" in note
    assert "export empty dynamic disks (--dynamic-disks)" in note
    assert run("export", lab, "VM00", "--into", tmp_path, "--dynamic-disks") == 0
    assert capsys.readouterr().err == ""
    files = list((tmp_path / "VM00").rglob(f"*{ending}"))
    assert len(files) == 2
    assert all(file.stat().st_size <= 5 * MIB for file in files)
    assert run("import", tmp_path / "VM00", lab, "--name", "Copy") == 0
    (copy,) = (one for one in cluster_of(lab).vms.values() if one.name == "Copy")
    assert [(one.kind, one.size_bytes) for one in copy.snapshots[0].disks] == [(DiskKind.DYNAMIC, 2 * GIB)]
