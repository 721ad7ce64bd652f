"""The main window with its menus, panes, start page and time row, and the user guide.

Begin with `application.py`, which owns the open lab, and `main_window.py`. `lab_controls.py` connects a lab to the
window, and `window_services.py` does what commands ask of it. `opening.py` opens files and samples.
"""
