"""Dialogs for folders and saved searches."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.folders import LONGEST_NAME, MAX_SEARCHES, Folders, SearchFilter
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.fields import choice, text
from hvgui.gui.widgets.forms.lists import text_listing
from hvgui.gui.widgets.question import QuestionDialog

_MAX_LISTED = 200


def new_folder(context: CommandContext) -> QuestionDialog:
    """Return the question that creates a folder in the selected folder, or at the top."""
    above = next((ref.number for ref in context.chosen(frozenset({Kind.FOLDER}))), 0)
    return _new_folder(context, above, [])


def new_folder_for_vms(context: CommandContext) -> QuestionDialog:
    """Return the question that creates a folder and moves the selected VMs into it."""
    return _new_folder(context, 0, [context.cluster.vms[vm] for vm in context.vms() if vm in context.cluster.vms])


def _new_folder(context: CommandContext, above: int, vms: list[VirtualMachine]) -> QuestionDialog:
    folders = context.required_view.folders
    name = text("folder name", tr("&Name"), "", most=LONGEST_NAME)

    def why_not() -> str:
        return _why_not_folder(folders, name.value, Ref(Kind.FOLDER), above)

    def create() -> None:
        ref = folders.add_folder(name.value, above)
        if vms:
            folders.put(vms, ref.number)
        context.window.reveal(ref)

    sentence = tr("Create a folder in {place}?", place=_places(folders, set())[above])
    if vms:
        sentence = counted(len(vms), "Create a folder for {count} VM?", "Create a folder for {count} VMs?")
    return _question(
        context, sentence, why_not, create, name="new folder", title=tr("New folder"), verb=tr("Create"), field=name
    )


def _why_not_folder(folders: Folders, name: str, ref: Ref, above: int) -> str:
    if not name:
        return tr("Enter a name.")
    return folders.why_not(name, ref, above)


def change_folder(ref: Ref, context: CommandContext) -> FormDialog:
    """Return the dialog that renames or moves a folder, or changes a saved search."""
    folders = context.required_view.folders
    if ref.kind is Kind.SEARCH:
        search = folders.searches[ref.number]
        return _search_dialog(context, context.required_view, ref, search.name, search.text)
    before = folders.folders[ref.number]
    within = folders.within(ref.number)
    name = text("folder name", tr("&Name"), before.name, most=LONGEST_NAME)
    place = choice("folder place", tr("&Location"), before.above, _places(folders, within))
    vms = [vm for vm in context.cluster.vms.values() if folders.folder_of(vm) in within]

    def change() -> None:
        folders.rename_folder(ref.number, name.value)
        folders.put_folder(ref.number, place.value)

    page = TreeEditPage(
        tr("Rename or move {folder}", folder=before.name),
        "change folder",
        (name, place),
        why_not=lambda: _why_not_folder(folders, name.value, ref, place.value),
        vms=lambda: vms,
        arrange=change,
    )
    return page.in_dialog_of(context)


def delete_folder(ref: Ref, context: CommandContext) -> QuestionDialog:
    """Return the question that deletes a folder or a saved search. That can't be undone."""
    folders = context.required_view.folders
    name = folders.name_of(ref)
    above = Ref(Kind.SERVICES)
    place = tr("Virtual machines")
    if ref.kind is Kind.FOLDER and folders.folders[ref.number].above:
        above = Ref(Kind.FOLDER, folders.folders[ref.number].above)
        place = folders.name_of(above)
    note = tr("The contents of {folder} move to {place}.", folder=name, place=place)
    if ref.kind is Kind.SEARCH:
        note = tr("The virtual machines that {search} finds stay where they are.", search=name)

    def delete() -> None:
        context.window.reveal(above)
        folders.remove(ref)

    sentence = tr("Delete {folder}?", folder=name)
    return _question(context, sentence, str, delete, name="delete folder", verb=tr("Delete"), note=note)


def _places(folders: Folders, without: set[int]) -> dict[int, str]:
    """Return the possible locations of a folder."""
    paths = {number: folders.path_of(number) for number in folders.folders if number not in without}
    return {0: tr("Virtual machines"), **dict(sorted(paths.items(), key=lambda pair: pair[1].casefold()))}


def save_search(context: CommandContext) -> FormDialog:
    """Return the dialog that saves the current filter under a name."""
    view = context.required_view
    return _search_dialog(context, view, Ref(Kind.SEARCH), "", view.folders.typed)


def _search_dialog(context: CommandContext, view: ClusterView, ref: Ref, name: str, sought: str) -> FormDialog:
    folders = view.folders
    title = text("search name", tr("&Name"), name, most=LONGEST_NAME)
    filter_text = text("search text", tr("&Search for"), sought, example="state:off node:HV02", most=500)

    def why_not() -> str:
        if not title.value:
            return tr("Enter a name.")
        if not SearchFilter.read(filter_text.value):
            return tr("Enter what to search for.")
        if not ref.number and len(folders.searches) >= MAX_SEARCHES:
            return tr("Can't save more than {count} searches. Delete one first.", count=MAX_SEARCHES)
        return folders.why_not(title.value, ref)

    def matching_vms() -> list[VirtualMachine]:
        wanted = SearchFilter.read(filter_text.value)
        if not wanted:
            return list(view.cluster.vms.values())
        return [vm for vm in view.cluster.vms.values() if wanted.fits_vm(view, vm.id)]

    def save() -> None:
        saved = folders.save_search(title.value, filter_text.value, ref.number)
        context.window.reveal(saved)

    about = Explanation(tr("The search appears in the tree, and always lists the VMs that match it at the moment."))
    heading = tr("Change saved search") if ref.number else tr("Save search")
    page = TreeEditPage(
        heading, "save search", (title, filter_text, about), why_not=why_not, vms=matching_vms, arrange=save
    )
    return page.in_dialog_of(context)


def _question(
    context: CommandContext, sentence: str, why_not: Callable[[], str], arrange: Callable[[], None], **parts: Any
) -> QuestionDialog:
    """Return a question about the tree, which sends no request. `parts`: see `QuestionDialog`."""
    question = QuestionDialog(context.parent, sentence, **parts)

    def check() -> None:
        reason = why_not()
        question.buttons.offer(parts["verb"], is_enabled=not reason, why_not=reason)
        if question.field is not None and question.field.is_edited:
            question.answer.show_sentence(reason, Rating.BAD)
            question.field.mark(is_wrong=bool(reason))

    check()
    if question.field is not None:
        question.field.changed.connect(check)
    question.accepted.connect(arrange)
    if context.bridge is not None:
        context.bridge.destroyed.connect(question.reject)
    return question


class TreeEditPage(AnswerPage):
    """The page that edits a folder or a saved search. Its picture lists the virtual machines in it."""

    opening_size = SMALL_SIZE

    def __init__(
        self,
        title: str,
        name: str,
        rows: Sequence[QWidget],
        *,
        why_not: Callable[[], str],
        vms: Callable[[], list[VirtualMachine]],
        arrange: Callable[[], None],
    ) -> None:
        self._why_not = why_not
        self._vms = vms
        self._arrange = arrange
        self._list = text_listing(f"{name} vms", tr("Virtual machines"))
        super().__init__(title, name, rows, self._list)
        self.next_text = tr("Save")
        self.cancel_text = tr("Cancel")
        self.changed.connect(self.entered)

    def entered(self) -> None:
        vms = self._vms()
        self._list.clear()
        self._list.addItems([vm.name for vm in vms[:_MAX_LISTED]])
        if reason := self._why_not():
            is_edited = any(field.is_edited for field in self.fields)
            self.answer.show_sentence(reason, Rating.BAD if is_edited else Rating.IN_PROGRESS)
            return
        sentence = counted(len(vms), "It has {count} virtual machine now.", "It has {count} virtual machines now.")
        self.answer.show_sentence(sentence, Rating.GOOD)

    def in_dialog_of(self, context: CommandContext) -> FormDialog:
        """Return the page in a dialog that closes with the lab."""
        dialog = FormDialog(self, context.parent)
        if context.bridge is not None:
            context.bridge.destroyed.connect(dialog.reject)
        return dialog

    def why_not(self) -> str:
        return self._why_not()

    def pressed(self) -> bool:
        self._arrange()
        return True
