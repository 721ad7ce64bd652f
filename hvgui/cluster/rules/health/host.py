"""Health's checks that stand for the verdicts on a standalone host."""

from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.rules.health.check import HealthCheck

CHECKS = (
    HealthCheck(
        "No memory for VMs that are off",
        ("no-memory-to-start", "not-all-can-start"),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY),
        validate=None,
        foretold_as=(Aspect.HOST_MEMORY.code,),
        changes=(Question.START,),
        why_silent="A start checks the memory of its own VM, and refuses if it doesn't fit.",
    ),
    HealthCheck(
        "Disks can outgrow a drive",
        ("drive-can-fill",),
        (Topic.DISK_SIZES,),
        None,
        (Question.SPACE,),
        why_silent="The disks only grow over time. A job checks the space for its own files.",
        foretold_as=("overcommitted", "can-fill", Aspect.HOST_DRIVES.code),
    ),
    HealthCheck(
        "VMs stay off after a restart",
        ("stays-off", "no-memory-after-restart"),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY),
        validate=None,
        foretold_as=(Aspect.HOST_RESTART.code,),
        changes=(Question.START,),
        why_silent="No job fails for it, and a shutdown of the host already warns that its VMs stop.",
    ),
)
