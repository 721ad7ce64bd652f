"""Comparison with Ganeti's hbal: on the same data, our score is no worse and needs no more moves."""

import csv
import shutil
from pathlib import Path

import numpy as np
import pytest

from hvgui.engine.balancing.planner import Wish, arranged
from hvgui.engine.balancing.search import ChangingOwners
from tests.harness.engine.hbal_text import HbalCluster, HbalResult, hbal_cluster, population_of, run_hbal

HBAL = shutil.which("hbal")
VERDICTS = Path(__file__).parents[2] / "data" / "hbal_verdicts.csv"
PRINTED = 1e-8
"""hbal prints eight decimals."""


def no_worse(cluster: HbalCluster, verdict: HbalResult, most_moves: int | None) -> None:
    of = population_of(cluster)
    assert ChangingOwners(of).score() == pytest.approx(verdict.before, abs=PRINTED)
    place, _ = arranged(of, Wish(keep_covered=False, most_moves=most_moves), of.memory_bytes / 1.25e8)
    share = of.fixed + [
        np.bincount(place.owner, weights=use, minlength=of.nodes) * scale
        for use, scale in zip(of.use, of.scale, strict=True)
    ]
    assert place.score() == pytest.approx(share.std(axis=1).sum(), abs=1e-9)
    assert place.score() <= verdict.after + PRINTED
    assert int((place.owner != of.owner).sum()) <= verdict.moves


@pytest.mark.slow(but=["2"])
@pytest.mark.skipif(HBAL is None, reason="hbal (Debian's ganeti-htools) is not installed")
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_ten_node_plans_compare_with_hbal(seed: int, tmp_path: Path) -> None:
    cluster = hbal_cluster(10, 120, seed)
    assert HBAL is not None
    no_worse(cluster, run_hbal(HBAL, cluster, tmp_path), None)


def recorded() -> list[dict[str, str]]:
    with VERDICTS.open(encoding="ascii", newline="") as file:
        return list(csv.DictReader(file))


@pytest.mark.slow(but=["10x120-1"])
@pytest.mark.parametrize("row", recorded(), ids=lambda row: f"{row['nodes']}x{row['vms']}-{row['seed']}")
def test_large_plans_compare_with_recorded_hbal_results(row: dict[str, str]) -> None:
    verdict = HbalResult(float(row["before"]), float(row["after"]), int(row["moves"]))
    most_moves = int(row["most_moves"]) if row["most_moves"] else None
    no_worse(hbal_cluster(int(row["nodes"]), int(row["vms"]), int(row["seed"])), verdict, most_moves)
