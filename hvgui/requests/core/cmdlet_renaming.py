"""Finds the commands in PowerShell, outside its strings and comments, and gives them other names."""

import re
from collections.abc import Callable

# PowerShell treats typographic quotes as ordinary ones. A doubled quote reads here as two strings in a row.
_SINGLE = "'\u2018\u2019\u201a\u201b"
_DOUBLE = '"\u201c\u201d\u201e'
_IN_CODE = re.compile(
    rf"""
    (?=[<\#`()A-Z{_SINGLE}{_DOUBLE}])  # What a token can begin with. Asking this first halves the time.
    (?:
        <\#.*?\#> | \#[^\r\n]* | [{_SINGLE}][^{_SINGLE}]*[{_SINGLE}] | `.
        | (?P<quote>[{_DOUBLE}]) | (?P<open>\() | (?P<close>\))
        | (?<![\w\\$.:-]) (?P<cmdlet>[A-Z][A-Za-z]+-[A-Z][A-Za-z]+) (?![\w\\.-])
    )
    """,
    re.VERBOSE | re.DOTALL,
)
_IN_STRING = re.compile(rf"`.|(?P<close>[{_DOUBLE}])|(?P<open>\$\()", re.DOTALL)
"""In double quotes, only `$(...)` is code."""


def with_cmdlets_renamed(text: str, new_name: Callable[[str], str]) -> str:
    """Return PowerShell with a new name for each command. Strings and comments stay as they are."""
    pieces = []
    copied_to = position = 0
    nesting = [_IN_CODE]
    while token := nesting[-1].search(text, position):
        position = token.end()
        match token.lastgroup:
            case "cmdlet":
                pieces += [text[copied_to : token.start()], new_name(token[0])]
                copied_to = position
            case "quote":
                nesting.append(_IN_STRING)
            case "open":
                nesting.append(_IN_CODE)
            case "close" if len(nesting) > 1:
                nesting.pop()
    return "".join(pieces) + text[copied_to:]
