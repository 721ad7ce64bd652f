"""Changes the settings for migrations. They apply from the next one on, and the limit for SMB at once."""

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.rules.live_migration import transport_of
from hvgui.engine.procedures.migration.live_migration_speed import update_smb_limit
from hvgui.engine.procedures.migration.storage_migration import start_next
from hvgui.engine.state.agenda import handles
from hvgui.requests.migration.settings import SetMigrationSettings

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(SetMigrationSettings)
def _set_migration(world: World, request: SetMigrationSettings) -> None:
    changed = {name: value for name, value in msgspec.structs.asdict(request).items() if value is not None}
    world.cluster.put(replace(world.cluster.migration, **changed))
    if request.networks is not None:
        world.cluster.put(replace(world.cluster.migration, excludes_all_networks=False))
        # The cluster's order applies. Orders that VMs have from 2008 R2, where each had its own, no longer count.
        for vm in [vm for vm in world.cluster.vms.values() if vm.migration_networks]:
            world.cluster.put(replace(vm, migration_networks=()))
    if request.smb_limit_share is not None and transport_of(world.cluster) is Transport.SMB:
        update_smb_limit(world, world.cluster.nodes)
    # Queued migrations may have a free slot now.
    world.pending.capacity_freed(*world.cluster.nodes)
    for node in sorted(world.cluster.nodes):
        start_next(world, node)
    world.log_event("migration-settings", f"The migration settings of {world.cluster.name} were changed")
