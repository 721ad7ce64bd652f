"""Scenarios that refer to snapshots by name, and the shipped night scenario with growth, a full volume and merges."""

from pathlib import Path

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.lab.batch.rehearsal import Rehearsal, rehearse
from hvgui.lab.scenarios.requests import NamedSnapshot
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot

NIGHT = Path(__file__).resolve().parents[3] / "resources" / "scenarios" / "snapshot-night.toml"
_BASE = """
[[node]]
name = "A"
[[vm]]
name = "ONE"
node = "A"
memory = "2 GB"
state = "off"
"""


def _rehearsed(folder: Path, *requests: str) -> Rehearsal:
    text = _BASE + "".join(f'[[request]]\nvm = "ONE"\n{one}\n' for one in requests)
    file = folder / "one.toml"
    file.write_text(text, encoding="utf-8")
    return rehearse(read_scenario(file))


def test_snapshot_is_found_by_name_or_number_and_newest_wins(tmp_path: Path) -> None:
    done = _rehearsed(
        tmp_path,
        'do = "take-snapshot"\nname = "same"',
        'do = "take-snapshot"\nname = "Same"',
        'do = "rename-snapshot"\nsnapshot = "SAME"\nname = "newest"',
        'do = "rename-snapshot"\nsnapshot = "1"\nname = "same"',
        'do = "apply-snapshot"\nsnapshot = 1\ntake_first = true',
        'do = "delete-snapshot"\nsnapshot = "same"',
        'do = "revert"',
    )
    vm = done.world.cluster.vms[0]
    assert next(one.name for one in vm.snapshots if not one.is_deleted) == "newest"
    assert [one.result for one in done.requests[:6]] == ["succeeded"] * 6
    assert (done.requests[6].result, done.requests[6].message) == (
        "refused",
        "ONE has no snapshot to return to. Take one first, or apply another one.",
    )


def test_unknown_snapshot_error_lists_existing_ones(tmp_path: Path) -> None:
    done = _rehearsed(
        tmp_path,
        'do = "delete-snapshot"\nsnapshot = "gone"',
        'do = "take-snapshot"\nname = "here"',
        'do = "apply-snapshot"\nsnapshot = "gone"',
        'do = "cancel-snapshot"',
        'do = "merge-snapshots"',
    )
    messages = [one.message for one in done.requests if one.result == "refused"]
    assert messages == [
        "ONE has no snapshot 'gone' at this moment: it has none.",
        "ONE has no snapshot 'gone' at this moment: it has 'here'.",
        "ONE isn't taking or merging snapshots at this moment.",
        "No files of ONE are waiting to be merged.",
    ]


def test_a_snapshot_that_is_being_taken_is_cancelled(tmp_path: Path) -> None:
    done = _rehearsed(
        tmp_path,
        'do = "start"',
        'at = "60s"\ndo = "take-snapshot"',
        'at = "61s"\ndo = "cancel-snapshot"',
    )
    assert [one.result for one in done.requests] == ["succeeded", "cancelled", "succeeded"]
    assert done.world.cluster.vms[0].snapshots == ()


@pytest.mark.parametrize(
    ("line", "sentence"), [('snapshot = ""', "is empty"), ("", "'snapshot' is missing"), ("snapshot = 0", "from 1 to")]
)
def test_mistakes_give_clear_errors(tmp_path: Path, line: str, sentence: str) -> None:
    with pytest.raises(ScenarioError, match=sentence):
        _rehearsed(tmp_path, f'do = "delete-snapshot"\n{line}')


def test_name_placeholder_refers_to_its_request() -> None:
    found = [one.request for one in read_scenario(NIGHT).requests if isinstance(one.request, NamedSnapshot)]
    assert {type(one.request) for one in found} >= {ApplySnapshot, DeleteSnapshot}
    assert all(one.request.snapshot == 0 for one in found)


@pytest.mark.slow
def test_the_night_ends_with_every_file_merged() -> None:
    night = rehearse(read_scenario(NIGHT))
    assert {one.result for one in night.requests} == {"succeeded"}
    cluster = night.world.cluster
    by_name = {vm.name: vm for vm in cluster.vms.values()}
    assert by_name["SQL01"].snapshots == ()
    assert by_name["SQL01"].state is VmState.OFF
    assert [one.name for one in by_name["TEST01"].snapshots[:1]] == ["Before the patches"]
    assert len(by_name["TEST01"].snapshots) == 1, "the wrong branch is gone"
    full = {event.message for event in night.incidents if event.code == "paused-critical"}
    assert {f"{vm} is paused because Volume3 has less than 200 MB of free space" for vm in ("SQL01", "TEST01")} <= full
    assert by_name["ERP01"].state is VmState.RUNNING, "it ran on once there was room"
    assert night.ended_at_seconds > 5 * 3600 + 20
