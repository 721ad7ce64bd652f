"""The form of the import dialog. It proposes a name, a node and a volume, and plans again after every change."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator
from typing import Any

from PySide6.QtCore import QTimer, Signal
from PySide6.QtWidgets import QAbstractButton, QRadioButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.switches import possible_switches
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.exchange.export.plan import safe_file_name
from hvgui.exchange.imports.found_vms import FoundVm
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.vms.import_export.disk_locations import (
    Place,
    SpecialLocation,
    disk_locations_of,
    proposed_location,
    room_text,
)
from hvgui.gui.features.vms.import_export.import_plan import (
    FEW_VMS,
    CopyDraft,
    CopyPlan,
    CopyPlanning,
    Guids,
    Source,
    are_linux,
    machine_of,
)
from hvgui.gui.features.vms.import_export.import_source import ExportSource, machine_text
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import cpu_shares
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Label, hbox, push_button, spring, vbox, with_name
from hvgui.gui.widgets.forms.choices import Choice, choices_of
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, text
from hvgui.gui.widgets.forms.form_page import FormPage, add_row, rows_layout
from hvgui.gui.widgets.forms.section import Section
from hvgui.gui.widgets.host_rating import stars_text
from hvgui.requests.checks.new_vm_checks import LONGEST_NAME, all_disks, needs_of, spelling_problems
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.vms.import_and_clone import copy_problem, memory_warnings
from hvgui.requests.vms.lifecycle import ShutDownVm

_TYPING_MS = 60
_FOLLOW_MS = 1_000
"""In a busy cluster, some VM is always changing.

Replanning once a second is enough, or less often if it is slow because there are thousands of VMs.
"""
_BELOW_RADIO = 21
_NARROWEST_LIST = 120

_MARKS = re.compile("#+")
_LAST_DIGITS = re.compile(r"[0-9]{1,9}$")
MOST = 500
"""Maximum number of VMs created at once."""


class ImportForm(FormPage):
    """With `originals`, it copies one of these VMs. Without, it imports from `path` or from the last export."""

    planned = Signal()
    """Emitted when `plan` has been updated."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        *,
        originals: tuple[VmId, ...] = (),
        path: str = "",
        node: NodeId | None = None,
        place: Place | None = None,
    ) -> None:
        """The first of `originals` is selected. `node` and `place` replace the defaults."""
        self.context, self.plan, self.draft = context, CopyPlan(), CopyDraft()
        self.reason = ""
        """Why the main button is disabled. The dialog sets this, because it knows about the running imports."""
        self.is_locked = False
        """Whether the requests have been made. The form keeps showing their values."""
        self.is_stale = True
        """Whether the values have changed since `plan` was made."""
        self._guids = Guids()
        # Later values would change the best node, and with it the MAC address, while the user reads it.
        latest = context.bridge.latest if context.bridge is not None else None
        self._cpu_shares = None if latest is None else cpu_shares(latest)
        self._entered: set[Field[Any]] = set()
        """The fields that the user has changed. The others follow the defaults."""
        self._is_followed = context.bridge is not None and context.bridge.session.following is not None
        self.source = None if originals else ExportSource(path, lambda: context.cluster, is_followed=self._is_followed)
        self._originals, self._wanted_node, self._wanted_place = originals, node, place
        super().__init__(title, "", "import")
        if self.source is not None:  # They are deleted with the form even if it is never completed.
            self.source.setParent(self)
            self.source.contents.setParent(self)
        self._planning = Slices("plan imports", self, rest_ms=0)
        self._plan_timer = QTimer(self)
        self._plan_timer.setObjectName("plan imports soon")
        self._plan_timer.setSingleShot(True)
        self._plan_timer.timeout.connect(self.plan_now)

    def building(self) -> Iterator[None]:
        """Create the rows and make the first plan, in steps. Run this once, before the form is shown."""
        vms = self.context.cluster.vms
        names = {vm: vms[vm].name for vm in self._originals if vm in vms}
        names = dict(sorted(names.items(), key=lambda one: name_key(one[1])))
        yield
        originals = choices_of(names)
        yield
        self.add_rows(self._original_rows(originals) if self.source is None else (self.source, self._identity_row()))
        yield
        self.add_rows((*self._main_rows(), self._more_options()))
        yield
        with self.filling():
            self._offer_nodes()
            self._offer_places()
            self.node.value = self._wanted_node
            if self._wanted_place is not None:
                self.place.value = self._wanted_place
                self._entered.add(self.place)
        (self.original.changed if self.source is None else self.source.changed).connect(self._take_source)
        if self.context.cluster_view is not None:
            self.context.cluster_view.refreshed.connect(self._follow)
        self.column.addStretch(1)
        self._take_source()

    # Rows

    def _original_rows(self, originals: tuple[Choice[VmId], ...]) -> tuple[QWidget, ...]:
        self.original = choice("copy original", "", self._originals[0], originals, spoken=tr("Virtual machine to copy"))
        caption = Label(tr("Virtual &machine to copy"), role="section")
        caption.setBuddy(self.original.control)
        self.shut_down = push_button("", "shut down original", self._shut_down_original)
        holder, about = QWidget(), Explanation(self._about_original, name="about original")
        holder.setLayout(
            vbox(caption, self.original, about, hbox(self.shut_down, spring()), margins=(0, 0, 0, 8), spacing=4)
        )
        return (holder,)

    def _identity_row(self) -> QWidget:
        holder = QWidget()
        copy = with_name(QRadioButton(tr("Copy it with a ne&w ID"), holder), "import new id")
        self.restore = restore = with_name(QRadioButton(tr("&Restore it with its own ID"), holder), "import own id")
        copy.setChecked(True)
        below = (
            Explanation(tr("Runs alongside the original")),
            Explanation(self._about_restoring, name="about restoring"),
        )
        for words in below:
            words.setIndent(_BELOW_RADIO)
        caption = Label(tr("Identity"), role="section")
        choices = (vbox(copy, below[0], spacing=2), vbox(restore, below[1], spacing=2))
        holder.setLayout(vbox(caption, *choices, margins=(0, 10, 0, 10), spacing=8))

        def choose(restores: bool) -> None:
            (restore if restores else copy).setChecked(True)

        self._restores = Field("import identity", "", holder, (restore.isChecked, choose), (restore.toggled,))
        return self._restores

    def _main_rows(self) -> tuple[QWidget, ...]:
        self.name = text(
            "copy name",
            tr("&Name"),
            "",
            most=LONGEST_NAME,
            tip=tr("For several copies, each # is replaced by a digit: WEB## becomes WEB01, WEB02 and so on."),
            disabled_reason=lambda: tr("A restored virtual machine keeps its name.") if self.restores else "",
            shown=lambda: len(self.sources) <= 1,
            codes=("name", "name-taken", "file-exists"),
        )
        self.count = number(
            "copy count",
            tr("Copi&es"),
            1,
            (1, MOST),
            disabled_reason=self._why_only_one,
            shown=lambda: len(self.sources) <= 1,
        )
        self.node: Field[NodeId | None] = choice(
            "copy node", tr("N&ode"), None, (), codes=("no-way", "no-mac", "node-paused", "not-possible-owner")
        )
        self.place: Field[Place] = choice(
            "copy place", tr("&Volume"), SpecialLocation.AS_BEFORE, (), codes=("no-room", "lun-use")
        )
        self.switch: Field[NetworkId | None] = choice(
            "copy switch", tr("Switc&h"), None, (), shown=lambda: len(self._switch_names()) == 1
        )
        self.generalised = check_box(
            "copy generalised",
            tr("&Generalize the guest (Sysprep)"),
            not self._is_followed,
            tip=tr("Gives the guest its own computer name, and Windows its own SID, to avoid conflicts."),
            disabled_reason=lambda: (
                tr("A restored virtual machine keeps its guest unchanged.") if self.restores else ""
            ),
        )
        # On a real network, a copy that starts by itself has the name and the addresses of its original.
        self.then_start = check_box(
            "copy then start",
            tr("&Start it when it's ready"),
            not self._is_followed,
            disabled_reason=self._why_no_start,
        )
        for box in (self.node.control, self.place.control, self.switch.control):
            box.setMinimumWidth(_NARROWEST_LIST)
        for field in (self.name, self.place, self.switch):
            self._note_entries(field)
        self.generalised.setContentsMargins(0, 8, 0, 0)
        self.then_start.setContentsMargins(0, 2, 0, 4)
        names = Explanation(self._names_text, name="copy names")
        return (self.name, self.count, names, self.node, self.place, self.switch, self.generalised, self.then_start)

    def _more_options(self) -> Section:
        self.first = number(
            "copy first",
            tr("&First number"),
            1,
            (0, 99_999),
            disabled_reason=lambda: "" if "#" in self.name.value else tr("The name doesn't contain a #."),
        )
        self._note_entries(self.first)
        self.duplicates = check_box(
            "import duplicate",
            tr("&Duplicate all files"),
            True,
            tip=tr("The export can then be imported again. Otherwise, its files are used where they are."),
            shown=lambda: self.source is not None,
        )
        self.without_memory = check_box(
            "import without memory",
            tr("Disc&ard the saved memory"),
            False,
            disabled_reason=self._why_no_memory,
            shown=lambda: self.source is not None,
        )
        self.by_switch: dict[str, Field[NetworkId | None]] = {}
        switches, self._switch_rows = QWidget(), rows_layout()
        switches.setLayout(self._switch_rows)
        room = Explanation(lambda: room_text(self.context.cluster, self.plan.needs), name="copy room")
        self.contents_button = push_button(tr("Show con&tents"), "show contents")
        self.contents_button.setVisible(self.source is not None)
        rows = (switches, self.first, self.duplicates, self.without_memory, room, self.contents_button)
        self.more = Section(tr("More options"), "more options", rows)
        return self.more

    def _note_entries(self, field: Field[Any]) -> None:
        field.changed.connect(lambda: None if self._is_filling else self._entered.add(field))

    # Values

    @property
    def sources(self) -> tuple[Source, ...]:
        """The selected VMs of the export, or the original."""
        if self.source is not None:
            return self.source.machines
        vm = self.context.cluster.vms.get(self.original.value)
        return () if vm is None else (vm,)

    @property
    def restores(self) -> bool:
        """Whether the VMs keep their unique IDs."""
        return self.source is not None and self._restores.value

    def _taken_names(self) -> set[str]:
        return {vm.name.casefold() for vm in self.context.cluster.vms.values()}

    def _drafted(self) -> CopyDraft:
        sources, names = self.sources, tuple[str, ...]()
        if len(sources) == 1 and not self.restores:
            count = 1 if self._why_only_one() else self.count.value
            names = names_of(self.name.value, count, self.first.value, self._taken_names())
        networks = {name: field.value for name, field in self.by_switch.items() if field in self._entered}
        return CopyDraft(
            sources=sources,
            names=names,
            restores=self.restores,
            in_place=not self.duplicates.value,
            generalised=self.generalised.value,
            without_memory=self.without_memory.value,
            then_start=self.then_start.value and not self._why_no_start(),
            place=self.place.value,
            networks=networks,
            target=self.node.value,
            shown_node=self.plan.targets[0].node if self.plan.targets else None,
        )

    def _switch_names(self) -> tuple[str, ...]:
        found = (one for one in self.sources if isinstance(one, FoundVm))
        return tuple(dict.fromkeys(name for one in found for name in one.networks if name))

    # Texts and reasons

    def _about_original(self) -> str:
        vm = self.context.cluster.vms[self.original.value]
        remarks = () if copy_problem(self.context.cluster, vm) else memory_warnings(vm)
        return "\n".join((machine_text(vm), *map(str, remarks)))

    def _twin_name(self) -> str:
        """Return the name of a VM of this cluster that has the unique ID of a selected one."""
        guids = {machine_of(one).guid.lower() for one in self.sources}
        return next((vm.name for vm in self.context.cluster.vms.values() if vm.guid.lower() in guids), "")

    def _about_restoring(self) -> str:
        twin = self._twin_name()
        return tr("{vm} is already in this cluster", vm=twin) if twin else tr("Keeps its MAC address and SID")

    def _names_text(self) -> str:
        names = self.draft.names
        return preview(names, 6) if names != (self.name.value,) else ""

    def _why_only_one(self) -> str:
        if self.restores:
            return tr("A unique ID can only be in the cluster once.")
        return "" if self.duplicates.value else tr("Files that aren't duplicated can only be imported once.")

    def _why_no_start(self) -> str:
        are_templates = [isinstance(one, FoundVm) and one.machine.is_template for one in self.sources]
        return tr("A template can't be started.") if are_templates and all(are_templates) else ""

    def _why_no_memory(self) -> str:
        has_memory = any(machine_of(one).state is VmState.SAVED for one in self.sources)
        return "" if has_memory else tr("None of the virtual machines has saved memory.")

    @property
    def obstacle(self) -> str:
        """What blocks the requests. Empty if nothing does, or if that isn't known yet."""
        if not self.sources:
            gone = tr("The virtual machine is no longer in the cluster.")
            return gone if self.source is None else self.source.why_nothing()
        found = self._blockers()
        hindered = sum(bool(blockers(one.problems)) for one in self.plan.copies)
        if 0 < hindered < len(self.plan.copies):
            words = "{count} of {all} can't be added. {why}"
            return tr(words, count=hindered, all=len(self.plan.copies), why=str(found[0]))
        return str(found[0]) if found else ""

    def _blockers(self) -> tuple[Problem, ...]:
        found = self.plan.blockers
        if self.draft.names[:1] == ("",):
            found = (*spelling_problems(""), *found)
        if self.draft.place is SpecialLocation.UNDECIDED:
            text = tr("No Cluster Shared Volume and no unused LUN has room for the new disks.")
            found += (Problem("no-room", text, tr("Create a LUN in Storage, or select one to share.")),)
        return found

    # Defaults

    def _take_source(self) -> None:
        """Start over with the defaults for another source."""
        self._entered -= {self.name, self.first, *self.by_switch.values()}
        with self.filling():
            self.name.value = ""
        while self._switch_rows.rowCount():
            self._switch_rows.removeRow(0)
        self._offer_switches()
        if isinstance(box := self.generalised.control, QAbstractButton):
            box.setText(tr("&Generalize the guest" if are_linux(self.sources) else "&Generalize the guest (Sysprep)"))
        self.is_stale = True
        self.plan_now()

    def _offer_switches(self) -> None:
        cluster, names = self.context.cluster, self._switch_names()
        offered: dict[NetworkId | None, str] = {one.id: one.name for one in cluster.networks.values()}
        offered[None] = tr("Not connected")
        known = {one.name.casefold(): one.network for one in possible_switches(cluster)}
        known |= {one.name.casefold(): one.id for one in cluster.networks.values()}
        self.by_switch = {}
        for name in names:
            field = self.switch
            if len(names) > 1:
                field = choice(f"switch for {name}", tr("For {switch}", switch=escape_mnemonic(name)), None, offered)
                field.changed.connect(self.emit_changed)
                add_row(self._switch_rows, field)
                self.more.set_open(True)
                self._note_entries(field)
            field.details["tip"] = tr("In the export, it was connected to {switch}.", switch=name)
            with self.filling():
                field.offer(offered)
                field.value = known.get(name.casefold())
            self.by_switch[name] = field

    def _propose(self) -> None:
        cluster, sources, taken = self.context.cluster, self.sources, self._taken_names()
        machines = [machine_of(one) for one in sources]
        if self.source is not None:
            twin = self._twin_name()
            self._restores.value = self.restores and not twin
            self.restore.setEnabled(not twin)
            self.restore.setToolTip(tr("Delete {vm} first. It has the same unique ID.", vm=twin) if twin else "")
        if len(machines) == 1 and (self.name not in self._entered or self.restores):
            name = safe_file_name(machines[0].name).replace("#", "_")
            self.name.value = free_names(name, 1, taken)[0] if name.casefold() in taken else name
        if self.first not in self._entered:
            self.first.value = first_free(self.name.value, self.count.value, taken)
        if self.place in self._entered:
            self._offer_places()
        else:
            count = self.count.value if len(sources) == 1 and not self._why_only_one() else 1
            need = count * sum(sum(needs_of(one).values()) for one in machines)
            full = count * sum(disk.size_bytes for one in machines for disk in one.disks)
            before = [name for one in sources for name in _home_names(cluster, one)]
            stays = self.restores or not self.duplicates.value
            place = SpecialLocation.AS_BEFORE if stays else proposed_location(cluster, before, need, full)
            self._offer_places(is_undecided=place is SpecialLocation.UNDECIDED)
            self.place.value = place

    def _offer_places(self, *, is_undecided: bool = False) -> None:
        places: dict[Place, str] = {SpecialLocation.UNDECIDED: tr("Select a location")} if is_undecided else {}
        places |= {(one.volume, one.lun): one.words for one in disk_locations_of(self.context.cluster)}
        places[SpecialLocation.AS_BEFORE] = tr("Same as the original")
        if self.source is not None:
            places[SpecialLocation.LOCAL] = tr("Local disk of the node")
        self.place.offer(places)

    def _offer_nodes(self) -> None:
        cluster, targets = self.context.cluster, self.plan.targets
        best = tr("Best nodes") if len(self.plan.copies) > 1 else tr("Best node")
        if len(self.plan.copies) == 1 and targets and targets[0].is_suitable:
            best = tr("{node} (best)", node=node_name(cluster, targets[0].node))
        rated: list[Choice[NodeId | None]] = [
            Choice(
                one.node,
                f"{node_name(cluster, one.node)}: {stars_text(one.stars)}",
                reason="" if one.is_suitable else one.explanation,
            )
            for one in targets
        ]
        self.node.offer((Choice(None, best), *(rated or (Choice(one.id, one.name) for one in cluster.nodes.values()))))
        wanted = self.node.value
        self.node.details["tip"] = next((one.explanation for one in targets if wanted in (None, one.node)), "")

    # Planning

    def recheck(self) -> None:
        """Plan again once the user has stopped typing."""
        self.is_stale = True
        self._planning.stop()
        self._plan_timer.start(_TYPING_MS)
        super().recheck()

    def _follow(self, refresh: Refresh) -> None:
        has_changed = refresh.vms or refresh.removed_vms or refresh.nodes or refresh.things or refresh.replaced
        if has_changed and not (self.is_locked or self._plan_timer.isActive() or self._planning.is_busy):
            is_playing = self.context.bridge is not None and self.context.bridge.pace.playing
            self._plan_timer.start(max(_FOLLOW_MS, len(self.context.cluster.vms)) if is_playing else 0)

    def plan_now(self) -> None:
        """Plan for the cluster as it is. Many VMs take several slices."""
        self._plan_timer.stop()
        if self.is_locked:
            return
        self._planning.begin(self._plan(), at_once=len(self.context.cluster.vms) <= FEW_VMS)
        if self._planning.is_busy:
            self.changed.emit()

    def _plan(self) -> Iterator[None]:
        with self.filling():
            self._propose()
        if len(self.context.cluster.vms) > FEW_VMS:
            yield
        draft = self._drafted()
        planning = CopyPlanning(draft, self.context.cluster, self._guids, self._cpu_shares)
        yield from planning.steps()
        self.draft, self.plan, self.is_stale = draft, planning.plan, False
        self._offer_nodes()
        self._show_problems()
        self.refresh()
        self.planned.emit()
        self.changed.emit()

    def _show_problems(self) -> None:
        found = self._blockers()
        for field in self.fields:
            own = (one for one in found if one.code in field.details.get("codes", ()))
            field.show_message(next((one.remedy or one.message for one in own), ""))
        if self.source is None:
            vm = self.context.cluster.vms.get(self.original.value)
            is_the_way = vm is not None and not self._is_followed and any(one.code == "wrong-state" for one in found)
            self.shut_down.setVisible(is_the_way and not blockers(self._shutdown().check(self.context.cluster)))
            self.shut_down.setText(tr("Shut &down {vm}", vm=escape_mnemonic(vm.name)) if vm is not None else "")

    def _shutdown(self) -> ShutDownVm:
        return ShutDownVm(self.original.value)

    def _shut_down_original(self) -> None:
        if self.context.bridge is not None and not self.context.past_reason:
            self.context.submit((self._shutdown(),))
            self.context.bridge.session.play()

    def lock(self) -> None:
        """Keep the values, because their requests have been made."""
        self.is_locked = True
        self._plan_timer.stop()
        self._planning.stop()
        self._enable(False)

    def _enable(self, is_enabled: bool) -> None:
        self.setEnabled(is_enabled)
        if self.source is not None:
            self.source.contents.setEnabled(is_enabled)

    def unlock(self, *, for_new_vms: bool) -> None:
        """Let the user continue: with the same IDs after an undo, or with new IDs and the next free name."""
        self.is_locked, self.is_stale = False, True
        if for_new_vms:
            self._guids = Guids()
            self._entered -= {self.first} if "#" in self.name.value else {self.name}
        self._enable(True)
        self.plan_now()

    # Page overrides

    def why_not(self) -> str:
        return self.reason

    @property
    def is_waiting(self) -> bool:
        return self.is_stale or (self.source is not None and self.source.is_reading)

    def first_field(self) -> QWidget | None:
        """Return the path field for an import, or the name field for a copy."""
        if self.source is not None:
            return self.source.box
        self.name.take_keyboard()
        return self.name.control

    def rest(self) -> None:
        self.is_locked = True
        self._plan_timer.stop()
        self._planning.stop()
        if self.source is not None:
            self.source.rest()


def _home_names(cluster: Cluster, source: Source) -> list[str]:
    """Return the names of the volumes and LUNs that have, or had, the disks of a source."""
    if not isinstance(source, VirtualMachine):
        return [one.home for one in source.disks]
    volumes = [cluster.volumes[disk.volume].name for disk in all_disks(source) if disk.volume is not None]
    return volumes + [cluster.luns[disk.lun].name for disk in all_disks(source) if disk.lun is not None]


def names_of(pattern: str, count: int, first: int = 1, taken: set[str] | None = None) -> tuple[str, ...]:
    """Return the names in order. Each `#` is one digit of the number, and more digits are added as needed. Without a
    `#`, the pattern is the first name, and the next free ones follow."""
    text = pattern.strip()
    mark = _MARKS.search(text)
    if mark is None:
        return (text, *free_names(text, count - 1, taken or set()))
    digits = mark.end() - mark.start()
    return tuple(
        f"{text[: mark.start()]}{number:0{digits}d}{text[mark.end() :]}" for number in range(first, first + count)
    )


def first_free(pattern: str, count: int, taken: set[str]) -> int:
    """Return the lowest first number for which all names are free. Names are in lowercase."""
    if _MARKS.search(pattern) is None:
        return 1
    first = 1
    while True:
        clash = [
            number
            for number, name in enumerate(names_of(pattern, count, first), start=first)
            if name.casefold() in taken
        ]
        if not clash:
            return first
        first = clash[-1] + 1


def free_names(name: str, count: int, taken: set[str]) -> tuple[str, ...]:
    """Return the next free names after a name: WEB02 follows WEB01, and WEB-2 follows WEB. `taken` is in lowercase."""
    digits = _LAST_DIGITS.search(name)
    stem, number = (name[: digits.start()], int(digits[0])) if digits else (f"{name}-", 1)
    width = len(digits[0]) if digits else 1
    names = (f"{stem[:90]}{one:0{width}d}" for one in itertools.count(number + 1))
    return tuple(itertools.islice((one for one in names if one.casefold() not in taken), count))


def preview(names: tuple[str, ...], most: int = 200) -> str:
    """Return the names as text, up to a maximum number."""
    return list_names(names, most, commas_only=True)
