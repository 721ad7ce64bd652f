"""The refusal for a busy VM says what the VM is doing."""

import re

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.values.ids import TaskId
from hvgui.requests.core.problems import busy_problem
from tests.harness.clusters.small_cluster import small_record, small_vm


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
