"""What administrators look up, on an imported cluster: in the table, on the page, in the filter and the palette."""

from pathlib import Path

import pytest
from PySide6.QtCore import Qt

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.gui.details.properties import properties
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.menus.palette_model import PaletteModel
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.vm_columns import VM_TABLE
from tests.harness.inventories.realistic_inventory import realistic_inventory, vm_entry, write_realistic_inventory

MARKUP = "<b>Secret</b> &lt; <img src=x>"
COLUMNS = [column.id for column in VM_TABLE.columns]


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory) -> Path:
    content = realistic_inventory()
    for vm in content["vms"]:
        vm.update(Uptime="2.00:00:00", GuestSystem="Windows Server 2022", IPAddresses=[])
        vm["NetworkAdapters"][0]["VlanId"] = 0
    erp, web, sql, mail = (vm_entry(content, name) for name in ("ERP", "WEB", "SQL", "MAIL"))
    erp.update(IPAddresses=["fe80::1%Secret", "fd00::5", "10.7.0.1", MARKUP], Uptime="40.00:00:00", GuestSystem=MARKUP)
    erp["NetworkAdapters"][0]["VlanId"] = 20
    erp["LastSuccessfulBackupTime"] = "2020-03-04T22:30:00" + content["collected"][19:]
    web.update(GuestSystem="Ubuntu 24.04", Heartbeat="LostCommunication")
    web["NetworkAdapters"][0].update(VlanId=200, IPAddresses=["10.7.0.12"])
    sql["NetworkAdapters"][0]["TrunkVlanIds"] = [5, 19, 20, 21]
    for name in ("Uptime", "GuestSystem", "IPAddresses", "Heartbeat"):
        del mail[name]
    mail.update(NetworkAdapters=[], Checkpoints=[])
    content["problems"] = [{"where": f"ASH: MAIL: Get-VM{part}"} for part in ("NetworkAdapter", "Snapshot")]
    return write_realistic_inventory(tmp_path_factory.mktemp("facts"), content)


@pytest.fixture(scope="module")
def office(inventory: Path) -> ClusterRecord:
    return read_inventory(inventory).record


def table_of(view: ClusterView, wanted: str) -> RecordTable:
    table = RecordTable(VM_TABLE, view)
    search = SearchFilter.read(wanted.casefold())
    table.show_scope(lambda view: [vm_ref(vm) for vm in view.cluster.vms if search.fits_vm(view, vm)])
    table.set_shown(True)
    return table


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("ERP", {"ip": "10.7.0.1, fd00::5", "vlan": "20", "guest": MARKUP, "uptime": "40 d when read"}),
        ("WEB", {"ip": "10.7.0.12", "heartbeat": "Lost communication", "checkpoints": "0"}),
        ("SQL", {"ip": "Not reported", "vlan": "Trunk 5, 19–21", "heartbeat": "OK"}),
        ("FILES", {"checkpoints": "2", "vlan": "Untagged"}),
        ("MAIL", dict.fromkeys(("ip", "vlan", "heartbeat", "uptime", "checkpoints", "iops", "latency"), "Unknown")),
        ("SPARE", dict.fromkeys(("ip", "heartbeat", "uptime", "iops", "latency"), "")),
    ],
)
def test_table_and_page_show_the_same(office_facts: ClusterView, name: str, expected: dict[str, str]) -> None:
    table = table_of(office_facts, f"name:{name}")
    page = dict(dict(properties(office_facts, table.rows[0]))["At a glance"])
    for column, text in expected.items():
        assert table.index(0, COLUMNS.index(column)).data() == text
        if column not in ("iops", "latency"):  # The page has graphs of these.
            assert page[table.headerData(COLUMNS.index(column), Qt.Orientation.Horizontal)] == (text or "–")


def test_last_backup_is_shown_in_the_clusters_time(office_facts: ClusterView) -> None:
    table = table_of(office_facts, "name:ERP")  # An index doesn't keep its table alive.
    assert table.index(0, COLUMNS.index("backup")).data().endswith("2020 22:30")


@pytest.mark.slow(but=["10.7.0.1-ERP WEB"])
@pytest.mark.parametrize(
    ("wanted", "names"),
    [
        *(("10.7.0.1", "ERP WEB"), ("ip:10.7.0.1", "ERP"), ("FD00::5", "ERP"), ("10.7.0.13", "")),
        *(("vlan:20", "ERP SQL"), ("VLAN 200", "WEB"), ("vlan:trunk", "SQL"), ("vlan:20 node:elm", "SQL")),
        *(("ubuntu", "WEB"), ("os:24.04", "WEB"), ("os:windows name:mail", ""), ("server", "")),
        *(("heartbeat:lost", "WEB"), ("heartbeat:unknown", "MAIL"), ("uptime:>30", "ERP"), ("uptime:<47h", "")),
        ("checkpoints:>0,5", "FILES"),
        *(("checkpoints:>0", "FILES"), ("checkpoints:0 name:mail", ""), ("latency:<5ms", ""), ("iops:>>1e999", "")),
    ],
)
def test_filter_and_palette_find_the_same(office_facts: ClusterView, wanted: str, names: str) -> None:
    vms = office_facts.cluster.vms
    assert [vms[row.vm].name for row in table_of(office_facts, wanted).rows] == names.split()
    palette = PaletteModel((), office_facts)
    palette.search(wanted)
    titles = [palette.entry(row).title.removeprefix("Go to ") for row in range(palette.rowCount())]
    assert [title for title in titles if title in {vm.name for vm in vms.values()}] == names.split()


def test_the_trees_quick_filter_finds_what_each_vm_matches(office_facts: ClusterView) -> None:
    vms = list(office_facts.cluster.vms)
    for wanted in ("e", "sq", "0.", "::", "ubu", "ubuntu", "vlan 20", "ip:10.7.0.1", "e node:elm"):
        search = SearchFilter.read(wanted)
        expected = [search.fits_vm(office_facts, vm) for vm in vms]
        assert search.fits_each(office_facts, vms) == expected, wanted


def test_every_fact_can_be_sorted_although_some_are_unknown(office_facts: ClusterView) -> None:
    table = table_of(office_facts, "")
    for column, largest in {"uptime": "ERP", "vlan": "WEB", "checkpoints": "FILES", "ip": "MAIL"}.items():
        table.sort(COLUMNS.index(column), Qt.SortOrder.DescendingOrder)
        assert table.index(0, 0).data() == largest


def test_guests_text_stays_text_and_is_anonymized(office_facts: ClusterView, inventory: Path) -> None:
    table = table_of(office_facts, "name:erp")
    tip = table.index(0, COLUMNS.index("guest")).data(Qt.ItemDataRole.ToolTipRole)
    assert tip == MARKUP  # ApplicationStyle shows every tooltip as plain text.
    content, _ = anonymize_inventory(inventory)
    assert [word for word in (b"Secret", b"10.7.0", b"fd00::") if word in content] == []
    erp, _, sql, *_ = read_inventory(inventory, content=content).record.vms
    assert (len(erp.reported.addresses), sql.reported.trunk_vlans) == (2, ((5, 5), (19, 21)))
