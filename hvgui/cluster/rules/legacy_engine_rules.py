"""What earlier engines did differently, and what a replay of their commands therefore does too.

Later commands rely on such results: one may attach a disk by the path that it got. See `lab/file/recalculation.py`.
"""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.vm_hardware import is_imported

OLDEST_GENERATION = 7
"""The oldest engine generation whose rules are kept. It stands for all engines before it too."""


def makes_up_paths(cluster: Cluster) -> bool:
    """Return whether new files go into made-up folders. Up to hvgui 0.7, they did so in imported labs too."""
    return _is_replay_up_to(cluster, 7) or not is_imported(cluster)


def new_linux_lacks_drivers(cluster: Cluster) -> bool:
    """Return whether a new Linux guest lacks its drivers on every release, as it did up to hvgui 0.8."""
    return _is_replay_up_to(cluster, 8)


def averages_present_loads(cluster: Cluster) -> bool:
    """Return whether the cluster's balancer takes the present guests and loads for those of the last five minutes.

    It did so up to hvgui 0.9.
    """
    return _is_replay_up_to(cluster, 9)


def stops_keep_automatic_checkpoints(cluster: Cluster) -> bool:
    """Return whether a stop leaves the automatic checkpoint of a VM alone, as it did up to hvgui 0.9."""
    return _is_replay_up_to(cluster, 9)


def any_checkpoint_prevents_automatic_one(cluster: Cluster) -> bool:
    """Return whether a checkpoint of another branch keeps a boot from taking one, as it did up to hvgui 0.10."""
    return _is_replay_up_to(cluster, 10)


def balloons_never_wait(cluster: Cluster) -> bool:
    """Return whether every release takes a guest's surplus back at once, as it did up to hvgui 0.10."""
    return _is_replay_up_to(cluster, 10)


def starts_give_up_early(cluster: Cluster) -> bool:
    """Return whether a start fails after two minutes even if its memory is arriving, as it did up to hvgui 0.10."""
    return _is_replay_up_to(cluster, 10)


def jobs_have_short_routes(cluster: Cluster) -> bool:
    """Return whether a storage job only meets two of its devices, as it did up to hvgui 0.11."""
    return _is_replay_up_to(cluster, 11)


def boots_ignore_running_guests(cluster: Cluster) -> bool:
    """Return whether boots only compete with each other, and not at all on 2008 R2, as they did up to hvgui 0.11."""
    return _is_replay_up_to(cluster, 11)


def resizes_without_start_checks(cluster: Cluster) -> bool:
    """Return whether a resize leaves out the processors and the space that its start needs, as up to hvgui 0.11."""
    return _is_replay_up_to(cluster, 11)


def hands_out_space_twice(cluster: Cluster) -> bool:
    """Return whether moved files, VMs that are saved together and an applied checkpoint may exceed the free space.

    They did so up to hvgui 0.11.
    """
    return _is_replay_up_to(cluster, 11)


def boots_carry_full_load(cluster: Cluster) -> bool:
    """Return whether a guest has its application's load while it boots, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def empty_disks_take_traffic(cluster: Cluster) -> bool:
    """Return whether a disk gets its share of a guest's traffic once it's formatted, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def ignores_entered_folders(cluster: Cluster) -> bool:
    """Return whether a VM's further disk gets a made-up folder although it has one, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def new_vm_boots_from_disk(cluster: Cluster) -> bool:
    """Return whether a new VM of generation 2 tries its disk before its ISO file, as it did up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def forgets_base_images(cluster: Cluster) -> bool:
    """Return whether a VM runs and moves without the images that its disks build on, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def checkpoints_hold_few_settings(cluster: Cluster) -> bool:
    """Return whether a checkpoint stores only some of a VM's settings, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def clones_lose_discs(cluster: Cluster) -> bool:
    """Return whether a clone lacks all discs, and has the adapter IDs of its original, as it did up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def controllers_are_generalized(cluster: Cluster) -> bool:
    """Return whether a domain controller is generalized and connected like any guest, as it was up to hvgui 0.12."""
    return _is_replay_up_to(cluster, 12)


def folders_follow_disks(cluster: Cluster) -> bool:
    """Return whether a VM's folders are beside whichever disk is its first, as they were up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def saves_any_vm(cluster: Cluster) -> bool:
    """Return whether a volume that is taken away saves VMs that Save refuses, as it did up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def images_are_never_written(cluster: Cluster) -> bool:
    """Return whether a VM and those that build on its disk start at any time, as they did up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def boots_ignore_images(cluster: Cluster) -> bool:
    """Return whether a boot only reads a VM's own disks, as it did up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def resets_skip_the_boot(cluster: Cluster) -> bool:
    """Return whether a guest serves its load at once after a reset, as it did up to hvgui 0.13."""
    return _is_replay_up_to(cluster, 13)


def _is_replay_up_to(cluster: Cluster, generation: int) -> bool:
    return cluster.replayed_generation is not None and cluster.replayed_generation <= generation
