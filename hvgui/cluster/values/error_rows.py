"""What a row of the table of Windows' errors consists of."""

import enum
from collections.abc import Collection, Mapping
from typing import NamedTuple


class FailedOperation(enum.Enum):
    """What Windows was doing when it reported an error. The same code can have another cause in each."""

    START = enum.auto()
    SHUT_DOWN = enum.auto()
    SAVE = enum.auto()
    MIGRATE = enum.auto()
    MOVE_STORAGE = enum.auto()
    DRAIN = enum.auto()
    SET_MEMORY = enum.auto()
    ADD_DISK = enum.auto()
    EXPAND_DISK = enum.auto()
    INSERT_ISO = enum.auto()
    IMPORT = enum.auto()
    EXPORT = enum.auto()
    CHECKPOINT = enum.auto()
    APPLY_CHECKPOINT = enum.auto()
    MERGE = enum.auto()
    OTHER = enum.auto()
    """A known operation for which the table has no causes."""


FILE_OPERATIONS = frozenset(FailedOperation) - {
    FailedOperation.SHUT_DOWN,
    FailedOperation.SET_MEMORY,
    FailedOperation.OTHER,
}
"""The operations that open a VM's files."""


class CausePlace(enum.Enum):
    """Where the cause of an error lies, and so which other VMs it can strike."""

    VM = enum.auto()
    NODE = enum.auto()
    VOLUME = enum.auto()
    UNKNOWN = enum.auto()


class PathKind(enum.Enum):
    """Where the file lies that an error is about."""

    LOCAL = "local"
    SHARE = "share"
    NONE = "none"


class FileTrouble(enum.Enum):
    """What an error says about the file that couldn't be opened."""

    ABSENT = enum.auto()
    PARENT_ABSENT = enum.auto()
    PARENT_CHANGED = enum.auto()
    DAMAGED = enum.auto()
    DENIED = enum.auto()
    IN_USE = enum.auto()
    UNUSABLE = enum.auto()


class FailureCause(enum.Enum):
    """Why a query has failed."""

    DENIED = enum.auto()
    UNKNOWN_NAME = enum.auto()
    NOT_TRUSTED = enum.auto()
    NO_CONNECTION = enum.auto()
    TIMEOUT = enum.auto()
    TOO_LARGE = enum.auto()
    NO_CLASS = enum.auto()
    NO_COLUMN = enum.auto()
    OTHER = enum.auto()
    # Windows reports no error for these. They follow from what a host has answered.
    NO_HYPER_V = enum.auto()
    HYPER_V_STOPPED = enum.auto()
    NO_HYPER_V_RIGHTS = enum.auto()
    JOINED_CLUSTER = enum.auto()

    @property
    def is_unreached(self) -> bool:
        """Return whether the query never reached the computer, so that other queries will fail too."""
        return self in (FailureCause.UNKNOWN_NAME, FailureCause.NOT_TRUSTED, FailureCause.NO_CONNECTION)


class ErrorRow(NamedTuple):
    """Error codes that have the same cause in the same operations. A row without a cause only translates its codes."""

    meanings: Mapping[int, str]
    """What each code says, as a clause."""
    operations: frozenset[FailedOperation] = frozenset()
    place: CausePlace = CausePlace.UNKNOWN
    key: str = ""
    """The name of the cause. Labs store it, so it must never change."""
    cause: str = ""
    """The most likely cause, as a clause."""
    cure: str = ""
    """A first cure that loses nothing, or else names its loss."""
    other_causes: str = ""
    """A sentence with the less likely causes. It's left out once a fact confirms the first."""
    events: tuple[int, ...] = ()
    """The numbers of Hyper-V's events, and Compare-VM's message IDs, that say the same as the codes."""
    path: PathKind | None = None
    """The row only applies to an error about such a path. None: to any."""
    confirmed_by: tuple[str, ...] = ()
    """The codes of the problems with which a request's checks show this cause."""
    error_classes: tuple[str, ...] = ()
    """How the error IDs begin that fit this cause. They only count together with one of those problems."""
    file: FileTrouble | None = None
    query: FailureCause | None = None
    """What the codes mean when a query meets them."""

    def is_confirmed_by(self, problem_codes: Collection[str]) -> bool:
        """Return whether one of the problems that a check has found shows this cause."""
        return any(code in problem_codes for code in self.confirmed_by)
