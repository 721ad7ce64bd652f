"""The dialogs New VM and Export, and the commands that create, import and export VMs.

Begin with `commands.py`, and then `new_vm_dialog.py` or `export_dialog.py`. The dialog of Import is in `../import_vm`.
"""
