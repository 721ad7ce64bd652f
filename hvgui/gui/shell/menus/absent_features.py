"""What administrators look for in the command palette, but hvgui doesn't do. One row says so."""

from typing import NamedTuple

GUIDE_TOPIC = "accuracy#What isn't simulated"


class AbsentFeature(NamedTuple):
    """A feature of Hyper-V or Failover Clustering, with the labels and cmdlets by which it is searched for."""

    title: str
    advice: str
    """What hvgui does about the subject, or where to do it."""
    labels: tuple[str, ...]
    cmdlets: str = ""
    """With spaces between them."""


_IN_HYPER_V_MANAGER = "Set it in Hyper-V Manager or PowerShell."

ABSENT_FEATURES = (
    AbsentFeature(
        "hvgui doesn't set up or fail over Hyper-V Replica",
        "Health reports the replication of an imported cluster, and Add disk can add a disk to it.",
        (
            *("Replica", "Replication", "Hyper-V Replica", "Replica Broker", "Enable Replication"),
            *("Remove Replication", "Pause Replication", "Resume Replication", "Reverse Replication"),
            *("Extend Replication", "Planned Failover", "Test Failover", "Stop Test Failover", "Cancel Failover"),
        ),
        """
        Enable-VMReplication Remove-VMReplication Suspend-VMReplication Resume-VMReplication Measure-VMReplication
        Get-VMReplication Start-VMInitialReplication Set-VMReplicationServer Start-VMFailover Stop-VMFailover
        Complete-VMFailover
        """,
    ),
    AbsentFeature(
        "hvgui doesn't simulate Storage Replica",
        "A lab with sites has a storage system in each, or one that is mirrored between them.",
        ("Storage Replica",),
        "New-SRPartnership Set-SRPartnership Test-SRTopology",
    ),
    AbsentFeature(
        "hvgui has no setting for Secure Boot",
        _IN_HYPER_V_MANAGER,
        ("Secure Boot", "Enable Secure Boot"),
    ),
    AbsentFeature(
        "hvgui has no setting for a virtual TPM or shielding",
        "It reads the TPMs of an imported cluster, and checks that a node has their certificates.",
        ("TPM", "vTPM", "Trusted Platform Module", "Enable Trusted Platform Module", "Enable Shielding", "Shielded VM"),
        "Disable-VMTPM Set-VMSecurity Set-VMSecurityPolicy",
    ),
    AbsentFeature(
        "hvgui doesn't simulate nested virtualization",
        "Set it with Set-VMProcessor.",
        ("Nested virtualization", "Enable nested virtualization", "ExposeVirtualizationExtensions"),
    ),
    AbsentFeature(
        "hvgui has no settings for MAC address spoofing, guards or port mirroring",
        _IN_HYPER_V_MANAGER,
        ("Enable MAC address spoofing", "Enable DHCP guard", "Enable router advertisement guard", "Port mirroring"),
    ),
    AbsentFeature(
        "hvgui has no setting for NUMA spanning",
        "It reads the NUMA nodes of an imported cluster, and checks that a VM fits into them.",
        ("NUMA Spanning", "Allow virtual machines to span physical NUMA nodes", "NUMA topology"),
    ),
    AbsentFeature(
        "hvgui has no settings for the bandwidth of an adapter or the IOPS of a disk",
        _IN_HYPER_V_MANAGER,
        (
            *("Quality of Service", "QoS", "Storage QoS", "Enable Quality of Service management"),
            *("Enable bandwidth management", "Maximum IOPS", "Minimum IOPS"),
        ),
        "New-StorageQosPolicy Set-StorageQosPolicy",
    ),
    AbsentFeature(
        "hvgui doesn't change how a disk is attached",
        "Remove the disk, and attach it again with Add disk.",
        ("Change the controller of a disk",),
        "Set-VMHardDiskDrive",
    ),
    AbsentFeature(
        "hvgui doesn't shrink disks",
        "Inspect or edit disk can compact a disk's file. To make the disk itself smaller, use Resize-VHD.",
        ("Shrink", "Shrink disk", "Shrink Virtual Hard Disk"),
    ),
    AbsentFeature(
        "hvgui doesn't mount disks or open their contents",
        "Inspect or edit disk shows the type, size and parent of a disk's file.",
        ("Mount disk",),
        "Mount-VHD Dismount-VHD",
    ),
    AbsentFeature(
        "hvgui doesn't remove DVD drives",
        "To eject the disc, clear the image file under DVD drive in the VM's Settings.",
        ("Remove DVD drive",),
        "Remove-VMDvdDrive",
    ),
    AbsentFeature(
        "hvgui doesn't take a VM out of the cluster and keep it",
        "Delete removes the role together with its VM. To keep the VM, use Remove in Failover Cluster Manager.",
        ("Remove Role",),
    ),
    AbsentFeature(
        "hvgui doesn't destroy clusters",
        "Shut Down Cluster stops one. To get rid of a lab, delete its file.",
        ("Destroy Cluster",),
        "Remove-Cluster",
    ),
    AbsentFeature(
        "hvgui has no roles other than virtual machines",
        "Use a VM as the role to try owners, failover and failback.",
        ("File Server role", "Scale-Out File Server", "Generic Service", "Generic Application", "Create Empty Role"),
        "Add-ClusterFileServerRole Add-ClusterScaleOutFileServerRole Add-ClusterGenericServiceRole",
    ),
    AbsentFeature(
        "hvgui has no settings for the CSV cache or Kerberos",
        "Set them in PowerShell.",
        ("CSV cache", "BlockCacheSize", "Kerberos", "CredSSP", "Constrained delegation"),
    ),
)
