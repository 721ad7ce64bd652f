"""An acceptance without objects covers those that its finding has in its own lab, and no later ones."""

import shutil
import sqlite3
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.health.check import first_look, with_health
from hvgui.lab.importing.recorded import import_full_reading
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.lab.running.session import Session
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.health.risks import AcceptRisk
from tests.harness.real_cluster.mornings import few_vms

pytestmark = pytest.mark.slow
OLD_LAB = Path(__file__).parents[2] / "data" / "labs" / "0.5" / "1-faults-as-read.hvlab"


@cache
def with_old_backups(count: int):
    """So many of six VMs have had no backup for 20 days."""
    record = with_health(import_full_reading(SimulatedCluster(few_vms(6)).full_reading()).record)
    vms = record.vms
    ages = [20 * 86_400 if row < count else 60 for row in range(len(vms))]
    protections = (replace(vm.protection, backup_age_seconds=age) for vm, age in zip(vms, ages, strict=True))
    return replace(record, vms=tuple(replace(vm, protection=one) for vm, one in zip(vms, protections, strict=True)))


def by_name(record, _path):
    lab = Lab(record)
    lab.ask("accept-risk", finding="old-backup")
    return lab.world.cluster.accepted_risks


def by_request(record, _path):
    lab = Lab(record)
    lab.ask(AcceptRisk("old-backup"))
    return lab.world.cluster.accepted_risks


def as_stored(record):
    return replace(record, accepted_risks=AcceptedRisks((AcceptedRisk("old-backup"),)))


def for_a_report(record, path):
    Lab(as_stored(record)).save(path)
    return LabRisks.read(path).accepted


def for_a_newer_reading(record, _path):
    return with_lab_settings(with_old_backups(5), as_stored(record)).accepted_risks


@pytest.mark.parametrize(
    ("accept", "count", "accepted"),
    [
        *((accept, 4, [True, False]) for accept in (by_name, by_request, for_a_report, for_a_newer_reading)),
        (by_name, 0, [False, False]),
    ],
)
def test_finding_that_spreads_is_open_again(accept, count: int, accepted: list[bool], tmp_path: Path) -> None:
    risks = accept(with_old_backups(count), tmp_path / "office.hvlab")
    later = (Cluster(replace(with_old_backups(count), accepted_risks=risks)) for count in (4, 5))
    assert [first_look(cluster).finding("old-backup").is_accepted for cluster in later] == accepted


def test_converted_lab_keeps_its_findings_accepted_for_their_objects(tmp_path: Path) -> None:
    path = Path(shutil.copy(OLD_LAB, tmp_path))

    def accepted_keys() -> set[str]:
        return {finding.key for finding in first_look(last_saved_world(path).cluster).findings if finding.is_accepted}

    before = accepted_keys()
    Session.open(path).close()
    assert accepted_keys() == before != set()
    assert all(risk.objects for risk in last_saved_world(path).cluster.accepted_risks.risks)


@pytest.mark.parametrize(
    "open_and_save",
    [lambda path: Session.open(path).close(), lambda path: Lab.open(path).save(path)],
    ids=["window", "python"],
)
def test_lab_of_the_last_release_is_converted_too(open_and_save, tmp_path: Path) -> None:
    path = tmp_path / "office.hvlab"
    Lab(as_stored(with_old_backups(4))).save(path)
    with closing(sqlite3.connect(path)) as connection, connection:
        connection.execute("UPDATE lab SET value = '17' WHERE key = 'engine'")
    open_and_save(path)
    (risk,) = last_saved_world(path).cluster.accepted_risks.risks
    assert len(risk.objects) == 4
