"""The network map (`map_tab.py`, painted by `map_painting.py`) and virtual switches (`switch_commands.py`)."""
