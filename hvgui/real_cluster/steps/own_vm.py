"""The VM in which hvgui itself runs. Once that is shut down, nothing is left to start it again."""

from __future__ import annotations

import contextlib
import sys
from functools import cache

_GUEST_KEY = r"SOFTWARE\Microsoft\Virtual Machine\Guest\Parameters"
"""Hyper-V fills this key in a Windows guest whose data exchange service is on."""


@cache
def read_own_vm_id() -> str:
    """Return Hyper-V's ID of the VM in which hvgui runs, in lower case. Empty: Windows doesn't tell of one."""
    guid = ""
    if sys.platform == "win32":
        import winreg  # noqa: PLC0415  only Windows has it

        with contextlib.suppress(OSError), winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, _GUEST_KEY) as key:
            guid, _ = winreg.QueryValueEx(key, "VirtualMachineId")
    return str(guid).strip("{} ").lower()
