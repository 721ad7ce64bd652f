"""The rights of hvgui's own process, which its scripts inherit.

Windows is asked directly, because rules for detecting intruders look for a program that lists the groups of an account.
"""

import ctypes
import struct
from typing import Any

_NT_AUTHORITY = 5
_BUILT_IN_DOMAIN = 32
_ADMINISTRATORS = 544
_HYPER_V_ADMINISTRATORS = 578


def is_elevated() -> bool | None:
    """Return whether hvgui runs as administrator. None: that can't be told, as on another system than Windows."""
    return _is_in_built_in_group(_ADMINISTRATORS)


def is_hyper_v_administrator() -> bool | None:
    """Return whether hvgui runs as a member of Hyper-V Administrators. None: that can't be told."""
    return _is_in_built_in_group(_HYPER_V_ADMINISTRATORS)


def _is_in_built_in_group(group: int) -> bool | None:
    """A group only counts if it's enabled. Without elevation, Administrators isn't."""
    windll: Any = getattr(ctypes, "windll", None)
    if windll is None:
        return None
    sid = ctypes.create_string_buffer(_binary_sid(group))
    is_member = ctypes.c_int(0)
    if not windll.advapi32.CheckTokenMembership(None, sid, ctypes.byref(is_member)):
        return None
    return bool(is_member.value)


def _binary_sid(group: int) -> bytes:
    """Return S-1-5-32-`group`: the revision, the number of parts, the authority in big-endian order, and the parts."""
    return bytes((1, 2)) + _NT_AUTHORITY.to_bytes(6, "big") + struct.pack("<2I", _BUILT_IN_DOMAIN, group)
