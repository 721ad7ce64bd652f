"""Imports VMs from exports of hvgui and Hyper-V, OVF files, libvirt and Proxmox VE.

`scanning` reads a folder or file and reports its contents and problems (`found_vms`) without writing anything. `plan`
turns that result and the user's choices into import requests. The readers are `hvgui_export`, `hyper_v` (with
`hyper_v_formats` for `.vmcx`, `.exp` and JSON), `ovf` and `kvm` (libvirt and Proxmox VE). `assumptions` fills in what
the files don't say. `copy_planning` gives each new VM its node and its volume.

All input is untrusted: `source_files` refuses oversized files and paths that leave the folder, and `found_vms` rejects
impossible values. hvgui takes only the size, type and chain of a foreign disk, not the guest's data. In place of data,
a simulated disk has a mark, a text that identifies its content. A foreign disk's mark is derived from its ID.
"""
