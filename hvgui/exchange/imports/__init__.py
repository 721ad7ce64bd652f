"""Imports VMs from exports of hvgui and Hyper-V, OVF files, libvirt and Proxmox VE.

`looking` reads a folder or file and reports its contents and problems (`found`) without writing anything. `plan` turns
that result and the user's choices into an import request, and `series` does so for several copies. Each format has its
own reader: `hvgui_export`, `foreign` (Hyper-V's), `ovf`, `libvirt`, `proxmox` and `hyper_v_formats` (Hyper-V's
description of exports from 2016 on). `contents` identifies files by their bytes.

All input is untrusted: oversized files are refused before they are read (`documents`), paths can't leave the folder
(`places`), and impossible values are rejected (`bounds`). hvgui takes only the size, type and chain of a foreign disk,
not the guest's data. A simulated disk contains marks, and a foreign disk's mark is derived from its ID.
"""
