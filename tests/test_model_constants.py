"""Each time, speed and share of the model says where it comes from, or that it's an estimate."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

PACKAGE = Path(__file__).parents[1] / "hvgui"
FOLDERS = ("engine/physics", "engine/storage", "engine/cluster_service", "engine/procedures", "engine/automation")
RULES = (
    "blackout",
    "live_migration",
    "measurements/patch_times",
    "measurements/time_ranges",
    "network/switchless",
    "storage/offloading",
    "storage/pool_capacity",
    "storage/storage_access",
    "vms/boots",
    "vms/dynamic_memory",
)
OF_THE_MODEL = re.compile(r"SECONDS?\b|SHARE|IOPS|OVERHEAD|GAIN|FACTOR\b|SLOWEST|OPERATIONS|OUTSTANDING", re.IGNORECASE)
HAS_ORIGIN = re.compile(
    r"(?i:estimate|measured|fitted|published|our own choice|microsoft|qemu|dell)|\b[A-Z]\d+[ab]?\b|\"What's new"
)
NOT_OF_THE_MODEL = re.compile(r"(HOUR|DAY|NEVER)_SECONDS|_(FIRST|SECOND)_FACTOR")


def constants(body: list[ast.stmt]) -> Iterator[tuple[str, str]]:
    """Yield the name of each number that isn't 0 or 1, with the docstring below it."""
    for statement, following in zip(body, [*body[1:], None], strict=True):
        if not isinstance(statement, ast.Assign | ast.AnnAssign) or statement.value is None:
            continue
        numbers = [node.value for node in ast.walk(statement.value) if isinstance(node, ast.Constant)]
        if any(type(number) in (int, float) and number not in (0, 1) for number in numbers):
            target = statement.targets[0] if isinstance(statement, ast.Assign) else statement.target
            has_text = isinstance(following, ast.Expr) and isinstance(following.value, ast.Constant)
            yield ast.unparse(target), following.value.value if has_text else ""


def test_each_constant_names_its_source_or_is_called_an_estimate() -> None:
    paths = [path for folder in FOLDERS for path in (PACKAGE / folder).rglob("*.py")]
    paths += [PACKAGE / "cluster" / "rules" / f"{name}.py" for name in RULES]
    bodies = [(path.name, ast.parse(path.read_text(encoding="utf-8")).body) for path in paths]
    profiles = ast.parse((PACKAGE / "cluster" / "releases" / "profiles.py").read_text(encoding="utf-8"))
    bodies += [(part.name, part.body) for part in profiles.body if isinstance(part, ast.ClassDef)]
    unexplained = [
        f"{where}: {name}"
        for where, body in bodies
        for name, text in constants(body)
        if OF_THE_MODEL.search(name) and not NOT_OF_THE_MODEL.search(name) and not HAS_ORIGIN.search(text)
    ]
    assert unexplained == []
