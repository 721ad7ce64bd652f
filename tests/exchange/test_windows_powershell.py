"""What Windows judges where it can: the scripts run in its own PowerShell, and PSScriptAnalyzer reads them."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from hvgui.exchange.inventory.collector import WITHOUT_WINDOWS_POWERSHELL, find_powershell
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.shipped import shipped_folder
from tests.harness.inventories.collector_runs import QUIET, needs_powershell, run
from tests.harness.powershell.program import COMMAND, program_for_tests, quotable
from tests.harness.runbooks.runbook_labs import record_of, rehearsed

TESTS = quotable(Path(__file__).parents[1])
RESOURCES = quotable(shipped_folder())
PACKAGING = Path(__file__).parents[2] / "packaging"
NOT_INSTALLED = 77
IN_NET_FRAMEWORK = {
    *("AppendAllText", "Ceiling", "Combine", "ConvertFromUtf32", "Create", "CreateInstance", "CreateRunspace"),
    *("CreateRunspacePool", "Delete", "Escape", "Exists", "Exit", "Floor", "FromBase64String", "FromMilliseconds"),
    *("FromMinutes", "FromSeconds", "FromTicks", "FromUnixTimeMilliseconds", "GetCommandLineArgs", "GetDirectoryName"),
    *("GetFileName", "GetFiles", "GetHRForException", "IsInfinity", "IsNaN", "Join", "Match", "Matches", "Max", "Min"),
    *("new", "Parse", "ParseExact", "ParseFile", "ParseInput", "Pow", "ReadAllText", "Replace", "Reverse", "Round"),
    *("Sleep", "Sort", "SpecifyKind", "Synchronized", "ToByte", "ToString", "WriteAllText"),
    *("ContainsWildcardCharacters", "ReferenceEquals", "Unescape"),
}
"""The static methods that scripts may call. Before you add one, look up whether .NET Framework 4.6 has it."""


def test_windows_powershell_is_used_where_it_exists(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SYSTEMROOT", str(tmp_path))
    program = tmp_path / "System32" / "WindowsPowerShell" / "v1.0" / "powershell.exe"
    program.parent.mkdir(parents=True)
    program.touch()
    assert program_for_tests("win32") == "", "That is Wine's."
    program.with_name("Modules").mkdir()
    assert program_for_tests("win32") == str(program)


def test_hvgui_itself_finds_no_windows_powershell_in_tests(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SYSTEMROOT", str(tmp_path))
    program = tmp_path / "System32" / "WindowsPowerShell" / "v1.0" / "powershell.exe"
    program.parent.mkdir(parents=True)
    program.touch()
    assert find_powershell(system="win32") is None
    monkeypatch.delenv(WITHOUT_WINDOWS_POWERSHELL)
    assert find_powershell(system="win32") == str(program)


def names_program(source: bytes) -> bool:
    if b'"powershell' not in source and b'"pwsh' not in source:
        return False  # The expression takes much longer.
    return re.search(rb'"(powershell|pwsh)\.exe"|[(\[]"(powershell|pwsh)"', source) is not None


@pytest.mark.slow
def test_only_one_function_finds_windows_powershell() -> None:
    sources = PACKAGING.with_name("hvgui").rglob("*.py")
    assert {path.name for path in sources if names_program(path.read_bytes())} == {"collector.py"}


def test_no_script_or_mock_calls_a_method_of_a_newer_dotnet() -> None:
    scripts = [path for folder in (TESTS, RESOURCES, PACKAGING) for path in folder.rglob("*.ps*1")]
    text = "\n".join(path.read_text(encoding="utf-8") for path in scripts)
    called = set(re.findall(r"\]::(\w+)\(", text))
    assert called
    assert called - IN_NET_FRAMEWORK == set()


@pytest.mark.slow
@needs_powershell
def test_no_script_or_mock_has_operators_of_powershell_7() -> None:
    ended = run(
        f"foreach ($file in Get-ChildItem '{TESTS}', '{RESOURCES}', '{quotable(PACKAGING)}'"
        " -Recurse -Include *.ps1, *.psm1) {"
        " $tokens = $errors = $null;"
        " $null = [Management.Automation.Language.Parser]::ParseFile($file.FullName, [ref] $tokens, [ref] $errors);"
        " if ($tokens.Kind -match '^(Question.*|AndAnd|OrOr)$') { $file.Name } }"
    )
    assert (ended.stdout, ended.stderr) == ("", "")


@pytest.mark.slow
@needs_powershell
def test_script_analyzer_finds_nothing(tmp_path: Path) -> None:
    for script in shipped_folder().rglob("*.ps1"):
        shutil.copy(script, tmp_path)
    (tmp_path / "night.ps1").write_text(rehearsed(record_of(), PatchNodes()).script, encoding="utf-8-sig")
    (tmp_path / "faulty.ps1").write_text("Invoke-Expression $args[0]", encoding="ascii")
    command = (
        f"if (-not (Get-Module -ListAvailable PSScriptAnalyzer)) {{ exit {NOT_INSTALLED} }};"
        f" Invoke-ScriptAnalyzer -Path '{tmp_path}' -Settings '{TESTS / 'data' / 'script_analyzer.psd1'}' |"
        " ForEach-Object { '{0}:{1} {2}' -f $_.ScriptName, $_.Line, $_.RuleName }"
    )
    # No script is run here, so PowerShell searches its usual folders for modules.
    variables = {name: value for name, value in os.environ.items() if name.upper() != "PSMODULEPATH"}
    ended = subprocess.run(
        [*COMMAND, "-Command", command], env=variables | QUIET, capture_output=True, timeout=600, check=False
    )
    if ended.returncode == NOT_INSTALLED:
        pytest.skip("PSScriptAnalyzer isn't installed")
    assert ended.stdout.splitlines() == [b"faulty.ps1:1 PSAvoidUsingInvokeExpression"], ended
