"""Health's checks of the nodes, of the cluster's own resources, and of Windows' logs."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, Question, ReportedFault, Topic
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.incident import IncidentPartKind
from hvgui.cluster.results.severity import HealthSeverity, Urgency, critical_if
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.check import (
    DRAINS,
    MOVES,
    START_OR_ARRIVE,
    START_OR_LEAVE,
    USE_OF_STORAGE,
    WORK_ON_VMS,
    FaultRule,
    FindingScope,
    HealthCheck,
    HostTexts,
    always,
    cluster_check,
    has_its_role,
    is_on_its_node,
    logged_lines,
)
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, format_bytes, format_seconds

_EXHAUSTED_BYTES = GIB
_KERBEROS_SECONDS = 300
"""The default limit for the difference between two clocks."""
_HYPER_V = "vmms"
_SERVICES = {
    "clussvc": "Cluster",
    _HYPER_V: "Hyper-V Virtual Machine Management",
    "lanmanserver": "Server",
    "lanmanworkstation": "Workstation",
    "msiscsi": "Microsoft iSCSI Initiator",
}


def _service_name(faults: Sequence[ReportedFault]) -> str:
    return _SERVICES.get(faults[0].part.lower(), faults[0].part)


def _severity_of_stopped(_: Cluster, fault: ReportedFault) -> HealthSeverity:
    return critical_if(fault.part.lower() == _HYPER_V)


def _severity_of_startup_type(_: Cluster, fault: ReportedFault) -> HealthSeverity:
    return critical_if(fault.part.lower() == _HYPER_V and fault.state.lower() == "disabled")


def _is_too_full_for(cluster: Cluster, fault: ReportedFault, effect: Effect) -> bool:
    """Updates need many gigabytes. VMs are only at risk on a node that is about to become unstable."""
    is_at_risk = effect.action is RequestAction.RESTART_NODE or fault.amount < _EXHAUSTED_BYTES
    return is_at_risk and is_on_its_node(cluster, fault, effect)


def _title_of_lost_nodes(faults: Sequence[ReportedFault]) -> str:
    """A fault without the account of a failure only names a node that saw one."""
    if lost := [fault.name for fault in faults if fault.state]:
        return f"{list_names(lost)} dropped out of the cluster recently"
    return f"A node dropped out of the cluster recently, as {list_names([fault.name for fault in faults])} logged"


def _uses_what_failed(cluster: Cluster, fault: ReportedFault, effect: Effect) -> bool:
    """A role that isn't a VM concerns no job, and neither does a failure whose part isn't known."""
    if fault.part_kind == IncidentPartKind.WITNESS.value:
        return effect.action is RequestAction.TAKE_OUT
    if fault.part_kind == IncidentPartKind.NODE.value:
        return effect.action is RequestAction.MOVE_TO and is_on_its_node(cluster, fault, effect)
    if fault.part_kind == IncidentPartKind.VOLUME.value:
        named = (volume for volume in cluster.volumes.values() if volume.name == fault.name)
        return any(effect.uses_volume(volume.id, cluster) for volume in named)
    return fault.part_kind == IncidentPartKind.NETWORK.value and bool(fault.name)


CHECKS = (
    cluster_check(
        "No room for a node's VMs",
        ("no-reserve", "vm-too-large", "overload", "n-1-unknown"),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY, Topic.LOADS),
        validate="cluster.spare-memory",
        changes=MOVES,
        remark="Also if other VMs would be stopped or a node overloaded",
        why_silent="The lab simulates this: a start or a move checks its own memory, and a drain's forecast names "
        "the VMs that find no room.",
    ),
    HealthCheck(
        "Overloaded node",
        ("full-nodes",),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY, Topic.LOADS),
        validate="cluster.spare-memory",
        foretold_as=(Aspect.MEMORY.code, Aspect.PROCESSORS.code),
        changes=MOVES,
        why_silent="The lab simulates this: a start or a move checks its own memory, and a busy target gets fewer "
        "stars.",
    ),
    HealthCheck(
        "Node or storage overloaded at its peak",
        ("peak",),
        (Topic.NODE_MEMORY, Topic.VM_MEMORY, Topic.LOADS),
        validate=None,
        remark="In the busiest moment of a usual week, by the loads that are known",
        why_silent="A job only warns if it makes the peak clearly worse, in its row Afterward.",
    ),
    HealthCheck(
        "Overloaded network link",
        ("full-link",),
        (Topic.LOADS,),
        validate=None,
        remark="In the busiest moment of a usual week, by the guests' traffic that is known",
        why_silent="A job only warns if it overloads a link, or adds a VM to one that is, in its row Afterward.",
    ),
    HealthCheck(
        "No space to start a VM",
        ("no-space-to-start",),
        (Topic.VM_MEMORY,),
        validate=None,
        why_silent="The lab simulates this: it refuses the start, and a job that causes it warns in its row Afterward.",
    ),
    HealthCheck(
        "Memory, processors or storage run out",
        ("runs-out",),
        (Topic.GROWTH,),
        validate=None,
        changes=(Question.SPACE,),
        why_silent="It's a forecast of growth. A job checks what is free today.",
    ),
    cluster_check(
        "A site, rack or chassis can't fail",
        ("sites",),
        (Topic.FAULT_DOMAINS,),
        validate="cluster.spare-memory",
        changes=(Question.SITE,),
        remark="Not if all nodes are in it",
        why_silent="It only matters when the whole place fails. A job that takes out a node checks the votes that "
        "remain.",
    ),
    HealthCheck(
        "Node down, paused, isolated or quarantined",
        ("node", "node-needed"),
        (Topic.NODE_STATES,),
        validate="cluster.nodes",
        foretold_as=(Aspect.NODE_STATE.code,),
        redundancy_kinds=("node", "node-needed"),
        changes=(*MOVES, Question.QUORUM),
        endangers=(RequestAction.MOVE_TO,),
        silent_kinds=("node-needed",),
        why_silent="A drain passes over such a node. If the cluster can't do without it, the drain of another node "
        "names the VMs that find no room.",
    ),
    cluster_check(
        "The cluster avoids a node",
        (
            FaultRule(
                BadState.NODE_AVOIDED,
                "The cluster avoids placing roles on {who}",
                "The simulation uses the node like any other.",
                "Find out why its status is AvoidPlacement.",
                Urgency.ON_FAILURE,
                FindingScope.FAULT,
            ),
        ),
        (Topic.NODE_STATES,),
        validate="cluster.nodes",
        changes=MOVES,
        endangers=(RequestAction.MOVE_TO,),
        doubt="the cluster avoids placing roles on {names}",
    ),
    cluster_check(
        "The cluster's computer account can't sign in",
        (
            FaultRule(
                BadState.NAME_SIGN_IN,
                "The network name {parts} can't sign in to the domain",
                "The file share witness, the Replica Broker and live migrations can fail.",
                "Check that its computer account exists and is enabled, and repair the name in Failover Cluster "
                "Manager.",
                Urgency.ON_FAILURE,
                FindingScope.PART,
                details=logged_lines,
            ),
        ),
        (Topic.CLUSTER_CONDITION,),
        validate="system.active-directory",
        changes=DRAINS,
        endangers=(RequestAction.MOVE_AWAY, RequestAction.LIVE_MIGRATE),
        is_unsimulated=True,
        listed_as="the cluster's names",
        reads=Topic.CLUSTER_CONDITION,
        remark="Also after event 1228 in the last day. Active Directory itself isn't queried.",
    ),
    cluster_check(
        "A name can't register in DNS",
        (
            FaultRule(
                BadState.NAME_NOT_IN_DNS,
                "The network name {parts} can't register in DNS",
                "Tools and clients may not find it when its address changes or its record expires.",
                "Give the cluster's computer account the right to update that DNS record.",
                Urgency.SOMEDAY,
                FindingScope.PART,
            ),
        ),
        (Topic.CLUSTER_CONDITION,),
        validate="system.active-directory",
        why_silent="The name is still online. Only tools and clients that look it up can miss it, once its record "
        "expires.",
    ),
    cluster_check(
        "Failed core resources",
        (
            FaultRule(
                BadState.CORE_GROUP,
                "The cluster's core resources aren't all online",
                "Their group was {fault.state} when the {cluster} was read: the cluster's name, its address or "
                "its witness is gone. Live migrations can fail without the name.",
                "Find the resource under Cluster Core Resources in Failover Cluster Manager, and bring it online.",
                each=FindingScope.FAULT,
                fails_test=True,
            ),
        ),
        (Topic.ROLES,),
        validate="cluster.resource-status",
        endangers=(RequestAction.LIVE_MIGRATE, RequestAction.TAKE_OUT),
        is_unsimulated=True,
        symptom_of=("name-sign-in", "witness-failed"),
    ),
    cluster_check(
        "A role or its resource isn't online",
        (
            FaultRule(
                BadState.ROLE,
                "The role {who} isn't online",
                "Its state, or that of a resource, was {fault.state} when the {cluster} was read.",
                "Find the resource in Failover Cluster Manager, and bring it online.",
                each=FindingScope.FAULT,
                applies=has_its_role,
                fails_test=True,
            ),
        ),
        (Topic.ROLES, Topic.ROLE_STATES),
        validate="cluster.resource-status",
        changes=MOVES,
        endangers=START_OR_LEAVE,
        doubt="the role of {names} isn't online",
    ),
    HealthCheck(
        "Pending restart",
        (
            FaultRule(
                BadState.RESTART_PENDING,
                "{who} {is} waiting for a restart",
                "Updates are only half installed, and the next restart takes longer.",
                "Drain and restart one node at a time.",
                Urgency.IN_MAINTENANCE,
                on_host=HostTexts(advice="Restart the host when its VMs can be down."),
            ),
        ),
        (Topic.RESTARTS,),
        validate="system.updates",
        endangers=(RequestAction.RESTART_NODE,),
        is_unsimulated=True,
    ),
    HealthCheck(
        "Automatic updates",
        (
            FaultRule(
                BadState.RESTART_SCHEDULED,
                "Windows Update installs updates automatically on {who}",
                "Nodes can restart outside your plan, and at the same time.",
                "Change the policy Configure Automatic Updates, and use Cluster-Aware Updating.",
                Urgency.IN_MAINTENANCE,
                on_host=HostTexts(
                    consequence="The host can restart outside your plan, and its VMs are down meanwhile.",
                    advice="Change the policy Configure Automatic Updates.",
                ),
            ),
        ),
        (Topic.RESTARTS,),
        validate=None,
        changes=DRAINS,
        endangers=(RequestAction.RESTART_NODE,),
        is_unsimulated=True,
        listed_as="restarts",
        is_of_nodes=True,
        reads=Topic.RESTARTS,
        remark="The schedule of Cluster-Aware Updating isn't checked",
    ),
    cluster_check(
        "Nodes aren't drained when they shut down",
        (
            FaultRule(
                BadState.NO_DRAIN_ON_SHUTDOWN,
                "A node that shuts down isn't drained first",
                "A plain restart of a node interrupts its VMs.",
                "Set the cluster's DrainOnShutdown to 1.",
                Urgency.IN_MAINTENANCE,
                FindingScope.FAULT,
            ),
        ),
        (),
        validate=None,
        why_silent="hvgui's scripts drain a node themselves before they stop it.",
    ),
    HealthCheck(
        "Stopped service",
        (
            FaultRule(
                BadState.SERVICE_STOPPED,
                "The {value} service isn't running on {who}",
                "Clustered VMs and their volumes need it on every node.",
                "Start the service, and set its startup type to Automatic.",
                each=FindingScope.PART,
                severity=_severity_of_stopped,
                value=_service_name,
                on_host=HostTexts(consequence="VMs, or their files on shares, need it."),
            ),
        ),
        (Topic.SERVICES,),
        validate="system.required-services",
        changes=MOVES,
        endangers=(*WORK_ON_VMS, RequestAction.MOVE_TO, RequestAction.CREATE),
        doubt="a service that VMs need isn't running on {names}",
        listed_as="services",
        is_of_nodes=True,
        reads=Topic.SERVICES,
        remark="Critical if it's Hyper-V's own",
    ),
    HealthCheck(
        "A service doesn't start automatically",
        (
            FaultRule(
                BadState.SERVICE_NOT_AUTOMATIC,
                "The {value} service doesn't start automatically on {who}",
                "After a restart, the node can be without its cluster, VMs or volumes.",
                "Set the service's startup type to Automatic.",
                Urgency.IN_MAINTENANCE,
                FindingScope.PART,
                severity=_severity_of_startup_type,
                value=_service_name,
                on_host=HostTexts(consequence="After a restart, the host can be without its VMs or their files."),
            ),
        ),
        (Topic.SERVICES,),
        validate="system.required-services",
        changes=DRAINS,
        endangers=(RequestAction.RESTART_NODE,),
        is_unsimulated=True,
    ),
    HealthCheck(
        "A group policy removes the logon right of VMs",
        (
            FaultRule(
                BadState.VM_RIGHTS,
                "VMs were denied a logon right on {who}",
                "Error 0x80070569 was logged in the week before the reading. "
                "Starts, migrations and backups fail with it.",
                "Give NT VIRTUAL MACHINE\\Virtual Machines the right Log on as a service in the group policy.",
                Urgency.ON_FAILURE,
            ),
        ),
        (Topic.RECENT_ERRORS,),
        validate=None,
        changes=MOVES,
        endangers=(*START_OR_ARRIVE, RequestAction.LIVE_MIGRATE, RequestAction.CHECKPOINT, RequestAction.CREATE),
        is_unsimulated=True,
        doubt="VMs were denied a logon right on {names}",
        listed_as="recent errors",
        is_of_nodes=True,
        reads=Topic.RECENT_ERRORS,
        remark="hvgui can't read the policy, so it only finds this after an error",
    ),
    cluster_check(
        "Clocks differ",
        (
            FaultRule(
                BadState.CLOCK,
                "The time on {who} is off by {value}",
                "From a difference of 5 minutes, sign-ins between nodes fail, and with them live migrations.",
                "Check the time source of each node with w32tm /query /status.",
                Urgency.SOON,
                value=lambda faults: format_seconds(max(fault.amount for fault in faults)),
                is_harmless=lambda fault: fault.amount <= _KERBEROS_SECONDS,
            ),
        ),
        (Topic.CLOCKS,),
        validate="system.active-directory",
        changes=DRAINS,
        endangers=(RequestAction.LIVE_MIGRATE,),
        is_unsimulated=True,
        listed_as="clocks",
        is_of_nodes=True,
        reads=Topic.CLOCKS,
        remark="By a minute or more",
        why_silent="Sign-ins still work up to a difference of 5 minutes.",
    ),
    HealthCheck(
        "Full system drive",
        (
            FaultRule(
                BadState.SYSTEM_DRIVE_FULL,
                "The system drive of {who} has only {value} free",
                "Updates can fail, and the node becomes unstable when the drive is full.",
                "Free space on the drive, for example by removing memory dumps and old logs.",
                Urgency.SOON,
                FindingScope.NODE,
                severity=lambda _, fault: critical_if(fault.amount < _EXHAUSTED_BYTES),
                value=lambda faults: format_bytes(faults[0].amount),
                concerns=_is_too_full_for,
            ),
        ),
        (Topic.SYSTEM_SPACE,),
        validate="system.system-drive",
        changes=DRAINS,
        endangers=(RequestAction.RESTART_NODE, RequestAction.MOVE_TO),
        is_unsimulated=True,
        listed_as="free space on system drives",
        is_of_nodes=True,
        reads=Topic.SYSTEM_SPACE,
        remark="Less than 10 GB is free, or 30 GB on Azure Local. Moves to the node only warn below 1 GB.",
    ),
    cluster_check(
        "Different system drive letters",
        ("validate:system.system-drive",),
        (Topic.NODE_WINDOWS,),
        validate=None,
        changes=MOVES,
        endangers=(RequestAction.MOVE_TO,),
        doubt="the path of ClusterStorage is different on {names}",
    ),
    cluster_check(
        "Different updates",
        ("missing-updates", "validate:system.updates"),
        (Topic.UPDATES,),
        validate=None,
        listed_as="updates",
        is_of_nodes=True,
        remark="An update counts if at least half of the nodes have it",
        endangers=(RequestAction.LIVE_MIGRATE_TO,),
        is_unsimulated=True,
        silent_kinds=("validate:system.updates",),
        why_silent="An update that only a few nodes have is usually the start of a patch night, or belongs to their "
        "hardware.",
    ),
    cluster_check(
        "Heartbeat settings are stricter than the default",
        ("strict-heartbeats",),
        (Topic.HEARTBEATS,),
        validate=None,
        why_silent="It only matters if all networks of a node stall for seconds, which no job is known to cause.",
    ),
    cluster_check(
        "A node dropped out of the cluster",
        (
            FaultRule(
                BadState.NODE_REMOVED,
                "{value}",
                "That was in the week before the reading, and can happen again.",
                "Look for event 1135 in {events}, and check why the node restarted or missed its heartbeats.",
                Urgency.SOON,
                value=_title_of_lost_nodes,
                # `amount` counts the VMs that have moved there since.
                is_harmless=lambda fault: not fault.state or fault.amount > 0,
            ),
        ),
        (Topic.RECENT_ERRORS,),
        validate=None,
        endangers=(RequestAction.MOVE_TO,),
        is_unsimulated=True,
        remark="In the last week. Moves to the node warn until one has succeeded.",
        why_silent="A later move there shows that the node works again, and a node that only logged the loss is "
        "usually sound.",
    ),
    HealthCheck(
        "Other failures and errors in Windows' logs",
        (
            FaultRule(
                BadState.FAILURE_NOT_OVER,
                "A failure in Windows' logs may not be over",
                "{parts}. No event shows the end of that.",
                "Look at the evidence under What happened in {events}, and check that it works again.",
                details=logged_lines,
                applies=always,
                concerns=_uses_what_failed,
                network_name=lambda fault: fault.name if fault.part_kind == IncidentPartKind.NETWORK.value else "",
            ),
            FaultRule(
                BadState.UNPLACED_ERRORS,
                "Windows logged {count} with no known cause",
                "That was in the day before the reading. Something may have failed that no other check sees.",
                "Read what Windows says under What happened in {events}.",
                Urgency.SOON,
                severity=HealthSeverity.INFO,
                unit="error",
                details=logged_lines,
            ),
            FaultRule(
                BadState.LOGGED_NOTES,
                "Windows logged warnings or older errors",
                "hvgui can't tell whether they still matter.",
                "Read what Windows says under What happened in {events}.",
                Urgency.SOMEDAY,
                severity=HealthSeverity.INFO,
                details=logged_lines,
            ),
        ),
        (Topic.RECENT_ERRORS,),
        validate=None,
        remark="Jobs warn if they use the volume, network, node or witness that has failed",
        endangers=(*USE_OF_STORAGE, RequestAction.LIVE_MIGRATE, RequestAction.TAKE_OUT),
        is_unsimulated=True,
        symptom_of=("storage-errors", "volume-paused", "volume-not-connected", "node-removed", "packet-size"),
        silent_kinds=("unplaced-errors", "logged-notes"),
        why_silent="The other errors name no VM or are older, and sound servers log such errors too. A job on their "
        "node or volume lists them under Not checked.",
    ),
)
