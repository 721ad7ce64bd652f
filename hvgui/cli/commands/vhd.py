"""`hvgui vhd`: inspects, creates and edits virtual hard disk files."""

import argparse
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from hvgui.cli.terminal import EXIT_CODES, FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.values.units import format_bytes, one_line, parse_bytes
from hvgui.exchange.recognition import FileKind, disk_kind, unsupported_file_message
from hvgui.exchange.vhd import edits
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.children import children_beside, disconnection_text, reconnection_text, why_merge_breaks
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import DiskDescription, describe_disk
from hvgui.exchange.vhd.old_files import about_old_file
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import Watch, create_disk, note_on_fixed

_KINDS = {kind.name.lower(): kind for kind in VhdType}

_JSON_KEYS = """\
JSON keys of info:
  path, format, kind, size_bytes, file_bytes, sector_bytes, unique_id, cylinders, heads, sectors, created, creator,
    blocks, allocated, block_bytes, parents, missing_parent, is_open
JSON keys of check:
  path, damages

"""


def add_vhd_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui vhd` and its actions."""
    parser.description = (
        "Works on virtual hard disks (VHD and VHDX), including the parents of differencing disks. The name of a new "
        "file\ndetermines its format: .vhdx or .vhd. Files are never left incomplete."
    )
    parser.epilog = _JSON_KEYS + EXIT_CODES
    parser.set_defaults(run=run_vhd)
    actions = parser.add_subparsers(metavar="ACTION", required=True)

    def add(name: str, run: Callable[[argparse.Namespace], int], summary: str) -> argparse.ArgumentParser:
        action = actions.add_parser(name, help=summary, description=summary, allow_abbrev=False)
        action.add_argument("file", type=Path, metavar="FILE", help="the disk")
        action.set_defaults(run_action=run)
        return action

    info = add("info", _info, "show information about a disk")
    info.add_argument("--json", action="store_true", help="print JSON instead of text")

    check = add("check", _check, "list everything that is wrong with a disk (exit code 1)")
    check.add_argument("--json", action="store_true", help="print JSON instead of text")

    create = add("create", _create, "create an empty disk")
    create.add_argument(
        "--type", choices=["fixed", "dynamic", "differencing"], default="dynamic", help="dynamic by default"
    )
    create.add_argument("--size", default="", help="such as 100GiB; a differencing disk has the size of its parent")
    create.add_argument("--parent", type=Path, metavar="PARENT", help="the parent of a differencing disk")
    create.add_argument("--force", action="store_true", help="replace the file if it exists")

    convert = add("convert", _convert, "convert a disk to a fixed or dynamic one")
    convert.add_argument("target", type=Path, metavar="TARGET", help="the file to create")
    convert.add_argument("--type", choices=["fixed", "dynamic"], default="dynamic", help="dynamic by default")
    convert.add_argument("--force", action="store_true", help="replace the file if it exists")

    merge = add("merge", _merge, "merge a differencing disk with its parents")
    merge.add_argument(
        "--into", dest="target", type=Path, metavar="NEW", help="a new disk; by default the parent itself is changed"
    )
    merge.add_argument("--force", action="store_true", help="replace NEW if it exists")

    add("compact", _compact, "remove empty blocks from the file")

    expand = add("expand", _expand, "increase the size of a disk")
    expand.add_argument("--size", required=True, help="the new size, such as 100GiB")

    for action in (create, convert, merge, expand):
        action.add_argument(
            "--break-children",
            action="store_true",
            help="change or replace a disk although differencing disks in its folder need it",
        )

    reconnect = add("reconnect", _reconnect, "reconnect a differencing disk with its parent")
    reconnect.add_argument(
        "--parent", type=Path, required=True, metavar="PARENT", help="the current location of the parent"
    )


def run_vhd(options: argparse.Namespace) -> int:
    """Run the action. Raises BadInputError."""
    try:
        action: Callable[[argparse.Namespace], int] = options.run_action
        return action(options)
    except (VhdError, ValueError) as error:
        text = _wrong_type_message(options.file) or f"{error}."
        is_named = text.startswith(options.file.name)
        raise BadInputError(text if is_named else f"{text[:1].upper()}{text[1:]}") from None
    except OSError as error:
        raise BadInputError(f"Can't process {options.file}: {(error.strerror or str(error)).lower()}.") from None


def _info(options: argparse.Namespace) -> int:
    disk = describe_disk(options.file)
    if options.json:
        print_json(disk)
    else:
        for line in _text_lines(disk):
            print_line(line)
    return SUCCESS


def _text_lines(disk: DiskDescription) -> Iterator[str]:
    yield f"{disk.path}"
    yield f"  type         {disk.kind} {disk.format}"
    yield f"  size         {format_bytes(disk.size_bytes)} ({disk.size_bytes:,} bytes)"
    yield f"  file         {format_bytes(disk.file_bytes)} ({disk.file_bytes:,} bytes)"
    if disk.blocks is not None:
        yield f"  blocks       {disk.allocated:,} of {disk.blocks:,}, {format_bytes(disk.block_bytes or 0)} each"
    yield f"  unique id    {disk.unique_id}"
    if disk.format == "VHD":
        yield f"  geometry     {disk.cylinders:,} cylinders, {disk.heads} heads, {disk.sectors} sectors per track"
        yield f"  created      {disk.created} by {disk.creator!r}"
    else:
        yield f"  sectors      {disk.sector_bytes:,} bytes"
        yield f"  created      by {disk.creator!r}"
    if disk.is_open:
        yield "  log          contains changes, because the disk is in use or its host lost power. They are included."
    for number, parent in enumerate(disk.parents, start=1):
        yield f"  {'parent' if number == 1 else 'its parent':<12} {parent}"
    if disk.missing_parent:
        yield f"  parent       {disk.missing_parent}"


def _protect_children(options: argparse.Namespace, parent: Path, *, merged: Path | None = None) -> None:
    """Refuse to change or replace a disk that differencing disks beside it need, unless the user insists."""
    if options.break_children:
        return
    if children := children_beside(parent, except_for=merged):
        raise BadInputError(f"{disconnection_text(parent, children)} To do it anyway, add --break-children.")


def _create(options: argparse.Namespace) -> int:
    size = parse_bytes(options.size) if options.size else None
    if options.force:
        _protect_children(options, options.file)
    if options.type == "fixed" and size:
        _warn(note_on_fixed(options.file, size))
    kept = create_disk(options.file, _KINDS[options.type], size, options.parent, overwrite=options.force)
    return _print_summary(options.file, kept)


def _warn(note: str) -> None:
    if note:
        sys.stderr.write(f"hvgui: {one_line(note)}\n")


def _convert(options: argparse.Namespace) -> int:
    if options.force:
        _protect_children(options, options.target)
    if options.type == "fixed":
        _warn(note_on_fixed(options.target, describe_disk(options.file).size_bytes))
    with _byte_progress(f"Converting {options.file}") as watch:
        kind = _KINDS[options.type]
        kept = edits.convert(options.file, options.target, kind, watch=watch, overwrite=options.force)
    return _print_summary(options.target, kept)


def _merge(options: argparse.Namespace) -> int:
    orphans: list[Path] = []
    if options.target is None:
        if not options.break_children and (why := why_merge_breaks(options.file)):
            raise BadInputError(f"{why} To do it anyway, add --break-children.")
        orphans = children_beside(options.file)
    elif options.force:
        _protect_children(options, options.target, merged=options.file)
    with _byte_progress(f"Merging {options.file}") as watch:
        merged = edits.merge(options.file, options.target, watch=watch, overwrite=options.force)
    if orphans:
        _warn(f"Other disks build on {options.file.name}. {reconnection_text(orphans, merged.path)}")
    exit_code = _print_summary(merged.path, merged.kept)
    if options.target is None:
        print_line(f"{merged.path.name} now has all data of {options.file.name}. Attach it in that file's place.")
    return exit_code


def _compact(options: argparse.Namespace) -> int:
    with _byte_progress(f"Compacting {options.file}") as watch:
        freed = edits.compact(options.file, watch=watch)
    print_line(f"The size of {options.file} was reduced by {format_bytes(max(0, freed))}.")
    return SUCCESS


def _expand(options: argparse.Namespace) -> int:
    size_bytes = parse_bytes(options.size)
    _protect_children(options, options.file)
    with _byte_progress(f"Expanding {options.file}") as watch:
        kept = edits.expand(options.file, size_bytes, watch=watch)
    return _print_summary(options.file, kept)


def _reconnect(options: argparse.Namespace) -> int:
    edits.reconnect(options.file, options.parent)
    return _print_summary(options.file)


def _check(options: argparse.Namespace) -> int:
    damages = check_disk(options.file)
    other = _wrong_type_message(options.file) if damages else ""
    if other:
        raise BadInputError(other)
    if options.json:
        print_json({"path": str(options.file), "damages": damages})
    else:
        for damage in damages:
            print_line(str(damage))
        if not damages:
            print_line(f"{options.file} is valid.")
    return FAILURE if damages else SUCCESS


def _wrong_type_message(path: Path) -> str:
    """Return what a file is if it isn't a VHD or VHDX, and what to do with it. Empty if it may be a damaged disk."""
    try:
        with path.open("rb") as file:
            kind = disk_kind(file.read(512), b"")
    except OSError:
        return ""
    if kind and kind not in ("a VHD disk", "a VHDX disk"):
        return f"{path.name} is {kind}. Convert it first: qemu-img convert -O vhdx."
    return unsupported_file_message(path, FileKind.DISK)


def _print_summary(path: Path, kept: Path | None = None) -> int:
    disk = describe_disk(path)
    size = format_bytes(disk.size_bytes)
    file = format_bytes(disk.file_bytes)
    print_line(f"{path}: {disk.kind} disk, size {size}, file size {file}.")
    if kept is not None:
        print_line(about_old_file(kept, path))
    return SUCCESS


@contextmanager
def _byte_progress(title: str) -> Iterator[Watch]:
    with progress(title) as bar:
        yield lambda done, total: bar.reached(done, total, format_bytes(done))
