"""Transfers over long routes end when they do in SimGrid, an independent simulator. `data/README.md` has the method."""

import json
from math import inf
from pathlib import Path

import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.state.flows import NEVER, Flows


def _end_seconds(case):
    flows = Flows([float(speed) for speed in case["speeds"]])
    waiting = sorted(enumerate(case["transfers"]), key=lambda numbered: numbered[1]["start"])
    ends = {}
    now_ns = 0
    while waiting or flows.owners:
        flows.settle(now_ns)
        end_ns, row = flows.next_end()
        start_ns = waiting[0][1]["start"] * NANOSECONDS if waiting else NEVER
        now_ns = min(start_ns, end_ns)
        if start_ns < end_ns:
            number, transfer = waiting.pop(0)
            flows.carry(flows.open(number, tuple(transfer["route"]), transfer["cap"] or inf), transfer["bytes"], now_ns)
        else:
            ends[flows.owners[row]] = now_ns / NANOSECONDS
            flows.close(row)
    return [ends[number] for number in sorted(ends)]


def test_transfers_end_within_a_thousandth_of_simgrid():
    lines = (Path(__file__).parents[2] / "data/simgrid_routes.jsonl").read_text(encoding="utf-8").splitlines()
    assert len(lines) == 60
    for case in map(json.loads, lines):
        assert _end_seconds(case) == pytest.approx([transfer["end"] for transfer in case["transfers"]], rel=1e-3)
