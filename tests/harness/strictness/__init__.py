"""A pytest plugin that fails every test that leaks a resource or logs an unexpected warning.

It checks log records and Qt messages of level WARNING or above. At the end of a test, it looks for threads, QThreads,
thread pool work, active timers, child processes and top-level windows. The failure names the object and the line that
created it. Python warnings and exceptions in threads are made fatal by pytest, and exceptions in slots by pytest-qt.

Qt isn't imported until a test needs it, so the engine's tests start quickly and run on a machine without Qt.
"""

from tests.harness.strictness.expectations import expect_log, expect_qt_message
from tests.harness.strictness.plugin import (
    pytest_cmdline_main,
    pytest_collection_modifyitems,
    pytest_configure,
    pytest_fixture_setup,
    pytest_pycollect_makeitem,
    pytest_runtest_call,
    pytest_runtest_setup,
    pytest_runtest_teardown,
    pytest_unconfigure,
)

__all__ = [
    "expect_log",
    "expect_qt_message",
    "pytest_cmdline_main",
    "pytest_collection_modifyitems",
    "pytest_configure",
    "pytest_fixture_setup",
    "pytest_pycollect_makeitem",
    "pytest_runtest_call",
    "pytest_runtest_setup",
    "pytest_runtest_teardown",
    "pytest_unconfigure",
]
