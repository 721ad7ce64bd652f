"""Lists of VMs in other shapes than a plain table: nested JSON, single pages, factors, and states with details."""

import json
from pathlib import Path

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.table import ListedInventory, TableError, uses_memory

SIZES = {"vcpus": 2, "memory_mb": 8192}
WREN, FINCH = {"name": "wren", **SIZES}, {"name": "finch", **SIZES}
CSV = "Name,vCPUs,Memory GB\nwren,2,8\nfinch,2,8\n"


def read(content: object, folder: Path, answers: dict[str, str] | None = None) -> ListedInventory:
    path = folder / ("list.csv" if isinstance(content, str) else "list.json")
    path.write_text(content if isinstance(content, str) else json.dumps(content))
    opened = open_table(path)
    return opened.read(opened.columns, answers)


def open_subjects(listed: ListedInventory) -> list[str]:
    return [question.subject for question in listed.questions if question.is_in_the_way]


@pytest.mark.parametrize(
    "content",
    [
        [[WREN], [[FINCH]]],
        [WREN, {"value": [FINCH], "Count": 1}],
        {"data": {"result": {"vms": [WREN, FINCH]}}},
        {"wren": SIZES, "finch": SIZES},
        {"clusters": [{"name": "c", "hosts": [{"name": "a", "vms": [WREN]}, {"name": "b", "vms": FINCH}]}]},
        [{"metadata": {"name": name}, "spec": {"resources": SIZES}, "status": SIZES} for name in ("wren", "finch")],
        [{"name": name, "shape": {"name": "m", **SIZES}} for name in ("wren", "finch")],
        [
            {
                "name": name,
                "config": {"cpu": {"count": 2}, "memory": {"size_MiB": 8192}},
                "host": {"name": "a", "ram": 9},
            }
            for name in ("wren", "finch")
        ],
        {"total": 2, "offset": 0, "next": None, "has_more": False, "items": [WREN, FINCH]},
        [{"total": 2, "next": "/2", "items": [WREN]}, {"total": 2, "next": None, "items": [FINCH]}],
        f"Export of 2 VMs\n{CSV}",
        "Name,vCPUs,Memory GB,State,Template\nwren,2.0 vCPU,8.0,2.0,0.0\nfinch,2.0,8.0,2.0,0.0\nbase,1.0,1.0,3.0,1.0\n",
    ],
)
def test_same_vms_are_read_from_any_shape(content: object, tmp_path: Path) -> None:
    listed = read(content, tmp_path)
    vms = [(vm.name, vm.vcpus, vm.memory_bytes, vm.is_on) for vm in listed.vms if not vm.is_template]
    assert vms == [("wren", 2, 8 * GIB, True), ("finch", 2, 8 * GIB, True)]
    assert not open_subjects(listed)


@pytest.mark.slow(but=["content0"])
@pytest.mark.parametrize(
    "content",
    [
        {"metadata": {"total_matches": 400}, "entities": [WREN]},
        {"@odata.count": "400", "value": [WREN]},
        {"value": [WREN], "nextLink": "page2"},
        {"servers": [WREN], "servers_links": [{"rel": "next", "href": "page2"}]},
        {"items": [WREN], "pagination": {"page": 1, "totalPages": 3}},
        {"items": [WREN], "hasMore": True},
        {"items": [WREN], "offset": 20},
        [WREN, "Microsoft.HyperV.PowerShell.VirtualMachine"],
        f"Showing 1-2 of 1.400\n{CSV}",
        f"{CSV}Page 1 of 8\n",
        f"{CSV}Total (400 VMs)\n",
    ],
)
def test_part_of_a_list_gives_no_yes(content: object, tmp_path: Path) -> None:
    assert "all listed" in open_subjects(read(content, tmp_path))
    assert "all listed" not in open_subjects(read(content, tmp_path, {"all listed": "yes"}))
    with pytest.raises(TableError, match="doesn't list all VMs"):
        read(content, tmp_path, {"all listed": "no"})


@pytest.mark.parametrize(
    ("processors", "factor"),
    [
        ("vCPUs", "Cores per vCPU"),
        ("num_vcpus", "num_cores_per_vcpu"),
        ("CPUs", "Cores/CPU"),
        ("Cores", "Threads per core"),
        ("num_sockets", "num_vcpus_per_socket"),
    ],
)
def test_factor_of_the_processors_is_offered(processors: str, factor: str, tmp_path: Path) -> None:
    content = f"Name,{processors},{factor},Memory GB\nwren,4,2,8\n"
    assert open_subjects(read(content, tmp_path)) == [factor]
    assert read(content, tmp_path, {factor: "multiply"}).vms[0].vcpus == 8


def test_list_is_found_beside_a_summary_that_looks_like_a_vm(tmp_path: Path) -> None:
    listed = read({"name": "export", "summary": {"memory_gb": 16}, "data": {"items": [WREN, FINCH]}}, tmp_path)
    assert {"wren", "finch"} <= {vm.name for vm in listed.vms}


def test_checkpoints_in_a_table_raise_the_question_whether_they_are_vms(tmp_path: Path) -> None:
    content = "VMName,Name,ProcessorCount,MemoryStartup\nwren,Before update,2,8589934592\n"
    assert open_subjects(read(content, tmp_path)) == ["rows"]


def test_state_is_understood_with_its_details() -> None:
    states = {
        False: ("OffCritical", "Saved-Critical", "Aus - Kritisch", "VM deallocated", "PowerState/stopped", "3.0"),
        True: ("RunningCritical", "Paused-Critical", "Running (backup stopped)", "VM running", "2,0"),
        None: ("Critical", "Off (starts at night)", "Stopped, starting", "30"),
    }
    for right, texts in states.items():
        assert [text for text in texts if uses_memory(text, "State") is not right] == []
