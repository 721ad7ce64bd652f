"""A real PowerShell with mocks for the Hyper-V and FailoverClusters modules, which have the real parameters.

They never touch this machine: everything that could change it (Remove-Item, Restart-Computer, ...) is a mock as
well. One PowerShell runs many scripts, because it takes a second to start.
"""

import json
import os
import re
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.core.cmdlet_modules import qualified_name
from tests.harness.inventories.collector_runs import QUIET
from tests.harness.powershell.program import COMMAND, POWERSHELL, isolated, quotable
from tests.harness.powershell.releases import SWITCHES, WINDOWS, WINDOWS_SINCE_2012, Parameter, Sets, sets_of

PWSH = POWERSHELL
_CLUSTER = quotable(Path(__file__).with_name("mock_cluster.ps1"))
_SERVER = _CLUSTER.with_name("mock_server.ps1")
_OF_SERVER = {"POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off", "NO_COLOR": "1"}
# These cost more than they gain here. Unlike a single run, the server works long enough to gain from optimized code.
_OF_SERVER |= {"DOTNET_TieredPGO": "0", "DOTNET_gcConcurrent": "0", "DOTNET_EnableWriteXorExecute": "0"}
_TYPES = {
    **{name: name for name in ("String", "Int16", "Int32", "Int64", "UInt16", "UInt32", "UInt64", "Guid", "Hashtable")},
    "Boolean": "bool",
    "Switch": "switch",
    "PSObject": "psobject",
    "StringCollection": "System.Collections.Specialized.StringCollection",
}
_CLASSES = {
    "VirtualMachine",
    "VirtualMachineBase",
    "VMSnapshot",
    "VMNetworkAdapter",
    "HardDiskDrive",
    "DvdDrive",
    "VMScsiController",
    "VMSwitch",
    "VMAssignedDevice",
    "VMGpuPartitionAdapter",
    "VMIntegrationComponent",
}
"""Those that mock_cluster.ps1 defines."""
_SAFE = {"ForEach-Object", "New-Object", "Out-Null", "Out-Host", "Select-Object", "Sort-Object", "Where-Object"}
_SAFE |= {"Write-Warning", "Get-Location", "Join-Path", "Measure-Object", "Get-Command", "Set-Alias", "Set-StrictMode"}
"""Cmdlets that only process objects. The real ones are used."""
_LIBRARY = re.compile(r"^function Start-Runbook .*(?=^Start-Runbook$)", re.DOTALL | re.MULTILINE)


class Run(NamedTuple):
    """The result of a script."""

    code: int
    said: str
    commands: list[str]
    """The commands that change something, in order. `by hand` marks a manual step."""


class Pasted(NamedTuple):
    """The result of pasting a text into a console."""

    errors: list[str]
    commands: list[str]
    """As in `Run`."""
    said: list[str]
    leftovers: list[str]
    """The variables, functions and preferences that the session has kept."""


class MockCluster:
    """A PowerShell process with the mock cluster. By default, it imitates Windows PowerShell 5.1."""

    def __init__(self, folder: Path) -> None:
        self._script = folder / "night.ps1"
        self._profile, self._defined = "", set[str]()
        self._libraries: dict[str, str] = {}
        command = [*COMMAND, "-InputFormat", "None", "-Command", f". '{_SERVER}'"]
        self._process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=os.environ | isolated(_OF_SERVER)
        )

    def close(self) -> None:
        """End the PowerShell."""
        self._process.communicate(timeout=60)

    def do(self, text: str, given: Any = None) -> Any:
        """Run PowerShell code and return its output. `$Real` is the state, and `$question.given` the input."""
        return self._ask(text=text, given=given)

    def _ask(self, **question: Any) -> Any:
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(json.dumps(question).encode() + b"\n")
        self._process.stdin.flush()
        while not (line := self._process.stdout.readline()).startswith(b'{"'):
            assert line, "PowerShell has ended."
        answer = json.loads(line)
        assert "error" not in answer, answer["error"]
        return answer["value"]

    def begin(self, state: dict[str, Any], script: str, profile: str, *, verbatim: bool = False, **quirks: Any) -> None:
        """Set up a cluster and the script for it. mock_cluster.ps1 lists the quirks.

        Compiling the functions that every runbook ends with is most of a run. So runbooks that have the same ones
        share them, unless `verbatim` is set.
        """
        self._script.write_text(script if verbatim else self._with_shared_library(script), encoding="utf-8-sig")
        gone = sorted(self._defined) if profile != self._profile else []
        self._defined.difference_update(gone)
        self._profile = profile
        functions = _mocks(script, profile, self._defined)
        self._defined.update(functions)
        self.do(
            "\n".join(
                (
                    *(f"Microsoft.PowerShell.Management\\Remove-Item Function:{name}" for name in gone),
                    *functions.values(),
                    "$global:Real = $question.given",
                    "$PSVersionTable.PSVersion = [version] '5.1'",
                )
            ),
            state | {"quirks": state["quirks"] | quirks},
        )

    def _with_shared_library(self, script: str) -> str:
        found = _LIBRARY.search(script)
        if found is None:
            return script
        if found[0] not in self._libraries:
            name = self._libraries[found[0]] = f"$global:Library{len(self._libraries)}"
            call = "Invoke-Preflight\n"
            text = found[0].replace(call, f"if (-not $Real.quirks.skipsPreflight) {{ {call} }}\n")
            self.do(f"{name} = [scriptblock]::Create($question.given)", text)
        return script.replace(found[0], f". {self._libraries[found[0]]}\n")

    def run(self, *, as_file: bool = False, **arguments: Any) -> Run:
        """Run the script with these parameters. `as_file`: in the global scope, as `-File` does."""
        ended = self._ask(script=str(self._script), asFile=as_file, given=arguments)
        return Run(ended["code"], "\n".join(ended["said"]), ended["commands"])

    def paste(self, text: str, failing_guards: Sequence[int] = (0,)) -> list[Pasted]:
        """Paste a text line by line, once for each number of a guard that fails. See mock_console.ps1."""
        return [Pasted(**run) for run in self._ask(pasted=text, given=list(failing_guards))]

    def collect(self, collector: Path, path: Path) -> dict[str, Any]:
        """Run the collector on the cluster as it is now, and return the inventory that it has written to a path."""
        self.do("Invoke-Collector @($question.given)[0] @($question.given)[1]", [str(collector), str(path)])
        content: dict[str, Any] = json.loads(path.read_bytes())
        return content

    def state(self) -> dict[str, Any]:
        """The cluster as it is now."""
        found: dict[str, Any] = self.do("$Real")
        return found


def run_with_file(
    folder: Path, state: dict[str, Any], script: str, profile: str, *arguments: str
) -> subprocess.CompletedProcess[str]:
    """Start a script with `-File` in a new process."""
    variables = os.environ | isolated(mock_module(folder, state, script, profile))
    (folder / "night.ps1").write_text(as_if_windows_powershell(script), "utf-8-sig")
    command = [*COMMAND, "-File", "night.ps1", *arguments]
    return subprocess.run(
        command, cwd=folder, env=variables, capture_output=True, errors="replace", timeout=300, check=False
    )


def as_if_windows_powershell(script: str) -> str:
    """Return a script that doesn't refuse PowerShell 7."""
    return script.replace("PSVersion.Major -ge 6", "PSVersion.Major -ge 99")


def mock_module(folder: Path, state: dict[str, Any], script: str, profile: str) -> dict[str, str]:
    """Write the mocks as a module. Return the variables with which the script's own `Import-Module` loads it."""
    given, module = folder / "state.json", folder / "FailoverClusters" / "FailoverClusters.psm1"
    given.write_text(json.dumps(state), encoding="utf-8")
    lines = (
        f". '{_CLUSTER}'",
        f". '{_CLUSTER.with_name('mock_json.ps1')}'",
        f"$global:Real = Read-Json ([IO.File]::ReadAllText('{given}'))",
        "$global:Log, $global:RunsOn = [Collections.Generic.List[string]]::new(), $Real.runsOn",
        *_mocks(script, profile, {"Write-Host"}).values(),
        "Export-ModuleMember",
    )
    module.parent.mkdir()
    module.write_text("\n".join(lines), encoding="utf-8")
    return QUIET | {"PSModulePath": str(folder)}


def _mocks(script: str, profile: str, without: set[str]) -> dict[str, str]:
    """The functions that a script needs, by their names."""
    used = {*re.findall(r"[A-Z][a-z]+-[A-Z]\w+", script), *WINDOWS} - _SAFE - without
    return {name: text + _alias(name) for name in sorted(used) if (text := _mock(name, profile))}


def _alias(name: str) -> str:
    """The line that leads a name with its module to the mock, even where the real module is installed."""
    if qualified_name(name) == name:
        return ""
    return f"\nSet-Alias -Scope Global '{qualified_name(name)}' {name} -WhatIf:$false -Confirm:$false"


def _mock(name: str, profile: str) -> str:
    """The function that mocks a cmdlet; empty: the platform has no such cmdlet."""
    if name in WINDOWS:
        more = WINDOWS_SINCE_2012.get(name, "") if PROFILES[profile].features.drain else ""
        return _plain_function(name, f"{WINDOWS[name]} {more}".split())
    sets = sets_of(name, profile)
    return "" if sets is None else _function(name, sets)


def _function(name: str, sets: Sets) -> str:
    default = next((one.name for one in sets if one.is_default), sets[0].name)
    places: dict[str, list[str]] = {}
    known: dict[str, Parameter] = {}
    for one in sets:
        position = 0
        for parameter in one.parameters.values():
            if parameter.name in ("WhatIf", "Confirm"):
                continue
            words = [f"ParameterSetName='{one.name}'"]
            if parameter.mandatory:
                words.append("Mandatory")
            if parameter.positional:
                words.append(f"Position={position}")
                position += 1
            if parameter.element in _CLASSES or parameter.name == "InputObject":
                words.append("ValueFromPipeline")
            places.setdefault(parameter.name, []).append(f"[Parameter({', '.join(words)})]")
            known[parameter.name] = parameter
    parameters = ", ".join(f"{' '.join(places[key])} {_type(one)} ${key}" for key, one in known.items())
    binding = f"[CmdletBinding(DefaultParameterSetName='{default}', SupportsShouldProcess)]"
    return f"function global:{name} {{ {binding} param({parameters}) {_body(name)} }}"


def _type(parameter: Parameter) -> str:
    bare, many = parameter.type.removesuffix("[]"), parameter.type.endswith("[]")
    bare = _TYPES.get(bare, parameter.element if parameter.element in _CLASSES else "object")
    return f"[{bare}{'[]' if many else ''}]"


def _plain_function(name: str, parameters: list[str]) -> str:
    switches = SWITCHES
    found = [f"[{'switch' if one in switches else 'object'}] ${one}" for one in parameters if one != "InputObject"]
    found.append("[Parameter(ValueFromPipeline)] $InputObject")
    return (
        f"function global:{name} {{ [CmdletBinding(SupportsShouldProcess)] param({', '.join(found)}) {_body(name)} }}"
    )


def _body(name: str) -> str:
    return f"process {{ Invoke-Mock '{name}' $PSBoundParameters }}"
