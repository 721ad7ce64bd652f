"""An anonymized recording has no name, ID or error text of the original, and still tells the same story."""

import json
import re

import pytest
from msgspec.structs import replace

from hvgui.cli import main
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.cluster.results.watched_night import Decision
from hvgui.exchange.recording.anonymizing import anonymize_recording
from hvgui.exchange.recording.clock_history import ClockSetting
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import Change, DrainOutcome, JobOutcome, SeenChange
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import RowKind, unsealed
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepCause, StepEnd, StepGoal
from hvgui.lab.importing.inventory import import_inventory
from tests.harness.real_cluster.recorded_clusters import HOUR_MS, START_MS, MadeUpReadings, cluster_record

pytestmark = pytest.mark.slow

GONE = "5ec2e700-0000-4000-8000-000000000001"


def with_errors(recorded):
    if isinstance(recorded, LightReading):
        return replace(recorded, jobs=tuple(replace(job, error="Secret error") for job in recorded.jobs))
    return replace(recorded, error="No secret path") if isinstance(recorded, JobOutcome) else recorded


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    """Every name has "secret" in it, and every ID begins with 5ec2e7."""
    plain = cluster_record()
    cluster = MadeUpReadings(
        replace(
            plain,
            name="SecretCluster",
            domain="secret.example",
            nodes=tuple(replace(node, name=f"SECRET-{node.name}") for node in plain.nodes),
            vms=tuple(replace(vm, name=f"Secret {vm.name}", guid=f"5ec2e7{vm.guid[6:]}") for vm in plain.vms),
            volumes=tuple(replace(volume, name=f"Secret{volume.name}") for volume in plain.volumes),
        )
    )
    path = tmp_path_factory.mktemp("recording") / "secret.hvrec"
    with RecordingWriter.open(path, ReadingOrigin("SecretCluster.secret.example")) as recorder:
        recorder.add_all(map(with_errors, cluster.during(HOUR_MS + 120_000, 60_000)))
        recorder.add(SeenChange(START_MS, Change.VM_REMOVED, GONE, "Secret gone", "SECRET-GONE", "SecretGoneVolume"))
        started = WindowsEvent(1, START_MS, EventProvider.WORKER, 18500, ("Secret gone", GONE))
        recorder.add(LogReading(START_MS, (LogExcerpt("SECRET-GONE", WindowsLog.WORKER, 0, START_MS, (started,)),)))
        recorder.add(ClockSetting(0, 60))
        recorder.add(DrainOutcome(START_MS, cluster.nodes[0].name, START_MS, TaskState.FAILED))
        goal = StepGoal(RealStepKind.ADD_DISK, cluster.nodes[0].name, cluster.vms[0].id, paths=("C:\\secret.vhdx",))
        recorder.add(SentStep(START_MS, "1", "Add a secret disk", "SECRET\\admin", goal, "New-VHD C:\\secret.vhdx"))
        recorder.add(StepEnd(START_MS, "1", StepCause.ERROR, "No secret path", "Secret output"))
        recorder.add(Decision(START_MS, "SECRET\\admin", "Drain SECRET-GONE"))
        recorder.add(FullReading(cluster.time_ms, b"Secret, and no inventory"))
        recorder.add(replace(cluster.full(), time_ms=cluster.time_ms + 1))
    return path


def decoded(path):
    rows = RecordedRows(path)
    content = {
        table: b"".join(row.payload for row in rows.rows(table)) for table in RowKind if table is not RowKind.SPARE
    }
    content[RowKind.SPARE] = b"".join(unsealed(row.packed).payload for row in rows.rows(RowKind.SPARE))
    rows.close()
    return content


def test_events_name_a_deleted_vm_as_the_rest_of_the_recording_does(source, tmp_path):
    anonymize_recording(source, tmp_path / "shared.hvrec")
    with Recording.open(tmp_path / "shared.hvrec") as shared:
        (excerpt,) = shared.log_excerpts()
        (removal,) = (seen for seen in shared.happenings(START_MS, START_MS) if isinstance(seen, SeenChange))
    assert (excerpt.node, excerpt.events[0].fields) == (removal.node, (removal.vm_name, removal.vm))


def test_no_table_has_a_name_or_an_id_of_the_original(source, tmp_path):
    target, shares = tmp_path / "shared.hvrec", []
    assert "were skipped" in anonymize_recording(source, target, shares.append)
    assert shares == sorted(shares) and len(shares) > 10 and shares[-1] == 1.0
    secret = re.compile(rb"secret|5ec2e7[0-9a-f]{2}-", re.IGNORECASE)
    with_secrets = [table for table, content in decoded(source).items() if secret.search(content)]
    assert set(RowKind) - set(with_secrets) == {RowKind.GAP, RowKind.WITH_PAST, RowKind.CLOCK}
    filled = {table for table, content in decoded(target).items() if content}
    assert filled == {*with_secrets, RowKind.CLOCK} - {RowKind.STEP, RowKind.NIGHT}
    assert not secret.search(b"".join(decoded(target).values()))
    assert not secret.search(target.read_bytes())


def test_names_agree_between_full_readings_light_ones_and_happenings(source, tmp_path):
    target = tmp_path / "shared.hvrec"
    anonymize_recording(source, target)
    originals = json.loads((tmp_path / "shared.key.json").read_bytes())["originals"]
    with Recording.open(source) as before, Recording.open(target) as after:
        assert after.origin.cluster == "cluster001" and after.notice == ""
        assert after.clock_history() == before.clock_history()
        for old, new in zip(before.readings(0, 2**60), after.readings(0, 2**60), strict=True):
            assert [(originals[vm.id], originals[vm.name], originals[vm.node], vm.state) for vm in new.vms] == [
                (vm.id, vm.name, vm.node, vm.state) for vm in old.vms
            ]
            assert (new.loads.vm_iops == old.loads.vm_iops).all()
            assert len({job.key for job in new.jobs}) == len(old.jobs)
    old, new = import_inventory(source).record, import_inventory(target).record
    assert [(originals[vm.name], vm.owner) for vm in new.vms] == [(vm.name, vm.owner) for vm in old.vms]
    assert [volume.used_bytes for volume in new.volumes] == [volume.used_bytes for volume in old.volumes]
    assert new.past_migrations.migrations == old.past_migrations.migrations != ()
    assert len(new.readings.history) == len(old.readings.history) > 0
    assert [gap.topic for gap in new.gaps.gaps] == [gap.topic for gap in old.gaps.gaps]


def test_canceled_or_refused_anonymizing_leaves_no_file(source, tmp_path):
    def stop(share):
        if share > 0.7:
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        anonymize_recording(source, tmp_path / "shared.hvrec", stop)
    with pytest.raises(RecordingError, match=r"Can't replace secret\.hvrec with its anonymized copy"):
        anonymize_recording(source, source)
    with pytest.raises(RecordingError, match="Can't write"):
        anonymize_recording(source, tmp_path / "none" / "shared.hvrec")
    assert list(tmp_path.iterdir()) == []


def test_collect_anonymizes_a_recording_with_an_existing_key(source, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    key = {"format": "hvgui-names", "originals": {"node042": "secret-node1"}}
    (tmp_path / "office.key.json").write_text(json.dumps(key))
    assert main(["collect", "--file", str(source), "--anonymize", "--key", "office.key.json"]) == 0
    assert "saved as anonymized.hvrec.\nThe original names are in office.key.json" in capsys.readouterr().out
    with Recording.open(tmp_path / "anonymized.hvrec") as recording:
        assert recording.reading_at(START_MS).nodes[0].name == "node042"
