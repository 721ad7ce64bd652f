"""Reads the option --network of an import: which of the lab's switches takes the place of each one of the export."""

from collections.abc import Sequence

from hvgui.cli.terminal import BadInputError, print_error
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.network.switches import every_switch, switch_for_import
from hvgui.cluster.values.units import one_line
from hvgui.exchange.imports.found_vms import FoundVm

_MAX_LISTED = 8


def parse_mappings(pairs: Sequence[str], machines: Sequence[FoundVm], cluster: Cluster) -> dict[str, str]:
    """Return the lab's switch by that of the export; empty: disconnected. A network can stand for its switch."""
    chosen: dict[str, str] = {}
    for pair in pairs:
        old, sign, new = pair.partition("=")
        if not sign or not old:
            advice = "Use OLD=NEW with the names of switches, or OLD= to disconnect."
            raise BadInputError(f"'{one_line(pair)[:60]}' isn't a mapping. {advice}")
        exported = _exported_switches(machines, old)
        mapped = {switch: _switch_of_lab(cluster, new, switch) if new else "" for switch in exported or [old]}
        if exported:
            chosen |= mapped
        else:
            print_error(f"no adapter is on a switch named '{one_line(old)[:60]}', so --network doesn't change any.")
    return chosen


def _exported_switches(machines: Sequence[FoundVm], name: str) -> list[str]:
    """Return the switches of the exports that have a name, or else that were on a network of that name."""
    wanted = name.casefold()
    adapters = [pair for found in machines for pair in zip(found.switches, found.networks, strict=False)]
    named = [switch for switch, _ in adapters if switch.casefold() == wanted]
    return named or [switch for switch, network in adapters if network.casefold() == wanted]


def _switch_of_lab(cluster: Cluster, name: str, former_switch: str) -> str:
    """Return the switch with a name, or else the one on a network of that name. It never picks one of several."""
    if switch := switch_for_import(cluster, name):
        return switch.name
    networks = [network.id for network in cluster.networks.values() if network.name.casefold() == name.casefold()]
    on_network = [switch.name for switch in every_switch(cluster) if switch.network in networks]
    if former_switch in on_network:
        return former_switch
    if len(on_network) == 1:
        return on_network[0]
    if on_network:
        raise BadInputError(f"The network {name} has several switches. Name one of them: {_listed(on_network)}.")
    available = _listed([switch.name for switch in every_switch(cluster)])
    raise BadInputError(f"The switch '{one_line(name)[:60]}' wasn't found in this lab. Available: {available}.")


def _listed(names: Sequence[str]) -> str:
    return ", ".join(names[:_MAX_LISTED]) or "none"
