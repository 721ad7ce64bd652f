"""An inventory file as plain values: limits before reading, encodings, and broken JSON with line and column."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec

from hvgui.cluster.units import MIB, format_bytes
from hvgui.exchange.findings import Findings
from hvgui.exchange.recognition import FileKind, named_instead
from hvgui.exchange.text_encoding import DamagedTextError, as_utf8

MOST_BYTES = 256 * MIB
"""A larger file is refused before it is read; the inventory of 8,000 VMs is some 40 MB."""

MOST_VALUES = 5_000_000
"""JSON with more brackets and commas than this is refused before decoding, because it would exhaust memory."""

Value = None | bool | int | float | str | list["Value"] | dict[str, "Value"]

_OFFSET = re.compile(r"\s*\(byte (\d+)\)")


class InventoryError(Exception):
    """Raised if a file isn't a readable inventory. The message names the file, the problem and what to do."""


def read_values(path: Path, findings: Findings) -> Value:
    """Return the JSON value in a file. Raises InventoryError."""
    data = _content(path)
    text = _as_utf8(data, path, findings)
    if sum(text.count(mark) for mark in b"[{,") > MOST_VALUES:
        raise InventoryError(
            f"{path.name} wasn't read because it contains more than {MOST_VALUES:,} values, which is too many "
            "for an inventory."
        )
    try:
        value: Value = msgspec.json.decode(text)
    except (msgspec.DecodeError, UnicodeDecodeError) as wrong:
        other = named_instead(path, FileKind.INVENTORY)
        raise InventoryError(other or _broken(path, text, wrong)) from None
    except RecursionError:
        raise InventoryError(f"{path.name} wasn't read because it is nested too deeply for an inventory.") from None
    return value


def _content(path: Path) -> bytes:
    try:
        if not path.is_file():
            what = "is a folder" if path.is_dir() else "doesn't exist" if not path.exists() else "isn't a regular file"
            raise InventoryError(f"{path} {what}. Select the JSON file that the collector wrote.")
        size = path.stat().st_size
        if size > MOST_BYTES:
            raise InventoryError(
                f"{path.name} wasn't read because it has {format_bytes(size)}. The maximum for an inventory is "
                f"{format_bytes(MOST_BYTES)}. Collect each cluster into its own file."
            )
        with path.open("rb") as file:
            data = file.read(MOST_BYTES + 1)
    except (OSError, ValueError) as wrong:
        reason = wrong.strerror if isinstance(wrong, OSError) and wrong.strerror else str(wrong)
        raise InventoryError(f"Can't read {path}: {reason}.") from None
    if len(data) > MOST_BYTES:
        raise InventoryError(
            f"{path.name} wasn't read because it grew to more than {format_bytes(MOST_BYTES)} in the meantime."
        )
    if not data.strip(b" \t\r\n\0"):
        raise InventoryError(f"{path.name} is empty. Run the collector again.")
    return data


def _as_utf8(data: bytes, path: Path, findings: Findings) -> bytes:
    """Return the text as UTF-8 without a BOM. PowerShell's `>` writes UTF-16, and older tools the ANSI code page."""
    try:
        read = as_utf8(data)
    except DamagedTextError as wrong:
        raise InventoryError(f"{path.name}: {wrong}. Copy the file again without converting it.") from None
    if read.is_guess:
        page = read.encoding.replace("cp", "Windows-")
        findings.doubt(
            path.name, f"The file isn't in UTF-8. {page} was assumed, so accented characters in names may be wrong."
        )
    return read.utf8


def _broken(path: Path, text: bytes, wrong: Exception) -> str:
    said = str(wrong)
    offset = _OFFSET.search(said)
    if "truncated" in said or "surrogate" in said:
        at, what = len(text.rstrip()), "it ends with an incomplete character"
    else:
        at = int(offset[1]) if offset else 0
        what = _OFFSET.sub("", said).removeprefix("JSON is malformed: ")
    line = text.count(b"\n", 0, at) + 1
    column = len(text[text.rfind(b"\n", 0, at) + 1 : at].decode("utf-8", "replace")) + 1
    return (
        f"{path.name}, line {line}, column {column}: this isn't valid JSON ({what}). Copy the file again, or "
        "run the collector again."
    )
