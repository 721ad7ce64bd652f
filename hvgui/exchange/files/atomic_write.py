"""Atomic writes: a file is saved completely or not at all, and survives a power failure.

A file is written as a hidden draft next to its destination. The writer holds a lock, which the system releases when the
process ends. The next writer in that folder can therefore recognize drafts left by a killed process, and removes them.

A caller always states the `Privacy` of its source. It only replaces a file if it says which (`replacing.py`).

On macOS, `fsync` hands the data to the drive, which may keep it in its cache for a while; `F_FULLFSYNC` asks the drive
to write it, too. File systems that don't support `F_FULLFSYNC` (most network drives) get the plain `fsync`.
"""

import contextlib
import os
import re
import secrets
import shutil
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path

from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.file_status import path_exists, real_path
from hvgui.exchange.files.permissions import Privacy, copy_permissions, create_empty
from hvgui.exchange.files.replacing import KeptFileError, Replaceable, check_replaceable, no_file

_LOCK = re.compile(r"(\..+\.[0-9a-f]{8}\.part)-writing")
_NAME_BYTES = 120
"""How much of a file's name goes into its draft's name. File systems limit names to 255 bytes."""


@contextlib.contextmanager
def temporary_path_beside(path: Path) -> Iterator[Path]:
    """Provide an unused hidden name next to a file. Anything left under that name at the end is deleted."""
    _remove_dead_drafts(path.parent)
    stem = path.name.encode("utf-8", errors="replace")[:_NAME_BYTES].decode("utf-8", errors="ignore")
    draft = path.with_name(f".{stem}.{secrets.token_hex(4)}.part")
    lock = FileLock.taken(draft.with_name(f"{draft.name}-writing"))
    try:
        yield draft
    finally:
        _remove(draft)
        if lock is not None:
            lock.release()


@contextlib.contextmanager
def atomic_write(path: Path, privacy: Privacy, replaceable: Replaceable = no_file) -> Iterator[Path]:
    """Provide an empty file to write to. It only replaces `path` if everything was written. Raises OSError."""
    with empty_draft(path, privacy, replaceable) as draft:
        yield draft
        replace_file(draft, path, replaceable, keeps_permissions=privacy is not Privacy.SECRET)


@contextlib.contextmanager
def empty_draft(path: Path, privacy: Privacy, replaceable: Replaceable) -> Iterator[Path]:
    """Provide an empty file for `replace_file`, which nobody can read who may not read the result. Raises OSError."""
    check_replaceable(path, replaceable)
    target = real_path(path)
    with temporary_path_beside(target) as draft:
        # The file that it replaces may be private, and only passes on its permissions at the end.
        is_private_for_now = privacy is Privacy.USUAL and path_exists(target)
        create_empty(draft, Privacy.PRIVATE if is_private_for_now else privacy)
        yield draft


def replace_file(
    draft: Path, path: Path, replaceable: Replaceable, *, keeps_permissions: bool = True, keep_as: Path | None = None
) -> None:
    """Put a finished draft in the place of a file, or create that file. Every file of a user is replaced here.

    A symbolic link stays one, so the draft has to be beside the real file. At every moment, the name has either the old
    content or the new one. The old file stays under the unused name `keep_as`. Raises OSError, and has changed nothing
    then.
    """
    target = real_path(path)
    sync_file(draft)
    # Only now, because writing a large draft to the disk leaves others time to create, change or protect the file.
    check_replaceable(path, replaceable)
    if replaceable is no_file:
        _give_unused_name(draft, target)
    else:
        if keeps_permissions and path_exists(target):
            copy_permissions(target, draft)
        _take_name(draft, target, keep_as)
    _sync_folder_if_readable(target.parent)


def _take_name(draft: Path, target: Path, keep_as: Path | None) -> None:
    if keep_as is not None:
        _give_second_name(target, keep_as)
    try:
        draft.replace(target)
    except OSError:
        if keep_as is not None:
            keep_as.unlink()
        raise


def _give_unused_name(draft: Path, path: Path) -> None:
    """Rename a draft, but fail if another program has just taken the name. On POSIX, only a link does that."""
    try:
        os.link(draft, path)
    except FileExistsError:
        raise
    except OSError:  # a file system without links
        draft.rename(path)
    else:
        _remove(draft)


def _give_second_name(path: Path, name: Path) -> None:
    try:
        os.link(path, name)
    except FileExistsError:
        raise
    except OSError:
        # A file system without links. Renaming the file would leave its name empty for a moment.
        with atomic_write(name, Privacy.PRIVATE) as copy:
            shutil.copyfile(path, copy)
        copy_permissions(path, name)
    _sync_folder_if_readable(name.parent)


def _sync_folder_if_readable(folder: Path) -> None:
    with contextlib.suppress(OSError):
        sync_folder(folder)


def write_files_atomically(files: Mapping[Path, bytes], privacy: Privacy, replaceable: Replaceable = no_file) -> None:
    """Write files that belong together. None is replaced before all are written. Raises OSError that names the file."""
    with contextlib.ExitStack() as stack:
        drafts = {}
        for path, content in files.items():
            try:
                drafts[path] = stack.enter_context(empty_draft(path, privacy, replaceable))
                drafts[path].write_bytes(content)
            except KeptFileError:
                raise
            except OSError as error:
                raise OSError(error.errno, error.strerror or str(error), str(path)) from error
        for path, draft in drafts.items():
            replace_file(draft, path, replaceable, keeps_permissions=privacy is not Privacy.SECRET)


def write_text_atomically(
    pieces: Iterable[str],
    path: Path,
    privacy: Privacy,
    replaceable: Replaceable = no_file,
    yield_control: Callable[[], None] = lambda: None,
) -> None:
    """Write a text file, creating its folder.

    `yield_control` is called between the chunks, as there may be many. Raises OSError.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    with atomic_write(path, privacy, replaceable) as draft, draft.open("w", encoding="utf-8") as file:
        for piece in pieces:
            file.write(piece)
            yield_control()


def _remove_dead_drafts(folder: Path) -> None:
    with contextlib.suppress(OSError):
        for path in list(folder.glob(".*.part-writing")):
            match = _LOCK.fullmatch(path.name)
            if match is not None and (lock := FileLock.taken(path)) is not None:
                _remove(folder / match[1])
                lock.release()


def _remove(draft: Path) -> None:
    # SQLite has a journal beside a database that it's writing.
    for path in (draft, draft.with_name(f"{draft.name}-journal")):
        with contextlib.suppress(OSError):
            path.unlink(missing_ok=True)


if sys.platform == "win32":

    def _full_sync() -> Callable[[int], object] | None:
        return None

else:
    import fcntl

    def _full_sync() -> Callable[[int], object] | None:
        """Return the function that also flushes the drive's own cache, or None if the system has none."""
        command: int | None = getattr(fcntl, "F_FULLFSYNC", None)
        if command is None:
            return None
        return lambda handle: fcntl.fcntl(handle, command)


def sync(handle: int) -> None:
    """Wait until an open file has been written to disk. Raises OSError."""
    full_sync = _full_sync()
    if full_sync is not None:
        try:
            full_sync(handle)
        except OSError:  # the file system doesn't support it
            os.fsync(handle)
    else:
        os.fsync(handle)


def sync_file(path: Path) -> None:
    """Wait until a file has been written to disk. Raises OSError."""
    with path.open("rb+") as file:
        sync(file.fileno())


def sync_folder(folder: Path) -> None:
    """Wait until a folder's entries have been written to disk, if the system supports that. Raises OSError."""
    if os.name == "nt":
        return
    handle = os.open(folder, os.O_RDONLY)
    try:
        sync(handle)
    except OSError:  # the file system can't sync folders
        return
    finally:
        os.close(handle)


def with_extension(path: Path, ending: str, *others: str) -> Path:
    """Return the path with an extension (".hvlab") added, unless it already has that or one of the alternatives.

    The text after the last dot can be part of the name: `cluster 1.5` becomes `cluster 1.5.hvlab`.
    """
    name = path.name.lower()
    if any(name.endswith(extension.lower()) and len(name) > len(extension) for extension in (ending, *others)):
        return path
    return path.with_name(path.name + ending)
