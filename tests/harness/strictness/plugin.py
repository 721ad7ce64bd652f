"""The pytest hooks, which start and stop the checks and load Qt when it's needed."""

import gc
import logging
import sys
import threading
import types
from collections.abc import Generator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import pytest

from tests.harness.strictness.expectations import log_messages, qt_messages
from tests.harness.strictness.garbage import Garbage
from tests.harness.strictness.isolation import PrivateHome, use_fork_server, use_hypothesis_profile
from tests.harness.strictness.surroundings import hide_installed_fonts, use_neutral_surroundings
from tests.harness.strictness.threads import ThreadWatch

if TYPE_CHECKING:
    from tests.harness.strictness.windows import QtWatch

_FOLDERS_WITH_QT = {"gui", "stories"}
_FIXTURES_WITH_QT = {"qtbot", "qapp", "qtmodeltester", "expect_qt_message"}


@dataclass
class Watch:
    """All checks of one pytest session."""

    home: PrivateHome = field(default_factory=PrivateHome)
    threads: ThreadWatch = field(default_factory=ThreadWatch)
    garbage: Garbage = field(default_factory=Garbage)
    qt: QtWatch | None = None
    pytest_qt: types.ModuleType | None = None
    _hooks: tuple[Any, Any] = (sys.excepthook, threading.excepthook)

    def load_qt(self, config: pytest.Config) -> None:
        """Load pytest-qt, which was disabled at startup, and start the Qt checks. A second call does nothing."""
        if self.qt is not None:
            return
        from hvgui.gui.shell.import_hook import skip_pyside_import_hook  # noqa: PLC0415  imports Qt
        from tests.harness.strictness.windows import QtWatch, wait_patiently  # noqa: PLC0415

        skip_pyside_import_hook()
        self.qt = QtWatch()
        wait_patiently()
        if self.pytest_qt is not None:
            config.pluginmanager.register(_without_options(self.pytest_qt), "pytest-qt")

    def begin(self, *, with_qt: bool) -> None:
        """Start checking a test. `with_qt` says whether it draws windows."""
        self.threads.accept_present()
        self._hooks = (sys.excepthook, threading.excepthook)
        logging.getLogger().addHandler(log_messages)
        self.garbage.before_test(draws=with_qt)
        if self.qt is not None:
            self.qt.begin()

    def said(self) -> list[str]:
        """Return the unexpected messages so far."""
        return log_messages.collector.complaints() + qt_messages.complaints()

    def end(self) -> list[str]:
        """Return what a test and its fixtures have leaked."""
        told = self.qt.complaints() if self.qt is not None else []
        told += self.threads.complaints() + self.said()
        sys.excepthook, threading.excepthook = self._hooks
        logging.getLogger().removeHandler(log_messages)
        self.home.empty()
        return told

    def close(self) -> None:
        """The session has ended."""
        if self.qt is not None:
            self.qt.close()
        self.threads.close()
        self.garbage.close()
        self.home.remove()


def _without_options(plugin: types.ModuleType) -> types.ModuleType:
    """The same plugin, but for its command-line options: those were read when pytest started."""
    rest = types.ModuleType(plugin.__name__, plugin.__doc__)
    vars(rest).update({name: value for name, value in vars(plugin).items() if name != "pytest_addoption"})
    return rest


_WATCH = pytest.StashKey[Watch]()


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """Set up the surroundings, and disable pytest-qt before it's configured, because that imports Qt."""
    use_neutral_surroundings()
    config.stash[_WATCH] = Watch()
    hide_installed_fonts(config.stash[_WATCH].home.root)
    plugin = config.pluginmanager.get_plugin("pytest-qt")
    if plugin is not None:
        config.pluginmanager.unregister(plugin)
        config.option.qt_log = False  # strictness.windows collects Qt's messages, including those of fixtures
        config.stash[_WATCH].pytest_qt = plugin


def pytest_configure(config: pytest.Config) -> None:
    """Select the project's Hypothesis profile."""
    if _WATCH not in config.stash:  # a worker process of pytest-xdist has no command line
        pytest_cmdline_main(config)
    use_hypothesis_profile()
    use_fork_server()


def pytest_collection_modifyitems() -> None:
    """Leave the modules and the tests themselves out of garbage collections."""
    gc.freeze()


def pytest_unconfigure(config: pytest.Config) -> None:
    """Stop the checks, and remove the private home."""
    config.stash[_WATCH].close()


def pytest_pycollect_makeitem(collector: pytest.Module | pytest.Class, obj: object) -> None:
    """Load Qt for the first test that needs it."""
    watch = collector.config.stash[_WATCH]
    if watch.qt is None and (_in_folder_with_qt(collector) or _asks_for_qt(obj)):
        watch.load_qt(collector.config)


def _in_folder_with_qt(node: pytest.Collector | pytest.Item) -> bool:
    root = node.config.rootpath
    rooms = node.path.relative_to(root) if node.path.is_relative_to(root) else node.path
    return not _FOLDERS_WITH_QT.isdisjoint(rooms.parts)


def _asks_for_qt(obj: object) -> bool:
    code = getattr(obj, "__code__", None)
    return code is not None and not _FIXTURES_WITH_QT.isdisjoint(code.co_varnames[: code.co_argcount])


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest
) -> Generator[None, Any, Any]:
    """Let a fixture of wider scope keep its threads and processes beyond the test that first used it."""
    result = yield
    if fixturedef.scope != "function":
        request.config.stash[_WATCH].threads.accept_present()
    return result


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, Any, Any]:
    """Start watching before the first fixture."""
    with_qt = _in_folder_with_qt(item) or not _FIXTURES_WITH_QT.isdisjoint(getattr(item, "fixturenames", ()))
    item.config.stash[_WATCH].begin(with_qt=with_qt)
    return (yield)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, Any, Any]:
    """Fail a test for unexpected messages. If it has already failed, add them as a note."""
    try:
        result = yield
    except BaseException as error:
        for line in item.config.stash[_WATCH].said():
            error.add_note(line)
        raise
    _fail_on(item.config.stash[_WATCH].said())
    return result


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None, Any, Any]:
    """Check for leaks after the last fixture has ended."""
    try:
        result = yield
    except BaseException as error:
        for line in item.config.stash[_WATCH].end():
            error.add_note(line)
        raise
    _fail_on(item.config.stash[_WATCH].end())
    return result


def _fail_on(complaints: list[str]) -> None:
    if complaints:
        pytest.fail("\n".join(complaints), pytrace=False)
