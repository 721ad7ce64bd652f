"""Dialogs for folders, saved searches and the tags of VMs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QListWidgetItem, QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.folders import LONGEST_NAME, MAX_SEARCHES, Folders, SearchFilter
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.fields import Field, choice, text
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.lists import text_listing
from hvgui.gui.widgets.forms.request_page import RequestPage, UnchangedError
from hvgui.requests.vms.settings import ChangeTags

_ALL, _SOME, _NONE = Qt.CheckState.Checked, Qt.CheckState.PartiallyChecked, Qt.CheckState.Unchecked
_ROWS = 9


def new_folder(context: CommandContext) -> PageDialog:
    """Return the dialog that creates a folder in the selected folder, or at the top."""
    above = next((ref.number for ref in context.chosen(frozenset({Kind.FOLDER}))), 0)
    return _folder_dialog(context, above, tr("New folder"), lambda _folders, _ref: None)


def new_folder_for_vms(context: CommandContext) -> PageDialog:
    """Return the dialog that creates a folder and moves the selected VMs into it."""
    vms = [context.cluster.vms[vm] for vm in context.vms() if vm in context.cluster.vms]
    title = counted(len(vms), "New folder for {count} virtual machine", "New folder for {count} virtual machines")
    return _folder_dialog(context, 0, title, lambda folders, ref: folders.put(vms, ref.number))


def _folder_dialog(context: CommandContext, above: int, title: str, fill: Callable[[Folders, Ref], None]) -> PageDialog:
    folders = view_of(context).folders
    name = text("folder name", tr("&Name"), "", most=LONGEST_NAME)
    place = choice("folder place", tr("&Location"), above, _places(folders, set()))

    def create() -> None:
        ref = folders.add_folder(name.value, place.value)
        fill(folders, ref)
        context.window.reveal(ref)

    return TreeEditPage(
        title,
        (name, place),
        lambda: folders.why_not(name.value, Ref(Kind.FOLDER), place.value) if name.value else tr("Enter a name."),
        create,
        name="new folder",
        verb=tr("Create"),
    ).in_dialog(context)


def change_folder(ref: Ref, context: CommandContext) -> PageDialog:
    """Return the dialog that renames or moves a folder, or changes a saved search."""
    folders = view_of(context).folders
    if ref.kind is Kind.SEARCH:
        search = folders.searches[ref.number]
        return _search_dialog(context, view_of(context), ref, search.name, search.text)
    before = folders.folders[ref.number]
    name = text("folder name", tr("&Name"), before.name, most=LONGEST_NAME)
    place = choice("folder place", tr("&Location"), before.above, _places(folders, folders.within(ref.number)))

    def change() -> None:
        folders.rename_folder(ref.number, name.value)
        folders.put_folder(ref.number, place.value)

    return TreeEditPage(
        tr("Rename or move {folder}", folder=before.name),
        (name, place),
        lambda: folders.why_not(name.value, ref, place.value) if name.value else tr("Enter a name."),
        change,
        name="change folder",
        verb=tr("Save"),
    ).in_dialog(context)


def delete_folder(ref: Ref, context: CommandContext) -> PageDialog:
    """Return the dialog that deletes a folder or a saved search. That can't be undone."""
    folders = view_of(context).folders
    name, parent = folders.name_of(ref), folders.folders[ref.number].above if ref.kind is Kind.FOLDER else 0
    above = Ref(Kind.FOLDER, parent) if parent else Ref(Kind.SERVICES)
    place = folders.name_of(above) if parent else tr("Virtual machines")
    about = tr("The contents of {folder} move to {place}.", folder=name, place=place)
    if ref.kind is Kind.SEARCH:
        about = tr("The virtual machines that {search} finds stay where they are.", search=name)

    def delete() -> None:
        context.window.reveal(above)
        folders.remove(ref)

    return TreeEditPage(
        tr("Delete {folder}", folder=name),
        (Explanation(about, role=""),),
        str,
        delete,
        name="delete folder",
        verb=tr("Delete"),
    ).in_dialog(context)


def _places(folders: Folders, without: set[int]) -> dict[int, str]:
    """Return the possible locations of a folder."""
    paths = {number: folders.path_of(number) for number in folders.folders if number not in without}
    return {0: tr("Virtual machines"), **dict(sorted(paths.items(), key=lambda one: one[1].casefold()))}


def save_search(context: CommandContext) -> PageDialog:
    """Return the dialog that saves the current filter under a name."""
    view = view_of(context)
    return _search_dialog(context, view, Ref(Kind.SEARCH), "", view.folders.typed)


def _search_dialog(context: CommandContext, view: ClusterView, ref: Ref, name: str, sought: str) -> PageDialog:
    folders = view.folders
    title = text("search name", tr("&Name"), name, most=LONGEST_NAME)
    words = text("search text", tr("&Search for"), sought, example="state:off node:HV02", most=500)

    def wrong() -> str:
        if not title.value:
            return tr("Enter a name.")
        if not SearchFilter.read(words.value):
            return tr("Enter what to search for.")
        if not ref.number and len(folders.searches) >= MAX_SEARCHES:
            return tr("Can't save more than {count} searches. Delete one first.", count=MAX_SEARCHES)
        return folders.why_not(title.value, ref)

    def found() -> str:
        wanted = SearchFilter.read(words.value)
        number = sum(wanted.fits_vm(view, vm) for vm in view.cluster.vms) if wanted else 0
        return counted(
            number, "{count} virtual machine currently matches.", "{count} virtual machines currently match."
        )

    def save() -> None:
        saved = folders.save_search(title.value, words.value, ref.number)
        context.window.reveal(saved)

    return TreeEditPage(
        tr("Change saved search") if ref.number else tr("Save search"),
        (title, words, Explanation(found)),
        wrong,
        save,
        name="save search",
        verb=tr("Save"),
    ).in_dialog(context)


def vm_tags(vms: tuple[VmId, ...], context: CommandContext) -> RequestPage:
    """Return the dialog, which changes only the VMs whose tags differ."""
    cluster = context.cluster
    machines = [cluster.vms[vm] for vm in vms]
    have = Counter(tag for vm in machines for tag in dict.fromkeys(vm.tags))
    known = sorted({tag for vm in cluster.vms.values() for tag in vm.tags}, key=name_key)
    before = {tag: _ALL if have[tag] == len(vms) else _SOME if have[tag] else _NONE for tag in known}
    ticks = _tag_ticks(before)
    new = text("new tags", tr("&New tags"), "", example=tr("Separate tags with commas"), codes=("tag", "tags"))

    def requests() -> tuple[ChangeTags, ...]:
        now = ticks.value
        written = dict.fromkeys(tag.strip() for tag in new.value.split(",") if tag.strip())
        add = (*(tag for tag in known if now[tag] is _ALL and before[tag] is not _ALL), *written)
        remove = tuple(tag for tag in known if now[tag] is _NONE and before[tag] is not _NONE)
        if not (add or remove):
            raise UnchangedError
        tags = {vm: context.cluster.vms[vm].tags for vm in vms if vm in context.cluster.vms}
        wanted = [ChangeTags(vm, add, remove) for vm in tags]
        changing = tuple(one for one in wanted if one.tags_after(tags[one.vm]) != tags[one.vm])
        if not changing:
            raise UnchangedError
        return changing

    names = (
        machines[0].name if len(vms) == 1 else counted(len(vms), "{count} virtual machine", "{count} virtual machines")
    )
    return RequestPage(
        context,
        tr("Tags of {vms}", vms=names),
        (ticks, new) if known else (new,),
        requests,
        name="vm tags",
        verb=tr("Save"),
        about=tr("Use tags to find virtual machines: enter tag:sql in the filter, for example."),
        vms=vms,
        shows_commands=len(vms) == 1,
    )


def _tag_ticks(before: dict[str, Qt.CheckState]) -> Field[dict[str, Qt.CheckState]]:
    """List all tags in the cluster, those of the selected VMs first."""
    control = text_listing("", "")
    control.setUniformItemSizes(True)
    height = control.fontMetrics().height() + 6
    items: dict[str, QListWidgetItem] = {}
    for tag, state in sorted(before.items(), key=lambda one: one[1] is _NONE):
        item = items[tag] = QListWidgetItem(tag, control)
        item.setFlags(Qt.ItemFlag.ItemIsEnabled | Qt.ItemFlag.ItemIsSelectable | Qt.ItemFlag.ItemIsUserCheckable)
        if state is _SOME:
            # Another click restores the partial check: the tag stays where it is.
            item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserTristate)
            item.setToolTip(tr("Only some of the virtual machines have this tag."))
        item.setCheckState(state)
        item.setSizeHint(QSize(0, height))
    control.setFixedHeight(min(_ROWS, max(3, len(items))) * height + 4)

    def read() -> dict[str, Qt.CheckState]:
        return {tag: item.checkState() for tag, item in items.items()}

    def show(states: dict[str, Qt.CheckState]) -> None:
        for tag, state in states.items():
            items[tag].setCheckState(state)

    return Field("tags", tr("&Tags"), control, (read, show), (control.itemChanged,))


def view_of(context: CommandContext) -> ClusterView:
    """Return the view of the open lab. Raises RuntimeError if no lab is open."""
    if context.cluster_view is None:
        raise RuntimeError("no lab is open")
    return context.cluster_view


class TreeEditPage(FormPage):
    """Shows errors in the fields immediately."""

    def __init__(
        self,
        title: str,
        rows: Sequence[QWidget],
        wrong: Callable[[], str],
        arrange: Callable[[], object],
        *,
        name: str,
        verb: str,
    ) -> None:
        """`wrong`: returns the error as a sentence; `arrange`: applies the change; `verb`: the text of the main
        button."""
        self._wrong, self._arrange = wrong, arrange
        super().__init__(title, "", name, rows)
        self.next_text = verb
        self.column.addStretch(1)

    def in_dialog(self, context: CommandContext) -> PageDialog:
        """Open the page as a dialog that closes with the lab."""
        dialog = PageDialog(self, context.parent)
        if context.bridge is not None:
            context.bridge.destroyed.connect(dialog.reject)
        return dialog

    def why_not(self) -> str:
        return self._wrong()

    def pressed(self) -> bool:
        self._arrange()
        return True
