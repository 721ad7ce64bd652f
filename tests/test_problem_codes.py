"""The search for dead codes sees each way to compare a code and to make one. `test_house.py` runs it on hvgui."""

import ast

import pytest

from tests.harness.problem_codes import CodeIndex

_DEFINITIONS = """
FULL = "full"
class Problem:
    code: str
class LackOfSpace(Problem): ...
class Failure:
    def __init__(self, code): ...
def warn(text, code): ...
def remark_with(brief, code): ...
"""


def _find_dead_codes(source: str) -> set[str]:
    index = CodeIndex()
    index.add_module("core.problems", ast.walk(ast.parse(_DEFINITIONS)))
    index.add_module("dialog", ast.walk(ast.parse(source)))
    return set(index.find_dead_codes())


@pytest.mark.parametrize(
    "comparison",
    [
        "problem.code == 'full'",
        "code not in ('busy', 'full')",
        "'full' in {problem.code for problem in problems}",
        "warned_codes & {'full'}",
        "codes.isdisjoint(['full'])",
        "FIXES = {'full': 'extend'}\nFIXES.get(problem.code)",
        "fixes = {'full': 'extend'}\nfixes[problem.code]",
        "SPACE = frozenset({'busy'}) | {'full'}\ncode in (*SPACE, 'busy')",
        "from core.problems import FULL\ncode == FULL",
        "from core import problems\ncode == problems.FULL",
        "match problem.code:\n case 'busy' | 'full': ...",
        "match problem:\n case Problem(code='full', message='text'): ...",
        "Condition(codes=('full',))",
        "facts: ClassVar[Facts] = {Topic.SPACE: ('full',)}",
        "remark_with(brief, 'full')",
        "JobBlindSpot(('full',))\ncode == 'full'",
    ],
)
def test_compared_code_is_dead_even_if_its_word_has_other_uses(comparison: str) -> None:
    assert _find_dead_codes(f"warn('full', 'busy')\n{comparison}") == {"full"}


@pytest.mark.parametrize(
    "making",
    [
        "LackOfSpace('full')",
        "Failure('full')",
        "warn(text, 'busy' if is_busy else 'full')",
        "replace(problem, code='full')",
        "from core.problems import FULL\nProblem(FULL)",
    ],
)
def test_code_that_is_made_is_not_dead(making: str) -> None:
    assert _find_dead_codes(f"{making}\nproblem.code == 'full'") == set()
