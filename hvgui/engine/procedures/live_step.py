"""The steps of a live migration."""

from __future__ import annotations

import enum


class LiveStep(enum.Enum):
    """See the table in `live`.

    JOINING is the instant between SETUP and COPYING, when the flow is open but its rate isn't known yet. STUNNED means
    that the target failed during copying, and the guest pauses briefly before it continues on the source.
    """

    QUEUED = "queued"
    SETUP = "setup"
    JOINING = "joining"
    COPYING = "copying"
    STUNNED = "stunned"
    SENDING = "sending"
    HANDOVER = "handover"
    ARP = "arp"
