"""Every cmdlet that leaves the program has its module, and no name of the user's is taken for a cmdlet."""

import json
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.requests.core.cmdlet_modules import qualified, qualified_name
from hvgui.requests.core.powershell import comment, quoted
from hvgui.shipped import shipped_folder
from tests.harness.powershell.checker import unqualified_cmdlets
from tests.harness.powershell.releases import DATA


@pytest.mark.parametrize(
    "expected",
    [
        r"$vm = (Hyper-V\Get-VM -Name 'Get-VM') | Where-Object { Hyper-V\Get-VHD }",
        r""""Stop-VM isn't $((Hyper-V\Get-VM "a)").Name) `$(Get-VM) Get-VM"; Hyper-V\Stop-VM""",
        "<# Get-VM isn't\nGet-VM #> Hyper-V\\Get-VM # Get-VM isn't\nHyper-V\\Start-VM | Get-VMRole",
    ],
)
def test_only_code_is_qualified_and_only_once(expected: str) -> None:
    assert qualified(expected.replace("Hyper-V\\", "")) == qualified(expected) == expected


@pytest.mark.slow
@given(st.lists(st.sampled_from([" Prod-Cluster ", "$(", "<#", *"'\"\u2019\u201c`#)\n\r"])).map("".join))
def test_names_stay_as_they_are(name: str) -> None:
    text = f"{comment(name)}\nGet-VM {quoted(name)} | Stop-VM"
    assert qualified(text) == f"{comment(name)}\nHyper-V\\Get-VM {quoted(name)} | Hyper-V\\Stop-VM"


def test_modules_are_those_of_microsofts_reference() -> None:
    for cmdlet, entry in json.loads(DATA.read_bytes()).items():
        assert qualified_name(cmdlet) in (cmdlet, f"{entry['module']}\\{cmdlet}")


@pytest.mark.slow
def test_scripts_that_read_have_no_unqualified_cmdlet() -> None:
    scripts = [path.read_text(encoding="ascii") for path in shipped_folder().glob("collector/*.ps1")]
    assert len(scripts) >= 2
    for script in scripts:
        assert qualified(script) == script
        assert unqualified_cmdlets(f"{script}\nGet-Tag") == {"Get-Tag"}


@pytest.mark.slow
def test_functions_of_runbooks_get_all_modules_and_keep_their_own_names() -> None:
    library = "\n".join(path.read_text(encoding="utf-8") for path in shipped_folder().glob("runbook/*.ps1"))
    assert unqualified_cmdlets(qualified(library)) == {"Invoke-Preflight", "Invoke-Runbook"}
    assert not re.search(r"(function|filter) [\w-]+\\", qualified(library))
