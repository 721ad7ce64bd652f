"""Remembers which line of our code created an object, to report it if the object leaks."""

import sys
import sysconfig
from functools import cache
from pathlib import Path

_FRAMES_TOLD = 3
_FRAMES_SEARCHED = 40
_FOREIGN_FOLDERS = (
    *(Path(sysconfig.get_path(kind)) for kind in ("stdlib", "platstdlib", "purelib", "platlib")),
    Path(__file__).parent,
)


def origin() -> str:
    """The nearest frames outside the standard library, site-packages and this harness, innermost first."""
    told: list[str] = []
    frame = sys._getframe(1)
    for _ in range(_FRAMES_SEARCHED):
        code = frame.f_code
        if _is_ours(code.co_filename):
            told.append(f"{_short(code.co_filename)}:{frame.f_lineno} in {code.co_name}")
        if len(told) == _FRAMES_TOLD or frame.f_back is None:
            break
        frame = frame.f_back
    return ", called from ".join(told) or "code outside the project"


@cache
def _is_ours(filename: str) -> bool:
    return not filename.startswith("<") and not any(_is_in(Path(filename), folder) for folder in _FOREIGN_FOLDERS)


def _is_in(file: Path, folder: Path) -> bool:
    """The folder may be reached through a link, and the file may be a link that leads out of it."""
    return file.is_relative_to(folder) or file.resolve().is_relative_to(folder.resolve())


@cache
def _short(filename: str) -> str:
    path = Path(filename).resolve()
    here = Path.cwd().resolve()
    return str(path.relative_to(here)) if path.is_relative_to(here) else filename
