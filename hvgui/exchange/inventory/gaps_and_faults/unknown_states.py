"""Finds the states that hvgui doesn't know, in the properties where the import only looks for the bad ones.

Any other word would pass for a good state. Properties that are read with `PsObject.one_of` report theirs already.
"""

from collections.abc import Collection, Iterator, Mapping

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import (
    CHANGING_FILES,
    LOST_HEARTBEAT,
    NO_HEARTBEAT,
    RESOURCE_ONLINE,
    VOLUME_ACCESSES,
)
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_list, as_number, as_scalar, clean_text
from hvgui.exchange.inventory.format.properties import entries_at

_USUAL_OPERATIONS = (
    *(2, "ok", 11, "inservice", 15, "dormant", 32768, 32769, "applyingsnapshot", 32770, 32771, "waitingtostart"),
    *(32773, "exportingvirtualmachine", 32774, "migratingvirtualmachine", "modifyingupvirtualmachine"),
    *("storagemigrationphaseone", "storagemigrationphasetwo", "migratingplannedvm"),
)
_NODE_FLAGS = (
    "normal",
    "isolated",
    "quarantined",
    "draininprogress",
    "draincompleted",
    "drainfailed",
    "avoidplacement",
)
_KNOWN_WORDS: dict[str, Collection[int | str]] = {
    "nodes.StatusInformation": {*range(64), *_NODE_FLAGS},
    "nodes.DrainStatus": {0, "notinitiated", 1, "inprogress", 2, "completed", 3, "failed"},
    "vms.Heartbeat": {*NO_HEARTBEAT, *LOST_HEARTBEAT},
    "vms.OperationalStatus": {*CHANGING_FILES, *_USUAL_OPERATIONS},
    "resources.State": RESOURCE_ONLINE,
    "hosts.Services.StartMode": {"boot", "system", "auto", "automatic", "manual", "disabled"},
    "hosts.NetAdapters.MediaConnectState": {0, "unknown", 1, "connected", 2, "disconnected"},
}
"""By the path of each property: its numbers, and its names in lower case without blanks."""


def report_unknown_words(entries: Mapping[str, Mapping[int, PsObject]], findings: Findings) -> None:
    """Report each unknown state as a value that was ignored. `entries`: those of each section, by their objects."""
    for path, known in _KNOWN_WORDS.items():
        section, _, inner = path.partition(".")
        owner, _, name = inner.rpartition(".")
        for entry in entries[section].values():
            for part in entries_at(entry, owner):
                for word in _unknown_words(part.raw(name), known):
                    findings.ignored(part.where, name, f"{name} is '{word}', which is unknown.")


def has_unknown_access(row: PsObject) -> bool:
    """Return whether a row of `volumeStates` has a state that hvgui doesn't know."""
    return any(_unknown_words(row.raw("StateInfo"), VOLUME_ACCESSES))


def _unknown_words(value: Value, known: Collection[int | str]) -> Iterator[str]:
    for item in as_list(value):
        if isinstance(item, str) and item.lower() in known:  # Nearly all values, and much quicker.
            continue
        number = as_number(item)
        key = str(as_scalar(item) or "").replace(" ", "").lower() if number is None else int(number)
        # Flags are listed with commas.
        parts = key.split(",") if isinstance(key, str) else [key]
        if key != "" and any(part not in known for part in parts):
            yield clean_text(item, 40) or str(key)
