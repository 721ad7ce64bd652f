"""Where a lab is saved if the user hasn't named a file."""

import datetime
import re
from pathlib import Path

import platformdirs

SUFFIX = ".hvlab"


def labs_folder() -> Path:
    """Return the folder for such labs, which may not exist yet."""
    return platformdirs.user_data_path("hvgui") / "labs"


def free_path(folder: Path, name: str) -> Path:
    """Return a free path for a new lab, with its name and the time."""
    stem = re.sub(r"[^\w .-]", "_", name).strip(" .")[:60] or "Lab"
    moment = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%d %H%M%S %f")
    return folder / f"{stem} {moment}{SUFFIX}"
