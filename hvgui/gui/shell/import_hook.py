"""Turns off the import hook of PySide, before the window's modules are imported."""

import builtins

import PySide6  # noqa: F401  importing it installs the hook


def skip_pyside_import_hook() -> None:
    """Stop PySide from reading the source of every imported module.

    It only looks for `__feature__`, which hvgui and pyqtgraph don't use.
    """
    builtins.__import__ = getattr(builtins, "__orig_import__", builtins.__import__)
