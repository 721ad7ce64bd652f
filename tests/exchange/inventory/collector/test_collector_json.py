"""Any text in any field survives the collector's own JSON writer."""

import base64
import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.harness.inventories.collector_runs import COLLECTOR, needs_powershell, run_with

pytestmark = [pytest.mark.slow, needs_powershell]
SCRIPT = COLLECTOR.read_text(encoding="ascii")
FUNCTIONS = SCRIPT[SCRIPT.index("$Functions = {") : SCRIPT.index("\n. $Functions\n")]
AWKWARD = ("\n", "\r", "\\", '"', "\0", "\x7f", "\x85", "\u2028", "\ufeff", "\u212a", "\U0001f600", "$&", "\\u0041")


def written(folder: Path, statements: str) -> Any:
    """Return what the writer makes of `$value`, where commas and periods are swapped and "i" is special."""
    script, output = folder / "write.ps1", folder / "written.json"
    lines = (FUNCTIONS, ". $Functions", "[cultureinfo]::CurrentCulture = 'tr-TR'", statements)
    script.write_text("\n".join((*lines, f"[IO.File]::WriteAllText('{output}', (ConvertTo-JsonText $value))")))
    assert run_with(["-File", str(script)]).stderr == ""
    return json.loads(output.read_text(encoding="ascii"))


def test_any_text_survives_as_a_field_in_a_list_and_as_a_name(tmp_path: Path) -> None:
    texts = [form.format(mark) for mark in AWKWARD for form in ("{}", "File server{}", "{}x")]

    # One PowerShell takes all examples, because it's slow to start.
    @settings(max_examples=200)
    @given(st.lists(st.text() | st.sampled_from(AWKWARD), max_size=5).map("".join))
    def draw(text: str) -> None:
        texts.append(text)

    draw()
    encoded = ",".join(f"'{base64.b64encode(text.encode()).decode()}'" for text in texts)
    statements = f"""$value = foreach ($code in {encoded}) {{
        $text = [Text.Encoding]::UTF8.GetString([Convert]::FromBase64String($code))
        $vm = [pscustomobject] @{{ Notes = $text; Keys = @($text); Owner = [pscustomobject] @{{ Name = $text }} }}
        Get-Fields $vm @('Notes', 'Keys', 'Owner')
    }}"""
    assert written(tmp_path, statements) == [{"Notes": text, "Keys": [text], "Owner": text} for text in texts]


def test_every_kind_of_value_is_written_in_any_culture(tmp_path: Path) -> None:
    expected = {
        "$null": None,
        "$false": False,
        "-3": -3,
        "[uint16] 7": 7,
        "[uint64]::MaxValue": 2**64 - 1,
        "1.5": 1.5,
        "[decimal] 2.25": 2.25,
        "[double]::NaN": None,
        "[DayOfWeek]::Friday": "Friday",
        "[timespan] '1.02:03:04.5'": "1.02:03:04.5000000",
        "[datetime] '2026-03-14T09:30:00Z'": "2026-03-14T09:30:00Z",
        "[char] 34": '"',
        "'a' + [char] 0xD800": "a?",
        "@{}": {},
        "@()": [],
        "@($null)": [None],
        "@(, @(1))": [[1]],
    }
    statements = "$value = " + ", ".join(f"@{{ Count = {expression} }}" for expression in expected)
    assert written(tmp_path, statements) == [{"Count": value} for value in expected.values()]
