"""Test this computer runs on people's own computers, so it must touch nothing that it hasn't created."""

import copy
import json
import signal
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.real_cluster.steps.self_test import command, followed_host, own_vms, run
from hvgui.real_cluster.steps.self_test.own_vms import Computer, OwnVms
from hvgui.real_cluster.steps.self_test.precautions import inspect_computer
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop
from tests.harness.powershell.changing_host import ChangingHost
from tests.harness.real_cluster.tested_host import shorten_course

_RANDOM_PART = "0123456789abcdef"
_NAME = f"hvgui-check-{_RANDOM_PART}"
_FOLDER = f"D:\\VMs\\{_NAME}"
_FIT = Computer(False, True, True, True, "10.0.26100", 8 * GIB, 5 * GIB, is_system_drive=False)


@pytest.fixture(autouse=True)
def _known_name(monkeypatch):
    monkeypatch.setattr(own_vms, "secrets", SimpleNamespace(token_hex=lambda _: _RANDOM_PART))


def _host(tmp_path, monkeypatch, inventory=None, **options):
    host = ChangingHost(tmp_path / "host", inventory or desktop(), **options)
    host.replace_powershell(monkeypatch)
    return host


def _run(tmp_path, *more):
    path = tmp_path / "report.json"
    code = command.run_command(["--folder", "D:\\VMs", "--report", str(path), *more], "")
    return code, json.loads(path.read_text()) if path.exists() else None


def _assert_as_before(host):
    assert host.state == desktop() | {"files": [], "planned": []}
    assert [call for call in host.calls("Change") if _NAME not in call[1]] == []
    assert host.calls("WinRM") == []


@pytest.mark.slow
@needs_powershell
def test_passes_through_the_real_watcher_and_collector(tmp_path, monkeypatch, capsys):
    shorten_course(monkeypatch, (RealStepKind.MEMORY, RealStepKind.START, RealStepKind.TURN_OFF))
    host = _host(tmp_path, monkeypatch)
    code, report = _run(tmp_path, "--yes")
    assert (code, len(report["stages"]), report["failed_queries"]) == (0, 4, []), capsys.readouterr()
    assert not any(name in json.dumps(report) for name in ("DESK1", "DEV1", "VMs", _RANDOM_PART))
    _assert_as_before(host)


class _FailingHost:
    """Mocks hvgui's part. It fails as soon as the VM exists."""

    failed_queries = frozenset()

    def __init__(self, _own, _recording, raise_if_stopped):
        self._raise_if_stopped = raise_if_stopped

    def connect(self):
        signal.raise_signal(signal.SIGINT)
        self._raise_if_stopped()

    def close(self):
        signal.raise_signal(signal.SIGINT)
        return True


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(("fails", "cause"), [("", "interrupted"), ("Export-VM", "create-failed")])
def test_all_is_removed_after_ctrl_c_or_a_failure(tmp_path, monkeypatch, fails, cause):
    host = _host(tmp_path, monkeypatch, fails=fails)
    monkeypatch.setattr(run, "FollowedHost", _FailingHost)
    code, report = _run(tmp_path, "--yes")
    assert (code, report["stopped_by"], report["is_all_removed"]) == (1, cause, True)
    assert ("New-VM", _NAME) in host.calls("Change")
    _assert_as_before(host)


def _vm(name, folder, state="Off"):
    vm = copy.deepcopy(desktop()["vms"][2])
    vm["HardDrives"][0]["Path"] = f"{folder}\\disk.vhdx"
    return vm | {"Name": name, "Id": f"{name} in {folder}", "ConfigurationLocation": folder, "State": state}


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(
    ("foreign", "is_folder_removed"),
    [
        ({"vms": [_vm("Beside", f"{_FOLDER}0"), _vm(f"{_NAME}0", "D:\\X")], "planned": [_vm("Other", "D:\\Y")]}, True),
        ({"vms": [_vm("Moved in", f"{_FOLDER}\\Own"), _vm(_NAME, f"{_FOLDER}\\..\\Out")]}, False),
        ({"files": [{"Path": f"{_FOLDER}\\link", "Attributes": "Directory, ReparsePoint"}]}, False),
    ],
)
def test_removal_spares_what_is_not_its_own(tmp_path, monkeypatch, foreign, is_folder_removed):
    inventory = desktop() | {"files": [{"Path": _FOLDER}], "planned": [_vm(f"{_NAME}-copy", f"{_FOLDER}\\copy")]}
    inventory["vms"].append(_vm(_NAME, f"{_FOLDER}\\{_NAME}", "Running"))
    for section, entries in foreign.items():
        inventory[section] += entries
    host = _host(tmp_path, monkeypatch, inventory)
    own = OwnVms("D:\\VMs")
    monkeypatch.setattr(own, "_has_folder", True)
    assert len(own.remove()) == (0 if is_folder_removed else 1)
    removals = [("Stop-VM", _NAME), ("Remove-VM", _NAME), ("DestroySystem", f"{_NAME}-copy")]
    assert host.calls("Change") == removals + [("Remove-Item", _FOLDER)] * is_folder_removed
    assert host.state["vms"] == desktop()["vms"] + foreign.get("vms", [])


@pytest.mark.slow
@needs_powershell
@pytest.mark.parametrize(("condition", "files", "code"), [("cluster-stopped", [], 2), ("", [{"Path": _FOLDER}], 1)])
def test_node_and_existing_folder_stay_untouched(tmp_path, monkeypatch, condition, files, code):
    host = _host(tmp_path, monkeypatch, desktop() | {"files": files}, condition=condition)
    assert _run(tmp_path, "--yes")[0] == code
    assert host.calls("Change") == []


@pytest.mark.parametrize(
    ("changes", "answer"),
    [
        ({}, "no"),
        ({"has_cluster_service": True}, "yes"),
        ({"has_hyper_v": False}, "yes"),
        ({"has_rights": False}, "yes"),
        ({"has_parent_folder": False}, "yes"),
        ({"free_memory_bytes": GIB}, "yes"),
        ({"free_space_bytes": GIB // 2}, "yes"),
        ({"is_system_drive": True}, "yes"),
    ],
)
def test_nothing_begins_unconfirmed_or_on_an_unfit_computer(tmp_path, monkeypatch, changes, answer):
    monkeypatch.setattr(OwnVms, "inspect", lambda _: _FIT)
    assert inspect_computer(OwnVms("D:\\VMs")) == _FIT
    monkeypatch.setattr(OwnVms, "inspect", lambda _: replace(_FIT, **changes))
    monkeypatch.setattr("builtins.input", lambda _: answer)
    assert _run(tmp_path) == (2, None)


@pytest.mark.parametrize("folder", ["", "VMs", "/home", "\\\\files\\share", "D:\\[a]", "D:\\V*", "D:\\VMs\\..\\Other"])
def test_nothing_runs_for_a_folder_that_is_not_plain(monkeypatch, folder):
    monkeypatch.setattr(OwnVms, "inspect", lambda _: pytest.fail("PowerShell was started."))
    with pytest.raises(own_vms.SelfTestError, match="needs a folder"):
        inspect_computer(OwnVms(folder))


def test_tests_reach_no_real_powershell(tmp_path, capsys):
    assert _run(tmp_path, "--yes") == (2, None)
    assert "Windows PowerShell isn't available" in capsys.readouterr().err


def test_existing_report_is_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(OwnVms, "inspect", lambda _: _FIT)
    (tmp_path / "report.json").write_text('"mine"')
    assert _run(tmp_path, "--yes") == (2, "mine")


@pytest.mark.parametrize("kind", RealStepKind)
def test_permission_only_covers_its_own_vm_and_folder(kind):
    own = OwnVms("D:\\VMs")
    goal = StepGoal(kind, "DESK1", vm="a1", paths=(f"{_FOLDER}\\new",))
    foreign = [replace(goal, vm="b2"), replace(goal, vm="")]
    if kind in (RealStepKind.IMPORT, RealStepKind.NEW_VM):
        goal = replace(goal, vm="", name=own.import_name if kind is RealStepKind.IMPORT else own.new_name)
        foreign = [replace(goal, name="DEV1"), replace(goal, paths=())]
    elif kind is RealStepKind.COPY:
        goal = replace(goal, vm="", original="a1", name=own.copy_name)
        foreign = [replace(goal, original="b2"), replace(goal, name="DEV1"), replace(goal, paths=())]
    elif kind is RealStepKind.DELETE_VM:
        own.imported_id = "c3"
        goal, foreign = replace(goal, vm="c3"), [goal, *foreign]
    foreign += [replace(goal, paths=(f"{_FOLDER}{tail}\\new",)) for tail in ("0", "\\..")]
    assert not any(map(own.covers, (goal, *foreign)))
    own.vm_id = "a1"
    assert own.covers(goal)
    assert not any(map(own.covers, foreign))


def test_cleanup_waits_for_the_script_of_a_step(tmp_path, monkeypatch):
    results = []
    monkeypatch.setattr(followed_host.PowerShellSender, "send", lambda *arguments: results.append(arguments[-1]))
    monkeypatch.setattr(followed_host, "_LONGEST_WAIT_SECONDS", 0)
    host = followed_host.FollowedHost(OwnVms("D:\\VMs"), tmp_path / "test.hvrec", lambda: None)
    host.sender.send(None, None, lambda _: None)
    assert not host.close()
    results[0](None)
    assert host.close()
