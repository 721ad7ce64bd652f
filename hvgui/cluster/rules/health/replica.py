"""Health's checks of Hyper-V Replica."""

from hvgui.cluster.records.gaps import BadState, Topic
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.check import (
    FaultRule,
    FindingScope,
    HealthCheck,
    always,
    cluster_check,
)
from hvgui.cluster.rules.health.logged_causes import dismissible_error_rule

CHECKS = (
    HealthCheck(
        "Replication has stopped or lags",
        ("replication",),
        (Topic.REPLICATION,),
        validate="cluster.resource-status",
        remark="It lags if it has missed three cycles and is at least 15 minutes behind",
        why_silent="A VM runs, stops and moves without its replica, which is only needed in a disaster.",
    ),
    HealthCheck(
        "Recent failed replications",
        (
            dismissible_error_rule(
                BadState.REPLICATION_ERRORS,
                "A replication of {who} has failed",
                "The reading doesn't show that it works again. {value}",
                "Check it under Replication > View Replication Health in Hyper-V Manager.",
                Urgency.SOON,
            ),
        ),
        (Topic.RECENT_ERRORS,),
        validate=None,
        remark="In the last week, unless its health is Normal and a later replication has worked",
        why_silent="No job depends on a replication.",
    ),
    HealthCheck(
        "Disk isn't replicated",
        ("unreplicated-disk",),
        (Topic.REPLICATION,),
        validate=None,
        why_silent="The disk is only missed after a failover to the replica. Add disk warns of its own new disk.",
    ),
    cluster_check(
        "Replica Broker is down",
        (
            FaultRule(
                BadState.REPLICA_BROKER,
                "{fault.name}, the Hyper-V Replica Broker, isn't online",
                "It was {fault.state} when the {cluster} was read. Replication stops, at the latest when a VM moves.",
                "Bring the role online in Failover Cluster Manager. If that fails, check its computer account.",
                Urgency.SOON,
                FindingScope.FAULT,
                applies=always,
                concerns=lambda _, __, effect: any(vm.protection.replication is not None for vm in effect.vms),
            ),
        ),
        (Topic.ROLES,),
        validate="cluster.resource-status",
        endangers=(RequestAction.MOVE_AWAY,),
    ),
    HealthCheck(
        "Missing or expiring certificate",
        ("replica-certificate-missing", "replica-certificate-expires"),
        (Topic.REPLICA_CERTIFICATES,),
        validate=None,
        endangers=(RequestAction.MOVE_TO,),
        remark="For primary VMs, from 30 days before it expires",
        silent_kinds=("replica-certificate-expires",),
        why_silent="A certificate expires on all nodes alike, whatever a job does.",
    ),
    HealthCheck(
        "The replicas couldn't all start beside the running VMs",
        ("replicas-dont-fit",),
        (Topic.REPLICATION,),
        validate=None,
        remark="Test failovers aren't checked",
        why_silent="It only matters if all of them start. A start checks the memory of its own VM.",
    ),
)
