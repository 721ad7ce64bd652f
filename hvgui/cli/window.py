"""Opens the window, or tests it without a screen for `hvgui --smoke`. Qt is imported only then."""

import gc
import os
import sys
from collections.abc import MutableMapping
from pathlib import Path
lazy import difflib

from hvgui.cli.arguments import COMMANDS
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, flush, print_line
from hvgui.cluster.values.units import one_line
from hvgui.shipped import shipped_file
lazy from hvgui.exchange.building.sample_catalog import available_samples, names_with_editions, sample_named
lazy from hvgui.exchange.files.file_status import path_exists
lazy from hvgui.gui.shell.application import run_window
lazy from hvgui.gui.shell.smoke_test import run_smoke

OLDEST_WINDOWS_BUILD = 17763


def open_window(opened: str | None, *, follows_this_computer: bool = False) -> int:
    """Show the window with a lab, an inventory or a sample until it's closed. None opens the start page.

    Raises BadInputError if there is no display (suggesting a command that needs none), or if the name matches nothing.
    """
    if opened is not None:
        check_opened(opened)
    if not has_display():
        raise BadInputError(
            "can't open the window because there is no display (neither DISPLAY nor WAYLAND_DISPLAY is set). "
            "Try 'hvgui rehearse article-experiment', which needs none, or see 'hvgui --help'."
        )
    check_windows_version()
    # Importing creates many objects and no garbage. The window then collects by itself.
    gc.disable()
    try:
        _load_qt()
        return run_window(opened, follows_this_computer=follows_this_computer)
    finally:
        gc.enable()


def _load_qt() -> None:
    """Import Qt. Raises BadInputError if it lacks a system library, which a wheel can't bring along."""
    try:
        from hvgui.gui.shell.import_hook import skip_pyside_import_hook  # noqa: PLC0415  guarded

        skip_pyside_import_hook()
        import PySide6.QtWidgets  # noqa: F401, PLC0415  guarded
    except ImportError as error:
        raise BadInputError(
            f"can't open the window because Qt can't be loaded ({error}). Install the package that contains what is "
            "missing, and start hvgui again."
        ) from None


def check_windows_version() -> None:
    """Raise BadInputError on a Windows that is too old for Qt, which would fail to load a DLL."""
    version = getattr(sys, "getwindowsversion", None)
    if version is not None and version().build < OLDEST_WINDOWS_BUILD:
        raise BadInputError(
            "can't open the window because it needs Windows 10 version 1809, Windows Server 2019 or later. Install "
            "hvgui on a newer computer, which can read this cluster over the network."
        )


def check_opened(opened: str) -> None:
    """Check that the text is a file or the name of a sample. Raises BadInputError."""
    try:
        if path_exists(Path(opened)) and Path(opened).is_file():
            return
    except OSError as error:
        raise BadInputError(f"Can't open {opened}: {(error.strerror or str(error)).lower()}.") from None
    # The catalog imports all records, which the window needn't wait for.
    if opened in {file.stem for file in shipped_file("samples").glob("*.toml")}:
        return
    if sample_named(opened) is None:
        similar = difflib.get_close_matches(opened, (*COMMANDS, *names_with_editions()), 1, 0.6)
        hint = f"did you mean '{similar[0]}'?" if similar else f"available samples: {available_samples()}."
        raise BadInputError(f"there is no file, sample or command named '{opened}'; {hint}")


def has_display() -> bool:
    """Return whether there is a display. Qt would abort the process without one."""
    always_has_one = sys.platform in ("win32", "darwin")
    return always_has_one or any(os.environ.get(name) for name in ("DISPLAY", "WAYLAND_DISPLAY", "QT_QPA_PLATFORM"))


def run_smoke_test() -> int:
    """Open a sample, live migrate a VM and close the window. Returns 1 and prints the reason if something fails."""
    draw_off_screen()
    try:
        check_windows_version()
        problem = run_smoke(_print_step)
    except Exception as error:  # noqa: BLE001  a broken installation gets a message, not a traceback
        problem = f"{type(error).__name__}: {error}"
    if not problem:
        return SUCCESS
    sys.stderr.write(f"hvgui: the smoke test failed: {one_line(problem)}\n")
    return FAILURE


def _print_step(line: str) -> None:
    """Print a line immediately, so that the duration of each step can be seen."""
    print_line(line)
    flush()


def draw_off_screen(variables: MutableMapping[str, str] = os.environ, system: str = sys.platform) -> None:
    """Make Qt draw without a screen. On Windows, it also has to be told where the fonts are."""
    variables["QT_QPA_PLATFORM"] = "offscreen"
    if system == "win32":
        variables.setdefault("QT_QPA_FONTDIR", variables.get("SYSTEMROOT", "C:\\Windows") + "\\Fonts")
