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
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any, NamedTuple

import pytest
from _pytest.runner import runtestprotocol

from tests.harness.selection import ONLY_QUICK

TOP = Path(__file__).resolve().parents[3]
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
    processor_seconds: float
    lines: set[tuple[str, int]]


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


def _compiled(mutant: Mutant, original: FunctionType) -> FunctionType:
    # A method is compiled in a class, because `super()` needs that.
    owner, _, name = mutant.function.rpartition(".")
    source = mutant.source
    if original.__code__.co_freevars:
        source += "    __class__\n"  # The new code must have the old closure, even if it has lost its `super()`.
    if owner:
        source = f"class {owner}:\n{textwrap.indent(source, '    ')}"
    defined = dict(original.__globals__)
    exec(compile(source, "<mutant>", "exec"), defined)
    return vars(defined[owner])[name] if owner else defined[name]


def _with_inner_code(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _with_inner_code(constant)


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
        gc.unfreeze()  # The suite has hidden all modules from the collector.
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

    def survivors(self, mutants: Sequence[Mutant], tests: Iterable[str]) -> Iterator[Mutant]:
        """Yield the mutants with which the quick tests in these files and folders still pass."""
        items = [item for item in self._items if item.nodeid.startswith(tuple(tests))]
        originals = {mutant: self._functions[str(mutant.path), mutant.function] for mutant in mutants}
        reaches = _in_fork(partial(self._reaches, items, originals.values()))
        if not isinstance(reaches, dict):
            pytest.exit(f"A test fails without any mutant: {reaches}", returncode=2)
        quickest_first = sorted(reaches, key=lambda index: reaches[index].processor_seconds)
        for mutant, original in originals.items():
            lines = {(str(mutant.path), line) for line in mutant.lines}
            reaching = [items[index] for index in quickest_first if not lines.isdisjoint(reaches[index].lines)]
            # Outside the fork, so that a fault in here doesn't count as a catch.
            changed = _compiled(mutant, original)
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

    def _reaches(self, items: Sequence[pytest.Item], functions: Iterable[FunctionType]) -> dict[int, _Reach] | str:
        """Return the lines of these functions that each test reaches, or the name of a test that fails."""
        lines = set()
        tool, line_event = sys.monitoring.COVERAGE_ID, sys.monitoring.events.LINE
        sys.monitoring.use_tool_id(tool, "mutants")
        sys.monitoring.register_callback(tool, line_event, lambda code, line: lines.add((code.co_filename, line)))
        for function in functions:
            for code in _with_inner_code(function.__code__):
                sys.monitoring.set_local_events(tool, code, line_event)
        reaches = {}
        for index, item in enumerate(items):
            lines.clear()
            began_seconds = time.process_time()
            if (error := self._error_of(item)) is not None:
                return f"{item.nodeid}: {error!r}"
            reaches[index] = _Reach(time.process_time() - began_seconds, lines.copy())
        return reaches


def with_quick_tests(tests: Iterable[str], work: Callable[[QuickTests], None]) -> int:
    """Collect what the README's command runs of these files and folders, and call `work`. Return pytest's exit code."""
    options = ["-m", ONLY_QUICK, "--assert=plain", "-qq"]
    return pytest.main([*options, *(str(TOP / path) for path in tests)], [QuickTests(work)])
