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


if sys.platform == "win32":
    import ctypes
    from ctypes import wintypes

    _OWNER = 1
    _ACCESS_LIST = 4
    _UNSUPPORTED = (1, 50)
    """The errors of a file system without access lists: ERROR_INVALID_FUNCTION and ERROR_NOT_SUPPORTED."""
    _OWNER_ONLY = "D:P(A;;FA;;;OW)(A;;FA;;;SY)"
    """Full access for the owner and the system, and nothing inherited."""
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
        """Replace a file's access list with one that admits only its owner. Raises OSError."""
        address = ctypes.c_void_p()
        size = wintypes.ULONG()
        parse = _advapi32.ConvertStringSecurityDescriptorToSecurityDescriptorW
        if not parse(_OWNER_ONLY, 1, ctypes.byref(address), ctypes.byref(size)):
            raise ctypes.WinError(ctypes.get_last_error())
        descriptor = ctypes.string_at(address, size.value)
        _kernel32.LocalFree(address)
        _write(path, _ACCESS_LIST, descriptor)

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
