"""Most tests of steps read the same cluster and write the same scripts, so these are kept."""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from unittest import mock

import pytest

from hvgui.exchange.inventory.reading import read_inventory
from hvgui.requests.core.cmdlet_modules import qualified
from tests.harness.inventories.kept_imports import read_once

_kept_script = lru_cache(maxsize=64)(qualified)


@pytest.fixture(autouse=True)
def _with_kept_results() -> Iterator[None]:
    with (
        mock.patch("hvgui.lab.importing.recorded.read_inventory", _read_inventory),
        mock.patch("hvgui.exchange.runbook.script.qualified", _kept_script),
    ):
        yield


def _read_inventory(path, *, content, recorded=()):
    """Return the same cluster as `read_inventory`."""
    if recorded:
        return read_inventory(path, content=content, recorded=recorded)
    return read_once(path, content=content)
