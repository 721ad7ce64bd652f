"""Lists the everyday terms, and the terms of other products, that find a command in the command palette."""

from __future__ import annotations

from hvgui.gui.look.translate import tr
from hvgui.gui.shell.fuzzy_match import Closeness, closeness

SEARCH_WORDS = {
    "vm.live-migrate-ask": ("vMotion", "live migration", "ARP", "pre-copy", "dirty pages", "blackout"),
    "vm.quick-migrate": ("quick migration", "ARP"),
    "vm.move": ("cold migration",),
    "vm.add-disk": ("hot add", "hot plug", "new disk", "VHDX", "pass-through"),
    "disk.remove": ("hot remove",),
    "vm.memory": ("dynamic memory", "balloon", "ballooning", "RAM", "overcommit"),
    "vm.clone": ("clone", "new ID", "duplicate"),
    "file.import-vm": ("new ID", "import virtual machine", "OVF", "OVA"),
    "vm.move-storage": ("Storage vMotion", "storage migration"),
    "vm.snapshot": ("checkpoint", "snapshot"),
    "vm.revert": ("roll back", "rollback"),
    "vm.connect": ("console", "video"),
    "vm.turn-off": ("power off",),
    "vm.reset": ("reboot", "restart"),
    "vm.processors": ("vCPU", "CPU", "processor compatibility", "EVC"),
    "vm.compare-enlightenment": ("enlightenment", "enlightened", "VMBus", "paravirtualization"),
    "vm.install-components": ("integration components", "VMware Tools"),
    "node.compare-slat": ("SLAT", "second level address translation", "EPT", "NPT", "shadow page tables"),
    "node.processors": ("CPU", "Intel", "AMD"),
    "node.crash": ("crash", "failover", "power failure", "blue screen"),
    "node.hang": ("hang", "freeze"),
    "node.drain": ("maintenance mode", "evacuate"),
    "cluster.balance": ("load balancing", "DRS", "PRO tips"),
    "cluster.maintenance": (
        "rolling maintenance",
        "patch",
        "patching",
        "Windows Update",
        "Cluster-Aware Updating",
        "CAU",
    ),
    "cluster.optimize": ("rebalance",),
    "cluster.quorum": ("witness",),
    "cluster.chaos": ("chaos",),
    "cluster.what-if": ("N-1", "capacity"),
    "network.partition": ("split brain",),
    "network.speed": ("bandwidth",),
    "link.cut": ("cable", "unplug"),
    "time.skip": ("fast forward",),
    "csv.enable": ("CSV",),
}
"""Synonyms for searching, by command ID."""


def other_word(wanted: str, command_id: str) -> tuple[Closeness, str] | None:
    """Return the command's synonym that best matches the text, or None if none starts with it."""
    wanted = wanted.replace("-", " ")
    found = ((closeness(wanted, word.replace("-", " ")), word) for word in map(tr, SEARCH_WORDS.get(command_id, ())))
    return min((one for one in found if one[0] <= Closeness.WORDS), default=None)
