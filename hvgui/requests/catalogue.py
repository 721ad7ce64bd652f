"""The catalogue of all request types, by name. It imports every module that defines requests."""

from typing import TYPE_CHECKING

import hvgui.requests.add_readings
import hvgui.requests.balancing.load_balancing
import hvgui.requests.checks.disks.disk_plan
import hvgui.requests.failover.affinity
import hvgui.requests.failover.failover_policy
import hvgui.requests.failover.fault_domains
import hvgui.requests.failover.high_availability
import hvgui.requests.failover.quorum
import hvgui.requests.failover.repairs
import hvgui.requests.failover.resiliency
import hvgui.requests.health.risks
import hvgui.requests.migration.correct_migration_time
import hvgui.requests.migration.live_migration
import hvgui.requests.migration.quick_migration
import hvgui.requests.migration.settings
import hvgui.requests.migration.storage_migration
import hvgui.requests.network.adapters
import hvgui.requests.network.cluster_networks
import hvgui.requests.network.switches
import hvgui.requests.nodes.correct_hardware
import hvgui.requests.nodes.failures
import hvgui.requests.nodes.maintenance
import hvgui.requests.nodes.membership
import hvgui.requests.nodes.pause_and_drain
import hvgui.requests.nodes.random_failures
import hvgui.requests.nodes.servers
import hvgui.requests.nodes.servicing
import hvgui.requests.nodes.shutdown
import hvgui.requests.storage.correct_speed_and_space
import hvgui.requests.storage.disks
import hvgui.requests.storage.expand_disk
import hvgui.requests.storage.extend_volume
import hvgui.requests.storage.guest_disks
import hvgui.requests.storage.guest_write
import hvgui.requests.storage.pool
import hvgui.requests.storage.sans
import hvgui.requests.storage.shared_volumes
import hvgui.requests.vms.correct_size_and_writes
import hvgui.requests.vms.create_and_delete
import hvgui.requests.vms.gpus
import hvgui.requests.vms.import_and_clone
import hvgui.requests.vms.lifecycle
import hvgui.requests.vms.memory_and_processors
import hvgui.requests.vms.memory_restart
import hvgui.requests.vms.resize
import hvgui.requests.vms.restart
import hvgui.requests.vms.settings
import hvgui.requests.vms.snapshots  # noqa: F401 - imported for the requests that they define
from hvgui.cluster.values.ids import any_of, every_kind
from hvgui.requests.core.request import Request

REQUEST_TYPES: dict[str, type[Request]] = every_kind(Request)
"""Each request by its name (`live-migrate`, `crash-node` ...)."""

if TYPE_CHECKING:
    AnyRequest = Request
else:
    AnyRequest = any_of(REQUEST_TYPES)
    """What a journal holds: decode with `msgspec.msgpack.decode(data, type=AnyRequest)`."""
