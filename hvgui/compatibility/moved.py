"""Finds the modules and names of earlier releases, and adapts what took other arguments. `hook` loads it when needed.

`resources/old_names.json` says where everything went. Under each old module it lists today's modules, each with the
names that it took over (`Old=New` for one that was renamed). Names that aren't listed are in the first of these
modules. `old_calls` has the adapters, and `renamed` the renamed members and keyword arguments.
"""

from __future__ import annotations

import importlib
import inspect
import json
from collections.abc import Callable
from functools import cache, wraps
from types import FunctionType, ModuleType
from typing import Any, cast

from hvgui.compatibility.hook import paths_in
from hvgui.compatibility.old_calls import CALLS, SAME_NAMES, VALUES, SameName
from hvgui.compatibility.renamed import OLD_KEYWORDS, warn_of
from hvgui.shipped import shipped_file

_NOT_FOUND = object()


@cache
def old_modules() -> dict[str, dict[str, str]]:
    """Return the table of old names."""
    return cast("dict[str, dict[str, str]]", json.loads(shipped_file("old_names.json").read_text(encoding="utf-8")))


@cache
def old_names(module: str) -> dict[str, tuple[str, str]]:
    """Return today's module and name for each name that the table lists under an old module."""
    return {
        entry.partition("=")[0]: (today, entry.rpartition("=")[2])
        for today, entries in old_modules().get(module, {}).items()
        for entry in entries.split()
    }


def fill_alias_module(module: ModuleType) -> None:
    """Prepare the alias of a module that is gone. It finds most of its names only when they're asked for."""
    warn_of(module.__name__)
    for path, key in paths_in(module, SAME_NAMES).items():
        owner, _, name = path.rpartition(".")
        if owner:
            kind = _lost_name(module, owner)
            setattr(kind, name, _either_function(getattr(kind, name, None), SAME_NAMES[key]))
        else:
            present = _lost_name(module, name)
            either = _either_class if isinstance(present, type) else _either_function
            setattr(module, name, either(present, SAME_NAMES[key]))


def old_attribute(module: ModuleType, name: str) -> Any:
    """Return a name that a module doesn't have anymore, with a warning."""
    old = module.__name__
    if name == "__all__" and old in old_modules():  # for `import *`
        public = (name for name in vars(_successor(old)) if not name.startswith("_"))
        return [*public, *old_names(old), *paths_in(module, CALLS), *paths_in(module, VALUES)]
    if name not in old_names(old) and f"{old}.{name}" in old_modules():
        return importlib.import_module(f"{old}.{name}")
    value = _lost_name(module, name)
    if value is _NOT_FOUND:
        raise AttributeError(f"module '{old}' has no attribute '{name}'")
    # With the same text as at the import of a module that is gone, Python shows one warning for a line.
    warn_of(f"{old}.{name}" if "__file__" in vars(module) else old)
    return value


def _lost_name(module: ModuleType, name: str) -> Any:
    old = module.__name__
    key = f"{old.removeprefix('hvgui.')}:{name}"
    if key in CALLS:
        return CALLS[key]
    if key in VALUES:
        return VALUES[key]()
    if name in old_names(old):
        path, name = old_names(old)[name]
        today = importlib.import_module(path)
    elif name not in vars(today := _successor(old)):
        return _NOT_FOUND
    accept_old_keywords(today, name)
    return getattr(today, name)


def _successor(old: str) -> ModuleType:
    """Return the module that has the names of an old one that the table doesn't list."""
    return importlib.import_module(next(iter(old_modules().get(old, [old]))))


# Other arguments


def accept_old_keywords(module: ModuleType, name: str) -> None:
    """Let a function or class of one of today's modules take its old keywords too, if it has any."""
    present = vars(module).get(name)
    if getattr(present, "__module__", None) != module.__name__:
        return  # A program has replaced it.
    for path, key in paths_in(module, OLD_KEYWORDS).items():
        if path.partition(".")[0] == name:
            _adapt_once(present, key)


@cache
def _adapt_once(present: Any, key: str) -> None:
    """Change a function or class in place, so that it stays the object that others have imported, and can pickle."""
    method = key.partition(":")[2].partition(".")[2]
    if method:
        _adapt_method(present, method, OLD_KEYWORDS[key])
    else:
        _adapt_function(present, OLD_KEYWORDS[key])


@cache
def removed_method(key: str) -> Callable[..., Any]:
    """Return the adapter of a method that its class doesn't have anymore."""
    method = _either_function(None, SAME_NAMES[key])
    method.__qualname__ = key.partition(":")[2]
    return method


def _adapt_method(kind: type, name: str, keywords: dict[str, str]) -> None:
    wrapper = _taking_old_keywords(keywords, getattr(kind, name))
    setattr(kind, name, staticmethod(wrapper) if isinstance(vars(kind).get(name), staticmethod) else wrapper)


def _adapt_function(function: FunctionType, keywords: dict[str, str]) -> None:
    """Move the body of a function to a copy, and let the function call the wrapped copy."""
    body = FunctionType(function.__code__, function.__globals__, function.__name__, function.__defaults__)
    body.__kwdefaults__, body.__annotations__ = function.__kwdefaults__, function.__annotations__
    wrapper = _taking_old_keywords(keywords, body)
    vars(function).update(vars(wrapper))  # With these, `inspect` finds its signature and its source.
    function.__code__, function.__kwdefaults__ = _call_wrapper.__code__, {"_wrapper": wrapper}
    function.__defaults__ = None


def _call_wrapper(*values: Any, _wrapper: Callable[..., Any], **named: Any) -> Any:
    return _wrapper(*values, **named)


def _either_function(present: Any, same: SameName) -> Callable[..., Any]:
    """Return a function that takes both the old arguments and today's."""
    is_gone = present is None or present is _NOT_FOUND

    def either(*values: Any, **named: Any) -> Any:
        if not same.is_old(values, named):
            return present(*values, **named)
        warn_of(f"This call of {either.__qualname__}")
        return same.adapter(*values, **named)

    for name in ("__module__", "__name__", "__qualname__", "__doc__"):
        setattr(either, name, getattr(same.adapter if is_gone else present, name))
    return either


def _either_class(present: Any, same: SameName) -> Any:
    """Return the adapter of a class for an alias module: a subclass that counts as it, but takes old arguments."""
    either = _either_function(present, same)
    usual: Any = type(present)

    def itself(kind: Any) -> Any:
        """The subclasses that a program derives from the adapter only count as themselves."""
        return present if kind.__base__ is present else kind

    def call(kind: Any, /, *values: Any, **named: Any) -> Any:
        if same.is_old(values, named):
            return either(*values, **named)
        return usual.__call__(itself(kind), *values, **named)

    members = {
        "__call__": call,
        "__signature__": property(lambda _kind: inspect.signature(either)),
        "__instancecheck__": lambda kind, value: usual.__instancecheck__(itself(kind), value),
        "__subclasscheck__": lambda kind, other: usual.__subclasscheck__(itself(kind), other),
    }
    metaclass = type("ClassAdapter", (usual,), members)
    return metaclass(present.__name__, (present,), {"__module__": present.__module__, "__doc__": present.__doc__})


def _taking_old_keywords(keywords: dict[str, str], function: Callable[..., Any]) -> Callable[..., Any]:
    vars(function)["__signature__"] = _signature_with_old_keywords(function, keywords)

    @wraps(function)
    def renaming(*values: Any, **named: Any) -> Any:
        for old in named.keys() & keywords.keys():
            warn_of(f"The keyword '{old}' of {function.__qualname__}")
        return function(*values, **{keywords.get(name, name): value for name, value in named.items()})

    return renaming


def _signature_with_old_keywords(function: Callable[..., Any], keywords: dict[str, str]) -> inspect.Signature:
    """Return what `help` shows: the parameters with their released names, followed by today's names as keywords."""
    signature = inspect.signature(function)
    today = signature.parameters
    old_by_new = {new: old for old, new in keywords.items()}
    released = [parameter.replace(name=old_by_new.get(name, name)) for name, parameter in today.items()]
    renamed = [today[name].replace(kind=inspect.Parameter.KEYWORD_ONLY, default=...) for name in old_by_new]
    return signature.replace(parameters=sorted((*released, *renamed), key=lambda parameter: parameter.kind))
