"""A script times the commands that write disks, and its transcript gives those times back."""

import pytest

from hvgui.cluster.records.storage import DiskKind, StorageJob, StorageRoute, TimedJob
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.timed_commands import timed_jobs_in, timed_run
from hvgui.exchange.runbook.transcript import TranscriptError, read_timed_jobs
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.request_cases.disk_cases import Grove
from tests.harness.runbooks.runbook_labs import rehearsed

REQUESTS = {
    StorageJob.ZEROS: lambda grove: grove.adding("ERP", kind=DiskKind.FIXED, size_bytes=20 * GIB),
    StorageJob.CLONE: lambda grove: CloneVm(grove.vm("SPARE").id, "NEW", "11111111-2222-3333-4444-555555555555"),
    StorageJob.MOVE: lambda grove: MoveStorage(grove.vm("ERP").id, 1 - grove.vm("ERP").disks[0].volume),
}


@pytest.mark.slow
@pytest.mark.parametrize("job", REQUESTS)
def test_script_reports_the_job_of_its_forecast(real, tmp_path, job):
    grove = Grove(tmp_path)
    rehearsal = rehearsed(grove.cluster.record(), REQUESTS[job](grove))
    planned = rehearsal.runbook.steps[0].forecast.job_to_time
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run()
    assert run.code == 0, run.said
    (timed,) = timed_jobs_in(run.said)
    assert (timed.route.job, timed.route, timed.size_bytes) == (job, planned.route, planned.size_bytes)


@pytest.mark.slow
def test_disk_without_zeros_is_not_timed_although_its_name_says_so(tmp_path):
    grove = Grove(tmp_path)
    (step,) = rehearsed(grove.cluster.record(), grove.adding("ERP", name="New-VHD -Fixed")).runbook.steps
    assert timed_run(step) == step.run


def transcript(tmp_path, cluster: str, entry: str):
    path = tmp_path / "runbook.txt"
    entries = (f"The runbook starts on {cluster}.", "Step 1 begins: Move", entry)
    path.write_text("".join(f"2026-12-24T22:00:00  {entry}\r\n" for entry in entries), encoding="utf-16")
    return [path]


def test_transcript_gives_route_size_and_time(tmp_path):
    paths = transcript(tmp_path, "grove.example", f"Timed: 61500 ms | move | {GIB} bytes | to Fast one | from Slow one")
    assert read_timed_jobs(paths, "GROVE") == [
        TimedJob(StorageRoute(StorageJob.MOVE, "Fast one", "Slow one"), GIB, 61.5)
    ]


@pytest.mark.parametrize(
    ("cluster", "entry", "reason"),
    [
        ("OTHER", f"Timed: 61500 ms | zeros | {GIB} bytes | to Volume1", "is from OTHER"),
        ("GROVE", "Timed: 61500 ms | zeros | 0 bytes | to Volume1", "has timed no"),
        ("GROVE", f"Step 1 failed: Timed: 1 ms | zeros | {GIB} bytes | to Volume1", "has timed no"),
    ],
)
def test_transcript_without_a_time_of_this_cluster_is_refused(tmp_path, cluster, entry, reason):
    with pytest.raises(TranscriptError, match=reason):
        read_timed_jobs(transcript(tmp_path, cluster, entry), "GROVE")
