"""The list of recent labs, with their names and when they were last opened."""

import os
import time
from pathlib import Path

import pytest

from hvgui.gui.shell.recent_labs import ago, distinct_name, name_of, recent_labs
from hvgui.gui.style.settings import remember_file


@pytest.mark.parametrize(
    ("seconds", "words"),
    [
        (-5.0, "just now"),
        (59.0, "just now"),
        (60.0, "1 minute ago"),
        (7_300.0, "2 hours ago"),
        (86_400.0, "1 day ago"),
        (40 * 86_400.0, "1 month ago"),
        (800 * 86_400.0, "2 years ago"),
    ],
)
def test_relative_time_as_text(seconds: float, words: str) -> None:
    assert ago(seconds) == words


def test_lab_has_a_readable_display_name() -> None:
    assert name_of("/labs/small-business 2026-12-24 020411 585417.hvlab") == "Small business"
    assert name_of("/labs/HV-CLUSTER1 2026-12-24 020411 585417.hvlab") == "HV-CLUSTER1"
    assert name_of("/labs/Patch night 2026-12.hvlab") == "Patch night 2026-12"


def test_recent_labs_say_when_they_were_open(tmp_path: Path) -> None:
    there, gone = tmp_path / "there.hvlab", tmp_path / "gone.hvlab"
    there.write_bytes(b"")
    two_hours_ago = time.time() - 7_300
    os.utime(there, (two_hours_ago, two_hours_ago))
    for path in (there, gone):
        remember_file(str(path))
    assert [(lab.name, lab.when) for lab in recent_labs()] == [("gone", ""), ("there", "2 hours ago")]


def test_labs_of_the_same_name_can_be_told_apart() -> None:
    times = ("2026-05-01 090000", "2026-05-02 101500", "2026-05-02 113001", "2026-05-02 113040")
    paths = [*(f"labs/Test lab {time}.hvlab" for time in times), "a/Mine.hvlab", "b/Mine.hvlab", "a/Other.hvlab"]
    assert [distinct_name(path, paths) for path in paths] == [
        *("Test lab (2026-05-01)", "Test lab (10:15)", "Test lab (11:30:01)", "Test lab (11:30:40)"),
        *("Mine (a)", "Mine (b)", "Other"),
    ]
