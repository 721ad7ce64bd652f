"""Notices when a program asks for something of 0.1 to 0.3, warns it, and only then loads `moved`.

This is all that other programs meet. Today's modules get a `__getattr__` for the names that they have lost, and a few
classes get an `OldMember` for each member that they have lost. No function or class is ever replaced by another one.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterable, Sequence
from functools import partial
from importlib.machinery import BuiltinImporter, FrozenImporter, ModuleSpec
from types import FrameType, ModuleType
from typing import TYPE_CHECKING, Any, cast

from hvgui.compatibility.renamed import (
    OLD_FIELDS,
    OLD_KEYWORDS,
    OLD_MEMBERS,
    REMOVED_METHODS,
    OldMember,
    package_of,
    warn_of,
)

if TYPE_CHECKING:
    from importlib.abc import Loader

_RELEASED = ("hvgui.cluster", "hvgui.requests", "hvgui.engine", "hvgui.exchange", "hvgui.lab", "hvgui.simulation")
"""The packages whose modules programs could import."""
_CHANGED_MODULES = {
    f"hvgui.{key.partition(':')[0]}" for key in (*OLD_MEMBERS, *OLD_FIELDS, *OLD_KEYWORDS, *REMOVED_METHODS)
}
_WITHOUT_FILES: tuple[object, ...] = (BuiltinImporter, FrozenImporter)
_WITH_OLD_KEYWORDS: dict[ModuleType, set[str]] = {}
"""The functions and classes of each loaded module that have renamed keywords."""


def _moved() -> ModuleType:
    return importlib.import_module("hvgui.compatibility.moved")


def paths_in(module: ModuleType, keys: Iterable[str]) -> dict[str, str]:
    """Return the keys of a table that belong to a module, by what follows their colon."""
    prefix = f"{module.__name__.removeprefix('hvgui.')}:"
    return {key.removeprefix(prefix): key for key in keys if key.startswith(prefix)}


def find_file(name: str, path: Sequence[str] | None) -> ModuleSpec | None:
    """Find one of today's modules in the package whose `__path__` is given."""
    for finder in sys.meta_path if path else ():
        can_have_it = not isinstance(finder, OldPaths) and finder not in _WITHOUT_FILES and hasattr(finder, "find_spec")
        if can_have_it and (spec := finder.find_spec(name, path)):
            return spec
    return None


def _missing_attribute(module: ModuleType, name: str) -> Any:
    """Find a name that a module doesn't have. This is the `__getattr__` of every released module."""
    if name == "__path__":  # Each `from module import name` asks for it: thousands of times while a lab opens.
        raise AttributeError(name)
    # The import system asks for other special names too, and asks a package for a submodule before it loads it.
    is_special = name.startswith("_") and name != "__all__"
    if is_special or find_file(f"{module.__name__}.{name}", vars(module).get("__path__")):
        raise AttributeError(f"module '{module.__name__}' has no attribute '{name}'")
    return _moved().old_attribute(module, name)


# Members that a class has lost


class RemovedMethod:
    """A method that is gone, and has an adapter in `old_calls`."""

    def __init__(self, key: str) -> None:
        self._key = key

    def __get__(self, instance: object, kind: type) -> Any:
        return _moved().removed_method(self._key).__get__(instance, kind)


def _allow_old_overrides(kind: Any, members: dict[str, str]) -> None:
    """Let a program's subclass override a method by its old name."""

    def init_subclass(subclass: Any, /, **named: Any) -> None:
        super(kind, subclass).__init_subclass__(**named)
        for old, new in members.items():
            if old in vars(subclass) and new not in vars(subclass):
                warn_of(f"{kind.__name__}.{old}")
                setattr(subclass, new, vars(subclass)[old])

    kind.__init_subclass__ = classmethod(init_subclass)


def _add_old_members(module: ModuleType) -> None:
    for table in (OLD_MEMBERS, OLD_FIELDS):
        for owner, key in paths_in(module, table).items():
            kind = vars(module)[owner]
            for old, today in table[key].items():
                setattr(kind, old, OldMember(kind, old, today))
    for owner, key in paths_in(module, OLD_MEMBERS).items():
        _allow_old_overrides(vars(module)[owner], OLD_MEMBERS[key])
    for path, key in paths_in(module, REMOVED_METHODS).items():
        owner, _, method = path.partition(".")
        setattr(vars(module)[owner], method, RemovedMethod(key))


# Functions and methods with renamed keywords


class WatchedModule(ModuleType):
    """Has a function or class adapted in place when code outside hvgui takes it from its module.

    Reading `module.name` is slower for such a module, so one that the engine uses like that must keep its keywords.
    """

    def __getattribute__(self, name: str) -> Any:
        value = super().__getattribute__(name)
        if name in _WITH_OLD_KEYWORDS.get(self, ()) and _is_of_program(sys._getframe(1)):
            _moved().accept_old_keywords(self, name)
        return value


def _is_of_program(caller: FrameType) -> bool:
    # The standard library only asks on behalf of others, as `pickle` does for hvgui's worker processes.
    package = package_of(caller)
    return package != "hvgui" and package not in sys.stdlib_module_names


def _watch_keywords(module: ModuleType) -> None:
    if paths := paths_in(module, OLD_KEYWORDS):
        _WITH_OLD_KEYWORDS[module] = {path.partition(".")[0] for path in paths}
        module.__class__ = WatchedModule


# Importing. The base classes in `importlib.abc` would take longer to import than all the rest of `import hvgui`.


class OldPaths:
    """Finds the modules of the released packages: today's, and an alias module for each one that is gone."""

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Take over loading a module of the released packages."""
        if ".".join(fullname.split(".")[:2]) not in _RELEASED:
            return None
        if spec := find_file(fullname, path):
            spec.loader = cast("Loader", _TodaysLoader(spec.loader))
            return spec
        old_modules = _moved().old_modules()
        if fullname not in old_modules:
            return None
        is_package = any(old.startswith(f"{fullname}.") for old in old_modules)
        return ModuleSpec(fullname, cast("Loader", _AliasLoader()), is_package=is_package)


class _TodaysLoader:
    """Adds the old names to a module once its usual loader has run it."""

    def __init__(self, usual: Any) -> None:
        self._usual = usual

    def __getattr__(self, name: str) -> Any:
        """Tools such as `pyclbr`, `runpy` and `pkgutil` ask a loader for the source, the code or data."""
        # `copy` asks before `_usual` is set.
        return getattr(vars(self).get("_usual"), name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._usual
        self._usual.exec_module(module)
        vars(module).setdefault("__getattr__", partial(_missing_attribute, module))
        if module.__name__ in _CHANGED_MODULES:
            _add_old_members(module)
            _watch_keywords(module)


class _AliasLoader:
    """Fills the alias of a module that is gone from the tables."""

    def create_module(self, spec: ModuleSpec) -> None:
        """Leave it to Python to create the module."""

    def exec_module(self, module: ModuleType) -> None:
        vars(module)["__getattr__"] = partial(_missing_attribute, module)
        _moved().fill_alias_module(module)


def keep_old_paths() -> None:
    """Install the hook, once."""
    if not any(isinstance(finder, OldPaths) for finder in sys.meta_path):
        sys.meta_path.insert(0, OldPaths())
