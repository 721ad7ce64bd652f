"""This computer in one click, and Restart as administrator. A mock stands in for Windows' elevation."""

import sys
from collections.abc import Callable
from types import SimpleNamespace

import pytest
from PySide6.QtWidgets import QAbstractButton, QDialog, QLineEdit

from hvgui.cli.arguments import parse
from hvgui.exchange.recording.source import AccessRefusal
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.features.vms import vmconnect
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell import elevation, start_page
from hvgui.gui.shell.following import connecting
from hvgui.gui.shell.following.allow_changes import AllowChanges
from hvgui.gui.shell.opening import THIS_COMPUTER, WhatToOpen
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.scripted_cluster import AsSteppedSource, ScriptedCluster, small_record
from tests.harness.real_cluster.scripted_host import scripted_host
from tests.harness.window.lockstep import LockstepBot
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import press_main, run_command, select_object, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]

Follow = Callable[..., FollowedWindow]
_NO_RIGHTS = {"Msvm_SummaryInformation": [], "Msvm_VirtualSystemManagementService": []}
_RESTART = "restart as administrator"
_STARTED = 42
_DECLINED = 5


class _Shell:
    """The two functions of shell32.dll that hvgui calls."""

    def __init__(self) -> None:
        self.is_elevated = False
        self.result = _STARTED
        self.started: list[tuple[str, str, str]] = []

    def IsUserAnAdmin(self) -> int:
        return int(self.is_elevated)

    def ShellExecuteW(self, _owner: object, verb: str, program: str, arguments: str, *_rest: object) -> int:
        self.started.append((verb, program, arguments))
        return self.result


@pytest.fixture
def shell(monkeypatch: pytest.MonkeyPatch) -> _Shell:
    mock = _Shell()
    monkeypatch.setattr(elevation, "windows_shell", lambda: mock)
    monkeypatch.setattr(start_page, "has_hyper_v", lambda: True)
    return mock


def _answer_with(monkeypatch: pytest.MonkeyPatch, **tables: object) -> list[str]:
    """Let every connection reach the mock of a host. Returns the names that are asked for."""
    names: list[str] = []

    def follow_cluster(name: str, report: Callable[[object], None]) -> connecting.Connection:
        names.append(name)
        source = AsSteppedSource(scripted_host(name, **tables))
        return connecting._follow(source, SimpleNamespace(find=None, close=lambda: None), report)

    monkeypatch.setattr("hvgui.gui.shell.opening.follow_cluster", follow_cluster)
    return names


def test_one_click_follows_this_computer_read_only(
    shell: _Shell, monkeypatch: pytest.MonkeyPatch, newcomer: Newcomer
) -> None:
    names = _answer_with(monkeypatch)
    newcomer.clicks("welcome this computer")
    newcomer.until(lambda: newcomer.app.bridge is not None)
    assert (names, newcomer.bridge.name, newcomer.bridge.takes_changes) == (["localhost"], "DESK1", False)
    assert not [dialog for dialog in newcomer.app.window.findChildren(QDialog) if dialog.isVisible()]
    assert shell.started == []


@pytest.mark.parametrize("result", [_STARTED, _DECLINED])
def test_lack_of_rights_offers_the_restart(
    shell: _Shell, monkeypatch: pytest.MonkeyPatch, newcomer: Newcomer, result: int
) -> None:
    _answer_with(monkeypatch, **_NO_RIGHTS)
    shell.result = result
    newcomer.clicks("welcome this computer")
    question = newcomer.sees(QuestionDialog, _RESTART)
    assert "Hyper-V Administrators" in question.answer.text
    assert shell.started == []
    question.buttons.main.click()
    assert shell.started == [("runas", sys.executable, "-m hvgui --this-computer")]
    assert parse(["--this-computer"]).this_computer
    assert newcomer.app.window.isVisible() is (result == _DECLINED)


@pytest.mark.parametrize("case", ["elevated", "another host", "another fault"])
def test_restart_is_only_offered_where_it_helps(
    shell: _Shell, monkeypatch: pytest.MonkeyPatch, newcomer: Newcomer, case: str
) -> None:
    shell.is_elevated = case == "elevated"
    tables = {"Msvm_SummaryInformation": {"id": "HRESULT 0x80041010"}} if case == "another fault" else _NO_RIGHTS
    _answer_with(monkeypatch, **tables)
    newcomer.app.open(WhatToOpen(cluster="desk1") if case == "another host" else THIS_COMPUTER)
    newcomer.sees(FormDialog).close()
    assert newcomer.app.window.findChild(QuestionDialog, _RESTART) is None


def test_restart_asks_about_an_unsaved_lab_first(
    shell: _Shell, monkeypatch: pytest.MonkeyPatch, newcomer: Newcomer
) -> None:
    newcomer.app.open(WhatToOpen(sample="small-business"))
    newcomer.until(lambda: newcomer.app.bridge is not None)
    monkeypatch.setattr(type(newcomer.app.session), "why_lost", "the disk is full", raising=False)
    newcomer.app.window.services.restart_as_administrator()
    newcomer.sees(QuestionDialog, "unsaved lab")
    assert shell.started == []
    newcomer.clicks("lose unsaved")
    assert len(shell.started) == 1
    assert not newcomer.app.window.isVisible()


def test_denied_query_offers_the_restart_which_frees_the_recording_first(
    qtbot: LockstepBot, shell: _Shell, follow: Follow, monkeypatch: pytest.MonkeyPatch
) -> None:
    followed = follow(AsSteppedSource(scripted_host("localhost")))
    button = followed.window.findChild(QAbstractButton, _RESTART)
    assert not button.isVisible()
    followed.session.board.on_message(AccessRefusal("Access was denied on DESK1."))
    followed.read()
    qtbot.waitUntil(button.isVisible)
    sessions_at_start = []
    monkeypatch.setattr(elevation, "start_elevated", lambda _: not sessions_at_start.append(followed.app.session))
    button.click()
    assert sessions_at_start == [None]


def test_restart_asks_before_it_leaves_another_cluster(shell: _Shell, follow: Follow) -> None:
    followed = follow(small_record())
    followed.window.services.restart_as_administrator()
    question = visible_widget(followed.app, QuestionDialog)
    assert (question.objectName(), shell.started) == ("leaving cluster", [])
    question.buttons.main.click()
    assert len(shell.started) == 1


@pytest.mark.parametrize(
    ("name", "is_node", "is_own_host"),
    [("localhost", False, True), ("desk1", False, True), ("desk1.example", False, False), ("localhost", True, False)],
)
def test_only_this_computer_without_a_cluster_needs_no_name_and_no_permission_to_connect(
    follow: Follow, monkeypatch: pytest.MonkeyPatch, name: str, is_node: bool, is_own_host: bool
) -> None:
    monkeypatch.setenv("COMPUTERNAME", "DESK1")
    monkeypatch.setattr(vmconnect, "find_vmconnect", lambda: "vmconnect.exe")
    scripted = ScriptedCluster(SimulatedCluster(small_record()), name=name) if is_node else scripted_host(name)
    followed = follow(AsSteppedSource(scripted))
    window = followed.window
    select_object(followed.app, vm_ref(next(iter(followed.cluster.vms))))
    menu = window.registry.context_menu(window)
    assert menu.actions()[0].objectName() == "vm.connect"
    menu.deleteLater()
    reason = availability_of(window.registry.actions["vm.connect"].command, window.context).reason
    assert (not reason) is is_own_host

    run_command(followed.app, "file.allow-changes")
    dialog = visible_widget(followed.app, AllowChanges)
    has_field = any(line.isVisible() for line in dialog.findChildren(QLineEdit))
    assert has_field is not is_own_host
    assert not followed.gate.is_allowed
    press_main(dialog)
    assert followed.gate.is_allowed is is_own_host
