"""Finds the commands in a step's script that change or lose something. Names and comments never count."""

import re
from collections.abc import Iterable

from hvgui.exchange.runbook.core.plan import code_of

_CHANGING = re.compile(r"\b(?!(?:Get|Where|ForEach|Select|Confirm)-)[a-z]+-[a-z]\w+", re.IGNORECASE)
"""Matches the commands that may change something: all but those with a verb that is known to be harmless."""
_FORCING = re.compile(r"(?<= )-(?:TurnOff|Force|Save|AsJob)\w*", re.IGNORECASE)
"""Matches the switches that stop a VM without its guest, or that answer Hyper-V's question whether to do so."""
_LOSING = re.compile(
    r"\b(?:Remove|Restore|Restart|Reset|Format)-[a-z]\w+|\bStop-(?:Cluster|Computer)\w*", re.IGNORECASE
)


def _find(pattern: re.Pattern[str], lines: Iterable[str]) -> list[str]:
    return [found for line in lines for found in pattern.findall(code_of(line))]


def changing_commands(lines: Iterable[str]) -> list[str]:
    """Return the commands that may change something, each as often as it's written."""
    return _find(_CHANGING, lines)


def count_changes(script: str) -> int:
    """Return how many commands of a script may change something. One that is in both branches of an `if` runs once."""
    count = 0
    above: list[str] = []
    for line in code_of(script).splitlines():
        commands = _CHANGING.findall(line)
        is_alternative = line.lstrip().startswith("else ") and commands == above
        count += 0 if is_alternative else len(commands)
        above = commands
    return count


def forcing_switches(lines: Iterable[str]) -> set[str]:
    """Return the switches that override a guest or a question."""
    return set(_find(_FORCING, lines))


def losing_commands(lines: Iterable[str]) -> set[str]:
    """Return the commands and switches that can lose data, a checkpoint or the memory of a VM."""
    lines = tuple(lines)
    stopping = [line for line in lines if "stop-vm" in code_of(line).lower()]
    return {*_find(_LOSING, lines), *forcing_switches(stopping)}
