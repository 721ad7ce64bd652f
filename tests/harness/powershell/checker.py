"""Checks generated PowerShell by parsing it and binding each command to a parameter set of its release.

These are errors: an unknown command or parameter, parameters from different sets, a missing mandatory parameter, and an
object piped into a command that takes no input. Each error names the command.
"""

import functools
import re
from collections.abc import Iterator
from typing import NamedTuple

import tree_sitter
import tree_sitter_powershell

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.core.cmdlet_modules import qualified
from tests.harness.powershell.releases import SWITCHES, WINDOWS, WINDOWS_SINCE_2012, Parameter, ParameterSet, sets_of

_LANGUAGE = tree_sitter.Language(tree_sitter_powershell.language())
_DOUBLED = re.compile("(['\u2018\u2019\u201a\u201b])['\u2018\u2019\u201a\u201b]")
_PATTERN = re.compile(r"[*?\[\]]")
_ANYTHING = "anything"
"""The type of a pipeline's objects if it can't be inferred."""
_PASSES_ON = {"Where-Object", "Sort-Object", "Select-Object", "Confirm-One"}
_MADE_OF = {
    "VM": "VirtualMachine",
    "VMSnapshot": "VMSnapshot",
    "VMNetworkAdapter": "VMNetworkAdapter",
    "VMHardDiskDrive": "HardDiskDrive",
    "VMDvdDrive": "DvdDrive",
    "VMScsiController": "VMScsiController",
    "VMSwitch": "VMSwitch",
    "VMAssignableDevice": "VMAssignedDevice",
    "VMGpuPartitionAdapter": "VMGpuPartitionAdapter",
    "VMFibreChannelHba": "VMFibreChannelHba",
    "VMIntegrationService": "VMIntegrationComponent",
}
"""The output types of the Hyper-V cmdlets, by noun."""
_COMMON = {"confirm", "whatif", "erroraction", "errorvariable", "warningaction"}
"""Parameters that every command has."""
_BUILT_IN_NOUNS = """
    Alias ChildItem Command Computer Connection Content Date Host Item Json Location Module Null Object Path PSSession
    PSSessionOption Service Sleep StrictMode Warning WinEvent WmiObject
"""


class InvalidScriptError(AssertionError):
    """PowerShell of that release wouldn't run the text."""


class _Call(NamedTuple):
    """A command as it is written."""

    name: str
    named: dict[str, tree_sitter.Node | None]
    """Values by lowercase parameter name. None for a switch."""
    positional: list[tree_sitter.Node]
    piped: str
    """The type of its pipeline input, or empty."""


def literals(text: str) -> list[str]:
    """Return the value of every string literal in a text."""
    return [_literal_value(node) for node in _walk(_parsed(text)) if node.type == "string_literal"]


def code(text: str) -> str:
    """The text without its string literals and comments."""
    raw, found, place = text.encode(), [], 0
    for node in _walk(_parsed(text)):
        if node.type in ("string_literal", "comment"):
            found.append(raw[place : node.start_byte])
            place = node.end_byte
    return b" ".join([*found, raw[place:]]).decode()


def unqualified_cmdlets(text: str) -> set[str]:
    """Return the commands that a text calls without a module, except for its own and those of PowerShell itself."""
    nodes = list(_walk(_parsed(text)))
    own = {_text(node.children[1]).strip() for node in nodes if node.type == "function_statement"}
    called = {_text(node.children[0]) for node in nodes if node.type == "command"} - own - {"&", "."}
    return {name for name in called if "\\" not in name and name.partition("-")[2] not in _BUILT_IN_NOUNS.split()}


def check_powershell(text: str, profile: str) -> None:
    """Raise InvalidScriptError unless PowerShell on that platform would accept every command in a text."""
    nodes = list(_walk(_parsed(text)))
    own = {_text(node.children[1]).strip() for node in nodes if node.type == "function_statement"}
    for node in nodes:
        if node.type == "command" and _text(node.children[0]) not in {"&", *own}:
            _bind(_given(node, profile), profile, text)
    if missed := unqualified_cmdlets(qualified(text)):
        raise InvalidScriptError(f"Add the module of {sorted(missed)} to hvgui/requests/core/cmdlet_modules.py.")


@functools.lru_cache(maxsize=4096)
def _parsed(text: str) -> tree_sitter.Node:
    # Unlike PowerShell, the grammar only knows `4mb`.
    text = re.sub(r"(?<=\d)MB\b", "mb", text)
    # The grammar requires at least one statement besides comments.
    root = tree_sitter.Parser(_LANGUAGE).parse(f"{text}\n$null".encode()).root_node
    if root.has_error:
        lines = f"{text}\n$null".split("\n")
        wrong = [lines[one.start_point[0]] for one in _walk(root) if one.is_error or one.is_missing]
        raise InvalidScriptError(f"This can't be parsed: {list(dict.fromkeys(wrong))}")
    return root


def _walk(node: tree_sitter.Node) -> Iterator[tree_sitter.Node]:
    waiting = [node]
    while waiting:
        one = waiting.pop()
        yield one
        if one.type != "string_literal" or b"$" in (one.text or b""):
            waiting.extend(reversed(one.children))


def _literal_value(node: tree_sitter.Node) -> str:
    text = (node.text or b"").decode()
    return _DOUBLED.sub(r"\1", text[1:-1]) if text[0] == "'" else text[1:-1]


def _text(node: tree_sitter.Node) -> str:
    return (node.text or b"").decode()


# Commands as they are written


def _given(node: tree_sitter.Node, profile: str) -> _Call:
    name = _text(node.children[0]).rpartition("\\")[2]
    named: dict[str, tree_sitter.Node | None] = {}
    positional: list[tree_sitter.Node] = []
    parameter, is_bound = "", False
    elements = next((one.children for one in node.children if one.type == "command_elements"), [])
    for one in elements:
        if one.type == "command_argument_sep":
            is_bound = ":" in _text(one)
        elif one.type == "command_parameter":
            parameter = _text(one)[1:].lower()
            if parameter in named:
                raise InvalidScriptError(f"{name} has -{parameter} twice.")
            named[parameter] = None
        elif parameter and named[parameter] is None and (is_bound or not _is_switch(name, parameter, profile)):
            named[parameter] = one
        else:
            positional.append(one)
    return _Call(name, named, positional, _piped(node, profile))


def _is_switch(name: str, parameter: str, profile: str) -> bool:
    if name in WINDOWS:
        return parameter.capitalize() in SWITCHES
    return any(
        parameter in one.parameters and one.parameters[parameter].type == "Switch"
        for one in sets_of(name, profile) or ()
    )


def _piped(node: tree_sitter.Node, profile: str) -> str:
    """Return the output type of the preceding commands in the pipeline."""
    before = [one for one in (node.parent.children if node.parent else []) if one.end_byte <= node.start_byte]
    steps = [one for one in before if one.type != "|"]
    while steps and steps[-1].type == "command" and _text(steps[-1].children[0]) in _PASSES_ON:
        steps.pop()
    if not steps or not [one for one in before if one.type == "|"]:
        return ""
    if steps[-1].type != "command":
        return _ANYTHING
    given = _given(steps[-1], profile)
    verb, _, noun = given.name.partition("-")
    if given.name in WINDOWS or sets_of(given.name, profile) is None:
        return _ANYTHING
    if verb not in ("Get", "New", "Import") and "passthru" not in given.named and "Cluster" not in noun:
        raise InvalidScriptError(f"{given.name} puts nothing into the pipeline without -Passthru.")
    return _MADE_OF.get(noun, noun if noun.startswith("VM") else "PSObject")


# Binding


def _bind(given: _Call, profile: str, text: str) -> None:
    if given.name in WINDOWS:
        known = WINDOWS[given.name] + " " + WINDOWS_SINCE_2012.get(given.name, "") * PROFILES[profile].features.drain
        wrong = [one for one in given.named if one not in known.lower().split() and one not in _COMMON]
        if wrong:
            raise InvalidScriptError(f"{given.name} has no -{wrong[0]} on {profile}: {text}")
        return
    sets = sets_of(given.name, profile)
    if sets is None:
        raise InvalidScriptError(
            f"{profile} has no {given.name}: {text}\nWrite a comment that describes the manual step there (see "
            "hvgui/requests/core/powershell.py), or add the cmdlet to tests/harness/powershell/releases.py."
        )
    fits = [(one, bound) for one in sets if (bound := _bound(given, one)) is not None]
    if len(fits) > 1:
        fits = [one for one in fits if one[0].is_default] or fits
    if given.piped == _ANYTHING:
        fits = fits[:1]  # depends on the input type; the runbook tests run it
    if len(fits) != 1:
        how = "no parameter set" if not fits else f"{len(fits)} parameter sets"
        raise InvalidScriptError(f"{given.name} fits {how} of {profile}: {text}")
    _check_patterns(given, fits[0][1], text)


def _bound(given: _Call, one: ParameterSet) -> dict[str, tree_sitter.Node | None] | None:
    """Return the value of each parameter in a set, or None if the command doesn't match the set."""
    bound = {name: value for name, value in given.named.items() if name not in _COMMON}
    if not set(bound) <= set(one.parameters):
        return None
    free = [name for name, parameter in one.parameters.items() if parameter.positional and name not in bound]
    if len(given.positional) > len(free):
        return None
    bound.update(zip(free, given.positional, strict=False))
    if given.piped:
        taker = next((p for name, p in one.parameters.items() if name not in bound and _takes(p, given.piped)), None)
        if taker is None:
            return None
        bound[taker.name.lower()] = None
    return bound if all(name in bound for name, p in one.parameters.items() if p.mandatory) else None


def _takes(parameter: Parameter, piped: str) -> bool:
    """Whether a parameter takes an object from the pipeline."""
    if piped == _ANYTHING:
        return parameter.name == "InputObject" or parameter.element in {*_MADE_OF.values()}
    return parameter.name == "InputObject" if piped == "PSObject" else parameter.element == piped


def _check_patterns(given: _Call, bound: dict[str, tree_sitter.Node | None], text: str) -> None:
    """Names of existing objects are wildcard patterns. Names of new objects are literal."""
    if given.name.partition("-")[0] in ("New", "Add") or given.name in ("Start-Cluster", "Start-ClusterNode"):
        return
    for name in ("name", "vmname", "id"):
        value = bound.get(name)
        if value is not None and any(_PATTERN.search(one) for one in literals(_text(value))):
            raise InvalidScriptError(
                f"{given.name} would read -{name} as a pattern: {text}\nUse `on` or `get` of powershell.py."
            )
