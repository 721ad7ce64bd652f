"""Events of labs up to 0.4 get their details when the file is converted. Their objects are found by whole names."""

import contextlib
import shutil
import sqlite3
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, EventReason, Level
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.file.event_rows import SELECT_EVENTS, event_of, row_of
from hvgui.lab.file.old_events import DetailFinder
from hvgui.lab.file.reading import read_lab
from hvgui.lab.file.upgrade import upgrade_file
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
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
    record = storage_record()
    first, second, *_ = record.volumes
    cluster = Cluster(replace(record, volumes=(replace(first, name="Volume1"), replace(second, name="Volume1 old"))))
    assert (first.id in DetailFinder([cluster]).details_of(event(message)).volumes) is is_named


def test_term_is_not_taken_for_a_network() -> None:
    record = storage_record()
    finder = DetailFinder([Cluster(replace(record, networks=(replace(record.networks[0], name="Cluster"),)))])
    assert finder.details_of(event("The Cluster service has stopped")) is NO_DETAILS
    assert finder.details_of(event("Cluster network Cluster is down")).networks == (record.networks[0].id,)


def test_message_decides_only_without_details() -> None:
    text = "N1 is being drained before it is turned off by power optimization"
    rows = (row_of(1, event(text, "drain-began", details)) for details in (None, NO_DETAILS))
    reasons = [event_of(DetailFinder([]).converted_row(row)).reason for row in rows]
    assert reasons == [EventReason.POWER_OPTIMIZATION, None]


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
        assert getattr(DetailFinder([cluster]).details_of(event(new.message, code)), kind) == getattr(new.details, kind)


@pytest.mark.parametrize("details", [None, NO_DETAILS, EventDetails((VolumeId(0),), (LunId(3),), switches=("a'\"",))])
def test_details_survive_the_file_and_are_covered_by_the_checksum(details: EventDetails | None) -> None:
    row = row_of(1, event("text", details=details))
    assert event_of(row) == event("text", details=details)
    with pytest.raises(LabError, match="checksum"):
        event_of((*row[:-2], '{"volumes":[7]}', row[-1]))


def test_upgrade_adds_details_and_leaves_the_rest_of_each_event(tmp_path: Path) -> None:
    path = Path(shutil.copy(OLD_LAB, tmp_path))
    with contextlib.closing(sqlite3.connect(path)) as old:
        before = old.execute("SELECT * FROM event").fetchall()
    upgrade_file(path)
    with contextlib.closing(sqlite3.connect(path)) as new:
        after = new.execute(SELECT_EVENTS).fetchall()
    assert before
    assert [row[:-2] for row in after] == [row[:-1] for row in before]
    details = [event_of(row).details for row in after]
    assert None not in details
    assert any(found.drives for found in details if found)


def test_upgrade_does_not_give_a_damaged_event_a_valid_checksum(tmp_path: Path) -> None:
    path = Path(shutil.copy(OLD_LAB, tmp_path))
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as old:
        old.execute("UPDATE event SET message = 'Something else' WHERE serial = 1")
    upgrade_file(path)
    with pytest.raises(LabError, match="checksum"):
        read_lab(path)


def test_recovered_events_have_details_too(tmp_path: Path) -> None:
    path = Path(shutil.copy(OLD_LAB, tmp_path))
    report = Session.salvage(path, tmp_path / "saved.hvlab")
    assert read_lab(report.to).events == read_lab(path).events
