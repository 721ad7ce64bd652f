"""The health check for programs: findings, trying and making their fixes, and accepting risks."""

import pickle

import pytest

from hvgui import Lab, WrongRequestError
from hvgui.lab.messages.errors import LabError
from tests.harness.clusters.ailing_cluster import ISO_KEY, ailing_record


@pytest.mark.slow
def test_fix_is_tried_on_a_copy_and_then_made() -> None:
    lab = Lab(ailing_record())
    health = lab.health()
    finding = health.findings[0]
    assert (finding.key, finding.can_fix, health.is_critical) == (ISO_KEY, True, True)
    assert lab.try_fix(finding).is_fixed
    assert lab.vms["PINNED"].dvd is not None
    lab.fix(finding)
    lab.run_until_idle()
    assert lab.vms["PINNED"].dvd is None
    assert not lab.health().is_critical
    lab.fix(finding)  # It is gone, so there is nothing to do.
    assert finding.title in pickle.loads(pickle.dumps(health)).report()  # noqa: S301  our own data


@pytest.mark.slow
def test_accepted_risk_stays_listed_but_does_not_count() -> None:
    lab = Lab(ailing_record())
    lab.accept_risk(ISO_KEY, "Known")
    health = lab.health()
    assert (health.is_critical, health.findings[-1].note) == (False, "Known")
    assert "accepted  PINNED has" in repr(health)
    lab.reopen_finding(health.findings[-1])
    assert lab.health().is_critical


def test_unknown_finding_is_refused_with_a_suggestion() -> None:
    with pytest.raises(WrongRequestError, match=f"did you mean '{ISO_KEY}'"):
        Lab(ailing_record()).fix("local-iso:pined")


def test_watcher_cancels_the_check() -> None:
    with pytest.raises(LabError, match="canceled"):
        Lab(ailing_record()).health(watch=lambda _: False)
