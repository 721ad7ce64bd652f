"""Runs the quick tests against changed functions, for `mutants.py`.

pytest imports and collects once. Each mutant then gets a fork, in which the code of its function is exchanged in
memory, so no file changes.
"""

import gc
import os
import pickle
import signal
import sys
import textwrap
import threading
import tomllib
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from types import FrameType, FunctionType
from typing import Any, NamedTuple

import pytest
from _pytest.runner import runtestprotocol

TOP = Path(__file__).resolve().parents[3]
MAX_CALLS = 200_000
"""A test with more function calls isn't quick. Unlike its time, that is the same on every machine."""
_ENDLESS_SECONDS = 3.0
"""Processor time after which a quick test is taken to be in an endless loop."""
_WAITING_SECONDS = 10.0
"""Real time after which it's taken to wait for something that never comes."""


class Mutant(NamedTuple):
    """A function with one change."""

    path: Path
    function: str
    """Its qualified name."""
    source: str
    """The changed function, without decorators and indentation."""
    lines: range
    """Those of the statement that is changed. Only tests that reach them are run."""


class _Reach(NamedTuple):
    calls: int
    lines: set[tuple[str, int]]


class _TooSlow(BaseException):
    """Ends a test that isn't quick."""


def _in_fork(work: Callable[[], object]) -> Any:
    """Return the result of `work` in a copy of this process, or None if the copy ends before it has one."""
    sys.stdout.flush()
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            with os.fdopen(writing, "wb") as pipe:
                pickle.dump(work(), pipe)
        finally:
            os._exit(0)
    os.close(writing)
    with os.fdopen(reading, "rb") as pipe:
        result = pipe.read()
    os.waitpid(child, 0)
    return pickle.loads(result) if result else None  # noqa: S301  from our own fork


def _compiled(mutant: Mutant, module: dict[str, Any]) -> FunctionType:
    # A method is compiled in a class, because `super()` needs that.
    owner, _, name = mutant.function.rpartition(".")
    source = mutant.source
    if owner:
        source = f"class {owner}:\n{textwrap.indent(source, '    ')}"
    defined = dict(module)
    exec(compile(source, "<mutant>", "exec"), defined)
    return vars(defined[owner])[name] if owner else defined[name]


def _is_repeatable(item: pytest.Item) -> bool:
    """Return whether a test always tries the same. One that draws its examples would make the score vary."""
    return not getattr(item.function, "is_hypothesis_test", False)


class QuickTests:
    """A pytest plugin that hands the collected tests to `work` instead of running them."""

    def __init__(self, work: Callable[[QuickTests], None]) -> None:
        self._work = work
        self._items: list[pytest.Item] = []
        self._functions: dict[tuple[str, str], FunctionType] = {}
        self._error: BaseException | None = None

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:
            raise session.Failed("The tests can't be collected.")
        self._items = [item for item in session.items if _is_repeatable(item)]
        # By their code, because a decorator may have hidden them behind another function.
        for function in gc.get_objects():
            if type(function) is FunctionType:
                self._functions[function.__code__.co_filename, function.__code__.co_qualname] = function
        gc.freeze()  # Or each fork copies the memory that the collector touches.
        self._work(self)
        return True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> None:
        if call.excinfo is not None and not call.excinfo.errisinstance(pytest.skip.Exception):
            # Explaining a failure would take longer than the test.
            self._error = call.excinfo.value
            call.excinfo = None

    def _error_of(self, item: pytest.Item) -> BaseException | None:
        self._error = None
        runtestprotocol(item, log=False)
        return self._error

    def survivors(
        self, mutants: Sequence[Mutant], tests: Iterable[str], max_calls: int = MAX_CALLS
    ) -> Iterator[Mutant]:
        """Yield the mutants with which the quick tests in these files and folders still pass."""
        items = [item for item in self._items if item.nodeid.startswith(tuple(tests))]
        reaches = _in_fork(partial(self._reaches, items, {str(mutant.path) for mutant in mutants}, max_calls))
        if not isinstance(reaches, dict):
            pytest.exit(f"A test fails without any mutant: {reaches}", returncode=2)
        quickest_first = sorted(reaches, key=lambda index: reaches[index].calls)
        for mutant in mutants:
            lines = {(str(mutant.path), line) for line in mutant.lines}
            reaching = [items[index] for index in quickest_first if not lines.isdisjoint(reaches[index].lines)]
            # Outside the fork, so that a fault in here doesn't count as a catch.
            original = self._functions[str(mutant.path), mutant.function]
            changed = _compiled(mutant, original.__globals__)
            assert changed.__code__.co_freevars == original.__code__.co_freevars, mutant
            if not reaching or _in_fork(partial(self._passes, reaching, original, changed)):
                yield mutant

    def _passes(self, items: Iterable[pytest.Item], original: FunctionType, changed: FunctionType) -> bool:
        for part in ("__code__", "__defaults__", "__kwdefaults__"):
            setattr(original, part, getattr(changed, part))
        for item in items:
            signal.setitimer(signal.ITIMER_PROF, _ENDLESS_SECONDS)
            signal.setitimer(signal.ITIMER_REAL, _WAITING_SECONDS)
            if self._error_of(item) is not None:
                return False
        return True

    def _reaches(self, items: Sequence[pytest.Item], files: set[str], max_calls: int) -> dict[int, _Reach] | str:
        """Return the lines of these files that each quick test reaches, or the name of a test that fails."""
        calls = 0
        lines = set()
        reaches = {}

        def on_line(frame: FrameType, _event: str, _argument: object) -> object:
            lines.add((frame.f_code.co_filename, frame.f_lineno))
            return on_line

        def on_call(frame: FrameType, _event: str, _argument: object) -> object:
            nonlocal calls
            calls += 1
            if frame.f_code.co_filename not in files:
                return None
            if calls > max_calls:
                raise _TooSlow
            return on_line

        for index, item in enumerate(items):
            calls = 0
            lines = set()
            threading.settrace(on_call)
            sys.settrace(on_call)
            error = self._error_of(item)
            sys.settrace(None)
            if calls <= max_calls:
                if error is not None:
                    return f"{item.nodeid}: {error!r}"
                reaches[index] = _Reach(calls, lines)
        return reaches


def with_quick_tests(tests: Iterable[str], work: Callable[[QuickTests], None]) -> int:
    """Collect the tests in these files and folders, and call `work`. Return 0, or the exit code of pytest."""
    settings = tomllib.loads((TOP / "pyproject.toml").read_text(encoding="utf-8"))["tool"]["pytest"]["ini_options"]
    # They come before an hvgui that is installed from elsewhere.
    sys.path[:0] = [str(TOP / folder) for folder in settings["pythonpath"]]
    os.environ.update(PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", OPENBLAS_NUM_THREADS="1")
    options = ["-c", os.devnull, "--rootdir", str(TOP), "--noconftest", "--import-mode=importlib", "--assert=plain"]
    options += ["-s", "-W", "error", "-p", "no:cacheprovider", "-qq", "-p", "no:logging"]
    # The suite's marks are registered by its plugins, which aren't loaded here.
    options += ["-W", "ignore::pytest.PytestUnknownMarkWarning"]
    return pytest.main([*options, *(str(TOP / path) for path in tests)], [QuickTests(work)])
