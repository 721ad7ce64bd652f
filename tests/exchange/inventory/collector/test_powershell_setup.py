"""When a script can't start, one command without a file finds every obstacle, in any language of Windows."""

import ctypes
import subprocess
import sys
from types import SimpleNamespace

import pytest

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget, cure_of
from hvgui.cluster.values.windows_paths import is_on_share
from hvgui.exchange.inventory import collector, own_rights
from hvgui.exchange.inventory.collector import ReadingObstacle, ScriptError, collect, script_error, with_all_obstacles
from hvgui.exchange.inventory.powershell_setup import (
    PowerShellSetup,
    SetupPart,
    parse_setup,
    setup_command,
)
from tests.harness.powershell.program import COMMAND, POWERSHELL, WHY_NOT

SECURITY_ERROR = (
    "\r\n    + CategoryInfo          : Sicherheitsfehler: (:) [], ParentContainsErrorRecord\r\n   Exception"
    "\r\n    + FullyQualifiedErrorId : UnauthorizedAccess\r\n"
)
"""How the error ends if PowerShell refuses the script of -File. Its category is translated, and its lines wrap."""
WITHOUT_MODULES = frozenset[str]()


def list_parts(setup: PowerShellSetup, target: ReadTarget = ReadTarget.CLUSTER) -> list[SetupPart]:
    return [obstacle.part for obstacle in setup.find_obstacles(target)]


@pytest.mark.parametrize(
    ("policy", "is_marked", "parts"),
    [
        ("", True, []),
        (None, True, []),
        ("Bypass", True, []),
        ("RemoteSigned", False, []),
        ("RemoteSigned", True, [SetupPart.DOWNLOAD_MARK]),
        ("Unrestricted", True, [SetupPart.DOWNLOAD_MARK]),
        ("AllSigned", False, [SetupPart.POLICY]),
        ("Restricted", True, [SetupPart.POLICY, SetupPart.DOWNLOAD_MARK]),
    ],
)
def test_the_download_mark_only_matters_under_a_group_policy(policy, is_marked, parts) -> None:
    assert list_parts(PowerShellSetup(policy, is_marked)) == parts


def test_elevation_only_matters_on_this_computer_and_the_cluster_module_only_for_a_cluster() -> None:
    setup = PowerShellSetup(is_elevated=False, modules=frozenset({"Hyper-V"}))
    assert [list_parts(setup, target) for target in ReadTarget] == [
        [SetupPart.CLUSTER_TOOLS],
        [],
        [SetupPart.ELEVATION],
    ]
    assert list_parts(PowerShellSetup(is_elevated=False, is_hyper_v_administrator=True), ReadTarget.THIS_COMPUTER) == []


@pytest.mark.parametrize(
    ("machine", "user", "policy"),
    [("Undefined", "Undefined", ""), ("Undefined", "AllSigned", "AllSigned"), ("Bypass", "Restricted", "Bypass")],
)
def test_the_output_is_read_by_its_keys(machine, user, policy) -> None:
    lines = (f"machine {machine}", f"user {user}", "module Hyper-V", "language FullLanguage")
    output = "".join(f"hvgui-setup {line}\r\n" for line in lines)
    assert parse_setup(output) == PowerShellSetup(policy, modules=frozenset({"Hyper-V"}))
    assert parse_setup(output.rpartition("hvgui-setup language")[0]) is None


@pytest.mark.parametrize("words", ["AuthorizationManager check failed.", "Die Datei a.ps1 ist nicht digital signiert."])
def test_a_refused_script_names_unblock_even_if_the_setup_is_unknown(words: str) -> None:
    error = script_error("localhost", 1, words + SECURITY_ERROR, "")
    assert error.obstacle is ReadingObstacle.SCRIPTS_BLOCKED and "Unblock" in str(error)


@pytest.mark.parametrize(
    ("obstacle", "setup", "keeps_message", "added_words"),
    [
        (
            None,
            PowerShellSetup("Unrestricted", True, modules=WITHOUT_MODULES),
            False,
            ("3 obstacles", "Unblock", "RSAT"),
        ),
        (None, PowerShellSetup(modules=WITHOUT_MODULES), True, ()),
        (ReadingObstacle.DENIED, PowerShellSetup(modules=WITHOUT_MODULES), True, ()),
        (ReadingObstacle.NO_TOOLS, PowerShellSetup(modules=frozenset({"FailoverClusters"})), True, ("Hyper-V",)),
        (ReadingObstacle.SCRIPTS_BLOCKED, None, True, ()),
    ],
)
def test_an_error_is_only_replaced_by_obstacles_that_explain_it(
    monkeypatch, obstacle, setup, keeps_message, added_words
):
    monkeypatch.setattr(collector, "read_setup", lambda: setup)
    message = str(with_all_obstacles("OFFICE", ScriptError("The first error.", obstacle)))
    assert message.startswith("The first error.") is keeps_message
    assert all(word in message for word in added_words) and (message == "The first error.") is (not added_words)


def test_collecting_asks_for_the_setup_when_its_script_is_refused(monkeypatch, tmp_path) -> None:
    answer = "hvgui-setup machine AllSigned\nhvgui-setup language ConstrainedLanguage"
    program = f"import sys; print({answer!r}) if '-Command' in sys.argv else sys.exit('Nein.')"
    monkeypatch.setattr(collector, "powershell_command", lambda *_: [sys.executable, "-S", "-c", program])
    with pytest.raises(ScriptError, match=r"3 obstacles.*AllSigned.*Clusters.*Hyper-V.*Possible.*constr") as raised:
        collect("OFFICE", tmp_path / "our.json", lambda _: None)
    assert raised.value.obstacle is ReadingObstacle.SCRIPTS_BLOCKED


@pytest.mark.parametrize(("groups", "rights"), [((), (False, False)), ((544,), (True, False)), ((578,), (False, True))])
def test_rights_come_from_the_own_process_and_no_other_program_is_started(monkeypatch, groups, rights) -> None:
    def check_membership(_token, sid, is_member) -> int:
        assert sid.raw[:12].hex() == "010200000000000520000000"  # S-1-5-32
        is_member._obj.value = int.from_bytes(sid.raw[12:16], "little") in groups
        return 1

    windll = SimpleNamespace(advapi32=SimpleNamespace(CheckTokenMembership=check_membership))
    monkeypatch.setattr(own_rights, "ctypes", SimpleNamespace(**(vars(ctypes) | {"windll": windll})))
    program = "print('hvgui-setup language FullLanguage')"
    monkeypatch.setattr(collector, "powershell_command", lambda *_: [sys.executable, "-S", "-c", program])
    setup = collector.read_setup()
    assert (setup.is_elevated, setup.is_hyper_v_administrator) == rights
    assert "&" not in setup_command(["a.ps1"]) and "whoami" not in setup_command(["a.ps1"])


@pytest.mark.parametrize(
    ("path", "is_unc"),
    [(r"\\fs\tools\hvgui", True), (r"\\?\UNC\fs\tools\hvgui", True), (r"\\?\C:\hvgui", False), (r"C:\hvgui", False)],
)
def test_only_a_share_has_a_unc_path(path: str, is_unc: bool) -> None:
    assert is_on_share(path) is is_unc


@pytest.mark.parametrize(
    "setup", [PowerShellSetup(language_mode="ConstrainedLanguage"), PowerShellSetup("RemoteSigned", is_on_share=True)]
)
@pytest.mark.parametrize("obstacle", [None, ReadingObstacle.SCRIPTS_BLOCKED])
def test_possible_cause_is_added_to_an_error_and_never_replaces_it(monkeypatch, setup, obstacle) -> None:
    monkeypatch.setattr(collector, "read_setup", lambda: setup)
    error = with_all_obstacles("OFFICE", ScriptError("The first error.", obstacle))
    assert str(error).startswith("The first error. Possible cause: ") and error.obstacle is obstacle


def test_a_host_that_denies_its_administrator_is_told_of_the_filter_in_a_workgroup() -> None:
    assert "UAC" in cure_of(AccessBarrier.DENIED, ReadTarget.HOST)
    assert "UAC" in str(script_error("HV1", 5, "", ""))
    assert "UAC" not in str(script_error("localhost", 5, "", ""))


@pytest.mark.slow
@pytest.mark.skipif(not POWERSHELL, reason=WHY_NOT)
def test_the_command_runs_in_constrained_language_and_keeps_a_path_as_text() -> None:
    path = "C:\\O'Neil\u2019s $(exit 3); [1]\\a.ps1"
    command = setup_command([path])
    mocks = (
        "function Get-ExecutionPolicy($Scope) { if ($Scope -eq 'UserPolicy') { 'RemoteSigned' } else { 'Undefined' } }",
        f"function Get-Content($LiteralPath, $Stream) {{ if ($LiteralPath.Length -eq {len(path)}) {{ 'ZoneId=3' }} }}",
        "function Get-Module([switch] $ListAvailable, $Name) { @{ Name = $Name[1] } }",
        "$ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage'",
    )
    text = "; ".join((*mocks, "Invoke-Expression $env:HVGUI_TEST_COMMAND"))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HVGUI_TEST_COMMAND", command)
        ended = subprocess.run([*COMMAND, "-Command", text], capture_output=True, timeout=300, check=False)
    setup = parse_setup(ended.stdout.decode(errors="replace"))
    assert '"' not in command
    assert (setup.group_policy, setup.is_marked, setup.modules) == ("RemoteSigned", True, {"Hyper-V"})
    assert setup.language_mode == "ConstrainedLanguage"
