"""The layout of the source: matching names for requests and their handlers, and no import circles."""

import ast
import graphlib
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import grimp
import pytest

import hvgui.engine.run  # noqa: F401 - registers the handlers
from hvgui.engine.state.agenda import HANDLERS
from hvgui.requests.catalogue import REQUEST_TYPES
from tests.harness.lazy_imports import needs_lazy_imports


@pytest.fixture(scope="module")
def imports() -> dict[str, set[str]]:
    """What each module imports at run time, also inside functions."""
    graph = grimp.build_graph("hvgui", exclude_type_checking_imports=True, cache_dir=None)
    return {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}


@pytest.mark.checklist
def test_each_request_is_handled_in_the_file_of_the_same_name() -> None:
    misplaced = {}
    for request in REQUEST_TYPES.values():
        handled = next((kind for kind in request.__mro__ if kind in HANDLERS), None)
        assert handled, f"Give {request.__name__} a `@handles` function, in a file that `handlers.py` imports."
        if HANDLERS[handled].__module__ != handled.__module__.replace(".requests.", ".engine.procedures."):
            misplaced[request.__name__] = HANDLERS[handled].__module__
    assert misplaced == {}, "Put the request's `@handles` function into the file of the same name in engine/procedures."


@pytest.mark.slow
@pytest.mark.checklist
def test_catalogue_imports_every_module_of_a_subject(imports: dict[str, set[str]]) -> None:
    """A module that it missed would define requests that a saved lab can't be decoded with."""
    defining = {request.__module__ for request in REQUEST_TYPES.values()}
    assert defining <= imports["hvgui.requests.catalogue"], (
        "Import the request's module in hvgui/requests/catalogue.py."
    )


def test_no_files_import_each_other_in_a_circle(imports: dict[str, set[str]]) -> None:
    # `hvgui.Lab` is imported on first use, after the package itself is complete.
    order = graphlib.TopologicalSorter(imports | {"hvgui": imports["hvgui"] - {"hvgui.simulation"}})
    assert len(list(order.static_order())) == len(imports)


def _used_while_importing(node: ast.AST, *, reads_annotations: bool = False) -> Iterator[str]:
    match node:
        case ast.Name():
            yield node.id
        case ast.FunctionDef():
            for part in (*node.decorator_list, *node.args.defaults, *filter(None, node.args.kw_defaults)):
                yield from _used_while_importing(part)
        case ast.ClassDef():
            # A record, a dataclass and a named tuple read their annotations.
            for part in (*node.bases, *node.decorator_list, *node.body):
                yield from _used_while_importing(part, reads_annotations=bool(node.bases or node.decorator_list))
        case ast.AnnAssign():
            for part in filter(None, (node.value, reads_annotations and node.annotation)):
                yield from _used_while_importing(part)
        case ast.Lambda() | ast.TypeAlias():
            pass
        case _:
            for part in ast.iter_child_nodes(node):
                yield from _used_while_importing(part)


@pytest.mark.slow
@needs_lazy_imports
def test_no_module_resolves_its_lazy_imports_by_being_imported() -> None:
    """The keyword would promise what doesn't happen. A type that only a field names is imported for type checking."""
    root = Path(__file__).resolve().parents[1]
    resolved = {}
    for path in (root / "hvgui").rglob("*.py"):
        module = ast.parse(path.read_bytes())
        statements = [statement for statement in module.body if getattr(statement, "is_lazy", False)]
        lazy_names = {alias.asname or alias.name for statement in statements for alias in statement.names}
        if lazy_names and (used := lazy_names.intersection(_used_while_importing(module))):
            resolved[path.relative_to(root).as_posix()] = sorted(used)
    assert resolved == {}


_IMPORT_EAGERLY = """
import importlib, pkgutil, sys
if hasattr(sys, "lazy_modules"):
    sys.set_lazy_imports_filter(lambda importer, _name, _members: not importer.startswith("hvgui"))
import hvgui
for module in pkgutil.walk_packages(hvgui.__path__, "hvgui."):
    importlib.import_module(module.name)
print(sum(name.startswith("hvgui") for name in sys.modules))
"""


@pytest.mark.slow
def test_every_module_can_be_imported_without_the_keyword_lazy(imports: dict[str, set[str]]) -> None:
    """That also finds a lazy import of a name that doesn't exist."""
    child = subprocess.run([sys.executable, "-c", _IMPORT_EAGERLY], capture_output=True, text=True, check=False)
    assert child.returncode == 0, child.stderr
    assert int(child.stdout) == len(imports)


_MIGRATE = """
import sys
from hvgui import Lab
lab = Lab.sample("medium-business-6")
lab.live_migrate("FILE01", to="HOST4")
lab.run_until_idle()
print(*sys.modules)
"""


@pytest.mark.slow
@needs_lazy_imports
def test_program_that_migrates_a_vm_loads_no_reports_and_no_runbooks() -> None:
    child = subprocess.run([sys.executable, "-c", _MIGRATE], capture_output=True, text=True, check=True)
    later = ("hvgui.lab.health.check", "hvgui.lab.maintenance.night", "hvgui.lab.capacity.report", "jinja2")
    later += ("hvgui.exchange.runbook.guards", "hvgui.exchange.inventory.reading", "hvgui.gui", "hvgui.real_cluster")
    assert [name for name in child.stdout.split() if name.startswith(later)] == []
