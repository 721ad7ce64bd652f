"""The cluster's settings for migrations. Each one that isn't set has the platform's default."""

from __future__ import annotations

import msgspec

from hvgui.cluster.ids import NetworkId
from hvgui.cluster.profiles import Transport

SETS_HOSTS = 11
"""The functional level from which a cluster overrides its hosts' number of live migrations."""


class MigrationSettings(msgspec.Struct, frozen=True, omit_defaults=True):
    """Settings for live migration and storage migration. None: the platform's default."""

    transport: Transport | None = None
    simultaneous: int | None = None
    """Live migrations per node (`MaximumParallelMigrations`); it overwrites what the hosts are set to."""
    storage_simultaneous: int | None = None
    """Storage migrations per node (`MaximumStorageMigrations`)."""
    smb_limit_share: float | None = None
    """The share of a node's links that all live migrations over SMB get together. 0: no limit."""
    move_type_threshold: int | None = None
    """A drain quick-migrates VMs whose priority is below it (`MoveTypeThreshold`)."""
    networks: tuple[NetworkId, ...] = ()
    """The networks that live migrations use, in the order in which they are tried (`MigrationNetworkOrder`, without
    `MigrationExcludeNetworks`); empty: all, in the usual order. A VM's own order takes precedence.
    """
