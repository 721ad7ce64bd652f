"""What the dialog begins in the background: the collector, other names where they are wished, the comparison."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from pathlib import Path

from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.anonymized import anonymized, key_beside
from hvgui.exchange.collector import CollectorStep, collect
from hvgui.exchange.inventory import read_inventory
from hvgui.exchange.inventory_changes import InventoryChange, changes_between
from hvgui.exchange.replaced_names import key_bytes, read_key
from hvgui.exchange.vhd.writing import Watch
from hvgui.exchange.whole_file import write_together
from hvgui.gui.look.translate import tr


@dataclass
class ClusterReading:
    """Reads `cluster` into `path`, or uses the existing inventory at `collected`."""

    path: Path
    cluster: str = ""
    collected: Path | None = None
    replaces_names: bool = False
    lab: ClusterRecord | None = None
    """The lab to compare it with."""
    step: str = ""
    """The current step, which the window reads while the work runs."""
    changes: tuple[InventoryChange, ...] = ()

    def work(self, watch: Watch) -> str:
        """Run on the worker thread. Return a sentence, or raise an error with one. `watch` raises StoppedError."""
        found = self.collected
        if found is None:
            collect(self.cluster, self.path, lambda step: self._follow(step, watch))
            found = self.path
        if self.replaces_names:
            self.step = tr("Replacing names...")
            watch(0, 0)
            self._replace_names(found)
        elif found != self.path:
            shutil.copyfile(found, self.path)
        if self.lab is not None:
            self.step = tr("Comparing with the lab...")
            watch(0, 0)
            self.changes = changes_between(self.lab, read_inventory(self.path).record)
        return tr("The inventory was saved as {path}.", path=self.path)

    def _follow(self, step: CollectorStep, watch: Watch) -> None:
        self.step = step.text or tr("Starting PowerShell...")
        watch(step.done, step.whole)

    def _replace_names(self, found: Path) -> None:
        """Anonymize the names. The key is written before the inventory that needs it."""
        place = key_beside(self.path)
        content, key = anonymized(found, read_key(place) if place.exists() else None)
        write_together({place: key_bytes(key), self.path: content})
