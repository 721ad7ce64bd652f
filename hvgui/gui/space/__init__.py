"""The space on volumes, for all pages and dialogs that store files: a bar, a chooser and real-time graphs."""
