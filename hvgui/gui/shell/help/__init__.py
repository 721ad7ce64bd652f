"""Help: the user guide (`guide.py`), its page for F1 (`context_help.py`), the About window and the problem report."""
