"""Notices when a program asks for something of 0.1 to 0.3, warns it, and only then loads `moved`.

This is all that other programs meet. Today's modules get a `__getattr__` for the names that they have lost, and a few
classes get an `OldMember` for each member that they have lost. hvgui itself always gets its own functions and classes.
"""

from __future__ import annotations

import importlib
import sys
import warnings
from collections.abc import Container, Iterable, Sequence
from functools import partial
from importlib.machinery import BuiltinImporter, FrozenImporter, ModuleSpec
from operator import attrgetter
from types import FrameType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any, cast

from hvgui.compatibility.renamed import OLD_FIELDS, OLD_KEYWORDS, OLD_MEMBERS, PART_OF_THE_API, STILL_IN_PLACE

if TYPE_CHECKING:
    from importlib.abc import Loader

_RELEASED = ("hvgui.cluster", "hvgui.requests", "hvgui.engine", "hvgui.exchange", "hvgui.lab", "hvgui.simulation")
"""The packages whose modules programs could import."""
_CHANGED_MODULES = {
    f"hvgui.{key.partition(':')[0]}" for key in (*OLD_MEMBERS, *OLD_FIELDS, *OLD_KEYWORDS, *STILL_IN_PLACE)
}
_WITHOUT_FILES: tuple[object, ...] = (BuiltinImporter, FrozenImporter)
_OTHER_ARGUMENTS: dict[ModuleType, set[str]] = {}
"""The functions and classes of each loaded module that took other arguments."""


def _moved() -> ModuleType:
    return importlib.import_module("hvgui.compatibility.moved")


def warn_of(what: str) -> None:
    """Warn at the line of the program that uses something old."""
    own_folder = warn_of.__code__.co_filename.removesuffix("hook.py")
    frame = sys._getframe()
    while frame.f_back and (frame.f_code.co_filename.startswith(own_folder) or _package_of(frame) == "importlib"):
        frame = frame.f_back
    warnings.warn_explicit(
        f"{what} is internal to hvgui, and only kept for programs that were written for 0.1 to 0.3. "
        "Use the API instead: hvgui.Lab and hvgui.simulation.",
        DeprecationWarning,
        frame.f_code.co_filename,
        frame.f_lineno,
        frame.f_globals.get("__name__", "<string>"),
        frame.f_globals.setdefault("__warningregistry__", {}),
    )


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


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


class OldMember:
    """A method or attribute under its old name. It does nothing until it's used."""

    def __init__(self, kind: type, name: str, today: str | property) -> None:
        """`today`: the new name, which may be that of an attribute's attribute, or what takes its place."""
        self._title, self._today = f"{kind.__name__}.{name}", today

    def __get__(self, instance: object, kind: type) -> Any:
        if instance is not None:
            self._warn()
        if isinstance(self._today, property):
            return self if instance is None else self._today.__get__(instance, kind)
        # A program's own method has the new name too, and calls hvgui's with `super()` and the old name.
        own_kind = next(base for base in kind.__mro__ if base.__module__.startswith("hvgui."))
        if isinstance(method := getattr(own_kind, self._today, None), FunctionType):
            return method.__get__(instance, kind)
        return self if instance is None else attrgetter(self._today)(instance)

    def __set__(self, instance: object, value: object) -> None:
        self._warn()
        if isinstance(self._today, property):
            self._today.__set__(instance, value)
        else:
            holder, _, name = self._today.rpartition(".")
            setattr(attrgetter(holder)(instance) if holder else instance, name, value)

    def _warn(self) -> None:
        if self._title not in PART_OF_THE_API:
            warn_of(self._title)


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


# Functions and classes with the same name as before, but other arguments


class WatchedModule(ModuleType):
    """Has a function or class adapted when code outside hvgui takes it from its module. The call would be too late.

    Reading `module.name` is slower for such a module, so one that the engine uses like that must keep its arguments.
    """

    def __getattribute__(self, name: str) -> Any:
        if name in _OTHER_ARGUMENTS.get(self, ()):
            caller = sys._getframe(1)
            if _may_pass_old_arguments(self, name, caller):
                return _moved().with_old_arguments(self, name)
        return super().__getattribute__(name)


def _may_pass_old_arguments(module: ModuleType, name: str, caller: FrameType) -> bool:
    # The standard library only asks on behalf of others, as `pickle` does for hvgui's worker processes.
    if (package := _package_of(caller)) == "hvgui" or package in sys.stdlib_module_names:
        return False
    key = paths_in(module, OLD_FIELDS).get(name)
    if key is None:
        return True
    # A record can't be adapted, only replaced by a subclass. So that takes a sign that the program is an old one.
    is_interactive = hasattr(sys, "ps1")  # The call may not have been typed yet.
    return is_interactive or OldPaths.has_found_old_name or _mentions(caller.f_code.co_consts, OLD_FIELDS[key])


def _mentions(constants: tuple[object, ...], keywords: Container[str]) -> bool:
    """Return whether compiled code has one of these keywords, also in its calls and inner functions."""
    for constant in constants:
        inner = getattr(constant, "co_consts", constant)
        if inner in keywords or (isinstance(inner, tuple) and _mentions(inner, keywords)):
            return True
    return False


def _watch_arguments(module: ModuleType) -> None:
    changed = [*paths_in(module, OLD_KEYWORDS), *paths_in(module, OLD_FIELDS)]
    for path, key in paths_in(module, STILL_IN_PLACE).items():
        owner, _, method = path.rpartition(".")
        if owner and not hasattr(vars(module)[owner], method):
            setattr(vars(module)[owner], method, RemovedMethod(key))
        else:
            changed.append(path)
    if changed:
        _OTHER_ARGUMENTS[module] = {path.partition(".")[0] for path in changed}
        module.__class__ = WatchedModule


def has_other_arguments(module: ModuleType, name: str) -> bool:
    """Return whether a function or class of one of today's modules took other arguments."""
    return name in _OTHER_ARGUMENTS.get(module, ())


class OldPaths:
    """Creates a stand-in for each old module that is gone, and lets today's modules find the names that they lost.

    It has the methods of a finder and of a loader. Their base classes in `importlib.abc` would take longer to import
    than all the rest of `import hvgui`.
    """

    has_found_old_name = False
    """Whether the program has used a module or a name that is gone."""

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Take over loading a module of the released packages."""
        if ".".join(fullname.split(".")[:2]) not in _RELEASED:
            return None
        if spec := find_file(fullname, path):
            spec.loader_state, spec.loader = spec.loader, cast("Loader", self)
            return spec
        old_modules = _moved().old_modules()
        if fullname not in old_modules:
            return None
        is_package = any(old.startswith(f"{fullname}.") for old in old_modules)
        return ModuleSpec(fullname, cast("Loader", self), is_package=is_package)

    def create_module(self, spec: ModuleSpec) -> None:
        """Leave it to Python to create the module."""

    def exec_module(self, module: ModuleType) -> None:
        """Run the module's file, or else fill it from the tables."""
        spec = module.__spec__
        missing_attribute = partial(_missing_attribute, module)
        if spec is None or spec.loader_state is None:
            vars(module)["__getattr__"] = missing_attribute
            _moved().fill_old_module(module)
            return
        loader = module.__loader__ = spec.loader = spec.loader_state
        spec.loader_state = None
        loader.exec_module(module)
        vars(module).setdefault("__getattr__", missing_attribute)
        if module.__name__ in _CHANGED_MODULES:
            _add_old_members(module)
            _watch_arguments(module)


def keep_old_paths() -> None:
    """Install the hook, once."""
    if not any(isinstance(finder, OldPaths) for finder in sys.meta_path):
        sys.meta_path.insert(0, OldPaths())
