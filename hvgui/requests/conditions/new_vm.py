"""The conditions of New VM."""

from hvgui.cluster.cluster import Cluster
from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.core.problems import FILLS_VOLUME
from hvgui.requests.vms.create_and_delete import NewVm


def _has_disk(cluster: Cluster, request: NewVm) -> bool:
    return request.located(cluster).size_bytes > 0


def _starts_from_file(_cluster: Cluster, request: NewVm) -> bool:
    return bool(request.image or request.existing_disk)


def _has_network(_cluster: Cluster, request: NewVm) -> bool:
    return request.network is not None or bool(request.switch)


def _starts(_cluster: Cluster, request: NewVm) -> bool:
    return request.then_start


NEW_VM: JobConditions[NewVm] = JobConditions(
    "New VM",
    (NewVm,),
    (
        Condition(
            "N1",
            "The name is valid, and no VM or role has it",
            Handling.REFUSES,
            "Enter another name.",
            codes=("name", "name-taken", "id-taken"),
        ),
        Condition(
            "N2",
            "The release supports its generation and its sizes",
            Handling.REFUSES,
            "Change them.",
            codes=(
                "generation",
                "figures",
                "impossible",
                "processors",
                "disk-size",
                "memory-step",
                "no-dynamic-memory",
            ),
        ),
        Condition(
            "N3",
            "The node is up",
            Handling.REFUSES,
            "Select another node.",
            codes=("node-down",),
            on_host="The host is up",
        ),
        Condition(
            "N4",
            "The node has the virtual switch",
            Handling.REFUSES,
            "Select another network or node.",
            codes=("no-switch", "no-network", "vlan", "switch-stays-inside", "switch-not-read"),
            applies=_has_network,
            on_host="The host has the virtual switch",
        ),
        Condition(
            "N5",
            "The node can access the storage, which shows no fault",
            Handling.REFUSES,
            "Select another location.",
            codes=(
                "no-home",
                "no-way",
                "no-path",
                "volume-away",
                "lun-use",
                "volume-paused",
                "left-paused",
                "storage",
                "storage-errors",
                "file-system-errors",
            ),
            applies=_has_disk,
            on_host="The host can access the storage, which shows no fault",
        ),
        Condition(
            "N6",
            "The storage has space for its files",
            Handling.REFUSES,
            "Select another location, or a smaller disk.",
            codes=("no-room", "little-room", "overcommitted", "volume-full", "volume-rising", FILLS_VOLUME),
            applies=_has_disk,
        ),
        Condition(
            "N7",
            "The node has enough memory and processors to start it",
            Handling.REFUSES,
            "Select another node, or give it less.",
            codes=("memory", "will-not-start", "too-few-processors", "too-many-vcpus", "reserves", "gives-way"),
            applies=_starts,
            on_host="The host has enough memory and processors to start it",
        ),
        Condition(
            "N8",
            "The disk or image that it starts from exists, and no other disk is damaged",
            Handling.REFUSES,
            "Select another disk, or a differencing disk on it.",
            codes=("no-such-disk", "is-parent", "no-parent", "kind"),
            applies=_starts_from_file,
        ),
    ),
    lists_other_problems=True,
)
