"""Resolves `lazy` imports one module per step, so that the window can answer in between."""

import importlib.util
import sys
from collections.abc import Callable, Iterator
from itertools import pairwise
from opcode import opmap
from types import CodeType
from typing import NamedTuple

_LAZY_BIT = 1
_NAME_SHIFT = 2
"""The argument of `IMPORT_NAME` has two flags below the index of its name, as the manual of `dis` says."""


class _Import(NamedTuple):
    """One name that an import statement binds."""

    bound_name: str
    module: str
    member: str
    is_lazy: bool


def importing(names: Callable[[], object]) -> Iterator[None]:
    """Import what a lambda names, each module after those that it needs: `importing(lambda: (VmPage, SummaryTab))`."""
    if not hasattr(sys, "lazy_modules"):  # The copy for Wine has no lazy imports.
        return
    by_name = {one.bound_name: one for one in _imports_of(names.__module__)}
    for name in names.__code__.co_names:
        if name in by_name:
            yield from _importing(by_name[name], set())


def _importing(statement: _Import, begun: set[str]) -> Iterator[None]:
    # Another library comes with the module that needs it, which may only want it on one system.
    if statement.module.startswith("hvgui."):
        yield from _importing_module(statement.module, begun)
        is_package = hasattr(sys.modules.get(statement.module), "__path__")
        submodule = f"{statement.module}.{statement.member}"
        if is_package and statement.member and importlib.util.find_spec(submodule):
            yield from _importing_module(submodule, begun)


def _importing_module(module: str, begun: set[str]) -> Iterator[None]:
    if module in sys.modules or module in begun:
        return
    begun.add(module)
    for one in _imports_of(module):
        if not one.is_lazy:
            yield from _importing(one, begun)
    importlib.import_module(module)  # noqa: TID251  an import statement has named it
    yield


def _imports_of(module: str) -> Iterator[_Import]:
    """Yield the imports at the head of a module without running it. Those for type checking aren't among them."""
    spec = importlib.util.find_spec(module)
    get_code = getattr(spec and spec.loader, "get_code", None)
    if get_code is None:
        return
    code: CodeType = get_code(module)
    source = ""
    member = ""
    is_lazy = False
    for (before, _), (operation, argument) in pairwise(_instructions(code)):
        if operation == opmap["IMPORT_NAME"]:
            source = code.co_names[argument >> _NAME_SHIFT]
            member = ""
            is_lazy = bool(argument & _LAZY_BIT)
        elif operation == opmap["IMPORT_FROM"]:
            member = code.co_names[argument]
        elif operation == opmap["STORE_NAME"] and before in (opmap["IMPORT_NAME"], opmap["IMPORT_FROM"]):
            yield _Import(code.co_names[argument], source, member, is_lazy)
        elif operation == opmap["LOAD_NAME"]:
            return


def _instructions(code: CodeType) -> Iterator[tuple[int, int]]:
    """Yield operations and their arguments. `dis` would take longer than importing the module."""
    high_bits = 0
    for operation, low_bits in zip(code.co_code[::2], code.co_code[1::2], strict=True):
        argument = high_bits | low_bits
        high_bits = argument << 8 if operation == opmap["EXTENDED_ARG"] else 0
        if not high_bits:
            yield operation, argument
