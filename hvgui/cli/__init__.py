"""The command line of hvgui. Without a command, it opens the window.

Qt, numpy and the other packages aren't imported until a command needs them, so `hvgui --help` responds immediately and
works without them.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Sequence
from importlib import import_module

from hvgui.cli.exits import BAD_INPUT, INTERRUPTED, PIPE_CLOSED, BadInputError, OutputError, let_go_of_output
from hvgui.cli.options import Options, parse
from hvgui.cli.terminal import flush
from hvgui.cluster.one_line import one_line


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
        let_go_of_output()
        return PIPE_CLOSED
    except OutputError as error:
        let_go_of_output()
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


_DOORS = {
    "rehearse": "rehearse:rehearse",
    "compare-measured": "compare:compare",
    "collect": "collecting:collect_inventory",
    "inventory": "inventory:take_inventory",
    "verify": "verify:verify",
    "validate": "validate:validate_cluster",
    "new": "new:new_lab",
    "vhd": "vhd:work_on_disk",
    "export": "exporting:export",
    "import": "importing:bring_in",
    "ask": "ask:ask",
    "balance": "balance:balance",
    "whatif": "whatif:what_if",
    "runbook": "runbook:runbook",
}
"""Module and function of each command."""


def _run(argv: list[str]) -> int:
    options = parse(argv)
    if options.command in _DOORS:
        module, _, name = _DOORS[options.command].partition(":")
        door: Callable[[Options], int] = getattr(import_module(f"hvgui.cli.{module}"), name)
        return door(options)
    from hvgui.cli.smoke import try_out
    from hvgui.cli.window import open_window

    return try_out() if options.smoke else open_window(options.opened)
