"""Whatever the import mends is a fault with its own finding, a doubt on some questions, or harmless."""

import ast
import inspect
import json
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import GapCause
from hvgui.cluster.rules.knowledge.gaps import open_faults, open_gaps
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory import reading
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.contradictions import DOUBTS, FAULTS, HARMLESS, complete
from tests.harness.inventories.dormant_faults import Change, both, setting


def read(change: Change, *, has_pool: bool = False) -> ImportedInventory:
    inventory = complete(has_pool=has_pool)
    change(inventory)
    return reading.read_inventory(Path("inventory.json"), content=json.dumps(inventory).encode())


def kinds_of(imported: ImportedInventory) -> set[str]:
    return {finding.kind for finding in findings_of(HealthEvidence(Cluster(imported.record)))}


def calls_of(*methods: str) -> Iterator[tuple[tuple[str, int], ast.Call]]:
    """Yield the import's calls of these methods, each with its file and line."""
    for path in Path(reading.__file__).parent.rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr in methods:
                yield (path.name, node.lineno), node


@pytest.mark.slow(but=["a newer format"])
@pytest.mark.parametrize("name", DOUBTS)
def test_doubt_is_a_gap_of_its_topic(name: str) -> None:
    topic, change = DOUBTS[name]
    gaps = open_gaps(Cluster(read(change).record))
    assert topic in [gap.topic for gap in gaps if gap.cause is not GapCause.NOT_ASKED]


@pytest.mark.slow(but=["witness-failed"])
@pytest.mark.parametrize("kind", FAULTS)
def test_fault_has_its_own_finding(kind: str) -> None:
    kinds = kinds_of(read(FAULTS[kind], has_pool=True))
    assert kind in kinds
    # For which node a volume is repaired remains a doubt.
    assert ("not-read" in kinds) == (kind == "pool")


def doubts_lost_by_anonymizing(inventory: Json, path: Path) -> set[object]:
    """Return the gaps and faults that only the original has. An inventory that is refused has none."""

    def doubts_in(content: bytes) -> set[object]:
        cluster = Cluster(reading.read_inventory(path, content=content).record)
        gaps = {(gap.topic, gap.cause is GapCause.NOT_ASKED) for gap in open_gaps(cluster)}
        return gaps | {fault.kind for fault in open_faults(cluster)}

    path.write_text(json.dumps(inventory), encoding="utf-8")
    try:
        before = doubts_in(path.read_bytes())
    except InventoryError:
        return set()
    content, _ = anonymize_inventory(path)
    assert [word for word in (b"wirr", b"hv1", b"kessel", b"rolle 1") if word in content.lower()] == []
    return before - doubts_in(content)


@pytest.mark.slow(but=["a space after a switch's name"])
@pytest.mark.parametrize("name", [*DOUBTS, *FAULTS])
def test_anonymizing_keeps_each_doubt_and_fault(name: str, tmp_path: Path) -> None:
    inventory = complete(has_pool=name in FAULTS)
    change = FAULTS.get(name) or DOUBTS[name][1]
    change(inventory)
    assert doubts_lost_by_anonymizing(inventory, tmp_path / "inventory.json") == set()


def places_in(value: object) -> Iterator[tuple[Json, str]]:
    """Yield each object and key of an inventory. Of a list, the first entry stands for all."""
    if isinstance(value, list) and value:
        yield from places_in(value[0])
    elif isinstance(value, dict):
        for key in value:
            yield value, key
            yield from places_in(value[key])


@pytest.mark.slow
@pytest.mark.parametrize("tenth", range(10))
def test_anonymizing_keeps_the_doubt_about_any_unreadable_value(tenth: int, tmp_path: Path) -> None:
    inventory = complete(has_pool=True)
    lost = {}
    for holder, key in list(places_in(inventory))[tenth::10]:
        sound_value = holder[key]
        holder[key] = ["Wirr warr"] if isinstance(sound_value, list) else "Wirr warr"
        if doubts := doubts_lost_by_anonymizing(inventory, tmp_path / "inventory.json"):
            lost[key] = doubts
        holder[key] = sound_value
    assert lost == {}


@pytest.mark.slow(but=["no format"])
@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_contradiction_is_no_warning(name: str) -> None:
    imported, sound = read(HARMLESS[name]), read(both())
    assert {finding for finding in imported.findings if finding.severity >= Level.WARNING} <= set(sound.findings)
    further = (
        finding
        for finding in findings_of(HealthEvidence(Cluster(imported.record)))
        if finding.kind not in kinds_of(sound)
    )
    # One reading can't tell a VM that is starting from one that is stuck, so Health mentions it.
    expected = [("vm-in-transition", False)] if name == "a VM that is starting" else []
    assert [(finding.kind, finding.severity.rating.is_trouble) for finding in further] == expected


@pytest.mark.slow
def test_import_has_no_warning_without_a_decision() -> None:
    undecided = [place for place, _ in calls_of("doubt", "loss")]
    undecided += [place for place, call in calls_of("assumed") if len(call.args) + len(call.keywords) > 2]
    assert undecided == [], "Decide what it is: see hvgui/exchange/findings.py."


@pytest.mark.slow
def test_every_fault_and_doubt_of_the_import_has_a_case(monkeypatch: pytest.MonkeyPatch) -> None:
    reached = set()

    def watched(method: Callable[..., None]) -> Callable[..., None]:
        def call(*arguments: object) -> None:
            frame = inspect.currentframe()
            assert frame is not None
            assert frame.f_back is not None
            reached.add((Path(frame.f_back.f_code.co_filename).name, frame.f_back.f_lineno))
            method(*arguments)

        return call

    monkeypatch.setattr(Findings, "fault", watched(Findings.fault))
    monkeypatch.setattr(Findings, "unsure", watched(Findings.unsure))
    for _, change in DOUBTS.values():
        read(change)
    for change in FAULTS.values():
        read(change, has_pool=True)
    assert {place for place, _ in calls_of("fault", "unsure")} == reached, "Add a case to contradictions.py."


@pytest.mark.slow
def test_share_inside_is_recognized_by_a_guests_address_or_the_clusters_name() -> None:
    has_address = setting("vms.1.NetworkAdapters.0", IPAddresses=["10.9.8.7"])
    for server, is_inside in (("10.9.8.7", True), ("10.9.8.70", False)):
        share = f"\\\\{server}\\Files"
        witness = setting("quorum", ResourceType="File Share Witness", SharePath=share)
        kinds = kinds_of(read(both(has_address, witness, setting("vms.0", ConfigurationLocation=share))))
        assert ("witness-inside" in kinds, "share-inside" in kinds) == (is_inside, is_inside)
    own_share = f"\\\\{complete()['cluster']['Name']}\\D$"
    assert "share-inside" in kinds_of(read(setting("vms.0", ConfigurationLocation=own_share)))


@pytest.mark.slow(but=["fs01"])
@pytest.mark.parametrize("server", ["fs01", "FS01.werk.example", "FS01.elsewhere.example", "FS010"])
def test_share_of_a_clustered_file_server_is_inside(server: str) -> None:
    def add_role(inventory) -> None:
        inventory["groups"].append({"Name": "FS01", "GroupType": "FileServer", "State": "Online", "OwnerNode": "HV1"})

    share = f"\\\\{server}\\Files"
    witness = setting("quorum", ResourceType="File Share Witness", SharePath=share)
    new_kinds = kinds_of(read(both(add_role, witness, setting("vms.0", ConfigurationLocation=share))))
    new_kinds -= kinds_of(read(add_role))
    if server in ("fs01", "FS01.werk.example"):
        assert new_kinds == {"witness-inside", "share-inside"}
    else:
        assert new_kinds == set()


@pytest.mark.slow(but=["hv1.werk.example"])
@pytest.mark.parametrize("server", ["hv1.werk.example", "?\\UNC\\HV1", "10.9.8.7", "localhost", "werk.example"])
def test_misplaced_witness_is_still_found_after_anonymizing(server: str, tmp_path: Path) -> None:
    inventory = complete()
    inventory["vms"][1]["NetworkAdapters"][0]["IPAddresses"] = ["10.9.8.7"]
    inventory["quorum"].update(ResourceType="File Share Witness", SharePath=f"\\\\{server}\\Secret")
    path = tmp_path / "inventory.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    content, _ = anonymize_inventory(path)
    assert [word for word in (b"hv1", b"werk", b"10.9.8.7", b"secret") if word in content.lower()] == []
    assert kinds_of(reading.read_inventory(path, content=content)) & {"witness-inside", "witness-in-dfs"}
