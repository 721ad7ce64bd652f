"""When the settings of each node and VM were last asked for. A step is only judged by a reading that began after it."""

from hvgui.exchange.inventory.extent import ReadingExtent


class ReadTimes:
    """When the newest readings of settings began. A time is 0 if there has been none since connecting."""

    def __init__(self) -> None:
        self.whole_ms = 0
        self._ms_by_node: dict[str, int] = {}
        self._ms_by_vm: dict[str, int] = {}

    def note(self, extent: ReadingExtent | None, began_ms: int) -> None:
        """Note a reading. Without an extent, it has asked for everything."""
        if extent is None:
            self.whole_ms = began_ms
            return
        self._ms_by_node.update((node.casefold(), began_ms) for node in extent.nodes)
        self._ms_by_vm.update((vm, began_ms) for vm in extent.vms)

    def of_vm(self, node: str, vm: str) -> int:
        """Return when the newest reading of a VM, of its node or of everything began."""
        return max(self.whole_ms, self._ms_by_node.get(node.casefold(), 0), self._ms_by_vm.get(vm, 0))
