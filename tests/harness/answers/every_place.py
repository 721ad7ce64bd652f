"""Asks every place that says whether a node can fail, and compares their verdicts, colors and loads.

Colors and loads are taken from what each place shows, not from the record that it should have taken them from.
"""

import json
import re
import uuid
from collections.abc import Collection, Iterator
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.capacity import CapacityReport
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.results.verdict import FailureVerdict, ReasonCode, VerdictValue
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfReport
from hvgui.cluster.rules.quorum import shown_quorum_status
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.reports.what_if_report import what_if_html
from hvgui.gui.details.failure_forecast import failure_forecast_of, node_forecast_of
from hvgui.gui.features.health.what_if.answer import badness_of, case_brief
from hvgui.gui.features.overview import top_line
from hvgui.gui.model.votes import count_votes
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.check import check_health, first_look, validate
from hvgui.lab.maintenance.fault_tolerance import tolerance
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from hvgui.requests.verdicts.assessment import assess
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.less_knowledge import with_less_knowledge

Json = dict[str, Any]
_LOAD = re.compile(r"(\d+) % (?:of (?:its|the) processors|on \S+ after a failure)")
_BY_COLOR = {value.rating: value for value in VerdictValue}


class Shown(NamedTuple):
    """What a place shows."""

    color: Rating
    load: str | None = None
    """The percentage of the overloaded processors in its text. Empty: it names none. None: it has no text."""


def shown(color: Rating | str, text: str) -> Shown:
    load = _LOAD.search(text)
    return Shown(Rating(color), load[1] if load else "")


def drawn_inventory(seed: int, node_count: int = 0, flaws: Collection[str] | None = None) -> Json:
    """Return 2 to 4 nodes on a SAN. Unless `flaws` are given, a quarter are sound and the others have one or two."""
    dice = Random(seed)
    nodes = [f"N{number + 1}" for number in range(node_count or dice.randint(2, 4))]
    if flaws is None:
        flaws = dice.sample(_FLAWS, dice.choice((0, 1, 1, 2)))
    room_gib = 120 * (len(nodes) - 1) / len(nodes) * (dice.uniform(0.9, 1.3) if "full" in flaws else 0.6)
    busy = dice.uniform(40, 100) if "busy" in flaws else 10
    vms = [
        _vm(f"VM{node}{letter}", node, max(2, round(min(112, room_gib) * share)), busy)
        for node in nodes
        for letter, share in zip("ABC", (0.5, 0.3, 0.2), strict=True)
    ]
    inventory = _inventory(nodes, vms)
    first, groups = dice.randrange(len(vms)), inventory["groups"]
    for group in groups:
        group["Priority"] = dice.choice((1000, 2000, 3000))
    if "manual" in flaws:
        groups[first]["Priority"] = 0
    if "pinned" in flaws:
        inventory["resources"][first]["PossibleOwners"] = [vms[first]["ComputerName"]]
    if "classes" in flaws:
        groups[0]["AntiAffinityClassNames"] = groups[3]["AntiAffinityClassNames"] = ["pair"]
        inventory["resources"][0]["PossibleOwners"] = nodes[:2]
    if "no witness" in flaws:
        inventory["quorum"] = {"QuorumType": "NodeMajority"}
    elif "witness failed" in flaws:
        inventory["quorum"]["State"] = "Failed"
    elif "witness inside" in flaws:
        inventory["quorum"]["SharePath"] = rf"\\{vms[first]['Name']}\witness"
    if "unclustered" in flaws:
        vms[-1]["IsClustered"] = False
        del groups[-1], inventory["resources"][-1]
    return inventory


_FLAWS = (
    "full",
    "busy",
    "manual",
    "pinned",
    "classes",
    "no witness",
    "witness failed",
    "witness inside",
    "unclustered",
)


def _vm(name: str, node: str, gib: int, cpu_percent: float) -> Json:
    disk = {"Path": rf"C:\ClusterStorage\V1\{name}.vhdx", "ControllerType": "SCSI", "VhdType": "Dynamic"}
    return {
        **{"ComputerName": node, "Name": name, "Id": str(uuid.uuid5(uuid.NAMESPACE_DNS, name)), "State": "Running"},
        **{"Generation": 2, "ProcessorCount": 8, "CpuPercent": cpu_percent, "IsClustered": True},
        **{"MemoryStartup": gib * GIB, "MemoryAssigned": gib * GIB, "DynamicMemoryEnabled": False},
        "HardDrives": [disk | {"Size": 100 * GIB, "FileSize": 40 * GIB}],
        "NetworkAdapters": [{"SwitchName": "LAN"}],
    }


def _inventory(nodes: list[str], vms: list[Json]) -> Json:
    networks = {"Management": ("10.0.0", "ClusterAndClient"), "Cluster": ("10.0.1", "Cluster")}
    processor = {"Name": "Intel(R) Xeon(R) Gold 6130 CPU @ 2.10GHz", "Manufacturer": "GenuineIntel"}
    partition = {"Size": 4000 * GIB, "FreeSpace": 3000 * GIB}
    folder = {"FriendlyVolumeName": r"C:\ClusterStorage\V1", "Partition": partition}
    witness = {"QuorumResource": "File Share Witness", "ResourceType": "File Share Witness", "State": "Online"}
    return {
        **{"format": "hvgui-inventory", "version": 1, "collected": "2026-12-01T09:00:00Z"},
        "cluster": {"Name": "DRAWN", "Domain": "corp.example", "ClusterFunctionalLevel": 11},
        "quorum": {"QuorumType": "Majority", "SharePath": r"\\files\witness", **witness},
        "nodes": [{"Name": node, "State": "Up"} for node in nodes],
        "hosts": [
            {
                "ComputerName": node,
                "ComputerSystem": {"Domain": "corp.example", "TotalPhysicalMemory": 128 * GIB},
                "OperatingSystem": {"Version": "10.0.20348"},
                "Processors": [processor | {"NumberOfCores": 16, "NumberOfLogicalProcessors": 32}],
                "Adapters": [
                    {"NetConnectionID": name, "IPAddress": [f"{prefix}.{number}"], "Speed": 10**10}
                    for name, (prefix, _) in networks.items()
                ],
                "Switches": [{"Name": "LAN", "SwitchType": "External"}],
            }
            for number, node in enumerate(nodes, start=1)
        ],
        "networks": [
            {"Name": name, "Role": role, "Address": f"{prefix}.0", "State": "Up"}
            for name, (prefix, role) in networks.items()
        ],
        "networkInterfaces": [
            {"Node": node, "Network": name, "Adapter": name, "Address": f"{prefix}.{number}", "State": "Up"}
            for number, node in enumerate(nodes, start=1)
            for name, (prefix, _) in networks.items()
        ],
        "sharedVolumes": [{"Name": "Disk 1", "State": "Online", "OwnerNode": nodes[0], "SharedVolumeInfo": [folder]}],
        "vms": vms,
        "groups": [
            {"Name": vm["Name"], "GroupType": "VirtualMachine", "OwnerNode": vm["ComputerName"], "State": "Online"}
            for vm in vms
        ],
        "resources": [{"OwnerGroup": vm["Name"], "State": "Online", "VmId": vm["Id"]} for vm in vms],
    }


def lab_of(inventory: Json, folder: Path) -> Lab:
    path = folder / "drawn.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return Lab.inventory(path)


def quick_places(lab: Lab) -> dict[str, Shown]:
    """Return what the places show that simulate nothing."""
    cluster = lab.world.cluster
    line = next(item for item in top_line.assess(cluster, None) if item.aspect is Aspect.N_MINUS_1)
    programs: Any = lab.assess().for_programs()["node_failure"]
    can_lose = tolerance(cluster)
    band = (
        Rating.WARNING if can_lose.has_price else {None: Rating.UNKNOWN, 0: Rating.BAD}.get(can_lose.nodes, Rating.GOOD)
    )
    places = {
        "the overview": shown(line.tone, line.why),
        "JSON": shown(Rating[programs["rating"].upper()], programs["sentence"]),
        "a plan's band": Shown(band) if can_lose.nodes == 0 else shown(band, can_lose.why),
    }
    card = first_look(cluster).cards[0]
    return places if card.rating is Rating.IN_PROGRESS else places | {"a first look": Shown(card.rating)}


def what_if_brief(report: WhatIfReport, cluster: Cluster) -> Brief:
    """Return the answer with which What if opens: that on the worst failure of one node."""
    crashes = (outcome for outcome in report.outcomes if outcome.case.kind is WhatIfKind.CRASH)
    return case_brief(max(crashes, key=badness_of), cluster, report)


def disagreements(lab: Lab) -> Iterator[str]:
    """Yield a sentence for each place that doesn't show what the overview does."""
    cluster, places = lab.world.cluster, quick_places(lab)
    expected = places["the overview"]
    health, report = check_health(lab.world), lab.what_if(crashes_only=True)
    capacity, brief = capacity_report(cluster), what_if_brief(report, cluster)
    overload = health.finding("overload:processors")
    assert capacity.node_failure is not None
    places |= {
        "Health's card": shown(health.cards[0].rating, overload.consequence if overload else ""),
        "What if": shown(brief.rating, brief.summary),
        "What if's report": shown(report.tone, report.conclusion.partition(". ")[0]),
        "Capacity": shown(capacity.node_failure.rating, capacity.answer.text),
    }
    value = lab.assess().node_failure.value
    colors = dict.fromkeys(places, expected.color)
    colors["a plan's band"] = value.rating  # It counts nodes, and a known fault doesn't make that number known.
    yield from (
        f"{place} shows {answer}, and the overview {expected}"
        for place, answer in places.items()
        if answer.color is not colors[place] or (expected.load and answer.load not in (None, expected.load))
    )
    is_yes = value.answer == "yes"
    promises = {
        "Health's headline": health.rating is Rating.GOOD and expected.color is not Rating.GOOD,
        "health --strict": not is_yes and not health.may_be_critical,
        "whatif --strict": (report.survives > 0) != is_yes,
        "What if's HTML": f'{expected.color.value}"' not in "".join(what_if_html(report, cluster)),
        "Capacity's color": expected.color is not Rating.GOOD
        and capacity.answer.rating not in (expected.color, Rating.BAD),
        "Capacity's room": not is_yes and _promises_room(capacity),
        "the balance plan": not is_yes and all(node.covered_before for node in lab.balance_plan().nodes),
    }
    yield from (f"{place} contradicts {expected}" for place, contradicts in promises.items() if contradicts)
    yield from _of_each_node(lab, report)
    yield from _of_stars(lab)


def _promises_room(capacity: CapacityReport) -> bool:
    """Return whether more VMs are said to fit. While a failure is in doubt, only an upper limit may be given."""
    room = capacity.room
    if room is None or not room.vms:
        return False
    assert capacity.node_failure is not None
    return capacity.node_failure.value is not VerdictValue.UNKNOWN or not room.count_text.startswith("Up to")


def _of_each_node(lab: Lab, report: WhatIfReport) -> Iterator[str]:
    cluster = lab.world.cluster
    test = ValidationPlan((BY_ID["cluster.spare-memory"],))
    (validated,) = validate(cluster, test).results
    faults = (finding for finding in validated.findings if finding.verdict in (Verdict.FAILED, Verdict.WARNING))
    found = {finding.about: finding.verdict for finding in faults}
    for outcome in (outcome for outcome in report.outcomes if outcome.case.kind is WhatIfKind.CRASH):
        verdict, node = outcome.verdict, cluster.nodes[outcome.case.nodes[0]]
        assert verdict is not None
        page, asked = node_forecast_of(cluster, outcome), lab.forecast("crash-node", node=node.name).brief
        assert asked is not None
        expected = worst_rating(verdict.rating, Rating.WARNING) if outcome.harm.risks else verdict.rating
        colors = {"its page": page.tone, "its confirmation": asked.rating}
        colors["its row in What if"] = outcome.rating
        colors["What if it fails"] = case_brief(outcome, cluster, report).rating
        for vm in (cluster.vms[vm] for vm in cluster.vms_on(node.id) if cluster.vms[vm].is_running):
            colors[f"the page of {vm.name}"] = failure_forecast_of(cluster, vm, outcome).tone
        yield from (
            f"{node.name}: {place} is {color}, and its verdict {verdict.value}"
            for place, color in colors.items()
            if color is not expected
        )
        load = shown(page.tone, page.why).load
        if load and shown(asked.rating, asked.text).load != load:
            yield f"{node.name}: its page has {load} %, and its confirmation says {asked.text}"
        if _is_wrong_in_validate(verdict, validated.verdict, found.get(node.name)):
            yield f"{node.name}: Validate gives {validated.verdict}, and its verdict {verdict.value}"
        if (
            verdict.reason(ReasonCode.QUORUM_LOST)
            and count_votes(cluster, shown_quorum_status(cluster)).tone is not Rating.BAD
        ):
            yield f"{node.name}: the Quorum tab isn't red, although its failure stops the cluster"


def _is_wrong_in_validate(verdict: FailureVerdict, result: Verdict, found: Verdict | None) -> bool:
    if verdict.value is VerdictValue.UNKNOWN:
        return result is Verdict.SUCCESS
    if verdict.has_only_known_fault:
        return found is not None  # This test of Validate is about capacity.
    return found is not {VerdictValue.NO: Verdict.FAILED, VerdictValue.AT_A_PRICE: Verdict.WARNING}.get(verdict.value)


def _of_stars(lab: Lab) -> Iterator[str]:
    cluster = lab.world.cluster
    for vm in [vm for vm in cluster.vms.values() if vm.is_running][:1]:
        for target in (target for target in rate_targets(cluster, vm.id) if target.node_failure):
            after = cluster.fork()
            after.put(replace(vm, owner=target.node))
            if target.node_failure != (then := assess(after).node_failure):
                yield f"the stars of {vm.name} on node {target.node} show {target.node_failure}, and not {then}"


def better_with_less(inventory: Json, folder: Path, *, in_depth: bool = False) -> Iterator[str]:
    """Yield a sentence for each place that answers better for a copy of the inventory that knows less.

    Unknown is never better. `in_depth`: also ask the places that simulate, and compare them with each other.
    """
    whole = lab_of(inventory, folder)
    truth = whole.assess().node_failure.value
    was_critical = first_look(whole.world.cluster).is_critical
    plan = whole.plan_maintenance(seeds=1).answer if in_depth else "yes"
    for cut, less in with_less_knowledge(inventory):
        try:
            lab = lab_of(less, folder)
        except InventoryError:
            continue  # Nothing is left to import, which is no answer at all.
        stated = lab.assess().node_failure
        for place, answer in quick_places(lab).items():
            # Amber can also be an unknown verdict with a known fault.
            value = stated.value if answer.color is stated.rating else _BY_COLOR[answer.color]
            if value is not VerdictValue.UNKNOWN and value.rank < truth.rank:
                yield f"{cut}: {place} says '{value.value}' instead of '{truth.value}'"
        if was_critical and not first_look(lab.world.cluster).may_be_critical:
            yield f"{cut}: health --strict passes"
        if in_depth:
            yield from (f"{cut}: {sentence}" for sentence in disagreements(lab))
            if plan != "yes" and lab.plan_maintenance(seeds=1).answer == "yes":
                yield f"{cut}: the maintenance plan says yes"
