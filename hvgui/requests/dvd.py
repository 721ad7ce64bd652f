"""The request that inserts a disc image into a VM's DVD drive, or ejects it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.vm_settings import DvdImage
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import on_vm, quoted
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import node_name, vm_name

LONGEST_PATH = 260
_SHARED = "c:\\clusterstorage\\"
_LOCAL = re.compile(r"[A-Za-z]:\\[^<>\"|?*]+")
_ON_SHARE = re.compile(r"\\\\[^\\<>:\"|?*]+\\[^<>:\"|?*]+")


class SetDvdDrive(FreeVmRequest, frozen=True, tag="set-dvd-drive"):
    """Insert an ISO file into a VM's DVD drive, or eject it."""

    path: str = ""
    """As the VM's node sees it: on its own disk, a Cluster Shared Volume or a share. Empty: eject."""

    leaves_files: ClassVar[bool] = True

    def title(self, cluster: Cluster) -> str:
        name = vm_name(cluster, self.vm)
        if not self.path:
            return f"Eject the disc of {name}"
        return f"Insert {DvdImage(self.path).file_name[:100]} in {name}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if vm.state is VmState.SAVED:
            text = f"Can't change the DVD drive of {vm.name} because it is saved."
            yield Problem("wrong-state", text, "Start it, or delete its saved state.")
        elif not self.path:
            if vm.dvd is None:
                yield Problem("nothing-to-do", f"The DVD drive of {vm.name} is already empty.")
        else:
            yield from self._path_problems(cluster, vm)

    def _path_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        path = self.path
        wrong = tuple(image_problems(cluster, path))
        yield from wrong
        if not wrong and vm.highly_available and home_of(cluster, vm, path) is not None:
            text = f"{vm.name} can't migrate or fail over while it uses an image on {node_name(cluster, vm.owner)}."
            yield warning(
                "local-dvd",
                text,
                "Eject the disc when you no longer need it, or use a share or a Cluster Shared Volume.",
            )

    def powershell(self, cluster: Cluster) -> str:
        path = quoted(self.path) if self.path else "$null"
        by_hand = f"In its settings, insert {self.path} in the DVD drive." if self.path else "Eject its disc."
        return on_vm(cluster, self.vm, f"Get-VMDvdDrive | Set-VMDvdDrive -Path {path}", by_hand)


def image_problems(cluster: Cluster, path: str) -> Iterator[Problem]:
    """Check whether the path of a disc image is valid."""
    example = "Enter a path such as C:\\ISO\\setup.iso or \\\\server\\share\\setup.iso."
    is_path = _LOCAL.fullmatch(path) or _ON_SHARE.fullmatch(path)
    if not is_path or not path.isprintable() or len(path) > LONGEST_PATH:
        yield Problem("path", "The path of the image file isn't complete.", example)
    elif not path.casefold().endswith(".iso"):
        yield Problem("path", "A DVD drive requires an ISO file.", example)
    elif path.casefold().startswith(_SHARED) and not _is_on_volume(cluster, path):
        text = f"No Cluster Shared Volume was found for {path[:100]}."
        yield Problem("path", text, "Select a volume of this cluster.")


def home_of(cluster: Cluster, vm: VirtualMachine, path: str) -> NodeId | None:
    """Return the node that has the file on its own disk, given the path on the VM's node. None: all nodes can access
    the file."""
    return None if path.startswith("\\\\") or _is_on_volume(cluster, path) else vm.owner


def _is_on_volume(cluster: Cluster, path: str) -> bool:
    return any(path.casefold().startswith(f"{one.path}\\".casefold()) for one in cluster.volumes.values())
