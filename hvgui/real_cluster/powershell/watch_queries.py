"""The queries of Watch-HvguiCluster.ps1, and what hvgui can't show without each."""

from collections.abc import Mapping
from typing import NamedTuple

from hvgui.real_cluster.powershell.protocol import Part

COUNTERS = "Win32_PerfRawData_"
EVENT_LOGS = "event logs"
CLUSTER_PARTS = (Part.CLUSTER, Part.DOMAIN, Part.STORAGE)
"""Any node answers these for the whole cluster."""


class WatchQuery(NamedTuple):
    """One query of the script."""

    part: Part
    wmi_class: str
    title: str
    shows: str
    """What is lost if the query fails. It completes the sentence "hvgui can't show ..."."""
    is_optional: bool = False
    """Whether a healthy node may lack its class."""

    @property
    def needs_cluster(self) -> bool:
        """Whether a host without a cluster isn't asked."""
        return self.wmi_class.startswith("MSCluster_") or self.part is Part.LOG or "LiveMigration" in self.wmi_class


WATCH_QUERIES = {
    "Nodes": WatchQuery(Part.CLUSTER, "MSCluster_Node", "States of nodes", "the cluster"),
    "Roles": WatchQuery(Part.CLUSTER, "MSCluster_ResourceGroup", "Roles", "the states and owners of roles"),
    "Domains": WatchQuery(Part.DOMAIN, "Win32_ComputerSystem", "Domain", "nodes that only answer to their full names"),
    "Clusters": WatchQuery(Part.DOMAIN, "MSCluster_Cluster", "Name", "the cluster's name before its settings are read"),
    "Resources": WatchQuery(Part.STORAGE, "MSCluster_Resource", "Resources", "the states of volumes and the witness"),
    "Volumes": WatchQuery(Part.STORAGE, "MSCluster_ClusterSharedVolume", "Volumes", "the states and space of volumes"),
    "Partitions": WatchQuery(Part.STORAGE, "MSCluster_DiskPartition", "Partitions", "the free space of volumes"),
    "Summaries": WatchQuery(Part.STATES, "Msvm_SummaryInformation", "States of VMs", "the states and loads of its VMs"),
    "Managers": WatchQuery(
        Part.STATES, "Msvm_VirtualSystemManagementService", "Hyper-V's service", "whether it really has no VMs"
    ),
    "Migrations": WatchQuery(Part.STATES, "Msvm_MigrationJob", "Migrations", "migrations from this node"),
    "Jobs": WatchQuery(Part.STATES, "Msvm_ConcreteJob", "Jobs", "starts, checkpoints and merges in progress"),
    "JobOwners": WatchQuery(Part.JOB_OWNERS, "Msvm_SummaryInformation", "VMs of jobs", "which VM a job belongs to"),
    "DiskJobs": WatchQuery(Part.FILE_JOBS, "Msvm_StorageJob", "New disks", "how much of a new disk is written"),
    "CopyJobs": WatchQuery(Part.FILE_JOBS, "Msvm_ConcreteJob", "Exports", "how far the copy of a VM is"),
    "Addresses": WatchQuery(
        Part.GUESTS, "Msvm_GuestNetworkAdapterConfiguration", "IP addresses", "the IP addresses of its VMs"
    ),
    "Clocks": WatchQuery(Part.CLOCK, "Win32_OperatingSystem", "Clock", "exactly when a job began, or a restart"),
    "Processors": WatchQuery(
        Part.LOADS,
        f"{COUNTERS}HvStats_HyperVHypervisorLogicalProcessor",
        "Processor counters",
        "the node's processor use",
    ),
    "VirtualProcessors": WatchQuery(
        Part.LOADS,
        f"{COUNTERS}HvStats_HyperVHypervisorVirtualProcessor",
        "VM processor counters",
        "the exact processor use of its VMs",
    ),
    "Balancers": WatchQuery(
        Part.LOADS,
        f"{COUNTERS}BalancerStats_HyperVDynamicMemoryBalancer",
        "Memory counters",
        "the node's available memory",
    ),
    "Disks": WatchQuery(
        Part.LOADS, f"{COUNTERS}Counters_HyperVVirtualStorageDevice", "Disk counters", "the disk traffic of its VMs"
    ),
    "Adapters": WatchQuery(
        Part.TRAFFIC, f"{COUNTERS}Tcpip_NetworkInterface", "Network counters", "the node's network traffic"
    ),
    "Rdma": WatchQuery(
        Part.TRAFFIC, f"{COUNTERS}Counters_RDMAActivity", "RDMA counters", "traffic over RDMA", is_optional=True
    ),
    "Copies": WatchQuery(
        Part.TRAFFIC,
        f"{COUNTERS}LmPerfProvider_HyperVVMLiveMigration",
        "Migration counters",
        "the passes of live migrations",
    ),
    "Blackouts": WatchQuery(Part.LOG, "Hyper-V-VMMS-Admin", "Event log", "the blackouts of live migrations"),
    "Logs": WatchQuery(Part.EVENTS, EVENT_LOGS, "Events of incidents", "the causes of failures, or earlier incidents"),
}
"""The queries of a cluster, by their names in the script."""
_ONLY_OF_HOSTS = {
    "Services": WatchQuery(Part.CLUSTER, "Win32_Service", "Services", "the host"),
    "Computers": WatchQuery(Part.CLUSTER, "Win32_ComputerSystem", "Name", "the host's name"),
    "Systems": WatchQuery(Part.DOMAIN, "Win32_OperatingSystem", "Windows", "its release before its settings are read"),
    "Drives": WatchQuery(Part.STORAGE, "Win32_Volume", "Drives", "the free space of its drives"),
}
_SHOWN_OF_HOSTS = {
    "Domains": "the host's domain",
    "Migrations": "storage migrations in progress",
    "Processors": "the host's processor use",
    "Balancers": "the host's available memory",
    "Adapters": "the host's network traffic",
}
HOST_QUERIES = _ONLY_OF_HOSTS | {
    name: query._replace(shows=_SHOWN_OF_HOSTS.get(name, query.shows))
    for name, query in WATCH_QUERIES.items()
    if not query.needs_cluster
}
"""The queries of a host without a cluster."""
ALL_QUERIES = WATCH_QUERIES | _ONLY_OF_HOSTS


def queries_of(*, is_standalone: bool) -> Mapping[str, WatchQuery]:
    """Return all queries by their names in the script, in the words of a host or of a cluster."""
    if is_standalone:
        return ALL_QUERIES | HOST_QUERIES
    return ALL_QUERIES
