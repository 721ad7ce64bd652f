"""Which requests change the cluster for good, so that they answer for what they leave behind.

Drains, maintenance and failures aren't among them: what those cost is their purpose, or passes.
"""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.requests.core.request import Request

_STARTING = ("start", "resume", "apply-snapshot", "revert", "make-highly-available")
_CREATING = ("new-vm", "clone-vm", "import-vm", "add-disks", "take-snapshot")
_ENLARGING = ("expand-disk", "set-memory", "restart-with-memory", "resize-vm", "set-processors")
_MOVING = ("live-migrate", "quick-migrate", "move", "move-storage", "move-lun", "implement-tip")
LASTING_REQUESTS = frozenset((*_STARTING, *_CREATING, *_ENLARGING, *_MOVING))


def is_any_lasting(requests: Iterable[Request]) -> bool:
    """Return whether one of the requests starts, creates, enlarges or moves something."""
    return any(request.__struct_config__.tag in LASTING_REQUESTS for request in requests)
