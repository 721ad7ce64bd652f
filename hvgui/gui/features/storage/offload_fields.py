"""The fields for what decides the time of work on files: the ODX of a storage system, and a volume's file system."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import FileSystem, San, Volume
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.offloading import file_system_of, why_no_odx, why_no_refs
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, choice
from hvgui.gui.widgets.uncertainty_note import ABOUT_ODX


def odx_text(cluster: Cluster, san: San) -> str:
    """Return whether a storage system has ODX, for its properties."""
    if not source_of(cluster, RecordFact.ODX, san).is_known:
        return tr("Not known")
    return tr("Supported") if san.odx else tr("Not supported")


def file_system_text(cluster: Cluster, volume: Volume) -> str:
    """Return a volume's file system, for its properties."""
    if not source_of(cluster, RecordFact.FILE_SYSTEM, volume).is_known:
        return tr("Not read")
    return file_system_of(cluster, volume).value


def odx_field(cluster: Cluster, san: San) -> Field[bool | None]:
    """Return the field for ODX. None: it isn't known."""
    names: dict[bool | None, str] = {True: tr("Supported"), False: tr("Not supported")}
    value: bool | None = bool(san.odx)
    if not source_of(cluster, RecordFact.ODX, san).is_known:
        names[None] = tr("Not known")
        value = None
    tip = tr(ABOUT_ODX)
    return choice("odx", tr("O&DX"), value, names, tip=tip, disabled_reason=lambda: why_no_odx(cluster.profile))


def file_system_field(cluster: Cluster, volume: Volume) -> Field[FileSystem | None]:
    """Return the field for the file system. None: it wasn't read."""
    names: dict[FileSystem | None, str] = {kind: kind.value for kind in FileSystem}
    value: FileSystem | None = file_system_of(cluster, volume)
    if not source_of(cluster, RecordFact.FILE_SYSTEM, volume).is_known:
        names[None] = tr("Not read")
        value = None
    return choice(
        "file system",
        tr("&File system"),
        value,
        names,
        tip=tr("ReFS creates fixed disks and merges in seconds. This only changes the lab, and keeps the files."),
        disabled_reason=lambda: why_no_refs(cluster.profile),
    )
