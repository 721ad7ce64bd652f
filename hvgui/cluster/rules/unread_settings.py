"""Which of the values that an object shows weren't read from its real cluster, so that they are the lab's own."""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.gap_topics import TOPICS
from hvgui.cluster.rules.gaps import open_part
from hvgui.cluster.rules.sources import Subject, inputs_of, origin_of

Fact = Topic | OptionalSetting | Input | str
"""A text is the name of a value that hvgui never reads, such as `the boot order`."""


def unread_names(cluster: Cluster, facts: Iterable[Fact], record: object) -> list[str]:
    """Return the names of those facts that weren't read of an object. Any other record stands for the cluster."""
    if not cluster.gaps.is_recorded:
        return []
    return [_name_of(fact) for fact in facts if _is_unread(cluster, fact, record)]


def _name_of(fact: Fact) -> str:
    if isinstance(fact, Topic):
        return TOPICS[fact].fact
    if isinstance(fact, OptionalSetting):
        return f"the {fact.value}"
    if isinstance(fact, Input):
        return f"the {fact.title.replace(fact.value.capitalize(), fact.value)}"
    return fact


def _is_unread(cluster: Cluster, fact: Fact, record: object) -> bool:
    if isinstance(fact, Topic):
        return _has_gap(cluster, fact, record)
    if isinstance(fact, OptionalSetting):
        return _is_absent(cluster, fact, record) or _has_gap(cluster, Topic.SETUP, record)
    if isinstance(fact, Input):
        if not isinstance(record, Subject) or fact not in inputs_of(record):
            return False
        origin = origin_of(cluster, fact, record)
        return origin is not None and origin.source.is_guess
    return True


def _has_gap(cluster: Cluster, topic: Topic, record: object) -> bool:
    for recorded in cluster.gaps.gaps:
        gap = open_part(cluster, recorded) if recorded.topic is topic else None
        if gap is None:
            continue
        if isinstance(record, VirtualMachine) and (gap.vms or gap.nodes):
            is_concerned = record.id in gap.vms if gap.vms else record.owner in gap.nodes
        elif isinstance(record, Node) and gap.nodes:
            is_concerned = record.id in gap.nodes
        elif isinstance(record, Volume) and gap.volumes:
            is_concerned = record.id in gap.volumes
        else:
            is_concerned = True
        if is_concerned:
            return True
    return False


def _is_absent(cluster: Cluster, setting: OptionalSetting, record: object) -> bool:
    for absent in cluster.gaps.absent:
        if absent.setting is not setting:
            continue
        if absent.subjects and isinstance(record, VirtualMachine | Node):
            return record.id in absent.subjects
        return True
    return False
