"""Finds the codes that the source compares, and those that it makes, without running it.

A code is made where it's passed to a parameter or field named `code`. It's compared where it meets
something named `code` or `codes`, or stands in a table's column of codes. Constants are followed across modules.
"""

import ast
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

_CODE = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]+)*")
_NAME_ENDINGS = ("code", "codes")
_MAKING_PARAMETERS = {"code", "observed_code", "doubted_code"}
_COMPARING_PARAMETERS = {"codes", "told_as", "foretold_as", "confirmed_by", "refusal_code"}
_SEARCHES = {"always_refused", "fix_for", "remark_with"}
"""Functions whose parameter `code` is looked for, and makes nothing."""
_BLIND_SPOTS = {"JobBlindSpot", "_unread_spot"}
"""What creates a blind spot. Its codes are no problem's, so only a job's conditions can wait for them."""
_CONDITIONS = "hvgui.requests.conditions."
_COMPARING_METHODS = {"get", "isdisjoint", "intersection", "issubset", "issuperset"}
_COLLECTIONS = {"frozenset", "set", "tuple", "fromkeys"}
_PARTS: dict[type, Callable[[Any], list[ast.expr]]] = {
    **dict.fromkeys((ast.Tuple, ast.List, ast.Set), lambda node: node.elts),
    **dict.fromkeys((ast.SetComp, ast.ListComp, ast.GeneratorExp), lambda node: [node.elt]),
    # `**other` has no key.
    ast.Dict: lambda node: [key or other for key, other in zip(node.keys, node.values, strict=True)],
    ast.Call: lambda node: node.args[:1] if _name_of(node.func) in _COLLECTIONS else [],
    ast.BinOp: lambda node: [node.left, node.right],
    ast.IfExp: lambda node: [node.body, node.orelse],
    ast.BoolOp: lambda node: node.values,
    ast.Starred: lambda node: [node.value],
}


class _Argument(NamedTuple):
    module: str
    function: str
    place: int | str | None
    """The argument's position or keyword."""
    value: ast.expr


class CodeIndex:
    """Collects what modules do with codes. Add all modules first, and then ask."""

    def __init__(self) -> None:
        self._values: dict[tuple[str, str], list[ast.expr]] = defaultdict(list)
        """What is assigned to a name of a module."""
        self._imports: dict[tuple[str, str], tuple[str, str]] = {}
        self._parameters: dict[tuple[str, int | str | None], set[str]] = defaultdict(set)
        """The names of the parameters for codes, by function and position."""
        self._bases: dict[str, str] = {}
        self._arguments: list[_Argument] = []
        self._compared: list[tuple[str, ast.expr]] = []
        self._module = ""

    def add_module(self, module: str, nodes: Iterable[ast.AST]) -> None:
        """Read all nodes of a module. Only those that may hold a code are kept."""
        self._module = module
        readers = {
            ast.ImportFrom: self._read_import,
            ast.Assign: self._read_assignment,
            ast.AnnAssign: self._read_annotated,
            ast.For: self._read_loop,
            ast.comprehension: self._read_loop,
            ast.FunctionDef: self._read_function,
            ast.ClassDef: self._read_class,
            ast.Call: self._read_call,
            ast.Match: self._read_match,
            ast.Compare: lambda node: self._note_comparison(node.left, *node.comparators),
            ast.BinOp: lambda node: self._note_comparison(node.left, node.right),
            ast.Subscript: lambda node: self._note_comparison(node.value, node.slice),
        }
        for node in nodes:
            if type(node) in readers:
                readers[type(node)](node)

    def find_dead_codes(self) -> dict[str, str]:
        """Return each code that is compared but never made, with a module that compares it."""
        made: set[str] = set()
        of_blind_spots: set[str] = set()
        compared = list(self._compared)
        for argument in self._arguments:
            names = self._find_parameters(argument.function, argument.place)
            if argument.function in _BLIND_SPOTS:
                of_blind_spots.update(self._find_codes(argument.module, argument.value))
            elif argument.function in _SEARCHES or names & _COMPARING_PARAMETERS:
                compared.append((argument.module, argument.value))
            elif names & _MAKING_PARAMETERS:
                made.update(self._find_codes(argument.module, argument.value))
        dead: dict[str, str] = {}
        for module, value in compared:
            codes = set(self._find_codes(module, value)) - made
            if module.startswith(_CONDITIONS):
                codes -= of_blind_spots
            dead.update(dict.fromkeys(codes, module))
        return dead

    def _find_parameters(self, function: str, place: int | str | None) -> set[str]:
        if isinstance(place, str):
            return {place}
        names = self._parameters.get((function, place), set())
        if not names and function in self._bases:
            return self._find_parameters(self._bases[function], place)
        return names

    def _find_codes(self, module: str, value: ast.expr, seen: tuple[ast.expr, ...] = ()) -> Iterator[str]:
        """Yield the codes that an expression stands for."""
        if value in seen:
            return
        if isinstance(value, ast.Constant):
            if _may_hold_codes(value):
                yield value.value
            return
        if isinstance(value, ast.Name):
            module, name = self._imports.get((module, value.id), (module, value.id))
            parts = self._values.get((module, name), [])
        elif isinstance(value, ast.Attribute):
            # Only a module's constant is found. The members of enums are left to mypy.
            module = ".".join(self._imports.get((module, _name_of(value.value)), ()))
            parts = self._values.get((module, value.attr), [])
        else:
            parts = _parts_of(value)
        for part in parts:
            yield from self._find_codes(module, part, (*seen, value))

    def _read_import(self, node: ast.ImportFrom) -> None:
        for alias in node.names:
            self._imports[self._module, alias.asname or alias.name] = (node.module or "", alias.name)

    def _read_assignment(self, node: ast.Assign) -> None:
        self._note_value(node.targets[0], node.value)

    def _read_annotated(self, node: ast.AnnAssign) -> None:
        if node.value is None:
            return
        self._note_value(node.target, node.value)
        annotation = getattr(node.annotation, "slice", node.annotation)  # The inside of a `ClassVar`.
        if _name_of(annotation) == "Facts":
            rows = (part for part in ast.walk(node.value) if isinstance(part, ast.Tuple))
            self._compared += [(self._module, row) for row in rows]

    def _read_loop(self, node: ast.For | ast.comprehension) -> None:
        if _is_code(node.target):
            self._note_value(node.target, node.iter)

    def _note_value(self, target: ast.expr, value: ast.expr) -> None:
        if isinstance(target, ast.Tuple) and isinstance(value, ast.Tuple):
            for pair in zip(target.elts, value.elts, strict=False):
                self._note_value(*pair)
        elif isinstance(target, ast.Name) and _may_hold_codes(value):
            self._values[self._module, target.id].append(value)

    def _read_function(self, node: ast.FunctionDef) -> None:
        if node.name != "__init__":
            self._note_parameters(node.name, _parameters_of(node))

    def _read_class(self, node: ast.ClassDef) -> None:
        names = [_name_of(field.target) for field in node.body if isinstance(field, ast.AnnAssign)]
        self._note_parameters(node.name, names)
        for member in node.body:
            if isinstance(member, ast.FunctionDef) and member.name == "__init__":
                self._note_parameters(node.name, _parameters_of(member))
        if node.bases and isinstance(node.bases[0], ast.Name):
            self._bases[node.name] = node.bases[0].id

    def _note_parameters(self, function: str, names: list[str]) -> None:
        for position, name in enumerate(names):
            if name in _MAKING_PARAMETERS or name in _COMPARING_PARAMETERS:
                self._parameters[function, position].add(name)

    def _read_call(self, node: ast.Call) -> None:
        function = _name_of(node.func)
        if function in _COMPARING_METHODS and isinstance(node.func, ast.Attribute):
            self._note_comparison(node.func.value, *node.args[:1])
        for position, value in enumerate(node.args):
            if _may_hold_codes(value):
                self._arguments.append(_Argument(self._module, function, position, value))
        for keyword in node.keywords:
            if _may_hold_codes(keyword.value):
                self._arguments.append(_Argument(self._module, function, keyword.arg, keyword.value))

    def _read_match(self, node: ast.Match) -> None:
        patterns = [part for case in node.cases for part in ast.walk(case.pattern)]
        if not _is_code(node.subject):
            # As in `case Problem(code="busy")`.
            patterns = [part for pattern in patterns for part in _walk_code_field(pattern)]
        self._compared += [(self._module, part.value) for part in patterns if isinstance(part, ast.MatchValue)]

    def _note_comparison(self, *sides: ast.expr) -> None:
        if any(map(_is_code, sides)):
            self._compared += [(self._module, side) for side in sides]


def _walk_code_field(pattern: ast.AST) -> Iterator[ast.AST]:
    if isinstance(pattern, ast.MatchClass) and "code" in pattern.kwd_attrs:
        yield from ast.walk(pattern.kwd_patterns[pattern.kwd_attrs.index("code")])


def _parameters_of(function: ast.FunctionDef) -> list[str]:
    return [parameter.arg for parameter in function.args.args if parameter.arg not in ("self", "cls")]


def _name_of(value: ast.expr) -> str:
    return getattr(value, "id", "") or getattr(value, "attr", "")


def _is_code(value: ast.expr) -> bool:
    """Whether an expression is the code of something, or several codes."""
    if name := _name_of(value):
        return name.endswith(_NAME_ENDINGS)
    return any(map(_is_code, _parts_of(value)))


def _may_hold_codes(value: ast.expr) -> bool:
    if name := _name_of(value):
        return name.isupper() or name.endswith(_NAME_ENDINGS)
    if isinstance(value, ast.Constant):
        return isinstance(value.value, str) and _CODE.fullmatch(value.value) is not None
    return any(map(_may_hold_codes, _parts_of(value)))


def _parts_of(value: ast.expr) -> list[ast.expr]:
    """Return the members of a collection, the keys of a dictionary, or the alternatives of a choice."""
    find_parts = _PARTS.get(type(value))
    return find_parts(value) if find_parts else []
