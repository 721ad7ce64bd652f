"""The table of Windows' error codes, for steps, logs and failed queries. `windows_errors.py` looks things up in it.

Most codes and main causes are from Microsoft's troubleshooting articles on Hyper-V. The order of the causes and the
cures are model-judged, and none was tried on Hyper-V. Those articles also have cures that lose data or weaken a host,
such as deleting a checkpoint's file. No row advises one.
"""

from hvgui.cluster.values.error_rows import (
    FILE_OPERATIONS,
    CausePlace,
    ErrorRow,
    FailedOperation,
    FailureCause,
    FileTrouble,
    PathKind,
)

ACCESS_DENIED = 0x80070005
NO_LOGON_RIGHT = 0x80070569
RPC_UNAVAILABLE = 0x800706BA
CSV_AUTO_PAUSE = 0xC0130021
DENIED_BY_WMI = (0x80041003, 0x80338104, 0x80338105, 0x80338106)
"""The account has signed in, but lacks a right: WMI's own number, and three of WMI behind WinRM."""
VAGUE_CODES = (0x80072746, 0x80004005)
"""A closed connection and an unspecified error mostly follow from another error, which says more."""

_DENIED = {ACCESS_DENIED: "access was denied"}
_MOVES = frozenset({FailedOperation.MIGRATE, FailedOperation.DRAIN})
_STARTS_AND_MOVES = _MOVES | {FailedOperation.START}
_KERBEROS_CAUSE = "the nodes can't sign in to each other"
_KERBEROS_CURE = (
    "Check Kerberos and the service principal names of both nodes, and begin the migration on the source node."
)

_OF_MIGRATIONS = (
    ErrorRow(
        {
            0x8007274D: "the other computer refused the connection",
            0x8007274C: "the other computer didn't answer",
            0x8007271D: "the connection wasn't permitted",
        },
        _MOVES,
        CausePlace.NODE,
        key="no-listener",
        cause="the destination's port for live migration can't be reached",
        confirmed_by=("no-migration-listener",),
        other_causes="Nothing may be listening there, or a firewall or the network is in the way.",
        cure="Test TCP port 6600 of the destination from the source node, with Test-NetConnection.",
    ),
    ErrorRow(
        {0x80072746: "the other computer closed the connection", 0x800705B4: "an operation timed out"},
        _MOVES,
        key="other-node",
        cause="the other node gave up",
        other_causes="The network between the nodes may also have failed.",
        cure="Read the other node's log Hyper-V-VMMS/Admin for that minute.",
    ),
    ErrorRow(
        {0x800713AB: "a cluster network wasn't available"},
        _MOVES,
        CausePlace.NODE,
        key="no-network",
        cause="the nodes have no common network for live migration",
        confirmed_by=("no-network", "networks-excluded", "no-migration-network"),
        cure="Allow live migration on a network that both nodes reach.",
    ),
    ErrorRow(
        {0x80071398: "the node isn't an owner or a possible owner"},
        _MOVES,
        CausePlace.VM,
        key="not-an-owner",
        cause="the destination isn't a possible owner of the VM",
        confirmed_by=("not-possible-owner",),
        cure="Check the possible owners of both the VM's resource and its configuration resource.",
    ),
    ErrorRow(
        {
            0x8009030E: "no credentials were available",
            0x8009030D: "the credentials weren't recognized",
            0x80090322: "the other computer's principal name was wrong",
        },
        _MOVES,
        CausePlace.NODE,
        key="kerberos",
        cause=_KERBEROS_CAUSE,
        confirmed_by=("name-sign-in",),
        cure=_KERBEROS_CURE,
    ),
    ErrorRow(_DENIED, _MOVES, key="denied-migration", cause=_KERBEROS_CAUSE, cure=_KERBEROS_CURE, path=PathKind.NONE),
    ErrorRow(
        {0x80048054: "the VM couldn't be set up on the destination"},
        _MOVES,
        CausePlace.VM,
        key="processors",
        cause="the nodes' processors or their microcode differ",
        confirmed_by=("processor-features", "processor-vendor"),
        other_causes="A file server that holds the VM's files can also cause it.",
        cure="Compare the nodes' firmware and updates, or turn on processor compatibility when the VM is next off.",
        events=(21026,),
    ),
    # Only stored faults have this key. Event 21501 can carry any text, so its number tells no cause.
    ErrorRow(
        {},
        _MOVES,
        key="too-many-migrations",
        cause="too many live migrations ran at once",
        confirmed_by=("node-busy",),
        cure="Wait until the other migrations have ended.",
    ),
    ErrorRow(
        {0x80070534: "an account's name couldn't be resolved"},
        _MOVES,
        CausePlace.VM,
        key="unresolved-account",
        cause="the account that created the VM can't be resolved",
        cure="Check whether that account still exists. On Azure Local, update to 12.2605 or later.",
    ),
    ErrorRow(
        {0x80071763: "a storage space is degraded"},
        frozenset({FailedOperation.DRAIN}),
        CausePlace.VOLUME,
        key="degraded-storage",
        cause="a virtual disk of the cluster still needs repair",
        cure="Wait until Get-StorageJob shows that the repair has ended.",
    ),
)

_OF_VMS = (
    ErrorRow(
        {},
        _STARTS_AND_MOVES | {FailedOperation.IMPORT},
        CausePlace.VM,
        key="no-switch",
        cause="the host lacks a virtual switch that the VM uses",
        confirmed_by=("no-switch", "missing-switch"),
        cure="Connect the VM's network adapter to a switch that exists there.",
        events=(21125, 21159, 33012),
    ),
    ErrorRow(
        {NO_LOGON_RIGHT: "an account lacks the right to log on in this way"},
        _STARTS_AND_MOVES | {FailedOperation.CHECKPOINT},
        CausePlace.NODE,
        key="logon-right",
        cause="a group policy has taken the right to log on as a service from the VMs",
        cure=r"In that policy, give the right back to NT VIRTUAL MACHINE\Virtual Machines.",
    ),
    ErrorRow(
        {
            0x80070008: "there wasn't enough memory",
            0x8007000E: "there wasn't enough memory",
            0x800705AA: "there weren't enough system resources",
        },
        _STARTS_AND_MOVES | {FailedOperation.SET_MEMORY},
        CausePlace.NODE,
        key="memory",
        cause="the host has too little available memory",
        confirmed_by=("memory", "group-memory", "no-memory-to-start", "gives-way", "waiting-surplus"),
        error_classes=("OutOfMemory",),
        other_causes="Without NUMA spanning, the memory of one NUMA node is the limit.",
        cure="Free some memory there, or give the VM less.",
    ),
    ErrorRow(
        {},
        frozenset({FailedOperation.START}),
        CausePlace.NODE,
        key="no-hypervisor",
        cause="the hypervisor isn't running",
        cure="Check that the firmware and the boot settings turn on virtualization, and plan a restart of the host.",
        events=(3112,),
    ),
    ErrorRow(
        {0xC0370027: "the saved state couldn't be read", 0xC0370029: "the saved state isn't compatible"},
        frozenset({FailedOperation.START, FailedOperation.APPLY_CHECKPOINT}),
        CausePlace.VM,
        key="saved-state",
        cause="the saved state is damaged, or is from another host",
        cure="Start the VM on the host that saved it. Deleting the saved state would lose the guest's unsaved work.",
    ),
    ErrorRow(
        {32784: "the configuration's version isn't supported"},
        frozenset({FailedOperation.IMPORT}),
        CausePlace.VM,
        key="too-new",
        cause="the VM's configuration is too new for this host",
        confirmed_by=("vm-version",),
        cure="Import it on a newer host, or create a new VM with copies of its disks.",
    ),
    ErrorRow(
        dict.fromkeys(range(0x800423F0, 0x800423F5), "a VSS writer failed"),
        frozenset({FailedOperation.CHECKPOINT}),
        CausePlace.VM,
        key="vss-writer",
        cause="a VSS writer in the guest couldn't prepare its data",
        other_causes="The integration service Backup may also be off.",
        cure="Run vssadmin list writers in the guest.",
        events=(18016,),
    ),
    ErrorRow(
        dict.fromkeys((32781, 0x800704F7), "the computer is locked"),
        frozenset({FailedOperation.SHUT_DOWN}),
        CausePlace.VM,
        key="locked-guest",
        cause="a user's session in the guest is locked",
        cure="Sign in to the guest, and shut it down from there.",
    ),
    ErrorRow(
        {32780: "the system wasn't ready", 0x800710DF: "a device wasn't ready for use"},
        frozenset({FailedOperation.SHUT_DOWN}),
        CausePlace.VM,
        key="silent-guest",
        cause="the guest's shutdown service doesn't respond",
        other_causes="The guest may still be starting, or it may hang.",
        cure="Wait a few minutes, or look at the VM's console.",
    ),
    ErrorRow(
        {32782: "a shutdown is already in progress"},
        frozenset({FailedOperation.SHUT_DOWN}),
        CausePlace.VM,
        key="shutting-down",
        cause="the guest is already shutting down",
        cure="Wait, and look at the VM's console. The guest may be installing updates.",
    ),
    ErrorRow(
        dict.fromkeys((0x80070050, 0x800700B7), "a file already exists"),
        frozenset({FailedOperation.ADD_DISK, FailedOperation.IMPORT, FailedOperation.EXPORT}),
        CausePlace.VM,
        key="name-taken",
        cause="the name is taken, perhaps by an earlier attempt",
        cure="Use another name or another folder.",
    ),
)

_DENIED_FILE = {**_DENIED, 0xC03A0016: "the parent of a virtual hard disk couldn't be accessed"}
_OF_FILES = (
    ErrorRow(
        _DENIED_FILE,
        FILE_OPERATIONS,
        CausePlace.VM,
        key="file-rights",
        cause="the VM lacks the rights to the file, its parent or its folder",
        cure="Check them with icacls, and grant access to the VM's own ID.",
        path=PathKind.LOCAL,
        file=FileTrouble.DENIED,
    ),
    ErrorRow(
        _DENIED_FILE,
        FILE_OPERATIONS,
        CausePlace.VM,
        key="share-rights",
        cause="the host's computer account lacks the rights to the share",
        other_causes="A command from another computer may also be unable to pass on its credentials.",
        cure="Grant that account access to the share and its folder, or use a local folder.",
        path=PathKind.SHARE,
        file=FileTrouble.DENIED,
    ),
    ErrorRow(
        {0x80070020: "a file is in use by another process"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="file-in-use",
        cause="a backup or another VM has the file open",
        other_causes="It can also be an antivirus scan, or the host itself if it has mounted the disk.",
        cure="Find what holds the file, and let it finish.",
        file=FileTrouble.IN_USE,
    ),
    ErrorRow(
        {0x80070002: "a file wasn't found", 0x80070003: "a path wasn't found"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="missing-file",
        cause="a file was moved or deleted",
        confirmed_by=("missing-iso", "missing-disk"),
        other_causes="Its volume may also be offline, or be a mapped drive, which Hyper-V doesn't see.",
        cure="Check the path. Put a missing disk file back or restore it, and eject a missing ISO file.",
        events=(40010,),
        file=FileTrouble.ABSENT,
    ),
    ErrorRow(
        dict.fromkeys((0x80070070, 0xC000007F), "a disk is full"),
        FILE_OPERATIONS,
        CausePlace.VOLUME,
        key="volume-full",
        cause="the volume has too little free space",
        confirmed_by=("no-room",),
        other_causes="The file for a VM's memory needs space too.",
        cure="Extend the volume, or move away files that belong to no VM.",
    ),
    ErrorRow(
        {0xC03A001A: "a virtual hard disk's file has attributes that aren't supported"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="file-attributes",
        cause="the file is compressed, sparse or encrypted",
        other_causes="Integrity streams of ReFS can have the same effect.",
        cure="Use a plain copy of the file.",
        file=FileTrouble.UNUSABLE,
    ),
    ErrorRow(
        {0xC03A000D: "the parent of a virtual hard disk wasn't found"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="missing-parent",
        cause="the parent disk was moved or deleted",
        confirmed_by=("missing-parent",),
        cure="Put the parent back where it was, or restore it.",
        file=FileTrouble.PARENT_ABSENT,
    ),
    ErrorRow(
        {
            0xC03A000E: "a virtual hard disk doesn't match its parent's ID",
            0xC03A0017: "a virtual hard disk doesn't match its parent's size",
        },
        FILE_OPERATIONS,
        CausePlace.VM,
        key="changed-parent",
        cause="the parent disk was changed or expanded",
        cure="Change nothing, and leave a running VM running. Copy all files of the chain, and then restore a backup.",
        file=FileTrouble.PARENT_CHANGED,
    ),
    ErrorRow(
        {0x80070570: "a file or a folder is damaged"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="damaged-file",
        cause="the file is an incomplete copy, or was damaged later",
        cure="Keep the file, and copy it again or restore it to another folder.",
        file=FileTrouble.DAMAGED,
    ),
    ErrorRow(
        {0xC03A0014: "no driver was found for a virtual disk"},
        FILE_OPERATIONS,
        CausePlace.VM,
        key="unusable-file",
        cause="the ISO file or disk file is unusable",
        other_causes="If other files fail too, the host's driver for virtual disks may not be loaded.",
        cure="If it's an ISO file, eject it. Test whether the host can open another file.",
        file=FileTrouble.UNUSABLE,
    ),
)

_OF_ERROR_CLASSES = (
    ErrorRow(
        {},
        frozenset({FailedOperation.CHECKPOINT}),
        CausePlace.VM,
        key="unsupported-disk",
        cause="the VM has a disk of which Hyper-V can't take a checkpoint",
        confirmed_by=("pass-through", "shared-disk", "fibre-channel"),
        error_classes=("NotSupported",),
        cure="Make a backup inside the guest instead.",
    ),
    ErrorRow(
        {},
        frozenset(FailedOperation),
        CausePlace.VM,
        key="wrong-state",
        cause="the VM's state didn't allow this",
        confirmed_by=("wrong-state", "vm-not-off", "busy", "vm-busy", "vm-in-transition", "merging", "backing-up"),
        error_classes=("InvalidState",),
        cure="Check who else is working on the VM, and wait until any backup or merge has finished.",
    ),
)

_OF_QUERIES = (
    ErrorRow(
        {
            **_DENIED,
            **dict.fromkeys(DENIED_BY_WMI, "WMI denied access"),
            0x8007052E: "a user name or a password was wrong",
            0x80070532: "a password has expired",
            0x80070533: "an account is disabled",
            0x80070775: "an account is locked",
        },
        query=FailureCause.DENIED,
    ),
    ErrorRow(
        {0x803381B9: "a computer's name couldn't be resolved", 0x80070035: "a network path wasn't found"},
        query=FailureCause.UNKNOWN_NAME,
    ),
    ErrorRow(
        dict.fromkeys((0x803380E4, 0x8033810C, 0x803381BB), "WinRM couldn't sign in to the other computer"),
        query=FailureCause.NOT_TRUSTED,
    ),
    ErrorRow(
        dict.fromkeys((0x80338012, 0x80338126), "WinRM couldn't reach the other computer"),
        query=FailureCause.NO_CONNECTION,
    ),
    ErrorRow(
        {0x8004100E: "a WMI namespace wasn't found", 0x80041010: "a WMI class wasn't found"},
        query=FailureCause.NO_CLASS,
    ),
    ErrorRow({0x80338029: "an operation of WinRM timed out"}, query=FailureCause.TIMEOUT),
    ErrorRow(
        dict.fromkeys((0x80338047, 0x80338048, 0x80338111), "a message was too large for WinRM"),
        query=FailureCause.TOO_LARGE,
    ),
    ErrorRow({0x80041017: "a WMI query wasn't valid"}, query=FailureCause.NO_COLUMN),
)

_WITHOUT_CAUSE = ErrorRow(
    {
        0x80070015: "a device wasn't ready",
        0x80070021: "a part of a file is locked by another process",
        0x80070040: "a network name was no longer available",
        0x80070043: "a network name wasn't found",
        0x80070079: "a wait timed out",
        0x800700AA: "a resource is in use",
        0x80070299: "a limit of the file system was reached",
        0x8007045D: "a device reported an I/O error",
        0x8007048F: "a device isn't connected",
        RPC_UNAVAILABLE: "a remote server was unavailable",
        0x800713C1: "the IP address is already in use",
        # Status codes of storage
        0xC000000E: "the device no longer exists",
        0xC000009D: "the device isn't connected",
        0xC00000B5: "the I/O timed out",
        0xC00000BE: "a network path wasn't found",
        0xC00000C4: "the network failed unexpectedly",
        0xC0000185: "a device reported an I/O error",
        0xC0000203: "the session with the other node was ended",
        0xC000020C: "the connection was lost",
        0xC000026E: "the volume was dismounted",
        CSV_AUTO_PAUSE: "an automatic pause, which is normal if it's rare",
    }
)

ERROR_TABLE = (*_OF_MIGRATIONS, *_OF_VMS, *_OF_FILES, *_OF_ERROR_CLASSES, *_OF_QUERIES, _WITHOUT_CAUSE)
"""The first row that fits applies, so those of single operations precede those of all files."""
