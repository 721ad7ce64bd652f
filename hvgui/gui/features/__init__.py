"""What the user can do, by subject. Subjects don't import each other, and dialogs are loaded only when needed.

Most subjects have a `commands.py`, which names the dialog that each command opens. For a short one, begin with
`storage/extend_dialog.py`. The four main dialogs are `migration/migrate`, `storage/disks/add_disk`, `vms/import_vm` and
`vms/memory`.
"""
