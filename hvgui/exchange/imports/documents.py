"""XML from strangers: limits before reading, no DTD, no entities, no depth without end; and its leaves as values."""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree.ElementTree import Element, ParseError

import defusedxml.ElementTree as Defused
from defusedxml.common import DefusedXmlException

from hvgui.cluster.one_line import one_line
from hvgui.cluster.units import MIB, format_bytes
from hvgui.exchange.imports.found import ImportRefusedError
from hvgui.exchange.text_encoding import DamagedTextError, as_utf8

MOST_BYTES = 32 * MIB
"""Larger files are refused unread. A VM's configuration has a few dozen KB, or some MB with a recorded load."""
MOST_ELEMENTS = 200_000
MOST_DEPTH = 40
LONGEST_TEXT = 10_000
"""Maximum text length of a leaf element, except for hvgui's own part."""
_INTEGER = re.compile(r"\s*[+-]?[0-9]{1,18}\s*")


def read_xml(path: Path) -> Element:
    """Return the root element of an XML file. Raises ImportRefusedError with a sentence that names the file."""
    raw = read_bytes(path)
    return parsed(raw, path)


def parsed(raw: bytes, path: Path) -> Element:
    """Return the root element of an XML document."""
    try:
        root = _root(raw)
    except DefusedXmlException:
        text = "wasn't read because it declares a document type or entities, which can refer to other files"
        raise ImportRefusedError(f"{_name(path)} {text}. Remove the DOCTYPE declaration.") from None
    except (ParseError, ValueError, LookupError, RecursionError) as error:
        reason = one_line(str(error))[:200]
        raise ImportRefusedError(f"{_name(path)} isn't valid XML ({reason}). Copy the file again.") from None
    check_shape(root, path)
    return root


def _root(raw: bytes) -> Element:
    """Parse XML whose declared encoding may be wrong: Windows programs often declare UTF-16 and save UTF-8."""
    try:
        return Defused.fromstring(raw, forbid_dtd=True)
    except ParseError as error:
        try:
            found = as_utf8(raw)
        except DamagedTextError:
            raise error from None
        if found.encoding == "utf-8" and "encoding" not in str(error):
            raise
        return Defused.fromstring(found.text, forbid_dtd=True)


def read_bytes(path: Path) -> bytes:
    """Return the content of a file. Raises ImportRefusedError if it is too large or can't be read."""
    try:
        if not path.is_file():
            raise ImportRefusedError(
                f"{_name(path)} isn't a regular file. Select a configuration file (.xml) or an OVF file."
            )
        with path.open("rb") as file:
            raw = file.read(MOST_BYTES + 1)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
        raise ImportRefusedError(f"Can't read {_name(path)}: {reason.lower()}.") from None
    if len(raw) > MOST_BYTES:
        text = f"wasn't read because it is larger than {format_bytes(MOST_BYTES)}, the maximum for a VM configuration"
        raise ImportRefusedError(f"{_name(path)} {text}. Select the configuration file itself.")
    return raw


def _name(path: Path) -> str:
    return one_line(path.name)[:200]


def check_shape(root: Element, path: Path) -> None:
    """Refuse a tree that is larger or deeper than that of a VM. Raises ImportRefusedError."""
    level, count, depth = [root], 0, 0
    while level:
        count, depth = count + len(level), depth + 1
        if count > MOST_ELEMENTS or depth > MOST_DEPTH:
            what = "is nested too deeply" if depth > MOST_DEPTH else f"has more than {MOST_ELEMENTS:,} elements"
            raise ImportRefusedError(f"{_name(path)} wasn't read because it {what}. Select a VM configuration file.")
        level = [child for one in level for child in one]


def local(element: Element) -> str:
    """Return an element's name in lower case without its namespace."""
    return str(element.tag).rpartition("}")[2].lower()


def child(element: Element, *names: str) -> Element | None:
    """Return the element at a path of names, ignoring namespaces and case, or None."""
    found: Element | None = element
    for name in names:
        if found is None:
            return None
        found = next((one for one in found if local(one) == name.lower()), None)
    return found


def children(element: Element | None, name: str) -> list[Element]:
    """Return all child elements with a name."""
    return [] if element is None else [one for one in element if local(one) == name.lower()]


def text_of(element: Element | None, *names: str, longest: int = LONGEST_TEXT) -> str | None:
    """Return the text of an element without surrounding spaces, or None if it has none."""
    found = child(element, *names) if element is not None else None
    return None if found is None else (found.text or "").strip()[:longest]


def integer_of(element: Element | None, *names: str) -> int | None:
    """Return the whole number in an element, or None if it has none."""
    text = text_of(element, *names)
    return int(text) if text is not None and _INTEGER.fullmatch(text) else None


def truth_of(element: Element | None, *names: str) -> bool | None:
    """Return the Boolean value in an element, or None if it has none."""
    text = (text_of(element, *names) or "").lower()
    return {"true": True, "1": True, "false": False, "0": False}.get(text)


def attribute(element: Element, name: str) -> str:
    """Return the value of an attribute in any namespace, or an empty text."""
    for key, value in element.attrib.items():
        if str(key).rpartition("}")[2].lower() == name.lower():
            return str(value).strip()[:LONGEST_TEXT]
    return ""
