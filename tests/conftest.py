"""Every test runs in the same surroundings, in a private home, and under the strict watch of `strictness`."""

import gc
import os
import sys
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import platformdirs
import pytest

if sys.dont_write_bytecode:
    # Who wants no compiled files beside the sources has them elsewhere: the suite starts some hundred processes, and
    # each would compile the whole program again.
    os.environ["PYTHONPYCACHEPREFIX"] = sys.pycache_prefix = platformdirs.user_cache_dir("hvgui-tests", False)
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    sys.dont_write_bytecode = False

# Otherwise numpy starts a thread for each processor in each of these processes, and they spin while they wait.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

# A lazy import that is first used while a test has patched its name would keep the patch for all later tests.
# The processes that tests start keep their lazy imports.
if hasattr(sys, "set_lazy_imports_filter"):  # Wine has Python 3.14.
    sys.set_lazy_imports_filter(lambda importer, _name, _members: not importer.startswith("hvgui"))

if TYPE_CHECKING:
    from tests.harness.powershell.mock_cluster import MockCluster

pytest_plugins = [
    "tests.harness.strictness",
    "tests.harness.selection",
    "tests.harness.crashes",
    "tests.harness.skip_reasons",
]
ORDER = (
    *("cluster", "requests", "engine", "stories", "guide", "bench", "exchange", "test_house.py", "test_strictness.py"),
    *("real_cluster", "gui", "cli", "simulation", "packaging", "lab"),
)
"""Quick tests begin, so that a run shows progress at once. Short files end it, so that no process waits for another."""


@pytest.fixture
def monkeypatch(monkeypatch: pytest.MonkeyPatch) -> Iterator[pytest.MonkeyPatch]:
    """A test that patches something shares no kept results with other tests."""
    from tests.harness.kept_results import calculate_anew  # noqa: PLC0415  after the folder for compiled files is set

    with calculate_anew():
        yield monkeypatch


@pytest.fixture
def first_sample(monkeypatch: pytest.MonkeyPatch) -> None:
    """The sample `article-lab`, asked for by its name, is the unchanging lab of `first_lab`."""
    from tests.harness.clusters.first_lab import replace_article_sample  # noqa: PLC0415  brings the whole exchange along

    replace_article_sample(monkeypatch)


@pytest.fixture(scope="session")
def real(tmp_path_factory: pytest.TempPathFactory) -> Iterator[MockCluster]:
    """The mock for the real cluster: one PowerShell process for all tests."""
    from tests.harness.powershell.mock_cluster import PWSH, MockCluster  # noqa: PLC0415  few tests need it
    from tests.harness.powershell.program import WHY_NOT  # noqa: PLC0415

    if not PWSH:
        pytest.skip(WHY_NOT)
    cluster = MockCluster(tmp_path_factory.mktemp("runbook"))
    yield cluster
    cluster.close()


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Modules and collected tests stay until the end, so the garbage collector needn't go through them."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.enable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """For `-m checklist`, leave out the files without that mark. Collecting them takes as long as its tests."""
    if config.option.markexpr != "checklist" or not collection_path.match("test_*.py"):
        return None
    return "mark.checklist" not in collection_path.read_text(encoding="utf-8") or None


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Sort the tests by `ORDER`."""
    starts = [*(f"tests/{path}" for path in ORDER), ""]
    items.sort(key=lambda item: next(place for place, start in enumerate(starts) if item.nodeid.startswith(start)))


def pytest_collection_finish() -> None:
    """On Windows, Qt asks the system for the folder of settings, so it would miss the private home."""
    qt = sys.modules.get("PySide6.QtCore")
    if sys.platform == "win32" and qt is not None:
        qt.QSettings.setPath(qt.QSettings.Format.IniFormat, qt.QSettings.Scope.UserScope, os.environ["APPDATA"])


@pytest.fixture(scope="session")
def qapp(qapp):
    """The application, with the same fonts and the same format of numbers on every machine."""
    from PySide6.QtCore import QLocale  # noqa: PLC0415  only some tests need Qt

    from tests.harness.window.fonts import use_own_fonts  # noqa: PLC0415

    QLocale.setDefault(QLocale.c())
    use_own_fonts()
    return qapp
