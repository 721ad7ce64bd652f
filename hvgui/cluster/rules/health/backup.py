"""Health's checks of checkpoints, disk chains and backups."""

from hvgui.cluster.records.gaps import BadState, Question, Topic
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.check import (
    MOVES,
    USE_OF_FILES,
    HealthCheck,
)
from hvgui.cluster.rules.health.logged_causes import (
    logged_error_rule,
)

CHECKS = (
    HealthCheck(
        "Checkpoint failed halfway",
        ("checkpoint-failed",),
        (Topic.CHECKPOINT_EVENTS,),
        validate="cluster.vm-storage",
        changes=MOVES,
        endangers=USE_OF_FILES,
        doubt="a checkpoint of {names} failed halfway",
        remark="In the last 30 days. Health then doesn't offer to merge the files, and balancing doesn't move the VM.",
    ),
    HealthCheck(
        "Recent failed checkpoints",
        (
            logged_error_rule(
                BadState.CHECKPOINT_ERRORS,
                "The last checkpoint of {who} has failed",
                "None is known to have succeeded since. The next one can fail too, and so can a backup. {value}",
                "{cure}",
                Urgency.SOON,
            ),
        ),
        (Topic.RECENT_ERRORS,),
        validate=None,
        endangers=(RequestAction.CHECKPOINT,),
        is_unsimulated=True,
        remark="In the last week, unless a checkpoint or a backup has succeeded since",
    ),
    HealthCheck(
        "Broken disk chain",
        ("chain-broken",),
        (Topic.DISK_CHAINS,),
        validate="cluster.vm-storage",
        changes=MOVES,
        endangers=USE_OF_FILES,
        remark="Hyper-V couldn't open a disk file or one of its parents, or a VM has written to a base image",
    ),
    HealthCheck(
        "Very long chain, or checkpoint files without a checkpoint",
        ("leftover-files",),
        (Topic.DISK_CHAINS,),
        validate=None,
        changes=MOVES,
        endangers=USE_OF_FILES,
        doubt="the disk chain of {names} may be too long to start",
        remark="Above 50 files, the answers on failover and drains are unknown",
        why_silent="A file whose checkpoints weren't read is most likely an ordinary checkpoint.",
    ),
    HealthCheck(
        "Missed backup, or no recent one",
        ("no-recent-backup", "old-backup"),
        (Topic.BACKUPS,),
        validate=None,
        remark="After a week, if your backup program has ever reported one to Hyper-V. With a recording, two hours "
        "after the VM's usual time on its usual weekdays.",
        why_silent="No job uses a backup. It only matters when data has to be restored.",
    ),
    HealthCheck(
        "Old checkpoints, or no room to merge",
        ("old-checkpoint",),
        (Topic.VMS, Topic.CHECKPOINTS),
        validate=None,
        changes=(Question.SPACE,),
        listed_as="checkpoints",
        remark="A checkpoint is old after 7 days, or after one if a backup has left it. It's a warning from 100 "
        "GB on, or without room to merge.",
        why_silent="A VM runs and moves with them. A merge checks its own room, and Expand refuses a disk with "
        "checkpoints.",
    ),
    HealthCheck(
        "No consistent backup from the host",
        ("backup-inconsistent",),
        (Topic.INTEGRATION_SERVICES,),
        validate=None,
        endangers=(RequestAction.CHECKPOINT,),
    ),
    HealthCheck(
        "Differencing disk in VHD format",
        ("differencing-vhd",),
        (Topic.VM_DISKS,),
        validate=None,
        why_silent="Only a power failure of the node damages such a disk.",
    ),
)
