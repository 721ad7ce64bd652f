"""Storage Spaces Direct: the page of the pool, its commands and its dialogs."""
