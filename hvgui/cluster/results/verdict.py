"""The verdict on a failure: one of four values, with reasons that are codes with their objects and numbers.

`FailureVerdicts` decides, and `state_each_node` words the result. Every place that says whether a node can fail shows
these records, and has no rule, color or number of its own.
"""

import enum
from typing import Literal

import msgspec

from hvgui.cluster.records.gaps import FactGap
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, WordedState

Answer = Literal["yes", "no", "unknown"]


class VerdictValue(WordedState):
    """Whether a cluster sustains a failure, from the best to the worst."""

    YES = "yes"
    AT_A_PRICE = "yes at a price"
    UNKNOWN = "unknown"
    NO = "no"

    @property
    def rank(self) -> int:
        """Return 0 for yes, and higher numbers for worse values. What isn't known may be worse than any price."""
        return _VALUE_RANKS[self]

    @property
    def rating(self) -> Rating:
        """Return the rating that gives the verdict its color."""
        return (Rating.GOOD, Rating.WARNING, Rating.UNKNOWN, Rating.BAD)[self.rank]

    @property
    def answer(self) -> Answer:
        """Return the value for the key `n_minus_1`, in which "yes at a price" counts as "yes"."""
        return _ANSWERS[self.rank]


_VALUE_RANKS = {value: rank for rank, value in enumerate(VerdictValue)}
_ANSWERS: tuple[Answer, ...] = ("yes", "yes", "unknown", "no")


class ReasonCode(enum.Enum):
    """Why a verdict isn't a plain yes, worst first. The three groups give "no", "unknown" and "yes at a price"."""

    NO_NODE_UP = "no-node-up"
    QUORUM_LOST = "quorum-lost"
    VOLUMES_OFFLINE = "volumes-offline"
    STORAGE_LOST = "storage-lost"
    NO_OTHER_NODE = "no-other-node"
    NO_MEMORY = "no-memory"
    NO_HOST = "no-host"
    SAVED_FOR_GOOD = "saved-for-good"
    NO_AUTO_START = "no-auto-start"
    NO_FAILOVER_LEFT = "no-failover-left"
    STAYS_DOWN = "stays-down"
    NO_NETWORK = "no-network"
    PROCESSORS_SHORT = "processors-short"
    MEMORY_SHORT = "memory-short"

    NOT_READ = "not-read"
    UNSETTLED = "unsettled"
    NOT_SIMULATED = "not-simulated"
    TOO_MANY_VMS = "too-many-vms"
    TIMING = "timing"
    POWER_SAVING = "power-saving"

    VMS_STOPPED = "vms-stopped"
    NOT_CLUSTERED = "not-clustered"
    ALREADY_DOWN = "already-down"
    OVERLOADED = "overloaded"
    LOW_ON_MEMORY = "low-on-memory"
    RULE_BROKEN = "rule-broken"
    KNOWN_FAULT = "known-fault"
    PARTNERS_DOWN = "partners-down"

    @property
    def order(self) -> int:
        """Return 0 for the worst."""
        return _CODE_ORDER[self]

    @property
    def verdict(self) -> VerdictValue:
        """Return the best value that a verdict with this reason can have."""
        if self.order < ReasonCode.NOT_READ.order:
            return VerdictValue.NO
        if self.order < ReasonCode.VMS_STOPPED.order:
            return VerdictValue.UNKNOWN
        return VerdictValue.AT_A_PRICE


_CODE_ORDER = {code: order for order, code in enumerate(ReasonCode)}
OF_LOAD = frozenset(
    {ReasonCode.PROCESSORS_SHORT, ReasonCode.MEMORY_SHORT, ReasonCode.OVERLOADED, ReasonCode.LOW_ON_MEMORY}
)
"""The reasons that come after all VMs have restarted, from what they want at their peak."""
OF_MEMORY_LOAD = frozenset({ReasonCode.MEMORY_SHORT, ReasonCode.LOW_ON_MEMORY})
OF_DOWN_VMS = frozenset({ReasonCode.STAYS_DOWN, ReasonCode.ALREADY_DOWN})
"""The reasons that name VMs which are down before the failure, and which no failover starts."""
OF_RULE_ALONE = frozenset({ReasonCode.TOO_MANY_VMS, ReasonCode.TIMING, ReasonCode.POWER_SAVING})
"""The reasons for an unknown verdict that a simulation of the failure settles."""


class Reason(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One reason. Its code decides which of the other fields it has."""

    code: ReasonCode
    vms: tuple[VmId, ...] = ()
    """The affected VMs."""
    for_vms: tuple[VmId, ...] = ()
    """The VMs of higher priority for which `vms` are saved."""
    nodes: tuple[NodeId, ...] = ()
    """The nodes that are overloaded, or on which a VM has no network or breaks a rule."""
    luns: tuple[LunId, ...] = ()
    name: str = ""
    """The name of the network, the affinity rule or the anti-affinity class, or the title of a finding."""
    share: float = 0.0
    """What the VMs want of the processors of `nodes`. It can be more than 1."""
    lacking_bytes: int = 0
    peak_ns: int | None = None
    """The moment of the week at which the load is highest. None: it's steady, or only one hour was asked for."""
    is_of_one_hour: bool = False
    gap: FactGap | None = None


class Failure(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What fails at the same moment."""

    nodes: tuple[NodeId, ...] = ()
    sans: tuple[SanId, ...] = ()
    witness: bool = False
    """Whether the file share witness fails too."""
    place: str = ""
    """The name of the site, rack or chassis that all of this is in, if it fails as a whole."""
    place_kind: str = ""
    """`site`, `rack` or `chassis`."""


class FailureVerdict(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What one failure does."""

    failure: Failure
    reasons: tuple[Reason, ...] = ()
    """The worst first."""
    offline: tuple[VmId, ...] = ()
    """The clustered VMs that stay offline, if each one was followed. Totals can say no without naming them."""

    @property
    def value(self) -> VerdictValue:
        """Return whether the cluster sustains it."""
        return self.reasons[0].code.verdict if self.reasons else VerdictValue.YES

    @property
    def rating(self) -> Rating:
        """Return the rating that gives the verdict its color. A known fault is amber, even beside an unread fact."""
        if self.value is VerdictValue.UNKNOWN and self.reason(ReasonCode.KNOWN_FAULT):
            return Rating.WARNING
        return self.value.rating

    @property
    def has_only_known_fault(self) -> bool:
        """Return whether the failure would cost nothing, were it not for a finding that can prevent a restart."""
        return [reason.code for reason in self.reasons] == [ReasonCode.KNOWN_FAULT]

    @property
    def badness(self) -> tuple[int, float]:
        """Return the key by which the worst of several verdicts is the greatest."""
        if not self.reasons:
            return -len(ReasonCode), 0.0
        worst = self.reasons[0]
        if worst.gap is not None:
            # Of two failures that are both unknown, the one that meets a known fault is worse.
            return -worst.code.order, float(self.rating is Rating.WARNING)
        return -worst.code.order, worst.share or worst.lacking_bytes or len(worst.vms)

    def reason(self, *codes: ReasonCode) -> Reason | None:
        """Return the verdict's worst reason with one of these codes, if it has any."""
        return next((reason for reason in self.reasons if reason.code in codes), None)


class StatedReason(msgspec.Struct, frozen=True, gc=False):
    """A reason with names, and in words."""

    code: str
    objects: tuple[str, ...]
    text: str
    """A clause that follows `If NODE1 fails, `."""


class StatedVerdict(msgspec.Struct, frozen=True):
    """The verdict on the worst of some failures, such as that of each node, as all places show it."""

    value: VerdictValue
    rating: Rating
    title: str
    """A few words that stand alone: `Overloaded if HOST1 fails`."""
    answer: str
    """A few words that answer `If a node fails`: `A node is overloaded`."""
    sentence: str
    reasons: tuple[StatedReason, ...] = ()
    """The reasons of the worst failure."""
    worst: Failure = Failure()
    failing: tuple[str, ...] = ()
    """The names of what fails in the worst failure. Empty for a plain yes."""
    harmless: int = 0
    """How many of the failures get a plain yes."""
    judged: int = 0
    load_share: float | None = None
    """What the VMs want of the processors that are overloaded by the worst failure. None: none are."""
    at_present_load: str = ""
    """The sentence without its doubt about the peak load. Empty: it has no such doubt."""

    @property
    def has_only_partners_down(self) -> bool:
        """Whether the only price is that partners share a node. A job that causes that has its own warning."""
        return {reason.code for reason in self.reasons} == {ReasonCode.PARTNERS_DOWN.value}

    def for_programs(self) -> dict[str, object]:
        """Return the verdict as it appears in JSON."""
        return {
            "value": self.value.value,
            "rating": self.rating.name.lower(),
            "sentence": self.sentence,
            "failing": self.failing,
            "reasons": [msgspec.structs.asdict(reason) for reason in self.reasons],
            "harmless": self.harmless,
            "judged": self.judged,
            "load_share": self.load_share,
        }
