"""Imports modules one per step, so that the window can answer in between."""

import importlib
import importlib.util
import sys
from collections.abc import Iterator


def importing(*modules: str) -> Iterator[None]:
    """Import one module per step. List what takes long before the modules that import it."""
    for module in modules:
        if module not in sys.modules:
            importlib.import_module(module)
            yield


def importing_in_parts(module: str, begun: set[str] | None = None) -> Iterator[None]:
    """Import a module of hvgui, and before it each one that it imports, one per step."""
    begun = set() if begun is None else begun
    if module in sys.modules or module in begun:
        return
    begun.add(module)
    for name in _imports_of(module):
        yield from importing_in_parts(name, begun)
    yield from importing(module)


def _imports_of(module: str) -> Iterator[str]:
    """Yield the modules of hvgui that a module imports, also with `from package import module`."""
    import pkgutil  # noqa: PLC0415  not before the first paint

    names = _names_in(module)
    for name in names:
        if not name.startswith("hvgui."):
            continue
        yield name
        for member in pkgutil.iter_modules(getattr(sys.modules.get(name), "__path__", ())):
            if member.name in names:
                yield f"{name}.{member.name}"


def _names_in(module: str) -> tuple[str, ...]:
    """Return the names at the top level of a module without running it. They include those of its imports."""
    spec = importlib.util.find_spec(module)
    if spec is None:
        return ()
    get_code = getattr(spec.loader, "get_code", None)
    code = None if get_code is None else get_code(module)
    return () if code is None else tuple(code.co_names)
