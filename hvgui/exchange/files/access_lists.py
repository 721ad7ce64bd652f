"""Reads and sets the access lists of files on Windows, for which Python has no functions.

`ReplaceFileW` would keep the list, too, but it renames twice, and a kill in between leaves no file under the name.
"""

import contextlib
import struct
import sys
from pathlib import Path

_PROTECTED = 0x1000
"""SE_DACL_PROTECTED: the file inherits nothing from its folder."""
_INHERITED = 0x10
"""INHERITED_ACE: an entry comes from the folder."""


def has_own_entries(descriptor: bytes) -> bool:
    """Return whether a self-relative security descriptor (MS-DTYP 2.4.6) has more than its folder passes on."""
    control, list_at = struct.unpack_from("<2xH12xI", descriptor)
    if not list_at:
        return False
    (entry_count,) = struct.unpack_from("<4xH", descriptor, list_at)
    if control & _PROTECTED or not entry_count:
        return True
    # A file's own entries come first.
    (flags_of_first,) = struct.unpack_from("<9xB", descriptor, list_at)
    return not flags_of_first & _INHERITED


def only_for(user_sid: str) -> str:
    """Return the SDDL of a file that belongs to a user, admits only the user and the system, and inherits nothing.

    The files of an elevated process belong to Administrators. So "the owner" would lock the same user out later.
    """
    return f"O:{user_sid}D:P(A;;FA;;;{user_sid})(A;;FA;;;SY)"


if sys.platform == "win32":
    import ctypes
    from ctypes import wintypes

    _OWNER = 1
    _ACCESS_LIST = 4
    _UNSUPPORTED = (1, 50)
    """The errors of a file system without access lists: ERROR_INVALID_FUNCTION and ERROR_NOT_SUPPORTED."""
    _TOKEN_QUERY = 8
    _TOKEN_USER = 1
    _TOKEN_USER_BYTES = 256
    """A pointer, four bytes of attributes, and a SID of at most 68 bytes."""
    _THIS_PROCESS = wintypes.HANDLE(-1)
    _advapi32 = ctypes.WinDLL("advapi32", use_last_error=True)
    _kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)

    def copy_access_list(source: Path, target: Path) -> None:
        """Give a file the access list of another one in its folder, and its owner if the user may. Raises OSError."""
        wanted = _read(source, _ACCESS_LIST)
        # A share often forbids setting a list, so an inherited one is left to the folder.
        if wanted and has_own_entries(wanted) and wanted != _read(target, _ACCESS_LIST):
            _write(target, _ACCESS_LIST, wanted)
        with contextlib.suppress(OSError):  # This can need the restore privilege.
            if owner := _read(source, _OWNER):
                _write(target, _OWNER, owner)

    def allow_only_owner(path: Path) -> None:
        """Give a file to the user's account, with an access list that admits nobody else. Raises OSError."""
        address = ctypes.c_void_p()
        size = wintypes.ULONG()
        parse = _advapi32.ConvertStringSecurityDescriptorToSecurityDescriptorW
        if not parse(only_for(_user_sid()), 1, ctypes.byref(address), ctypes.byref(size)):
            raise ctypes.WinError(ctypes.get_last_error())
        descriptor = ctypes.string_at(address, size.value)
        _kernel32.LocalFree(address)
        _write(path, _ACCESS_LIST, descriptor)
        with contextlib.suppress(OSError):  # A share may forbid this. The list alone admits the user.
            _write(path, _OWNER, descriptor)

    def _user_sid() -> str:
        """Return the account of this process, such as S-1-5-21-1-2-3-1001, which elevation doesn't change."""
        token = wintypes.HANDLE()
        if not _advapi32.OpenProcessToken(_THIS_PROCESS, _TOKEN_QUERY, ctypes.byref(token)):
            raise ctypes.WinError(ctypes.get_last_error())
        try:
            user = ctypes.create_string_buffer(_TOKEN_USER_BYTES)
            size = wintypes.DWORD()
            if not _advapi32.GetTokenInformation(token, _TOKEN_USER, user, len(user), ctypes.byref(size)):
                raise ctypes.WinError(ctypes.get_last_error())
        finally:
            _kernel32.CloseHandle(token)
        text = wintypes.LPWSTR()
        if not _advapi32.ConvertSidToStringSidW(ctypes.c_void_p.from_buffer(user), ctypes.byref(text)):
            raise ctypes.WinError(ctypes.get_last_error())
        sid = text.value or ""
        _kernel32.LocalFree(text)
        return sid

    def _read(path: Path, part: int) -> bytes:
        """Return a part of a file's security descriptor, or nothing if its file system has none."""
        size = wintypes.DWORD()
        _advapi32.GetFileSecurityW(str(path), part, None, 0, ctypes.byref(size))
        descriptor = ctypes.create_string_buffer(size.value)
        if _advapi32.GetFileSecurityW(str(path), part, descriptor, size, ctypes.byref(size)):
            return descriptor.raw
        _raise_unless_unsupported()
        return b""

    def _write(path: Path, part: int, descriptor: bytes) -> None:
        if not _advapi32.SetFileSecurityW(str(path), part, ctypes.create_string_buffer(descriptor)):
            _raise_unless_unsupported()

    def _raise_unless_unsupported() -> None:
        if ctypes.get_last_error() not in _UNSUPPORTED:
            raise ctypes.WinError(ctypes.get_last_error())
