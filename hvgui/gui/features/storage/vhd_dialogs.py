"""Dialogs that create, compact, convert, expand, merge and reconnect virtual hard disk files."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.files.atomic_write import with_extension
from hvgui.exchange.vhd import edits
from hvgui.exchange.vhd.children import children_beside, disconnection_text, parent_of, why_merge_breaks
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import DiskDescription, describe_disk
from hvgui.exchange.vhd.old_files import about_old_file
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import Watch, create_disk, is_vhdx_name, note_on_fixed
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disk_inspection import DiskInspection
from hvgui.gui.style.translate import tr, translated
from hvgui.gui.widgets.file_page import FilePage, IncompleteError, WrittenFile
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity
from hvgui.gui.widgets.forms.file_forms import PathKind, path_field
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.graph_dialog import SIZE as SIZE_OF_A_JOB
from hvgui.gui.widgets.worker_thread import FileJob
from hvgui.requests.checks.disks.disk_plan import extension

_EDITS = {
    "compact": "Compact the disk",
    "convert-fixed": "Convert to a fixed size disk",
    "convert-dynamic": "Convert to a dynamically expanding disk",
    "expand": "Expand the disk",
    "merge-parent": "Merge into the parent disk",
    "merge-new": "Merge with the parent disks into a new disk",
    "reconnect": "Reconnect to the parent disk",
}
_ABOUT_EDITING = "Nothing is changed until you click Edit disk."
_ABOUT_CHILDREN = "The old file will be kept, because differencing disks in other folders may need it."
_KINDS = {VhdType.DYNAMIC: "Dynamic", VhdType.FIXED: "Fixed", VhdType.DIFFERENCING: "Differencing"}


def disk_file_kinds() -> tuple[str, ...]:
    """Return the file dialog filter for disk files."""
    return (tr("Virtual hard disks (*.vhdx *.avhdx *.vhd *.avhd)"),)


def _new_file_kinds(ending: str) -> tuple[str, ...]:
    """Return the file types for a new disk. The first is used if the name has no known extension."""
    kinds = (tr("VHDX, for Windows Server 2012 and later (*.vhdx *.avhdx)"), tr("VHD (*.vhd *.avhd)"))
    return kinds if ending == ".vhdx" else kinds[::-1]


def _usual_ending(context: CommandContext) -> str:
    """Return the default extension for the lab's release or, without a lab, for 2012 and later."""
    return f".{extension(context.cluster)}" if context.has_lab else ".vhdx"


class NewDiskPage(FilePage):
    """Creates a disk file."""

    def __init__(self, ending: str = ".vhdx") -> None:
        self._ending = ending
        self.file = path_field("disk file", tr("&Disk"), asks=PathKind.NEW_FILE, kinds=_new_file_kinds(ending))
        self.kind = choice("type", tr("&Type"), VhdType.DYNAMIC, translated(_KINDS))
        self.disk_size = quantity("size", tr("&Size"), None, SIZE, shown=lambda: not self._has_parent())
        self.parent_file = path_field("parent file", tr("&Parent"), kinds=disk_file_kinds(), shown=self._has_parent)
        rows = (self.file, self.kind, self.disk_size, self.parent_file)
        about = tr("Creates a real disk file on this computer, outside the cluster.")
        super().__init__(tr("New disk file"), "new disk file", rows, verb=tr("Create"), about=about)
        self.recheck()

    def _has_parent(self) -> bool:
        return self.kind.value is VhdType.DIFFERENCING

    def written_files(self) -> Sequence[WrittenFile]:
        if self.file.value is None:
            return ()
        contents = tr("{type} virtual hard disk", type=tr(_KINDS[self.kind.value]))
        return (WrittenFile(_named(self.file.value, "", self._ending), contents),)

    def planned_work(self) -> FileJob:
        path = _free(_named(self.file.value, tr("enter a name for the new disk"), self._ending))
        if not self._has_parent():
            return _creation(path, self.kind.value, int(self.disk_size.value), None)
        parent = _needed(self.parent_file.value, tr("select the parent disk"))
        if not parent.is_file():
            raise VhdError(tr("select the parent disk"))
        return _creation(path, self.kind.value, None, parent)

    def warning(self) -> str:
        if self.file.value is None or self.kind.value is not VhdType.FIXED:
            return ""
        return note_on_fixed(self.file.value, int(self.disk_size.value))


def _creation(path: Path, kind: VhdType, size_bytes: int | None, parent: Path | None) -> FileJob:
    def work(_watch: Watch) -> str:
        create_disk(path, kind, size_bytes, parent)
        return tr("{file} was created with {size}.", file=path.name, size=format_bytes(describe_disk(path).size_bytes))

    return work


class EditDiskPage(FilePage):
    """Inspects and edits an existing disk file."""

    opening_size = SIZE_OF_A_JOB

    def __init__(self, ending: str = ".vhdx") -> None:
        self._ending = ending
        self.file = path_field("disk file", tr("&Disk"), kinds=disk_file_kinds())
        self.action = choice("doing", tr("&Action"), "compact", translated(_EDITS))
        self.disk_size = quantity("size", tr("&Size"), None, SIZE, shown=lambda: self.action.value == "expand")
        kinds = _new_file_kinds(ending)
        self.target = path_field(
            "new file", tr("&New file"), asks=PathKind.NEW_FILE, kinds=kinds, shown=self._has_target
        )
        self.parent_file = path_field(
            "parent file", tr("&Parent"), kinds=disk_file_kinds(), shown=lambda: self.action.value == "reconnect"
        )
        self._breakage = ""
        """Says which differencing disks the action would disconnect, as of the last check."""
        self._searched: tuple[Path, Path, int] | None = None
        """What `_breakage` was found for: the disk, the file that changes, and the last change of their folders."""
        self.breaks_children = check_box(
            "break children", tr("&Break its differencing disks"), False, shown=lambda: bool(self._breakage)
        )
        self.inspection = DiskInspection(self.file)
        super().__init__(
            tr("Inspect or edit disk"),
            "edit disk",
            (self.file, self.action, self.disk_size, self.target, self.parent_file, self.breaks_children),
            verb=tr("Edit disk"),
            about=tr(_ABOUT_EDITING),
            picture=self.inspection,
        )
        self.work.succeeded.connect(self.inspection.inspect)
        self.work.raised.connect(self.inspection.inspect)
        self.recheck()

    def _has_target(self) -> bool:
        return self.action.value in ("convert-fixed", "convert-dynamic", "merge-new")

    def written_files(self) -> Sequence[WrittenFile]:
        if not self._has_target() or self.target.value is None:
            return ()
        return (WrittenFile(_named(self.target.value, "", self._ending), tr("The new disk. The original is kept.")),)

    def recheck(self) -> None:
        if not self.work.is_busy:
            self._look_for_children()
        self.about = tr(_ABOUT_CHILDREN if self._searched else _ABOUT_EDITING)
        super().recheck()

    def pressed(self) -> bool:
        self._searched = None  # Not every file system notes when a folder has changed.
        return super().pressed()

    def _changed_file(self, path: Path) -> Path | None:
        """Return the existing file whose data the action changes. Compacting and reconnecting change none."""
        if self.action.value == "merge-parent":
            return parent_of(path)
        return path if self.action.value == "expand" else None

    def _look_for_children(self) -> None:
        """Find the disks that the action would disconnect. That opens every disk in a folder, so the result is kept."""
        path = self.file.value
        breakage = ""
        searched = None
        # `planned_work` says what is wrong with the disk.
        with suppress(VhdError, OSError):
            if path is not None and (changed := self._changed_file(path)):
                now = (path, changed, max(file.parent.stat().st_mtime_ns for file in (path, changed)))
                if now == self._searched:
                    return
                if changed != path:
                    breakage = why_merge_breaks(path)
                elif children := children_beside(path):
                    breakage = disconnection_text(path, children)
                searched = now
        self._searched = searched
        if breakage != self._breakage:
            self._breakage = breakage
            with self.filling():
                self.breaks_children.value = False  # The user has agreed to something else.

    def planned_work(self) -> FileJob:
        path = _needed(self.file.value, tr("select a disk"))
        action = self.action.value
        disk = describe_disk(path)
        _refuse(disk, action, _format_of(self.target.value, self._ending))
        if self._breakage and not self.breaks_children.value:
            raise VhdError(self._breakage.removesuffix("."))
        if self._has_target():
            return self._work_on_new_file(path)
        if action == "compact":
            return lambda watch: _freed(edits.compact(path, watch=watch))
        if action == "merge-parent":
            return lambda watch: _about_merge(edits.merge(path, watch=watch))
        if action == "reconnect":
            parent = _needed(self.parent_file.value, tr("select the parent disk"))
            return _then_done(lambda _watch: edits.reconnect(path, parent))
        size_bytes = int(self.disk_size.value)
        if size_bytes <= disk.size_bytes:
            raise VhdError(tr("enter a size larger than {size}", size=format_bytes(disk.size_bytes)))
        return lambda watch: f"{tr('Done.')} {about_old_file(edits.expand(path, size_bytes, watch=watch), path)}"

    def _work_on_new_file(self, path: Path) -> FileJob:
        target = _free(_named(self.target.value, tr("enter a name for the new file"), self._ending))
        if self.action.value == "merge-new":
            return lambda watch: _about_merge(edits.merge(path, target, watch=watch))
        kind = VhdType.FIXED if self.action.value == "convert-fixed" else VhdType.DYNAMIC
        return _then_done(lambda watch: edits.convert(path, target, kind, watch=watch))

    def warning(self) -> str:
        if self._breakage:
            return self._breakage
        if self.action.value != "convert-fixed" or self.file.value is None or self.target.value is None:
            return ""
        return note_on_fixed(self.target.value, describe_disk(self.file.value).size_bytes)


def _format_of(path: Path | None, ending: str) -> str:
    """Return the format that a file with this name gets."""
    if path is None or is_vhdx_name(_named(path, "", ending)):
        return "VHDX"
    return "VHD"


def _refuse(disk: DiskDescription, action: str, new_format: str) -> None:
    """Reject operations that this kind of disk doesn't support. Converting also changes the format."""
    reasons = {
        ("fixed", "compact"): tr("a fixed size disk can't be compacted"),
        ("fixed", "convert-fixed"): tr("the disk already has a fixed size"),
        ("dynamic", "convert-dynamic"): tr("the disk is already dynamically expanding"),
        ("differencing", "expand"): tr("a differencing disk always has the size of its parent"),
    }
    if (disk.kind, action) in reasons and not (action.startswith("convert") and new_format != disk.format):
        raise VhdError(reasons[(disk.kind, action)])
    if disk.kind != "differencing" and action in ("merge-parent", "merge-new", "reconnect"):
        raise VhdError(tr("only differencing disks have a parent"))
    if disk.missing_parent and action != "reconnect":
        raise VhdError(disk.missing_parent)


def _needed(path: Path | None, reason: str) -> Path:
    if path is None:
        raise IncompleteError(reason)
    return path


def _named(path: Path | None, reason: str, ending: str) -> Path:
    """Return the path of a new file. Its extension determines the format."""
    return with_extension(_needed(path, reason), ending, ".vhd", ".avhd", ".vhdx", ".avhdx")


def _free(path: Path) -> Path:
    if path.exists():
        raise VhdError(tr("{file} already exists", file=path.name))
    return path


def _then_done(doing: Callable[[Watch], object]) -> FileJob:
    def work(watch: Watch) -> str:
        doing(watch)
        return tr("Done.")

    return work


def _about_merge(merged: edits.Merged) -> str:
    done = tr("Merged into {file}.", file=merged.path.name)
    return done if merged.kept is None else f"{done} {about_old_file(merged.kept, merged.path)}"


def _freed(lost_bytes: int) -> str:
    return tr("Compacted. {size} of disk space was freed.", size=format_bytes(max(0, lost_bytes)))


def edit_disk_page(context: CommandContext) -> EditDiskPage:
    """Return the page for editing a disk file."""
    return EditDiskPage(_usual_ending(context))


def new_disk_page(context: CommandContext) -> NewDiskPage:
    """Return the page for creating a disk file."""
    return NewDiskPage(_usual_ending(context))
