"""Labels: the text that people see for states and other enumerations. Files use other words, which never change."""

import enum

from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode, Policy, WatchedResource, WatchMode
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.nodes import STATE_WORDS, NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import Controller, DiskKind, LunUse, PartitionStyle, VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Health
from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.records.vm_settings import (
    CheckpointType,
    MoveType,
    StartAction,
    StartDevice,
    StopAction,
    WritePattern,
)
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.results.validation import Category, Verdict

_LABELS: dict[enum.Enum, str] = {
    Priority.NO_AUTO_START: "no auto start",
    Priority.LOW: "low",
    Priority.MEDIUM: "medium",
    Priority.HIGH: "high",
    BalancerMode.OFF: "off",
    BalancerMode.ON_JOIN: "when a node joins",
    BalancerMode.ALWAYS: "always",
    BalancerLevel.LOW: "low",
    BalancerLevel.MEDIUM: "medium",
    BalancerLevel.HIGH: "high",
    VmState.OFF: "off",
    VmState.STARTING: "starting",
    VmState.RUNNING: "running",
    VmState.PAUSED: "paused",
    VmState.SAVING: "being saved",
    VmState.SAVED: "saved",
    VmState.RESTORING: "being restored",
    VmState.STOPPING: "shutting down",
    VmState.PAUSED_CRITICAL: "paused because of a storage problem",
    VmState.CRITICAL: "in a critical state",
    **STATE_WORDS,
    DriveState.OK: "working",
    DriveState.FAILED: "failed",
    DriveState.RETIRED: "retired",
    Health.HEALTHY: "healthy",
    Health.DEGRADED: "degraded",
    Health.REPAIRING: "being repaired",
    Health.OFFLINE: "offline",
    DiskKind.FIXED: "fixed size",
    DiskKind.DYNAMIC: "dynamically expanding",
    DiskKind.DIFFERENCING: "differencing",
    DiskKind.PHYSICAL: "pass-through",
    Controller.IDE: "IDE",
    Controller.SCSI: "SCSI",
    LunUse.AVAILABLE: "available storage",
    LunUse.VM: "virtual machine storage",
    LunUse.SHARED_VOLUME: "a Cluster Shared Volume",
    LunUse.WITNESS: "the disk witness",
    VolumeState.DIRECT: "online",
    VolumeState.REDIRECTED: "in redirected access mode",
    VolumeState.MAINTENANCE: "in maintenance mode",
    VolumeState.OFFLINE: "offline",
    MoveType.LIVE: "live migration",
    MoveType.QUICK: "quick migration",
    MoveType.SHUT_DOWN: "shut down",
    MoveType.FORCED_SHUTDOWN: "forced shutdown",
    MoveType.TURN_OFF: "turn off",
    SwitchKind.EXTERNAL: "external",
    SwitchKind.INTERNAL: "internal",
    SwitchKind.PRIVATE: "private",
    PartitionStyle.MBR: "MBR",
    PartitionStyle.GPT: "GPT",
    QuorumModel.NODE_MAJORITY: "Node Majority",
    QuorumModel.NODE_AND_DISK: "Node and Disk Majority",
    QuorumModel.NODE_AND_SHARE: "Node and File Share Majority",
    QuorumModel.NODE_AND_CLOUD: "Node and Cloud Witness Majority",
    QuorumModel.DISK_ONLY: "No Majority: Disk Only",
    WatchedResource.PROCESSORS: "processor time",
    WatchedResource.MEMORY: "memory",
    WatchedResource.DISK: "disk throughput",
    WatchedResource.NETWORK: "network bandwidth",
    WatchMode.OFF: "off",
    WatchMode.MANUAL: "manual",
    WatchMode.AUTOMATIC: "automatic",
    Policy.SPREAD: "load balancing",
    Policy.PACK: "resource maximization",
    WritePattern.CYCLIC: "sequentially",
    WritePattern.RANDOM: "randomly",
    StartDevice.DVD: "DVD drive",
    StartDevice.HARD_DISK: "hard disk",
    StartDevice.NETWORK: "network adapter",
    StartDevice.FLOPPY: "floppy disk",
    StartAction.NOTHING: "do nothing",
    StartAction.IF_RUNNING: "start if it was running",
    StartAction.ALWAYS: "always start",
    StopAction.SAVE: "save the state",
    StopAction.TURN_OFF: "turn off",
    StopAction.SHUT_DOWN: "shut down",
    CheckpointType.DISABLED: "disabled",
    CheckpointType.PRODUCTION: "production",
    CheckpointType.PRODUCTION_ONLY: "production only",
    CheckpointType.STANDARD: "standard",
    TaskState.QUEUED: "queued",
    TaskState.RUNNING: "running",
    TaskState.SUCCEEDED: "completed",
    TaskState.FAILED: "failed",
    TaskState.CANCELLED: "canceled",
    TaskState.UNKNOWN: "unknown",
    Phase.QUEUED: "queued",
    Phase.SETUP: "being set up",
    Phase.COPYING: "copying memory",
    Phase.BLACKOUT: "in its blackout",
    Phase.ARP: "updating network switches",
    Phase.SAVING: "being saved",
    Phase.MOVING_OWNERSHIP: "moving to its new owner",
    Phase.READING: "reading its saved state",
    Phase.SHUTTING_DOWN: "shutting down",
    Phase.STARTING: "starting",
    Phase.WAITING_FOR_TURN: "waiting for earlier restarts",
    Phase.CREATING_DISKS: "creating disks",
    Phase.FORMATTING: "formatting disks",
    Phase.EXPANDING: "expanding a disk",
    Phase.WRITING: "writing to a drive",
    Phase.WAITING_FOR_LUN: "waiting for other VMs on its LUN",
    Phase.WAITING_FOR_MEMORY: "waiting for memory from other VMs",
    Phase.WAITING_TO_START: "waiting for other VMs to start",
    Phase.MERGING: "merging disk files",
    Phase.COPYING_FILES: "copying files",
    Phase.ENDED: "finished",
    Category.INVENTORY: "Inventory",
    Category.NETWORK: "Network",
    Category.STORAGE: "Storage",
    Category.SYSTEM: "System Configuration",
    Category.CLUSTER: "Cluster Configuration",
    Verdict.SUCCESS: "Success",
    Verdict.WARNING: "Warning",
    Verdict.FAILED: "Failed",
    Verdict.NOT_CHECKED: "Not checked",
    Verdict.NOT_APPLICABLE: "Not applicable",
    Verdict.CANCELLED: "Canceled",
}


Labeled = (
    VmState
    | Priority
    | NodeState
    | DiskKind
    | Controller
    | LunUse
    | VolumeState
    | MoveType
    | SwitchKind
    | PartitionStyle
    | QuorumModel
    | WatchedResource
    | WatchMode
    | Policy
    | WritePattern
    | StartDevice
    | StartAction
    | StopAction
    | CheckpointType
    | TaskState
    | Phase
    | Category
    | Verdict
    | BalancerMode
    | BalancerLevel
    | DriveState
    | Health
)


def label(value: Labeled) -> str:
    """Return the words for a value in the middle of a sentence, such as `in a critical state`."""
    return _LABELS[value]


def result_label(result: str) -> str:
    """Return the result of a request for display. Programs get the value used in files, such as `cancelled`."""
    if result == TaskState.CANCELLED.value:
        return label(TaskState.CANCELLED)
    return result
