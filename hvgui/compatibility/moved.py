"""Finds the modules and names of earlier releases, and adapts what took other arguments. `hook` loads it when needed.

`resources/old_names.json` says where everything went. Under each old module it lists today's modules, each with the
names that it took over (`Old=New` for one that was renamed). Names that aren't listed are in the first of these
modules. `old_calls` has the adapters, and `renamed` the renamed members and keyword arguments.
"""

from __future__ import annotations

import copyreg
import importlib
import inspect
import json
from collections.abc import Callable
from functools import cache, partial
from types import FunctionType, ModuleType
from typing import Any, cast

from hvgui.compatibility.hook import OldPaths, RemovedMethod, has_other_arguments, paths_in, warn_of
from hvgui.compatibility.old_calls import CALLS, SAME_NAMES, VALUES, SameName, now
from hvgui.compatibility.renamed import OLD_FIELDS, OLD_KEYWORDS
from hvgui.shipped import shipped_file

_NOT_FOUND = object()
_Create = Callable[[Callable[..., Any], tuple[Any, ...], dict[str, Any]], Any]
"""Creates an object, given the usual way to do so and the arguments by position and by name."""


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


def fill_old_module(module: ModuleType) -> None:
    """Prepare the stand-in for a module that is gone. It finds most of its names only when they're asked for."""
    _note_old_name(module.__name__)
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
    _note_old_name(f"{old}.{name}" if "__file__" in vars(module) else old)
    return value


def _note_old_name(name: str) -> None:
    OldPaths.has_found_old_name = True
    warn_of(name)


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
    return with_old_arguments(today, name) if has_other_arguments(today, name) else getattr(today, name)


def _successor(old: str) -> ModuleType:
    """Return the module that has the names of an old one that the table doesn't list."""
    return importlib.import_module(next(iter(old_modules().get(old, [old]))))


# Other arguments


def with_old_arguments(module: ModuleType, name: str) -> Any:
    """Return a function or class of one of today's modules, which now also takes its old arguments."""
    present = vars(module)[name]
    is_own = getattr(present, "__module__", None) == module.__name__  # A program may have replaced it.
    return _adapted(module, name, present) if is_own else present


@cache
def _adapted(module: ModuleType, name: str, present: Any) -> Any:
    """Return a function or class that also takes its old arguments.

    Functions and methods are changed in place, so they stay the objects that others have imported, and can pickle.
    That can't be done to the call of a record or an abstract class. The program gets a stand-in for these.
    """
    for path, key in paths_in(module, OLD_KEYWORDS).items():
        owner, _, method = path.partition(".")
        if owner == name and method:
            _accept_in_method(present, method, partial(_taking_old_keywords, OLD_KEYWORDS[key]))
        elif owner == name:
            _accept_in_function(present, partial(_taking_old_keywords, OLD_KEYWORDS[key]))
    same_names = paths_in(module, SAME_NAMES)
    for path, key in same_names.items():
        owner, _, method = path.partition(".")
        if owner == name and method and not isinstance(vars(present).get(method), RemovedMethod):
            _accept_in_method(present, method, partial(_either_function, same=SAME_NAMES[key]))
    if name in same_names and isinstance(present, type):
        return _either_class(present, SAME_NAMES[same_names[name]])
    if name in same_names:
        _accept_in_function(present, partial(_either_function, same=SAME_NAMES[same_names[name]]))
    fields = paths_in(module, OLD_FIELDS)
    return _with_old_fields(present, fields[name]) if name in fields else present


@cache
def removed_method(key: str) -> Callable[..., Any]:
    """Return the function that stands for a method that its class doesn't have anymore."""
    method = _either_function(None, SAME_NAMES[key])
    method.__qualname__ = key.partition(":")[2]
    return method


def _accept_in_method(kind: type, name: str, wrap: Callable[[Any], Callable[..., Any]]) -> None:
    wrapper = wrap(getattr(kind, name))
    setattr(kind, name, staticmethod(wrapper) if isinstance(vars(kind).get(name), staticmethod) else wrapper)


def _accept_in_function(function: FunctionType, wrap: Callable[[Any], Callable[..., Any]]) -> None:
    """Move the body of a function to a copy, and let the function call the wrapped copy."""
    body = FunctionType(function.__code__, function.__globals__, function.__name__, function.__defaults__)
    body.__kwdefaults__, body.__annotations__ = function.__kwdefaults__, function.__annotations__
    wrapper = wrap(body)
    vars(function)["__signature__"] = inspect.signature(wrapper)
    function.__code__, function.__kwdefaults__ = _call_wrapper.__code__, {"_wrapper": wrapper}
    function.__defaults__ = None


def _call_wrapper(*values: Any, _wrapper: Callable[..., Any], **named: Any) -> Any:
    return _wrapper(*values, **named)


def _named_like(function: Any, wrapper: Callable[..., Any]) -> Callable[..., Any]:
    for name in ("__module__", "__name__", "__qualname__", "__doc__"):
        setattr(wrapper, name, getattr(function, name))
    return wrapper


def _either_function(present: Any, same: SameName) -> Callable[..., Any]:
    """Return a function that takes both the old arguments and today's."""
    is_gone = present is None or present is _NOT_FOUND

    def either(*values: Any, **named: Any) -> Any:
        if not same.is_old(values, named):
            return present(*values, **named)
        warn_of(f"This call of {either.__qualname__}")
        return same.adapter(*values, **named)

    return _named_like(same.adapter if is_gone else present, either)


def _either_class(present: Any, same: SameName) -> Any:
    """Return a stand-in for a class that takes both the old arguments and today's."""
    either = _either_function(present, same)

    def create(usual: Callable[..., Any], values: tuple[Any, ...], named: dict[str, Any]) -> Any:
        return (either if same.is_old(values, named) else usual)(*values, **named)

    return _stand_in(present, create, inspect.signature(either))


def _stand_in(present: Any, create: _Create, signature: inspect.Signature) -> Any:
    """Return a subclass that counts as the class itself, except that calling it calls `create`."""
    usual: Any = type(present)

    def itself(kind: Any) -> Any:
        """The subclasses that a program derives from the stand-in only stand for themselves."""
        return present if kind.__base__ is present else kind

    members = {
        "__call__": lambda kind, /, *values, **named: create(partial(usual.__call__, itself(kind)), values, named),
        "__signature__": property(lambda _kind: signature),
        "__instancecheck__": lambda kind, value: usual.__instancecheck__(itself(kind), value),
        "__subclasscheck__": lambda kind, other: usual.__subclasscheck__(itself(kind), other),
    }
    try:
        standing_for = type("StandingFor", (usual,), members)
    except TypeError:  # older versions of msgspec don't allow it; they get today's arguments only
        return present
    return standing_for(present.__name__, (present,), {"__module__": present.__module__, "__doc__": present.__doc__})


def _taking_old_keywords(keywords: dict[str, str], function: Callable[..., Any]) -> Callable[..., Any]:
    def renaming(*values: Any, **named: Any) -> Any:
        for old in named.keys() & keywords.keys():
            warn_of(f"The keyword '{old}' of {function.__qualname__}")
        return function(*values, **{keywords.get(name, name): value for name, value in named.items()})

    vars(renaming)["__signature__"] = _signature_with_old_keywords(function, keywords)
    return _named_like(function, renaming)


def _signature_with_old_keywords(function: Callable[..., Any], keywords: dict[str, str]) -> inspect.Signature:
    """Return what `help` shows: the parameters with their released names, followed by today's names as keywords."""
    signature = inspect.signature(function)
    today = signature.parameters
    old_by_new = {new: old for old, new in keywords.items()}
    released = [parameter.replace(name=old_by_new.get(name, name)) for name, parameter in today.items()]
    renamed = [today[name].replace(kind=inspect.Parameter.KEYWORD_ONLY, default=...) for name in old_by_new]
    return signature.replace(parameters=sorted((*released, *renamed), key=lambda parameter: parameter.kind))


def _with_old_fields(present: Any, key: str) -> Any:
    """Return a stand-in for a record that also takes its fields by their old names."""
    fields = OLD_FIELDS[key]

    def create(usual: Callable[..., Any], values: tuple[Any, ...], named: dict[str, Any]) -> Any:
        record = usual(*values, **{name: value for name, value in named.items() if name not in fields})
        for old in named.keys() & fields.keys():
            setattr(record, old, named[old])
        return record

    # By its name, `pickle` would find the stand-in, and refuse a record of the class itself.
    copyreg.pickle(present, lambda record: (_unpickled, (key, _values_of(record))))
    today = inspect.signature(present)
    old = [inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY, default=...) for name in fields]
    return _stand_in(present, create, today.replace(parameters=[*today.parameters.values(), *old]))


def _values_of(record: Any) -> dict[str, Any]:
    return {name: getattr(record, name) for name in record.__struct_fields__}


def _unpickled(key: str, values: dict[str, Any]) -> Any:
    return now(key)(**values)
