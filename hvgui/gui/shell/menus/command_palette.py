"""The command palette (Ctrl+K): a popup with a search field and the list of what it finds.

`palette_model.py` finds the entries. If nothing is selected that a command acts on, the palette asks for the object.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from PySide6.QtCore import QEvent, QObject, QPoint, QSignalBlocker, QSize, Qt
from PySide6.QtGui import QHideEvent, QKeyEvent
from PySide6.QtWidgets import QFrame, QLineEdit, QListView, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.commands.availability import availability_of, missing_feature_reason
from hvgui.gui.commands.command import Command, CommandPage, MenuEntry, chosen, is_left_out
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.shell.help.guide import GuideSearch
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.menus.command_registry import CommandRegistry
from hvgui.gui.shell.menus.palette_model import MIGRATION_KINDS, Entry, GuideLink, ObjectEntry, PaletteModel, Row
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox, with_name
lazy from hvgui.gui.widgets.question import QuestionDialog

_WIDTH = 620
_HEIGHT = 420
_OPENS_A_LAB = frozenset({"file.sample", "file.recent"})
"""Commands whose entries open another lab immediately."""
_MOVES = {
    int(Qt.Key.Key_Down): 1,
    int(Qt.Key.Key_Up): -1,
    int(Qt.Key.Key_PageDown): 10,
    int(Qt.Key.Key_PageUp): -10,
}


_FEW_VMS = 200
"""With more VMs, finding the choices of all commands at once would hold the window."""


class CommandPalette(QFrame):
    """A pop-up over the window. It closes after a command, on Escape, or when the user clicks elsewhere."""

    def __init__(self, registry: CommandRegistry, parent: QWidget, only: tuple[Command, ...] = ()) -> None:
        """`only`: the commands to list for a menu, in place of all commands and objects."""
        super().__init__(parent, Qt.WindowType.Popup)
        self._registry = registry
        with_name(self, "palette", tr("Command palette"))
        self.setProperty("role", "card")
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self._is_list = bool(only)
        self._listing = Slices("list choices", self, steps=1)
        context = registry.context
        if only:
            self._model = PaletteModel(_listed(only, registry), None, self)
        elif context.has_lab and len(context.cluster.vms) > _FEW_VMS:
            self._model = PaletteModel(entries(registry, with_choices=False), context.cluster_view, self)
            self._listing.begin(self._add_choices(), at_once=False)
        else:
            self._model = PaletteModel(entries(registry), context.cluster_view, self)
        self._model.guide = None if only else GuideSearch()
        self._model.why_unavailable = self._why_unavailable
        self._question = tr(only[0].title) if len(only) == 1 else tr("Find a command")
        self._line = with_name(QLineEdit(self), "palette line", tr("Command"))
        self._list = with_name(QListView(self, uniformItemSizes=True, spacing=1), "palette list", tr("Commands"))
        self._list.setIconSize(QSize(16, 16))
        self._list.setModel(self._model)
        self._list.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self._list.setFrameShape(QFrame.Shape.NoFrame)
        self._list.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._message = WrappedLabel(parent=self, name="palette words")
        self._about = WrappedLabel(parent=self, name="palette about")
        hint = Label(tr("↑ ↓ to select, Enter to run, Esc to close"), self, tone=Ink.MUTED)
        parts = (self._line, self._message, (self._list, 1), self._about, hint)
        self.setLayout(vbox(*parts, margins=(10, 10, 10, 8), spacing=8))
        self._line.textChanged.connect(self._search)
        self._list.clicked.connect(self._run)
        self._list.selectionModel().currentChanged.connect(self._explain)
        self._line.installEventFilter(self)
        self._ask_for(None)

    def open_over(self, window: QWidget) -> None:
        """Open at the top of the window."""
        width = min(_WIDTH, window.width() - 40)
        self.resize(width, min(_HEIGHT, window.height() - 80))
        self.move(window.mapToGlobal(QPoint((window.width() - width) // 2, 60)))
        self.show()
        self._line.setFocus()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop listing."""
        self._listing.stop()
        super().hideEvent(event)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Move through the list with the arrow keys while the focus is in the search box."""
        if event.type() is QEvent.Type.KeyPress and isinstance(event, QKeyEvent):
            if event.key() in _MOVES:
                self._select(self._list.currentIndex().row() + _MOVES[event.key()])
                return True
            if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
                if not event.isAutoRepeat():
                    self._run()
                return True
            if event.key() == Qt.Key.Key_Backspace and not self._line.text():
                self._ask_for(None)
        return super().eventFilter(watched, event)

    def _add_choices(self) -> Iterator[None]:
        """List one submenu per step, because rating the nodes of a large cluster takes a while."""
        listed: list[Entry] = []
        for command in COMMANDS:
            listed += _entries(command, self._registry)
            if command.choices is not None:
                yield
        self._model.offer(tuple(listed))
        if self._model.asks_for is None:
            row = self._list.currentIndex().row()
            selected = self._model.entry(row) if row > 0 else None
            self._search(self._line.text())
            self._select(
                next((index for index in range(self._model.rowCount()) if self._model.entry(index) == selected), 0)
            )

    def _search(self, wanted: str) -> None:
        self._model.search(wanted)
        self._select(0)
        self._explain()
        command = self._model.asks_for
        message = ""
        if not self._model.rowCount():
            message = tr("Nothing matches '{typed}'. Try fewer letters or another word.", typed=wanted.strip())
        elif command is not None:
            message = tr("{command}: select the object. Backspace goes back.", command=command.name)
        self._show_message(message)

    def _explain(self, *_: object) -> None:
        """Show the selected entry's full reason or explanation, which doesn't fit in its row."""
        entry = self._model.entry(self._list.currentIndex().row())
        text = ""
        if isinstance(entry, Entry):
            offered = entry.command.as_offered(self._registry.context)
            choice_explanation = entry.choice.explanation if entry.choice is not None else ""
            text = entry.reason or choice_explanation or tr(offered.explanation)
        elif isinstance(entry, GuideLink):
            text = entry.explanation
        self._about.setText(text)

    def _why_unavailable(self, entry: Entry, ref: Ref) -> str:
        context = self._registry.context
        why_no_page = "" if entry.page is None else entry.page.why_missing(context.cluster)
        return why_no_page or availability_of(entry.command, context.about((ref,))).reason

    def _show_message(self, text: str) -> None:
        self._message.setText(text)
        self._message.setVisible(bool(text))

    def _ask_for(self, command: Entry | None) -> None:
        """List the objects that a command acts on, or everything again."""
        self._model.asks_for = command
        question = self._question if self._is_list else tr("Find a command, an object or a page of the guide")
        self._line.setPlaceholderText(question if command is None else tr("Find by name"))
        self._line.clear()
        self._search("")

    def _select(self, row: int) -> None:
        row = max(0, min(row, self._model.rowCount() - 1))
        self._list.setCurrentIndex(self._model.index(row, 0))

    def _run(self) -> None:
        entry = self._model.entry(self._list.currentIndex().row())
        if entry is None or entry.reason:
            return
        if isinstance(entry, ObjectEntry) and self._model.asks_for is not None:
            entry = self._model.asks_for.on_object(entry.title, entry.ref)
        if not isinstance(entry, Entry):
            self._carry_out(entry)
        elif entry.target is None and entry.lacks_object:
            self._ask_for(entry)
        elif entry.is_guess and not entry.opens_dialog:
            self._spell_out(entry)
        elif entry.target is not None:
            self._run_on(entry, entry.target)
        elif entry.is_guess and entry.kinds and self._registry.context.has_lab:
            self._run_on(entry, Ref(Kind.CLUSTER))  # Its dialog would propose the selection.
        else:
            self._carry_out(entry)

    def _spell_out(self, guess: Entry) -> None:
        """Put a guess in the place of the typed words, because it has no dialog in which a mistake would show."""
        with QSignalBlocker(self._line):
            self._line.setText(guess.title)
        self._model.show_only(replace(guess, is_guess=False))
        self._select(0)
        self._show_message(tr("Not all words were understood. If this is what you mean, press Enter again."))

    def _run_on(self, entry: Entry, ref: Ref) -> None:
        """Select an object, and run the command, list its submenu, or say why the object doesn't allow it."""
        registry = self._registry
        command = entry.command
        self._listing.stop()
        registry.context.window.reveal(ref)
        # The tree reports its selection only in the next turn of the event loop.
        registry.context.refs = (ref,)
        registry.refresh()
        availability = availability_of(command, registry.context)
        if not availability.enabled:
            self._show_message(availability.reason)
        elif command.choices is None:
            self._carry_out(entry)
        else:
            self._model.offer(_entries(command, registry))
            self._model.guide = None
            self._ask_for(None)

    def _carry_out(self, entry: Row) -> None:
        registry = self._registry
        self.close()
        if isinstance(entry, ObjectEntry):
            registry.context.window.reveal(entry.ref)
        elif isinstance(entry, GuideLink):
            registry.context.window.read_guide(entry.topic, entry.words)
        elif entry.destination is not None and entry.destination.kind is Kind.VOLUME:
            registry.context.window.run_command(entry.command.id, refs=(*registry.context.refs, entry.destination))
        elif entry.destination is not None and not registry.context.is_standalone:
            kind = MIGRATION_KINDS[entry.key]
            registry.context.window.ask_migration(registry.context.vms(), kind, entry.destination.node)
        elif entry.choice is not None and entry.command.id in _OPENS_A_LAB and registry.context.has_lab:
            self._ask(entry.choice)
        elif entry.choice is not None:
            entry.choice.run(registry.context)
            registry.refresh()
        else:
            registry.give(entry.command, entry.page.id if entry.page is not None else "")

    def _ask(self, choice: MenuEntry) -> None:
        """Ask before a palette entry replaces the open lab."""
        context = self._registry.context
        now = context.bridge.name if context.bridge is not None else ""
        question = QuestionDialog(
            context.parent,
            tr("Do you want to open {lab} instead of {now}?", lab=choice.title, now=now),
            name="replace lab",
            verb=tr("Open"),
            title=tr("Open another lab"),
            note=tr("{now} will be closed. All changes are saved in its file.", now=now),
            on_accept=partial(choice.run, context),
        )
        question.buttons.main.setObjectName("open the other lab")
        question.open()


def entries(registry: CommandRegistry, *, with_choices: bool = True) -> tuple[Entry, ...]:
    """Return all commands with the reason if unavailable, and the submenu entries of the available ones."""
    registry.checker.renew()
    commands = (command for command in COMMANDS if with_choices or command.choices is None)
    return tuple(entry for command in commands for entry in _entries(command, registry))


def _listed(commands: tuple[Command, ...], registry: CommandRegistry) -> tuple[Entry, ...]:
    """Return the entries of some commands without the name of their menu, which the user has just opened."""
    listed = [entry for command in commands for entry in _entries(command, registry)]
    if len(commands) == 1:
        return tuple(replace(entry, title=entry.name) for entry in listed)
    return tuple(replace(entry, title=entry.title.partition(": ")[2]) for entry in listed)


def _entries(command: Command, registry: CommandRegistry) -> tuple[Entry, ...]:
    """Return the entry of a command and those of its pages, or those of its choices."""
    context = registry.context
    if is_left_out(command, context):
        return ()
    availability = registry.checker.availability(command)
    name = command.named(context).rstrip(".")
    title = f"{without_mnemonic(tr(command.menu))}: {name}"
    if command.choices is not None and availability.enabled:
        return tuple(
            Entry(f"{title}: {choice.title.rstrip('.')}", command, choice, choice.reason, "", choice.title.rstrip("."))
            for choice in command.choices(context)
        )
    is_missing = bool(missing_feature_reason(command, context) or command.why_withheld(context.bridge))
    is_barred = availability.enabled or is_missing or (command.changes_lab and context.past_reason)
    lacks_object = not (is_barred or command.is_global or chosen(command, context))
    keys = command.shortcut.partition(";")[0]
    entry = Entry(title, command, None, availability.reason, keys, name, lacks_object, is_missing=is_missing)
    pages = (page for page in command.pages if not is_left_out(page, context))
    return (entry, *(_page_entry(entry, page, context) for page in pages))


def _page_entry(entry: Entry, page: CommandPage, context: CommandContext) -> Entry:
    entry = replace(entry, title=f"{entry.title}: {tr(page.title)}", name=tr(page.title), shortcut="", page=page)
    why = page.why_missing(context.cluster) if context.has_lab else ""
    return replace(entry, reason=why, lacks_object=False) if why else entry
