"""Tags page: which of the cluster's tags the VMs have, and new ones."""

from collections import Counter
from collections.abc import Iterator

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QListWidgetItem

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.names import name_key
from hvgui.gui.settings.vm_pages.vm_page import VmPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, text
from hvgui.gui.widgets.forms.lists import text_listing
from hvgui.requests.vms.settings import ChangeTags

_ALL = Qt.CheckState.Checked
_SOME = Qt.CheckState.PartiallyChecked
_NONE = Qt.CheckState.Unchecked
_ROWS = 9


class TagsPage(VmPage):
    """The tags of VMs. One that only some of them have stays as it is, unless the user selects or clears it."""

    object_name = "vm tags"

    @staticmethod
    def summary(_cluster: Cluster, vm: VirtualMachine) -> str:
        """List the tags."""
        return ", ".join(vm.tags) or tr("None")

    def shape(self) -> list[tuple[str, ...]]:
        return [vm.tags for vm in self.records]

    def build(self) -> None:
        counts = Counter(tag for vm in self.records for tag in set(vm.tags))
        known = {tag for vm in self.cluster.vms.values() for tag in vm.tags}
        self._before = {tag: self._state_of(counts[tag]) for tag in sorted(known, key=name_key)}
        self.ticks = _tag_check_list(self._before)
        self.new = text("new tags", tr("&New tags"), "", example=tr("Separate tags with commas"), codes=("tag", "tags"))
        self.explain(tr("Use tags to find virtual machines: enter tag:sql in the filter, for example."))
        if known:
            self.card("", self.ticks, self.new)
        else:
            self.card("", self.new)

    def _state_of(self, count: int) -> Qt.CheckState:
        if count == len(self.records):
            return _ALL
        if count:
            return _SOME
        return _NONE

    def requests(self) -> Iterator[ChangeTags]:
        """Yield requests only for the VMs whose tags change."""
        changed = {tag: state for tag, state in self.ticks.value.items() if state is not self._before[tag]}
        selected = [tag for tag, state in changed.items() if state is _ALL]
        typed = filter(None, map(str.strip, self.new.value.split(",")))
        added = tuple(dict.fromkeys((*selected, *typed)))
        removed = tuple(tag for tag, state in changed.items() if state is _NONE)
        if not added and not removed:
            return
        for vm in self.records:
            request = ChangeTags(vm.id, added, removed)
            if request.tags_after(vm.tags) != vm.tags:
                yield request


def _tag_check_list(before: dict[str, Qt.CheckState]) -> Field[dict[str, Qt.CheckState]]:
    """List all tags in the cluster, those of the selected VMs first."""
    control = text_listing("", "")
    control.setUniformItemSizes(True)
    height = control.fontMetrics().height() + 6
    items: dict[str, QListWidgetItem] = {}
    for tag, state in sorted(before.items(), key=lambda pair: pair[1] is _NONE):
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
