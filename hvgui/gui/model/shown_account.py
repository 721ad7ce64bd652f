"""The account of incidents up to the moment that the window shows, of a lab or of a followed cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.results.incident import WhatHappened
from hvgui.lab.incidents.as_of import as_of
from hvgui.lab.incidents.from_events import account_of_log

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class ShownAccount:
    """Belongs to a bridge. The account is only worked out when somebody asks for it after a change."""

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._source: object = None
        self._stamp: object = None
        self._revision = 0
        self._happened: WhatHappened | None = None

    def revision(self) -> int:
        """Return a number that increases whenever the account may have changed."""
        bridge = self._bridge
        source: object = bridge.incidents
        stamp: object = (bridge.incidents.revision, bridge.cluster.readings.packed_logs)
        if bridge.following is not None:
            source = bridge.following.what_happened
            stamp = bridge.is_in_past and bridge.time_ns
        if source is not self._source or stamp != self._stamp:
            self._source = source
            self._stamp = stamp
            self._happened = None
            self._revision += 1
        return self._revision

    def what_happened(self) -> WhatHappened:
        """Return the account. Its incidents are the same objects until they change."""
        self.revision()
        if self._happened is None:
            self._happened = self._told_anew()
        if self._happened.ended_ns < self._bridge.time_ns:
            self._happened = replace(self._happened, ended_ns=self._bridge.time_ns)
        return self._happened

    def _told_anew(self) -> WhatHappened:
        bridge = self._bridge
        if bridge.following is None:
            return account_of_log(bridge.incidents, bridge.cluster, bridge.time_ns)
        present = bridge.following.what_happened
        if present is None:
            return WhatHappened(began_ns=bridge.time_ns, ended_ns=bridge.time_ns)
        if bridge.is_in_past:
            return as_of(present, bridge.time_ns)
        return present
