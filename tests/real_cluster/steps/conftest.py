"""Most tests of steps read the same cluster and rehearse the same requests, so these are kept."""

import pickle
from collections import Counter
from collections.abc import Iterator
from functools import partial
from unittest import mock

import pytest

from hvgui.exchange.inventory.reading import read_inventory
from hvgui.real_cluster.steps.confirmation.proposal import proposal_from_state
from tests.harness.inventories.kept_imports import read_once
from tests.harness.kept_results import keep_results
from tests.harness.real_cluster import carried_cluster
from tests.harness.real_cluster.carried_cluster import result_of


@pytest.fixture(autouse=True)
def _with_kept_results() -> Iterator[None]:
    with (
        mock.patch("hvgui.lab.importing.recorded.read_inventory", _read_inventory),
        mock.patch.object(carried_cluster, "result_of", partial(_result_of, Counter())),
    ):
        yield


def _read_inventory(path, *, content, recorded=()):
    """Return the same cluster as `read_inventory`."""
    if recorded:
        return read_inventory(path, content=content, recorded=recorded)
    return read_once(path, content=content)


def _result_of(asked: Counter[tuple[bytes, bytes]], work, state: bytes):
    """Return the same as `result_of`. Each proposal has its own ID, so no test gets one of them twice."""
    if getattr(work, "func", None) is not proposal_from_state:
        return result_of(work, state)
    pickled_work = pickle.dumps(work)
    asked[pickled_work, state] += 1
    return _kept_proposal(pickled_work, state, asked[pickled_work, state])


@keep_results
def _kept_proposal(pickled_work: bytes, state: bytes, _repetition: int):
    return result_of(pickle.loads(pickled_work), state)  # noqa: S301  pickled above
