"""The kinds of records in a lab file don't change without a higher file version.

Run this file as a script to record the kinds of a new file version. Nothing in a checkout tells whether its own version
of hvgui is out, so the script only replaces a record if it's told that this version isn't: `--unreleased MAJOR.MINOR`.
"""

import argparse
import enum
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec import inspect

import hvgui
from hvgui.cluster.records.events import EventDetails
from hvgui.engine.saving import saved_world
from hvgui.lab.file.schema import VERSION, check_header
from hvgui.requests.catalogue import AnyRequest

DATA = Path(__file__).resolve().parents[2] / "data"
RECORDED = DATA / "record_kinds" / f"version-{VERSION}.txt"
RELEASE = ".".join(hvgui.__version__.split(".")[:2])
RAISE_IT = (
    f"The readers of file version {VERSION} would call other kinds of records damaged. "
    "Raise hvgui.__version__, and VERSION in hvgui/lab/file/schema.py."
)
RECORD_IT = "Record the kinds: python tests/lab/compatibility/test_record_kinds.py"
RAISE_OR_RECORD_IT = f"If hvgui {RELEASE} has been released: {RAISE_IT} If not: {RECORD_IT} --unreleased {RELEASE}"


def last_released_version(release: str) -> int:
    """Return the file version of the release before this one, whose labs must be among the test data."""
    major, minor = release.split(".")
    folder = DATA / "labs" / f"{major}.{int(minor) - 1}"
    versions = {check_header(path) for path in folder.glob("*.hvlab")}
    assert len(versions) == 1, f"Put labs that hvgui {folder.name} wrote into {folder}."
    return versions.pop()


def why_not_record(release: str, version: int, *, is_recorded: bool, unreleased: str = "") -> str:
    """Return why the kinds of a file version can't be recorded, or an empty text."""
    if version <= last_released_version(release):
        return RAISE_IT
    if is_recorded and unreleased != release:
        return RAISE_OR_RECORD_IT
    return ""


def kinds_of(*roots: Any) -> set[str]:
    """Return one line for each record, field and enum value that these types can contain."""
    lines: set[str] = set()
    seen: set[type] = set()

    def named(kind: inspect.Type) -> str:
        if isinstance(kind, inspect.EnumType):
            lines.update(f"{kind.cls.__name__} = {member.value}" for member in kind.cls)
            return kind.cls.__name__
        if isinstance(kind, inspect.LiteralType):
            return "|".join(sorted(map(repr, kind.values)))
        if isinstance(kind, inspect.StructType | inspect.DataclassType | inspect.NamedTupleType):
            tag = getattr(kind, "tag", None)
            name = f"{kind.cls.__name__}[{tag}]" if tag else kind.cls.__name__
            if kind.cls not in seen:
                seen.add(kind.cls)
                lines.add(name)
                lines.update([f"{name}.{field.encode_name}: {named(field.type)}" for field in kind.fields])
            return "tagged" if tag else name
        inner = [named(one) for one in _inside(kind)]
        if isinstance(kind, inspect.UnionType):
            return "|".join(sorted(set(inner)))
        name = type(kind).__name__.removesuffix("Type").lower()
        return f"{name}[{', '.join(inner)}]" if inner else name

    for root in inspect.multi_type_info(roots):
        named(root)
    return lines


def _inside(kind: inspect.Type) -> Iterator[inspect.Type]:
    for value in msgspec.structs.astuple(kind):
        yield from (one for one in (value if isinstance(value, tuple) else (value,)) if isinstance(one, inspect.Type))


def kinds_of_today() -> set[str]:
    return kinds_of(saved_world._WorldRecord, AnyRequest, EventDetails)


@pytest.mark.checklist
def test_record_kinds_match_the_file_version() -> None:
    recorded = set(RECORDED.read_text(encoding="utf-8").splitlines()) if RECORDED.exists() else set()
    advice = why_not_record(RELEASE, VERSION, is_recorded=bool(recorded)) or RECORD_IT
    assert sorted(kinds_of_today() ^ recorded) == [], advice


def test_a_new_file_version_needs_a_new_version_of_hvgui() -> None:
    """Two programs that call themselves the same must be able to read each other's labs."""
    assert VERSION - last_released_version(RELEASE) in (0, 1), "Raise hvgui.__version__."


def test_record_of_a_file_version_is_never_replaced_silently() -> None:
    """Release 0.14 wrote version 15, and 0.15 wrote version 16."""
    assert why_not_record("0.15", 16, is_recorded=False) == ""
    assert why_not_record("0.15", 16, is_recorded=True) == RAISE_OR_RECORD_IT
    assert why_not_record("0.15", 16, is_recorded=True, unreleased="0.14") == RAISE_OR_RECORD_IT
    assert why_not_record("0.15", 16, is_recorded=True, unreleased="0.15") == ""
    assert why_not_record("0.16", 16, is_recorded=True, unreleased="0.16") == RAISE_IT


def test_a_new_version_of_hvgui_needs_the_labs_of_the_last_one() -> None:
    with pytest.raises(AssertionError, match=r"Put labs that hvgui 0\.998 wrote"):
        last_released_version("0.999")


def test_nested_field_or_enum_value_counts_as_a_kind() -> None:
    color = enum.Enum("color", {"RED": "red"})
    inner = msgspec.defstruct("Inner", [("color", color | None)], tag="inner")
    outer = msgspec.defstruct("Outer", [("parts", dict[int, tuple[inner, ...]])])  # type: ignore[valid-type]
    assert kinds_of(outer) == {
        "Outer",
        "Outer.parts: dict[int, vartuple[tagged]]",
        "Inner[inner]",
        "Inner[inner].color: color|none",
        "color = red",
    }


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--unreleased", default="", metavar="MAJOR.MINOR")
    unreleased = parser.parse_args().unreleased
    if reason := why_not_record(RELEASE, VERSION, is_recorded=RECORDED.exists(), unreleased=unreleased):
        sys.exit(reason)
    RECORDED.write_text("".join(f"{line}\n" for line in sorted(kinds_of_today())), encoding="utf-8", newline="\n")
