"""The help of each command, and so the guide, lists every key that its `--json` prints."""

import argparse
import json
import shlex
from collections import defaultdict
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest
from reference.json_keys import JSON_BLOCK, json_objects

from hvgui.cli import main
from hvgui.cli.arguments import COMMANDS, add_command

_EXAMPLES = "collect --examples ."
_LAB = "new a.hvlab --platform 2022"
_MIGRATION = "ask a.hvlab live-migrate vm=FILE0001 to=NODE2"
_EXPORT = "export a.hvlab FILE0001 --into ."
RUNS = (
    (_LAB, _MIGRATION, "verify a.hvlab", "runbook a.hvlab -o night.ps1"),
    (_LAB, _EXPORT, "import FILE0001 --look", "import FILE0001 a.hvlab --name COPY"),
    ("vhd create a.vhdx --size 1GiB", "vhd info a.vhdx", "vhd check a.vhdx"),
    ("rehearse rolling-maintenance",),
    ("compare-measured", "compare-measured published_memory.csv", "compare-measured runs.csv"),
    ("follow --practice --seconds 0", "follow --practice --check"),
    ("inventory servers.csv -o plan.hvlab --storage direct",),
    ("new a.hvlab --larger --vms 12", "balance a.hvlab --apply --policy pack"),
    ("new a.hvlab --storage direct --vms 6", "whatif a.hvlab --workers 0", "validate a.hvlab", "capacity a.hvlab"),
    ("maintenance article-lab-4 --seeds 1 --workers 0 --start 00:30",),
    (_EXAMPLES, "incidents inherited-bad-night.json", "report one-host.json"),
    (
        _EXAMPLES,
        "inventory inherited-september.json -o old.hvlab",
        "readings old.hvlab --add inherited-october.json --changes",
        "health inherited-october.json --since old.hvlab",
    ),
)
"""Commands that run one after another in an empty folder, with `--json` if they have it."""
_FILES = {
    "servers.csv": "Name,Memory GB,CPUs\nWEB01,8,2\n",
    "runs.csv": "run_id,memory_mib,downtime_limit_ms,link_limit_MBps,working_set_mib,dirty_rate_target_MBps,"
    "status,total_time_ms\none,512,300,100,64,10,completed,6000\n",
}


@cache
def _parser(command: str) -> argparse.ArgumentParser:
    return add_command(argparse.ArgumentParser().add_subparsers(), command)


def _documented(command: str) -> dict[str, dict[str, str]]:
    """Return the keys with their notes, by the path of their object."""
    notes_by_path: dict[str, dict[str, str]] = defaultdict(dict)
    for block in JSON_BLOCK.finditer(_parser(command).epilog or ""):
        for row in json_objects(block["rows"]):
            for path in row.paths or [""]:
                notes_by_path[path.replace("[]", "")] |= row.keys
    return dict(notes_by_path)


def _undocumented(value: object, path: str, documented: dict[str, dict[str, str]]) -> Iterator[str]:
    if isinstance(value, list):
        for entry in value:
            yield from _undocumented(entry, path, documented)
    if not isinstance(value, dict):
        return
    notes = documented.get(path, {})
    for key, inner in value.items():
        inner_path = f"{path}.{key}".lstrip(".")
        if key not in notes and inner_path not in documented:
            yield inner_path
        elif not notes.get(key):
            yield from _undocumented(inner, inner_path, documented)


@pytest.mark.slow
def test_every_command_with_json_lists_its_keys_and_is_run_here() -> None:
    with_json = {command for command in COMMANDS if "--json" in _parser(command).format_help()} | {"vhd"}
    assert {command for command in COMMANDS if _documented(command)} == with_json
    assert with_json <= {line.split()[0] for lines in RUNS for line in lines}


def test_new_key_is_found_also_within_a_list() -> None:
    printed = {"path": "a", "speed": 1, "branches": [{"id": 0, "color": "red"}]}
    assert list(_undocumented(printed, "", _documented("verify"))) == ["speed", "branches.color"]


@pytest.mark.slow
@pytest.mark.parametrize("lines", RUNS, ids=lambda lines: lines[-1].split()[0])
def test_help_lists_every_key_that_is_printed(
    lines: tuple[str, ...], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    for name, text in _FILES.items():
        Path(name).write_text(text, encoding="utf-8")
    missing = set()
    for line in lines:
        words = shlex.split(line)
        documented = _documented(words[0])
        has_json = bool(documented) and words[1:2] != ["create"]
        code = main([*words, "--json"] if has_json else words)
        output = capsys.readouterr()
        assert code in (0, 1), (line, output.err)
        if has_json:
            printed, _ = json.JSONDecoder().raw_decode(output.out)
            missing |= {f"{words[0]}: {path}" for path in _undocumented(printed, "", documented)}
    assert missing == set()
