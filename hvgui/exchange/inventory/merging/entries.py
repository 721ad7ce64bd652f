"""Helpers that find entries in the plain JSON of an inventory, and the keys by which merging matches them."""

from pathlib import Path

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import Value, as_list, clean_text, read_json_file
from hvgui.exchange.inventory.reading import FORMAT_NAME
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.exchange.inventory.sections.standalone import STANDALONE

JsonObject = dict[str, Value]


def decoded_inventory(content: bytes) -> JsonObject | None:
    """Return the sections of an inventory. None: it's in another format. Raises InventoryError if it isn't JSON."""
    value = read_json_file(Path("The full reading"), Findings(), content)
    if isinstance(value, dict) and value.get("format") == FORMAT_NAME:
        return value
    return None


def entries_in(owner: JsonObject, name: str) -> list[JsonObject]:
    """Return the objects in a property, which may be a single one."""
    return [entry for entry in as_list(owner.get(name)) if isinstance(entry, dict)]


def node_key(entry: JsonObject) -> str:
    """Return the node that has reported an entry."""
    return short_name(clean_text(entry.get("ComputerName") or entry.get("MachineName")))


def vm_key(entry: JsonObject) -> str:
    """Return the ID of the VM that an entry describes."""
    return guid_in(clean_text(entry.get("VmId") or entry.get("Id")))


def name_key(entry: JsonObject) -> str:
    """Return an entry's name in the form in which names are compared."""
    return clean_text(entry.get("Name")).casefold()


def members_of(inventory: JsonObject) -> dict[str, JsonObject]:
    """Return the entries of the cluster's nodes by their keys. A host without a cluster is its only node."""
    if inventory.get(STANDALONE) and not inventory.get("nodes"):
        hosts = entries_in(inventory, "hosts")
        return {node_key(host): {"Name": host.get("ComputerName"), "State": "Up"} for host in hosts}
    return {short_name(clean_text(node.get("Name"))): node for node in entries_in(inventory, "nodes")}
