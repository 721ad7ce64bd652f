"""What the user has seen is kept for each file."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentCause
from hvgui.gui.model.seen_incidents import SeenIncidents
from hvgui.gui.style.settings import remember
from tests.harness.answers.made_up_incidents import after_crash, crash, evening


def visit(file: str) -> SeenIncidents:
    look = SeenIncidents(Path(file))
    look.begin_visit()
    return look


def test_incident_stays_new_during_a_visit_and_in_other_files() -> None:
    look = visit("ours.hvrec")
    look.note_seen([crash()], after_crash(900))
    assert look.is_new(crash())
    assert not visit("ours.hvrec").is_new(crash())
    assert visit("ours.hvrec").time_ns == after_crash(900)
    assert visit("other.hvrec").is_new(crash())


def test_incident_is_new_when_logs_tell_it_or_its_cause_later() -> None:
    unexplained = replace(crash(), parts=(replace(crash().parts[0], cause=IncidentCause.UNKNOWN),))
    visit("ours.hvrec").note_seen([unexplained], after_crash(900))
    assert all(map(visit("ours.hvrec").is_new, (*evening(), crash())))


def test_hundreds_of_incidents_stay_seen() -> None:
    account = crash()
    accounts = [replace(account, key=str(number), began_ns=number) for number in range(300)]
    visit("ours.hvrec").note_seen(accounts[:-1], 299)
    assert list(filter(visit("ours.hvrec").is_new, accounts)) == accounts[-1:]


@pytest.mark.slow
def test_damaged_setting_counts_as_no_look() -> None:
    remember("incidents/looks", '{"a": 1')
    assert visit("ours.hvrec").time_ns is None
