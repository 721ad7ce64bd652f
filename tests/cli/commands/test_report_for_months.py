"""Months on the practice cluster, as they look to somebody who only reads the reports that have news."""

import random
import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.alerts.session_alerts import Alerts
from hvgui.real_cluster.practice.played_restarts import PlayedRestarts
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.mornings import Mornings, few_vms
from tests.harness.real_cluster.played_recipient import PlayedRecipient
from tests.harness.real_cluster.side_by_side import SideBySide

pytestmark = pytest.mark.slow

BUSY_DAYS, CALM_DAYS, QUIET_DAYS = 20, 3, 7
"""Each month has days with events, a few in which everything is mended, and then a quiet week."""
USUAL_SHARE, FULL_SHARE = 0.3, 0.9
WRONG_BY_KIND = {"vm-off": "off", "volume-full": "full", "not-read": "silent", "node": "paused"}
WRONG_BY_KIND |= {"old-backup": "unsaved", "vms-unavailable": "down"}
CRASH_DAY, PATCH_DAY, UNREAD_DAY = 4, 9, 12


class Site:
    """Does what administrators and faults do, and knows the truth."""

    def __init__(self, mornings: Mornings, seed: int) -> None:
        self.simulated = mornings.simulated
        self.dice = random.Random(seed)
        self.restarts = PlayedRestarts(self.simulated)
        self.shares = {volume.name: USUAL_SHARE for volume in self.cluster.volumes.values()}
        self.filling = ""
        self.silent = ""
        self.deleted: set[str] = set()
        self.stops = Counter[str]()
        *_, self.sleeper = (vm.id for vm in self.cluster.vms.values())
        """It only runs on workdays, from 10:00 to 19:00."""
        self.backups_ms = dict.fromkeys(self.cluster.vms, self.simulated.now_ms - 59 * HOUR_MS)
        """They end at 22:00 on workdays, and the first morning is a Monday at 09:00."""
        self.missed_nights: dict[int, int] = {}
        """For each VM whose job is broken."""
        self.stranded = None
        """The VM that can only run on its node, which has crashed."""

    @property
    def cluster(self):
        return self.simulated.world.cluster

    def do(self, request) -> None:
        assert self.simulated.apply(request).accepted, request
        self.simulated.advance(180)

    def always_on(self) -> list:
        return [vm for vm in self.cluster.vms.values() if vm.id != self.sleeper]

    def break_backup(self) -> None:
        self.missed_nights.setdefault(self.dice.choice(self.always_on()).id, 0)

    def strand_vm(self) -> None:
        self.stranded = next(vm for vm in self.always_on() if vm.owner != self.cluster.vms[self.sleeper].owner)
        self.do(SetOwners(self.stranded.id, (), (self.stranded.owner,)))
        self.simulated.apply(CrashNode(self.stranded.owner))

    def stop_vm(self):
        # A stop that was seen twice is usual.
        vms = [vm for vm in self.always_on() if vm.is_running and self.stops[vm.name] < 2]
        if len(vms) < 3:
            return None
        vm = self.dice.choice(vms)
        self.stops[vm.name] += 1
        self.do(TurnOffVm(vm.id))
        return vm

    def delete_vm(self) -> None:
        if len(self.deleted) < 3 and (vm := self.stop_vm()):
            self.do(DeleteVm(vm.id, delete_files=True))
            self.deleted.add(vm.name)

    def silence_node(self) -> None:
        if not self.silent:
            self.silent = self.dice.choice(list(self.cluster.nodes.values())).name
            self.simulated.silence(self.silent)

    def fill_volume(self) -> None:
        self.filling = self.filling or self.dice.choice(sorted(self.shares))

    def patch(self) -> None:
        """Somebody else patches all nodes, and may forget to resume the last."""
        self.resume()
        nodes = list(self.cluster.nodes.values())
        for node in nodes:
            self.do(DrainNode(node.id))
            self.restarts.begin(node.name)
            for _ in range(20):
                self.simulated.advance(60)
                self.restarts.go_on()
            if node is not nodes[-1] or self.dice.random() < 0.5:
                self.do(ResumeNode(node.id, failback=True))

    def resume(self) -> None:
        for node in list(self.cluster.nodes.values()):
            if node.state is NodeState.PAUSED:
                self.do(ResumeNode(node.id, failback=True))

    def mend(self, chance: float) -> None:
        if self.stranded:
            self.do(PowerOnNode(self.stranded.owner))
            self.simulated.advance(600)
            self.do(SetOwners(self.stranded.id, (), None))
            self.stranded = None
        for vm in list(self.missed_nights):
            if self.dice.random() < chance and self.missed_nights.pop(vm):
                self.backups_ms[vm] = self.simulated.now_ms
        for vm in self.always_on():
            if not vm.is_running and self.dice.random() < chance:
                self.do(StartVm(vm.id))
        if self.silent and self.dice.random() < 2 * chance:
            self.simulated.answer_again(self.silent)
            self.silent = ""
        if self.filling and self.dice.random() < chance and (chance == 1 or self.shares[self.filling] >= FULL_SHARE):
            self.shares[self.filling] = USUAL_SHARE
            self.filling = ""
        if self.dice.random() < chance:
            self.resume()

    def pass_day(self, day: int, day_of_month: int, crash: Callable[[], None]) -> None:
        morning_ms = self.simulated.now_ms
        is_workday = day % 7 < 5
        self.simulated.set_clock(morning_ms + HOUR_MS)
        if is_workday and day:
            self.do(StartVm(self.sleeper))
        self.simulated.set_clock(morning_ms + 6 * HOUR_MS)
        self.mend(0.25 if CRASH_DAY != day_of_month < BUSY_DAYS else 1)
        if day_of_month == CRASH_DAY:
            crash()
            self.break_backup()
        elif day_of_month == PATCH_DAY:
            self.patch()
        elif day_of_month < BUSY_DAYS:
            events = [self.stop_vm, self.stop_vm, self.delete_vm, self.silence_node, self.fill_volume]
            self.dice.choice([*events, self.break_backup] if day > CRASH_DAY else events)()
        if self.filling:
            self.shares[self.filling] = min(0.96, self.shares[self.filling] + 0.15)
        if is_workday:
            self.simulated.set_clock(morning_ms + 10 * HOUR_MS)
            self.do(TurnOffVm(self.sleeper))
            self.backups_ms |= dict.fromkeys(self.backups_ms.keys() - self.missed_nights, morning_ms + 13 * HOUR_MS)
            self.missed_nights = {vm: count + 1 for vm, count in self.missed_nights.items()}

    def set_values(self) -> None:
        for volume in list(self.cluster.volumes.values()):
            self.cluster.put(replace(volume, used_bytes=round(self.shares[volume.name] * volume.size_bytes)))
        for vm in list(self.cluster.vms.values()):
            age_seconds = (self.simulated.now_ms - self.backups_ms[vm.id]) // 1000
            self.cluster.put(replace(vm, protection=replace(vm.protection, backup_age_seconds=age_seconds)))

    def unsaved(self, nights: int) -> set[tuple[str, str]]:
        vms = (vm for vm in self.always_on() if vm.is_running)
        return {("unsaved", vm.name) for vm in vms if self.missed_nights.get(vm.id, 0) >= nights}

    def wrong(self) -> set[tuple[str, str]]:
        stopped = (vm for vm in self.always_on() if not vm.is_running)
        wrong = {("down" if self.stranded and vm.id == self.stranded.id else "off", vm.name) for vm in stopped}
        wrong |= {("full", name) for name, share in self.shares.items() if share >= FULL_SHARE}
        wrong |= {("paused", node.name) for node in self.cluster.nodes.values() if node.state is NodeState.PAUSED}
        # With so many mornings missing, it may not be known yet that Mondays have backups.
        wrong |= self.unsaved(2)
        return wrong | ({("silent", self.silent)} if self.silent else set())

    def out_of_sight(self) -> set[str]:
        """Return the VMs that no reading can tell about."""
        return {vm.name for vm in self.cluster.vms.values() if self.cluster.nodes[vm.owner].name == self.silent}


def named_in(line: dict) -> set[tuple[str, str]]:
    what = WRONG_BY_KIND.get(line["key"].partition(":")[0], "")
    return {(what, name) for name in re.findall(r"[\w-]+", f"{line['text']} {line['detail']}")}


def crash_beside_a_window(site: Site, both: SideBySide) -> None:
    """`hvgui follow` runs during an incomplete failover, and the window comes and goes."""
    reader = PlayedRecipient("ann")
    outbox = AlertOutbox(both.recording.with_name(f"alerted {site.simulated.now_ms}"), [reader], pytest.fail)
    site.set_values()
    both.start("follow", lambda session: Alerts(session, outbox))
    both.poll(1)
    site.strand_vm()
    both.poll(3, 60)
    both.start("window")
    both.poll(6, 60)
    both.end("window")
    both.poll(3, 60)
    both.close()
    outbox.deliver()
    assert reader.subjects[1:] == [f"PRACTICE: {site.stranded.name} is still down"]
    assert all("window is writing" in trouble for trouble in both.troubles), both.troubles


@pytest.mark.parametrize("seed", range(short_or_long(1, 6)))
def test_whoever_reads_the_news_knows_what_is_wrong(seed: int, tmp_path: Path, monkeypatch, capsys) -> None:
    mornings = Mornings(tmp_path, monkeypatch, capsys, few_vms(10))
    site = Site(mornings, seed)
    both = SideBySide(site.simulated, mornings.recording, monkeypatch)
    site.set_values()
    mornings.report()
    believed: set[tuple[str, str]] = set()
    known_deletions: list[str] = []
    ever_wrong: set[str] = set()
    month_days = BUSY_DAYS + CALM_DAYS + QUIET_DAYS
    for day in range(short_or_long(2, 4) * month_days):
        day_of_month = day % month_days
        site.pass_day(day, day_of_month, lambda: crash_beside_a_window(site, both))
        mornings.next_morning()
        site.set_values()
        # It takes two readings to see that a volume has stopped filling, so no morning of the calm days is missed.
        is_calm = BUSY_DAYS <= day_of_month < BUSY_DAYS + CALM_DAYS
        if day_of_month == UNREAD_DAY:
            site.simulated.is_connected = False
            unread = mornings.report(code=1)
            assert (unread["has_news"], unread["rating"], unread["gone"]) == (True, "bad", [])
            site.simulated.reconnect()
            continue
        if not is_calm and day > CRASH_DAY and site.dice.random() < 0.5:
            continue  # The computer that reports was off.
        report = mornings.report()
        where = f"day {day}: {report['answer']}"
        wrong = site.wrong()
        ever_wrong |= {what for what, _ in wrong}
        if day_of_month >= BUSY_DAYS + CALM_DAYS:
            assert not report["has_news"], where
        if report["has_news"]:
            for line in report["gone"]:
                assert not named_in(line) & wrong, f"{where}: {line}"
                believed -= named_in(line)
            news = set().union(*map(named_in, report["new"]))
            assert news.isdisjoint({("unsaved", vm.name) for vm in site.always_on()} - site.unsaved(1)), where
            believed |= news
            deletions = (line["text"] for line in report["changes"] if line["is_new"])
            known_deletions += (name for text in deletions for name in re.findall(r"[A-Z][A-Z0-9-]+", text))
        in_sight = {(what, name) for what, name in wrong if name not in site.out_of_sight()}
        assert in_sight <= believed, where
        assert not in_sight or "no vm was down" not in report["answer"].lower(), where
        assert set(known_deletions) <= site.deleted, where
        if not site.silent:
            assert sorted(known_deletions) == sorted(site.deleted), where
    assert {"off", "silent", "down", "unsaved"} <= ever_wrong
    assert site.deleted
