"""What `hvgui report` can only find with a recording, and the inventories that it adds to one."""

import json
from datetime import date
from pathlib import Path

import pytest

from hvgui.cli import main
from hvgui.cluster.rules.storage.space_runway import space_runway
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.risk_file import risks_path, save_risks
from hvgui.lab.attention.told import HOUR_MS, Told
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.daily.morning import morning_of
from hvgui.lab.daily.news import telling_of
from hvgui.lab.forecasts.observed.health_changes import quick_findings
from hvgui.lab.health.recorded_changes import recorded_changes
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.health.risks import accept
from hvgui.shipped import shipped_file
from tests.harness.real_cluster.own_servers import HOST, WebServer

pytestmark = pytest.mark.slow


class Timer:
    """Reports on a host's inventory each morning, as the timer for Linux does."""

    def __init__(self, folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
        self.inventory = json.loads(shipped_file("samples/one-host.json").read_bytes())
        self.path = folder / "office.json"
        self.recording = folder / "office.hvrec"
        self.vms = [vm for vm in self.inventory["vms"] if vm["State"] in ("Running", 2)]
        self._capsys = capsys

    def run(self, day: int, *options: str, encoding: str = "utf-8") -> tuple[int, str, str]:
        """Collect at 09:00 on a day of November 2026, whose 2nd is a Monday."""
        self.inventory["collected"] = f"2026-11-{day:02}T09:00:00+00:00"
        self.path.write_text(json.dumps(self.inventory), encoding)
        code = main(["report", str(self.path), "--record", str(self.recording), *options])
        return code, *self._capsys.readouterr()

    def findings(self, day: int, kind: str) -> list[HealthFinding]:
        code, _, errors = self.run(day)
        assert code == 0, errors
        self.morning = morning_of(str(self.recording), lambda _: None)
        return [finding for finding in self.morning.health.open_findings if finding.kind == kind]

    def back_up(self, day: int, vms: list[dict]) -> None:
        for vm in vms:
            vm["LastSuccessfulBackupTime"] = f"2026-11-{day:02}T01:00:00Z"

    def grow(self, vm: dict, more_bytes: int) -> None:
        disk = vm["HardDrives"][0]
        disk["FileSize"] += more_bytes
        (drive,) = (drive for drive in self.inventory["hosts"][0]["Drives"] if disk["Path"].startswith(drive["Path"]))
        drive["FreeSpace"] -= more_bytes


@pytest.fixture
def timer(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Timer:
    return Timer(tmp_path, capsys)


def test_inventory_is_added_once_and_an_older_or_a_future_one_is_refused(timer: Timer) -> None:
    assert timer.run(3, "--only-news", encoding="utf-16")[1]
    assert timer.run(3, "--only-news") == (0, "", "")
    code, _, errors = timer.run(2)
    assert code == 2
    assert "collected before the recording's end, 2026-11-03" in errors
    timer.path.write_text(json.dumps(timer.inventory | {"collected": "2999-01-01T09:00:00+00:00"}), "utf-8")
    assert main(["report", str(timer.path), "--record", str(timer.recording)]) == 2
    assert "over a day ahead" in timer.run(3)[2]
    with Recording.open(timer.recording) as recording:
        assert len(list(recording.full_readings())) == 1


def test_deleted_vm_is_a_change_but_an_unread_list_of_vms_is_none(timer: Timer) -> None:
    timer.run(2)
    vms = timer.inventory["vms"]
    timer.inventory["vms"] = []
    timer.inventory["problems"] = [{"where": "MILL-HV1: Get-VM", "message": "The service isn't running."}]
    timer.run(3)
    assert recorded_changes(timer.recording, 0) == ()
    timer.inventory |= {"vms": vms[1:], "problems": []}
    timer.run(4)
    assert [change.sentence for change in recorded_changes(timer.recording, 0)] == [f"{vms[0]['Name']} was deleted."]


def test_missed_backup_is_found_on_the_first_morning_and_accepted_only_for_its_vm(timer: Timer) -> None:
    first, second, *others = timer.vms
    for day in (2, 3, 4):
        timer.back_up(day, timer.vms)
        timer.run(day)
    timer.back_up(5, [second, *others])
    (missed,) = timer.findings(5, "old-backup")
    assert missed.sentence == (
        f"{first['Name']} has missed its backup. It usually gets one every day. The last ended at 03:00 on 4 November."
    )
    (card,) = (card for card in timer.morning.health.cards if card.key == "backups")
    assert card.answer == f"{len(timer.vms) - 1} of {len(timer.vms)} VMs were backed up last night"
    assert f"{card.answer}. Missed: {first['Name']}." in timer.run(5)[1]

    cluster = timer.morning.cluster
    save_risks(timer.recording, cluster.name, accept(missed, "").risks_after(cluster.accepted_risks))
    timer.back_up(6, others)
    second |= {"Id": "00000000-0000-4000-8000-000000000001", "LastSuccessfulBackupTime": None}  # It was restored.
    assert [finding.subject for finding in timer.findings(6, "old-backup")] == [second["Name"]]
    assert timer.morning.health.cards[-1].detail == f"Missed: {second['Name']}"

    for vm in timer.vms:
        vm["LastSuccessfulBackupTime"] = None
    timer.inventory["problems"] = [{"where": "MILL-HV1: last backups", "message": "Provider load failure"}]
    report = json.loads(timer.run(7, "--json")[1])
    assert [(line["rating"], line["is_new"]) for line in report["backups"]] == [("unknown", True)]
    assert "backup" not in str(report["gone"])


def test_new_vm_that_no_job_backs_up_is_news_once(timer: Timer) -> None:
    new, *others = timer.vms
    new["LastSuccessfulBackupTime"] = None
    timer.inventory["vms"].remove(new)
    said = []
    for day in range(2, 7):
        if day == 5:
            timer.inventory["vms"].append(new)
        timer.back_up(day, others)
        said.append(timer.run(day, "--only-news")[1])
    assert [f"{new['Name']} has no backup" in text for text in said] == [False, False, False, True, False]


def test_end_of_a_failed_report_is_news(timer: Timer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", HOST)
    addresses = timer.path.with_name("addresses.txt")
    options = ("--only-news", "--notify", str(addresses))
    with WebServer().running() as web:
        addresses.write_text(web.address, "utf-8")
        timer.run(2, *options)
        timer.path.unlink()
        assert main(["report", str(timer.path), "--record", str(timer.recording), *options]) == 2
        timer.run(3, *options)
    _, failed, mended = (post["title"] for post in web.posts)
    assert "The report has failed" in failed
    assert "It can be read again" in mended


def test_rise_of_two_days_gives_the_days_to_health_capacity_and_the_report(timer: Timer) -> None:
    vm = timer.vms[0]
    assert not timer.findings(2, "volume-full")
    timer.grow(vm, 100 * GIB)
    assert not timer.findings(3, "volume-full")
    timer.grow(vm, 100 * GIB)
    (finding,) = timer.findings(4, "volume-full")
    assert f"It has gained 100 GB a day for 2 days, mostly in the disks of {vm['Name']}." in finding.consequence

    cluster = timer.morning.cluster
    drive = next(drive for drive in cluster.node_drives.values() if vm["HardDrives"][0]["Path"].startswith(drive.path))
    # It lasts until 97 % are in use.
    days = pytest.approx((drive.free_bytes - 0.03 * drive.size_bytes) / (100 * GIB))
    assert (finding.days_left, space_runway(cluster, StoragePlace.on_drive(drive)).days) == (days, days)
    assert json.loads(timer.run(4, "--json")[1])["volumes"][0]["days_left"] == pytest.approx(finding.days_left, abs=0.1)
    resource = min(capacity_report(cluster, 0).resources, key=lambda resource: resource.runway.days)
    assert resource.runway.days == days
    marked = next(point for point in resource.line(resource.runway.until) if point.day == resource.runway.until)
    assert marked.value == pytest.approx(0.97 * resource.limit)


def test_vm_that_stays_off_is_a_finding_of_health_and_of_no_job(timer: Timer) -> None:
    vm = timer.vms[0]
    timer.run(2)
    vm["State"] = "Off"
    assert not timer.findings(3, "vm-off")  # Without logs, it may have stopped a minute ago.
    (finding,) = timer.findings(4, "vm-off")
    assert finding.title == f"{vm['Name']} has been off for at least 24 hours"
    cluster = timer.morning.cluster
    assert finding.key not in quick_findings(cluster, 0)


def test_health_and_capacity_of_a_recording_agree_with_its_report(timer: Timer, capsys) -> None:
    stopped, growing, *_ = timer.vms
    timer.run(2)
    stopped["State"] = "Off"
    for day in (3, 4):
        timer.grow(growing, 100 * GIB)
        report = json.loads(timer.run(day, "--json")[1])

    main(["health", str(timer.recording), "--json"])
    findings = json.loads(capsys.readouterr().out)["findings"]
    assert f"{stopped['Name']} has been off for at least 24 hours" in [finding["title"] for finding in findings]
    main(["capacity", str(timer.recording), "--json"])
    resources = json.loads(capsys.readouterr().out)["resources"]
    until = min(date.fromisoformat(resource["until"]) for resource in resources if resource["until"])
    assert (until - date(2026, 11, 4)).days == pytest.approx(report["volumes"][0]["days_left"], abs=1)


def test_inventory_that_is_no_longer_renewed_is_an_unread_cluster(timer: Timer) -> None:
    told = Told()
    reports = []
    for day, hours in ((2, 1), (2, 20), (2, 25), (2, 49), (6, 97)):
        timer.findings(day, "")
        report, told, _ = telling_of(timer.morning, told, hours * HOUR_MS)
        reports.append(report)
    assert [report.has_news for report in reports] == [True, False, True, True, True]
    assert [bool(report.why_unread) for report in reports] == [False, False, True, True, False]
    assert "It isn't known whether a VM was down" in reports[1].answer


def test_restored_vm_is_not_just_called_deleted(timer: Timer) -> None:
    vm = timer.vms[0]
    timer.run(2)
    vm["Id"] = "00000000-0000-4000-8000-000000000001"
    report = json.loads(timer.run(3, "--json")[1])
    replaced = f"{vm['Name']} was replaced by a VM of the same name"
    assert [(line["text"], line["is_new"]) for line in report["changes"]] == [(f"{replaced}, as by a restore.", True)]
    assert "deleted" not in report["answer"]


def test_damaged_file_of_risks_is_named(timer: Timer) -> None:
    assert "-risks" not in timer.run(2)[1]
    risks_path(timer.recording).write_text("{", "utf-8")
    assert "office.hvrec-risks can't be read" in timer.run(3)[1]


def test_vm_that_is_restored_and_left_off_still_should_run(timer: Timer) -> None:
    vm = timer.vms[0]
    timer.run(2)
    vm["State"] = "Off"
    timer.run(3)
    timer.run(4)
    vm["Id"] = "00000000-0000-4000-8000-000000000001"
    report = json.loads(timer.run(5, "--json")[1])
    key = f"vm-off:{vm['Name'].casefold()}"
    assert [key in {line["key"] for line in report[part]} for part in ("new", "gone")] == [True, False]
