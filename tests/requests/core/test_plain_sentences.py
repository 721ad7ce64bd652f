"""Kinds of sentences that had to be read twice."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.values.ids import TaskId
from hvgui.requests.core.problems import busy_problem
from tests.harness.clusters.small_cluster import small_record, small_vm

_HARD_TO_READ = {
    "a network's bare name begins it": r'(?:f|tr\()"(?:Over \{network|\{network(?:\.name)?\} (?:is|has|connects) )',
    "a price that isn't named": r"(?:only|but|,|\}) at a price[:.\"]",
    "the uptime passes for the time on a node": r"on \{node\} for \{span\}",
}


def _busy_message(kind: TaskKind, state: TaskState = TaskState.RUNNING) -> str:
    vm = small_vm(0, 0)
    cluster = Cluster(small_record((vm,), 2))
    task = Task(id=TaskId(1), kind=kind, vm=vm.id, source=0, target=1, state=state, phase=Phase.SETUP, asked_ns=0)
    cluster.put(task)
    return busy_problem(cluster, vm, task.id).message


def test_busy_vm_names_its_task_and_not_the_phase() -> None:
    assert _busy_message(TaskKind.LIVE_MIGRATION) == "VM00 is migrating."
    assert _busy_message(TaskKind.LIVE_MIGRATION, TaskState.QUEUED) == "VM00 is waiting to migrate."
    assert [kind for kind in TaskKind if not re.fullmatch(r"VM00 is \w+ing[a-z ]*\.", _busy_message(kind))] == []


@pytest.mark.thorough
@pytest.mark.parametrize("fault", _HARD_TO_READ)
def test_no_sentence_is_hard_to_read_because(fault: str) -> None:
    """The engine's events are left out, because stored labs have their words."""
    package = Path(hvgui.__file__).parent
    files = (file for folder in ("requests", "exchange", "lab", "gui") for file in (package / folder).rglob("*.py"))
    lines = (line for file in files for line in file.read_text(encoding="utf-8").splitlines())
    sentences = (line for line in lines if "key_of(" not in line)
    assert list(filter(re.compile(_HARD_TO_READ[fault]).search, sentences)) == []
