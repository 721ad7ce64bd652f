"""Exit codes, and errors that end a command with a sentence instead of a traceback."""

from __future__ import annotations

import os
import sys

WELL = 0
NOT_AS_WISHED = 1
BAD_INPUT = 2
INTERRUPTED = 130
PIPE_CLOSED = 141

EXIT_CODES = """\
exit codes:
  0    success: the window was closed, the rehearsal was completed, the lab was saved
  1    a negative result: a request of 'ask', an import or the smoke test failed; a lab that was verified doesn't match
       its replay; a disk that was checked is damaged; files to import have problems; or, with --strict, a request of
       a rehearsal didn't succeed, a measurement is outside its tolerance, or a validation test failed
  2    invalid input: a file that can't be read or isn't valid, a wrong argument, or no display for the window;
       a sentence on standard error explains the problem, and no files are written
  130  interrupted with Ctrl+C
  141  the program that reads the output has ended"""


class BadInputError(Exception):
    """The input can't be used. The message says in a sentence what is wrong, where, and what to do."""


class OutputError(Exception):
    """Writing to standard output failed for a reason other than a closed pipe."""


def let_go_of_output() -> None:
    """Discard the rest of the output, so that Python doesn't report the closed pipe again when it exits."""
    void = os.open(os.devnull, os.O_WRONLY)
    os.dup2(void, sys.stdout.fileno())
    os.close(void)
