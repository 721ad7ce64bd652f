"""Finds the functions of hvgui that write files, so that a test notices a new one.

A function is named by its file and its own name: `cli/commands/new.py:run_new`.
"""

import ast
import functools
import re
from collections.abc import Iterator
from pathlib import Path

import hvgui

_PACKAGE = Path(hvgui.__file__).parent
_WRITER = "exchange/files/"
_LEAVES_IT_TO_CALLER = re.compile(r"\b(Privacy|Replaceable|overwrite: bool|force: bool)\b")
"""A function with such a parameter is a helper: its caller says who may read a file, or what it may replace."""
_KNOWS_FILES = re.compile(r"exchange\.(files|vhd)|simulation\.saving")
_PLAIN_WRITE = re.compile(
    r"""
    \.(write_text|write_bytes|touch|hardlink_to|symlink_to|extractall|tofile)\(
    | \b(os\.(open|replace|rename|link|truncate)|shutil\.(copy\w*|move|make_archive)|np\.save\w*)\(
    | \b(QFile|QSaveFile|QPdfWriter|QImageWriter|setFileName|setOutputFileName|\w*FileHandler)\b
    | \b(open|fdopen|ZipFile)\([^\n]*"([wax][bt+]*|r[bt]?\+[bt]?)"
    | \bsqlite3\.connect\((?!")
    # Those of a path have one argument, unlike those of a text. A picture saves itself under a name.
    | \w\.(replace|rename)\(\w+\)
    | \.save\((str\(|f?"|\w*(path|file|name)\b)
    """,
    re.VERBOSE,
)


@functools.cache
def _sources() -> dict[str, str]:
    return {path.relative_to(_PACKAGE).as_posix(): path.read_text("utf-8") for path in _PACKAGE.rglob("*.py")}


@functools.cache
def _tree(file: str) -> ast.Module:
    return ast.parse(_sources()[file])


def _functions(file: str) -> Iterator[tuple[str, ast.FunctionDef]]:
    """Yield the functions and methods of a file. Nested ones are a part of them."""
    for node in _tree(file).body:
        if isinstance(node, ast.FunctionDef):
            yield node.name, node
        elif isinstance(node, ast.ClassDef):
            yield from ((f"{node.name}.{one.name}", one) for one in node.body if isinstance(one, ast.FunctionDef))


def _is_helper(function: ast.FunctionDef) -> bool:
    return _LEAVES_IT_TO_CALLER.search(ast.unparse(function.args)) is not None


@functools.cache
def _imports(file: str) -> dict[str, str]:
    """Return the full name of everything that a file imports, by the name that it has there."""
    imports = (node for node in ast.walk(_tree(file)) if isinstance(node, ast.ImportFrom))
    return {alias.asname or alias.name: f"{node.module}.{alias.name}" for node in imports for alias in node.names}


def _module_of(file: str) -> str:
    return f"hvgui.{file.removesuffix('.py').replace('/', '.')}"


def _full_name(file: str, name: str) -> str:
    first, dot, rest = name.partition(".")
    return _imports(file).get(first, f"{_module_of(file)}.{first}") + dot + rest


def _names_used(file: str, function: ast.FunctionDef) -> Iterator[str]:
    for node in ast.walk(function):
        if isinstance(node, ast.Name):
            yield _full_name(file, node.id)
        elif isinstance(node, ast.Attribute):
            yield f".{node.attr}"
            if isinstance(node.value, ast.Name):
                yield _full_name(file, f"{node.value.id}.{node.attr}")


def _is_for_programs(file: str, name: str) -> bool:
    """Return whether a function is a public method of the Python API."""
    return file.startswith("simulation/") and name.startswith("Lab") and "._" not in name


def _helpers() -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the name of each helper, and the words that another file needs to use it."""
    for file, source in _sources().items():
        if not (_KNOWS_FILES.search(source) and _LEAVES_IT_TO_CALLER.search(source)):
            continue
        for name, function in _functions(file):
            if not _is_helper(function) or _is_for_programs(file, name) or function.name.startswith(("check_", "__")):
                continue
            package, _, module = _module_of(file).rpartition(".")
            yield f"{package}.{module}.{name}", (package, module, function.name)
            # The type of a method's object isn't known here, so only a name of several words tells it from others.
            if "." in name and "_" in function.name.strip("_"):
                yield f".{function.name}", (f".{function.name}",)


def writing_functions() -> set[str]:
    """Return the functions that tell the writer who may read a file, or what it may replace."""
    helpers = dict(_helpers())
    found = set()
    for file, source in _sources().items():
        text = f"{_module_of(file)} {source}"
        # Parsing all files would take half a minute.
        if file.startswith(_WRITER) or not any(all(word in text for word in words) for words in helpers.values()):
            continue
        for name, function in _functions(file):
            uses_helper = not helpers.keys().isdisjoint(_names_used(file, function))
            if uses_helper and (_is_for_programs(file, name) or not _is_helper(function)):
                found.add(f"{file}:{name}")
    return found


def plain_writes() -> dict[str, int]:
    """Return how often each source file outside the writer creates, fills or renames a file by itself."""
    counts = {file: len(_PLAIN_WRITE.findall(source)) for file, source in _sources().items()}
    return {file: count for file, count in counts.items() if count and not file.startswith(_WRITER)}
