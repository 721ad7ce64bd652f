"""No test notices the fonts, language, time zone or paths of the computer that it runs on."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import given, settings, strategies

from tests.harness.strictness import origins
from tests.harness.window import lockstep

HERE = Path(__file__).resolve().parent
INI = """
[pytest]
pythonpath = {checkout}
addopts = --import-mode=importlib -p no:cacheprovider
filterwarnings = error
"""
OTHER_DESKTOP = {
    "TZ": "XYZ-14",
    "LANG": "tr_TR.ISO-8859-9",
    "LC_ALL": "ar_EG.UTF-8",
    "LANGUAGE": "de",
    "QT_QPA_PLATFORM": "wayland",
    "QT_SCALE_FACTOR": "1.5",
    "QT_FONT_DPI": "144",
}


def link_to(target: Path, link: Path) -> Path:
    try:
        link.symlink_to(target, target_is_directory=target.is_dir())
    except OSError:
        pytest.skip("this account may not create symbolic links")
    if not link.is_symlink():
        pytest.skip("Wine reports success, but creates no symbolic link")
    return link


@pytest.mark.slow
def test_settings_of_another_computer_reach_no_test(tmp_path: Path) -> None:
    home = tmp_path / "Jürgen's files (new)"
    (home / "temp").mkdir(parents=True)
    link_to(HERE, home / "tests")
    (home / "pytest.ini").write_text(INI.format(checkout=shlex.quote(home.as_posix())), encoding="utf-8")
    (home / "no fonts.conf").write_text("<fontconfig/>", encoding="utf-8")
    shutil.copy(HERE / "conftest.py", home)
    shutil.copy(HERE / "strictness_cases" / "surroundings.py", home)
    variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    variables |= OTHER_DESKTOP
    variables["FONTCONFIG_FILE"] = str(home / "no fonts.conf")
    variables["TMPDIR"] = str(link_to(home / "temp", home / "temp link"))
    command = [sys.executable, "-m", "pytest", "surroundings.py"]
    ended = subprocess.run(command, cwd=home, env=variables, capture_output=True, check=False, timeout=240)
    assert ended.returncode == 0, (ended.stdout + ended.stderr).decode(errors="replace")


def test_library_is_foreign_whichever_path_leads_to_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    library = tmp_path / "python"
    library.mkdir()
    link = link_to(library, tmp_path / "link")
    (tmp_path / "cached.py").touch()
    link_to(tmp_path / "cached.py", library / "linked.py")
    monkeypatch.setattr(origins, "_FOREIGN_FOLDERS", (link,))
    for file in (link / "threading.py", library / "threading.py", link / "linked.py"):
        assert not origins._is_ours(str(file))
    assert origins._is_ours(str(tmp_path / "link to our code" / "lab.py"))


def test_no_story_notices_how_fast_this_computer_is() -> None:
    """A part of the window that measures its own work would go another way whenever the processor is slow."""
    top = HERE.parent
    sources = (top / "hvgui" / "gui").rglob("*.py")
    measuring = {path for path in sources if "time.thread_time()" in path.read_text(encoding="utf-8")}
    steadied = {Path(module.__file__).resolve() for module in lockstep.PACED_MODULES}
    assert measuring == steadied


@pytest.mark.slow
def test_no_example_is_taken_from_the_source() -> None:
    """Otherwise a commit that adds a text or a number could fail a test that has nothing to do with it."""
    drawn = set()

    @settings(max_examples=300)
    @given(strategies.text(min_size=12))
    def draw(text: str) -> None:
        drawn.add(text)

    draw()
    source = "".join(path.read_text(encoding="utf-8") for path in (HERE.parent / "hvgui").rglob("*.py"))
    words = [text for text in drawn if re.search("[a-z]{4}", text)]
    assert [text for text in words if f'"{text}"' in source] == []
