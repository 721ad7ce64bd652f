"""Health's checks of the cluster's setup, whose findings come from the tests of Validate."""

from __future__ import annotations

from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.check import (
    DRAINS,
    MOVES,
    cluster_check,
)

CHECKS = (
    cluster_check(
        "Nodes have too few networks in common",
        (
            "validate:network.configuration",
            "validate:network.communication",
            "validate:storage.csv-networks",
            "validate:storage.pool-networks",
        ),
        (Topic.NETWORKS,),
        validate=None,
    ),
    cluster_check(
        "A node blocks cluster traffic, or lacks a network of VMs",
        ("validate:network.firewall", "validate:cluster.vm-networks"),
        (Topic.NETWORKS,),
        validate="network.firewall",
        changes=MOVES,
    ),
    cluster_check(
        "Slow links",
        ("validate:network.latency", "validate:network.speed"),
        (Topic.LINK_SPEEDS,),
        validate=None,
        changes=DRAINS,
    ),
    cluster_check(
        "Nodes can't use a LUN",
        ("validate:storage.potential", "validate:storage.reservation", "validate:storage.latency"),
        (Topic.CLUSTER_DISKS,),
        validate=None,
        changes=MOVES,
    ),
    cluster_check(
        "Unsuitable or inaccessible witness",
        ("validate:storage.witness", "validate:storage.pool-witness", "validate:cluster.quorum"),
        (Topic.QUORUM,),
        validate=None,
        changes=(Question.QUORUM,),
    ),
    cluster_check(
        "Uneven drives, or a small reserve",
        ("validate:storage.pool-drives", "validate:storage.pool-reserve"),
        (Topic.POOL,),
        validate=None,
        changes=(Question.STORAGE,),
    ),
    cluster_check(
        "Different releases or hardware",
        ("validate:system.versions", "validate:system.hardware", "validate:system.virtualisation"),
        (Topic.NODE_WINDOWS, Topic.NODE_MEMORY),
        validate=None,
        changes=MOVES,
    ),
    cluster_check(
        "Processors, domains or services hinder a patch night",
        (
            "validate:system.manufacturers",
            "validate:system.features",
            "validate:system.active-directory",
            "validate:system.cluster-service",
        ),
        (Topic.PROCESSOR_MODELS, Topic.WORKGROUPS),
        validate=None,
        changes=DRAINS,
        endangers=(RequestAction.LIVE_MIGRATE,),
    ),
    cluster_check(
        "Unsupported or untidy settings",
        (
            "validate:network.ip",
            "validate:network.subnets",
            "validate:storage.paths",
            "validate:storage.sizes",
            "validate:storage.csv-settings",
            "validate:system.drivers",
            "validate:system.memory-dump",
            "validate:system.installation-option",
            "validate:system.required-services",
            "validate:system.architecture",
            "validate:system.service-packs",
            "validate:system.limits",
            "validate:cluster.names",
            "validate:cluster.owners",
            "validate:cluster.integration",
        ),
        (),
        validate=None,
    ),
)
