"""The text that Copy PowerShell gives for a case, its guards, and the real cluster into which it's pasted."""

import re

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.powershell.mock_state import State, state_of, vm_state
from tests.harness.runbooks.runbook_cases import NEW_ID

FAILS = "guard fails"
"""Marks in the list of commands where the failing guard was reached."""
ANSWERS = {"The folder": "D:\\Export", "The access key": "AccessKey given"}
"""What the administrator types, by the start of the question."""

_CALLS_GUARD = re.compile(r"(?P<indent> *)(?P<guard>(?:Assert|Wait)-(?!ByHand|For)\w+.*)")
_CONDITIONAL_GUARD = re.compile(r"(?P<indent> *)if \((?P<condition>.*)\) (?P<body>\{ throw .*)")
_GUARD_IN_CONDITION = re.compile(r"(?P<indent> *)(?P<guard>if \(.*\) \{ Assert-.*)")


def copied(cluster: Cluster, *requests: Request) -> str:
    """Return the text that is copied for requests that are made together."""
    return copied_requests(requests_in_lab(requests, cluster))


def step_lines(text: str) -> list[str]:
    """Return the lines of a copied block from its first step on, without their indentation."""
    lines = [line.removeprefix("    ") for line in text.splitlines()[:-1]]
    titles = [row for row, line in enumerate(lines) if line.startswith("# -----")]
    return lines[titles[0] :] if titles else []


def with_switchable_guards(text: str) -> tuple[str, int]:
    """Return a text in which each guard can be made to fail by its number, from 1, and the number of guards.

    The other calls of guards are then skipped, which saves most of the time. They only read, and run if none fails.
    """
    lines = []
    count = 0
    is_in_function = False
    for line in text.splitlines():
        if line.startswith("    function ") or is_in_function:
            is_in_function = line != "    }" and not (line.startswith("    function ") and line.endswith("}"))
            lines.append(line)
        elif found := _CONDITIONAL_GUARD.fullmatch(line):
            count += 1
            lines.append(
                f"{found['indent']}if ((Test-FailingGuard {count}) -or ({found['condition']})) {found['body']}"
            )
        elif found := _CALLS_GUARD.fullmatch(line) or _GUARD_IN_CONDITION.fullmatch(line):
            count += 1
            lines.append(
                f"{found['indent']}if (Test-FailingGuard {count}) {{ throw 'No.' }} "
                f"elseif (-not $FailingGuard) {{ {found['guard']} }}"
            )
        else:
            lines.append(line)
    return "\n".join(lines), count


def real_state(cluster: Cluster, request: Request) -> State:
    """Return the real cluster that a lab stands for, with the export that an import needs on a local disk."""
    state = state_of(cluster)
    if not isinstance(request, ImportVm):
        return state
    exported = vm_state(cluster, replace(request.machine, name="Original"))
    exported["adapters"][0]["SwitchName"] = "Of another cluster"
    state["sizes"] |= {disk.path: disk.size_bytes for disk in request.machine.disks}
    state["files"] |= {"NODE2": {f"D:\\Export\\Virtual Machines\\{NEW_ID}.vmcx": exported}}
    for disk in request.machine.disks:
        state["files"]["NODE2"][f"D:\\Export\\Virtual Hard Disks\\{file_name_of(disk.path)}"] = "disk"
    return state
