"""The option --network of an import takes real switches, and the names of networks that leave no doubt."""

import pytest
from msgspec.structs import replace

from hvgui.cli.switch_mappings import parse_mappings
from hvgui.cli.terminal import BadInputError
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.exchange.imports.found_vms import FoundVm, SourceFormat
from tests.harness.clusters.small_cluster import CLIENTS
from tests.harness.engine.engine_world import guest
from tests.harness.engine.storage_labs import storage_record


def _mapped(pair: str, *external: str, own_switch: str = "Old LAN") -> dict[str, str]:
    """The export's adapter was on a switch of the network Office. The lab's `external` switches are on Clients."""
    switches = [VirtualSwitch("Clients", network=CLIENTS, nodes=()), VirtualSwitch("Default", SwitchKind.INTERNAL)]
    switches += [VirtualSwitch(name, network=CLIENTS) for name in external]
    machine = replace(guest(), adapters=(NetworkAdapter("Network Adapter", "", None, switch=own_switch),))
    found = FoundVm(machine=machine, source=SourceFormat.OWN, file="", networks=("Office",))
    return parse_mappings([pair], [found], Cluster(replace(storage_record(), switches=tuple(switches))))


@pytest.mark.parametrize(
    ("pair", "switch"),
    [
        ("Old LAN=Default", "Default"),
        ("old lan=set", "SET"),
        ("Old LAN=Clients", "SET"),
        ("Office=Migration", "Migration"),
        ("Old LAN=", ""),
    ],
)
def test_switch_or_network_is_found_by_name(pair, switch):
    assert _mapped(pair, "SET") == {"Old LAN": switch}


def test_network_with_several_switches_keeps_the_adapter_on_its_own_or_asks():
    assert _mapped("DMZ=Clients", "LAN", "DMZ", own_switch="DMZ") == {"DMZ": "DMZ"}
    with pytest.raises(BadInputError, match="Name one of them: LAN, DMZ"):
        _mapped("Old LAN=Clients", "LAN", "DMZ")


def test_mapping_that_concerns_no_adapter_is_reported_and_chooses_nothing(capsys):
    """A choice would connect a copy that isn't generalized, and to the switch that it was to leave."""
    assert _mapped("Old LNA=SET", "SET") == {}
    assert "no adapter is on a switch named 'Old LNA'" in capsys.readouterr().err
