"""The PowerShell that has Task Scheduler send a report every day. It asks for the account itself."""

import subprocess
from collections.abc import Sequence
from datetime import time
from pathlib import PureWindowsPath
from typing import NamedTuple

from hvgui.cluster.values.names import as_file_name
from hvgui.requests.core.powershell import quoted, steps

_TIME_LIMIT_HOURS = 3
"""By default, a task that hangs is only ended after three days, and no other instance starts meanwhile."""
_CREATOR_OWNER = "*S-1-3-0"
"""The name of this group differs with the language of Windows."""


class DailyTask(NamedTuple):
    """What the task runs, when, and for whom."""

    cluster: str
    program: str
    arguments: Sequence[str]
    folder: str
    """The working folder. Empty: any will do."""
    account: str
    """The one that owns the files. Under `runas /netonly`, another one reads the cluster, and Windows hides which."""
    at: time
    addresses: str
    recording: str
    is_elevated: bool = False
    """Whether the task gets an administrator's full rights: to read this computer, or because the test had them."""


def task_powershell(task: DailyTask) -> str:
    """Return the commands that register the task, or replace an earlier one of the same cluster."""
    action = f"-Execute {quoted(task.program)} -Argument {quoted(subprocess.list2cmdline(task.arguments))}"
    if task.folder:
        action += f" -WorkingDirectory {quoted(task.folder)}"
    # By default, a task skips a start that it has missed, and doesn't run on battery.
    settings = "-StartWhenAvailable -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries"
    name = quoted(f"hvgui report {as_file_name(task.cluster)}")
    level = " -RunLevel Highest" if task.is_elevated else ""
    question = f"Enter the account that reads {task.cluster}: {task.account}, or the one that you gave runas /netonly."
    question += " Another account gets access to this cluster's recording and addresses."
    return steps(
        f"$action = New-ScheduledTaskAction {action}",
        f"$trigger = New-ScheduledTaskTrigger -Daily -At '{task.at:%H:%M}'",
        # That start is in UTC, and would move by an hour when the clocks change. One without a zone is local.
        f"$trigger.StartBoundary = (Get-Date -Hour {task.at.hour} -Minute {task.at.minute} -Second 0 -Format 's')",
        f"$limit = New-TimeSpan -Hours {_TIME_LIMIT_HOURS}",
        f"$settings = New-ScheduledTaskSettingsSet {settings} -ExecutionTimeLimit $limit",
        # A task without a stored password either has no network, or only runs while the user is signed in.
        f"$account = Get-Credential -Message {quoted(question)}",
        f"if ($account -and $account.UserName -ne {quoted(task.account)}) {{ {'; '.join(_grants(task))} }}",
        "$password = $account.GetNetworkCredential().Password",
        f"Register-ScheduledTask -TaskName {name} -Action $action -Trigger $trigger -Settings $settings{level} "
        "-User $account.UserName -Password $password -Force",
    )


def _grants(task: DailyTask) -> tuple[str, ...]:
    """The folder also has other clusters' recordings, so the account only gets rights there that no file inherits."""
    folder = quoted(str(PureWindowsPath(task.recording).parent))
    with_side_files = quoted(f"{task.recording}*")
    return (
        f"icacls.exe {quoted(task.addresses)} /grant ($account.UserName + ':R')",
        f"icacls.exe {with_side_files} /grant ($account.UserName + ':M')",
        # It may add files, such as locks and SQLite's journal, and change those that it has added.
        f"icacls.exe {folder} /grant ($account.UserName + ':(RX,WD)') '{_CREATOR_OWNER}:(OI)(NP)(IO)M'",
    )
