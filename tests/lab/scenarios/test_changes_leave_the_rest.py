"""A change leaves alone what it doesn't name: each key of a request, and of a scenario's `[[vm]]`, is set alone.

A key controls the values that differ between two settings of it. All others have to stay as they were.
"""

from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace
from reference.recording_table import RecordingTable
from reference.requests import keys_of

from hvgui import Lab, RefusedError
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.building.samples import sample
from hvgui.lab.scenarios.cluster import read_cluster
from hvgui.lab.scenarios.toml_tables import ScenarioText, Table
from hvgui.lab.scenarios.vms import read_vms
from hvgui.requests.catalogue import REQUEST_TYPES
from tests.harness.request_cases.setting_cases import REQUESTS, VM_TABLE, SettingCase, as_table, unusual_lab

_Change = Callable[[ClusterRecord, dict[str, object]], ClusterRecord]
RESOURCES = Path(__file__).resolve().parents[3] / "resources"
_OTHER_WAYS = {"payload", "vm"}
"""Keys that say another one differently, or select the object."""
_NOT_TRIED = {
    "set-load": {"is_played"},
    "set-adapter": {"adapter"},
    "set-switch": {"name", "kind", "network", "host_shares"},
    "set-quorum": {"lun", "cloud_account"},
    "set-group-set": {"after"},
}
"""Keys that are no setting, that select another object, or whose second value the lab would refuse."""


def differing_paths(path: str, first: object, second: object) -> Iterator[str]:
    if first == second:
        return
    if isinstance(first, msgspec.Struct) and type(first) is type(second):
        for name in first.__struct_fields__:
            yield from differing_paths(f"{path}.{name}", getattr(first, name), getattr(second, name))
    elif isinstance(first, tuple) and isinstance(second, tuple) and len(first) == len(second):
        for index, pair in enumerate(zip(first, second, strict=True)):
            yield from differing_paths(f"{path}[{index}]", *pair)
    else:
        yield path


def changes_outside(controlled: tuple[str, ...], before: ClusterRecord, after: ClusterRecord) -> list[str]:
    """A list whose length changes has one path for all its entries."""
    return [
        path
        for path in differing_paths("", before, after)
        if not path.startswith(controlled) and not any(other.startswith(f"{path}[") for other in controlled)
    ]


@cache
def unusual_record() -> ClusterRecord:
    return unusual_lab().world.cluster.record()


def side_effects(case: SettingCase, change: _Change) -> dict[str, list[str]]:
    """Return for each key the values that it changes without controlling them."""
    first_values = {key: first for key, (first, _) in case.values.items()}
    original = change(unusual_record(), case.required) if len(case.required) > 1 else unusual_record()
    prepared = change(original, {**case.required, **first_values})
    found = {}
    of_any_key: tuple[str, ...] = ()
    for key, values in case.values.items():
        results = [change(prepared, {**case.required, key: value}) for value in values]
        controlled = tuple(differing_paths("", *results))
        of_any_key += controlled
        assert controlled, f"{key} changes nothing"
        if changed := changes_outside(controlled, prepared, results[1]):
            found[key] = changed
    if changed := changes_outside(of_any_key, original, prepared):
        found["all keys"] = changed
    return found


def by_request(name: str) -> _Change:
    def change(record: ClusterRecord, values: dict[str, object]) -> ClusterRecord:
        lab = Lab(record)
        try:
            lab.ask(name, **as_table(values))
        except RefusedError as error:
            if error.problems[0].code not in ("so-already", "nothing-to-do"):
                raise
        lab.run_until_idle()
        changed = lab.world.cluster.record()
        if not REQUEST_TYPES[name].vm_stop.is_restart:
            return changed
        # The time of the boot is no setting.
        return replace(changed, vms=tuple(replace(vm, started_ns=None) for vm in changed.vms))

    return change


def by_vm_table(record: ClusterRecord, values: dict[str, object]) -> ClusterRecord:
    root = Table({"vm": [as_table(values)]}, "", ScenarioText(Path(), ""))
    return read_vms(root, record, adding=False, seed=1)


@pytest.mark.parametrize("name", REQUESTS)
def test_key_of_a_request_changes_nothing_else(name: str) -> None:
    assert side_effects(REQUESTS[name], by_request(name)) == {}


def test_key_of_a_vm_table_changes_nothing_else() -> None:
    assert side_effects(VM_TABLE, by_vm_table) == {}


@pytest.mark.slow
@pytest.mark.checklist
def test_every_optional_key_of_a_setting_is_tried() -> None:
    """Add the keys that this lists to `setting_cases.py`."""
    untried = {}
    for name, kind in REQUEST_TYPES.items():
        optional = {key for key, (_, is_required) in keys_of(kind).items() if not is_required}
        if not name.startswith(("set-", "correct-", "resize-")) or len(optional - _OTHER_WAYS) < 2:
            continue
        case = REQUESTS.get(name, SettingCase({}, {}))
        tried = {key.partition(".")[0] for key in (*case.required, *case.values)}
        if left := optional - tried - _OTHER_WAYS - _NOT_TRIED.get(name, set()):
            untried[name] = left
    assert untried == {}


@pytest.mark.checklist
def test_every_key_of_a_vm_table_is_tried() -> None:
    root = RecordingTable({"vm": [{"name": "FS01"}]})
    read_cluster(root, sample("article-lab"), seed=1)
    ((_, table),) = root.inner_tables
    changeable = table.expected_by_key.keys() - {"name", "new"}

    assert changeable == {key.partition(".")[0] for key in VM_TABLE.values}
