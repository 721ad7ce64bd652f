"""The law that no request erases what it doesn't name, for every request in the catalogue."""

import contextlib
import functools
from typing import Any

import pytest

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.lab.scenarios.fields import fields_of
from hvgui.lab.scenarios.requests import FIELDS_WITHOUT_KEY
from hvgui.requests.catalogue import REQUEST_TYPES

Keys = dict[str, Any]
VM = {"vm": "WEB0001"}
OFF = {"vm": "APP0001"}
NODE = {"node": "NODE1"}
MARK = "#CLUSTER-INVARIANT#:{7d2c1f0e-52b3-4a61-9c55-0f3a8e6b1d42}"

SETTINGS: dict[str, tuple[Keys, Keys]] = {
    "accept-risk": ({"finding": "no-witness"}, {"note": "Until May", "severity": "warning"}),
    "change-drive-letter": (VM | {"slot": "SCSI 0:5", "partition": 1}, {"letter": "R", "mount_path": "C:\\Logs"}),
    "change-tags": (VM, {"add": ["web"]}),
    "correct-node-memory": (NODE, {"memory": "200 GB", "reserve": "5 GB"}),
    "correct-node-processors": (NODE | {"sockets": 2}, {"slat": False}),
    "correct-san-speed": ({"san": "SAN1"}, {"speed": "700 MB/s", "iops": 9000}),
    "correct-vm-size": (VM, {"memory": "3 GB", "vcpus": 3}),
    "correct-volume-size": ({"volume": "Volume1", "size": "9 TB"}, {"free": "1 TB"}),
    "present-lun": ({"lun": "SPARE"}, {"nodes": ["NODE1", "NODE2"]}),
    "replace-processors": ({"node": "NODE4", "model": "xeon-e5540", "sockets": 2}, {"slat": False}),
    "resize-vm": (VM, {"memory": "3 GB", "vcpus": 3}),
    "set-adapter": (VM, {"vlan": 7, "protected_network": False}),
    "set-affinity-rule": ({"name": "Apart"}, {"kind": "different fault domain", "enabled": False}),
    "set-auto-balancer": ({}, {"mode": "when a node joins", "level": "high"}),
    "set-automatic-actions": (OFF, {"stop": "turn off"}),
    "set-checkpoint-type": (VM, {"checkpoints": "standard"}),
    "set-clients": (VM, {"connections": 77, "guest_cluster": True}),
    "set-failover-policy": (VM, {"priority": "low", "start_delay": "9s", "failover": {"most_failures": 7}}),
    "set-fault-domain": (NODE, {"site": "East", "rack": "R1", "chassis": "C1"}),
    "set-gpus": (NODE, {"count": 2, "name": "A2", "partitions": 4}),
    "set-group-set": ({"name": "Web", "vms": ["WEB0001"]}, {"startup": "online", "global": True}),
    "set-heartbeat": ({}, {"threshold": 17, "cross_threshold": 33}),
    "set-integration-services": (VM, {"off": ["VSS"]}),
    "set-load": (VM, {"load": {"cpu": 0.9}}),
    "set-load-watch": ({}, {"mode": "manual", "aggressiveness": 5}),
    "set-migration": ({}, {"transport": "smb", "simultaneous": 4, "move_type_threshold": 2000}),
    "set-notes": (VM, {"notes": "Call the vendor"}),
    "set-owners": (VM, {"preferred_owners": ["NODE2"], "possible_owners": ["NODE1", "NODE2", "NODE3"]}),
    "set-preferred-site": ({}, {"site": "West"}),
    "set-processors": (OFF, {"vcpus": 3, "processor_weight": 300, "processor_compatibility": True}),
    "set-quorum": ({"model": "node and file share majority"}, {"share": "\\\\files\\witness", "site": "Third"}),
    "set-resiliency": ({}, {"default_period": "77s", "quarantine_threshold": 5}),
    "set-san-fault-domain": ({"san": "SAN1"}, {"site": "East", "rack": "R1"}),
    "set-san-network": ({"san": "SAN1"}, {"network": "Cluster"}),
    "set-switch": ({"switch": "Extra"}, {"kind": "internal", "host_vlan": 9}),
    "set-vm-resiliency": (VM, {"resiliency": "77s", "storage_pause": "9m"}),
}
"""For each request that changes settings: the keys that name its object, and values that aren't the default."""

CREATE = """add-adapter add-affinity-rule add-disks add-drives add-file-share add-switch assign-device clone-vm
create-partition create-volume format-partition import-vm initialise-disk new-server new-vm record-export take-snapshot
"""
SAY_HOW_OR_WHERE = """apply-snapshot delete-snapshot delete-vm enter-copy-time enter-job-time expand-disk
fail-fault-domain heal-network live-migrate move move-storage partition-network patch-nodes quick-migrate remove-adapter
remove-disk remove-switch restore-fault-domain resume-node set-heartbeat-loss shut-down shut-down-cluster start-chaos
upgrade-nodes"""
ARE_THE_ACTION = "set-domain-controller set-dvd-drive set-node-vote set-template"
NEED_A_REAL_CLUSTER = "correct-drive-space"
"""Its only optional field is None for `as it is`."""


@functools.cache
def prepared_lab() -> Lab:
    lab = Lab.new(nodes=4, vms=3, platform="2025")
    lab.ask("turn-off", **OFF)
    lab.ask("shut-down-node", node="NODE4")
    lab.ask("set-fault-domain", node="NODE2", site="West")
    lab.ask("create-lun", san="SAN1", name="SPARE", size="1 TB")
    lab.ask("add-switch", name="Extra", kind="private")
    lab.ask("add-affinity-rule", name="Apart", kind="different node", vms=["WEB0001", "APP0001"])
    lab.ask(
        "add-disks",
        **VM,
        disks=[{"kind": "dynamic", "name": "Logs", "size": "1 GB", "volume": "Volume1", "slot": "SCSI 0:5"}],
    )
    lab.run_until_idle()
    lab.ask("initialise-disk", **VM, slot="SCSI 0:5")
    lab.ask("create-partition", **VM, slot="SCSI 0:5", letter="L")
    return lab


def record_of(lab: Lab) -> ClusterRecord:
    return lab.world.cluster.record()


def test_every_optional_key_is_accounted_for() -> None:
    with_defaults = {
        do
        for do, kind in REQUEST_TYPES.items()
        if any(not field.required and field.name not in FIELDS_WITHOUT_KEY for field in fields_of(kind))
    }
    without_settings = f"{CREATE} {SAY_HOW_OR_WHERE} {ARE_THE_ACTION} {NEED_A_REAL_CLUSTER}".split()
    assert with_defaults - SETTINGS.keys() == set(without_settings)


@pytest.mark.parametrize("do", SETTINGS)
def test_request_keeps_what_it_omits_or_is_refused(do: str) -> None:
    subject, settings = SETTINGS[do]
    lab = prepared_lab().fork()
    lab.ask(do, **subject, **settings)
    changed = record_of(lab)
    assert changed != record_of(prepared_lab())
    for named in ({}, *({key: value} for key, value in settings.items())):
        with contextlib.suppress(RefusedError, WrongRequestError):
            lab.ask(do, **subject, **named)
        assert record_of(lab) == changed, named


@pytest.mark.parametrize(
    ("do", "usual"),
    [
        ("set-notes", {"notes": ""}),
        ("set-integration-services", {"off": []}),
        ("set-preferred-site", {"site": ""}),
        ("set-san-network", {"network": ""}),
        ("present-lun", {"nodes": ["*"]}),
    ],
)
def test_setting_can_still_be_cleared_by_naming_it(do: str, usual: Keys) -> None:
    subject, settings = SETTINGS[do]
    cleared, lab = prepared_lab().fork(), prepared_lab().fork()
    with contextlib.suppress(RefusedError):
        cleared.ask(do, **subject, **usual)
    lab.ask(do, **subject, **settings)
    lab.ask(do, **subject, **usual)
    assert record_of(lab) == record_of(cleared)


@pytest.mark.parametrize(("notes", "expected"), [("New", f"New\n{MARK}"), ("", MARK), (f"{MARK} New", f"{MARK} New")])
def test_notes_keep_the_text_of_system_center(notes: str, expected: str) -> None:
    lab = prepared_lab().fork()
    lab.ask("set-notes", **VM, notes=f"Old{MARK}")
    lab.ask("set-notes", **VM, notes=notes)
    assert lab.vms["WEB0001"].notes == expected
