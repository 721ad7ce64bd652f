"""Where the inputs of an imported cluster come from: read, measured, estimated or assumed.

The import notes each input's source together with its value. An input whose value differs has been changed in the lab
(see `rules/knowledge/sources.py`), so no request can forget to say so. Only a correction updates the note, because it
describes the real cluster, while any other change is only tried.
"""

import enum

import msgspec


class Source(enum.Enum):
    """Where a value comes from. An `Origin` only has one of the first five."""

    READ = "read"
    """Windows reported it."""
    MEASURED = "measured"
    """The value was observed for some time: a sample, the performance history, or past migrations."""
    ESTIMATED = "estimated"
    """The value was derived from other values of this cluster."""
    ASSUMED = "assumed"
    """The value is a default."""
    ENTERED = "entered"
    """The value was set in the lab."""
    FAILED = "failed"
    """The value should have been read: its query failed, its value can't be used, or it's essential and missing."""
    NOT_ASKED = "not asked"
    """The inventory doesn't have it, and nothing says that it should."""
    UNANSWERED = "unanswered"
    """A followed cluster hasn't answered yet. The lab has the value of an earlier reading, if there was one."""

    @property
    def is_known(self) -> bool:
        """Return whether an answer may rest on the value."""
        return self in (Source.READ, Source.MEASURED, Source.ENTERED)

    @property
    def is_guess(self) -> bool:
        """Return whether somebody who knows the cluster should check the value."""
        return self is Source.ESTIMATED or self.is_stand_in

    @property
    def is_stand_in(self) -> bool:
        """Return whether the value is made up, so that it says nothing about the real cluster."""
        return self in (Source.ASSUMED, Source.FAILED, Source.NOT_ASKED)

    @property
    def has_failed(self) -> bool:
        """Return whether reading again could give the value."""
        return self in (Source.FAILED, Source.UNANSWERED)


class Input(enum.Enum):
    """The values that results depend on, and that an inventory may lack."""

    # Of a VM
    VM_MEMORY = "vm memory"
    VM_PROCESSORS = "vm processors"
    DISK_SIZES = "disk sizes"
    CPU_LOAD = "cpu load"
    MEMORY_DEMAND = "memory demand"
    DISK_LOAD = "disk load"
    NETWORK_LOAD = "network load"
    MEMORY_WRITES = "memory writes"
    CLIENTS = "clients"
    # Of a node
    NODE_MEMORY = "node memory"
    NODE_PROCESSORS = "node processors"
    PROCESSOR_FEATURES = "processor features"
    HOST_RESERVE = "host reserve"
    # Of a link, a volume and a storage system
    LINK_SPEED = "link speed"
    VOLUME_SIZE = "volume size"
    STORAGE_SPEED = "storage speed"
    # Of the cluster
    RELEASE = "release"
    MIGRATION_SPEED = "migration speed"

    __hash__ = object.__hash__  # Looked up for each VM, and that of enums is written in Python.

    @property
    def title(self) -> str:
        """Return the name for tables: `VM memory`."""
        first, _, rest = self.value.partition(" ")
        first = first.upper() if first in ("vm", "cpu") else first.capitalize()
        return f"{first} {rest}".rstrip()


class Origin(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The source of a value."""

    source: Source
    how: str = ""
    """A phrase that adds to the source: `a sample of 10 s`. Empty: there is nothing to add."""


NO_DISKS = Origin(Source.READ, "it has no disks")
"""The disk sizes of a VM whose list of disks was read, and is empty."""
MEASURED_WEEK = Origin(Source.MEASURED, "a week of history")
"""A load of which all seven days were measured."""
RECORDED_WEEK = Origin(Source.MEASURED, "a week in the recording")
"""A load of which hvgui has recorded all seven days."""
WHOLE_WEEKS = (MEASURED_WEEK, RECORDED_WEEK)
SIZED_FOR_TABLE = Origin(Source.ASSUMED, "as large as the disks need")
"""The size of a volume that was planned for the VMs of a table. Its share in use is part of that plan."""
SAN_OF_TABLE = Origin(Source.ASSUMED, "a table doesn't have it")
"""The speed of the storage that was planned for the VMs of a table."""


class SharedOrigin(msgspec.Struct, frozen=True, gc=False):
    """The objects whose input has the same origin."""

    input: Input
    origin: Origin
    subjects: tuple[int, ...]
    """The numbers of the objects in ascending order: see `rules.knowledge.sources.subject_of`."""
    values: tuple[float, ...]
    """For each of them, a number that stands for the imported value."""


class InputSources(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The origins of all inputs. Empty for a cluster that wasn't imported. That of a table only has its SAN's speed."""

    origins: tuple[SharedOrigin, ...] = ()

    @property
    def is_recorded(self) -> bool:
        """Return whether an import has noted the origins of all inputs, so that any of them can be a guess."""
        if not self.origins:
            return False  # Most checks ask, for each VM.
        return any(shared.input is not Input.STORAGE_SPEED for shared in self.origins)

    @property
    def has_storage_speeds(self) -> bool:
        """Return whether at least the origins of the storage's speeds are noted, as for every import and table."""
        return bool(self.origins)
