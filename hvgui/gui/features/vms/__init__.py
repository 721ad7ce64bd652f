"""Virtual machines: power, memory, processors, checkpoints, import and export, folders and tags.

Begin with `commands.py`. The folders are `memory` (Dynamic Memory), `checkpoints`, `import_vm` (Import with new ID) and
`import_export` (New VM and Export).
"""
