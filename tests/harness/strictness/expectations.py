"""Collects log records and Qt messages during a test, and lets the test declare the ones that it expects."""

import logging
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field

import pytest

IGNORED_QT_MESSAGES = re.compile(
    r"^This plugin does not support (propagateSizeHints\(\)|raise\(\)|grabbing the keyboard)$"
    # Windows has few precise timers, and each new drop-down list briefly takes one for its size.
    r"|^QEventDispatcherWin32Private::registerTimer: Failed to create a precise timer .* downgrading to a coarse one"
)


@dataclass
class MessageCollector:
    """Collects one kind of message for the current test. Expected messages don't fail it."""

    kind: str
    unexpected: list[str] = field(default_factory=list)
    _expected: list[tuple[re.Pattern[str], list[str]]] = field(default_factory=list)

    def record_message(self, message: str, told: str) -> None:
        """Record `message`. `told` is its text for the failure report."""
        for pattern, matched in self._expected:
            if pattern.search(message):
                matched.append(message)
                return
        self.unexpected.append(told)

    def complaints(self) -> list[str]:
        """Return the unexpected messages since the last call."""
        heard, self.unexpected = self.unexpected, []
        return [f"unexpected {self.kind}: {told}" for told in heard]

    @contextmanager
    def expecting(self, pattern: str, at_least: int) -> Iterator[list[str]]:
        """Allow messages that match `pattern` within the block. Fewer than `at_least` of them fail the test."""
        matched: list[str] = []
        expectation = (re.compile(pattern), matched)
        self._expected.append(expectation)
        try:
            yield matched
        finally:
            self._expected.remove(expectation)
        if len(matched) < at_least:
            pytest.fail(f"expected a {self.kind} matching {pattern!r} at least {at_least} times, got {matched}")


class LogCollector(logging.Handler):
    """Collects the records of the root logger at WARNING or above."""

    def __init__(self) -> None:
        super().__init__(logging.WARNING)
        self.collector = MessageCollector("log record")

    def emit(self, record: logging.LogRecord) -> None:
        """Record the message. If its arguments don't match its format, the caller gets an exception, which fails the
        test."""
        message = record.getMessage()
        where = f"{record.pathname}:{record.lineno}"
        cause = f"\n{logging.Formatter().formatException(record.exc_info)}" if record.exc_info else ""
        self.collector.record_message(message, f"{record.levelname} {record.name}: {message} (from {where}){cause}")


log_messages = LogCollector()
qt_messages = MessageCollector("Qt message")

Expectation = Callable[..., AbstractContextManager[list[str]]]


@pytest.fixture
def expect_log() -> Expectation:
    """`with expect_log("disk is full"):` a WARNING or worse that matches must be logged within.

    `at_least=0` makes it allowed instead of required. Yields the list of matching messages.
    """

    def expect(pattern: str, *, at_least: int = 1) -> AbstractContextManager[list[str]]:
        return log_messages.collector.expecting(pattern, at_least)

    return expect


@pytest.fixture
def expect_qt_message() -> Expectation:
    """`with expect_qt_message("QPixmap"):` Qt must print a warning that matches within; otherwise as `expect_log`."""

    def expect(pattern: str, *, at_least: int = 1) -> AbstractContextManager[list[str]]:
        return qt_messages.expecting(pattern, at_least)

    return expect
