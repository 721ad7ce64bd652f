"""Matches the facts of a VM with what is typed in the filter or the palette. That text is case-folded."""

import operator
import re
from typing import TYPE_CHECKING

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.gui.model.vm_facts import VM_FACTS, FactValue, is_in_vlan

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.cluster.records.vms import VirtualMachine
    from hvgui.gui.model.cluster_view import ClusterView

_COMPARISON = re.compile(r"(?P<sign>[<>]=?|=|)(?P<number>[0-9]{1,12}(\.[0-9]+|,[0-9]{1,2})?)(?P<unit>ms|s|min|h|d|)")
"""A saved search must mean the same in every region, so a comma only counts where it can't separate thousands."""
_SIGNS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}
_UNIT_SECONDS = {"ms": 0.001, "s": 1, "min": 60, "h": 3_600, "d": 86_400}
_VLAN = re.compile(r"[0-9]{1,4}")
_WHOLE_IPV4 = re.compile(r"[0-9]+(\.[0-9]+){3}")
_MIN_SYSTEM_LETTERS = 4


def fits_fact(view: ClusterView, vm: VirtualMachine, field: str, wanted: str) -> bool:
    """Return whether a VM matches a term such as `vlan:20` or `latency:>25`."""
    if field == "vlan" and _VLAN.fullmatch(wanted):
        return is_in_vlan(vm, int(wanted))
    if field == "ip" and _WHOLE_IPV4.fullmatch(wanted):
        return vm.is_running and wanted in (vm.reported.addresses or ())
    fact = VM_FACTS[field]
    value = fact.of(view, vm)
    if field == "os" and not source_of(view.cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        return value.text.casefold().startswith(wanted)  # The rest names the system that is only simulated.
    if fact.unit is not None and (comparison := _COMPARISON.fullmatch(wanted)):
        unit = _UNIT_SECONDS.get(comparison["unit"], fact.unit)
        return _compares(value, comparison["sign"], float(comparison["number"].replace(",", ".")), unit)
    return wanted in value.text.casefold()


def _compares(value: FactValue, sign: str, number: float, unit: float) -> bool:
    if value.amount is None or (value.is_at_least and not sign.startswith(">")):
        return False
    if sign in _SIGNS:
        return bool(_SIGNS[sign](value.amount / unit, number))
    return number <= value.amount / unit < number + 1


def may_find_fact(text: str) -> bool:
    """Return whether `fact_found_by` can match this text in any VM."""
    return _is_address(text) or len(text) >= _MIN_SYSTEM_LETTERS


def _is_address(text: str) -> bool:
    return "." in text or ":" in text


def fact_found_by(cluster: Cluster, vm: VirtualMachine, text: str) -> str:
    """Return the fact that plain search text matches: "ip", "vlan", "os", or "" for none.

    Such text is usually part of a VM's name, so "01" or "server" must not match every address or system.
    """
    if _is_address(text) and vm.is_running and any(text in address for address in vm.reported.addresses or ()):
        return "ip"
    if len(text) < _MIN_SYSTEM_LETTERS:
        return ""
    if text.startswith("vlan") and _VLAN.fullmatch(vlan := text.removeprefix("vlan").strip()):
        return "vlan" if is_in_vlan(vm, int(vlan)) else ""
    system = vm.guest.system.casefold()
    is_named = system.startswith(text) or (" " in text and text in system)
    return "os" if is_named and source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known else ""
