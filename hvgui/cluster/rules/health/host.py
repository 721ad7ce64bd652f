"""Health's checks that stand for the verdicts on a standalone host."""

from __future__ import annotations

from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.rules.health.check import HealthCheck

CHECKS = (
    HealthCheck(
        "No memory for VMs that are off",
        ("no-memory-to-start", "not-all-can-start"),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY),
        validate=None,
        changes=(Question.START,),
    ),
    HealthCheck("Disks can outgrow a drive", ("drive-can-fill",), (Topic.DISK_SIZES,), None, (Question.SPACE,)),
    HealthCheck(
        "VMs stay off after a restart",
        ("stays-off", "no-memory-after-restart"),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY),
        validate=None,
        changes=(Question.START,),
    ),
)
