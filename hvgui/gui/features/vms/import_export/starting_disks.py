"""What New VM can start from: a new disk, a differencing disk on an image, or an existing disk."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.names import name_key
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.requests.checks.disks.starting_disk import has_children, is_image
from hvgui.requests.core.request import node_name


class Start(NamedTuple):
    """One way to give a new VM its disk."""

    file: VirtualDisk | None = None
    """None: the disk is new and empty."""
    takes_file: bool = False
    """Whether the VM writes to the file itself, and not to a differencing disk on it."""


NEW_DISK = Start()


def starts_on_offer(cluster: Cluster) -> list[Choice[Start]]:
    """Return a new disk, and both uses of each detached disk. Images come first."""
    offered = [Choice(NEW_DISK, tr("A new disk"))]
    if not cluster.detached_disks:
        reason = tr("There is no detached disk. Remove a disk from a VM, or delete a VM and keep its files.")
        return [*offered, Choice(Start(takes_file=True), tr("An existing disk or an image"), reason=reason)]
    images = {key for key, detached in cluster.detached_disks.items() if is_image(cluster, detached)}
    files = [detached.disk for detached in cluster.detached_disks.values()]
    name_counts = Counter(file.name for file in files)
    for file in sorted(files, key=lambda file: (file.key not in images, name_key(file.name))):
        title = file.name if name_counts[file.name] == 1 else _whole_name(cluster, file)
        offered += _uses_of(cluster, file, title, is_an_image=file.key in images)
    return offered


def _uses_of(cluster: Cluster, file: VirtualDisk, title: str, *, is_an_image: bool) -> Iterator[Choice[Start]]:
    """Booting from an image would change it, so its differencing disk comes first."""
    child = Choice(Start(file), tr("Differencing disk on {file}", file=title))
    itself = Choice(Start(file, takes_file=True), tr("Existing disk {file}", file=title))
    if not is_an_image:
        yield from (itself, child)
        return
    yield child
    if has_children(cluster, file):
        itself = replace(itself, reason=tr("Other disks build on {file}. Writing to it would damage them.", file=title))
    yield itself


def _whole_name(cluster: Cluster, file: VirtualDisk) -> str:
    if file.local_node is None:
        return file.path
    return tr("{path} of {node}", path=file.path, node=node_name(cluster, file.local_node))
