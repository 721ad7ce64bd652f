"""The commands of hvgui. A module is imported only when one of its commands is used.

Each command has a function `add_*_arguments`, which declares its help and arguments and names its `run_*` function.
`hvgui.cli.arguments` lists the commands.
"""
