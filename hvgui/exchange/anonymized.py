"""An inventory to share: every name, address and note replaced, the same one everywhere by the same other one.

Only values that can't identify anyone are kept: numbers, states, sizes and Windows keywords. All other text is
replaced, or left out if it isn't needed.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import msgspec

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory import recognised
from hvgui.exchange.inventory_file import Value, read_values
from hvgui.exchange.inventory_texts import INNER, Rule, rule_for, word
from hvgui.exchange.powershell_json import PsObject, listed, scalar
from hvgui.exchange.replaced_names import NameKey, ReplacedNames

_LONGEST = 4_096

_SECTIONS = ("cluster", "quorum", "nodes", "hosts", "groups", "resources", "sharedVolumes", "disks", "networks")
_LAST_SECTIONS = ("networkInterfaces", "faultDomains", "storageSystems", "affinityRules", "groupSets", "vms")


def anonymized(path: Path, key: NameKey | None = None) -> tuple[bytes, NameKey]:
    """Return the inventory in a file as JSON with its names replaced, and the name key, which extends `key`.

    Raises InventoryError if the file isn't an inventory.
    """
    findings = Findings()
    root = recognised(read_values(path, findings), path, findings)
    names = ReplacedNames(_texts(root), key)
    _name_first(names, root)
    told: dict[str, Value] = {
        "format": "hvgui-inventory",
        "version": 1,
        "collector": "names replaced by hvgui",
        "collected": _collected(root),
        "problems": _problems(root),
    }
    for section in (*_SECTIONS, *_LAST_SECTIONS):
        value = root.raw(section)
        if value is not None:
            told[section] = _section(names, section, value)
    return msgspec.json.format(msgspec.json.encode(told), indent=1), names.key


def _name_first(names: ReplacedNames, root: PsObject) -> None:
    """Take names of roles, folders, files and switches from the VM or network that they are usually named after."""
    for section in ("nodes", "vms", "networks"):
        rule = rule_for(section, "name")
        for one in root.objects(section):
            name = one.text("Name", "NodeName", "VMName")
            if rule is not None and name:
                rule(names, name)


def _collected(root: PsObject) -> str | None:
    moment = root.moment("collected")
    return None if moment is None else moment.isoformat()


def _problems(root: PsObject) -> list[Value]:
    """Keep only the number of problems that the collector had: their messages can contain any name."""
    count = len(list(root.objects("problems")))
    said = f"{count:,} queries failed. Their error messages were removed when names were replaced."
    if count == 1:
        said = "A query failed. Its error message was removed when names were replaced."
    return [{"where": "collector", "message": said}] if count else []


def _section(names: ReplacedNames, section: str, value: Value) -> Value:
    if section in ("cluster", "quorum"):
        return _object(names, section, value) if isinstance(value, dict) else {}
    return [_object(names, section.lower(), one) for one in listed(value) if isinstance(one, dict)]


def _object(names: ReplacedNames, within: str, table: dict[str, Value]) -> dict[str, Value]:
    found: dict[str, Value] = {}
    for name, value in table.items():
        key = name.lower()
        if key in INNER:
            found[name] = _inner(names, key, value)
            continue
        rule = rule_for(within, key)
        if rule is not None:
            found[name] = _replaced(names, rule, value)
    return found


def _inner(names: ReplacedNames, key: str, value: Value) -> Value:
    if isinstance(value, dict):
        return _object(names, key, value)
    return [_object(names, key, one) for one in listed(value) if isinstance(one, dict)]


def _replaced(names: ReplacedNames, rule: Rule, value: Value) -> Value:
    """Replace every text, except numbers where a rule expects words."""
    if isinstance(value, list):
        return [_replaced(names, rule, one) for one in value]
    plain = scalar(value)
    if plain is None or isinstance(plain, bool):
        return plain
    if isinstance(plain, int | float):
        return plain if rule is word else rule(names, f"{plain:g}")
    return rule(names, plain[:_LONGEST])


def _texts(root: PsObject) -> Iterator[str]:
    """Return every text in the file that will be replaced or left out."""
    waiting: list[Value] = [root.raw(name) for name in root.property_names()]
    while waiting:
        value = waiting.pop()
        if isinstance(value, dict):
            waiting.extend(value.values())
        elif isinstance(value, list):
            waiting.extend(value)
        elif isinstance(value, str) and word(_NOBODY, value) is None:
            yield value[:_LONGEST]


_NOBODY = ReplacedNames(())


def key_beside(path: Path) -> Path:
    """Return the usual place of the key to an inventory: `office.key.json` for `office.json`."""
    return path.with_name(f"{path.stem}.key.json")
