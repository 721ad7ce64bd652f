"""The words for what virtual machines are imported from."""

from __future__ import annotations

from hvgui.exchange.imports.found import Source

SOURCES = {
    Source.OWN: "hvgui export",
    Source.HYPER_V: "Hyper-V export",
    Source.CONFIGURATION: "Hyper-V configuration file",
    Source.OVF: "OVF file",
    Source.LIBVIRT: "libvirt domain",
    Source.PROXMOX: "Proxmox VE list",
}
"""The label of each kind of source in tables and reports."""
