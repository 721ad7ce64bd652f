"""Turns the PowerShell of a request, as a dialog shows it, into commands that can run unattended: lookups that must
find one object, pauses for manual work, and parameters for what a lab can't know."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.exchange.runbook.plan import BY_HAND, Parameter, RunbookStep
from hvgui.requests.powershell import commands_of

ONE = " | Confirm-One"
"""Stops the script unless exactly one object comes down the pipeline."""

_QUOTE = "['\u2018\u2019\u201a\u201b]"
_TEXT = re.compile(f"{_QUOTE}(?:[^{_QUOTE[1:]}|{_QUOTE}{{2}})*{_QUOTE}|(?<!\\S)#.*")
"""A string literal or a comment. These contain names, which must never be mistaken for code."""
_HIDDEN = re.compile("\0(\\d+)\0")
_CHANGE = re.compile(r" \| (?!(?:Get|Where|Sort|Select|ForEach|Measure|Out|Confirm)-)(?=[A-Z]\w+-[A-Z])")
_BY_NAME = re.compile("Where-Object { \\$_\\.\\w*Name -eq \0\\d+\0 }(?! \\| (?:Sort-Object|Confirm-One))")
_KEPT_LOOKUP = re.compile(r"\s*(\$\w+) = ((?:\$\w+ \| )?Get-.*)")
_VARIABLE_ALONE = re.compile(r"(?:^|[{(])\s*\$\w+$")
_QUESTION = re.compile("\\$(\\w+) = Read-Host -Prompt \0(\\d+)\0")
_ASSIGNMENT = re.compile(r"(\(Get-.*\)|\$\w+)\.(\w+) = ([^$]+)")


def _in_code(command: str, change: Callable[[str, list[str]], str]) -> str:
    """Apply `change` to the code of a command only. It gets the code with numbered placeholders, and their texts."""
    texts: list[str] = []

    def hidden(text: re.Match[str]) -> str:
        texts.append(text[0])
        return f"\0{len(texts) - 1}\0"

    return _shown(change(_TEXT.sub(hidden, command), texts), texts)


def _shown(code: str, texts: list[str]) -> str:
    return _HIDDEN.sub(lambda number: texts[int(number[1])], code)


def _with_single_objects(code: str, _: list[str]) -> str:
    code = _CHANGE.sub(lambda pipe: pipe[0] if _VARIABLE_ALONE.search(code[: pipe.start()]) else f"{ONE} | ", code)
    code = _BY_NAME.sub(rf"\g<0>{ONE}", code)
    return f"{code}{ONE}" if _KEPT_LOOKUP.fullmatch(code) and not code.endswith(ONE) else code


def texts_in(commands: Iterable[str]) -> set[str]:
    """Return the string literals and comments of commands, as they are written."""
    return {text for command in commands for text in _TEXT.findall(command)}


def _question(command: str) -> Parameter | None:
    found = _QUESTION.fullmatch(_TEXT.sub("\x000\0", command))
    return None if found is None else Parameter(found[1], _TEXT.findall(command)[0])


def questions(text: str) -> tuple[Parameter, ...]:
    """Return what the commands of a request ask for."""
    return tuple(dict.fromkeys(filter(None, map(_question, commands_of(text)))))


def unattended(text: str) -> tuple[str, ...]:
    """Return the commands of a request without its questions. Each lookup must find exactly one object, and the script
    waits behind each comment until a person has done what it says."""
    commands = [one for one in commands_of(text) if _question(one) is None]
    found = []
    for command, following in zip(commands, (*commands[1:], ""), strict=True):
        found.append(_in_code(command, _with_single_objects))
        if command.startswith("#") and not following.startswith("#"):
            found.append(BY_HAND)
    return tuple(found)


def assignments(commands: Iterable[str]) -> Iterator[tuple[str, str, str]]:
    """Yield the properties that commands set to a constant: the lookup in brackets, the property and the value."""
    lookups: dict[str, str] = {}
    for command in commands:
        parts: list[str] = []

        def split(code: str, texts: list[str], parts: list[str] = parts) -> str:
            found = _KEPT_LOOKUP.fullmatch(code) or _ASSIGNMENT.fullmatch(code)
            parts.extend(_shown(part, texts) for part in (found.groups() if found else ()))
            return code

        _in_code(command, split)
        if len(parts) == 2:
            lookups[parts[0]] = f"({parts[1]})"
        elif parts:
            yield lookups.get(parts[0], parts[0]), parts[1], parts[2]


def with_own_parameters(steps: Sequence[RunbookStep]) -> Iterator[RunbookStep]:
    """Yield the steps with a parameter for each different question: `ExportFolder`, `ExportFolder2`."""
    prompts: dict[str, list[str]] = {}
    for step in steps:
        run, parameters = step.run, []
        for one in step.parameters:
            known = prompts.setdefault(one.name, [])
            known += [] if one.prompt in known else [one.prompt]
            number = known.index(one.prompt) + 1
            parameters.append(replace(one, name=f"{one.name}{number if number > 1 else ''}"))
            run = tuple(_renamed(command, one.name, parameters[-1].name) for command in run)
        yield replace(step, run=run, parameters=tuple(parameters))


def _renamed(command: str, old: str, new: str) -> str:
    return _in_code(command, lambda code, _: re.sub(rf"\${old}\b", f"${new}", code))
