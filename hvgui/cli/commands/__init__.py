"""The commands of hvgui. Each module is imported only when its command runs."""
