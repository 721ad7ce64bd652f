"""For Windows and macOS, mypy checks every file that can mean something else there."""

import importlib.util
import re
from pathlib import Path

import pytest
from dev_setup.console import ROOT
from dev_setup.static_checks import SYSTEM_MODULES, system_dependent_files


def test_files_that_reach_the_system_are_chosen(tmp_path: Path) -> None:
    dependent = {
        "unguarded.py": "import os\n\nos.getuid()\n",
        "late_import.py": "def stop() -> None:\n    from signal import SIGKILL\n",
        "blocks.py": "size = disk.path.stat().st_blocks\n",
        "locks.py": "import sys\n\nif sys.platform == 'win32':\n    def seize() -> None: ...\n",
        "user_of_a_name.py": "from hvgui.locks import seize\n",
        "user_of_the_module.py": "from hvgui import (\n    blocks,\n    locks,\n)\n",
    }
    (tmp_path / "hvgui").mkdir()
    for name, text in (dependent | {"formulas.py": "import math\nfrom hvgui.blocks import size\n\ntime = 0\n"}).items():
        (tmp_path / "hvgui" / name).write_text(text, encoding="utf-8")
    assert set(system_dependent_files(tmp_path)) == {f"hvgui/{name}" for name in dependent}


@pytest.mark.slow
def test_every_standard_module_whose_types_differ_is_listed() -> None:
    mypy = importlib.util.find_spec("mypy")
    if mypy is None or mypy.origin is None:
        pytest.skip("mypy isn't installed")
    stubs = Path(mypy.origin).parent / "typeshed" / "stdlib"
    differing = {
        path.relative_to(stubs).parts[0].removesuffix(".pyi")
        for path in stubs.rglob("*.pyi")
        if b"sys.platform" in path.read_bytes()
    }
    code = "\n".join(path.read_text(encoding="utf-8") for path in ROOT.glob("hvgui/**/*.py"))
    imported = set(re.findall(r"^ *(?:import|from) (\w+)", code, re.MULTILINE))
    assert "os" in differing
    assert imported & differing <= set(SYSTEM_MODULES)
