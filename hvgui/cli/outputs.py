"""Checks output files before the work begins."""

from __future__ import annotations

import os
from pathlib import Path

from hvgui.cli.exits import BadInputError


def check_output(path: Path, *, overwrite: bool) -> None:
    """Check that the file can be written and wouldn't replace another one by mistake. Raises BadInputError."""
    try:
        _check(path, overwrite=overwrite)
    except OSError as error:  # a parent folder that can't be accessed, or a name that is too long
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None


def _check(path: Path, *, overwrite: bool) -> None:
    if path.is_dir():
        raise BadInputError(f"{path} is a folder. Enter the name of a file.")
    if path.exists() and not overwrite:
        raise BadInputError(f"{path} already exists. Use --force to replace it.")
    if not path.parent.is_dir():
        raise BadInputError(f"Can't write {path} because the folder {path.parent} doesn't exist.")
    if not os.access(path.parent, os.W_OK):
        raise BadInputError(f"Can't write {path} because no files can be created in {path.parent}.")
