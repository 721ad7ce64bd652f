"""Keeps tests away from the user's own settings, data and caches."""

import gzip
import importlib
import json
import multiprocessing
import os
import shutil
import sys
import tempfile
import unicodedata
from pathlib import Path
from typing import Any

from hvgui.cluster.releases.profiles import DEFAULT_PROFILE

_XDG_FOLDERS = ("XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_RUNTIME_DIR")
_WINDOWS_FOLDERS = ("APPDATA", "LOCALAPPDATA", "WIN_PD_OVERRIDE_ROAMING_APPDATA", "WIN_PD_OVERRIDE_LOCAL_APPDATA")
_KEPT_BETWEEN_TESTS = ("XDG_CACHE_HOME", "XDG_RUNTIME_DIR")  # fontconfig's cache is slow to build, sockets may be open
_MEMORY = Path("/dev/shm")  # noqa: S108  only for mkdtemp


class PrivateHome:
    """One temporary home for a test session; emptied after each test, removed at the end."""

    def __init__(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="hvgui-tests-"))
        # Qt waits for the disk whenever it stores a setting, and each window stores dozens.
        in_memory = _MEMORY if os.access(_MEMORY, os.W_OK) else self.root
        self._settings_root = Path(tempfile.mkdtemp(prefix="hvgui-tests-", dir=in_memory))
        self._before = dict(os.environ)
        self._emptied: list[Path] = []
        for name in self._names():
            folder = (self._settings_root if name == "XDG_CONFIG_HOME" else self.root) / name.lower()
            folder.mkdir(mode=0o700)
            os.environ[name] = str(folder)
            if name not in _KEPT_BETWEEN_TESTS:
                self._emptied.append(folder)
        os.environ["HYPOTHESIS_STORAGE_DIRECTORY"] = str(self.root / "hypothesis")
        _write_utf8_table(self.root / "hypothesis")

    def empty(self) -> None:
        """Delete what the last test saved, so that no test sees the settings of another."""
        for folder in self._emptied:
            with os.scandir(folder) as entries:
                left = [entry.path for entry in entries]
            for path in left:
                _remove(Path(path))
        translate = sys.modules.get("hvgui.gui.style.translate")
        if translate is not None:
            translate.use_terms_of(DEFAULT_PROFILE)

    def remove(self) -> None:
        """Restore the environment and delete everything that the session wrote."""
        os.environ.clear()
        os.environ.update(self._before)
        for root in (self._settings_root, self.root):
            shutil.rmtree(root, ignore_errors=True)

    @staticmethod
    def _names() -> tuple[str, ...]:
        if sys.platform == "win32":
            return _WINDOWS_FOLDERS
        return (*_XDG_FOLDERS, "HOME") if sys.platform == "darwin" else _XDG_FOLDERS


def _write_utf8_table(storage: Path) -> None:
    """Tell Hypothesis that UTF-8 has all characters but the surrogates. Each process would need seconds to try them."""
    folder = storage / "unicode_data" / unicodedata.unidata_version
    folder.mkdir(parents=True)
    encodable = [(0, 0xD7FF), (0xE000, sys.maxunicode)]
    table = json.dumps([encodable, []])  # None of them is decoded as another.
    (folder / "codec-v2-utf-8.json.gz").write_bytes(gzip.compress(table.encode()))


def _remove(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink()


def use_hypothesis_profile() -> None:
    """Configure Hypothesis to try the same examples in every run, without deadlines, and to write no files."""
    try:
        from hypothesis import HealthCheck, settings  # noqa: PLC0415  the bare engine tests may run without it
    except ImportError:
        return
    settings.register_profile(
        "house",
        deadline=None,
        database=None,
        derandomize=True,
        print_blob=True,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile("house")
    # It would also try the constants in our modules. Then any commit could change the examples of any test, and reading
    # the modules takes seconds for each file.
    providers: Any = importlib.import_module("hypothesis.internal.conjecture.providers")
    providers.is_local_module_file = lambda _: False
    providers.constants_from_imports = lambda _: providers.Constants()


def use_fork_server() -> None:
    """Fork worker processes from a server that has already imported the engine and the long questions.

    Each new worker would otherwise spend a second on imports, and hundreds of tests start one.
    """
    if "forkserver" not in multiprocessing.get_all_start_methods():
        return
    original = multiprocessing.get_context
    forking = original("forkserver")
    # The server may lack pytest's search path, and its folder is that of whichever test starts it.
    checkout = str(Path(__file__).parents[3])
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (os.environ.get("PYTHONPATH"), checkout)))
    forking.set_forkserver_preload(["tests.harness.warm_worker"])
    multiprocessing.get_context = lambda method=None: forking if method == "spawn" else original(method)
