"""A followed cluster: turns its readings into what the window and the commands show."""
