"""The command line of hvgui. Without a command, it opens the window.

`arguments` defines all commands and options, and `commands` has a module for each command. `terminal` prints results
and errors, `files` opens and checks their files, and `window` starts the window.

Qt, numpy and the other packages aren't imported until a command needs them, so `hvgui --help` responds immediately and
works without them.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Sequence
from importlib import import_module

from hvgui.cli.arguments import Options, parse
from hvgui.cli.terminal import BAD_INPUT, INTERRUPTED, PIPE_CLOSED, BadInputError, OutputError, discard_output, flush
from hvgui.cluster.values.units import one_line


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command and return its exit code. The default arguments are those of the process."""
    _choose_encoding()
    try:
        code = _run(sys.argv[1:] if argv is None else list(argv))
        flush()
    except BadInputError as error:
        sys.stderr.write(f"hvgui: {one_line(str(error))}\n")
        return BAD_INPUT
    except BrokenPipeError:
        discard_output()
        return PIPE_CLOSED
    except OutputError as error:
        discard_output()
        sys.stderr.write(f"hvgui: can't write the output: {error}.\n")
        return BAD_INPUT
    except KeyboardInterrupt:
        sys.stderr.write("\nhvgui: interrupted. No files were written.\n")
        return INTERRUPTED
    return code


def _choose_encoding() -> None:
    """Write UTF-8 to files and pipes on every system, because JSON requires it. A terminal keeps its encoding, and
    characters that it lacks are escaped."""
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            encoding = stream.encoding if stream.isatty() else "utf-8"
            stream.reconfigure(encoding=encoding, errors="backslashreplace")


_COMMANDS = {
    "rehearse": "commands.rehearse:run_rehearse",
    "compare-measured": "commands.compare_measured:run_compare_measured",
    "collect": "commands.inventory:run_collect",
    "inventory": "commands.inventory:run_inventory",
    "verify": "commands.verify:run_verify",
    "validate": "commands.validate:run_validate",
    "new": "commands.new:run_new",
    "vhd": "commands.vhd:run_vhd",
    "export": "commands.import_export:run_export",
    "import": "commands.import_export:run_import",
    "ask": "commands.ask:run_ask",
    "balance": "commands.balance:run_balance",
    "whatif": "commands.what_if:run_what_if",
    "runbook": "commands.runbook:run_runbook",
}
"""Module and function of each command."""


def _run(argv: list[str]) -> int:
    options = parse(argv)
    if options.command in _COMMANDS:
        module, _, name = _COMMANDS[options.command].partition(":")
        door: Callable[[Options], int] = getattr(import_module(f"hvgui.cli.{module}"), name)
        return door(options)
    from hvgui.cli.window import open_window, run_smoke_test

    return run_smoke_test() if options.smoke else open_window(options.opened)
