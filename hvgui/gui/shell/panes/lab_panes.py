"""Arranges the panes of a lab and connects them, so that all act on the same selection."""

from collections.abc import Hashable
from functools import partial
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QEvent, QObject, QPoint, Qt, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.gui.details.object_tabs import PAGES, PAGES_OF_HOST
from hvgui.gui.details.status import SHOW_FINDING, SHOW_JOB, SHOW_OBJECT, StatusAction
from hvgui.gui.features.balancing.tips_badge import TipsBadge
from hvgui.gui.features.history.event_log import EventArea
from hvgui.gui.features.history.task_list import TaskModel
from hvgui.gui.features.storage.disks.tab import DisksTab
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.objects import Kind, Ref, are_all_vms, existing_refs, exists, in_tree, vm_ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.shell.panes.activity_pane import ActivityPane, UnseenEvents
from hvgui.gui.shell.panes.object_keys import ObjectKeys
from hvgui.gui.shell.panes.object_pane import ObjectPage
from hvgui.gui.shell.panes.page_history import PageHistory
from hvgui.gui.shell.panes.spoken_job_ends import SpokenJobEnds
from hvgui.gui.shell.panes.tree_pane import TreePane
from hvgui.gui.shell.panes.work_area import WorkArea
from hvgui.gui.style.settings import written_together
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.tables.tree_model import TreeModel
from hvgui.gui.widgets.controls import discard
lazy from hvgui.gui.features.history.task_details import open_task_details
lazy from hvgui.gui.shell.job_dialogs import open_job
lazy from hvgui.gui.widgets.fix_question import fix_question

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.jobs.job import Job
    from hvgui.requests.health.report import HealthFix

_MAX_ENDED = 100
"""If more tasks end at once, their VMs aren't looked up."""


class LabPanes(QObject):
    """The tree, the object's page, and tasks and events. It's created when a lab is opened, and deleted with it."""

    chosen = Signal(object)
    """Emitted with the objects that commands act on."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    time_wanted = Signal(object)
    """Emitted with a moment to show, in ns."""

    def __init__(self, context: CommandContext, cluster_view: ClusterView, home: QWidget, parent: QObject) -> None:
        """`home` is the widget in which the window shows them."""
        super().__init__(parent)
        bridge = cluster_view.bridge
        self.cluster_view = cluster_view
        self._context = context
        self.model = TreeModel(cluster_view, self)
        self.area: WorkArea = WorkArea(home)
        self.inventory: TreePane = TreePane(self.model, self.area.across)
        self.page = ObjectPage(context, cluster_view, self.area.down)
        self.details = self.page.details
        self.task_model = TaskModel(cluster_view, self)
        self.activity: ActivityPane = ActivityPane(self.task_model, cluster_view, self.area.down)
        self.tasks = self.activity.tasks
        self.event_area = self.activity.event_area
        self.events = self.event_area.pane
        self._unseen = UnseenEvents(bridge, self.event_area)
        self.badge = TipsBadge(cluster_view)
        """Shown in the corner of the menu bar."""
        self.area.hold(self.inventory, self.page, self.activity)
        self.refs: tuple[Ref, ...] = ()
        self.history = PageHistory(self._identify)
        self._is_retracing = False
        """Whether Back or Forward is changing the selection, which is no new visit."""
        self._keys = ObjectKeys(self)
        SpokenJobEnds(cluster_view, self.area)
        # Deferred, because the lists may sort their rows after this has heard of the new name.
        self._follow_renamed = DeferredCall("follow a renamed VM", self, self._scroll_to_selected_vm)
        self._operations = cluster_view.cluster.operations
        self._unseen_failures = 0
        """The chip of a task that fails just disappears, so the tab counts them until the list is shown."""
        self.tasks.installEventFilter(self)
        self._connect()

    def start(self) -> None:
        """Restore the last selection, and start following the lab."""
        self.inventory.restore()
        self.cluster_view.start()
        self.badge.follow(Refresh(things=True))
        self.activity.chips.refresh()
        self._show_counts()

    def keep_settings(self) -> None:
        """Save columns, expanded rows and the selection."""
        with written_together():
            self.inventory.keep_settings()
            self.details.keep_settings()
            self.tasks.keep_settings()
            self.area.keep_settings()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.inventory.redraw()
        self.area.follow_text_size()
        self.page.redraw()
        self.details.redraw()
        self.badge.redraw()
        self.event_area.dress()

    def stops(self) -> list[tuple[QWidget, QWidget | None]]:
        """Return the panes in the order of F6, with the widget that gets the focus."""
        header = self.page.header
        line = self.page.status_line
        tabs = self.details.tabs
        commands = next((button for button in header.commands.buttons if button.isEnabled()), header.commands.more)
        return [
            (self.inventory.line, self.inventory.line),
            (self.inventory.tree, self.inventory.tree),
            (header, commands),
            (tabs.tabBar(), tabs.tabBar()),
            (line, line.first_button()),
            (self.details, tabs.currentWidget()),
            *((view, view) for view in self.activity.present()),
        ]

    def list_in_sight(self, focus: QWidget | None) -> TableView | None:
        """Return the focused list, or the one on the object's page."""
        if isinstance(focus, TableView):
            return focus
        tab = self.details.shown_tab
        if isinstance(tab, DisksTab):
            return tab.table
        if tab is None or isinstance(tab, TableView):
            return tab
        # The pages of events pass the focus on to the list that they show.
        proxy = tab.focusProxy()
        if self.details.shows_events and isinstance(proxy, TableView):
            return proxy
        return None

    def dispose(self) -> None:
        """Stop following the lab and delete the widgets."""
        self.cluster_view.stop()
        discard(self.area, self.badge)
        self.cluster_view.deleteLater()
        self.deleteLater()

    def reveal(self, ref: Ref) -> None:
        """Select an object in the tree, or a task's VM."""
        if ref.kind is Kind.TASK:
            task = self.cluster_view.cluster.tasks.get(ref.task)
            if task is None:
                return
            ref = vm_ref(task.vm)
        ref = in_tree(self.cluster_view.cluster, ref)
        if ref.kind is not Kind.DRIVE and exists(self.cluster_view.cluster, ref):
            if not self.model.index_of_ref(ref).isValid():
                self.inventory.line.clear()
            self.inventory.tree.choose(ref)

    def move_in_history(self, step: int) -> None:
        """Go `BACK` or `FORWARD` to a page that was shown before, with the tab that it had."""
        self._note_tab()
        target = self.history.move(step)
        if target is None:
            return
        refs, tab = target
        self._is_retracing = True
        try:
            if not all(self.model.index_of_ref(ref).isValid() for ref in refs):
                self.inventory.line.clear()
            self.inventory.tree.choose_all(refs)
        finally:
            self._is_retracing = False
        self.details.open_tab(tab)

    def _note_tab(self) -> None:
        if self.details.tabs.count():
            self.history.note_tab(self.details.ref, self.details.tabs.currentWidget().objectName())

    def _identify(self, ref: Ref) -> Hashable | None:
        """Return what tells an object from a later one with the same number, or None if it's gone."""
        view = self.cluster_view
        if ref.kind is Kind.VM:
            vm = view.cluster.vms.get(ref.vm)
            return None if vm is None else vm.guid
        if ref.kind is Kind.FOLDER:
            is_there = ref.number in view.folders.folders
        elif ref.kind is Kind.SEARCH:
            is_there = ref.number in view.folders.searches
        else:
            may_have_row = bool(self.model.filter_text) or self.model.index_of_ref(ref).isValid()
            is_there = may_have_row and exists(view.cluster, ref)
        return ref if is_there else None

    @property
    def can_skip_ahead(self) -> bool:
        """Whether the page shows a wait, or a job is running."""
        return self.page.status_line.can_skip or self.activity.chips.can_skip

    def skip_ahead(self) -> None:
        """Run the simulation to the end of the wait that the page shows, or else of the next job."""
        if self.page.status_line.can_skip:
            self.page.status_line.skip()
        elif self.activity.chips.can_skip:
            self.activity.chips.skip()

    def show_tab(self, ref: Ref, tab: str) -> None:
        """Select an object in the tree and open one of its tabs."""
        self.reveal(ref)
        if self.details.ref == in_tree(self.cluster_view.cluster, ref):
            self.details.open_tab(tab)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Stop counting failed tasks once their list is shown."""
        if event.type() is QEvent.Type.Show and self._unseen_failures:
            self._unseen_failures = 0
            self._show_counts()
        return super().eventFilter(watched, event)

    def _connect(self) -> None:
        self.inventory.tree.chosen.connect(self._on_tree_selection)
        self.details.chosen.connect(self._on_table_selection)
        self.details.opened.connect(self._open)
        self.details.time_wanted.connect(self.time_wanted)
        self.details.command_wanted.connect(self._run_on_page)
        self.inventory.line.textChanged.connect(self.details.overview.show_filter)
        self.badge.clicked.connect(self._show_tips)
        self.tasks.chosen.connect(self._on_task_selection)
        self.tasks.opened.connect(self._open_task)
        self.activity.chips.opened.connect(self._open_task)
        self.activity.chips.job_opened.connect(self._open_job)
        self.events.opened.connect(self.reveal)
        self._connect_events(self.event_area)
        self.details.event_area_built.connect(self._connect_events)
        for view in (self.inventory.tree, self.details, self.tasks):
            view.menu_wanted.connect(self.menu_wanted)
        self.page.header.commands.command_wanted.connect(self._run_on_page)
        self.page.header.commands.more_wanted.connect(self._open_menu_of_page)
        self.page.status_line.action_chosen.connect(self._on_status_action)
        self.cluster_view.refreshed.connect(self._count_tasks)
        self.cluster_view.refreshed.connect(self._keep_renamed_in_view)
        self._unseen.changed.connect(self._show_counts)
        self.inventory.tree.page_wanted.connect(self._go_to_page)
        self.page.header.opened.connect(self._follow_link)
        self._keys.watch(self.inventory.tree)
        self._keys.watch(self.details.overview.cards)
        self.details.table_built.connect(self._keys.watch)
        self._keys.command_wanted.connect(self._run_for_key)

    def _follow_link(self, ref: Ref) -> None:
        self.inventory.tree.setFocus()  # The link is about to go.
        self.reveal(ref)

    def _run_for_key(self, command_id: str, selected: tuple[Ref, ...]) -> None:
        if refs := self._existing(selected):
            self._select(refs)
            self._context.window.run_command(command_id, refs=refs)

    def _keep_renamed_in_view(self, refresh: Refresh) -> None:
        if len(self.refs) == 1 and self.refs[0].kind is Kind.VM and self.refs[0].vm in refresh.renamed_vms:
            self._follow_renamed.start()

    def _scroll_to_selected_vm(self) -> None:
        tree = self.inventory.tree
        if tree.refs() == self.refs:
            tree.scrollTo(tree.currentIndex())
        for table in self.details.tables.values():
            if table.isVisible() and table.chosen_rows() == self.refs:
                table.scrollTo(table.currentIndex())

    def _connect_events(self, area: EventArea) -> None:
        area.pane.show_chosen(self.refs)
        self.chosen.connect(area.pane.show_chosen)
        area.pane.message_wanted.connect(self._context.window.show_message)
        area.time_wanted.connect(self.time_wanted)
        area.task_wanted.connect(self._open_task)

    def _go_to_page(self) -> None:
        page = self.details.tabs.currentWidget()
        if page is not None:
            page.setFocus(Qt.FocusReason.TabFocusReason)

    def _count_tasks(self, refresh: Refresh) -> None:
        if refresh.replaced:
            self._unseen_failures = 0
        if not self.tasks.isVisible():
            self._unseen_failures += sum(task.state is TaskState.FAILED for task in refresh.ended_tasks)
        # Operations such as rolling maintenance aren't cluster tasks, and may be the last to finish.
        operations = self.cluster_view.cluster.operations
        if refresh.tasks or refresh.ended_tasks or refresh.replaced or operations is not self._operations:
            self._operations = operations
            self._show_counts()

    def _show_tips(self) -> None:
        self._context.window.run_command("cluster.balance", "automatic")

    def _run_on_page(self, command_id: str) -> None:
        self._select_page_object()
        self._context.window.run_command(command_id)

    def _open_menu_of_page(self, position: QPoint) -> None:
        self._select_page_object()
        self.menu_wanted.emit(position)

    def _select_page_object(self) -> None:
        """Select the object in the header instead of table rows, so that commands act on it."""
        self._leave_tables()
        self._select(self._existing(self.page.refs))

    def _leave_tables(self) -> None:
        for view in (*self.details.tables.values(), self.tasks):
            view.clearSelection()
        self.details.overview.cards.clear_selection()
        if self.details.pool is not None:
            self.details.pool.cards.show_chosen(None)

    def _show_counts(self) -> None:
        """Show the number of running tasks and the most serious unseen events in the tabs."""
        number = self.task_model.under_way
        tasks = tr("Tasks ({count})", count=f"{number:,}") if number else tr("Tasks")
        if self._unseen_failures:
            tasks = tr("Tasks ({count} failed)", count=f"{self._unseen_failures:,}")
        self.activity.show_titles(tasks, self._unseen.title)
        self.model.show_unseen(*self._unseen.gravest)

    def _open(self, ref: Ref) -> None:
        if ref.kind is Kind.TASK:
            self._open_task(ref)
        else:
            self.reveal(ref)

    def _open_task(self, ref: Ref) -> None:
        """Show a task in the dialog of its job or its drain. Any other task has only its details."""
        row = self.task_model.record(ref)
        task = self.cluster_view.cluster.operations.found(ref.task) or self.cluster_view.bridge.task_log.find(ref.task)
        if task is None and row is not None:
            task = row.task
        if task is not None and self._context.window.open_job(task):
            return
        if row is not None:
            open_task_details(self.cluster_view, row, self.events.model.known.values(), self._context)

    def _open_job(self, job: Job[Any]) -> None:
        open_job(self._context, job)

    def _on_status_action(self, action: StatusAction) -> None:
        if action.command == SHOW_JOB:
            self._open_job_of_status_line()
        elif action.command == SHOW_OBJECT:
            self.reveal(action.refs[0])
        elif action.command == SHOW_FINDING:
            self.details.show_finding(action.finding_key)
        elif action.fix is not None:
            self._fix(action.fix)
        elif action.requests:
            self._context.submit(action.requests)
        else:
            self._context.window.run_command(action.command, refs=action.refs)

    def _fix(self, fix: HealthFix) -> None:
        submit = partial(self._context.submit, fix.requests, starts_clock=True)
        if not fix.question:
            submit()
            return
        dialog = fix_question(fix, self._context.parent)
        dialog.accepted.connect(submit)
        self.destroyed.connect(dialog.reject)
        dialog.open()

    def _open_job_of_status_line(self) -> None:
        """What the line has adopted is opened by its work, because that may be one VM's part of a kept job."""
        status = self.page.status_line.status
        if status is None or status.job is None:
            return
        job = status.job
        work = job.parts[0].work
        if work is None or job in open_jobs_of(self.cluster_view.bridge).kept():
            self._open_job(job)
        else:
            self._context.window.open_job(work)

    def _existing(self, refs: tuple[Ref, ...]) -> tuple[Ref, ...]:
        """Return the objects that still exist. Views refresh a few times a second, so they may show deleted ones."""
        return existing_refs(self.cluster_view.cluster, refs)

    def _on_tree_selection(self, chosen: tuple[Ref, ...]) -> None:
        refs = self._existing(chosen)
        if refs and not self._is_retracing:
            self._note_tab()
            self.history.note_visit(refs)
        if refs:
            self._show_details(refs)
        if refs and refs != self.refs:
            self._leave_tables()
        # If a filter hides the selected object, the page keeps showing it.
        self.page.show_refs(refs or self._existing(self.details.refs))
        self._select(refs)

    def _show_details(self, refs: tuple[Ref, ...]) -> None:
        if len(refs) > 1 and are_all_vms(refs):
            if refs != self.details.listed_vms:
                self.details.show_vms(refs)
            return
        has_other_page = refs[:1] != self.details.refs and refs[0].kind in PAGES | PAGES_OF_HOST
        if has_other_page or not self.refs:
            self.details.show_ref(refs[0])

    def _on_table_selection(self, refs: tuple[Ref, ...]) -> None:
        self._select(self._existing(refs) or self._existing(self.inventory.tree.refs()))

    def _on_task_selection(self, refs: tuple[Ref, ...]) -> None:
        """Select the VM of a finished task, so that the context menu belongs to it."""
        finished = [ref for ref in refs if not exists(self.cluster_view.cluster, ref)]
        ended = map(self.task_model.task_of, finished[:_MAX_ENDED])
        vms = tuple(vm_ref(task.vm) for task in ended if isinstance(task, Task))
        self._on_table_selection((*refs, *dict.fromkeys(vms)))

    def _select(self, refs: tuple[Ref, ...]) -> None:
        self.refs = refs
        self.chosen.emit(refs)
