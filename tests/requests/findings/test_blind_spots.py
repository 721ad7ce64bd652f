"""What can't be seen follows from what a job does."""

from collections import defaultdict
from functools import cache

import pytest

from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.requests.core.request import Request
from hvgui.requests.findings.blind_spots import blind_spots_of
from hvgui.requests.findings.unknowns import not_checked
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, TurnOffVm
from tests.harness.inventories.fault_product import imported, spoiled
from tests.harness.request_cases.endangered_requests import requests_in

ON_FILES = {RequestAction.WRITE, RequestAction.COPY, RequestAction.REWRITE}


@cache
def jobs() -> list[tuple[Request, set[RequestAction], tuple[str, ...]]]:
    """Return each job on the first VM, or on none, with what it does and what it doesn't check."""
    found = []
    for request, state in requests_in(imported(spoiled())):
        if getattr(request, "vm", 0) == 0 and not request.refusals(state):
            actions = {effect.action for effect in request.effects(state)}
            found.append((request, actions, not_checked(state, (request,))))
    return found


def test_table_has_every_action() -> None:
    cluster = imported(spoiled())
    vm, *_ = cluster.vms.values()
    for action in RequestAction:
        assert all(spot.why for spot in blind_spots_of(cluster, Effect(action, (vm,), (vm.owner,))))


@pytest.mark.slow
def test_every_job_that_works_on_files_names_their_rights_once() -> None:
    on_files = [(request, phrases) for request, actions, phrases in jobs() if actions & ON_FILES]
    assert len({type(request) for request, _ in on_files}) > 10
    for request, phrases in on_files:
        assert sum(phrase.startswith("rights on") for phrase in phrases) == 1, request


@pytest.mark.slow
def test_no_job_lists_more_than_four_things() -> None:
    assert [(request, phrases) for request, _, phrases in jobs() if len(phrases) > 4] == []


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "words"), [(StartVm, "boots"), (ShutDownVm, "locked"), (ExpandDisk, "partition")])
def test_job_names_what_is_up_to_the_guest_and_turn_off_does_not(kind: type[Request], words: str) -> None:
    text_by_kind = defaultdict(str)
    for request, _, phrases in jobs():
        text_by_kind[type(request)] += " ".join(phrases)
    assert words in text_by_kind[kind]
    assert words not in text_by_kind[TurnOffVm]
