"""Generates the guide's section on each command from its arguments and its help."""

import argparse
import re
import textwrap
from collections.abc import Iterator

from hvgui.cli.arguments import add_command
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.terminal import EXIT_CODES
from hvgui.shipped import shipped_folder
from reference.json_keys import JSON_BLOCK, json_table
from reference.table import markdown_table


def command_options(*commands: str) -> str:
    """Return a section for each of the commands."""
    subparsers = argparse.ArgumentParser(prog="hvgui").add_subparsers()
    return "\n".join(_section(add_command(subparsers, command)) for command in commands)


def _section(parser: argparse.ArgumentParser) -> str:
    inner = [action for action in parser._actions if isinstance(action, argparse._SubParsersAction)]
    parts = [f"### {parser.prog}\n", _sentences(parser.description)]
    rows = [row for action in parser._actions if (row := _row(action))]
    if rows:
        parts.append(markdown_table(("Argument", "Meaning"), rows))
    parts.extend(_notes(parser.epilog or ""))
    for action in inner:
        parts.extend(map(_section, action.choices.values()))
    return "\n".join(part for part in parts if part)


def _row(action: argparse.Action) -> tuple[str, str] | None:
    if isinstance(action, argparse._HelpAction | argparse._SubParsersAction):
        return None
    name = str(action.metavar or action.dest)
    if isinstance(action.metavar, tuple):
        name = " ".join(action.metavar)
    if action.choices is not None and action.metavar is None:
        name = ", ".join(str(choice) for choice in action.choices)
    takes = "" if action.nargs == 0 else f" {name}"
    written = f"{', '.join(action.option_strings)}{takes}" if action.option_strings else name
    meaning = (action.help or "") % {"default": action.default, "prog": "hvgui"}
    return f"`{written}`", f"{meaning[:1].upper()}{meaning[1:]}"


def _sentences(text: str | None) -> str:
    if not text:
        return ""
    words = " ".join(text.split()).removesuffix(".")
    return textwrap.fill(f"{words[0].upper()}{words[1:]}.", 120) + "\n"


def _notes(epilog: str) -> Iterator[str]:
    """Yield the paragraphs and tables of the help, without this machine's paths.

    Exit codes, examples and shared keys are on other pages.
    """
    notes = epilog.replace(EXIT_CODES, "").replace(SHARED_KEYS, "")
    notes = re.sub(r"^examples:\n(  .*\n)+", "", notes, flags=re.MULTILINE)
    notes = re.sub(rf",? in {re.escape(str(shipped_folder()))}\S*", "", notes)
    for paragraph in JSON_BLOCK.sub(r"\n\n\g<0>\n\n", notes).split("\n\n"):
        text = paragraph.strip("\n")
        if block := JSON_BLOCK.match(text):
            yield json_table(block)
        elif "\n  " in text:
            yield f"```text\n{text}\n```\n"
        else:
            yield _sentences(text)
