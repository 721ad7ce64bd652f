"""The memory that a host keeps for itself, where it hasn't been measured.

Hyper-V calculates its reserve while it runs, and Microsoft has published the formula of one release only
(Virtualization-Documentation, `hyperv-tools/root-memory-reserve`). So the result is an assumption.
"""

from hvgui.cluster.values.units import GIB, MIB

HOST_RESERVE_FORMULA = "384 MB plus 30 MB per GB of memory"


def default_host_reserve_bytes(memory_bytes: int) -> int:
    """Return the memory that a host of this size is assumed to keep for itself, in whole megabytes."""
    return (384 + 30 * memory_bytes // GIB) * MIB
