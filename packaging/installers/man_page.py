"""The manual page. It's generated from `hvgui --help`, so that the two can't differ."""

import re
import textwrap

_WIDTH = 76

_FRAME = """\
.TH HVGUI 1 "{date}" "hvgui {version}" "User Commands"
.SH NAME
hvgui \\- cluster manager and simulator for Hyper\\-V style failover clusters
.SH SYNOPSIS
.B hvgui
.RI [ FILE_OR_SAMPLE ]
.br
.B hvgui
.I COMMAND
.RI [ ARGUMENT ...]
.SH DESCRIPTION
{description}
.SH OPTIONS AND COMMANDS
.nf
{help}
.fi
.SH FILES
.TP
.I ~/.local/share/hvgui/labs
Labs that haven't been saved under another name.
.TP
.I ~/.config/hvgui/hvgui.ini
The settings of the window.
.TP
.I ~/.local/state/hvgui/log
The log, for problem reports.
.SH COPYRIGHT
The hvgui authors; MIT license. Help > About hvgui lists the licenses of all components.
"""


def manual(help_text: str, description: str, version: str, date: str) -> str:
    """Return the page in troff format. `date` is YYYY-MM-DD."""
    # The usage is already in the synopsis.
    body = re.sub(r"\Ausage:.*?\n\n", "", help_text, flags=re.DOTALL)
    lines = [piece for line in body.splitlines() for piece in _wrap(line)]
    text = "\n".join(_escaped(line) for line in lines).strip("\n")
    return _FRAME.format(date=date, version=version, description=_escaped(description), help=text)


def _wrap(line: str) -> list[str]:
    """Wrap a line to terminal width, indenting the continuation to its last column of text."""
    if len(line) <= _WIDTH:
        return [line]
    columns = [gap.end() for gap in re.finditer(r" {2,}", line)]
    indent = " " * min(columns[-1] if columns else 0, _WIDTH // 2)
    return textwrap.wrap(line, _WIDTH, subsequent_indent=indent, break_long_words=False, drop_whitespace=False)


def _escaped(line: str) -> str:
    """Escape a line so that troff interprets nothing in it."""
    text = line.replace("\\", "\\e").replace("-", "\\-")
    return f"\\&{text}" if text.startswith((".", "'")) else text
