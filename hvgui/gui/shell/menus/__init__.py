"""The menus and the command palette, built from the commands of all features.

`all_commands.py` lists the commands, and `menu_layout.py` places them in menus. `command_registry.py` runs them.
"""
