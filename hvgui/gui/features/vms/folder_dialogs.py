"""Questions about folders and saved searches."""

from collections.abc import Callable
from typing import Any

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.folders import LONGEST_NAME, MAX_SEARCHES, Folders, SearchFilter
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.forms.fields import Field, choice, text
from hvgui.gui.widgets.question import QuestionDialog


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
        return folders.why_not(name.value, Ref(Kind.FOLDER), above)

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


def change_folder(ref: Ref, context: CommandContext) -> QuestionDialog:
    """Return the question that renames a folder, or changes a saved search. A button leads to the other change."""
    if ref.kind is Kind.SEARCH:
        question = _change_search(ref, context)
        question.add_alternative(tr("&Rename..."), "rename search", lambda: _rename(ref, context).open())
    else:
        question = _rename(ref, context)
        question.add_alternative(tr("&Move..."), "move folder", lambda: _move_folder(ref, context).open())
    return question


def _rename(ref: Ref, context: CommandContext) -> QuestionDialog:
    folders = context.required_view.folders
    name = text("folder name", tr("&Name"), folders.name_of(ref), most=LONGEST_NAME)
    above = folders.folders[ref.number].above if ref.kind is Kind.FOLDER else 0

    def why_not() -> str:
        return folders.why_not(name.value, ref, above)

    def rename() -> None:
        if ref.kind is Kind.SEARCH:
            folders.save_search(name.value, folders.searches[ref.number].text, ref.number)
        else:
            folders.rename_folder(ref.number, name.value)

    sentence = tr("Rename {folder}?", folder=name.value)
    return _question(context, sentence, why_not, rename, name="rename folder", verb=tr("Rename"), field=name)


def _move_folder(ref: Ref, context: CommandContext) -> QuestionDialog:
    folders = context.required_view.folders
    folder = folders.folders[ref.number]
    place = choice("folder place", tr("&Location"), folder.above, _places(folders, folders.within(ref.number)))

    def why_not() -> str:
        return folders.why_not(folder.name, ref, place.value)

    def move() -> None:
        folders.put_folder(ref.number, place.value)

    sentence = tr("Move {folder}?", folder=folder.name)
    return _question(context, sentence, why_not, move, name="move folder", verb=tr("Move"), field=place)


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


def save_search(context: CommandContext) -> QuestionDialog:
    """Return the question that names the tree's filter. Without a filter, it asks for one, which is the name too."""
    view = context.required_view
    folders = view.folders
    typed = folders.typed.strip()
    if typed:
        field = text("search name", tr("&Name"), typed[:LONGEST_NAME], most=LONGEST_NAME)
        sentence = tr("Save the search for {words} in the tree?", words=typed)
    else:
        field = _search_field("")
        sentence = tr("Save a search in the tree?")

    def why_not() -> str:
        if len(folders.searches) >= MAX_SEARCHES:
            return tr("Can't save more than {count} searches. Delete one first.", count=MAX_SEARCHES)
        return _why_not_search(typed or field.value) or folders.why_not(field.value[:LONGEST_NAME], Ref(Kind.SEARCH))

    def save() -> None:
        context.window.reveal(folders.save_search(field.value[:LONGEST_NAME], typed or field.value))

    question = _question(
        context, sentence, why_not, save, name="save search", title=tr("Save search"), verb=tr("Save"), field=field
    )
    _count_matches(question, view, lambda: typed or field.value)
    return question


def _change_search(ref: Ref, context: CommandContext) -> QuestionDialog:
    view = context.required_view
    search = view.folders.searches[ref.number]
    field = _search_field(search.text)

    def why_not() -> str:
        return _why_not_search(field.value)

    def save() -> None:
        context.window.reveal(view.folders.save_search(search.name, field.value, ref.number))

    sentence = tr("Change what {search} lists?", search=search.name)
    title = tr("Change saved search")
    question = _question(
        context, sentence, why_not, save, name="change search", title=title, verb=tr("Save"), field=field
    )
    _count_matches(question, view, lambda: field.value)
    return question


def _search_field(words: str) -> Field[str]:
    return text("search text", tr("&Search for"), words, example="state:off node:HV02", most=500)


def _why_not_search(words: str) -> str:
    if SearchFilter.read(words):
        return ""
    return tr("Enter what to search for.")


def _count_matches(question: QuestionDialog, view: ClusterView, words: Callable[[], str]) -> None:
    """Keep the number of the VMs that a search finds in the question's gray line."""

    def count() -> None:
        note = tr("It always lists the VMs that match at the moment.")
        if wanted := SearchFilter.read(words()):
            matches = sum(wanted.fits_vm(view, vm) for vm in view.cluster.vms)
            note = f"{note} {counted(matches, 'Now {count} does.', 'Now {count} do.')}"
        question.note.setText(note)

    count()
    question.note.show()
    if question.field is not None:
        question.field.changed.connect(count)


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
