"""The Migrate dialog. Read `form`, `job`, `answer`, `graphs` and `dialog` first: the other files are their parts."""
