"""PowerShell leaves the program as a script, or through `exchange/runbook/clipboard_script.py`.

These tests find other ways.
"""

import ast
import functools
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.console import as_one_statement, for_console, is_block, statement_count
from hvgui.requests.core.request import Request
from tests.harness.clusters.small_cluster import small_record
from tests.harness.request_cases.every_request import ONE_OF_EACH

_PACKAGE = Path(hvgui.__file__).parent
_WRITE_STEPS = ("requests/", "exchange/runbook/", "real_cluster/steps/kinds/")
_COPY_OTHER_TEXT = {
    "gui/features/history/branch_dialogs.py",
    "gui/features/history/event_log.py",
    "gui/features/history/recover_dialog.py",
    "gui/features/new_lab/create_lab/dialog.py",
    "gui/features/vms/import_vm/cards.py",
    "gui/graphs/exporting/export.py",
    "gui/jobs/vm_table/table.py",
    "gui/moves/move_list.py",
    "gui/shell/help/about_dialog.py",
    "gui/shell/help/problem_report.py",
    "gui/shell/findings_dialog.py",
    "gui/tables/table_view.py",
}


@functools.cache
def _sources() -> dict[str, str]:
    return {path.relative_to(_PACKAGE).as_posix(): path.read_text("utf-8") for path in _PACKAGE.rglob("*.py")}


def _callers_of(*methods: str) -> Iterator[str]:
    for file, source in _sources().items():
        if any(f".{method}(" in source for method in methods):
            calls = (node.func for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call))
            if any(isinstance(call, ast.Attribute) and call.attr in methods for call in calls):
                yield file


@pytest.mark.slow
def test_only_what_writes_steps_asks_a_request_for_its_commands() -> None:
    callers = _callers_of("statements", "statements_at")
    assert [file for file in callers if not file.startswith(_WRITE_STEPS)] == [], "Use copy_powershell.py."
    assert list(_callers_of("powershell")) == [], "They lack the guards of a step."


@pytest.mark.slow
def test_one_function_puts_powershell_on_the_clipboard() -> None:
    assert set(_callers_of("clipboard")) - _COPY_OTHER_TEXT == {"gui/widgets/copy_powershell.py"}


def test_python_gets_one_statement_from_every_request() -> None:
    assert {kind.powershell for kind in REQUEST_TYPES.values()} == {Request.powershell}, "Override `statements`."
    cluster = Cluster(replace(small_record(), profile=PROFILES["2025"]))
    texts = [request.powershell(cluster) for request in ONE_OF_EACH]
    assert [text for text in texts if statement_count(text) > 1 and not is_block(text)] == []
    assert any(map(is_block, texts))


@pytest.mark.parametrize(
    ("text", "count"),
    [("# a; b\n# c", 0), ("Get-VM 'a;\nb'  # c; d", 1), ("Get-VM; Get-VHD", 2), ("if ($a) { throw 'b' }\nGet-VM", 2)],
)
def test_text_becomes_a_block_if_it_has_several_statements(text: str, count: int) -> None:
    assert statement_count(text) == count
    assert is_block(as_one_statement(text)) is (count > 1)
    assert for_console(for_console(text)) == for_console(text)
