"""`hvgui vhd`: inspects, creates and edits virtual hard disk files."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from hvgui.cli.arguments import Options
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.values.units import format_bytes, one_line, parse_bytes
from hvgui.exchange.recognition import FileKind, disk_kind, unsupported_file_message
from hvgui.exchange.vhd import edits
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import DiskDescription, describe_disk
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import Watch, create_disk, note_on_fixed

_KINDS = {kind.name.lower(): kind for kind in VhdType}


def run_vhd(options: Options) -> int:
    """Carry out the subcommand. Raises BadInputError."""
    try:
        return _DOINGS[options.doing](options)
    except (VhdError, ValueError) as error:
        text = _something_else(options.file) or f"{error}."
        is_named = text.startswith(options.file.name)
        raise BadInputError(text if is_named else f"{text[:1].upper()}{text[1:]}") from None
    except OSError as error:
        raise BadInputError(f"Can't process {options.file}: {(error.strerror or str(error)).lower()}.") from None


def _info(options: Options) -> int:
    found = describe_disk(options.file)
    if options.json:
        print_json(found)
    else:
        for line in _for_people(found):
            print_line(line)
    return SUCCESS


def _for_people(found: DiskDescription) -> Iterator[str]:
    yield f"{found.path}"
    yield f"  type         {found.kind} {found.format}"
    yield f"  size         {format_bytes(found.size_bytes)} ({found.size_bytes:,} bytes)"
    yield f"  file         {format_bytes(found.file_bytes)} ({found.file_bytes:,} bytes)"
    if found.blocks is not None:
        yield f"  blocks       {found.allocated:,} of {found.blocks:,}, {format_bytes(found.block_bytes or 0)} each"
    yield f"  unique id    {found.unique_id}"
    if found.format == "VHD":
        yield f"  geometry     {found.cylinders:,} cylinders, {found.heads} heads, {found.sectors} sectors per track"
        yield f"  created      {found.created} by {found.creator!r}"
    else:
        yield f"  sectors      {found.sector_bytes:,} bytes"
        yield f"  created      by {found.creator!r}"
    if found.is_open:
        yield "  log          contains changes, because the disk is in use or its host lost power. They were read."
    for number, parent in enumerate(found.parents, start=1):
        yield f"  {'parent' if number == 1 else 'and its':<12} {parent}"
    if found.missing_parent:
        yield f"  parent       {found.missing_parent}"


def _create(options: Options) -> int:
    size = parse_bytes(options.size) if options.size else None
    if options.type == "fixed" and size:
        _warn(note_on_fixed(options.file, size))
    create_disk(options.file, _KINDS[options.type or "dynamic"], size, options.parent, overwrite=options.force)
    return _told(options.file)


def _warn(note: str) -> None:
    if note:
        sys.stderr.write(f"hvgui: {one_line(note)}\n")


def _convert(options: Options) -> int:
    if options.type == "fixed":
        _warn(note_on_fixed(_target(options), describe_disk(options.file).size_bytes))
    with _watched(f"Converting {options.file}") as watch:
        kind = _KINDS[options.type or "dynamic"]
        edits.convert(options.file, _target(options), kind, watch=watch, overwrite=options.force)
    return _told(_target(options))


def _merge(options: Options) -> int:
    with _watched(f"Merging {options.file}") as watch:
        place = edits.merge(options.file, options.target, watch=watch, overwrite=options.force)
    return _told(place)


def _compact(options: Options) -> int:
    with _watched(f"Compacting {options.file}") as watch:
        lost = edits.compact(options.file, watch=watch)
    print_line(f"The size of {options.file} was reduced by {format_bytes(max(0, lost))}.")
    return SUCCESS


def _expand(options: Options) -> int:
    with _watched(f"Expanding {options.file}") as watch:
        edits.expand(options.file, parse_bytes(options.size), watch=watch)
    return _told(options.file)


def _reconnect(options: Options) -> int:
    if options.parent is None:
        raise VhdError("the parent is missing")
    edits.reconnect(options.file, options.parent)
    return _told(options.file)


def _check(options: Options) -> int:
    found = check_disk(options.file)
    other = _something_else(options.file) if found else ""
    if other:
        raise BadInputError(other)
    if options.json:
        print_json({"path": str(options.file), "damages": found})
    else:
        for damage in found:
            print_line(str(damage))
        if not found:
            print_line(f"{options.file} is valid.")
    return FAILURE if found else SUCCESS


def _something_else(path: Path) -> str:
    """Return what a file is if it isn't a VHD or VHDX, and what to do with it. Empty: it may be a damaged disk."""
    try:
        with path.open("rb") as file:
            kind = disk_kind(file.read(512), b"")
    except OSError:
        return ""
    if kind and kind not in ("a VHD disk", "a VHDX disk"):
        return f"{path.name} is {kind}. Convert it first: qemu-img convert -O vhdx."
    return unsupported_file_message(path, FileKind.DISK)


def _target(options: Options) -> Path:
    if options.target is None:
        raise VhdError("the file to write is missing")
    return options.target


def _told(path: Path) -> int:
    found = describe_disk(path)
    size, file = format_bytes(found.size_bytes), format_bytes(found.file_bytes)
    print_line(f"{path}: {found.kind} disk, size {size}, file size {file}.")
    return SUCCESS


@contextmanager
def _watched(what: str) -> Iterator[Watch]:
    with progress(what) as shown:
        yield lambda done, whole: shown.reached(done, whole, format_bytes(done))


_DOINGS: dict[str, Callable[[Options], int]] = {
    "info": _info,
    "create": _create,
    "convert": _convert,
    "check": _check,
    "merge": _merge,
    "compact": _compact,
    "expand": _expand,
    "reconnect": _reconnect,
}
