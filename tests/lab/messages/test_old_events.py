"""Events of older labs have no details. Their objects are found by whole names, and their rows don't change."""

from __future__ import annotations

import contextlib
import shutil
import sqlite3
from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, EventReason, Level
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.file.event_rows import SELECT_EVENTS, event_of, row_of
from hvgui.lab.file.upgrade import upgrade_file
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.old_events import failed_objects, mentions, reason_of
from hvgui.requests.network.cluster_networks import CutLink, PartitionNetwork
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan
from tests.harness.engine.storage_labs import LUN2, storage_record

OLD_LAB = Path(__file__).resolve().parents[2] / "data" / "labs" / "0.3" / "4-pool-history.hvlab"


def event(message: str, code: str = "test", details: EventDetails | None = None) -> Event:
    return Event(1, 0, Level.ERROR, code, message, details=details)


@pytest.mark.parametrize(
    ("message", "is_named"),
    [
        ("Volume1 is offline", True),
        ("It's stored on Volume1.", True),
        ("Volume1 old and Volume1 are offline", True),
        ("Volume10 is offline", False),
        ("LUN-Volume1 has failed", False),
        ("Volume1.vhdx was deleted", False),
        ("Volume1 old is offline", False),
    ],
)
def test_only_a_whole_name_is_found(message: str, is_named: bool) -> None:
    assert mentions(event(message), "Volume1", ("Volume1 old",)) is is_named


def test_message_decides_only_without_details() -> None:
    text = "N1 is being drained before it is turned off by power optimization"
    assert reason_of(event(text, "drain-began")) is EventReason.POWER_OPTIMIZATION
    assert reason_of(event(text, "drain-began", NO_DETAILS)) is None


def test_old_failures_have_the_objects_that_new_ones_carry() -> None:
    cluster = Cluster(storage_record())
    (node, network), san = max(cluster.links), min(cluster.sans)
    requests = {
        "san-failed": (FailSan(san), "sans"),
        "path-failed": (FailPath(node, san), "sans"),
        "lun-failed": (FailLun(LUN2), "luns"),
        "link-cut": (CutLink(node, network), "networks"),
        "network-partitioned": (PartitionNetwork(groups=((node,),), network=network), "networks"),
    }
    for code, (request, kind) in requests.items():
        sink = Recorder()
        run.apply(new_world(storage_record(), 1), request, sink)
        new = next(logged for logged in sink.events if logged.code == code)
        assert len(getattr(new.details, kind)) == 1
        assert getattr(failed_objects(cluster, event(new.message, code)), kind) == getattr(new.details, kind)


@pytest.mark.parametrize("details", [None, NO_DETAILS, EventDetails((VolumeId(0),), (LunId(3),), switches=("a'\"",))])
def test_details_survive_the_file_and_are_covered_by_the_checksum(details: EventDetails | None) -> None:
    row = row_of(1, event("text", details=details))
    assert event_of(row) == event("text", details=details)
    with pytest.raises(LabError, match="checksum"):
        event_of((*row[:-2], '{"volumes":[7]}', row[-1]))


def test_upgrade_leaves_stored_events_as_they_are(tmp_path: Path) -> None:
    path = Path(shutil.copy(OLD_LAB, tmp_path))
    with contextlib.closing(sqlite3.connect(path)) as old:
        before = old.execute("SELECT * FROM event").fetchall()
    upgrade_file(path)
    with contextlib.closing(sqlite3.connect(path)) as new:
        after = new.execute(SELECT_EVENTS).fetchall()
    assert before
    assert [(*row[:-2], row[-1]) for row in after] == before
    assert {event_of(row).details for row in after} == {None}
