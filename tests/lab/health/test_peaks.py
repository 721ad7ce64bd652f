"""Health reads the margins by which jobs are judged, and names the same VMs."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from tests.harness.answers.left_behind import (
    lab_of,
    nodes_of,
    shared_peak,
    with_growing_disks,
    writing_vm,
)
from tests.harness.answers.tight_labs import (
    answer_on,
    busy_vm,
    carry_out,
    fast_and_slow_san,
    sixteen_processors,
    stopped_mail_server,
)

_DISK = {"kind": "fixed", "name": "more", "size": "40 GB", "volume": "Volume1"}


def busy_at_noon() -> Lab:
    return lab_of(
        sixteen_processors("ABC") + busy_vm("RDS1", "A", 6) + busy_vm("RDS2", "A", 6) + busy_vm("RDS3", "B", 6)
    )


def findings_by_key(lab: Lab) -> dict:
    return {finding.key: finding for finding in findings_of(HealthEvidence(lab.world.cluster))}


@pytest.mark.parametrize(
    ("make_lab", "request_name", "values", "key", "title"),
    [
        (
            shared_peak,
            "live-migrate",
            {"vm": "RDS2", "to": "A"},
            "peak:memory",
            "3 VMs are short of memory around 14:00",
        ),
        (busy_at_noon, "live-migrate", {"vm": "RDS3", "to": "A"}, "peak:processors", "A is overloaded around 12:00"),
        (
            fast_and_slow_san,
            "move-storage",
            {"vm": "SQL", "volume": "Volume2"},
            "peak:storage slow",
            "SLOW is overloaded around 12:00",
        ),
        (
            stopped_mail_server,
            "add-disks",
            {"vm": "FILES", "disks": [_DISK]},
            "no-space-to-start:volume1",
            "MAIL can't start for lack of space",
        ),
    ],
    ids=["memory", "processors", "storage", "start"],
)
def test_health_reports_at_night_what_a_job_has_warned_of(make_lab, request_name, values, key, title) -> None:
    lab = make_lab()
    assert key not in findings_by_key(lab)

    forecast = carry_out(lab, request_name, **values)

    finding = findings_by_key(lab)[key]
    warning = answer_on(forecast, StandingQuestion(forecast.brief.code))
    assert (finding.title, finding.vms_affected) == (title, len(warning.vms))


@pytest.mark.slow
@pytest.mark.parametrize(("profile", "pausing"), [("2012 R2", "LOG and APP"), ("2022", "LOG")])
def test_health_and_the_job_name_the_same_vms_on_a_filling_volume(profile: str, pausing: str) -> None:
    lab = lab_of(nodes_of("AB", 64, profile) + writing_vm("LOG", "A", 1) + writing_vm("APP", "B", 0))
    lab = with_growing_disks(lab, {"LOG": 2000, "APP": 100}, free_gb=100)

    forecast = carry_out(lab, "add-disks", vm="APP", disks=[_DISK])

    assert forecast.brief.sentence.endswith(f". {pausing} would pause if it fills up.")
    assert f". {pausing} pause" in findings_by_key(lab)["volume-full:volume1"].consequence
