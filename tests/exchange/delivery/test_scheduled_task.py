"""The PowerShell that schedules the daily report."""

import re
from datetime import time

from hvgui.exchange.delivery.scheduled_task import DailyTask, task_powershell
from hvgui.requests.core.console import for_console
from tests.harness.powershell.checker import literals

ARGUMENTS = ("report", "OFFICE", "--record", "C:\\O'Neil $x\\OFFICE.hvrec")
FILES = ("C:\\O'Neil $x\\OFFICE.txt", ARGUMENTS[-1])
TASK = DailyTask("OFFICE", "C:\\Program Files\\hvgui-console.exe", ARGUMENTS, "", "CORP\\o'neil", time(6, 30), *FILES)


def test_task_has_its_paths_as_text_and_the_settings_that_windows_gets_wrong() -> None:
    script = for_console(task_powershell(TASK))
    texts = literals(script)
    assert {'report OFFICE --record "C:\\O\'Neil $x\\OFFICE.hvrec"', TASK.program, TASK.account, "06:30"} <= set(texts)
    for setting in (
        "StartWhenAvailable",
        "AllowStartIfOnBatteries",
        "DontStopIfGoingOnBatteries",
        "ExecutionTimeLimit",
    ):
        assert f" -{setting} " in script
    assert " -Password $password " in script
    assert "$trigger.StartBoundary = (Get-Date -Hour 6 -Minute 30 -Second 0 -Format 's')" in script, "It has no zone."
    assert "Get-Credential -Message" in script, "Under runas /netonly, this program's account can't read the cluster."
    assert "-RunLevel" not in script
    assert "-RunLevel Highest" in task_powershell(TASK._replace(is_elevated=True))


def test_another_account_gets_no_right_that_other_files_inherit() -> None:
    grants = re.findall(r"icacls\.exe '(.+?)' /grant \(\$account\.UserName \+ ':(.+?)'\)", task_powershell(TASK))
    folder = "C:\\O''Neil $x"
    assert dict(grants) == {f"{folder}\\OFFICE.txt": "R", f"{folder}\\OFFICE.hvrec*": "M", folder: "(RX,WD)"}
