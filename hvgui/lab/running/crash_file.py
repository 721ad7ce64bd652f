"""Writes the report of an internal error that has stopped the simulation."""

import datetime
import platform
import traceback
from pathlib import Path

import numpy as np

from hvgui.exchange.files.permissions import create_private
from hvgui.version import __version__


def write_crash_report(error: BaseException, folder: Path | None, *, time_ns: int, seed: int) -> Path | None:
    """Write a report into the folder, and return its path. None: nothing could be written."""
    if folder is None:
        return None
    moment = datetime.datetime.now(datetime.UTC)
    path = folder / f"hvgui-crash-{moment:%Y%m%d-%H%M%S-%f}.txt"
    text = "\n".join(
        (
            f"hvgui {__version__}, Python {platform.python_version()}, numpy {np.__version__}, {platform.platform()}",
            f"at {moment.isoformat(timespec='seconds')}; simulated time {time_ns} ns, seed {seed}",
            "",
            "".join(traceback.format_exception(error)),
        )
    )
    try:
        create_private(path)  # The error may quote a real cluster's names.
        path.write_text(text, encoding="utf-8")
    except OSError:
        return None
    return path
