"""The guards of commands that can take a node's own address off the network. They call addresses.ps1.

Such commands go to one node after the other, so all nodes are checked before the first.
"""

from collections.abc import Iterator

from hvgui.exchange.runbook.core.cmdlet_registry import CmdletRegistry, WrittenLines
from hvgui.exchange.runbook.core.guard import Unseen
from hvgui.requests.core.powershell import quoted

ADDRESS_GUARDS = CmdletRegistry[Unseen]()

_HOST_VLAN = "Set-VMNetworkAdapterVlan -ManagementOS"
_REBINDS = ("Set-VMSwitch -NetAdapterName", "Set-VMSwitchTeam")
_CHANGES_HOST_ADAPTERS = (
    "Remove-VMSwitch",
    "Set-VMSwitch -SwitchType",
    "Set-VMSwitch -AllowManagementOS $false",
    _HOST_VLAN,
    *_REBINDS,
)
_BINDS = ("New-VMSwitch -NetAdapterName", *_REBINDS)


@ADDRESS_GUARDS.register(*_CHANGES_HOST_ADAPTERS)
def _host_adapters_are_unused(commands: WrittenLines) -> Iterator[Unseen]:
    for usage in _CHANGES_HOST_ADAPTERS:
        for position in commands.positions_of(usage):
            yield Unseen(_guard(commands, position))


@ADDRESS_GUARDS.register(*_BINDS)
def _physical_adapters_are_unused(commands: WrittenLines) -> Iterator[Unseen]:
    if commands.has("New-VMSwitch") and not commands.has("New-VMSwitch $false", _HOST_VLAN):
        return  # The host's new adapter takes over the address, in the same VLAN.
    for usage in _BINDS:
        for position in commands.positions_of(usage):
            adapters = commands.text_after("$wanted = ", position)
            yield Unseen(f"{_guard(commands, position)} -Physical {adapters}")


def _guard(commands: WrittenLines, position: int) -> str:
    """Return the guard for the nodes of the loop that a line is in."""
    nodes = commands.text_after("foreach ($node in ", position).removesuffix(") {")
    switch = getattr(commands.request, "switch", "") or getattr(commands.request, "name", "")
    return f"Assert-NoNodeAddress -On {nodes} -SwitchName {quoted(switch)}"
