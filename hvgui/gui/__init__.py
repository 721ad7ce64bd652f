"""The window: the only package that uses Qt and pyqtgraph.

Begin with `shell/application.py`, which opens the main window, and `model/bridge.py`, its link to a lab.

- `shell`: the main window, its menus and panes. `details`: the page of the selected object. `settings`: Settings.
- `features`: the commands and dialogs of each subject.
- `jobs`: what the dialogs of all jobs share. `moves` and `space` add the pictures of migrations and of volumes.
- `cards`, `graphs`, `tables` and `widgets`: the parts that pages are built from.
- `commands`: commands as data. `model`: what the window knows. `style`: theme, icons and translation.
"""
