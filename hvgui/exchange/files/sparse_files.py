"""Sparse files, whose unwritten parts (holes) take no space, on every system.

On Linux and macOS, any file can have holes. On Windows, a file must be marked as sparse first, and Python's `truncate`
writes zeros even then. FAT and exFAT have no holes at all.
"""

import errno
import os
import stat
import sys
import tempfile
from pathlib import Path
from typing import IO

from hvgui.cluster.values.units import MIB

if sys.platform == "win32":
    import ctypes
    import msvcrt
    from ctypes import wintypes

    _FSCTL_SET_SPARSE = 0x000900C4
    _FSCTL_QUERY_ALLOCATED_RANGES = 0x000940CF
    _FILE_END_OF_FILE_INFO = 6
    _kernel32 = ctypes.WinDLL("kernel32", use_last_error=True)
    _Range = ctypes.c_int64 * 2

    def _control(descriptor: int, code: int, query_range: ctypes.Array[ctypes.c_int64] | None = None) -> int | None:
        """Send a control code to the file system. Returns the size of its answer, or None if it fails."""
        answer = None if query_range is None else _Range()
        answer_bytes = wintypes.DWORD()
        size = 0 if query_range is None else ctypes.sizeof(_Range)
        handle = wintypes.HANDLE(msvcrt.get_osfhandle(descriptor))
        done = _kernel32.DeviceIoControl(
            handle, code, query_range, size, answer, size, ctypes.byref(answer_bytes), None
        )
        return answer_bytes.value if done else None

    def _mark_sparse(descriptor: int) -> bool:
        return _control(descriptor, _FSCTL_SET_SPARSE) is not None

    def _set_length(descriptor: int, size_bytes: int) -> None:
        handle = wintypes.HANDLE(msvcrt.get_osfhandle(descriptor))
        end = ctypes.c_int64(size_bytes)
        if not _kernel32.SetFileInformationByHandle(handle, _FILE_END_OF_FILE_INFO, ctypes.byref(end), 8):
            raise ctypes.WinError(ctypes.get_last_error())

    def _can_have_holes(descriptor: int) -> bool:
        return _mark_sparse(descriptor)

    def _has_data(descriptor: int, offset: int, length: int) -> bool:
        return _control(descriptor, _FSCTL_QUERY_ALLOCATED_RANGES, _Range(offset, length)) != 0

    def _is_sparse(status: os.stat_result) -> bool:
        return bool(status.st_file_attributes & stat.FILE_ATTRIBUTE_SPARSE_FILE)

else:
    _PROBE_BYTES = 4 * 1024 * 1024

    def _mark_sparse(descriptor: int) -> bool:
        return True

    def _set_length(descriptor: int, size_bytes: int) -> None:
        os.ftruncate(descriptor, size_bytes)

    def _can_have_holes(descriptor: int) -> bool:
        os.ftruncate(descriptor, _PROBE_BYTES)
        return os.fstat(descriptor).st_blocks * 512 < _PROBE_BYTES // 2

    def _has_data(descriptor: int, offset: int, length: int) -> bool:
        position = os.lseek(descriptor, 0, os.SEEK_CUR)
        try:
            return os.lseek(descriptor, offset, os.SEEK_DATA) < offset + length
        except OSError as error:
            return error.errno != errno.ENXIO
        finally:
            # A buffered file object relies on the position.
            os.lseek(descriptor, position, os.SEEK_SET)

    def _is_sparse(status: os.stat_result) -> bool:
        return status.st_blocks * 512 < status.st_size


def make_sparse(file: IO[bytes]) -> None:
    """Make a new file sparse if its file system supports that. Call this before skipping any bytes."""
    _mark_sparse(file.fileno())


def set_length(file: IO[bytes], size_bytes: int) -> None:
    """Shorten or extend a file without writing. Raises OSError."""
    file.flush()
    _set_length(file.fileno(), size_bytes)


def can_have_holes(folder: Path) -> bool:
    """Return whether files in a folder can be sparse. Raises OSError if no file can be created there."""
    with tempfile.TemporaryFile(dir=folder, prefix=".hvgui-probe-") as probe:
        return _can_have_holes(probe.fileno())


def has_data(descriptor: int, offset: int, length: int) -> bool:
    """Return whether a range of a file contains data rather than a hole. True if the system can't tell."""
    return _has_data(descriptor, offset, length)


def is_sparse(path: Path) -> bool:
    """Return whether a file has holes or, on Windows, may have them. Raises OSError."""
    return _is_sparse(path.stat())


def fill_holes(file: IO[bytes]) -> None:
    """Make a finished file, which is open for reading and writing, take its full size. Raises OSError."""
    file.flush()
    size_bytes = os.fstat(file.fileno()).st_size
    if sys.platform == "linux":
        os.posix_fallocate(file.fileno(), 0, size_bytes)
    else:
        # Windows fills everything before the place of a write.
        start = max(0, size_bytes - MIB) if sys.platform == "win32" else 0
        for offset in range(start, size_bytes, MIB):
            file.seek(offset)
            chunk = file.read(MIB)
            file.seek(offset)
            file.write(chunk)
