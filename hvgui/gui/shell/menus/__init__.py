"""The menus and the command palette, built from the commands of all features."""
