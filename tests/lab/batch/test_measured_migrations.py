"""Measured migrations: optional columns, invalid files, and how closely the engine matches them."""

import os
from functools import cache
from pathlib import Path

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.cluster.records.vm_settings import WritePattern
from hvgui.cluster.values.units import MIB, PAGE_BYTES
from hvgui.lab.batch.measured_migrations import (
    ComparedRow,
    Comparison,
    MeasuredError,
    MeasuredRun,
    MeasuredValues,
    compare_row,
    model_runs,
    read_measured,
    summarize_comparison,
)
from tests.harness.files.large_files import resize
from tests.harness.long_form import short_or_long

MEASURED_FILE = Path(__file__).parents[2] / "data" / "measured_migrations.csv"

HEADS = "run_id,memory_mib,link_limit_MBps,downtime_limit_ms,working_set_mib,dirty_rate_target_MBps"
ROW = "mine,256,125,300,64,10"


def written(folder: Path, *lines: str) -> Path:
    path = folder / "runs.csv"
    path.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return path


@cache
def comparison() -> Comparison:
    runs = read_measured(MEASURED_FILE)
    return summarize_comparison(runs, [compare_row(run) for run in runs])


@pytest.mark.slow
def test_engine_predicts_whether_each_run_completes() -> None:
    summary = comparison().summary
    assert summary.verdicts_right == summary.verdicts == summary.rows == 46


@pytest.mark.slow
def test_total_times_and_bytes_are_within_five_percent_in_95_of_100_runs() -> None:
    summary = comparison().summary
    assert summary.completed == 42
    assert summary.total_seconds.within >= 0.95 * summary.total_seconds.rows
    assert summary.sent_bytes.within >= 0.95 * summary.sent_bytes.rows


@pytest.mark.slow
def test_blackouts_over_a_link_are_within_fifteen_percent_or_fifty_milliseconds() -> None:
    errors = comparison().summary.blackout_seconds
    assert errors.within == errors.rows == 9


@pytest.mark.slow
def test_runs_near_the_limit_are_within_the_range_of_writer_phases() -> None:
    summary = comparison().summary
    assert summary.lottery_in_range == summary.lottery_rows >= 3
    assert summary.holds


@pytest.mark.slow
def test_predictable_run_has_a_narrow_range() -> None:
    for row in comparison().rows:
        if not row.lottery and row.total_seconds_range is not None:
            low, high = row.total_seconds_range
            assert low <= row.total_seconds_model <= high <= 1.15 * low


def test_minimal_file(tmp_path: Path) -> None:
    (run,) = read_measured(written(tmp_path, HEADS, ROW))
    assert run == MeasuredRun(
        run_id="mine",
        memory_bytes=256 * MIB,
        zero_pages=None,
        link_bytes_per_second=125e6,
        pace_bytes_per_second=0.0,
        blackout_target_seconds=0.3,
        working_set_bytes=64 * MIB,
        write_bytes_per_second=10e6,
        pattern=WritePattern.CYCLIC,
        max_passes=0,
        given_up_seconds=None,
        measured=MeasuredValues(None, None, None, None, None),
    )
    row = compare_row(run)
    assert row.converged_model
    assert row.total_seconds_model == pytest.approx(256 * MIB * 4104 / 4096 / 125e6, rel=0.15)
    assert (row.converged_measured, row.total_seconds_measured, row.within_tolerance) == (None, None, None)
    summary = summarize_comparison((run,), (row,)).summary
    assert (summary.rows, summary.verdicts, summary.completed, summary.total_seconds.median) == (1, 0, 0, None)


def test_reordered_columns_byte_order_mark_and_crlf_are_accepted(tmp_path: Path) -> None:
    path = tmp_path / "excel.csv"
    lines = ("dirty_rate_target_pages_per_s,pattern,run_id", "policy,cap_s", "working_set_mib,memory_mib")
    heads = ",".join((*lines, "max_bandwidth_MBps,downtime_limit_ms"))
    path.write_bytes(b"\xef\xbb\xbf" + f'{heads}\r\n2500,random,"a, b",force5,30,64,512,50,100\r\n\r\n'.encode())
    (run,) = read_measured(path)
    assert run.write_bytes_per_second == 2500 * PAGE_BYTES
    assert (run.run_id, run.pattern, run.max_passes, run.given_up_seconds) == ("a, b", WritePattern.RANDOM, 5, 30.0)
    assert (run.pace_bytes_per_second, run.link_bytes_per_second) == (50e6, 0.0)


def test_all_zero_guest_migrates_almost_instantly(tmp_path: Path) -> None:
    pages = 512 * MIB // PAGE_BYTES
    path = written(
        tmp_path, f"{HEADS},duplicate_pages", f"fresh,512,125,300,0,0,{pages * 9 // 10}", "full,512,125,300,0,0,0"
    )
    fresh, full = (model_runs(run)[0] for run in read_measured(path))
    assert fresh.sent_bytes == pytest.approx(full.sent_bytes / 10, rel=0.05)


@pytest.mark.slow
def test_nonconverging_run_is_abandoned_or_forced_to_stop(tmp_path: Path) -> None:
    path = written(
        tmp_path, f"{HEADS},policy,cap_s", "endless,256,50,100,128,200,none,20", "forced,256,50,100,128,200,force3,60"
    )
    endless, forced = (compare_row(run) for run in read_measured(path))
    assert (endless.converged_model, endless.blackout_seconds_model, endless.total_seconds_model) == (False, None, 20.0)
    assert forced.converged_model
    assert forced.blackout_seconds_model == pytest.approx(128 * MIB / 50e6, rel=0.1)


def test_run_outcome_has_many_spellings_and_is_optional(tmp_path: Path) -> None:
    words = {"Completed": True, "cancelled": False, "timeout": False, "did not converge": False, "": None, "odd": None}
    path = written(tmp_path, f"{HEADS},status", *(f"{ROW},{word}" for word in words))
    assert [run.measured.completed for run in read_measured(path)] == list(words.values())


MISTAKES = [
    (HEADS, ROW.replace("256", "lots"), "line 2, column 'memory_mib': 'lots' isn't a number."),
    (HEADS, ROW.replace("256", ""), "line 2: the column 'memory_mib' is empty."),
    (HEADS, ROW.replace("256", "nan"), "line 2, column 'memory_mib': 'nan' isn't a number"),
    (HEADS, ROW.replace("256", "-1"), "line 2, column 'memory_mib': '-1' isn't between"),
    (HEADS, ROW.replace("125", "0"), "line 2: either 'link_limit_MBps' or 'max_bandwidth_MBps' is required."),
    (HEADS, ROW.replace("64", "1024"), "line 2, column 'working_set_mib': '1024' is larger than the guest's memory."),
    (HEADS, ROW + ",7", "line 2: there are 7 values for 6 columns."),
    (HEADS, f'{ROW}\n"half', "line 3: this isn't CSV"),
    (HEADS, "", "has column names but no measurements."),
    (HEADS.replace("memory_mib", "memory"), ROW, "line 1: the column 'memory_mib' is missing."),
    (HEADS.replace("link_limit_MBps", "link"), ROW, "line 1: the column 'link_limit_MBps' or 'max_bandwidth_MBps' is"),
    (f"{HEADS},run_id", ROW + ",x", "line 1: the column 'run_id' occurs twice."),
    (f"{HEADS},policy", ROW + ",force", "line 2, column 'policy': 'force' must be 'none'"),
    (f"{HEADS},pattern", ROW + ",zigzag", "line 2, column 'pattern': 'zigzag' must be 'sequential'"),
    (f"{HEADS},cap_s", ROW + ",0", "line 2, column 'cap_s': '0' isn't between"),
]


@pytest.mark.parametrize(("heads", "row", "words"), MISTAKES)
def test_error_names_its_line_and_column(tmp_path: Path, heads: str, row: str, words: str) -> None:
    path = written(tmp_path, heads, row)
    with pytest.raises(MeasuredError) as caught:
        read_measured(path)
    assert str(caught.value).startswith(str(path))
    assert words in str(caught.value)
    assert "\n" not in str(caught.value)


def test_invalid_files(tmp_path: Path) -> None:
    empty, huge, latin = tmp_path / "empty.csv", tmp_path / "huge.csv", tmp_path / "latin.csv"
    empty.touch()
    resize(huge, 2 * 1024**3)
    latin.write_bytes(HEADS.encode() + b"\n\xe9,,1,1,1,1\n")
    for path, words in (
        (tmp_path / "missing.csv", "no such file|not found|cannot find"),
        (tmp_path, "is a folder"),
        (empty, "is empty"),
        (huge, "has 2 GB. The maximum for measurements is 64 MB"),
        (latin, "line 2: the column 'memory_mib' is empty"),
        (Path(os.devnull), "isn't a regular file"),
    ):
        with pytest.raises(MeasuredError, match=words):
            read_measured(path)


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(position=st.integers(0, 3000), garbage=st.binary(max_size=8), length=st.integers(0, 8))
def test_corrupted_bytes_never_cause_a_traceback(
    tmp_path_factory: pytest.TempPathFactory, position: int, garbage: bytes, length: int
) -> None:
    content = b"".join(MEASURED_FILE.read_bytes().splitlines(keepends=True)[:8])
    path = tmp_path_factory.mktemp("fuzz") / "runs.csv"
    path.write_bytes(content[:position] + garbage + content[position + length :])
    try:
        read_measured(path)
    except MeasuredError as error:
        assert "\n" not in str(error)


@pytest.mark.slow
@settings(max_examples=short_or_long(5, 10), deadline=None)
@given(
    memory=st.integers(1, 4096),
    share=st.floats(0.0, 1.0),
    link=st.floats(1.0, 5000.0),
    writes=st.floats(0.0, 2000.0),
    target=st.floats(0.0, 2000.0),
    cyclic=st.booleans(),
)
def test_model_handles_any_sizes(
    memory: int, share: float, link: float, writes: float, target: float, cyclic: bool
) -> None:
    run = MeasuredRun(
        "any",
        memory * MIB,
        None,
        link * 1e6,
        0.0,
        target / 1000,
        int(memory * MIB * share) // PAGE_BYTES * PAGE_BYTES,
        writes * 1e6,
        WritePattern.CYCLIC if cyclic else WritePattern.RANDOM,
        0,
        30.0,
        MeasuredValues(None, None, None, None, None),
    )
    for outcome in model_runs(run, phases=2):
        assert outcome.completed or outcome.total_seconds == 30.0
        assert outcome.total_seconds > 0.0
        assert outcome.sent_bytes <= memory * MIB * 1.01 + link * 1e6 * 31


@pytest.mark.slow
def test_summary_counts_mismatches() -> None:
    run = read_measured(MEASURED_FILE)[0]
    row = comparison().rows[0]
    late = msgspec.structs.replace(row, total_seconds_model=2 * row.total_seconds_model)
    wrong = msgspec.structs.replace(row, converged_model=False)
    outside = msgspec.structs.replace(row, lottery=True, total_seconds_range=(0.0, 1.0))

    def holds(*rows: ComparedRow) -> bool:
        return summarize_comparison([run] * len(rows), rows).summary.holds

    assert holds(row)
    assert holds(*[row] * 19, late)
    assert not holds(row, late)
    assert not holds(*[row] * 99, wrong)
    assert not holds(*[row] * 99, outside)
