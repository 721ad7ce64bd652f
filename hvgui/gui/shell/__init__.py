"""The main window with its menus, panes, start page and time row, and the user guide.

Begin with `application.py`, which owns the open lab, and `main_window.py`. `lab_controls.py` connects a lab to the
window, and `window_services.py` does what features ask of it. `opening.py` opens files and samples. The folders are
`menus`, `panes`, `help`, `tour`, and `following` for real clusters.
"""
