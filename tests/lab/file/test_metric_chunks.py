"""Per-VM performance data: round trips, reading a single VM, and detecting damage."""

import contextlib
import sqlite3
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.lab.file import metric_chunks
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.long_form import short_or_long

PATIENCE_SECONDS = 20.0


def sample_at(second: int, vms: int, dice: np.random.Generator) -> MetricsSample:
    """A sample with shares between 0 and 1 and memory up to 2 TiB."""
    nodes = np.zeros((4, 2))
    shares, memory = dice.random((2, vms)), dice.random((2, vms)) * 2**41
    more = {name: dice.integers(0, 64, vms) * float(step) for name, step in metric_chunks.QUANTITIES[4:]}
    return MetricsSample(second * NANOSECONDS, *nodes, *shares, *memory, **more)


def chunk_of(samples: list[MetricsSample]) -> metric_chunks.VmChunk:
    chunk = metric_chunks.VmChunk()
    for sample in samples:
        chunk.add(sample)
    return chunk


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(st.integers(1, 40), st.integers(1, 150), st.integers(0, 2**32 - 1))
def test_vm_metrics_round_trip_at_their_stored_resolution(rows: int, vms: int, seed: int) -> None:
    dice = np.random.default_rng(seed)
    samples = [sample_at(second + 1, vms, dice) for second in range(rows)]
    packed = chunk_of(samples).packed()
    for vm in {0, vms // 2, vms - 1}:
        moments, figures = metric_chunks.values_of_vm(packed, rows, VmId(vm))
        assert moments.tolist() == [sample.time_ns for sample in samples]
        for (name, step), kept in zip(metric_chunks.QUANTITIES, figures, strict=True):
            seen = [getattr(sample, name)[vm] for sample in samples]
            np.testing.assert_allclose(kept, seen, atol=0.5001 * step)


def test_later_vm_has_no_earlier_data_and_missing_vm_is_unknown() -> None:
    dice = np.random.default_rng(1)
    chunk = chunk_of([sample_at(1, 2, dice), sample_at(2, 3, dice)])
    _, figures = metric_chunks.values_of_vm(chunk.packed(), 2, VmId(2))
    assert not np.delete(figures[:, 0], metric_chunks.OWNER).any()
    assert np.isnan(figures[metric_chunks.OWNER, 0])
    assert figures[2, 1] > 0.0
    assert np.isnan(metric_chunks.values_of_vm(chunk.packed(), 2, VmId(3))[1]).all()


def test_metric_that_was_not_recorded_is_unknown() -> None:
    older = metric_chunks.VmChunk()
    older.add_row(NANOSECONDS, np.array([[500, 250]], dtype=np.int32))
    _, figures = metric_chunks.values_of_vm(older.packed(), 1, VmId(1))
    assert figures[0].tolist() == [0.25]
    assert np.isnan(figures[1:]).all()


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(st.integers(1, 30), st.integers(0, 31), st.integers(1, 100))
def test_chunk_can_be_split_in_two(rows: int, cut: int, vms: int) -> None:
    dice = np.random.default_rng(rows * 1_000 + vms)
    chunk = chunk_of([sample_at(second + 1, vms, dice) for second in range(rows)])
    parts = [
        metric_chunks.vm_chunk_between(chunk.packed(), rows, low * NANOSECONDS, high * NANOSECONDS)
        for low, high in ((0, cut), (cut + 1, rows + 1))
    ]
    read = [metric_chunks.values_of_vm(part.packed(), len(part), VmId(vms - 1)) for part in parts if part]
    whole = metric_chunks.values_of_vm(chunk.packed(), rows, VmId(vms - 1))
    np.testing.assert_array_equal(np.concatenate([moments for moments, _ in read]), whole[0])
    np.testing.assert_array_equal(np.concatenate([figures for _, figures in read], axis=1), whole[1])


@pytest.mark.slow
@given(st.binary(max_size=300), st.integers(-1, 200))
def test_garbage_raises_value_error(data: bytes, rows: int) -> None:
    with pytest.raises(ValueError, match="performance data"):
        metric_chunks.check_vm_chunk(data, rows)


@pytest.mark.slow
@given(st.data())
def test_corrupt_chunk_decodes_or_raises_value_error(data: st.DataObject) -> None:
    dice = np.random.default_rng(3)
    packed = bytearray(chunk_of([sample_at(second, 70, dice) for second in range(1, 6)]).packed())
    place = data.draw(st.integers(0, len(packed) - 1))
    packed[place] ^= data.draw(st.integers(1, 255))
    with contextlib.suppress(ValueError):
        metric_chunks.check_vm_chunk(bytes(packed), 5)


def test_a_chunk_that_claims_to_be_huge_is_refused_before_it_is_unpacked() -> None:
    packed = bytearray(chunk_of([sample_at(1, 1, np.random.default_rng(2))]).packed())
    packed[4:8] = (2**31).to_bytes(4, "little")
    with pytest.raises(ValueError, match="unexpected size"):
        metric_chunks.check_vm_chunk(bytes(packed), 1)


@pytest.mark.slow
def test_vm_metrics_survive_reopening(bench: Callable[..., Any], tmp_path: Path) -> None:
    """A branch from minute 5 of 10 turns the VM off. Each branch has its own performance data."""
    path = tmp_path / "lab.hvlab"
    one = bench(path=path)
    loop = one.loop
    loop.set_speed(100.0)
    loop.play()
    one.go_on_until(600)
    loop.pause()
    for step in (partial(loop.past.look_at, 300 * NANOSECONDS, None), partial(loop.past.go_on_from_here, "off")):
        answer: Future[Any] = Future()
        loop.past.ask(step, answer)
        while not answer.done():
            one.turn()
    loop.submit(TurnOffVm(VmId(0)), answer)
    loop.play()
    one.go_on_until(900)
    loop.close()
    session = Session.open(path)
    session.start()
    off = session.vm_figures(VmId(0), 0, 10**15).result(PATIENCE_SECONDS)
    other = session.vm_figures(VmId(1), 0, 10**15).result(PATIENCE_SECONDS)
    main_line = session.vm_figures(VmId(0), 0, 10**15, branch=1).result(PATIENCE_SECONDS)
    session.close()
    late = off.time_ns > 300 * NANOSECONDS
    assert off.time_ns[-1] >= 870 * NANOSECONDS
    assert (np.diff(off.time_ns) > 0).all()
    assert (off.memory_bytes[late] == 0).all()
    assert (off.memory_bytes[~late] >= 512 * MIB).all()
    assert (other.memory_bytes >= 512 * MIB).all()
    assert (main_line.memory_bytes >= 512 * MIB).all()
    assert main_line.time_ns[-1] >= 570 * NANOSECONDS


@pytest.mark.slow
def test_version_2_lab_gets_storage_for_vm_metrics(bench: Callable[..., Any], tmp_path: Path) -> None:
    path = tmp_path / "lab.hvlab"
    one = bench(path=path)
    one.loop.set_speed(100.0)
    one.loop.play()
    one.go_on_until(120)
    one.loop.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("DROP TABLE vm_sample")
        connection.execute("DROP TABLE undo_step")
        connection.execute("DROP TABLE moment")
        connection.execute("ALTER TABLE event DROP COLUMN details")
        connection.execute("PRAGMA user_version = 2")
    session = Session.open(path)
    session.start()
    nodes = session.figures(0, 10**15).result(PATIENCE_SECONDS)
    vms = session.vm_figures(VmId(0), 0, 10**15).result(PATIENCE_SECONDS)
    assert session.look_at(60 * NANOSECONDS).result(PATIENCE_SECONDS) is None
    session.close()
    assert nodes.time_ns[-1] >= 90 * NANOSECONDS
    assert len(vms.time_ns) == 0
    assert path.with_name("lab.hvlab.before-v3").exists()


def test_samples_that_are_converted_together_are_stored_like_single_ones() -> None:
    dice = np.random.default_rng(1)
    samples = [sample_at(second + 1, 5, dice) for second in range(4)]
    single_nodes = metric_chunks.NodeChunk()
    nodes = metric_chunks.NodeChunk()
    vms = metric_chunks.VmChunk()
    for sample, (node_row, vm_row) in zip(samples, metric_chunks.rows_of(samples), strict=True):
        single_nodes.add(sample)
        nodes.add_row(sample.time_ns, *node_row)
        vms.add_row(sample.time_ns, vm_row)
    assert nodes.packed() == single_nodes.packed()
    assert vms.packed() == chunk_of(samples).packed()
