"""Importing a damaged folder gives VMs or an error message, and never writes anything."""

import os
import random
import shutil
import time
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.harness.files.import_checks import check_import, state_of
from tests.harness.files.import_fuzzing import HARMS, copy_folder, corrupt_folder, intact_folders
from tests.harness.long_form import short_or_long

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.name == "nt", reason="links and pipes as POSIX has them")]


@pytest.fixture(scope="module")
def originals(tmp_path_factory: pytest.TempPathFactory) -> list[Path]:
    """One intact folder of each kind."""
    return intact_folders(tmp_path_factory.mktemp("originals"))


def test_intact_folders_are_imported(originals: list[Path]) -> None:
    assert [check_import(folder) for folder in originals] == ["imported"] * 6


@settings(max_examples=short_or_long(20, 60), deadline=None)
@given(st.integers(0, 5), st.integers(0, 2**32))
def test_randomly_damaged_input_is_handled_safely(
    originals: list[Path], tmp_path_factory: pytest.TempPathFactory, kind: int, seed: int
) -> None:
    root = tmp_path_factory.mktemp("harmed")
    outside = originals[0].parents[1] / "outside"
    folder = copy_folder(originals[kind], root / "one" / originals[kind].name)
    corrupt_folder(folder, outside, random.Random(seed))
    before, beyond = state_of(root), state_of(outside)
    began = time.process_time()  # The clock would also count the time that a busy machine gives to others.
    check_import(folder)
    assert time.process_time() - began < 20
    assert (state_of(root), state_of(outside)) == (before, beyond)
    shutil.rmtree(root)


@pytest.mark.parametrize("harm", HARMS, ids=lambda harm: harm.__name__.lstrip("_"))
def test_each_kind_of_damage_on_each_format(originals: list[Path], tmp_path: Path, harm: object) -> None:
    outside = originals[0].parents[1] / "outside"
    assert callable(harm)
    results = set()
    for number, whole in enumerate(originals):
        for seed in range(3):
            folder = copy_folder(whole, tmp_path / f"{number}-{seed}" / whole.name)
            harm(folder, outside, random.Random(seed))
            results.add(check_import(folder))
    assert results - {"imported"} or harm.__name__ in ("_words", "_structure")
