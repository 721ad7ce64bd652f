"""A run ends with one line for each reason of a skip."""

import os
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[1]
CASES = """
import pytest

@pytest.mark.skip(reason="root may read everything")
def test_rights(): ...

@pytest.mark.skip(reason="PowerShell isn't installed")
def test_marked(): ...

def test_asked():
    pytest.skip("PowerShell isn't installed")

def test_failing():
    assert False
"""


def test_skips_of_one_reason_share_a_line_above_the_totals(tmp_path):
    (tmp_path / "test_cases.py").write_text(CASES)
    (tmp_path / "pytest.ini").write_text(f'[pytest]\npythonpath = "{TOP.as_posix()}"', encoding="utf-8")
    variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    variables["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    command = [sys.executable, "-m", "pytest", "-p", "tests.harness.skip_reasons", "--color=no"]
    run = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert run.stdout.splitlines()[-3:-1] == [
        "Skipped (2): PowerShell isn't installed",
        "Skipped (1): root may read everything",
    ]
